"""Flags, variables and the config file."""

import json

from clusters.namespaces import ROOT, shell
from harness import NOBODY, provokes

from .server import Member, start_wrongly


def write_config(member, **changes):
    settings = {name.replace("_", "-"): value for name, value in (member.flags | changes).items()}
    file = ROOT / "etcd.yaml"
    file.write_text("".join(f"{name}: {json.dumps(value, default=str)}\n" for name, value in settings.items()))
    return file


@provokes("flag-unknown")
def misspelled_flag():
    yield from start_wrongly(Member().start().write().stop(), quota_backend_byte=1)


@provokes("flag-unknown", versions=r"3\.[6-9]")
def removed_flag():
    yield from start_wrongly(Member(), enable_v2="false")


@provokes("feature-gate-unknown", versions=r"3\.[6-9]")
def misspelled_feature_gate():
    yield from start_wrongly(Member(), feature_gates="InitialCorruptionCheck=true")


@provokes("flag-invalid")
def flag_with_a_unit():
    yield from start_wrongly(Member(), quota_backend_bytes="8GB")


@provokes("flag-invalid")
def variable_with_a_unit():
    member = Member()
    member.env["ETCD_QUOTA_BACKEND_BYTES"] = "8GB"
    yield member.start().wait_for_exit().log
    member.env["ETCD_QUOTA_BACKEND_BYTES"] = "8000000000"
    member.start().write()


@provokes("stray-argument")
def space_before_a_boolean():
    member = Member()
    yield member.start("--pre-vote", "true").wait_for_exit().log
    member.start("--pre-vote=true").write()


@provokes("flag-and-variable")
def name_given_twice():
    member = Member()
    member.env["ETCD_NAME"] = member.name
    yield member.start().wait_for_exit().log
    member.env.clear()
    member.start().write()


@provokes("old-and-new-flag", versions=r"3\.6")
def experimental_flag_and_its_successor():
    member = Member()
    member.flags["compaction_batch_limit"] = 500
    yield from start_wrongly(member, experimental_compaction_batch_limit=500)


@provokes("old-and-new-flag", versions=r"3\.6")
def experimental_flag_and_its_feature_gate():
    member = Member()
    member.flags["feature_gates"] = "InitialCorruptCheck=true"
    yield from start_wrongly(member, experimental_initial_corrupt_check="true")


@provokes("config-missing")
def config_file_missing():
    member = Member()
    yield member.start(config_file=ROOT / "etcd.yml").wait_for_exit().log
    member.start(config_file=write_config(member)).write()


@provokes("config-permission")
def config_file_only_for_root():
    member = Member()
    member.user = NOBODY
    shell(f"install -d -o {NOBODY} -m 700 {member.data}")
    file = member.flags["config_file"] = write_config(member)
    file.chmod(0o600)
    yield member.start().wait_for_exit().log
    shell(f"chown {NOBODY} {file}")
    member.start().write()


@provokes("config-syntax")
def config_file_with_a_tab():
    member = Member()
    file = write_config(member)
    file.write_text(file.read_text() + "peer-transport-security:\n\tauto-tls: false\n")
    yield member.start(config_file=file).wait_for_exit().log
    member.start(config_file=write_config(member)).write()


@provokes("config-syntax")
def config_file_with_a_list_of_urls():
    member = Member()
    yield member.start(config_file=write_config(member, listen_client_urls=[member.client_url])).wait_for_exit().log
    member.start(config_file=write_config(member)).write()


@provokes("url-invalid")
def flag_without_a_port():
    yield from start_wrongly(Member(), advertise_client_urls="http://10.77.0.11")


@provokes("url-invalid")
def initial_cluster_with_a_path():
    yield from start_wrongly(Member(), initial_cluster="n1=http://10.77.0.11:2380/")


@provokes("url-invalid")
def config_file_without_a_scheme():
    member = Member()
    yield member.start(config_file=write_config(member, listen_peer_urls="10.77.0.11:2380")).wait_for_exit().log
    member.start(config_file=write_config(member)).write()


@provokes("client-url-not-advertised")
def only_listen_client_urls():
    yield from start_wrongly(Member(), advertise_client_urls=None)


@provokes("election-timeout")
def election_timeout_too_short():
    yield from start_wrongly(Member(), heartbeat_interval=250)


@provokes("election-timeout")
def election_timeout_too_long():
    yield from start_wrongly(Member(), election_timeout=60000)


@provokes("compaction-setting")
def retention_in_days():
    member = Member()
    yield member.start(auto_compaction_retention="1d").wait_for_exit().log
    member.start(auto_compaction_retention="24h").write()


@provokes("compaction-setting")
def unknown_compaction_mode():
    yield from start_wrongly(Member(), auto_compaction_mode="hourly")


@provokes("auth-token")
def jwt_key_missing():
    member = Member().start().write().stop()
    member.flags["auth_token"] = f"jwt,priv-key={ROOT}/jwt.key,sign-method=RS256"
    yield member.start().wait_for_exit().log
    shell("openssl genrsa -traditional -out jwt.key 2048")
    member.start().write()


@provokes("auth-token")
def unknown_token_type():
    yield from start_wrongly(Member().start().write().stop(), auth_token="opaque")


@provokes("log-file")
def log_directory_missing():
    member = Member()
    member.flags |= {"logger": "zap", "log_outputs": f"stderr,{ROOT}/logs/etcd.log"}
    yield member.start().wait_for_exit().log
    (ROOT / "logs").mkdir()
    member.start().write()


@provokes("config-invalid", versions=r"3\.[5-9]")
def tls_versions_swapped():
    yield from start_wrongly(Member(), tls_min_version="TLS1.3", tls_max_version="TLS1.2")
