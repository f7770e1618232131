"""A TCP relay, and the ways in which it can copy each direction of a connection."""

import contextlib
import socket
import time

from clusters import network


def copy_slowly(source, sink):
    """At most 300 kB a second."""
    with contextlib.suppress(OSError):
        while data := source.recv(50_000):
            sink.sendall(data)
            time.sleep(len(data) / 300_000)
    with contextlib.suppress(OSError):
        sink.shutdown(socket.SHUT_RDWR)


def copy_without_resets(source, sink):
    """The source can finish writing after the sink has closed, and then read what the sink sent last."""
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            with contextlib.suppress(OSError):
                sink.sendall(data)
    with contextlib.suppress(OSError):
        sink.shutdown(socket.SHUT_WR)


def start_relay(address, target, copy):
    def connect(_):
        with contextlib.suppress(OSError):
            return socket.create_connection(target)

    network.start_relay(socket.create_server(address), connect, copy)
