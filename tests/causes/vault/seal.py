"""Auto-unseal with the transit engine of a second Vault."""

from harness import provokes

from .server import Server, stopped_single


def start_provider():
    """Returns the second Vault, and the seal block that uses it."""
    provider = Server(9).start().wait_until_serving()
    assert provider.request("sys/mounts/transit", {"type": "transit"}) is not None
    return provider, {
        "address": provider.url,
        "token": provider.token,
        "mount_path": "transit/",
        "key_name": "unseal",
    }


def stopped_with_transit(transit, **settings):
    return Server(**settings).use_transit(transit).start().wait_until_serving().stop()


@provokes("seal-unreachable")
def transit_stopped():
    provider, transit = start_provider()
    server = stopped_with_transit(transit)
    provider.stop()
    yield server.fail_to_start()
    provider.start().wait_until_serving()
    server.start().wait_until_serving()


@provokes("seal-provider-sealed")
def transit_sealed():
    provider, transit = start_provider()
    server = stopped_with_transit(transit, log_format="json")
    provider.stop().start().wait_for_line("proxy environment")
    yield server.fail_to_start()
    provider.wait_until_serving()
    server.start().wait_until_serving()


@provokes("seal-token-denied")
def transit_token_invalid():
    _, transit = start_provider()
    server = stopped_with_transit(transit)
    yield server.use_transit(transit | {"token": "expired"}).fail_to_start()
    server.use_transit(transit).start().wait_until_serving()


@provokes("seal-missing")
def seal_block_removed():
    _, transit = start_provider()
    server = stopped_with_transit(transit)
    yield server.use_transit(None).fail_to_start()
    server.use_transit(transit).start().wait_until_serving()


@provokes("seal-key-mismatch")
def transit_key_changed():
    _, transit = start_provider()
    server = stopped_with_transit(transit)
    yield (
        server.use_transit(transit | {"key_name": "other"})
        .start()
        .wait_for_line("message authentication failed")
        .log
    )
    server.stop().use_transit(transit).start().wait_until_serving()


@provokes("static-key-mismatch", versions=r"2\.[4-9]\.")
def static_key_changed():
    """Only OpenBao has this seal, from 2.4 on."""
    server = Server()
    server.static_seal = {"current_key_id": "first", "current_key": "a" * 64}
    server.configure().start().wait_until_serving().stop()
    server.static_seal["current_key"] = "b" * 64
    yield server.configure().start().wait_for_line("message authentication failed").log
    server.static_seal["current_key"] = "a" * 64
    server.stop().configure().start().wait_until_serving()


@provokes("seal-migration-pending")
def seal_block_added():
    _, transit = start_provider()
    server = stopped_single()
    yield server.use_transit(transit).start().wait_for_line("seal migration mode").log
    server.request("sys/unseal", {"key": server.key, "migrate": True})
    server.wait_until_serving()
