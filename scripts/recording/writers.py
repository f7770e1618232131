"""Clients that change keys, and note what the cluster has acknowledged."""

from typing import Any

from clusters import zookeeper
from clusters.etcd import encode
from clusters.web import HttpClient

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

    def ask_http(self, method: str, path: str, body: object) -> Any:
        return HttpClient.from_url(self.address, 60).call(method, path, body)


class EtcdWriter(Writer):
    def call(self, path: str, body: dict[str, object]) -> Any:
        return self.ask_http("POST", f"/v3/{path}", body)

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


class ZookeeperWriter(Writer):
    """Its session stays open, with its znodes."""

    def __init__(self, address: str) -> None:
        super().__init__(address)
        self.session = zookeeper.Client.from_url(address, 60).open_session(LEASE_TTL_S * 1000)
        self.change(zookeeper.CREATE, "/w", zookeeper.encode_node(b""))

    def change(self, operation: int, path: str, rest: bytes) -> None:
        self.position, error, _ = self.session.call(operation, path, rest)
        if error:
            raise RecordingError(f"ZooKeeper answers {error} for {path}")

    def send_put(self, key: str, value: str, is_leased: bool) -> int:
        if key in self.keys:
            self.change(zookeeper.SET, f"/w/{key}", zookeeper.pack(value) + zookeeper.ANY_VERSION)
        else:
            self.change(zookeeper.CREATE, f"/w/{key}", zookeeper.encode_node(value, is_leased))
        return self.session.id if is_leased else 0

    def send_delete(self, key: str) -> None:
        self.change(zookeeper.DELETE, f"/w/{key}", zookeeper.ANY_VERSION)


WRITERS: dict[str, type[Writer]] = {
    "etcd": EtcdWriter,
    "zookeeper": ZookeeperWriter,
    "consul": ConsulWriter,
}
