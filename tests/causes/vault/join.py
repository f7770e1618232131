"""Joining a cluster, and staying in it."""

from harness import provokes

from .server import Server, cluster, stopped_single

JOIN_FAILED = "failed to retry join raft cluster"


@provokes("certificate-untrusted")
def join_without_ca():
    leader = Server().use_tls().start().wait_until_serving()
    server = Server(2).follow(leader)
    yield server.start().wait_for_line(JOIN_FAILED).log
    server.stop().follow(
        leader, leader_ca_cert_file=str(leader.certificate)
    ).start().wait_until_serving()


@provokes("certificate-name")
def join_with_another_name():
    leader = Server().use_tls().start().wait_until_serving()
    trust = {"leader_ca_cert_file": str(leader.certificate)}
    server = Server(2, log_format="json").follow(
        leader, leader_tls_servername="10.77.0.9", **trust
    )
    yield server.start().wait_for_line(JOIN_FAILED).log
    server.stop().follow(leader, **trust).start().wait_until_serving()


@provokes("join-peer-sealed")
def join_sealed_leader():
    leader = stopped_single().start().wait_for_line("proxy environment")
    server = Server(2).follow(leader)
    yield server.start().wait_for_line(JOIN_FAILED).log
    leader.wait_until_serving()
    server.wait_until_serving()


@provokes("peer-unreachable")
def join_stopped_leader():
    leader = stopped_single()
    server = Server(2, log_format="json").follow(leader)
    yield server.start().wait_for_line(JOIN_FAILED).log
    leader.start().wait_until_serving()
    server.wait_until_serving()


@provokes("peer-unreachable")
def other_voter_stopped():
    leader, server = cluster(2)
    leader.stop()
    yield server.wait_for_line("requestVote.*connection refused").log
    leader.start().wait_until_serving()
    server.wait_until_serving()


@provokes("member-removed")
def removed_while_running():
    leader, server = cluster(2)
    assert (
        leader.request("sys/storage/raft/remove-peer", {"server_id": server.name})
        is not None
    )
    yield server.wait_for_line("vault is sealed").log
    server.stop().move_data_aside().start().wait_until_serving()


@provokes("member-removed")
def removed_and_restarted():
    leader, server = cluster(2, log_format="json")
    assert (
        leader.request("sys/storage/raft/remove-peer", {"server_id": server.name})
        is not None
    )
    yield server.wait_for_line("vault is sealed").stop().start().unseal().log
    server.stop().move_data_aside().start().wait_until_serving()
