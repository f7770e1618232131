"""Machines that lack something. scripts/test-fresh installs the packages for real."""

import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

SETUP = Path(__file__).parents[1] / "setup"
BASE_SYSTEM = "bash", "cut", "dirname", "head", "sed", "sort"


class Prerequisites(unittest.TestCase):
    def set_up(self, task, **programs):
        path = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in BASE_SYSTEM:
            (path / name).symlink_to(shutil.which(name))
        for name, body in programs.items():
            program = path / name.replace("_", "-")
            program.write_text(f"#!/bin/sh\n{body}\n")
            program.chmod(0o755)
        ended = subprocess.run([SETUP, task], env={"PATH": path}, capture_output=True, text=True)
        self.assertEqual(ended.returncode, 1, ended.stderr)
        return ended.stderr

    def test_nothing_is_installed_while_rust_is_too_old(self):
        said = self.set_up("test", id="echo 0", apt_get="echo apt has run >&2", cargo="", rustc="echo rustc 1.85.0")
        self.assertIn("install Rust 1.95 or later", said)
        self.assertNotIn("apt has run", said)

    def test_a_user_is_told_everything_at_once(self):
        said = self.set_up("test", id="echo 1000", apt_get="")
        self.assertIn("install Rust", said)
        self.assertRegex(said, r"sudo apt-get install --no-install-recommends gcc libc6-dev python3 default-jre-headless")

    def test_another_distribution_gets_no_command_of_apt(self):
        said = self.set_up("build", id="echo 0", cargo="", rustc="echo rustc 1.100.0")
        self.assertIn("what Debian has in these packages: gcc libc6-dev", said)
        self.assertNotRegex(said, "apt-get|install Rust")
