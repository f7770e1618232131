"""Times a recovery from outside, in the same way for quorate and for the steps by hand.

A client at each member tries to write until one write is acknowledged. It then asks its member whether the cluster has all
its voters, and whether a request through that member reaches the quorum.

    stopwatch.py SYSTEM TOKEN SURVIVOR OTHER...

As a program it takes the HOST:PORT of each member, writes only through the survivor, and prints both moments on the monotonic clock.
"""

import base64
import http.client
import json
import os
import socket
import statistics
import struct
import sys
import threading
import time
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

# Parts of the time by hand.
WRITE_GOAL, VOTERS_GOAL = 0.5, 0.9

# Seconds between two attempts of a client, for one request, and for the cluster after its recovery has ended.
PAUSE, REQUEST_TIMEOUT, PATIENCE = 0.1, 1, 300


class Member(NamedTuple):
    """`netns` names a network namespace, for a server that listens only on its own loopback."""

    address: str
    token: str = ""
    netns: str = ""
    takes_writes: bool = True


class Times(NamedTuple):
    """Seconds until a client has written, until all voters serve, and until the recovery has ended."""

    write: float
    voters: float
    end: float


def request_json(member: Member, method: str, path: str, body: object = None) -> Any:
    connection = http.client.HTTPConnection(member.address, timeout=REQUEST_TIMEOUT)
    headers = {"X-Consul-Token": member.token, "X-Vault-Token": member.token} if member.token else {}
    # Without a leader, etcd would hold a request back, and that would delay its stop.
    headers["Grpc-Metadata-hasleader"] = "true"
    try:
        connection.request(method, path, None if body is None else json.dumps(body), headers)
        response = connection.getresponse()
        text = response.read()
    finally:
        connection.close()
    if response.status not in (200, 204):
        raise OSError(f"{path}: HTTP status {response.status}")
    return json.loads(text or "{}")


class Etcd:
    KEY = base64.b64encode(b"stopwatch").decode()

    def write(self, member: Member) -> None:
        request_json(member, "POST", "/v3/kv/put", {"key": self.KEY, "value": self.KEY})

    def serves(self, member: Member, voters: int) -> bool:
        members = request_json(member, "POST", "/v3/cluster/member/list", {})["members"]
        request_json(member, "POST", "/v3/kv/range", {"key": self.KEY})
        return sum(not one.get("isLearner") for one in members) == voters


class Zookeeper:
    CREATE, CLOSE = 1, -11

    def connect(self, member: Member) -> socket.socket:
        host, port = member.address.rsplit(":", 1)
        return socket.create_connection((host, int(port)), timeout=REQUEST_TIMEOUT)

    def write(self, member: Member) -> None:
        """Creates an ephemeral node with a sequence number, in a session of its own."""

        def pack(text: bytes) -> bytes:
            return struct.pack(">i", len(text)) + text

        with self.connect(member) as connection, connection.makefile("rb") as answers:

            def exchange(request: bytes) -> bytes:
                connection.sendall(pack(request))
                return answers.read(struct.unpack(">i", answers.read(4))[0])

            exchange(struct.pack(">iqiq", 0, 0, 4000, 0) + pack(bytes(16)))
            acl = struct.pack(">ii", 1, 31) + pack(b"world") + pack(b"anyone")
            answer = exchange(struct.pack(">ii", 1, self.CREATE) + pack(b"/stopwatch") + pack(b"") + acl + struct.pack(">i", 3))
            connection.sendall(pack(struct.pack(">ii", 2, self.CLOSE)))
        if answer[12:16] != bytes(4):
            raise OSError(f"error {answer[12:16].hex()}")

    def serves(self, member: Member, _: int) -> bool:
        with self.connect(member) as connection, connection.makefile("rb") as answer:
            connection.sendall(b"srvr")
            return any(line in (b"Mode: leader\n", b"Mode: follower\n") for line in answer)


class Consul:
    def write(self, member: Member) -> None:
        # Without a leader, a server holds a write back, and retries it only after a random pause.
        if not request_json(member, "GET", "/v1/status/leader"):
            raise OSError("there is no leader")
        request_json(member, "PUT", "/v1/kv/stopwatch", "")

    def serves(self, member: Member, voters: int) -> bool:
        servers = request_json(member, "GET", "/v1/operator/raft/configuration?stale")["Servers"] or []
        # A stale read is answered from the data of this server.
        request_json(member, "GET", "/v1/kv/stopwatch?stale")
        request_json(member, "GET", "/v1/kv/stopwatch?consistent")
        return sum(server["Voter"] for server in servers) == voters


class Vault:
    def write(self, member: Member) -> None:
        request_json(member, "POST", "/v1/cubbyhole/stopwatch", {"written": "yes"})

    def serves(self, member: Member, voters: int) -> bool:
        # A standby may only redirect requests, so the active server answers for the votes of all.
        if request_json(member, "GET", "/v1/sys/health?standbyok=true")["standby"]:
            return bool(request_json(member, "GET", "/v1/sys/leader")["leader_address"])
        servers = request_json(member, "GET", "/v1/sys/storage/raft/configuration")["data"]["config"]["servers"]
        return sum(server["voter"] for server in servers) == voters


SYSTEMS: dict[str, Etcd | Zookeeper | Consul | Vault] = {"etcd": Etcd(), "zookeeper": Zookeeper(), "consul": Consul(), "vault": Vault()}


class Clients:
    """One thread for each member. They end when all members serve at the same time."""

    def __init__(self, system: str, members: Sequence[Member]) -> None:
        self.system, self.members = SYSTEMS[system], members
        self.writes: list[float] = []
        self.all_served: list[float] = []
        self.serving = [False] * len(members)
        self.ended = threading.Event()
        for at in range(len(members)):
            threading.Thread(target=self.keep_asking, args=[at], daemon=True).start()

    def keep_asking(self, at: int) -> None:
        member = self.members[at]
        if member.netns:
            with open(f"/run/netns/{member.netns}") as namespace:
                os.setns(namespace, os.CLONE_NEWNET)
        while not self.ended.is_set():
            try:
                if not self.writes and member.takes_writes:
                    self.system.write(member)
                    self.writes.append(time.monotonic())
                self.serving[at] = bool(self.writes) and self.system.serves(member, len(self.members))
            except (OSError, http.client.HTTPException, struct.error):
                self.serving[at] = False
            if all(self.serving):
                self.all_served.append(time.monotonic())
                self.ended.set()
            self.ended.wait(PAUSE)

    def wait(self) -> tuple[float, float]:
        """The moments of the first write, and at which all voters served."""
        if not self.ended.wait(PATIENCE):
            sys.exit(f"error: the cluster has not come back: {len(self.writes)} writes; members that serve: {self.serving}")
        return self.writes[0], self.all_served[0]


def time_recovery(system: str, members: Sequence[Member], recover: Callable[[], object]) -> Times:
    began = time.monotonic()
    clients = Clients(system, members)
    try:
        recover()
        end = time.monotonic()
        write, voters = clients.wait()
    finally:
        clients.ended.set()
    return Times(write - began, voters - began, end - began)


def print_times(pairs: Sequence[tuple[Times, Times]], has_goals: bool) -> None:
    """Each pair has quorate first. The second row compares the first write with all the work by hand, up to its last voter."""
    for name, ours, theirs, goal in (
        ("clients write", "write", "write", WRITE_GOAL),
        ("  against all voters by hand", "write", "voters", WRITE_GOAL),
        ("all voters serve", "voters", "voters", VOTERS_GOAL),
        ("the last command ends", "end", "end", None),
    ):
        times = [(getattr(one, ours), getattr(other, theirs)) for one, other in pairs]
        mine, by_hand = (statistics.median(side) for side in zip(*times, strict=True))
        ratio = statistics.median(one / other for one, other in times)
        verdict = f"   goal {goal:.2f}x: {'met' if ratio <= goal else 'MISSED'}" if goal and has_goals else ""
        print(f"  {name:29} {mine:6.1f} s   against {by_hand:6.1f} s    {ratio:5.2f}x{verdict}", flush=True)


if __name__ == "__main__":
    system, token, *addresses = sys.argv[1:]
    print(*Clients(system, [Member(address, token, takes_writes=at == 0) for at, address in enumerate(addresses)]).wait())
