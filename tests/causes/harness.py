"""What the provocations of all systems share. Each runs alone on a machine of namespaces: see run.py."""

from clusters.namespaces import shell

NOBODY = 65534

PROVOCATIONS = {}


def provokes(cause, versions=""):
    """Registers a generator. It brings the cause about, and yields the log that shows it. Then it does what the fix of the
    catalogue says, and waits until the server serves. `versions` is a pattern for those that have the fault."""

    def register(function):
        assert function.__name__ not in PROVOCATIONS, function.__name__
        PROVOCATIONS[function.__name__] = (cause, versions, function)
        return function

    return register


def mount_small_disk(path, size):
    shell(f"mkdir -p {path} && mount -t tmpfs -o size={size},mode=700 tmpfs {path}")
