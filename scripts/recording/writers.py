"""Clients that change keys, and note what the cluster has acknowledged."""

import json
import socket
import struct
from base64 import b64encode
from typing import Any
from urllib.request import ProxyHandler, Request, build_opener

from .site import RecordingError

# Longer than any test, and no default of quorate.
LEASE_TTL_S = 86_400


class Writer:
    """Keys are below `w/`, or the children of `/w`."""

    def __init__(self, address: str) -> None:
        self.address = address
        self.keys: dict[str, str] = {}
        # The id of the lease, or of the session that owns the znode.
        self.owners: dict[str, int] = {}
        # Revision or zxid of the last change. Consul reports none.
        self.position = 0

    def put(self, key: str, value: str, is_leased: bool = False) -> None:
        owner = self.send_put(key, value, is_leased)
        self.keys[key] = value
        if owner:
            self.owners[key] = owner

    def delete(self, key: str) -> None:
        self.send_delete(key)
        del self.keys[key]
        self.owners.pop(key, None)

    def send_put(self, key: str, value: str, is_leased: bool) -> int:
        """Returns the owner, or 0."""
        raise NotImplementedError

    def send_delete(self, key: str) -> None:
        raise NotImplementedError

    def ask_http(self, method: str, path: str, body: bytes) -> Any:
        request = Request(f"http://{self.address}{path}", body, method=method)
        with build_opener(ProxyHandler({})).open(request, timeout=60) as answer:
            return json.load(answer)


def encode(text: str) -> str:
    return b64encode(text.encode()).decode()


class EtcdWriter(Writer):
    def call(self, path: str, body: dict[str, object]) -> Any:
        return self.ask_http("POST", f"/v3/{path}", json.dumps(body).encode())

    def send_put(self, key: str, value: str, is_leased: bool) -> int:
        lease = 0
        if is_leased:
            lease = int(self.call("lease/grant", {"TTL": LEASE_TTL_S})["ID"])
        body = {"key": encode(f"w/{key}"), "value": encode(value), "lease": lease}
        self.position = int(self.call("kv/put", body)["header"]["revision"])
        return lease

    def send_delete(self, key: str) -> None:
        answer = self.call("kv/deleterange", {"key": encode(f"w/{key}")})
        self.position = int(answer["header"]["revision"])


class ConsulWriter(Writer):
    def send_put(self, key: str, value: str, is_leased: bool) -> int:
        if self.ask_http("PUT", f"/v1/kv/w/{key}", value.encode()) is not True:
            raise RecordingError(f"Consul did not write {key}")
        return 0

    def send_delete(self, key: str) -> None:
        self.ask_http("DELETE", f"/v1/kv/w/{key}", b"")


def frame(data: bytes) -> bytes:
    return struct.pack(">i", len(data)) + data


class ZookeeperWriter(Writer):
    """The records of zookeeper.jute. Its session stays open, with its znodes."""

    CREATE, DELETE, SET_DATA = 1, 2, 5
    ANY_VERSION = struct.pack(">i", -1)
    OPEN_ACL = struct.pack(">ii", 1, 31) + frame(b"world") + frame(b"anyone")

    def __init__(self, address: str) -> None:
        super().__init__(address)
        host, port = address.split(":")
        self.connection = socket.create_connection((host, int(port)), 60)
        self.answers = self.connection.makefile("rb")
        connect = struct.pack(">iqiq", 0, 0, LEASE_TTL_S * 1000, 0) + frame(bytes(16))
        self.session: int = struct.unpack(">iiq", self.exchange(connect)[:16])[2]
        self.change(self.CREATE, "/w", frame(b"") + self.OPEN_ACL + bytes(4))

    def exchange(self, request: bytes) -> bytes:
        self.connection.sendall(frame(request))
        return self.answers.read(struct.unpack(">i", self.answers.read(4))[0])

    def change(self, operation: int, path: str, rest: bytes) -> None:
        request = struct.pack(">ii", 1, operation) + frame(path.encode()) + rest
        _, self.position, error = struct.unpack(">iqi", self.exchange(request)[:16])
        if error:
            raise RecordingError(f"ZooKeeper answers {error} for {path}")

    def send_put(self, key: str, value: str, is_leased: bool) -> int:
        data = frame(value.encode())
        if key in self.keys:
            self.change(self.SET_DATA, f"/w/{key}", data + self.ANY_VERSION)
        else:
            flags = struct.pack(">i", is_leased)
            self.change(self.CREATE, f"/w/{key}", data + self.OPEN_ACL + flags)
        return self.session if is_leased else 0

    def send_delete(self, key: str) -> None:
        self.change(self.DELETE, f"/w/{key}", self.ANY_VERSION)


WRITERS: dict[str, type[Writer]] = {
    "etcd": EtcdWriter,
    "zookeeper": ZookeeperWriter,
    "consul": ConsulWriter,
}
