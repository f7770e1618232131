"""The causes of crates/checks/src/causes/consul.toml, for one server of a running cluster."""

import base64
import re

from faults import Fault
from steps import AS_NOBODY, ELSEWHERE, GIVE_TO_NOBODY, PEER_TLS, block_ports, exits, exits_or_hangs, fill_disk, rejoin, runs, write_through
from systems import OPTIONS, WRAPPER
from clusters.waiting import wait

OTHER_KEY = base64.b64encode(b"b" * 32).decode()
RPC = "tls.internal_rpc."
NO_TLS = {RPC + key: None for key in ("cert_file", "key_file", "ca_file", "verify_incoming", "verify_outgoing", "verify_server_hostname")}
JOIN_ENDS = "Join cluster (failed|completed)"
NO_VOTE = "failed to make requestVote"
ADDRESSES = "ip addr VERB {own.front}/24 dev front && ip addr VERB {own.back}/24 dev back"
# The user nobody cannot read their key.
WITH_KEY = ("tls-name", "peer-tls")


def fall_behind(victim, system):
    """It then cannot win an election with the connections that still work."""
    victim.stop()
    write_through(system.list_peers(victim)[0], system)


def fall_far_behind(victim, system):
    """Beyond autopilot's max_trailing_logs of 250. Otherwise autopilot notices a failed RPC only if the victim was the leader."""
    victim.stop()
    write_through(system.list_peers(victim)[0], system, 251)


def lacks_gossip(line, changes=None, files=None, **options):
    """It still takes entries from the leader, but cannot find the leader for its own clients."""
    return runs(line, changes, files, prepare=fall_behind, **options)


def only_gossips(line, changes=None, prepare=fall_behind, **options):
    """Its RPC fails. Autopilot keeps the last statistics that it got, and may go on calling the server healthy."""
    has_tried = rf"(?s)\A(?=.*{line})(?=.*agent running)(.*?entering candidate state){{2}}"
    return runs(has_tried, changes, prepare=prepare, never_settles=True, **options)


def use_certificate(name, *also):
    """The peers log what is wrong with it. The server itself may only learn that they refuse it."""
    return only_gossips("remote error", {RPC + "cert_file": f"{{root}}/{name}.pem"}, only=PEER_TLS, also=("certificate-refused", *also))


def use_up_connections(victim, system):
    """Another program on each peer's machine holds the one connection that its address may have, so Raft never gets one."""
    fall_behind(victim, system)
    peers = system.list_peers(victim)
    # Consul dials from an ephemeral port. This rule keeps it out until the other program has connected.
    rule = f"to {victim.peer_ip} ipproto tcp sport 32768-60999 dport 8300 unreachable"
    for peer in peers:
        peer.shell(f"ip rule add {rule}")
    system.configure(victim, {"limits.rpc_max_conns_per_client": 1, "limits.rpc_handshake_timeout": "1h"})
    victim.start_new_run()
    wait("the agent", lambda: "agent running" in victim.read_run())
    held = [peer.open_socket() for peer in peers]
    for peer, connection in zip(peers, held):
        connection.bind((peer.peer_ip, 20000))
        connection.connect((victim.peer_ip, 8300))
        peer.shell(f"ip rule del {rule}")
    refusal = f"exceeded.*from=({'|'.join(peer.peer_ip for peer in peers)}):"
    wait("the refusal of a peer", lambda: len(re.findall(refusal, victim.read_run())) >= 3)
    wait("two elections", lambda: victim.read_run().count("entering candidate state") >= 2)

    def undo():
        victim.stop()
        for connection in held:
            connection.close()

    return undo


def take_snapshot(victim, system):
    rejoin({"raft_trailing_logs": 1}, writes=3)(victim, system)
    wait("a snapshot", lambda: system.succeeds(system.call, victim, "GET", "snapshot?stale"))


def write_peers(own_id):
    return f"""printf '[{{{{"id": "%s", "address": "{{own.peer_ip}}:8300"}}}}]' {own_id} >raft/peers.json"""


FAULTS = {
    # It runs.
    "gossip-key-mismatch": lacks_gossip(JOIN_ENDS, {"encrypt": OTHER_KEY}, "rm serf/*.keyring", only=PEER_TLS),
    "keyring-overrides-config": lacks_gossip(JOIN_ENDS, files=f"""echo '["{OTHER_KEY}"]' >serf/local.keyring""", only=PEER_TLS),
    # Only so that the keyring which it writes is taken back.
    "gossip-encryption-mismatch": lacks_gossip(JOIN_ENDS, {"encrypt": OTHER_KEY}, "true", never=PEER_TLS),
    "gossip-address-refused": lacks_gossip("is not allowed", {"serf_lan_allowed_cidrs": ["{own.peer_ip}/32"]}, never_settles=True),
    "datacenter-mismatch": lacks_gossip(JOIN_ENDS, {"datacenter": "dc2"}, never=PEER_TLS, never_settles=True),
    # It is also a renamed server: a peer that gossips its old name makes it log the conflict of ids.
    "node-name-duplicate": lacks_gossip(JOIN_ENDS, {"node_name": "n{peer.number}"}, also=("duplicate-identity", "node-id-duplicate")),
    "listens-on-loopback": runs("invalid argument", {"bind_addr": "127.0.0.1"}),
    "peer-unreachable": only_gossips(NO_VOTE, prepare=fall_far_behind, machine=block_ports(8300)),
    "connection-limit": Fault(1, use_up_connections, outlasts_start=True, never_settles=True),
    "certificate-untrusted": only_gossips("unknown authority", {RPC + "ca_file": "{root}/other-ca.pem"}, only=PEER_TLS),
    # It also dials itself, and does not trust its own certificate.
    "certificate-refused": use_certificate("foreign", "certificate-untrusted"),
    "certificate-expired": use_certificate("expired"),
    "certificate-name": use_certificate("misnamed"),
    "certificate-usage": use_certificate("client-only"),
    "peer-uses-tls": only_gossips("no certificates configured", NO_TLS, only=PEER_TLS),
    "peer-without-tls": only_gossips(
        "Non-TLS connection",
        {RPC + "cert_file": "{root}/peer.pem", RPC + "key_file": "{root}/key.pem", RPC + "ca_file": "{root}/ca.pem"}
        | {RPC + "verify_incoming": True, RPC + "verify_outgoing": True},
        never=PEER_TLS,
        # The peers may answer its TLS with a certificate that is not from that CA.
        also=("certificate-untrusted",),
    ),
    # It finds its peers again from its own data.
    "join-wrong-port": runs(JOIN_ENDS, {"retry_join": ["{peer.peer_ip}:8300"]}, serves=True),
    "peer-name-unresolved": runs(JOIN_ENDS, {"retry_join": ["peer.invalid"]}, serves=True),
    "peers-json-ignored": runs("deleted peers.json", files=write_peers("$(cat node-id)") + " && rm raft/peers.info", serves=True),
    # Its own member list is then really another.
    "peers-json-wrong-id": runs("deleted peers.json", files=write_peers("n{own.number}"), serves=True, also=("membership-drift",)),
    "agent-token-missing": runs("blocked by ACLs", {"acl.tokens.agent": None}, only=("login",), serves=True),
    "node-name-reserved": runs("is reserved", files="rm -r *", serves=True),
    # It needs new data.
    "snapshot-damaged": exits(files="truncate -s 100 raft/snapshots/*/state.bin", prepare=take_snapshot),
    "snapshot-missing": exits(files="rm -r raft/snapshots/*", prepare=take_snapshot),
    # It exits.
    "config-missing": exits({OPTIONS: "-config-file={root}/missing.json"}),
    "config-permission": exits(AS_NOBODY | {OPTIONS: "-config-file={own.data}/more.json"}, "install -m 600 /dev/null more.json"),
    "config-unknown-key": exits({"retry_joins": []}),
    "config-syntax": exits(files="truncate -s 50 ../consul.json"),
    "flag-invalid": exits({OPTIONS: "-datadir={own.data}"}),
    "data-dir-unset": exits({"data_dir": None}),
    "data-dir-not-directory": exits({"data_dir": "{own.data}/node-id"}),
    "grpc-tls-port": exits({"ports.grpc": 8502, "tls.defaults.cert_file": "{root}/peer.pem", "tls.defaults.key_file": "{root}/key.pem"}),
    "script-checks-disabled": exits({"checks": [{"name": "always", "args": ["/bin/true"], "interval": "10s"}]}),
    "log-file": exits({"log_file": "{root}/missing/consul.log"}),
    "pid-file": exits({"pid_file": "{root}/missing/consul.pid"}),
    "open-files": exits({WRAPPER: "prlimit --nofile=100"}),
    "address-ambiguous": exits({"bind_addr": None}),
    "address-not-found": exits({"bind_addr": None}, machine=[ADDRESSES.replace("VERB", verb) for verb in ("del", "add")]),
    "address-not-ip": exits({"bind_addr": "node"}),
    "address-not-local": exits({"bind_addr": ELSEWHERE}),
    "advertise-unspecified": exits({"advertise_addr": "0.0.0.0"}),
    "port-permission": exits(AS_NOBODY | {"ports.dns": 53}, GIVE_TO_NOBODY, never=WITH_KEY),
    "port-duplicate": exits({"ports.dns": 8500}),
    "certificate-file": exits({RPC + "ca_file": "{root}/missing.pem"}),
    "certificate-key-mismatch": exits({RPC + "cert_file": "{root}/peer.pem", RPC + "key_file": "{root}/ca.key"}),
    "certificate-unset": exits(NO_TLS | {RPC + "verify_incoming": True}),
    "data-permission": exits(AS_NOBODY, never=WITH_KEY),
    "disk-full": exits(machine=fill_disk("node-id")),
    "node-id-damaged": exits(files=": >node-id"),
    "gossip-key-invalid": exits({"encrypt": "not a key"}),
    "keyring-damaged": exits(files=": >serf/local.keyring", only=PEER_TLS),
    "peers-json-invalid": exits(files="echo n1 >raft/peers.json"),
    "peers-json-without-data": exits(files="rm -rf raft/raft.db raft/wal raft/snapshots && " + write_peers("$(cat node-id)")),
    "peers-json-not-deleted": exits(AS_NOBODY, f"{write_peers('$(cat node-id)')} && {GIVE_TO_NOBODY} && chown 0 raft", never=WITH_KEY),
    # Consul 1.14 sometimes hangs when it shuts down right after its start.
    "join-gave-up": exits_or_hangs("Shutdown without a Leave", {"start_join": [ELSEWHERE]}),
}

AS_GENERIC = {"config-invalid": "wrong-setting", "port-in-use": "port-in-use", "database-damaged": "data-damaged", "disk-read-only": "read-only"}

LEFT_OUT = {
    "it matters only before the first leader": "bootstrap-expect-mismatch",
    "the state of autopilot then differs from run to run, so the truth is not known": "node-id-duplicate",
    "it needs a server of 1.15 or later": "log-damaged log-not-extended log-verification-failed metadata-damaged offline-too-long",
    "it needs a change on two servers": "bootstrap-twice",
    "it needs data that another version of Consul wrote": "data-from-newer-version",
    "its large value would stay in the log, and break the later faults that use peers.json": "peers-json-large-entry",
}
