"""Three machines of namespaces, and the ways to them. The process that makes them is the operator's own machine."""

import concurrent.futures
import contextlib
import ctypes
import itertools
import os
import pathlib
import shlex
import socket
import subprocess

from clusters.namespaces import ROOT, shell
from clusters.network import Endpoint, start_relay
from clusters.waiting import TIMEOUT_SECONDS, wait

SERVER_NAME = "cluster.test"

# What differs from `plain`, in which every port of every member can be dialled from everywhere.
LAYOUTS = {
    "plain": "",
    "tls-name": "clients need TLS, and the certificate has only a name",
    "peer-tls": "peers need TLS, and a certificate of the cluster's CA; Consul also has a gossip key",
    "peer-sasl": "peers need a password (ZooKeeper)",
    "login": "clients need a password or a token",
    "loopback": "the API listens on loopback; the operator has tunnels",
    "balancer": "the operator reaches only a load balancer",
    "peer-network": "peers use a second network",
    "published": "the operator reaches only published ports",
    "inside-names": "members advertise names that only they resolve",
}


class Machine:
    def __init__(self, number, layout):
        self.number = number
        self.home = ROOT / f"n{number}"
        self.data = self.home / "data"
        self.log = self.home / "log"
        self.front = f"10.77.0.1{number}"
        self.back = f"10.88.0.1{number}"
        self.host = f"n{number}.inside.test" if layout == "inside-names" else self.front
        self.peer_host = self.back if layout == "peer-network" else self.host
        self.peer_ip = self.front if layout == "inside-names" else self.peer_host
        self.listens_on = "127.0.0.1" if layout == "loopback" else "0.0.0.0"
        self.run_began = 0
        self.home.mkdir()
        # Its first process collects those that have ended.
        init = ["sh", "-c", "while :; do sleep 3600 & wait; done"]
        holder = subprocess.Popen(["unshare", "--net", "--mount", "--uts", "--pid", "--fork", "--mount-proc", *init])
        children = pathlib.Path(f"/proc/{holder.pid}/task/{holder.pid}/children")
        wait("a machine", lambda: children.read_text() and self.has_booted(children.read_text().strip()))
        for name, bridge, address in (("front", "br77", self.front), ("back", "br88", self.back)):
            shell(f"ip link add {name}{number} type veth peer name {name} netns {self.pid}")
            shell(f"ip link set {name}{number} master {bridge} up")
            self.shell(f"ip addr add {address}/24 dev {name} && ip link set {name} up")
        self.shell(f"ip link set lo up && hostname n{number} && mount --bind {ROOT}/hosts /etc/hosts")

    def has_booted(self, pid):
        self.pid = pid
        return pathlib.Path(f"/proc/{pid}/comm").read_text() == "sh\n"

    def enter(self):
        return ["nsenter", "--target", self.pid, "--net", "--mount", "--uts", "--pid", f"--wd={ROOT}"]

    def shell(self, line):
        subprocess.run([*self.enter(), "sh", "-c", line], check=True, timeout=TIMEOUT_SECONDS)

    def install(self, argv):
        """Writes the commands of its service."""
        # A killed server keeps its locks until its last thread has ended.
        running = f"[ -e {self.home}/pid ] && grep -qsv ') Z ' /proc/$(cat {self.home}/pid)/task/*/stat"
        scripts = {
            "start": f"setsid {shlex.join(map(str, argv))} >>{self.log} 2>&1 </dev/null &\necho $! >{self.home}/pid",
            "stop": f"while {running}; do kill -9 $(cat {self.home}/pid); sleep 0.1; done",
            "status": running,
        }
        for name, text in scripts.items():
            (self.home / name).write_text(f"#!/bin/sh\n{text}\n")
            (self.home / name).chmod(0o755)

    def start(self):
        self.shell(f"{self.home}/status || {self.home}/start")

    def start_new_run(self):
        self.run_began = self.log.stat().st_size
        self.start()

    def read_run(self):
        """The log since `start_new_run`."""
        return self.log.read_bytes()[self.run_began :].decode(errors="replace")

    def stop(self):
        self.shell(f"{self.home}/stop")

    def is_running(self):
        return subprocess.run([*self.enter(), self.home / "status"]).returncode == 0

    def open_socket(self):
        """A socket keeps the network of the thread that made it."""

        def make():
            network = os.open(f"/proc/{self.pid}/ns/net", os.O_RDONLY)
            assert ctypes.CDLL(None).setns(network, 0) == 0
            os.close(network)
            return socket.socket()

        with concurrent.futures.ThreadPoolExecutor(1) as thread:
            return thread.submit(make).result()


def make_machines(layout):
    for bridge in ("br77", "br88"):
        shell(f"ip link add {bridge} type bridge && ip link set {bridge} up")
    if layout not in ("balancer", "published"):
        shell("ip addr add 10.77.0.1/24 dev br77")
    names = "".join(f"10.77.0.1{number} n{number}.inside.test n{number}\n" for number in (1, 2, 3))
    (ROOT / "hosts").write_text(f"127.0.0.1 localhost\n127.0.1.1 debian\n{names}")
    return [Machine(number, layout) for number in (1, 2, 3)]


def forward(machines, port):
    """Like a tunnel or a published port, it accepts a connection before it knows whether anything is behind it. With several
    machines it takes them in turn. Returns its address."""
    listener = socket.create_server(("127.0.0.1", 0))
    turns = itertools.cycle(range(len(machines)))

    def copy(source, sink):
        try:
            while data := source.recv(65536):
                sink.sendall(data)
            sink.shutdown(socket.SHUT_WR)
        except OSError:
            pass

    def connect(_):
        first = next(turns)
        for machine in machines[first:] + machines[:first]:
            with contextlib.suppress(OSError):
                server = Endpoint("127.0.0.1", port, 5, open_socket=machine.open_socket).connect()
                server.settimeout(None)
                return server

    start_relay(listener, connect, copy)
    return f"127.0.0.1:{listener.getsockname()[1]}"
