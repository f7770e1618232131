//! A machine without servers and without a checkout. `make test-dist` installs the packages that are advised.

use crate::common::{CommandResult, Home};

fn run_without_servers(line: &str) -> CommandResult {
    let home = Home::new();
    let mut command = home.quorate();
    for variable in ["QUORATE_ETCD", "QUORATE_CONSUL"] {
        command.env_remove(variable);
    }
    command.args(line.split(' ')).env("PATH", home.path("none")).env("QUORATE_SERVERS", home.path("none"));
    let ran = CommandResult::new(line.into(), &command.output().expect("quorate starts"));
    assert!(!format!("{}{}", ran.stdout, ran.stderr).contains("scripts/"), "{}{}", ran.stdout, ran.stderr);
    ran
}

#[test]
fn labs_and_drills_name_the_package_or_the_download() {
    for (line, code) in [("lab up etcd", 2), ("drill run stuck-quorum", 4)] {
        run_without_servers(line).exits(code).says(&["apt install etcd-server etcd-client", "QUORATE_ETCD"]);
    }
    run_without_servers("lab up consul").exits(2).says(&["releases.hashicorp.com", "QUORATE_CONSUL"]);
}

#[test]
fn doctor_has_each_command_on_a_line_of_its_own() {
    let report = run_without_servers("doctor").exits(0).stdout;
    assert!(report.contains("\n  apt install etcd-server etcd-client\n  dnf install etcd\n"), "{report}");
    assert!(report.contains("missing (package openssh-client)"), "{report}");
}
