"""The data directory and its disk."""

import base64
import json
import os
import re

from clusters.namespaces import shell
from clusters.waiting import wait
from harness import NOBODY, mount_small_disk, provokes

from .server import cluster, single, stopped_single

BOLT_DB = r"1\.1[34]\.\d+$"
WAL = r".*-wal|2\."


def shrink_segments():
    """The settings for segments of 1 MiB. The server that imitates the WAL has small ones, and no such setting."""
    return {"raft_logstore": {"wal": {"segment_size_mb": 1}}} if os.environ["SERVER_VERSION"].startswith("2.") else {}


def give_to_user(server):
    server.user = NOBODY
    yield server.fail_to_start()
    shell(f"chown -R {NOBODY} {server.data}")
    server.start().wait_until_serving()


def replace(server, survivor):
    yield server.fail_to_start()
    survivor.wait_until_failed(server)
    assert "leader" in survivor.command("operator raft list-peers")
    server.move_data_aside().start().wait_until_serving()


def compute_crc64(data):
    """CRC-64/XZ, which Raft stores in the meta.json of a snapshot."""
    crc = ones = 2**64 - 1
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ 0xC96C5795D7870F42 * (crc & 1)
    return (crc ^ ones).to_bytes(8, "big")


@provokes("data-permission")
def data_of_root():
    yield from give_to_user(stopped_single())


@provokes("data-permission", WAL)
def wal_of_root():
    server = stopped_single().run_as(NOBODY)
    shell(f"chown root {server.data}/raft/wal/*.wal")
    yield from give_to_user(server)


@provokes("data-permission", BOLT_DB)
def raft_db_of_root():
    server = stopped_single(log_json=True).run_as(NOBODY)
    shell(f"chown root {server.data}/raft/raft.db")
    yield from give_to_user(server)


@provokes("data-permission")
def snapshot_of_root():
    """The server then crashes as if the snapshot were missing, but its data must not be given up."""
    server = single(raft_trailing_logs=1).start().wait_until_serving()
    snapshot = server.take_snapshot()
    server.stop().run_as(NOBODY)
    shell(f"chown root {snapshot} && chmod 700 {snapshot}")
    yield from give_to_user(server)


@provokes("disk-full")
def disk_full_at_first_start():
    server = single()
    mount_small_disk(server.data, "1m")
    shell(f"fallocate -l 1m {server.data}/other")
    yield server.fail_to_start()
    shell(f"mount -o remount,size=256m {server.data}")
    # The failed write has left an empty file. This is the fix of node-id-damaged for a new server.
    assert "node-id is invalid" in server.fail_to_start().read_text()
    shell(f"mv {server.data}/node-id {server.data}/node-id.empty")
    server.start().wait_until_serving()


@provokes("log-not-extended", r"2\.")
def no_room_for_next_segment():
    server = single(**shrink_segments())
    mount_small_disk(server.data, "2m")
    server.start().wait_until_serving()
    wait("a write fails", lambda: not server.request("kv/large", os.urandom(400_000)))
    # It elects itself again and again, and logs each time that it leads.
    yield server.wait_for_line("failed to wait for barrier").stop().log
    shell(f"mount -o remount,size=64m {server.data}")
    server.start().wait_until_serving()


@provokes("disk-full", r"1\.1[34]\.")
def disk_fills_up():
    server = single(log_json=True)
    mount_small_disk(server.data, "1m")
    server.start().wait_until_serving().wait_for_line("Synced node info")
    wait("a write fails", lambda: not server.request("kv/large", os.urandom(400_000)))
    # The leader steps down. It is stopped before it elects itself again, with the little room that is left.
    yield server.wait_for_line("no space left").stop().log
    shell(f"mount -o remount,size=64m {server.data}")
    server.start().wait_until_serving()


@provokes("disk-read-only")
def disk_read_only():
    server = single()
    mount_small_disk(server.data, "256m")
    server.start().wait_until_serving().stop()
    shell(f"mount -o remount,ro {server.data}")
    yield server.fail_to_start()
    shell(f"mount -o remount,rw {server.data}")
    server.start().wait_until_serving()


@provokes("node-id-damaged")
def node_id_empty():
    other, server = cluster(2)
    (server.stop().data / "node-id").write_text("")
    yield server.fail_to_start()
    old = re.search(rf"(\S+) +{server.address}:8300", other.command("operator raft list-peers -stale"))[1]
    (server.data / "node-id").write_text(old + "\n")
    server.start().wait_until_serving()


@provokes("database-damaged", BOLT_DB)
def raft_db_header_overwritten():
    survivor, _, server = cluster(3)
    with open(server.stop().data / "raft/raft.db", "r+b") as file:
        file.write(bytes(8192))
    yield from replace(server, survivor)


@provokes("database-damaged", BOLT_DB)
def raft_db_truncated():
    survivor, _, server = cluster(3)
    os.truncate(server.stop().data / "raft/raft.db", 8192)
    yield from replace(server, survivor)


def stop_with_sealed_segment():
    survivor, _, server = cluster(3, **shrink_segments())
    segments = server.data / "raft/wal"
    wait("a segment is full", lambda: server.request("kv/large", os.urandom(200_000)) and len(list(segments.glob("*.wal"))) > 1)
    server.wait_until_serving().stop()
    return survivor, server, min((server.data / "raft/wal").glob("*.wal"))


@provokes("log-damaged", WAL)
def wal_meta_overwritten():
    survivor, _, server = cluster(3)
    with open(server.stop().data / "raft/wal/wal-meta.db", "r+b") as file:
        file.write(bytes(8192))
    yield from replace(server, survivor)


@provokes("log-damaged", WAL)
def wal_segment_missing():
    survivor, server, segment = stop_with_sealed_segment()
    segment.unlink()
    yield from replace(server, survivor)


@provokes("log-damaged", WAL)
def wal_segment_emptied():
    survivor, server, segment = stop_with_sealed_segment()
    os.truncate(segment, 0)
    yield from replace(server, survivor)


@provokes("log-verification-failed", r"2\.")
def wal_entry_changed():
    servers = cluster(3, raft_logstore={"backend": "wal", "verification": {"enabled": True, "interval": "10s"}})
    leader = servers[0].request("status/leader").decode()
    server, survivor = [server for server in servers if f"{server.address}:" not in leader]
    server.wait_for_line("verification checksum OK").request("kv/limit", b"amount-1000")
    # A server drops a damaged last batch when it starts.
    server.wait_until_serving().wait_until_serving().stop()
    with open(max((server.data / "raft/wal").glob("*.wal")), "r+b") as file:
        file.seek(file.read().rindex(b"amount-1000"))
        file.write(b"amount-9000")
    yield server.start().wait_for_line("verification checksum FAILED").stop().log
    survivor.wait_until_failed(server)
    server.move_data_aside().start().wait_until_serving()


@provokes("offline-too-long", WAL)
def off_for_weeks():
    """This server only imitates the rule of Consul 1.15 and later."""
    server = stopped_single()
    file = server.data / "server_metadata.json"
    file.write_text('{"last_seen_unix": 1700000000}')
    yield server.fail_to_start()
    file.rename(file.with_suffix(".old"))
    server.start().wait_until_serving()


@provokes("metadata-damaged", WAL)
def metadata_emptied():
    """This server only imitates the error of Consul 1.15 and later."""
    server = stopped_single()
    file = server.data / "server_metadata.json"
    file.write_text("")
    yield server.fail_to_start()
    file.rename(file.with_suffix(".old"))
    server.start().wait_until_serving()


@provokes("snapshot-damaged")
def snapshot_truncated():
    survivor, _, server = cluster(3, log_json=True)
    snapshot = server.take_snapshot()
    server.stop()
    os.truncate(snapshot / "state.bin", 100)
    yield from replace(server, survivor)


@provokes("snapshot-missing")
def snapshot_moved():
    survivor, _, server = cluster(3, raft_trailing_logs=1)
    snapshot = server.take_snapshot()
    server.stop()
    snapshot.rename(server.data.with_name("moved"))
    yield from replace(server, survivor)


@provokes("snapshot-missing")
def snapshot_moved_and_put_back():
    server = single(raft_trailing_logs=1).start().wait_until_serving()
    snapshot = server.take_snapshot()
    moved = snapshot.rename(server.stop().data.with_name("moved"))
    yield server.fail_to_start()
    moved.rename(snapshot)
    server.start().wait_until_serving()


@provokes("data-from-newer-version")
def snapshot_with_unknown_record():
    """No release at hand writes a record that another cannot read. So one is appended, and the cure takes it out again."""
    server = single().start().wait_until_serving()
    snapshot = server.take_snapshot()
    server.stop()
    state, meta = snapshot / "state.bin", snapshot / "meta.json"
    known, description = state.read_bytes(), meta.read_text()
    newer = known + bytes([63, 0x80])
    state.write_bytes(newer)
    meta.write_text(json.dumps(json.loads(description) | {"Size": len(newer), "CRC": base64.b64encode(compute_crc64(newer)).decode()}))
    yield server.fail_to_start()
    state.write_bytes(known)
    meta.write_text(description)
    server.start().wait_until_serving()
