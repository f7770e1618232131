"""Takes a real cluster through the states of states.json. With QUORATE_BLESS=1, it writes recorded/ for tests/it/vault/."""

import json
import os
import tarfile
import time
from pathlib import Path

from harness import VaultTest, until

RECORDED = Path(__file__).with_name("recorded")
NETWORK = "192.0.2"
STATES = json.loads(Path(__file__).with_name("states.json").read_text())
OPEN_PAGES = ["sys/health", "sys/seal-status", "sys/leader"]
RAFT_PAGES = ["configuration", "autopilot/state", "autopilot/configuration"]
PAGES = [*OPEN_PAGES, "sys/ha-status", "sys/metrics", *(f"sys/storage/raft/{page}" for page in RAFT_PAGES)]
BLESS = os.environ.get("QUORATE_BLESS") == "1"


def judge_state(test, state):
    quorum, roles, advice = (STATES[state][key] for key in ("quorum", "roles", "advice"))
    report = test.check()
    test.assertEqual((report["quorum"]["state"], [member["role"] for member in report["members"]]), (quorum, roles), state)
    test.quorate("check", "--timeout=8s", codes=[2] if quorum == "lost" else (0, 1, 2), says=[advice])


class Live(VaultTest):
    def record(self, state):
        judge_state(self, state)
        lines = []
        for server in filter(lambda server: server.runs(), self.servers):
            for page in PAGES:
                status, headers, body = server.send("GET", page, token=self.token)
                lines.append(json.dumps([server.host, page, status, headers.get("Location"), body.decode()]) + "\n")
        if BLESS:
            (RECORDED / f"{state}.jsonl").write_text("".join(lines).replace(self.network, NETWORK))

    def test_each_state(self):
        self.start_cluster(performance_multiplier="5")
        n1, n2, n3 = self.servers
        self.declare([])
        # Metrics are of the last whole interval.
        for _ in range(22):
            self.write()
            time.sleep(1)
        self.record("healthy")
        self.holds_keys = False
        n3.kill()
        if BLESS:
            (RECORDED / "vault.snap").write_bytes(n1.send("GET", "sys/storage/raft/snapshot", token=self.token)[2])
            with tarfile.open(RECORDED / "data.tar.gz", "w:gz") as archive:
                archive.add(n3.data, "data")
        n3.start()
        self.record("one-sealed")
        n3.lose_disk()
        n3.start()
        self.record("one-empty")
        n1.kill()
        n3.kill()
        self.record("stale-leader")
        n2.kill()
        n1.start()
        n2.start()
        until("both are sealed", lambda: n1.health() == n2.health() == 503)
        self.record("all-sealed")
