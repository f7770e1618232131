"""A TCP relay, and the ways in which it can copy each direction of a connection."""

import contextlib
import socket
import threading
import time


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


def in_background(function, *arguments):
    threading.Thread(target=function, args=arguments, daemon=True).start()


def accept_all(listener, target, copy):
    while True:
        client, _ = listener.accept()
        try:
            server = socket.create_connection(target)
        except OSError:
            client.close()
            continue
        in_background(copy, client, server)
        in_background(copy, server, client)


def start_relay(address, target, copy):
    in_background(accept_all, socket.create_server(address), target, copy)
