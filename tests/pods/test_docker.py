"""Projects of compose, on their host and over ssh."""
import json

from harness import SLOW, Clusters, causes, failures, on, status


class Project(Clusters):
    """quorate runs on `host`, and the containers on `machine`."""

    host = machine = "docker1"
    address = "10.78.0.32"
    engine = "docker"
    compose_program = "docker compose"

    def on_machine(self, command, **how):
        return on(self.machine, command, **how)

    def order(self, arguments, **how):
        return self.on_machine(f"{self.engine} {arguments}", **how).stdout

    def start(self, name, target, *services):
        self.compose = f"{self.compose_program} --progress quiet -f manifests/compose-{name}.yaml"
        self.addCleanup(self.on_machine, f"{self.compose} down --volumes --timeout 1")
        # podman refuses to stop a paused container.
        self.addCleanup(self.order, f"ps --all --quiet --filter status=paused | xargs -r {self.engine} unpause")
        self.on_machine(f"{self.compose} up --detach {' '.join(services)}")
        self.target = f"{self.engine}://{target}"
        return self.wait_until_healthy()

    def allow_login(self, user):
        key = on("desk", "cat ~/.ssh/id_ed25519.pub").stdout
        on(self.machine, f"mkdir -p ~{user}/.ssh && cat >~{user}/.ssh/authorized_keys", stdin=key)
        on("desk", f"ssh-keyscan {self.address} >>~/.ssh/known_hosts; rm -rf ~/.local/state/quorate")

    def use_ssh(self, user="root"):
        self.allow_login(user)
        text = f'[clusters.store]\nbackend = "etcd"\nendpoints = ["{self.engine}://store"]\ndocker_host = "ssh://{user}@{self.address}"\n'
        on("desk", f"cat >/var/tmp/{self.machine}.toml", stdin=text + ("" if user == "root" else "docker_sudo = true\n"))
        self.host, self.target = "desk", f"store --config /var/tmp/{self.machine}.toml"

    def list_starts(self):
        return set(self.order(f"inspect --format '{{{{.State.StartedAt}}}}' $({self.engine} ps -aq)").splitlines())

    def restart(self):
        before = self.list_starts()
        self.run_here(f"quorate restart {self.target} --yes")
        self.assertEqual(len(self.list_starts() - before), 3)
        self.wait_until_healthy()

    def refusal(self, verb):
        return " ".join(self.run_here(f"quorate {verb} {self.target} --yes", codes=[4]).stderr.split())


class OnPodman:
    host = machine = "podman5"
    address = "10.78.0.45"
    engine = "podman"
    compose_program = "DOCKER_HOST=unix:///run/podman-api.sock docker-compose"


class Compose(Project):
    def test_etcd(self):
        self.assertEqual(status(self.start("etcd", "store"), "ephemeral-data"), {"pass"})
        for self.target in ["", f"{self.engine}://", f"{self.engine}://store-etcd2-1", f"{self.engine}://store"]:
            self.assertEqual(self.wait_until_healthy()["name"], f"{self.engine}://store")
        self.save_snapshot()
        self.restart()
        self.order("stop store-etcd1-1")
        self.order("pause store-etcd2-1")
        cluster = self.wait_for("two are down", lambda cluster: causes(cluster) == {"etcd1": "stopped", "etcd2": "container-paused"})
        self.assertEqual(cluster["quorum"]["state"], "lost")
        for finding in failures(cluster, "start-failure"):
            self.run_here(finding["remedy"].split("`")[1])
        self.wait_until_healthy()
        self.assertIn("no compose project", self.run_here(f"quorate check {self.engine}://shop", codes=[64]).stderr)

    def test_zookeeper_and_consul_in_one_project(self):
        cluster = self.start("others", "others --backend zookeeper")
        self.assertEqual(len(failures(cluster, "ephemeral-data")), 3)
        self.save_snapshot()
        self.restart()
        self.target = f"{self.engine}://others-consul2-1"
        self.wait_until_healthy()
        self.save_snapshot()
        self.restart()
        report = json.loads(self.run_here(f"quorate check {self.engine}://others -o json {SLOW}", codes=None).stdout)
        self.assertEqual(sorted(one["backend"] for one in report["clusters"]), ["consul", "zookeeper"])
        self.assertIn("2 clusters", self.run_here("quorate check", codes=[64]).stderr)

    def test_over_ssh(self):
        self.start("etcd", "store")
        self.use_ssh()
        self.wait_until_healthy()
        self.save_snapshot()
        variable = "DOCKER_HOST" if self.engine == "docker" else "CONTAINER_HOST"
        self.run_here(f"{variable}=ssh://root@{self.address} quorate restart {self.engine}://store --members etcd1 --yes")
        self.use_ssh("ops")
        self.order("stop store-etcd3-1")
        [finding] = failures(self.wait_for("one is down", causes), "start-failure")
        self.run_here(finding["remedy"].split("`")[1])
        self.wait_until_healthy()

    def test_published_ports_are_used_if_the_addresses_do_not_answer(self):
        self.start("etcd", "store")
        for answer in ["DROP", "REJECT --reject-with icmp-host-unreachable"]:
            # By the group, because Docker's proxy of a published port connects to the same address.
            rule = f"OUTPUT -p tcp -m owner --gid-owner ops -m conntrack ! --ctorigdst 127.0.0.1 -j {answer}"
            self.on_machine(f"iptables -I {rule}")
            ran = self.on_machine(f"sg ops 'quorate check {self.target} -o json {SLOW}'; iptables -D {rule}")
            self.assertEqual(json.loads(ran.stdout)["clusters"][0]["quorum"]["state"], "healthy")


class ComposeOnPodman(OnPodman, Compose):
    pass
