"""The causes of crates/checks/src/causes/etcd.toml, for one member of a running cluster."""

import shutil
import time

from faults import Fault
from steps import AS_NOBODY, ELSEWHERE, GIVE_TO_NOBODY, PEER_TLS, block_ports, exits, fill_disk, overwrite, rejoin, runs, write_through
from systems import OPTIONS, WRAPPER
from clusters.waiting import wait

EMPTY = "rm -r member"
JOINS = {"initial-cluster-state": "existing"}
OWN_URL = "{system.peer_scheme}://{own.peer_host}:2380"
PEER_URL = "{system.peer_scheme}://{peer.peer_host}:2380"
OWN_ENTRY = "n{own.number}=" + OWN_URL
TWO_ENTRIES = OWN_ENTRY + ",n{peer.number}=" + PEER_URL
WITH_SNAPSHOTS = rejoin({"snapshot-count": 2}, writes=8)
FIRST_WAL = "$(ls member/wal/*.wal | head -1)"
PROBER = "prober detected unhealthy status"
PEER_FILES = {"peer-cert-file": "{root}/peer.pem", "peer-key-file": "{root}/key.pem"}
OWN_HOSTS = "grep -e localhost -e n{own.number} /etc/hosts >{own.home}/hosts && mount --bind {own.home}/hosts /etc/hosts"
LOCK = "exec 9<{own.data}/member/snap/db; flock 9; sleep 3600 & echo $! >{own.home}/holder", "kill $(cat {own.home}/holder)"
OTHER_SOURCE = "ip addr {0} 10.77.0.99/32 dev front", "ip route {0} 10.77.0.8/29 dev front src 10.77.0.99"


def use_certificate(name, **options):
    """The peers log what is wrong with it. The member itself may only learn that they refuse it."""
    return runs(PROBER, {"peer-cert-file": f"{{root}}/{name}.pem"}, only=PEER_TLS, also=("certificate-refused",), **options)


def fails_one_way(line, changes=None, **options):
    """etcd sends its messages over the connections in the other direction."""
    return runs(line, changes, serves=True, never_settles=True, **options)


def write_marker(victim, system):
    wait("the marker", lambda: system.succeeds(system.write, victim, "intact"))
    # The database is written every 100 ms.
    time.sleep(1)


def remove_member(victim, system):
    peer = system.list_peers(victim)[0]
    url = system.peer_url(victim)

    def find_id():
        return next((member["ID"] for member in system.call(peer, "cluster/member/list", {})["members"] if url in member["peerURLs"]), None)

    # etcd refuses both changes until its members have been connected for 5 s.
    victim.run_began = victim.log.stat().st_size
    removal = {"ID": find_id()}
    wait("the removal", lambda: system.succeeds(system.call, peer, "cluster/member/remove", removal) or not victim.is_running())
    wait("the server exits", lambda: not victim.is_running())

    def undo():
        wait("the addition", lambda: find_id() or system.succeeds(system.call, peer, "cluster/member/add", {"peerURLs": [url]}))
        if not victim.is_running():
            shutil.rmtree(victim.data)
            system.configure(victim, JOINS)
            victim.start()
        write_through(victim, system)

    return undo


FAULTS = {
    # It runs.
    "cluster-id-mismatch": runs("cluster ID mismatch", {"initial-cluster-token": "other"}, EMPTY, needs_config=True),
    "cluster-id-mismatch/alone": runs("(?s)ready to serve.*ID mismatch", {"initial-cluster": OWN_ENTRY}, EMPTY, stands_alone=True),
    "data-dir-locked": runs("flocked by another process", machine=LOCK),
    "peer-unreachable": runs(PROBER, machine=block_ports(2380)),
    "certificate-untrusted": runs(PROBER, {"peer-trusted-ca-file": "{root}/other-ca.pem"}, only=PEER_TLS),
    "certificate-not-allowed": runs(PROBER, {"peer-cert-allowed-cn": "etcd"}, only=PEER_TLS),
    "certificate-refused": use_certificate("foreign"),
    "certificate-expired": use_certificate("expired"),
    "certificate-not-yet-valid": use_certificate("early"),
    "certificate-name": use_certificate("misnamed"),
    "certificate-usage": fails_one_way("rejected connection", {"peer-cert-file": "{root}/client-only.pem"}, only=PEER_TLS),
    "certificate-revoked": fails_one_way("revoked", {"peer-crl-file": "{root}/peer.crl"}, only=PEER_TLS),
    "certificate-source-address": fails_one_way(
        PROBER, machine=(" && ".join(OTHER_SOURCE).format("add"), OTHER_SOURCE[0].format("del")), only=PEER_TLS
    ),
    "peer-without-tls": fails_one_way("ready to serve", {"listen-peer-urls": "http://{own.peer_ip}:2380"}, only=PEER_TLS),
    "peer-url-without-tls": fails_one_way("rejected connection", {"listen-peer-urls": "https://{own.peer_ip}:2380"} | PEER_FILES, never=PEER_TLS),
    "peer-name-unresolved": fails_one_way(PROBER, machine=(OWN_HOSTS, "umount /etc/hosts"), only=("inside-names",)),
    # HTTPS_PROXY would also break etcd's own gateway, which the oracle uses.
    "peer-proxy": fails_one_way(PROBER, {WRAPPER: "env HTTP_PROXY=127.0.0.1:3128"}, never=PEER_TLS),
    # It needs new data.
    "member-removed": Fault(1, remove_member, outlasts_start=True, is_removed=True),
    "already-bootstrapped": exits(files=EMPTY, needs_first_id=True),
    "log-lost": exits(JOINS, EMPTY, prepare=rejoin({})),
    "log-damaged": exits(files=overwrite(FIRST_WAL, 8, 64)),
    "log-gap": exits(files="cd member/wal && touch 0000000000000002-0000000000100000.wal 0000000000000004-0000000000300000.wal"),
    "snapshot-damaged": exits(
        files=f"mv {FIRST_WAL} member/wal/0000000000000001-0000000000000002.wal && truncate -s 100 member/snap/*.snap", prepare=WITH_SNAPSHOTS
    ),
    "database-missing": exits(files="rm member/snap/db", prepare=WITH_SNAPSHOTS),
    "data-differs-from-peers": exits(
        {"feature-gates": "InitialCorruptCheck=true"}, "LC_ALL=C sed -i s/intact/broken/g member/snap/db", prepare=write_marker
    ),
    # It has lost its data, and has wrong settings for a new start.
    "name-not-in-initial-cluster": exits({"name": "node"}, EMPTY),
    "peer-url-not-in-initial-cluster": exits({"initial-advertise-peer-urls": f"http://{ELSEWHERE}:2380"}, EMPTY),
    "duplicate-peer-url": exits({"initial-cluster": f"{OWN_ENTRY},other={OWN_URL}"}, EMPTY),
    "no-peer-to-join": exits(JOINS | {"initial-cluster": f"{OWN_ENTRY},other=http://{ELSEWHERE}:2380"}, EMPTY),
    "member-count-differs": exits(JOINS | {"initial-cluster": TWO_ENTRIES}, EMPTY),
    "peer-url-not-in-member-list": exits(JOINS | {"initial-cluster": f"{TWO_ENTRIES},other=http://{ELSEWHERE}:2380"}, EMPTY),
    # It exits.
    "flag-unknown": exits({"quota-backend-byte": 1}),
    "feature-gate-unknown": exits({"feature-gates": "InitialCorruptionCheck=true"}),
    "url-invalid": exits({"advertise-client-urls": "http://{own.front}"}),
    "stray-argument": exits({OPTIONS: "--pre-vote true"}),
    "flag-and-variable": exits({WRAPPER: "env ETCD_NAME=n{own.number}"}),
    "old-and-new-flag": exits({"compaction-batch-limit": 500, "experimental-compaction-batch-limit": 500}),
    "log-file": exits({"log-outputs": "stderr,{root}/missing/etcd.log"}),
    "config-missing": exits({"config-file": "{root}/missing.yaml"}),
    "config-permission": exits(AS_NOBODY | {"config-file": "{root}/secret"}, GIVE_TO_NOBODY),
    "config-syntax": exits({"config-file": "{root}/hosts"}),
    "config-invalid": exits({"tls-min-version": "TLS1.3", "tls-max-version": "TLS1.2"}),
    "client-url-not-advertised": exits({"advertise-client-urls": None}),
    "election-timeout": exits({"election-timeout": 60000}),
    "compaction-setting": exits({"auto-compaction-retention": "1d"}),
    "auth-token": exits({"auth-token": "opaque"}),
    "several-bootstrap-methods": exits({"discovery-srv": "cluster.test"}),
    "address-not-local": exits({"listen-peer-urls": f"{{system.peer_scheme}}://{ELSEWHERE}:2380"}),
    "address-not-ip": exits({"listen-peer-urls": "http://node:2380"}),
    "port-permission": exits(AS_NOBODY | {"listen-client-urls": "http://127.0.0.1:379"}, GIVE_TO_NOBODY, never=PEER_TLS),
    "open-files": exits({WRAPPER: "prlimit --nofile=128"}),
    "data-permission": exits(AS_NOBODY, never=("tls-name", "peer-tls")),
    "data-dir-missing": exits(AS_NOBODY, "rm -r {own.data}", never=("tls-name", "peer-tls"), before_fix="install -d -o 65534 -m 700 data"),
    "data-dir-not-directory": exits({"data-dir": "{own.data}/member/snap/db"}),
    "disk-full": exits(machine=fill_disk("member/snap/db")),
    "proxy-directory": exits(files="mkdir proxy"),
    "certificate-file": exits({"peer-cert-file": "{root}/missing.pem"}, only=PEER_TLS),
    "certificate-permission": exits(AS_NOBODY, GIVE_TO_NOBODY, only=PEER_TLS),
    "certificate-key-mismatch": exits({"peer-key-file": "{root}/ca.key"}, only=PEER_TLS),
    "certificate-format": exits({"peer-cert-file": "{root}/peer.p12"}, only=PEER_TLS),
    "certificate-unset": exits({"listen-client-urls": "https://0.0.0.0:2379", "cert-file": None, "key-file": None}),
    "cipher-suite-unknown": exits({"cipher-suites": "ECDHE-ECDSA-AES128-GCM-SHA256"}),
}

AS_GENERIC = {"flag-invalid": "wrong-setting", "port-in-use": "port-in-use", "database-damaged": "data-damaged", "disk-read-only": "read-only"}

LEFT_OUT = {
    "only a member without data meets it, at its first start or when it joins": (
        "first-start-unfinished peer-url-loopback own-name-unresolved srv-records-missing"
    ),
    "it needs another version of etcd, or data that one wrote": "data-from-newer-version version-incompatible v2-data log-needs-upgrade",
    "it needs learners, and the cluster has three voters": "too-many-learners",
    "it needs a change on two members: by default, the peers accept each version of TLS that etcd has": "tls-protocol-mismatch",
    "it needs two members with swapped data or addresses, or two servers that vote under one id": "member-id-mismatch",
    "the alarm stops the writes of the whole cluster, and `check` reads it from the members": "database-full",
    "the member serves its peers, and clients refuse it, the oracle among them": "server-certificate-expired",
}
