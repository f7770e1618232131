"""What only podman has: version 4, rootless containers, pods and Quadlet."""
import shlex
import uuid

from harness import on
from test_docker import OnPodman
from test_recover_docker import POLICY, Losses

IMAGE = "registry.test/etcd:local"
NUMBERS = (1, 2, 3)


def is_lost(cluster):
    return cluster["quorum"]["state"] == "lost"


class Version4(OnPodman, Losses):
    host = machine = "podman4"

    def test_a_restart_policy_is_refused_and_the_advice_works(self):
        keys = self.begin("etcd")
        self.restart()
        self.lose(2, "create")
        self.wait_for("the quorum is lost", is_lost)
        starts = self.list_starts()
        self.assertIn("podman 5.1", self.refusal("recover run"))
        self.assertEqual(self.list_starts(), starts)
        self.save_snapshot()
        self.on_machine(f"sed /restart:/d manifests/compose-etcd.yaml | {self.compose_program} -f - create")
        self.order(f"start {self.containers[2]}")
        self.policies = ["no"] * 3
        self.recover(keys)


class WithoutCompose(OnPodman, Losses):
    containers = ("e1", "e2", "e3")
    target = "podman://e3"

    def setUp(self):
        self.on_machine("rm -rf ~/.local/state/quorate; podman network create own")
        self.addCleanup(self.on_machine, "podman pod rm -aft0; podman rm -aft0; podman volume rm -a; podman network rm own")

    def create(self, number, options, prefix="e"):
        name = f"{prefix}{number}"
        peers = ",".join(f"{prefix}{other}=http://{prefix}{other}:2380" for other in NUMBERS)
        self.order(f"""create --pull never --name e{number} --volume e{number}:/data {options} {IMAGE} etcd --name {name} --data-dir /data \
            --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://{name}:2379 \
            --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls http://{name}:2380 --initial-cluster {peers}""")

    def write_keys(self):
        key = f"w{uuid.uuid4()}"
        self.order(f"exec e3 etcdctl put {key} x")
        return {key}

    def assert_kept(self, keys):
        for name in self.containers:
            self.assertLessEqual(keys, set(self.order(f"exec {name} etcdctl get --prefix w").split()))

    def restart_and_lose_two(self, create):
        for number in NUMBERS:
            create(number)
        self.order("start e1 e2 e3")
        self.wait_until_healthy()
        self.policies = self.inspect(POLICY)
        keys = self.write_keys()
        self.save_snapshot()
        self.run_here(f"quorate restart {self.target} --yes")
        self.on_machine("podman rm -ft0 e1 e2 && podman volume rm e1 e2")
        create(1)
        create(2)
        self.wait_for("the quorum is lost", is_lost)
        return keys


class AsRoot(WithoutCompose):
    def test_members_in_pods(self):
        for number in NUMBERS:
            self.order(f"pod create --share-parent=false --network own --exit-policy stop p{number}")
        self.recover(self.restart_and_lose_two(lambda number: self.create(number, f"--pod p{number} --restart always", "p")))
        for name in self.containers:
            self.assertIn(".journal", self.on_machine(f"ls /var/lib/containers/storage/volumes/{name}/_data").stdout)

    def test_limits_and_health_checks_stay(self):
        options = """--network own --restart on-failure:7 --memory 500m --pids-limit 300 \
            --health-cmd '["etcdctl", "endpoint", "health"]' --health-interval 1h --health-on-failure kill"""
        keys = self.restart_and_lose_two(lambda number: self.create(number, options))
        settings = "{{.HostConfig.Memory}} {{.HostConfig.PidsLimit}} {{json .HostConfig.RestartPolicy}} {{json .Config.Healthcheck}}"
        before = self.inspect(settings)
        for command in self.refusal("recover run").split("`")[1::2]:
            self.on_machine(command)
        self.recover(keys)
        self.assertEqual(self.inspect(settings), before)

    def test_quadlet_is_refused_and_works_through_its_units(self):
        self.addCleanup(self.on_machine, "systemctl stop e1 e2 e3; rm -r /etc/containers/systemd /srv/e?*; systemctl daemon-reload")
        peers = ",".join(f"e{number}=http://127.0.0.1:238{number}" for number in NUMBERS)
        config = '[clusters.units]\nbackend = "etcd"\nendpoints = ["http://127.0.0.1:2371", "http://127.0.0.1:2372", "http://127.0.0.1:2373"]\n'
        for number in NUMBERS:
            name, client, peer = f"e{number}", f"http://127.0.0.1:237{number}", f"http://127.0.0.1:238{number}"
            self.on_machine(f"mkdir -p /srv/{name} /etc/containers/systemd; cat >/etc/containers/systemd/{name}.container", stdin=f"""
                [Container]
                ContainerName={name}
                Image={IMAGE}
                Pull=never
                Network=host
                CgroupsMode=enabled
                Volume=/srv/{name}:/srv/{name}
                Exec=etcd --name {name} --data-dir /srv/{name} --listen-client-urls {client} --advertise-client-urls {client} \
                    --listen-peer-urls {peer} --initial-advertise-peer-urls {peer} --initial-cluster {peers}
                [Service]
                Restart=always
            """)
            config += f"""[clusters.units.members.{name}]
                endpoint = "{client}"
                host = {{ local = true }}
                data_dir = "/srv/{name}"
                service = {{ systemd = "{name}.service" }}
            """
        self.on_machine("cat >/etc/units.toml; systemctl daemon-reload && systemctl start e1 e2 e3", stdin=config)
        self.wait_until_healthy()
        self.assertRegex(self.refusal("restart"), r'service = \{ systemd = "e\d.service" \}')
        self.target = "units --config /etc/units.toml"
        self.order("exec e3 etcdctl --endpoints 127.0.0.1:2373 put kept x")
        self.restart()
        self.on_machine("systemctl stop e1 e2 && rm -r /srv/e[12]/member")
        self.wait_for("the quorum is lost", is_lost)
        self.run_here(f"quorate recover run {self.target} --yes")
        self.wait_until_healthy()
        self.assertIn("kept", self.order("exec e1 etcdctl --endpoints 127.0.0.1:2371 get kept"))


class Rootless(WithoutCompose):
    def setUp(self):
        self.allow_login("ops")
        super().setUp()

    def on_machine(self, command, **how):
        """runc needs a real login: `on` does not join the control groups of the machine."""
        return on("desk", f"ssh ops@{self.address} {shlex.quote(command)}", **how)

    run_here = on_machine

    def recover_with(self, options):
        self.order("load --input /opt/share/images/local-etcd.tar")
        self.recover(self.restart_and_lose_two(lambda number: self.create(number, f"--network own -p 127.0.0.1:2230{number}:2379 {options}")))

    def test_with_a_restart_policy(self):
        self.recover_with("--restart always")

    def test_with_the_id_of_the_user(self):
        self.recover_with("--userns keep-id")
