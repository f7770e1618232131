"""Each system in each layout, and a client of its own protocol: that is the oracle."""

import base64
import functools
import json
import re
import shlex
import ssl

from clusters import consul, etcd, zookeeper
from clusters.namespaces import ROOT, SERVER
from clusters.waiting import wait
from world import LAYOUTS, SERVER_NAME

SECRET = "aaaaaaaa-1111-2222-3333-444444444444"
GOSSIP_KEY = base64.b64encode(b"a" * 32).decode()

# Keys of `changes` that are not settings: the words before the program, and more options for it.
WRAPPER, OPTIONS = "(wrapper)", "(options)"


def apply_changes(settings, changes):
    """A value of None leaves the setting out."""
    return {key: value for key, value in (settings | changes).items() if value is not None and key not in (WRAPPER, OPTIONS)}


def build_command(changes, before_options, after_options=()):
    return [*shlex.split(changes.get(WRAPPER, "")), *before_options, *shlex.split(changes.get(OPTIONS, "")), *after_options]


def nest(settings):
    """Turns keys with dots into objects."""
    nested = {}
    for key, value in settings.items():
        *path, last = key.split(".")
        functools.reduce(lambda parent, name: parent.setdefault(name, {}), path, nested)[last] = value
    return nested


class System:
    layouts = [layout for layout in LAYOUTS if layout != "peer-sasl"]
    login_options = ["--user=root", f"--password-file={ROOT}/secret"]
    login_setting = f'auth = {{ user = "root", password_file = "{ROOT}/secret" }}'

    def __init__(self, machines, layout):
        self.machines = machines
        self.layout = layout
        self.has_tls = layout == "tls-name"
        self.has_peer_tls = layout == "peer-tls"
        self.has_login = layout == "login"
        (ROOT / "secret").write_text(SECRET)
        (ROOT / "secret").chmod(0o600)

    def name(self, machine):
        return f"n{machine.number}"

    def url(self, address):
        return f"{'https' if self.has_tls else 'http'}://{address}"

    def after_first_start(self):
        pass

    def list_peers(self, machine):
        return [peer for peer in self.machines if peer is not machine]

    def knows_peers(self, machine):
        """Whether this member alone can report which of the others serve."""
        return True

    def wait_until_settled(self, running, ignored=()):
        """Until the members have noticed who runs. What they report of each other lags by a moment."""

    def wait_until_leaderless(self, machine):
        """Until a survivor has stopped naming its dead leader, where a write fails before that."""

    def make_client(self, machine, **options):
        tls = ssl.create_default_context(cafile=ROOT / "ca.pem") if self.has_tls else None
        return self.client_class("127.0.0.1", self.port, 5, tls=tls, server_name=SERVER_NAME, open_socket=machine.open_socket, **options)

    def succeeds(self, call, *arguments):
        try:
            return call(*arguments)
        except OSError:
            return False


class Etcd(System):
    backend, port, client_class = "etcd", 2379, etcd.Client
    vital_files = "member/snap/db"
    wrong_setting = {"election-timeout": "soon"}
    refusal = '{"level":"warn","msg":"prober detected unhealthy status","error":"x509: certificate is valid for a, not b"}'
    is_locked = False

    @property
    def peer_scheme(self):
        return "https" if self.has_peer_tls else "http"

    def peer_url(self, machine):
        return f"{self.peer_scheme}://{machine.peer_host}:2380"

    def configure(self, machine, changes):
        peer_urls = {self.name(peer): self.peer_url(peer) for peer in self.machines}
        advertised = "127.0.0.1" if self.layout == "loopback" else machine.host
        flags = etcd.build_flags(self.name(machine), machine.data, self.url(f"{advertised}:2379"), peer_urls) | {
            "listen-client-urls": self.url(f"{machine.listens_on}:2379"),
            "listen-peer-urls": f"{self.peer_scheme}://{machine.peer_ip}:2380",
            "election-timeout": 2000,
            "bcrypt-cost": 4,
        }
        if self.has_tls:
            flags |= {"cert-file": ROOT / "cert.pem", "key-file": ROOT / "key.pem"}
        if self.has_peer_tls:
            flags |= {"peer-cert-file": ROOT / "peer.pem", "peer-key-file": ROOT / "key.pem", "peer-trusted-ca-file": ROOT / "ca.pem"}
        words = etcd.format_flags(flags | changes | {WRAPPER: None, OPTIONS: None})
        machine.install(build_command(changes, [SERVER / "etcd", *words]))

    def call(self, machine, path, body):
        client = self.make_client(machine)
        if self.is_locked:
            client.log_in("root", SECRET)
        return client.post(path, **body)

    def after_first_start(self):
        if self.has_login:
            self.make_client(self.machines[0]).enable_auth(SECRET)
            self.is_locked = True

    def write(self, machine, key):
        return self.call(machine, "kv/put", {"key": etcd.encode(key)})

    def has(self, machine, key):
        return "kvs" in self.call(machine, "kv/range", {"key": etcd.encode(key)})

    def knows_peers(self, machine):
        return b"\netcd_server_is_leader 1" in (self.succeeds(self.make_client(machine).read, "GET", "/metrics") or b"")

    def wait_until_settled(self, running, ignored=()):
        def has_noticed(machine):
            page = self.make_client(machine).read("GET", "/metrics").decode()
            return len(re.findall(r"(?m)^etcd_network_active_peers.* [1-9]$", page)) >= len(running) - 1

        wait("the streams between peers", lambda: all(self.succeeds(has_noticed, machine) for machine in running))


class Consul(System):
    backend, port, client_class = "consul", 8500, consul.Client
    wrong_setting = {"bootstrap_expect": "many"}
    refusal = "[WARN]  agent.server.memberlist.lan: memberlist: ignoring alive message for 'n9': Member 'n9' part of wrong datacenter 'dc2'"
    vital_files = "raft/**/*.db"
    login_options = [f"--token-file={ROOT}/secret"]
    login_setting = f'auth = {{ token_file = "{ROOT}/secret" }}'

    def configure(self, machine, changes):
        settings = consul.build_settings(self.name(machine), machine.data, machine.peer_ip) | {
            "client_addr": machine.listens_on,
            "bootstrap_expect": 3,
            "retry_join": [peer.peer_host for peer in self.machines],
            "retry_interval": "500ms",
            "performance": {"raft_multiplier": 2},
            "autopilot": {"server_stabilization_time": "1s", "last_contact_threshold": "1s", "min_quorum": 3},
        }
        if self.has_tls:
            settings |= {"ports.http": -1, "ports.https": 8500}
            settings |= {"tls.https.cert_file": f"{ROOT}/cert.pem", "tls.https.key_file": f"{ROOT}/key.pem"}
        if self.has_peer_tls:
            files = {"cert_file": f"{ROOT}/peer.pem", "key_file": f"{ROOT}/key.pem", "ca_file": f"{ROOT}/ca.pem"}
            checks = dict.fromkeys(("verify_incoming", "verify_outgoing", "verify_server_hostname"), True)
            settings |= {f"tls.internal_rpc.{key}": value for key, value in (files | checks).items()} | {"encrypt": GOSSIP_KEY}
        if self.has_login:
            settings |= {"acl.enabled": True, "acl.default_policy": "deny"}
            settings |= {"acl.tokens.initial_management": SECRET, "acl.tokens.agent": SECRET}
        consul.write_config(machine.home / "consul.json", nest(apply_changes(settings, changes)))
        machine.install(build_command(changes, consul.build_command(SERVER, machine.home / "consul.json")))

    def call(self, machine, method, path):
        return self.make_client(machine, token=SECRET if self.has_login else None).read(method, f"/v1/{path}")

    def write(self, machine, key):
        return self.call(machine, "PUT", f"kv/{key}")

    def has(self, machine, key):
        return self.call(machine, "GET", f"kv/{key}?consistent")

    def wait_until_settled(self, running, ignored=()):
        def has_noticed():
            state = json.loads(self.call(running[0], "GET", "operator/autopilot/state"))
            voters = [server for server in state["Servers"].values() if server["Healthy"] and server["Status"] != "non-voter"]
            # A server with new data has a new id. Until the leader has replaced it, the old one stands for it.
            if not {(machine.data / "node-id").read_text() for machine in running} <= {server["ID"] for server in voters}:
                return False
            healthy = {server["Name"] for server in voters}
            return healthy - set(map(self.name, ignored)) == set(map(self.name, running))

        wait("autopilot", lambda: self.succeeds(has_noticed))

    def wait_until_leaderless(self, machine):
        wait("the survivor's own timeout", lambda: b":" not in (self.succeeds(self.call, machine, "GET", "status/leader") or b""))


DIGEST = "org.apache.zookeeper.server.auth.DigestLoginModule required"
JAAS = f'QuorumServer {{ {DIGEST} user_peer="right"; }};\nQuorumLearner {{ {DIGEST} username="peer" password="right"; }};\n'
REQUIRE_SASL = {f"quorum.auth.{key}": "true" for key in ("enableSasl", "learnerRequireSasl", "serverRequireSasl")}


class Zookeeper(System):
    backend, port, client_class = "zookeeper", 2181, zookeeper.Client
    layouts = list(LAYOUTS)
    wrong_setting = {"tickTime": "soon"}
    refusal = "ERROR [QuorumPeer] - Failed to verify host: SSLPeerUnverifiedException: Certificate for <b> doesn't match"
    vital_files = "version-2/snapshot.*"

    def name(self, machine):
        return f"server.{machine.number}"

    def url(self, address):
        return f"zk+tls://{address}" if self.has_tls else address

    def configure(self, machine, changes):
        settings = {
            "tickTime": 1000,
            "initLimit": 30,
            "syncLimit": 10,
            "preAllocSize": 64,
            "admin.enableServer": "false",
            "4lw.commands.whitelist": "srvr,mntr,conf",
        } | zookeeper.build_settings(machine.data, machine.listens_on, ((peer.number, peer.peer_host) for peer in self.machines))
        if self.has_tls:
            settings |= zookeeper.build_tls_settings(ROOT / "cert-store.pem") | {"ssl.clientAuth": "none"}
        if self.has_peer_tls:
            stores = {"ssl.quorum.keyStore.location": ROOT / "peer-store.pem", "ssl.quorum.trustStore.location": ROOT / "ca.pem"}
            # In FIPS mode, the default, peers do not check the names in certificates.
            settings |= {"sslQuorum": "true", "fips-mode": "false", "ssl.quorum.hostnameVerification": "true", **stores}
        if self.has_login:
            settings |= {"enforce.auth.enabled": "true", "enforce.auth.schemes": "digest"}
        jvm = ["-Xmx128m", *zookeeper.CHEAP_JVM]
        if self.layout == "peer-sasl":
            settings |= REQUIRE_SASL | {"fips-mode": "false"}
            (machine.home / "jaas.conf").write_text(JAAS)
            jvm += [f"-Djava.security.auth.login.config={machine.home}/jaas.conf"]
        zookeeper.write_config(machine.home / "zoo.cfg", apply_changes(settings, changes))
        (ROOT / "logback.xml").write_text(zookeeper.LOGBACK.read_text().replace(" [myid:%X{myid}]", ""))
        machine.data.mkdir(exist_ok=True)
        (machine.data / "myid").write_text(f"{machine.number}\n")
        logging = f"-Dlogback.configurationFile={ROOT}/logback.xml"
        *java, main, config = zookeeper.build_command(f"{SERVER}/lib/*", machine.home / "zoo.cfg", [*jvm, logging])
        machine.install(build_command(changes, java, [main, config]))

    def reports(self, machine, metric):
        return metric in self.make_client(machine).ask("mntr")

    def knows_peers(self, machine):
        return self.succeeds(self.reports, machine, "zk_server_state\tleader")

    def list_peers(self, machine):
        """Of a member that is stopped. The leader comes first."""
        peers = super().list_peers(machine)
        self.wait_until_settled(peers)
        return sorted(peers, key=lambda peer: not self.succeeds(self.reports, peer, "zk_server_state\tleader"))

    def wait_until_settled(self, running, ignored=()):
        synced = f"zk_synced_followers\t{len(running) - 1}\n"
        wait("the leader's followers", lambda: any(self.succeeds(self.reports, machine, synced) for machine in running))
        for machine in self.machines:
            if machine not in (*running, *ignored):
                wait("the follower's own timeout", lambda: not self.succeeds(self.reports, machine, "zk_server_state\tfollower"))

    def open_session(self, machine):
        session = self.make_client(machine).open_session(4000)
        if self.has_login:
            session.log_in("root", SECRET)
        return session

    def write(self, machine, key, size=0):
        with self.open_session(machine) as session:
            return session.create(f"/{key}", bytes(size))

    def has(self, machine, key):
        with self.open_session(machine) as session:
            session.call(zookeeper.SYNC, "/")
            return session.exists(f"/{key}")


SYSTEMS = {system.backend: system for system in (Etcd, Zookeeper, Consul)}
