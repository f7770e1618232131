"""Unfinished runs with the plan versions 3 and 4. Those of labs.py have version 2."""

import json
import shutil
import subprocess
from base64 import b64decode
from pathlib import Path

from clusters.etcd import encode

from .labs import (
    CONFIG,
    KEYS,
    is_first_member_reachable,
    kill_recovery,
    put_key,
    refuse_steps_with_owner,
    start_lab,
    wait_for_quorum,
)
from .site import SERVERS, RecordingError, Site, open_site, wait_until
from .writers import EtcdWriter


def start_etcd(site: Site, nodes: int) -> list[str]:
    addresses = start_lab(site, "etcd", f"--nodes {nodes}")
    wait_for_quorum(site, "healthy")
    for key in KEYS:
        put_key("etcd", addresses[0], key)
    return addresses


def require_plan_version(state: Path, version: int) -> None:
    """`version` has added what the run uses. A later release writes a higher one."""
    [plan] = state.glob("quorate/recover/*/plan.json")
    schema = json.loads(plan.read_text())["schema"]
    if int(schema.removeprefix("quorate.plan/v")) < version:
        raise RecordingError(f"{plan} has the schema {schema}, not version {version}")


def pack_killed_run(
    site: Site, archive: Path, version: int, backend: str = "etcd"
) -> None:
    """Also shows that the release itself can resume the run from the archive."""
    members = site.read_json("lab status")["labs"][0]["members"]
    running = [member["name"] for member in members if member["state"] == "running"]
    site.run(f"lab kill {' '.join(running)}")
    require_plan_version(site.dir / "state", version)
    refuse_steps_with_owner(site)
    site.record("recover status -o json", None)
    expected = {"version": SERVERS[backend], "keys": KEYS, "running": running}
    site.write_json("expected.json", expected)
    site.pack(archive)
    site.run("lab down --all")
    shutil.rmtree(site.dir / "state")
    subprocess.run(["tar", "-xzf", archive], cwd=site.dir, check=True)
    site.run(f"lab start {' '.join(running)}")
    wait_until("n1 answers", lambda: is_first_member_reachable(site))
    site.run(f"recover resume --yes {CONFIG}")


def record_restart(program: Path, directory: Path) -> None:
    """Killed by its own command, while n3 is stopped. Its mark stays in the cluster."""
    with open_site(program, "restart", ["etcd"]) as site:
        addresses = start_etcd(site, 3)
        pid = site.dir / "bin/pid"
        command = f"[ ! -e {pid} ] || kill -KILL $(cat {pid})"
        line = f'echo $$ > {pid} && exec "$0" restart --yes {CONFIG} --members n3 --command "$1"'
        ended = subprocess.run(
            ["sh", "-c", line, site.program, command],
            cwd=site.dir,
            env=site.env,
            capture_output=True,
            check=False,
        )
        pid.unlink()
        if ended.returncode != -9:
            raise RecordingError(f"no kill in the restart: {ended.stderr.decode()}")
        found = EtcdWriter(addresses[0]).call("kv/range", {"key": encode("quorate.upkeep")})
        (site.dir / "mark.json").write_bytes(b64decode(found["kvs"][0]["value"]))
        pack_killed_run(site, directory / "recovery-restart.tar.gz", 3)


def record_packed_recovery(program: Path, directory: Path) -> None:
    """All disks are lost, and the backup is compressed."""
    with open_site(program, "packed", ["etcd"]) as site:
        start_etcd(site, 2)
        site.run(f"snapshot save {CONFIG} --to backup.db")
        subprocess.run(["gzip", "--no-name", "backup.db"], cwd=site.dir, check=True)
        (site.dir / "backup.db.json").unlink()
        site.run("lab kill n1 n2")
        for name in ["n1", "n2"]:
            shutil.rmtree(site.dir / "lab" / name / "data")
        kill_recovery(site, f"{CONFIG} --snapshot backup.db.gz")
        pack_killed_run(site, directory / "recovery-packed.tar.gz", 4)
