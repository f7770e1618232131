"""The files about Vault, and a recovery of it (plan version 11) that was killed."""

import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from clusters.vault import Client
from clusters.waiting import repeat

from . import files
from .labs import (
    CONFIG,
    KEYS,
    LATE_KEY,
    kill_recovery,
    refuse_steps_with_owner,
    start_lab,
    wait_for_quorum,
)
from .runs import require_plan_version
from .site import ALL_SERVERS, RecordingError, Site, open_site, wait_until

VERSION = ALL_SERVERS["vault"]


def ask(site: Site, address: str, path: str, body: object = None) -> Any:
    """None unless it has succeeded."""
    return Client.from_url(address, 5, token=(site.dir / "lab/token").read_text()).ask(path, body)


def put_secret(site: Site, address: str, key: str) -> None:
    """Its value is its name."""
    wait_until(
        f"{address} takes a write",
        lambda: ask(site, address, f"secret/{key}", {"value": key}) is not None,
    )


def is_sealed(site: Site, address: str) -> bool | None:
    """None without an answer."""
    status = ask(site, address, "sys/seal-status")
    return None if status is None else bool(status["sealed"])


@contextmanager
def hold_key(site: Site, addresses: list[str]) -> Iterator[None]:
    """Unseals each server that waits for it."""
    key = {"key": (site.dir / "lab/unseal-key").read_text()}

    def unseal() -> None:
        for address in addresses:
            if is_sealed(site, address):
                ask(site, address, "sys/unseal", key)

    stop = repeat(unseal, 0.2)
    try:
        yield
    finally:
        stop()


def start_vault(site: Site) -> list[str]:
    addresses = start_lab(site, "vault")
    wait_for_quorum(site, "healthy")
    for key in KEYS:
        put_secret(site, addresses[0], key)
    return addresses


def start_sealed(site: Site, name: str, address: str) -> None:
    site.run(f"lab start {name}")
    wait_until(f"{name} is sealed", lambda: is_sealed(site, address) is True)


def record_recovery(program: Path, directory: Path) -> None:
    with open_site(program, "vault", ["vault"]) as site:
        addresses = start_vault(site)

        def read_index(address: str) -> int:
            return int(ask(site, address, "sys/leader")["raft_applied_index"])

        index = max(map(read_index, addresses))
        wait_until("n1 has the keys", lambda: read_index(addresses[0]) >= index)
        site.run("lab kill n1 --signal TERM")
        put_secret(site, addresses[1], LATE_KEY)
        site.run("lab kill n2 n3")
        start_sealed(site, "n1", addresses[0])
        with hold_key(site, addresses):
            kill_recovery(site, f"{CONFIG} --assume-dead=n2,n3")
        site.run("lab kill n1")
        require_plan_version(site.dir / "state", 11)
        refuse_steps_with_owner(site)
        site.record("recover status -o json", None, prints=["unfinished"])
        expected = {"keys": KEYS, "late_keys": [LATE_KEY], "running": ["n1"]}
        site.write_json("expected.json", {"version": VERSION, **expected})
        archive = directory / "recovery-vault.tar.gz"
        site.pack(archive)
        # The tests expect only what the release itself can do with these files.
        for verb in ["resume", "rollback"]:
            site.run("lab down --all")
            shutil.rmtree(site.dir / "state")
            subprocess.run(["tar", "-xzf", archive], cwd=site.dir, check=True)
            start_sealed(site, "n1", addresses[0])
            with hold_key(site, addresses):
                wait_until("n1 is active", lambda: is_active(site, addresses[0]))
                site.run(f"recover {verb} --yes {CONFIG}")


def is_active(site: Site, address: str) -> bool:
    return ask(site, address, "sys/health") is not None


def record_lab(program: Path, directory: Path) -> None:
    """One server, its baseline, and the invocations that need it running."""
    with open_site(program, "lab-vault", ["vault"]) as site:
        [address] = start_lab(site, "vault", "--nodes 1")
        for key in KEYS:
            put_secret(site, address, key)
        site.run(f"baseline save vault baseline.toml {CONFIG} --timeout 30s")
        site.record(f"baseline diff vault baseline.toml {CONFIG} --timeout 30s -o json")
        site.record(f"status {CONFIG} --timeout 60s -o json")
        token = (site.dir / "lab/token").read_text()
        members = "member list --backend vault -o json"
        for prefix in ["VAULT", "BAO"]:
            env = {f"{prefix}_ADDR": f"http://{address}"}
            # Only a token shows the members.
            if site.run(members, None, env).returncode == 0:
                raise RecordingError(f"`{members}` needs no token")
            site.record(members, 0, env | {f"{prefix}_TOKEN": token}, ['"n1"'])
        site.run("lab kill n1 --signal TERM")
        site.write_json("expected.json", {"version": VERSION, "keys": KEYS})
        site.pack(directory / "lab-vault.tar.gz")


def record_files(program: Path, directory: Path) -> None:
    with open_site(program, "files-vault", ["vault"]) as site:
        for name in ["config", "facts", "backups/vault"]:
            (site.dir / name).mkdir(parents=True)
        (site.dir / "config/empty.toml").write_text("")
        (site.dir / "config/full.toml").write_text(files.FULL_CONFIG)
        files.write_limits(site)
        drill = f"drill run stuck-quorum --backend vault --server-version {VERSION}"
        site.run(f"{drill} --evidence drills")
        observe_failing_cluster(site)
        files.record_stored_files(site, ["vault"])
        files.record_reports(site)
        check = "check --facts facts/vault"
        site.record(f"{check}-healthy.json --only quorum-lost,seal", 0)
        site.record(f"{check}-one-sealed.json --only seal --fail-on warning", None)
        site.record(f"{check}-one-sealed.json --before-restart n1", 4)
        site.record(f"{check}-lost.json --only quorum-lost", 2)
        record_variables(site)
        shutil.rmtree(site.dir / "state", ignore_errors=True)
        site.pack(directory / "files-vault.tar.gz")


def observe_failing_cluster(site: Site) -> None:
    addresses = start_vault(site)
    site.run(f"config init {CONFIG} --name vault --to config/init-vault.toml")
    shutil.copy(site.dir / "lab/quorate.toml", site.dir / "config/lab-vault.toml")
    site.run(f"baseline save vault baseline.toml {CONFIG} --timeout 30s")
    files.declare_backups_and_zones(site, "vault")
    config = site.dir / "lab/quorate.toml"
    baseline = f'\nbaseline = "{site.dir}/baseline.toml"\nendpoints = '
    config.write_text(config.read_text().replace("\nendpoints = ", baseline))
    site.run(f"snapshot save {CONFIG} --to backups/vault/")
    files.save_facts(site, "vault-healthy")
    site.run("lab kill n3")
    start_sealed(site, "n3", addresses[2])
    put_secret(site, addresses[0], "one-sealed")
    files.save_facts(site, "vault-one-sealed")
    site.run("lab kill n2 n3")
    wait_for_quorum(site, "lost")
    files.save_facts(site, "vault-lost")
    site.run("lab down --all")


def record_variables(site: Site) -> None:
    """Each is refused before a connection. `record_lab` has those that need a server."""
    status = "status vault+https://127.0.0.1:18359"
    for prefix in ["VAULT", "BAO"]:
        for names in [["CACERT"], ["CAPATH"], ["CLIENT_CERT", "CLIENT_KEY"]]:
            env = {f"{prefix}_{name}": "absent.file" for name in names}
            site.record(status, 64, env, ["absent.file"])
        address = {f"{prefix}_ADDR": "http://127.0.0.1:wrong"}
        site.record("status --backend vault", 64, address, ["wrong"])
    site.record("lab up vault", None, {"QUORATE_VAULT": "{dir}/absent"}, ["absent"])
