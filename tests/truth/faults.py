"""The generic faults, which every system has. Each function returns what undoes it, if a start with the right settings does not."""

import dataclasses
import os
import shutil
import socket
import time
from collections.abc import Callable

from clusters.waiting import wait


def stop(victim, _):
    victim.stop()


def start_in_vain(victim):
    victim.start_new_run()
    wait("the server exits", lambda: victim.read_run() and not victim.is_running())


def set_wrongly(victim, system):
    victim.stop()
    system.configure(victim, system.wrong_setting)
    start_in_vain(victim)


def take_port(victim, system):
    victim.stop()
    squatter = victim.open_socket()
    squatter.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    squatter.bind(("0.0.0.0", system.port))
    squatter.listen()
    start_in_vain(victim)
    return squatter.close


def lose_data(victim, _):
    victim.stop()
    kept = victim.data.rename(victim.home / "kept")

    def undo():
        if victim.is_running():
            return shutil.rmtree(kept)
        shutil.rmtree(victim.data, ignore_errors=True)
        return kept.rename(victim.data)

    return undo


def damage_data(victim, system):
    undo = lose_data(victim, system)
    shutil.copytree(victim.home / "kept", victim.data)
    for path in victim.data.glob(system.vital_files):
        path.write_bytes(b"x" * 32768)
    start_in_vain(victim)
    return undo


def make_read_only(victim, _):
    victim.stop()
    victim.shell(f"mount --bind -o ro {victim.data} {victim.data}")
    start_in_vain(victim)
    return lambda: victim.shell(f"umount {victim.data}")


def freeze(victim, system):
    """Its last lines are about a peer that has been repaired since."""
    victim.shell(f"kill -STOP $(cat {victim.home}/pid)")
    size = victim.log.stat().st_size
    with victim.log.open("a") as log:
        log.write(f"{system.refusal}\n" * 10)

    def undo():
        os.truncate(victim.log, size)
        victim.shell(f"kill -CONT $(cat {victim.home}/pid)")

    return undo


def cut_off(victim, system):
    """From its peers. The operator still reaches it."""
    peers = [peer for peer in system.machines if peer is not victim]

    def route(verb):
        for here, there in [pair for peer in peers for pair in ((victim, peer), (peer, victim))]:
            # To a neighbour that does not exist: packets are lost without an error.
            for address, device in ((there.front, "front"), (there.back, "back")):
                here.shell(f"ip neigh {verb} {address} lladdr 02:00:00:00:00:01 dev {device}")

    # etcd probes a peer every 4 s. If it is cut off before that, it logs the error of the last fault for 15 s more.
    if system.has_peer_tls:
        time.sleep(5)
    route("replace")
    return lambda: route("del")


@dataclasses.dataclass
class Fault:
    victims: int
    cause: Callable
    # The ids that name it rightly. One of them must be reported on the first victim's machine.
    causes: tuple = ()
    outlasts_start: bool = False
    # It exists only in these layouts, or in all but those.
    only: tuple = ()
    never: tuple = ()
    # The number of the victim, where the outcome depends on it.
    number: int | None = None
    # The victim still takes the cluster's writes. The truth is healthy, and the cause may be left unnamed.
    serves: bool = False
    # Only some of its connections fail, so the members do not come to agree on whether it is healthy.
    never_settles: bool = False
    # A line of shell in the victim's home: what the sentences of the fix ask for before its command.
    before_fix: str = ""
    # The victim takes writes for a cluster of its own.
    stands_alone: bool = False
    # The victim is no longer a voter. The two others are a healthy cluster.
    is_removed: bool = False
    # The victim runs, and the fix changes the cluster: only with a config file is that a whole command.
    needs_config: bool = False
    # It runs before the faults whose fix gives a member a new id.
    needs_first_id: bool = False

    def exists_in(self, layout):
        return layout in (self.only or [layout]) and layout not in self.never


GENERIC = {
    "none": Fault(0, stop),
    "stopped": Fault(1, stop, ("stopped",)),
    "wrong-setting": Fault(1, set_wrongly, ("flag-invalid", "invalid-value", "config-invalid"), True),
    "port-in-use": Fault(1, take_port, ("port-in-use",), True),
    "data-lost": Fault(1, lose_data, ("data-missing",)),
    "data-damaged": Fault(1, damage_data, ("database-damaged", "snapshot-missing")),
    "read-only": Fault(1, make_read_only, ("disk-read-only",), True),
    "frozen": Fault(1, freeze),
    "cut-off": Fault(1, cut_off),
    "two-stopped": Fault(2, stop, ("stopped",)),
    "all-stopped": Fault(3, stop, ("stopped",)),
}
