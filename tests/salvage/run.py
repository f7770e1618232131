#!/usr/bin/env python3
"""Damages the files of real servers, and holds `quorate snapshot salvage` against what the servers had.

`replay` takes the recordings in recorded/, and needs no server. `live` makes new ones, and has real servers load a sample of the results.
`histories` tries undamaged directories of etcd whose past is misleading.
`old-tops` puts each page that a compaction of etcd has freed in the place of the top page, in the recordings.
"""

import argparse
import collections
import json
import os
import random
import subprocess
import sys
import tempfile
from pathlib import Path

import etcd
import hashicorp
import histories
import zookeeper
from clusters.process import find_server
from files import load_recording, save_recording, select, write_directory

RECORDED = Path(__file__).parent / "recorded"
FAILED = Path(__file__).parents[2] / "target" / "failed-recordings"
SYSTEMS = {"etcd": etcd, "zookeeper": zookeeper, "consul": hashicorp.consul, "vault": hashicorp.vault}


def fingerprint(paths):
    files = (file for path in paths for file in [path, *path.rglob("*")])
    return {file: (file.stat().st_mtime_ns, file.stat().st_size) for file in files}


class Trial:
    def __init__(self, options):
        self.options, self.tally = options, collections.Counter()

    def run_quorate(self, home, *arguments, version=None):
        variables = {"XDG_STATE_HOME": str(home), "XDG_CONFIG_HOME": str(home)}
        if self.options.system == "consul" and version:
            variables["PATH"] = f"{find_server(f'consul@{version}')}:{os.environ['PATH']}"
        return subprocess.run([self.options.program, *arguments], env=os.environ | variables, capture_output=True, text=True, timeout=300)

    def try_sound(self, files, facts, home):
        write_directory(home / "sound", select(files, "m1/"))
        for command in ["inspect", home / "sound"], ["snapshot", "salvage", home / "sound", home / "out"]:
            ran = self.run_quorate(home, *command, version=facts["version"])
            assert ran.returncode == 0, f"the undamaged files: {ran.stdout}{ran.stderr}"

    def try_case(self, case, home, loads):
        sources, out = case.write(home), home / "rescued"
        before = fingerprint(sources)
        ran = self.run_quorate(home, "snapshot", "salvage", *sources, out, "-o", "json", version=case.facts["version"])
        assert fingerprint(sources) == before, "the damaged files were changed"
        if ran.returncode in (2, 64):
            assert not list(home.glob("*rescued*")) and not getattr(case, "must_be_exact", False), ran.stderr
            assert "nothing can be rescued" in ran.stderr or case.source_is_file, ran.stderr
            return "nothing left"
        assert ran.returncode in (0, 1), ran.stderr
        report = json.loads(ran.stdout)
        assert report["complete"] == (ran.returncode == 0)
        is_exact = case.judge(report, out)
        if getattr(case, "different", 0):
            doubtful = len(report["loss"]["keys"]) + report["loss"]["more_keys"]
            self.tally["partial, at most ten doubtful keys for each that differs"] += doubtful <= 10 * case.different
            self.tally["partial"] += 1
        if getattr(case, "has_sound_log", False):
            self.tally["sound log"] += 1
            self.tally["sound log, exact"] += is_exact
        if loads:
            case.load(out, home)
            self.tally["loaded by a server"] += 1
        if not case.source_is_file and (inspected := self.run_quorate(home, "inspect", sources[0])).returncode == 0:
            case.judge_sound_verdict(" ".join(inspected.stdout.split()), home / "as-it-is", self.options.mode == "live")
        return "complete" if report["complete"] else "exact, with a stated doubt" if is_exact else "loss within the statement"

    def try_recording(self, name, files, facts, numbers):
        for number in numbers:
            with tempfile.TemporaryDirectory() as home:
                home = self.options.keep or Path(home)
                case = None
                try:
                    if number < 0:
                        self.try_sound(files, facts, home)
                        self.tally["undamaged"] += 1
                        continue
                    if self.options.mode == "old-tops":
                        case = etcd.OldTopCase(number, files, facts)
                    else:
                        case = SYSTEMS[self.options.system].Case(random.Random(f"{self.options.seed}/{name}/{number}"), files, facts)
                    result = self.try_case(case, home, self.options.mode == "live" and number % 10 == 0)
                except AssertionError as error:
                    print(f"{name}, case {number}: {case and case.done}\n  {str(error)[:600]}", file=sys.stderr)
                    result = "FAILED"
                self.tally[result] += 1
                if hasattr(case, "kind"):
                    self.tally[f"{case.kind}: {result}"] += 1


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("mode", choices=["replay", "live", "record", "histories", "old-tops"])
    parser.add_argument("system", choices=SYSTEMS)
    parser.add_argument("version", nargs="?", help="all that are recorded, unless it is given")
    parser.add_argument("--program", required=True)
    parser.add_argument("--life", action="append", help="only servers that have lived like this")
    parser.add_argument("--cases", type=int, default=10, help="for each recording")
    parser.add_argument("--only", type=int, help="the number of one case")
    parser.add_argument("--seed", default=os.environ.get("QUORATE_SEED", "1"))
    parser.add_argument("--recordings", type=Path, default=RECORDED, help="live uses those that it finds here, if it is given")
    parser.add_argument("--keep", type=Path, help="with --only: a new directory for the files of the case")
    options = parser.parse_args()
    trial, system = Trial(options), SYSTEMS[options.system]
    if options.mode == "histories":
        return histories.try_all(options.version, trial.run_quorate)
    for life in ["compacting"] if options.mode == "old-tops" else options.life or system.LIVES:
        paths = sorted(options.recordings.glob(f"{options.system}-{options.version or '*'}-{life}.tar.xz"))
        is_reused = options.mode in ("replay", "old-tops") or options.mode == "live" and options.recordings != RECORDED and paths
        recordings = {path.name.removesuffix(".tar.xz"): load_recording(path) for path in paths if is_reused}
        if not is_reused:
            with tempfile.TemporaryDirectory() as home:
                recordings[f"{options.system}-{options.version}-{life}"] = system.record(options.version, life, Path(home), options.seed)
        for name, (files, facts) in recordings.items():
            if options.mode == "record":
                save_recording(options.recordings / f"{name}.tar.xz", files, facts)
                continue
            failed = trial.tally["FAILED"]
            cases = len(etcd.list_compacted_pages(files)) if options.mode == "old-tops" else options.cases
            trial.try_recording(name, files, facts, range(-1, cases) if options.only is None else [options.only])
            if trial.tally["FAILED"] > failed and not is_reused:
                # The same seed gives other pages in the next recording.
                FAILED.mkdir(parents=True, exist_ok=True)
                save_recording(FAILED / f"{name}.tar.xz", files, facts)
                print(f"to repeat it: replay --recordings {FAILED} --life {life} --seed {options.seed} --only CASE", file=sys.stderr)
    print(dict(trial.tally))
    sys.exit(1 if trial.tally["FAILED"] or not trial.tally and options.mode != "record" else 0)


if __name__ == "__main__":
    main()
