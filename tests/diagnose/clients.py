"""A writer for each system, on one connection."""

import base64
import http.client
import json
import socket
import struct
from urllib.parse import urlsplit


def split_address(endpoint):
    parts = urlsplit(endpoint if "://" in endpoint else f"//{endpoint}")
    return parts.hostname, parts.port


class HttpWriter:
    def __init__(self, endpoint):
        self.connection = http.client.HTTPConnection(*split_address(endpoint), timeout=60)

    def send(self, method, path, body):
        self.connection.request(method, path, body)
        response = self.connection.getresponse()
        text = response.read()
        if response.status != 200:
            raise OSError(text)


class EtcdWriter(HttpWriter):
    def write(self, key, value):
        pair = {"key": base64.b64encode(key.encode()).decode(), "value": base64.b64encode(value).decode()}
        self.send("POST", "/v3/kv/put", json.dumps(pair))


class ConsulWriter(HttpWriter):
    def write(self, key, value):
        self.send("PUT", f"/v1/kv{key}", value)


class ZookeeperWriter:
    CREATE, SET_DATA, NODE_EXISTS = 1, 5, -110

    def __init__(self, endpoint):
        self.socket = socket.create_connection(split_address(endpoint), 60)
        self.input = self.socket.makefile("rb")
        self.known = set()
        self.exchange(struct.pack(">iqiq", 0, 0, 60000, 0) + self.pack(bytes(16)) + b"\0")

    @staticmethod
    def pack(data):
        return struct.pack(">i", len(data)) + data

    def exchange(self, request):
        self.socket.sendall(self.pack(request))
        header = self.input.read(4)
        if len(header) < 4:
            raise OSError("the server has closed the connection")
        return self.input.read(struct.unpack(">i", header)[0])

    def call(self, operation, path, rest):
        error = struct.unpack_from(">iqi", self.exchange(struct.pack(">ii", 1, operation) + self.pack(path.encode()) + rest))[2]
        if error not in (0, self.NODE_EXISTS):
            raise OSError(f"{path}: error {error}")

    def create(self, path):
        if path and path not in self.known:
            self.create(path.rpartition("/")[0])
            open_to_all = struct.pack(">ii", 1, 31) + self.pack(b"world") + self.pack(b"anyone")
            self.call(self.CREATE, path, self.pack(b"") + open_to_all + struct.pack(">i", 0))
            self.known.add(path)

    def write(self, key, value):
        self.create(key)
        self.call(self.SET_DATA, key, self.pack(value) + struct.pack(">i", -1))


WRITERS = {"etcd": EtcdWriter, "zookeeper": ZookeeperWriter, "consul": ConsulWriter}
