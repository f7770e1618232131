"""The hosts of scripts/machines/containers, and StatefulSets on them."""
import json
import os
import pathlib
import subprocess
import time
import unittest
import uuid

from clusters import waiting

ROOT = pathlib.Path(__file__).resolve().parents[2]
MANIFESTS = ROOT / "tests/pods/manifests"
SETS = {"etcd": "etcd", "zookeeper": "zk", "consul": "consul-server", "vault": "vault"}
# The processors are shared with a whole Kubernetes.
SLOW = "--timeout 20s"
WITH_TLS = [
    ("{name: SCHEME, value: http}", """{name: SCHEME, value: https}
        - {name: ETCD_CERT_FILE, value: /tls/tls.crt}
        - {name: ETCD_KEY_FILE, value: /tls/tls.key}
        - {name: ETCD_TRUSTED_CA_FILE, value: /tls/ca.crt}
        - {name: ETCD_CLIENT_CERT_AUTH, value: "true"}
        - {name: ETCD_ROOT_PASSWORD, valueFrom: {secretKeyRef: {name: login, key: password}}}"""),
    ("mountPath: /var/lib/etcd}]", """mountPath: /var/lib/etcd}, {name: tls, mountPath: /tls}]
      volumes: [{name: tls, secret: {secretName: tls}}]"""),
]


def on(host, command, stdin="", codes=(0,)):
    argv = [ROOT / "scripts/machines/machine", "run", host, "bash", "-c", f"cd /opt/share/pods; {command}"]
    began = time.monotonic()
    ran = subprocess.run(argv, input=stdin, capture_output=True, text=True, timeout=900, check=False)
    if os.environ.get("SHOW") and ("quorate " in command or "interrupt" in command) and "-o json" not in command:
        print(f"\n$ {command}  # {time.monotonic() - began:.1f} s\n{ran.stdout}{ran.stderr}", flush=True)
    assert codes is None or ran.returncode in codes, f"{command}: exit code {ran.returncode}\n{ran.stdout}{ran.stderr}"
    return ran


def wait(what, attempt, seconds=120):
    """Returns the first result that is true. An assertion counts as false until the time is over."""
    return waiting.wait(what, attempt, seconds, pause=2, ignoring=(AssertionError,))


def failures(cluster, check):
    return [finding for finding in cluster["findings"] if finding["check"] == check and finding["status"] == "fail"]


def status(cluster, check):
    return {finding["status"] for finding in cluster["findings"] if finding["check"] == check}


def causes(cluster):
    return {finding["member"]: finding["evidence"]["cause"] for finding in failures(cluster, "start-failure")}


class Clusters(unittest.TestCase):
    voters = 3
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
            return cluster["quorum"]["state"] == "healthy" and cluster["quorum"]["voters"] == self.voters

        return self.wait_for("all voters serve", is_whole)

    def start_writer(self, machine, system, host, writes=10):
        """Returns a function that ends it, and gives the keys that were acknowledged."""
        path = f"/var/tmp/{uuid.uuid4()}"
        on(machine, f"touch {path}; systemd-run --quiet /opt/share/pods/client write {system} {host} {path}")
        self.addCleanup(on, machine, f"touch {path}.stop")
        wait("some writes", lambda: len(on(machine, f"cat {path}").stdout.split()) >= writes, 60)
        return lambda: set(on(machine, f"touch {path}.stop; cat {path}").stdout.split())

    def assert_keys(self, machine, system, hosts, keys):
        for host in hosts:
            wait(f"{host} has all keys", lambda host=host: keys <= set(on(machine, f"./client list {system} {host}").stdout.split()), 10)

    def keep_snapshot(self):
        """Returns its path."""
        place = f"/var/tmp/{uuid.uuid4()}/"
        saved = self.run_here(f"mkdir {place}; quorate snapshot save {self.target} {place} -o json {SLOW}")
        [snapshot] = json.loads(saved.stdout)["snapshots"]
        return snapshot["path"]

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
        if self.kubectl("get persistentvolumes").count("Available") < 30:
            on("node1", "flock /run/volumes.lock /opt/share/prepare-container-host volumes")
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

    def create_certificates(self, service):
        """The Secret `tls`, for the pods of a headless Service."""
        new = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365"
        names = f"subjectAltName=DNS:*.{service}.{self.namespace}.svc.cluster.local,DNS:localhost"
        self.run_here(f"""set -e; cd $(mktemp -d); {new} -subj /CN=ca -keyout ca.key -out ca.crt
            {new} -subj /CN=server -keyout tls.key -out tls.crt -CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE -addext '{names}'
            cat tls.key tls.crt >tls.pem
            kubectl -n {self.namespace} create secret generic tls --from-file=ca.crt --from-file=tls.crt --from-file=tls.key --from-file=tls.pem
            rm -r $PWD""")

    def apply_etcd_with_tls(self):
        """And with a password."""
        self.create_certificates("etcd-headless")
        self.kubectl("create secret generic login --from-literal=password=canary")
        self.apply("etcd", *WITH_TLS)
        etcdctl = "exec etcd-0 -- etcdctl --endpoints=https://localhost:2379 --cacert=/tls/ca.crt --cert=/tls/tls.crt --key=/tls/tls.key"
        for command in ["user add root:canary", "user grant-role root root", "auth enable"]:
            self.kubectl(f"{etcdctl} --command-timeout=30s {command}")

    def make_account(self, role):
        """Returns a kubeconfig with only this shipped role."""
        config = json.loads(self.kubectl("config view --raw -o json"))
        config["users"][0]["user"]["as"] = role
        self.run_here(f"umask 077; cat >/var/tmp/{role}", stdin=json.dumps(config))
        self.kubectl(f"create rolebinding {role} --clusterrole=quorate-{role} --user={role}")
        return f"/var/tmp/{role}"

    def lose(self, *ordinals):
        """With their volumes, and without a goodbye. New claims count as new 10 s after the first ones."""
        time.sleep(10)
        on("node1", f"./lose {self.namespace} " + " ".join(f"{self.name}-{ordinal}" for ordinal in ordinals))

    def list_uids(self):
        return set(self.kubectl("get pods -o 'jsonpath={.items[*].metadata.uid}'").split())
