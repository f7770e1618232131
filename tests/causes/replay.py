#!/usr/bin/env python3
"""Judges the recorded logs of one system with `quorate inspect`. Needs neither root nor servers."""

import argparse
import collections
import json
import lzma
import os
import pathlib
import subprocess
import sys
import tempfile

import grading
import harness
from run import list_fitting, load_provocations

RECORDED = pathlib.Path(__file__).with_name("recorded")
# Each provocation that one of these versions has must be recorded.
VERSIONS = {"etcd": ["3.6.16"], "zookeeper": ["3.9.5"], "consul": ["1.14.11", "1.14.11-wal"], "vault": ["2.0.1"]}
JUDGES = {"provoked": grading.judge_provoked, "cured": grading.judge_cured}
ENDINGS = {"provoked": "log", "cured": "cured.log"}
# `inspect` tells so many containers apart in one log.
BATCH = 32


def list_required(system):
    return sorted({name for version in VERSIONS[system] for name in list_fitting(version)})


def read_recordings(system):
    path = RECORDED / f"{system}.json.xz"
    return json.loads(lzma.decompress(path.read_bytes())) if path.exists() else {}


def inspect_text(program, text):
    with tempfile.NamedTemporaryFile(suffix=".txt") as file:
        file.write(text.encode(errors="surrogateescape"))
        file.flush()
        return subprocess.run([program, "inspect", file.name, "-o", "json"], capture_output=True, text=True)


def inspect_together(program, logs):
    """In the format of `docker compose logs`, because each run compiles the patterns of all catalogues."""
    lines = [f"s{number} | {line}\n" for number, log in enumerate(logs) for line in log.split("\n") if line.strip()]
    process = inspect_text(program, "".join(lines))
    answer = grading.read_answer(process)
    causes = json.loads(process.stdout)["causes"] if answer["verdict"] else []
    return [answer | {"causes": [cause["id"] for cause in causes if cause["source"] == f"s{number}"]} for number in range(len(logs))]


def replay_logs(program, recordings):
    """Yields the name, the stage and the answer. Logs with the same recorded verdict share a run."""
    by_verdict = collections.defaultdict(list)
    for name, stages in recordings.items():
        for stage, recorded in stages.items():
            by_verdict[recorded["answer"]["verdict"]].append((name, stage, recorded))
    for cases in by_verdict.values():
        for start in range(0, len(cases), BATCH):
            batch = cases[start : start + BATCH]
            answers = inspect_together(program, [recorded["log"] for _, _, recorded in batch])
            for (name, stage, recorded), answer in zip(batch, answers):
                # The shared verdict may be that of another log.
                if answer != recorded["answer"] and not grading.find_malfunction(answer):
                    answer = grading.read_answer(inspect_text(program, recorded["log"]))
                yield name, stage, answer


def judge_recordings(program, names, recordings):
    yield from (f"{name}: not recorded; see tests/truth/README.md" for name in names if name not in recordings)
    for name, stage, answer in replay_logs(program, {name: recordings[name] for name in names if name in recordings}):
        if problem := JUDGES[stage](harness.PROVOCATIONS[name][0], answer):
            yield f"{name}, {stage}: {problem}"
        elif recordings[name][stage]["answer"]["verdict"] == "serving" and answer["verdict"] != "serving":
            yield f"{name}, {stage}: {answer}, but it was recorded as serving"


def record_logs(program, system, directory):
    """Returns the problems. It writes only if there is none."""
    names = list_required(system)
    kept = collections.defaultdict(dict)
    for name in names:
        if (directory / f"{name}.json").exists():
            for stage, answer in json.loads((directory / f"{name}.json").read_text()).items():
                log = (directory / f"{name}.{ENDINGS[stage]}").read_bytes().decode(errors="surrogateescape")
                kept[name][stage] = {"answer": answer, "log": scrub(log)}
    problems = [
        f"{name}, {stage}: the replay gives {answer}, and the live run {kept[name][stage]['answer']}"
        for name, stage, answer in replay_logs(program, kept)
        if answer != kept[name][stage]["answer"]
    ]
    if not problems:
        recordings = read_recordings(system) | kept
        text = json.dumps({name: recordings[name] for name in names if name in recordings})
        (RECORDED / f"{system}.json.xz").write_bytes(lzma.compress(text.encode()))
    return problems


def scrub(log):
    """ZooKeeper logs the kernel and the home directory of the machine."""
    return log.replace(os.uname().release, "KERNEL").replace(f"={pathlib.Path.home()}", "=HOME")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--program", type=os.path.abspath, required=True)
    parser.add_argument("--record", type=pathlib.Path, metavar="DIR", help="instead, add the logs that `run.py --keep DIR` has left to the recordings")
    parser.add_argument("system", choices=VERSIONS)
    args = parser.parse_args()
    load_provocations(args.system)
    if args.record:
        return "\n".join(record_logs(args.program, args.system, args.record)) or 0
    names = list_required(args.system)
    return "\n".join(judge_recordings(args.program, names, read_recordings(args.system))) or 0


if __name__ == "__main__":
    sys.exit(main())
