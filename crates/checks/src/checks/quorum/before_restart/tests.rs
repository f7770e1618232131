use super::*;
use crate::checks::testing::{TestFacts, consul_cluster, etcd_cluster, zookeeper_ensemble};
use crate::facts::{ListenerKind, MembershipSource, QuorumRead, TroubleKind};

fn find_prohibitions(sample: &TestFacts) -> Prohibitions {
    Prohibitions::find(&sample.0, &Policy::default())
}

fn restart_severity(sample: &TestFacts, name: &str) -> Option<Severity> {
    let members = find_members(&sample.0, name);
    let [member] = members.as_slice() else { unreachable!("{name} is one member") };
    match judge_restart(&sample.0, member, &find_prohibitions(sample), &Policy::default()).outcome {
        Outcome::Judged { problems, gaps } => {
            problems.iter().map(|h| h.severity).max().or_else(|| gaps.iter().map(|_| Severity::Info).max())
        }
        _ => None,
    }
}

#[test]
fn a_follower_can_restart_and_a_leader_with_a_warning() {
    for sample in [etcd_cluster(3), zookeeper_ensemble(3), consul_cluster(3)] {
        assert_eq!(restart_severity(&sample, "n2"), None);
        assert_eq!(restart_severity(&sample, "n1"), Some(Severity::Warning), "the leader");
    }
}

#[test]
fn with_one_voter_down_only_that_voter_can_restart() {
    for sample in [
        etcd_cluster(3).stop_member("n3"),
        zookeeper_ensemble(3).stop_member("n3"),
        consul_cluster(3).stop_member("n3"),
    ] {
        assert_eq!(restart_severity(&sample, "n2"), Some(Severity::Critical));
        assert_eq!(restart_severity(&sample, "n3"), None);
    }
    assert_eq!(restart_severity(&etcd_cluster(5).stop_member("n3"), "n2"), None, "five tolerate two");
    assert_eq!(restart_severity(&etcd_cluster(2), "n2"), Some(Severity::Critical));
    assert_eq!(restart_severity(&zookeeper_ensemble(1), "n1"), Some(Severity::Critical));
}

#[test]
fn a_name_that_several_servers_may_have_is_safe_only_if_each_may_restart() {
    let uncertain = |mut sample: TestFacts| {
        for member in &mut sample.0.common.members {
            member.possible_names = vec!["server.1".into(), "server.2".into(), "server.3".into()];
        }
        judge_uncertain_restart(&sample.0, "server.3", &find_prohibitions(&sample), &Policy::default())
    };
    assert!(matches!(uncertain(zookeeper_ensemble(3)), Outcome::Clear(_)), "each of them may restart");
    let Outcome::Judged { problems, gaps } = uncertain(zookeeper_ensemble(3).stop_member("n1")) else {
        unreachable!("it may be one of the two that serve")
    };
    assert!(problems.is_empty() && gaps[0].missing.as_str().contains("n2 or n3"), "{gaps:?}");
}

#[test]
fn an_unlisted_zookeeper_server_may_not_start_again() {
    for (mut sample, forbidden) in
        [(zookeeper_ensemble(3), Some(Severity::Critical)), (consul_cluster(3), None)]
    {
        let third = sample.0.common.members.pop().expect("a member");
        sample.0.common.unlisted = vec![Member { voter: false, role: Role::Unlisted, ..third }];
        assert_eq!(restart_severity(&sample, "n3"), forbidden);
    }
}

#[test]
fn a_voter_that_only_this_machine_cannot_reach_may_be_needed() {
    let silent = |sample: TestFacts, name| sample.make_unreachable(name, TroubleKind::ConnectTimeout);
    assert_eq!(restart_severity(&silent(zookeeper_ensemble(3), "n3"), "n3"), None, "two others serve");
    let mut sample = silent(silent(zookeeper_ensemble(3), "n3"), "n2");
    sample.member_mut("n1").quorum_read = Observed::Known(QuorumRead::Served { ms: 1.0 });
    assert_eq!(restart_severity(&sample, "n3"), Some(Severity::Info), "unknown: n1 and n3 may be the quorum");
}

#[test]
fn a_silent_voter_is_needed_unless_the_others_are_in_step() {
    let silent = |sample: TestFacts, name| sample.make_unreachable(name, TroubleKind::ConnectTimeout);
    // This machine may be on the side of n1, and n2 and n3 may serve each other.
    let split = silent(silent(etcd_cluster(3), "n2"), "n3");
    assert_eq!(quorum::assess_quorum(&split.0.common).state, QuorumState::Lost);
    assert_eq!(restart_severity(&split, "n2"), Some(Severity::Info), "unknown");
    let mut sample = silent(etcd_cluster(3), "n2");
    assert_eq!(restart_severity(&sample, "n2"), None);
    sample.member_mut("n3").leader = Observed::Known(None);
    assert_eq!(restart_severity(&sample, "n2"), Some(Severity::Info), "n3 does not follow n1");
    let mut sample = silent(etcd_cluster(3), "n2");
    sample.status_mut("n3").raft_applied -= 1050;
    assert_eq!(restart_severity(&sample, "n2"), Some(Severity::Info), "n3 is behind");
    let mut sample = silent(etcd_cluster(3), "n2");
    sample.0.common.membership = Observed::Known(MembershipSource::Given);
    assert_eq!(restart_severity(&sample, "n2"), Some(Severity::Info), "there may be more voters");
}

#[test]
fn of_two_members_with_one_name_the_living_one_may_be_meant() {
    let mut sample = etcd_cluster(3).stop_member("n2");
    for name in ["n2", "n3"] {
        sample.member_mut(name).name = "default".into();
    }
    assert_eq!(find_members(&sample.0, "default").len(), 2);
    let outcome =
        judge_uncertain_restart(&sample.0, "default", &find_prohibitions(&sample), &Policy::default());
    let Outcome::Judged { problems, gaps } = outcome else { unreachable!("n3 is needed") };
    assert!(
        problems.is_empty() && gaps[0].missing.as_str().contains("https://10.0.0.3:2379 (id 3)"),
        "{gaps:?}"
    );
    assert!(!gaps[0].missing.as_str().contains("10.0.0.2"), "{gaps:?}");
}

#[test]
fn a_voter_that_is_behind_does_not_count() {
    let mut sample = zookeeper_ensemble(3);
    let zxid = sample.srvr_mut("n3").zxid - 5000;
    sample.zookeeper_member_mut("n3").zxid = Observed::Known(zxid);
    assert_eq!(restart_severity(&sample, "n2"), Some(Severity::Critical));
    let mut sample = consul_cluster(3);
    if let Observed::Known(health) = &mut sample.consul_facts_mut().health {
        health.servers.get_mut("3").expect("is there").healthy = false;
    }
    assert_eq!(restart_severity(&sample, "n2"), Some(Severity::Critical), "autopilot does not trust n3");
    let mut sample = etcd_cluster(3);
    sample.status_mut("n3").raft_applied -= 1050;
    assert_eq!(restart_severity(&sample, "n2"), Some(Severity::Critical));
}

/// The checks that `--before-restart` reports beside its refusal; `None` if it does not refuse.
fn refusal_causes(sample: &TestFacts, name: &str) -> Option<Vec<&'static str>> {
    let findings = crate::checks::check_restart(&sample.0, name, &Policy::default(), &[]).expect("a member");
    let (own, causes) = findings.split_first().expect("a finding");
    assert!(!own.summary.contains('{'), "{}", own.summary);
    let mut slugs: Vec<&str> = causes.iter().map(|cause| cause.check.slug).collect();
    slugs.dedup();
    (own.severity == Some(Severity::Critical)).then_some(slugs)
}

fn with_certificate(mut sample: TestFacts, name: &str, kind: ListenerKind, days_left: i64) -> TestFacts {
    let not_after = sample.0.taken_at + jiff::SignedDuration::from_hours(24 * days_left);
    let leaf = crate::facts::Certificate { not_after, ..crate::checks::testing::certificate(name) };
    let listener = sample.member_mut(name).listeners.iter_mut().find(|listener| listener.kind == kind);
    listener.expect("such a listener").chain = Observed::Known(vec![leaf]);
    sample
}

#[test]
fn an_expired_peer_certificate_forbids_the_restarts_that_need_it() {
    let expiry = Some(vec!["certificate-expiry"]);
    for cluster in [etcd_cluster, zookeeper_ensemble, consul_cluster] {
        let expired = |voters, name| with_certificate(cluster(voters), name, ListenerKind::Peer, -1);
        assert_eq!(refusal_causes(&expired(5, "n2"), "n2"), expiry, "it does not come back");
        assert_eq!(refusal_causes(&expired(3, "n3"), "n1"), expiry, "n2 and n3 elect no leader");
        assert_eq!(refusal_causes(&expired(5, "n1"), "n2"), expiry, "it cannot connect to the leader");
        assert_eq!(refusal_causes(&expired(5, "n3"), "n2"), None, "three others are enough");
        assert_eq!(refusal_causes(&expired(3, "n2").stop_member("n2"), "n2"), None, "it is down anyway");
        assert_eq!(refusal_causes(&with_certificate(cluster(3), "n2", ListenerKind::Peer, 2), "n2"), None);
        assert_eq!(refusal_causes(&with_certificate(cluster(3), "n2", ListenerKind::Client, -1), "n2"), None);
    }
}

#[test]
fn what_a_member_finds_at_its_next_start_forbids_only_its_own_restart() {
    let mut forced = etcd_cluster(3);
    forced.vars_mut("n2").cmdline.push("--force-new-cluster".into());
    let mut other_id = zookeeper_ensemble(3);
    other_id.zookeeper_local_mut("n2").start.myid = Some("9".into());
    let mut peers_file = consul_cluster(3);
    peers_file.consul_member_mut("n2").peers_json = Observed::Known(true);
    let mut in_memory = consul_cluster(3);
    in_memory.consul_settings_mut("n2").dev_mode = true;
    for (sample, cause) in [
        (forced, "unsafe-flags"),
        (other_id, "start-files"),
        (peers_file, "recovery-file"),
        (in_memory, "unsafe-flags"),
    ] {
        assert_eq!(refusal_causes(&sample, "n2"), Some(vec![cause]));
        assert_eq!(refusal_causes(&sample, "n3"), None, "{cause}");
    }
}

#[test]
fn a_voter_that_only_raft_counts_forbids_every_restart() {
    let mut sample = etcd_cluster(3);
    let members = ["1", "2", "3", "f00d"].map(|id| (id.to_owned(), Default::default())).into();
    let view = crate::facts::MembershipView { source: "1".into(), interface: "raft".into(), members };
    sample.0.common.views.push(view);
    assert_eq!(refusal_causes(&sample, "n3"), Some(vec!["membership-drift"]));
}

#[test]
fn a_peer_certificate_that_cannot_be_read_leaves_the_restart_undecided() {
    let mut sample = etcd_cluster(3);
    sample.member_mut("n2").listeners[1].chain = Observed::unknown("the handshake failed");
    assert_eq!(restart_severity(&sample, "n2"), Some(Severity::Info), "unknown");
    assert_eq!(restart_severity(&sample, "n3"), None);
    let mut firewalled = zookeeper_ensemble(3);
    let peer = firewalled.member_mut("n2").listeners.iter_mut().find(|l| l.kind == ListenerKind::Peer);
    let peer = peer.expect("a peer listener");
    (peer.plaintext, peer.chain) = (Observed::unknown("no answer"), Observed::unknown("no answer"));
    assert_eq!(restart_severity(&firewalled, "n2"), None, "nothing shows that it has a certificate");
}
