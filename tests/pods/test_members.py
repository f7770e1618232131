"""Members of a StatefulSet are replaced and added while it serves, and its backup is drilled."""
import os
import pathlib
import subprocess
import tempfile

from harness import on, wait
from test_recover import Recovery


class Members(Recovery):
    def replace(self, member, options=""):
        end = self.write()
        others = self.kubectl(f"get pods {self.name}-1 {self.name}-2 -o 'jsonpath={{.items[*].metadata.uid}}'").split()
        self.run_here(f"quorate member replace {self.target} {member} {options} --dry-run")
        self.assert_untouched()
        self.assertIn("has caught up", self.run_here(f"quorate member replace {self.target} {member} {options} --yes").stdout)
        self.assert_recovered(end())
        self.assertLess(set(others), self.list_uids())

    def test_etcd_with_a_lost_volume_and_then_a_fourth_member(self):
        self.start("etcd")
        self.lose(0)
        wait("it crashes", lambda: self.kubectl("get pod etcd-0 -o 'jsonpath={..restartCount}'") not in ["", "0"])
        self.replace("etcd-0")
        self.kubectl("scale statefulset etcd --replicas=4")
        wait("it has run", lambda: self.kubectl("get pod etcd-3 -o 'jsonpath={..restartCount}'") not in ["", "0"])
        self.run_here(f"quorate member add {self.target} etcd-3 --peer-urls http://{self.hosts[0].replace('-0', '-3', 1)}:2380 --yes")
        self.wait_for("four voters", lambda cluster: (cluster["quorum"]["state"], cluster["quorum"]["voters"]) == ("healthy", 4))

    def test_zookeeper(self):
        self.start("zookeeper")
        self.replace("zk-0", "--even-if-alive")

    def test_consul(self):
        self.start("consul")
        self.replace("consul-server-0", "--even-if-alive")

    def test_a_restore_drill_finds_the_backup_of_the_stateful_set(self):
        self.start("etcd")
        self.write()()
        with tempfile.TemporaryDirectory() as name:
            home = pathlib.Path(name)
            (home / "backups").mkdir()
            (home / "kubeconfig").write_text(on("laptop", "kubectl config view --raw").stdout)
            (home / "kubeconfig").chmod(0o600)
            (home / "quorate.toml").write_text(f'[clusters.prod]\nbackend = "etcd"\nendpoints = ["{self.target}"]\nsnapshots = "backups"\n')
            variables = {**os.environ, "KUBECONFIG": f"{home}/kubeconfig", "XDG_STATE_HOME": name, "NO_PROXY": "*", "no_proxy": "*"}
            for command in ["snapshot save prod backups/", "drill run restore prod --server-version 3.6.18"]:
                argv = [os.environ["QUORATE"], "--config", "quorate.toml", *command.split()]
                ran = subprocess.run(argv, cwd=home, env=variables, capture_output=True, text=True, check=False)
                self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)
                self.assertNotIn("warning", ran.stderr)
