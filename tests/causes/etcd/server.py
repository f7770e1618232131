"""Members of etcd, and what an operator does with them."""

import json
import os
import re
import subprocess

from clusters import etcd
from clusters.namespaces import ROOT, SERVER, shell
from clusters.process import Process
from clusters.waiting import wait

READY = r"ready to serve client requests|serving client traffic"


def minor_version():
    return int(os.environ["SERVER_VERSION"].split(".")[1])


class Member(Process):
    """Member N listens on 10.77.0.1N. It connects from 10.77.0.1, like every process of this machine."""

    def __init__(self, number=1, scheme="http"):
        self.name = f"n{number}"
        super().__init__(ROOT / f"{self.name}.log", ROOT)
        self.address = f"10.77.0.1{number}"
        self.peer_url = f"{scheme}://{self.address}:2380"
        self.client_url = f"http://{self.address}:2379"
        self.data = ROOT / self.name
        self.db = self.data / "member/snap/db"
        self.wal = self.data / "member/wal"
        self.command = [SERVER / "etcd"]
        self.user = None
        self.env = {}
        self.flags = etcd.build_flags(self.name, self.data, self.client_url, {self.name: self.peer_url})
        self.flags |= {"heartbeat_interval": 50, "election_timeout": 500}

    def start(self, *words, **flags):
        """The arguments count for this run only. None leaves a flag out."""
        argv = [*self.command, *etcd.format_flags(self.flags | flags), *words]
        return self.spawn(argv, user=self.user, env={"PATH": os.environ["PATH"], **self.env})

    def etcdctl(self, *words, text=None):
        argv = [SERVER / "etcdctl", f"--endpoints={self.client_url}", *words]
        return subprocess.run(argv, input=text, capture_output=True, text=True)

    def insist(self, *words, text=None):
        """Repeats a command of etcdctl until it succeeds, and returns its output."""
        outputs = []

        def succeeds():
            self.assert_running()
            done = self.etcdctl(*words, text=text)
            outputs.append(done.stdout)
            return done.returncode == 0

        wait(f"etcdctl {' '.join(words)} on {self.name}", succeeds)
        return outputs[-1]

    def write(self, key="key", value="value"):
        wait(f"{self.name} is ready", lambda: self.has_exited() or re.search(READY, self.read_run()))
        self.insist("put", key, text=value)
        return self

    def find_id(self, member):
        listed = json.loads(self.insist("member", "list", "-w", "json"))["members"]
        (number,) = (entry["ID"] for entry in listed if member.peer_url in entry["peerURLs"])
        return f"{number:x}"

    def remove_member(self, member):
        self.insist("member", "remove", self.find_id(member))

    def add_member(self, member, *options):
        """Also gives the new member the flags that etcdctl prints."""
        output = self.insist("member", "add", member.name, f"--peer-urls={member.peer_url}", *options)
        member.flags["initial_cluster"] = output.split('ETCD_INITIAL_CLUSTER="')[1].split('"')[0]
        member.flags["initial_cluster_state"] = "existing"


def plan_cluster(size, scheme="http", **flags):
    members = [Member(number, scheme) for number in range(1, size + 1)]
    for member in members:
        member.flags |= flags | {"initial_cluster": etcd.format_initial_cluster({peer.name: peer.peer_url for peer in members})}
    return members


def start_cluster(size, **flags):
    members = [member.start() for member in plan_cluster(size, **flags)]
    return [member.write() for member in members]


def set_data_aside(member):
    if member.data.exists():
        member.data.rename(f"{member.data}.old")


def replace(member, healthy):
    """What `then = "replace"` stands for."""
    member.stop()
    healthy.write().remove_member(member)
    set_data_aside(member)
    healthy.add_member(member)
    member.start().write()


def start_wrongly(member, *words, **flags):
    """The steps of a provocation whose fix is to start the member without these arguments."""
    yield member.start(*words, **flags).wait_for_exit().log
    member.start().write()


def overwrite(file, offset, data):
    with open(file, "r+b") as opened:
        opened.seek(offset)
        opened.write(data)


def use_own_resolver():
    """Returns the file that alone resolves names from now on."""
    files = {"hosts": "127.0.0.1 localhost node\n", "nsswitch.conf": "hosts: files dns\n", "resolv.conf": "nameserver 127.0.0.1\n"}
    for name, text in files.items():
        (ROOT / name).write_text(text)
        shell(f"mount --bind {name} /etc/{name}")
    return ROOT / "hosts"


def relabel_program(minor):
    """A copy of etcd that takes itself for another minor version, so that a test needs only one installed version."""
    version = os.environ["SERVER_VERSION"]
    label = version.replace(f"3.{minor_version()}.", f"3.{minor}.")
    program = ROOT / f"etcd-{label}"
    program.write_bytes((SERVER / "etcd").read_bytes().replace(version.encode(), label.encode()))
    program.chmod(0o755)
    return program
