"""Each system in each layout, and a client of its own protocol: that is the oracle."""

import base64
import http.client
import json
import re
import ssl
import struct

from world import ROOT, SERVER, SERVER_NAME, wait

SECRET = "aaaaaaaa-1111-2222-3333-444444444444"


class System:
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

    def wait_until_settled(self, running):
        """Until the members have noticed who runs. What they report of each other lags by a moment."""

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
    backend, port, peer_port = "etcd", 2379, 2380
    vital_files = "member/snap/db"
    login_options = ["--user=root", f"--password-file={ROOT}/secret"]
    login_setting = f'auth = {{ user = "root", password_file = "{ROOT}/secret" }}'
    is_locked = False

    def configure(self, machine, wrong=False):
        scheme = "https" if self.has_peer_tls else "http"
        initial = ",".join(f"{self.name(peer)}={scheme}://{peer.peer_host}:2380" for peer in self.machines)
        advertised = "127.0.0.1" if self.layout == "loopback" else machine.host
        flags = {
            "name": self.name(machine),
            "data-dir": machine.data,
            "listen-client-urls": self.url(f"{machine.listens_on}:2379"),
            "advertise-client-urls": self.url(f"{advertised}:2379"),
            "listen-peer-urls": f"{scheme}://{machine.peer_ip}:2380",
            "initial-advertise-peer-urls": f"{scheme}://{machine.peer_host}:2380",
            "initial-cluster": initial,
            "election-timeout": "soon" if wrong else 2000,
            "bcrypt-cost": 4,
        }
        if self.has_tls:
            flags |= {"cert-file": ROOT / "cert.pem", "key-file": ROOT / "key.pem"}
        if self.has_peer_tls:
            flags |= {"peer-cert-file": ROOT / "peer.pem", "peer-key-file": ROOT / "key.pem", "peer-trusted-ca-file": ROOT / "ca.pem"}
        machine.install([SERVER / "etcd", *(f"--{name}={value}" for name, value in flags.items())])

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

    def wait_until_settled(self, running):
        def has_noticed(machine):
            page = self.request(machine, "GET", "/metrics").decode()
            return len(re.findall(r"(?m)^etcd_network_active_peers.* [1-9]$", page)) >= len(running) - 1

        wait("the streams between peers", lambda: all(self.succeeds(has_noticed, machine) for machine in running))


class Consul(System):
    backend, port, peer_port = "consul", 8500, 8300
    vital_files = "raft/raft.db"
    login_options = [f"--token-file={ROOT}/secret"]
    login_setting = f'auth = {{ token_file = "{ROOT}/secret" }}'

    def configure(self, machine, wrong=False):
        settings = {
            "server": True,
            "node_name": self.name(machine),
            "data_dir": str(machine.data),
            "bind_addr": machine.peer_ip,
            "client_addr": machine.listens_on,
            "bootstrap_expect": "many" if wrong else 3,
            "retry_join": [peer.peer_host for peer in self.machines],
            "retry_interval": "500ms",
            "performance": {"raft_multiplier": 2},
            "autopilot": {"server_stabilization_time": "1s", "last_contact_threshold": "1s", "min_quorum": 3},
            "disable_update_check": True,
        }
        if self.has_tls:
            settings["ports"] = {"http": -1, "https": 8500}
            settings["tls"] = {"https": {"cert_file": f"{ROOT}/cert.pem", "key_file": f"{ROOT}/key.pem"}}
        if self.has_peer_tls:
            files = {"cert_file": f"{ROOT}/peer.pem", "key_file": f"{ROOT}/key.pem", "ca_file": f"{ROOT}/ca.pem"}
            checks = dict.fromkeys(("verify_incoming", "verify_outgoing", "verify_server_hostname"), True)
            settings["tls"] = {"internal_rpc": files | checks}
        if self.has_login:
            tokens = {"initial_management": SECRET, "agent": SECRET}
            settings["acl"] = {"enabled": True, "default_policy": "deny", "tokens": tokens}
        (machine.home / "consul.json").write_text(json.dumps(settings))
        machine.install([SERVER / "consul", "agent", f"-config-file={machine.home}/consul.json"])

    def call(self, machine, method, path):
        return self.request(machine, method, f"/v1/{path}", headers={"X-Consul-Token": SECRET} if self.has_login else {})

    def write(self, machine, key):
        return self.call(machine, "PUT", f"kv/{key}")

    def has(self, machine, key):
        return self.call(machine, "GET", f"kv/{key}?consistent")

    def wait_until_settled(self, running):
        def has_noticed():
            state = json.loads(self.call(running[0], "GET", "operator/autopilot/state"))
            healthy = {server["Name"] for server in state["Servers"].values() if server["Healthy"] and server["Status"] != "non-voter"}
            return healthy == set(map(self.name, running))

        wait("autopilot", lambda: self.succeeds(has_noticed))


def sized(data):
    return struct.pack(">i", len(data)) + data


class Zookeeper(System):
    backend, port, peer_port = "zookeeper", 2181, 3888
    vital_files = "version-2/snapshot.*"

    def name(self, machine):
        return f"server.{machine.number}"

    def url(self, address):
        return f"zk+tls://{address}" if self.has_tls else address

    def configure(self, machine, wrong=False):
        settings = {
            "tickTime": "soon" if wrong else 1000,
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
                "ssl.keyStore.location": ROOT / "store.pem",
                "ssl.clientAuth": "none",
            }
        else:
            settings |= {"clientPort": 2181, "clientPortAddress": machine.listens_on}
        if self.has_peer_tls:
            stores = {"ssl.quorum.keyStore.location": ROOT / "peer-store.pem", "ssl.quorum.trustStore.location": ROOT / "ca.pem"}
            settings |= {"sslQuorum": "true", **stores}
        (machine.home / "zoo.cfg").write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        pattern = "<encoder><pattern>%d{ISO8601} - %-5p [%t:%C{1}@%L] - %m%n</pattern></encoder>"
        appender = f'<appender name="OUT" class="ch.qos.logback.core.ConsoleAppender">{pattern}</appender>'
        root = '<root level="INFO"><appender-ref ref="OUT"/></root>'
        (ROOT / "logback.xml").write_text(f"<configuration>{appender}{root}</configuration>")
        machine.data.mkdir(exist_ok=True)
        (machine.data / "myid").write_text(f"{machine.number}\n")
        jvm = ["-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData"]
        main = "org.apache.zookeeper.server.quorum.QuorumPeerMain"
        logging = f"-Dlogback.configurationFile={ROOT}/logback.xml"
        machine.install(["java", *jvm, logging, "-cp", f"'{SERVER}/lib/*'", main, machine.home / "zoo.cfg"])

    def wait_until_settled(self, running):
        def read_metrics(machine):
            with self.connect(machine) as connection, connection.makefile("rb") as answer:
                connection.sendall(b"mntr")
                return answer.read()

        synced = f"zk_synced_followers\t{len(running) - 1}\n".encode()
        wait("the leader's followers", lambda: any(synced in (self.succeeds(read_metrics, machine) or b"") for machine in running))

    def call(self, machine, *requests):
        """Returns whether the last request succeeded."""
        with self.connect(machine) as connection, connection.makefile("rb") as answers:
            session = struct.pack(">iqiq", 0, 0, 4000, 0) + sized(bytes(16)) + b"\0"
            for request in (session, *(struct.pack(">ii", 1, code) + body for code, body in requests)):
                connection.sendall(sized(request))
                answer = answers.read(int.from_bytes(answers.read(4), "big"))
                if not answer:
                    raise ConnectionResetError
            return struct.unpack_from(">iqi", answer)[2] == 0

    def write(self, machine, key):
        anyone = struct.pack(">ii", 1, 31) + sized(b"world") + sized(b"anyone")
        return self.call(machine, (1, sized(f"/{key}".encode()) + sized(b"") + anyone + bytes(4)))

    def has(self, machine, key):
        return self.call(machine, (9, sized(b"/")), (3, sized(f"/{key}".encode()) + b"\0"))


SYSTEMS = {system.backend: system for system in (Etcd, Zookeeper, Consul)}
