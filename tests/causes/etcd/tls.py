"""Certificate files, and TLS between peers."""

import http.server
import threading

from clusters.namespaces import ROOT, SERVER, shell
from harness import NOBODY, provokes

from .server import Member, plan_cluster, start_wrongly, use_own_resolver

ADDRESSES = "IP:10.77.0.1,IP:10.77.0.11,IP:10.77.0.12"
NEW_KEY = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
EXPIRED = "-startdate 20200101000000Z -enddate 20210101000000Z"
PROBER = "(prober detected unhealthy status|health check for peer).*"
REJECTED = "rejected connection.*"
# Before 3.5, a rejected connection does not say whether it came from a client or a peer.
NAMES_THE_LISTENER = r"3\.[5-9]"


class Authority:
    def __init__(self, name="ca"):
        self.name = name
        self.file = ROOT / f"{name}.crt"
        shell(f"openssl req -x509 {NEW_KEY} -subj /CN={name} -keyout {name}.key -out {self.file} && touch {name}.index")
        settings = f"database={name}.index\nserial={name}.serial\nrand_serial=yes\nunique_subject=no\nnew_certs_dir=.\n"
        policy = f"crlnumber={name}.number\ndefault_md=sha256\ncopy_extensions=copy\npolicy=policy\n[policy]\ncommonName=supplied\n"
        (ROOT / f"{name}.conf").write_text(f"[ca]\ndefault_ca=own\n[own]\n{settings}{policy}")
        self.command = f"openssl ca -batch -config {name}.conf -cert {self.file} -keyfile {name}.key"

    def issue(self, name="peer", hosts=ADDRESSES, usage="serverAuth,clientAuth", dates="-days 1"):
        """Returns the flags of a member that uses the certificate, and trusts this authority."""
        extensions = f"-addext subjectAltName={hosts} -addext extendedKeyUsage={usage}"
        shell(f"openssl req {NEW_KEY} -subj /CN={name} {extensions} -keyout {name}.key -out {name}.csr")
        shell(f"{self.command} {dates} -notext -in {name}.csr -out {name}.crt")
        return {
            "peer_cert_file": ROOT / f"{name}.crt",
            "peer_key_file": ROOT / f"{name}.key",
            "peer_trusted_ca_file": self.file,
            "peer_client_cert_auth": "true",
        }

    def revoke(self, certificate):
        shell(f"{self.command} -revoke {certificate}")
        (ROOT / f"{self.name}.number").write_text("01\n")
        shell(f"{self.command} -gencrl -crldays 1 | openssl crl -outform DER -out {self.name}.crl")
        return ROOT / f"{self.name}.crl"


def plan_member():
    (member,) = plan_cluster(1, "https", **Authority().issue())
    return member


@provokes("certificate-file")
def peer_certificate_missing():
    yield from start_wrongly(plan_member(), peer_cert_file=ROOT / "peer.pem")


@provokes("certificate-file")
def peer_authority_missing():
    yield from start_wrongly(plan_member(), peer_trusted_ca_file=ROOT / "ca.pem")


@provokes("certificate-file")
def client_certificate_missing():
    member = plan_member()
    urls = f"{member.client_url},https://{member.address}:2479"
    member.flags |= {"listen_client_urls": urls, "cert_file": ROOT / "peer.crt", "key_file": ROOT / "peer.key"}
    yield from start_wrongly(member, listen_client_urls=f"https://{member.address}:2479", cert_file=ROOT / "server.crt")


@provokes("certificate-permission")
def key_only_for_root():
    member = plan_member()
    member.user = NOBODY
    shell(f"install -d -o {NOBODY} -m 700 {member.data}")
    yield member.start().wait_for_exit().log
    shell(f"chown {NOBODY} peer.key")
    member.start().write()


@provokes("certificate-key-mismatch")
def key_of_another_certificate():
    yield from start_wrongly(plan_member(), peer_key_file=ROOT / "ca.key")


@provokes("certificate-format")
def certificate_in_der():
    member = plan_member()
    shell("openssl x509 -in peer.crt -outform DER -out peer.der")
    yield from start_wrongly(member, peer_cert_file=ROOT / "peer.der")


@provokes("certificate-format")
def key_with_a_passphrase():
    member = plan_member()
    shell("openssl pkey -in peer.key -aes256 -passout pass:secret -out encrypted.key")
    yield from start_wrongly(member, peer_key_file=ROOT / "encrypted.key")


@provokes("certificate-unset")
def peer_url_without_a_key():
    yield from start_wrongly(plan_member(), peer_key_file=None)


@provokes("certificate-unset")
def client_url_without_a_certificate():
    yield from start_wrongly(Member(), listen_client_urls="https://10.77.0.11:2379")


@provokes("cipher-suite-unknown")
def cipher_suite_named_as_in_openssl():
    member = plan_member()
    member.flags["cipher_suites"] = "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"
    yield from start_wrongly(member, cipher_suites="ECDHE-ECDSA-AES128-GCM-SHA256")


def refuse_each_other(authority, line, first=None, second=None, times=1):
    """Starts two members with these flags, and yields the log of the first. The fix is to start both without them."""
    n1, n2 = plan_cluster(2, "https", **authority.issue())
    n2.start(**second or {})
    yield n1.start(**first or {}).wait_for_line(line, times).log
    n2.stop().start()
    n1.stop().start().write()


@provokes("certificate-expired")
def certificate_of_the_peer_expired():
    authority = Authority()
    yield from refuse_each_other(authority, PROBER + "expired", second=authority.issue("old", dates=EXPIRED))


@provokes("certificate-not-yet-valid")
def certificate_of_the_peer_from_the_future():
    authority = Authority()
    early = authority.issue("early", dates="-startdate 20990101000000Z -enddate 21000101000000Z")
    yield from refuse_each_other(authority, PROBER + "not yet valid", second=early)


@provokes("certificate-refused")
def own_certificate_expired():
    authority = Authority()
    yield from refuse_each_other(authority, PROBER + "remote error", first=authority.issue("old", dates=EXPIRED))


@provokes("certificate-untrusted")
def peer_with_another_authority():
    yield from refuse_each_other(Authority(), PROBER + "unknown authority", second=Authority("other").issue("stranger"))


@provokes("certificate-name")
def certificate_without_the_address_of_the_peer_url():
    authority = Authority()
    narrow = authority.issue("narrow", hosts="IP:10.77.0.1")
    yield from refuse_each_other(authority, PROBER + "is valid for", narrow, narrow)


@provokes("certificate-name")
def certificate_without_any_address():
    use_own_resolver()
    authority = Authority()
    named = authority.issue("named", hosts="DNS:node")
    yield from refuse_each_other(authority, PROBER + "IP SANs", named, named)


@provokes("certificate-source-address")
def certificate_without_the_source_address():
    authority = Authority()
    narrow = authority.issue("narrow", hosts="IP:10.77.0.11,IP:10.77.0.12")
    yield from refuse_each_other(authority, REJECTED + "is valid for", narrow, narrow, times=25)


@provokes("certificate-source-address")
def certificate_whose_names_lead_elsewhere():
    use_own_resolver()
    authority = Authority()
    narrow = authority.issue("narrow", hosts="DNS:localhost,IP:10.77.0.11,IP:10.77.0.12")
    yield from refuse_each_other(authority, REJECTED + "DNSNames", narrow, narrow, times=25)


@provokes("certificate-usage", versions=NAMES_THE_LISTENER)
def certificate_only_for_servers():
    authority = Authority()
    narrow = authority.issue("narrow", usage="serverAuth")
    yield from refuse_each_other(authority, REJECTED + "key usage", narrow, narrow)


@provokes("certificate-usage")
def certificate_only_for_clients():
    authority = Authority()
    narrow = authority.issue("narrow", usage="clientAuth")
    yield from refuse_each_other(authority, PROBER + "key usage", narrow, narrow)


@provokes("certificate-not-allowed")
def other_common_name():
    yield from refuse_each_other(Authority(), PROBER + "authentication failed", {"peer_cert_allowed_cn": "etcd"})


@provokes("certificate-revoked", versions=NAMES_THE_LISTENER)
def certificate_in_the_revocation_list():
    authority = Authority()
    revoked = authority.issue("revoked")
    checks = {"peer_crl_file": authority.revoke(revoked["peer_cert_file"])}
    yield from refuse_each_other(authority, r"serial \w+ revoked", checks, revoked)


@provokes("tls-protocol-mismatch", versions=r"3\.[5-9]")
def no_common_tls_version():
    yield from refuse_each_other(Authority(), PROBER + "protocol version", {"tls_min_version": "TLS1.3"}, {"tls_max_version": "TLS1.2"})


@provokes("peer-without-tls")
def peer_listens_on_http():
    first, second = ({"listen_peer_urls": f"http://10.77.0.1{number}:2380"} for number in (1, 2))
    yield from refuse_each_other(Authority(), PROBER + "(TLS handshake|HTTP response)", first, second)


@provokes("peer-url-without-tls")
def tls_enabled_before_the_member_list_says_so():
    n1, n2 = plan_cluster(2, **Authority().issue())
    for member in n1, n2:
        member.start(listen_peer_urls=f"https://{member.address}:2380")
    yield n1.wait_for_line(PROBER).wait_for_line(REJECTED).log
    n2.stop().start()
    n1.stop().start().write()


@provokes("server-certificate-expired", versions=NAMES_THE_LISTENER)
def client_port_with_an_expired_certificate():
    authority = Authority()
    authority.issue("server", dates=EXPIRED)
    member = Member()
    url = f"https://{member.address}:2479"
    files = {"cert_file": ROOT / "server.crt", "key_file": ROOT / "server.key"}
    member.flags |= files | {"listen_client_urls": f"{member.client_url},{url}"}
    member.start().write()
    shell(f"! openssl s_client -tls1_2 -verify_return_error -CAfile ca.crt -connect {member.address}:2479 </dev/null")
    yield member.wait_for_line(REJECTED + "expired certificate").log
    authority.issue("server")
    shell(f"{SERVER}/etcdctl --cacert ca.crt --endpoints {url} get key")
    member.stop().start().write()


def refuse_all_tunnels():
    """Returns the URL of a proxy that answers 403."""

    class Refusal(http.server.BaseHTTPRequestHandler):
        def do_CONNECT(self):
            self.send_error(403)

        def log_message(self, *_):
            pass

    proxy = http.server.ThreadingHTTPServer(("10.77.0.1", 3128), Refusal)
    threading.Thread(target=proxy.serve_forever, daemon=True).start()
    return "http://10.77.0.1:3128"


@provokes("peer-proxy")
def peers_through_a_proxy():
    members = plan_cluster(2, "https", **Authority().issue())
    proxy = refuse_all_tunnels()
    for member in members:
        member.env["HTTPS_PROXY"] = proxy
        member.start()
    yield members[0].wait_for_line(PROBER + "Forbidden").log
    for member in members:
        member.env["NO_PROXY"] = "10.77.0.0/24"
        member.stop().start()
    members[0].write()


@provokes("peer-proxy")
def joins_through_a_proxy():
    first, second = plan_cluster(2, "https", **Authority().issue())
    first.start(initial_cluster=f"n1={first.peer_url}").write().add_member(second, "--learner")
    second.env["HTTPS_PROXY"] = refuse_all_tunnels()
    yield second.start().wait_for_exit().log
    second.env = {}
    second.start().wait_for_line("established.* TCP streaming connection")
