"""The command line, the config files, and the limits of the process."""

import socket

from clusters.namespaces import ROOT, shell
from harness import NOBODY, provokes

from .server import CONSUL, correct, single


@provokes("config-missing")
def config_missing():
    server = single()
    server.config.unlink()
    yield from correct(server)


@provokes("config-permission")
def config_of_root():
    server = single().run_as(NOBODY)
    server.config.chmod(0o600)
    yield server.fail_to_start()
    shell(f"chown {NOBODY} {server.config}")
    server.start().wait_until_serving()


@provokes("config-unknown-key")
def key_misspelt():
    server = single(retry_joins=["10.77.0.2"])
    yield server.fail_to_start()
    shell(f"{CONSUL} validate {server.configure(retry_joins=None).config}")
    server.start().wait_until_serving()


@provokes("config-syntax")
def json_with_trailing_comma():
    server = single()
    server.config.write_text('{"server": true,}')
    yield from correct(server)


@provokes("config-syntax")
def hcl_with_open_quote():
    server = single()
    file = ROOT / "extra.hcl"
    file.write_text('log_level = "info\n')
    yield server.fail_to_start(f"-config-file={file}")
    file.write_text('log_level = "info"\n')
    server.start(f"-config-file={file}").wait_until_serving()


@provokes("flag-invalid")
def flag_unknown():
    server = single()
    yield server.fail_to_start("-datadir=/srv/data")
    server.start().wait_until_serving()


@provokes("flag-invalid")
def flag_with_separate_boolean():
    server = single()
    yield server.fail_to_start("-server", "true")
    server.start("-server").wait_until_serving()


@provokes("config-invalid")
def settings_exclude_each_other():
    yield from correct(single(bootstrap=True, bootstrap_expect=3), bootstrap_expect=None)


@provokes("config-invalid")
def duration_without_unit():
    yield from correct(single(retry_interval="30"), retry_interval="30s")


@provokes("config-invalid")
def value_of_wrong_type():
    yield from correct(single(bootstrap_expect="one"), bootstrap_expect=1)


@provokes("config-invalid")
def acl_policy_unknown():
    yield from correct(single(acl={"default_policy": "permit"}, log_json=True), acl={"default_policy": "allow"})


@provokes("config-invalid")
def setting_invalid_after_other_failure():
    server = single(bind_addr="10.78.0.1")
    server.fail_to_start()
    yield from correct(server.configure(bind_addr=server.address, raft_protocol=2), raft_protocol=None)


@provokes("data-dir-unset", versions=r"1\.1[34]\.")
def config_with_other_extension():
    server = single()
    name = server.config
    server.config = name.rename(name.with_suffix(".conf"))
    yield server.fail_to_start(f"-bind={server.address}")
    server.config = server.config.rename(name)
    server.start().wait_until_serving()


@provokes("data-dir-not-directory")
def data_dir_is_file():
    server = single()
    yield from correct(server.configure(data_dir=str(server.config)), data_dir=str(server.data))


@provokes("script-checks-disabled")
def script_check():
    server = single(checks=[{"name": "always", "args": ["/bin/true"], "interval": "10s"}])
    yield from correct(server, enable_local_script_checks=True)


@provokes("log-file")
def log_directory_missing():
    server = single(log_file="/srv/log/consul.log")
    yield server.fail_to_start()
    (ROOT / "log").mkdir()
    server.start().wait_until_serving()


@provokes("pid-file")
def pid_directory_of_root():
    (ROOT / "run").mkdir()
    server = single(pid_file="/srv/run/consul.pid").run_as(NOBODY)
    yield server.fail_to_start()
    shell(f"chown {NOBODY} run")
    server.start().wait_until_serving()


@provokes("open-files")
def file_limit_below_connection_limit():
    server = single()
    yield server.fail_to_start(wrapper=["/usr/bin/prlimit", "--nofile=100"])
    server.start(wrapper=["/usr/bin/prlimit", "--nofile=1024"]).wait_until_serving()


@provokes("open-files")
def file_limit_reached():
    """Consul discards the errors of its HTTP listener, so the connections go to the gossip port."""
    server = single(limits={"http_max_conns_per_client": 100}).start(wrapper=["/usr/bin/prlimit", "--nofile=130"])
    server.wait_until_serving().wait_for_line("Synced node info")
    connections = [socket.create_connection((server.address, 8301)) for _ in range(140)]
    yield server.wait_for_line("too many open files").log
    server.stop().start(wrapper=["/usr/bin/prlimit", "--nofile=1024"]).wait_until_serving()
    for connection in connections:
        connection.close()
