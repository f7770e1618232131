//! The result of a recovery lasts through a reboot: the service of each member that it keeps is enabled.

use super::situation::Situation;
use crate::plan::run_files::FINISHED;
use crate::plan::{AnyOperation, MemberOutcome, MemberPlan, Phase, Plan, Step, StepList};
use crate::site::Site;

/// Adds the steps, and numbers all steps again. The plan then needs a new hash. Containers come last, after the end of their hold.
pub(super) fn enable_members(plan: &mut Plan, situation: &Situation) {
    for member in plan.members.clone().iter().filter(|member| member.becomes != MemberOutcome::LeftOut) {
        let Some(site) = situation.sites.get(&member.name) else { continue };
        plan.notes.extend(site.advise_on_boot(&member.name));
        let at = find_place(plan, member, site);
        let phase = plan.steps[..at].last().map_or(Phase::Finish, |step| step.phase);
        let mut added = StepList::default();
        added.enable_server(&member.name, site, phase);
        plan.steps.splice(at..at, added.0);
    }
    for (at, step) in plan.steps.iter_mut().enumerate() {
        let slug = step.id.split_once('-').map_or("", |(_, slug)| slug);
        step.id = format!("{:02}-{slug}", at + 1);
    }
}

/// Right after the work on a member that the plan starts: its script needs no further turn then, and a run that is abandoned later
/// leaves it enabled.
fn find_place(plan: &Plan, member: &MemberPlan, site: &Site) -> usize {
    if site.is_container() {
        return plan.steps.len();
    }
    let steps = &plan.steps[..plan.steps.iter().position(marks_end).unwrap_or(plan.steps.len())];
    let is_own = |step: &Step| plan.find_step_member(step) == Some(member);
    let is_started = steps.iter().any(|step| is_own(step) && step.action.operation().starts_server());
    steps.iter().rposition(is_own).filter(|_| is_started).map_or(steps.len(), |last| last + 1)
}

/// For other machines, the run is over after this step.
fn marks_end(step: &Step) -> bool {
    matches!(&step.action, AnyOperation::WriteFile(mark) if mark.path.extension().is_some_and(|end| end == FINISHED))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::{BootSetting, BootStart, ManualStart, Observed};
    use crate::plan::Undo;
    use crate::recover::plan_recovery;
    use crate::recover::testing::sample_situation;

    fn plan_with(boot: &BootStart) -> Plan {
        let mut situation = sample_situation();
        situation.sites.values_mut().for_each(|site| site.boot = Observed::Known(boot.clone()));
        plan_recovery(&situation).expect("a plan")
    }

    fn manual(setting: Option<BootSetting>) -> BootStart {
        BootStart::Manual(ManualStart { why: "the unit etcd is disabled".into(), command: None, setting })
    }

    #[test]
    fn each_disabled_member_is_enabled_after_its_start_and_disabled_by_a_rollback() {
        let plan = plan_with(&manual(Some(BootSetting::Disabled)));
        let find = |slug: String| plan.steps.iter().position(|step| step.id.ends_with(&slug)).expect(&slug);
        for name in ["n1", "n2", "n3"] {
            let at = find(format!("-enable-{name}"));
            assert!(find(format!("-start-{name}")) < at && !plan.steps[..at].iter().any(marks_end), "{name}");
            assert_eq!(plan.steps[at].id, format!("{:02}-enable-{name}", at + 1));
            let Undo::By { action, .. } = &plan.steps[at].undo else {
                unreachable!("{name} is not put back")
            };
            assert!(
                matches!(&**action, AnyOperation::SetBootStart(set) if set.setting == BootSetting::Disabled)
            );
        }
        assert_eq!(plan.hash, plan.clone().with_hash().hash);
    }

    #[test]
    fn other_services_get_no_step() {
        for boot in [BootStart::Automatic, BootStart::Hidden, manual(None)] {
            let plan = plan_with(&boot);
            assert!(
                !plan.steps.iter().any(|step| matches!(step.action, AnyOperation::SetBootStart(_))),
                "{boot:?}"
            );
            let has_note = plan.notes.iter().any(|note| note.contains("stays down after a reboot"));
            assert_eq!(has_note, boot == manual(None));
        }
    }
}
