//! The planner of each system, and all that it misses at once.

use super::situation::Situation;
use super::{etcd, reseed};
use crate::facts::BackendKind;
use crate::plan::Plan;
use crate::plan::refusal::{Refusal, RefusalRule};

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
    Err(refusal)
}

fn plan_for_system(situation: &Situation) -> Result<Plan, Refusal> {
    Refusal::refuse_keeper(&situation.facts)?;
    let plan = match situation.facts.common.backend {
        BackendKind::Etcd => etcd::plan_recovery(situation),
        BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => reseed::plan_recovery(situation),
    };
    if !matches!(&plan, Err(refusal) if refusal.rule == crate::plan::refusal::RefusalRule::HasQuorum) {
        crate::distribution::check_recovery(None, Some(&situation.facts))?;
    }
    let mut plan = plan?;
    // The plan for containers gets further steps first.
    if !situation.sites.values().any(crate::site::Site::is_container) {
        super::lasting::enable_members(&mut plan, situation);
    }
    super::successor::review_successor(plan.with_hash(), situation.abandoned.as_ref())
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
