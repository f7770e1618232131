"""A network of servers, and a runner behind a firewall that sees neither their processes nor their files."""

import contextlib
import itertools
import os
import socket
import subprocess
import sys

from clusters import waiting
from clusters.namespaces import build_sandbox_command
from clusters.network import start_relay

SERVERS, BALANCER = "10.90.0.0/24", "10.90.0.100"
# The servers stand for other machines: what keeps the runner busy does not take their processor.
SERVER_NICENESS = -15
TRANSIENT_ERRORS = (OSError, subprocess.SubprocessError)


def find_address(number):
    return f"10.90.0.{10 + number}"


def sh(script):
    subprocess.run(["sh", "-ec", script], check=True)


def until(what, condition, seconds=90):
    return waiting.wait(what, condition, seconds, ignoring=TRANSIENT_ERRORS)


def enter_namespaces():
    """Starts this program again. Everything that it starts ends with it."""
    if os.getpid() != 1:
        os.execvp("unshare", build_sandbox_command(*sys.argv))


def add_addresses():
    sh("ip link set lo up")
    for address in [*map(find_address, range(1, 8)), BALANCER]:
        sh(f"ip address add {address}/32 dev lo")


class Runner:
    def __init__(self, firewall):
        """`firewall`: what happens to a connection to a closed port, "drop" or "reject"."""
        add_addresses()
        sh("mount -t tmpfs none /run; ip netns add runner")
        sh(f"""
            ip link add servers type veth peer runner netns runner
            ip address add 10.91.0.1/24 dev servers; ip link set servers up
            alias there='ip -n runner'
            there link set lo up; there address add 10.91.0.2/24 dev runner; there link set runner up
            there route add {SERVERS} via 10.91.0.1
            there neighbour add 10.91.0.3 lladdr 02:00:00:00:00:03 dev runner
            there route add default via 10.91.0.3 table 100
            there rule add pref 20 to {SERVERS} {"lookup 100" if firewall == "drop" else "prohibit"}
        """)

    def open_port(self, address, port):
        sh(f"ip -n runner rule add pref 10 to {address} ipproto tcp dport {port} lookup main")

    def run(self, command, home):
        alone = ["nsenter", "--net=/run/netns/runner", "unshare", "--pid", "--fork", "--mount-proc"]
        variables = {"PATH": os.environ["PATH"], "HOME": str(home)}
        return subprocess.run([*alone, *command], env=variables, cwd=home, capture_output=True, text=True, check=False)


def start_balancer(port, addresses, is_healthy):
    """Leads each connection to the next server that is healthy."""
    listener, turns, healthy = socket.create_server((BALANCER, port)), itertools.cycle(addresses), set(addresses)

    def copy(source, sink):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_WR)

    def connect(client):
        for address in itertools.islice(turns, len(addresses)):
            with contextlib.suppress(OSError):
                if address in healthy:
                    server = socket.create_connection((address, port))
                    for link in client, server:
                        link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                    return server

    def probe():
        nonlocal healthy
        healthy = set(filter(is_healthy, addresses))

    probe()
    repeat(probe, 1)
    start_relay(listener, connect, copy)


def repeat(action, pause):
    waiting.repeat(action, pause, TRANSIENT_ERRORS)
