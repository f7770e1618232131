"""Snapshots, transaction logs and epoch files."""

import struct

from clusters.namespaces import ROOT
from harness import provokes

from .server import Server, overwrite, stopped_member

LOG_HEADER = 16
CHECKSUM = 8
MANY_FILES = {"snapCount": 10}


@provokes("record-too-large")
def buffer_option_lost():
    server = Server()
    larger = ["-Djute.maxbuffer=4000000"]
    server.jvm = larger
    server.serve().write(1, size=3_000_000).stop()
    server.jvm = []
    yield server.fail_to_start()
    server.jvm = larger
    server.serve().assert_has_data(1)


def remove_snapshots(server):
    for snapshot in server.list_files("snapshot"):
        snapshot.unlink()
    return server


@provokes("snapshot-missing")
def snapshots_deleted():
    member = remove_snapshots(stopped_member())
    yield member.fail_to_start()
    member.replace()


# 3.4 writes no snapshot at its first start.
@provokes("snapshot-missing")
def only_logs_as_after_3_4():
    server = remove_snapshots(Server(voters=0).serve().write().stop())
    yield server.fail_to_start()
    server.set({"snapshot.trust.empty": "true"}).serve().stop()
    server.set({"snapshot.trust.empty": None}).serve().assert_has_data()


@provokes("snapshot-damaged")
def all_snapshots_damaged():
    member = stopped_member()
    for snapshot in member.list_files("snapshot"):
        overwrite(snapshot, snapshot.read_bytes().index(b"quota"), b"Q")
    yield member.fail_to_start()
    member.replace()


@provokes("snapshot-damaged", versions=r"3\.9")
def digest_turned_off():
    server = Server().serve().write().stop()
    yield server.set({"digest.enabled": "false"}).fail_to_start()
    server.set({"digest.enabled": None}).serve().assert_has_data()


def damage_log(offset, data):
    member = stopped_member()
    overwrite(member.list_files("log")[-1], offset, data)
    yield member.fail_to_start()
    member.replace()


@provokes("log-damaged")
def wrong_checksum():
    yield from damage_log(LOG_HEADER, b"\xff" * CHECKSUM)


@provokes("log-damaged")
def header_of_zeros():
    yield from damage_log(0, bytes(LOG_HEADER))


@provokes("log-damaged")
def wrong_record_length():
    yield from damage_log(LOG_HEADER + CHECKSUM, struct.pack(">i", 2_000_000_000))


# Newer servers delete a last log of 0 bytes themselves.
@provokes("log-empty")
def last_log_without_header():
    server = Server().serve().write().stop()
    log = server.files / "log.100000007"
    log.write_bytes(b"ZKLG")
    yield server.fail_to_start()
    log.rename(ROOT / log.name)
    server.serve().assert_has_data()


# Older servers start without the missing transactions.
@provokes("log-gap", versions=r"3\.9\.[4-9]")
def log_deleted():
    member = stopped_member(40, MANY_FILES)
    for file in [*member.list_files("snapshot")[1:], member.list_files("log")[1]]:
        file.unlink()
    yield member.fail_to_start()
    member.replace(40)


def change_epoch(name, text):
    member = stopped_member()
    (member.files / name).write_text(text)
    yield member.fail_to_start()
    member.replace()


@provokes("epoch-file-invalid")
def empty_epoch_file():
    yield from change_epoch("currentEpoch", "")


@provokes("epoch-mismatch")
def epoch_older_than_data():
    yield from change_epoch("currentEpoch", "0")


@provokes("epoch-mismatch")
def one_epoch_file_not_copied():
    server = Server().serve().write().stop()
    accepted = server.files / "acceptedEpoch"
    original = accepted.read_text()
    accepted.write_text("0")
    yield server.fail_to_start()
    accepted.write_text(original)
    server.serve().assert_has_data()
