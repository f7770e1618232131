"""A ZooKeeper server for the provocations."""

import shutil
import socket

from clusters import zookeeper
from clusters.namespaces import ROOT, SERVER, shell
from clusters.process import Process
from clusters.waiting import wait

CHEAP_JVM = ["-Xmx128m", "-Xmn8m", *zookeeper.CHEAP_JVM, "-XX:CompileThresholdScaling=10", "-Djavax.net.ssl.trustStore=NONE"]
NO_LEADER = "Notification time out"
SESSION_TIMEOUT_MS = 600_000


def server_line(number):
    return zookeeper.format_peer(f"10.77.0.{number}")


class Server(Process):
    """Member `number` of the voters 1 to `voters`. With no voters it is standalone. A setting of None is left out."""

    def __init__(self, number=1, voters=1):
        super().__init__(ROOT / f"n{number}.log", ROOT)
        self.address = f"10.77.0.{number}"
        self.client = zookeeper.Client(self.address, 2181)
        self.home = ROOT / f"n{number}"
        self.data = self.home / "data"
        self.files = self.data / "version-2"
        self.myid = self.data / "myid"
        self.config = self.home / "zoo.cfg"
        self.class_path = f"{SERVER}/lib/*"
        self.jvm = []
        self.user = None
        self.settings = {
            "tickTime": 1000,
            "initLimit": 30,
            "syncLimit": 15,
            "preAllocSize": 64,
            "admin.enableServer": "false",
            "standaloneEnabled": "false" if voters else "true",
        } | zookeeper.build_settings(self.data, self.address, ((voter, f"10.77.0.{voter}") for voter in range(1, voters + 1)))
        self.data.mkdir(parents=True, exist_ok=True)
        self.myid.write_text(f"{number}\n")
        shutil.copyfile(zookeeper.LOGBACK, self.home / "logback.xml")

    def set(self, settings):
        self.settings |= settings
        return self

    def start(self, limits=(), config=None):
        zookeeper.write_config(self.config, self.settings)
        logging = f"-Dlogback.configurationFile={self.home}/logback.xml"
        java = zookeeper.build_command(self.class_path, config or self.config, [*CHEAP_JVM, logging, *self.jvm])
        return self.spawn(["prlimit", *limits, *java], user=self.user)

    def fail_to_start(self, **options):
        return self.start(**options).wait_for_exit().log

    def wait_for_lines(self, *patterns):
        """Returns the log once it has each pattern after the one before."""
        return self.wait_for_line("(?s)" + ".*".join(patterns)).log

    def connect(self):
        return self.client.connect()

    def is_serving(self):
        self.assert_running()
        return self.client.is_serving()

    def wait_until_serving(self):
        wait(f"{self.address} serves", self.is_serving)
        return self.wait_for_line(r"- broadcast|Using checkIntervalMs")

    def serve(self):
        return self.start().wait_until_serving()

    def restart(self):
        return self.stop().serve()

    def write(self, count=5, size=10):
        """Creates /k0, /k1 and so on."""
        with self.client.open_session(SESSION_TIMEOUT_MS) as session:
            for number in range(count):
                assert session.create(f"/k{number}", b"x" * size)
        return self

    def assert_has_data(self, count=5):
        with self.client.open_session(SESSION_TIMEOUT_MS) as session:
            for number in range(count):
                assert session.exists(f"/k{number}"), f"/k{number} is lost"

    def list_files(self, kind):
        """The snapshots or logs, oldest first."""
        return sorted(self.files.glob(f"{kind}.*"), key=lambda file: int(file.name.split(".")[1], 16))

    def replace(self, count=5):
        """What `then = "replace"` stands for. The other members must have a quorum."""
        self.stop().files.rename(self.data / "version-2.old")
        self.serve().assert_has_data(count)


def serve_all(*servers):
    for server in servers:
        server.start()
    for server in servers:
        server.wait_until_serving()


def stopped_member(count=5, settings=None):
    """One of three members, stopped, with data that the two others serve."""
    member = Server(1, voters=3).set(settings or {})
    others = [Server(2, voters=3), Server(3, voters=3)]
    # Of members with equal data the highest number leads, so the stop causes no election.
    serve_all(*others, member)
    return member.write(count).stop()


def listen(address, port):
    return socket.create_server((address, port))


def set_hosts(*lines):
    """Replaces /etc/hosts on the machine of namespaces."""
    hosts = ROOT / "hosts"
    is_mounted = hosts.exists()
    hosts.write_text("\n".join(["127.0.0.1 localhost", *lines, ""]))
    if not is_mounted:
        shell(f"mount --bind {hosts} /etc/hosts")


def overwrite(file, offset, data):
    with open(file, "r+b") as opened:
        opened.seek(offset)
        opened.write(data)
