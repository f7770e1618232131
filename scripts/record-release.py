#!/usr/bin/env -S python3 -B
"""Lets a released quorate write the files for the tests of compatibility.

Run it once for each release, as root, with the servers of scripts/servers.
See tests/releases/README.md.
"""

import argparse
import os
import socket
import subprocess
import sys
from collections.abc import Callable
from functools import partial
from pathlib import Path

from recording import (
    containers,
    diagnoses,
    files,
    interface,
    keys,
    labs,
    lost_hosts,
    machines,
    repositories,
    runs,
    salvage,
    vault,
)
from recording.site import SERVERS, RecordingError

# Set in the process that has a host name of its own.
RENAMED = "QUORATE_RECORD_RENAMED"
# Facts name the other processes that write to a disk, so these must see none.
WITH_FACTS = ["files.tar.gz", "files-vault.tar.gz", "diagnoses.tar.gz"]


def list_recorders() -> dict[str, Callable[[Path, Path], None]]:
    """By the name of the file that each writes last."""
    recorders: dict[str, Callable[[Path, Path], None]] = {
        "variables.txt": interface.record_names,
        "lab.tar.gz": labs.record_lab,
        "recovery-restart.tar.gz": runs.record_restart,
        "recovery-packed.tar.gz": runs.record_packed_recovery,
        "recovery-keys-counter.tar.gz": keys.record_counter_restore,
        "recovery-lost-member.tar.gz": lost_hosts.record_lost_member,
        "salvage.tar.gz": salvage.record_salvage,
        "containers.tar.gz": containers.record_container_runs,
        "sudo.tar.gz": machines.record_sudo_run,
        "pods.tar.gz": machines.record_pod_run,
        "files.tar.gz": files.record_files,
        "diagnoses.tar.gz": diagnoses.record_diagnoses,
        "files-vault.tar.gz": vault.record_files,
        "lab-vault.tar.gz": vault.record_lab,
        "recovery-vault.tar.gz": vault.record_recovery,
    }
    for backend in SERVERS:
        for name, record in [
            ("recovery", labs.record_recovery),
            ("recovery-keys", keys.record_key_restore),
            ("repository", repositories.record_repositories),
        ]:
            recorders[f"{name}-{backend}.tar.gz"] = partial(record, backend=backend)
    for backend in lost_hosts.REBUILD_VERSIONS:
        rebuild = partial(lost_hosts.record_rebuild, backend=backend)
        recorders[f"recovery-rebuilt-{backend}.tar.gz"] = rebuild
    return recorders


def record_in_namespaces(program: Path, directory: Path, name: str) -> bool:
    """Drill evidence contains the host name, under a hash."""
    command = ["unshare", "--uts"]
    if name in WITH_FACTS:
        # The shell is process 1 there, and reaps the servers.
        command += [
            "--pid",
            "--fork",
            "--mount-proc",
            "sh",
            "-c",
            '"$@"; exit $?',
            "sh",
        ]
    command += [sys.executable, "-B", __file__, str(program), str(directory)]
    env = os.environ | {RENAMED: "1"}
    return subprocess.call([*command, "--only", name], env=env) == 0


def record_file(program: Path, directory: Path, name: str) -> None:
    directory.mkdir(parents=True, exist_ok=True)
    try:
        list_recorders()[name](program, directory)
    except BaseException:
        # Some archives are tried after they are written.
        (directory / name).unlink(missing_ok=True)
        raise


def is_committed(directory: Path) -> bool:
    command = ["git", "-C", str(directory), "ls-tree", "HEAD"]
    return bool(subprocess.run(command, capture_output=True, check=False).stdout)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path, help="the released quorate")
    parser.add_argument("directory", type=Path, help="tests/releases/VERSION")
    parser.add_argument(
        "--only",
        action="append",
        choices=list_recorders(),
        metavar="FILE",
        help="record only this file (default: all that are missing)",
    )
    args = parser.parse_args()
    wanted = args.only or list_recorders()
    names = [name for name in wanted if not (args.directory / name).exists()]
    if not names:
        parser.error(f"{args.directory} has these files: each is recorded only once")
    if is_committed(args.directory):
        parser.error(f"{args.directory} is committed: a release is recorded only once")
    if os.geteuid() != 0:
        parser.error("run it as root: it hides the host name in a namespace")
    program, directory = args.program.resolve(), args.directory.resolve()
    if RENAMED not in os.environ:
        is_whole = all(record_in_namespaces(program, directory, name) for name in names)
        return 0 if is_whole else 1
    socket.sethostname("localhost")
    os.umask(0o022)
    try:
        record_file(program, directory, names[0])
    except (RecordingError, subprocess.CalledProcessError) as error:
        print(f"error: {error}", file=sys.stderr)
        print("hint: run it again to record the missing files", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
