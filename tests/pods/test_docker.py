"""Projects of compose, on their host and over ssh."""
import json

from harness import SLOW, Clusters, causes, failures, on, status


class Project(Clusters):
    host = "docker1"

    def start(self, name, target, *services):
        self.compose = f"docker compose --progress quiet -f manifests/compose-{name}.yaml"
        self.addCleanup(on, "docker1", f"{self.compose} down --volumes --timeout 1")
        on("docker1", f"{self.compose} up --detach {' '.join(services)}")
        self.target = target
        return self.wait_until_healthy()

    def use_ssh(self):
        key = on("laptop", "[ -e ~/.ssh/id_ed25519 ] || ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/id_ed25519; cat ~/.ssh/id_ed25519.pub").stdout
        on("docker1", "mkdir -p ~/.ssh && cat >~/.ssh/authorized_keys", stdin=key)
        on("laptop", "ssh-keyscan 10.78.0.32 >~/.ssh/known_hosts")
        text = '[clusters.store]\nbackend = "etcd"\nendpoints = ["docker://store"]\ndocker_host = "ssh://root@10.78.0.32"\n'
        on("laptop", "cat >/var/tmp/store.toml", stdin=text)
        self.host, self.target = "laptop", "store --config /var/tmp/store.toml"


class Compose(Project):
    def list_starts(self):
        return set(on("docker1", "docker inspect --format '{{.State.StartedAt}}' $(docker ps -aq)").stdout.split())

    def restart(self):
        before = self.list_starts()
        self.run_here(f"quorate restart {self.target} --yes")
        self.assertEqual(len(self.list_starts() - before), 3)
        self.wait_until_healthy()

    def test_etcd(self):
        self.assertEqual(status(self.start("etcd", "docker://store"), "ephemeral-data"), {"pass"})
        for self.target in ["", "docker://", "docker://store-etcd2-1", "docker://store"]:
            self.assertEqual(self.wait_until_healthy()["name"], "docker://store")
        self.save_snapshot()
        self.restart()
        self.run_here("docker stop store-etcd1-1 && docker pause store-etcd2-1")
        cluster = self.wait_for("two are down", lambda cluster: causes(cluster) == {"etcd1": "stopped", "etcd2": "container-paused"})
        self.assertEqual(cluster["quorum"]["state"], "lost")
        for finding in failures(cluster, "start-failure"):
            self.run_here(finding["remedy"].split("`")[1])
        self.wait_until_healthy()
        self.assertIn("no compose project", self.run_here("quorate check docker://shop", codes=[64]).stderr)

    def test_zookeeper_and_consul_in_one_project(self):
        cluster = self.start("others", "docker://others --backend zookeeper")
        self.assertEqual(len(failures(cluster, "ephemeral-data")), 3)
        self.save_snapshot()
        self.restart()
        self.target = "docker://others-consul2-1"
        self.wait_until_healthy()
        self.save_snapshot()
        self.restart()
        report = json.loads(self.run_here(f"quorate check docker://others -o json {SLOW}", codes=None).stdout)
        self.assertEqual(sorted(one["backend"] for one in report["clusters"]), ["consul", "zookeeper"])
        self.assertIn("2 clusters", self.run_here("quorate check", codes=[64]).stderr)

    def test_over_ssh(self):
        self.start("etcd", "docker://store")
        self.use_ssh()
        self.wait_until_healthy()
        self.save_snapshot()
        self.run_here("DOCKER_HOST=ssh://root@10.78.0.32 quorate restart docker://store --members etcd1 --yes")
        on("docker1", "docker stop store-etcd3-1")
        [finding] = failures(self.wait_for("one is down", causes), "start-failure")
        self.run_here(finding["remedy"].split("`")[1])
        self.wait_until_healthy()
