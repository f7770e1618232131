"""A sandbox of Linux namespaces, in which a test can change addresses and mounts. It needs root."""

import subprocess
import sys
from pathlib import Path

from .waiting import TIMEOUT_SECONDS

# `mount_root` makes ROOT an empty file system, with the installed server in SERVER.
ROOT = Path("/srv")
SERVER = ROOT / "server"


def build_sandbox_command(*arguments: str) -> list[str]:
    """Runs a Python script as process 1 of new namespaces, so that all its servers end with it."""
    unshare = ["unshare", "--mount", "--net", "--uts", "--pid", "--fork", "--mount-proc", "--kill-child"]
    return [*unshare, sys.executable, "-B", *arguments]


def mount_root(server: Path) -> None:
    shell(f"mount -t tmpfs -o mode=755 tmpfs {ROOT}")
    shell(f"mkdir {SERVER} && mount --bind -o ro {server} {SERVER}")


def shell(line: str) -> str:
    done = subprocess.run(line, shell=True, cwd=ROOT, capture_output=True, text=True, timeout=TIMEOUT_SECONDS, check=False)
    assert done.returncode == 0, f"{line}\n{done.stdout}{done.stderr}"
    return done.stdout
