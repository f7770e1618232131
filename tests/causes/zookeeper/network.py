"""Ports, addresses and names."""

import contextlib

from clusters.namespaces import shell
from clusters.waiting import wait
from clusters.zookeeper import NETTY
from harness import NOBODY, provokes

from .server import NO_LEADER, Server, listen, serve_all, server_line, set_hosts

ELSEWHERE = "10.78.0.1"


def occupy_port(server, port):
    with listen("", port):
        yield server.fail_to_start()
    server.serve()


@provokes("port-in-use")
def client_port_in_use():
    yield from occupy_port(Server(), 2181)


@provokes("port-in-use")
def client_port_of_netty_in_use():
    yield from occupy_port(Server(voters=0).set({"serverCnxnFactory": NETTY}), 2181)


@provokes("port-in-use")
def election_port_in_use():
    server = Server(1, voters=2)
    with listen("", 3888):
        yield server.fail_to_start()
    serve_all(server, Server(2, voters=2))


@provokes("port-in-use")
def jmx_port_in_use():
    set_hosts("10.77.0.1 node")
    server = Server()
    server.jvm = [f"-Dcom.sun.management.jmxremote.{option}" for option in ["port=9999", "authenticate=false", "ssl=false"]]
    yield from occupy_port(server, 9999)


@provokes("port-in-use")
def quorum_port_in_use():
    server = Server()
    with listen("", 2888):
        yield server.start().wait_for_lines("Couldn't bind", "LOOKING")
    server.restart()


# A member of an ensemble only warns.
@provokes("admin-server-port")
def admin_port_of_standalone_in_use():
    server = Server(voters=0).set({"admin.enableServer": "true"})
    with listen("", 8080):
        yield server.fail_to_start()
        server.set({"admin.serverPort": 8081}).serve()


@provokes("address-not-local")
def client_address_of_another_machine():
    server = Server().set({"clientPortAddress": ELSEWHERE})
    yield server.fail_to_start()
    server.set({"clientPortAddress": server.address}).serve()


@provokes("address-not-local")
def own_line_behind_nat():
    server = Server(2, voters=2).set({"server.2": f"{ELSEWHERE}:2889:3889"})
    yield server.fail_to_start()
    other = Server(1, voters=2).set({"server.2": "10.77.0.2:2889:3889"})
    serve_all(other, server.set({"quorumListenOnAllIPs": "true"}))


@provokes("port-permission")
def client_port_below_1024():
    server = Server().set({"clientPort": 181})
    server.user = NOBODY
    shell(f"chown -R {NOBODY} {server.data}")
    yield server.fail_to_start()
    server.set({"clientPort": 2181}).serve()


@provokes("own-name-unresolved")
def own_name_unknown():
    set_hosts()
    server = Server(1, voters=2).set({"server.1": "n1.invalid:2888:3888"})
    yield server.fail_to_start()
    set_hosts("10.77.0.1 n1.invalid")
    serve_all(server, Server(2, voters=2))


@provokes("own-name-stale", versions=r"3\.8\.[0-3]$")
def own_name_resolves_too_late():
    set_hosts()
    lines = {"server.2": "n2.invalid:2888:3888"}
    other, leader = Server(1, voters=2), Server(2, voters=2).set(lines)
    leader.jvm = ["-Dzookeeper.electionPortBindRetry=0"]
    leader.start().wait_for_lines("Unresolved address")
    set_hosts("10.77.0.2 n2.invalid")
    other.start()
    yield leader.wait_for_lines("Couldn't bind to")
    leader.restart()


@provokes("peer-name-unresolved")
def peer_name_unknown():
    server = Server(1, voters=2).set({"server.2": "n2.invalid:2888:3888"})
    yield server.start().wait_for_lines("UnknownHostException")
    serve_all(server.stop().set({"server.2": server_line(2)}), Server(2, voters=2))


@provokes("listens-on-loopback")
def host_name_on_loopback():
    set_hosts("127.0.1.1 node")
    server = Server(1, voters=2).set({"server.1": "node:2888:3888"})
    # The other member starts later, because on one machine it could connect to 127.0.1.1.
    yield server.start().wait_for_lines("election bind port", NO_LEADER)
    set_hosts("10.77.0.1 node")
    serve_all(server.stop(), Server(2, voters=2))


@provokes("peer-unreachable")
def peer_not_started():
    server = Server(1, voters=2)
    yield server.start().wait_for_lines("Cannot open channel", "ConnectException")
    Server(2, voters=2).serve()
    server.wait_until_serving()


@provokes("connection-limit")
def too_many_connections_of_one_client():
    server = Server(voters=0).set({"maxClientCnxns": 3}).serve()
    with contextlib.ExitStack() as held:

        def is_refused():
            """One at a time: the server counts a connection only after a moment."""
            with contextlib.suppress(OSError):
                held.enter_context(server.connect())
            return "Too many connections" in server.log.read_text()

        wait("a connection is refused", is_refused)
        yield server.log
    server.set({"maxClientCnxns": 100}).restart()
