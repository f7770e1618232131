"""What the provocations of all systems share. Each runs alone on a machine of namespaces: see run.py."""

import pathlib
import re
import subprocess
import time

# An empty file system. The programs or jars of the server are in SERVER.
ROOT = pathlib.Path("/srv")
SERVER = ROOT / "server"
NOBODY = 65534
PATIENCE = 120

PROVOCATIONS = {}


def provokes(cause, versions=""):
    """Registers a generator. It brings the cause about, and yields the log that shows it. Then it does what the fix of the
    catalogue says, and waits until the server serves. `versions` is a pattern for those that have the fault."""

    def register(function):
        assert function.__name__ not in PROVOCATIONS, function.__name__
        PROVOCATIONS[function.__name__] = (cause, versions, function)
        return function

    return register


def wait(what, holds):
    end = time.monotonic() + PATIENCE
    while not holds():
        assert time.monotonic() < end, f"not in time: {what}"
        time.sleep(0.2)


def shell(line):
    done = subprocess.run(line, shell=True, cwd=ROOT, capture_output=True, text=True, timeout=PATIENCE)
    assert done.returncode == 0, f"{line}\n{done.stdout}{done.stderr}"
    return done.stdout


def mount_small_disk(path, size):
    shell(f"mkdir -p {path} && mount -t tmpfs -o size={size},mode=700 tmpfs {path}")


class Process:
    """A server whose runs append to one log, as under a service manager."""

    def __init__(self, name):
        self.log = ROOT / f"{name}.log"
        self.child = None
        self.run_began = 0

    def spawn(self, argv, user=None, env=None):
        with open(self.log, "ab") as log:
            self.run_began = log.tell()
            who = {} if user is None else {"user": user, "group": user, "extra_groups": []}
            self.child = subprocess.Popen(
                [str(word) for word in argv], stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=ROOT, env=env, **who
            )
        return self

    def stop(self):
        self.child.kill()
        self.child.wait()
        return self

    def wait_for_exit(self):
        wait("the server exits", lambda: self.child.poll() is not None)
        return self

    def wait_for_line(self, pattern, times=1):
        wait(pattern, lambda: len(re.findall(pattern, self.log.read_bytes()[self.run_began :].decode(errors="replace"))) >= times)
        return self
