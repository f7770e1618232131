#!/usr/bin/env python3
"""Judges the recorded rounds of one system with `quorate check --facts`. Needs neither root nor servers."""

import argparse
import collections
import json
import lzma
import os
import pathlib
import re
import subprocess
import sys
import tempfile

import catalogue
import expected
import grading
from grading import STANDPOINTS
from run import name_kept_file
from systems import GOSSIP_KEY, SECRET, SYSTEMS

RECORDED = pathlib.Path(__file__).with_name("recorded")


def read_recordings(system, layout):
    path = RECORDED / f"{system}.{layout}.json.xz"
    return json.loads(lzma.decompress(path.read_bytes())) if path.exists() else {}


def check_facts(program, facts):
    """Returns one answer for each of the facts, from one run. They share its exit code."""
    with tempfile.TemporaryDirectory() as home:
        pathlib.Path(home, "facts.json").write_text(json.dumps(facts))
        argv = [program, "check", "--facts=facts.json", "--output=json"]
        env = {"PATH": os.environ["PATH"], "HOME": home}
        answer = grading.read_answer(subprocess.run(argv, env=env, cwd=home, capture_output=True, text=True))
    clusters = (answer["report"] or {}).get("clusters", [])
    if len(clusters) != len(facts):
        return [answer | {"report": None}] * len(facts)
    return [answer | {"report": {"clusters": [cluster]}} for cluster in clusters]


def replay_rounds(program, rounds):
    """Returns the rounds with the answers of this program. Cases with the same recorded exit code share a run."""
    replayed = {name: played | {"checks": {}, "fixes": [], "logs": []} for name, played in rounds.items()}
    by_code = collections.defaultdict(dict)
    for name, played in rounds.items():
        for standpoint, check in played["checks"].items():
            by_code[check["code"]][name, standpoint] = check["facts"]
    for cases in by_code.values():
        answers = check_facts(program, list(cases.values()))
        # The shared exit code no longer fits each verdict.
        if any(answer["report"] and grading.find_malfunction(answer) for answer in answers):
            answers = [check_facts(program, [facts])[0] for facts in cases.values()]
        for (name, standpoint), answer in zip(cases, answers):
            replayed[name]["checks"][standpoint] = answer
    return replayed


def list_statements(answer):
    """Without the commands in fixes: only a live check adds the cluster and the config file to them."""
    if not answer["report"]:
        return {answer["stderr"]}
    # serde_json may change the last digit of a number that it reads.
    (cluster,) = json.loads(json.dumps(answer["report"]["clusters"]), parse_float=lambda text: float(f"{float(text):.12g}"))
    findings = [finding | {"remedy": re.sub(r"`quorate [^`]*`", "", finding.get("remedy") or "")} for finding in cluster["findings"]]
    return {json.dumps(part) for part in (answer["code"], cluster["verdict"], cluster["quorum"], *findings)}


def record_layout(program, system, layout, directory):
    """Takes the kept rounds that pass, and whose replay agrees with the live run. Yields the problems of the others."""
    faults = catalogue.list_faults(system)
    files = {name: name_kept_file(directory, system, layout, name) for name in catalogue.list_rounds(system, layout)}
    kept = {name: json.loads(file.read_text()) for name, file in files.items() if file.exists()}
    if not kept:
        return
    recordings = {name: played for name, played in read_recordings(system, layout).items() if name in files}
    for name, replayed in replay_rounds(program, kept).items():
        played = kept[name]
        problems = grading.judge_round(played, faults[name], expected.RULES)
        checks = {}
        for standpoint, live in played["checks"].items():
            if differences := list_statements(live) ^ list_statements(replayed["checks"][standpoint]):
                problems.append(f"{system} {layout} {name} {standpoint}: the live run and its replay differ in {sorted(differences)}")
            grade, _ = grading.grade_check(name, faults[name], standpoint, played["truth"], live)
            checks[standpoint] = {"code": live["code"], "grade": grade, "facts": live["facts"]}
        text = json.dumps(checks)
        private = (SECRET, GOSSIP_KEY, "PRIVATE KEY-", program, f'"{pathlib.Path.home()}/')
        problems += [f"{system} {layout} {name}: the facts contain {word}" for word in private if word in text]
        yield from problems
        if not problems:
            recordings[name] = {key: value for key, value in played.items() if key not in ("fixes", "logs")} | {"checks": checks}
    text = json.dumps(dict(sorted(recordings.items())), separators=(",", ":"))
    (RECORDED / f"{system}.{layout}.json.xz").write_bytes(lzma.compress(text.encode()))


def judge_recordings(program, system, layout, recordings, grades):
    """Yields the problems, and counts in `grades`."""
    faults = catalogue.list_faults(system)
    names = catalogue.list_rounds(system, layout)
    yield from (f"{system} {layout} {name}: not recorded; see tests/truth/README.md" for name in names if name not in recordings)
    for name, played in replay_rounds(program, {name: recordings[name] for name in names if name in recordings}).items():
        yield from grading.judge_round(played, faults[name], expected.RULES)
        for standpoint in STANDPOINTS:
            grade, why = grading.grade_check(name, faults[name], standpoint, played["truth"], played["checks"][standpoint])
            grades[grade] += 1
            # A rule also covers chance, such as the member that a balancer picks. A recording has no chance.
            recorded = recordings[name]["checks"][standpoint]["grade"]
            if grading.is_worse(grade, recorded):
                yield f"{system} {layout} {name} {standpoint}: {grade}, but it was recorded as {recorded}: {why}"


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--program", type=os.path.abspath, required=True)
    parser.add_argument("--record", metavar="DIR", help="instead, add the rounds that `run.py --keep DIR` has left to the recordings")
    parser.add_argument("system", choices=SYSTEMS)
    args = parser.parse_args()
    problems = []
    grades = collections.Counter()
    for layout in SYSTEMS[args.system].layouts:
        if args.record:
            problems += record_layout(args.program, args.system, layout, args.record)
        else:
            problems += judge_recordings(args.program, args.system, layout, read_recordings(args.system, layout), grades)
    if grades:
        print(f"{args.system}:", dict(grades))
    return "\n".join(problems) or 0


if __name__ == "__main__":
    sys.exit(main())
