"""Hosts with systemd and sshd, each with the server of one system, and the config file that describes them."""

import importlib.machinery
import json
import os
import re
import shutil
import subprocess
import sys
import types
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from clusters.waiting import wait

ROOT = Path(__file__).resolve().parents[2]
QUORATE = os.environ.get("QUORATE", str(ROOT / "target/debug/quorate"))
MACHINE = str(ROOT / "scripts/machines/machine")
# The bench knows how to share a server's programs with the machines, and how to log in to them.
bench = types.ModuleType("bench")
bench.__file__ = str(ROOT / "scripts/bench")
sys.modules["bench"] = bench
sys.path.append(str(ROOT / "scripts"))
importlib.machinery.SourceFileLoader("bench", bench.__file__).exec_module(bench)


def until(what, condition, seconds=60):
    return wait(what, condition, seconds)


def on_each(hosts, action):
    with ThreadPoolExecutor() as pool:
        return list(pool.map(action, hosts))


class Host:
    def __init__(self, machines, system, number):
        self.machines, self.system, self.number = machines, system, number
        self.name, self.address = system.name_member(number), bench.address(number)
        self.booting = None

    def run(self, script):
        return self.machines.machine("run", self.number, "sh", "-e", text=script)

    def write_file(self, path, text):
        self.machines.machine("run", self.number, "sh", "-c", f"mkdir -p {os.path.dirname(path)}; cat >{path}", text=text)

    def install(self, cluster, small_disk=False):
        """An empty host. Its server is set up as a member of `cluster`, and starts at the next boot."""
        units = Path(self.machines.memory, f"m{self.number}/changes/etc/systemd/system")
        (units / "default.target.wants").mkdir(parents=True)
        # None of the services of this computer is started.
        (units / "default.target").write_text("[Unit]\nRequires=basic.target\nAfter=basic.target\nAllowIsolate=yes\n")
        self.machines.booted.add(self.number)
        self.machines.machine("boot", self.number, self.address, "/var/lib")
        self.run(f"""
            {"mount -t tmpfs -o size=512m,mode=755 tmpfs /var/lib" if small_disk else ""}
            sh /opt/share/install.sh {self.number} {os.path.realpath(shutil.which("java") or "java")}
            # Java looks up the name of its host, and these hosts have no name server.
            echo 127.0.1.1 m{self.number} >>/etc/hosts; : >/etc/resolv.conf
            # The sshd of install.sh is a transient unit, and would not be there after a boot.
            cd /etc/systemd/system
            {{ cat /run/systemd/transient/run-*.service; printf '[Service]\\nRuntimeDirectory=sshd\\n'; }} >login.service
            ln -s ../login.service /usr/lib/systemd/system/{self.system.name}.service default.target.wants/
        """)
        self.configure(cluster)

    def configure(self, cluster):
        self.system.configure(self, cluster)
        self.run("systemctl daemon-reload")

    def start(self):
        self.run(f"systemctl start --no-block {self.system.name}")

    def kill(self):
        """Unlike a stop, this lets no server leave its cluster."""
        unit = self.system.name
        self.run(f"systemctl kill --signal=KILL {unit} || true; systemctl stop {unit}; systemctl reset-failed")

    def read_pid(self):
        return self.run(f"systemctl show --property=MainPID {self.system.name}")

    def move(self, address):
        self.run(f"ip address flush dev eth0; ip address add {address}/24 dev eth0")
        self.address = address

    def fill_disk(self):
        self.run("cat /dev/zero >/var/lib/filler 2>/dev/null || true")

    def cut(self):
        self.machines.machine("cut", self.number)

    def boot(self):
        """Does not wait for the end of the boot: a unit of Type=notify may never be ready."""
        command = [MACHINE, "boot", f"m{self.number}", self.address, "/var/lib"]
        self.booting = subprocess.Popen(command, env=self.machines.env, stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        login = ["ssh", f"root@{self.address}", "true"]
        until(f"{self.name} boots", lambda: subprocess.call(login, env=self.machines.env, stderr=subprocess.DEVNULL) == 0)

    def wipe(self):
        if self.booting:
            self.booting.kill()
            self.booting.wait()
        self.machines.wipe([self.number])


def forget_neighbours(machines):
    """A new host has a new hardware address."""
    on_each(machines.booted, lambda number: machines.machine("run", number, "ip", "neighbour", "flush", "all"))
    machines.call("ip", "neighbour", "flush", "dev", bench.BRIDGE, "nud", "all")


def write_config(machines, system, clusters):
    lines = []
    for name, hosts in clusters.items():
        endpoints = [system.endpoint.format(host.address) for host in hosts]
        lines += [f"[clusters.{name}]", f'backend = "{system.name}"', f"endpoints = {json.dumps(endpoints)}", system.login]
        for host, endpoint in zip(hosts, endpoints):
            lines += [f'[clusters.{name}.members."{host.name}"]', f'endpoint = "{endpoint}"', system.directories]
            lines += [f'host = {{ ssh = "root@{host.address}" }}', f'service = {{ systemd = "{system.name}" }}']
    Path(machines.config).write_text("\n".join(lines) + "\n")


def list_variables(machines):
    kept = {name: value for name, value in machines.env.items() if not re.match("VAULT_|BAO_|ETCDCTL_|CONSUL_", name)}
    return kept | {"QUORATE_CONFIG": machines.config}
