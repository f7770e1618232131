"""The config file, and the listener that it describes."""

import socket

from clusters.namespaces import shell
from harness import NOBODY, provokes

from .server import Server, correct


@provokes("config-missing")
def config_file_missing():
    server = Server()
    server.config.unlink()
    yield from correct(server)


@provokes("config-permission")
def config_file_of_root():
    server = Server().run_as(NOBODY)
    server.config.chmod(0o600)
    yield server.fail_to_start()
    shell(f"chown {NOBODY} {server.config}")
    server.start().wait_until_serving()


@provokes("config-syntax")
def brace_missing():
    server = Server()
    server.config.write_text(server.config.read_text().removesuffix("}\n"))
    yield from correct(server)


@provokes("config-invalid")
def duration_invalid():
    yield from correct(Server(max_lease_ttl="1year"), max_lease_ttl="8760h")


@provokes("mlock-unset")
def disable_mlock_missing():
    yield from correct(Server(disable_mlock=None), disable_mlock=True)


@provokes("mlock-failed")
def mlock_not_permitted():
    server = Server(disable_mlock=False).run_as(NOBODY)
    limit = ["prlimit", "--memlock=65536"]
    yield server.fail_to_start(limit)
    server.configure(disable_mlock=True).start(limit).wait_until_serving()


@provokes("cluster-address-unset")
def cluster_addr_missing():
    yield from correct(Server(cluster_addr=None), cluster_addr="https://10.77.0.1:8201")


@provokes("port-in-use")
def api_port_taken():
    server = Server()
    with socket.create_server((server.address, 8200)):
        yield server.fail_to_start()
    server.start().wait_until_serving()


@provokes("cluster-port-in-use")
def cluster_port_taken():
    server = Server()
    with socket.create_server((server.address, 8201)):
        yield server.start().unseal().wait_for_line("address already in use").log
    server.stop().start().wait_until_serving()


@provokes("address-not-local")
def address_of_another_machine():
    yield from correct(
        Server(listener={"address": "10.78.0.1:8200"}, log_format="json"),
        listener={"address": "10.77.0.1:8200"},
    )


@provokes("certificate-file")
def tls_key_of_root():
    server = Server().use_tls().run_as(NOBODY)
    yield server.fail_to_start()
    shell(f"chown {NOBODY} {server.tls_key}")
    server.start().wait_until_serving()


@provokes("certificate-key-mismatch")
def tls_key_of_another_server():
    server = (
        Server()
        .use_tls()
        .configure(listener={"tls_key_file": str(Server(2).use_tls().tls_key)})
    )
    yield from correct(server, listener={"tls_key_file": str(server.tls_key)})
