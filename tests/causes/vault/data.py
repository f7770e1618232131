"""The data directory."""

import fcntl
import json
import signal

from clusters.namespaces import shell
from harness import NOBODY, mount_small_disk, provokes

from .server import Server, cluster, correct, stopped_single


@provokes("data-dir-missing")
def path_misspelled():
    server = stopped_single()
    yield from correct(
        server.configure(storage={"path": f"{server.data}s"}),
        storage={"path": str(server.data)},
    )


def leave_to_root(server, name):
    shell(f"chown root {server.run_as(NOBODY).data / name}")
    yield server.fail_to_start()
    server.run_as(NOBODY).start().wait_until_serving()


@provokes("data-permission")
def vault_db_of_root():
    yield from leave_to_root(stopped_single(), "vault.db")


@provokes("data-permission")
def raft_db_of_root():
    yield from leave_to_root(stopped_single(log_format="json"), "raft/raft.db")


@provokes("data-dir-locked")
def vault_db_locked():
    server = stopped_single()
    with open(server.data / "vault.db") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        yield server.fail_to_start()
    server.start().wait_until_serving()


def overwrite_and_replace(name, offset, length):
    leader, _, server = cluster(3)
    with open(server.stop().data / name, "r+b") as file:
        file.seek(offset)
        file.write(bytes(length))
    yield server.fail_to_start()
    assert (
        leader.request("sys/storage/raft/remove-peer", {"server_id": server.name})
        is not None
    )
    server.move_data_aside().start().wait_until_serving()


@provokes("database-damaged")
def vault_db_header_overwritten():
    yield from overwrite_and_replace("vault.db", 0, 8192)


@provokes("database-damaged")
def vault_db_pages_overwritten():
    yield from overwrite_and_replace("vault.db", 8192, 1 << 20)


@provokes("database-damaged")
def raft_db_header_overwritten():
    yield from overwrite_and_replace("raft/raft.db", 0, 8192)


@provokes("disk-full")
def disk_full_at_start():
    server = Server()
    mount_small_disk(server.data, "1m")
    (server.data / "other").write_bytes(bytes(1 << 20))
    yield server.fail_to_start()
    shell(f"mount -o remount,size=64m {server.data}")
    server.start().wait_until_serving()


@provokes("disk-full")
def disk_fills_while_serving():
    server = Server(log_format="json")
    mount_small_disk(server.data, "2m")
    server.start().wait_until_serving()
    assert any(
        server.request(f"cubbyhole/{number}", {"value": "x" * 100_000}) is None
        for number in range(100)
    )
    yield server.wait_for_line("no space left").log
    shell(f"mount -o remount,size=64m {server.data}")
    server.stop().start().wait_until_serving()


@provokes("peers-json-invalid")
def peers_json_without_ids():
    server = stopped_single()
    file = server.data / "raft/peers.json"
    file.write_text(json.dumps([f"{server.address}:8201"]))
    yield server.start().unseal().log
    file.write_text(
        json.dumps([{"id": server.name, "address": f"{server.address}:8201"}])
    )
    server.stop().start().wait_until_serving()


@provokes("audit-device-failed")
def audit_directory_is_a_file():
    server = Server().start().wait_until_serving()
    directory = server.data.with_name("audit")
    options = {"file_path": str(directory / "audit.log")}
    server.request("sys/audit/file", {"type": "file", "options": options})
    server.stop()
    directory.rename(directory.with_name("audit.old"))
    directory.touch()
    yield server.start().unseal().wait_for_line("failed to setup audit table").log
    directory.unlink()
    server.wait_until_serving()


@provokes("audit-disk-full")
def audit_disk_fills():
    server = Server().start().wait_until_serving()
    directory = server.data.with_name("audit")
    directory.mkdir()
    mount_small_disk(directory, "64k")
    server.request("sys/audit/file", {"type": "file", "options": {"file_path": str(directory / "audit.log")}})
    assert any(server.request("sys/mounts") is None for _ in range(1000))
    yield server.wait_for_line("no space left").log
    shell(f"mount -o remount,size=64m {directory}")
    assert server.request("sys/mounts")
    server.child.send_signal(signal.SIGHUP)
    server.wait_for_line("reloading")


@provokes("node-id-changed")
def node_id_changed():
    server = stopped_single().configure(storage={"node_id": "other"}).start()
    server.unseal()
    yield server.wait_for_line("not part of stable configuration").log
    server.stop().configure(storage={"node_id": server.name}).start().wait_until_serving()
