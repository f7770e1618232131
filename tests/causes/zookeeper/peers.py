"""A member and its leader."""

from harness import provokes
from relay import copy_slowly, start_relay

from .server import NO_LEADER, Server, serve_all, server_line, stopped_member


@provokes("epoch-ahead")
def accepted_epoch_above_the_leaders():
    member = stopped_member()
    (member.files / "acceptedEpoch").write_text("1000")
    yield member.start().wait_for_lines("Leaders epoch")
    member.replace()


@provokes("truncate-failed")
def ahead_of_the_leader_without_logs():
    # At its second start a standalone server writes all its data to a snapshot.
    member = Server().serve().write(20).stop()
    member.set({"standaloneEnabled": "true", "server.1": None}).serve().stop()
    for log in member.list_files("log"):
        log.unlink()
    others = [Server(2, voters=3), Server(3, voters=3)]
    serve_all(*others)
    others[0].write()
    member = Server(1, voters=3)
    yield member.fail_to_start()
    member.replace()


@provokes("leader-record-too-large")
def leader_with_larger_buffer():
    leader = Server(2, voters=0).set({"standaloneEnabled": "false", "server.2": server_line(2)})
    leader.jvm = ["-Djute.maxbuffer=4000000"]
    leader.serve().write(1, size=3_000_000).stop().set({"server.1": server_line(1)}).start()
    member = Server(1, voters=2)
    yield member.start().wait_for_lines("Unreasonable length")
    member.jvm = leader.jvm
    serve_all(leader.stop(), member.stop())
    member.assert_has_data(1)


@provokes("init-limit")
def data_too_large_for_the_link():
    leader = Server().serve().write(5, size=500_000).stop()
    start_relay((leader.address, 2889), (leader.address, 2888), copy_slowly)
    follower = Server(2, voters=2).set({"server.1": f"{leader.address}:2889:3888", "initLimit": 3}).start()
    yield leader.set({"server.2": server_line(2), "initLimit": 3}).start().wait_for_lines("only synced with sids")
    serve_all(*(server.stop().set({"initLimit": 30}) for server in [leader, follower]))
    follower.assert_has_data()


@provokes("member-list-differs")
def leader_missing_from_the_list():
    serve_all(Server(2, voters=3), Server(3, voters=3))
    member = Server(1, voters=2)
    yield member.start().wait_for_lines("non-cluster member", NO_LEADER)
    member.set({"server.3": server_line(3)}).restart()
