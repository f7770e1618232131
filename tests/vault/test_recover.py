"""Recoveries of real Vault clusters."""

import hashlib
import json
import os
import random
import shutil
import signal
import time
import tomllib

from harness import VaultTest, find_vault, is_openbao, until

RECOVER = ("recover", "run", "--yes")


class Recover(VaultTest):
    def find_run(self):
        return max(run["run"] for run in json.loads(self.quorate("recover", "status", "-o", "json", codes=(0, 75)))["runs"])

    def test_waits_for_the_key_holders(self):
        self.start_cluster()
        self.quorate(*RECOVER, codes=[4], says=["has a quorum"])
        n1, n2, n3 = self.servers
        n1.kill()
        self.lose_quorum([n2])
        self.quorate(*RECOVER, codes=[4], says=["n1 is stopped", "Start its server first"])
        self.holds_keys = False
        n1.start()
        self.quorate(*RECOVER, codes=[4], says=["Unseal"])
        n1.lose_disk()
        n2.start()
        self.quorate("recover", "run", "--dry-run")
        self.quorate("recover", "plan", says=["that of n3", "2 of its 3 unseal keys"])
        run = self.spawn(*RECOVER)
        self.read_until(run, f"has 0 of 2 keys: `{find_vault().name} operator unseal -address={n3.url}`")
        n3.ask("sys/unseal", {"key": self.keys[0]})
        self.read_until(run, "has 1 of 2 keys")
        run.send_signal(signal.SIGINT)
        self.assertEqual(run.wait(30), 75)
        self.holds_keys = True
        self.quorate("recover", "resume", "--yes", XDG_STATE_HOME=str(self.dir / "colleague/state"))
        self.assertEqual(self.count_voters(), 3)
        self.assert_whole()
        self.assert_no_secret_is_kept()

    def test_says_that_the_token_has_ended(self):
        self.start_cluster()
        self.administer("auth/token/revoke", {"token": self.token})
        self.write()
        self.lose_quorum(self.servers[:2])
        self.quorate(*RECOVER, codes=[75], says=["has expired", "--token-file"])
        self.write_secret_file("token", self.root)
        self.quorate("recover", "resume", "--yes")
        self.assert_whole()

    def test_refuses_a_survivor_with_a_damaged_page(self):
        self.start_cluster()
        self.quorate("snapshot", "save", "--to", "a.snap")
        self.lose_quorum(self.servers[:2])
        # Once it is unsealed, it may crash on that page.
        self.holds_keys = False
        self.servers[2].kill()
        self.servers[2].start()
        until("it answers", lambda: self.servers[2].ask("sys/seal-status"))
        with open(self.servers[2].data / "vault.db", "r+b") as file:
            content = file.read()
            for start in range(0, len(content), 4096):
                page = content[start : start + 4096]
                if page[8:10] == b"\x02\0" and b"sys/policy/" in page:
                    file.seek(start)
                    file.write(bytes(16))
        self.quorate(*RECOVER, codes=[4], says=["n3", "its database is damaged", "snapshot salvage", "--replace-data"])
        self.quorate(*RECOVER, "--snapshot", "a.snap", "--replace-data", codes=[4], says=["--skip-trial"])
        restore = (*RECOVER, "--snapshot", "a.snap", "--replace-data", "--skip-trial")
        self.quorate(*restore, codes=[4], says=["hazard open-access", "If its files are damaged"])
        run = self.spawn(*restore, "--accept=open-access")
        self.read_until(run, "is sealed")
        self.holds_keys = True
        self.assertEqual(run.wait(240), 0, run.stderr.read())
        self.assert_whole()

    def test_rolls_back_until_a_client_writes(self):
        self.start_cluster()
        self.lose_quorum(self.servers[:2])
        database = self.servers[2].data / "vault.db"
        self.quorate(*RECOVER)
        run = self.find_run()
        kept = database.with_name(f"vault.db.quorate-{run}").stat().st_ino
        self.quorate("recover", "rollback", "--yes", "--run", run)
        self.assertEqual((database.stat().st_ino, [server.runs() for server in self.servers]), (kept, [False, False, True]))
        until("it is unsealed", lambda: self.servers[2].ask("sys/leader"))
        self.quorate(*RECOVER)
        self.write()
        self.quorate("recover", "rollback", "--yes", "--run", self.find_run(), codes=[4], says=["a client may have written"])
        self.assert_whole()

    def test_takes_the_best_of_two_sealed_survivors(self):
        self.start_cluster(5, raft_wal="true", node_id=None)
        behind, ahead = self.servers[3:]
        behind.kill()
        self.write()
        self.holds_keys = False
        self.lose_quorum(self.servers[:3])
        ahead.kill()
        behind.start()
        ahead.start()
        run = self.spawn(*RECOVER)
        self.read_until(run, "n5 is sealed")
        self.holds_keys = True
        self.assertEqual(run.wait(240), 0, run.stderr.read())
        self.assertIn("prod is recovered.", run.stdout.read())
        self.assert_whole()
        # OpenBao has no WAL, and ignores the setting.
        self.assertEqual({(server.data / "raft/raft.db").exists() for server in self.servers}, {is_openbao()})
        self.quorate("recover", "clean", "--yes", says=["Deleted "])
        self.assert_whole()

    def test_leaves_out_servers_without_a_host(self):
        self.start_cluster()
        n1, n2, n3 = self.servers
        self.declare([n3])
        n1.kill()
        n2.kill()
        self.quorate(*RECOVER, codes=[4], says=["--assume-dead=n1,n2"])
        self.quorate(*RECOVER, "--assume-dead=n1,n2", says=["To add n1, which the recovery left out", "quorate member add prod n1"])
        self.write()
        n1.start()
        until("it is unsealed", lambda: n1.ask("sys/leader"))
        self.quorate("recover", "status", "prod", codes=[2], says=["n1"])
        self.assert_whole([n3])
        n1.kill()
        self.declare(self.servers)
        self.quorate("member", "add", "n1", "--yes")
        self.quorate("member", "add", "n2", "--yes")
        self.assert_whole()

    def test_old_servers_that_return_are_a_split_brain(self):
        self.start_cluster()
        n1, n2, n3 = self.servers
        new = [self.add_server(f"n{number}", number) for number in (4, 5)]
        for server in new:
            server.configure({})
        self.declare([n3, *new])
        config = self.dir / "quorate.toml"
        self.write_secret_file("stale.toml", config.read_text())
        self.quorate("check", codes=(0, 1, 2, 3))
        n1.kill()
        n2.kill()
        self.servers = [n3, *new]
        self.quorate(*RECOVER, "--assume-dead=n1,n2", says=["Updated", "Backup:"])
        self.assert_whole()
        self.assertEqual(set(tomllib.loads(config.read_text())["clusters"]["prod"]["endpoints"]), {one.url for one in self.servers})
        n3.kill()
        self.servers = new
        self.write()
        self.quorate("member", "remove", "n3", "--yes", says=["n3 is retired"])
        self.assert_whole()
        self.quorate("check", "--only=split-brain,snapshot-age", "--timeout=8s")
        self.servers = [n1, n2]
        n1.start()
        n2.start()
        self.find_active()
        for file in ("quorate.toml", "stale.toml"):
            self.quorate("check", "--only=split-brain", "--timeout=8s", "--config", file, codes=[2], says=["split-brain"])
            self.quorate("backup", "--config", file, codes=[4], says=["split brain"])

    def return_old_majority(self, *options):
        """n3 keeps its address, and so stays in the member list of the old servers."""
        n1, n2, n3 = self.servers
        self.declare([n3])
        n1.kill()
        n2.kill()
        self.quorate(*RECOVER, "--assume-dead=n1,n2", *options, says=["Backup:"])
        self.servers = [n3]
        self.write()
        self.servers = [n1, n2]
        n1.start()
        n2.start()
        self.find_active()
        self.administer("secret/of-the-old-servers", {"value": "old"})
        self.servers = [n3]
        self.write()
        self.assert_whole()
        self.assertNotIn("of-the-old-servers", self.administer("secret/?list=true")["data"]["keys"])
        self.quorate("check", "--only=split-brain", "--timeout=8s", codes=[2], says=["split-brain"])

    def test_old_servers_cannot_overwrite_the_survivor(self):
        self.start_cluster()
        n1, n2, n3 = self.servers
        self.return_old_majority()
        n3.kill()
        self.servers = [n1, n2]
        self.written.clear()
        for _ in range(100):
            self.administer("secret/of-the-old-servers", {"value": "old"})
        self.quorate("check", "--only=snapshot-age", "--timeout=8s", codes=[2], says=["fallen behind"])
        self.quorate("backup", codes=(0, 2))
        n1.kill()
        n2.kill()
        self.servers = [n3]
        n3.start()
        self.write()
        for check in ("snapshot-age", "revision-divergence"):
            self.quorate("check", f"--only={check}", "--fail-on=warning", "--timeout=8s")
        # Backups are dated in whole seconds.
        time.sleep(1)
        self.quorate("backup")
        n3.lose_disk()
        self.quorate(*RECOVER, "--snapshot", "backups")
        self.assertNotIn("of-the-old-servers", self.administer("secret/?list=true")["data"]["keys"])

    def test_old_servers_are_not_preferred_to_the_backup_of_the_survivor(self):
        self.start_cluster()
        n1, n2, n3 = self.servers
        self.return_old_majority()
        self.declare([n3])
        self.quorate("backup")
        n3.lose_disk()
        self.servers = [n1, n2]
        for _ in range(100):
            self.administer("secret/of-the-old-servers", {"value": "old"})
        n1.kill()
        n2.kill()
        self.servers = [n1, n2, n3]
        self.declare(self.servers)
        self.quorate("recover", "plan", codes=[4], says=["a recovery that these members have missed", "Do not start"])
        n2.lose_disk()
        self.quorate("recover", "plan", codes=[4], says=["hazard newer-backup", "--replace-data"])

    def test_old_servers_cannot_overwrite_a_restored_server(self):
        self.start_cluster()
        self.quorate("snapshot", "save", "--to", "a.snap")
        self.return_old_majority("--snapshot", "a.snap", "--replace-data", "--skip-trial", "--accept=open-access")

    def restore_twice(self):
        self.quorate("snapshot", "save", "--to", "a.snap")
        digest = hashlib.sha256((self.dir / "a.snap").read_bytes()).digest()
        self.write()
        self.quorate(*RECOVER, "--snapshot", "a.snap", codes=[4], says=["--replace-data"])
        self.quorate(*RECOVER, "--snapshot", "a.snap", "--replace-data")
        self.assertNotIn(self.written.pop(), self.administer("secret/?list=true")["data"]["keys"])
        self.assert_whole()
        self.lose_quorum(self.servers[:2])
        self.quorate(*RECOVER, "--snapshot", "a.snap", codes=[4], says=["n3 is left"])
        self.lose_quorum(self.servers[2:])
        self.servers[1].start()
        shutil.rmtree(self.dir / "state")
        # The first restore has saved a backup, and nothing shows that no client has written before it.
        self.quorate(*RECOVER, "--snapshot", "a.snap", codes=[4], says=["hazard newer-backup"])
        self.quorate(*RECOVER, "--snapshot", "a.snap", "--accept=newer-backup")
        self.write()
        self.assert_whole()
        self.assertEqual(hashlib.sha256((self.dir / "a.snap").read_bytes()).digest(), digest)

    def test_a_revoked_token_does_not_return_unnamed(self):
        self.start_cluster()
        self.find_active().ask("sys/policy/app", {"policy": 'path "secret/*" { capabilities = ["read"] }'}, self.root)
        token = self.administer("auth/token/create", {"policies": ["app"]})["auth"]["client_token"]
        self.quorate("snapshot", "save", "--to", "a.snap")
        plan = ("recover", "plan", "--snapshot", "a.snap", "--replace-data")
        self.write()
        self.quorate(*plan)
        self.find_active().ask("auth/token/revoke", {"token": token}, self.root)
        self.find_active().ask("sys/policy/app", {"policy": 'path "secret/a" { capabilities = ["read"] }'}, self.root)
        for more in ((), ("--skip-trial",)):
            self.quorate(*plan, *more, codes=[4], says=["hazard open-access", "1 token revoked", "policy app"])

    def test_a_renewed_lease_and_a_deleted_user_do_not_go_back_unnamed(self):
        self.start_cluster()
        self.administer("sys/auth/userpass", {"type": "userpass"})
        self.administer("auth/userpass/users/app", {"password": "first"})
        token = self.administer("auth/token/create", {"policies": ["default"], "ttl": "1h"})["auth"]["client_token"]
        self.quorate("snapshot", "save", "--to", "a.snap")
        plan = ("recover", "plan", "--snapshot", "a.snap", "--replace-data")
        self.write()
        self.quorate(*plan)
        self.administer("auth/token/renew", {"token": token, "increment": "24h"})
        self.quorate(*plan, codes=[4], says=["hazard revoked-leases", "1 lease"])
        self.quorate(*plan, "--accept", "revoked-leases")
        self.assertEqual(self.find_active().send("DELETE", "auth/userpass/users/app", None, self.root)[0], 204)
        self.quorate(*plan, "--accept", "revoked-leases", codes=[4], says=["hazard open-access", "1 record of auth methods"])

    def rekey(self, shares):
        def ask(step, body):
            # Since 2.5, OpenBao has turned off the path that needs no token.
            return self.administer(f"sys/rotate/root/{step}", body)["data"] if is_openbao() else self.administer(f"sys/rekey/{step}", body)

        nonce = ask("init", {"secret_shares": shares, "secret_threshold": shares})["nonce"]
        self.keys = [ask("update", {"key": key, "nonce": nonce}) for key in self.keys][-1]["keys"]

    def test_check_finds_a_backup_from_before_a_rekey(self):
        self.start_cluster()
        check = ("check", "prod", "--only", "snapshot-age")
        for options in ((), ("--deep",)):
            self.quorate("backup")
            self.quorate(*check, "--deep", "-v", says=["snapshot-age"])
            self.rekey(4)
            self.quorate(*check, *options, codes=[2], says=["before a rekey", "quorate backup"])

    def test_a_new_vault_is_behind_the_backup_until_that_is_accepted(self):
        self.start_cluster(1)
        check = ("check", "prod", "--only", "snapshot-age")
        self.quorate("backup")
        self.quorate(*check, says=["data safety ok"])
        server = self.servers[0]
        server.lose_disk()
        server.start()
        made = until("a new Vault", lambda: server.ask("sys/init", {"secret_shares": 3, "secret_threshold": 2}))
        self.keys, self.root = made["keys"][:2], made["root_token"]
        self.write_secret_file("token", self.root)
        self.administer("sys/mounts/secret", {"type": "kv"})
        self.quorate(*check, codes=[2], says=["behind its own backup"])
        self.quorate("backup", says=["lacks data of its backup"])
        self.quorate(*check, codes=[2], says=["behind its own backup"])
        self.quorate("backup", "--accept-data-loss")
        self.quorate(*check, says=["data safety ok"])

    def test_restores_a_backup(self):
        self.start_cluster()
        self.restore_twice()
        self.quorate("backup")
        self.rekey(1)
        self.quorate(*RECOVER, "--snapshot", "a.snap", "--replace-data", codes=[4], says=["rekey", "Nothing was stopped"])
        self.quorate("drill", "run", "readiness", "prod", codes=[2], says=["after a rekey"])
        self.quorate("backup")
        self.quorate("drill", "run", "readiness", "prod")
        self.lose_quorum(self.servers[:2])
        self.quorate(*RECOVER, "--snapshot", "a.snap", "--replace-data", codes=[4], says=["no server is active", "--skip-trial"])

    def test_with_auto_unseal(self):
        self.start_cluster(transit=True, retry_join=True)
        self.lose_quorum(self.servers[:2])
        self.quorate(*RECOVER, says=["transit seal"])
        self.assert_whole()
        self.restore_twice()
        self.quorate("restart", "--yes")
        self.servers[1].lose_disk()
        # It may have been the active one.
        self.write()
        self.quorate("member", "replace", "n2", "--yes")
        self.assert_whole()


class Histories(VaultTest):
    """A client writes wherever it can. quorate is killed twice, and then an old disk returns."""

    def write_anywhere(self):
        for server in self.servers:
            key = os.urandom(6).hex()
            if self.is_writing and server.ask(f"secret/{key}", {"value": key}, self.root, timeout=2):
                self.written.append(key)

    def return_old_server(self, server):
        """The recovery has renewed the certificates of Raft, so the others refuse its requests for votes."""
        log = server.dir / "log"
        earlier = log.stat().st_size
        server.start()
        if self.keys:
            server.make_client().unseal(self.keys)
        until("it is refused", lambda: b"tls: unrecognized name" in log.read_bytes()[earlier:])

    def play(self, number):
        seed = int(os.environ.get("QUORATE_SEED", "1")) * 100 + number
        dice = random.Random(seed)
        print(f"seed {seed}")
        self.start_cluster(transit=number % 3 == 2, retry_join=number % 2 == 1, raft_wal=dice.choice(["true", None]))
        survivor, *lost = dice.sample(self.servers, 3)
        self.write()
        if dice.random() < 0.5:
            # The plan states the loss of these writes, and they must not come back with an old disk.
            survivor.kill()
            for at in range(40):
                self.administer(f"secret/late/{at}", {"value": "late"})
        self.lose_quorum(lost)
        if not survivor.runs():
            survivor.start()
        self.is_writing = False
        self.repeat(self.write_anywhere)
        words = RECOVER
        for step in sorted(dice.sample(range(2, 21), 2)):
            run = self.spawn(*words, "--verbose")
            while (line := run.stderr.readline()) and not (line[:2].isdigit() and int(line[:2]) >= step):
                print(line, end="")
            self.assertTrue(line, f"the run has ended without a line for step {step}")
            run.kill()
            self.assertIn(run.wait(), (0, -signal.SIGKILL))
            self.is_writing |= dice.random() < 0.6
            words = ("recover", "resume", "--yes")
            if dice.random() < 0.5:
                self.quorate("recover", "rollback", "--yes", codes=(0, 4, 75))
                if self.code == 0:
                    until("the survivor answers", survivor.health)
                    words = RECOVER
        self.is_writing = True
        self.quorate(*words)
        self.assert_whole()
        lost[0].kill()
        shutil.rmtree(lost[0].data)
        (lost[0].dir / "lost").rename(lost[0].data)
        everyone, self.servers = self.servers, [survivor, lost[1]]
        stopped = dice.choice(self.servers)
        stopped.kill()
        self.return_old_server(lost[0])
        self.assertNotIn(200, [server.health() for server in everyone])
        stopped.start()
        self.write()
        lost[0].kill()
        self.servers = everyone
        self.quorate("member", "replace", lost[0].name, "--yes")
        self.assert_whole()
        self.assertNotIn("late/", self.administer("secret/?list=true")["data"]["keys"])
        self.write()
        self.is_writing = False
        lost[0].kill()
        stored = json.loads(self.quorate("inspect", str(lost[0].data), "-o", "json"))
        self.assertGreater(stored["data"]["term"], 1000)


for history in range(10):
    setattr(Histories, f"test_{history}", lambda self, number=history: self.play(number))
