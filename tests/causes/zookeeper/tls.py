"""TLS between members, and on the client port."""

from clusters.namespaces import ROOT, shell
from clusters.zookeeper import NETTY
from harness import provokes
from relay import copy_without_resets, start_relay

from .server import NO_LEADER, Server, serve_all, server_line

NEW_KEY = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
KEY_STORE = "ssl.quorum.keyStore.location"
TRUST_STORE = "ssl.quorum.trustStore.location"


def issue(server, ca="ca", days=2, address=None, usage="serverAuth,clientAuth"):
    """Writes the key store of the server, and returns its path."""
    if not (ROOT / f"{ca}.pem").exists():
        shell(f"openssl req -x509 {NEW_KEY} -subj /CN={ca} -days 2 -keyout {ca}.key -out {ca}.pem")
    (ROOT / "extensions").write_text(f"subjectAltName=IP:{address or server.address}\nextendedKeyUsage={usage}\n")
    shell(f"openssl req {NEW_KEY} -subj /CN={server.home.name} -keyout key -out request")
    shell(f"openssl x509 -req -in request -CA {ca}.pem -CAkey {ca}.key -days {days} -extfile extensions -out certificate")
    shell(f"cat key certificate > {server.home}/store.pem")
    return server.home / "store.pem"


def use_tls(server):
    stores = {KEY_STORE: issue(server), TRUST_STORE: ROOT / "ca.pem"}
    # In FIPS mode members do not verify names. Here all connections come from one address, so only the listener's is verified.
    names = {"fips-mode": "false", "ssl.quorum.hostnameVerification": "false"}
    return server.set({"sslQuorum": "true"} | stores | names)


def tls_pair():
    """Connections are kept from the higher number to the lower one."""
    return use_tls(Server(2, voters=2)), use_tls(Server(1, voters=2))


def start_after(peer, server):
    peer.start().wait_for_line("election bind port")
    return server.start()


@provokes("tls-needs-netty")
def secure_port_without_netty():
    server = Server().set({"secureClientPort": 2281})
    server.set({"ssl.keyStore.location": issue(server), "ssl.trustStore.location": ROOT / "ca.pem"})
    yield server.fail_to_start()
    server.set({"serverCnxnFactory": NETTY}).serve()


def refuse_store(settings, line):
    server, peer = tls_pair()
    valid = dict(server.settings)
    yield server.set(settings).start().wait_for_lines(line, NO_LEADER)
    server.settings = valid
    serve_all(server.stop(), peer)


@provokes("certificate-file")
def no_trust_store_file():
    yield from refuse_store({TRUST_STORE: ROOT / "missing.pem"}, "TrustManagerException")


@provokes("certificate-file")
def key_store_without_key():
    yield from refuse_store({KEY_STORE: ROOT / "ca.pem"}, "KeyManagerException")


@provokes("certificate-unset")
def no_key_store_setting():
    yield from refuse_store({KEY_STORE: None}, "not specified")


@provokes("keystore-password")
def wrong_store_password():
    server, peer = tls_pair()
    shell(f"openssl pkcs12 -export -in {server.settings[KEY_STORE]} -passout pass:right -out store.p12")
    server.set({KEY_STORE: ROOT / "store.p12", "ssl.quorum.keyStore.password": "wrong"})
    yield server.start().wait_for_lines("KeyManagerException", NO_LEADER)
    serve_all(server.stop().set({"ssl.quorum.keyStore.password": "right"}), peer)


@provokes("certificate-untrusted")
def peer_of_another_ca():
    server, peer = tls_pair()
    issue(peer, ca="other")
    yield start_after(peer, server).wait_for_lines("PKIX path")
    shell("cat ca.pem other.pem > both.pem")
    server.set({TRUST_STORE: ROOT / "both.pem"}).restart()


@provokes("certificate-expired")
def peer_certificate_expired():
    server, peer = tls_pair()
    issue(peer, days=-1)
    yield start_after(peer, server).wait_for_lines("validity check failed")
    issue(peer)
    peer.restart()
    server.wait_until_serving()


@provokes("certificate-name")
def peer_certificate_for_another_address():
    server, peer = tls_pair()
    issue(peer, address="10.77.0.9")
    server.set({"ssl.quorum.hostnameVerification": "true"})
    yield start_after(peer, server).wait_for_lines("SSLHandshakeException", NO_LEADER)
    issue(peer)
    peer.restart()
    server.wait_until_serving()


def refuse_own_certificate(**flaw):
    server, peer = tls_pair()
    issue(server, **flaw)
    # On loopback, the peer's reset mostly arrives while the server still writes its handshake. It then logs only "Broken pipe".
    start_relay((peer.address, 3889), (peer.address, 3888), copy_without_resets)
    server.set({"server.1": f"{peer.address}:2888:3889"})
    server.jvm.append("-Dzookeeper.fastleader.maxNotificationInterval=2000")
    yield start_after(peer, server).wait_for_lines("Received fatal alert", NO_LEADER)
    issue(server)
    server.set({"server.1": server_line(1)}).restart()


@provokes("certificate-refused")
def own_certificate_expired():
    yield from refuse_own_certificate(days=-1)


@provokes("certificate-refused")
def own_certificate_only_for_servers():
    yield from refuse_own_certificate(usage="serverAuth")


@provokes("tls-protocol-mismatch")
def different_tls_versions():
    server, peer = tls_pair()
    newer = {"ssl.quorum.protocol": "TLSv1.3", "ssl.quorum.enabledProtocols": "TLSv1.3"}
    newer["ssl.quorum.ciphersuites"] = "TLS_AES_128_GCM_SHA256"
    server.set({"ssl.quorum.protocol": "TLSv1.2", "ssl.quorum.enabledProtocols": "TLSv1.2"})
    yield start_after(peer.set(newer), server).wait_for_lines("Received fatal alert")
    server.set(newer).restart()


@provokes("peer-without-tls")
def only_this_member_uses_tls():
    server, peer = tls_pair()
    yield start_after(peer.set({"sslQuorum": "false"}), server).wait_for_lines("Remote host terminated")
    server.set({"sslQuorum": "false"}).restart()


@provokes("peer-uses-tls")
def only_the_peer_uses_tls():
    peer, server = tls_pair()
    start_after(server.set({"sslQuorum": "false"}), peer)
    yield server.wait_for_lines(r"Connection broken for id \d{19}", NO_LEADER)
    server.set({"sslQuorum": "true"}).restart()
