#!/usr/bin/env python3
"""Brings about the causes of crates/checks/src/causes/SYSTEM.toml on real servers, and holds `quorate inspect` against them. Needs root."""

import argparse
import importlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import time

import grading
import harness
from clusters.namespaces import ROOT, build_sandbox_command, mount_root, shell

HERE = pathlib.Path(__file__).resolve().parent
# Every address of 10.77.0.0/24 is this machine, and nothing else can be reached.
MACHINE = "ip link set lo up && ip addr add 10.77.0.1/24 dev lo && hostname node"


def inspect_log(program, log):
    return grading.read_answer(subprocess.run([program, "inspect", log, "-o", "json"], capture_output=True, text=True))


def load_provocations(system):
    for file in sorted((HERE / system).glob("*.py")):
        importlib.import_module(f"{system}.{file.stem}")


def list_fitting(version):
    return [name for name, (_, versions, _) in harness.PROVOCATIONS.items() if re.match(versions, version)]


def read_end(log):
    return "\n".join(line[:400] for line in pathlib.Path(log).read_text(errors="replace").splitlines()[-25:])


def provoke(args, name):
    cause, _, function = harness.PROVOCATIONS[name]
    shell(MACHINE)
    mount_root(args.server)
    steps = function()
    log = next(steps)
    # A line of `serves` hides a fault between peers until the server logs it again.
    for _ in range(20):
        shown = shutil.copy(log, ROOT / "provoked.txt")
        provoked = inspect_log(args.program, shown)
        if grading.find_malfunction(provoked) or provoked["causes"]:
            break
        time.sleep(0.5)
    if args.keep:
        shutil.copy(shown, args.keep / f"{name}.log")
    problem = grading.judge_provoked(cause, provoked)
    assert not problem, f"{problem}:\n{read_end(shown)}"
    assert next(steps, None) is None
    shown = shutil.copy(log, ROOT / "cured.txt")
    if args.keep:
        shutil.copy(shown, args.keep / f"{name}.cured.log")
    cured = inspect_log(args.program, shown)
    problem = grading.judge_cured(cause, cured)
    assert not problem, f"{problem}:\n{read_end(shown)}"
    if args.keep:
        (args.keep / f"{name}.json").write_text(json.dumps({"provoked": provoked, "cured": cured}))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--program", type=os.path.abspath)
    parser.add_argument("--server", type=pathlib.Path, help="its directory, which is named after its version")
    parser.add_argument("--keep", type=pathlib.Path, help="a directory for the logs; a provocation that has passed there does not run again")
    parser.add_argument("--part", default="0/1", help="I/N: only every Nth provocation")
    parser.add_argument("--list", action="store_true", help="print the causes that have a provocation")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    parser.add_argument("system", choices=["etcd", "zookeeper", "consul", "vault"])
    parser.add_argument("names", nargs="*", help="of functions; default: all")
    args = parser.parse_args()
    load_provocations(args.system)
    if args.list:
        print(*sorted({cause for cause, _, _ in harness.PROVOCATIONS.values()}), sep="\n")
        return 0
    if args.inside:
        os.environ["SERVER_VERSION"] = args.server.name
        os.environ["SERVER_VERSIONS_DIR"] = str(args.server.parent)
        provoke(args, args.names[0])
        return 0
    part, parts = map(int, args.part.split("/"))
    names = args.names or list_fitting(args.server.name)[part::parts]
    if args.keep and names:
        args.keep.mkdir(parents=True, exist_ok=True)
        names = [name for name in names if not (args.keep / f"{name}.json").exists()]
        if not names:
            return print(f"{args.keep} has all these logs")
    options = ["--inside", f"--program={args.program}", f"--server={args.server}"] + [f"--keep={args.keep}"] * bool(args.keep)
    failed = []
    for name in names:
        code = subprocess.run(build_sandbox_command(__file__, *options, args.system, name)).returncode
        print("FAILED" if code else "right", name, flush=True)
        failed += [name] * bool(code)
    print(f"{len(names) - len(failed)} of {len(names)} right", *failed)
    return 1 if failed or not names else 0


if __name__ == "__main__":
    sys.dont_write_bytecode = True
    sys.exit(main())
