"""Recoveries of compose projects."""
import re

from harness import failures, wait
from test_docker import OnPodman, Project

POLICY = '{{or .HostConfig.RestartPolicy.Name "no"}}'
NAMES = {"etcd": "store-etcd{}-1", "zookeeper": "others-zoo{}-1", "consul": "others-consul{}-1"}


class Losses(Project):
    def begin(self, system):
        self.system = system
        self.on_machine("rm -rf ~/.local/state/quorate")
        self.containers = [NAMES[system].format(number) for number in (1, 2, 3)]
        self.services = [name.split("-")[1] for name in self.containers]
        self.start("etcd" if system == "etcd" else "others", self.containers[2], *self.services)
        self.policies = self.inspect(POLICY)
        return self.write_keys()

    def write_keys(self):
        return self.start_writer(self.machine, self.system, self.list_addresses()[2])()

    def assert_kept(self, keys):
        self.assert_keys(self.machine, self.system, self.list_addresses(), keys)

    def inspect(self, template):
        return self.order(f"inspect --format '{template}' {' '.join(self.containers)}").split()

    def list_addresses(self):
        return self.inspect("{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}")

    def lose(self, count, verb):
        lost = " ".join(self.containers[:count])
        at_once = "--time 0" if self.engine == "podman" else ""
        self.on_machine(f"""set -e; volumes=$({self.engine} inspect --format '{{{{range .Mounts}}}}{{{{.Name}}}} {{{{end}}}}' {lost})
            {self.engine} rm --force {at_once} {lost}; {self.engine} volume rm $volumes; {self.compose} {verb} {' '.join(self.services[:count])}""")

    def recover(self, keys, options=""):
        self.run_here(f"quorate recover run {self.target} {options} --yes")
        self.wait_until_healthy()
        self.assert_kept(keys)
        # Docker starts a container after a reboot only by its policy. On podman, a policy is not enough.
        lasting = "unless-stopped" if self.engine == "docker" else "no"
        self.assertEqual(self.inspect(POLICY), [lasting if policy == "no" else policy for policy in self.policies])
        wait("the helpers are gone", lambda: not self.order("ps --all --quiet --filter label=quorate.recovery/helper"), 20)

    def recover_twice(self, system, verb):
        """From the survivor, then from a backup, then back to that while it serves."""
        keys = self.begin(system)
        self.lose(2, verb)
        self.wait_for("the quorum is lost", lambda cluster: cluster["quorum"]["state"] == "lost")
        self.recover(keys)
        # Consul takes no snapshot while its last entry is a change of members.
        keys |= self.write_keys()
        saved = self.keep_snapshot()
        stays_down = "no" in self.inspect(POLICY)
        drill = self.run_here(f"quorate drill run readiness {self.target} --snapshot {saved}", codes=[2 if stays_down else 0])
        self.assertEqual("stays down after a reboot" in " ".join(drill.stdout.split()), stays_down)
        self.lose(3, "create")
        self.recover(keys, f"--snapshot {saved}")
        self.recover(keys, f"--snapshot {saved} --replace-data")


class Recovery(Losses):
    bring_back = "up --detach"

    def test_etcd(self):
        self.recover_twice("etcd", self.bring_back)

    def test_zookeeper(self):
        self.recover_twice("zookeeper", "create")

    def test_consul(self):
        self.recover_twice("consul", "create")

    def test_check_does_not_advise_to_start_an_empty_majority(self):
        self.begin("etcd")
        self.lose(2, "create")
        cluster = self.wait_for("the quorum is lost", lambda cluster: cluster["quorum"]["state"] == "lost")
        remedies = [finding["remedy"] for finding in failures(cluster, "start-failure")]
        self.assertEqual(["Do not start it" in remedy and f"{self.engine} start" not in remedy for remedy in remedies], [True, True], remedies)
        self.lose(3, "create")
        self.assertEqual(["Do not start it" in finding["remedy"] for finding in failures(self.check(), "start-failure")], [True] * 3)

    def test_a_removed_container_whose_volume_is_left(self):
        self.begin("etcd")
        self.order(f"rm --force {self.containers[0]} {self.containers[1]} && {self.engine} volume rm store_etcd1")
        self.wait_for("the survivor misses its leader", lambda cluster: any(one["role"] == "leaderless" for one in cluster["members"]))
        refusal = " ".join(self.run_here(f"quorate recover run {self.target} --yes", codes=[4]).stderr.split())
        self.assertNotIn("--assume-dead=", refusal)
        self.on_machine(refusal.split("`")[1].replace(f"{self.engine} compose", self.compose))
        self.assertIn("its data is intact", self.run_here(f"quorate recover run {self.target} --yes", codes=[4]).stderr)

    def test_etcd_over_ssh_with_sudo(self):
        keys = self.begin("etcd")
        self.lose(2, self.bring_back)
        self.use_ssh("ops")
        self.recover(keys)

    def test_a_member_that_has_lost_its_volume_is_replaced(self):
        keys = self.begin("etcd")
        self.lose(1, "up --detach")
        self.run_here(f"quorate member replace {self.target} etcd1 --yes")
        self.wait_until_healthy()
        self.assert_keys(self.machine, "etcd", self.list_addresses(), keys)
        self.assertEqual(self.inspect(POLICY), self.policies)

    def test_an_update_that_meets_a_crash_is_repeated(self):
        """The engine fails only if the process ends within milliseconds of the call, so a wrapper fails every other call."""
        keys = self.begin("etcd")
        self.lose(2, self.bring_back)
        real = self.on_machine(f"command -v {self.engine}").stdout.strip()
        wrapper = f"/usr/local/sbin/{self.engine}"
        self.addCleanup(self.on_machine, f"rm -f {wrapper} /tmp/failed /tmp/repeated")
        self.on_machine(f"cat >{wrapper}; chmod +x {wrapper}", stdin=f"""#!/bin/sh
            case $2 in --restart=*) mv /tmp/failed /tmp/repeated || {{ touch /tmp/failed; echo container not running >&2; exit 1; }} ;; esac
            exec {real} "$@"
        """)
        self.recover(keys)
        self.on_machine("test -e /tmp/repeated")

    def test_a_container_that_a_unit_watches_is_left_alone(self):
        self.begin("etcd")
        self.addCleanup(self.on_machine, "systemctl stop watcher; systemctl reset-failed")
        self.order(f"stop {self.containers[2]}")
        self.on_machine(f"systemd-run --unit watcher -p Restart=always -p TimeoutStopSec=1 {self.engine} start --attach {self.containers[2]}")
        self.wait_until_healthy()
        starts = self.list_starts()
        self.assertIn("unit watcher.service", self.refusal("restart"))
        self.assertEqual(self.list_starts(), starts)
        self.lose(2, "create")
        self.wait_for("the quorum is lost", lambda cluster: cluster["quorum"]["state"] == "lost")
        self.assertIn("unit watcher.service", self.refusal("recover run"))
        self.assertEqual(self.inspect(POLICY), self.policies)


class EmptyPair(Losses):
    def test_no_rollback_wakes_an_empty_pair_that_hangs(self):
        keys = self.begin("etcd")
        *pair, survivor = self.containers
        # After a recovery, the survivor has another cluster id than empty members get, and stays out of their elections.
        self.lose(2, "create")
        self.wait_for("the quorum is lost", lambda cluster: cluster["quorum"]["state"] == "lost")
        self.recover(keys)
        self.order(f"kill --signal STOP {survivor}")
        self.lose(2, "up --detach")
        self.start_writer(self.machine, "etcd", self.list_addresses()[0])()
        self.order(f"kill --signal STOP {' '.join(pair)}")
        self.order(f"kill --signal CONT {survivor}")
        self.wait_for("the survivor misses its leader", lambda cluster: any(one["role"] == "leaderless" for one in cluster["members"]))
        # While they hang, nothing proves that the quorum is lost.
        stopped = self.run_here(f"quorate recover run {self.target} --assume-dead={','.join(pair)} --yes", codes=[75])
        self.assertIn("stop-empty: cannot check", stopped.stderr)
        self.order(f"kill {' '.join(pair)}")
        self.run_here(f"quorate recover resume {self.target} --yes")
        run = stopped.stderr.split("--run=")[1].split()[0]
        self.assertIn("could lose its data", self.refusal(f"recover rollback --run={run}"))
        self.wait_until_healthy()
        self.assert_kept(keys)


class DamagedSurvivor(Losses):
    def damage_and_follow_advice(self, lost, keys):
        self.lose(lost, "create")
        self.wait_for("the quorum is lost", lambda cluster: cluster["quorum"]["state"] == "lost")
        self.order(f"exec {self.containers[-1]} sh -c 'echo x >/datalog/version-2/log.200000fff'")
        refusal = self.refusal("recover run")
        self.assertIn("are damaged", refusal)
        directory = self.run_here("mktemp -d").stdout.strip()
        for command in re.findall("`([^`]*quorate [^`]*)`", refusal):
            self.run_here(f"cd {directory} && {command}", codes=[0, 1] if "salvage" in command else [0])
        self.wait_until_healthy()
        self.assert_kept(keys)
        return refusal

    def test_the_only_one_is_salvaged(self):
        self.assertIn("snapshot salvage", self.damage_and_follow_advice(2, self.begin("zookeeper")))

    def test_one_of_two_is_given_up(self):
        self.system, self.voters = "zookeeper", 5
        self.services = [f"zoo{number}" for number in range(1, 6)]
        self.containers = [f"five-{service}-1" for service in self.services]
        self.on_machine("rm -rf ~/.local/state/quorate")
        self.start("five", self.containers[3])
        self.assertIn("--assume-dead=", self.damage_and_follow_advice(3, self.write_keys()))


class RecoveryOnPodman(OnPodman, Recovery):
    # On podman, two empty members that are started can join the survivor, and then no recovery is needed.
    bring_back = "create"
