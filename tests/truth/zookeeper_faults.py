"""The causes of crates/checks/src/causes/zookeeper.toml, for one member of a running ensemble."""

import time

from faults import Fault
from steps import AS_NOBODY, ELSEWHERE, GIVE_TO_NOBODY, PEER_TLS, block_ports, exits, fill_disk, overwrite, rejoin, runs, write_through
from systems import JAAS, OPTIONS, REQUIRE_SASL, WRAPPER
from clusters.waiting import wait

NO_LEADER = "Notification time out"
OWN, LEADER, FOLLOWER = "server.{own.number}", "server.{peer.number}", "server.{third.number}"
OWN_ADDRESS = "{own.peer_host}:2888:3888"
KEY_STORE, TRUST_STORE = "ssl.quorum.keyStore.location", "ssl.quorum.trustStore.location"
PEER_SASL = ("peer-sasl",)
# Its client port is secureClientPort.
TLS_NAME = ("tls-name",)
LAST_LOG = "$(ls -t version-2/log.* | head -1)"
NO_EXEC = "mkdir -p {own.home}/tmp && mount -t tmpfs -o noexec tmpfs {own.home}/tmp", "umount {own.home}/tmp"
OWN_JAAS = {OPTIONS: "-Djava.security.auth.login.config={own.data}/jaas.conf"}
FAILING_LOGIN = "echo 'Server {{ com.sun.security.auth.module.KeyStoreLoginModule required; }};' >jaas.conf"
RSA_ONLY = {"ssl.quorum.enabledProtocols": "TLSv1.2", "ssl.quorum.ciphersuites": "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"}


def looks_for_leader(changes=None, files=None, **options):
    return runs(f"(?s)({NO_LEADER}.*){{3}}", changes, files, **options)


def use_certificate(name):
    """The peers log what is wrong with it. The member itself may only learn that they refuse it.

    Only a member that dials learns even that, and not at each attempt. The one with the highest number dials both peers."""
    is_refused = rf"(?s)\A(?=.*Received fatal alert)(.*?{NO_LEADER}){{3}}"
    return runs(is_refused, {KEY_STORE: f"{{root}}/{name}-store.pem"}, only=PEER_TLS, also=("certificate-refused",), number=3)


def write_jaas(victim, _):
    (victim.data / "jaas.conf").write_text(JAAS)


def write_large_node(machine, system, size):
    key = f"large-{size}"
    wait("a large node", lambda: system.succeeds(system.write, machine, key, size) or system.succeeds(system.has, machine, key))


def miss_large_node(victim, system):
    victim.stop()
    write_large_node(system.list_peers(victim)[0], system, 900_000)


def follow_idle_leader(victim, system):
    """Each session of the oracle ends with a transaction, after 4 s. Those must not take the leader ahead of the member."""
    rejoin({})(victim, system)
    time.sleep(6)


def get_ahead_without_logs(victim, system):
    """At its second start a standalone server writes all its data to a snapshot."""
    system.configure(victim, dict.fromkeys(map(system.name, system.machines)))
    for writes in (50, 1):
        victim.start()
        write_through(victim, system, writes)
        victim.stop()
    victim.shell(f"rm {victim.data}/version-2/log.*")
    system.configure(victim, {})


def use_up_connections(victim, system):
    """From an address that neither the oracle nor quorate uses, so the member serves both."""
    victim.stop()
    system.configure(victim, {"maxClientCnxns": 20, OPTIONS: "-Dzookeeper.nio.sessionlessCnxnTimeout=600000"})
    victim.start_new_run()
    write_through(victim, system)
    held = []

    def is_refused():
        held.append(victim.open_socket())
        held[-1].bind(("127.0.0.2", 0))
        held[-1].connect(("127.0.0.1", system.port))
        return "Too many connections" in victim.read_run()

    def undo():
        victim.stop()
        for connection in held:
            connection.close()

    wait("a connection is refused", is_refused)
    return undo


FAULTS = {
    # It runs.
    "connection-limit": Fault(1, use_up_connections, outlasts_start=True, serves=True, never=TLS_NAME),
    "peer-unreachable": looks_for_leader(machine=block_ports(2888, 3888)),
    "peer-name-unresolved": runs("UnknownHostException", {LEADER: "a.invalid:2888:3888", FOLLOWER: "b.invalid:2888:3888"}),
    # The member with the higher number opens the connection that is kept.
    "listens-on-loopback": looks_for_leader({OWN: "debian:2888:3888"}, number=1),
    "myid-duplicate": runs("our own ID", {LEADER: OWN_ADDRESS, FOLLOWER: OWN_ADDRESS}, never=PEER_SASL, number=3),
    # A follower checks its id only for local sessions.
    "myid-too-large": runs(
        "too large", {"extendedTypesEnabled": "true", "localSessionsEnabled": "true", OWN: None, "server.255": OWN_ADDRESS}, "echo 255 >myid"
    ),
    "member-list-differs": looks_for_leader({LEADER: None}),
    "leader-record-too-large": runs("Unreasonable length", {OPTIONS: "-Djute.maxbuffer=200000"}, prepare=miss_large_node),
    "keystore-password": looks_for_leader({KEY_STORE: "{root}/peer.p12", "ssl.quorum.keyStore.password": "wrong"}, only=PEER_TLS),
    "certificate-file": looks_for_leader({TRUST_STORE: "{root}/missing.pem"}, only=PEER_TLS),
    "certificate-unset": looks_for_leader({KEY_STORE: None}, only=PEER_TLS),
    "certificate-untrusted": looks_for_leader({TRUST_STORE: "{root}/other-ca.pem"}, only=PEER_TLS),
    "certificate-refused": use_certificate("foreign"),
    "certificate-expired": use_certificate("expired"),
    "certificate-name": use_certificate("misnamed"),
    "tls-protocol-mismatch": looks_for_leader(RSA_ONLY, only=PEER_TLS),
    "peer-without-tls": looks_for_leader(
        {"sslQuorum": "true", KEY_STORE: "{root}/peer-store.pem", TRUST_STORE: "{root}/ca.pem"}, never=PEER_TLS
    ),
    "peer-uses-tls": looks_for_leader({"sslQuorum": "false"}, only=PEER_TLS),
    "sasl-fips-mode": looks_for_leader({"fips-mode": None}, only=PEER_SASL),
    "sasl-refused": looks_for_leader(files="sed -i /Learner/s/right/wrong/ ../jaas.conf", only=PEER_SASL),
    "peer-without-sasl": looks_for_leader(REQUIRE_SASL | OWN_JAAS | {"fips-mode": "false"}, write_jaas, never=PEER_SASL + PEER_TLS, number=1),
    # It needs new data.
    "epoch-ahead": runs("Leaders epoch", files="printf 1000 >version-2/acceptedEpoch", needs_config=True, before_fix="./stop"),
    "epoch-file-invalid": exits(files=": >version-2/currentEpoch"),
    "epoch-mismatch": exits(files="printf 0 >version-2/currentEpoch"),
    "snapshot-damaged": exits(files="LC_ALL=C sed -i s/quota/Quota/ version-2/snapshot.*"),
    "log-damaged": exits(files=overwrite(LAST_LOG, 16, 8)),
    "log-empty": exits(files="printf ZKLG >version-2/log.fff00000001"),
    "log-gap": exits(
        files="cd version-2 && rm $(ls -t snapshot.* | head -5) $(ls -t log.* | sed -n 3p)", prepare=rejoin({"snapCount": 10}, writes=50)
    ),
    "truncate-failed": exits(files=get_ahead_without_logs, prepare=follow_idle_leader),
    # It exits.
    "jvm-option": exits({OPTIONS: "-XX:+UseParNewGC"}),
    "jvm-memory": exits({WRAPPER: f"prlimit --as={8 << 30}", OPTIONS: "-Xmx16g"}),
    "class-missing": exits({OPTIONS: "-cp {root}/missing"}),
    "myid-missing": exits(files="rm myid"),
    "myid-invalid": exits(files="echo one >myid"),
    "myid-not-listed": exits(files="echo 7 >myid"),
    "config-missing": exits(files="rm ../zoo.cfg"),
    "dynamic-config-missing": exits(dict.fromkeys((OWN, LEADER, FOLLOWER)) | {"dynamicConfigFile": "{own.home}/zoo.cfg.dynamic"}),
    "server-line-invalid": exits({OWN: "{own.peer_host}:2888"}),
    "client-address-conflict": exits({OWN: OWN_ADDRESS + ";2182"}, never=TLS_NAME),
    "metrics-provider": exits({"metricsProvider.className": "org.apache.zookeeper.metrics.MetricsProvider"}),
    "address-not-local": exits({"clientPortAddress": ELSEWHERE}, never=TLS_NAME),
    "port-permission": exits(AS_NOBODY | {"clientPort": 181}, GIVE_TO_NOBODY, never=TLS_NAME),
    "own-name-unresolved": exits({OWN: "own.invalid:2888:3888"}),
    "data-permission": exits(AS_NOBODY),
    "data-dir-missing": exits({"datadir.autocreate": "false", "dataLogDir": "{own.home}/missing"}),
    "disk-full": runs("No space left", machine=fill_disk()),
    "snappy-library": runs(
        "UnsatisfiedLinkError", {"snapshot.compression.method": "snappy", OPTIONS: "-Djava.io.tmpdir={own.home}/tmp"}, "rm -r version-2", machine=NO_EXEC
    ),
    "config-not-writable": exits(AS_NOBODY | {"reconfigEnabled": "true"}, GIVE_TO_NOBODY),
    "logs-in-data-dir": exits({"dataLogDir": "{own.data}/logs"}, "mkdir logs"),
    "snapshots-in-log-dir": exits({"dataDir": "{own.data}/new", "dataLogDir": "{own.data}"}, "mkdir new && cp myid new"),
    "record-too-large": exits({OPTIONS: "-Djute.maxbuffer=20000"}, prepare=lambda victim, system: write_large_node(victim, system, 100_000)),
    "tls-needs-netty": exits({"serverCnxnFactory": None}, only=TLS_NAME),
    "sasl-login": exits(OWN_JAAS, FAILING_LOGIN, never=PEER_SASL),
    "jaas-file": exits(files="sed -i 's/; / /' ../jaas.conf", only=PEER_SASL),
    "jaas-section-missing": exits(files="sed -i /Learner/d ../jaas.conf", only=PEER_SASL),
}

AS_GENERIC = {"config-invalid": "wrong-setting", "port-in-use": "port-in-use", "snapshot-missing": "data-damaged", "disk-read-only": "read-only"}

LEFT_OUT = {
    "it arises only while the other members have no quorum without this one": "empty-member-waits init-limit",
    "it needs a server before 3.8.4": "own-name-stale",
    "only a standalone server exits for it": "admin-server-port",
    "clients bring it about, with many connections": "open-files",
    "its data would stay in the ensemble, and be too large for the limits that later faults set": "heap-too-small",
}
