//! Voters that this machine cannot reach.

use crate::checks::testing::{TestFacts, consul_cluster, etcd_cluster, zookeeper_ensemble};
use crate::checks::{Selection, evaluate_checks};
use crate::facts::{NativeFacts, Observed, QuorumRead, Reason, Role, TroubleKind};
use crate::finding::Status;
use crate::policy::Policy;
use crate::quorum::{self, QuorumState};

/// The state, the failures that are tolerated, and the status of quorum-margin.
fn judge(mut sample: TestFacts) -> (QuorumState, Option<usize>, Status) {
    let witness = sample.0.common.members.iter_mut().find(|member| member.reachable).expect("a member");
    witness.quorum_read = Observed::Known(QuorumRead::Served { ms: 1.0 });
    quorum::mark_vouched_members(&mut sample.0);
    let quorum = quorum::assess_quorum(&sample.0.common);
    let findings = evaluate_checks(&sample.0, &Policy::default(), &[], &Selection::default());
    let margin = findings.iter().find(|finding| finding.check.slug == "quorum-margin").expect("a finding");
    (quorum.state, quorum.failures_until_stuck, margin.status)
}

const HEALTHY: (QuorumState, Option<usize>, Status) = (QuorumState::Healthy, Some(1), Status::Pass);
const AT_RISK: (QuorumState, Option<usize>, Status) = (QuorumState::AtRisk, Some(0), Status::Fail);
const SERVES: (QuorumState, Option<usize>, Status) = (QuorumState::Degraded, None, Status::Unknown);

#[test]
fn an_open_stream_of_etcd_is_no_sign_of_life() {
    let with_heard = |heard: &[&str]| {
        let mut sample = etcd_cluster(3).make_unreachable("n3", TroubleKind::ConnectTimeout);
        sample.metrics_mut("n1").heard_from = Some(heard.iter().map(|id| (*id).to_owned()).collect());
        judge(sample)
    };
    assert_eq!(with_heard(&["3"]), HEALTHY);
    assert_eq!(with_heard(&[]), AT_RISK, "its machine has lost power");
}

#[test]
fn a_follower_of_etcd_cannot_speak_for_another() {
    let hide = |sample: TestFacts, name| sample.make_unreachable(name, TroubleKind::ConnectTimeout);
    let mut sample = hide(hide(etcd_cluster(3), "n1"), "n3");
    sample.member_mut("n2").leader = Observed::Known(Some("1".into()));
    let with_read = |serves| {
        let mut sample = TestFacts(sample.0.clone());
        let NativeFacts::Etcd(etcd) = &mut sample.0.native else { unreachable!("facts of etcd") };
        etcd.serves_unseen.insert("3".into(), serves);
        judge(sample)
    };
    assert_eq!(with_read(true), HEALTHY);
    assert_eq!(with_read(false), AT_RISK, "it is cut off from its peers");
    assert_eq!(judge(sample), SERVES, "an open peer port is no sign that it serves");
}

#[test]
fn a_follower_of_zookeeper_tells_only_what_its_quorum_proves() {
    let through_follower = |third| {
        let mut sample = zookeeper_ensemble(3)
            .make_unreachable("n1", TroubleKind::AddressUnknown)
            .make_unreachable("n3", third);
        sample.member_mut("n1").role = Role::Unknown;
        sample.member_mut("n2").leader = Observed::unknown("a follower does not name its leader");
        judge(sample)
    };
    assert_eq!(through_follower(TroubleKind::AddressUnknown), SERVES);
    assert_eq!(through_follower(TroubleKind::ConnectionRefused), AT_RISK);
}

#[test]
fn the_machine_of_the_only_voter_shows_that_the_quorum_is_lost() {
    let mut facts = etcd_cluster(1).make_unreachable("n1", TroubleKind::ConnectTimeout).0.common;
    assert_eq!(quorum::assess_quorum(&facts).state, QuorumState::Unknown);
    quorum::mark_stopped_member(&mut facts, "n1");
    assert_eq!(quorum::assess_quorum(&facts).state, QuorumState::Lost);
}

#[test]
fn the_report_of_peers_permits_no_restart() {
    let mut sample =
        crate::checks::testing::consul_cluster(3).make_unreachable("n2", TroubleKind::AddressUnknown);
    sample.member_mut("n1").quorum_read = Observed::Known(QuorumRead::Served { ms: 1.0 });
    sample.member_mut("n2").is_vouched_for = true;
    let findings = crate::checks::check_restart(&sample.0, "n3", &Policy::default(), &[]).expect("a member");
    assert_eq!(findings[0].status, Status::Unknown, "n2 may have frozen a second ago");
}

#[test]
fn a_member_of_etcd_that_cannot_dial_speaks_for_no_peer() {
    let with_active = |active: &[&str]| {
        let hide = |sample: TestFacts, name| sample.make_unreachable(name, TroubleKind::DnsFailure);
        let mut sample = hide(hide(etcd_cluster(3), "n1"), "n3");
        sample.member_mut("n2").leader = Observed::Known(Some("1".into()));
        sample.metrics_mut("n2").active_peers = active.iter().map(|id| ((*id).to_owned(), 1.0)).collect();
        judge(sample)
    };
    assert_eq!(with_active(&[]), SERVES, "it does not even count the leader that has served its read");
    assert_eq!(with_active(&["1"]), AT_RISK);
}

#[test]
fn a_consul_server_that_fails_its_read_and_is_unhealthy_does_not_serve() {
    let with = |why: &str, after_ms, is_healthy| {
        let mut sample = consul_cluster(3);
        let member = sample.member_mut("n3");
        member.quorum_read = Observed::Known(QuorumRead::Failed {
            why: Reason::from_stored_text(why),
            after_ms,
            refused: false,
        });
        let id = member.id.clone();
        let Observed::Known(health) = &mut sample.consul_facts_mut().health else { unreachable!("a sample") };
        health.servers.entry(id).or_default().healthy = is_healthy;
        judge(sample)
    };
    assert_eq!(with("no answer", 5000.0, false), AT_RISK);
    assert_eq!(with("Raft leader not found in server lookup mapping", 5000.0, true), AT_RISK);
    assert_eq!(with("no answer", 5000.0, true), HEALTHY);
    assert_eq!(with("no answer", 200.0, false), HEALTHY, "the read may only have been slow");
}

#[test]
fn a_read_through_a_balancer_does_not_speak_for_a_server_without_a_leader() {
    let with_servers_behind = |behind: &[&str]| {
        let hide = |sample: TestFacts, name| sample.make_unreachable(name, TroubleKind::HostUnreachable);
        let mut sample = hide(hide(consul_cluster(3), "n2"), "n3");
        sample.member_mut("n1").leader = Observed::Known(None);
        sample.member_mut("n1").endpoint = Some(sample.0.common.endpoints[0].url.clone());
        sample.0.common.endpoints[0].shared_by = behind.iter().map(|id| (*id).to_owned()).collect();
        judge(sample).0
    };
    assert_eq!(with_servers_behind(&[]), QuorumState::Healthy, "an election ended between two requests");
    assert_eq!(with_servers_behind(&["1", "2"]), QuorumState::AtRisk);
}

#[test]
fn a_read_through_a_balancer_does_not_speak_for_an_unhealthy_server() {
    let with_health = |is_healthy| {
        let hide = |sample: TestFacts, name| sample.make_unreachable(name, TroubleKind::HostUnreachable);
        let mut sample = hide(hide(consul_cluster(3), "n1"), "n3");
        sample.member_mut("n2").leader = Observed::Known(Some("1".into()));
        sample.0.common.endpoints[1].shared_by = vec!["1".into(), "2".into()];
        let id = sample.member_mut("n2").id.clone();
        let Observed::Known(health) = &mut sample.consul_facts_mut().health else { unreachable!("a sample") };
        health.servers.entry(id).or_default().healthy = is_healthy;
        judge(sample)
    };
    assert_eq!([true, false].map(with_health), [HEALTHY, AT_RISK]);
}
