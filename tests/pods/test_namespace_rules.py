"""Recoveries under the rules of a namespace, on exclusive claims, and through an API server that throttles."""
import json
import re

from harness import ROOT, on, wait
from test_recover import Recovery

SIZED = ("resources: {requests: {cpu: 100m}}", "resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 1Gi}}")
LABELLED = ("    metadata: {labels: {", "    metadata: {labels: {team: shop, ")


class Rules(Recovery):
    def create(self, version, kind, spec):
        metadata = {"name": self.namespace}
        self.kubectl("apply -f -", stdin=json.dumps({"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec}))
        self.addCleanup(self.kubectl, f"delete {kind} {self.namespace}")

    def bind_role(self, without=None):
        """Returns the option for a user with the role quorate-recover."""
        self.kubectl("apply -f -", stdin=(ROOT / "packaging/kubernetes/roles.yaml").read_text())
        rules = json.loads(self.kubectl("get clusterrole quorate-recover -o json"))["rules"]
        role = {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole", "metadata": {"name": f"quorate-{self.namespace}"}}
        self.kubectl("apply -f -", stdin=json.dumps(role | {"rules": [rule for rule in rules if without not in rule["resources"]]}))
        self.addCleanup(self.kubectl, f"delete clusterrole quorate-{self.namespace}")
        return f"--kubeconfig {self.make_account(self.namespace)}"

    def annotate(self, setting):
        self.kubectl(f"annotate --overwrite statefulset {self.name} quorate.recovery/helper-{setting}")

    def refuse(self, options=""):
        return " ".join(self.recover("run", f"--yes {options}", codes=[3, 4]).stderr.split())


class Admission(Rules):
    def start_with_rules(self):
        bounds = {"type": "Container", "min": {"cpu": "10m", "memory": "32Mi"}, "maxLimitRequestRatio": {"memory": "4"}}
        self.create("v1", "LimitRange", {"limits": [bounds]})
        self.create("v1", "ResourceQuota", {"hard": {"limits.memory": "3584Mi", "pods": "6"}})
        required = "'app.kubernetes.io/name' in object.metadata.labels && object.metadata.labels.team == 'shop'"
        pods = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}
        scope = {"resourceRules": [pods], "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": self.namespace}}}
        version = "admissionregistration.k8s.io/v1"
        self.create(version, "ValidatingAdmissionPolicy", {"matchConstraints": scope, "validations": [{"expression": required}]})
        self.create(version, "ValidatingAdmissionPolicyBinding", {"policyName": self.namespace, "validationActions": ["Deny"]})
        self.start("etcd", SIZED, LABELLED)
        end = self.write()
        self.lose_two()
        return end

    def test_helpers_fit_and_can_be_sized_during_a_run(self):
        def list_limits():
            return self.kubectl("get pods -l quorate.recovery/helper -o 'jsonpath={.items[*].spec..limits.memory}'").split()

        end = self.start_with_rules()
        self.annotate("memory=lots")
        self.assertIn("such as 512Mi", self.refuse())
        self.annotate("memory-")
        self.run_here(f"./interrupt stop-empty-etcd-1 {self.target} {self.bind_role()}")
        self.assertEqual(list_limits(), ["170Mi"] * 3)
        self.assertNotIn("quorate-", self.kubectl("get endpointslices -o 'jsonpath={..targetRef.name}'"))
        self.annotate("memory=1Gi")
        self.assertIn("limits.memory=1Gi", self.recover("resume", "--yes", codes=None).stderr)
        self.annotate("memory=160Mi")
        self.recover("resume", "--yes")
        self.assert_recovered(end())

    def test_a_role_that_may_not_read_the_rules(self):
        end = self.start_with_rules()
        user = self.bind_role(without="limitranges")
        self.assertIn("helper-labels=KEY=VALUE", self.refuse(user))
        self.annotate("labels=team=shop,app.kubernetes.io/name=etcd")
        self.assertIn("would take helpers for members", self.refuse(user))
        self.annotate("labels=team=shop")
        self.recover("run", f"--yes {user}")
        self.assert_recovered(end())

    def test_a_throttled_user(self):
        self.start("etcd")
        end = self.write()
        self.lose_two()
        version = "flowcontrol.apiserver.k8s.io/v1"
        one_at_a_time = {"nominalConcurrencyShares": 0, "borrowingLimitPercent": 0, "limitResponse": {"type": "Reject"}}
        self.create(version, "PriorityLevelConfiguration", {"type": "Limited", "limited": one_at_a_time})
        everything = {"verbs": ["*"], "apiGroups": ["*"], "resources": ["*"], "namespaces": ["*"], "clusterScope": True}
        rule = {"subjects": [{"kind": "User", "user": {"name": self.namespace}}], "resourceRules": [everything]}
        self.create(version, "FlowSchema", {"priorityLevelConfiguration": {"name": self.namespace}, "matchingPrecedence": 100, "rules": [rule]})
        self.recover("run", f"--yes {self.bind_role()}")
        self.assert_recovered(end())
        self.assertTrue(re.search(f"flowcontrol_rejected_requests_total.*{self.namespace}", self.kubectl("get --raw /metrics")))


class LabelledClaims(Rules):
    def test_no_second_pod_mounts_the_claim_of_a_member_under_selinux(self):
        self.start("consul")
        self.annotate("selinux=true")
        end = self.write()
        self.lose_two()
        self.recover("plan")
        self.assertNotIn("pod/quorate-", self.kubectl("get events"))
        self.assertIn("quorate-", self.kubectl("get pod consul-server-0 -o 'jsonpath={.spec.ephemeralContainers[*].name}'"))
        self.recover("run", "--yes")
        self.assert_recovered(end())


class ExclusiveClaims(Rules):
    def start(self, system):
        on("node1", "flock /run/volumes.lock /opt/share/prepare-container-host volumes ReadWriteOncePod 6")
        super().start(system, ("[ReadWriteOnce]", "[ReadWriteOncePod]"))

    def test_etcd_without_a_shell_is_rolled_back_and_recovered(self):
        self.start("etcd")
        keys = self.write()()
        self.lose_two()
        self.kubectl("create quota five --hard=pods=5")
        wait("the quota counts", lambda: self.kubectl("get quota five -o 'jsonpath={.status.used.pods}'") == "3")
        self.assertIn("Raise the quota", self.refuse())
        self.kubectl("delete quota five")
        self.assertIn("helper-image=", self.refuse())
        self.assert_untouched()
        self.annotate("image=registry.test/consul:local")
        self.run_here(f"./interrupt verify-online {self.target}")
        self.recover("rollback", "--yes")
        self.assert_untouched()
        wait("all have run", lambda: "Creating" not in (pods := self.kubectl("get pods")) and "Pending" not in pods)
        wait("a plan", lambda: self.recover("plan"), 60)
        self.recover("run", f"--yes {self.bind_role()}")
        self.assert_recovered(keys)

    def test_zookeeper(self):
        self.start("zookeeper")
        self.recover_from_survivor()

    def test_consul_is_recovered_and_gets_a_new_member(self):
        self.start("consul")
        end = self.write()
        self.lose_two()
        self.assertIn("pods/ephemeralcontainers", self.refuse(self.bind_role(without="pods/ephemeralcontainers")))
        self.recover("run", "--yes")
        self.wait_until_healthy()
        self.assertIn("has caught up", self.run_here(f"quorate member replace {self.target} consul-server-0 --even-if-alive --yes").stdout)
        self.assert_recovered(end())
