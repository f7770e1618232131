"""Finds the programs of a server, and runs them."""

import re
import subprocess
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Self

from .waiting import wait

SERVERS_SCRIPT = Path(__file__).resolve().parents[2] / "scripts/servers"


def find_server(name: str, installs: bool = True) -> Path:
    """Returns the directory with the programs or jars of a server such as `etcd` or `etcd@3.5.37`."""
    listed = subprocess.check_output([SERVERS_SCRIPT, "--quiet" if installs else "--list", name], text=True)
    directory = Path(listed.split("\t")[2])
    assert directory.is_dir(), f"{name} is not installed: run scripts/servers {name}"
    return directory


class Process:
    """A server whose runs append to one log, as under a service manager."""

    child: subprocess.Popen[bytes]

    def __init__(self, log: Path, cwd: Path | None = None) -> None:
        self.log = log
        self.cwd = cwd
        self.run_began = 0

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        if hasattr(self, "child"):
            self.stop()

    def spawn(self, argv: Iterable[object], user: int | None = None, env: Mapping[str, str] | None = None) -> Self:
        words = [str(word) for word in argv]
        groups: list[int] | None = None if user is None else []
        with open(self.log, "ab") as log:
            self.run_began = log.tell()
            self.child = subprocess.Popen(
                words, stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=self.cwd, env=env, user=user, group=user, extra_groups=groups
            )
        return self

    def stop(self) -> Self:
        """Sends SIGKILL, so that the server cannot leave its cluster or flush its files."""
        self.child.kill()
        self.child.wait()
        return self

    def shut_down(self) -> Self:
        """Sends SIGTERM. Unlike `stop`, this leaves every write of etcd in its database file."""
        self.child.terminate()
        return self.wait_for_exit()

    def has_exited(self) -> bool:
        return self.child.poll() is not None

    def assert_running(self) -> None:
        assert not self.has_exited(), f"the server has exited. {self.log} ends with:\n{self.read_run()[-3000:]}"

    def read_run(self) -> str:
        """Returns the log since the last start."""
        return self.log.read_bytes()[self.run_began :].decode(errors="replace")

    def wait_for_exit(self) -> Self:
        wait("the server exits", self.has_exited)
        return self

    def wait_for_line(self, pattern: str, times: int = 1) -> Self:
        wait(pattern, lambda: len(re.findall(pattern, self.read_run())) >= times)
        return self
