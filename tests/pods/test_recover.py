"""Recoveries of StatefulSets, from the laptop. The clients run on the node."""
import json
import re

from harness import ROOT, Pods, on, status, wait

SERVICES = {"etcd": "etcd-headless", "zookeeper": "zk-headless", "consul": "consul-server"}
RESTRICTED = ("securityContext: {runAsUser:", "securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}, runAsUser:")


class Recovery(Pods):
    def start(self, system, *changes):
        self.kubectl(f"label namespace {self.namespace} pod-security.kubernetes.io/enforce=restricted")
        self.apply(system, RESTRICTED, *changes)
        self.adopt(system)

    def start_chart(self, patch, *changes):
        self.apply("etcd", ("replicas: 3", "replicas: 0"), *changes, ready=False)
        self.kubectl(f"patch statefulset etcd --patch-file manifests/{patch}.patch.yaml")
        self.kubectl("scale statefulset etcd --replicas=3")
        self.adopt("etcd")

    def adopt(self, system):
        self.system = system
        self.hosts = [f"{self.name}-{ordinal}.{SERVICES[system]}.{self.namespace}.svc.cluster.local" for ordinal in range(3)]
        self.wait_until_healthy()
        self.spec = self.read_set()["spec"]

    def read_set(self):
        return json.loads(self.kubectl(f"get statefulset {self.name} -o json"))

    def write(self):
        return self.start_writer("node1", self.system, self.hosts[2])

    def signal(self, ordinal, name):
        container = self.kubectl(f"get pod {self.name}-{ordinal} -o 'jsonpath={{.status.containerStatuses[0].containerID}}'")
        on("node1", f"ctr -n k8s.io tasks kill --signal {name} {container.split('/')[-1]}")

    def lose_two(self):
        """Returns the options of the recovery. Empty servers of ZooKeeper fetch the data, unless the survivor is late."""
        if self.system != "zookeeper":
            self.lose(0, 1)
            self.wait_for("the quorum is lost", lambda cluster: cluster["quorum"]["state"] == "lost")
            wait("both have run", lambda: "Creating" not in (pods := self.kubectl("get pods")) and "Pending" not in pods)
            return ""
        # In the first epoch, the empty pair would truncate the survivor's log.
        for ordinal in range(3):
            self.signal(ordinal, "SIGKILL")
        wait("a new epoch", lambda: self.kubectl("exec zk-2 -- cat /volume/data/version-2/currentEpoch") != "1")
        self.wait_until_healthy()
        self.signal(2, "SIGSTOP")
        self.lose(0, 1)
        wait("the empty pair serves", lambda: on("node1", f"./client list zookeeper {self.hosts[0]}"))
        self.signal(2, "SIGCONT")
        self.wait_for("the survivor stays out", lambda cluster: cluster["quorum"]["state"] == "at-risk")
        self.assertIn("--assume-dead=zk-0,zk-1", self.recover("run", "--yes", codes=[4]).stderr)
        return "--assume-dead=zk-0,zk-1"

    def outvote_etcd_survivor(self, survivor=2):
        """Returns the keys that only the survivor has. The pair gets the longer log: otherwise it crashes and elects at random times."""
        keys = self.write()()
        pair = [ordinal for ordinal in range(3) if ordinal != survivor]
        self.signal(survivor, "SIGSTOP")
        self.lose(*pair)
        self.start_writer("node1", "etcd", self.hosts[pair[0]], writes=len(keys) + 30)()
        self.signal(survivor, "SIGCONT")
        return keys

    def recover(self, verb, options="", **how):
        return self.run_here(f"quorate recover {verb} {self.target} {options}", **how)

    def assert_untouched(self):
        found = self.read_set()
        self.assertEqual(found["spec"], self.spec)
        self.assertNotIn("quorate.recovery/run", json.dumps(found["metadata"]["annotations"]))
        wait("the helpers are gone", lambda: "quorate-" not in self.kubectl("get pods,configmaps -o name"), 60)

    def assert_recovered(self, keys):
        pods = self.kubectl("get pods -l statefulset.kubernetes.io/pod-name -o 'jsonpath={.items[*].metadata.uid}'")
        self.wait_until_healthy()
        self.assert_keys("node1", self.system, self.hosts, keys)
        self.assert_untouched()
        self.kubectl(f"rollout status statefulset/{self.name} --timeout=60s")
        self.assertEqual(self.list_uids(), set(pods.split()), "no pod is replaced afterwards")

    def recover_from_survivor(self):
        end = self.write()
        options = self.lose_two()
        self.recover("run", f"{options} --dry-run")
        self.recover("run", f"{options} --yes")
        self.assert_recovered(end())


class EachSystem:
    """Its subclasses name the system."""

    def setUp(self):
        super().setUp()
        self.start(self.system)

    def test_from_the_survivor(self):
        self.assertIn("has a quorum", self.recover("run", "--yes", codes=[4]).stderr)
        self.recover_from_survivor()

    def test_from_a_backup(self):
        keys = self.write()()
        saved = self.keep_snapshot()
        self.run_here(f"quorate drill run readiness {self.target} --snapshot {saved}")
        self.assert_untouched()
        self.lose(0, 1, 2)
        self.wait_until_healthy()
        end = self.write()
        dead = f"--assume-dead={self.name}-0,{self.name}-1,{self.name}-2"
        self.assertIn(dead, self.recover("run", f"--snapshot {saved} --yes", codes=[4]).stderr)
        self.recover("run", f"--snapshot {saved} {dead} --yes")
        end()
        self.assert_recovered(keys)

    def test_back_to_a_backup_while_it_serves(self):
        keys = self.write()()
        saved = self.keep_snapshot()
        mistakes = self.write()()
        self.assertIn("--replace-data", self.recover("run", f"--snapshot {saved} --yes", codes=[4]).stderr)
        self.recover("run", f"--snapshot {saved} --replace-data --yes")
        self.assert_recovered(keys)
        self.assertFalse(set(mistakes) & set(on("node1", f"./client list {self.system} {self.hosts[0]}").stdout.split()))

    def interrupt(self, how):
        end = self.write()
        self.run_here(f"./interrupt {how} {self.target} {self.lose_two()}")
        self.assert_recovered(end())

    def test_killed_in_each_step(self):
        self.interrupt("kill")

    def test_cut_off_in_each_step(self):
        self.interrupt("cut")

    def test_rolled_back_and_then_recovered(self):
        keys = self.write()()
        options = self.lose_two()
        plan = self.run_here(f"./interrupt verify-online {self.target} {options}").stdout
        other_laptop = self.run_here(f"XDG_STATE_HOME=$(mktemp -d) quorate recover run {self.target} {options} --yes", codes=[4])
        self.assertIn("is unfinished", other_laptop.stderr)
        if self.system == "zookeeper":
            self.assertNotIn("can be rolled back", plan)
            self.assertIn("would join them and drop its data", self.recover("rollback", "--yes", codes=[4]).stderr)
            self.recover("resume", "--yes")
            return self.assert_recovered(keys)
        self.recover("rollback", "--yes")
        self.assert_untouched()
        wait("all have run", lambda: "Creating" not in (pods := self.kubectl("get pods")) and "Pending" not in pods)
        wait("a plan", lambda: self.recover("plan", options), 60)
        self.recover("run", f"{options} --yes")
        self.assert_recovered(keys)


class Etcd(EachSystem, Recovery):
    system = "etcd"


class Zookeeper(EachSystem, Recovery):
    system = "zookeeper"


class Consul(EachSystem, Recovery):
    system = "consul"


class Traps(Recovery):
    def test_ordered_pods_whose_claims_go_with_a_scale_down(self):
        retention = "replicas: 3\n  persistentVolumeClaimRetentionPolicy: {whenScaled: Delete}"
        self.start("etcd", ("replicas: 3", retention))
        end = self.write()
        ordered = self.kubectl("get statefulset etcd -o json").replace('"Parallel"', '"OrderedReady"')
        self.kubectl("delete statefulset etcd --cascade=orphan")
        self.kubectl("create -f -", stdin=ordered)
        self.kubectl("rollout status statefulset/etcd --timeout=60s")
        self.spec = self.read_set()["spec"]
        self.lose_two()
        self.assertIn("every member that has data: etcd-2", self.recover("plan", "--assume-dead=etcd-2", codes=[4]).stderr)
        self.assertNotIn("etcd-1", self.kubectl("get pods -o name"))
        self.recover("run", "--yes")
        self.assert_recovered(end())

    def test_an_empty_pair_of_etcd_has_outvoted_the_survivor(self):
        self.start("etcd")
        keys = self.outvote_etcd_survivor()
        wait("the pair has a quorum", lambda: "--assume-dead=etcd-0,etcd-1" in self.recover("plan", codes=[4]).stderr)
        self.assertIn("--assume-dead=etcd-0,etcd-1", self.recover("run", "--yes", codes=[4]).stderr)
        first = self.recover("run", "--assume-dead=etcd-0,etcd-1 --yes", codes=[0, 4, 75])
        if first.returncode:
            # A survivor that leads in the pair's term can step down at any time, and then appends their entries.
            self.assertIn("data has changed since the plan", first.stderr)
            if first.returncode == 75:
                self.recover("rollback", "--yes")
            self.recover("run", "--assume-dead=etcd-0,etcd-1 --yes")
        self.assert_recovered(keys)

    def test_a_second_loss_after_a_recovery(self):
        self.start("etcd")
        self.recover_from_survivor()
        keys = self.write()()
        self.assertEqual(status(self.check(), "empty-members"), {"pass"})
        self.assertIn("has a quorum", self.recover("plan", "--assume-dead=etcd-0,etcd-1", codes=[4]).stderr)
        self.lose(0, 1)
        self.start_writer("node1", "etcd", self.hosts[0])()
        self.assertIn("--assume-dead=etcd-0,etcd-1", self.recover("run", "--yes", codes=[4]).stderr)
        self.recover("run", "--assume-dead=etcd-0,etcd-1 --yes")
        self.assert_recovered(keys)

    def test_a_chart_that_deletes_data_after_a_trial_start(self):
        self.start_chart("etcd-chart-11")
        self.recover_from_survivor()
        for ordinal in range(3):
            self.assertNotIn("deleted", self.kubectl(f"exec etcd-{ordinal} -- ls /var/lib/etcd"))

    def test_a_chart_with_a_hook_and_a_probe_that_kills_the_survivor(self):
        self.start_chart("etcd-chart")
        end = self.write()
        self.lose_two()
        wait("the probe kills it", lambda: self.kubectl("get pod etcd-2 -o 'jsonpath={..restartCount}'") != "0")
        self.recover("run", "--yes")
        self.assert_recovered(end())

    def test_owners_and_missing_rights_are_found_before_a_change(self):
        self.start("etcd")
        end = self.write()
        self.lose_two()
        self.kubectl("apply -f -", stdin=(ROOT / "packaging/kubernetes/roles.yaml").read_text())
        configs = {role: self.make_account(role) for role in ["operate", "recover"]}
        self.kubectl("label statefulset etcd helm.toolkit.fluxcd.io/name=shop helm.toolkit.fluxcd.io/namespace=flux")
        refusal = " ".join(self.recover("run", f"--yes --kubeconfig {configs['operate']}", codes=[4]).stderr.split())
        for part in ["patch statefulsets.apps", "create pods"]:
            self.assertIn(part, refusal)
        refusal = " ".join(self.recover("run", f"--yes --kubeconfig {configs['recover']}", codes=[4]).stderr.split())
        for part in ["patch helmrelease shop", "--assume-paused"]:
            self.assertIn(part, refusal)
        self.assert_untouched()
        self.recover("run", f"--yes --assume-paused --kubeconfig {configs['recover']}")
        self.assert_recovered(end())

    def test_readiness_names_missing_rights_a_quota_and_the_owner(self):
        self.start("etcd")
        drill = f"quorate drill run readiness {self.target} --snapshot {self.keep_snapshot()}"
        self.kubectl("apply -f -", stdin=(ROOT / "packaging/kubernetes/roles.yaml").read_text())
        self.kubectl("label statefulset etcd helm.toolkit.fluxcd.io/name=shop helm.toolkit.fluxcd.io/namespace=flux")
        self.assertIn("patch helmrelease shop", self.run_here(f"KUBECONFIG={self.make_account('recover')} {drill}").stdout)
        self.assertIn("create pods", self.run_here(f"KUBECONFIG={self.make_account('operate')} {drill}", codes=[2]).stdout)
        self.assert_untouched()
        self.kubectl("create quota three --hard=pods=3")
        wait("the quota counts", lambda: self.kubectl("get quota three -o 'jsonpath={.status.used.pods}'") == "3")
        without_helpers = self.run_here(drill, codes=[2]).stdout
        self.assertIn("Raise the quota", without_helpers)
        self.assertNotIn("--allow-foreign-snapshot", without_helpers)
        self.assert_untouched()

    def test_a_run_whose_journal_is_lost(self):
        self.start("etcd")
        keys = self.write()()
        self.lose_two()
        self.run_here(f"XDG_STATE_HOME=$(mktemp -d) ./interrupt stop-empty-etcd-1 {self.target}")
        self.assertIn("is unfinished", self.recover("run", "--yes", codes=[4]).stderr)
        self.kubectl("annotate statefulset etcd quorate.recovery/run-")
        self.recover("run", "--yes")
        self.kubectl("patch statefulset etcd --patch-file /dev/stdin", stdin=json.dumps({"spec": {"updateStrategy": self.spec["updateStrategy"]}}))
        self.assert_recovered(keys)

    def test_a_pod_that_is_deleted_during_the_run(self):
        self.start("etcd")
        end = self.write()
        self.lose_two()
        self.run_here(f"./interrupt aside-data-etcd-1 {self.target}")
        self.assertIn("recover resume", self.run_here(f"quorate drill run readiness {self.target}", codes=[4]).stderr)
        self.kubectl("delete pod etcd-2 --grace-period=1 --wait=false")
        wait("it is at the gate", lambda: "SchedulingGated" in self.kubectl("get pod etcd-2"))
        self.recover("resume", "--yes")
        self.assert_recovered(end())

    def test_a_zookeeper_survivor_that_has_joined_the_empty_pair(self):
        """Its log is truncated, and its last snapshot has the data."""
        self.start("zookeeper", ("preAllocSize=1024", "preAllocSize=1024 snapCount=10"))
        keys = self.write()()
        self.write()()
        saved = self.keep_snapshot()
        self.signal(2, "SIGSTOP")
        self.lose(0, 1)
        wait("the empty pair serves", lambda: on("node1", f"./client list zookeeper {self.hosts[0]}"))
        self.signal(2, "SIGCONT")
        self.wait_until_healthy()
        self.assertIn("zk-2 has the old volume", self.recover("plan", f"--snapshot {saved}", codes=[4]).stderr)
        self.assertIn("--assume-dead=zk-0,zk-1`", self.recover("plan", codes=[4]).stderr)
        ran = self.recover("run", "--assume-dead=zk-0,zk-1 --yes", codes=[0, 4])
        # A snapshot that was written during writes has a part of them, and the truncated log no longer has the rest.
        if ran.returncode == 4:
            self.assertRegex(ran.stderr, "the files of zk-2 are damaged: .* transactions after 0x\\w+ are missing")
            self.follow_salvage(ran.stderr)
        self.assert_recovered(keys)

    def test_a_zookeeper_survivor_with_a_damaged_log_is_salvaged(self):
        self.start("zookeeper")
        keys = self.write()()
        options = self.lose_two()
        self.kubectl("exec zk-2 -- sh -c 'cd /volume/data/version-2 && echo x > log.200000fff'")
        self.assertIn("hazard incomplete-backup", self.follow_salvage(self.recover("run", f"{options} --yes", codes=[4]).stderr))
        self.assert_recovered(keys)

    def follow_salvage(self, refusal):
        """Returns the hazards of the salvaged snapshot, which it accepts."""
        salvage, repeat = re.findall("`([^`]*quorate [^`]*)`", refusal)
        self.run_here(f"mkdir /var/tmp/{self.namespace} && cd /var/tmp/{self.namespace} && {salvage}", codes=[0, 1])
        hazards = self.run_here(f"cd /var/tmp/{self.namespace} && {repeat}", codes=[4]).stderr
        [accepting] = re.findall("accept (?:this hazard|these hazards): `([^`]*)`", hazards)
        self.run_here(f"cd /var/tmp/{self.namespace} && {accepting}")
        return hazards

    def test_a_claim_that_is_being_deleted_keeps_its_pod(self):
        self.start("etcd")
        self.lose_two()
        self.kubectl("delete pvc data-etcd-2 --wait=false")
        self.assertIn("is being deleted", self.recover("run", "--yes", codes=[4]).stderr)
        self.assert_untouched()
