"""A TCP relay whose clients can finish writing after the target has closed, and then read its last words."""

import contextlib
import socket
import threading


def in_background(function, *arguments):
    threading.Thread(target=function, args=arguments, daemon=True).start()


def copy(source, sink):
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            with contextlib.suppress(OSError):
                sink.sendall(data)
    with contextlib.suppress(OSError):
        sink.shutdown(socket.SHUT_WR)


def accept_all(listener, target):
    while True:
        client, _ = listener.accept()
        server = socket.create_connection(target)
        in_background(copy, client, server)
        in_background(copy, server, client)


def relay_without_resets(address, target):
    in_background(accept_all, socket.create_server(address), target)
