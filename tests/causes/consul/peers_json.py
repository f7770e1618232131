"""A recovery by hand with raft/peers.json."""

import json
import os

from clusters.namespaces import shell
from harness import NOBODY, provokes

from .server import cluster, joiner, single, stopped_single


def write_peers(server, **fields):
    peer = {"id": (server.data / "node-id").read_text(), "address": f"{server.address}:8300"}
    file = server.data / "raft/peers.json"
    file.write_text(json.dumps([peer | fields]))
    return file


def lose_quorum(**settings):
    survivor, lost = cluster(2, **settings)
    lost.stop()
    return survivor.stop()


@provokes("peers-json-invalid")
def peers_json_in_old_format():
    server = lose_quorum()
    write_peers(server).write_text(json.dumps([f"{server.address}:8300"]))
    yield server.fail_to_start()
    write_peers(server)
    server.start().wait_until_serving()


@provokes("peers-json-invalid")
def peers_json_without_voter():
    server = stopped_single(log_json=True)
    write_peers(server, non_voter=True)
    yield server.fail_to_start()
    write_peers(server)
    server.start().wait_until_serving()


@provokes("peers-json-without-data")
def peers_json_on_new_server():
    server = joiner().start().wait_for_line("Consul agent running").stop()
    file = write_peers(server)
    yield server.fail_to_start()
    file.rename(file.with_suffix(".json.unused"))
    single().start().wait_until_serving()
    server.start().wait_until_serving()


@provokes("peers-json-not-deleted")
def peers_json_in_directory_of_root():
    server = stopped_single().run_as(NOBODY)
    file = write_peers(server)
    shell(f"chown root {file.parent} && chmod 755 {file.parent}")
    yield server.fail_to_start()
    shell(f"mv {file} {file}.applied && chown -R {NOBODY} {server.data}")
    server.start().wait_until_serving()


@provokes("peers-json-large-entry")
def peers_json_after_large_value():
    server = single().start().wait_until_serving()
    value = os.urandom(512 * 1024)
    assert server.request("kv/large", value)
    file = write_peers(server.stop())
    yield server.fail_to_start()
    file.rename(file.with_suffix(".json.unused"))
    assert server.start().wait_until_serving().request("kv/large?raw") == value


@provokes("peers-json-ignored")
def peers_info_missing():
    server = lose_quorum()
    write_peers(server).with_suffix(".info").unlink()
    yield server.start().wait_for_line("Election timeout reached").log
    write_peers(server.stop())
    server.start().wait_until_serving()


@provokes("peers-json-wrong-id")
def peers_json_with_name_as_id():
    server = lose_quorum(log_json=True)
    write_peers(server, id=server.name)
    yield server.start().wait_for_line("aborting election").log
    write_peers(server.stop())
    server.start().wait_until_serving()
