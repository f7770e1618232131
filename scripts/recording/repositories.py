"""A stopped cluster with its baseline, and two repositories with its history."""

import subprocess
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from .labs import CONFIG, start_lab, wait_for_quorum
from .site import SERVERS, RecordingError, Site, open_site, wait_until
from .writers import LEASE_TTL_S, WRITERS, Writer

# With the options that write to each.
PLACES = {"plain": "", "encrypted": "--encrypt-to recipient.txt"}

LAB_OPTIONS = {
    "etcd": "",
    # A standalone server begins no epoch when it starts, so its history can go on.
    "zookeeper": "--server-arg=admin.enableServer=false"
    f" --server-arg=maxSessionTimeout={LEASE_TTL_S * 1000}",
    "consul": "",
}


def mark_time() -> str:
    """A whole second that is 2 s away from every write."""
    second = int(time.time()) + 3
    time.sleep(second + 2 - time.time())
    return datetime.fromtimestamp(second, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


class History:
    """Writes in rounds, and notes the moment after each."""

    def __init__(self, site: Site, backend: str, writer: Writer) -> None:
        self.site, self.backend, self.writer = site, backend, writer
        self.moments: list[dict[str, Any]] = []
        self.rounds = 0

    def write_round(self) -> None:
        self.rounds += 1
        value = f"round{self.rounds}"
        for number in range(self.rounds, self.rounds + 10):
            self.writer.put(f"key{number}", value)
        self.writer.put(f"leased{self.rounds}", value, is_leased=True)
        self.writer.delete(f"key{self.rounds}")
        if self.rounds % 3 == 0:
            self.writer.delete(f"leased{self.rounds - 1}")

    def list_place(self, place: str) -> Any:
        return self.site.read_json(f"snapshot list {place}")

    def wait_until_shipped(self) -> None:
        def is_shipped(place: str) -> bool:
            spans = self.list_place(place)["spans"]
            return any(span["to"]["revision"] >= self.writer.position for span in spans)

        wait_until("the changes are shipped", lambda: all(map(is_shipped, PLACES)))

    def note_moment(self, is_caught_up: bool = False) -> None:
        self.moments.append(
            {
                "time": mark_time(),
                "revision": self.writer.position or None,
                "is_caught_up": is_caught_up,
                "keys": dict(self.writer.keys),
                "owners": dict(self.writer.owners),
            }
        )

    def ship_round(self) -> None:
        """Of Consul, the first snapshot of a new shipper has it."""
        self.write_round()
        if self.backend == "consul":
            with self.run_shippers("--every 1s"):
                pass
        else:
            self.wait_until_shipped()
        self.note_moment()

    @contextmanager
    def run_shippers(self, options: str = "", until: str = "saved ") -> Iterator[None]:
        with ExitStack() as stack:
            for place, keys in PLACES.items():
                line = f"snapshot follow {CONFIG} --to {place} {keys} {options}"
                stack.enter_context(run_shipper(self.site, line, place, until))
            yield

    def save(self) -> None:
        for place, keys in PLACES.items():
            self.site.run(f"snapshot save {CONFIG} --to {place}/ {keys} --timeout 30s")


@contextmanager
def run_shipper(site: Site, line: str, name: str, until: str) -> Iterator[None]:
    log = site.dir / f"bin/{name}.log"
    with log.open("w") as file:
        command = [str(site.program), *line.split()]
        process = subprocess.Popen(command, cwd=site.dir, env=site.env, stderr=file)
    try:
        wait_until(f"{log} has `{until}`", lambda: until in log.read_text())
        yield
    finally:
        process.terminate()
        process.wait()
    if process.returncode != 0:
        raise RecordingError(f"`quorate {line}` failed:\n{log.read_text()}")


def write_history(history: History) -> None:
    history.write_round()
    if history.backend == "consul":
        history.ship_round()
        history.ship_round()
        history.write_round()
        history.save()
        history.note_moment()
        history.ship_round()
        return
    with history.run_shippers():
        # A snapshot counts from a second after its start.
        mark_time()
        history.ship_round()
        history.ship_round()
        history.save()
        history.ship_round()
    history.write_round()
    history.note_moment(is_caught_up=True)
    with history.run_shippers(until="shipping the changes"):
        history.wait_until_shipped()
        history.ship_round()
    # The last snapshot is a shipper's, in the middle of its changes.
    with history.run_shippers("--every 1s"):
        pass
    with history.run_shippers(until="shipping the changes"):
        mark_time()
        history.ship_round()


def record_baselines(site: Site, backend: str) -> None:
    """The second one is of a lab with certificates, and is only compared."""
    site.run(f"baseline save {backend} baseline.toml {CONFIG} --timeout 30s")
    diff = f"{CONFIG} --timeout 30s -o json"
    site.record(f"baseline diff {backend} baseline.toml {diff}")
    other = f"--name other --dir other --nodes 1 --tls --server-version {SERVERS[backend]}"
    site.run(f"lab up {backend} {other} --timeout 3m {LAB_OPTIONS[backend]}")
    save = "baseline save other baseline-tls.toml --config other/quorate.toml"
    wait_until(save, lambda: site.run(f"{save} --timeout 30s", None).returncode == 0)
    site.run("lab down other")
    site.record(f"baseline diff {backend} baseline-tls.toml {diff}", None)


def record_repositories(program: Path, directory: Path, backend: str) -> None:
    with open_site(program, f"repository-{backend}", [backend]) as site:
        [address] = start_lab(site, backend, f"--nodes 1 {LAB_OPTIONS[backend]}")
        wait_for_quorum(site, "healthy")
        record_baselines(site, backend)
        keygen = "age-keygen -o key.txt && age-keygen -y key.txt >recipient.txt"
        subprocess.run(["sh", "-c", keygen], cwd=site.dir, capture_output=True, check=True)
        for place in PLACES:
            (site.dir / place).mkdir()
        history = History(site, backend, WRITERS[backend](address))
        write_history(history)
        site.run("lab kill n1 --signal TERM")
        for place in PLACES:
            histories = list(site.dir.glob(f"{place}/quorate-changes/*"))
            if len(histories) != (backend != "consul"):
                raise RecordingError(f"{place} has the histories {histories}")
            site.record(f"snapshot list {place} -o json")
            site.record(f"snapshot prune {place} --keep-last 1 -o json")
            site.record(f"snapshot verify {place} --identity key.txt -o json")
            site.record(f"snapshot rebuild {place} new --identity key.txt -o json")
            subprocess.run(["rm", "-r", "new", "new.json"], cwd=site.dir, check=True)
        site.write_json("moments.json", history.moments)
        site.write_json("expected.json", {"version": SERVERS[backend], "keys": []})
        site.pack(directory / f"repository-{backend}.tar.gz")
