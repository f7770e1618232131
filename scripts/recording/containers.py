"""Unfinished runs with the plan versions 5 to 7, on etcd in Docker.

Their plans name the containers of a host that is deleted afterwards, so only the
journals are kept.
"""

import os
import subprocess
from pathlib import Path

from .runs import require_plan_version
from .site import CHECKOUT, RecordingError, Site, open_site, wait_until

HOSTS = CHECKOUT / "scripts/machines/containers"
MACHINE = CHECKOUT / "scripts/machines/machine"
COMPOSE = "docker compose --progress quiet -f /opt/share/pods/manifests/compose-etcd.yaml"
TARGET = "docker://store"

KILL_AT_STEP = """
quorate {line} --yes >/tmp/output 2>&1 &
until grep -qsE '"started","step":"[0-9]+-{step}"' "$XDG_STATE_HOME"/quorate/recover/*/journal.jsonl; do
    kill -0 $! || {{ cat /tmp/output >&2; exit 1; }}
    sleep 0.02
done
kill -KILL $!
wait
"""


def run_on_host(script: str, host: str = "docker1") -> bytes:
    command = [str(MACHINE), "run", host, "bash", "-ec", script]
    ended = subprocess.run(command, capture_output=True, check=False)
    if ended.returncode != 0:
        raise RecordingError(f"`{script}` failed:\n{ended.stderr.decode()}")
    return ended.stdout


def wait_for_check(words: str) -> None:
    line = f"quorate check {TARGET} --timeout 20s -o prometheus || true"
    wait_until(words, lambda: words.encode() in run_on_host(line))


def start_cluster() -> None:
    run_on_host(f"{COMPOSE} down --volumes --timeout 0; {COMPOSE} up --detach")
    wait_for_check('state="healthy"} 1')


def lose_members(*names: str) -> None:
    """Compose starts them again with empty volumes."""
    for name in names:
        run_on_host(f"docker rm --force store-{name}-1; docker volume rm store_{name}")
    run_on_host(f"{COMPOSE} up --detach {' '.join(names)}")


def record_run(site: Site, version: int, line: str, step: str) -> None:
    name = f"v{version}"
    state = f"export XDG_STATE_HOME=/var/tmp/{name}\n"
    run_on_host(state + KILL_AT_STEP.format(line=line, step=step))
    files = run_on_host(f"tar -cC /var/tmp {name}/quorate/recover")
    subprocess.run(["tar", "-x"], input=files, cwd=site.dir, check=True)
    require_plan_version(site.dir / name, version)
    variables = {"XDG_STATE_HOME": f"{{dir}}/{name}"}
    site.record("recover status -o json", 0, variables, ["unfinished"])
    # Its helpers would keep the volumes in use.
    run_on_host("docker ps --all --quiet | xargs docker rm --force")


def record_container_runs(program: Path, directory: Path) -> None:
    env = os.environ | {"QUORATE": str(program)}
    with open_site(program, "containers", []) as site:
        try:
            subprocess.run([HOSTS, "docker"], env=env, check=True)
            subprocess.run([HOSTS, "images", "etcd"], env=env, check=True)
            start_cluster()
            record_run(site, 5, f"restart {TARGET} --members etcd1", "restart-etcd1")
            start_cluster()
            lose_members("etcd1")
            record_run(site, 6, f"member replace {TARGET} etcd1", "start-etcd1")
            start_cluster()
            lose_members("etcd1", "etcd2")
            wait_for_check('state="lost"} 1')
            record_run(site, 7, f"recover run {TARGET}", "start-etcd3")
        finally:
            subprocess.run([MACHINE, "wipe", "docker1"], check=True)
        site.pack(directory / "containers.tar.gz")
