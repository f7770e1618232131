use super::*;
use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, etcd_cluster};
use crate::facts::{DataStorage, DisruptionBudget, Observed, QuorumNeed, ServerContainer, TroubleKind};
use crate::finding::Prohibition;
use crate::finding::Severity::{Critical, Info, Warning};
use jiff::SignedDuration;

const YEAR_HOURS: i64 = 8760;

/// Three pods with no fault, whose claims were created so many hours ago.
fn in_pods(
    claim_hours: [i64; 3],
    change: impl FnOnce(&mut StatefulSet, &mut [ServerContainer]),
) -> TestFacts {
    let mut sample = etcd_cluster(3);
    let ago = |hours| Some(sample.0.taken_at - SignedDuration::from_hours(hours));
    let pod = |(at, hours): (usize, i64)| ServerContainer {
        name: format!("pod-{at}"),
        member_name: format!("n{}", at + 1),
        node: Some(format!("node{at}")),
        storage: Observed::Known(DataStorage::Durable),
        volume_created_at: ago(hours),
        is_ready: Some(true),
        ..ServerContainer::default()
    };
    let mut containers: Vec<ServerContainer> = claim_hours.into_iter().enumerate().map(pod).collect();
    let mut set = StatefulSet {
        created_at: ago(YEAR_HOURS),
        liveness: Observed::Known(QuorumNeed::Never),
        readiness: Observed::Known(QuorumNeed::Always),
        removes_on_stop: Observed::Known(false),
        budgets: Observed::Known(vec![DisruptionBudget { name: "one".into(), allowed: 1 }]),
        ..StatefulSet::default()
    };
    change(&mut set, &mut containers);
    sample.0.common.workload = Some(Workload { containers, stateful_set: Some(set), ..Workload::default() });
    sample
}

pub(super) fn with(change: impl FnOnce(&mut StatefulSet, &mut [ServerContainer])) -> TestFacts {
    in_pods([YEAR_HOURS; 3], change)
}

#[test]
fn a_sound_stateful_set_passes_and_other_clusters_are_not_judged() {
    for check in CHECKS {
        assert!(matches!(with(|_, _| {}).run_check(check), Outcome::Clear(_)), "{}", check.slug);
        assert!(matches!(etcd_cluster(3).run_check(check), Outcome::NotApplicable(_)), "{}", check.slug);
    }
}

#[test]
fn each_fault_of_the_spec_has_its_check() {
    assert_problems(&node_spread::CHECK, &with(|_, pods| pods[0].node = pods[1].node.clone()), &[Warning]);
    assert_unknown(&node_spread::CHECK, &with(|_, pods| pods[0].node = None), Warning);
    assert_problems(
        &disruption_budget::CHECK,
        &with(|set, _| set.budgets = Observed::Known(Vec::new())),
        &[Warning],
    );
    let loose = vec![DisruptionBudget { name: "two".into(), allowed: 2 }];
    assert_problems(
        &disruption_budget::CHECK,
        &with(|set, _| set.budgets = Observed::Known(loose)),
        &[Warning],
    );
    assert_unknown(
        &disruption_budget::CHECK,
        &with(|set, _| set.budgets = Observed::unknown("forbidden")),
        Warning,
    );
    assert_problems(
        &claim_retention::CHECK,
        &with(|set, _| set.deletes_claims_on_scale_down = true),
        &[Warning],
    );
    assert_problems(&claim_retention::CHECK, &with(|set, _| set.deletes_claims_with_itself = true), &[Info]);
    assert_problems(
        &liveness_probe::CHECK,
        &with(|set, _| set.liveness = Observed::Known(QuorumNeed::Always)),
        &[Warning],
    );
    assert_problems(&pod_order::CHECK, &with(|set, _| set.is_ordered = true), &[Warning]);
}

#[test]
fn a_quorum_without_a_ready_pod_is_critical() {
    let ready = |count: usize| {
        with(|_, pods| pods.iter_mut().enumerate().for_each(|(at, pod)| pod.is_ready = Some(at < count)))
    };
    assert_problems(&ready_pods::CHECK, &ready(0), &[Critical]);
    assert_problems(&ready_pods::CHECK, &ready(1), &[]);
    assert_problems(&ready_pods::CHECK, &ready(0).stop_member("n2").stop_member("n3").without_leader(), &[]);
}

#[test]
fn what_a_new_pod_would_lose_forbids_its_restart() {
    let in_empty_dir = with(|_, pods| pods[0].storage = Observed::Known(DataStorage::PodVolume));
    assert_eq!(in_empty_dir.prohibitions_of(&ephemeral_data::CHECK), [Prohibition::Restart]);
    for hook in [Observed::Known(true), Observed::unknown("it runs a script")] {
        assert_eq!(
            with(|set, _| set.removes_on_stop = hook).prohibitions_of(&stop_hook::CHECK),
            [Prohibition::Restart]
        );
    }
}

#[test]
fn new_volumes_are_critical_while_the_old_one_does_not_serve() {
    let check = &empty_members::CHECK;
    let sample = |hours| in_pods(hours, |_, _| {});
    let without = |hours, name| sample(hours).make_unreachable(name, TroubleKind::ConnectionRefused);
    assert_problems(check, &sample([1, 1, YEAR_HOURS]), &[Warning]);
    assert_problems(check, &sample([1, 1, 1]), &[Warning]);
    assert_problems(check, &without([1, 1, YEAR_HOURS], "n3"), &[Critical]);
    assert_problems(check, &sample([100, 100, YEAR_HOURS]).without_leader(), &[Critical]);
    for (id, severity) in
        [(sample([1; 3]).0.common.cluster_ids.concat(), Warning), ("other".into(), Critical)]
    {
        assert_problems(
            check,
            &in_pods([1, 1, YEAR_HOURS], |set, _| set.filled_cluster = Some(id.clone())),
            &[severity],
        );
    }
    // Scaled up, or long ago.
    assert_problems(check, &sample([YEAR_HOURS, 1, 1]), &[]);
    assert_problems(check, &without([YEAR_HOURS, 1, 1], "n1"), &[Warning]);
    assert_problems(check, &without([100, 100, YEAR_HOURS], "n3"), &[]);
    assert_unknown(check, &with(|set, _| set.unread_claims = Some("forbidden".into())), Warning);
}

#[test]
fn a_zookeeper_survivor_that_has_joined_a_new_ensemble_has_lost_its_data() {
    let judge = |epoch: u64, own_nodes| {
        let mut sample = crate::checks::testing::zookeeper_ensemble(3);
        let scale = |set: &mut StatefulSet, _: &mut _| set.scaled_at = set.created_at;
        sample.0.common.workload = in_pods([YEAR_HOURS, 1, 1], scale).0.common.workload;
        for (name, nodes) in [("n1", own_nodes), ("n2", 5), ("n3", 5)] {
            let srvr = sample.srvr_mut(name);
            (srvr.zxid, srvr.nodes) = (epoch << 32 | 7, Some(nodes));
        }
        let outcome = empty_members::CHECK.run(&sample.0, &Default::default());
        let crate::finding::Outcome::Judged { problems, .. } = outcome else { unreachable!("{outcome:?}") };
        (problems[0].severity, problems[0].sentence().ends_with("the old data is gone"))
    };
    assert_eq!(
        [judge(1, 5), judge(1, 84), judge(2, 5)],
        [(Critical, true), (Critical, false), (Warning, false)]
    );
}

#[test]
fn no_remedy_starts_empty_members_or_scales_the_stateful_set() {
    use crate::checks::{Selection, evaluate_checks};
    let remedies = |hours| {
        let sample = in_pods(hours, |_, _| {}).stop_member("n1").stop_member("n2");
        let findings = evaluate_checks(&sample.0, &Default::default(), &[], &Selection::default());
        move |slug| findings.iter().find(|one| one.check.slug == slug).and_then(|one| one.remedy).expect(slug)
    };
    let emptied = remedies([1, 1, YEAR_HOURS]);
    assert_eq!(emptied("quorum-lost"), super::remedies::USE_OLD_VOLUMES);
    assert!(emptied("empty-members").text.starts_with("Do not restart"));
    assert!(remedies([YEAR_HOURS; 3])("quorum-lost").text.contains("do not scale to 0"));
}
