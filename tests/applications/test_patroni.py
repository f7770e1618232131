"""Two nodes of PostgreSQL under Patroni."""

import json
import re
import shutil
from contextlib import closing
from pathlib import Path

import psycopg2
from harness import ApplicationTest, FromBackup, FromEverySource, request, wait


def query(node, statement):
    """The first column, or None if the node refuses."""
    try:
        with closing(psycopg2.connect(host="127.0.0.1", port=5430 + node, user="postgres")) as connection:
            connection.autocommit = True
            cursor = connection.cursor()
            cursor.execute(statement)
            return [row[0] for row in cursor] if cursor.description else []
    except psycopg2.Error:
        return None


def has_role(node, role):
    return request("GET", f"http://127.0.0.1:800{node}/{role}")[0] == 200


def write(node, value):
    wait(f"a write on pg{node}", lambda: query(node, f"insert into orders values ('{value}') returning value"))


def read(node):
    return " ".join(query(node, "select value from orders order by value") or [])


class Patroni(ApplicationTest):
    runbook = "recover-patroni"
    found = "Patroni (/databases/shop)"
    before = "Stop Patroni and PostgreSQL on all nodes, the replicas first"
    after = "Remove the old state with `patronictl remove`, then start the last primary before the other nodes"

    def start_node(self, node):
        home = self.dir / f"pg{node}"
        home.mkdir(exist_ok=True)
        shutil.chown(home, "postgres")
        store = {
            "etcd": {"etcd3": {"hosts": self.addresses}},
            "zookeeper": {"zookeeper": {"hosts": self.addresses}},
            "consul": {"consul": {"host": self.addresses[0], "checks": []}},
        }
        postgresql = {"use_pg_rewind": True, "parameters": {"shared_buffers": "16MB", "unix_socket_directories": ""}}
        settings = {
            "namespace": "/databases/",
            "scope": "shop",
            "name": f"pg{node}",
            **store[self.system],
            "restapi": dict.fromkeys(["listen", "connect_address"], f"127.0.0.1:800{node}"),
            "watchdog": {"mode": "off"},
            "bootstrap": {
                "dcs": {"ttl": 30, "loop_wait": 2, "retry_timeout": 10, "postgresql": postgresql},
                "initdb": ["no-sync", {"auth": "trust"}],
            },
            "postgresql": {
                **dict.fromkeys(["listen", "connect_address"], f"127.0.0.1:543{node}"),
                "data_dir": f"{home}/data",
                "pgpass": f"{home}/pgpass",
                "bin_dir": str(self.programs),
                "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "replicator"}},
            },
        }
        (home / "patroni.yml").write_text(json.dumps(settings))
        self.spawn(f"pg{node}", ["patroni", home / "patroni.yml"], user="postgres", group="postgres")

    def start_application(self):
        self.programs = max(Path("/usr/lib/postgresql").glob("*/bin"))
        self.environment["PATH"] += f":{self.programs}"
        self.environment["PATRONICTL_CONFIG_FILE"] = f"{self.dir}/pg1/patroni.yml"
        self.start_node(1)
        wait("a primary", lambda: has_role(1, "primary"))
        self.assertEqual(query(1, "create table orders (value text)"), [])
        write(1, "a")
        self.start_node(2)
        wait("a replica", lambda: read(2) == "a" and has_role(2, "replica"))

    def switch_over(self):
        def is_done():
            request("POST", "http://127.0.0.1:8001/switchover", {"leader": "pg1", "candidate": "pg2"})
            return has_role(2, "primary")

        wait("a switchover", is_done)
        write(2, "b")
        wait("the old primary as a replica", lambda: read(1) == "a b")

    def move_on(self):
        """A switchover, a new setting, and a row that the old primary does not have."""
        self.switch_over()
        self.stop("pg1")
        self.execute("patronictl", "edit-config", "--force", "--pg", "work_mem=7MB")
        wait("the new setting", lambda: query(2, "show work_mem") == ["7MB"])
        write(2, "c")

    def lose(self, *members):
        super().lose(*members)
        wait("the primary is read-only", lambda: query(2, "select pg_is_in_recovery()") == [True])

    def pause(self):
        self.stop("pg2")

    def find_end(self, node):
        output = self.follow("Find the last primary", PGDATA=f"{self.dir}/pg{node}/data")
        timelines = map(int, re.findall(r"(?i)timeline\w*: +(\d+)", output))
        locations = [(int(high, 16), int(low, 16)) for high, low in re.findall(r"location: +(\w+)/(\w+)", output)]
        return max(timelines), max(locations)

    def resume(self):
        first, second = sorted([1, 2], key=self.find_end, reverse=True)
        self.follow("Remove the old state", SCOPE="shop", typed="shop\nYes I am aware\npg1\n")
        self.start_node(first)
        wait("a primary", lambda: has_role(first, "primary"))
        self.start_node(second)

    def check_without_restart(self):
        wait("a write", lambda: query(2, "create table meanwhile ()") == [])
        self.assertEqual(read(2), "a b c")

    def check_application(self):
        write(2, "d")
        wait("every row on both nodes", lambda: read(1) == read(2) == "a b c d")
        self.assertEqual(query(1, "select pg_is_in_recovery()"), [True])
        self.assertIn("work_mem: 7MB", self.execute("patronictl", "show-config"))


class OnEtcd(FromEverySource, Patroni):
    system = "etcd"

    def test_without_precautions_rows_are_lost(self):
        self.make_old_backup()
        self.lose_all()
        self.start_node(1)
        self.recover("--snapshot=backup")
        wait("the old primary is promoted", lambda: has_role(1, "primary"))
        wait("the last primary is rewound", lambda: read(2) == "a b")
        self.assertEqual(query(2, "show work_mem"), ["4MB"])

    def test_without_precautions_a_pause_leaves_two_primaries(self):
        self.start_lab(1)
        self.start_application()
        self.quorate("snapshot", "save", "--to=backup")
        self.switch_over()
        self.execute("patronictl", "pause", "--wait")
        self.stop("pg2")
        self.recover("--snapshot=backup", "--replace-data")
        write(1, "c")
        write(2, "d")
        self.assertEqual([read(1), read(2)], ["a b c", "a b d"])


class OnZookeeper(FromBackup, Patroni):
    system = "zookeeper"


class OnConsul(FromBackup, Patroni):
    system = "consul"
    members = 1
    found = "Patroni (databases/shop)"
