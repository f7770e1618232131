//! The one pipeline of a recovery: relate the disks, classify the members, choose the source and the destination, and build the
//! steps. A system supplies its member list, its data and its steps.

use super::classify::classify_members;
use super::copy_table::UsedData;
use super::destination::Destination;
use super::lost_members::{check_host_rights, check_hosts_answer, check_quorum_state, describe_assumed_dead};
use super::second_run::refuse_second_run;
use super::situation::Situation;
use super::{etcd, reseed};
use crate::facts::{BackendKind, CommonFacts};
use crate::plan::Plan;
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::quorum::assess_quorum;
use crate::site::declarations::check_declarations;

/// What a system makes of the members that are left.
pub(super) struct Draft {
    pub(super) plan: Plan,
    pub(super) used: UsedData,
}

/// A refusal also lists what would be refused next, once the operator has supplied what it asks for.
pub fn plan_recovery(situation: &Situation) -> Result<Plan, Refusal> {
    let mut refusal = match plan_for_system(situation) {
        Ok(plan) => return Ok(situation.advise_on_applications(plan)),
        Err(refusal) => refusal,
    };
    let mut supplied = situation.clone();
    while supply_missing(&mut supplied, &refusal) {
        if let Err(next) = plan_for_system(&supplied) {
            refusal.add(next);
        }
    }
    // Its servers are best stopped before anybody is called dead.
    if let Some(other) = situation.find_other_cluster().filter(|_| !refusal.unproven.is_empty()) {
        refusal.add(Refusal::new(RefusalRule::Undecided, other.record.evidence, other.safe_way));
    }
    Err(refusal)
}

fn plan_for_system(situation: &Situation) -> Result<Plan, Refusal> {
    Refusal::refuse_keeper(&situation.facts)?;
    let plan = build_plan(situation);
    if !matches!(&plan, Err(refusal) if refusal.rule == RefusalRule::HasQuorum) {
        crate::distribution::check_recovery(None, Some(&situation.facts))?;
    }
    let mut plan = plan?;
    // The plan for containers gets further steps first.
    if !situation.sites.values().any(crate::site::Site::is_container) {
        super::lasting::enable_members(&mut plan, situation);
    }
    super::successor::review_successor(plan.with_hash(), situation.abandoned.as_ref())
}

/// The order of the refusals is the order in which an operator meets them.
pub(super) fn build_plan(seen: &Situation) -> Result<Plan, Refusal> {
    let situation = &seen.without_empty_members()?;
    let backend = situation.facts.common.backend;
    let mut common = match backend {
        BackendKind::Etcd => etcd::determine_membership(situation),
        BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => {
            reseed::list_old_members(situation)
        }
    };
    let mut destination = situation.find_destination(&mut common);
    let common = &common;
    etcd::refuse_several_clusters(situation, common)?;
    check_hosts(situation, common, &destination)?;
    let classify = |destination: &Destination| classify_members(situation, common, destination);
    let (draft, assumed) = match backend {
        BackendKind::Etcd if let Some(draft) = etcd::plan_restart(situation, common, &destination)? => {
            (draft, Vec::new())
        }
        BackendKind::Etcd => {
            check_quorum_state(situation, common)?;
            let cluster_id = etcd::identify_old_cluster(situation, common)?;
            let left = classify(&destination)?;
            (etcd::draft_plan(situation, common, &mut destination, &cluster_id)?, left.assumed)
        }
        BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => {
            check_quorum_state(situation, common)?;
            // The probes are checked before the members: while the kubelet pauses, the server that is left looks lost.
            reseed::check_liveness_probes(situation)?;
            let left = classify(&destination)?;
            (reseed::draft_plan(situation, common, &mut destination, &left)?, left.assumed)
        }
    };
    let Draft { mut plan, used } = draft;
    plan.statements = describe_assumed_dead(situation, &assumed, &plan);
    // The hazards about the data come before those of a system.
    let of_system =
        std::mem::replace(&mut plan.open_hazards, situation.other_disks.hazard.iter().cloned().collect());
    seen.weigh_copies(&mut plan, situation, common, &used);
    situation.describe_replacement(&mut plan, common, &used.position);
    situation.confirm_backup_origin(&mut plan)?;
    plan.open_hazards.extend(situation.find_other_cluster().into_iter().chain(of_system));
    Ok(plan.with_hash())
}

/// Runs before the quorum is judged: a slow host also leaves that unknown, and is not a dead one.
fn check_hosts(
    situation: &Situation,
    common: &CommonFacts,
    destination: &Destination,
) -> Result<(), Refusal> {
    if assess_quorum(common).state.is_serving() && !situation.replaces_data {
        return Ok(());
    }
    check_host_rights(situation)?;
    check_hosts_answer(situation)?;
    refuse_second_run(situation)?;
    check_declarations(&situation.sites, common, destination.list_new_elsewhere(situation))
}

/// Returns whether the situation has changed. A member that only has to be started is not taken for dead: what a recovery
/// would need then is no help, and leads away from the way that loses nothing.
fn supply_missing(situation: &mut Situation, refusal: &Refusal) -> bool {
    let mut has_changed = false;
    for reason in refusal.list_reasons() {
        for name in &reason.unproven {
            if !situation.assumed_dead.contains(name) {
                situation.assumed_dead.push(name.clone());
                has_changed = true;
            }
        }
        let is_moving = situation.may_have_moved();
        let supplied = match (reason.rule, &mut situation.backup_origin) {
            (RefusalRule::NoLogin, _) => &mut situation.has_login,
            (RefusalRule::OtherCluster, Some(origin)) if !is_moving => &mut origin.may_be_foreign,
            (RefusalRule::HasQuorum, Some(_)) => &mut situation.replaces_data,
            _ => continue,
        };
        has_changed |= !std::mem::replace(supplied, true);
    }
    has_changed
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::Observed;
    use crate::recover::testing::sample_situation;

    #[test]
    fn a_hint_keeps_the_names_that_were_given() {
        let mut situation = sample_situation();
        situation.assumed_dead = vec!["n2".to_owned()];
        situation.sites.retain(|name, _| name == "n1");
        let refusal = plan_recovery(&situation).expect_err("n3 may still run");
        assert!(refusal.instead.to_string().contains("--assume-dead=n2,n3"), "{}", refusal.instead);
    }

    #[test]
    fn a_refusal_lists_all_that_is_missing() {
        let mut situation = sample_situation();
        situation.assumed_dead.clear();
        situation.sites.retain(|name, _| name == "n1");
        let site = situation.sites.get_mut("n1").expect("a site");
        site.free = Observed::Known(1);
        site.etcd.tool = Observed::unknown("not on PATH");
        let refusal = plan_recovery(&situation).expect_err("refused");
        let rules: Vec<RefusalRule> = refusal.list_reasons().map(|reason| reason.rule).collect();
        assert_eq!(rules, [RefusalRule::NotProvenDead, RefusalRule::NoSpace, RefusalRule::NoTool]);
        assert!(refusal.instead.to_string().contains("--assume-dead=n2,n3"), "{}", refusal.instead);
    }
}
