//! What is left of the plan of a recovery without a member.

use super::testing::SampleLayout;
use crate::plan::{MemberOutcome, Undo};

#[test]
fn a_lost_joiner_leaves_no_step_and_no_address() {
    let whole = SampleLayout::Whole.plan();
    let plan = whole.without_members(&["n3".to_owned()]);
    let steps = serde_json::to_string(
        &plan.steps.iter().map(|step| (&step.action, &step.pre, &step.effect)).collect::<Vec<_>>(),
    );
    let steps = steps.expect("steps are stored");
    assert!(!steps.contains("/data/n3") && steps.contains("/data/n2"));
    assert!(
        steps.contains(r#""endpoints":["http://n1:2379","http://n2:2379"]"#)
            && steps.contains(r#""voters":2"#)
    );
    assert_eq!((plan.members[2].becomes, &plan.hash), (MemberOutcome::LeftOut, &whole.hash));
    assert!(whole.uses_member(&whole.members[2]) && !plan.uses_member(&plan.members[2]));
}

#[test]
fn without_the_first_member_a_joiner_that_has_started_stays() {
    let plan = SampleLayout::Whole.plan().without_members(&["n1".to_owned()]);
    let start = plan.steps.iter().find(|step| step.id.ends_with("-start-n2")).expect("a start");
    assert!(matches!(start.undo, Undo::Impossible(_)));
}
