"""A fixed directory in which the released program runs, and its archive."""

import gzip
import json
import shlex
import shutil
import socket
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

SERVERS = {"etcd": "3.6.18", "zookeeper": "3.9.5", "consul": "1.14.11"}
# Vault has archives of its own, because most tests do not start it.
ALL_SERVERS = SERVERS | {"vault": "2.0.1"}

# The first of 20 ports for each site. Other tests use 19000 and above.
PORTS = {
    "lab": 18100,
    "etcd": 18120,
    "zookeeper": 18140,
    "consul": 18160,
    "files": 18180,
    "restart": 18200,
    "packed": 18220,
    "repository-etcd": 18240,
    "repository-zookeeper": 18260,
    "repository-consul": 18280,
    "containers": 18300,
    "vault": 18320,
    "files-vault": 18340,
    "diagnoses": 18360,
    "keys-etcd": 18380,
    "keys-zookeeper": 18400,
    "keys-consul": 18420,
    "sudo": 18440,
    "pods": 18460,
    "lab-vault": 18480,
    "rebuilt-consul": 18500,
    "rebuilt-zookeeper": 18520,
    "keys-counter": 18540,
    "lost-member": 18560,
    "salvage": 18580,
}

CHECKOUT = Path(__file__).resolve().parents[2]
PATIENCE_S = 180


class RecordingError(Exception):
    """The released program or a server did not do what is to be recorded."""


def wait_until(what: str, is_true: Callable[[], bool]) -> None:
    deadline = time.monotonic() + PATIENCE_S
    while not is_true():
        if time.monotonic() > deadline:
            raise RecordingError(f"not in time: {what}")
        time.sleep(0.3)


class Site:
    """Plans and labs contain absolute paths, so the tests use the same directory."""

    def __init__(self, name: str) -> None:
        self.dir = Path(f"/tmp/quorate-release-{name}")
        self.program = self.dir / "bin/quorate"
        self.invocations: list[dict[str, Any]] = []
        java = Path(shutil.which("java") or "/usr/bin/java")
        self.env = {
            "PATH": f"{self.dir}/bin:/usr/bin:/bin:{java.parent}",
            "HOME": str(self.dir),
            "XDG_STATE_HOME": str(self.dir / "state"),
            "QUORATE_SERVERS": str(self.dir / "servers"),
            "QUORATE_LAB_PORTS": f"{PORTS[name]}-{PORTS[name] + 19}",
        }

    def copy_server(self, backend: str) -> None:
        """A copy, because a plan names the file that a link points to."""
        version = ALL_SERVERS[backend]
        script = [str(CHECKOUT / "scripts/servers"), "--quiet", f"{backend}@{version}"]
        source = subprocess.check_output(script, text=True).split("\t")[2]
        target = self.dir / "servers" / backend / version
        shutil.copytree(source, target / "lib" if backend == "zookeeper" else target)

    def run(
        self, line: str, code: int | None = 0, env: dict[str, str] | None = None
    ) -> subprocess.CompletedProcess[str]:
        """Runs `quorate LINE`. `{dir}` in a variable is the site's directory."""
        more = {k: v.replace("{dir}", str(self.dir)) for k, v in (env or {}).items()}
        ended = subprocess.run(
            [self.program, *shlex.split(line)],
            cwd=self.dir,
            env=self.env | more,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
        )
        if code is not None and ended.returncode != code:
            raise RecordingError(
                f"`quorate {line}` exited with {ended.returncode}, not {code}:\n"
                f"{ended.stdout[-2000:]}{ended.stderr}"
            )
        return ended

    def read_json(self, line: str, code: int | None = 0) -> Any:
        return json.loads(self.run(f"{line} -o json", code).stdout)

    def record(
        self,
        line: str,
        code: int | None = 0,
        env: dict[str, str] | None = None,
        prints: Sequence[str] = (),
    ) -> None:
        """Notes an invocation for the tests, with texts that its output must have."""
        ended = self.run(line, code, env)
        output = ended.stdout + ended.stderr
        for text in prints:
            if text not in output:
                raise RecordingError(f"`quorate {line}` lacks {text!r}:\n{output}")
        self.invocations.append(
            {
                "args": shlex.split(line),
                "env": env or {},
                "code": ended.returncode,
                "prints": list(prints),
                "stdout": ended.stdout,
            }
        )

    def write_json(self, name: str, value: object) -> None:
        (self.dir / name).write_text(json.dumps(value, indent=1) + "\n")

    def pack(self, archive: Path) -> None:
        """Everything but the programs and the logs of servers."""
        self.write_json("invocations.json", self.invocations)
        names = sorted({path.name for path in self.dir.iterdir()} - {"bin", "servers"})
        for name in names:
            for path in [self.dir / name, *(self.dir / name).rglob("*")]:
                if path.is_file() and path.name != "server.log":
                    refuse_private_paths(path)
                    leave_out_zeros(path)
        options = "--sparse --hole-detection=raw --numeric-owner --sort=name"
        tar = ["tar", "-c", *options.split(), "--exclude=server.log", *names]
        packed = subprocess.check_output(tar, cwd=self.dir)
        archive.write_bytes(gzip.compress(packed, mtime=0))
        print(f"{archive.name}: {archive.stat().st_size} bytes", file=sys.stderr)


def leave_out_zeros(path: Path) -> None:
    """Servers preallocate their logs. tar looks only at files that have a hole."""
    if path.stat().st_size > 1 << 20:
        subprocess.run(["fallocate", "--dig-holes", path], check=True)


def refuse_private_paths(path: Path) -> None:
    content = path.read_bytes()
    if content.startswith(b"\x1f\x8b"):
        content = gzip.decompress(content)
    for private in (Path.home(), CHECKOUT):
        if f"{private}/".encode() in content:
            raise RecordingError(f"{path} contains the path {private}")


@contextmanager
def open_site(program: Path, name: str, backends: Sequence[str]) -> Iterator[Site]:
    site = Site(name)
    with socket.socket(socket.AF_UNIX) as lock:
        # The lock of tests/live/compatibility/site.rs.
        lock.bind(f"\0{site.dir.name}")
        site.dir.mkdir(mode=0o700)
        try:
            site.program.parent.mkdir()
            shutil.copy(program, site.program)
            for backend in backends:
                site.copy_server(backend)
            yield site
        finally:
            down = [str(program), "lab", "down", "--all"]
            subprocess.run(down, env=site.env, capture_output=True, check=False)
            shutil.rmtree(site.dir)
