"""A stopped lab, and recoveries that were killed at the start of a lost member."""

import json
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from clusters import consul, etcd, zookeeper

from .interface import record_client_variables
from .site import ALL_SERVERS, SERVERS, RecordingError, Site, open_site, wait_until

CONFIG = "--config lab/quorate.toml"
KEYS = [f"key{number}" for number in range(20)]
# Written while n1 is down: a recovery from n1 loses it, and a rollback has it.
LATE_KEY = "late"

LAB_OPTIONS = {
    # A rollback stops half way once a second member has a vote, and the last step
    # with an owner would come after that with three.
    "etcd": "--nodes 2",
    # The AdminServer takes a third of a start.
    "zookeeper": "--server-arg=admin.enableServer=false",
    # Later versions refuse data that is a week old: they need server_rejoin_age_max.
    "consul": "",
}

# A plan gives new data directories the user id of the recording. The kill comes after
# the last of these steps, so that another user can resume the run. This script takes
# the place of the program that the service commands of a lab call.
KILLING_PROGRAM = """#!/bin/sh
case "$*" in
"lab start "*" {member}") kill -KILL "$(cat bin/pid)"; exit 1 ;;
esac
exec {program} "$@"
"""


def start_lab(site: Site, backend: str, options: str = "") -> list[str]:
    """Returns the client addresses."""
    version = f"--server-version {ALL_SERVERS[backend]} --timeout 3m"
    lab = site.read_json(f"lab up {backend} --dir lab {version} {options}")
    return [member["endpoint"].split("//")[1] for member in lab["members"]]


def wait_for_quorum(site: Site, state: str) -> None:
    def has_state() -> bool:
        report = site.read_json(f"check {CONFIG}", None)
        return bool(report["clusters"][0]["quorum"]["state"] == state)

    wait_until(f"the quorum is {state}", has_state)


def put_key(backend: str, address: str, key: str) -> None:
    """Its value is its name."""

    def is_written() -> bool:
        try:
            if backend == "zookeeper":
                return create_znode(address, key)
            if backend == "etcd":
                etcd.Client.from_url(address, 5).put(key, key)
            else:
                client = consul.Client.from_url(address, 5)
                client.put(key, key.encode())
                # A follower answers before it has the write itself.
                client.read("GET", f"/v1/kv/{key}?stale")
        except OSError:
            return False
        return True

    wait_until(f"{address} takes a write", is_written)


def create_znode(address: str, name: str) -> bool:
    with zookeeper.Client.from_url(address, 5).open_session(10_000) as session:
        reply = session.call(zookeeper.CREATE, f"/{name}", zookeeper.encode_node(name))
        session.end()
    return reply.error in (0, zookeeper.NODE_EXISTS)


def record_lab(program: Path, directory: Path) -> None:
    """One etcd, and the invocations that need a running server."""
    with open_site(program, "lab", ["etcd"]) as site:
        [address] = start_lab(site, "etcd", "--nodes 1")
        for key in KEYS:
            put_key("etcd", address, key)
        site.run(f"config init etcd://{address} --name found --to init.toml")
        site.record("lab status -o json")
        site.record("member list found --config init.toml -o json", prints=[address])
        site.record(f"status {CONFIG} --timeout 60s -o json")
        site.record(f"snapshot save {CONFIG} --to saved.db -o json")
        for name in ["saved.db", "saved.db.json"]:
            (site.dir / name).unlink()
        site.record(f"recover plan {CONFIG}", 4)
        record_locks(site, f"etcd://{address}")
        record_client_variables(site, address)
        site.run("lab kill n1 --signal TERM")
        site.write_json("expected.json", {"version": SERVERS["etcd"], "keys": KEYS})
        site.pack(directory / "lab.tar.gz")


def record_locks(site: Site, target: str) -> None:
    hold = f"lock exec {target} job --ttl 60s"
    names = "FENCE_TOKEN FENCE_EPOCH LOCK_NAME LOCK_KEY LOCK_HOLDER LOCK_SESSION"
    listing = "sh -c 'env | grep -oE \"^(FENCE|LOCK)_[A-Z]+=\"'"
    site.record(f"{hold} -- {listing}", prints=[f"{name}=" for name in names.split()])
    site.record(f"{hold} -- sh -c 'exit 42'", 42)
    site.record(f"{hold} -- bin/quorate lock show {target} job -o json")
    site.record(f"{hold} -- bin/quorate lock release {target} job --force --yes", 123)
    site.record(f"{hold} -- bin/quorate {hold} --max-wait 0 -- true", 124)
    site.record(f"{hold} --no-such-flag -- true", 125)
    site.record(f"{hold} -- ./absent", 127)


def record_recovery(program: Path, directory: Path, backend: str) -> None:
    with open_site(program, backend, [backend]) as site:
        addresses = start_lab(site, backend, LAB_OPTIONS[backend])
        wait_for_quorum(site, "healthy")
        for key in KEYS:
            put_key(backend, addresses[0], key)
        # etcd is recovered from the newest disk, and its id tells new from old.
        late_keys = [] if backend == "etcd" else [LATE_KEY]
        for key in late_keys:
            site.run("lab kill n1 --signal TERM")
            put_key(backend, addresses[1], key)
        lost = ["n2", "n3"][: len(addresses) - 1]
        site.run(f"lab kill {' '.join(lost)}")
        site.run("lab start n1")
        planning = " ".join([CONFIG, *(f"--assume-dead={name}" for name in lost)])
        wait_until(
            "a recovery can be planned",
            lambda: site.run(f"recover plan {planning}", None).returncode == 0,
        )
        kill_recovery(site, planning)
        members = site.read_json("lab status")["labs"][0]["members"]
        running = [member["name"] for member in members if member["state"] == "running"]
        site.run(f"lab kill {' '.join(running)}")
        if any(site.dir.rglob("server_metadata.json")):
            raise RecordingError("this Consul has a rejoin age: see LAB_OPTIONS")
        refuse_steps_with_owner(site)
        site.record("recover status -o json", None)
        expected = {"keys": KEYS, "late_keys": late_keys, "running": running}
        if backend == "zookeeper":
            # Its plan takes the newest disk, also that of a member that is assumed dead.
            expected |= {"keys": KEYS + late_keys, "late_keys": []}
        site.write_json("expected.json", {"version": SERVERS[backend], **expected})
        archive = directory / f"recovery-{backend}.tar.gz"
        site.pack(archive)
        # The tests expect only what the release itself can do with these files.
        for verb in ["resume", "rollback"]:
            site.run("lab down --all")
            shutil.rmtree(site.dir / "state")
            subprocess.run(["tar", "-xzf", archive], cwd=site.dir, check=True)
            site.run(f"lab start {' '.join(running)}")
            wait_until("n1 answers", lambda: is_first_member_reachable(site))
            site.run(f"recover {verb} --yes {CONFIG}")


def is_first_member_reachable(site: Site) -> bool:
    members = site.read_json(f"check {CONFIG}", None)["clusters"][0]["members"]
    return any(member["name"] == "n1" and member["reachable"] for member in members)


def kill_recovery(
    site: Site, planning: str, verb: str = "run", member: str = "n2"
) -> None:
    released = site.program.with_name("released")
    site.program.rename(released)
    site.program.write_text(KILLING_PROGRAM.format(program=released, member=member))
    site.program.chmod(0o755)
    line = f"echo $$ > bin/pid && exec {released} recover {verb} --yes {planning}"
    ended = subprocess.run(
        ["sh", "-c", line], cwd=site.dir, env=site.env, capture_output=True, check=False
    )
    released.replace(site.program)
    if ended.returncode != -9:
        raise RecordingError(f"no kill at the start of {member}: {ended.stderr.decode()}")


def refuse_steps_with_owner(site: Site) -> None:
    [run] = site.read_json("recover status", None)["runs"]
    plan = site.dir / "state/quorate/recover" / run["run"] / "plan.json"
    done = {step["id"] for step in run["steps"] if step["state"] == "done"}
    for step in json.loads(plan.read_text())["steps"]:
        ahead = [step["undo"], None if step["id"] in done else step["action"]]
        if "uid" in list_keys(ahead):
            raise RecordingError(f"only root could replay step {step['id']}")


def list_keys(value: Any) -> Iterator[str]:
    if isinstance(value, dict):
        yield from value
        value = list(value.values())
    if isinstance(value, list):
        for item in value:
            yield from list_keys(item)
