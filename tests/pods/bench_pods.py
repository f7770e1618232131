"""`make bench-pods`: quorate beside kubectl and the sequences by hand. It prints figures, and fails only if data is lost."""
import os
import statistics
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from harness import ROOT, on
from test_recover import Recovery

sys.path.append(str(ROOT / "scripts"))
from stopwatch import Times, print_times

PAIRS = int(os.environ.get("PAIRS", "3"))
PORTS = {"etcd": 2379, "zookeeper": 2181, "consul": 8500}
TOKEN = "00000000-0000-4000-8000-000000000001"
HEALTH = {
    "etcd": "etcdctl endpoint health",
    "zookeeper": "sh -c 'echo srvr | nc -w 3 127.0.0.1 2181'",
    "consul": "consul operator raft list-peers",
}


def report(case, pairs, goal):
    ours, theirs = (statistics.median(side) for side in zip(*pairs, strict=True))
    ratio = statistics.median(one / other for one, other in pairs)
    print(f"\n{case}: {ours:.2f} s against {theirs:.2f} s, {ratio:.2f}x (goal {goal}x, {len(pairs)} pairs)", flush=True)


class Bench(Recovery):
    def measure(self, command, **how):
        """Returns seconds, and the peak of memory in MiB."""
        script = "import resource, subprocess, sys, time; began = time.monotonic(); code = subprocess.call(sys.stdin.read(), shell=True); " \
            "print(time.monotonic() - began, resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss / 1024); sys.exit(code)"
        return [float(word) for word in self.run_here(f"python3 -c '{script}'", stdin=f"({command}) >&2", **how).stdout.split()]

    def time_recovery(self, command):
        """The clients run on the node, which has the clock of this computer. The last pod is the survivor."""
        members = " ".join(f"{host}:{PORTS[self.system]}" for host in reversed(self.hosts))
        source = (ROOT / "scripts/stopwatch.py").read_text()
        with ThreadPoolExecutor() as pool:
            clients = pool.submit(on, "node1", f"python3 - {self.system} {TOKEN} {members}", stdin=source)
            began = time.monotonic()
            self.run_here(command)
            end = time.monotonic() - began
            return Times(*(float(moment) - began for moment in clients.result().stdout.split()), end)

    def recover_once(self, system, is_by_hand):
        self.setUp()
        self.apply(system)
        self.adopt(system)
        if not is_by_hand:
            each = "; ".join(f"kubectl -n {self.namespace} exec {self.name}-{ordinal} -- {HEALTH[system]}" for ordinal in range(3))
            pairs = [(self.measure(f"quorate check {self.target}", codes=None)[0], self.measure(each)[0]) for _ in range(10)]
            report(f"check {system}", pairs, 0.5)
        keys = self.write()()
        options = self.lose_two()
        by_hand = f"NS={self.namespace} by-hand/{system}-restore 2"
        times = self.time_recovery(by_hand if is_by_hand else f"quorate recover run {self.target} {options} --yes")
        self.wait_until_healthy()
        self.assert_keys("node1", system, self.hosts, keys)
        self.doCleanups()
        return times

    def compare(self, system):
        pairs = [(self.recover_once(system, False), self.recover_once(system, True)) for _ in range(PAIRS)]
        print(f"\nrecover {system}: quorate recover run against the steps by hand, {PAIRS} pairs")
        print_times(pairs, True)

    def test_etcd(self):
        self.compare("etcd")

    def test_zookeeper(self):
        self.compare("zookeeper")

    def test_consul(self):
        self.compare("consul")

    def test_memory_with_500_megabytes(self):
        self.start("etcd")
        on("node1", f"./client fill etcd {self.hosts[2]} 500")
        self.lose_two()
        seconds, memory = self.measure(f"quorate recover run {self.target} --yes")
        self.wait_until_healthy()
        print(f"\nrecover etcd with 500 MB: {memory:.0f} MiB (goal 96), {seconds:.0f} s", flush=True)
