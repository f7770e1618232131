"""Faults of machines and networks. Slow disks, pauses, starved CPUs and bad links look alike from a client."""

import os
import resource
import ssl
import time
from contextlib import suppress

from network import sh

from incidents.scene import CULPRIT, PEER_PORTS, incident

ALL = "etcd zookeeper consul vault"
# Longer than the system waits for a silent leader, by default.
SILENCE = {"etcd": 3, "zookeeper": 13, "consul": 12, "vault": 12}


@incident(ALL, None)
def busy_client(scene):
    scene.load(lambda client, number: client.put(f"/jobs/{number % 50}", b"x" * 500), 0.02)
    return []


@incident(ALL, "slow-disk", is_traceless=("zookeeper", "consul", "vault"))
def slow_disks(scene):
    scene.slow_down_disks(scene.cluster.addresses, 250)
    return list(map(scene.name, scene.cluster.addresses))


@incident("etcd zookeeper", "slow-disk")
def stalling_disk(scene):
    address = scene.find_leader()
    scene.slow_down_disks([address], 2500)
    return [scene.name(address)]


@incident("etcd zookeeper consul", "pause")
@incident("vault", "pause", leads_to=("stale-leader",))
def paused_leaders(scene):
    def pause_leader(_):
        scene.pause(scene.find_leader(), SILENCE[scene.cluster.name])

    for turn in range(2):
        pause_leader(turn)
        time.sleep(12)
    scene.repeat(pause_leader, 60)
    return []


@incident(ALL, "bad-network", is_traceless=True)
def slow_network(scene):
    scene.spoil_network(delay=0.12)
    return []


@incident("etcd consul", "bad-network", is_traceless=True, later_as=("broken-link",))
def lossy_network(scene):
    scene.spoil_network(loss=0.2)
    return []


@incident("zookeeper consul vault", "broken-link")
def blocked_peer_port(scene):
    # The followers of ZooKeeper dial their leader. The leaders of the others dial their followers.
    address = scene.find_leader() if scene.cluster.name == "zookeeper" else scene.cluster.find_followers()[0]
    scene.spoil_network(loss=1, to=address)
    time.sleep(15)
    return [scene.name(address)]


@incident("etcd", "broken-link")
def closed_peer_ports(scene):
    for port in PEER_PORTS["etcd"]:
        scene.route_port(port, "prohibit")
    return []


@incident("etcd consul", "cpu-starved", is_traceless=True, later_as=("pause",))
def cpu_limit(scene):
    scene.limit_cpu(scene.cluster.addresses, 1 if scene.cluster.name == "consul" else 2)
    return []


@incident("etcd zookeeper", "cpu-starved", is_traceless=True, later_as=("pause",))
def busy_neighbours(scene):
    """They take one processor, and only from these servers."""
    processor = min(os.sched_getaffinity(0))

    def schedule(niceness, processors):
        for address in scene.cluster.addresses:
            for thread in map(int, os.listdir(f"/proc/{scene.find_pid(address)}/task")):
                os.setpriority(os.PRIO_PROCESS, thread, niceness)
                os.sched_setaffinity(thread, processors)

    scene.fault.callback(schedule, -15, os.sched_getaffinity(0))
    schedule(19, {processor})
    for _ in range(6):
        scene.spawn(["taskset", "-c", str(processor), "sh", "-c", "while :; do :; done"])
    return []


@incident("etcd zookeeper consul", "crashes")
def killed_again_and_again(scene):
    address = scene.find_leader()
    for _ in range(3):
        scene.cluster.kill(address)
        time.sleep(4)
        scene.cluster.start(address)
        time.sleep(12)
    return [scene.name(address)]


@incident("etcd zookeeper", None)
def rolling_restart(scene):
    for address in scene.cluster.addresses:
        scene.restart(address)
    return []


@incident("etcd consul", "member-down", is_traceless=True)
def stopped_member(scene):
    addresses = scene.cluster.find_followers()[: 1 + (scene.cluster.name == "consul")]
    scene.fault.callback(scene.cluster.wait)
    for address in addresses:
        scene.cluster.processes[address].terminate()
        scene.fault.callback(scene.cluster.start, address)
    return [scene.name(addresses[0])]


@incident("etcd", "disk-filled")
def disk_filled_by_others(scene):
    address = scene.cluster.find_followers()[0]
    data = scene.move_to_small_disk(address, "700m")
    # The file has no name, as a log that was deleted while it is open.
    sh(f"fallocate -l $(($(df --output=avail {data} | tail -1) - 20000))K {data}/other")
    scene.held = os.open(data / "other", os.O_RDONLY)
    (data / "other").unlink()
    return [scene.name(address)]


@incident("etcd", "connection-leak", is_traceless=True)
def open_files_used_up(scene):
    address = scene.find_leader()
    # Without a free one, etcd would exit.
    limit = len(os.listdir(f"/proc/{scene.find_pid(address)}/fd")) + 340
    resource.prlimit(scene.find_pid(address), resource.RLIMIT_NOFILE, (limit, limit))
    for _ in range(300):
        client = scene.connect(address)
        client.connect()
        scene.fault.callback(client.close)
    return [CULPRIT]


@incident("zookeeper consul", "connection-leak", is_traceless=("consul",))
def connection_limit(scene):
    address = scene.find_leader()

    def connect(_):
        for _ in range(10):
            client = scene.connect(address)
            client.timeout_ms = 40_000
            client.get("/shop")
            held.append(client)

    held = []
    scene.fault.callback(lambda: [getattr(client, "leave", client.close)() for client in held])
    scene.repeat(connect, 0.4 if scene.cluster.name == "consul" else 1)
    return [CULPRIT]


@incident("etcd vault", "failed-handshakes", tls=True)
def client_lacks_the_ca(scene):
    def greet(client, _):
        with client.dial() as link, suppress(ssl.SSLError):
            ssl.create_default_context().wrap_socket(link, server_hostname=client.address).close()

    scene.load(greet, 0.5)
    return [CULPRIT]
