"""An archive of `diagnose --save` for each system, and the reports about it."""

import shutil
import threading
from functools import partial
from pathlib import Path

from . import files, vault
from .labs import CONFIG, KEYS, put_key, start_lab, wait_for_quorum
from .site import ALL_SERVERS, Site, open_site


def record_diagnoses(program: Path, directory: Path) -> None:
    with open_site(program, "diagnoses", list(ALL_SERVERS)) as site:
        (site.dir / "config").mkdir()
        (site.dir / "config/empty.toml").write_text("")
        files.write_limits(site)
        for backend in ALL_SERVERS:
            save_diagnosis(site, backend)
            replay = f"diagnose --from {backend}.tar.gz"
            for limits in ["empty", "low", "high"]:
                options = f"--config config/{limits}.toml --fail-on never"
                site.record(f"{replay} {options} -o json")
            site.record(f"{replay} --fail-on never -o prometheus")
            site.record(f"{replay} --only quorum-lost", 0)
        shutil.rmtree(site.dir / "state", ignore_errors=True)
        site.pack(directory / "diagnoses.tar.gz")


def save_diagnosis(site: Site, backend: str) -> None:
    """The leader has crashed and returned, and a client writes during the window."""
    addresses = start_lab(site, backend)
    wait_for_quorum(site, "healthy")
    members = site.read_json(f"check {CONFIG}", None)["clusters"][0]["members"]
    [leader] = [member["name"] for member in members if member["role"] == "leader"]
    site.run(f"lab kill {leader}")
    wait_for_quorum(site, "at-risk")
    site.run(f"lab start {leader} --wait")
    wait_for_quorum(site, "healthy")
    put = (
        partial(vault.put_secret, site)
        if backend == "vault"
        else partial(put_key, backend)
    )
    ended = threading.Event()

    def write() -> None:
        while not ended.wait(0.2):
            for key in KEYS:
                put(addresses[0], key)

    writer = threading.Thread(target=write)
    writer.start()
    try:
        options = "--window 5s --deep --timeout 20s --fail-on never"
        site.run(f"diagnose {CONFIG} {options} --save {backend}.tar.gz")
    finally:
        ended.set()
        writer.join()
    site.run("lab down --all")
