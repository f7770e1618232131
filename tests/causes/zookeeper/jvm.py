"""The JVM, its class path, and the limits of its process."""

import contextlib

from clusters.namespaces import ROOT, SERVER, shell
from harness import provokes

from .server import Server


def refuse_option(option):
    server = Server()
    server.jvm = [option]
    yield server.fail_to_start()
    server.jvm = []
    server.serve()


@provokes("jvm-option")
def option_of_an_older_java():
    yield from refuse_option("-XX:+UseParNewGC")


@provokes("jvm-option")
def heap_size_with_wrong_unit():
    yield from refuse_option("-Xmx1gb")


@provokes("jvm-option")
def initial_heap_above_maximum():
    yield from refuse_option("-Xms1g")


@provokes("jvm-option")
def two_collectors():
    yield from refuse_option("-XX:+UseG1GC")


@provokes("jvm-memory")
def heap_above_the_limit():
    server = Server()
    limits = [f"--as={8 << 30}"]
    server.jvm = ["-Xmx16g"]
    yield server.fail_to_start(limits=limits)
    server.jvm = []
    server.start(limits=limits).wait_until_serving()


@provokes("heap-too-small")
def data_larger_than_heap():
    server = Server().serve().write(30, size=900_000).stop()
    server.jvm = ["-Xmx24m"]
    yield server.start().wait_for_lines("OutOfMemoryError")
    server.jvm = ["-Xmx256m"]
    server.restart().assert_has_data(30)


def lack_jars(prefix):
    server = Server()
    complete = server.class_path
    server.class_path = ":".join(str(jar) for jar in SERVER.glob("lib/*.jar") if not jar.name.startswith(prefix))
    yield server.fail_to_start()
    server.class_path = complete
    server.serve()


@provokes("class-missing")
def no_server_jar():
    yield from lack_jars("zookeeper")


@provokes("class-missing")
def no_metrics_jar():
    yield from lack_jars("metrics-core")


@provokes("snappy-library")
def temporary_directory_with_noexec():
    shell("mkdir tmp && mount -t tmpfs -o noexec tmpfs tmp")
    server = Server().set({"snapshot.compression.method": "snappy"})
    server.jvm = [f"-Djava.io.tmpdir={ROOT}/tmp"]
    yield server.start().wait_for_lines("UnsatisfiedLinkError")
    server.jvm += [f"-Dorg.xerial.snappy.tempdir={server.home}"]
    server.restart()


@provokes("open-files")
def more_clients_than_files():
    server = Server().set({"maxClientCnxns": 0, "clientPortListenBacklog": 200})
    server.start(limits=["--nofile=100"]).wait_until_serving()
    with contextlib.ExitStack() as clients:
        for _ in range(100):
            clients.enter_context(server.connect())
        yield server.wait_for_lines("Too many open files")
    server.stop().start(limits=["--nofile=1000"]).wait_until_serving()
    with contextlib.ExitStack() as clients:
        for _ in range(100):
            clients.enter_context(server.connect())
        server.write()
