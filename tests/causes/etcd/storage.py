"""The data directory: its owner, its disk, and damage to its files."""

import fcntl
import http.client
import json
import os
import pathlib

from clusters.namespaces import ROOT, SERVER, shell
from clusters.waiting import wait
from harness import NOBODY, mount_small_disk, provokes

from .server import Member, minor_version, overwrite, replace, start_cluster, start_wrongly

PAGE = 4096
MEGABYTE = "x" * 1_000_000


def start_as_service_user():
    member = Member()
    member.user = NOBODY
    shell(f"install -d -o {NOBODY} -m 700 {member.data}")
    return member.start().write()


def refuse_permission(member):
    yield member.start().wait_for_exit().log
    shell(f"chown -R {NOBODY} {member.data} && chmod -R u+rwX {member.data}")
    member.start().write()


@provokes("data-permission")
def restored_as_root():
    member = start_as_service_user()
    member.insist("snapshot", "save", "/srv/backup.db")
    shell(f"rm -r {member.stop().data}")
    tool = SERVER / ("etcdctl" if minor_version() == 4 else "etcdutl")
    identity = f"--name n1 --initial-cluster n1={member.peer_url} --initial-advertise-peer-urls {member.peer_url}"
    shell(f"{tool} snapshot restore backup.db --data-dir {member.data} {identity}")
    yield from refuse_permission(member)


@provokes("data-permission")
def member_directory_of_root():
    member = start_as_service_user().stop()
    shell(f"chown -R root: {member.data}/member")
    yield from refuse_permission(member)


@provokes("data-permission")
def database_of_root():
    member = start_as_service_user().stop()
    shell(f"chown root: {member.db}")
    yield from refuse_permission(member)


@provokes("data-permission")
def wal_file_without_write_permission():
    member = start_as_service_user().stop()
    shell(f"chmod 400 {member.wal}/*.wal")
    yield from refuse_permission(member)


@provokes("data-permission")
def empty_directory_of_root():
    member = Member()
    member.user = NOBODY
    member.data.mkdir(0o755)
    yield from refuse_permission(member)


@provokes("data-dir-missing")
def parent_directory_of_root():
    member = Member()
    member.user = NOBODY
    yield member.start().wait_for_exit().log
    shell(f"install -d -o {NOBODY} -m 700 {member.data}")
    member.start().write()


@provokes("data-dir-not-directory", versions=r"3\.[5-9]")
def database_as_data_directory():
    member = Member().start().write().stop()
    yield from start_wrongly(member, data_dir=member.db)


@provokes("proxy-directory")
def directory_of_a_former_proxy():
    member = Member().start().write().stop()
    (member.data / "proxy").mkdir()
    yield member.start().wait_for_exit().log
    (member.data / "proxy").rename(ROOT / "proxy.old")
    member.start().write()


@provokes("disk-read-only")
def disk_mounted_read_only():
    member = Member()
    mount_small_disk(member.data, "300m")
    member.start().write().stop()
    shell(f"mount -o remount,ro {member.data}")
    yield member.start().wait_for_exit().log
    shell(f"mount -o remount,rw {member.data}")
    member.start().write()


@provokes("disk-full")
def no_room_for_the_first_wal_file():
    member = Member()
    mount_small_disk(member.data, "20m")
    yield member.start().wait_for_exit().log
    shell(f"mount -o remount,size=300m {member.data}")
    member.start().write()


@provokes("disk-full")
def disk_fills_while_running():
    member = Member()
    mount_small_disk(member.data, "130m")
    member.start().write()

    def exits_after_a_write():
        member.etcdctl("put", "key", text=MEGABYTE)
        return member.child.poll() is not None

    wait("the disk is full", exits_after_a_write)
    yield member.log
    shell(f"mount -o remount,size=300m {member.data}")
    member.start().write()


@provokes("data-dir-locked")
def database_open_in_another_process():
    member = Member().start().write().stop()
    with open(member.db) as db:
        fcntl.flock(db, fcntl.LOCK_EX)
        yield member.start().wait_for_line("flocked by another process|another etcd process").log
    member.write()


@provokes("data-dir-locked")
def wal_directory_of_another_member():
    n1 = Member().start().write()
    yield from start_wrongly(Member(2), wal_dir=n1.wal)


def damage_and_replace(damage, **flags):
    n1, _, n3 = start_cluster(3, **flags)
    for _ in range(6):
        n3.write(value="intact" * 20)
    damage(n3.shut_down())
    yield n3.start().wait_for_exit().log
    replace(n3, n1)


def first_wal_file(member):
    return min(member.wal.glob("*.wal"))


@provokes("log-damaged")
def changed_byte_in_the_wal():
    def damage(member):
        file = first_wal_file(member)
        overwrite(file, file.read_bytes().index(b"intact"), b"broken")

    yield from damage_and_replace(damage)


@provokes("log-damaged")
def garbage_in_the_wal():
    yield from damage_and_replace(lambda member: overwrite(first_wal_file(member), 8, b"\xff" * 64))


@provokes("log-needs-upgrade", versions=r"3\.4\.23$|3\.5\.[0-4]$")
def write_above_10_megabytes():
    member = Member()
    member.flags["max_request_bytes"] = 20_000_000
    member.start().write(value="intact")
    body = json.dumps({"key": "YmlnZ2Vy", "value": "eHh4" * 4_000_000})
    connection = http.client.HTTPConnection(member.address, 2379)
    connection.request("POST", "/v3/kv/put", body)
    assert connection.getresponse().status == 200
    member.stop()
    yield member.start().wait_for_exit().log
    newer = max(pathlib.Path(os.environ["SERVER_VERSIONS_DIR"]).glob("3.5.*"), key=lambda path: int(path.suffix[1:]))
    member.command = [newer / "etcd"]
    assert "intact" in member.start().insist("get", "key")


@provokes("log-gap")
def gap_between_wal_files():
    def damage(member):
        for number in 1, 3:
            (member.wal / f"{number:016x}-{number * 1000:016x}.wal").touch()

    yield from damage_and_replace(damage)


def purge_first_wal_file(member):
    """etcd deletes a WAL file only after 64 MB of writes. It finds the files by the first index in their names."""
    first_wal_file(member).rename(member.wal / f"{1:016x}-{2:016x}.wal")


@provokes("snapshot-damaged", versions=r"3\.[4-6]")
def changed_bytes_in_all_snapshots():
    def damage(member):
        purge_first_wal_file(member)
        for file in member.db.parent.glob("*.snap"):
            overwrite(file, 100, b"broken")

    yield from damage_and_replace(damage, snapshot_count=5)


@provokes("database-missing")
def database_deleted():
    yield from damage_and_replace(lambda member: member.db.unlink(), snapshot_count=5)


@provokes("database-damaged")
def database_without_meta_pages():
    yield from damage_and_replace(lambda member: overwrite(member.db, 0, bytes(2 * PAGE)))


@provokes("database-damaged")
def database_with_zeroed_pages():
    yield from damage_and_replace(lambda member: overwrite(member.db, 2 * PAGE, bytes(member.db.stat().st_size - 2 * PAGE)))


@provokes("database-damaged")
def database_cut_short():
    yield from damage_and_replace(lambda member: shell(f"truncate -s {2 * PAGE} {member.db}"))


@provokes("data-differs-from-peers")
def changed_value_in_the_database():
    check = {"feature_gates": "InitialCorruptCheck=true"} if minor_version() > 5 else {"experimental_initial_corrupt_check": "true"}
    # Before 3.6, a member without a Raft snapshot knows no peer at its start, and the check passes.
    check["snapshot_count"] = 5
    yield from damage_and_replace(lambda member: member.db.write_bytes(member.db.read_bytes().replace(b"intact", b"broken")), **check)


@provokes("database-full")
def history_fills_the_quota():
    member = Member().start(quota_backend_bytes=8_000_000).write()
    wait("the quota is reached", lambda: "space exceeded" in member.etcdctl("put", "key", text=MEGABYTE).stderr)
    probe = http.client.HTTPConnection(member.address, 2379)
    probe.request("GET", "/health")
    assert b"NOSPACE" in probe.getresponse().read() or minor_version() == 4
    yield member.log
    status = json.loads(member.insist("endpoint", "status", "--write-out=json"))
    member.insist("compact", "--physical", str(status[0]["Status"]["header"]["revision"]))
    member.insist("defrag")
    member.insist("alarm", "disarm")
    member.write()
