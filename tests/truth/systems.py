"""Each system in each layout, and a client of its own protocol: that is the oracle."""

import base64
import functools
import http.client
import json
import re
import shlex
import ssl
import struct

from world import LAYOUTS, ROOT, SERVER, SERVER_NAME, wait

SECRET = "aaaaaaaa-1111-2222-3333-444444444444"
GOSSIP_KEY = base64.b64encode(b"a" * 32).decode()

# Keys of `changes` that are not settings: the words before the program, and more options for it.
WRAPPER, OPTIONS = "(wrapper)", "(options)"


def apply_changes(settings, changes):
    """A value of None leaves the setting out."""
    return {key: value for key, value in (settings | changes).items() if value is not None and key not in (WRAPPER, OPTIONS)}


def build_command(changes, program, before_options, after_options=()):
    return [*shlex.split(changes.get(WRAPPER, "")), program, *before_options, *shlex.split(changes.get(OPTIONS, "")), *after_options]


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

    def connect(self, machine):
        connection = machine.connect(self.port)
        if not self.has_tls:
            return connection
        return ssl.create_default_context(cafile=ROOT / "ca.pem").wrap_socket(connection, server_hostname=SERVER_NAME)

    def request(self, machine, method, path, body=None, headers=()):
        connection = http.client.HTTPConnection("localhost")
        connection.sock = self.connect(machine)
        with connection.sock:
            connection.request(method, path, body, dict(headers))
            answer = connection.getresponse()
            if answer.status != 200:
                raise OSError(answer.read())
            return answer.read()

    def succeeds(self, call, *arguments):
        try:
            return call(*arguments)
        except (OSError, http.client.HTTPException):
            return False


class Etcd(System):
    backend, port = "etcd", 2379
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
        initial = ",".join(f"{self.name(peer)}={self.peer_url(peer)}" for peer in self.machines)
        advertised = "127.0.0.1" if self.layout == "loopback" else machine.host
        flags = {
            "name": self.name(machine),
            "data-dir": machine.data,
            "listen-client-urls": self.url(f"{machine.listens_on}:2379"),
            "advertise-client-urls": self.url(f"{advertised}:2379"),
            "listen-peer-urls": f"{self.peer_scheme}://{machine.peer_ip}:2380",
            "initial-advertise-peer-urls": self.peer_url(machine),
            "initial-cluster": initial,
            "election-timeout": 2000,
            "bcrypt-cost": 4,
        }
        if self.has_tls:
            flags |= {"cert-file": ROOT / "cert.pem", "key-file": ROOT / "key.pem"}
        if self.has_peer_tls:
            flags |= {"peer-cert-file": ROOT / "peer.pem", "peer-key-file": ROOT / "key.pem", "peer-trusted-ca-file": ROOT / "ca.pem"}
        machine.install(build_command(changes, SERVER / "etcd", [f"--{name}={value}" for name, value in apply_changes(flags, changes).items()]))

    def call(self, machine, path, body):
        headers = {}
        if self.is_locked:
            login = json.dumps({"name": "root", "password": SECRET})
            headers["Authorization"] = json.loads(self.request(machine, "POST", "/v3/auth/authenticate", login))["token"]
        return json.loads(self.request(machine, "POST", f"/v3/{path}", json.dumps(body), headers))

    def after_first_start(self):
        if self.has_login:
            self.call(self.machines[0], "auth/user/add", {"name": "root", "password": SECRET})
            self.call(self.machines[0], "auth/user/grant", {"user": "root", "role": "root"})
            self.call(self.machines[0], "auth/enable", {})
            self.is_locked = True

    def write(self, machine, key):
        return self.call(machine, "kv/put", {"key": base64.b64encode(key.encode()).decode()})

    def has(self, machine, key):
        return "kvs" in self.call(machine, "kv/range", {"key": base64.b64encode(key.encode()).decode()})

    def knows_peers(self, machine):
        return b"\netcd_server_is_leader 1" in (self.succeeds(self.request, machine, "GET", "/metrics") or b"")

    def wait_until_settled(self, running, ignored=()):
        def has_noticed(machine):
            page = self.request(machine, "GET", "/metrics").decode()
            return len(re.findall(r"(?m)^etcd_network_active_peers.* [1-9]$", page)) >= len(running) - 1

        wait("the streams between peers", lambda: all(self.succeeds(has_noticed, machine) for machine in running))


class Consul(System):
    backend, port = "consul", 8500
    wrong_setting = {"bootstrap_expect": "many"}
    refusal = "[WARN]  agent.server.memberlist.lan: memberlist: ignoring alive message for 'n9': Member 'n9' part of wrong datacenter 'dc2'"
    vital_files = "raft/raft.db"
    login_options = [f"--token-file={ROOT}/secret"]
    login_setting = f'auth = {{ token_file = "{ROOT}/secret" }}'

    def configure(self, machine, changes):
        settings = {
            "server": True,
            "node_name": self.name(machine),
            "data_dir": str(machine.data),
            "bind_addr": machine.peer_ip,
            "client_addr": machine.listens_on,
            "bootstrap_expect": 3,
            "retry_join": [peer.peer_host for peer in self.machines],
            "retry_interval": "500ms",
            "performance": {"raft_multiplier": 2},
            "autopilot": {"server_stabilization_time": "1s", "last_contact_threshold": "1s", "min_quorum": 3},
            "disable_update_check": True,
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
        (machine.home / "consul.json").write_text(json.dumps(nest(apply_changes(settings, changes))))
        machine.install(build_command(changes, SERVER / "consul", ["agent", f"-config-file={machine.home}/consul.json"]))

    def call(self, machine, method, path):
        return self.request(machine, method, f"/v1/{path}", headers={"X-Consul-Token": SECRET} if self.has_login else {})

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


def sized(data):
    return struct.pack(">i", len(data)) + data


class Zookeeper(System):
    backend, port = "zookeeper", 2181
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
            "dataDir": machine.data,
            "preAllocSize": 64,
            "admin.enableServer": "false",
            "4lw.commands.whitelist": "srvr,mntr,conf",
        } | {self.name(peer): f"{peer.peer_host}:2888:3888" for peer in self.machines}
        if self.has_tls:
            settings |= {
                "secureClientPort": 2181,
                "serverCnxnFactory": "org.apache.zookeeper.server.NettyServerCnxnFactory",
                "ssl.keyStore.location": ROOT / "cert-store.pem",
                "ssl.clientAuth": "none",
            }
        else:
            settings |= {"clientPort": 2181, "clientPortAddress": machine.listens_on}
        if self.has_peer_tls:
            stores = {"ssl.quorum.keyStore.location": ROOT / "peer-store.pem", "ssl.quorum.trustStore.location": ROOT / "ca.pem"}
            # In FIPS mode, the default, peers do not check the names in certificates.
            settings |= {"sslQuorum": "true", "fips-mode": "false", "ssl.quorum.hostnameVerification": "true", **stores}
        if self.has_login:
            settings |= {"enforce.auth.enabled": "true", "enforce.auth.schemes": "digest"}
        jvm = ["-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData"]
        if self.layout == "peer-sasl":
            settings |= REQUIRE_SASL | {"fips-mode": "false"}
            (machine.home / "jaas.conf").write_text(JAAS)
            jvm += [f"-Djava.security.auth.login.config={machine.home}/jaas.conf"]
        (machine.home / "zoo.cfg").write_text("".join(f"{key}={value}\n" for key, value in apply_changes(settings, changes).items()))
        pattern = "<encoder><pattern>%d{ISO8601} - %-5p [%t:%C{1}@%L] - %m%n</pattern></encoder>"
        appender = f'<appender name="OUT" class="ch.qos.logback.core.ConsoleAppender">{pattern}</appender>'
        root = '<root level="INFO"><appender-ref ref="OUT"/></root>'
        (ROOT / "logback.xml").write_text(f"<configuration>{appender}{root}</configuration>")
        machine.data.mkdir(exist_ok=True)
        (machine.data / "myid").write_text(f"{machine.number}\n")
        main = "org.apache.zookeeper.server.quorum.QuorumPeerMain"
        logging = f"-Dlogback.configurationFile={ROOT}/logback.xml"
        machine.install(build_command(changes, "java", [*jvm, logging, "-cp", f"{SERVER}/lib/*"], [main, machine.home / "zoo.cfg"]))

    def reports(self, machine, metric):
        with self.connect(machine) as connection, connection.makefile("rb") as answer:
            connection.sendall(b"mntr")
            return metric in answer.read().decode()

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

    def call(self, machine, *requests):
        """Returns whether the last request succeeded."""
        with self.connect(machine) as connection, connection.makefile("rb") as answers:
            session = struct.pack(">iqiq", 0, 0, 4000, 0) + sized(bytes(16)) + b"\0"
            login = struct.pack(">iii", -4, 100, 0) + sized(b"digest") + sized(f"root:{SECRET}".encode())
            for request in (session, *[login] * self.has_login, *(struct.pack(">ii", 1, code) + body for code, body in requests)):
                connection.sendall(sized(request))
                answer = answers.read(int.from_bytes(answers.read(4), "big"))
                if not answer:
                    raise ConnectionResetError
            return struct.unpack_from(">iqi", answer)[2] == 0

    def write(self, machine, key, size=0):
        anyone = struct.pack(">ii", 1, 31) + sized(b"world") + sized(b"anyone")
        return self.call(machine, (1, sized(f"/{key}".encode()) + sized(bytes(size)) + anyone + bytes(4)))

    def has(self, machine, key):
        return self.call(machine, (9, sized(b"/")), (3, sized(f"/{key}".encode()) + b"\0"))


SYSTEMS = {system.backend: system for system in (Etcd, Zookeeper, Consul)}
