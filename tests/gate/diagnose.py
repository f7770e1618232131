"""Provokes one incident on real servers, and holds `quorate diagnose` against it, meanwhile and afterwards. Needs root.

Usage: QUORATE=PROGRAM python3 tests/gate/diagnose.py INCIDENT [--record DIRECTORY] [--logs DIRECTORY]
The name of a shape of run.py gives that healthy cluster, seen from its runner.
"""

import argparse
import gzip
import io
import json
import os
import shutil
import subprocess
import sys
import tarfile
import time
from pathlib import Path

import network
from incidents.scene import BYSTANDER, INCIDENTS, SYSTEMS, Scene
from run import Trial
from shapes import ALL_WORDS, SHAPES, Shape
from systems import ROOT

QUORATE = os.environ.get("QUORATE", str(ROOT / "target/debug/quorate"))
HOME = Path("/mnt")
# The fault has lasted so long at the first diagnosis, and has been over so long at the second.
DURING_SECONDS, AFTER_SECONDS = 22, 120


def write_config(scene):
    cluster = scene.cluster
    lines = ["[clusters.prod]", f'backend = "{cluster.name}"', f"endpoints = {json.dumps(list(map(cluster.make_url, cluster.addresses)))}"]
    if cluster.token and cluster.name != "etcd":
        lines += [f'auth.token_file = "{cluster.save_secret(cluster.token)}"']
    elif cluster.login:
        lines += ['auth.user = "root"', f'auth.password_file = "{cluster.save_secret("root")}"']
    if cluster.shape.tls:
        lines += ['tls = { ca = "ca.crt", cert = "client.crt", key = "client.key" }']
    for address in cluster.addresses:
        lines += [f'[clusters.prod.members."{scene.name(address)}"]', "host = { local = true }"]
        lines += [f'data_dir = "{HOME}/{address}/data"', f'log = "{HOME}/{address}/log"']
    (HOME / "quorate.toml").write_text("\n".join(lines) + "\n")


def run_here(command, home):
    variables = {"PATH": os.environ["PATH"], "HOME": str(home)}
    return subprocess.run(["nice", "-n-10", *command], env=variables, cwd=home, capture_output=True, text=True, check=False)


def diagnose(state, expected, run=run_here):
    """Returns whether the first explanation is right, and the facts."""
    archive = HOME / f"{state}.tar.gz"
    ran = run([QUORATE, f"--config={HOME}/quorate.toml", "diagnose", "prod", f"--save={archive}", "-o", "json", *expected["options"]], HOME)
    assert ran.stdout, ran.stderr
    first = next(iter(json.loads(ran.stdout)["clusters"][0]["diagnosis"].get("explanations", [])), {})
    mechanism, subject = first.get("mechanism"), json.dumps(first.get("subject"))
    is_right = mechanism in expected[state] and BYSTANDER not in subject and (not first or all(name in subject for name in expected["names"]))
    print(f"{'right' if is_right else 'WRONG'}  {sys.argv[1]} {state}: {mechanism} {subject}", flush=True)
    with tarfile.open(archive) as saved:
        document = json.load(saved.extractfile("diagnosis.json"))
    document["clusters"][0]["cluster"] = state
    return is_right, document


def play_incident(incident, keep_logs):
    shape = Shape(SYSTEMS[incident.system], **incident.shape)
    if incident.system == "zookeeper":
        shape.settings += (ALL_WORDS,)
    network.add_addresses()
    # The JVMs of other namespaces have the same process ids.
    network.sh("mkdir -p /tmp/hsperfdata_root /mnt/server; mount -t tmpfs -o mode=755 none /tmp/hsperfdata_root")
    cluster = shape.system(shape, HOME)
    network.sh(f"mount --bind {cluster.programs} /mnt/server")
    cluster.programs = HOME / "server"
    scene = Scene(cluster)
    scene.build()
    write_config(scene)
    expected = {"during": incident.during, "after": incident.after, "options": list(incident.options)}
    with scene.fault:
        expected["names"] = incident.provoke(scene)
        time.sleep(DURING_SECONDS)
        results = [diagnose("during", expected)]
        keep_logs(cluster)
    time.sleep(AFTER_SECONDS)
    results.append(diagnose("after", expected))
    keep_logs(cluster)
    return expected, results


def play_shape(name):
    trial = Trial(argparse.Namespace(shape=name), HOME)
    trial.build()
    expected = {"during": [None], "options": [], "names": []}
    return expected, [diagnose("during", expected, trial.runner.run)]


def shrink(document):
    """Rounds the figures, and leaves out what only the tables and the page show."""
    document = json.loads(json.dumps(document), parse_float=lambda text: float(f"{float(text):.4g}") if abs(float(text)) < 1e4 else round(float(text)))
    for cluster in document["clusters"]:
        activity = cluster["common"]["activity"]
        for member in activity["members"]:
            member.pop("settings", None)
            (member["usage"] or {}).pop("samples", None)
        if history := activity["history"]:
            history |= {"messages": [group for group in history["messages"] if not group["routine"]][:12], "notices": [], "waits": []}
    return document


def record(path, expected, documents):
    """An archive that `diagnose --from` reads, with one cluster for each state, and without the logs."""
    document = shrink(documents[0] | {"clusters": [one["clusters"][0] for one in documents]})
    with gzip.GzipFile(path, "wb", mtime=0) as packed, tarfile.open(fileobj=packed, mode="w", format=tarfile.USTAR_FORMAT) as archive:
        for name, content in ("diagnosis.json", document), ("expected.json", expected):
            data, entry = json.dumps(content, separators=(",", ":")).encode(), tarfile.TarInfo(name)
            entry.size = len(data)
            archive.addfile(entry, io.BytesIO(data))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("name", choices=[*INCIDENTS, *SHAPES], metavar="INCIDENT")
    parser.add_argument("--record", type=Path, help="save the facts of both states there")
    parser.add_argument("--logs", type=Path, help="copy the logs of the servers there")
    options = parser.parse_args()

    def keep_logs(cluster):
        for address in cluster.addresses if options.logs else []:
            shutil.copy(HOME / address / "log", options.logs / f"{options.name}.n{address[-1]}.log")

    network.enter_namespaces()
    # The disk of this machine may really be slow.
    network.sh("mount -t tmpfs -o mode=700 none /mnt")
    expected, results = play_incident(INCIDENTS[options.name], keep_logs) if options.name in INCIDENTS else play_shape(options.name)
    if options.record:
        record(options.record / f"{options.name}.tar.gz", expected, [document for _, document in results])
    sys.exit(not all(is_right for is_right, _ in results))


if __name__ == "__main__":
    main()
