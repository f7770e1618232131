"""Killed recoveries after the loss of every server, or of one more during the run."""

import shutil
from pathlib import Path

from .labs import (
    CONFIG,
    KEYS,
    LAB_OPTIONS,
    kill_recovery,
    put_key,
    start_lab,
    wait_for_quorum,
)
from .runs import pack_killed_run, start_etcd
from .site import RecordingError, Site, open_site

# Consul's plan sends the files to each server. ZooKeeper's writes a new member list.
REBUILD_VERSIONS = {"consul": 12, "zookeeper": 13}


def lose_disks(site: Site, names: list[str]) -> None:
    site.run(f"lab kill {' '.join(names)}")
    for name in names:
        shutil.rmtree(site.dir / "lab" / name / "data")


def record_rebuild(program: Path, directory: Path, backend: str) -> None:
    """No server runs, and only n1 has data."""
    with open_site(program, f"rebuilt-{backend}", [backend]) as site:
        addresses = start_lab(site, backend, LAB_OPTIONS[backend])
        wait_for_quorum(site, "healthy")
        for key in KEYS:
            put_key(backend, addresses[0], key)
        lose_disks(site, ["n2", "n3"])
        site.run("lab kill n1 --signal TERM")
        kill_recovery(site, CONFIG)
        archive = directory / f"recovery-rebuilt-{backend}.tar.gz"
        pack_killed_run(site, archive, REBUILD_VERSIONS[backend], backend)


def record_lost_member(program: Path, directory: Path) -> None:
    """Killed at the start of n2, resumed without n2, and killed at the start of n3."""
    with open_site(program, "lost-member", ["etcd"]) as site:
        start_etcd(site, 3)
        lose_disks(site, ["n2", "n3"])
        wait_for_quorum(site, "lost")
        kill_recovery(site, CONFIG)
        kill_recovery(site, f"{CONFIG} --assume-dead=n2", "resume", "n3")
        [journal] = site.dir.glob("state/quorate/recover/*/journal.jsonl")
        if '"assumed-dead"' not in journal.read_text():
            raise RecordingError(f"{journal} has no line `assumed-dead`")
        pack_killed_run(site, directory / "recovery-lost-member.tar.gz", 2)
