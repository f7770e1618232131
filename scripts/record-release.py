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
from pathlib import Path

from recording import containers, files, interface, labs, repositories, runs
from recording.site import SERVERS, RecordingError

# Set in the process that has a host name of its own.
RENAMED = "QUORATE_RECORD_RENAMED"


def record_release(program: Path, directory: Path) -> None:
    directory.mkdir(parents=True)
    interface.record_names(program, directory)
    labs.record_lab(program, directory)
    for backend in SERVERS:
        labs.record_recovery(program, directory, backend)
        repositories.record_repositories(program, directory, backend)
    runs.record_restart(program, directory)
    runs.record_packed_recovery(program, directory)
    containers.record_container_runs(program, directory)
    files.record_files(program, directory)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path, help="the released quorate")
    parser.add_argument("directory", type=Path, help="tests/releases/VERSION")
    args = parser.parse_args()
    if args.directory.exists():
        parser.error(f"{args.directory} exists: a release is recorded only once")
    if os.geteuid() != 0:
        parser.error("run it as root: it hides the host name in a namespace")
    # Drill evidence contains the host name, under a hash.
    if RENAMED not in os.environ:
        command = ["unshare", "--uts", sys.executable, "-B", *sys.argv]
        os.execvpe(command[0], command, {**os.environ, RENAMED: "1"})
    socket.sethostname("localhost")
    os.umask(0o022)
    try:
        record_release(args.program.resolve(), args.directory.resolve())
    except (RecordingError, subprocess.CalledProcessError) as error:
        print(f"error: {error}", file=sys.stderr)
        print(f"hint: remove {args.directory}, and run it again", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
