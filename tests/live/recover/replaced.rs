//! Lost machines that do not come back: new ones take their place, or the operator says that they are gone.

use super::helpers::config_without;
use super::helpers::{Running, lose_two, stuck};
use super::oracle::{Ctl, data_dir};
use crate::cluster::Cluster;
use crate::common::url;
use crate::versions;
use std::os::unix::fs::PermissionsExt;

/// A server that no lab knows, with its start, stop and status commands, as the config file declares it.
fn declare_new_machine(cluster: &Cluster, name: &str, client: &str, peer: &str) -> String {
    let program = cluster.program();
    let (dir, pid) = (cluster.home.path(name), cluster.home.path(&format!("{name}.pid")));
    let script = format!(
        "#!/bin/sh\ncase $1 in\nstart) {program} --name {name} --data-dir {dir} --listen-client-urls {client} \
         --advertise-client-urls {client} --listen-peer-urls {peer} --initial-advertise-peer-urls {peer} \
         >{dir}.log 2>&1 & echo $! >{pid} ;;\nstop) kill $(cat {pid}) ;;\nstatus) kill -0 $(cat {pid}) 2>/dev/null ;;\nesac\n",
        dir = dir.display(),
        pid = pid.display(),
    );
    let path = cluster.home.file(&format!("{name}.sh"), &script);
    std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o755)).expect("a mode");
    let command = |verb: &str| format!("\"{} {verb}\"", path.display());
    format!(
        "\n[clusters.etcd.members.{name}]\nendpoint = \"{client}\"\nhost = {{ local = true }}\ndata_dir = \"{}\"\n\
         program = \"{}\"\nservice = {{ start = {}, stop = {}, status = {} }}\n",
        dir.display(),
        program,
        command("start"),
        command("stop"),
        command("status"),
    )
}

#[test]
fn a_new_machine_takes_the_place_of_a_lost_one() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    cluster.wait_for_quorum_state("healthy");
    Ctl::new(&cluster, 0).does(&["put", "before", "1"]);
    lose_two(&cluster);
    let (client, peer) = (url(), url());
    let new = declare_new_machine(&cluster, "n4", &client, &peer);
    let text = std::fs::read_to_string(cluster.config()).expect("a config file");
    let config = cluster.home.file("new.toml", &(text + &new)).display().to_string();
    let replace = format!("n2=n4,{peer}");
    // With etcd 3.4, a script cannot raise revisions.
    let plan = ["recover", "plan", "-o", "script", "--assume-no-jobs"];
    let scripts = cluster.home.run(&[&plan[..], &["--config", &config, "--replace", &replace]].concat());
    scripts.exits(0).says(&["When they have finished, make this change:", "\n+retired = "]);
    let ran =
        cluster.home.run(&["recover", "run", "--yes", "--config", &config, "--replace", &replace]).exits(0);
    assert!(ran.stdout.contains("Stated: n2 is dead"), "{}", ran.stdout);
    let list = cluster.home.run(&["member", "list", "-o", "json", "--config", &config]).exits(0).json();
    let mut names: Vec<&str> = list["members"]
        .as_array()
        .expect("members")
        .iter()
        .filter(|member| member["voter"] == true)
        .map(|member| member["name"].as_str().unwrap_or_default())
        .collect();
    names.sort_unstable();
    assert_eq!(names, ["n1", "n3", "n4"], "{list:#}");
    assert_eq!(Ctl::new(&cluster, 0).does(&["get", "before", "--print-value-only"]), "1\n");
    let declared =
        || quorate::config::read_config(config.as_ref(), None).expect("valid").clusters.remove("etcd");
    let updated = declared().expect("the cluster");
    assert_eq!(updated.endpoints, [cluster.endpoint_of("n1"), client, cluster.endpoint_of("n3")]);
    assert_eq!(updated.list_retired_endpoints(), [cluster.endpoint_of("n2")]);
    let run = format!("--run={}", updated.retired["n2"].run);
    cluster.home.run(&["recover", "rollback", "--yes", "--config", &config, &run]).exits(0);
    let undone = declared().expect("the cluster");
    assert!(undone.endpoints == cluster.endpoints() && undone.retired.is_empty(), "{undone:?}");
    cluster.home.run(&["recover", "run", "--yes", "--config", &config, "--replace", &replace]).exits(0);
    let stop = cluster.home.path("n4.sh");
    assert!(std::process::Command::new(stop).arg("stop").status().expect("it runs").success());
}

#[test]
fn the_operator_is_asked_about_members_that_cannot_be_seen() {
    let cluster = stuck(versions::etcd(), &[]);
    let config = config_without(&cluster, &["n2", "n3"]);
    let mut run = Running::at_a_terminal(&cluster, &["recover", "run", "--config", &config]);
    run.says("Type `n2 n3` if these members are dead");
    run.types("n2 n3");
    run.says("Type `");
    run.says(" to continue: ");
    let id = run.text().rsplit("Type `").next().and_then(|rest| rest.split('`').next().map(str::to_owned));
    run.types(&id.expect("the id of the cluster"));
    let (code, text) = run.ends();
    assert_eq!(code, 0, "{text}");
    assert!(text.contains("n2, n3: each is left out") && data_dir(&cluster, 0).exists(), "{text}");
    // The command that adds one later works as it is printed.
    let command_to_add_n2 = |text: &str| {
        let mut lines = text.lines().skip_while(|line| !line.trim_start().starts_with("To add n2, "));
        lines.nth(1).expect("a command").trim().to_owned()
    };
    let command = command_to_add_n2(&text);
    assert_eq!(command_to_add_n2(&cluster.home.run(&["recover", "status"]).exits(0).stdout), command);
    let words: Vec<&str> = command.split(' ').skip(1).collect();
    cluster.home.run(&[&words[..], &["--yes"]].concat()).exits(0);
    let list = cluster.home.run(&["member", "list", "-o", "json", "--config", &config]).exits(0).json();
    assert_eq!(list["members"].as_array().map(Vec::len), Some(2), "{list:#}");
}

#[test]
fn without_an_answer_about_unseen_members_the_recovery_is_refused() {
    let cluster = stuck(versions::etcd(), &[]);
    let config = config_without(&cluster, &["n2", "n3"]);
    let mut run = Running::at_a_terminal(&cluster, &["recover", "run", "--config", &config]);
    run.says("if these members are dead");
    run.types("");
    let (code, text) = run.ends();
    assert!(code == 4 && text.contains("--assume-dead=n2,n3"), "{text}");
}
