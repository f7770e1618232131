"""A Vault server, and the clusters that the provocations begin with. LOG_JSON=1 makes every server log in JSON."""

import http.client
import json
import os
import ssl

from harness import ROOT, SERVER, Process, shell, wait


def format_hcl(settings):
    """A dictionary is a block. A setting of None is left out."""
    return "".join(
        f"{key} {{\n{format_hcl(value)}}}\n"
        if isinstance(value, dict)
        else f"{key} = {json.dumps(value)}\n"
        for key, value in settings.items()
        if value is not None
    )


class Server(Process):
    """The server nNUMBER at 10.77.0.NUMBER, with the usual ports."""

    def __init__(self, number=1, **settings):
        self.name = f"n{number}"
        super().__init__(self.name)
        self.address = f"10.77.0.{number}"
        self.data = ROOT / self.name / "data"
        self.data.mkdir(parents=True)
        self.config = ROOT / f"{self.name}.hcl"
        self.user = None
        self.key = None
        self.token = ""
        self.transit = None
        self.listener = {"address": f"{self.address}:8200", "tls_disable": True}
        self.storage = {
            "path": str(self.data),
            "node_id": self.name,
            "performance_multiplier": 1,
        }
        self.storage |= {
            "autopilot_reconcile_interval": "200ms",
            "autopilot_update_interval": "100ms",
        }
        self.settings = {
            "disable_mlock": True,
            "api_addr": f"http://{self.address}:8200",
            "cluster_addr": f"https://{self.address}:8201",
            "log_format": "json" if os.environ.get("LOG_JSON") else None,
        }
        self.configure(**settings)

    @property
    def url(self):
        return self.settings["api_addr"]

    def configure(self, listener=(), storage=(), **settings):
        self.listener.update(listener)
        self.storage.update(storage)
        self.settings |= settings
        blocks = {
            'listener "tcp"': self.listener,
            'storage "raft"': self.storage,
            'seal "transit"': self.transit,
        }
        self.config.write_text(format_hcl(self.settings | blocks))
        return self

    def use_tls(self):
        self.certificate = ROOT / f"{self.name}.crt"
        self.tls_key = ROOT / f"{self.name}.key"
        shell(
            f"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN={self.name} "
            f"-addext subjectAltName=IP:{self.address} -keyout {self.tls_key} -out {self.certificate}"
        )
        listener = {
            "tls_disable": False,
            "tls_cert_file": str(self.certificate),
            "tls_key_file": str(self.tls_key),
        }
        return self.configure(
            listener=listener, api_addr=f"https://{self.address}:8200"
        )

    def use_transit(self, transit):
        self.transit = transit
        return self.configure()

    def follow(self, leader, **retry_join):
        self.key = leader.key
        self.token = leader.token
        return self.configure(
            storage={"retry_join": {"leader_api_addr": leader.url} | retry_join}
        )

    def run_as(self, user):
        self.user = user
        shell(f"chown -R {user} {self.data}")
        return self

    def start(self, wrapper=()):
        program = next(
            path for path in (SERVER / "vault", SERVER / "bin/vault") if path.exists()
        )
        return self.spawn(
            [*wrapper, program, "server", f"-config={self.config}"],
            user=self.user,
            env={"HOME": str(ROOT)},
        )

    def fail_to_start(self, wrapper=()):
        return self.start(wrapper).wait_for_exit().log

    def request(self, path, body=None):
        """The JSON of the response, or None if the request fails."""
        assert self.child.poll() is None, self.log.read_text(errors="replace")[-3000:]
        if self.listener["tls_disable"]:
            connection = http.client.HTTPConnection(self.address, 8200, timeout=30)
        else:
            connection = http.client.HTTPSConnection(
                self.address,
                8200,
                timeout=30,
                context=ssl.create_default_context(cafile=self.certificate),
            )
        try:
            connection.request(
                "PUT" if body else "GET",
                f"/v1/{path}",
                body and json.dumps(body),
                {"X-Vault-Token": self.token},
            )
            response = connection.getresponse()
            return (
                json.loads(response.read() or "{}") if response.status < 300 else None
            )
        except OSError:
            return None
        finally:
            connection.close()

    def unseal(self):
        """Tries once. A server without a key is initialized first."""
        wait(f"{self.name} listens", lambda: self.request("sys/seal-status"))
        if not self.key:
            kind = "recovery" if self.transit else "secret"
            secrets = self.request(
                "sys/init", {f"{kind}_shares": 1, f"{kind}_threshold": 1}
            )
            self.key = secrets["recovery_keys" if self.transit else "keys"][0]
            self.token = secrets["root_token"]
        if not self.transit:
            self.request("sys/unseal", {"key": self.key})
        return self

    def wait_until_serving(self):
        wait(
            f"{self.name} accepts a write",
            lambda: self.unseal().request("cubbyhole/probe", {"value": "written"})
            is not None,
        )
        return self

    def move_data_aside(self):
        self.data.rename(self.data.with_name("data.old"))
        self.data.mkdir()
        return self


def stopped_single(**settings):
    """A server that has data."""
    return Server(**settings).start().wait_until_serving().stop()


def cluster(size, **settings):
    """The leader comes first. All servers are voters."""
    leader = Server(**settings).start().wait_until_serving()
    leader.request(
        "sys/storage/raft/autopilot/configuration", {"server_stabilization_time": "1s"}
    )
    followers = [
        Server(number, **settings).follow(leader).start().wait_until_serving()
        for number in range(2, size + 1)
    ]
    wait(
        "all vote",
        lambda: json.dumps(leader.request("sys/storage/raft/configuration")).count(
            '"voter": true'
        )
        == size,
    )
    return [leader, *followers]


def correct(server, **settings):
    """For a server that exits because of its config file: yields its log, and then writes the file with these settings."""
    yield server.fail_to_start()
    server.configure(**settings).start().wait_until_serving()
