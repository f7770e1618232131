"""quorate against the answers and files of a real cluster, which record.py has kept."""

import gzip
import http.server
import json
import tarfile
import threading
from pathlib import Path

from harness import Operator, choose_network

RECORDED = Path(__file__).with_name("recorded")
NETWORK = "192.0.2"
SNAPSHOT = "sys/storage/raft/snapshot"
TOKEN = "a-token-of-this-test"
# The quorum, the roles, and what the first screen must advise.
STATES = {
    "healthy": ("healthy", ["leader", "follower", "follower"], "all 3 voters"),
    "one-sealed": ("at-risk", ["leader", "follower", "sealed"], "vault operator unseal"),
    "one-empty": ("at-risk", ["leader", "follower", "uninitialized"], "join"),
    "stale-leader": ("lost", ["unknown", "leaderless", "unknown"], "vault-stuck-quorum"),
    "all-sealed": ("lost", ["sealed", "sealed", "unknown"], "vault operator unseal"),
}


def judge_state(test, state, *target, **variables):
    quorum, roles, advice = STATES[state]
    report = test.check(*target, **variables)
    test.assertEqual((report["quorum"]["state"], [member["role"] for member in report["members"]]), (quorum, roles), state)
    test.quorate("check", "--timeout=8s", *target, codes=[2] if quorum == "lost" else (0, 1, 2), says=[advice], **variables)


class Replay(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        test, host, page = self.server.test, self.server.server_address[0], self.path.removeprefix("/v1/")
        if token := self.headers.get("X-Vault-Token"):
            test.tokens.add((host, token))
        status, location, body = test.pages.get((host, page), (404, None, b""))
        self.send_response(status)
        if location:
            self.send_header("Location", location)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class Answers(Operator):
    def replay(self, state):
        """Returns the target with all three servers."""
        network, self.tokens = choose_network(), set()
        rows = map(json.loads, (RECORDED / f"{state}.jsonl").read_text().replace(NETWORK, network).splitlines())
        self.pages = {(host, page): (status, location, body.encode()) for host, page, status, location, body in rows}
        self.hosts = [f"{network}.{number}" for number in (1, 2, 3)]
        for host in {host for host, _ in self.pages}:
            server = self.enterContext(http.server.ThreadingHTTPServer((host, 8200), Replay))
            server.test = self
            threading.Thread(target=server.serve_forever, args=[0.05]).start()
            self.addCleanup(server.shutdown)
        return "vault://" + ",".join(self.hosts)

    def test_each_state(self):
        for state in STATES:
            judge_state(self, state, self.replay(state), VAULT_TOKEN=TOKEN)
        self.assertNotIn(TOKEN, self.said)

    def test_without_a_token(self):
        self.quorate("check", "--timeout=8s", self.replay("healthy"), codes=(0, 1, 3), says=["token"])
        self.assertEqual(self.tokens, set())
        self.assertEqual(self.check(self.replay("stale-leader"))["quorum"]["state"], "lost")
        self.replay("one-sealed")
        self.assertEqual(self.check(f"vault://{self.hosts[2]}")["quorum"]["state"], "unknown")

    def test_a_token_follows_no_redirect_to_an_address_that_was_not_named(self):
        self.replay("healthy")
        active, standby, _ = self.hosts
        self.pages[active, SNAPSHOT] = (200, None, (RECORDED / "vault.snap").read_bytes())
        self.pages[standby, SNAPSHOT] = (307, f"http://{active}:8200/v1/{SNAPSHOT}", b"")
        save = ["snapshot", "save", "--to", "a.snap"]
        self.check(f"vault://{standby}", VAULT_TOKEN=TOKEN)
        self.quorate(*save, f"vault://{standby}", codes=[2], says=["follows no redirect"], VAULT_TOKEN=TOKEN)
        self.assertEqual(self.tokens, {(standby, TOKEN)})
        self.quorate("snapshot", "save", f"vault://{active}", "./", "--all-members", codes=[64], says=["only the active"])
        self.quorate(*save, f"vault://{standby},{active}", VAULT_TOKEN=TOKEN)
        self.assertEqual(json.loads((self.dir / "a.snap.json").read_text())["schema"], "quorate.snapshot/v2")

    def test_the_variables_of_both_clients(self):
        self.replay("healthy")
        url = f"http://{self.hosts[0]}:8200"
        self.write_secret_file(".vault-token", "saved")
        for variables, expected in [
            ({"VAULT_ADDR": url}, "saved"),
            ({"VAULT_ADDR": url, "BAO_TOKEN": "fork"}, "saved"),
            ({"VAULT_ADDR": url, "VAULT_TOKEN": "own", "BAO_TOKEN": "fork"}, "own"),
            ({"BAO_ADDR": url, "VAULT_TOKEN": "own", "BAO_TOKEN": "fork"}, "fork"),
            ({"VAULT_ADDR": url, "BAO_ADDR": f"http://{self.hosts[1]}:8200", "BAO_TOKEN": "fork"}, "saved"),
        ]:
            self.tokens.clear()
            self.check("--backend", "vault", **variables)
            self.assertEqual(self.tokens, {(self.hosts[0], expected)})
        both = {"VAULT_ADDR": url, "VAULT_TOKEN": "own", "BAO_ADDR": f"http://{self.hosts[1]}:8200", "BAO_TOKEN": "fork"}
        for host, expected in [(self.hosts[0], "own"), (self.hosts[1], "fork")]:
            self.tokens.clear()
            self.check(f"vault://{host}", **both)
            self.assertEqual(self.tokens, {(host, expected)})
        self.assertEqual(self.check(VAULT_ADDR=url, CONSUL_HTTP_ADDR=f"{self.hosts[0]}:1")["backend"], "consul")
        self.write_secret_file("quorate.toml", f'[clusters.kube]\nbackend = "etcd"\nendpoints = ["{self.hosts[0]}:1"]')
        self.assertEqual(self.check("--backend", "vault", VAULT_ADDR=url)["backend"], "vault")

    def test_saved_facts_give_the_same_findings(self):
        live = self.check(self.replay("one-sealed"), "--save-facts", "facts.json", VAULT_TOKEN=TOKEN)
        self.assertEqual(json.loads((self.dir / "facts.json").read_text())[0]["format"], 2)
        saved = json.loads(self.quorate("check", "--facts", "facts.json", "-o", "json", codes=(0, 1, 2)))["clusters"][0]
        self.assertEqual(*([(one["check"], one["summary"]) for one in report["findings"]] for report in (live, saved)))

    def test_locks_and_single_keys_are_refused(self):
        target, backup = self.replay("healthy"), str(RECORDED / "vault.snap")
        self.quorate("lock", "exec", target, "job", "--", "true", codes=[125], says=["has no locks"])
        for words in (["get", backup, "--all-keys"], ["restore", backup, target, "--prefix", "a"], ["diff", backup, backup]):
            self.quorate("snapshot", *words, codes=(4, 64), says=["encrypts each entry"], VAULT_TOKEN=TOKEN)


class Files(Operator):
    def test_a_snapshot_and_its_damage(self):
        whole = (RECORDED / "vault.snap").read_bytes()
        self.quorate("snapshot", "inspect", str(RECORDED / "vault.snap"), says=["SOUND", "2 of its 3 unseal keys", "n3"])
        for damaged in (whole[:-20], whole[: len(whole) // 2], gzip.compress(gzip.decompress(whole).replace(b"core/lock", b"core/lack"))):
            (self.dir / "a.snap").write_bytes(damaged)
            self.quorate("snapshot", "verify", "a.snap", codes=[2], says=["Vault snapshot", "DAMAGED"])

    def test_a_data_directory(self):
        with tarfile.open(RECORDED / "data.tar.xz") as archive:
            archive.extractall(self.dir)
        files = json.loads(self.quorate("inspect", "data", "-o", "json"))
        self.assertEqual([server["id"] for server in files["data"]["servers"]], ["n1", "n2", "n3"])
        self.assertEqual(files["data"]["index"], files["log"]["last"])
        self.quorate("inspect", "data", "--log", "--prefix", "logical/", says=["put logical/"])
        self.quorate("inspect", "--survivors", "data", codes=[64], says=["is for etcd"])
        whole = (self.dir / "data/vault.db").read_bytes()
        (self.dir / "data/vault.db").write_bytes(whole[:8192].ljust(len(whole), b"\0"))
        damages = [str(one) for one in json.loads(self.quorate("inspect", "data", "-o", "json", codes=[2]))["damages"]]
        self.assertCountEqual(damages, set(damages))
        (self.dir / "data/vault.db").write_bytes((self.dir / "data/vault.db").read_bytes()[:9000])
        self.quorate("inspect", "data", codes=[2], says=["vault.db"])

    def test_the_log_of_nomad_is_named(self):
        (self.dir / "a.log").write_text("2026-01-02T03:04:05.000Z [WARN]  nomad.raft: heartbeat timeout reached, starting election\n")
        self.quorate("inspect", "a.log", codes=[64], says=["log of Nomad"])
