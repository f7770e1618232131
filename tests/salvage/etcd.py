"""etcd: records the last commits of a real server, damages its files, and holds the salvage against the true history."""

import contextlib
import http.client
import json
import random as randomness
import subprocess
import time

import damage
from clusters import etcd
from clusters.etcd import decode, encode
from clusters.network import find_port
from clusters.process import find_server
from files import PAGE, File, read_buckets, read_directory, read_message, select, write_directory
from servers import HttpServer, until

DATABASE = "member/snap/db"
LAST_COMMITS = 15
# How the server has lived. Unless it says otherwise, the first file of its log is purged, and it was compacted twice.
LIVES = ["usual", "compacting", "users", "uncompacted", "young", "restored", "three", "aged"]


class Etcd(HttpServer):
    def __init__(self, version, home, name="m1"):
        super().__init__(home, etcd.Client)
        self.tools, self.name, self.peer = find_server(f"etcd@{version}"), name, f"http://127.0.0.1:{find_port()}"
        self.peers = {name: self.peer}

    def build_flags(self):
        return etcd.build_flags(self.name, self.data, f"http://127.0.0.1:{self.port}", self.peers)

    def start(self, *more):
        options = ["--snapshot-count=100", "--max-request-bytes=3000000", "--backend-batch-interval=1h", "--bcrypt-cost=4"]
        self.spawn([self.tools / "etcd", *etcd.format_flags(self.build_flags()), *options, *more])

    def wait(self):
        """False if it has ended."""
        until(lambda: self.has_exited() or self.request("GET", "/health")["health"] == "true", "etcd")
        return not self.has_exited()

    def restore(self, snapshot, *options):
        tool = next(path for path in (self.tools / "etcdutl", self.tools / "etcdctl") if path.exists())
        identity = etcd.format_flags(self.build_flags() | etcd.NOT_FOR_RESTORE)
        subprocess.run([tool, "snapshot", "restore", snapshot, *identity, *options], check=True, capture_output=True)

    def call(self, path, **body):
        return self.request("POST", f"/v3/{path}", body)

    def log_in(self, name, password="secret"):
        self.client.log_in(name, password)

    def read_keys(self):
        answer = self.call("kv/range", key="AA==", range_end="AA==")
        assert "error" not in answer and "code" not in answer, answer
        return {decode(one["key"]): describe(one) for one in answer.get("kvs", [])}

    def commit(self):
        self.call("maintenance/hash")
        return File((self.data / DATABASE).read_bytes())

    def save(self, path):
        self.commit()
        subprocess.run([self.tools / "etcdctl", f"--endpoints=127.0.0.1:{self.port}", "snapshot", "save", path], check=True, capture_output=True)
        return File(path.read_bytes())


def describe(one):
    return [decode(one.get("value", "")), int(one["mod_revision"]), int(one.get("lease", 0))]


class Client:
    """Writes as Kubernetes does, and in all other ways."""

    def __init__(self, server, random):
        self.server, self.random, self.seen, self.revision, self.events = server, random, {}, 1, []
        self.leases, self.count = [], 0

    def make_value(self, size=None):
        self.count += 1
        size = size or self.random.choice([60, 300, 500, 900, 900, 900] * 9 + [9000])
        return encode(f"{self.count:05}." * (size // 6))

    def send(self, path, **body):
        answer = self.server.call(path, **body)
        self.revision = max(self.revision, int(answer.get("header", {}).get("revision", 0)))
        return answer

    def swap(self, key, deletes=False, lease=0, is_stale=False):
        change = {"request_put": {"key": encode(key), "value": self.make_value(), "lease": lease}}
        change = {"request_delete_range": {"key": encode(key)}} if deletes else change
        seen = max(0, self.seen.get(key, 0) - is_stale)
        compare = [{"key": encode(key), "target": "MOD", "mod_revision": seen}]
        answer = self.send("kv/txn", compare=compare, success=[change], failure=[{"request_range": {"key": encode(key)}}])
        if answer.get("succeeded"):
            self.seen[key] = 0 if deletes else self.revision
        elif "responses" in answer:
            self.seen[key] = int(answer["responses"][0]["response_range"].get("kvs", [{}])[0].get("mod_revision", 0))

    def work(self, steps):
        random = self.random
        for _ in range(steps):
            busy, kind = f"/registry/pods/ns{random.randrange(3)}/p{random.randrange(15)}", random.randrange(40)
            plain = encode(f"/plain/{random.randrange(8)}")
            if kind < 22:
                self.swap(busy, deletes=kind < 4, is_stale=kind in (4, 5), lease=random.choice([*self.leases, 99]) if kind > 18 else 0)
            elif kind < 25:
                self.swap(f"/registry/secrets/old/s{random.randrange(700):03}", deletes=kind == 22)
            elif kind < 28:
                self.swap(f"/registry/events/new/e{self.count}")
            elif kind < 31:
                self.send("kv/put", key=plain, value=self.make_value() if kind == 28 else encode("the same"))
            elif kind == 31:
                self.send("kv/put", key=plain, ignore_value=True)
            elif kind == 32:
                self.send("kv/deleterange", key=plain, range_end=random.choice(["", encode("/plain0")]))
            elif kind == 33:
                puts = [{"request_put": {"key": encode(f"/batch/{at}"), "value": self.make_value()}} for at in range(random.randint(2, 9))]
                self.send("kv/txn", success=puts)
            elif kind == 34:
                put = [{"request_put": {"key": plain, "value": self.make_value()}}]
                nested = {"compare": [{"key": encode("/batch/"), "range_end": encode("/batch0"), "result": "GREATER", "version": 2}], "failure": put}
                self.send("kv/txn", compare=[{"key": plain, "target": "VALUE", "value": encode("the same")}], success=put, failure=[{"request_txn": nested}])
            elif kind < 38:
                self.leases.append(1000 + self.count)
                self.send("lease/grant", ID=self.leases[-1], TTL=7200)
                self.swap(f"/registry/leases/l{self.count}", lease=self.leases[-1])
            elif self.leases:
                self.send("lease/revoke", ID=self.leases.pop(0))

    def note_events(self):
        """What the server itself reports, before a compaction removes it."""
        self.send("kv/range", key=encode("/"))
        link = http.client.HTTPConnection("127.0.0.1", self.server.port, timeout=60)
        first = self.events[-1][1] + 1 if self.events else 2
        watch = {"create_request": {"key": "AA==", "range_end": "AA==", "start_revision": max(first, getattr(self, "raised", 0))}}
        link.request("POST", "/v3/watch", json.dumps(watch), self.server.client.build_login_header())
        stream = link.getresponse()
        while not self.events or self.events[-1][1] < self.revision:
            for event in json.loads(stream.readline())["result"].get("events", []):
                one = event["kv"]
                self.events.append([decode(one["key"]), int(one["mod_revision"]), None if event.get("type") else describe(one)])
        link.close()

    def compact(self):
        self.note_events()
        self.send("kv/compaction", revision=self.revision - 20, physical=True)

    def add_users(self):
        call = self.server.call
        for name in ("root", "app", "gone"):
            call("auth/user/add", name=name, password="secret")
            call("auth/role/add", name=name)
            call("auth/user/grant", user=name, role=name)
        call("auth/role/grant", name="app", perm={"permType": "READWRITE", "key": encode("/registry/"), "range_end": encode("/registry/q")})
        call("auth/role/grant", name="app", perm={"permType": "READ", "key": encode("/batch/"), "range_end": encode("/batch0")})
        call("auth/enable")
        self.server.log_in("app")
        # Only newer servers deny it, and nothing in the files says which one this was.
        self.send("kv/txn", success=[{"request_txn": {"success": [{"request_put": {"key": encode("/nested"), "value": self.make_value()}}]}}])
        self.swap("/registry/pods/ns0/after-nested")
        self.server.log_in("root")

    def work_as_user(self, step):
        call, permission = self.server.call, {"key": encode("/plain/"), "range_end": encode("/plain0")}
        if step == 4:
            call("auth/role/grant", name="app", perm={"permType": "READWRITE"} | permission)
        elif step == 8:
            call("auth/user/delete", name="gone")
            call("auth/user/changepw", name="app", password="secret")
        elif step == 12:
            call("auth/role/revoke", role="app", **permission)
        self.server.log_in("app")
        self.send("kv/deleterange", key=encode("/registry/secrets/"), range_end=encode("/registry/secrets0"))
        self.work(10)
        self.server.client.token = None
        self.send("kv/put", key=encode("/anonymous"), value=encode("denied"))
        self.server.log_in("root")


def record(version, life, home, seed):
    with contextlib.ExitStack() as stack:
        servers = [stack.enter_context(Etcd(version, home / name, name)) for name in ["m1", "m2", "m3"][: 3 if life == "three" else 1]]
        for server in servers:
            server.peers = {one.name: one.peer for one in servers}
            server.start()
        assert all(server.wait() for server in servers)
        server, client = servers[0], Client(servers[0], randomness.Random(seed))
        for number in range(700):
            client.swap(f"/registry/secrets/old/s{number:03}")
        client.send("kv/deleterange", key=encode("/registry/secrets/old/s2"), range_end=encode("/registry/secrets/old/s26"))
        files = {"backups/first.db": server.save(home / "first.db")}
        client.work(100)
        # These compactions and deletions are older than the log.
        for turn in range(3 if life == "aged" else 0):
            client.compact()
            files[f"backups/old-{turn}.db"] = server.save(home / f"old-{turn}.db")
            client.send("kv/deleterange", key=encode(f"/registry/secrets/old/s{turn * 3}1"), range_end=encode(f"/registry/secrets/old/s{turn * 3}4"))
            client.work(100)
        if life == "restored":
            client.note_events()
            server.save(home / "saved.db")
            server.stop()
            server.data.rename(home / "before")
            server.restore(home / "saved.db", *[] if version < "3.5" else ["--bump-revision=1000", "--mark-compacted"])
            client.raised = client.revision + 1 + (version > "3.5") * 1000
            server.start()
            assert server.wait()
        is_purged = life not in ("young", "restored")
        # Refused for its lease, it fills the log and not the database.
        while is_purged and any(len(list(one.data.glob("member/wal/*.wal"))) < 2 for one in servers):
            put = [server.tools / "etcdctl", f"--endpoints=127.0.0.1:{server.port}", "put", "--lease=1", "/never"]
            subprocess.run(put, input=b"x" * 2_000_000, capture_output=True)
        for _ in range(2):
            for _ in range(4):
                client.work(30)
                server.commit()
            if life != "uncompacted":
                client.compact()
            files[f"backups/at-{client.revision}.db"] = server.save(home / f"at-{client.revision}.db")
        client.work(20)
        if life == "users":
            client.add_users()
        for step in range(LAST_COMMITS):
            files[f"moments/{step:02}"] = server.commit()
            client.work_as_user(step) if life == "users" else client.work(8)
            if life == "compacting" and step == 9:
                client.compact()
        client.swap("/registry/last")
        client.note_events()
        final = server.read_keys()
        time.sleep(1)
        for one in servers:
            one.commit()
        for one in servers:
            one.stop()
            own = read_directory(one.data)
            files |= {f"{one.name}/{name}": file for name, file in own.items() if not (is_purged and "/0000000000000000-" in name)}
    assert fold(client.events, client.revision) == final
    return files, {"version": version, "life": life, "events": client.events}


def fold(events, revision):
    keys = {key: state for key, written, state in events if written <= revision}
    return {key: state for key, state in keys.items() if state}


def read_store(file):
    buckets = read_buckets(file)
    events = []
    for revision, row in buckets["key"].items():
        if fields := read_message(row):
            state = [fields.get(5, b"").decode("latin1"), fields.get(3), fields.get(6, 0)]
            events.append([fields[1].decode("latin1"), 0, None if len(revision) == 18 else state])
    return fold(events, 0), buckets


def has_all_rows(file, sound, before, events):
    """Whether some page still has the row of each key that none of the lost commits has written."""
    old, alive = read_buckets(before)["key"], {(key.encode(), state[1]) for key, state in fold(events, events[-1][1]).items()}
    rows = (row for revision, row in read_buckets(sound)["key"].items() if revision in old and (read_message(row).get(1), read_message(row).get(3)) in alive)
    found = damage.list_loose_values(file)
    return all(row in found for row in rows)


class Case:
    backup = None

    def __init__(self, random, files, facts):
        self.facts, self.sound = facts, files[f"m1/{DATABASE}"]
        self.moments = [file for name, file in sorted(files.items()) if name.startswith("moments/")]
        names = ["m1", "m2", "m3"] if facts["life"] == "three" else ["m1"]
        self.members = {name: select(files, f"{name}/") for name in names}
        self.done, self.must_be_exact, self.has_only_page_damage = [], False, True
        self.kind = "other damage"
        kind = random.randrange(10)
        for name, member in self.members.items():
            if kind < 3 and name == "m1":
                self.lose_last_commits(random, member)
            else:
                self.damage(random, member, files[f"{name}/{DATABASE}"], kind)
        self.source_is_file = kind == 3 and len(names) == 1
        backups = [file for name, file in sorted(files.items()) if name.startswith("backups/")]
        if backups and random.random() < 0.4:
            self.add_backup(random, random.choice(backups))
        if backups and kind < 3 and random.random() < 0.2:
            self.damage(random, self.members["m1"], None, 9)
            self.must_be_exact, self.kind = False, "last commits, and the log"

    @property
    def has_sound_log(self):
        return self.has_only_page_damage and not self.source_is_file

    def add_backup(self, random, sound):
        self.backup = sound.copy()
        self.done.append("a backup is added")
        if random.random() < 0.25:
            harm = random.choice(damage.PAGE_DAMAGES)
            harm(random, self.backup, sound)
            self.done.append(f"{harm.__name__} of the backup")

    def lose_last_commits(self, random, member):
        first = random.choice([LAST_COMMITS - 1, random.randrange(LAST_COMMITS)])
        damage.lose_writes(random, member[DATABASE], self.moments[first:])
        self.done.append(f"lose_writes since {first}")
        # A compaction moves rows that are older than the log, so both of their pages can be lost.
        self.must_be_exact = has_all_rows(member[DATABASE], self.sound, self.moments[first], self.facts["events"])
        self.kind = "last commits" if self.must_be_exact else "last commits, with all copies of an old row"

    def damage(self, random, member, sound, kind):
        log = member[max(name for name in member if name.endswith(".wal"))]
        for harm in random.choices(damage.PAGE_DAMAGES + [damage.zero_all] * (kind == 4), k=1 + (kind in (5, 6))) * (kind != 9):
            harm(random, member[DATABASE], sound)
            self.done.append(harm.__name__)
        if kind >= 7:
            self.has_only_page_damage = False
            if kind == 9 and sound is self.sound:
                member[DATABASE] = random.choice([sound, *self.moments]).copy()
            for name in [name for name in member if name.endswith(".snap") and random.random() < 0.5]:
                member[name].cut(0)
            harm = random.choice([damage.scramble, damage.scramble, damage.cut])
            harm(random, log)
            self.done.append(f"{harm.__name__} of the log")

    def write(self, home):
        for name, member in self.members.items():
            write_directory(home / name, member)
        sources = [home / "m1" / DATABASE] if self.source_is_file else [home / name for name in self.members]
        if self.backup:
            write_directory(home, {"backup.db": self.backup})
        return sources + [home / "backup.db"] * bool(self.backup)

    def judge(self, report, path):
        """Returns whether it is exact."""
        loss, revision, events = report["loss"], report["manifest"]["revision"], self.facts["events"]
        last = events[-1][1]
        keys, buckets = read_store(File(path.read_bytes()))
        named = {one["key"] for one in loss["keys"]}
        assert revision >= last or loss["later_writes"] or named, f"revisions after {revision} are lost in silence"
        truth = fold(events, revision if loss["later_writes"] else last)
        for key in (keys.keys() | truth.keys()) - named:
            is_stated = key not in keys and any(span["first"] <= truth[key][1] <= span["last"] for span in loss["missing"])
            assert keys.get(key) == truth.get(key) or is_stated, f"{key} is {str(keys.get(key))[-60:]}, not {str(truth.get(key))[-60:]}"
        assert all(not lease or lease.to_bytes(8, "big") in buckets["lease"] for _, _, lease in keys.values()), "a lease is missing"
        real = read_buckets(self.sound)
        summarize = lambda of: (  # noqa: E731
            of["auth"].get(b"authEnabled") == b"\1",
            {name: read_message(user).get(3) for name, user in of["authUsers"].items()},
            of["authRoles"],
            sorted(of["lease"]),
        )
        has_settings = summarize(buckets) == summarize(real)
        assert has_settings or loss["other"] or loss["later_writes"], f"users or leases differ: {summarize(buckets)}, {summarize(real)}"
        final = fold(events, last)
        self.different = sum(keys.get(key) != final.get(key) for key in keys.keys() | final.keys())
        is_exact = not self.different and has_settings and revision == last
        assert is_exact or not report["complete"], "it is called complete"
        assert is_exact or not self.must_be_exact, "only the last commits were lost"
        return is_exact

    def judge_sound_verdict(self, said, home, has_servers):
        """`inspect` has found no damage in the first member."""
        if self.has_only_page_damage and "has a page of zeros" not in said:
            file = self.members["m1"][DATABASE]
            if not any(read_buckets(file) == read_buckets(moment) for moment in [self.sound, *self.moments]):
                assert has_servers, "it is called sound, and is no state that the server has had"
                events = self.facts["events"]
                # One of three members serves only as a new cluster. That drops the last write, if its log does not mark it as committed.
                alone = ["--force-new-cluster"] * (len(self.members) > 1)
                states = [fold(events, events[-1][1] - dropped) for dropped in range(1 + len(alone))]
                self.expect_keys(home, states, lambda server: write_directory(server.data, self.members["m1"]), *alone)

    def load(self, path, home):
        self.expect_keys(home, [read_store(File(path.read_bytes()))[0]], lambda server: server.restore(path))

    def expect_keys(self, home, states, prepare, *options):
        with Etcd(self.facts["version"], home / "server") as server:
            prepare(server)
            server.start(*options)
            assert server.wait(), f"etcd does not start: {(server.home / 'log').read_text()[-2000:]}"
            if "kvs" not in server.call("kv/range", key="AA==", range_end="AA==") and states[0]:
                server.log_in("root")
            assert server.read_keys() in states, "etcd serves other keys"
            assert "header" in server.call("kv/put", key=encode("/new")), "etcd accepts no write"


def list_compacted_pages(files):
    """The content of each leaf and branch that the compaction of the life `compacting` has freed."""
    before, after = files["moments/09"], files["moments/10"]
    return [before.page(number) for number in sorted(set(damage.list_used_pages(before)) - set(damage.list_used_pages(after)))]


class OldTopCase(Case):
    """The last commit has used a free page for the top of the keys, and that write is lost."""

    def __init__(self, number, files, facts):
        self.facts, self.sound, self.moments = facts, files[f"m1/{DATABASE}"], []
        self.members, self.done = {"m1": select(files, "m1/")}, ["a page from before the compaction is the top"]
        self.must_be_exact, self.has_only_page_damage, self.source_is_file = True, True, False
        top = next(page for page in damage.list_used_pages(self.sound) if self.sound.page(page)[8] == 1)
        self.members["m1"][DATABASE].write(top * PAGE, top.to_bytes(8, "little") + list_compacted_pages(files)[number][8:])
