"""Traits of published charts, in our own manifests."""
from harness import ROOT, failures, status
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
