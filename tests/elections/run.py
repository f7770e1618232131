#!/usr/bin/env python3
"""Makes a real cluster elect for known reasons, and holds `quorate inspect` of its logs against them. Live runs need root."""

import argparse
import json
import lzma
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import grading
from clusters.zookeeper import LOGBACK

RECORDED = Path(__file__).parent / "recorded"
# Each fault lasts longer than the system waits for a silent leader.
SECONDS = {"etcd": 5, "zookeeper": 9, "consul": 6}
SETTINGS = {"zookeeper": ["tickTime=1000", "initLimit=30", "syncLimit=4", f"-Dlogback.configurationFile={LOGBACK}"]}
# ZooKeeper has no handover, and Consul has none before 1.15. Consul sends and answers heartbeats apart from its disk.
FAULTS = {
    "etcd": ["handover", "stop", "pause", "link", "kill", "disk"],
    "zookeeper": ["stop", "pause", "link", "kill", "disk"],
    "consul": ["stop", "pause", "link", "kill"],
}


class Lab:
    def __init__(self, program, system, version, home):
        self.program, self.system, self.seconds = program, system, SECONDS[system]
        self.environment = os.environ | {"XDG_STATE_HOME": home, "XDG_CONFIG_HOME": home}
        options = ["--server-version", version, "--isolated", "--timeout=3m", "--output=json"]
        options += [f"--server-arg={setting}" for setting in SETTINGS.get(system, [])]
        self.config = f"--config={json.loads(self.run('lab', 'up', system, *options))['config']}"

    def run(self, *arguments, check=True):
        process = subprocess.run([self.program, *arguments], env=self.environment, capture_output=True, text=True)
        assert not check or process.returncode == 0, f"{arguments}: {process.stderr}"
        return process.stdout

    def list_members(self):
        return {member["name"]: member for member in json.loads(self.run("lab", "status", "-o", "json"))["labs"][0]["members"]}

    def wait_for_leader(self):
        for _ in range(120):
            report = json.loads(self.run("check", self.config, "--only=quorum-margin", "--timeout=10s", "-o", "json", check=False))
            cluster = report["clusters"][0]
            if cluster["quorum"]["state"] == "healthy":
                return next(member["name"] for member in cluster["members"] if member["role"] == "leader")
            time.sleep(1)
        sys.exit(f"the cluster does not become healthy: {report}")

    def interrupt(self, begin, end):
        self.run("lab", *begin)
        time.sleep(self.seconds)
        self.run("lab", *end)

    def stall_disks(self, names):
        delay = f"inject=fsync,fdatasync:delay_enter={self.seconds}000000"
        pids = [f"--attach={self.list_members()[name]['pid']}" for name in names]
        strace = subprocess.Popen(["strace", "-f", "-o/dev/null", "-e", "trace=fsync,fdatasync", "-e", delay, *pids], stderr=subprocess.PIPE)
        for _ in names:
            strace.stderr.readline()
        end = time.monotonic() + self.seconds + 1
        self.run("probe", "commit", self.config, "--yes", "--count=1", f"--timeout={self.seconds}s", check=False)
        time.sleep(max(0, end - time.monotonic()))
        strace.terminate()
        strace.wait()

    def cause_fault(self, fault, leader):
        """Returns the members that have the fault."""
        followers = [name for name in self.list_members() if name != leader]
        match fault:
            case "handover":
                self.run("member", "lead", self.config, followers[0], "--yes")
            case "stop" | "kill":
                self.interrupt(["kill", leader, "--signal", "TERM" if fault == "stop" else "KILL"], ["start", leader])
            case "pause":
                self.interrupt(["pause", leader], ["resume", leader])
            case "link":
                self.interrupt(["partition", leader], ["heal"])
            case "disk":
                # A leader of ZooKeeper pings apart from its disk, but it gives up when no follower acknowledges.
                stalled = followers if self.system == "zookeeper" else [leader]
                self.stall_disks(stalled)
                return stalled
        return [leader]


def hide_paths(log, home):
    for path, name in (home, "/lab"), (Path(__file__).absolute().parents[2], "/checkout"), (Path.home(), "/home"):
        log = log.replace(str(path), name)
    return log


def play_faults(program, system, version):
    with tempfile.TemporaryDirectory() as home:
        lab = Lab(program, system, version, home)
        try:
            faults = []
            for fault in FAULTS[system]:
                leader = lab.wait_for_leader()
                began = time.time()
                members = lab.cause_fault(fault, leader)
                lab.wait_for_leader()
                time.sleep(lab.seconds)
                faults.append({"fault": fault, "members": members, "began": began, "ended": time.time()})
            logs = {name: Path(member["log"]).read_text() for name, member in lab.list_members().items()}
            return {"faults": faults, "logs": {name: hide_paths(log, home) for name, log in logs.items()}}
        finally:
            lab.run("lab", "down", "--all")


def inspect_logs(program, logs):
    with tempfile.TemporaryDirectory() as folder:
        for name, log in logs.items():
            Path(folder, f"{name}.log").write_text(log)
        paths = sorted(Path(folder).iterdir())
        process = subprocess.run([program, "inspect", *paths, "-o", "json"], env={"TZ": "UTC"}, capture_output=True, text=True)
    assert process.stdout, process.stderr
    return json.loads(process.stdout)["history"]["elections"]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--program", required=True)
    parser.add_argument("mode", choices=["live", "record", "replay"])
    parser.add_argument("system", choices=FAULTS)
    parser.add_argument("version")
    args = parser.parse_args()
    # Some servers log their local time, without the zone.
    os.environ["TZ"] = "UTC"
    program = os.path.abspath(args.program)
    path = RECORDED / f"{args.system}-{args.version}.json.xz"
    played = json.loads(lzma.decompress(path.read_bytes())) if args.mode == "replay" else play_faults(program, args.system, args.version)
    if args.mode == "record":
        path.write_bytes(lzma.compress(json.dumps(played).encode()))
    problems = list(grading.judge_elections(played["faults"], inspect_logs(program, played["logs"])))
    for missing in played["logs"]:
        others = {name: log for name, log in played["logs"].items() if name != missing}
        problems += grading.judge_guesses(played["faults"], inspect_logs(program, others), missing)
    sys.exit("\n".join(problems) or None)


if __name__ == "__main__":
    main()
