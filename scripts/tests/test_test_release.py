"""The real runner, in a repository of its own, with parts that only record their calls."""

import fcntl
import os
import runpy
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SCRIPT = str(ROOT / "scripts/test-release")
RUNNER = f"""
import os, runpy, sys
script = runpy.run_path({SCRIPT!r})
shell = os.environ.get("PART_SHELL", "sh")
parts = [script["Part"](name, [f"{{shell}} part {{name}}"], name == "lints") for name in ("lints", "tests-1", "tests-2")]
sys.exit(script["main"](parts))
"""
PART = 'echo $1 >>target/calls; echo $QUORATE_SEED $QUORATE_SHARE; [ $1 != tests-1 ] || eval "$FIRST"'
ALL = ["lints", "tests-1", "tests-2"]
ENVIRONMENT = {"PATH": os.environ["PATH"], "GIT_CONFIG_NOSYSTEM": "1"}


class Release(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.target = self.root / "target"
        self.target.mkdir()
        for name, text in {".gitignore": "target", "Cargo.toml": 'version = "1.0.0"', "part": PART}.items():
            (self.root / name).write_text(text)
        self.git("init", "-qb", "main")
        self.git("config", "user.name", "test")
        self.git("config", "user.email", "test@example.com")
        self.git("add", ".")
        self.commit()

    def git(self, *arguments):
        subprocess.check_output(["git", *arguments], cwd=self.root, env=ENVIRONMENT)

    def commit(self):
        self.git("commit", "--allow-empty", "-am", "repair")

    def start(self, *arguments, **variables):
        (self.target / "calls").write_text("")
        command = [sys.executable, "-S", "-c", RUNNER, *arguments]
        output = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
        process = self.enterContext(subprocess.Popen(command, cwd=self.root, env=ENVIRONMENT | variables, **output))
        self.addCleanup(process.kill)
        return process

    def expect(self, code, calls, *arguments, **variables):
        process = self.start(*arguments, **variables)
        output = process.communicate(timeout=60)[0]
        self.assertEqual((process.returncode, (self.target / "calls").read_text().split()), (code, calls), output)
        self.assertNotIn("Traceback", output)
        if "error:" not in output:
            self.assertLessEqual(max(map(len, output.splitlines())), 80)
        return output

    def test_passed_parts_run_again_only_on_request(self):
        self.expect(0, ["tests-2"], "tests-2")
        self.expect(1, [], "--failed")
        self.expect(0, ["lints", "tests-1"])
        self.expect(0, ["tests-1", "tests-2"], "tests")
        self.expect(2, [], "test")
        self.expect(0, ALL, "--fresh")

    def test_a_repair_keeps_the_seed_and_what_has_passed(self):
        self.expect(1, ALL, FIRST="exit 1")
        self.commit()
        table = self.expect(0, ["lints", "tests-1"])
        self.assertRegex(table, "tests-2 +earlier .* 1 commit ago")
        self.assertIn("2 on this commit, 1 on earlier", table)
        first, second = (log.read_text() for log in self.target.glob("test-release/tests-1.*.log"))
        self.assertRegex(first, r"\d+ all")
        self.assertEqual(first, second)

    def test_a_pass_without_a_repair_is_flaky(self):
        self.expect(1, ALL, FIRST="exit 1")
        self.expect(0, ["tests-1"], "--failed")
        for _ in range(20):
            self.commit()
        self.assertIn("20 commits ago, flaky", self.expect(1, [], "--status"))
        self.commit()
        self.assertIn("0 of 3", self.expect(1, [], "--status"))

    def test_failed_parts_come_last(self):
        self.expect(1, ["tests-1"], "tests-1", FIRST="exit 1")
        self.expect(0, ["lints", "tests-2", "tests-1"])

    def test_results_of_something_else_do_not_count(self):
        self.expect(0, ALL, QUORATE_SEED="1")
        self.assertIn("another seed", self.expect(1, [], "--status", QUORATE_SEED="2"))
        self.assertIn("other commands", self.expect(1, [], "--status", PART_SHELL="bash"))
        self.git("commit", "--amend", "-m", "unrelated")
        self.expect(0, ALL, QUORATE_SEED="1")
        (self.root / "Cargo.toml").write_text('version = "1.1.0"')
        self.commit()
        self.expect(0, ALL, QUORATE_SEED="1")

    def test_a_dirty_tree_does_not_pass(self):
        self.expect(0, ALL)
        (self.root / "new").touch()
        self.assertIn("uncommitted", self.expect(1, [], "--fresh"))
        self.expect(1, ["tests-1"], "tests-1", FIRST="rm new")
        self.expect(0, ["tests-1"])

    def test_a_change_during_a_part_spoils_its_result(self):
        self.assertRegex(self.expect(1, ALL, FIRST="git commit --allow-empty -m new"), "tests-1 +stale")
        self.assertRegex(self.expect(1, ["lints", "tests-1"], "--fresh", FIRST="touch new"), "tests-1 +stale")

    def test_a_killed_run_cleans_up_and_is_resumed(self):
        hang = "trap 'trap \"\" TERM; sleep 0.1; rm target/server; exit' TERM; sleep 90 & : >target/server; wait"
        for number in signal.SIGTERM, signal.SIGKILL:
            process = self.start("--fresh", FIRST=hang)
            while not (self.target / "server").exists():
                self.assertIsNone(process.poll())
                time.sleep(0.02)
            self.assertIn("another release test", self.expect(1, [], "--fresh"))
            process.send_signal(number)
            with (self.target / "test-release.lock").open() as lock:
                fcntl.flock(lock, fcntl.LOCK_EX)
            self.assertFalse((self.target / "server").exists())
            self.assertRegex(self.expect(1, [], "--status"), "tests-1 +stopped")
            self.expect(0, ["tests-1", "tests-2"])

    def test_damaged_results_are_refused(self):
        (self.target / "test-release").mkdir()
        (self.target / "test-release/results.json").write_text("[{")
        self.assertIn("--fresh", self.expect(1, []))
        self.expect(0, ALL, "--fresh")


class Parts(unittest.TestCase):
    def test_each_file_of_pods_is_in_one_part(self):
        parts = runpy.run_path(SCRIPT)["list_parts"]()
        patterns = [part.commands[-1].split()[-1] for part in parts if part.name.startswith("pods")]
        pods = ROOT / "tests/pods"
        self.assertCountEqual([file for pattern in patterns for file in pods.glob(pattern)], pods.glob("test*.py"))
