"""Takes a real cluster through the states of states.json. With QUORATE_BLESS=1, it writes recorded/ for tests/it/vault/."""

import json
import os
import tarfile
import time
from pathlib import Path

from clusters.recording import read_page, write_recording
from harness import VaultTest, find_vault, is_openbao, until

STATES = json.loads(Path(__file__).with_name("states.json").read_text())
OPEN_PAGES = ["sys/health", "sys/seal-status", "sys/leader"]
RAFT_PAGES = ["configuration", "autopilot/state", "autopilot/configuration"]
PAGES = [*OPEN_PAGES, "sys/ha-status", "sys/metrics", *(f"sys/storage/raft/{page}" for page in RAFT_PAGES)]
BLESS = os.environ.get("QUORATE_BLESS") == "1"


def find_recordings():
    return Path(__file__).with_name("recorded") / ("openbao" if is_openbao() else "vault")


def judge_state(test, state):
    quorum, roles, advice = (STATES[state][key] for key in ("quorum", "roles", "advice"))
    report = test.check()
    test.assertEqual((report["quorum"]["state"], [member["role"] for member in report["members"]]), (quorum, roles), state)
    test.quorate("check", "--timeout=8s", codes=[2] if quorum == "lost" else (0, 1, 2), says=[advice.replace("PROGRAM", find_vault().name)])


class Live(VaultTest):
    def record(self, state):
        judge_state(self, state)
        lines = [read_page(server.make_client(self.token), f"/v1/{page}") for server in self.servers if server.runs() for page in PAGES]
        if BLESS:
            write_recording(find_recordings() / f"{state}.jsonl.gz", lines, self.network)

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
            (find_recordings() / "vault.snap").write_bytes(n1.send("GET", "sys/storage/raft/snapshot", token=self.token)[2])
            with tarfile.open(find_recordings() / "data.tar.gz", "w:gz") as archive:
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
