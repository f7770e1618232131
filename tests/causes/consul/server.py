"""A Consul server, and the clusters that the provocations begin with. LOG_JSON=1 makes every server log in JSON."""

import json
import os
import uuid

from clusters import consul
from clusters.namespaces import ROOT, SERVER, shell
from clusters.process import Process
from clusters.waiting import wait

CONSUL = SERVER / "consul"
SERVES = "Synced node info|cluster leadership acquired"


class Server(Process):
    """The server nNUMBER at 10.77.0.NUMBER, with the usual ports. A setting of None is left out."""

    def __init__(self, number, **settings):
        self.name = f"n{number}"
        super().__init__(ROOT / f"{self.name}.log", ROOT)
        self.address = f"10.77.0.{number}"
        self.data = ROOT / self.name / "data"
        self.config = ROOT / f"{self.name}.json"
        self.user = None
        self.settings = consul.build_settings(self.name, self.data, self.address) | {
            "retry_interval": "500ms",
            "performance": {"raft_multiplier": 1},
            "log_json": bool(os.environ.get("LOG_JSON")),
        }
        self.configure(**settings)

    def configure(self, **settings):
        self.settings |= settings
        consul.write_config(self.config, self.settings, indent=1)
        return self

    def start(self, *flags, wrapper=()):
        return self.spawn([*wrapper, *consul.build_command(SERVER, self.config), *flags], user=self.user, env={})

    def fail_to_start(self, *flags, wrapper=()):
        return self.start(*flags, wrapper=wrapper).wait_for_exit().log

    def restart(self, **settings):
        return self.stop().configure(**settings).start()

    def run_as(self, user):
        self.user = user
        shell(f"mkdir -p {self.data} && chown -R {user} {self.data}")
        return self

    def command(self, words):
        return shell(f"CONSUL_HTTP_ADDR={self.address}:8500 {CONSUL} {words}")

    def request(self, path, body=None):
        """The body of the response, or None if the request fails."""
        try:
            return consul.Client(self.address, 8500, 10).read("GET" if body is None else "PUT", f"/v1/{path}", body)
        except OSError:
            return None

    def wait_until_serving(self):
        """A write through this server arrives in its own copy of the data."""
        key = f"kv/{uuid.uuid4()}"

        def writes():
            self.assert_running()
            return self.request(key, b"written")

        wait(f"{self.name} accepts a write", writes)
        wait(f"{self.name} has the write", lambda: self.request(f"{key}?raw&stale") == b"written")
        return self.wait_for_line(SERVES)

    def wait_until_failed(self, peer):
        """Until then, the catalog reserves the name of the peer for its old node ID."""

        def failed():
            checks = self.request(f"health/node/{peer.settings['node_name']}")
            return checks and all(check["Status"] != "passing" for check in json.loads(checks))

        wait(f"{peer.name} has failed", failed)

    def take_snapshot(self):
        """Returns the directory of the snapshot that Raft stores for this request."""
        wait("a snapshot", lambda: self.request("kv/before-snapshot", b"x") and self.request("snapshot?stale"))
        return max((self.data / "raft/snapshots").iterdir(), key=lambda path: path.stat().st_mtime)

    def move_data_aside(self):
        self.data.rename(self.data.with_name("data.old"))
        return self


def single(**settings):
    return Server(1, **{"bootstrap_expect": 1} | settings)


def stopped_single(**settings):
    """A server that has data."""
    return single(**settings).start().wait_until_serving().stop()


def joiner(**settings):
    return Server(2, **{"retry_join": ["10.77.0.1"]} | settings)


def cluster(size, **settings):
    addresses = [f"10.77.0.{number}" for number in range(1, size + 1)]
    servers = []
    for number, own in enumerate(addresses, 1):
        others = [address for address in addresses if address != own]
        servers.append(Server(number, bootstrap_expect=size, retry_join=others, **settings).start())
    return [server.wait_until_serving() for server in servers]


def correct(server, **settings):
    """For a server that exits because of a setting: yields its log, and then changes the settings."""
    yield server.fail_to_start()
    server.configure(**settings).start().wait_until_serving()
