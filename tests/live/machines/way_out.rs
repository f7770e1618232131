//! An operator who only types what quorate prints, in emergencies of each system (`tests/way_out/`).

use std::process::Command;

fn ends_as_root(class: &str, emergency: &str) {
    crate::needs::root();
    // That of the distribution has kazoo.
    let mut python = Command::new("/usr/bin/python3");
    python.env("QUORATE", env!("CARGO_BIN_EXE_quorate")).env("BENCH_DIR", "/dev/shm");
    python.current_dir(super::root().join("tests/way_out"));
    python.args(["-B", "-m", "unittest", &format!("test_emergencies.{class}.test_{emergency}")]);
    assert!(python.status().expect("Python runs").success());
}

macro_rules! emergencies {
    ($($system:ident: $class:literal),*) => {
        $(mod $system {
            use super::ends_as_root;

            cases!(ends_as_root {
                new_hosts($class, "new_hosts"),
                other_size($class, "other_size"),
                new_addresses($class, "new_addresses"),
                two_of_five($class, "two_of_five"),
                full_disk($class, "full_disk"),
                crash_loop_or_empty($class, "crash_loop_or_empty"),
                staging_copy($class, "staging_copy"),
                host_cut_during_run($class, "host_cut_during_run"),
                first_server_cut_after_its_start($class, "first_server_cut_after_its_start"),
            });
        })*
    };
}

mod only_etcd {
    use super::ends_as_root;

    cases!(ends_as_root {
        reboot_before_second_vote("OnEtcd", "reboot_before_second_vote"),
        empty_quorum_that_has_gone_further("OnEtcd", "empty_quorum_that_has_gone_further"),
    });
}

#[test]
fn consul_loses_a_host_while_its_new_voters_have_no_leader_as_root() {
    ends_as_root("OnConsul", "host_cut_while_the_new_voters_have_no_leader");
}

#[test]
fn consul_recovers_a_survivor_that_old_servers_have_dropped_as_root() {
    ends_as_root("OnConsul", "old_servers_that_have_dropped_the_survivor");
}

#[test]
fn zookeeper_gets_new_hosts_beside_the_lost_ones_as_root() {
    ends_as_root("OnZookeeper", "new_hosts_beside_the_lost_ones");
}

emergencies!(etcd: "OnEtcd", zookeeper: "OnZookeeper", consul: "OnConsul", vault: "OnVault");
