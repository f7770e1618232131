"""What clients do to ZooKeeper."""

import struct
import time

from clusters.zookeeper import pack

from incidents.scene import CULPRIT, incident


@incident("zookeeper", "client-pauses")
def client_pauses(scene):
    def work_and_pause(client, _):
        client.timeout_ms = 4000
        client.get("/shop")
        time.sleep(7)
        for _ in range(2):
            try:
                client.get("/shop")
            except OSError:
                continue

    scene.load(work_and_pause, 0.1)
    return [CULPRIT]


@incident("zookeeper", "data-piles-up")
def heap_full_of_znodes(scene):
    client = scene.connect()
    for table in range(480):
        client.put_many([f"/warehouse/tables/t{table}/part_{part}" for part in range(200)], b"x" * 50)
    client.leave()
    # A follower saves a snapshot when it starts.
    scene.cluster.heap = "52m"
    for address in scene.cluster.addresses:
        scene.restart(address)
    return ["/warehouse/"]


@incident("zookeeper", "too-large")
def value_too_large(scene):
    scene.load(lambda client, _: client.put("/shop/catalogue", b"x" * 1_100_000), 1)
    return [CULPRIT]


@incident("zookeeper", "stale-client")
def client_has_seen_a_later_zxid(scene):
    def read(client, _):
        client.zxid = 0x9_0000_0001
        client.get("/shop")

    scene.load(read, 0.5)
    return [CULPRIT]


@incident("zookeeper", "refused-credentials")
def unknown_login_scheme(scene):
    def log_in(client, _):
        client.send(client.LOGIN, bytes(4) + pack("token") + pack("old"), number=-4)
        client.close()

    scene.load(log_in, 0.5)
    return []


@incident("zookeeper", "watch-leak", is_traceless=True)
def leaked_watches(scene):
    def watch(client, turn):
        for number in range(40):
            client.send(client.EXISTS, pack(f"/tasks/{turn}-{number}") + b"\1")

    scene.load(watch, 0.2)
    return [CULPRIT]


@incident("zookeeper", "old-files", settings=("snapCount=200",))
def logs_are_never_purged(scene):
    address = scene.cluster.find_followers()[0]
    scene.move_to_small_disk(address, "300m")
    client = scene.connect()
    for _ in range(2850):
        client.put("/status/all", b"x" * 100_000)
    client.leave()
    return [scene.name(address)]


@incident("zookeeper", "request-flood", is_traceless=True, options=("--symptom=slow",))
def polling_in_a_loop(scene):
    def poll(client, _):
        client.get("/shop")
        client.link.sendall(pack(struct.pack(">ii", 1, client.EXISTS) + pack("/shop") + b"\0") * 200)
        for _ in range(200):
            client.read_packet()

    scene.load(poll, 0.08)
    return [CULPRIT]
