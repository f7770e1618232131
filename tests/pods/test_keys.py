"""Single keys go back into a cluster that is reached only through the API server."""
import json

from harness import on, wait
from test_recover import Recovery


class Keys(Recovery):
    def restore_and_roll_back(self, system):
        self.start(system)
        keys = self.write()()
        saved = self.keep_snapshot()
        self.run_here(f"quorate snapshot diff {saved} {self.target}")
        self.lose(0, 1, 2)
        self.wait_until_healthy()
        restored = self.run_here(f"quorate snapshot restore {saved} {self.target} --all-keys --allow-foreign-snapshot --yes -o json")
        self.assert_keys("node1", system, self.hosts, keys)
        later = self.write()()
        self.run_here(f"quorate recover rollback --run={json.loads(restored.stdout)['run']} {self.target} --yes")
        wait("the keys are gone", lambda: keys.isdisjoint(on("node1", f"./client list {system} {self.hosts[0]}").stdout.split()))
        self.assert_keys("node1", system, self.hosts, later)

    def test_etcd(self):
        self.restore_and_roll_back("etcd")

    def test_zookeeper(self):
        self.restore_and_roll_back("zookeeper")

    def test_consul(self):
        self.restore_and_roll_back("consul")
