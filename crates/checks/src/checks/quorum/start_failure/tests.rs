use super::*;
use crate::checks::testing::{TestFacts, consul_cluster, etcd_cluster, zookeeper_ensemble};
use crate::checks::{Selection, evaluate_checks};
use crate::facts::{
    BackendKind, ContainerLook, DiskState, PodObstacle, Reachability, RunEnding, ServerContainer,
    ServiceRuns, StartObstacle, Trouble, TroubleKind, Workload,
};
use crate::finding::fill_template;
use crate::policy::Policy;

const PORT: &str = r#"{"level":"fatal","msg":"discovery failed","error":"listen tcp 10.0.0.1:2380: bind: address already in use"}"#;

fn stopped_machine(log: &str) -> MemberMachine {
    let start_line = Some("systemctl restart etcd".to_owned());
    MemberMachine {
        activity: Observed::Known(ServerActivity::Stopped),
        service: Some(ServiceRuns {
            name: "the unit etcd".into(),
            start_line,
            user: Some("etcd".into()),
            ..Default::default()
        }),
        log: Observed::Known(crate::causes::read_log(log.as_bytes(), BackendKind::Etcd).expect("a log")),
        data_dir: Some("/var/lib/my etcd".into()),
        disk: Observed::Known(DiskState { has_data: true, ..DiskState::default() }),
        ..MemberMachine::default()
    }
}

fn with_disk(disk: DiskState) -> MemberMachine {
    MemberMachine { disk: Observed::Known(disk), ..stopped_machine("") }
}

fn stop(mut sample: TestFacts, machines: Vec<(&str, MemberMachine)>) -> TestFacts {
    for (name, machine) in machines {
        sample = sample.stop_member(name);
        sample.0.common.machines.insert(name.to_owned(), Observed::Known(machine));
    }
    sample
}

/// The first finding of a check, as its sentence and its fix.
fn read(sample: &TestFacts, slug: &str) -> String {
    let findings = evaluate_checks(&sample.0, &Policy::default(), &[], &Selection::default());
    let finding = findings.iter().find(|finding| finding.check.slug == slug).expect("a finding");
    format!(
        "{} -> {}",
        finding.summary,
        fill_template(finding.remedy.map_or("", |fix| fix.text), &finding.evidence)
    )
}

#[track_caller]
fn assert_says(sample: &TestFacts, slug: &str, words: &[&str]) {
    let text = read(sample, slug);
    assert!(words.iter().all(|word| text.contains(word)), "{text}");
}

#[test]
fn a_peer_that_cannot_be_connected_to_is_a_cause_only_if_it_runs() {
    let mut sample = etcd_cluster(3).without_leader();
    let peer = sample.member_mut("n2").peer_urls[0].rsplit('/').next().expect("an address").to_owned();
    let log = format!(
        r#"{{"level":"warn","msg":"prober detected unhealthy status","error":"dial tcp {peer}: i/o timeout"}}"#
    );
    let machine =
        MemberMachine { activity: Observed::Known(ServerActivity::Running), ..stopped_machine(&log) };
    sample.0.common.machines.insert("n1".into(), Observed::Known(machine));
    assert_says(&sample, "start-failure", &["cannot connect to its peer", "in both directions"]);
    let findings =
        evaluate_checks(&sample.stop_member("n2").0, &Policy::default(), &[], &Selection::default());
    assert!(
        findings
            .iter()
            .all(|finding| finding.check.slug != "start-failure" || finding.status != Status::Fail)
    );
}

#[test]
fn dns_is_not_blamed_for_a_container_that_is_stopped_or_paused() {
    let log = r#"{"level":"warn","msg":"prober detected unhealthy status","error":"dial tcp: lookup n2: i/o timeout"}"#;
    let running =
        |log| MemberMachine { activity: Observed::Known(ServerActivity::Running), ..stopped_machine(log) };
    let paused = ContainerLook { obstacle: Some((PodObstacle::Paused, String::new())), ..Default::default() };
    for (peer, expected) in [
        (running(""), Some("peer-name-unresolved")),
        (stopped_machine(""), None),
        (MemberMachine { container: Some(paused), ..running("") }, None),
    ] {
        let mut facts = stop(etcd_cluster(3).without_leader(), vec![("n2", peer)]).0.common;
        let container =
            ServerContainer { member_name: "n2".into(), hosts: vec!["n2".into()], ..Default::default() };
        facts.workload = Some(Workload { containers: vec![container], ..Default::default() });
        let cause = diagnose(&facts, None, "n1", &running(log)).map(|found| found.id);
        assert_eq!(cause.as_deref(), expected);
    }
}

#[test]
fn a_cause_has_its_line_and_the_only_fix() {
    let machine = MemberMachine { ssh: Some("root@b".into()), ..stopped_machine(PORT) };
    let sample = stop(etcd_cluster(3), vec![("n2", machine)]);
    assert_says(
        &sample,
        "start-failure",
        &["Log: discovery failed", "-> On root@b: ", "`systemctl restart etcd`"],
    );
    assert_says(&sample, "quorum-margin", &[FOLLOWS.text]);
}

#[test]
fn a_lost_quorum_follows_only_from_causes_whose_repair_brings_it_back() {
    let repairable =
        stop(etcd_cluster(3), vec![("n2", with_disk(DiskState::default())), ("n3", stopped_machine(PORT))]);
    assert_says(&repairable, "quorum-lost", &[FOLLOWS.text]);
    assert_says(&repairable, "start-failure", &["address already in use"]);
    let empty = || with_disk(DiskState::default());
    let lost = stop(etcd_cluster(3), vec![("n2", empty()), ("n3", empty())]);
    assert_says(&lost, "quorum-lost", &["quorate recover run"]);
}

#[test]
fn an_empty_server_is_never_started_without_a_quorum() {
    let empty = || with_disk(DiskState::default());
    let lost = read(&stop(zookeeper_ensemble(3), vec![("n2", empty()), ("n3", empty())]), "start-failure");
    assert!(lost.contains("do not start it with an empty") && !lost.contains("systemctl"), "{lost}");
    let failing = MemberMachine { log: stopped_machine(PORT).log, ..empty() };
    let lost = read(&stop(etcd_cluster(3), vec![("n2", failing), ("n3", empty())]), "start-failure");
    assert!(!lost.contains("systemctl"), "{lost}");
    assert_says(
        &stop(etcd_cluster(3), vec![("n2", empty())]),
        "start-failure",
        &["`quorate member replace n2`"],
    );
}

#[test]
fn files_and_service_show_causes_without_a_log() {
    let one = |machine| stop(etcd_cluster(3), vec![("n2", machine)]);
    let foreign_file = Some(("/var/lib/my etcd/member".to_owned(), "root".to_owned()));
    let restored = with_disk(DiskState { has_data: true, foreign_file, ..DiskState::default() });
    assert_says(&one(restored), "start-failure", &["belongs to root", "`chown -R etcd: '/var/lib/my etcd'`"]);
    let full = with_disk(DiskState { has_data: true, free_bytes: Some(0), ..DiskState::default() });
    assert_says(&one(full), "start-failure", &["Make room"]);
    let with_service = |service| MemberMachine { service: Some(service), ..stopped_machine(PORT) };
    let held = with_service(ServiceRuns { obstacle: Some(StartObstacle::Held), ..ServiceRuns::default() });
    assert_says(&one(held.clone()), "start-failure", &["Do not start it by hand", "quorate restart"]);
    let abandoned = MemberMachine { is_left_by_recovery: true, ..held };
    assert_says(&one(abandoned), "start-failure", &["If that run has ended: Give it new data"]);
    let killed = with_service(ServiceRuns { ending: Some(RunEnding::OutOfMemory), ..ServiceRuns::default() });
    assert_says(&one(killed), "start-failure", &["lack of memory"]);
}

#[test]
fn an_unknown_failure_is_not_guessed() {
    let sample =
        stop(etcd_cluster(3), vec![("n2", stopped_machine(r#"{"level":"fatal","msg":"something new"}"#))]);
    assert_says(&sample, "start-failure", &["no known cause. Last error: something new"]);
    assert!(!read(&sample, "quorum-margin").contains(FOLLOWS.text));
}

#[test]
fn a_server_that_was_asked_at_a_wrong_address_is_not_blamed() {
    let mut sample = etcd_cluster(1).stop_member("n1");
    let refused = Trouble::new(TroubleKind::ConnectionRefused, "nothing listens on that port");
    sample.0.common.endpoints.iter_mut().for_each(|at| at.reach = Reachability::Failed(refused.clone()));
    let machine = MemberMachine {
        activity: Observed::Known(ServerActivity::Running),
        endpoint: Some("https://10.9.9.9:2379".into()),
        ..stopped_machine("")
    };
    sample.0.common.machines.insert("n1".into(), Observed::Known(machine));
    assert_says(&sample, "start-failure", &["listens at https://10.9.9.9:2379", "Give clients that address"]);
}

#[test]
fn a_consul_server_that_autopilot_removed_is_repaired_and_not_added() {
    let mut sample = consul_cluster(2);
    sample.0.common.machines.insert("n3".into(), Observed::Known(stopped_machine("")));
    assert_says(&sample, "even-voters", &[FOLLOWS.text]);
}

#[test]
fn a_jvm_that_was_told_to_stop_has_not_failed() {
    let service = Some(ServiceRuns { ending: Some(RunEnding::ExitCode(143)), ..ServiceRuns::default() });
    let sample = stop(zookeeper_ensemble(3), vec![("n2", MemberMachine { service, ..stopped_machine("") })]);
    assert_says(&sample, "start-failure", &["It is stopped."]);
}

#[test]
fn the_disk_tells_apart_what_the_log_of_zookeeper_does_not() {
    let with = |line: &str, disk| {
        let log =
            Observed::Known(crate::causes::read_log(line.as_bytes(), BackendKind::Zookeeper).expect("a log"));
        stop(zookeeper_ensemble(3), vec![("n2", MemberMachine { log, ..with_disk(disk) })])
    };
    let whole = DiskState { has_data: true, ..DiskState::default() };
    let unwritable = "DatadirException: Cannot write to data directory /data/version-2";
    assert_says(&with(unwritable, whole.clone()), "start-failure", &["chown -R"]);
    let read_only = DiskState { is_read_only: true, ..whole.clone() };
    assert_says(&with(unwritable, read_only), "start-failure", &["mounted read-only"]);
    let alias = DiskState { is_log_dir_alias: true, ..whole };
    assert_says(&with("Log directory has snapshot files", alias), "start-failure", &["Move no file"]);
}

#[test]
fn a_member_that_serves_alone_beside_its_old_cluster_is_not_healthy() {
    let mut sample = etcd_cluster(1);
    let machine = MemberMachine {
        activity: Observed::Known(ServerActivity::Running),
        is_called_by_other_cluster: true,
        ..stopped_machine("request cluster ID mismatch")
    };
    sample.0.common.machines.insert("n1".into(), Observed::Known(machine));
    assert_eq!(quorum::assess_quorum(&sample.0.common).state, QuorumState::AtRisk);
    assert_says(&sample, "start-failure", &["a cluster of its own", "Decide which cluster"]);
}

#[test]
fn a_server_that_answers_is_stopped_before_it_is_replaced() {
    let advice = describe_replacement("n2", &stopped_machine(""), &zookeeper_ensemble(3).0.common);
    assert!(advice.to_string().starts_with("Stop it. Then give it new data"), "{advice}");
}

#[test]
fn a_consul_server_in_another_datacenter_is_named_without_a_line_of_its_log() {
    let mut sample = consul_cluster(3);
    let Observed::Known(settings) = &mut sample.consul_facts_mut().members[2].settings else {
        unreachable!("a sample")
    };
    settings.datacenter = "dc2".into();
    let machine = MemberMachine { activity: Observed::Known(ServerActivity::Running), ..stopped_machine("") };
    sample.0.common.machines.insert("n3".into(), Observed::Known(machine));
    assert_says(&sample, "start-failure", &["datacenter dc2, and its leader is in dc1"]);
}

const ETCD_REFUSAL: &str = r#"{"level":"warn","msg":"prober detected unhealthy status","error":"x509: certificate is valid for a, not 10.0.0.3"}"#;

fn with_running(sample: TestFacts, kind: TroubleKind, log: &str) -> TestFacts {
    let mut sample = sample.make_unreachable("n2", kind);
    let log = crate::causes::read_log(log.as_bytes(), sample.0.common.backend).expect("a log");
    let machine = MemberMachine {
        activity: Observed::Known(ServerActivity::Running),
        log: Observed::Known(log),
        ..MemberMachine::default()
    };
    sample.0.common.machines.insert("n2".to_owned(), Observed::Known(machine));
    sample
}

#[test]
fn the_log_of_a_server_that_hangs_names_no_cause() {
    let logs = [
        (etcd_cluster as fn(_) -> _, ETCD_REFUSAL),
        (
            zookeeper_ensemble,
            "ERROR [QuorumPeer] - Failed to verify host: SSLPeerUnverifiedException: Certificate for <10.0.0.3> doesn't match",
        ),
        (
            consul_cluster,
            "[WARN]  agent.server.memberlist.lan: memberlist: ignoring alive message for 'n3': Member 'n3' part of wrong datacenter 'dc2'",
        ),
        (
            consul_cluster,
            "[ERROR] agent.server.raft: failed to make requestVote RPC: error=\"dial tcp 10.0.0.2:0->10.0.0.1:8300: i/o timeout\"",
        ),
    ];
    for (cluster, log) in logs {
        assert_says(&with_running(cluster(3), TroubleKind::ServerError, log), "start-failure", &["Log: "]);
        let mut hanging = with_running(cluster(3), TroubleKind::NoAnswer, log);
        hanging.member_mut("n2").trouble.as_mut().expect("a trouble").add_silent_peer_port();
        assert!(
            matches!(judge(&hanging.0.common, hanging.0.native.consul()), Outcome::NothingToCheck(_)),
            "{log}"
        );
        assert_says(&hanging, "quorum-margin", &["restart it on its own disk"]);
    }
}

#[test]
fn a_cause_that_silences_a_server_is_named() {
    let log = "WARN [NIOServerCxnFactory.AcceptThread] - java.io.IOException: Too many open files";
    let sample = with_running(zookeeper_ensemble(3), TroubleKind::NoAnswer, log);
    assert_says(&sample, "start-failure", &["limit of open files"]);
}

#[test]
fn etcd_that_waits_for_a_leader_does_not_hang() {
    let sample = with_running(etcd_cluster(3), TroubleKind::NoAnswer, ETCD_REFUSAL);
    assert_says(&sample, "start-failure", &["not valid for that address"]);
}

#[test]
fn a_fix_for_a_peer_says_when_the_quorum_needs_that_peer() {
    let fix = |size| {
        read(&with_running(etcd_cluster(size), TroubleKind::ServerError, ETCD_REFUSAL), "start-failure")
    };
    assert!(fix(3).contains("pauses the cluster"), "{}", fix(3));
    assert!(!fix(5).contains("pauses the cluster"), "{}", fix(5));
}

#[test]
fn gossip_shows_that_a_peer_behind_a_closed_port_runs() {
    let line = "[ERROR] agent.server.raft: failed to make requestVote RPC: error=\"dial tcp 10.0.0.3:0->10.0.0.1:8300: i/o timeout\"";
    let log = crate::causes::read_log(line.as_bytes(), BackendKind::Consul).expect("a log");
    let running = MemberMachine {
        activity: Observed::Known(ServerActivity::Running),
        log: Observed::Known(log),
        ..MemberMachine::default()
    };
    let cut_off = |sample: TestFacts| {
        let mut sample = sample.stop_member("n1").stop_member("n2");
        sample.0.common.machines.insert("n3".to_owned(), Observed::Known(running.clone()));
        sample
    };
    assert_says(
        &cut_off(consul_cluster(3)),
        "start-failure",
        &["cannot connect to its peer at 10.0.0.1:8300"],
    );
    let failed = consul_cluster(3).with_gossip(|servers| servers[0].status = "failed".into());
    let failed = cut_off(failed);
    assert!(matches!(judge(&failed.0.common, failed.0.native.consul()), Outcome::NothingToCheck(_)));
}

#[test]
fn the_unread_files_of_a_stopped_consul_server_are_inspected_before_its_start() {
    let advise = |sample, is_damaged| {
        let machine = with_disk(DiskState { has_data: true, is_damaged, ..DiskState::default() });
        read(&stop(sample, vec![("n2", machine)]), "start-failure")
    };
    assert!(advise(consul_cluster(3), None).contains("`quorate inspect '/var/lib/my etcd'`"));
    assert!(!advise(consul_cluster(3), Some(false)).contains("quorate inspect"));
    assert!(!advise(etcd_cluster(3), None).contains("quorate inspect"));
}

#[test]
fn a_stopped_member_whose_log_was_not_compared_may_not_restart() {
    let may_restart = |is_history_unread| {
        let start = crate::facts::StartFacts {
            has_data: Observed::Known(true),
            is_history_unread,
            ..Default::default()
        };
        let machine = MemberMachine { start: Some(start), ..stopped_machine("") };
        let sample = stop(zookeeper_ensemble(3), vec![("n2", machine)]);
        let findings =
            crate::checks::check_restart(&sample.0, "n2", &Policy::default(), &[]).expect("a member");
        findings.iter().all(|finding| finding.status == Status::Pass)
    };
    assert!(may_restart(false) && !may_restart(true));
}
