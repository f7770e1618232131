import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

SCRIPTS = Path(__file__).parents[1]
VARIANT = "servers.d/consul/1.14.11-wal"
# A real build takes minutes.
GO = """#!/bin/sh
[ "$1" = build ] || exit 0
until [ "$1" = -o ]; do shift; done
printf '#!/bin/sh\\necho Consul v1.14.11+wal\\n' >"$2/consul" && chmod +x "$2/consul"
"""


class Cache(unittest.TestCase):
    def test_a_variant_is_built_again_when_its_sources_change(self):
        top = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copy(SCRIPTS / "servers", top)
        shutil.copytree(SCRIPTS / VARIANT, top / VARIANT)
        (top / "go").write_text(GO)
        (top / "go").chmod(0o755)

        def obtain(*options):
            variables = {"PATH": f"{top}:{os.defpath}", "QUORATE_SERVERS": top / "cache", "HOME": top}
            return subprocess.check_output([top / "servers", "--quiet", *options, "consul@1.14.11-wal"], env=variables, text=True).split()[-1]

        self.assertEqual([obtain(), obtain()], ["built", "cached"])
        with open(top / VARIANT / "go.mod", "a") as file:
            file.write("// changed\n")
        self.assertEqual([obtain("--list"), obtain(), obtain()], ["missing", "built", "cached"])
        (top / "cache/consul/1.14.11-wal/sources").unlink()
        self.assertEqual(obtain(), "built")


class Newest(unittest.TestCase):
    def test_the_newest_release_that_is_installed_is_taken(self):
        top = Path(self.enterContext(tempfile.TemporaryDirectory()))

        def install(directory, version):
            (top / directory).mkdir(mode=0o755, parents=True, exist_ok=True)
            (top / directory / "consul").write_text(f"#!/bin/sh\necho Consul v{version}\n")
            (top / directory / "consul").chmod(0o755)

        def choose(**variables):
            variables |= {"PATH": f"{top}/bin:{top}/base", "QUORATE_SERVERS": top / "cache", "HOME": top}
            fields = subprocess.check_output([SCRIPTS / "servers", "--newest", "--quiet", "consul"], env=variables, text=True).split()
            return fields[1], fields[3]

        # Without a Consul of this machine.
        (top / "base").mkdir()
        for name in "bash", "cat", "dirname", "find", "head", "sed", "sha256sum", "sort", "tr":
            (top / "base" / name).symlink_to(shutil.which(name))
        self.assertEqual(choose(), ("-", "missing"))
        install("bin", "1.9.17")
        self.assertEqual(choose(), ("-", "missing"), "older than any that is supported")
        install("bin", "1.13.9")
        self.assertEqual(choose(), ("1.13.9", "PATH"))
        (top / "bin").chmod(0o777)
        self.assertEqual(choose(), ("-", "missing"), "quorate would not run it")
        (top / "bin").chmod(0o755)
        install("cache/consul/1.13.10", "1.13.10")
        install("cache/consul/1.20.0-patched", "1.20.0")
        self.assertEqual(choose(), ("1.13.10", "cached"))
        self.assertEqual(choose(QUORATE_CONSUL=top / "bin/consul"), ("1.13.9", "environment"))
