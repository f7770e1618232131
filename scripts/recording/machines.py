"""Unfinished runs with the plan versions 8 (sudo) and 9 (a rollback keeps the gate).

As in containers.py, their hosts are deleted afterwards, so only the journals are kept.
"""

import os
import shlex
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from .containers import HOSTS, KILL_AT_STEP, MACHINE, run_on_host
from .runs import require_plan_version
from .site import Site, open_site, wait_until

SERVERS = {f"server{number}": f"10.78.0.4{number}" for number in (1, 2, 3)}
PODS = "k8s://shop/etcd"
KUBECTL = "kubectl -n shop"


@contextmanager
def open_hosts(program: Path, setups: list[str], names: list[str]) -> Iterator[None]:
    env = os.environ | {"QUORATE": str(program)}
    try:
        for setup in setups:
            subprocess.run([HOSTS, *setup.split()], env=env, check=True)
        yield
    finally:
        for name in names:
            subprocess.run([MACHINE, "wipe", name], check=True)


def keep_run(site: Site, host: str, version: int) -> None:
    """From the state directory /var/tmp/vVERSION."""
    name = f"v{version}"
    files = run_on_host(f"tar -cC /var/tmp {name}/quorate/recover", host)
    untar = ["tar", "-x", "--no-same-owner"]
    subprocess.run(untar, input=files, cwd=site.dir, check=True)
    require_plan_version(site.dir / name, version)
    variables = {"XDG_STATE_HOME": f"{{dir}}/{name}"}
    site.record("recover status -o json", 0, variables, ["unfinished"])


def run_as_operator(script: str) -> bytes:
    return run_on_host(f"runuser --login ops --command {shlex.quote(script)}", "desk")


def record_sudo_run(program: Path, directory: Path) -> None:
    """A recovery of etcd under systemd, on machines without a root login."""
    setups = ["desk", "images etcd", "servers"]
    with (
        open_site(program, "sudo", []) as site,
        open_hosts(program, setups, ["desk", *SERVERS]),
    ):
        empty = "install -d -o daemon -g daemon -m 700 /srv/data /srv/data/etcd"
        for name in SERVERS:
            run_on_host(f"{empty}; systemctl start etcd", name)
        addresses = " ".join(SERVERS.values())
        run_as_operator(f"ssh-keyscan -t ed25519 {addresses} >.ssh/known_hosts")
        target = "etcd://" + ",".join(f"{host}:2379" for host in SERVERS.values())

        def wait_for_state(state: str) -> None:
            line = f"quorate check {target} --timeout 20s -o prometheus || true"
            words = f'state="{state}"}} 1'.encode()
            wait_until(f"the quorum is {state}", lambda: words in run_as_operator(line))

        wait_for_state("healthy")
        run_as_operator(f"quorate config init {target} --name site --ssh ops --sudo")
        for name in ["server1", "server2"]:
            run_on_host(f"systemctl stop etcd; rm -r /srv/data; {empty}", name)
        wait_for_state("lost")
        kill = KILL_AT_STEP.format(line="recover run site", step="start-server2")
        run_as_operator(f"export XDG_STATE_HOME=/var/tmp/v8\n{kill}")
        keep_run(site, "desk", 8)
        site.pack(directory / "sudo.tar.gz")


def wait_for_pods(words: str, output: str = "prometheus") -> None:
    line = f"quorate check {PODS} --timeout 20s -o {output} || true"
    wait_until(words, lambda: words.encode() in run_on_host(line, "laptop"))


def lose_two_pods() -> None:
    # New claims count as new 10 s after the earlier ones.
    time.sleep(10)
    run_on_host("/opt/share/pods/lose shop etcd-0 etcd-1", "node1")


def record_pod_run(program: Path, directory: Path) -> None:
    """The second recovery of a StatefulSet whose liveness probe needs a quorum.

    After the first one, two empty members form a cluster with another id.
    """
    with (
        open_site(program, "pods", []) as site,
        open_hosts(program, ["kubernetes", "images etcd"], ["laptop", "node1"]),
    ):
        probe = (
            "s|path: /livez|path: /readyz|; s|failureThreshold: 5|failureThreshold: 60|"
        )
        manifest = f"sed '{probe}' /opt/share/pods/manifests/etcd.yaml"
        run_on_host("kubectl create namespace shop", "laptop")
        run_on_host(f"{manifest} | {KUBECTL} apply -f -", "laptop")
        run_on_host(f"{KUBECTL} rollout status statefulset/etcd --timeout=5m", "laptop")
        wait_for_pods('state="healthy"} 1')
        recovery = f"recover run {PODS} --assume-dead=etcd-0,etcd-1"
        lose_two_pods()
        wait_until("both have run", have_pods_started)
        run_on_host(f"quorate {recovery} --yes", "laptop")
        wait_for_pods('state="healthy"} 1')
        lose_two_pods()
        wait_until("both have run", have_pods_started)
        wait_for_pods("Recover now", "json")
        kill = KILL_AT_STEP.format(line=recovery, step="restore-etcd-2")
        run_on_host(f"export XDG_STATE_HOME=/var/tmp/v9\n{kill}", "laptop")
        keep_run(site, "laptop", 9)
        site.pack(directory / "pods.tar.gz")


def have_pods_started() -> bool:
    pods = run_on_host(f"{KUBECTL} get pods --no-headers", "laptop").decode()
    return pods.count("Running") + pods.count("CrashLoopBackOff") == 3
