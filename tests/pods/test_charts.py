"""Traits of published charts, in our own manifests."""
import json

from harness import ROOT, SLOW, failures, status
from test_recover import Recovery

WITH_SHELL = ("etcd:local", "etcd-shell:local")


class Traits(Recovery):
    def test_a_hook_is_read_from_the_container_and_the_fix_names_the_value(self):
        def write_hook(text):
            self.kubectl(f"exec -i etcd-0 -- sh -c 'cat >{path}; chmod +x {path}'", stdin=f"#!/bin/sh\n{text}\n")

        path = "/var/lib/etcd/prestop.sh"
        hook = ("command: [etcd]", f"command: [etcd]\n        lifecycle: {{preStop: {{exec: {{command: [{path}]}}}}}}")
        self.start("etcd", WITH_SHELL, hook, ("        env:\n", '        env:\n        - {name: BITNAMI_DEBUG, value: "false"}\n'))
        self.kubectl("label statefulset etcd helm.sh/chart=etcd-8.12.0")
        write_hook('etcdctl member remove "$(cat /var/lib/etcd/id)"')
        [finding] = failures(self.check(), "stop-hook")
        self.assertEqual(finding["severity"], "warning")
        self.assertIn("removeMemberOnContainerTermination", finding["remedy"])
        write_hook("# empty")
        self.assertEqual(status(self.check(), "stop-hook"), {"pass"})
        self.run_here(f"quorate restart {self.target} --dry-run")
        self.kubectl("apply -f -", stdin=(ROOT / "packaging/kubernetes/roles.yaml").read_text())
        [finding] = failures(self.check(f"--kubeconfig {self.make_account('read')}"), "stop-hook")
        self.assertIn("was not read", finding["summary"])

    def test_consul_that_leaves_at_each_stop(self):
        self.start("consul")
        self.assertEqual([one["severity"] for one in failures(self.check(), "unsafe-flags")], ["warning"])
        self.kubectl("label statefulset consul-server chart=consul-helm")
        self.assertEqual([one["severity"] for one in failures(self.check(), "unsafe-flags")], ["info"])

    def lose_two_after_a_recovery(self):
        """The empty pair then forms a cluster with another id, beside which the entry script deletes the data."""
        self.start_chart("etcd-chart-11", ("path: /livez", "path: /readyz"), ("failureThreshold: 5", "failureThreshold: 60"))
        self.recover_from_survivor()
        keys = self.write()()
        self.backup = self.keep_snapshot()
        self.signal(2, "SIGSTOP")
        self.lose(0, 1)
        self.start_writer("node1", "etcd", self.hosts[0])()
        self.signal(2, "SIGCONT")
        self.wait_for("it is urgent", lambda cluster: "Recover now" in str(failures(cluster, "empty-members")))
        return keys

    def roll_back_at(self, step):
        self.run_here(f"./interrupt {step} {self.target} --assume-dead=etcd-0,etcd-1")
        self.assertIn("keeps its scheduling gate", self.recover("rollback", "--yes").stdout)
        self.assertEqual(self.kubectl("get pods").count("SchedulingGated"), 2)

    def test_a_rollback_leaves_the_empty_pair_stopped(self):
        keys = self.lose_two_after_a_recovery()
        self.roll_back_at("restore-etcd-2")
        self.assertIn("Do not start them", self.recover("plan", codes=[4]).stderr)
        self.recover("run", "--assume-dead=etcd-0,etcd-1 --yes")
        self.assert_recovered(keys)

    def test_a_survivor_that_its_entry_script_has_emptied_is_reported(self):
        keys = self.lose_two_after_a_recovery()
        self.roll_back_at("keep-evidence")
        commands = (ROOT / "runbooks/pods.md").read_text().split("has kept the gate")[1].split("```")[1].removeprefix("sh")
        self.run_here("set -e" + commands.replace("NAMESPACE", self.namespace).replace("NAME", "etcd").replace("GATED_PODS", "etcd-0 etcd-1"))
        self.assert_untouched()
        self.start_writer("node1", "etcd", self.hosts[0])()
        self.signal(2, "SIGKILL")
        [finding] = failures(self.wait_until_healthy(), "empty-members")
        self.assertEqual(finding["severity"], "critical")
        self.assertIn("--snapshot FILE", self.recover("plan", codes=[4]).stderr)
        dead = "--assume-dead=etcd-0,etcd-1,etcd-2"
        self.assertIn("--assume-dead=", self.recover("plan", f"--snapshot {self.backup}", codes=[4]).stderr)
        self.recover("run", f"--snapshot {self.backup} {dead} --yes")
        self.assert_recovered(keys)

    def test_an_advertised_service_has_not_failed(self):
        self.start("etcd", ('$(POD).$(DOMAIN):2379"', '$(POD).$(DOMAIN):2379,http://etcd.$(NAMESPACE).svc.cluster.local:2379"'))
        self.assertEqual(status(self.check(), "advertised-urls"), {"pass"})
        self.assertNotIn("host-unreachable", self.run_here(f"quorate status {self.target} {SLOW}").stdout)

    def test_the_password_is_not_blamed_without_a_quorum(self):
        self.apply_etcd_with_tls()
        self.lose(0, 1)
        cluster = self.wait_for("the quorum is lost", lambda cluster: cluster["quorum"]["state"] == "lost")
        self.assertNotIn("right password", str(failures(cluster, "auth")))

    def test_a_client_of_the_entry_script_is_not_a_crash(self):
        line = 'echo "$(date "+%F %T,000") [myid:] - ERROR [main:o.a.z.u.ServiceUtils@48] - Exiting JVM with code 1"'
        self.start("zookeeper", ("mkdir -p /volume/data", f"mkdir -p /volume/data; {line}"))
        ran = self.run_here(f"quorate diagnose {self.target} --window 1s -o json {SLOW}", codes=(0, 2, 3))
        self.assertEqual(status(json.loads(ran.stdout)["clusters"][0], "restarts"), {"pass"})
