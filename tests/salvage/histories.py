"""Directories of etcd with a misleading past. `inspect` calls undamaged ones sound, and a salvage has what the server had."""

import contextlib
import json
import tempfile
from pathlib import Path

from clusters.etcd import encode
from damage import list_used_pages
from etcd import DATABASE, Etcd, read_store
from files import PAGE, File
from servers import until


def start(server):
    server.start()
    assert server.wait()


def put(server, key, value, **options):
    return server.call("kv/put", key=encode(key), value=encode(value), **options)


def create(server, key, value):
    absent = {"key": encode(key), "target": "CREATE", "create_revision": 0}
    server.call("kv/txn", compare=[absent], success=[{"request_put": {"key": encode(key), "value": encode(value)}}])


def restore(server):
    """The old directory stays as `before`, with one more write."""
    saved = server.home / "saved.db"
    server.save(saved)
    put(server, "/only-before", "1")
    server.commit()
    server.stop()
    server.data.rename(server.home / "before")
    server.restore(saved)
    start(server)
    server.commit()


def free_pages_have_higher_indexes(server):
    for number in range(300):
        put(server, f"/k{number % 50}", f"{number:04}" * 750)
        server.commit()
    server.call("kv/compaction", revision=301, physical=True)
    restore(server)
    server.call("auth/user/add", name="root", password="secret")
    server.call("auth/role/add", name="root")
    server.call("auth/user/grant", user="root", role="root")
    server.call("auth/enable")
    server.log_in("root")
    put(server, "/new", "1")
    server.commit()


def the_same_values_are_put_again(server):
    for number in range(10):
        if number == 5:
            restore(server)
        put(server, f"/k{number % 5}", "the same")


def keys_that_exist_are_created_again(server):
    create(server, "/schema", "1")
    create(server, "/id", "aaaa")
    restore(server)
    create(server, "/schema", "1")
    create(server, "/id", "bbbb")
    put(server, "/new", "1")
    server.commit()


def a_lease_is_too_long(server):
    put(server, "/first", "1")
    server.call("lease/grant", ID=7, TTL=9_000_000_001)
    put(server, "/refused", "1", lease=7)
    server.commit()


def try_backup_with_log(version, run_quorate):
    """The log does not reach back to the first write, and the database is gone."""
    with tempfile.TemporaryDirectory() as home, Etcd(version, home) as server:
        home = Path(home)
        start(server)
        put(server, "/old", "1")
        restore(server)
        put(server, "/saved", "1")
        server.save(home / "backup.db")
        put(server, "/new", "1")
        keys = server.read_keys()
        server.stop()
        (server.data / DATABASE).write_bytes(b"")
        ran = run_quorate(home, "snapshot", "salvage", server.data, home / "backup.db", home / "out")
        assert ran.returncode == 0, ran.stdout + ran.stderr
        assert read_store(File((home / "out").read_bytes()))[0] == keys


def lose_metas(server):
    with open(server.data / DATABASE, "r+b") as file:
        file.write(bytes(2 * PAGE))


def try_separate_log(version, run_quorate):
    with tempfile.TemporaryDirectory() as home, Etcd(version, home) as server:
        home = Path(home)
        server.start(f"--wal-dir={home}/wal")
        assert server.wait()
        put(server, "/stored", "1")
        server.commit()
        put(server, "/logged", "1")
        keys = server.read_keys()
        server.stop()
        lose_metas(server)
        ran = run_quorate(home, "snapshot", "salvage", server.data, home / "without")
        assert ran.returncode == 1 and "--wal-dir" in ran.stdout, ran.stdout + ran.stderr
        ran = run_quorate(home, "snapshot", "salvage", server.data, home / "out", "--wal-dir", home / "wal")
        assert ran.returncode == 0, ran.stdout + ran.stderr
        assert read_store(File((home / "out").read_bytes()))[0] == keys


def try_follower_with_sent_database(version, run_quorate):
    """Its log has a gap, and its database has the free pages of the leader."""
    with tempfile.TemporaryDirectory() as home, contextlib.ExitStack() as stack:
        home = Path(home)
        servers = [stack.enter_context(Etcd(version, home / name, name)) for name in ("m1", "m2", "m3")]
        first, _, late = servers
        for server in servers:
            server.peers = {one.name: one.peer for one in servers}
            server.start()
        assert all(server.wait() for server in servers)
        put(late, "/deleted", "1")
        late.stop()
        until(lambda: "header" in first.call("kv/deleterange", key=encode("/deleted")), "a leader")
        # A leader keeps 5,000 entries for followers.
        for number in range(5300):
            put(first, f"/k{number % 50}", str(number))
        first.call("kv/compaction", revision=5000, physical=True)
        start(late)
        put(late, "/stored", "1")
        late.commit()
        put(late, "/logged", "1")
        # With the next entry, which writes nothing, its log records that this one is committed.
        late.call("maintenance/alarm", action="GET")
        keys = late.read_keys()
        late.stop()
        assert any(text in (late.home / "log").read_text() for text in ("applied snapshot", "finished applying incoming snapshot"))
        inspected = run_quorate(home, "inspect", late.data)
        assert inspected.returncode == 0, inspected.stdout
        lose_metas(late)
        ran = run_quorate(home, "snapshot", "salvage", late.data, home / "out")
        assert ran.returncode == 0, ran.stdout + ran.stderr
        assert read_store(File((home / "out").read_bytes()))[0] == keys


def try_misleading_damage(version, run_quorate):
    """A stray byte looks like `bbolt surgery`, and a length that reaches over later records like a write that was never synced."""
    with tempfile.TemporaryDirectory() as home, Etcd(version, home) as server:
        home = Path(home)
        start(server)
        for number in range(40):
            put(server, f"/early/{number}", "v" * 100)
        server.commit()
        for number in range(5):
            put(server, f"/late/{number}", "v" * 100)
        server.stop()
        database = bytearray((server.data / DATABASE).read_bytes())
        for number in list_used_pages(File(database)):
            if not any(database[(number + 1) * PAGE - 16 : (number + 1) * PAGE]):
                database[(number + 1) * PAGE - 1] = 1
        (server.data / DATABASE).write_bytes(database)
        assert "surgery" not in run_quorate(home, "inspect", server.data).stdout

        with open(next(server.data.glob("member/wal/*.wal")), "r+b") as file:
            log, frame = file.read(1 << 16), 0
            while (end := frame + 8 + -(-int.from_bytes(log[frame : frame + 7], "little") // 8) * 8) < log.index(b"/late/1"):
                frame = end
            file.seek(frame + 1)
            file.write(bytes([log[frame + 1] | 0x20]))
        ran = run_quorate(home, "snapshot", "salvage", server.data, home / "out", "-o", "json")
        assert json.loads(ran.stdout)["loss"]["later_writes"], ran.stdout


def read_result(path):
    return read_store(File(path.read_bytes()))[0]


def start_three(version, home, stack):
    """The leader is the first of them."""
    servers = [stack.enter_context(Etcd(version, home / name, name)) for name in ("m1", "m2", "m3")]
    for server in servers:
        server.peers = {one.name: one.peer for one in servers}
        server.start("--election-timeout=3000")
    assert all(server.wait() for server in servers)
    return sorted(servers, key=lambda one: (status := one.call("maintenance/status"))["leader"] != status["header"]["member_id"])


def try_unconfirmed_deletion(version, run_quorate):
    """The leader has lost both followers, and logs a deletion that times out."""
    with tempfile.TemporaryDirectory() as home, contextlib.ExitStack() as stack:
        home = Path(home)
        leader, *followers = start_three(version, home, stack)
        put(leader, "/kept", "1")
        leader.commit()
        keys = leader.read_keys()
        for follower in followers:
            follower.stop()
        assert "header" not in leader.call("kv/deleterange", key=encode("/kept"))
        leader.stop()
        lose_metas(leader)
        ran = run_quorate(home, "snapshot", "salvage", leader.data, home / "out")
        assert ran.returncode == 1 and "/kept" in ran.stdout and "--confirmed-only" in ran.stdout, ran.stdout + ran.stderr
        assert not read_result(home / "out")
        ran = run_quorate(home, "snapshot", "salvage", leader.data, home / "before", "--confirmed-only")
        assert ran.returncode == 1 and read_result(home / "before") == keys, ran.stdout + ran.stderr


def try_log_alone(version, run_quorate):
    """The database is gone, and the log does not reach back to the first write. Nothing then shows whose a backup is."""
    with tempfile.TemporaryDirectory() as home, Etcd(version, home) as server:
        home = Path(home)
        start(server)
        put(server, "/old", "1")
        restore(server)
        for key, value in ("/new", "1"), ("/new", "2"), ("/deleted", "1"):
            put(server, key, value)
        create(server, "/new", "refused")
        server.call("kv/deleterange", key=encode("/deleted"))
        server.stop()
        (server.data / DATABASE).write_bytes(b"")
        ran = run_quorate(home, "snapshot", "salvage", server.data, home / "out", "-o", "json")
        assert ran.returncode == 1 and json.loads(ran.stdout)["proven"]["keys"] == 0, ran.stdout + ran.stderr
        assert {key: state[0] for key, state in read_result(home / "out").items()} == {"/new": "2"}

        with Etcd(version, home / "other") as other:
            start(other)
            put(other, "/foreign", "1")
            other.save(home / "other.db")
        ran = run_quorate(home, "snapshot", "salvage", server.data, home / "other.db", home / "mixed", "-o", "json")
        report = json.loads(ran.stdout)
        assert ran.returncode == 1 and not report["proven"]["keys"], ran.stdout
        assert "/foreign" not in read_result(home / "mixed") or "same cluster" in str(report["loss"]["other"]), ran.stdout


def try_foreign_backup(version, run_quorate):
    """It has more revisions than the damaged member, and none of its keys may get into the result."""
    with tempfile.TemporaryDirectory() as home, Etcd(version, Path(home, "own")) as server, Etcd(version, Path(home, "other")) as other:
        home = Path(home)
        for one, count in (server, 20), (other, 60):
            start(one)
            for number in range(count):
                put(one, f"/{one.home.name}/{number % 10}", str(number))
            one.call("kv/compaction", revision=count, physical=True)
        other.save(home / "other.db")
        server.commit()
        keys = server.read_keys()
        server.stop()
        lose_metas(server)
        for name, step in ("one", 1), ("other-way", -1):
            ran = run_quorate(home, "snapshot", "salvage", *[server.data, home / "other.db"][::step], home / f"{name}.db")
            is_left_out = "is left out" in " ".join(ran.stdout.split()) and read_result(home / f"{name}.db") == keys
            assert ran.returncode == 4 or is_left_out, ran.stdout + ran.stderr
        (server.data / DATABASE).unlink()
        ran = run_quorate(home, "snapshot", "salvage", server.data, home / "other.db", home / "log-alone.db")
        assert ran.returncode == 0 and read_result(home / "log-alone.db") == keys, ran.stdout + ran.stderr


def try_backup_of_a_given_up_history(version, run_quorate):
    """The cluster went back to an older backup. The newer one has more revisions, and a compaction hides where they part."""
    with tempfile.TemporaryDirectory() as home, Etcd(version, home) as server:
        home = Path(home)
        start(server)
        for number in range(40):
            put(server, f"/shared/{number}", str(number) * 100)
        server.save(home / "older.db")
        for number in range(200):
            put(server, f"/given-up/{number % 5}", str(number))
        server.call("kv/compaction", revision=241, physical=True)
        server.call("maintenance/defragment")
        server.save(home / "newer.db")
        server.stop()
        server.data.rename(home / "before")
        server.restore(home / "older.db")
        start(server)
        for number in range(20):
            put(server, f"/new/{number}", str(number))
        server.commit()
        keys = server.read_keys()
        server.stop()
        ran = run_quorate(home, "snapshot", "salvage", home / "newer.db", server.data, home / "out")
        assert ran.returncode == 1 and read_result(home / "out") == keys, ran.stdout + ran.stderr


def try_lagging_member(version, run_quorate):
    """Its sound log must not stand in for the damaged end of a longer one."""
    with tempfile.TemporaryDirectory() as home, contextlib.ExitStack() as stack:
        home = Path(home)
        leader, lagging, _ = start_three(version, home, stack)
        for number in range(10):
            put(leader, f"/early/{number}", f"early-{number}")
        until(lambda: len(lagging.read_keys()) == 10, "the follower to have the keys")
        lagging.commit()
        lagging.stop()
        for number in range(10):
            put(leader, f"/late/{number}", "late")
        leader.stop()
        (leader.data / DATABASE).write_bytes(b"")
        [segment] = leader.data.glob("member/wal/*.wal")
        with segment.open("r+b") as file:
            written = file.read(1 << 20).rstrip(b"\0")
            file.seek(at := written.index(b"early-7"))
            file.write(b"\xff" * (len(written) - at))
        ran = run_quorate(home, "snapshot", "salvage", leader.data, lagging.data, home / "out", "-o", "json")
        assert json.loads(ran.stdout)["loss"]["later_writes"], ran.stdout


def try_deep_transaction(version, run_quorate):
    """etcd takes a transaction that is nested deeper than quorate decodes."""
    with tempfile.TemporaryDirectory() as home, Etcd(version, home) as server:
        home = Path(home)
        start(server)
        put(server, "/first", "1")
        server.commit()
        before = (server.data / DATABASE).read_bytes()
        request = {"success": [{"request_put": {"key": encode("/deep"), "value": encode("1")}}]}
        for _ in range(55):
            request = {"success": [{"request_txn": request}]}
        assert server.call("kv/txn", **request)["succeeded"]
        server.stop()
        (server.data / DATABASE).write_bytes(before)
        ran = run_quorate(home, "snapshot", "salvage", server.data, home / "out", "-o", "json")
        assert json.loads(ran.stdout)["loss"]["later_writes"], ran.stdout


def users_are_added_to_a_new_cluster(server):
    """Up to 3.4 the log has their passwords, and the database has hashes with other salts."""
    put(server, "/first", "1")
    server.call("auth/user/add", name="reader", password="secret")
    server.commit()


def try_all(version, run_quorate):
    try_backup_of_a_given_up_history(version, run_quorate)
    try_lagging_member(version, run_quorate)
    try_deep_transaction(version, run_quorate)
    try_backup_with_log(version, run_quorate)
    try_unconfirmed_deletion(version, run_quorate)
    try_log_alone(version, run_quorate)
    try_foreign_backup(version, run_quorate)
    try_misleading_damage(version, run_quorate)
    try_separate_log(version, run_quorate)
    try_follower_with_sent_database(version, run_quorate)
    for history in (
        free_pages_have_higher_indexes,
        the_same_values_are_put_again,
        keys_that_exist_are_created_again,
        a_lease_is_too_long,
        users_are_added_to_a_new_cluster,
    ):
        with tempfile.TemporaryDirectory() as home, Etcd(version, home) as server:
            home = Path(home)
            start(server)
            history(server)
            keys, has_login = server.read_keys(), bool(server.client.token)
            server.stop()
            inspected = run_quorate(home, "inspect", server.data)
            assert inspected.returncode == 0, f"{history.__name__}: {inspected.stdout}"
            ran = run_quorate(home, "snapshot", "salvage", server.data, home / "out", "-o", "json")
            # Nothing in the files says whether these requests were refused.
            assert json.loads(ran.stdout)["complete"] or history is keys_that_exist_are_created_again, f"{history.__name__}: {ran.stdout}"
            found, buckets = read_store(File((home / "out").read_bytes()))
            assert (found, buckets["auth"].get(b"authEnabled") == b"\1") == (keys, has_login), history.__name__
            if history is free_pages_have_higher_indexes:
                ran = run_quorate(home, "snapshot", "salvage", server.data, home / "before", home / "both")
                assert ran.returncode in (1, 4), f"two histories are joined in silence: {ran.stdout}"
                for taken in "other.json", "other.loss.json":
                    (home / taken).write_text("mine")
                    assert run_quorate(home, "snapshot", "salvage", server.data, home / "other").returncode == 4
                    assert (home / taken).read_text() == "mine"
                    (home / taken).unlink()
