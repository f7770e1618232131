"""Vault in a StatefulSet and in a compose project. The test holds the unseal key, and asks the servers from their machine."""
import concurrent.futures
import contextlib
import json
import shlex
import uuid

from harness import SLOW, failures, on, wait
from test_docker import Project
from test_recover import RESTRICTED, Recovery

ALL = range(3)
STORAGE = 'path = "/vault/data"'
JOINS = "".join(f'\n      retry_join {{ leader_api_addr = "http://vault-{ordinal}.vault-internal:8200" }}' for ordinal in ALL)


class KeyHolder:
    token = ""
    has_retry_join = False

    def initialize(self, first):
        """`first` is the URL at which the others join the first server."""
        self.wait_until_sealed(*ALL)
        made = self.ask(0, "sys/init", secret_shares=1, secret_threshold=1)
        [self.key], self.token = made["keys"], made["root_token"]
        self.unseal(0)
        wait("an active server", lambda: self.ask(0, "sys/leader")["is_self"])
        for ordinal in [1, 2]:
            if not self.has_retry_join:
                self.ask(ordinal, "sys/storage/raft/join", leader_api_addr=first)
            wait("it takes the key", lambda ordinal=ordinal: self.unseal(ordinal))
        self.ask(0, "sys/mounts/secret", type="kv")
        self.ask(0, "sys/mounts/quorate", type="kv-v2")
        self.secrets = {self.write_secret() for _ in range(3)}
        wait("three voters", lambda: sum(server["voter"] for server in self.list_servers()) == 3)
        self.token_file = f"/var/tmp/{uuid.uuid4()}.token"
        self.run_here(f"umask 077; cat >{self.token_file}", stdin=self.token)
        self.addCleanup(self.run_here, f"rm {self.token_file}")
        self.target += f" --token-file {self.token_file}"

    def ask(self, ordinal, path, **body):
        url = f"http://{self.find_host(ordinal)}:8200/v1/{path}"
        curl = f"curl -sSL --noproxy '*' --fail-with-body --connect-timeout 2 -m 60 -H 'X-Vault-Token: {self.token}'"
        return json.loads(on(self.machine, f"{curl} {'-d @-' if body else ''} '{url}'", stdin=json.dumps(body)).stdout or "{}")

    def is_sealed(self, ordinal):
        return self.ask(ordinal, "sys/seal-status")["sealed"]

    def wait_until_sealed(self, *ordinals):
        wait("they answer, sealed", lambda: all(map(self.is_sealed, ordinals)))

    def unseal(self, ordinal):
        return self.ask(ordinal, "sys/unseal", key=self.key)

    def unseal_as_advised(self):
        """With the commands in the fixes of `check`. Returns how many there were."""
        commands = [finding["remedy"].split("`")[1] for finding in failures(self.check(), "seal")]
        for command in commands:
            self.run_here(f"./answer 'Unseal Key' {shlex.quote(command)}", stdin=self.key)
        return len(commands)

    def write_secret(self):
        name = uuid.uuid4().hex
        self.ask(0, f"secret/{name}", value=name)
        return name

    def list_servers(self):
        return self.ask(0, "sys/storage/raft/configuration")["data"]["config"]["servers"]

    def change(self, command, options=""):
        """Runs quorate, and meanwhile unseals each server that takes a key. It joins none."""
        before = self.list_instances()
        self.run_here(f"quorate {command} {self.target} {options} --dry-run")
        self.assertLessEqual(before, self.list_instances())
        with concurrent.futures.ThreadPoolExecutor() as pool:
            run = pool.submit(self.run_here, f"timeout -k 20 600 quorate {command} {self.target} {options} --yes")
            while concurrent.futures.wait([run], timeout=2).not_done:
                for ordinal in ALL:
                    with contextlib.suppress(AssertionError):
                        if self.is_sealed(ordinal):
                            self.unseal(ordinal)
            run.result()

    def assert_voters(self, addresses):
        """All are unsealed, and have every secret."""
        self.assertEqual([self.is_sealed(ordinal) for ordinal in ALL], [False] * 3)
        servers = sorted((server["address"], server["voter"]) for server in self.list_servers())
        self.assertEqual(servers, [(address, True) for address in addresses])
        self.secrets.add(self.write_secret())
        self.assertEqual(set(self.ask(0, "secret?list=true")["data"]["keys"]), self.secrets)
        for name in self.secrets:
            self.assertEqual(self.ask(0, f"secret/{name}")["data"], {"value": name})
        # A standby forwards reads, so only its index tells that it has the data.
        index = max(self.ask(ordinal, "sys/leader")["raft_committed_index"] for ordinal in ALL)
        wait("all have the write", lambda: all(self.ask(ordinal, "sys/leader")["raft_applied_index"] >= index for ordinal in ALL), 30)


class Servers(KeyHolder, Recovery):
    machine = "node1"

    def setUp(self):
        super().setUp()
        self.kubectl(f"label namespace {self.namespace} pod-security.kubernetes.io/enforce=restricted")
        self.apply("vault", RESTRICTED, (STORAGE, STORAGE + JOINS if self.has_retry_join else STORAGE), ready=False)
        self.spec = self.read_set()["spec"]
        self.initialize("http://vault-0.vault-internal:8200")

    def find_host(self, ordinal):
        return f"vault-{ordinal}.vault-internal.{self.namespace}.svc.cluster.local"

    def list_instances(self):
        return self.list_uids()

    def seal(self, *ordinals):
        """A standby refuses the request, but each server starts sealed."""
        self.kubectl("delete pods " + " ".join(f"vault-{ordinal}" for ordinal in ordinals))
        self.wait_until_sealed(*ordinals)

    def step_down(self):
        """The body only makes it a POST."""
        self.ask(0, "sys/step-down", now=True)
        wait("another server is active", lambda: any(self.ask(ordinal, "sys/leader")["is_self"] for ordinal in [1, 2]))

    def list_voters(self):
        """The node id of each pod."""
        return {server["address"].split(".")[0]: server["node_id"] for server in self.list_servers() if server["voter"]}

    def assert_whole(self):
        self.assert_voters([f"vault-{ordinal}.vault-internal:8201" for ordinal in ALL])
        self.assert_untouched()
        self.wait_until_healthy()

    def recover_from_survivor(self):
        self.lose(0, 1)
        self.wait_until_sealed(0, 1)
        self.change("recover run")
        self.assert_whole()


class Vault(Servers):
    def assert_verdict(self, state, sealed):
        cluster = self.wait_for(state, lambda cluster: cluster["quorum"]["state"] == state)
        self.assertEqual((cluster["backend"], len(cluster["members"])), ("vault", 3))
        self.assertEqual({finding["member"] for finding in failures(cluster, "seal")}, {f"vault-{ordinal}" for ordinal in sealed})
        for check in ["membership-drift", "split-brain", "advertised-urls", "peer-urls", "start-failure", "empty-members"]:
            self.assertEqual(failures(cluster, check), [])

    def test_check(self):
        with self.subTest("healthy"):
            self.assert_verdict("healthy", [])
        self.seal(2)
        self.secrets.add(self.write_secret())
        with self.subTest("one is sealed"):
            self.assert_verdict("at-risk", [2])
        self.seal(0, 1)
        with self.subTest("all are sealed"):
            self.assert_verdict("lost", ALL)
        self.assertIn("unseal", self.recover("run", "--dry-run", codes=[4]).stderr)
        self.assertEqual(self.unseal_as_advised(), 3)
        self.wait_until_healthy()
        self.assert_whole()

    def test_backup(self):
        self.step_down()
        place = f"/var/tmp/{self.namespace}/"
        self.addCleanup(self.run_here, f"rm -r {place}")
        config = f"""[clusters.prod]
            backend = "vault"
            endpoints = ["k8s://{self.namespace}/vault"]
            snapshots = "{place}"
        """
        self.run_here(f"mkdir {place}; cat >{place}quorate.toml", stdin=config)
        self.run_here(f"quorate backup --config {place}quorate.toml --token-file {self.token_file} {SLOW}")
        [saved] = self.run_here(f"find {place} -name '*.snap'").stdout.split()
        self.run_here(f"quorate snapshot verify {saved}")
        self.write_secret()
        [active] = [ordinal for ordinal in ALL if self.ask(ordinal, "sys/leader")["is_self"]]
        restore = f"cat >/tmp/saved && VAULT_TOKEN={self.token} vault operator raft snapshot restore /tmp/saved"
        self.kubectl(f"exec -i vault-{active} -- sh -c '{restore}' <{saved}")
        wait("Vault has restored it", lambda: set(self.ask(active, "secret?list=true")["data"]["keys"]) == self.secrets)

    def test_restart(self):
        pods, voters = self.list_uids(), self.list_voters()
        self.change("restart")
        self.assert_whole()
        self.assertEqual(self.list_uids() & pods, set())
        self.assertEqual(self.list_voters(), voters)

    def test_member_replace(self):
        before = self.list_uids()
        self.lose(1)
        self.wait_until_sealed(1)
        others = before & self.list_uids()
        self.change("member replace", "vault-1")
        self.assert_whole()
        self.assertLess(others, self.list_uids())

    def test_recovery_from_the_survivor(self):
        self.recover_from_survivor()

    def test_recovery_from_a_backup(self):
        saved = self.keep_snapshot()
        self.write_secret()
        self.lose(*ALL)
        self.wait_until_sealed(*ALL)
        self.change("recover run", f"--snapshot {saved}")
        self.assert_whole()


class WithRetryJoin(Servers):
    """An empty server asks to join by itself, and then looks like a sealed one with data."""

    has_retry_join = True

    def test_member_replace_of_a_sealed_server(self):
        self.seal(1)
        self.assertIn("--even-if-alive", self.run_here(f"quorate member replace {self.target} vault-1 --yes", codes=[4]).stderr)
        self.change("member replace", "vault-1 --even-if-alive")
        self.assert_whole()

    def test_member_replace_of_the_active_server(self):
        self.assertIn("step-down", self.run_here(f"quorate member replace {self.target} vault-0 --even-if-alive --yes", codes=[4]).stderr)
        self.step_down()
        self.wait_until_healthy()
        self.change("member replace", "vault-0 --even-if-alive")
        self.assert_whole()

    def test_recovery_from_the_survivor(self):
        self.recover_from_survivor()


class Containers(KeyHolder, Project):
    def setUp(self):
        self.choose_settings()
        self.addCleanup(self.on_machine, f"{self.compose} down --volumes --timeout 1")
        self.on_machine(f"rm -rf ~/.local/state/quorate; {self.compose} up --detach")
        self.target = f"{self.engine}://secrets"
        self.initialize("http://vault1:8200")

    def choose_settings(self):
        joins = [{"leader_api_addr": f"http://vault{ordinal + 1}:8200"} for ordinal in ALL]
        setting = f', "retry_join": {json.dumps(joins)}' if self.has_retry_join else ""
        self.compose = f"JOINS={shlex.quote(setting)} {self.compose_program} --progress quiet -f manifests/compose-vault.yaml"

    def find_host(self, ordinal):
        return self.order(f"inspect --format '{{{{range .NetworkSettings.Networks}}}}{{{{.IPAddress}}}}{{{{end}}}}' secrets-vault{ordinal + 1}-1").strip()

    def list_instances(self):
        return set(self.order("inspect --format '{{.State.StartedAt}}' secrets-vault{1,2,3}-1").split())

    def lose(self, *ordinals):
        services = [f"vault{ordinal + 1}" for ordinal in ordinals]
        volumes = " ".join(f"secrets_{service}" for service in services)
        self.on_machine(f"set -e; {self.compose} rm --stop --force {' '.join(services)}; {self.engine} volume rm {volumes}; {self.compose} up --detach")
        self.wait_until_sealed(*ordinals)

    def assert_whole(self):
        self.assert_voters([f"vault{ordinal + 1}:8201" for ordinal in ALL])
        self.wait_until_healthy()


class InDocker(Containers):
    has_retry_join = True

    def test_check_and_restart(self):
        self.assert_whole()
        self.on_machine(f"{self.compose} restart")
        self.wait_until_sealed(*ALL)
        self.assertEqual(self.check()["quorum"]["state"], "lost")
        self.assertEqual(self.unseal_as_advised(), 3)
        self.wait_until_healthy()
        starts = self.list_instances()
        self.change("restart")
        self.assertEqual(self.list_instances() & starts, set())
        self.assert_whole()

    def test_both_recoveries(self):
        self.lose(0, 1)
        self.change("recover run")
        self.assert_whole()
        saved = self.keep_snapshot()
        self.write_secret()
        self.lose(*ALL)
        self.change("recover run", f"--snapshot {saved}")
        self.assert_whole()


class JoinedByHand(Containers):
    def count_warnings(self):
        return " ".join(self.run_here(f"quorate status {self.target} {SLOW}").stderr.split()).count("`retry_join`")

    def test_the_warning_leads_to_one_cluster(self):
        self.assertEqual(self.count_warnings(), 3)
        self.run_here("cat >/var/tmp/secrets.toml", stdin='[clusters.prod]\nbackend = "vault"\nendpoints = ["docker://secrets"]\n')
        self.assertIn("`retry_join`", self.run_here("quorate status prod --config /var/tmp/secrets.toml", codes=[64]).stderr)
        self.run_here(f"quorate restart docker://secrets-vault2-1 --token-file {self.token_file} --yes", codes=[4])
        self.has_retry_join = True
        self.choose_settings()
        for ordinal in ALL:
            self.on_machine(f"{self.compose} up --detach vault{ordinal + 1}")
            self.wait_until_sealed(ordinal)
            self.unseal(ordinal)
        self.wait_until_healthy()
        self.assert_whole()
        self.assertEqual(self.count_warnings(), 0)
