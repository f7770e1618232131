"""Which causes of crates/checks/src/causes/ are faults, and which of them a run takes."""

import dataclasses
import pathlib
import random
import sys
import tomllib

import consul_faults
import etcd_faults
import zookeeper_faults
from faults import GENERIC

TABLES = {"etcd": etcd_faults, "zookeeper": zookeeper_faults, "consul": consul_faults}
SHARES = tomllib.loads(pathlib.Path(__file__).with_name("rounds.toml").read_text())
# Rounds of each layout.
SAMPLE = 3


def list_faults(system):
    """A fault of the catalogue is named ID, or ID/VARIANT."""
    own = TABLES[system].FAULTS
    # The database of Consul 2 is part of its WAL.
    damaged = GENERIC["data-damaged"]
    with_wal = {"data-damaged": dataclasses.replace(damaged, causes=(*damaged.causes, "log-damaged"))} if system == "consul" else {}
    return GENERIC | with_wal | {name: dataclasses.replace(fault, causes=(name.split("/")[0], *fault.causes)) for name, fault in own.items()}


def list_rounds(system, layout):
    return [*GENERIC, *SHARES[system][layout].split()]


def choose_faults(system, layout, choice, seed):
    possible = [name for name, fault in list_faults(system).items() if fault.exists_in(layout)]
    sample = random.Random(f"{seed} {system} {layout}").sample(list_rounds(system, layout), SAMPLE)
    groups = {"all": possible, "generic": list(GENERIC), "share": SHARES[system][layout].split(), "sample": sample}
    names = [name for word in choice.split(",") for name in groups.get(word, [word])]
    if unknown := set(names) - set(possible):
        sys.exit(f"{system} has no such fault in the layout {layout}: {', '.join(sorted(unknown))}")
    return names


def print_coverage(system):
    """Fails unless each id of the catalogue is either a fault or left out, and the tables have no other id."""
    table = TABLES[system]
    file = pathlib.Path(__file__).parents[2] / f"crates/checks/src/causes/{system}.toml"
    ids = {cause["id"] for cause in tomllib.loads(file.read_text())["cause"]}
    rows = [(name, "fault") for name in {name.split("/")[0] for name in table.FAULTS}]
    rows += [(name, f"generic fault {generic}") for name, generic in table.AS_GENERIC.items()]
    rows += [(name, f"left out: {reason}") for reason, names in table.LEFT_OUT.items() for name in names.split()]
    for name, text in sorted(rows):
        print(f"{name:32} {text}")
    listed = [name for name, _ in rows]
    problems = [f"{name} is neither a fault nor left out" for name in ids - set(listed)]
    problems += [f"{name} is not in the catalogue" for name in set(listed) - ids]
    problems += [f"{name} is listed twice" for name in ids if listed.count(name) > 1]
    placed = " ".join(SHARES[system].values()).split()
    problems += [f"{name} has no layout in rounds.toml" for name in table.FAULTS if name not in placed]
    return "\n".join(f"{table.__name__}.py: {problem}" for problem in sorted(problems)) or 0
