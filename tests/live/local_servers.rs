//! Without a target and without a config file, quorate finds the servers of its machine. Each test has a process namespace
//! of its own: else it would find the servers of the other tests.

use crate::common::{CommandResult, Home};
use std::process::Command;

/// Runs a script in which `quorate` is this program, and no other process exists.
fn run_alone(home: &Home, script: &str) -> CommandResult {
    crate::needs::root();
    let mut command = Command::new("unshare");
    let quorate = home.quorate();
    let program = format!("quorate() {{ {} \"$@\"; }}\n", quorate.get_program().display());
    command.args(["--pid", "--fork", "--mount-proc", "sh", "-ec", &(program + script)]);
    for (name, value) in quorate.get_envs() {
        match value {
            Some(value) => command.env(name, value),
            None => command.env_remove(name),
        };
    }
    command.current_dir(quorate.get_current_dir().expect("the home"));
    CommandResult::new(script.to_owned(), &command.output().expect("unshare is there"))
}

#[test]
fn a_machine_without_servers_says_what_to_do_as_root() {
    run_alone(&Home::new(), "quorate check")
        .exits(64)
        .says(&["no server of etcd, ZooKeeper, Consul or Vault was found here", "etcd://HOST:2379"]);
}

fn the_servers_of_this_machine_are_the_target_as_root(system: &str) {
    let home = Home::new();
    let ran = run_alone(
        &home,
        &format!("quorate lab up {system} >&2\nquorate status -o json\nquorate lab down {system} >&2\n"),
    )
    .exits(0)
    .says(&[&format!("this machine has {system}"), "it is asked at"]);
    let cluster = &ran.json()["clusters"][0];
    assert_eq!(cluster["members"].as_array().map(Vec::len), Some(3), "{system}: {cluster}");
    assert_eq!(cluster["quorum"]["state"], "healthy", "{system}: {cluster}");
}

cases!(the_servers_of_this_machine_are_the_target_as_root { etcd("etcd"), zookeeper("zookeeper"), consul("consul") });

#[test]
fn of_two_clusters_none_is_chosen_and_each_command_can_be_typed_as_root() {
    let home = Home::new();
    let script = "quorate lab up etcd --nodes 1 --name a >&2\nquorate lab up etcd --nodes 1 --name b >&2\n\
                  code=0; quorate status 2>told || code=$?\ncat told >&2\n\
                  sed -n 's/^hint: .*`\\(quorate .*\\)`$/\\1/p' told | sed 's/check/status -o json/' >commands\n\
                  wc -l <commands\n. ./commands\nquorate lab down --all >&2\nexit $code";
    let ran = run_alone(&home, script).exits(64).says(&["servers of 2 clusters were found here"]);
    assert!(ran.stdout.starts_with("2\n"), "{}", ran.stdout);
    assert_eq!(ran.stdout.matches("\"state\": \"healthy\"").count(), 2, "{}", ran.stdout);
}

#[test]
fn a_config_file_is_written_from_what_is_found_and_checked_later_as_root() {
    let home = Home::new();
    let script = "quorate lab up etcd >&2\nquorate config show >&2\n\
                  code=0; quorate config check 2>told || code=$?; test $code = 64\n\
                  sed -n 's/^hint: .* this machine: `\\(.*\\)`$/\\1/p' told >typed\n. ./typed >&2\nquorate config check >&2\n\
                  code=0; quorate config init || code=$?; test $code = 4\n\
                  sed -i '0,/data_dir = .*/s//data_dir = \"\\/elsewhere\"/' quorate.toml\n\
                  code=0; quorate config check -o json || code=$?\nquorate lab down etcd >&2\nexit $code";
    let ran = run_alone(&home, script).exits(2).says(&["quorate.toml: 3 members", "quorate.toml exists"]);
    let report = ran.json();
    let differs = |setting: &&serde_json::Value| setting["result"] != "same";
    let settings = report["settings"].as_array().expect("settings");
    let wrong: Vec<&serde_json::Value> = settings.iter().filter(differs).collect();
    assert_eq!(wrong.len(), 1, "{wrong:?}");
    assert_eq!(wrong[0]["key"], "clusters.etcd.members.n1.data_dir");
    assert_eq!(wrong[0]["declared"], "/elsewhere");
}

#[test]
fn a_server_with_the_same_ports_in_another_network_is_not_diagnosed_as_root() {
    let home = Home::new();
    // The stranger starts first, and so has the lower process id.
    let script = r#"
        etcd=$(quorate lab up etcd --nodes 1 -o json | sed -n 's/.*"program": "\(.*\)".*/\1/p'); quorate lab down etcd >&2
        echo 'ip link set lo up; exec "$1" --data-dir "$PWD/$2" >"$PWD/$2.log" 2>&1' >serve
        unshare --net sh serve "$etcd" stranger &
        unshare --net sh serve "$etcd" own &
        for attempt in $(seq 60); do grep -qs 'ready to serve' own.log && grep -qs 'ready to serve' stranger.log && break; sleep 1; done
        nsenter --target $! --net PROGRAM diagnose etcd://localhost:2379 --window 1s --timeout 20s -o json || true
    "#;
    let script = script.replace("PROGRAM", &home.quorate().get_program().to_string_lossy());
    let report = run_alone(&home, &script).exits(0).json();
    let command = &report["clusters"][0]["diagnosis"]["members"][0]["log_command"];
    assert!(command.as_str().is_some_and(|command| command.contains("own.log")), "{command}");
}
