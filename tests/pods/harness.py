"""The hosts of scripts/machines/containers, and StatefulSets on them."""
import json
import os
import pathlib
import subprocess
import time
import unittest
import uuid

ROOT = pathlib.Path(__file__).resolve().parents[2]
MANIFESTS = ROOT / "tests/pods/manifests"
SETS = {"etcd": "etcd", "zookeeper": "zk", "consul": "consul-server"}
# The processors are shared with a whole Kubernetes.
SLOW = "--timeout 20s"


def on(host, command, stdin="", codes=(0,)):
    argv = [ROOT / "scripts/machines/machine", "run", host, "bash", "-c", f"cd /opt/share/pods; {command}"]
    ran = subprocess.run(argv, input=stdin, capture_output=True, text=True, timeout=900, check=False)
    if os.environ.get("SHOW") and "quorate" in command:
        print(f"\n$ {command}\n{'' if '-o json' in command else ran.stdout}{ran.stderr}", flush=True)
    assert codes is None or ran.returncode in codes, f"{command}: exit code {ran.returncode}\n{ran.stdout}{ran.stderr}"
    return ran


def wait(what, attempt, seconds=240):
    """Returns the first result that is true. An assertion counts as false until the time is over."""
    end = time.monotonic() + seconds
    while True:
        try:
            result = attempt()
            assert result, f"not in time: {what}"
            return result
        except AssertionError:
            if time.monotonic() > end:
                raise
        time.sleep(2)


def failures(cluster, check):
    return [finding for finding in cluster["findings"] if finding["check"] == check and finding["status"] == "fail"]


def status(cluster, check):
    return {finding["status"] for finding in cluster["findings"] if finding["check"] == check}


def causes(cluster):
    return {finding["member"]: finding["evidence"]["cause"] for finding in failures(cluster, "start-failure")}


class Clusters(unittest.TestCase):
    host = None
    target = None

    def run_here(self, command, **how):
        return on(self.host, command, **how)

    def check(self, options=""):
        ran = self.run_here(f"quorate check {self.target} -o json {SLOW} {options}", codes=(0, 2, 3))
        assert ran.stdout, ran.stderr
        [cluster] = json.loads(ran.stdout)["clusters"]
        return cluster

    def wait_for(self, what, holds, options=""):
        def attempt():
            cluster = self.check(options)
            found = [(one["check"], one["member"], one["summary"]) for one in cluster["findings"] if one["status"] == "fail"]
            assert holds(cluster), f"not in time: {what}: {cluster['quorum']} {found}"
            return cluster

        cluster = wait(what, attempt)
        if os.environ.get("SHOW"):
            self.run_here(f"quorate check {self.target} {SLOW} {options}", codes=None)
        return cluster

    def wait_until_healthy(self):
        def is_whole(cluster):
            return cluster["quorum"]["state"] == "healthy" and cluster["quorum"]["voters"] == 3

        return self.wait_for("three voters serve", is_whole)

    def save_snapshot(self):
        place = f"/var/tmp/{uuid.uuid4()}/"
        saved = json.loads(self.run_here(f"mkdir {place}; quorate snapshot save {self.target} {place} -o json {SLOW}").stdout)
        [snapshot] = saved["snapshots"]
        self.run_here(f"quorate snapshot verify {snapshot['path']} && rm -r {place}")
        return snapshot


class Pods(Clusters):
    """Each test has a namespace, and runs quorate on the laptop."""

    host = "laptop"

    def setUp(self):
        self.namespace = f"t-{uuid.uuid4().hex[:6]}"
        self.kubectl(f"create namespace {self.namespace}")
        self.addCleanup(self.kubectl, f"delete namespace {self.namespace} --wait=false")
        self.addCleanup(self.kubectl, "delete statefulsets,pods --all --grace-period=1 --wait=false")

    def kubectl(self, arguments, **how):
        return self.run_here(f"kubectl -n {self.namespace} {arguments}", **how).stdout

    def apply(self, system, *changes, ready=True):
        """Each change is a text of the manifest, and what replaces it."""
        text = (MANIFESTS / f"{system}.yaml").read_text()
        for old, new in changes:
            assert old in text, old
            text = text.replace(old, new)
        self.kubectl("apply -f -", stdin=text)
        self.name = SETS[system]
        self.target = f"k8s://{self.namespace}/{self.name}"
        if ready:
            self.kubectl(f"rollout status statefulset/{self.name} --timeout=300s")

    def lose(self, *ordinals):
        """With their volumes, and without a goodbye. New claims count as new 10 s after the first ones."""
        time.sleep(10)
        on("node1", f"./lose {self.namespace} " + " ".join(f"{self.name}-{ordinal}" for ordinal in ordinals))

    def list_uids(self):
        return set(self.kubectl("get pods -o 'jsonpath={.items[*].metadata.uid}'").split())
