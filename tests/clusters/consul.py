"""The config file and the command of a Consul agent, and a client of its API."""

import json
from collections.abc import Mapping
from pathlib import Path

from .web import HttpClient


def build_settings(name: str, data: Path, address: str) -> dict[str, object]:
    return {"server": True, "node_name": name, "data_dir": str(data), "bind_addr": address, "client_addr": address, "disable_update_check": True}


def build_acl_settings(token: str) -> dict[str, object]:
    """Denies every request without a token. `token` is the management token, and the agent uses it too."""
    return {"acl": {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": token, "agent": token}}}


def write_config(file: Path, settings: Mapping[str, object], indent: int | None = None) -> None:
    """None leaves a setting out."""
    file.write_text(json.dumps({key: value for key, value in settings.items() if value is not None}, indent=indent))


def build_command(programs: Path, config: Path) -> list[str]:
    return [str(programs / "consul"), "agent", f"-config-file={config}"]


class Client(HttpClient):
    token_header = "X-Consul-Token"

    def put(self, key: str, value: object = None) -> bytes:
        return self.read("PUT", f"/v1/kv/{key}", value)

    def count_healthy_voters(self) -> int:
        servers = self.call("GET", "/v1/operator/autopilot/health")["Servers"] or []
        return sum(server["Voter"] and server["Healthy"] for server in servers)

    def leads(self) -> bool:
        return bool(self.call("GET", "/v1/status/leader") == f"{self.host}:8300")
