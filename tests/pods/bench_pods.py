"""`make bench-pods`: quorate beside kubectl and the sequences by hand. It prints figures, and fails only if data is lost."""
import os
import statistics

from harness import on
from test_recover import Recovery

PAIRS = int(os.environ.get("PAIRS", "3"))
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
        seconds = self.measure(by_hand if is_by_hand else f"quorate recover run {self.target} {options} --yes")[0]
        self.wait_until_healthy()
        self.assert_keys("node1", system, self.hosts, keys)
        self.doCleanups()
        return seconds

    def compare(self, system, goal=1.0):
        report(f"recover {system}", [(self.recover_once(system, False), self.recover_once(system, True)) for _ in range(PAIRS)], goal)

    def test_etcd(self):
        self.compare("etcd", 1.3)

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
