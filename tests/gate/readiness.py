"""`drill run readiness` must pass exactly where a recovery from the backup then works. Needs root.

Usage: QUORATE=PROGRAM python3 tests/gate/readiness.py NUMBER      (from 0; each odd one is spoiled)
"""

import contextlib
import json
import os
import random
import shlex
import shutil
import subprocess
import sys
import time
from pathlib import Path

import network
from network import sh, until
from shapes import ALL_WORDS, Shape
from systems import ROOT, Consul, Etcd, Vault, Zookeeper

QUORATE = os.environ.get("QUORATE", str(ROOT / "target/debug/quorate"))
SPOILED = [
    (Etcd, "setting"),
    (Zookeeper, "setting"),
    (Consul, "setting"),
    (Vault, "setting"),
    (Etcd, "certificate"),
    (Consul, "certificate"),
    (Vault, "token"),
    (Zookeeper, "backup-damaged"),
    (Consul, "backup-in-data"),
    (Etcd, "program"),
    (Etcd, "key"),
    (Consul, "key"),
    (Vault, "key"),
    (Zookeeper, "class-path"),
    (Etcd, "retention"),
    (Etcd, "flag-and-variable"),
]
TOKEN_SECONDS = 25
VARIABLES = {"retention": "ETCD_AUTO_COMPACTION_RETENTION=1d ", "flag-and-variable": "ETCD_DATA_DIR=/var/lib/etcd "}


class SetUp:
    def __init__(self, number, directory):
        dice, (system, fault) = random.Random(number), SPOILED[number // 2 % len(SPOILED)]
        has_tls = fault in ("certificate", "key") or dice.random() < 0.5
        size = 3 if fault == "certificate" or system is Zookeeper else dice.choice([1, 3])
        settings = (ALL_WORDS,) if system is Zookeeper else ()
        self.cluster = system(Shape(system, size=size, tls=has_tls, settings=settings), directory)
        self.fault, self.dir, self.variables = fault if number % 2 else None, directory, ""
        self.homes = [directory / address for address in self.cluster.addresses]
        self.backups = (self.homes[0] / "data" if self.fault == "backup-in-data" else directory) / "backups"

    def build(self):
        self.cluster.form()
        self.commands = [self.cluster.processes[address].args[2:] for address in self.cluster.addresses]
        self.backups.mkdir(0o700)
        self.token = self.cluster.token
        if self.fault == "token":
            made = self.cluster.call(self.cluster.addresses[0], "v1/auth/token/create", {"ttl": TOKEN_SECONDS}, "PUT")
            self.token, self.expiry = made["auth"]["client_token"], time.monotonic() + TOKEN_SECONDS
        self.write_config()
        saved = self.run("backup", "prod")
        assert saved.returncode == 0, saved.stderr

    def write_config(self):
        cluster = self.cluster
        urls = [cluster.make_url(address) for address in cluster.addresses]
        lines = ["[clusters.prod]", f'backend = "{cluster.name}"', f"endpoints = {json.dumps(urls)}", 'timeout = "20s"']
        lines += [f'snapshots = "{self.backups}"']
        lines += [f'auth.token_file = "{cluster.save_secret(self.token)}"'] if self.token else []
        lines += ['tls = { ca = "ca.crt", cert = "client.crt", key = "client.key" }'] if cluster.shape.tls else []
        for home, url, command in zip(self.homes, urls, self.commands):
            name = f"server.{home.name[-1]}" if cluster.name == "zookeeper" else f"n{home.name[-1]}"
            pattern = f"'^[^ ]*(etcd|java|consul|vault) .*{home}/'"
            service = {
                "start": f"{self.variables}setsid {shlex.join(map(str, command))} >>{home}/log 2>&1 &",
                "stop": f"while pkill -9 -f {pattern}; do sleep 0.1; done",
                "status": f"pgrep -f {pattern} || exit 3",
            }
            lines += [f'[clusters.prod.members."{name}"]', f'endpoint = "{url}"', "host = { local = true }"]
            lines += [f'data_dir = "{home}/data"', *(f"service.{verb} = {json.dumps(line)}" for verb, line in service.items())]
        (self.dir / "quorate.toml").write_text("\n".join(lines) + "\n")

    def spoil(self):
        if self.fault == "setting" and self.cluster.name == "etcd":
            self.variables = "ETCD_QUOTA_BACKEND_BYTES=8GB "
        elif self.fault == "setting":
            sh(f"""cd {self.dir}; sed -i 's/^tickTime=.*/tickTime=2s/; s/"node_name"/"log_levle": "info", &/
                   s/"disable_mlock"/"max_lease_ttl": "a week", &/' 10.*/{self.cluster.settings_file}""")
        elif self.fault == "certificate":
            # Renewed by another CA, which the servers do not trust.
            sh(f"""cd {self.dir}; openssl req -x509 -key server.key -out server.crt -subj /CN=server -days 9""")
        elif self.fault == "backup-damaged":
            sh(f"for file in {self.backups}/*/version-2/*; do printf spoiled | dd of=$file bs=1 seek=40 conv=notrunc status=none; done")
        elif self.fault == "key":
            (self.dir / "server.key").unlink()
        elif self.fault == "class-path":
            for command in self.commands:
                command[command.index("-cp") + 1] = "/opt/removed/*"
        elif self.fault in VARIABLES:
            self.variables = VARIABLES[self.fault]
        elif self.fault == "program":
            self.commands = [["/opt/removed/etcd", *command[1:]] for command in self.commands]
        self.write_config()

    def run(self, *words):
        variables = {"PATH": f"{os.environ['PATH']}:{self.cluster.programs}", "HOME": str(self.dir)}
        return subprocess.run([QUORATE, *words], env=variables, cwd=self.dir, capture_output=True, text=True, check=False)

    def recover(self):
        """After the loss of all disks. Returns whether every server takes a write then, and what quorate has said."""
        cluster = self.cluster
        for address, home in zip(cluster.addresses, self.homes):
            cluster.kill(address)
            shutil.rmtree(home / "data")
            (home / "data").mkdir(0o700)
        if self.fault == "token":
            time.sleep(max(0, self.expiry - time.monotonic()))
        for address in cluster.addresses if cluster.name == "vault" else []:
            network.repeat(lambda address=address: cluster.call(address, "v1/sys/unseal", {"key": cluster.key}, "PUT"), 0.5)
        limits = ["--service-timeout=20s"]
        ran = self.run("recover", "run", "prod", "--snapshot", self.backups, "--yes", *limits)
        with contextlib.suppress(AssertionError):
            assert ran.returncode == 0
            return all(until("a write", lambda one=one: cluster.write(one), 30) for one in cluster.addresses), ran.stderr
        return False, ran.stderr


def main():
    number = int(sys.argv[1])
    network.enter_namespaces()
    network.add_addresses()
    sh("mount -t tmpfs -o mode=700 none /mnt")
    set_up = SetUp(number, Path("/mnt"))
    set_up.build()
    set_up.spoil()
    drill = set_up.run("drill", "run", "readiness", "prod")
    works, said = set_up.recover()
    is_right = (drill.returncode == 0) == works == (set_up.fault is None)
    shape = set_up.cluster.shape
    print(f"{'right' if is_right else 'WRONG'}  {number}: {shape.size} of {set_up.cluster.name}, TLS {shape.tls}, {set_up.fault}:",
          f"the drill exits with {drill.returncode}, and the recovery {'works' if works else 'fails'}")
    if not is_right:
        sys.exit(f"{drill.stdout}{drill.stderr}\n{said[-1500:]}")


main()
