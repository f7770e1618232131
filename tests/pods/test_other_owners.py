"""Pods without a StatefulSet are checked, diagnosed and backed up, and never stopped."""
import json

from harness import MANIFESTS, SLOW, Pods, failures, status
from test_diagnose import NO_COUNTERS, NO_SHELL, Diagnosed


class OtherOwners(Pods, Diagnosed):
    def assert_only_read(self, unread=()):
        cluster = self.wait_until_healthy()
        self.assertEqual(status(cluster, "ephemeral-data"), {"pass"})
        self.assertEqual(status(cluster, "node-spread"), {"fail"})
        self.assertEqual(status(cluster, "claim-retention"), set())
        for check in ["membership-drift", "split-brain", "advertised-urls", "shared-endpoint", "certificate-names", "peer-urls"]:
            self.assertEqual(failures(cluster, check), [])
        self.assert_all_views(unread)
        saved = self.keep_snapshot()
        self.run_here(f"quorate snapshot verify {saved}")
        before = self.list_uids()
        for command in [f"restart {self.target}", f"recover run {self.target} --snapshot {saved} --replace-data"]:
            self.assertIn("have no StatefulSet", " ".join(self.run_here(f"quorate {command} --yes", codes=[4]).stderr.split()))
        self.assertEqual(self.list_uids(), before)

    def start_bare(self, system, service):
        self.apply(system)
        self.kubectl(f"delete statefulset {self.name} --cascade=orphan")
        self.target = f"k8s://{self.namespace}/{service}"

    def test_etcd_without_an_owner(self):
        self.start_bare("etcd", "etcd-headless")
        self.assertIn(self.target, self.run_here(f"quorate check k8s://{self.namespace}/etcd", codes=[64]).stderr)
        self.assert_only_read(NO_SHELL)
        self.kubectl("delete pod etcd-0 etcd-1 --grace-period=1")
        cluster = self.wait_for("the quorum is lost", lambda cluster: cluster["quorum"]["state"] == "lost")
        self.assertNotIn("recover run", json.dumps(cluster["findings"]))

    def test_consul_without_an_owner_beside_a_stateful_set(self):
        self.start_bare("consul", "consul-server")
        self.assert_only_read()
        self.apply("etcd")
        ran = self.run_here(f"quorate check k8s://{self.namespace} -o json {SLOW}", codes=(0, 2, 3))
        self.assertEqual([cluster["name"] for cluster in json.loads(ran.stdout)["clusters"]], [self.target])
        self.assertIn(f"k8s://{self.namespace}/consul-server", ran.stderr)

    def test_zookeeper_of_an_operator(self):
        new = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365"
        self.run_here(f"""set -e; cd $(mktemp -d); {new} -subj /CN=ca -keyout ca.key -out ca.crt
            for pod in shop-zookeeper-{{0,1,2}}; do
                {new} -subj /CN=zk -keyout $pod.key -out $pod.crt -CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE \\
                    -addext subjectAltName=DNS:$pod.nodes.{self.namespace}.svc
            done
            rm ca.key; kubectl -n {self.namespace} create secret generic certs --from-file=.; rm -r $PWD""")
        owner = self.kubectl("create configmap shop-zookeeper -o 'jsonpath={.metadata.uid}'")
        text = (MANIFESTS / "zookeeper-operator.yaml").read_text().replace("OWNER", owner)
        self.kubectl("apply -f -", stdin="---\n".join(text.replace("ORDINAL", ordinal) for ordinal in "012"))
        self.target = f"k8s://{self.namespace}"
        self.assertEqual(self.wait_until_healthy()["name"], f"{self.target}/shop-zookeeper")
        self.wait_for("the zoo.cfg is read", lambda cluster: failures(cluster, "autopurge"))
        self.assertNotIn("critical", [one["severity"] for one in failures(self.check(), "client-tls")])
        self.assert_only_read(["writes", *NO_COUNTERS])
