"""What clients and agents do to Consul."""

import contextlib
import signal
import socket
import struct
import time

from network import find_address, until

from incidents.scene import CULPRIT, incident


def start_agent(scene):
    address = find_address(7)
    scene.cluster.start(address)
    until("the agent has joined", lambda: scene.cluster.write(address))
    return address


def register(scene, service, count, status="passing"):
    client = scene.connect()
    for number in range(count):
        check = {"CheckID": service, "Name": service, "ServiceID": service, "Status": status}
        node = {"Node": f"host-{number}", "Address": f"10.92.0.{100 + number}"}
        client.send("PUT", "/catalog/register", node | {"Service": {"Service": service, "Port": 80}, "Check": check})
    client.close()


@incident("consul", "reads-on-leader", is_traceless=True, options=("--symptom=slow",))
def reads_without_stale(scene):
    register(scene, "web", 20)
    leader = scene.find_leader()
    scene.load(lambda client, _: client.send("GET", "/catalog/service/web"), 0.02, clients=4, address=start_agent(scene))
    return [scene.name(leader)]


@incident("consul", "agents-flap")
def agent_stalls(scene):
    address = start_agent(scene)
    scene.repeat(lambda _: scene.pause(address, 12), 4)
    time.sleep(30)
    return ["n7"]


@incident("consul", "dead-services")
def dead_instances_stay_listed(scene):
    register(scene, "web", 5)
    register(scene, "batch", 120, "critical")
    return ["batch"]


@incident("consul", "refused-credentials", login=True)
def deleted_token(scene):
    def read(client, _):
        client.token = "7c1e0d52-90aa-4b7e-8f13-6a2d3c4e5f60"
        client.get("/shop/carts/1")

    scene.load(read, 0.3)
    return [CULPRIT]


@incident("consul", "rate-limit")
def rate_limit(scene):
    cluster, address = scene.cluster, scene.cluster.find_followers()[0]
    cluster.shape.settings = (("limits", {"rpc_rate": 30, "rpc_max_burst": 30}),)
    cluster.configure(address, cluster.dir / address)
    cluster.processes[address].send_signal(signal.SIGHUP)
    scene.load(lambda client, _: client.get("/shop/carts/1"), 0.02, clients=5, address=address)
    return [CULPRIT]


@incident("consul", "dns-recursor", settings=(("recursors", ["10.92.0.53"]),))
def silent_recursor(scene):
    silent = scene.fault.enter_context(socket.socket(type=socket.SOCK_DGRAM))
    silent.bind(("10.92.0.53", 53))
    query = struct.pack(">6H", 1, 0x100, 1, 0, 0, 0) + b"\7example\4test\0" + struct.pack(">HH", 1, 1)

    def ask(_):
        with socket.socket(type=socket.SOCK_DGRAM) as link, contextlib.suppress(TimeoutError):
            link.settimeout(0.3)
            link.sendto(query, (scene.cluster.addresses[0], 8600))
            link.recv(512)

    scene.repeat(ask, 0.1)
    return ["10.92.0.53"]


@incident("consul", "remote-datacenter")
def other_datacenter_is_gone(scene):
    scene.load(lambda client, _: client.send("GET", "/catalog/services?dc=west"), 0.4)
    return ["west"]


@incident("consul", "too-large")
def value_too_large(scene):
    scene.load(lambda client, _: client.put("/shop/catalogue", b"x" * 600_000), 0.7)
    return [CULPRIT]


@incident("consul", "watch-leak", is_traceless=True, settings=(("limits", {"http_max_conns_per_client": 10_000}),), options=("--symptom=memory",))
def blocking_queries_pile_up(scene):
    address = scene.find_leader()

    def block(_):
        for _ in range(10):
            link = scene.connect(address).dial()
            link.sendall(b"GET /v1/kv/never?index=999999999&wait=40s HTTP/1.1\r\nHost: consul\r\n\r\n")
            held.append(link)

    held = []
    scene.fault.callback(lambda: [link.close() for link in held])
    scene.repeat(block, 0.15)
    return [CULPRIT]


@incident("consul", "failed-handshakes", tls=True)
def http_at_a_tls_port(scene):
    def ask(client, _):
        with client.dial() as link:
            link.sendall(b"GET /v1/status/leader HTTP/1.1\r\nHost: consul\r\n\r\n")
            link.recv(100)

    scene.load(ask, 0.5)
    return [CULPRIT]
