"""Commands, flags and environment variables of the released program."""

import re
import subprocess
from pathlib import Path

from .site import RecordingError, Site

# Their effect shows only with servers that these tests do not start, or under sudo.
VARIABLES_WITHOUT_INVOCATION = [
    "AWS_ACCESS_KEY_ID",
    "AWS_CA_BUNDLE",
    "AWS_ENDPOINT_URL",
    "AWS_PROFILE",
    "AWS_REGION",
    "AWS_ROLE_ARN",
    "AWS_SECRET_ACCESS_KEY",
    "AWS_SESSION_TOKEN",
    "AWS_WEB_IDENTITY_TOKEN_FILE",
    "CONSUL_CAPATH",
    "CONSUL_HTTP_AUTH",
    "CONSUL_HTTP_SSL_VERIFY",
    "CONSUL_NAMESPACE",
    "CONSUL_PARTITION",
    "CONSUL_TLS_SERVER_NAME",
    "CONTAINER_HOST",
    "DOCKER_HOST",
    "KUBECONFIG",
    "KUBERNETES_SERVICE_HOST",
    "KUBERNETES_SERVICE_PORT",
    "QUORATE_CLUSTER",
    "QUORATE_DATA_DIR",
    "QUORATE_DRILL_ENDPOINTS",
    "QUORATE_IDENTITY",
    "QUORATE_KUBE_APISERVER",
    "QUORATE_LOG",
    "QUORATE_MANIFEST",
    "QUORATE_MEMBER",
    "SUDO_UID",
    "VAULT_SKIP_VERIFY",
    "VAULT_TLS_SERVER_NAME",
]

COMMAND = re.compile(
    r'^ {8}(quorate\w*)\)\n +opts="(.*?)"$(.*?)^ {12};;', re.MULTILINE | re.DOTALL
)
OPTION = re.compile(r"^ {16}(-[\w-]+)\)\n(.*?);;", re.MULTILINE | re.DOTALL)
CHOICES = re.compile(r'compgen -W "(.*?)"')


def record_names(program: Path, directory: Path) -> None:
    script = subprocess.check_output([program, "completions", "bash"], text=True)
    lines = "".join(f"{line}\n" for line in sorted(parse_completions(script)))
    (directory / "command-line.txt").write_text(lines)
    content = program.read_bytes()
    for name in VARIABLES_WITHOUT_INVOCATION:
        if name.encode() not in content:
            raise RecordingError(f"{program} does not know the variable {name}")
    names = "".join(f"{name}\n" for name in VARIABLES_WITHOUT_INVOCATION)
    (directory / "variables.txt").write_text(names)


def parse_completions(script: str) -> set[str]:
    """Unlike the help, the script of bash has hidden commands, flags and values."""
    lines = set()
    for function, words, body in COMMAND.findall(script):
        path = function.split("__subcmd__")
        if "help" in path:
            continue
        command = " ".join(path).replace("__", "-")
        lines |= {f"{command} {word}" for word in words.split() if word[0] not in "[<"}
        for flag, action in OPTION.findall(body):
            values = ["VALUE", *" ".join(CHOICES.findall(action)).split()]
            lines |= {f"{command} {flag} {value}" for value in values}
    if "quorate check --output json" not in lines:
        raise RecordingError("the completions of bash have a new form")
    return lines


def record_own_variables(site: Site) -> None:
    """Needs the config file, facts and drills of `files.record_files`."""
    show = "config show -o json"
    site.record(show, env={"QUORATE_CONFIG": "config/full.toml"}, prints=["prod-zk"])
    for name, value in [("XDG_CONFIG_HOME", "{dir}/.config"), ("HOME", "{dir}")]:
        env = {"XDG_CONFIG_HOME": "", name: value}
        site.record(show, env=env, prints=["quorate/config.toml"])
    drill = site.read_json("drill show --evidence drills")["id"]
    site.record("drill list", env={"QUORATE_EVIDENCE": "drills"}, prints=[drill])
    state = {"XDG_STATE_HOME": "{dir}/elsewhere"}
    site.record("doctor", env=state, prints=["elsewhere"])
    for name in ["QUORATE_ETCD", "QUORATE_ZOOKEEPER", "QUORATE_CONSUL"]:
        backend = name.removeprefix("QUORATE_").lower()
        site.record(f"lab up {backend}", None, {name: "{dir}/absent"}, ["absent"])
    for name in ["QUORATE_SERVERS", "XDG_CACHE_HOME"]:
        env = {"QUORATE_SERVERS": "", name: "{dir}/absent"}
        site.record("lab up etcd --server-version 0.0.0", None, env, ["absent"])
    site.record("lab up etcd", 64, {"QUORATE_LAB_PORTS": "wrong"}, ["wrong"])
    check = "check --facts facts/etcd-lost.json"
    site.record(check, 2, {"CLICOLOR_FORCE": "1"}, ["\x1b["])
    plain = {"CLICOLOR_FORCE": "1", "NO_COLOR": "1"}
    site.record(check, 2, plain, ["\nQUORUM LOST  "])


def record_client_variables(site: Site, address: str) -> None:
    """Those of etcdctl and consul. `address` is that of a running etcd."""
    etcd = f"status etcd://{address} --timeout 60s"
    consul = f"status consul://{address}"
    for line, names in [
        (etcd, ["ETCDCTL_CACERT"]),
        (etcd, ["ETCDCTL_CERT", "ETCDCTL_KEY"]),
        (consul, ["CONSUL_CACERT"]),
        (consul, ["CONSUL_CLIENT_CERT", "CONSUL_CLIENT_KEY"]),
        (consul, ["CONSUL_HTTP_TOKEN_FILE"]),
    ]:
        site.record(line, 64, dict.fromkeys(names, "absent.file"), ["absent.file"])
    site.record("status", 64, {"ETCDCTL_ENDPOINTS": "127.0.0.1:wrong"}, ["wrong"])
    site.record("status", 64, {"CONSUL_HTTP_ADDR": "127.0.0.1:wrong"}, ["wrong"])
    site.record(etcd, 64, {"ETCDCTL_USER": "alice"}, ["alice"])
    # Without the second variable, these two end with 64.
    site.record(etcd, None, {"ETCDCTL_USER": "alice", "ETCDCTL_PASSWORD": "secret"})
    token = {"CONSUL_HTTP_TOKEN_FILE": "absent.file", "CONSUL_HTTP_TOKEN": "secret"}
    site.record(consul, None, token)
    site.record(consul, None, {"CONSUL_HTTP_SSL": "true"}, [f"https://{address}"])
