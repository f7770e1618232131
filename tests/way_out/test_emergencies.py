"""Nine emergencies for each system, on real hosts. Needs root, and a Python with kazoo.

    QUORATE=FILE SHOW=1 /usr/bin/python3 -B -m unittest test_emergencies.OnConsul.test_new_hosts

QUORATE_SEED chooses among the variants of an emergency. With any seed, the four systems together have each variant.
"""

import os
import re
import subprocess
import time
import unittest
from pathlib import Path

from clusters.waiting import repeat
from hosts import Host, QUORATE, bench, forget_neighbours, list_variables, on_each, until, write_config
from systems import Consul, Etcd, Vault, Zookeeper
from typist import Knowledge, Operator

SEED = int(os.environ.get("QUORATE_SEED", "0"))
SYSTEMS = [Etcd, Zookeeper, Consul, Vault]
# Longer than a server takes to start and to call an election.
SECONDS_TO_DO_HARM = 8


def describe(hosts):
    return [(host.name, host.number, host.address) for host in hosts]


class Emergencies:
    """Each sets up a cluster, breaks it, and calls `recover` with the hosts that must serve in the end."""

    def test_new_hosts(self):
        old = self.start_cluster([1, 2, 3])
        self.save_backup()
        self.lose(old)
        self.recover(self.install([4, 5, 6]))

    def test_other_size(self):
        old = self.start_cluster([[1, 2, 3, 4, 5], [1]][self.variant % 2])
        self.save_backup()
        self.lose(old)
        self.recover(self.install([1, 2, 3]))

    def test_new_addresses(self):
        hosts = self.start_cluster([1, 2, 3])
        before = describe(hosts)
        on_each(hosts, Host.kill)
        for host in hosts:
            host.move(bench.address(host.number + 3))
            # Each server learns its own address. With those of the others, ZooKeeper and Consul would need no recovery.
            host.configure(describe(hosts) if self.kind is Etcd else before)
        write_config(self.machines, self.system, {"prod": hosts})
        on_each(hosts, Host.start)
        self.recover(hosts)

    def test_two_of_five(self):
        hosts = self.start_cluster([1, 2, 3, 4, 5])
        self.lose(hosts[2:])
        self.recover(hosts[:2])

    def test_full_disk(self):
        survivor, *others = self.start_cluster([1, 2, 3], small_disk=True)
        self.lose(others)
        survivor.fill_disk()
        self.recover(self.install([2, 3], beside=[survivor]), may_serve=[survivor])

    def test_crash_loop_or_empty(self):
        hosts = self.start_cluster([1, 2, 3])
        on_each(hosts[1:], Host.kill)
        for host in hosts[1:]:
            host.run(self.system.damage)
            host.start()
        self.knowledge.dead += hosts[1:]
        self.recover(hosts)

    def test_staging_copy(self):
        original = self.start_cluster([1, 2, 3])
        self.save_backup()
        copy = self.install([4, 5, 6])
        write_config(self.machines, self.system, {"prod": original, "staging": copy})
        self.knowledge.target, self.knowledge.wants_copy = "staging", True
        pids, written, failed = on_each(original, Host.read_pid), set(self.written), []

        def write_to_original():
            key = os.urandom(6).hex()
            (written.add if self.system.write(original[0], key) else failed.append)(key)

        stop_writing = self.repeat(write_to_original)
        in_backup = set(self.written)
        self.recover(copy)
        stop_writing()
        self.assertEqual(failed, [], "writes to the original have failed")
        self.assertEqual(on_each(original, Host.read_pid), pids, "a server of the original was restarted")
        self.assertEqual(self.system.count_voters(original[0]), 3)
        self.assertEqual(on_each(original, self.system.list_keys), [written] * 3)
        self.assertEqual(self.system.list_keys(copy[0]) & written, in_backup, "the copy follows the original")

    def test_host_cut_during_run(self):
        survivor, *others = self.start_cluster([1, 2, 3])
        self.lose(others)
        kept, victim = self.install([2, 3], beside=[survivor])
        is_late, steps_before = self.variant % 2, 1 + self.variant // 2 % 4
        self.knowledge.dead.clear()
        done = []

        def cut_at_step(line):
            if victim in self.knowledge.dead or not re.match(r"\d+-\S+: done", line):
                return
            done.append(line)
            if self.has_served if is_late else len(done) == steps_before:
                victim.cut()
                self.knowledge.dead.append(victim)
                self.operator.note(f"(the power of {victim.name} is cut)\n")

        self.operator.on_line = cut_at_step
        self.recover([survivor, kept], may_serve=[victim])
        self.assertIn(victim, self.knowledge.dead, "the run has ended before the cut")
        victim.boot()
        time.sleep(SECONDS_TO_DO_HARM)
        self.assert_one_cluster([survivor, kept], [victim])

    def test_first_server_cut_after_its_start(self):
        old = self.start_cluster([1, 2, 3])
        self.save_backup()
        self.lose(old)
        victim, *others = self.install([4, 5, 6])

        def cut_after_start(line):
            if victim not in self.knowledge.dead and re.match(rf"\d+-start-{victim.name}: done", line):
                victim.cut()
                self.knowledge.dead.append(victim)
                self.operator.note(f"(the power of {victim.name} is cut)\n")

        self.operator.on_line = cut_after_start
        self.recover(others, may_serve=[victim])
        self.assertIn(victim, self.knowledge.dead, "the run has ended before the cut")
        victim.boot()
        # As a seal service would.
        self.repeat(lambda: self.system.unseal(victim))
        time.sleep(SECONDS_TO_DO_HARM)
        self.assert_one_cluster(others, [victim])

    def setUp(self):
        self.machines = self.enterContext(bench.open_machines(QUORATE, self.kind.name))
        self.system, self.variant = self.kind(self.machines), SEED + SYSTEMS.index(self.kind)
        self.knowledge = Knowledge()
        self.operator = Operator(self.machines, self.knowledge)
        self.written, self.wrong_reads, self.has_served = set(), [], False

    def repeat(self, action):
        """In a thread, until the test ends or the returned function is called."""
        end_loop = repeat(action, 0.3)

        def stop():
            self.assertEqual(end_loop(), [])

        self.addCleanup(stop)
        return stop

    def install(self, numbers, beside=(), small_disk=False):
        hosts = [Host(self.machines, self.system, number) for number in numbers]
        cluster = [*beside, *hosts]
        self.addCleanup(on_each, hosts, Host.wipe)
        on_each(hosts, lambda host: host.install(describe(cluster), small_disk))
        forget_neighbours(self.machines)
        write_config(self.machines, self.system, {"prod": cluster})
        return hosts

    def start_cluster(self, numbers, small_disk=False):
        hosts = self.install(numbers, small_disk=small_disk)
        self.system.form(hosts)
        until("all vote", lambda: self.system.count_voters(hosts[0]) == len(hosts))
        for host in hosts * 2:
            self.write(host)
        on_each(hosts, lambda host: until(f"{host.name} serves", lambda: self.system.read(host) == self.written))
        # As monitoring does. quorate remembers these members.
        self.prepare("check", "prod", codes=(0, 1, 2))
        return hosts

    def prepare(self, *words, codes=(0,)):
        code, text = Operator(self.machines, self.knowledge).type_command(words)
        self.assertIn(code, codes, text)
        return text

    def write(self, host):
        key = os.urandom(6).hex()
        until(f"{host.name} takes a write", lambda: self.system.write(host, key), seconds=30)
        self.written.add(key)

    def save_backup(self):
        self.knowledge.backup = f"{self.machines.directory}/backup"
        self.prepare("snapshot", "save", "prod", "--to", self.knowledge.backup)

    def lose(self, hosts):
        on_each(hosts, Host.wipe)
        self.knowledge.dead += hosts

    def recover(self, serving, may_serve=()):
        hosts, acknowledged = [*serving, *may_serve], set(self.written)
        until("the cluster is down", lambda: on_each(hosts, self.system.read) == [None] * len(hosts))
        self.system.wait_until_noticed()

        def poll(host):
            keys = self.system.read(host)
            self.has_served |= keys is not None
            if keys is not None and not acknowledged <= keys:
                self.wrong_reads.append(f"{host.name} has served {len(keys)} of {len(acknowledged)} keys")

        for host in hosts:
            self.repeat(lambda host=host: poll(host))
            self.repeat(lambda host=host: self.operator.is_asked_to_unseal and self.system.unseal(host))
        try:
            self.operator.find_way_out()
            self.assert_one_cluster(serving, may_serve)
        except AssertionError as error:
            error.add_note("" if os.environ.get("SHOW") else "".join(self.operator.transcript))
            raise
        print(f"{self.id()}: {len(self.operator.typed)} commands")

    def assert_one_cluster(self, serving, may_serve):
        """What is written through any server is read through every other one."""
        for host in serving:
            self.write(host)
        for host, keys in zip(serving, on_each(serving, self.system.list_keys)):
            self.assertEqual(keys, self.written, f"the keys of {host.name}")
            own = {other.address for other in [*serving, *may_serve]}
            self.assertLessEqual(self.system.list_announced_addresses(host), own, f"{host.name} sends clients elsewhere")
        for host in may_serve:
            self.assertIn(self.system.read(host), (None, self.written), f"{host.name} serves a second cluster")
        voters = range(len(serving), len(serving) + len(may_serve) + 1)
        until("those that serve are the voters", lambda: self.system.count_voters(serving[0]) in voters, seconds=30)
        self.assertEqual(self.wrong_reads, [])


class OnEtcd(Emergencies, unittest.TestCase):
    kind = Etcd

    def test_reboot_before_second_vote(self):
        """The first voter is held from that boot on, and a learner is waiting for it."""
        first, *others = self.start_cluster([1, 2, 3])
        self.lose(others)
        hosts = [first, *self.install([2, 3], beside=[first])]
        command = [QUORATE, "recover", "run", "prod", "--yes", "-v", "--assume-dead=m2,m3"]
        pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        with subprocess.Popen(command, env=list_variables(self.machines), text=True, **pipes) as process:
            has_started = any(re.match(r"\d+-start-m2: done", line) for line in process.stdout)
            process.kill()
        self.assertTrue(has_started)
        first.cut()
        first.boot()
        forget_neighbours(self.machines)
        self.assertEqual(first.read_pid().strip(), "MainPID=0")
        self.knowledge.dead.clear()
        self.recover(hosts)

    def test_empty_quorum_that_has_gone_further(self):
        *empty, survivor = hosts = self.start_cluster([1, 2, 3])
        on_each(hosts, Host.kill)
        on_each(empty, lambda host: host.run("rm -r /var/lib/etcd"))
        on_each(empty, Host.start)
        for _ in range(30):
            until("the empty quorum takes a write", lambda: self.system.write(empty[0], "later"))
        self.knowledge.dead += empty
        self.operator.find_way_out()
        self.assertNotIn("Start it", "".join(self.operator.transcript))
        self.assert_one_cluster([*empty, survivor], [])


class OnZookeeper(Emergencies, unittest.TestCase):
    kind = Zookeeper

    def test_new_hosts_beside_the_lost_ones(self):
        """The config file has five members, and the survivor reports no member list."""
        survivor, *lost = self.start_cluster([1, 2, 3])
        self.lose(lost)
        survivor.kill()
        survivor.start()
        new = self.install([4, 5], beside=[survivor])
        write_config(self.machines, self.system, {"prod": [survivor, *lost, *new]})
        self.recover([survivor, *new])


class OnConsul(Emergencies, unittest.TestCase):
    kind = Consul

    def test_host_cut_while_the_new_voters_have_no_leader(self):
        """The first new server reports voters that will never serve. The survivor is not among them."""
        survivor, *others = self.start_cluster([1, 2, 3], small_disk=True)
        self.lose(others)
        survivor.fill_disk()
        kept, victim = self.install([2, 3], beside=[survivor])
        self.knowledge.dead.clear()

        def cut_after_preparation(line):
            if victim not in self.knowledge.dead and re.match(rf"\d+-prepare-{victim.name}: done", line):
                victim.cut()
                self.knowledge.dead.append(victim)
                self.operator.note(f"(the power of {victim.name} is cut)\n")

        self.operator.on_line = cut_after_preparation
        self.recover([kept], may_serve=[survivor, victim])
        self.assertIn(victim, self.knowledge.dead, "the run has ended before the cut")

    def test_old_servers_that_have_dropped_the_survivor(self):
        survivor, *old = hosts = self.start_cluster([1, 2, 3])
        on_each(old, Host.cut)
        until("the cluster is down", lambda: self.system.read(survivor) is None)
        self.prepare("recover", "run", "prod", "--yes", "--assume-dead=m2,m3")
        self.write(survivor)
        survivor.kill()
        on_each(old, Host.boot)
        until("the old servers take a write", lambda: self.system.write(old[0], "unwanted"))
        write_config(self.machines, self.system, {"prod": hosts})
        self.assertNotIn("Start that server", self.prepare("check", "prod", "-v", "--timeout=20s", codes=(0, 1, 2, 3)))
        until("they drop the survivor", lambda: self.system.count_voters(old[0]) == 2, seconds=120)

        config = Path(self.machines.config)
        declared = config.read_text()
        config.write_text(declared.split('[clusters.prod.members."m2"]')[0])
        self.assertIn("stop and disable m2 and m3", self.prepare("recover", "plan", "prod", codes=[4]))

        config.write_text(declared)
        refusal = self.prepare("recover", "plan", "prod", codes=[4])
        self.assertRegex(refusal, "--assume-dead=m2,m3.*member add prod m1")
        self.assertIn("hazard foreign-disk", self.prepare("member", "add", "prod", "m1", "--yes", codes=[4]))
        self.prepare("recover", "run", "prod", "--yes", "--assume-dead=m2,m3")
        self.assert_one_cluster(hosts, [])


class OnVault(Emergencies, unittest.TestCase):
    kind = Vault
