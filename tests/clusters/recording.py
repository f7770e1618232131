"""Writes what servers have answered, in the form that tests/common/replay.rs serves again."""

import gzip
import json
import random
import socket
from collections.abc import Iterable
from pathlib import Path

from .web import HttpClient

# As long as a network of `choose_network`, so that lengths in binary answers stay right.
RECORDED_NETWORK = "198.51.100"
# The address, the request, the status, the headers and the body.
Line = tuple[str, str, int, dict[str, str], bytes]


def choose_network() -> str:
    """Each server has an address of its own, and the usual ports of its system."""
    dice = random.SystemRandom()
    return f"127.{dice.randrange(100, 250)}.{dice.randrange(10, 100)}"


def read_page(client: HttpClient, path: str) -> Line:
    status, headers, body = client.send("GET", path)
    kept = {name: value for name, value in headers.items() if name in ("Location", "Date") or name.startswith("X-Consul-")}
    return f"{client.host}:{client.port}", path, status, kept, body


def write_recording(path: Path, lines: Iterable[Line], network: str, hidden: dict[str, str] | None = None) -> None:
    """Each byte of a body is one character. `hidden` has a replacement for each text that belongs to this machine."""
    text = "".join(json.dumps([*line[:4], line[4].decode("latin-1")]) + "\n" for line in lines)
    # The name of the host is in the names of gauges, and in strings of JSON.
    own = {network: RECORDED_NETWORK, f".{socket.gethostname()}.": ".host.", f"{Path.home()}/": "/home/server/"}
    own |= {f'\\"{socket.gethostname()}\\"': '\\"host\\"', f'\\"{Path.home()}\\"': '\\"/home/server\\"'}
    for old, new in ((hidden or {}) | own).items():
        text = text.replace(old, new)
    path.parent.mkdir(exist_ok=True)
    path.write_bytes(gzip.compress(text.encode(), mtime=0))
