"""How a line of a system's table becomes a fault: one member is stopped, something is changed, and it is started again."""

import re
import shutil
import time
import uuid

from faults import Fault, start_in_vain
from systems import WRAPPER
from clusters.namespaces import ROOT
from clusters.waiting import wait

AS_NOBODY = {WRAPPER: "setpriv --reuid=65534 --regid=65534 --clear-groups"}
GIVE_TO_NOBODY = "chown -R 65534 ."
PEER_TLS = ("peer-tls",)
# No machine has it.
ELSEWHERE = "10.78.0.1"


def fill(template, names):
    if isinstance(template, dict):
        return {fill(key, names): fill(value, names) for key, value in template.items()}
    if isinstance(template, list):
        return [fill(item, names) for item in template]
    return template.format(**names) if isinstance(template, str) else template


def runs(line, changes=None, files=None, *, prepare=None, machine=None, also=(), **traits):
    """A fault with which the member keeps running. It is there once the member's log matches `line`.

    prepare: a function that is called first, while the member serves.
    changes: of its settings.
    files: a line of shell in a copy of its data directory, or a function. The original returns, unless a fix has cured the member.
    machine: a line of shell on its machine, and the line that undoes it.
    also: ids of causes or checks that name the fault as rightly as its own.

    Texts may have {root}, {system}, and the machines {own}, {peer} and {third}."""

    def cause(victim, system):
        if prepare:
            prepare(victim, system)
        victim.stop()
        peer, third = system.list_peers(victim)
        names = {"root": ROOT, "system": system, "own": victim, "peer": peer, "third": third}
        kept = victim.home / "kept"
        if files:
            shutil.copytree(victim.data.rename(kept), victim.data)
        system.configure(victim, fill(changes or {}, names))
        if callable(files):
            files(victim, system)
        elif files:
            victim.shell(f"cd {victim.data} && {fill(files, names)}")
        if machine:
            victim.shell(fill(machine[0], names))
        if line:
            victim.start_new_run()
            wait(line, lambda: re.search(line, victim.read_run()))
        else:
            start_in_vain(victim)

        def undo():
            is_cured = files and not fault.stands_alone and not fault.serves and victim.is_running() and shares_writes(victim, system)
            victim.stop()
            if machine:
                victim.shell(fill(machine[1], names))
            if is_cured:
                shutil.rmtree(kept)
            elif files:
                shutil.rmtree(victim.data, ignore_errors=True)
                kept.rename(victim.data)
            # A fix leaves the old data beside the new.
            for old in victim.home.glob("data?*"):
                shutil.rmtree(old)

        return undo

    fault = Fault(1, cause, also, outlasts_start=True, **traits)
    return fault


def exits(changes=None, files=None, **options):
    """Like `runs`, for a fault with which the member ends."""
    return runs(None, changes, files, **options)


def exits_or_hangs(line, changes):
    """Like `exits`, for a member that may hang in its shutdown, which begins with `line`. It is then killed."""
    fault = runs(line, changes)
    begin_shutdown = fault.cause

    def cause(victim, system):
        undo = begin_shutdown(victim, system)
        time.sleep(2)
        victim.stop()
        return undo

    fault.cause = cause
    return fault


def shares_writes(machine, system):
    return system.succeeds(system.write, machine, uuid.uuid4().hex)


def write_through(machine, system, count=1):
    for _ in range(count):
        wait(f"a write through {machine.home}", lambda: shares_writes(machine, system))


def rejoin(changes, writes=1):
    """For `prepare`: the member follows another leader, with these settings, and takes writes."""

    def prepare(victim, system):
        victim.stop()
        write_through(system.list_peers(victim)[0], system)
        system.configure(victim, changes)
        victim.start()
        write_through(victim, system, writes)

    return prepare


def block_ports(*ports):
    """For `machine`: a firewall for the ports of peers, in both directions."""
    rules = [f"ipproto tcp {side} {port} unreachable" for port in ports for side in ("sport", "dport")]
    return tuple(" && ".join(f"ip rule {verb} {rule}" for rule in rules) for verb in ("add", "del"))


def fill_disk(without=""):
    """For `machine`: the data is on a full disk. `without` is a file that the server then has to write at its start."""
    mount = "cd {own.data} && mount -t tmpfs -o size=16m,mode=700 tmpfs {own.data}"
    copy = f"cp -r --sparse=always . {{own.data}} && cd {{own.data}} && rm -f {without}"
    return f"{mount} && {copy} && ! cat /dev/zero >other 2>/dev/null", "umount {own.data}"


def overwrite(file, offset, count, byte="377"):
    """For `files`. The byte is in octal."""
    return f"head -c {count} /dev/zero | tr '\\0' '\\{byte}' | dd of={file} bs=1 seek={offset} conv=notrunc status=none"
