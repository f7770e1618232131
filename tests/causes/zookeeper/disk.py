"""Disks and directories."""

import contextlib

from clusters.namespaces import ROOT, shell
from harness import NOBODY, mount_small_disk, provokes

from .server import NO_LEADER, Server


def give_to_root(files):
    """A server of nobody whose `files` are left from a start as root."""
    server = Server().serve().write().stop()
    server.user = NOBODY
    shell(f"chown -R {NOBODY} {server.data} && cd {server.data} && chown 0 {files} && chmod go-rw {files}")
    yield server.fail_to_start()
    shell(f"chown -R {NOBODY} {server.data}")
    server.serve().assert_has_data()


@provokes("data-permission")
def directory_of_root():
    yield from give_to_root("version-2")


@provokes("data-permission")
def myid_of_root():
    yield from give_to_root("myid")


# The log ends as if there were no snapshot.
@provokes("data-permission")
def snapshots_of_root():
    yield from give_to_root("version-2/snapshot.*")


def server_on_small_disk(voters):
    mount_small_disk(ROOT / "n1/data", "2m")
    return Server(voters=voters)


# The log does not tell this from a wrong owner.
@provokes("data-permission")
def read_only_at_start():
    server = server_on_small_disk(voters=1)
    shell(f"mount -o remount,ro {server.data}")
    yield server.fail_to_start()
    assert " ro," in shell(f"findmnt -T {server.data} -o +AVAIL")
    shell(f"mount -o remount,rw {server.data}")
    server.serve()


@provokes("disk-read-only")
def read_only_while_serving():
    server = server_on_small_disk(voters=0).serve()
    shell(f"mount -o remount,ro {server.data}")
    with contextlib.suppress(OSError):
        server.write()
    yield server.wait_for_lines("Read-only file system")
    shell(f"mount -o remount,rw {server.data}")
    server.restart().write()


@provokes("disk-full")
def log_fills_the_disk():
    server = server_on_small_disk(voters=0).serve()
    (server.data / "other").write_bytes(bytes(1 << 20))
    with contextlib.suppress(OSError):
        server.write(30, size=50_000)
    yield server.wait_for_lines("No space left on device")
    shell(f"mv {server.data}/other {ROOT}")
    server.set({"preAllocSize": 1}).restart().assert_has_data()


@provokes("data-dir-missing")
def no_directory_without_autocreate():
    server = Server().set({"datadir.autocreate": "false"})
    yield server.fail_to_start()
    server.files.mkdir()
    server.serve()


@provokes("logs-in-data-dir")
def log_directory_added_later():
    server = Server().serve().write().stop()
    yield server.set({"dataLogDir": ROOT / "logs"}).fail_to_start()
    shell(f"mv -n {server.files}/log.* logs/version-2")
    server.serve().assert_has_data()


@provokes("snapshots-in-log-dir")
def directories_swapped():
    server = Server(voters=0).set({"dataLogDir": ROOT / "logs"}).serve().write().stop()
    yield server.set({"dataDir": ROOT / "logs", "dataLogDir": server.data}).fail_to_start()
    server.set({"dataDir": server.data, "dataLogDir": ROOT / "logs"}).serve().assert_has_data()


@provokes("snapshots-in-log-dir")
def data_directory_moved_later():
    server = Server().serve().write().stop()
    shell(f"mkdir new && cp {server.myid} new")
    yield server.set({"dataDir": ROOT / "new", "dataLogDir": server.data}).fail_to_start()
    shell(f"mv -n {server.files}/snapshot.* {server.files}/*Epoch new/version-2")
    server.serve().assert_has_data()


@provokes("empty-member-waits")
def new_ensemble_without_autocreate():
    server = Server().set({"db.autocreate": "false"})
    yield server.start().wait_for_lines("empty data tree", NO_LEADER)
    # The server has written -1 to both, and would refuse that with its first snapshot.
    shell(f"mv {server.files}/*Epoch {ROOT} && touch {server.data}/initialize")
    server.restart()
