"""Two nodes, and volumes that can be attached to only one at a time: loop devices as disks of Fibre Channel."""
import subprocess
import tempfile

from harness import ROOT, on, wait
from test_recover import Recovery

PREFERS_NODE2 = ("      automountServiceAccountToken: false\n", """      automountServiceAccountToken: false
      tolerations: [{key: second, operator: Exists}]
      affinity: {nodeAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [
        {weight: 100, preference: {matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [node2]}]}}]}}
""")


def run(*argv):
    return subprocess.run(argv, check=True, capture_output=True, text=True).stdout.strip()


class TwoNodes(Recovery):
    def add_disk(self, number):
        name = f"{self.namespace}-{number}"
        with tempfile.NamedTemporaryFile() as image:
            image.truncate(1 << 30)
            run("mkfs.ext4", "-q", image.name)
            device = run("losetup", "--find", "--show", image.name)
        self.addCleanup(run, "losetup", "--detach", device)
        for node in ["node1", "node2"]:
            on(node, f"[ -e {device} ] || mknod {device} b {run('stat', '-c', '%Hr %Lr', device)}; mkdir -p /dev/disk/by-id; ln -s {device} /dev/disk/by-id/scsi-{name}")
        spec = f"capacity: {{storage: 1Gi}}, accessModes: [ReadWriteOnce], storageClassName: {self.namespace}, fc: {{wwids: [{name}], fsType: ext4}}"
        self.kubectl("apply -f -", stdin=f"---\n{{apiVersion: v1, kind: PersistentVolume, metadata: {{name: {name}}}, spec: {{{spec}}}}}")

    def list_nodes(self):
        return self.kubectl("get pods -l app.kubernetes.io/name=etcd -o 'jsonpath={.items[*].spec.nodeName}'").split()

    def test_volumes_stay_on_their_node_and_a_lost_node_proves_nothing(self):
        run(ROOT / "scripts/machines/containers", "second-node")
        self.addCleanup(self.kubectl, "delete node node2")
        self.addCleanup(run, ROOT / "scripts/machines/machine", "wipe", "node2")
        for number in range(5):
            self.add_disk(number)
        self.kubectl("cordon node2")
        self.start("etcd", PREFERS_NODE2, ("{accessModes:", f"{{storageClassName: {self.namespace}, accessModes:"))
        end = self.write()
        self.lose_two()
        # The scheduler would now put each member on the node that does not have its volume.
        self.kubectl("uncordon node2")
        self.recover("run", "--yes")
        self.assert_recovered(end())
        self.assertEqual(self.list_nodes(), ["node1"] * 3)

        self.run_here(f"quorate restart {self.target} --members etcd-0,etcd-1 --yes")
        self.assertEqual(self.list_nodes(), ["node2", "node2", "node1"])
        end = self.write()
        run(ROOT / "scripts/machines/machine", "cut", "node2")
        wait("the node is missed", lambda: "NotReady" in self.kubectl("get node node2"))
        before = self.list_uids()
        refusal = " ".join(self.recover("run", "--yes --assume-dead=etcd-0,etcd-1", codes=[4]).stderr.split())
        self.assertIn("node2 does not report", refusal)
        self.assertEqual(self.list_uids(), before)
        self.assert_untouched()
        self.run_here(refusal.split("`")[1])
        # Their disks move to the other node, and nothing is lost.
        wait("both have moved", lambda: self.list_nodes() == ["node1"] * 3)
        self.wait_until_healthy()
        self.assert_keys("node1", "etcd", self.hosts, end())
