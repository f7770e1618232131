"""Key restores (plan versions 10 and 14) that were killed after their first writes."""

import json
import shutil
import subprocess
from base64 import b64decode
from pathlib import Path

from clusters.etcd import encode
from clusters.zookeeper import ANY_VERSION, DELETE, SET, pack

from .labs import CONFIG, KEYS, LAB_OPTIONS, put_key, start_lab, wait_for_quorum
from .runs import require_plan_version
from .site import SERVERS, RecordingError, Site, open_site, wait_until
from .writers import WRITERS, EtcdWriter, Writer, ZookeeperWriter

# After the backup, a client gives this key another value, and deletes the others.
CHANGED_KEY, CHANGED_VALUE = KEYS[0], "changed"
# The counter of sequential children of `/w` in the backup.
CHILDREN_MADE = 40


def damage_keys(writer: Writer) -> None:
    deleted = [key for key in KEYS if key != CHANGED_KEY]
    if isinstance(writer, EtcdWriter):
        changed = {"key": encode(CHANGED_KEY), "value": encode(CHANGED_VALUE)}
        writer.call("kv/put", dict(changed))
        for key in deleted:
            writer.call("kv/deleterange", {"key": encode(key)})
    elif isinstance(writer, ZookeeperWriter):
        data = pack(CHANGED_VALUE) + ANY_VERSION
        writer.change(SET, f"/{CHANGED_KEY}", data)
        for key in deleted:
            writer.change(DELETE, f"/{key}", ANY_VERSION)
    else:
        writer.ask_http("PUT", f"/v1/kv/{CHANGED_KEY}", CHANGED_VALUE.encode())
        for key in deleted:
            writer.ask_http("DELETE", f"/v1/kv/{key}", b"")


def kill_restore(site: Site, backend: str, options: str = "") -> None:
    root = "/" if backend == "zookeeper" else ""
    line = f"snapshot restore backup {backend} {CONFIG} --overwrite --rate 2 --yes"
    line += f" {options}"
    command = [str(site.program), *line.split(), *(f"--key={root}{k}" for k in KEYS)]
    with subprocess.Popen(
        command,
        cwd=site.dir,
        env=site.env,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.PIPE,
        text=True,
    ) as process:

        def has_written() -> bool:
            if process.poll() is not None:
                raise RecordingError(f"no kill in the restore: {process.communicate()}")
            logs = site.dir.glob("state/quorate/recover/*/keys-written.jsonl")
            return any(log.read_text().count("\n") >= 4 for log in logs)

        try:
            wait_until("some keys are written", has_written)
        finally:
            process.kill()


def save_mark(site: Site, writer: EtcdWriter) -> None:
    found = writer.call("kv/range", {"key": encode("quorate.upkeep")})
    mark = b64decode(found["kvs"][0]["value"])
    if json.loads(mark)["format"] != 2:
        raise RecordingError(f"the upkeep lock does not have version 2: {mark!r}")
    (site.dir / "mark.json").write_bytes(mark)


def record_key_restore(program: Path, directory: Path, backend: str) -> None:
    with open_site(program, f"keys-{backend}", [backend]) as site:
        options = LAB_OPTIONS[backend] if backend == "zookeeper" else ""
        [address] = start_lab(site, backend, f"--nodes 1 {options}")
        wait_for_quorum(site, "healthy")
        for key in KEYS:
            put_key(backend, address, key)
        site.run(f"snapshot save {CONFIG} --to backup --timeout 30s")
        writer = WRITERS[backend](address)
        damage_keys(writer)
        kill_restore(site, backend)
        if isinstance(writer, EtcdWriter):
            save_mark(site, writer)
        archive = directory / f"recovery-keys-{backend}.tar.gz"
        pack_killed_restore(site, archive, 10, backend)


def record_counter_restore(program: Path, directory: Path) -> None:
    """Also of a znode whose children were all deleted before the backup."""
    with open_site(program, "keys-counter", ["zookeeper"]) as site:
        options = f"--nodes 1 {LAB_OPTIONS['zookeeper']}"
        [address] = start_lab(site, "zookeeper", options)
        wait_for_quorum(site, "healthy")
        for key in KEYS:
            put_key("zookeeper", address, key)
        writer = ZookeeperWriter(address)
        for number in range(CHILDREN_MADE):
            writer.put(f"child{number}", "")
            writer.delete(f"child{number}")
        site.run(f"snapshot save {CONFIG} --to backup --timeout 30s")
        writer.change(DELETE, "/w", ANY_VERSION)
        damage_keys(writer)
        kill_restore(site, "zookeeper", "--key=/w")
        archive = directory / "recovery-keys-counter.tar.gz"
        pack_killed_restore(site, archive, 14, "zookeeper")


def pack_killed_restore(site: Site, archive: Path, version: int, backend: str) -> None:
    site.run("lab kill n1 --signal TERM")
    require_plan_version(site.dir / "state", version)
    site.record("recover status -o json", None, prints=["unfinished"])
    expected = {"version": SERVERS[backend], "keys": KEYS, "running": ["n1"]}
    replaced = {CHANGED_KEY: CHANGED_VALUE}
    site.write_json("expected.json", {**expected, "replaced": replaced})
    site.pack(archive)
    # The tests expect only what the release itself can do with these files.
    for verb in ["resume", "rollback"]:
        site.run("lab down --all")
        shutil.rmtree(site.dir / "state")
        subprocess.run(["tar", "-xzf", archive], cwd=site.dir, check=True)
        site.run("lab start n1 --wait")
        site.run(f"recover {verb} --yes {CONFIG}")
