#!/usr/bin/env python3
"""Gives a real cluster a known load and known faults, and holds `quorate diagnose` and `quorate check` against them."""

import argparse
import base64
import contextlib
import gzip
import itertools
import json
import os
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

from clients import WRITERS
from clusters.zookeeper import LOGBACK

SECRET = b"do-not-show-this-value"
# These do not depend on how busy the machine of the test is.
CAUSES_OF_LOAD = {"write-load", "client-load", "memory-use", "restarts"}
OPTIONS = {"zookeeper": [f"--server-arg=-Dlogback.configurationFile={LOGBACK}"]}


class Lab:
    def __init__(self, program, system, version, home):
        self.program, self.system, self.version, self.home = program, system, version, Path(home)
        self.environment = os.environ | {"XDG_STATE_HOME": home, "XDG_CONFIG_HOME": home}
        self.config = Path(self.read("lab", "up", system, "--server-version", version, "--timeout=3m", *OPTIONS.get(system, []))["config"])

    def run(self, *arguments):
        return subprocess.run([self.program, *arguments], env=self.environment, capture_output=True, text=True, cwd=self.home)

    def read(self, *arguments):
        process = self.run(*arguments, "--output=json")
        assert process.stdout, f"{arguments}: {process.stderr}"
        return json.loads(process.stdout)

    def judge(self, command, *arguments):
        return self.read(command, f"--config={self.config}", "--timeout=20s", *arguments)["clusters"][0]

    def diagnose(self, *arguments):
        return self.judge("diagnose", "--window=3s", *arguments)

    def wait_for(self, what, condition):
        for _ in range(120):
            cluster = self.judge("check", "--only=quorum-margin")
            if condition(cluster):
                return cluster
            time.sleep(1)
        sys.exit(f"waited in vain for {what}: {cluster}")

    def find_member(self, role):
        cluster = self.wait_for("three voters", lambda cluster: cluster["quorum"]["serving"] == 3)
        return next(member for member in cluster["members"] if member["role"] == role)

    @contextlib.contextmanager
    def write_meanwhile(self, prefix, size):
        writer = WRITERS[self.system](self.find_member("leader")["endpoint"])
        stop = threading.Event()

        def write():
            for count in itertools.count():
                writer.write(f"{prefix}{count % 5}", SECRET.ljust(size, b"x"))
                if stop.wait(0.1):
                    return

        writer.write(f"{prefix}0", SECRET)
        thread = threading.Thread(target=write)
        thread.start()
        try:
            yield
        finally:
            stop.set()
            thread.join()


def list_failures(cluster, check):
    return [finding for finding in cluster["findings"] if (finding["check"], finding["status"]) == (check, "fail")]


def see_ordinary_load(lab):
    # Consul has no metrics for its first 20 s.
    lab.wait_for("metrics", lambda _: all(finding["status"] != "unknown" for finding in lab.judge("check", "--only=leader-churn")["findings"]))
    with lab.write_meanwhile("/shop/carts/", 100):
        activity = lab.diagnose("--deep")["diagnosis"]
    assert not CAUSES_OF_LOAD & set(activity["causes"]), activity["causes"]
    # Old versions of etcd time no read, and the JVMs of a lab publish no counters.
    lacking = {"etcd": {"timing"} if lab.version.startswith(("3.4.", "3.5.")) else set(), "zookeeper": {"collections"}, "consul": set()}
    assert {unread["topic"] for unread in activity["unread"]} == lacking[lab.system], activity["unread"]
    for view in "writes", "stored":
        assert any("shop/carts" in row["prefix"] for row in activity[view]["prefixes"]), activity[view]
    for member in activity["members"]:
        assert member["usage"]["seconds"] > 0 and member["process"]["memory_bytes"] < member["process"]["memory_limit_bytes"], member
        assert all(link["state"] in ("open", "refused") for link in member["links"]), member["links"]
        largest = {"etcd": "member/wal/*.", "zookeeper": "version-2/log.*", "consul": "raft/raft.db" if lab.version.startswith("1.1") else "raft/wal/*.wal"}[lab.system]
        assert any(largest in group["pattern"] for group in member["process"]["files"]), member["process"]["files"]
        assert lab.system != "zookeeper" or 0 < member["process"]["heap_bytes"] < member["process"]["heap_limit_bytes"], member["process"]
    assert not any("Unreasonable length" in group["example"] for group in activity["history"]["messages"]), "its own probe is shown"
    programs = [client["program"] or "" for member in activity["members"] for client in member["clients"]["addresses"]]
    assert any(program.startswith("python") for program in programs), programs
    assert len(activity["history"]["members"]) == 3 and activity["history"]["elections"], activity["history"]


def find_heavy_writer(lab):
    with lab.config.open("a") as config:
        config.write('\n[policy]\nwritten_per_second_warn = "10KiB"\n')
    with lab.write_meanwhile("/jobs/state/", 200_000):
        cluster = lab.diagnose("--save=kept.tar.gz")
    assert "jobs/state/" in list_failures(cluster, "write-load")[0]["summary"], cluster["findings"]
    replayed = lab.read("diagnose", "--from=kept.tar.gz", f"--config={lab.config}")["clusters"][0]
    assert replayed["diagnosis"]["causes"] == cluster["diagnosis"]["causes"]
    assert replayed["diagnosis"]["writes"]["total"] == cluster["diagnosis"]["writes"]["total"]

    archive = (lab.home / "kept.tar.gz").read_bytes()
    outputs = [lab.run("diagnose", "--from=kept.tar.gz", "-v", f"--output={name}").stdout for name in ("table", "html", "json")]
    for text in [gzip.decompress(archive), *map(str.encode, outputs)]:
        assert b"jobs/state/" in text and SECRET not in text and base64.b64encode(SECRET)[:24] not in text
    assert "<svg" in outputs[1] and (lab.home / "kept.tar.gz").stat().st_mode & 0o077 == 0
    assert lab.run("diagnose", f"--config={lab.config}", "--save=kept.tar.gz").returncode == 64
    (lab.home / "cut.tar.gz").write_bytes(archive[:-9])
    assert "damaged" in lab.run("diagnose", "--from=cut.tar.gz").stderr


def find_killed_member(lab):
    name = lab.find_member("follower")["name"]
    lab.run("lab", "kill", name)
    activity = lab.diagnose()["diagnosis"]
    assert len([member for member in activity["members"] if member["usage"]]) == 2, activity["unread"]
    lab.run("lab", "start", name)
    lab.find_member("leader")
    # ZooKeeper logs nothing when it is told to stop, so one or two ends may have been planned.
    if lab.system == "zookeeper":
        assert not list_failures(lab.diagnose(), "restarts")
        for _ in range(2):
            lab.run("lab", "kill", name)
            lab.run("lab", "start", name)
            lab.find_member("leader")
    assert [finding["member"] for finding in list_failures(lab.diagnose(), "restarts")] == [name]


def remember_elections(lab):
    """Of etcd."""
    for _ in range(5):
        process = lab.run("member", "lead", f"--config={lab.config}", lab.find_member("follower")["name"], "--yes")
        assert process.returncode == 0, process.stderr
    for _ in range(3):
        assert "quorate diagnose" in list_failures(lab.judge("check"), "leader-churn")[0]["remedy"]


def remember_election(lab):
    """Of ZooKeeper."""
    name = lab.find_member("leader")["name"]
    lab.run("lab", "kill", name)
    lab.wait_for("a new leader", lambda cluster: cluster["quorum"]["state"] == "at-risk")
    for _ in range(3):
        assert list_failures(lab.judge("check"), "leader-churn")


def play_back_log(lab):
    """Of Consul."""
    data_dir = lab.read("lab", "status")["labs"][0]["members"][0]["data_dir"]
    lab.run("lab", "kill", "n1")
    process = lab.run("inspect", data_dir, "--log", "--prefix=shop/", "--type=kvs", "-o", "json")
    entries = [json.loads(line) for line in process.stdout.splitlines()]
    assert process.returncode == 0 and entries[0]["changes"] == [{"operation": "set", "key": "shop/carts/0"}], process
    assert [entry["index"] for entry in entries] == sorted({entry["index"] for entry in entries})
    assert "register (service)/consul" in lab.run("inspect", data_dir, "--log").stdout


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--program", required=True)
    parser.add_argument("system", choices=WRITERS)
    parser.add_argument("version")
    args = parser.parse_args()
    last = {"etcd": remember_elections, "zookeeper": remember_election, "consul": play_back_log}[args.system]
    with tempfile.TemporaryDirectory() as home:
        lab = Lab(os.path.abspath(args.program), args.system, args.version, home)
        try:
            for scenario in see_ordinary_load, find_heavy_writer, find_killed_member, last:
                scenario(lab)
        finally:
            lab.run("lab", "down", "--all")


if __name__ == "__main__":
    main()
