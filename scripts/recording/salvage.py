"""A stopped etcd with a damaged database, its backup, and a salvaged snapshot."""

import json
import mmap
import re
import shutil
from pathlib import Path

from .labs import CONFIG, KEYS, put_key
from .runs import start_etcd
from .site import SERVERS, RecordingError, Site, open_site
from .writers import EtcdWriter

DATA_DIR = "lab/n1/data"
# Only the salvaged snapshot has it.
NEWEST_KEY = "after-the-backup"
# On the page that is lost.
LOST_KEY = "w/user30"


def write_old_keys(site: Site, address: str) -> None:
    """After a restore, as after a long life, the WAL does not have them."""
    writer = EtcdWriter(address)
    for number in range(10, 50):
        writer.put(f"user{number}", "0" * 900)
    writer.call("kv/compaction", {"revision": writer.position, "physical": True})
    site.run(f"snapshot save {CONFIG} --to first.db --timeout 30s")
    site.run("lab kill n1")
    shutil.rmtree(site.dir / DATA_DIR)
    site.run(f"recover run {CONFIG} --snapshot first.db --yes")
    for name in ["first.db", "first.db.json"]:
        (site.dir / name).unlink()


def erase_pages(database: Path, key: str) -> None:
    with database.open("r+b") as file:
        for found in re.finditer(key.encode(), file.read()):
            file.seek(found.start() // mmap.PAGESIZE * mmap.PAGESIZE)
            file.write(bytes(mmap.PAGESIZE))


def record_salvage(program: Path, directory: Path) -> None:
    with open_site(program, "salvage", ["etcd"]) as site:
        [address] = start_etcd(site, 1)
        write_old_keys(site, address)
        (site.dir / "backups").mkdir()
        site.run(f"snapshot save {CONFIG} --to backups/ --timeout 30s")
        put_key("etcd", address, NEWEST_KEY)
        site.run("lab kill n1")
        erase_pages(site.dir / DATA_DIR / "member/snap/db", LOST_KEY)
        site.record(f"snapshot salvage {DATA_DIR} new.db -o json", 1)
        for path in site.dir.glob("new.db*"):
            path.unlink()
        site.run(f"snapshot salvage {DATA_DIR} backups/rescued.db", 1)
        manifest = json.loads((site.dir / "backups/rescued.db.json").read_text())
        if manifest["schema"] != "quorate.snapshot/v3":
            raise RecordingError(f"the manifest has the schema {manifest['schema']}")
        site.record("snapshot list backups -o json")
        site.record("snapshot verify backups/rescued.db -o json", None)
        expected = {"version": SERVERS["etcd"], "keys": [*KEYS, NEWEST_KEY]}
        site.write_json("expected.json", expected)
        site.pack(directory / "salvage.tar.gz")
        # The tests expect only what the release itself can do with these files.
        site.run(f"recover run {CONFIG} --snapshot backups/rescued.db --yes")
