"""A client for each system. It keeps one connection from an address of its own, and opens another after an error."""

import http.client
import json
import socket
import ssl
import struct

from clusters.zookeeper import ANY_VERSION, encode_node, pack


class Client:
    def __init__(self, cluster, address, source):
        self.cluster, self.address, self.source, self.link = cluster, address, source, None

    def dial(self):
        link = socket.create_connection((self.address, self.cluster.port), 20, (self.source, 0))
        link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return link

    def send(self, *request, **options):
        try:
            if not self.link:
                self.connect()
            return self.exchange(*request, **options)
        except (OSError, http.client.HTTPException) as error:
            self.close()
            raise OSError(error) from error

    def receive(self, length):
        data = b""
        while len(data) < length:
            if not (more := self.link.recv(length - len(data))):
                raise OSError("the server has closed the connection")
            data += more
        return data

    def close(self):
        if self.link:
            self.link.close()
        self.link = None


def encode_number(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + encode_number(number >> 7)


def encode_message(*fields):
    """Protocol Buffers, from pairs of a field's number and its value."""
    encoded = b""
    for number, value in fields:
        if isinstance(value, int):
            encoded += encode_number(number << 3) + encode_number(value)
        else:
            value = value.encode() if isinstance(value, str) else value
            encoded += encode_number(number << 3 | 2) + encode_number(len(value)) + value
    return encoded


class EtcdClient(Client):
    """It speaks gRPC, because etcd logs its own address for a client of the JSON gateway. It does not read the status of a call."""

    DATA, HEADERS, RESET, SETTINGS, PING, WINDOW = 0, 1, 3, 4, 6, 8
    FRAME_BYTES, WIDE = 16384, 2**31 - 2**16
    token = None

    def connect(self):
        self.link, self.stream, self.credit = self.dial(), -1, 65535
        if self.cluster.context:
            context = ssl.create_default_context(cafile=self.cluster.dir / "ca.crt")
            context.load_cert_chain(self.cluster.dir / "client.pem")
            context.set_alpn_protocols(["h2"])
            self.link = context.wrap_socket(self.link, server_hostname=self.address)
        self.link.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        self.send_frame(self.SETTINGS, 0, 0, struct.pack(">HI", 4, self.WIDE))
        self.send_frame(self.WINDOW, 0, 0, struct.pack(">I", self.WIDE))

    def send_frame(self, kind, flags, stream, body):
        self.link.sendall(struct.pack(">IBI", len(body) << 8 | kind, flags, stream) + body)

    def read_frame(self):
        """Returns whether the current call has ended."""
        head, flags, stream = struct.unpack(">IBI", self.receive(9))
        kind, body = head & 255, self.receive(head >> 8)
        if kind in (self.SETTINGS, self.PING) and not flags:
            self.send_frame(kind, 1, 0, body if kind == self.PING else b"")
        if kind == self.WINDOW and not stream:
            self.credit += int.from_bytes(body, "big")
        return stream == self.stream and (kind == self.RESET or kind in (self.DATA, self.HEADERS) and flags & 1)

    def begin_call(self, method):
        self.stream += 2
        headers = [(":method", "POST"), (":scheme", "http"), (":path", f"/etcdserverpb.{method}"), (":authority", "etcd")]
        token = self.token or self.cluster.token
        headers += [("content-type", "application/grpc"), *[("token", token)] * bool(token)]
        block = "".join(f"\0{chr(len(name))}{name}{chr(len(value))}{value}" for name, value in headers)
        self.send_frame(self.HEADERS, 4, self.stream, block.encode())

    def send_message(self, message):
        """Returns whether the call has ended meanwhile."""
        data = struct.pack(">BI", 0, len(message)) + message
        for start in range(0, len(data), self.FRAME_BYTES):
            part = data[start : start + self.FRAME_BYTES]
            while self.credit < len(part):
                if self.read_frame():
                    return True
            self.credit -= len(part)
            self.send_frame(self.DATA, 0, self.stream, part)
        return False

    def exchange(self, method, *fields):
        self.begin_call(method)
        if not self.send_message(encode_message(*fields)):
            self.send_frame(self.DATA, 1, self.stream, b"")
            while not self.read_frame():
                pass

    def put(self, key, value):
        self.send("KV/Put", (1, key), (2, value))

    def get(self, key):
        self.send("KV/Range", (1, key))

    def put_many(self, keys, value):
        self.send("KV/Txn", *((2, encode_message((2, encode_message((1, key), (2, value))))) for key in keys))

    def watch(self, key, count):
        if not self.link:
            self.connect()
            self.begin_call("Watch/Watch")
        for _ in range(count):
            self.send_message(encode_message((1, encode_message((1, key)))))
        for _ in range(count):
            self.read_frame()


class ZookeeperClient(Client):
    CREATE, EXISTS, GET, SET, CHILDREN, MULTI, CLOSE, LOGIN = 1, 3, 4, 5, 8, 14, -11, 100
    NO_NODE = -101
    timeout_ms, zxid, session, password = 30_000, 0, 0, bytes(16)

    def read_packet(self):
        return self.receive(int.from_bytes(self.receive(4), "big"))

    def connect(self):
        """It asks for its earlier session, as the real client does."""
        self.link = self.dial()
        self.link.sendall(pack(struct.pack(">iqiq", 0, self.zxid, self.timeout_ms, self.session) + pack(self.password)))
        timeout_ms, self.session, self.password = struct.unpack_from(">4xiq4x16s", self.read_packet())
        if not timeout_ms:
            raise OSError("the session has expired")

    def exchange(self, operation, body, number=1):
        """Returns the error code."""
        self.link.sendall(pack(struct.pack(">ii", number, operation) + body))
        return struct.unpack_from(">12xi", self.read_packet())[0]

    def put(self, key, value):
        if self.send(self.SET, pack(key) + pack(value) + ANY_VERSION) == self.NO_NODE:
            if self.send(self.CREATE, pack(key) + encode_node(value)) == self.NO_NODE:
                self.put(key.rpartition("/")[0], b"")
                self.put(key, value)

    def get(self, key):
        self.send(self.GET, pack(key) + b"\0")

    def put_many(self, keys, value):
        """New keys with one parent."""
        self.put(keys[0].rpartition("/")[0], b"")
        parts = (struct.pack(">i?i", self.CREATE, False, -1) + pack(key) + encode_node(value) for key in keys)
        self.send(self.MULTI, b"".join(parts) + struct.pack(">i?i", -1, True, -1))

    def leave(self):
        if self.link:
            self.send(self.CLOSE, b"")
        self.close()


class HttpClient(Client):
    token = None

    def connect(self):
        self.link = http.client.HTTPConnection(self.address, self.cluster.port)
        context = self.cluster.context
        self.link.sock = context.wrap_socket(self.dial(), server_hostname=self.address) if context else self.dial()

    def exchange(self, method, path, body=None):
        token = self.token or self.cluster.token
        data = body if body is None or isinstance(body, bytes) else json.dumps(body)
        self.link.request(method, f"/v1{path}", data, {self.cluster.client_class.token_header: token} if token else {})
        answer = self.link.getresponse().read()
        if not self.link.sock:
            # It would connect again by itself, from another address.
            self.close()
        return answer


class ConsulClient(HttpClient):
    def put(self, key, value):
        self.send("PUT", f"/kv{key}", value)

    def get(self, key):
        self.send("GET", f"/kv{key}")


class VaultClient(HttpClient):
    def put(self, key, value):
        self.send("PUT", f"/app{key}", {"value": value.decode()})

    def get(self, key):
        self.send("GET", f"/app{key}")


CLIENTS = {"etcd": EtcdClient, "zookeeper": ZookeeperClient, "consul": ConsulClient, "vault": VaultClient}
