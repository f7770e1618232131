"""Servers that do not become one cluster."""

import json
import shutil

from clusters.namespaces import ROOT, shell
from clusters.waiting import wait
from harness import provokes

from .server import Server, cluster, correct, joiner, single


def join_with(fault, line, cure):
    single().start().wait_until_serving()
    server = joiner(**fault).start()
    yield server.wait_for_line(line).log
    server.restart(**cure).wait_until_serving()


@provokes("datacenter-mismatch")
def other_datacenter():
    yield from join_with({"datacenter": "dc2"}, "Join cluster failed", {"datacenter": "dc1"})


@provokes("node-id-duplicate")
def machine_copied():
    original = single().start().wait_until_serving()
    server = joiner(log_json=True)
    shell(f"mkdir -p {server.data} && cp {original.data}/node-id {server.data}")
    yield server.start().wait_for_line("Join cluster failed").log
    server.stop().move_data_aside().start().wait_until_serving()


@provokes("node-id-duplicate")
def machine_renamed():
    peer, server = cluster(2)
    yield server.restart(node_name="renamed").wait_for_line("conflicting node ID").log
    server.stop()

    def is_forgotten():
        """Until then, the peer goes on reporting the conflict."""
        members = peer.request("agent/members")
        return members and all(one["Name"] != "renamed" or one["Status"] != 1 for one in json.loads(members))

    wait("the new name has failed", is_forgotten)
    server.configure(node_name=server.name).start().wait_until_serving()


@provokes("node-name-duplicate")
def same_name():
    yield from join_with({"node_name": "n1"}, "Names must be unique", {"node_name": "n2"})


@provokes("node-name-reserved")
def restored_under_new_id():
    server = single().start().wait_until_serving().wait_for_line("Synced node info")
    server.command("snapshot save backup.snap")
    server.stop().move_data_aside().start().wait_until_serving()
    server.command("snapshot restore backup.snap")
    yield server.restart().wait_for_line("Syncing node info failed.*is reserved").log
    server.restart(node_name="n1-restored").wait_until_serving().wait_for_line("Synced node info")


@provokes("node-name-reserved")
def data_replaced_before_failure_is_noticed():
    leader = single().start().wait_until_serving()
    # A second server could become a voter, and take the quorum with it.
    server = joiner(server=False).start().wait_until_serving().wait_for_line("Synced node info")
    yield server.stop().move_data_aside().start().wait_for_line("Syncing node info failed.*is reserved").log
    leader.wait_until_failed(server.stop())
    server.start().wait_until_serving()


@provokes("bootstrap-twice")
def two_servers_bootstrap():
    first, second = single().start(), Server(2, bootstrap=True).start()
    for server in first, second:
        server.wait_until_serving().wait_for_line("Synced node info")
    assert first.request("kv/wanted", b"kept")
    second.command(f"join {first.address}")
    yield second.wait_for_line("Two nodes are in bootstrap mode").log
    second.command("snapshot save second.snap")
    first.wait_until_failed(second.stop())
    second.move_data_aside().configure(bootstrap=None, retry_join=[first.address]).start().wait_until_serving()
    assert second.request("kv/wanted?raw&stale") == b"kept"


@provokes("bootstrap-expect-mismatch")
def expected_sizes_differ():
    Server(1, bootstrap_expect=2).start()
    server = joiner(bootstrap_expect=3).start()
    yield server.wait_for_line("conflicting expect value").log
    assert "expect=3" in server.command("members -detailed")
    server.restart(bootstrap_expect=2).wait_until_serving()


@provokes("join-wrong-port")
def join_rpc_port():
    yield from join_with({"retry_join": ["10.77.0.1:8300"]}, "Join cluster failed", {"retry_join": ["10.77.0.1:8301"]})


@provokes("join-wrong-port")
def join_http_port():
    yield from join_with({"retry_join": ["10.77.0.1:8500"]}, "Join cluster failed", {"retry_join": ["10.77.0.1:8301"]})


@provokes("peer-name-unresolved")
def join_unknown_name():
    (ROOT / "resolv.conf").write_text("nameserver 10.77.0.53\n")
    shell("mount --bind resolv.conf /etc/resolv.conf")
    yield from join_with({"retry_join": ["n1.invalid"]}, "Join cluster failed", {"retry_join": ["10.77.0.1"]})


@provokes("join-gave-up", versions=r"1\.1[34]\.")
def start_join_while_peer_is_down():
    yield from correct(single(start_join=["10.77.0.2"]), start_join=None, retry_join=["10.77.0.2"])


@provokes("join-gave-up")
def retries_used_up():
    server = joiner(retry_max=1, log_json=True)
    yield server.fail_to_start()
    server.configure(retry_max=None).start()
    single().start()
    server.wait_until_serving()


@provokes("connection-limit")
def one_connection_for_each_peer():
    fault = {"limits": {"rpc_max_conns_per_client": 1}}
    yield from join_with(fault, "(?s)(rpc_max_conns_per_client exceeded.*){3}", {"limits": None})


@provokes("peer-unreachable")
def only_other_voter_stopped():
    n1, n2 = cluster(2)
    n2.stop()
    yield n1.wait_for_line("(?s)heartbeat timeout|stepping down").wait_for_line("requestVote.*refused").log
    n2.start().wait_until_serving()
    n1.wait_for_line("(?s)requestVote.*refused(?!.*requestVote.*refused).*New leader elected")


@provokes("agent-token-missing")
def acls_without_an_agent_token():
    secret = "7d1b3c52-9a0e-4f6b-8c21-5e4d3a2b1c0f"
    acl = {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": secret}}
    server = single(acl=acl).start()
    yield server.wait_for_line("update blocked by ACLs").log
    token = json.loads(server.command(f"acl token create -token={secret} -node-identity n1:dc1 -format json"))["SecretID"]
    server.command(f"acl set-agent-token -token={secret} agent {token}")
    server.wait_for_line("Synced node info")


@provokes("listens-on-loopback")
def bound_to_loopback():
    """Only a packet that leaves the machine is refused for its source, so the peer has a network of its own."""
    shell("mount -t tmpfs tmpfs /run && ip netns add far && ip link add near type veth peer name far netns far")
    shell("ip addr add 10.78.0.1/24 dev near && ip link set near up")
    shell("ip -n far addr add 10.78.0.2/24 dev far && ip -n far link set far up && ip -n far link set lo up")
    server = Server(1, bind_addr="10.78.0.1", bootstrap_expect=2, retry_join=["10.78.0.2"]).start()
    Server(2, bind_addr="10.78.0.2", client_addr="10.78.0.2", bootstrap_expect=2).start(wrapper=[shutil.which("ip"), "netns", "exec", "far"])
    server.wait_until_serving()
    yield server.restart(bind_addr="127.0.0.1").wait_for_line("invalid argument", times=3).log
    server.restart(bind_addr="10.78.0.1").wait_until_serving()
