"""StatefulSets, from a laptop that reaches only the API server."""
import json

from harness import MANIFESTS, ROOT, SLOW, WITH_TLS, Pods, causes, failures, on, status, wait


class Healthy(Pods):
    def check_and_maintain(self, system):
        self.apply(system)
        cluster = self.wait_until_healthy()
        self.assertEqual(cluster["backend"], system)
        self.assertEqual([member["reachable"] for member in cluster["members"]], [True] * 3)
        for check in ["node-spread", "disruption-budget"]:
            self.assertEqual(status(cluster, check), {"fail"}, check)
        for check in ["empty-members", "claim-retention", "liveness-probe", "stop-hook", "pod-order", "ephemeral-data"]:
            self.assertEqual(status(cluster, check), {"pass"}, check)
        for check in ["membership-drift", "split-brain", "advertised-urls", "peer-urls", "start-failure"]:
            self.assertEqual(failures(cluster, check), [])
        self.run_here(f"quorate status {self.target} {SLOW} && quorate member list {self.target}")
        self.save_snapshot()

        before = self.list_uids()
        self.run_here(f"quorate restart {self.target} --dry-run")
        self.assertEqual(self.list_uids(), before)
        self.run_here(f"quorate restart {self.target} --yes")
        self.assertEqual(self.list_uids() & before, set())
        self.wait_until_healthy()
        self.assertIn("has a quorum", self.run_here(f"quorate recover run {self.target} --yes", codes=[4]).stderr)

    def test_etcd(self):
        self.check_and_maintain("etcd")
        self.run_here(f"quorate defrag {self.target} --yes --min-free 0")
        self.run_here(f"quorate lock exec {self.target} job -- true")

    def test_zookeeper(self):
        self.check_and_maintain("zookeeper")

    def test_consul(self):
        self.check_and_maintain("consul")


class Access(Pods):
    def test_etcd_with_tls_and_a_password_from_secrets(self):
        self.apply_etcd_with_tls()
        cluster = self.wait_until_healthy()
        self.assertTrue(all("simple tokens" in finding["summary"] for finding in failures(cluster, "auth")))
        for check in ["client-tls", "client-cert-auth", "db-quota"]:
            self.assertEqual(status(cluster, check), {"pass"}, check)
        self.save_snapshot()
        self.run_here(f"quorate check {self.target} -v {SLOW} --save-facts /var/tmp/facts >/var/tmp/report 2>&1", codes=None)
        self.run_here("grep -rlE --exclude-dir=evidence 'canary|PRIVATE KEY' /var/tmp /tmp ~/.local/state", codes=[1])

    def test_names_the_plugin_and_the_config_file(self):
        self.apply("etcd")
        self.wait_until_healthy()
        namespace = self.namespace
        self.run_here(f"cd /var/tmp; rm -f pods.toml; quorate config init {self.target} --to pods.toml --name mine")
        for command, name in [
            (f"quorate check k8s://{namespace}", self.target),
            ("quorate check k8s://", self.target),
            (f"kubectl quorate check -n {namespace}", self.target),
            (f"kubectl quorate -n {namespace} check statefulset/etcd --context kubernetes-admin@kubernetes", self.target),
            ("quorate check --config /var/tmp/pods.toml", "mine"),
            ("quorate check --config /var/tmp/pods.toml --all", "mine"),
        ]:
            report = json.loads(self.run_here(f"{command} -o json {SLOW}", codes=None).stdout)
            self.assertEqual({one["name"]: one["quorum"]["state"] for one in report["clusters"]}[name], "healthy", command)
        self.run_here("quorate config check --config /var/tmp/pods.toml")
        self.assertIn(f"it has: {self.target}", self.run_here(f"quorate check k8s://{namespace}/ectd", codes=[64]).stderr)
        self.assertIn("no context `other`", self.run_here(f"quorate check {self.target} --context other", codes=[64]).stderr)

    def test_the_shipped_roles(self):
        self.apply("zookeeper")
        self.wait_until_healthy()
        self.kubectl("apply -f -", stdin=(ROOT / "packaging/kubernetes/roles.yaml").read_text())
        config = json.loads(self.kubectl("config view --raw -o json"))
        config["users"][0]["user"]["as"] = "ann"
        self.run_here("umask 077; cat >/var/tmp/ann", stdin=json.dumps(config))
        self.target += " --kubeconfig /var/tmp/ann"
        self.assertIn("quorate-read", self.run_here(f"quorate check {self.target}", codes=[3]).stderr)

        self.kubectl("create rolebinding read --clusterrole=quorate-read --user=ann")
        self.assertEqual(status(self.wait_until_healthy(), "zone-spread"), {"unknown"})
        before = self.list_uids()
        self.assertIn("cannot delete", self.run_here(f"quorate restart {self.target} --yes", codes=[4]).stderr)
        self.assertEqual(self.list_uids(), before)
        self.assertIn("pods/exec", self.run_here(f"quorate snapshot save {self.target} /var/tmp/ {SLOW}", codes=[2]).stderr)

        self.kubectl("delete rolebinding read")
        self.kubectl("create rolebinding operate --clusterrole=quorate-operate --user=ann")
        self.save_snapshot()
        self.run_here(f"quorate restart {self.target} --dry-run")

        # Without a port-forward, nothing is known: the members are not down.
        self.kubectl("delete rolebinding operate")
        self.kubectl("create role look --verb=get,list --resource=statefulsets,pods")
        self.kubectl("create rolebinding look --role=look --user=ann")
        self.assertEqual(self.check()["quorum"]["state"], "unknown")


class LostVolumes(Pods):
    def lose_two(self, system):
        self.apply(system)
        self.wait_until_healthy()
        self.lose(0, 1)

    def assert_survivor_is_named(self, cluster):
        [finding] = failures(cluster, "empty-members")
        self.assertEqual((finding["severity"], finding["evidence"]["old"]), ("critical", [f"{self.name}-2"]))

    def test_etcd(self):
        self.lose_two("etcd")
        wanted = {"etcd-0": "already-bootstrapped", "etcd-1": "already-bootstrapped"}
        cluster = self.wait_for("the two crash", lambda cluster: causes(cluster) == wanted)
        self.assertEqual(cluster["quorum"]["state"], "lost")
        self.assert_survivor_is_named(cluster)
        self.save_snapshot()

    def test_consul(self):
        self.lose_two("consul")
        cluster = self.wait_for("no leader", lambda cluster: cluster["quorum"]["state"] == "lost" and failures(cluster, "empty-members"))
        self.assert_survivor_is_named(cluster)

    def test_zookeeper(self):
        """It may heal itself, or lose its data: either way, the new volumes are named."""
        self.lose_two("zookeeper")
        [finding] = failures(self.wait_for("new volumes", lambda cluster: failures(cluster, "empty-members")), "empty-members")
        self.assertEqual(finding["evidence"]["new"], ["zk-0", "zk-1"])

    def test_etcd_whose_empty_pair_has_outvoted_the_survivor(self):
        self.apply("etcd")
        self.kubectl("exec etcd-2 -- etcdctl put kept 1")
        gate = {"updateStrategy": {"type": "OnDelete", "rollingUpdate": None}, "template": {"spec": {"schedulingGates": [{"name": "hold"}]}}}
        self.kubectl(f"patch statefulset etcd -p '{json.dumps({'spec': gate})}'")
        on("node1", f"./lose --keep-volume {self.namespace} etcd-2")
        self.lose(0, 1)
        self.wait_for("all are held", lambda cluster: list(causes(cluster).values()) == ["pod-gated"] * 3)

        def release(pod):
            self.kubectl(f"""patch pod {pod} --type=json -p '[{{"op": "remove", "path": "/spec/schedulingGates"}}]'""")

        release("etcd-0")
        release("etcd-1")
        wait("the pair serves", lambda: self.kubectl("exec etcd-0 -- etcdctl put other 2"))
        self.assert_survivor_is_named(self.wait_for("the pair", lambda cluster: cluster["quorum"]["state"] == "at-risk"))
        release("etcd-2")

        def is_noticed(cluster):
            return cluster["verdict"] == "critical" and "etcd-2" not in causes(cluster) or causes(cluster).get("etcd-2", "pod-").startswith("pod-") is False

        self.assertTrue(failures(self.wait_for("the survivor is back", is_noticed), "empty-members"))


class Causes(Pods):
    def wait_for_cause(self, cause, member="etcd-0"):
        cluster = self.wait_for(cause, lambda cluster: causes(cluster).get(member) == cause)
        self.assertEqual(cluster["quorum"]["state"], "lost")
        return cluster

    def replace(self, *changes):
        self.kubectl("delete statefulset etcd --ignore-not-found --cascade=foreground")
        self.apply("etcd", *changes, ready=False)

    def test_pods_that_do_not_start(self):
        self.replace(("etcd:local", "etcd:missing"))
        self.wait_for_cause("image-missing")
        self.replace(("cpu: 100m", "cpu: 1000"))
        self.wait_for_cause("pod-unschedulable")
        self.replace(*WITH_TLS)
        self.wait_for_cause("volume-not-mounted")
        self.replace(("{name: SCHEME, value: http}", "{name: SCHEME, valueFrom: {secretKeyRef: {name: missing, key: a}}}"))
        self.wait_for_cause("container-not-started")
        self.replace(("value: /var/lib/etcd/data}", "value: /elsewhere}"))
        self.assertTrue(failures(self.wait_for_cause("disk-read-only"), "ephemeral-data"))

    def test_a_first_pod_that_waits_for_a_quorum(self):
        self.apply("etcd", ("podManagementPolicy: Parallel", "podManagementPolicy: OrderedReady"), ready=False)
        self.assertTrue(failures(self.wait_for_cause("pod-waits-for-turn", "etcd-1"), "pod-order"))
        page = (ROOT / "runbooks/pods.md").read_text()
        [commands] = [block for block in page.split("```") if "--cascade=orphan" in block]
        self.run_here("set -e; cd /var/tmp\n" + commands.removeprefix("sh").replace("NAMESPACE", self.namespace).replace("NAME", "etcd"))
        self.assertEqual(status(self.wait_until_healthy(), "pod-order"), {"pass"})

    def test_a_chart_whose_probe_and_hook_do_harm(self):
        self.apply("etcd", ("replicas: 3", "replicas: 0\n  persistentVolumeClaimRetentionPolicy: {whenScaled: Delete}"), ready=False)
        self.assertIn("scaled to 0", self.run_here(f"quorate check {self.target}", codes=[3]).stderr)
        self.kubectl("patch statefulset etcd --patch-file /dev/stdin", stdin=(MANIFESTS / "etcd-chart.patch.yaml").read_text())
        self.kubectl("scale statefulset etcd --replicas=3")
        self.kubectl("create poddisruptionbudget loose --selector=app.kubernetes.io/name=etcd --max-unavailable=50%")
        cluster = self.wait_until_healthy()
        for check in ["liveness-probe", "stop-hook", "claim-retention", "disruption-budget"]:
            self.assertEqual([finding["severity"] for finding in failures(cluster, check)], ["warning"], check)
        before = self.list_uids()
        self.assertIn("preStop", self.run_here(f"quorate restart {self.target} --yes", codes=[4]).stderr)
        self.assertEqual(self.list_uids(), before)
        self.lose(0, 1)
        self.wait_for_cause("killed-by-probe", "etcd-2")
