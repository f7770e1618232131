"""What is done to a member. Each function returns what undoes it, if a start with the right settings does not."""

import collections
import shutil
import socket

from world import wait


def stop(victim, _):
    victim.stop()


def start_in_vain(victim):
    logged = victim.log.stat().st_size
    victim.start()
    wait("the server exits", lambda: victim.log.stat().st_size > logged and not victim.is_running())


def set_wrongly(victim, system):
    victim.stop()
    system.configure(victim, wrong=True)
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


def freeze(victim, _):
    victim.shell(f"kill -STOP $(cat {victim.home}/pid)")
    return lambda: victim.shell(f"kill -CONT $(cat {victim.home}/pid)")


def cut_off(victim, system):
    """From its peers. The operator still reaches it."""
    peers = [peer for peer in system.machines if peer is not victim]

    def route(verb):
        for here, there in [pair for peer in peers for pair in ((victim, peer), (peer, victim))]:
            # To a neighbour that does not exist: packets are lost without an error.
            for address, device in ((there.front, "front"), (there.back, "back")):
                here.shell(f"ip neigh {verb} {address} lladdr 02:00:00:00:00:01 dev {device}")

    route("replace")
    return lambda: route("del")


# `causes` name it rightly on the first victim's machine.
Fault = collections.namedtuple("Fault", "victims cause causes outlasts_start", defaults=((), False))
FAULTS = {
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
