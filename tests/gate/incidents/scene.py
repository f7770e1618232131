"""A cluster with a past and a harmless busy client, and the means to disturb it."""

import contextlib
import fcntl
import itertools
import os
import queue
import random
import shutil
import signal
import struct
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path

from clusters.waiting import repeat
from clusters.zookeeper import CHEAP_JVM, LOGBACK
from network import sh, until
from systems import Consul, Etcd, Vault, Zookeeper

from incidents.clients import CLIENTS

BYSTANDER, CULPRIT = "10.92.0.3", "10.92.0.9"
PEER_PORTS = {"etcd": [2380], "zookeeper": [2888, 3888], "consul": [8300], "vault": [8201]}
INCIDENTS = {}


class InstalledZookeeper(Zookeeper):
    """With the log and the counters of the JVM that an installed server has."""

    heap = "256m"

    def configure(self, address, home):
        shutil.copy(LOGBACK, self.dir)
        cheap = [option for option in CHEAP_JVM if option != "-XX:-UsePerfData"]
        self.jvm = [f"-Xmx{self.heap}", f"-Dlogback.configurationFile={self.dir}/logback.xml", *cheap]
        return super().configure(address, home)


SYSTEMS = {"etcd": Etcd, "zookeeper": InstalledZookeeper, "consul": Consul, "vault": Vault}


@dataclass
class Incident:
    system: str
    provoke: object
    # What the first explanation may be while it happens, and two minutes later. None stands for no explanation.
    during: list
    after: list
    shape: dict
    options: tuple


def incident(systems, mechanism, *, is_traceless=(), later_as=(), leads_to=(), options=(), **shape):
    """Registers a function that starts a fault, and returns what the explanation has to name.

    `is_traceless`: True, or the systems that need not keep a sign of it once it is over.
    `later_as`: wider mechanisms that are true of it too, for when its own can no longer be measured.
    `leads_to`: worse faults that it sometimes brings about in a server.
    """

    def register(provoke):
        for system in systems.split():
            after = [mechanism, *leads_to, *later_as, *[None] * (is_traceless is True or system in is_traceless)]
            name = f"{system}-{provoke.__name__.replace('_', '-')}"
            INCIDENTS[name] = Incident(system, provoke, [mechanism, *leads_to], after, shape, options)
        return provoke

    return register


class Scene:
    def __init__(self, cluster):
        self.cluster = cluster
        # Closing it ends the fault.
        self.fault = contextlib.ExitStack()

    def build(self):
        cluster = self.cluster
        sh("ip route add local 10.92.0.0/24 dev lo")
        cluster.form()
        if cluster.shape.login and cluster.name == "etcd":
            cluster.add_login()
            cluster.wait()
        writer = self.connect(source=BYSTANDER)
        for number in range(300):
            writer.put(f"/shop/carts/{number % 100}", b"x" * 200)
        self.restart(cluster.find_followers()[0])
        self.start_bystander()
        # What a server logs just after its start is not held against it.
        time.sleep(25)

    def start_bystander(self):
        """Of all clients it has the most connections, and usually the most requests."""
        for address in self.cluster.addresses * 2:
            client = self.connect(address, BYSTANDER)

            def shop(number, client=client):
                client.put(f"/shop/carts/{number % 100}", b"x" * 200)
                client.get(f"/shop/carts/{number % 100}")

            start_loop(shop, 1.8 / len(self.cluster.addresses) / 2)

    def name(self, address):
        return f"server.{address[-1]}" if self.cluster.name == "zookeeper" else f"n{address[-1]}"

    def find_leader(self):
        def leads(address):
            with contextlib.suppress(OSError, KeyError):
                return self.cluster.leads(address)

        return until("a leader", lambda: next(filter(leads, self.cluster.addresses), None))

    def find_pid(self, address):
        return self.cluster.processes[address].pid

    def connect(self, address=None, source=CULPRIT):
        return CLIENTS[self.cluster.name](self.cluster, address or self.find_leader(), source)

    def restart(self, address):
        self.cluster.processes[address].terminate()
        self.cluster.processes[address].wait()
        self.cluster.start(address)
        self.cluster.wait()

    def repeat(self, action, pause):
        """While the fault lasts. The action gets the number of its turn."""
        self.fault.callback(start_loop(action, pause))

    def load(self, action, pause, clients=1, address=None):
        """The same by clients of the culprit, which the action gets first."""
        for _ in range(clients):
            client = self.connect(address)
            self.fault.callback(getattr(client, "leave", client.close))
            self.repeat(lambda number, client=client: action(client, number), pause)

    def spawn(self, command):
        process = subprocess.Popen(command)
        self.fault.callback(process.wait)
        self.fault.callback(process.terminate)
        return process

    def slow_down_disks(self, addresses, millis):
        syncs = "fsync,fdatasync"
        command = ["nice", "-n-15", "strace", "-qqf", "-o/dev/null", f"-etrace={syncs}", f"-einject={syncs}:delay_enter={millis}000"]
        for address in addresses:
            self.spawn([*command, f"-p{self.find_pid(address)}"])

    def pause(self, address, seconds):
        os.kill(self.find_pid(address), signal.SIGSTOP)
        time.sleep(seconds)
        os.kill(self.find_pid(address), signal.SIGCONT)

    def route_port(self, port, action, to="10.90.0.0/24"):
        """Applies the action of a routing rule to what is sent to that port or from it."""
        sh("ip rule add pref 100 lookup local 2>/dev/null || true; ip rule del pref 0 2>/dev/null || true")
        for selector in f"to {to} ipproto tcp dport {port}", f"from {to} ipproto tcp sport {port}":
            sh(f"ip rule add pref 10 iif lo {selector} {action}")
            self.fault.callback(sh, f"ip rule del pref 10 iif lo {selector} {action}")

    def spoil_network(self, delay=0.0, loss=0.0, to="10.90.0.0/24"):
        """Leads the packets between the peers through this process, because a kernel may lack netem."""
        set_interface, tun_without_header = 0x400454CA, 0x1001
        device, packets = os.open("/dev/net/tun", os.O_RDWR), queue.SimpleQueue()
        fcntl.ioctl(device, set_interface, struct.pack("16sH22x", b"spoiled", tun_without_header))
        sh("""ip link set spoiled up mtu 9000; ip route add default dev spoiled table 50
              cd /proc/sys/net/ipv4/conf; echo 1 >spoiled/accept_local; echo 0 | tee all/rp_filter >spoiled/rp_filter""")

        def take(_):
            packet = os.read(device, 65536)
            if random.random() >= loss:
                packets.put((time.monotonic() + delay, packet))

        def deliver(_):
            due, packet = packets.get()
            time.sleep(max(0, due - time.monotonic()))
            os.write(device, packet)

        for action in take, deliver:
            start_loop(action, 0)
        for port in PEER_PORTS[self.cluster.name]:
            self.route_port(port, "lookup 50", to)

    def limit_cpu(self, addresses, percent):
        """Each server gets a control group, in version 1 or 2."""
        is_first_version = Path("/sys/fs/cgroup/cpu").is_dir()
        root = Path("/sys/fs/cgroup/cpu" if is_first_version else "/sys/fs/cgroup")
        for address in addresses:
            group, pid = root / f"incident-{os.urandom(4).hex()}", str(self.find_pid(address))
            group.mkdir()
            self.fault.callback(group.rmdir)
            (group / ("cpu.cfs_quota_us" if is_first_version else "cpu.max")).write_text(str(percent * 1000))
            (group / "cgroup.procs").write_text(pid)
            self.fault.callback((root / "cgroup.procs").write_text, pid)

    def move_to_small_disk(self, address, size):
        data = self.cluster.dir / address / "data"
        self.cluster.processes[address].terminate()
        self.cluster.processes[address].wait()
        sh(f"mv {data} {data}.old; mkdir {data}; mount -t tmpfs -o size={size},mode=700 none {data}; cp -a {data}.old/. {data}")
        self.cluster.start(address)
        self.cluster.wait()
        return data


def start_loop(action, pause):
    turns = itertools.count()
    return repeat(lambda: action(next(turns)), pause, ignoring=(OSError,))
