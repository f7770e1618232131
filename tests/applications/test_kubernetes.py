"""An API server with a prefix of its own. scripts/test-kubernetes has a whole control plane."""

import json
import ssl

from clusters.process import find_server
from harness import ApplicationTest, FromEverySource, request, wait

CONFIG_MAPS = "api/v1/namespaces/default/configmaps"


class Kubernetes(FromEverySource, ApplicationTest):
    system = "etcd"
    runbook = "after-recovery"
    found = "Kubernetes (/tenants/blue)"
    before = "The API servers can keep running"
    after = "Apply the lost changes again"

    def call(self, method, path, body=None):
        context = ssl.create_default_context(cafile=self.dir / "server.crt")
        return request(method, f"https://127.0.0.1:6443/{path}", body, {"Authorization": "Bearer test"}, context)

    def write(self, name):
        # 409: an earlier attempt has passed without an answer.
        wait("a write", lambda: self.call("POST", CONFIG_MAPS, {"metadata": {"name": name}})[0] in (201, 409))

    def list_cached(self):
        status, text = self.call("GET", f"{CONFIG_MAPS}?resourceVersion=0")
        return status == 200 and [item["metadata"]["name"] for item in json.loads(text)["items"]]

    def start_application(self):
        self.execute(
            "openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=test",
            "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", "server.key", "-out", "server.crt",
        )
        (self.dir / "tokens.csv").write_text("test,admin,1,system:masters\n")
        flags = f"""
            --etcd-servers={",".join(self.cluster["endpoints"])} --etcd-prefix=/tenants/blue
            --bind-address=127.0.0.1 --advertise-address=127.0.0.1 --endpoint-reconciler-type=none
            --tls-cert-file=server.crt --tls-private-key-file=server.key --token-auth-file=tokens.csv
            --service-account-key-file=server.key --service-account-signing-key-file=server.key --service-account-issuer=test
        """
        self.spawn("apiserver", [find_server("kube-apiserver") / "kube-apiserver", *flags.split()])
        wait("an API server", lambda: self.call("GET", "readyz")[0] == 200)
        self.write("a")

    def move_on(self):
        self.write("b")

    def pause(self):
        self.assertEqual(self.list_cached(), ["a", "b"])

    def resume(self):
        wait("the cache has gone back", lambda: self.list_cached() == ["a"])
        self.write("b")

    def check_without_restart(self):
        wait("a write", lambda: self.call("POST", "api/v1/namespaces", {"metadata": {"generateName": "n"}})[0] == 201)
        wait("every object in the cache", lambda: self.list_cached() == ["a", "b"])

    def check_application(self):
        self.write("c")
        wait("every object in the cache", lambda: self.list_cached() == ["a", "b", "c"])
