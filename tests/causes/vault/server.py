"""A Vault server, and the clusters that the provocations begin with. LOG_JSON=1 makes every server log in JSON."""

import os
import ssl

from clusters import vault
from clusters.namespaces import ROOT, SERVER, shell
from clusters.process import Process
from clusters.waiting import wait


class Server(Process):
    """The server nNUMBER at 10.77.0.NUMBER, with the usual ports."""

    def __init__(self, number=1, **settings):
        self.name = f"n{number}"
        super().__init__(ROOT / f"{self.name}.log", ROOT)
        self.address = f"10.77.0.{number}"
        self.data = ROOT / self.name / "data"
        self.data.mkdir(parents=True)
        self.config = ROOT / f"{self.name}.hcl"
        self.user = None
        self.key = None
        self.token = ""
        self.transit = None
        self.static_seal = None
        fast = {"performance_multiplier": 1, "autopilot_reconcile_interval": "200ms", "autopilot_update_interval": "100ms"}
        self.settings = vault.build_settings(self.name, self.data, self.address, fast)
        self.settings["log_format"] = "json" if os.environ.get("LOG_JSON") else None
        self.listener = self.settings.pop("listener")[0]["tcp"]
        self.storage = self.settings.pop("storage")["raft"]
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
            'seal "static"': self.static_seal,
        }
        self.config.write_text(vault.format_hcl(self.settings | blocks))
        return self

    def use_tls(self):
        self.certificate = ROOT / f"{self.name}.crt"
        self.tls_key = ROOT / f"{self.name}.key"
        shell(
            f"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN={self.name} "
            f"-addext subjectAltName=IP:{self.address} -keyout {self.tls_key} -out {self.certificate}"
        )
        listener = vault.build_tls_listener(self.certificate, self.tls_key)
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
        programs = SERVER if (SERVER / "vault").exists() else SERVER / "bin"
        return self.spawn([*wrapper, *vault.build_command(programs, self.config)], user=self.user, env={"HOME": str(ROOT)})

    def fail_to_start(self, wrapper=()):
        return self.start(wrapper).wait_for_exit().log

    def make_client(self):
        self.assert_running()
        tls = None if self.listener["tls_disable"] else ssl.create_default_context(cafile=self.certificate)
        return vault.Client(self.address, 8200, tls=tls, token=self.token)

    def request(self, path, body=None):
        """The JSON of the response, or None if the request fails."""
        return self.make_client().ask(path, body)

    def unseal(self):
        """Tries once. A server without a key is initialized first."""
        wait(f"{self.name} listens", lambda: self.request("sys/seal-status"))
        is_automatic = bool(self.transit or self.static_seal)
        if not self.key:
            (self.key,), self.token = self.make_client().initialize(has_auto_unseal=is_automatic)
        if not is_automatic:
            self.make_client().unseal([self.key])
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
    leader.make_client().shorten_stabilization()
    followers = [
        Server(number, **settings).follow(leader).start().wait_until_serving()
        for number in range(2, size + 1)
    ]
    wait("all vote", lambda: leader.make_client().count_voters() == size)
    return [leader, *followers]


def correct(server, **settings):
    """For a server that exits because of its config file: yields its log, and then writes the file with these settings."""
    yield server.fail_to_start()
    server.configure(**settings).start().wait_until_serving()
