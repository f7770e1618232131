"""One server of Vault, with the default settings of each storage but for the path."""

import json

from harness import ApplicationTest, FromBackup, FromEverySource, request, wait

URL = "http://127.0.0.1:8200"


class Vault(ApplicationTest):
    runbook = "recover-vault"
    found = "Vault (/teams/safe)"
    before = "Stop every Vault server first"
    after = "Start the servers, unseal them with the keys of that time, and repeat later revocations"
    token = ""

    def call(self, method, path, body=None, token=None):
        return request(method, f"{URL}/v1/{path}", body, {"X-Vault-Token": token or self.token})

    def put(self, path, **body):
        status, text = self.call("PUT", path, body)
        self.assertIn(status, (200, 204), text)
        return json.loads(text or "{}")

    def read(self, name):
        status, text = self.call("GET", f"secret/{name}")
        return json.loads(text)["data"]["value"] if status == 200 else status

    def write(self, name):
        wait("a write", lambda: self.call("PUT", f"secret/{name}", {"value": name})[0] == 204)

    def start_server(self):
        address = {"consul": self.addresses[:1], "etcd": self.cluster["endpoints"], "zookeeper": self.addresses}
        settings = {
            "disable_mlock": True,
            "api_addr": URL,
            "storage": {self.system: {"address": ",".join(address[self.system]), "path": "teams/safe/"}},
            "listener": {"tcp": {"address": "127.0.0.1:8200", "tls_disable": True}},
        }
        (self.dir / "vault.json").write_text(json.dumps(settings))
        self.spawn("vault", ["vault", "server", "-config=vault.json"])
        wait("a server", lambda: self.call("GET", "sys/seal-status")[0] == 200)

    def unseal(self):
        self.put("sys/unseal", key=self.key)
        wait("an active server", lambda: self.call("GET", "sys/health")[0] == 200)

    def start_application(self):
        self.start_server()
        made = self.put("sys/init", secret_shares=1, secret_threshold=1)
        self.key, self.token = made["keys"][0], made["root_token"]
        self.unseal()
        self.put("sys/mounts/secret", type="kv")
        self.write("a")
        self.leaked = self.put("auth/token/create", policies=["default"])["auth"]

    def is_leaked_token_valid(self):
        return {200: True, 403: False}[self.call("GET", "auth/token/lookup-self", token=self.leaked["client_token"])[0]]

    def move_on(self):
        """A secret, a revocation, and a new encryption key."""
        self.write("b")
        self.put("auth/token/revoke-accessor", accessor=self.leaked["accessor"])
        self.put("sys/rotate")

    def pause(self):
        self.stop("vault", kill=True)

    def resume(self):
        self.start_server()
        self.unseal()
        self.assertTrue(self.is_leaked_token_valid())
        self.follow("Repeat later revocations", VAULT_ADDR=URL, VAULT_TOKEN=self.token, ACCESSOR=self.leaked["accessor"])

    def restart(self):
        self.stop("vault")
        self.start_server()
        self.unseal()

    def check_without_restart(self):
        self.write("meanwhile")
        self.assertEqual([self.read(name) for name in "ab"], ["a", "b"])

    def check_application(self):
        self.write("c")
        # Otherwise its cache would answer.
        self.restart()
        self.assertEqual([self.read(name) for name in "abc"], ["a", 404, "c"])
        self.assertFalse(self.is_leaked_token_valid())


class OnConsul(FromEverySource, Vault):
    system = "consul"
    found = "Vault (teams/safe)"

    def test_without_precautions_a_revoked_token_is_valid(self):
        self.recover_without_precautions()
        self.write("c")
        self.restart()
        self.assertEqual([self.read(name) for name in "abc"], ["a", 404, "c"])
        self.assertTrue(self.is_leaked_token_valid())


class OnEtcd(FromBackup, Vault):
    system = "etcd"
    members = 1

    def test_without_precautions_new_secrets_cannot_be_decrypted(self):
        self.recover_without_precautions()
        self.write("c")
        self.assertEqual(self.read("b"), "b", "from its cache")
        self.restart()
        self.assertIn("no decryption key available", self.call("GET", "secret/c")[1])


class OnZookeeper(FromBackup, Vault):
    system = "zookeeper"
