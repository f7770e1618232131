"""Generated histories with people in pods. The laptop of a run is lost, a pod is deleted, and someone types the first fix of
`check`. The writer goes through the Service, and the cluster is looked at again after its probes have had time to act."""
import random
import re
import time

from harness import on
from test_recover import Recovery

# A probe that fails from now on has restarted its container by then.
PROBE_SECONDS = 30
RECOVERY_STEPS = ["stop-empty-etcd-1", "fence-etcd-2", "aside-data-etcd-1", "start-etcd-2", "verify-online"]
NEW_LAPTOP = "XDG_STATE_HOME=$(mktemp -d)"


class Histories(Recovery):
    def begin(self):
        self.start("etcd", ("periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 5", "periodSeconds: 5, timeoutSeconds: 5, failureThreshold: 4"))
        self.service = f"etcd.{self.namespace}.svc.cluster.local"

    def change(self, command):
        """A command that says that it has succeeded must leave a Service that takes writes."""
        ran = self.run_here(f"{NEW_LAPTOP} {command} --yes", codes=[0, 2, 4, 75])
        if ran.returncode == 0 and "rollback" not in command:
            self.keys |= self.start_writer("node1", "etcd", self.service)()

    def type_first_fix(self):
        """Returns whether the cluster was whole."""
        cluster = self.check("--only quorum,empty-members,ready-pods")
        failed = [finding for finding in cluster["findings"] if finding["status"] == "fail"]
        commands = re.findall(r"`(quorate recover (?:resume|run|plan)[^`]*)`", " ".join(finding["remedy"] or "" for finding in failed))
        if commands:
            self.change(commands[0].replace("recover plan", "recover run"))
        return not commands and cluster["quorum"]["state"] == "healthy" and cluster["quorum"]["voters"] == 3

    def assert_fixes_help(self, end):
        self.assertTrue(any(time.sleep(5) or self.type_first_fix() for _ in range(12)), "the fixes do not lead to a whole cluster")
        time.sleep(PROBE_SECONDS)
        self.wait_until_healthy()
        self.keys |= self.start_writer("node1", "etcd", self.service)() | end()
        self.assert_keys("node1", "etcd", self.hosts, self.keys)
        self.assert_untouched()

    def restart(self, seed):
        dice = random.Random(seed)
        self.begin()
        self.keys, end = set(), self.start_writer("node1", "etcd", self.service)
        self.run_here(f"{NEW_LAPTOP} timeout -s KILL {dice.randint(4, 15)} quorate restart {self.target} --yes", codes=[0, 137])
        self.kubectl(f"delete pod etcd-{dice.randrange(3)} --grace-period=1 --wait=false")
        self.change(f"quorate restart {self.target}")
        self.assert_fixes_help(end)

    def recovery(self, seed):
        dice = random.Random(seed)
        self.begin()
        # What the others acknowledge last, the survivor may lack.
        self.keys = self.start_writer("node1", "etcd", self.service)()
        self.lose_two()
        end = self.start_writer_later()
        self.run_here(f"{NEW_LAPTOP} ./interrupt {dice.choice(RECOVERY_STEPS)} {self.target}")
        if dice.randrange(2):
            self.kubectl(f"delete pod etcd-{dice.randrange(3)} --grace-period=1 --wait=false")
        self.assert_fixes_help(end)

    def start_writer_later(self):
        """It gets its first answer only during the recovery."""
        path = f"/var/tmp/{self.namespace}"
        on("node1", f"touch {path}; systemd-run --quiet /opt/share/pods/client write etcd {self.service} {path}")
        self.addCleanup(on, "node1", f"touch {path}.stop")
        return lambda: set(on("node1", f"touch {path}.stop; cat {path}").stdout.split())

    def test_restart_0(self):
        self.restart(0)

    def test_restart_1(self):
        self.restart(1)

    def test_recovery_0(self):
        self.recovery(0)

    def test_recovery_1(self):
        self.recovery(1)

    def test_recovery_7(self):
        self.recovery(7)
