import hashlib
import json
import subprocess
import tarfile
import tempfile
import unittest
from pathlib import Path

SCRIPT = Path(__file__).parents[1] / "krew-manifest"
ENDINGS = {"linux/amd64": "linux-x86_64", "linux/arm64": "linux-aarch64", "darwin/arm64": "macos-arm64"}


class Manifest(unittest.TestCase):
    def setUp(self):
        self.dist = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.archives = {platform: self.pack(ending) for platform, ending in ENDINGS.items()}

    def pack(self, ending, files=("quorate", "LICENSE", "THIRD-PARTY.txt")):
        name = f"quorate-1.2.3-rc.1-{ending}"
        with tarfile.open(self.dist / f"{name}.tar.gz", "w:gz") as archive:
            for file in files:
                archive.addfile(tarfile.TarInfo(f"{name}/{file}"))
        return Path(archive.name)

    def run_script(self, tag="v1.2.3-rc.1"):
        return subprocess.run([SCRIPT, self.dist, tag, "https://example.org/a/b/"], capture_output=True, text=True)

    def assert_fails(self, result, text):
        self.assertNotEqual(result.returncode, 0)
        self.assertEqual(result.stdout, "")
        self.assertIn(text, result.stderr)

    def test_each_platform_has_its_own_archive(self):
        for platform in json.loads(self.run_script().stdout)["spec"]["platforms"]:
            archive = self.archives.pop("{os}/{arch}".format(**platform["selector"]["matchLabels"]))
            self.assertEqual(platform["uri"], f"https://example.org/a/b/releases/download/v1.2.3-rc.1/{archive.name}")
            self.assertEqual(platform["sha256"], hashlib.sha256(archive.read_bytes()).hexdigest())
            self.assertIn({"from": f"{archive.name.removesuffix('.tar.gz')}/{platform['bin']}", "to": "."}, platform["files"])
        self.assertEqual(self.archives, {})

    def test_an_incomplete_release_has_no_manifest(self):
        self.assert_fails(self.run_script("1.2.3"), "such as v1.2.3")
        archive = self.pack("macos-arm64", ["LICENSE", "THIRD-PARTY.txt"])
        self.assert_fails(self.run_script(), "lacks quorate-1.2.3-rc.1-macos-arm64/quorate")
        archive.write_text("not an archive")
        self.assert_fails(self.run_script(), "cannot read")
        archive.unlink()
        self.assert_fails(self.run_script(), "cannot read")
