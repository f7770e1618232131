"""Recoveries of compose projects."""
from harness import failures, on, wait
from test_docker import Project

POLICY = '{{or .HostConfig.RestartPolicy.Name "no"}}'
NAMES = {"etcd": "store-etcd{}-1", "zookeeper": "others-zoo{}-1", "consul": "others-consul{}-1"}


class Recovery(Project):
    def begin(self, system):
        self.system = system
        on("docker1", "rm -rf ~/.local/state/quorate")
        self.containers = [NAMES[system].format(number) for number in (1, 2, 3)]
        self.services = [name.split("-")[1] for name in self.containers]
        self.start("etcd" if system == "etcd" else "others", f"docker://{self.containers[2]}", *self.services)
        self.policies = self.inspect(POLICY)
        return self.start_writer("docker1", system, self.list_addresses()[2])()

    def inspect(self, template):
        return on("docker1", f"docker inspect --format '{template}' {' '.join(self.containers)}").stdout.split()

    def list_addresses(self):
        return self.inspect("{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}")

    def lose(self, count, verb):
        lost = " ".join(self.containers[:count])
        on("docker1", f"""set -e; volumes=$(docker inspect --format '{{{{range .Mounts}}}}{{{{.Name}}}} {{{{end}}}}' {lost})
            docker rm --force {lost}; docker volume rm $volumes; {self.compose} {verb} {' '.join(self.services[:count])}""")

    def recover(self, keys, options=""):
        self.run_here(f"quorate recover run {self.target} {options} --yes")
        self.wait_until_healthy()
        self.assert_keys("docker1", self.system, self.list_addresses(), keys)
        self.assertEqual(self.inspect(POLICY), self.policies)
        wait("the helpers are gone", lambda: len(on("docker1", "docker ps --all --quiet").stdout.split()) == 3, 20)

    def recover_twice(self, system, verb):
        """From the survivor, then from a backup, then back to that while it serves."""
        keys = self.begin(system)
        self.lose(2, verb)
        self.wait_for("the quorum is lost", lambda cluster: cluster["quorum"]["state"] == "lost")
        self.recover(keys)
        # Consul takes no snapshot while its last entry is a change of members.
        keys |= self.start_writer("docker1", system, self.list_addresses()[2])()
        saved = self.keep_snapshot()
        self.run_here(f"quorate drill run readiness {self.target} --snapshot {saved}")
        self.lose(3, "create")
        self.recover(keys, f"--snapshot {saved}")
        self.recover(keys, f"--snapshot {saved} --replace-data")

    def test_etcd(self):
        self.recover_twice("etcd", "up --detach")

    def test_zookeeper(self):
        self.recover_twice("zookeeper", "create")

    def test_consul(self):
        self.recover_twice("consul", "create")

    def test_check_does_not_advise_to_start_an_empty_majority(self):
        self.begin("etcd")
        self.lose(2, "create")
        cluster = self.wait_for("the quorum is lost", lambda cluster: cluster["quorum"]["state"] == "lost")
        remedies = [finding["remedy"] for finding in failures(cluster, "start-failure")]
        self.assertEqual(["Do not start it" in remedy and "docker start" not in remedy for remedy in remedies], [True, True], remedies)

    def test_a_removed_container_whose_volume_is_left(self):
        self.begin("etcd")
        on("docker1", f"docker rm --force {self.containers[0]} {self.containers[1]} && docker volume rm store_etcd1")
        self.wait_for("the survivor misses its leader", lambda cluster: any(one["role"] == "leaderless" for one in cluster["members"]))
        refusal = " ".join(self.run_here(f"quorate recover run {self.target} --yes", codes=[4]).stderr.split())
        self.assertNotIn("--assume-dead=", refusal)
        on("docker1", refusal.split("`")[1].replace("docker compose", self.compose))
        self.assertIn("its data is intact", self.run_here(f"quorate recover run {self.target} --yes", codes=[4]).stderr)

    def test_etcd_over_ssh(self):
        keys = self.begin("etcd")
        self.lose(2, "up --detach")
        self.use_ssh()
        self.recover(keys)

    def test_a_member_that_has_lost_its_volume_is_replaced(self):
        keys = self.begin("etcd")
        self.lose(1, "up --detach")
        self.run_here(f"quorate member replace {self.target} etcd1 --yes")
        self.wait_until_healthy()
        self.assert_keys("docker1", "etcd", self.list_addresses(), keys)
        self.assertEqual(self.inspect(POLICY), self.policies)
