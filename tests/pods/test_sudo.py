"""Servers on machines that allow no root login. The user ops runs quorate on desk, and becomes root there with sudo."""
import json
import re
import shlex

from harness import SLOW, Clusters, causes, failures, on, wait

SERVERS = ["server1", "server2", "server3"]
ADDRESSES = ["10.78.0.41", "10.78.0.42", "10.78.0.43"]
PORTS = {"etcd": ("etcd", 2379), "zookeeper": ("zk", 2181), "consul": ("consul", 8500)}
ALLOW = "ops ALL=(root) NOPASSWD: ALL"
PASSWORD = "ops ALL=(root) ALL"
COLLEAGUE = "XDG_STATE_HOME=$HOME/colleague"


def set_sudoers(server, rules):
    on(server, "cat >/etc/sudoers.d/ops", stdin=f"{rules}\n")


class WithoutRootLogin(Clusters):
    target = "site"

    def run_here(self, command, host="desk", **how):
        return on(host, f"runuser --login ops --command {shlex.quote(command)}", **how)

    def refusal(self, command, code=4):
        ran = self.run_here(command, codes=[code])
        return " ".join(f"{ran.stdout} {ran.stderr}".split())

    def empty(self, server):
        on(server, f"""systemctl kill --signal KILL {self.system}; systemctl stop {self.system}; systemctl reset-failed
            rm -rf /srv/data /etc/systemd/system/{self.system}.service.d ~ops/.local; systemctl daemon-reload
            install -d -o daemon -g daemon -m 700 /srv/data /srv/data/{self.system}
            [ {self.system} != zookeeper ] || echo {server[-1]} >/srv/data/zookeeper/myid""")

    def begin(self, system):
        self.system = system
        self.names = [f"server.{server[-1]}" for server in SERVERS] if system == "zookeeper" else SERVERS
        # With recorded input and output, sudo stays between ssh and the command.
        for server, rules in zip(SERVERS, [ALLOW, "ops ALL=(root) NOPASSWD: /bin/sh", f"Defaults log_input,log_output,umask=077\n{ALLOW}"]):
            set_sudoers(server, rules)
            self.empty(server)
            self.addCleanup(self.empty, server)
            on(server, f"systemctl start {system}")
        self.run_here(f"rm -rf .local ./*; ssh-keyscan -t ed25519 {' '.join(ADDRESSES)} >.ssh/known_hosts")
        self.assertIn("Permission denied", self.refusal(f"ssh -o BatchMode=yes root@{ADDRESSES[0]} true", 255))
        self.keys = self.start_writer("desk", system, ADDRESSES[2])()
        scheme, port = PORTS[system]
        self.init = f"quorate config init {scheme}://{','.join(f'{address}:{port}' for address in ADDRESSES)} --name site --ssh ops"
        wait("all members are found", lambda: self.run_here(f"rm -f quorate.toml; {self.init} --sudo && cat quorate.toml").stdout.count("\nservice") == 3, 60)
        self.wait_until_healthy()

    def lose_two(self):
        for server in SERVERS[:2]:
            self.empty(server)
        self.wait_for("the quorum is lost", lambda cluster: cluster["quorum"]["state"] == "lost")

    def assert_whole(self):
        self.wait_until_healthy()
        self.assert_keys("desk", self.system, ADDRESSES, self.keys)

    def list_starts(self):
        return {on(server, f"systemctl show -p InvocationID {self.system}").stdout for server in SERVERS}

    def read_and_maintain(self):
        self.run_here("quorate config check")
        found = json.loads(self.run_here(f"quorate diagnose --window 3s -o json {SLOW}", codes=(0, 2, 3)).stdout)["clusters"][0]["diagnosis"]
        self.assertEqual([one for one in found["unread"] if one["topic"] in ("log", "process", "machine", "clients")], [])
        self.run_here(f"quorate drill run readiness site --snapshot {self.keep_snapshot()}")
        starts = self.list_starts()
        self.run_here("""quorate restart site --yes --command 'test "$(id -u) $PWD" = "0 /root"'""")
        self.assertEqual(self.list_starts() & starts, set())
        on(SERVERS[0], f"systemctl stop {self.system}")
        [finding] = failures(self.wait_for("one is down", causes), "start-failure")
        self.assertIn(f"On ops@{ADDRESSES[0]} as root:", finding["remedy"])
        self.empty(SERVERS[0])
        set_sudoers(SERVERS[0], PASSWORD)
        self.assertIn("without a password", self.refusal(f"quorate member replace site {self.names[0]} --yes"))
        set_sudoers(SERVERS[0], ALLOW)
        self.run_here(f"quorate member replace site {self.names[0]} --yes")
        self.assert_whole()

    def recover(self):
        self.lose_two()
        set_sudoers(SERVERS[0], PASSWORD)
        for option in ["", f"--assume-dead {self.names[0]}"]:
            refusal = self.refusal(f"quorate recover run site --yes {option}")
            self.assertIn(ALLOW, refusal)
            self.assertNotIn("--assume-dead", refusal)
        set_sudoers(SERVERS[0], ALLOW)
        self.assertIn("sudo = true", self.refusal("sed 's/, sudo = true//' quorate.toml >weak.toml; quorate recover run --yes --config weak.toml"))
        self.assertEqual(json.loads(self.run_here("quorate recover plan -o json").stdout)["schema"], "quorate.plan/v15")
        steps = self.run_here("quorate recover plan -v").stdout
        self.assertIn("$ sudo systemctl", steps)
        self.assertNotIn("scp", steps)
        interrupt = f"/opt/share/pods/interrupt {self.names[1]} site"
        self.run_here(f"{interrupt} && quorate recover rollback site --yes && {interrupt}")
        set_sudoers(SERVERS[1], PASSWORD)
        for command in ["quorate recover resume", "quorate recover rollback", f"{COLLEAGUE} quorate recover resume"]:
            self.assertIn(ALLOW, self.refusal(f"{command} site --yes"))
        set_sudoers(SERVERS[1], ALLOW)
        report = self.run_here(f"{COLLEAGUE} quorate recover resume site --yes").stdout
        self.assert_whole()
        return report

    def test_etcd(self):
        self.begin("etcd")
        self.run_here("quorate defrag site --yes")
        self.read_and_maintain()
        self.run_here(re.findall(f"on ops@{ADDRESSES[2]}: (.*)", self.recover())[0], SERVERS[2])

    def test_zookeeper(self):
        self.begin("zookeeper")
        self.assertIn("sudo = true", self.refusal("sed 's/, sudo = true//' quorate.toml >weak.toml; quorate snapshot save --to copy --config weak.toml", 2))
        self.read_and_maintain()
        self.recover()

    def test_consul_through_tunnels(self):
        self.begin("consul")
        # The member that is to be replaced must stay in the list.
        on(SERVERS[0], "consul operator autopilot set-config -cleanup-dead-servers=false")
        self.run_here("sed -i 's/sudo = true/&, tunnel = true/' quorate.toml")
        rule = "OUTPUT -p tcp --dport 8500 -m owner --uid-owner ops -j REJECT"
        on("desk", f"iptables -I {rule}")
        self.addCleanup(on, "desk", f"iptables -D {rule}")
        set_sudoers(SERVERS[0], PASSWORD)
        self.wait_until_healthy()
        set_sudoers(SERVERS[0], ALLOW)
        self.read_and_maintain()
        self.recover()

    def test_a_new_member_in_the_directory_of_the_lost_one(self):
        self.begin("etcd")
        self.lose_two()
        unit = "/usr/lib/systemd/system/etcd.service"
        on(SERVERS[0], f"sed -i.old 's/server1/spare/g; s/41:2380/41:3380/g' {unit} && systemctl daemon-reload")
        self.addCleanup(on, SERVERS[0], f"mv {unit}.old {unit}")
        self.run_here(f"quorate recover run site --yes --replace server1=spare,http://{ADDRESSES[0]}:3380,ssh=ops@{ADDRESSES[0]},sudo")
        self.run_here("sed -i s/members.server1/members.spare/ quorate.toml")
        self.assert_whole()

    def test_scripts(self):
        self.begin("etcd")
        set_sudoers(SERVERS[1], ALLOW)
        self.lose_two()
        order = self.run_here("quorate recover plan -o script --to scripts >/dev/null && cat scripts/ORDER.md").stdout
        waiting = re.findall(r"on (\S+): `sudo sh (\S+)`", order)
        [confirm] = re.findall(r"CONFIRM=\w+", order)
        self.assertEqual(len(waiting), 3)
        for host, script in waiting:
            self.assertIn("needs root", self.refusal(f"scp scripts/{script} {host}: && ssh {host} sh {script}"))
        for host, script in waiting * 5:
            ran = self.run_here(f"ssh {host} sudo env {confirm} sh {script}", codes=(0, 75))
            for record in re.findall(r"(/\S+) does not exist", ran.stderr):
                self.run_here(f"ssh {host} sudo install -D /dev/null {record}")
            if "is recovered" in ran.stderr:
                break
        self.assert_whole()
        self.run_here("test -w .local/state/quorate", SERVERS[2])

    def test_an_unusable_sudo_is_refused_before_the_first_change(self):
        self.begin("etcd")
        starts = self.list_starts()
        for rules, words in [
            (PASSWORD, "a password is required"),
            ("", "does not allow a root shell"),
            ("ops ALL=(root) NOPASSWD: /usr/bin/systemctl, /usr/bin/true, /usr/bin/id", "does not allow a root shell"),
            ("ops ALL=(root) NOPASSWD: NOEXEC: ALL", "does not allow a root shell"),
            (f"Defaults requiretty\n{ALLOW}", "Defaults:ops !requiretty"),
        ]:
            set_sudoers(SERVERS[2], rules)
            self.assertIn(words, self.refusal("quorate restart site --yes"))
        self.assertIn("requires a terminal", self.refusal(f"{self.init} --sudo --to -"))
        self.assertIn("requires a terminal", self.refusal("quorate drill run readiness site", 2))
        self.assertIn("requires a terminal", self.run_here("quorate recover status site", codes=None).stderr)
        set_sudoers(SERVERS[2], f"Defaults requiretty\n{ALLOW}\nDefaults:ops !requiretty")
        self.run_here("quorate restart site --dry-run")
        self.assertIn("add --sudo", self.run_here(f"{self.init} --to weak.toml").stderr)
        self.assertIn("sudo = true", self.refusal("sed 's/, sudo = true//' quorate.toml >weak.toml; quorate restart --yes --config weak.toml"))
        self.assertIn("`sudo` needs `ssh`", self.refusal("sed 's/ssh = [^,]*/local = true/' quorate.toml >bad.toml; quorate check --config bad.toml", 64))
        on(SERVERS[2], "mv /usr/bin/sudo /usr/bin/sudo.away")
        self.addCleanup(on, SERVERS[2], "mv /usr/bin/sudo.away /usr/bin/sudo")
        self.assertIn("is not installed", self.refusal("quorate restart site --yes"))
        self.assertEqual(self.list_starts(), starts)

    def test_a_restart_that_loses_sudo_is_resumed(self):
        self.begin("etcd")
        stopped = self.refusal("quorate restart site --members server1 --yes --command 'rm /etc/sudoers.d/ops'", 75)
        self.assertIn(ALLOW, stopped)
        set_sudoers(SERVERS[0], ALLOW)
        self.run_here("quorate recover resume site --yes")
        self.assert_whole()
