"""The config file and myid."""

from clusters.namespaces import shell
from harness import NOBODY, provokes

from .server import Server, listen, serve_all, server_line


def refuse_settings(settings):
    server = Server()
    valid = dict(server.settings)
    yield server.set(settings).fail_to_start()
    server.settings = valid
    server.serve()


def refuse_myid(text):
    server = Server()
    server.myid.write_text(text)
    yield server.fail_to_start()
    server.myid.write_text("1\n")
    server.serve()


@provokes("myid-missing")
def no_myid():
    server = Server()
    server.myid.unlink()
    yield server.fail_to_start()
    server.myid.write_text("1\n")
    server.serve()


@provokes("myid-invalid")
def myid_with_a_space():
    yield from refuse_myid("1 \n")


@provokes("myid-not-listed")
def myid_of_no_member():
    yield from refuse_myid("7\n")


@provokes("myid-duplicate")
def two_lines_with_one_address():
    server = Server(1, voters=2).set({"server.2": server_line(1)})
    yield server.start().wait_for_lines("our own ID")
    serve_all(server.stop().set({"server.2": server_line(2)}), Server(2, voters=2))


@provokes("myid-too-large")
def myid_255_with_extended_types():
    server = Server().set({"extendedTypesEnabled": "true", "server.1": None, "server.255": server_line(1)})
    server.myid.write_text("255\n")
    yield server.start().wait_for_lines("Server ID is too large", "LOOKING")
    server.myid.write_text("1\n")
    server.set({"server.1": server_line(1), "server.255": None}).restart()


@provokes("config-missing")
def no_config_file():
    server = Server()
    yield server.fail_to_start(config=server.home / "conf/zoo.cfg")
    server.serve()


@provokes("dynamic-config-missing")
def no_dynamic_config_file():
    server = Server()
    members = server.home / "zoo.cfg.dynamic.100000000"
    yield server.set({"server.1": None, "reconfigEnabled": "true", "dynamicConfigFile": members}).fail_to_start()
    members.write_text(f"server.1={server_line(1)}\n")
    server.serve()


@provokes("config-not-writable")
def reconfig_in_a_directory_of_root():
    server = Server().set({"reconfigEnabled": "true"})
    server.user = NOBODY
    shell(f"chown -R {NOBODY} {server.data}")
    yield server.fail_to_start()
    shell(f"chown {NOBODY} {server.home}")
    server.serve()


@provokes("server-line-invalid")
def server_line_without_election_port():
    yield from refuse_settings({"server.1": "10.77.0.1:2888"})


@provokes("server-line-invalid")
def server_line_with_a_comment():
    yield from refuse_settings({"server.1": f"{server_line(1)} # first"})


@provokes("server-line-invalid")
def server_line_with_an_open_bracket():
    yield from refuse_settings({"server.1": "[::1:2888:3888"})


@provokes("client-address-conflict")
def two_client_ports():
    server = Server().set({"clientPort": 2182, "server.1": f"{server_line(1)};10.77.0.1:2181"})
    yield server.fail_to_start()
    server.set({"clientPort": None, "clientPortAddress": None}).serve()


@provokes("config-invalid")
def number_with_a_comment():
    yield from refuse_settings({"tickTime": "2000 # ms"})


@provokes("config-invalid")
def no_init_limit():
    yield from refuse_settings({"initLimit": None})


@provokes("config-invalid")
def server_lines_beside_a_dynamic_file():
    yield from refuse_settings({"dynamicConfigFile": "zoo.cfg.dynamic"})


@provokes("metrics-provider")
def class_is_not_a_provider():
    yield from refuse_settings({"metricsProvider.className": "org.apache.zookeeper.metrics.MetricsProvider"})


# The jars of 3.9.5 that scripts/servers installs lack this provider.
@provokes("metrics-provider", versions=r"3\.8\.3")
def metrics_port_in_use():
    server = Server().set({"metricsProvider.className": "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider"})
    with listen("", 7000):
        yield server.fail_to_start()
        server.set({"metricsProvider.httpPort": 7001}).serve()
