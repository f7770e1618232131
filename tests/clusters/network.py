"""Free ports, TCP connections and relays."""

import collections
import socket
import ssl
import threading
from collections.abc import Callable
from dataclasses import KW_ONLY, dataclass
from typing import Any, Self
from urllib.parse import urlsplit

Copy = Callable[[socket.socket, socket.socket], object]
RESERVED_PORTS: collections.deque[socket.socket] = collections.deque(maxlen=100)


def find_port() -> int:
    """The socket stays bound, so that the kernel gives the port to no other program. A server can still listen on it."""
    holder = socket.socket()
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    holder.bind(("127.0.0.1", 0))
    RESERVED_PORTS.append(holder)
    return int(holder.getsockname()[1])


@dataclass
class Endpoint:
    host: str
    port: int
    timeout: float | None = 30
    _: KW_ONLY
    tls: ssl.SSLContext | None = None
    server_name: str | None = None
    # A test can pass sockets of another network namespace.
    open_socket: Callable[[], socket.socket] = socket.socket

    @classmethod
    def from_url(cls, url: str, timeout: float | None = 30, **options: Any) -> Self:
        """The scheme may be missing. It is ignored: only the option `tls` enables TLS."""
        parts = urlsplit(url if "://" in url else f"//{url}")
        assert parts.hostname and parts.port, f"{url} has no host or no port"
        return cls(parts.hostname, parts.port, timeout, **options)

    def connect(self) -> socket.socket:
        connection = self.open_socket()
        try:
            connection.settimeout(self.timeout)
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            connection.connect((self.host, self.port))
            return self.tls.wrap_socket(connection, server_hostname=self.server_name or self.host) if self.tls else connection
        except OSError:
            connection.close()
            raise


def start_relay(listener: socket.socket, connect: Callable[[socket.socket], socket.socket | None], copy: Copy) -> None:
    """`connect` gets each client and returns its server, or None to close it. `copy` runs once for each direction."""

    def serve(client: socket.socket, server: socket.socket) -> None:
        with client, server:
            requests = threading.Thread(target=copy, args=(client, server), daemon=True)
            requests.start()
            copy(server, client)
            requests.join()

    def accept() -> None:
        while True:
            client, _ = listener.accept()
            if server := connect(client):
                threading.Thread(target=serve, args=(client, server), daemon=True).start()
            else:
                client.close()

    threading.Thread(target=accept, daemon=True).start()
