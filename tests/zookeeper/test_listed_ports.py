"""An ensemble of 3.10 with dynamic configuration, whose TLS ports are only in its `server.N` lines. Scripts start its servers."""

import json
import os
import shlex
import socket
import subprocess
import tempfile
import unittest
from pathlib import Path

from clusters import zookeeper
from clusters.process import find_server
from clusters.recording import choose_network
from clusters.waiting import wait

QUORATE = os.environ.get("QUORATE", str(Path(__file__).resolve().parents[2] / "target/debug/quorate"))


class ListedPorts(unittest.TestCase):
    def setUp(self):
        self.dir = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="zookeeper-")))
        self.network, self.jars = choose_network(), find_server("zookeeper@3.10.0")
        names = ",".join(f"IP:{self.name_host(number)}" for number in range(1, 6))
        request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90"
        self.run_shell(f"{request} -keyout ca.key -out ca.pem -subj /CN=ca")
        extensions = f"-addext basicConstraints=CA:FALSE -addext subjectAltName={names}"
        self.run_shell(f"{request} -keyout own.key -out own.crt -subj /CN=zk -CA ca.pem -CAkey ca.key {extensions}; cat own.key own.crt >both.pem")
        for number in (1, 2, 3):
            self.install(number, (1, 2, 3))
            self.run_shell(f"sh {number}/start")
        self.declare((1, 2, 3))
        self.assert_listening((1, 2, 3))
        with zookeeper.Client(self.name_host(1), 2181).open_session(10_000) as session:
            self.assertTrue(session.create("/kept"))
            session.end()
        wait("the ensemble is healthy", lambda: self.check("prod")[0]["quorum"]["state"] == "healthy")

    def name_host(self, number):
        return f"{self.network}.{number}"

    def run_shell(self, line):
        subprocess.run(line, shell=True, cwd=self.dir, check=True, stderr=subprocess.DEVNULL)

    def list_members(self, number, listed):
        hosts = {other: self.name_host(other) for other in listed}
        lines = {f"server.{other}": f"{zookeeper.format_peer(host)}:participant;{host}:2181;{host}:2281" for other, host in hosts.items()}
        zookeeper.write_config(self.dir / f"{number}/zoo.cfg.dynamic", lines)

    def install(self, number, listed):
        home = self.dir / str(number)
        (home / "data").mkdir(parents=True)
        (home / "data/myid").write_text(str(number))
        self.list_members(number, listed)
        settings = {"dataDir": home / "data", "initLimit": 10, "syncLimit": 5, "reconfigEnabled": "true", "skipACL": "yes"}
        settings |= {"serverCnxnFactory": zookeeper.NETTY, "ssl.keyStore.location": self.dir / "both.pem", "ssl.trustStore.location": self.dir / "ca.pem"}
        settings |= {"metricsProvider.httpHost": self.name_host(number), "metricsProvider.httpPort": 7000}
        settings["metricsProvider.className"] = "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider"
        zookeeper.write_config(home / "zoo.cfg", settings | {"dynamicConfigFile": home / "zoo.cfg.dynamic"})
        command = shlex.join(zookeeper.build_command(f"{self.jars}/*", home / "zoo.cfg", [*zookeeper.CHEAP_JVM, "-Xmx128m"]))
        runs = f"[ -s {home}/pid ] && [ -e /proc/$(cat {home}/pid)/exe ]"
        (home / "start").write_text(f"setsid {command} >>{home}/log 2>&1 </dev/null & echo $! >{home}/pid")
        (home / "stop").write_text(f"if {runs}; then kill -9 $(cat {home}/pid); fi; while {runs}; do sleep 0.05; done")
        (home / "status").write_text(f"{runs} || exit 3")
        self.addCleanup(self.run_shell, f"sh {number}/stop")

    def declare(self, numbers):
        lines = ["[clusters.prod]", 'backend = "zookeeper"', f"endpoints = {[f'{self.name_host(number)}:2181' for number in numbers]}"]
        for number in numbers:
            host, home = self.name_host(number), self.dir / str(number)
            lines += [f'[clusters.prod.members."server.{number}"]', f'endpoint = "{host}:2181"', f'peer_url = "{zookeeper.format_peer(host)}"']
            lines += [f'metrics = "http://{host}:7000"', f'data_dir = "{home}/data"', "host = { local = true }"]
            lines += [f'service.{verb} = "sh {home}/{verb}"' for verb in ("start", "stop", "status")]
        (self.dir / "quorate.toml").touch(0o600)
        (self.dir / "quorate.toml").write_text("\n".join(lines))

    def quorate(self, *words, codes=(0,), says=()):
        environment = os.environ | {"HOME": str(self.dir), "XDG_STATE_HOME": str(self.dir / "state")}
        ran = subprocess.run([QUORATE, *words], cwd=self.dir, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=300)
        shown = f"$ quorate {' '.join(words)}\n{ran.stdout}{ran.stderr}"
        self.assertIn(ran.returncode, codes, shown)
        for phrase in says:
            self.assertIn(phrase, " ".join(shown.split()))
        return ran.stdout

    def check(self, *words):
        (report,) = json.loads(self.quorate("check", *words, "--timeout=20s", "-o", "json", codes=(0, 1, 2, 3)))["clusters"]
        return report, lambda check: {finding["status"] for finding in report["findings"] if finding["check"] == check}

    def assert_listening(self, numbers):
        """Each server is in the quorum, has its TLS port open, and lists that of each other one."""
        for host in map(self.name_host, numbers):
            client = zookeeper.Client(host, 2181)
            wait(f"{host} serves", client.is_serving)
            self.assertNotIn("standalone", client.ask("srvr"))
            socket.create_connection((host, 2281)).close()
            with client.open_session(10_000) as session:
                session.call(zookeeper.SYNC, "/")
                listed = session.call(zookeeper.GET, "/zookeeper/config", b"\0").body
                session.end()
            self.assertEqual([f";{self.name_host(number)}:2281".encode() in listed for number in numbers], [True] * len(numbers), listed)

    def assert_kept(self, number):
        with zookeeper.Client(self.name_host(number), 2181).open_session(10_000) as session:
            self.assertTrue(session.exists("/kept"))

    def test_checks_find_both_ports_and_read_the_page(self):
        report, statuses = self.check(f"zk+tls://{self.name_host(1)}:2281", "--cacert=ca.pem", "--cert=own.crt", "--key=own.key")
        self.assertEqual((report["quorum"]["state"], statuses("client-tls")), ("healthy", {"fail"}))
        _, statuses = self.check("prod")
        for check in ("data-divergence", "leader-churn", "jvm"):
            self.assertNotIn("unknown", statuses(check) or {"unknown"}, check)

    def test_changes_of_members_and_a_recovery_keep_the_ports(self):
        self.quorate("member", "update", "server.3", f"--peer-urls={self.name_host(3)}:2889,{self.name_host(3)}:3889", "--yes")
        self.assert_listening((1, 2, 3))
        self.quorate("member", "update", "server.3", f"--peer-urls={self.name_host(3)}:2888,{self.name_host(3)}:3888", "--yes")
        self.assert_listening((1, 2, 3))
        self.run_shell("sh 2/stop")
        wait("the others have a leader", lambda: self.check("prod")[0]["quorum"]["state"] == "at-risk")
        self.quorate("member", "replace", "server.2", "--yes")
        self.assert_listening((1, 2, 3))
        self.run_shell("sh 2/stop; sh 3/stop; rm -r 2/data/version-2 3/data/version-2")
        self.quorate("recover", "run", "--yes", "--accept=unproven-start")
        self.assert_listening((1, 2, 3))
        self.assert_kept(3)

    def test_a_host_that_was_installed_again_is_not_started_unseen(self):
        self.run_shell("sh 3/stop; rm -r 3")
        self.install(3, (3,))
        wait("the others have a leader", lambda: self.check("prod")[0]["quorum"]["state"] == "at-risk")
        replace = ("member", "replace", "server.3", "--yes")
        self.quorate(*replace, codes=[4], says=["hazard unproven-start", "the zoo.cfg of server.3"])
        self.list_members(3, (1, 2, 3))
        self.quorate(*replace, "--accept=unproven-start")
        self.assert_kept(3)

    def test_a_new_server_that_lists_only_itself_is_not_started_unseen(self):
        self.run_shell("sh 2/stop; sh 3/stop")
        self.install(4, (4,))
        self.install(5, (1, 4, 5))
        self.declare((1, 4, 5))
        recover = ("recover", "run", "--yes", "--assume-dead=server.2,server.3")
        self.quorate(*recover, codes=[4], says=["hazard unproven-start", "the zoo.cfg of server.4"])
        self.quorate(*recover, "--accept=unproven-start", codes=[75], says=[f"{self.name_host(4)}:2181 runs standalone"])
        self.run_shell("sh 4/stop")
        self.list_members(4, (1, 4, 5))
        self.run_shell("sh 4/start")
        self.quorate("recover", "resume", "--yes")
        self.assert_listening((1, 4, 5))
        self.assert_kept(4)

    def show_settings(self, number):
        """Only the name and the argument of the script tell quorate where the zoo.cfg is."""
        home, config = self.dir / str(number), self.dir / "quorate.toml"
        (home / "zkServer.sh").write_text(f"#!/bin/sh\nexec sh {home}/start\n")
        (home / "zkServer.sh").chmod(0o755)
        config.write_text(config.read_text().replace(f"sh {home}/start", f"{home}/zkServer.sh start {home}/zoo.cfg"))

    def test_the_settings_of_a_server_without_myid_are_read(self):
        self.run_shell("sh 3/stop; rm -r 3")
        self.install(3, (3,))
        self.run_shell("rm 3/data/myid")
        self.show_settings(3)
        wait("the others have a leader", lambda: self.check("prod")[0]["quorum"]["state"] == "at-risk")
        self.quorate("member", "replace", "server.3", "--yes", codes=[4], says=["lacks its own line, or that of a voter"])
        self.list_members(3, (1, 2, 3))
        self.quorate("member", "replace", "server.3", "--yes")
        self.assert_kept(3)

    def test_a_single_voter_gets_a_second_one(self):
        self.run_shell("sh 2/stop; sh 3/stop; rm -r 2/data/version-2 3/data/version-2")
        self.declare((1,))
        self.quorate("recover", "run", "--yes", "--alone", "--assume-dead=server.2,server.3")
        self.install(4, (1, 4))
        self.declare((1, 4))
        self.show_settings(4)
        host, lines = self.name_host(4), self.dir / "4/zoo.cfg.dynamic"
        lines.write_text(lines.read_text().replace(f";{host}:2181;", ";;"))
        add = ("member", "add", "server.4", f"--peer-urls={host}:2888,{host}:3888", "--yes")
        self.quorate(*add, codes=[4], says=["open a client port without TLS", "standaloneEnabled=false"])
        self.list_members(4, (1, 4))
        self.run_shell("echo >>4/zoo.cfg; echo standaloneEnabled=false >>4/zoo.cfg")
        self.quorate(*add)
        self.assert_listening((1, 4))
        self.assert_kept(4)

    def test_a_retired_address_that_does_not_answer_is_unknown(self):
        config, retired = self.dir / "quorate.toml", f'retired_endpoints.20270108t031502z-9f2c = ["{self.name_host(4)}:2181"]'
        config.write_text(config.read_text().replace("\nendpoints =", f"\n{retired}\nendpoints ="))
        self.quorate("check", "prod", "--only=split-brain", "--timeout=8s")
        with socket.create_server((self.name_host(4), 2181)):
            self.quorate("check", "prod", "--only=split-brain", "--timeout=8s", codes=[3], says=["the retired", "did not answer in time"])
