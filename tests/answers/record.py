"""Records the answers of three real servers under constant writes: record.py etcd|zookeeper|consul DIRECTORY

`QUORATE_ETCD`, `QUORATE_ZOOKEEPER` and `QUORATE_CONSUL` choose the programs. gRPC is asked with curl.
"""

import contextlib
import itertools
import subprocess
import sys
import tarfile
import tempfile
import time
from pathlib import Path

from clusters import consul, etcd, zookeeper
from clusters.process import Process, find_server
from clusters.recording import choose_network, read_page, write_recording
from clusters.waiting import repeat, wait
from clusters.web import HttpClient

CONSUL_PAGES = [
    "agent/self",
    "agent/members",
    "agent/metrics",
    "status/leader",
    "operator/raft/configuration?stale",
    "operator/autopilot/configuration?stale",
    "operator/autopilot/health",
    "operator/keyring",
    "connect/ca/roots?stale",
    "catalog/node/quorate-check?consistent",
    "catalog/node/n1?stale",
    "catalog/node/n2?stale",
    "catalog/node/n3?stale",
    "kv/quorate-check?stale",
]
# Requests in protobuf. The range counts the key `health`.
ETCD_CALLS = {"Maintenance/Status": b"", "Cluster/MemberList": b"", "KV/Range": b"\x0a\x06health\x48\x01"}
ZOOKEEPER_COMMANDS = ["configuration", "system_properties", "leader", "voting_view", "monitor"]
GET_ACL = 6


class Cluster(contextlib.ExitStack):
    def __init__(self, output):
        super().__init__()
        self.output, self.network = output, choose_network()
        self.dir = Path(self.enter_context(tempfile.TemporaryDirectory()))
        self.hosts = {f"n{number}": f"{self.network}.{number}" for number in (1, 2, 3)}
        self.servers = {}
        self.hidden = {str(self.dir): "/srv"}

    def start(self, name, argv):
        self.servers[name] = self.enter_context(Process(self.dir / f"{name}.log", self.dir)).spawn(argv)

    def write_for_a_while(self, write):
        """Consul's metrics are those of the last whole interval of ten seconds."""
        numbers = itertools.count()
        wait("a write succeeds", lambda: write(next(numbers)) is not None, ignoring=(OSError,))
        self.callback(repeat(lambda: write(next(numbers)), 0.2, ignoring=(OSError,)))
        time.sleep(25)

    def record(self, state, ask):
        running = [host for name, host in self.hosts.items() if not self.servers[name].has_exited()]
        lines = [line for host in running for line in ask(host)]
        write_recording(self.output / f"{state}.jsonl.gz", lines, self.network, self.hidden)


def record_etcd(cluster):
    programs = find_server("etcd")
    cluster.hidden = {str(programs): "/usr/bin"} | cluster.hidden
    peers = {name: f"http://{host}:2380" for name, host in cluster.hosts.items()}
    for name, host in cluster.hosts.items():
        flags = etcd.build_flags(name, cluster.dir / name, f"http://{host}:2379", peers)
        cluster.start(name, [programs / "etcd", *etcd.format_flags(flags)])
    cluster.write_for_a_while(lambda number: etcd.Client(cluster.hosts["n1"], 2379).put(f"app/{number}"))

    def ask(host):
        yield from (read_page(HttpClient(host, 2379), page) for page in ("/metrics", "/version", "/debug/vars"))
        for call, message in ETCD_CALLS.items():
            curl = ["curl", "-sS", "--noproxy", "*", "--http2-prior-knowledge", "-H", "Content-Type: application/grpc", "--data-binary", "@-"]
            framed = len(message).to_bytes(5) + message
            answer = subprocess.check_output([*curl, f"http://{host}:2379/etcdserverpb.{call}"], input=framed)
            yield f"{host}:2379", f"/etcdserverpb.{call}", 200, {}, answer

    cluster.record("healthy", ask)


def record_zookeeper(cluster):
    jars = find_server("zookeeper")
    cluster.hidden = {str(jars): "/opt/zookeeper/lib"} | cluster.hidden
    voters = list(enumerate(cluster.hosts.values(), 1))
    for number, host in voters:
        data = cluster.dir / f"n{number}"
        data.mkdir()
        (data / "myid").write_text(str(number))
        settings = zookeeper.build_settings(data, host, voters) | {"initLimit": 10, "syncLimit": 5, "4lw.commands.whitelist": "srvr,mntr,conf"}
        settings |= {"admin.enableServer": "true", "admin.serverAddress": host, "metricsProvider.httpHost": host, "metricsProvider.httpPort": 7000}
        settings["metricsProvider.className"] = "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider"
        zookeeper.write_config(data / "zoo.cfg", settings)
        jvm = [*zookeeper.CHEAP_JVM, "-Xmx256m", f"-Dlogback.configurationFile={zookeeper.LOGBACK}"]
        cluster.hidden[str(zookeeper.LOGBACK)] = "/etc/zookeeper/logback.xml"
        cluster.start(f"n{number}", zookeeper.build_command(f"{jars}/*", data / "zoo.cfg", jvm))

    def write(number):
        with zookeeper.Client(cluster.hosts["n1"], 2181).open_session(10_000) as session:
            session.create(f"/app-{number}")
            session.end()
        return True

    cluster.write_for_a_while(write)

    def ask(host):
        client = zookeeper.Client(host, 2181)
        yield from ((f"{host}:2181", word, 200, {}, client.ask(word).encode()) for word in ("srvr", "mntr", "conf", "gtmk"))
        yield from (read_page(HttpClient(host, 8080), f"/commands/{name}") for name in ZOOKEEPER_COMMANDS)
        yield read_page(HttpClient(host, 7000), "/metrics")
        with client.open_session(10_000) as session:
            calls = [(zookeeper.SYNC, b""), (zookeeper.GET, b"\0"), (zookeeper.EXISTS, b"\0"), (GET_ACL, b"")]
            for (operation, rest), path in itertools.product(calls, ("/", "/zookeeper/config")):
                reply = session.call(operation, path, rest)
                body = reply.zxid.to_bytes(8) + reply.error.to_bytes(4, signed=True) + reply.body
                yield f"{host}:2181", f"{operation} {path}", 200, {}, body

    cluster.record("healthy", ask)


def record_consul(cluster):
    for name, host in cluster.hosts.items():
        settings = consul.build_settings(name, cluster.dir / name, host) | {"bootstrap_expect": 3, "retry_join": list(cluster.hosts.values())}
        # Otherwise the leader removes the first dead server at once.
        consul.write_config(cluster.dir / f"{name}.json", settings | {"autopilot": {"min_quorum": 3}})
        cluster.start(name, consul.build_command(find_server("consul"), cluster.dir / f"{name}.json"))
    clients = {name: consul.Client(host, 8500) for name, host in cluster.hosts.items()}
    wait("all vote", lambda: clients["n1"].count_healthy_voters() == 3, ignoring=(OSError,))
    leader = next(name for name, client in clients.items() if client.leads())
    first, second = (name for name in clients if name != leader)
    cluster.write_for_a_while(lambda number: clients[leader].put(f"app/{number}", number))

    def ask(host):
        return (read_page(HttpClient(host, 8500), f"/v1/{page}") for page in CONSUL_PAGES)

    cluster.record("healthy", ask)
    (cluster.output / "consul.snap").write_bytes(clients[leader].read("GET", "/v1/snapshot"))
    cluster.servers[first].stop()
    with tarfile.open(cluster.output / "data.tar.gz", "w:gz") as archive:
        archive.add(cluster.dir / first, "data")
    wait("autopilot has noticed", lambda: clients[leader].send("GET", "/v1/operator/autopilot/health").status == 429)
    cluster.record("one-dead", ask)
    cluster.servers[second].stop()
    wait("nobody leads", lambda: not clients[leader].leads())
    cluster.record("lost", ask)


if __name__ == "__main__":
    system, output = sys.argv[1:]
    with Cluster(Path(output)) as cluster:
        {"etcd": record_etcd, "zookeeper": record_zookeeper, "consul": record_consul}[system](cluster)
