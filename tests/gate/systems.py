"""Clusters that are set up as their makers describe it, without quorate."""

import contextlib
import json
import os
import ssl
from pathlib import Path

from clusters import consul, etcd, vault, zookeeper
from clusters.process import Process, find_server
from network import BALANCER, SERVER_NICENESS, find_address, sh, until

ROOT = Path(__file__).resolve().parents[2]


class Cluster:
    def __init__(self, shape, directory):
        self.shape, self.dir, self.processes, self.token = shape, directory, {}, None
        self.addresses = [find_address(number) for number in range(1, shape.size + 1)]
        self.programs = find_server(self.name + (f"@{shape.version}" if shape.version else ""), installs=False)
        self.scheme, self.context, self.login = "https" if shape.tls else "http", None, {}
        if shape.tls:
            sh(f"""cd {directory}; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650 \
                   -keyout ca.key -out ca.crt -subj /CN=ca -addext keyUsage=keyCertSign 2>/dev/null""")
            self.issue("client", 365)
            self.issue("server", 365)
            self.context = ssl.create_default_context(cafile=directory / "ca.crt")
            self.context.load_cert_chain(directory / "client.crt", directory / "client.key")

    def issue(self, name, days):
        names = ",".join(f"IP:{address}" for address in [*map(find_address, range(1, 8)), BALANCER])
        sh(f"""cd {self.dir}; openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days {days} -CA ca.crt \
               -CAkey ca.key -keyout {name}.key -out {name}.crt -subj /CN={name} -addext basicConstraints=CA:FALSE \
               -addext subjectAltName={names},DNS:server.dc1.consul 2>/dev/null
               cat {name}.key {name}.crt >{name}.pem""")

    def start(self, address):
        home = self.dir / address
        (home / "data").mkdir(parents=True, exist_ok=True)
        command = ["nice", f"-n{SERVER_NICENESS}", *self.configure(address, home)]
        variables = {"PATH": os.environ["PATH"], "HOME": str(home)}
        self.processes[address] = Process(home / "log", home).spawn(command, env=variables).child

    def kill(self, address):
        self.processes[address].kill()
        self.processes[address].wait()

    def form(self):
        for address in self.addresses:
            self.start(address)
        self.wait()

    def wait(self):
        for address in self.addresses:
            until(f"{address} takes a write", lambda address=address: self.write(address))

    def restart(self, address):
        self.kill(address)
        self.start(address)
        self.wait()

    def make_client(self, address):
        return self.client_class(address, self.port, 15, tls=self.context, token=self.token)

    def call(self, address, path, body=None, method=None):
        return self.make_client(address).call(method or ("GET" if body is None else "POST"), f"/{path}", body) or True

    def leads(self, address):
        return self.make_client(address).leads()

    def make_url(self, address):
        return f"{self.scheme}://{address}:{self.port}"

    def is_balanced(self, address):
        return self.processes[address].poll() is None

    def find_followers(self):
        return [address for address in self.addresses if not self.leads(address)]

    def save_secret(self, text):
        (self.dir / "secret").write_text(text)
        (self.dir / "secret").chmod(0o600)
        return str(self.dir / "secret")


class Etcd(Cluster):
    name, port, client_class = "etcd", 2379, etcd.Client

    def configure(self, address, home):
        peer_urls = {f"n{own[-1]}": f"{self.scheme}://{own}:2380" for own in self.addresses}
        flags = etcd.format_flags(etcd.build_flags(f"n{address[-1]}", home / "data", self.make_url(address), peer_urls))
        for side in ["", "peer-"] if self.shape.tls else []:
            flags += [f"--{side}cert-file={self.dir}/server.crt", f"--{side}key-file={self.dir}/server.key"]
            flags += [f"--{side}trusted-ca-file={self.dir}/ca.crt", f"--{side}client-cert-auth"]
        return [self.programs / "etcd", *flags, *(flag.format(address=address) for flag in self.shape.settings)]

    def write(self, address):
        client = self.make_client(address)
        if self.login:
            client.log_in("root", "root")
            self.token = client.token
        return client.put(f"/app/{os.urandom(1)[0]}", os.urandom(200))

    def add_login(self):
        client = self.make_client(self.addresses[0])
        client.post("auth/user/add", name="gate", password="gate")
        client.enable_auth("root")
        self.login = {"user": "gate", "password_file": self.save_secret("gate")}


class Zookeeper(Cluster):
    name, port, settings_file = "zookeeper", 2181, "zoo.cfg"
    jvm = ("-Xmx256m", *zookeeper.CHEAP_JVM)

    def make_url(self, address):
        return f"{'zk+tls' if self.shape.tls else 'zk'}://{address}:{self.port}"

    def configure(self, address, home):
        (home / "data/myid").write_text(address[-1])
        settings = {"tickTime": 2000, "initLimit": 10, "syncLimit": 5, "preAllocSize": 1024, "admin.serverAddress": address}
        settings |= zookeeper.build_settings(home / "data", address, ((int(own[-1]), own) for own in self.addresses))
        if self.shape.tls:
            settings |= zookeeper.build_tls_settings(self.dir / "server.pem") | {"secureClientPortAddress": address}
            settings |= {"ssl.trustStore.location": self.dir / "ca.crt", "ssl.trustStore.type": "PEM"}
            settings |= {"ssl.hostnameVerification": "false", "fips-mode": "false"}
        zookeeper.write_config(home / "zoo.cfg", settings | dict(line.split("=", 1) for line in self.shape.settings))
        return zookeeper.build_command(f"{self.programs}/*", home / "zoo.cfg", self.jvm)

    def make_client(self, address):
        return zookeeper.Client(address, self.port, 15, tls=self.context)

    def write(self, address):
        """Opening and closing a session are two transactions."""
        with contextlib.suppress(ConnectionResetError), self.make_client(address).open_session(10_000) as session:
            session.end()
            return True
        return False


class Consul(Cluster):
    name, port, client_class, settings_file = "consul", 8500, consul.Client, "consul.json"

    def configure(self, address, home):
        settings = consul.build_settings(f"n{address[-1]}", home / "data", address) | {"retry_join": self.addresses, "retry_interval": "1s"}
        settings |= {"bootstrap_expect": len(self.addresses)} if address in self.addresses else {"server": None}
        if self.shape.tls:
            files = {"ca_file": "ca.crt", "cert_file": "server.crt", "key_file": "server.key"}
            files = {key: str(self.dir / name) for key, name in files.items()}
            settings["tls"] = {"defaults": files | {"verify_incoming": True, "verify_outgoing": True}}
            settings["ports"] = {"http": -1, "https": 8500}
        if self.shape.login:
            self.token = "0b7d1f6e-5c1a-4d0e-9a51-3f2f6c1d8e47"
            settings |= consul.build_acl_settings(self.token)
        consul.write_config(home / "consul.json", settings | dict(self.shape.settings))
        return consul.build_command(self.programs, home / "consul.json")

    def write(self, address):
        return self.make_client(address).put(f"app/{os.urandom(1)[0]}", os.urandom(100).hex())

    def wait(self):
        super().wait()
        until("all servers vote", lambda: self.make_client(self.addresses[0]).count_healthy_voters() == len(self.addresses))

    def add_login(self):
        rules = 'operator = "read"\nkeyring = "read"\nagent_prefix "" { policy = "read" }\nnode_prefix "" { policy = "read" }'
        self.call(self.addresses[0], "v1/acl/policy", {"Name": "gate", "Rules": rules}, "PUT")
        token = self.call(self.addresses[0], "v1/acl/token", {"Policies": [{"Name": "gate"}]}, "PUT")
        self.login = {"token_file": self.save_secret(token["SecretID"])}


class Vault(Cluster):
    name, port, client_class, settings_file = "vault", 8200, vault.Client, "vault.json"

    def configure(self, address, home):
        join = {"leader_ca_cert_file": f"{self.dir}/ca.crt"} if self.shape.tls else {}
        joins = [{"leader_api_addr": self.make_url(own), **join} for own in self.addresses]
        settings = vault.build_settings(f"n{address[-1]}", home / "data", address, {"retry_join": joins}) | {"api_addr": self.make_url(address)}
        if self.shape.tls:
            settings["listener"][0]["tcp"] |= vault.build_tls_listener(self.dir / "server.crt", self.dir / "server.key")
        (home / "vault.json").write_text(json.dumps(settings | dict(self.shape.settings)))
        return vault.build_command(self.programs, home / "vault.json")

    def form(self):
        first, *others = self.addresses
        self.start(first)
        (self.key,), self.token = self.make_client(first).initialize()
        self.unseal(first)
        until("a server is active", lambda: self.call(first, "v1/sys/mounts/app", {"type": "kv"}, "PUT"))
        for address in others:
            self.start(address)
        self.wait()

    def unseal(self, address):
        until("it is unsealed", lambda: self.make_client(address).unseal([self.key]))

    def wait(self):
        for address in self.addresses:
            self.unseal(address)
        super().wait()

        def all_vote():
            servers = self.call(self.addresses[0], "v1/sys/storage/raft/autopilot/state")["data"]["servers"].values()
            return sum(server["status"] != "non-voter" and server["healthy"] for server in servers) == len(self.addresses)

        until("all servers vote", all_vote)

    def write(self, address):
        return self.call(address, f"v1/app/{os.urandom(1)[0]}", {"value": os.urandom(100).hex()}, "PUT")

    def is_balanced(self, address):
        """As HashiCorp advises: only the active server."""
        return self.make_client(address).read_health() == vault.ACTIVE

    def add_login(self):
        """With the policy that the manual gives for checks."""
        page = (ROOT / "runbooks/vault-hardening.md").read_text()
        policy = page[page.index('path "') :].split("```")[0]
        self.call(self.addresses[0], "v1/sys/policies/acl/gate", {"policy": policy}, "PUT")
        token = self.call(self.addresses[0], "v1/auth/token/create", {"policies": ["gate"]}, "PUT")
        self.login = {"token_file": self.save_secret(token["auth"]["client_token"])}
