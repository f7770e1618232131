import os
import signal
import subprocess
import sys
import tempfile
import tomllib
import unittest
from pathlib import Path

SCRIPT = Path(__file__).parents[1] / "weigh-tests"
ENVIRONMENT = {"PATH": os.environ["PATH"], "NEXTEST_TEST_NAME": "a::b"}
BY_HAND = '[[profile.default.overrides]]\nfilter = "test(=heavy)"\nthreads-required = 7\n'


class Weights(unittest.TestCase):
    def setUp(self):
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.times = directory / "times"
        self.config = directory / "nextest.toml"
        self.config.write_text(BY_HAND)

    def run_test(self, *command):
        command = [SCRIPT, "run", self.times, *command]
        return subprocess.run(command, env=ENVIRONMENT, capture_output=True, start_new_session=True, timeout=60)

    def test_the_exit_status_is_that_of_the_test(self):
        for script, code in [("exit 101", 101), ("kill -KILL $$", -signal.SIGKILL), ("kill -TERM 0", -signal.SIGTERM)]:
            self.assertEqual(self.run_test("sh", "-c", script).returncode, code)

    def test_a_test_inherits_nothing_from_python(self):
        for command in ["env"], ["grep", "^Sig[BI]", "/proc/self/status"], ["ls", "/proc/self/fd"]:
            self.assertEqual(self.run_test(*command).stdout, subprocess.check_output(command, env=ENVIRONMENT))

    def test_a_listing_is_not_measured(self):
        self.assertEqual(self.run_test("echo", "--list").stdout, b"--list\n")
        self.assertFalse(self.times.exists())

    def test_a_daemon_is_reaped_and_counted(self):
        busy = "import time\nwhile time.process_time() < 0.2: pass"
        script = 'pid=$(setsid "$0" -c "$1" >&2 & echo $!); while [ -e /proc/$pid ]; do sleep 0.2; done'
        self.run_test("sh", "-c", script, sys.executable, busy)
        name, _, cpu, *_ = self.times.read_text().split("\t")
        self.assertEqual(name, "a::b")
        self.assertGreaterEqual(float(cpu), 0.2)

    def test_load_does_not_change_the_weights(self):
        rows = [
            ("heavy", 20, 30, 0, "@global"),
            ("medium", 40, 20, 0, "@global"),
            ("waits", 300, 20, 0, "@global"),
            ("short", 1, 1, 0, "@global"),
            ("failed", 20, 20, 101, "@global"),
            ("grouped", 20, 20, 0, "zookeeper"),
        ]
        for load in 1, 5:
            lines = [f"{name}\t{wall * load}\t{cpu}\t{code}\t{group}\n" for name, wall, cpu, code, group in rows]
            self.times.write_text("".join(lines))
            subprocess.check_output([SCRIPT, "apply", self.times, self.config])
            overrides = tomllib.loads(self.config.read_text())["profile"]["default"]["overrides"]
            self.assertEqual(
                [(override["filter"].strip(), override["threads-required"]) for override in overrides],
                [("test(=heavy)", 7), ("test(=heavy)", 4), ("test(=medium)", 2)],
            )
