"""The config file and the command of a ZooKeeper server, and a small client of its protocol."""

import socket
import struct
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import NamedTuple, Self

from .network import Endpoint

QUORUM_MAIN = "org.apache.zookeeper.server.quorum.QuorumPeerMain"
STANDALONE_MAIN = "org.apache.zookeeper.server.ZooKeeperServerMain"
NETTY = "org.apache.zookeeper.server.NettyServerCnxnFactory"
LOGBACK = Path(__file__).resolve().with_name("logback.xml")
# These options save CPU time and memory, because many JVMs share the test machine.
CHEAP_JVM = ["-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData"]
CREATE, DELETE, EXISTS, GET, SET, SYNC, CLOSE, LOGIN = 1, 2, 3, 4, 5, 9, -11, 100
NODE_EXISTS = -110
ANY_VERSION = struct.pack(">i", -1)


def format_peer(host: str) -> str:
    return f"{host}:2888:3888"


def build_settings(data: Path, address: str, voters: Iterable[tuple[int, str]] = (), port: int = 2181) -> dict[str, object]:
    """`voters` has the number and the host of each voter. A server without voters is standalone."""
    peers = {f"server.{number}": format_peer(host) for number, host in voters}
    return {"dataDir": data, "clientPort": port, "clientPortAddress": address, **peers}


def build_tls_settings(key_store: Path) -> dict[str, object]:
    """The client port then accepts only TLS."""
    secure = {"secureClientPort": 2181, "serverCnxnFactory": NETTY, "ssl.keyStore.location": key_store}
    return {"clientPort": None, "clientPortAddress": None, **secure}


def write_config(file: Path, settings: Mapping[str, object]) -> None:
    """None leaves a setting out."""
    file.write_text("".join(f"{key}={value}\n" for key, value in settings.items() if value is not None))


def build_command(class_path: str, config: object, jvm: Iterable[str], main: str = QUORUM_MAIN) -> list[str]:
    return ["java", *jvm, "-cp", class_path, main, str(config)]


def pack(data: str | bytes) -> bytes:
    encoded = data.encode() if isinstance(data, str) else data
    return struct.pack(">i", len(encoded)) + encoded


def encode_node(value: str | bytes, is_ephemeral: bool = False) -> bytes:
    """Returns what follows the path in a CREATE request: a node that any client can change."""
    return pack(value) + struct.pack(">ii", 1, 31) + pack("world") + pack("anyone") + struct.pack(">i", is_ephemeral)


class Reply(NamedTuple):
    zxid: int
    error: int
    body: bytes


class Session:
    """Leaving the `with` block only closes the connection. The session then lasts until its timeout."""

    def __init__(self, connection: socket.socket, timeout_ms: int) -> None:
        self.connection = connection
        self.answers = connection.makefile("rb")
        greeting = self.exchange(struct.pack(">iqiq", 0, 0, timeout_ms, 0) + pack(bytes(16)) + b"\0")
        self.id = int.from_bytes(greeting[8:16], signed=True)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.answers.close()
        self.connection.close()

    def exchange(self, request: bytes) -> bytes:
        self.connection.sendall(pack(request))
        answer = self.answers.read(int.from_bytes(self.answers.read(4)))
        if not answer:
            raise ConnectionResetError("the server has closed the connection")
        return answer

    def call(self, operation: int, path: str, rest: bytes = b"") -> Reply:
        answer = self.exchange(struct.pack(">ii", 1, operation) + pack(path) + rest)
        zxid, error = struct.unpack_from(">qi", answer, 4)
        return Reply(zxid, error, answer[16:])

    def log_in(self, user: str, password: str) -> None:
        self.exchange(struct.pack(">iii", -4, LOGIN, 0) + pack("digest") + pack(f"{user}:{password}"))

    def create(self, path: str, value: str | bytes = b"") -> bool:
        return self.call(CREATE, path, encode_node(value)).error == 0

    def exists(self, path: str) -> bool:
        return self.call(EXISTS, path, b"\0").error == 0

    def end(self) -> None:
        self.exchange(struct.pack(">ii", 1, CLOSE))


class Client(Endpoint):
    def open_session(self, timeout_ms: int) -> Session:
        return Session(self.connect(), timeout_ms)

    def ask(self, four_letter_word: str) -> str:
        with self.connect() as connection, connection.makefile("rb") as answer:
            connection.sendall(four_letter_word.encode())
            return answer.read().decode()

    def is_serving(self) -> bool:
        try:
            return "Mode: " in self.ask("srvr")
        except OSError:
            return False

    def leads(self) -> bool:
        return "Mode: leader" in self.ask("srvr")
