"""The flags of an etcd member, and a client of its JSON gateway."""

import base64
from collections.abc import Iterable, Mapping
from typing import Any

from .web import HttpClient

# Merging this into `build_flags` leaves the flags that `etcdutl snapshot restore` accepts.
NOT_FOR_RESTORE = dict.fromkeys(["listen_peer_urls", "listen_client_urls", "advertise_client_urls"])


def format_initial_cluster(peer_urls: Mapping[str, str]) -> str:
    return ",".join(f"{name}={url}" for name, url in peer_urls.items())


def build_flags(name: str, data: object, client_url: str, peer_urls: Mapping[str, str]) -> dict[str, object]:
    """`peer_urls` has the URL of each initial member by its name, also that of this member."""
    return {
        "name": name,
        "data_dir": data,
        "listen_peer_urls": peer_urls[name],
        "initial_advertise_peer_urls": peer_urls[name],
        "listen_client_urls": client_url,
        "advertise_client_urls": client_url,
        "initial_cluster": format_initial_cluster(peer_urls),
    }


def format_flags(flags: Mapping[str, object], separator: str = "=") -> list[str]:
    """A name may have underscores for dashes; of two spellings, the later one counts. None leaves a flag out."""
    dashed = {name.replace("_", "-"): value for name, value in flags.items()}
    return [f"--{name}{separator}{value}" for name, value in dashed.items() if value is not None]


def encode(data: str | bytes) -> str:
    return base64.b64encode(data.encode() if isinstance(data, str) else data).decode()


def decode(text: str) -> str:
    return base64.b64decode(text).decode()


class Client(HttpClient):
    def post(self, path: str, **body: object) -> Any:
        return self.call("POST", f"/v3/{path}", body)

    def put(self, key: str | bytes, value: str | bytes = b"") -> Any:
        return self.post("kv/put", key=encode(key), value=encode(value))

    def put_many(self, keys: Iterable[str], value: str | bytes) -> int:
        """Writes the keys in one transaction, and returns its revision."""
        encoded = encode(value)
        puts = [{"request_put": {"key": encode(key), "value": encoded}} for key in keys]
        return int(self.post("kv/txn", success=puts)["header"]["revision"])

    def enable_auth(self, root_password: str) -> None:
        self.post("auth/user/add", name="root", password=root_password)
        self.post("auth/user/grant", user="root", role="root")
        self.post("auth/enable")

    def log_in(self, user: str, password: str) -> None:
        self.token = None
        self.token = self.post("auth/authenticate", name=user, password=password)["token"]

    def leads(self) -> bool:
        status = self.post("maintenance/status")
        return bool(status["leader"] == status["header"]["member_id"])
