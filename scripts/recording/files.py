"""Config files, facts, backups and drill evidence, and the reports about them."""

import json
import shutil
import tomllib
from pathlib import Path

from .interface import record_own_variables
from .labs import CONFIG, list_keys, put_key, start_lab, wait_for_quorum
from .site import SERVERS, RecordingError, Site, open_site

# Settings that checks object to.
UNSAFE_OPTIONS = {
    "etcd": "--server-arg=--unsafe-no-fsync --server-arg=--enable-pprof",
    "zookeeper": "--server-arg=forceSync=no --server-arg=skipACL=yes",
    "consul": "--server-arg=-enable-script-checks",
}

SINGLE_SERVER_ARGUMENTS = {
    "etcd": ["--auto-tls", "--peer-auto-tls"],
    "zookeeper": ["4lw.commands.whitelist=*", "autopurge.purgeInterval=0"],
    "consul": ["-hcl=enable_debug=true", "-ui"],
}

# etcd's disk is judged only after some hundred writes.
WRITES = {"etcd": 300, "zookeeper": 20, "consul": 20}

# For each unit: the lowest and a very high value. With one of them, a check fails.
EXTREME_LIMITS = {
    "ms": ('"0s"', '"1000h"'),
    "days": ('"0s"', '"36500d"'),
    "percent": ("0", '"100%"'),
    "bytes": ("0", '"100TiB"'),
    "count": ("0", "1e15"),
    "per-second": ("0", "1e15"),
}

# Every key of version 1 of the config file. It is only shown, so its hosts are never contacted.
FULL_CONFIG = """\
[clusters.prod-etcd]
backend = "etcd"
endpoints = ["https://n1.invalid:2379", "https://n2.invalid:2379"]
auth = { user = "root", password_file = "password" }
kubernetes_prefix = "/kubernetes"
snapshots = "../backups/etcd"

[clusters.prod-etcd.tls]
ca = "ca.crt"
cert = "client.crt"
key = "client.key"
server_name = "etcd.invalid"
insecure_skip_verify = false

[clusters.prod-etcd.members.n1]
zone = "a"
endpoint = "https://n1.invalid:2379"
metrics = "http://n1.invalid:2381"
data_dir = "/var/lib/etcd"
wal_dir = "/mnt/wal"
program = "/usr/local/bin/etcd"
host = { ssh = "root@n1.invalid" }
service = { systemd = "etcd" }

[clusters.prod-etcd.members.n2]
host = { local = true }
service = { static_pod = "/etc/kubernetes/manifests/etcd.yaml" }

[clusters.prod-zk]
backend = "zookeeper"
endpoints = ["n1.invalid:2181"]

[clusters.prod-zk.members.n1]
admin = "http://n1.invalid:8081"
service = { start = "zk start", stop = "zk stop", status = "zk status" }

[clusters.prod-consul]
backend = "consul"
endpoints = ["https://n1.invalid:8501"]
auth = { token_file = "token" }

[policy]
fsync_p99_warn = "15ms"

[[waivers]]
check = "wal-fsync"
cluster = "prod-etcd"
member = "n1"
until = 9999-12-31
reason = "CHG-1"

[[waivers]]
check = "quorum-margin"
until = 9999-12-31
reason = "CHG-2"
"""

# The keys that later versions have added. It is only shown, too.
LATER_CONFIG = """\
format = 11

[clusters.prod-etcd]
backend = "etcd"
endpoints = ["https://n1.invalid:2379"]
only = ["availability"]
skip = ["wal-fsync"]
fail_on = "warning"
timeout = "7s"
policy = { fsync_p99_warn = "25ms" }
snapshots = "s3://bucket.invalid/prod-etcd"
encrypt_to = ["recipients.txt"]
baseline = "baseline.toml"

[clusters.prod-etcd.members.n1]
endpoint = "https://n1.invalid:2379"
log = "/var/log/etcd.log"
peer_url = "https://n1.invalid:2380"
host = { ssh = "ops@n1.invalid", tunnel = true, sudo = true }

[clusters.prod-zk]
backend = "zookeeper"
endpoints = ["zk+tls://n1.invalid:2281"]
auth = { jaas_file = "jaas.conf" }

[clusters.prod-zk.tls]
ca = "truststore.jks"
cert = "keystore.p12"
keystore_password_file = "keystore-password"
truststore_password_file = "truststore-password"

[clusters.zk-with-keytab]
backend = "zookeeper"
endpoints = ["n1.invalid:2181"]
auth = { user = "ops@EXAMPLE.INVALID", keytab = "ops.keytab", server_principal = "zookeeper/n1.invalid" }

[clusters.zk-with-ticket]
backend = "zookeeper"
endpoints = ["n1.invalid:2181"]
auth = { kerberos = true }

[clusters.prod-consul]
backend = "consul"
endpoints = ["https://n1.invalid:8501"]
namespace = "shop"
partition = "west"

[clusters.pods]
backend = "etcd"
endpoints = ["k8s://shop/etcd"]
kubeconfig = "kubeconfig"
context = "production"

[clusters.containers]
backend = "etcd"
endpoints = ["docker://store"]
docker_host = "ssh://ops@n1.invalid"
docker_sudo = true

[clusters.prod-vault]
backend = "vault"
endpoints = ["https://n1.invalid:8200"]
auth = { token_file = "token" }
"""


def record_files(program: Path, directory: Path) -> None:
    with open_site(program, "files", list(SERVERS)) as site:
        for name in ["config", "facts", "backups", ".config/quorate"]:
            (site.dir / name).mkdir(parents=True)
        write_configs(site)
        for backend, version in SERVERS.items():
            drill = f"drill run stuck-quorum --backend {backend} --server-version {version}"
            site.run(f"{drill} --evidence drills")
            observe_failing_cluster(site, backend)
            observe_unsafe_cluster(site, backend)
        record_catalogues(site)
        record_stored_files(site, list(SERVERS))
        record_reports(site)
        record_exit_codes(site)
        record_own_variables(site)
        shutil.rmtree(site.dir / "state", ignore_errors=True)
        site.pack(directory / "files.tar.gz")


def write_configs(site: Site) -> None:
    (site.dir / "config/full.toml").write_text(FULL_CONFIG)
    (site.dir / "config/later.toml").write_text(LATER_CONFIG)
    require_every_key(site)
    (site.dir / "config/empty.toml").write_text("")
    (site.dir / ".config/quorate/config.toml").write_text("")
    write_limits(site)


def require_every_key(site: Site) -> None:
    schema = json.loads(site.run("schema config").stdout)
    tables = [schema, *schema["$defs"].values()]
    known = {key for table in tables for key in table.get("properties", {})}
    checks = site.read_json("explain --list")["checks"]
    known -= {limit["key"] for check in checks for limit in check["thresholds"]}
    configs = [tomllib.loads(text) for text in [FULL_CONFIG, LATER_CONFIG]]
    if missing := known - set(list_keys(configs)):
        raise RecordingError(f"LATER_CONFIG lacks the keys {sorted(missing)}")


def write_limits(site: Site) -> None:
    checks = site.read_json("explain --list")["checks"]
    units = {limit["key"]: limit["unit"] for c in checks for limit in c["thresholds"]}
    high_units = {"low": [], "high": list(EXTREME_LIMITS), "mixed": ["percent"]}
    for name, high in high_units.items():
        lines = [
            f"{key} = {EXTREME_LIMITS[u][u in high]}\n" for key, u in units.items()
        ]
        (site.dir / f"config/{name}.toml").write_text("".join(["[policy]\n", *lines]))


def save_facts(site: Site, name: str) -> None:
    line = f"check {CONFIG} --deep --timeout 10s --save-facts facts/{name}.json"
    site.run(f"{line} --fail-on never", env={"QUORATE_EVIDENCE": "drills"})


def declare_backups_and_zones(site: Site, backend: str) -> None:
    config = site.dir / "lab/quorate.toml"
    backups = f'\nsnapshots = "{site.dir}/backups/{backend}"\nendpoints = '
    text = config.read_text().replace("\nendpoints = ", backups)
    config.write_text(text.replace("\nendpoint = ", '\nzone = "a"\nendpoint = '))


def observe_failing_cluster(site: Site, backend: str) -> None:
    """Three members that fail one after the other."""
    addresses = start_lab(site, backend)
    wait_for_quorum(site, "healthy")
    for number in range(WRITES[backend]):
        put_key(backend, addresses[0], f"key{number % 20}")
    if backend == "etcd":
        put_key(backend, addresses[0], "/registry/secrets/default/unencrypted")
    site.run(f"config init {CONFIG} --name {backend} --to config/init-{backend}.toml")
    shutil.copy(site.dir / "lab/quorate.toml", site.dir / f"config/lab-{backend}.toml")
    (site.dir / "backups" / backend).mkdir()
    declare_backups_and_zones(site, backend)
    save_facts(site, f"{backend}-without-backup")
    site.run(f"snapshot save {CONFIG} --to backups/{backend}/")
    save_facts(site, f"{backend}-healthy")
    site.run("lab kill n3")
    put_key(backend, addresses[0], "two-left")
    save_facts(site, f"{backend}-degraded")
    site.run("lab kill n2")
    wait_for_quorum(site, "lost")
    save_facts(site, f"{backend}-lost")
    site.run("lab kill n1")
    save_facts(site, f"{backend}-silent")
    site.run("lab down --all")


def observe_unsafe_cluster(site: Site, backend: str) -> None:
    """Two members with certificates that expire soon, and then a single one."""
    tls = "--tls --tls-days 5 --no-client-cert-auth"
    start_lab(site, backend, f"--nodes 2 {tls} {UNSAFE_OPTIONS[backend]}")
    (site.dir / "lab/n1/data").chmod(0o777)
    save_facts(site, f"{backend}-unsafe")
    site.run("lab down --all")
    arguments = [f"--server-arg={word}" for word in SINGLE_SERVER_ARGUMENTS[backend]]
    start_lab(site, backend, f"--nodes 1 {' '.join(arguments)}")
    save_facts(site, f"{backend}-single")
    site.run("lab down --all")


def record_catalogues(site: Site) -> None:
    for row in site.run("schema").stdout.splitlines()[1:]:
        site.record(f"schema {row.split()[0]}")
    site.record("explain --list -o json")
    site.record("runbook list -o json")
    site.record("size 5 -o json")
    # Completions list only `true` and `false`.
    for value in ["yes", "no"]:
        site.record(f"recover plan --restart-survivor={value} --help")


def list_files(site: Site, pattern: str) -> list[Path]:
    return sorted(path.relative_to(site.dir) for path in site.dir.glob(pattern))


def record_stored_files(site: Site, backends: list[str]) -> None:
    for config in list_files(site, "config/*.toml"):
        site.record(f"config show --config {config} -o json")
    for backend in backends:
        site.record(f"snapshot list backups/{backend} -o json")
    for manifest in list_files(site, "backups/*/*.json"):
        backup = manifest.with_suffix("")
        site.record(f"snapshot verify {backup} -o json")
        site.record(f"inspect {backup} -o json")
        # The age of a backup changes the verdict, but not the keys.
        for limits in ["empty", "low", "high"]:
            options = f"--config config/{limits}.toml --fail-on never -o json"
            site.record(f"check --snapshot {backup} {options}")
    site.record("drill list --evidence drills -o json")
    site.record("drill show --verify --evidence drills")
    for drill in list_files(site, "drills/drill-*"):
        site.record(f"drill show {drill.name} --evidence drills -o json")
    due = "drill due --max-age 1000y --evidence drills"
    site.record(f"{due} -o json" if "etcd" in backends else f"{due} --backend vault -o json")


def record_reports(site: Site) -> None:
    """Facts are judged at the time when they were taken, so these do not age."""
    for facts in list_files(site, "facts/*.json"):
        check = f"check --facts {facts}"
        for limits in ["full", "low", "high", "mixed"]:
            site.record(
                f"{check} --config config/{limits}.toml --fail-on never -o json"
            )
        site.record(f"{check} --config config/full.toml --fail-on never -o prometheus")
        if not facts.stem.endswith("silent"):
            site.record(f"{check} --before-restart n1 -o json", None)


def record_exit_codes(site: Site) -> None:
    """With --only, so that a new check does not change the code."""
    for backend in SERVERS:
        check = f"check --facts facts/{backend}"
        site.record(f"{check}-healthy.json --only quorum-lost", 0)
        site.record(f"{check}-single.json --only single-voter --fail-on warning", 1)
        site.record(f"{check}-lost.json --only quorum-lost", 2)
        site.record(f"{check}-silent.json --only leader-agreement", 3)
        site.record(f"{check}-degraded.json --before-restart n1", 4)
        site.record(f"{check}-single.json --only single-voter -o nagios", 1)
        site.record(f"{check}-lost.json --only quorum-lost -o nagios", 2)
    site.record("check --no-such-flag -o nagios", 3)
    site.record("check --no-such-flag", 64)
    site.record("check --facts absent.json", 64)
    site.record("config show --config absent.toml", 64)
    site.record("config init --to config/full.toml", 4)
    site.record("drill due --max-age 1ms --evidence drills", 2)
    site.record("snapshot list absent", 2)
    site.record("recover status --color always --verbose", 0)
