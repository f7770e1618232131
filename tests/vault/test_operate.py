"""Upkeep, backups and drills of real Vault clusters."""

import gzip
import json
import signal
import socket
import subprocess

from harness import Operator, VaultTest, find_vault, is_openbao, until


def unpack(file):
    return gzip.decompress(subprocess.check_output(["zstd", "-dc", file]))


class Operate(VaultTest):
    def test_restart_and_replace(self):
        self.start_cluster()
        self.holds_keys = False
        run = self.spawn("restart", "--yes")
        self.read_until(run, f"{find_vault().name} operator unseal")
        run.send_signal(signal.SIGINT)
        self.assertEqual(run.wait(30), 75)
        self.assertEqual(sorted(server.health() for server in self.servers), [200, 429, 503])
        self.holds_keys = True
        self.quorate("recover", "resume", "--yes")
        self.assertEqual([(server.dir / "log").read_text().count(" server started!") for server in self.servers], [2, 2, 2])
        self.assert_whole()

        sealed, emptied = (server for server in self.servers if server.health() == 429)
        self.holds_keys = False
        sealed.kill()
        sealed.start()
        self.quorate("member", "replace", sealed.name, "--yes", codes=[4], says=["only sealed"])
        self.quorate("restart", "--members", emptied.name, "--yes", codes=[4])
        self.quorate("member", "remove", emptied.name, "--yes", codes=[4], says=[f"Unseal {sealed.name} first"])
        self.quorate("member", "remove", sealed.name, "--yes", codes=[4], says=["hazard sealed-member"])
        self.quorate("member", "remove", sealed.name, "--dry-run", "--accept=sealed-member", says=["only sealed"])
        sealed.kill()
        self.holds_keys = True
        self.quorate("member", "replace", sealed.name, "--yes")
        self.assertEqual(len(list(sealed.data.glob("vault.db.quorate-*"))), 1)
        emptied.lose_disk()
        emptied.start()
        self.quorate("member", "replace", emptied.name, "--yes")
        self.assert_whole()
        self.assert_no_secret_is_kept()

    def test_backups_and_reports(self):
        self.start_cluster()
        standby = self.servers[1].url.replace("http", "vault")
        for _ in range(3):
            self.write()
            self.quorate("backup")
        self.quorate("snapshot", "prune", "prod", "--keep-last", "2", "--yes")
        self.assertEqual(len(list((self.dir / "backups").glob("*.snap"))), 2)
        self.quorate("snapshot", "verify", "backups", says=["2 of its 3 unseal keys"])
        self.quorate("snapshot", "save", f"{standby},{self.servers[0].host}:8200", "--to", "a.snap", VAULT_TOKEN=self.token)
        self.quorate("status", says=["n1", "leader"])
        self.quorate("probe", "commit", "--yes")
        self.quorate("baseline", "save", "prod", "baseline.toml")
        self.quorate("drill", "run", "readiness", "prod")
        self.repeat(self.write)
        self.assertIn("logical/", self.quorate("diagnose", "--deep", "-o", "json", codes=(0, 1)))
        self.quorate("diagnose", codes=(0, 1))
        unknown = [one["check"] for one in self.check("-v")["findings"] if one["status"] == "unknown" and one["severity"] != "info"]
        self.assertEqual(unknown, [])

    def test_a_shipper_follows_a_new_token_and_a_new_leader(self):
        self.start_cluster()
        shipper = self.spawn("snapshot", "follow", "--every", "2s")
        self.read_until(shipper, "the first one")
        self.write_secret_file("token", self.administer("auth/token/create", {"policies": ["quorate"]})["auth"]["client_token"])
        self.administer("auth/token/revoke", {"token": self.token})
        self.find_active().kill()
        self.write()
        until("it is saved", lambda: any(self.written[-1].encode() in unpack(file) for file in self.dir.glob("backups/*.snap.zst")))
        shipper.terminate()
        self.assertEqual(shipper.wait(30), 0)

    def test_a_restored_server_has_no_route_out(self):
        self.start_cluster(1)
        audit = self.enterContext(socket.create_server((f"{self.network}.50", 9090)))
        self.administer("sys/audit/socket", {"type": "socket", "options": {"address": f"{self.network}.50:9090"}})
        self.administer("sys/audit/file", {"type": "file", "options": {"file_path": "stdout"}})
        self.quorate("snapshot", "save", "--to", "a.snap")
        self.servers[0].kill()
        audit.close()
        audit = self.enterContext(socket.create_server((f"{self.network}.50", 9090)))
        self.write_secret_file("keys", "\n".join(self.keys))
        self.environment |= {"QUORATE_VAULT": str(find_vault()), "VAULT_TOKEN": self.root, "VAULT_ADDR": self.servers[0].url}
        drill = ["drill", "run", "restore", "--snapshot", "a.snap"]
        unseal = 'for key in $(cat keys); do "$QUORATE_VAULT" operator unseal "$key"; done'
        self.quorate(*drill, "--unseal-with", unseal, "--verify-with", f'"$QUORATE_VAULT" read secret/{self.written[0]}')
        audit.setblocking(False)
        self.assertRaises(BlockingIOError, audit.accept)
        self.quorate(*drill, "--unseal-with", unseal.replace("cat", "head -1"), codes=[2], says=["1 of 2 keys"])
        self.quorate(*drill, "--unseal-with", "./missing", codes=[3], says=["command failed"])
        self.quorate(*drill, "--max-outage", "2s", codes=[3], says=[f"{find_vault().name} operator unseal"])
        self.assert_no_secret_is_kept()

    def test_a_restore_drill_reaches_only_the_seal_service(self):
        self.start_cluster(1, transit=True)
        self.administer("sys/audit/file", {"type": "file", "options": {"file_path": str(self.dir / "audit.log")}})
        self.quorate("snapshot", "save", "--to", "a.snap")
        self.servers[0].kill()
        audited = (self.dir / "audit.log").read_bytes()
        self.environment |= {"QUORATE_VAULT": str(find_vault()), "VAULT_TOKEN": self.root}
        drill = ["drill", "run", "restore", "--snapshot", "a.snap"]
        self.quorate(*drill, codes=[3], says=["--seal-config"])
        drill += ["--seal-config", str(self.servers[0].dir / "vault.json")]
        self.quorate(*drill, "--verify-with", f'"$QUORATE_VAULT" read secret/{self.written[0]}')
        self.assertEqual((self.dir / "audit.log").read_bytes(), audited)
        self.transit.kill()
        self.quorate(*drill, codes=[3], says=["cannot use the seal", "cannot connect to"])

    def test_two_recoveries_by_hand_are_a_split_brain(self):
        self.start_cluster()
        for server in self.servers:
            server.kill()
        for server in self.servers[:2]:
            (server.data / "raft/peers.json").write_text(json.dumps([{"id": server.name, "address": f"{server.host}:8201"}]))
            server.start()
        until("both are active", lambda: all(server.health() == 200 for server in self.servers[:2]))
        self.quorate("check", codes=[2], says=["split-brain"])
        self.quorate("restart", "--yes", codes=[4])


class Advice(VaultTest):
    """Each fix is followed as it is printed."""

    def test_a_removed_server_and_a_wrong_cluster_address(self):
        self.start_cluster()
        n1, _, n3 = self.servers
        self.administer("sys/storage/raft/remove-peer", {"server_id": "n3"})
        if is_openbao():
            # It does not learn of its removal, and goes on as a standby.
            self.quorate("check", codes=[2], says=["n3 unlisted", "data that no longer changes"])
        else:
            until("it knows", lambda: "vault is sealed" in (n3.dir / "log").read_text())
            self.quorate("inspect", str(n3.dir / "log"), codes=(1, 2), says=["quorate member add"])
        n3.lose_disk()
        n3.configure({}, cluster_addr=f"https://{n3.host}:8209")
        n3.start()
        assert n3.ask("sys/storage/raft/join", {"leader_api_addr": n1.url})
        until("it is listed", lambda: ":8209" in str(self.administer("sys/storage/raft/configuration")))
        self.quorate("check", "--only", "seal", codes=(0, 1), says=["does not reach its `cluster_addr`"])
        n3.kill()
        self.quorate("member", "remove", "n3", "--yes")
        n3.configure({})
        self.quorate("member", "add", "n3", "--yes")
        self.assert_whole()

    def test_all_addresses_have_changed(self):
        self.start_cluster()
        for server in self.servers:
            server.kill()
        for server in self.servers:
            server.host += "0"
            server.url = f"http://{server.host}:8200"
            server.configure({})
            server.start()
        self.declare(self.servers)
        until("all are unsealed", lambda: all(server.ask("sys/leader") for server in self.servers))
        self.quorate("check", codes=[2], says=["If those have changed, `quorate recover run"])
        self.quorate("inspect", str(self.servers[0].data), says=["term"])
        self.quorate("recover", "run", "--yes", says=["LOSS: none", "n3 moves from"])
        self.assert_whole()

    def test_refused_requests_are_no_lost_quorum(self):
        self.start_cluster()
        self.check()
        self.administer("sys/quotas/rate-limit/all", {"rate": 1, "interval": "10m"})
        until("it refuses", lambda: self.find_active().send("GET", "sys/mounts", token=self.root)[0] == 429)
        self.assertEqual(self.check()["quorum"]["state"], "healthy")
        self.quorate("check", codes=[2], says=["it refuses requests", "rate limit quota exceeded"])
        self.quorate("recover", "run", "--yes", codes=[4])

    def test_a_broken_audit_device(self):
        self.start_cluster(1)
        self.administer("sys/audit/file", {"type": "file", "options": {"file_path": str(self.dir / "audit/log")}})
        self.servers[0].kill()
        (self.dir / "audit").rename(self.dir / "audit.old")
        (self.dir / "audit").touch()
        self.servers[0].start()
        until("it fails", lambda: "failed to setup audit" in (self.servers[0].dir / "log").read_text())
        self.quorate("check", codes=[2], says=["cannot open its audit log"])
        (self.dir / "audit").unlink()
        self.assert_whole()

    def test_a_leftover_peers_file(self):
        self.start_cluster()
        n3, self.holds_keys = self.servers[2], False
        n3.kill()
        (n3.data / "raft/peers.json").write_text(json.dumps([{"id": "n3", "address": f"{n3.host}:8201"}]))
        n3.start()
        self.quorate("check", "--only", "seal", codes=(0, 1), says=["move the file out of raft/ first"])
        (n3.data / "raft/peers.json").rename(n3.dir / "peers.json")
        self.holds_keys = True
        self.assert_whole()


class Drills(Operator):
    def test_stuck_quorum(self):
        self.quorate("drill", "run", "stuck-quorum", "--backend", "vault", "--tls", QUORATE_VAULT=str(find_vault()))

    def test_dead_return(self):
        self.quorate("drill", "run", "dead-return", "--backend", "vault", QUORATE_VAULT=str(find_vault()))
