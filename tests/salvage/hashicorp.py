"""Consul and Vault: their logs are those of one library, and their snapshots have one frame."""

import base64
import json
import random as randomness
import subprocess
import tarfile
import time
import types

import damage
from clusters import consul as consul_server
from clusters import vault as vault_server
from clusters.network import find_port
from clusters.process import find_server
from files import File, read_buckets, read_directory, read_message, read_varint, select, write_directory
from servers import HttpServer, until

LOG = "raft/raft.db"
LAST_COMMITS = 8
# More than one entry of the log takes.
LARGE = 600_000


def read_state(path):
    with tarfile.open(path) as archive:
        return archive.extractfile("state.bin").read()


def make_value(random, number):
    return f"{number:05}." * (random.choice([10, 50, 150] * 10 + [1500]))


def note_moment(files, server, step, names):
    files |= {f"moments/{name}/{step}": File((server.data / name).read_bytes()) for name in names if (server.data / name).exists()}


class RaftCase:
    source_is_file = False

    def __init__(self, files, facts):
        self.facts, self.sound, self.files, self.done = facts, select(files, "m1/"), select(files, "m1/"), []
        self.moments, self.has_lost_writes = select(files, "moments/"), False

    def damage_database(self, random, name):
        earlier = [file for moment, file in sorted(self.moments.items()) if moment.startswith(name)]
        harm = random.choice([*damage.PAGE_DAMAGES, damage.zero_all, damage.lose_writes, damage.lose_writes])
        harm(random, self.files[name], earlier[random.randrange(len(earlier)) :] if harm is damage.lose_writes else self.sound[name])
        # A meta page that is older, or an older last leaf, looks like a log that ended earlier.
        self.has_lost_writes |= harm is damage.lose_writes and name == LOG
        self.done.append(f"{harm.__name__} of {name}")

    def write(self, home):
        write_directory(home / "m1", self.files)
        return [home / "m1"]

    def judge_sound_verdict(self, said, *_):
        """No checksum covers raft.db, so `inspect` has to say what it cannot decide."""
        for name, file in self.files.items():
            known = [self.sound[name], *(file for moment, file in self.moments.items() if moment.startswith(name))]
            if name == LOG and not any(read_buckets(file) == read_buckets(one) for one in known):
                assert "has a page of zeros" in said or "The log ends at entry" in said or self.is_older_log(), f"{name} is called sound"

    def is_older_log(self):
        """Whether the tree of the log is as a server had it earlier."""
        found, real = (read_buckets(files[LOG])["logs"] for files in (self.files, self.sound))
        return self.has_lost_writes and all(real.get(index, entry) == entry for index, entry in found.items())

    def judge_end(self, report, is_at_end):
        """A loss may go unstated only if no page has a trace of it, and the result names that limit."""
        if is_at_end or report["loss"]["later_writes"]:
            return
        index = report["manifest"]["revision"]
        later = {entry for at, entry in read_buckets(self.sound[LOG])["logs"].items() if int.from_bytes(at, "big") > index} if self.has_lost_writes else None
        assert later and not later & damage.list_loose_values(self.files[LOG]), f"entries after {index} are lost in silence"
        assert any("without a trace" in limit for limit in report["cannot_know"])


class Consul(HttpServer):
    def __init__(self, version, home):
        super().__init__(home, consul_server.Client)
        self.programs = find_server(f"consul@{version}")

    def start(self):
        ports = {"http": self.port, "server": find_port(), "serf_lan": find_port(), "serf_wan": -1, "dns": -1, "grpc": -1, "grpc_tls": -1}
        settings = consul_server.build_settings("m1", self.data, "127.0.0.1") | {"bootstrap": True, "ports": ports}
        settings |= {"performance": {"raft_multiplier": 1}, "raft_trailing_logs": 60, "limits": {"kv_max_value_size": 2 * LARGE}}
        consul_server.write_config(self.home / "consul.json", settings)
        self.spawn(consul_server.build_command(self.programs, self.home / "consul.json"))
        until(lambda: self.request("GET", "/v1/catalog/nodes"), "Consul")

    def run(self, *arguments):
        subprocess.run([self.programs / "consul", "snapshot", arguments[0], f"-http-addr=127.0.0.1:{self.port}", *arguments[1:]], check=True, capture_output=True)

    def read_keys(self):
        found = self.request("GET", "/v1/kv/app/?recurse") or []
        return {one["Key"]: base64.b64decode(one["Value"]).decode() for one in found}


def record_consul(version, life, home, seed):
    random, events, files = randomness.Random(seed), [], {}
    with Consul(version, home) as server:
        server.start()
        for number in range(400):
            key, value = f"app/k{random.randrange(120)}", "x" * LARGE if number == 380 else make_value(random, number)
            if random.random() < 0.15 and number != 380:
                server.request("DELETE", f"/v1/kv/{key}")
                value = None
            elif not server.request("PUT", f"/v1/kv/{key}" + "?cas=0" * (random.random() < 0.1), value.encode()):
                continue
            # The index of a key that is written next follows that of this write.
            server.request("PUT", "/v1/kv/clock", str(number).encode())
            events.append([key, server.request("GET", "/v1/kv/clock")[0]["ModifyIndex"], value])
            if life == "snapshots" and number % 100 == 20:
                server.run("save", home / "unused.snap")
            if number >= 400 - LAST_COMMITS:
                note_moment(files, server, number, [LOG])
    files |= {f"m1/{name}": file for name, file in read_directory(server.data).items()}
    return files, {"version": version, "life": life, "events": events}


class ConsulCase(RaftCase):
    def __init__(self, random, files, facts):
        super().__init__(files, facts)
        states = sorted((name for name in self.files if name.endswith("state.bin")), key=lambda name: int(name.split("-")[1]))
        if states and random.random() < 0.3:
            random.choice([damage.scramble, damage.cut])(random, self.files[states[-1]])
            self.done.append("the newest snapshot")
        if LOG in self.files:
            self.damage_database(random, LOG)
        elif random.random() < 0.3:
            damage.zero_all(random, self.files["raft/wal/wal-meta.db"])
        else:
            random.choice([damage.scramble, damage.cut])(random, self.files[max(name for name in self.files if name.endswith(".wal"))])
            self.done.append("the last segment")

    def judge(self, report, path):
        index, events = report["manifest"]["revision"], self.facts["events"]
        count = sum(written <= index for _, written, _ in events)
        self.judge_end(report, count == len(events))
        # The index of a write is known to lie before that of its clock, and after that of the clock before it.
        states = [{key: value for key, _, value in events[:number]} for number in (count, count + 1)]
        self.possible = [{key: value for key, value in state.items() if value} for state in states]
        state = read_state(path)
        is_there = lambda keys: all(value.encode() in state for value in keys.values()) and state.count(b"\xa5Value") >= len(keys)  # noqa: E731
        assert any(map(is_there, self.possible)), "a value is missing"
        stale = [value for _, _, value in events if value and all(value not in keys.values() for keys in self.possible)]
        assert not any(value[:12].encode() in state for value in stale), "an overwritten, deleted or later value is there"
        return count == len(events)

    def load(self, path, home):
        with Consul(self.facts["version"], home / "server") as server:
            server.start()
            server.run("restore", path)
            assert server.read_keys() in self.possible, "Consul serves other keys"


class Vault(HttpServer):
    def __init__(self, version, home):
        super().__init__(home, vault_server.Client)
        self.programs, self.peer_port = find_server(f"vault@{version}"), find_port()

    def start(self, trailing_logs=10000):
        storage = {"performance_multiplier": 1, "trailing_logs": trailing_logs, "snapshot_threshold": 20, "snapshot_interval": "1s"}
        settings = vault_server.build_settings("m1", self.data, "127.0.0.1", storage, self.port, self.peer_port)
        settings["listener"][0]["tcp"]["cluster_address"] = f"127.0.0.1:{self.peer_port}"
        (self.home / "vault.json").write_text(json.dumps(settings))
        self.data.mkdir(exist_ok=True)
        self.spawn(vault_server.build_command(self.programs, self.home / "vault.json"))
        until(lambda: self.request("GET", "/v1/sys/seal-status"), "Vault")

    def initialize(self):
        (key,), token = self.client.initialize()
        self.unseal(key, token)
        return [key, token]

    def unseal(self, key, token):
        self.client.token = token
        until(lambda: self.request("PUT", "/v1/sys/unseal", {"key": key}) and "data" in (self.request("GET", "/v1/sys/mounts") or {}), "the unsealed Vault")

    def read_secrets(self):
        return {name: self.request("GET", f"/v1/app/{name}")["data"]["value"] for name in self.request("LIST", "/v1/app/")["data"]["keys"]}


def record_vault(version, life, home, seed):
    random, files = randomness.Random(seed), {}
    with Vault(version, home) as server:
        server.start(40 if life == "trimmed" else 10000)
        login = server.initialize()
        server.request("POST", "/v1/sys/mounts/app", {"type": "kv"})
        for number in range(200):
            path = f"/v1/app/s{random.randrange(90)}"
            value = "x" * LARGE if number == 196 and life == "large" else make_value(random, number)[:2000]
            server.request("DELETE", path) if random.random() < 0.15 and number != 196 else server.request("PUT", path, {"value": value})
            time.sleep(3 if number == 170 else 0)
            if number >= 199 - LAST_COMMITS:
                note_moment(files, server, number, [LOG, "vault.db"])
        secrets = server.read_secrets()
    files |= {f"m1/{name}": file for name, file in read_directory(server.data).items()}
    return files, {"version": version, "life": life, "login": login, "secrets": secrets}


def read_applied(file):
    buckets = read_buckets(file)
    return read_message(buckets["config"][b"latest_indexes"])[2], buckets["data"]


class VaultCase(RaftCase):
    def __init__(self, random, files, facts):
        super().__init__(files, facts)
        for name in random.choice([["vault.db"], ["vault.db"], [LOG], ["vault.db", LOG]]):
            self.damage_database(random, name)

    def judge(self, report, path):
        state, entries, at = read_state(path), {}, 0
        while at < len(state):
            length, at = read_varint(state, at)
            entry, at = read_message(state[at : at + length]), at + length
            entries[entry[1]] = entry.get(2, b"")
        loss, index = report["loss"], report["manifest"]["revision"]
        last, final = read_applied(self.sound["vault.db"])
        self.judge_end(report, index >= last)
        known = dict(read_applied(file) for name, file in self.moments.items() if name.startswith("vault.db")) | {last: final}
        truth, named = known.get(min(index, last), entries), {one["key"].encode() for one in loss["keys"]}
        for key in (entries.keys() | truth.keys()) - named:
            is_stated = any((span["after"] or "") < key.decode() < (span["before"] or "~") for span in loss["missing_paths"])
            assert entries.get(key) == truth.get(key) or key not in entries and is_stated, f"{key} differs"
        self.is_exact = entries == final
        return self.is_exact

    def load(self, path, home):
        if not self.is_exact:
            return
        with Vault(self.facts["version"], home / "server") as server:
            server.start()
            server.initialize()
            server.request("POST", "/v1/sys/storage/raft/snapshot-force", path.read_bytes())
            until(lambda: server.request("GET", "/v1/sys/seal-status")["sealed"], "the restore")
            server.stop()
            server.start()
            server.unseal(*self.facts["login"])
            assert server.read_secrets() == self.facts["secrets"], "Vault serves other secrets"


consul = types.SimpleNamespace(LIVES=["young", "snapshots"], record=record_consul, Case=ConsulCase)
vault = types.SimpleNamespace(LIVES=["young", "trimmed", "large"], record=record_vault, Case=VaultCase)
