"""ZooKeeper: the salvage must have a snapshot and records of the server, byte for byte, and no gap between them."""

import random as randomness
import struct
import time

import damage
from clusters import zookeeper
from clusters.process import find_server
from clusters.zookeeper import ANY_VERSION, CREATE, DELETE, GET, SET, encode_node, pack
from files import read_directory, select, write_directory
from servers import Server, until

LIVES = ["young", "purged"]


class Zookeeper(Server):
    def __init__(self, version, home):
        super().__init__(home)
        self.jars = next(path for path in find_server(f"zookeeper@{version}").rglob("zookeeper-*.jar")).parent

    def start(self):
        settings = zookeeper.build_settings(self.data, "127.0.0.1", port=self.port)
        zookeeper.write_config(self.home / "zoo.cfg", settings | {"snapCount": 100, "preAllocSize": 256, "tickTime": 2000, "admin.enableServer": "false"})
        jvm = ["-Xmx128m", "-XX:TieredStopAtLevel=1"]
        self.spawn(zookeeper.build_command(f"{self.jars}/*", self.home / "zoo.cfg", jvm, zookeeper.STANDALONE_MAIN))
        client = zookeeper.Client("127.0.0.1", self.port, 5)
        self.session = until(lambda: self.assert_running() or client.open_session(40000), "ZooKeeper")

    def read_nodes(self, paths):
        answers = {path: self.session.call(GET, path, b"\0") for path in paths}
        return {path: body[4 : 4 + int.from_bytes(body[:4], "big")].decode() for path, (_, error, body) in answers.items() if not error}


def record(version, life, home, seed):
    random, events = randomness.Random(seed), []
    with Zookeeper(version, home) as server:
        server.start()
        for number in range(500):
            path, value = f"/n{random.randrange(120)}", f"{number:05}." * random.randint(1, 60)
            operation = random.choice([CREATE, CREATE, SET, DELETE]) if number else CREATE
            rest = {CREATE: encode_node(value), SET: pack(value) + ANY_VERSION, DELETE: ANY_VERSION}[operation]
            zxid, error, _ = server.session.call(operation, path, rest)
            events.append([path if not error else None, zxid, None if operation == DELETE else value])
        time.sleep(1)
    files = read_directory(server.data)
    if life == "purged":
        for kind, kept in ("snapshot", 3), ("log", 4):
            files = {name: file for name, file in files.items() if name not in list_numbered(files, kind)[:-kept]}
    return {f"m1/{name}": file for name, file in files.items()}, {"version": version, "life": life, "events": events}


def read_number(name):
    return int(name.rsplit(".", 1)[1], 16)


def list_numbered(files, kind):
    return sorted((name for name in files if f"/{kind}." in name), key=read_number)


def read_records(files):
    records = {}
    for name in list_numbered(files, "log"):
        at = 16
        while length := struct.unpack(">i", files[name].read(at + 8, 4))[0]:
            record = files[name].read(at, length + 13)
            records[struct.unpack_from(">q", record, 24)[0]], at = record, at + len(record)
    return records


class Case:
    source_is_file = False

    def __init__(self, random, files, facts):
        self.facts, self.sound, self.files, self.done = facts, select(files, "m1/"), select(files, "m1/"), []
        snapshots, logs = list_numbered(self.files, "snapshot"), list_numbered(self.files, "log")
        targets = snapshots[len(snapshots) - random.choice([0, 1, 1, 2, len(snapshots)]) :]
        targets += random.sample(logs[-3:], random.choice([0, 1]) if targets else 1)
        for name in targets:
            harm = random.choice([damage.scramble, damage.scramble, damage.cut, damage.zero_all, lambda _, file: file.cut(0)])
            harm(random, self.files[name])
            self.done.append(f"{harm.__name__} of {name}")

    def write(self, home):
        write_directory(home / "m1", self.files)
        return [home / "m1"]

    def judge(self, report, path):
        result, real = read_directory(path), read_records(self.sound)
        (snapshot,), self.zxid = list_numbered(result, "snapshot"), report["manifest"]["revision"]
        assert read_number(snapshot) == 0 or result[snapshot].data == self.sound[snapshot].data, "the snapshot is another"
        expected = {zxid: record for zxid, record in real.items() if read_number(snapshot) < zxid <= self.zxid}
        assert read_records(result) == expected and len(expected) == self.zxid - read_number(snapshot), "the records are others"
        assert self.zxid == max(real) or report["loss"]["later_writes"], f"transactions after {self.zxid:#x} are lost in silence"
        return self.zxid == max(real)

    def judge_sound_verdict(self, *_):
        """Checksums cover all of these files, and `tests/it/readers` has their cases."""

    def load(self, path, home):
        nodes = {name: value for name, zxid, value in self.facts["events"] if name and zxid <= self.zxid}
        with Zookeeper(self.facts["version"], home / "server") as server:
            write_directory(server.data, read_directory(path))
            server.start()
            served = server.read_nodes({name for name, _, _ in self.facts["events"] if name})
            assert served == {name: value for name, value in nodes.items() if value}, "ZooKeeper serves other nodes"
