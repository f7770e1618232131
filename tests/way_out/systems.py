"""How each system is set up and damaged, and what its clients see. Nothing here uses quorate.

`read` and `write` ask one server, need a quorum behind it, and return None without one. `list_keys` is the same read by the
system's own client.
"""

import json
import logging
import re
import shutil
import subprocess
import time
from pathlib import Path

import kazoo.client
import kazoo.exceptions
import kazoo.handlers.threading
from clusters import consul, etcd, vault, zookeeper
from clusters.process import find_server
from hosts import list_variables, on_each, until

logging.getLogger("kazoo").setLevel(logging.CRITICAL)
UNITS = "/usr/lib/systemd/system"


def overwrite(pattern):
    """A command that destroys the first pages of files."""
    return f'for file in {pattern}; do dd if=/dev/urandom of="$file" bs=16k count=1 conv=notrunc status=none; done'


class System:
    login, seconds_to_notice = "", 2

    def __init__(self, machines):
        self.machines = machines

    def name_member(self, number):
        return f"m{number}"

    def form(self, hosts):
        on_each(hosts, lambda host: host.start())

    def unseal(self, host):
        """Only Vault has a seal."""

    def list_announced_addresses(self, host):
        """Those that a server gives to clients which ask for the members. Only ZooKeeper's can differ from its voters."""
        return set()

    def wait_until_noticed(self):
        """Servers name their old leader for a moment, and nobody is called before they have noticed its loss."""
        time.sleep(self.seconds_to_notice)

    def call(self, *command, **variables):
        done = subprocess.run(command, env=list_variables(self.machines) | variables, capture_output=True, text=True, check=False)
        return done.stdout if done.returncode == 0 else ""


class Etcd(System):
    name, endpoint, directories = "etcd", "http://{}:2379", 'data_dir = "/var/lib/etcd"'
    damage = overwrite("/var/lib/etcd/member/snap/db /var/lib/etcd/member/wal/*.wal")

    def configure(self, host, cluster):
        peer_urls = {name: f"http://{address}:2380" for name, _, address in cluster}
        flags = etcd.build_flags(host.name, "/var/lib/etcd", self.endpoint.format(host.address), peer_urls)
        command = " ".join(["/opt/share/etcd", *etcd.format_flags(flags, separator=" ")])
        unit = f"[Service]\nType=notify\nRestart=always\nRestartSec=3\nExecStart={command}\n[Install]\nWantedBy=default.target\n"
        host.write_file(f"{UNITS}/etcd.service", unit)

    def ask(self, host, verb, **words):
        body = {name: etcd.encode(word) for name, word in words.items()}
        status, _, text = etcd.Client(host.address, 2379, 2).send("POST", f"/v3/kv/{verb}", body)
        return json.loads(text) if status == 200 else None

    def write(self, host, key):
        return self.ask(host, "put", key=f"data/{key}", value=key)

    def read(self, host):
        page = self.ask(host, "range", key="data/", range_end="data0")
        return page and {etcd.decode(pair["value"]) for pair in page.get("kvs", [])}

    def list_keys(self, host):
        return set(self.call("etcdctl", f"--endpoints={host.address}:2379", "get", "--prefix", "data/", "--print-value-only").split())

    def count_voters(self, host):
        return self.call("etcdctl", f"--endpoints={host.address}:2379", "member", "list").count(", false")


class Zookeeper(System):
    name, endpoint = "zookeeper", "{}:2181"
    directories = 'data_dir = "/var/lib/zookeeper"\nwal_dir = "/var/lib/zookeeper-log"'
    damage = overwrite("/var/lib/zookeeper/version-2/snapshot.* /var/lib/zookeeper-log/version-2/log.*")

    def name_member(self, number):
        return f"server.{number}"

    def configure(self, host, cluster):
        """Default settings: no reconfiguration, no super user, and no four-letter word but srvr."""
        lines = "".join(f"server.{number}={zookeeper.format_peer(address)}\n" for _, number, address in cluster)
        host.run(f"""
            sed -i /^server/d /etc/zookeeper/zoo.cfg; printf '{lines}' >>/etc/zookeeper/zoo.cfg
            grep -q RestartSec {UNITS}/zookeeper.service || echo RestartSec=3 >>{UNITS}/zookeeper.service
        """)

    def ask(self, host, action):
        if not zookeeper.Client(host.address, 2181, 1).is_serving():
            return None
        client = kazoo.client.KazooClient(f"{host.address}:2181", timeout=4)
        try:
            client.start(timeout=2)
            return action(client)
        except (kazoo.exceptions.KazooException, kazoo.handlers.threading.KazooTimeoutError):
            return None
        finally:
            client.stop()
            client.close()

    def write(self, host, key):
        return self.ask(host, lambda client: client.ensure_path_async(f"/data-{key}").get(timeout=2))

    def read(self, host):
        def list_children(client):
            client.sync_async("/").get(timeout=2)
            return {name[5:] for name in client.get_children_async("/").get(timeout=2) if name.startswith("data-")}

        return self.ask(host, list_children)

    def list_keys(self, host):
        return self.read(host) or set()

    def list_announced_addresses(self, host):
        text = self.ask(host, lambda client: client.get_async("/zookeeper/config").get(timeout=2)[0].decode())
        return set(re.findall(r"server\.\d+=([\d.]+)", text))

    def count_voters(self, host):
        """A standalone server lists nobody."""
        return self.ask(host, lambda client: client.get_async("/zookeeper/config").get(timeout=2)[0].count(b":participant") or 1)


class Consul(System):
    name, endpoint, directories = "consul", "http://{}:8500", 'data_dir = "/var/lib/consul"'
    damage = overwrite("/var/lib/consul/raft/raft.db")

    def configure(self, host, cluster):
        host.run(f"""
            install -d -o daemon -g daemon /var/lib/consul
            sed -i -E '/^(data_dir|bind_addr|client_addr|bootstrap_expect|retry_join|performance|disable_update)/d' /etc/consul.d/consul.hcl
            grep -q RestartSec {UNITS}/consul.service || echo RestartSec=3 >>{UNITS}/consul.service
            cat >>/etc/consul.d/consul.hcl <<END
data_dir = "/var/lib/consul"
bind_addr = "{host.address}"
client_addr = "0.0.0.0"
bootstrap_expect = {len(cluster)}
retry_join = {json.dumps([address for _, _, address in cluster])}
performance {{ raft_multiplier = 1 }}
disable_update_check = true
END
        """)

    def write(self, host, key):
        return consul.Client(host.address, 8500, 2).send("PUT", f"/v1/kv/data/{key}", key).status == 200

    def read(self, host):
        status, _, text = consul.Client(host.address, 8500, 2).send("GET", "/v1/kv/data/?keys&consistent")
        return {key[5:] for key in json.loads(text or "[]")} if status in (200, 404) else None

    def list_keys(self, host):
        return {key[5:] for key in self.call("consul", "kv", "get", f"-http-addr={host.address}:8500", "-keys", "data/").split()}

    def count_voters(self, host):
        return self.call("consul", "operator", "raft", "list-peers", f"-http-addr={host.address}:8500").count(" true ")


class Vault(System):
    name, endpoint, directories = "vault", "http://{}:8200", 'data_dir = "/var/lib/vault"'
    login = 'auth = { token_file = "token" }'
    # It restarts empty, which the other systems would take for a new cluster or for a member that catches up.
    damage = "rm -r /var/lib/vault/*"

    def __init__(self, machines):
        super().__init__(machines)
        self.keys, self.token = [], ""
        shutil.copy(find_server("vault", installs=False) / "vault", Path(machines.memory, "share"))

    def configure(self, host, cluster):
        joins = [{"leader_api_addr": self.endpoint.format(address)} for _, _, address in cluster]
        storage = {"retry_join": joins, "performance_multiplier": "1"} | vault.FAST_AUTOPILOT
        settings = vault.build_settings(host.name, "/var/lib/vault", host.address, storage)
        host.write_file("/etc/vault.d/vault.json", json.dumps(settings))
        # The time to stop is that of HashiCorp's unit. A server that hangs in its unseal needs all of it.
        unit = "[Service]\nType=notify\nUser=daemon\nRestart=on-failure\nRestartSec=3\nTimeoutStopSec=30\n"
        host.write_file(f"{UNITS}/vault.service", f"{unit}ExecStart=/opt/share/vault server -config=/etc/vault.d/vault.json\n")
        host.run("install -d -o daemon -g daemon /var/lib/vault")

    def make_client(self, host, timeout=2):
        return vault.Client(host.address, 8200, timeout, token=self.token)

    def form(self, hosts):
        super().form(hosts)
        first = hosts[0]
        self.keys, self.token = self.make_client(first).initialize(3, 2)
        token = Path(self.machines.directory, "token")
        token.touch(0o600)
        token.write_text(self.token)
        self.unseal(first)
        until("Vault is active", self.make_client(first).shorten_stabilization)
        assert self.make_client(first, 30).ask("sys/mounts/secret", {"type": "kv"})
        on_each(hosts, lambda host: until(f"{host.name} has joined", lambda: self.unseal(host) in (200, 429)))

    def unseal(self, host):
        """Returns the status of its health page before."""
        status = self.make_client(host).read_health()
        if status == vault.SEALED:
            self.make_client(host, 30).unseal(self.keys)
        return status

    def write(self, host, key):
        return self.make_client(host).send("PUT", f"/v1/secret/{key}", {"value": key}).status == 204

    def read(self, host):
        status, _, text = self.make_client(host).send("GET", "/v1/secret/?list=true")
        # A new cluster would not know the token.
        if status in (403, 404) and self.make_client(host).read_health() == vault.ACTIVE:
            return set()
        return set(json.loads(text)["data"]["keys"]) if status == 200 else None

    def list_keys(self, host):
        page = self.call("vault", "list", "-format=json", "secret", VAULT_ADDR=self.endpoint.format(host.address), VAULT_TOKEN=self.token)
        return set(json.loads(page or "[]"))

    def count_voters(self, host):
        return self.make_client(host).count_voters()
