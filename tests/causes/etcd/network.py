"""Listeners, names and the limit of open files."""

import socket

from clusters.namespaces import shell
from harness import NOBODY, provokes

from .server import Member, plan_cluster, start_wrongly, use_own_resolver


def occupy_port(member, port):
    with socket.create_server((member.address, port)):
        yield member.start().wait_for_exit().log
    member.start().write()


@provokes("port-in-use")
def peer_port_in_use():
    yield from occupy_port(Member(), 2380)


@provokes("port-in-use")
def metrics_port_in_use():
    member = Member().start().write().stop()
    member.flags["listen_metrics_urls"] = f"http://{member.address}:2381"
    yield from occupy_port(member, 2381)


@provokes("address-not-local")
def address_of_another_machine():
    yield from start_wrongly(Member(), listen_peer_urls="http://10.78.0.11:2380")


@provokes("port-permission")
def port_below_1024():
    member = Member()
    member.user = NOBODY
    shell(f"install -d -o {NOBODY} -m 700 {member.data}")
    yield from start_wrongly(member, listen_client_urls=f"http://{member.address}:379")


@provokes("address-not-ip")
def listen_on_a_name():
    yield from start_wrongly(Member(), listen_peer_urls="http://node:2380")


@provokes("own-name-unresolved")
def own_name_unknown():
    hosts = use_own_resolver()
    member = Member()
    member.flags["initial_advertise_peer_urls"] = "http://n1.test:2380"
    # etcd tries for 30 seconds.
    yield member.start().wait_for_exit().log
    hosts.write_text(f"{member.address} n1.test\n")
    member.start().write()


@provokes("peer-name-unresolved")
def name_of_a_peer_unknown():
    hosts = use_own_resolver()
    n1, n2 = plan_cluster(2)
    n1.flags["initial_cluster"] = n2.flags["initial_cluster"] = f"n1={n1.peer_url},n2=http://n2.test:2380"
    yield n1.start().wait_for_line("(prober detected|health check for peer).*lookup n2").log
    hosts.write_text(f"{n2.address} n2.test\n")
    n2.start(initial_advertise_peer_urls="http://n2.test:2380")
    n1.write()


@provokes("srv-records-missing")
def discovery_without_records():
    use_own_resolver()
    yield from start_wrongly(Member(), initial_cluster=None, discovery_srv="cluster.test")


@provokes("open-files")
def few_open_files():
    member = Member()
    member.command = ["prlimit", "--nofile=128", *member.command]
    yield member.start().wait_for_exit().log
    member.command[1] = "--nofile=4096"
    member.start().write()


@provokes("peer-unreachable")
def peer_not_started():
    n1, n2 = plan_cluster(2)
    yield n1.start().wait_for_line("(prober detected|health check for peer).*refused").log
    n2.start()
    n1.write()
