"""Real Vault servers that quorate has not set up, their key holders, and a writer that notes what was acknowledged."""

import functools
import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path

from clusters import vault
from clusters.process import find_server
from clusters.recording import choose_network
from clusters.waiting import repeat, wait

ROOT = Path(__file__).resolve().parents[2]
QUORATE = os.environ.get("QUORATE", str(ROOT / "target/debug/quorate"))
PATIENCE = 120


def find_vault():
    return vault.find_program(find_server("vault", installs=False))


@functools.cache
def is_openbao():
    return find_vault().name == "bao"


def until(what, condition):
    return wait(what, condition, PATIENCE, pause=0.1)


class Server:
    def __init__(self, directory, name, host):
        self.name, self.host, self.url = name, host, f"http://{host}:8200"
        self.dir = directory / name
        self.data = self.dir / "data"
        self.data.mkdir(parents=True)
        pid = f"$(cat {self.dir}/pid)"
        runs = f"[ -e /proc/{pid}/exe ]"
        command = shlex.join(vault.build_command(find_vault().parent, self.dir / "vault.json"))
        self.service = {
            "start": f"setsid {command} >>{self.dir}/log 2>&1 </dev/null & echo $! >{self.dir}/pid",
            # Vault can hang in its shutdown after its followers have stopped. Its systemd unit also kills it after 30 s.
            "stop": f"if {runs}; then kill {pid}; fi; n=0; while {runs}; do sleep 0.05; [ $((n += 1)) != 600 ] || kill -9 {pid}; done",
            "status": f"{runs} || exit 3",
        }

    def configure(self, storage, **more):
        settings = vault.build_settings(self.name, self.data, self.host, {"performance_multiplier": "2"} | vault.FAST_AUTOPILOT | storage)
        if is_openbao():
            settings["unsafe_allow_api_audit_creation"] = True
        (self.dir / "vault.json").write_text(json.dumps(settings | more))

    def make_client(self, token=None, timeout=30):
        return vault.Client(self.host, 8200, timeout, token=token)

    def send(self, method, path, body=None, token=None):
        return self.make_client(token).send(method, f"/v1/{path}", body)

    def ask(self, path, body=None, token=None, timeout=30):
        return self.make_client(token, timeout).ask(path, body)

    def health(self):
        return self.make_client(timeout=2).read_health()

    def runs(self):
        return subprocess.call(self.service["status"], shell=True, stderr=subprocess.DEVNULL) == 0

    def start(self):
        subprocess.check_call(self.service["start"], shell=True)
        until(f"{self.name} answers", self.health)

    def kill(self):
        if self.runs():
            os.kill(int((self.dir / "pid").read_text()), signal.SIGKILL)
            until(f"{self.name} has ended", lambda: not self.runs())

    def lose_disk(self):
        self.kill()
        shutil.rmtree(self.dir / "lost", ignore_errors=True)
        self.data.rename(self.dir / "lost")
        self.data.mkdir()


class Operator(unittest.TestCase):
    """quorate in a directory of its own."""

    def setUp(self):
        self.dir = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="vault-")))
        self.environment = {name: value for name, value in os.environ.items() if not re.match("VAULT_|BAO_|ETCDCTL_|CONSUL_", name)}
        self.environment |= {"HOME": str(self.dir), "XDG_STATE_HOME": str(self.dir / "state")}
        self.said = ""

    def spawn(self, *words, **variables):
        options = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
        process = self.enterContext(subprocess.Popen([QUORATE, *words], cwd=self.dir, env=self.environment | variables, **options))
        self.addCleanup(process.kill)
        return process

    def quorate(self, *words, codes=(0,), says=(), **variables):
        process = self.spawn(*words, **variables)
        output, errors = process.communicate(timeout=3 * PATIENCE)
        self.said += output + errors
        self.code, shown = process.returncode, f"$ quorate {' '.join(words)}\n{output}{errors}"
        if os.environ.get("SHOW") and "json" not in words:
            print(shown)
        assert self.code in codes, f"exit code {self.code}: {shown}"
        for phrase in says:
            assert phrase in " ".join((output + errors).split()), f"`{phrase}` is missing: {shown}"
        return output

    def check(self, *words, **variables):
        report = self.quorate("check", "-o", "json", "--timeout=8s", *words, codes=(0, 1, 2, 3), **variables)
        return json.loads(report)["clusters"][0]

    def write_secret_file(self, name, text):
        (self.dir / name).touch(0o600)
        (self.dir / name).write_text(text)


class VaultTest(Operator):
    def repeat(self, action):
        """In a thread, until the test ends."""
        self.addCleanup(repeat(action, 0.1))

    def add_server(self, name, number):
        server = Server(self.dir, name, f"{self.network}.{number}")
        self.addCleanup(server.kill)
        return server

    def start_transit(self):
        self.transit = self.add_server("transit", 99)
        self.transit.configure({})
        self.transit.start()
        keys, token = self.transit.make_client().initialize()
        self.transit.make_client().unseal(keys)
        until("transit is mounted", lambda: self.transit.ask("sys/mounts/transit", {"type": "transit"}, token))
        assert self.transit.ask("transit/keys/unseal", {}, token)
        return {"transit": {"address": self.transit.url, "token": token, "key_name": "unseal", "mount_path": "transit/"}}

    def start_cluster(self, count=3, transit=False, retry_join=False, **storage):
        """Two of three keys unseal it. quorate gets a token with the policies of the runbook."""
        self.network, self.keys, self.holds_keys, self.written = choose_network(), [], True, []
        self.servers = [self.add_server(f"n{number}", number) for number in range(1, count + 1)]
        seal = {"seal": self.start_transit()} if transit else {}
        if retry_join:
            storage["retry_join"] = [{"leader_api_addr": server.url} for server in self.servers]
        for server in self.servers:
            server.configure(storage, **seal)
            server.start()
        first = self.servers[0]
        keys, self.root = first.make_client().initialize(3, 2, has_auto_unseal=transit)
        self.keys = [] if transit else keys
        self.repeat(self.unseal_all)
        until("autopilot is set", lambda: self.find_active().make_client(self.root).shorten_stabilization())
        self.administer("sys/mounts/secret", {"type": "kv"})
        self.administer("sys/mounts/quorate", {"type": "kv", "options": {"version": "2"}})
        policies = re.findall(r"```hcl\n(path .*?)```", (ROOT / "runbooks/vault-hardening.md").read_text(), re.DOTALL)
        self.administer("sys/policies/acl/quorate", {"policy": "".join(policies)})
        self.token = self.administer("auth/token/create", {"policies": ["quorate"]})["auth"]["client_token"]
        self.write_secret_file("token", self.token)
        for server in [] if retry_join else self.servers[1:]:
            assert server.ask("sys/storage/raft/join", {"leader_api_addr": first.url})
        self.declare(self.servers)
        self.write()
        self.assert_whole()

    def declare(self, placed):
        lines = ["[clusters.prod]", 'backend = "vault"', f"endpoints = {[server.url for server in self.servers]}"]
        lines += ['auth = { token_file = "token" }', 'snapshots = "backups"']
        for server in placed:
            lines += [f"[clusters.prod.members.{server.name}]", f'endpoint = "{server.url}"', f'data_dir = "{server.data}"']
            lines += ["host = { local = true }", *(f"service.{verb} = '{line}'" for verb, line in server.service.items())]
        self.write_secret_file("quorate.toml", "\n".join(lines))
        (self.dir / "backups").mkdir(exist_ok=True)

    def unseal_all(self):
        for server in self.servers:
            if self.holds_keys and server.health() == 503:
                server.make_client().unseal(self.keys)

    def find_active(self):
        return until("a server is active", lambda: next((server for server in self.servers if server.health() == 200), None))

    def administer(self, path, body=None):
        return until(path, lambda: self.find_active().ask(path, body, self.root))

    def write(self):
        """Returns once every unsealed server has it."""
        key = os.urandom(6).hex()
        self.administer(f"secret/{key}", {"value": key})
        self.written.append(key)
        index = self.administer("sys/leader")["raft_applied_index"]

        def has_it(server):
            return (page := server.ask("sys/leader")) is None or page.get("raft_applied_index", 0) >= index

        until("all have the write", lambda: all(map(has_it, self.servers)))

    def count_voters(self):
        return until("the voters", lambda: self.find_active().make_client(self.root).count_voters())

    def assert_whole(self, servers=None):
        """By Vault's own word: one cluster, of these voters, with each acknowledged write."""
        servers = servers or self.servers
        until("all vote", lambda: self.count_voters() == len(servers))
        until("one is active", lambda: sorted(server.health() for server in servers) == [200] + [429] * (len(servers) - 1))
        written = set(self.written)
        self.assertEqual(written - set(self.administer("secret/?list=true")["data"]["keys"]), set())
        self.assertEqual(self.administer(f"secret/{max(written)}")["data"], {"value": max(written)})

    def lose_quorum(self, lost):
        for server in lost:
            server.lose_disk()
        until("none is active", lambda: all(server.health() != 200 for server in self.servers))

    def assert_no_secret_is_kept(self):
        files = [path for path in self.dir.rglob("*") if path.is_file() and ("state" in path.parts or ".quorate-" in path.name)]
        for text in [self.said.encode(), *(path.read_bytes() for path in files)]:
            self.assertFalse(any(secret.encode() in text for secret in [*self.keys, self.token]))

    def read_until(self, process, phrase):
        lines = []
        for line in process.stderr:
            lines.append(line)
            if phrase in line:
                return
        self.fail(f"it has ended without `{phrase}`:\n{''.join(lines)}{process.stdout.read()}")
