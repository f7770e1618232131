"""Addresses and ports."""

import socket

from clusters.namespaces import shell
from harness import NOBODY, provokes

from .server import correct, single


def occupy(server, kind, port):
    with socket.socket(type=kind) as other:
        other.bind((server.address, port))
        if kind == socket.SOCK_STREAM:
            other.listen()
        yield server.fail_to_start()
    server.start().wait_until_serving()


@provokes("port-in-use")
def rpc_port_in_use():
    yield from occupy(single(), socket.SOCK_STREAM, 8300)


@provokes("port-in-use")
def gossip_port_in_use():
    yield from occupy(single(log_json=True), socket.SOCK_DGRAM, 8301)


@provokes("port-in-use")
def dns_port_in_use():
    yield from occupy(single(), socket.SOCK_DGRAM, 8600)


@provokes("port-permission")
def dns_on_port_53():
    yield from correct(single(ports={"dns": 53}).run_as(NOBODY), ports=None)


@provokes("port-duplicate")
def https_on_http_port():
    yield from correct(single(ports={"https": 8500}), ports={"https": -1})


@provokes("address-not-local")
def bind_address_of_other_machine():
    yield from correct(single(bind_addr="10.78.0.1"), bind_addr="10.77.0.1")


@provokes("address-not-local")
def client_address_of_other_machine():
    yield from correct(single(client_addr="10.78.0.1", log_json=True), client_addr="10.77.0.1")


@provokes("address-ambiguous")
def two_private_addresses():
    shell("ip addr add 10.78.0.1/24 dev lo")
    yield from correct(single(bind_addr=None), bind_addr="10.77.0.1")


@provokes("address-not-found")
def network_not_up():
    shell("ip link set lo down")
    server = single(bind_addr=None)
    yield server.fail_to_start()
    shell("ip link set lo up")
    server.configure(bind_addr=server.address).start().wait_until_serving()


@provokes("address-not-ip")
def template_for_missing_interface():
    yield from correct(single(bind_addr='{{ GetInterfaceIP "eth7" }}'), bind_addr="10.77.0.1")


@provokes("address-not-ip")
def bind_address_is_name():
    yield from correct(single(bind_addr="node"), bind_addr="10.77.0.1")


@provokes("address-not-ip")
def advertise_address_with_port():
    yield from correct(single(advertise_addr="10.77.0.1:8301"), advertise_addr="10.77.0.1")


@provokes("advertise-unspecified")
def advertise_any_address():
    yield from correct(single(advertise_addr="0.0.0.0"), advertise_addr="10.77.0.1")
