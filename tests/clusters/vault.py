"""The config file and the command of a Vault server with Raft storage, and the steps that form a cluster."""

import dataclasses
import json
import os
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from .waiting import TIMEOUT_SECONDS, wait
from .web import HttpClient

# Statuses of sys/health.
ACTIVE, SEALED = 200, 503
# By default, autopilot promotes servers to voters only every ten seconds.
FAST_AUTOPILOT = {"autopilot_reconcile_interval": "500ms", "autopilot_update_interval": "200ms"}


def build_settings(name: str, data: object, host: str, storage: Mapping[str, object], port: int = 8200, peer_port: int = 8201) -> dict[str, Any]:
    """None leaves a setting of `storage` out."""
    raft = {"path": str(data), "node_id": name, **storage}
    return {
        "disable_mlock": True,
        "api_addr": f"http://{host}:{port}",
        "cluster_addr": f"https://{host}:{peer_port}",
        "listener": [{"tcp": {"address": f"{host}:{port}", "tls_disable": True}}],
        "storage": {"raft": {key: value for key, value in raft.items() if value is not None}},
    }


def build_tls_listener(certificate: Path, key: Path) -> dict[str, object]:
    return {"tls_disable": False, "tls_cert_file": str(certificate), "tls_key_file": str(key)}


def format_hcl(settings: Mapping[str, object]) -> str:
    """A dictionary is a block. None leaves a setting out."""
    return "".join(
        f"{key} {{\n{format_hcl(value)}}}\n" if isinstance(value, dict) else f"{key} = {json.dumps(value)}\n"
        for key, value in settings.items()
        if value is not None
    )


def find_program(programs: Path) -> Path:
    """`QUORATE_VAULT` can name a program with another name, such as OpenBao's `bao`."""
    named = programs / Path(os.environ.get("QUORATE_VAULT", "vault")).name
    return named if named.exists() else programs / "vault"


def build_command(programs: Path, config: Path) -> list[str]:
    return [str(find_program(programs)), "server", f"-config={config}"]


class Client(HttpClient):
    token_header = "X-Vault-Token"

    def ask(self, path: str, body: object = None) -> Any:
        """Reads, or writes `body`. Returns None if the request fails, and a true value if it succeeds."""
        try:
            return self.call("GET" if body is None else "PUT", f"/v1/{path}", body) or {"done": True}
        except OSError:
            return None

    def read_health(self) -> int:
        return self.send("GET", "/v1/sys/health").status

    def initialize(self, shares: int = 1, threshold: int = 1, has_auto_unseal: bool = False) -> tuple[list[str], str]:
        """Returns as many unseal or recovery keys as are needed, and the root token."""
        wait(f"{self.host} listens", lambda: self.ask("sys/seal-status"))
        kind = "recovery" if has_auto_unseal else "secret"
        patient = dataclasses.replace(self, timeout=TIMEOUT_SECONDS)
        secrets = patient.call("PUT", "/v1/sys/init", {f"{kind}_shares": shares, f"{kind}_threshold": threshold})
        return secrets["recovery_keys" if has_auto_unseal else "keys"][:threshold], secrets["root_token"]

    def unseal(self, keys: Iterable[str]) -> bool:
        """Enters each key once, and returns whether the server is unsealed then."""
        statuses = [self.ask("sys/unseal", {"key": key}) for key in keys]
        return any(status and not status["sealed"] for status in statuses)

    def shorten_stabilization(self) -> Any:
        """By default, a new server must be healthy for ten seconds before it becomes a voter."""
        return self.ask("sys/storage/raft/autopilot/configuration", {"server_stabilization_time": "1s"})

    def count_voters(self) -> int:
        """Returns 0 if the request fails."""
        answer = self.ask("sys/storage/raft/configuration")
        return sum(server["voter"] for server in answer["data"]["config"]["servers"]) if answer else 0

    def leads(self) -> bool:
        return bool(self.call("GET", "/v1/sys/leader")["is_self"])
