"""`quorate diagnose` in pods and containers: each view is read, or the reason is named."""
import json

import test_secured
from harness import ROOT, SLOW, Clusters, Pods, failures, on, wait
from test_docker import OnPodman, Project

# These do not depend on how busy the machine of the test is.
CAUSES_OF_LOAD = {"write-load", "client-load", "memory-use", "restarts", "settings-drift", "peer-links", "repeated-errors", "certificate-names"}
# The image of etcd has no shell.
NO_SHELL = ["process", "clients"]
# The JVM of the pods keeps no counters. That of the containers does.
NO_COUNTERS = ["collections"]


class Diagnosed(Clusters):
    def diagnose(self, options=""):
        ran = self.run_here(f"quorate diagnose {self.target} --window 5s -o json {SLOW} {options}", codes=(0, 2, 3))
        assert ran.stdout, ran.stderr
        return json.loads(ran.stdout)["clusters"][0]

    def assert_all_views(self, unread=()):
        """Of a healthy cluster. `unread` has the topics that may be missing."""
        def attempt():
            found = self.diagnose("--deep")["diagnosis"]
            assert {one["topic"] for one in found["unread"]} <= {*unread, "traffic"}, found["unread"]
            return found

        # Consul has no metrics for its first 20 s.
        found = wait("all views", attempt, 30)
        # The images have no `ss`. Without a shell, it is not even tried.
        lacks_ss = ["the program ss" in one["why"] for one in found["unread"] if one["topic"] == "traffic"]
        self.assertEqual(lacks_ss, [] if "process" in unread else [True] * 3, found["unread"])
        self.run_here(f"quorate diagnose {self.target} --window 1s {SLOW}", codes=(0, 2, 3))
        self.assertEqual(CAUSES_OF_LOAD & set(found["causes"]), set())
        if "log" in unread:
            self.assertIsNone(found["history"])
        else:
            self.assertEqual(len(found["history"]["members"]), 3)
            self.assertTrue(found["history"]["elections"], found["history"])
        for member in found["members"]:
            self.assertGreater(member["usage"]["seconds"], 0)
            self.assertGreater(member["process"]["memory_bytes"], 0)
        return found


class InPods(Pods, Diagnosed):
    def see_a_writer(self, system, unread=()):
        self.apply(system)
        self.wait_until_healthy()
        address = self.kubectl(f"get pod {self.name}-0 -o 'jsonpath={{.status.podIP}}'")
        self.start_writer("node1", system, address)
        found = self.assert_all_views(unread)
        self.assertGreater(found["writes"]["total"]["count"], 0)
        self.assertGreater(found["stored"]["total"]["count"], 10)

    def test_etcd_and_a_killed_container(self):
        self.see_a_writer("etcd", NO_SHELL)
        container = self.kubectl("get pod etcd-1 -o 'jsonpath={.status.containerStatuses[0].containerID}'").split("/")[-1]
        on("node1", f"ctr -n k8s.io task kill -s KILL {container}")
        wait("a restart", lambda: self.kubectl("get pod etcd-1 -o 'jsonpath={.status.containerStatuses[0].restartCount}'") == "1")
        self.wait_until_healthy()
        self.assertEqual([finding["member"] for finding in failures(self.diagnose(), "restarts")], ["etcd-1"])

    def test_zookeeper_with_a_writer(self):
        self.see_a_writer("zookeeper", NO_COUNTERS)

    def test_consul_with_a_writer(self):
        self.see_a_writer("consul")

    def test_etcd_with_a_password_and_only_the_right_to_read(self):
        self.apply_etcd_with_tls()
        self.wait_until_healthy()
        self.assert_all_views(NO_SHELL)
        archive = f"/var/tmp/{self.namespace}.tar.gz"
        self.diagnose(f"--save {archive}")
        self.run_here(f"zcat {archive} | grep -aE 'canary|PRIVATE KEY'", codes=[1])

        self.kubectl("apply -f -", stdin=(ROOT / "packaging/kubernetes/roles.yaml").read_text())
        self.target += f" --kubeconfig {self.make_account('read')}"
        found = self.assert_all_views(NO_SHELL)
        self.assertTrue(found["unread"] and all("pods/exec" in one["why"] for one in found["unread"]), found["unread"])

    def test_zookeeper_with_tls_and_a_login(self):
        self.create_certificates("zk-headless")
        self.kubectl("create secret generic login --from-file=jaas.conf=/dev/stdin", stdin=test_secured.JAAS)
        self.apply("zookeeper", *test_secured.ZOOKEEPER)
        self.wait_until_healthy()
        self.assert_all_views(NO_COUNTERS)

    def test_consul_with_tls_and_a_token(self):
        self.create_certificates("consul-server")
        self.apply("consul", *test_secured.CONSUL)
        self.wait_until_healthy()
        self.assert_all_views()


class InContainers(Project, Diagnosed):
    def test_etcd_here_and_over_ssh(self):
        self.start("etcd", "store")
        self.assert_all_views(NO_SHELL)
        self.use_ssh()
        self.assert_all_views(NO_SHELL)
        self.order("pause store-etcd3-1")
        found = self.diagnose()["diagnosis"]
        self.assertEqual({one["member"] for one in found["unread"] if one["topic"] == "requests"}, {"etcd3"})

    def test_zookeeper_and_consul(self):
        self.start("others", "others --backend zookeeper")
        # Its output is discarded.
        self.assert_all_views(["log"])
        self.target = f"{self.engine}://others-consul2-1"
        self.wait_until_healthy()
        self.assert_all_views()


class InContainersOnPodman(OnPodman, InContainers):
    pass
