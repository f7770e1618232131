"""What clients, audit devices and the services behind its mounts do to Vault."""

import http.server
import json
import os
import threading
import time

from network import sh, until

from incidents.scene import incident, start_loop


def configure(scene, path, body):
    return scene.cluster.call(scene.find_leader(), f"v1/{path}", body, "PUT")


def mount_broker(scene, lease="1h"):
    """The secrets engine for RabbitMQ, with a mock of the broker. Returns the handler, whose attributes set its answers."""

    class Broker(http.server.BaseHTTPRequestHandler):
        delay, deletion = 0, 204

        def answer(self, status):
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            time.sleep(Broker.delay)
            self.send_response(status)
            self.send_header("Content-Length", "0")
            self.end_headers()

        def do_PUT(self):
            self.answer(201)

        def do_DELETE(self):
            self.answer(Broker.deletion)

        def log_message(self, *_):
            pass

    threading.Thread(target=http.server.ThreadingHTTPServer(("10.92.0.60", 15672), Broker).serve_forever, daemon=True).start()
    configure(scene, "sys/mounts/broker", {"type": "rabbitmq"})
    login = {"username": "vault", "password": "vault", "verify_connection": False}
    configure(scene, "broker/config/connection", {"connection_uri": "http://10.92.0.60:15672", **login})
    configure(scene, "broker/config/lease", {"ttl": lease})
    configure(scene, "broker/roles/app", {"tags": "management"})
    return Broker


@incident("vault", "sealed", is_traceless=True)
def sealed_after_a_restart(scene):
    address = scene.cluster.find_followers()[0]
    scene.cluster.processes[address].terminate()
    scene.cluster.processes[address].wait()
    scene.cluster.start(address)
    scene.fault.callback(scene.cluster.wait)
    return [scene.name(address)]


@incident("vault", "audit-device")
def audit_disk_is_full(scene):
    sh("mkdir /mnt/audit; mount -t tmpfs -o size=256k none /mnt/audit")
    configure(scene, "sys/audit/file", {"type": "file", "options": {"file_path": "/mnt/audit/audit.log"}})
    scene.fault.callback(sh, "mount -o remount,size=200m /mnt/audit")
    time.sleep(5)
    return []


@incident("vault", "audit-device", is_traceless=True)
def audit_device_is_slow(scene):
    os.mkfifo("/mnt/audit.pipe")
    reader, pause = os.open("/mnt/audit.pipe", os.O_RDWR), [0.0]
    start_loop(lambda _: (os.read(reader, 4096), time.sleep(pause[0])), 0)
    configure(scene, "sys/audit/pipe", {"type": "file", "options": {"file_path": "/mnt/audit.pipe"}})
    pause[0] = 0.15
    scene.fault.callback(pause.__setitem__, 0, 0.0)
    return []


@incident("vault", "slow-mount", is_traceless=True)
def slow_service_behind_a_mount(scene):
    mount_broker(scene).delay = 1.5
    scene.load(lambda client, _: client.send("GET", "/broker/creds/app"), 0.1, clients=4)
    return ["broker/"]


@incident("vault", "revocations-fail")
def leases_cannot_be_revoked(scene):
    broker = mount_broker(scene, "2s")
    broker.deletion = 500
    scene.fault.callback(setattr, broker, "deletion", 204)
    scene.load(lambda client, _: client.send("GET", "/broker/creds/app"), 0.5)
    return ["broker/"]


@incident("vault", "refused-credentials", is_traceless=True)
def expired_token(scene):
    def read(client, _):
        client.token = "hvs.NoLongerKnownToIt"
        client.get("/shop/carts/1")

    scene.load(read, 0.1)
    return []


@incident("vault", "rate-limit", is_traceless=True)
def rate_limit(scene):
    configure(scene, "sys/mounts/jobs", {"type": "kv"})
    configure(scene, "sys/quotas/rate-limit/jobs", {"path": "jobs/", "rate": 5})
    scene.load(lambda client, _: client.send("GET", "/jobs/state"), 0.03)
    return ["jobs"]


@incident("vault", "lease-pile", is_traceless=True)
def login_for_each_request(scene):
    configure(scene, "sys/auth/approle", {"type": "approle"})
    configure(scene, "auth/approle/role/app", {"role_id": "app", "bind_secret_id": False, "token_bound_cidrs": "10.92.0.0/24"})
    scene.load(lambda client, _: client.send("PUT", "/auth/approle/login", {"role_id": "app"}), 0.02, clients=2)
    time.sleep(30)
    return ["approle"]


@incident("vault", "free-space-in-file", options=("--symptom=growth",))
def file_stays_large(scene):
    client = scene.connect()
    for number in range(250):
        client.put(f"/imports/{number}", b"x" * 500_000)
    for number in range(250):
        client.send("DELETE", f"/app/imports/{number}")
    return []


@incident("vault", "data-piles-up", options=("--symptom=growth",))
def certificates_pile_up(scene):
    configure(scene, "sys/mounts/pki", {"type": "pki", "config": {"max_lease_ttl": "8760h"}})
    configure(scene, "pki/root/generate/internal", {"common_name": "ca", "key_type": "ec", "ttl": "8760h"})
    configure(scene, "pki/roles/web", {"allow_any_name": True, "key_type": "ec", "ttl": "1h"})
    client = scene.connect()
    for _ in range(2000):
        until("a certificate", lambda: "data" in json.loads(client.send("PUT", "/pki/issue/web", {"common_name": "web"})))
    return ["certs"]
