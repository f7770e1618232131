"""The certificates of all layouts, and those with a flaw. All but the CAs have the key in key.pem."""

from clusters.namespaces import ROOT, shell
from world import SERVER_NAME

CURVE = "ec_paramgen_curve:P-256"
# Python refuses a CA without it.
SIGNS = "-addext keyUsage=critical,keyCertSign,cRLSign"
PEERS = "subjectAltName=DNS:server.dc1.consul,IP:10.77.0.11,IP:10.77.0.12,IP:10.77.0.13"
SETTINGS = """[ca]
default_ca=own
[own]
database=ca.index
serial=ca.serial
crlnumber=ca.number
rand_serial=yes
unique_subject=no
new_certs_dir=.
default_md=sha256
copy_extensions=copy
policy=policy
[policy]
commonName=supplied
"""


def run_authority(words, ca="ca"):
    shell(f"openssl ca -batch -config ca.conf -cert {ca}.pem -keyfile {ca}.key {words}")


def issue(name, *extensions, ca="ca", dates="-days 400"):
    """Writes NAME.pem, and NAME-store.pem, which also has the key."""
    added = " ".join(f"-addext {extension}" for extension in ("basicConstraints=CA:FALSE", *extensions))
    shell(f"openssl req -new -key key.pem -subj /CN={name} {added} -out request")
    run_authority(f"{dates} -notext -in request -out {name}.pem", ca)
    shell(f"cat key.pem {name}.pem >{name}-store.pem")


def make_certificates():
    (ROOT / "ca.conf").write_text(SETTINGS)
    shell(f"touch ca.index && echo 01 >ca.number && openssl genpkey -algorithm ec -pkeyopt {CURVE} -out key.pem")
    for ca in ("ca", "other-ca"):
        shell(f"openssl req -x509 -newkey ec -pkeyopt {CURVE} -nodes -keyout {ca}.key -out {ca}.pem -subj /CN={ca} -days 400 {SIGNS}")
    issue("cert", f"subjectAltName=DNS:{SERVER_NAME}")
    issue("peer", PEERS)
    issue("foreign", PEERS, ca="other-ca")
    issue("expired", PEERS, dates="-startdate 20200101000000Z -enddate 20210101000000Z")
    issue("early", PEERS, dates="-startdate 20990101000000Z -enddate 21000101000000Z")
    issue("misnamed", "subjectAltName=DNS:client.dc1.consul,IP:10.77.0.99")
    issue("client-only", PEERS, "extendedKeyUsage=clientAuth")
    # Only a member that is given this list refuses its peers.
    run_authority("-revoke peer.pem")
    run_authority("-gencrl -crldays 400 -out crl.pem")
    shell("openssl crl -in crl.pem -outform DER -out peer.crl")
    shell("openssl pkcs12 -export -in peer-store.pem -passout pass:right -out peer.p12")
