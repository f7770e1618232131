"""Certificate files, and TLS between servers."""

import re

from clusters.namespaces import ROOT, shell
from clusters.waiting import wait
from harness import NOBODY, provokes

from .server import SERVES, Server, correct, joiner, single

NEW_KEY = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
LEADER_CHANGES = r"starting election.*last-leader(?:-addr)?\W{1,3}\d|cluster leadership lost|New leader elected"


def issue(file, ca="ca", name="server.dc1.consul", usage="serverAuth,clientAuth", days=1, **changes):
    """Creates a certificate, and returns the setting `tls` that uses it."""
    if not (ROOT / f"{ca}.pem").exists():
        shell(f"openssl req -x509 {NEW_KEY} -subj /CN={ca} -keyout {ca}.key -out {ca}.pem")
    (ROOT / f"{file}.ext").write_text(f"subjectAltName=DNS:{name}\nextendedKeyUsage={usage}\n")
    shell(f"openssl req {NEW_KEY} -subj /CN={file} -keyout {file}.key -out {file}.csr")
    shell(f"openssl x509 -req -in {file}.csr -CA {ca}.pem -CAkey {ca}.key -days {days} -extfile {file}.ext -out {file}.pem")
    files = {"ca_file": f"/srv/{ca}.pem", "cert_file": f"/srv/{file}.pem", "key_file": f"/srv/{file}.key"}
    defaults = files | {"verify_incoming": True, "verify_outgoing": True} | changes
    return {"defaults": defaults, "internal_rpc": {"verify_server_hostname": True}}


def pair(tls, **settings):
    """Two new servers, of which the second has this setting `tls`."""
    return Server(1, bootstrap_expect=2, tls=issue("n1"), **settings).start(), joiner(bootstrap_expect=2, tls=tls, **settings).start()


def show_and_cure(server, line, cure):
    """Yields a copy of the log from a moment when it ends with the fault. The server may say later that it serves or has a leader."""
    copy = ROOT / "seen.log"

    def is_last():
        copy.write_bytes(server.log.read_bytes())
        since_serving = re.split(f"{SERVES}|{LEADER_CHANGES}", copy.read_text(errors="replace"))[-1]
        # A port that ends with 77 is taken for that of a probe.
        return len(re.findall(line, re.sub(r".*from=\S+:\d+77\b.*", "", since_serving))) >= 2

    wait(line, is_last)
    yield copy
    cure()
    copy.write_bytes(server.log.read_bytes())


def reissue_for_peer(tls, line, **settings):
    server, peer = pair(tls, **settings)

    def cure():
        peer.restart(tls=issue("n2")).wait_until_serving()
        server.wait_until_serving()

    yield from show_and_cure(server, line, cure)


def reissue_for_server(tls, line):
    _, server = pair(tls)
    yield from show_and_cure(server, line, lambda: server.restart(tls=issue("n2")).wait_until_serving())


@provokes("certificate-file")
def ca_file_missing():
    yield from correct(single(tls=issue("n1", ca_file="/srv/missing.pem")), tls=issue("good"))


@provokes("certificate-file")
def ca_file_in_der():
    tls = issue("n1", ca_file="/srv/ca.der")
    shell("openssl x509 -in ca.pem -outform der -out ca.der")
    yield from correct(single(tls=tls), tls=issue("good"))


@provokes("certificate-file")
def key_of_root():
    server = single(tls=issue("n1")).run_as(NOBODY)
    yield server.fail_to_start()
    shell(f"chown {NOBODY} n1.key")
    server.start().wait_until_serving()


@provokes("certificate-key-mismatch")
def key_of_other_certificate():
    yield from correct(single(tls=issue("n1", key_file="/srv/ca.key")), tls=issue("good"))


@provokes("certificate-unset")
def verification_without_files():
    yield from correct(single(tls={"defaults": {"verify_incoming": True}}), tls=issue("n1"))


@provokes("grpc-tls-port", versions=r"(?!1\.13\.)")
def grpc_port_from_before_upgrade():
    yield from correct(single(tls=issue("n1"), ports={"grpc": 8502}), ports={"grpc_tls": 8502})


@provokes("certificate-expired")
def peer_certificate_expired():
    yield from reissue_for_peer(issue("expired", days=-1), "has expired")


@provokes("certificate-untrusted")
def peer_of_other_ca():
    yield from reissue_for_peer(issue("foreign", ca="other-ca"), "unknown authority", log_json=True)


@provokes("certificate-name")
def peer_with_client_certificate():
    yield from reissue_for_peer(issue("client", name="client.dc1.consul"), "is valid for")


@provokes("certificate-usage")
def peer_certificate_only_for_servers():
    yield from reissue_for_peer(issue("web", usage="serverAuth"), "incompatible key usage")


@provokes("certificate-expired")
def own_certificate_expired():
    yield from reissue_for_server(issue("expired", days=-1), "has expired")


@provokes("certificate-refused")
def new_ca_known_only_to_this_server():
    issue("old")
    tls = issue("new", ca="new-ca", ca_file="/srv/both.pem")
    shell("cat ca.pem new-ca.pem > both.pem")
    yield from reissue_for_server(tls, "remote error: tls")


@provokes("peer-without-tls")
def peer_without_tls():
    yield from reissue_for_peer(None, "Non-TLS connection")


@provokes("peer-uses-tls")
def server_without_tls():
    yield from reissue_for_server(None, "no certificates configured")
