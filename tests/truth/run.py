#!/usr/bin/env python3
"""Holds `quorate check` against the truth: one system in one layout, with each fault, from each standpoint. Needs root."""

import argparse
import collections
import concurrent.futures
import json
import os
import pathlib
import random
import re
import shlex
import subprocess
import sys
import tempfile
import time
import uuid

import catalogue
import expected
import grading
from certificates import make_certificates
from grading import STANDPOINTS
from systems import SYSTEMS
from clusters.namespaces import ROOT, build_sandbox_command, mount_root, shell
from clusters.waiting import wait
from world import LAYOUTS, SERVER_NAME, forward, make_machines

TRUTH = {3: "healthy", 2: "at-risk", 1: "lost", 0: "lost"}


def print_log(machine):
    """The last lines, without those that differ only in their numbers."""
    lines = [line[:400] for line in machine.read_run().splitlines() if not line.startswith("\t")]
    lines = list({re.sub(r"\d+", "", line): line for line in lines}.values())
    print(*(f"    | {line}" for line in lines[-12:]), sep="\n", flush=True)


class Trial:
    def __init__(self, args):
        self.program = args.program
        self.layout = args.layout
        self.faults = catalogue.list_faults(args.system)
        self.machines = make_machines(args.layout)
        make_certificates()
        self.system = SYSTEMS[args.system](self.machines, args.layout)
        self.acknowledged = []
        self.alone = []
        self.keep = args.keep
        self.grades = collections.Counter()
        self.problems = []
        port = self.system.port
        if args.layout == "balancer":
            self.addresses = dict.fromkeys(self.machines, forward(self.machines, port))
        elif args.layout in ("loopback", "published"):
            self.addresses = {machine: forward([machine], port) for machine in self.machines}
        else:
            self.addresses = {machine: f"{machine.front}:{port}" for machine in self.machines}
        self.heal()
        self.system.after_first_start()

    def write(self, machine):
        key = uuid.uuid4().hex
        if machine not in self.alone and self.system.succeeds(self.system.write, machine, key):
            self.acknowledged.append(key)
        return key in self.acknowledged

    def settle(self, victims=(), unsettled=()):
        """Waits until the oracle agrees with what was done, and returns the truth."""
        running = [machine for machine in self.machines if machine not in victims]
        for machine in self.machines if len(running) < 2 else victims:
            wait(f"no write through {machine.home}", lambda: not self.write(machine))
        if len(running) < 2:
            return TRUTH[len(running)]
        for machine in running:
            wait(f"a write through {machine.home}", lambda: self.write(machine))
        self.system.wait_until_settled([machine for machine in running if machine not in unsettled], unsettled)
        return TRUTH[len(running)]

    def heal(self):
        for machine in self.machines:
            self.system.configure(machine, {})
            machine.start()
        assert self.settle() == "healthy"
        for key in self.acknowledged:
            wait(f"{key} is not lost", lambda: self.system.succeeds(self.system.has, self.machines[0], key))

    def write_config(self, own):
        """What `config init` would have written there while the cluster served, without ssh."""
        system = self.system

        def url(machine):
            return system.url(f"{'127.0.0.1' if machine is own else machine.front}:{system.port}")

        lines = ["[clusters.c]", f'backend = "{system.backend}"', f"endpoints = {json.dumps([url(m) for m in self.machines])}"]
        lines += [f'tls = {{ ca = "{ROOT}/ca.pem", server_name = "{SERVER_NAME}" }}'] * system.has_tls
        lines += [system.login_setting] if system.has_login else []
        for machine in self.machines:
            lines += [f'[clusters.c.members."{system.name(machine)}"]', f'endpoint = "{url(machine)}"']
            if machine is own:
                service = ", ".join(f'{verb} = "{own.home}/{verb}"' for verb in ("start", "stop", "status"))
                lines += ["host = { local = true }", f'data_dir = "{own.data}"', f'log = "{own.log}"', f"service = {{ {service} }}"]
        (own.home / "cluster.toml").write_text("\n".join(lines) + "\n")
        return ["c", f"--config={own.home}/cluster.toml"]

    def stand(self, standpoint, victim, healthy, needs_config):
        """Returns the words before quorate, and those that name the cluster."""
        options = [f"--cacert={ROOT}/ca.pem", f"--server-name={SERVER_NAME}"] * self.system.has_tls
        options += self.system.login_options if self.system.has_login else []
        if standpoint.endswith("-machine"):
            own = victim if standpoint == "broken-machine" else healthy
            # A server that runs is found without a config file.
            is_found = own.is_running() and not (needs_config and own is victim)
            return own.enter(), options if is_found else self.write_config(own)
        addresses = dict.fromkeys(self.addresses[machine] for machine in (self.machines if standpoint == "outside-all" else [healthy]))
        return [], [f"--backend={self.system.backend}", f"--endpoints={','.join(map(self.system.url, addresses))}", *options]

    def run(self, place, argv):
        """Without anything that an earlier run has remembered."""
        env = {"PATH": os.environ["PATH"], "HOME": tempfile.mkdtemp(dir=ROOT)}
        return subprocess.run([*place, *argv], env=env, cwd=ROOT, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=300)

    def check(self, fault, standpoint, victim, healthy):
        place, target = self.stand(standpoint, victim, healthy, fault.needs_config)
        facts = pathlib.Path(tempfile.mkdtemp(dir=ROOT)) / "facts.json"
        checked = self.run(place, [self.program, "check", *target, f"--timeout={grading.TIMEOUT_SECONDS}s", "--output=json", f"--save-facts={facts}"])
        return place, grading.read_answer(checked) | {"facts": json.loads(facts.read_text())[0] if facts.exists() else None}

    def repeat_after_timeout(self, played, standpoint, victim, healthy):
        """Where it reaches no majority, `check` waits only 250 ms for a quorum read. A busy machine can take longer."""
        fault = self.faults[played["fault"]]
        for _ in range(3):
            answer = played["checks"][standpoint]
            grade, why = grading.grade_check(played["fault"], fault, standpoint, played["truth"], answer)
            is_worse = grading.is_worse(grade, grading.find_expected_grade(played, standpoint, expected.RULES))
            if not (grade in ("partial", "unknown") and is_worse and grading.has_timed_out(answer)):
                return
            print(f"    {standpoint} runs again after a timeout: {why}", flush=True)
            if played["truth"] == "lost":
                self.system.wait_until_leaderless(healthy)
            _, played["checks"][standpoint] = self.check(fault, standpoint, victim, healthy)

    def judge(self, played, standpoint, victim, place):
        name, truth, answer = played["fault"], played["truth"], played["checks"][standpoint]
        fault = self.faults[name]
        grade, why = grading.grade_check(name, fault, standpoint, truth, answer)
        self.grades[grade] += 1
        print(f"{grade:8} {name:32} {standpoint:16} {truth}: {why}", flush=True)
        if not answer["report"]:
            return
        (cluster,) = answer["report"]["clusters"]
        failed = grading.list_failures(cluster)
        if grade != "right":
            print("", *(f"{f['check']}: {f['summary']} Fix: {f.get('remedy')}" for f in failed), *cluster["unreachable"], sep="\n    ")
        if grade == "WRONG" and standpoint == "broken-machine":
            print("   ", *(finding for finding in cluster["findings"] if finding["check"] == "start-failure"))
            print_log(victim)
        if failed and grade not in ("WRONG", "reported"):
            if fault.before_fix and standpoint == "broken-machine":
                victim.shell(f"cd {victim.home} && {fault.before_fix}")
            played["fixes"] += [fix | {"standpoint": standpoint} for fix in self.type_fix(place, failed[0]["remedy"], truth)]

    def type_fix(self, place, remedy, truth):
        """Only whole commands: not those with a placeholder, and not those that a sentence only names."""
        commands = [command for command in re.findall(r": `([^`]*)`", remedy) if not re.search(r"[ =][A-Z]{2,}\b", command)]
        for command in commands:
            argv = shlex.split(command)
            if argv[0] == "quorate" and "--config" in argv:
                typed = self.run(place, [self.program, *argv[1:], *["--yes"] * (argv[1] in ("member", "restart"))])
                print(f"    typed `{command}`: exit {typed.returncode}", flush=True)
                if typed.returncode:
                    print(f"    {remedy}", *typed.stderr.splitlines()[-4:], sep="\n    ", flush=True)
            elif command.startswith(str(ROOT)) and not self.is_still_broken:
                typed = self.run(place, argv)
            else:
                continue
            if truth != "lost":
                wait("the cluster is no worse", lambda: sum(map(self.write, self.machines)) >= 2)
            yield {"command": command, "code": typed.returncode, "stderr": typed.stderr[-2000:]}

    def read_logs(self):
        """The probes of `check` leave lines in the logs of healthy servers."""
        for machine in self.machines:
            if self.system.backend == "consul":
                # A follower logs that it serves only at the first update of its node, which comes after a random pause.
                wait("the agent updates its node", lambda: re.search("Synced node info|Node info update blocked", machine.read_run()))
            inspected = self.run([], [self.program, "inspect", machine.log, "--output=json"])
            if inspected.returncode:
                print_log(machine)
            yield grading.read_answer(inspected)

    def try_fault(self, name):
        fault = self.faults[name]
        # Not by the seed: a live round breaks the same member as its recording.
        chance = random.Random(f"{self.system.backend} {self.layout} {name}")
        order = sorted(chance.sample(self.machines, 3), key=lambda machine: machine.number != fault.number)
        victims = order[: fault.victims]
        try:
            undo = [fault.cause(victim, self.system) for victim in victims]
            self.is_still_broken = fault.outlasts_start
            self.alone = victims if fault.stands_alone else []
            truth = self.settle([] if fault.serves else victims, victims if fault.never_settles else [])
            truth = "healthy" if fault.is_removed else truth
            # At once, because each may wait for its whole timeout. No fix is typed until all have ended.
            with concurrent.futures.ThreadPoolExecutor(len(STANDPOINTS)) as threads:
                reports = list(threads.map(lambda standpoint: self.check(fault, standpoint, order[0], order[2]), STANDPOINTS))
            played = {"system": self.system.backend, "layout": self.layout, "fault": name, "truth": truth, "fixes": []}
            played["checks"] = {standpoint: answer for standpoint, (_, answer) in zip(STANDPOINTS, reports)}
            asked = {"healthy-machine": order[2], "outside-one": order[2]} | ({"broken-machine": order[0]} if truth == "healthy" else {})
            played["at_follower"] = [standpoint for standpoint, machine in asked.items() if not self.system.knows_peers(machine)]
            for standpoint in STANDPOINTS:
                self.repeat_after_timeout(played, standpoint, order[0], order[2])
            for standpoint, (place, _) in zip(STANDPOINTS, reports):
                self.judge(played, standpoint, order[0], place)
            played["logs"] = list(self.read_logs()) if name == "none" else []
            for step in filter(None, undo):
                step()
            self.alone = []
            self.heal()
        except Exception:
            print(f"{name} failed on {order[0].home}")
            print_log(order[0])
            raise
        if self.keep:
            name_kept_file(self.keep, self.system.backend, self.layout, name).write_text(json.dumps(played))
        self.problems += grading.judge_round(played, fault, expected.RULES)


def name_kept_file(directory, system, layout, fault):
    return pathlib.Path(directory, f"{system}.{layout}.{fault.replace('/', '+')}.json")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--program", type=os.path.abspath)
    parser.add_argument("--server", help="its directory")
    parser.add_argument("--seed", type=int, default=1, help="chooses the sample")
    parser.add_argument("--order", type=int, default=1, help="chooses the order of the faults")
    parser.add_argument("--faults", default="all", help="all, generic, share, sample or names of faults, separated by commas")
    parser.add_argument("--keep", type=os.path.abspath, help="a directory for the rounds; a round that is there does not run again")
    parser.add_argument("--list", action="store_true", help="print what becomes of each id of the catalogue; needs no root")
    parser.add_argument("--layouts", action="store_true", help="print the layouts of the system; needs no root")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    parser.add_argument("system", choices=SYSTEMS)
    parser.add_argument("layout", choices=LAYOUTS, nargs="?")
    args = parser.parse_args()
    if args.list:
        return catalogue.print_coverage(args.system)
    if args.layouts:
        return print(*SYSTEMS[args.system].layouts, sep="\n")
    if not (args.program and args.server and args.layout in SYSTEMS[args.system].layouts):
        parser.error(f"give --program, --server and one of these layouts: {', '.join(SYSTEMS[args.system].layouts)}")
    faults = catalogue.choose_faults(args.system, args.layout, args.faults, args.seed)
    if args.keep:
        os.makedirs(args.keep, exist_ok=True)
        faults = [fault for fault in faults if not name_kept_file(args.keep, args.system, args.layout, fault).exists()]
        if not faults:
            return print(f"{args.keep} has all these rounds")
    if not args.inside:
        os.execvp("unshare", build_sandbox_command(__file__, "--inside", *sys.argv[1:]))
    os.umask(0o022)
    shell("ip link set lo up && hostname operator && mount -t tmpfs tmpfs /run")
    mount_root(args.server)
    chance = random.Random(f"{args.order} {args.system} {args.layout}")
    trial = Trial(args)
    for fault in sorted(chance.sample(faults, len(faults)), key=lambda fault: (fault != "none", not trial.faults[fault].needs_first_id)):
        began = time.monotonic()
        trial.try_fault(fault)
        print(f"    {fault} took {time.monotonic() - began:.0f} s", flush=True)
    print(f"{args.system} {args.layout}, seed {args.seed}:", dict(trial.grades))
    return "\n".join(trial.problems) or 0


if __name__ == "__main__":
    sys.exit(main())
