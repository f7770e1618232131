"""What restarts, changes of members and recoveries must refuse on real Vault clusters."""

import contextlib
import json
import shutil
import threading
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from harness import VaultTest, is_openbao, until


class Guards(VaultTest):
    def change_listener(self, server, **settings):
        server.kill()
        server.configure({}, listener=[{"tcp": {"address": f"{server.host}:8200", "tls_disable": True} | settings}])
        server.start()
        until("it is unsealed", lambda: server.health() in (200, 429))

    def hide_settings(self, server):
        (server.dir / "start").write_text(server.service["start"])
        server.service["start"] = f"sh {server.dir}/start"
        self.declare(self.servers)

    def test_a_standby_that_receives_no_log(self):
        self.start_cluster()
        n1, n2, n3 = self.servers
        self.change_listener(n3, cluster_address=f"{n3.host}:8209")
        # Only the write of the lock leaves it behind.
        self.quorate("member", "remove", "n2", "--yes", codes=[4], says=["only 1 would be serving"])
        self.quorate("check", "--only", "quorum-margin", codes=(0, 1), says=["n3 (cut off from the leader)"])
        self.quorate("check", "--before-restart", "n2", codes=[4])
        self.quorate("check", "--before-restart", "n2", "--timeout=1s", codes=(3, 4))
        self.quorate("restart", "--members", "n2", "--yes", codes=[4])
        self.assertEqual((self.count_voters(), n1.health(), n2.health()), (3, 200, 429))

    def test_redacted_addresses_are_no_obstacle(self):
        self.start_cluster()
        for server in self.servers[::-1]:
            self.change_listener(server, redact_addresses=True)
        self.write()
        self.assert_whole()
        self.assertEqual(self.check()["quorum"]["state"], "healthy")
        self.quorate("restart", "--yes")
        self.lose_quorum(self.servers[:2])
        self.quorate("recover", "run", "--yes")
        self.assert_whole()

    def test_a_member_list_that_the_token_cannot_read(self):
        self.start_cluster()
        self.check()
        self.administer("auth/token/revoke", {"token": self.token})
        self.quorate("check", "--before-restart", "n2", codes=[3], says=["valid token"])
        self.quorate("restart", "--yes", codes=[4], says=["token"])
        self.quorate("member", "remove", "n2", "--yes", codes=[4])
        self.servers[2].kill()
        self.assertEqual(self.check()["quorum"]["state"], "at-risk")

    def test_a_run_without_its_lock(self):
        self.start_cluster()
        self.find_active().send("DELETE", "sys/mounts/quorate", token=self.root)
        for words in (["restart", "--dry-run"], ["restart", "--yes"], ["member", "remove", "n2", "--yes"]):
            self.quorate(*words, codes=[4], says=["vault secrets enable -path=quorate kv-v2"])
        self.administer("sys/mounts/quorate", {"type": "kv-v2"})
        self.administer("quorate/config")
        self.quorate("restart", "--dry-run")
        self.administer("sys/policies/acl/quorate", {"policy": 'path "*" { capabilities = ["read"] }'})
        self.quorate("restart", "--yes", codes=[4], says=["may not create quorate/data/upkeep"])

    def test_a_new_server_with_the_id_of_a_member(self):
        self.start_cluster()
        n4 = self.add_server("n4", 4)
        (n4.dir / "link").symlink_to(n4.data)
        n4.configure({"node_id": "n3", "path": str(n4.dir / "link")})
        self.servers.append(n4)
        self.hide_settings(n4)
        self.quorate("member", "add", "n4", "--yes", "--timeout=20s", codes=[75], says=["has the `node_id` of n3"])
        self.assertNotIn(f"{n4.host}:8201", str(self.administer("sys/storage/raft/configuration")))
        n4.kill()
        n4.configure({})
        n4.start()
        self.write_secret_file("weak", self.administer("auth/token/create", {"policies": ["default"]})["auth"]["client_token"])
        self.quorate("recover", "resume", "--yes", "--token-file=weak", codes=[75], says=["cannot be taken"])
        self.quorate("recover", "resume", "--yes")
        self.assert_whole()

    def test_a_clone_that_would_join_by_itself(self):
        self.start_cluster(transit=True, retry_join=True)
        copied = json.loads((self.servers[2].dir / "vault.json").read_text())
        n4 = self.add_server("n4", 4)
        joins = {"retry_join": copied["storage"]["raft"]["retry_join"]}
        n4.configure(joins | {"node_id": "n3"}, seal=copied["seal"])
        self.servers.append(n4)
        self.declare(self.servers)
        self.quorate("member", "add", "n4", "--yes", "--timeout=20s", codes=[4], says=["has the `node_id` of n3"])
        self.hide_settings(n4)
        self.quorate("member", "add", "n4", "--yes", codes=[4], says=["hazard unproven-id"])
        self.assertFalse(n4.runs())
        n4.configure(joins, seal=copied["seal"])
        self.quorate("member", "add", "n4", "--yes", "--accept=unproven-id")
        self.assert_whole()

    def test_a_seal_that_would_not_work_after_a_stop(self):
        self.start_cluster(transit=True, retry_join=True)
        self.quorate("backup")
        pids = [(server.dir / "pid").read_text() for server in self.servers]
        file = self.servers[2].dir / "vault.json"
        own = file.read_text()
        file.write_text(own.replace('"key_name"', f'"tls_ca_cert": "{self.dir}/absent.pem", "key_name"'))
        self.quorate("restart", "--yes", codes=[4], says=["`tls_ca_cert` of its seal"])
        file.write_text(own)
        self.assertTrue(self.transit.ask("auth/token/revoke-self", {}, json.loads(own)["seal"]["transit"]["token"]))
        self.quorate("recover", "run", "--replace-data", "--snapshot", "backups", "--yes", codes=[4], says=["Nothing was stopped"])
        self.assertEqual([(server.dir / "pid").read_text() for server in self.servers if server.runs()], pids)

    def test_a_recovery_with_the_copied_settings_of_the_survivor(self):
        self.start_cluster(transit=True, retry_join=True)
        n1, n2, n3 = self.servers
        self.lose_quorum([n1, n2])
        own = (n2.dir / "vault.json").read_text()
        (n2.dir / "vault.json").write_text(own.replace('"node_id": "n2"', '"node_id": "n3"'))
        n2.start()
        survivor = (n3.dir / "pid").read_text()
        self.quorate("recover", "run", "--yes", codes=[4], says=["n2 and n3 have the same node id"])
        self.assertEqual((n3.runs(), (n3.dir / "pid").read_text()), (True, survivor))
        n2.kill()
        (n2.dir / "vault.json").write_text(own)
        n2.start()
        self.quorate("recover", "run", "--yes")
        self.assert_whole()

    def test_a_seal_service_that_fails(self):
        self.start_cluster(transit=True, retry_join=True)
        self.quorate("check", "--before-restart", "n3")
        self.transit.kill()
        self.quorate("check", "--before-restart", "n3", codes=[4], says=["its seal service"])
        self.quorate("backup", codes=[2], says=["seal"])
        if is_openbao():
            self.quorate("check", "--only", "seal", codes=[3], says=["does not tell whether its seal service works"])
        else:
            self.quorate("check", "--only", "seal", codes=[2], says=["a server that restarts stays sealed"])
        self.quorate("check", "--before-restart", "n3", codes=[4], says=["seal"])
        self.quorate("restart", "--yes", codes=[4], says=["seal"])
        self.assert_whole()


class Balancer(BaseHTTPRequestHandler):
    """Leads to the active server, except that some requests for a snapshot get an old one, as from a standby of OpenBao."""

    def do_GET(self):
        if self.path.endswith("/raft/snapshot") and self.server.stale_answers > 0:
            self.server.stale_answers -= 1
            status, body = 200, self.server.stale
        else:
            with contextlib.closing(HTTPConnection(self.server.active.host, 8200)) as active:
                active.request("GET", self.path, headers=dict(self.headers))
                answer = active.getresponse()
                status, body = answer.status, answer.read()
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class Forks(VaultTest):
    """OpenBao differs from Vault here. `QUORATE_VAULT` chooses the program."""

    def set_initialize_block(self, server, is_present):
        path = server.dir / "vault.json"
        settings = json.loads(path.read_text())
        settings.pop("initialize", None)
        request = {"operation": "update", "path": "sys/mounts/first", "data": {"type": "kv"}}
        block = {"initialize": [{"mounts": {"request": [{"first": request}]}}]}
        path.write_text(json.dumps(settings | (block if is_present else {})))

    def test_a_server_that_initializes_itself_is_not_started_without_data(self):
        self.start_cluster(transit=True)
        n1, n2, n3 = self.servers
        for server in (n1, n2):
            self.set_initialize_block(server, True)
        refusal = ["n2 would start without data", "`initialize` blocks"]
        n2.lose_disk()
        self.write()
        self.quorate("member", "replace", "n2", "--yes", codes=[4], says=refusal)
        self.lose_quorum([n3])
        self.quorate("recover", "run", "--yes", codes=[4], says=refusal)
        self.quorate("recover", "run", "--yes", "--alone", codes=[4], says=refusal)
        self.assertFalse(n2.runs())
        # The survivor keeps its block: it starts with data.
        self.set_initialize_block(n2, False)
        self.quorate("recover", "run", "--yes")
        self.assert_whole()

    def test_a_stale_snapshot_behind_a_load_balancer_is_not_saved(self):
        self.start_cluster()
        self.quorate("snapshot", "save", "--to", "old.snap")
        self.write()
        balancer = self.enterContext(ThreadingHTTPServer(("127.0.0.1", 0), Balancer))
        balancer.active, balancer.stale = self.find_active(), (self.dir / "old.snap").read_bytes()
        threading.Thread(target=balancer.serve_forever, daemon=True).start()
        self.addCleanup(balancer.shutdown)
        save = ("snapshot", "save", f"vault://127.0.0.1:{balancer.server_port}", "--to", "new.snap")
        balancer.stale_answers = 100
        self.quorate(*save, codes=[2], says=["came from a standby"], VAULT_TOKEN=self.root)
        self.assertFalse((self.dir / "new.snap").exists())
        balancer.stale_answers = 2
        self.quorate(*save, VAULT_TOKEN=self.root)
        self.assertEqual(json.loads((self.dir / "new.snap.json").read_text())["behind_entries"], 0)

    def test_hidden_settings_are_a_hazard_also_if_no_server_answers(self):
        self.start_cluster(transit=True)
        self.quorate("snapshot", "save", "--to", "a.snap")
        for server in self.servers:
            (server.dir / "start").write_text(server.service["start"])
            server.service["start"] = f"sh {server.dir}/start"
            server.lose_disk()
        self.declare(self.servers)
        plan = ("recover", "run", "--snapshot", "a.snap", "--dry-run")
        if is_openbao():
            self.quorate(*plan, codes=[4], says=["hazard unproven-start", "`initialize` blocks"])
        self.quorate(*plan, *["--accept=unproven-start"] * is_openbao())

    def test_a_disk_from_before_a_recovery_is_not_to_be_unsealed(self):
        self.start_cluster()
        n1, n2, _ = self.servers
        self.lose_quorum([n1, n2])
        self.quorate("recover", "run", "--yes")
        self.holds_keys = False
        n2.kill()
        n2.start()
        self.assertIn("operator unseal", self.quorate("check", "--timeout=8s", codes=(0, 1, 2)))
        n2.kill()
        shutil.rmtree(n2.data)
        (n2.dir / "lost").rename(n2.data)
        n2.start()
        screen = self.quorate("check", "--timeout=8s", "--fail-on=warning", codes=[1], says=["from before a recovery", "quorate member replace prod n2"])
        self.assertNotIn("operator unseal", screen)
        n2.kill()
        self.holds_keys = True
        self.quorate("member", "replace", "n2", "--yes")
        self.assert_whole()

    def test_a_majority_of_disks_from_before_a_recovery_is_not_to_be_unsealed(self):
        self.start_cluster()
        n1, n2, _ = self.servers
        self.lose_quorum([n1, n2])
        self.quorate("recover", "run", "--yes")
        self.write()
        self.holds_keys = False
        for server in (n1, n2):
            server.kill()
            shutil.rmtree(server.data)
            (server.dir / "lost").rename(server.data)
            server.start()
        until("none is active", lambda: [server.health() for server in self.servers] == [503, 503, 429])
        refusal = ["n1, n2 is from before a recovery", "--assume-dead=n1,n2"]
        screen = self.quorate("check", "--timeout=8s", codes=[2], says=["from before a recovery", "quorate recover run"])
        self.assertNotIn("operator unseal", screen + self.quorate("recover", "run", "--yes", codes=[4], says=refusal))
        n1.kill()
        n2.kill()
        self.quorate("recover", "run", "--yes", codes=[4], says=refusal)
        self.holds_keys = True
        self.quorate("recover", "run", "--yes", "--assume-dead=n1,n2")
        self.assert_whole()

    def test_the_disk_of_a_cluster_of_its_own_is_not_to_be_started(self):
        self.start_cluster(transit=True)
        n2 = self.servers[1]
        n2.lose_disk()
        n2.start()
        until("it waits to be initialized", lambda: n2.health() == 501)
        n2.ask("sys/init", {"recovery_shares": 1, "recovery_threshold": 1})
        until("it is active", lambda: n2.health() == 200)
        n2.kill()
        screen = self.quorate("check", "--timeout=8s", codes=(1, 2), says=["a cluster of its own", "quorate member replace prod n2"])
        self.assertNotIn("Start it", screen)
        self.quorate("member", "replace", "n2", "--yes")
        self.assert_whole()

    def test_a_rotation_of_keys_that_keeps_the_unseal_keys_is_no_rekey(self):
        self.start_cluster(1)
        self.quorate("backup")
        self.administer("sys/rotate/root" if is_openbao() else "sys/rotate", {})
        self.quorate("check", "prod", "--only", "snapshot-age", "--deep")

    def test_a_backup_is_not_the_copy_of_a_standby(self):
        self.start_cluster()
        standby = next(server for server in self.servers if server.health() == 429)
        target = (f"vault://{standby.host}:8200", "--token-file=token")
        self.quorate("snapshot", "save", *target, "--to", "a.snap", codes=range(1, 256), says=["only the active server"])
        self.assertFalse((self.dir / "a.snap").exists())
