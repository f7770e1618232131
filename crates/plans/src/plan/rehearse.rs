//! A dry run: every precondition that is about the present state is checked; what an earlier step will bring about
//! is assumed. Nothing is changed and nothing is recorded.

use super::executor::{CheckResult, Driver, check_condition};
use super::{AnyCondition, Plan, Step};
use serde::Serialize;

/// What a rehearsal says of one step.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(deny_unknown_fields)]
pub struct StepRehearsal {
    pub step: String,
    #[serde(flatten)]
    pub verdict: RehearsalResult,
}

impl StepRehearsal {
    /// Why the step cannot be taken, as a clause.
    pub fn describe_obstacle(&self) -> Option<String> {
        match &self.verdict {
            RehearsalResult::AlreadyTrue | RehearsalResult::Ready { .. } => None,
            RehearsalResult::Blocked { what, why } => {
                Some(format!("step {} requires that {what}, but {why}", self.step))
            }
            RehearsalResult::Unseen { what, why } => {
                Some(format!("step {}: cannot check whether {what}: {why}", self.step))
            }
        }
    }

    /// The precondition that does not hold, or cannot be checked.
    pub fn find_obstacle<'a>(&self, plan: &'a Plan) -> Option<&'a AnyCondition> {
        let (RehearsalResult::Blocked { what, .. } | RehearsalResult::Unseen { what, .. }) = &self.verdict
        else {
            return None;
        };
        let step = plan.steps.iter().find(|step| step.id == self.step)?;
        step.pre.iter().find(|condition| condition.condition().describe() == *what)
    }
}

/// How a step stands before anything is done.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "verdict", rename_all = "kebab-case")]
pub enum RehearsalResult {
    /// The step's effect is there already.
    AlreadyTrue,
    /// Everything it needs is so, or will be through the steps before it.
    Ready {
        /// What could only be assumed, as phrases.
        assumed: Vec<String>,
    },
    /// It could not be done.
    Blocked { what: String, why: String },
    /// It cannot be seen whether it could be done.
    Unseen {
        what: String,
        /// Why the check is not possible.
        why: String,
    },
}

/// Rehearses the steps of the plan in order.
pub async fn rehearse(plan: &Plan, driver: &dyn Driver) -> Vec<StepRehearsal> {
    let mut rehearsed = Vec::new();
    for (at, step) in plan.steps.iter().enumerate() {
        // A server that runs now is stopped before the step that starts it.
        let is_undone_first = plan.steps[..at]
            .iter()
            .any(|earlier| step.effect.iter().any(|effect| may_change(earlier, effect)));
        let verdict =
            match plan.purpose.is_recovery() && !is_undone_first && is_already_done(step, driver).await {
                true => RehearsalResult::AlreadyTrue,
                false => rehearse_step(step, &plan.steps[..at], driver).await,
            };
        rehearsed.push(StepRehearsal { step: step.id.clone(), verdict });
    }
    rehearsed
}

async fn rehearse_step(step: &Step, before: &[Step], driver: &dyn Driver) -> RehearsalResult {
    let mut assumed = Vec::new();
    for condition in &step.pre {
        let what = condition.condition().describe();
        if before.iter().any(|earlier| earlier.effect.contains(condition) || may_change(earlier, condition)) {
            assumed.push(what);
            continue;
        }
        match check_condition(driver, condition).await {
            CheckResult::Yes => {}
            CheckResult::No(why) => return RehearsalResult::Blocked { what, why },
            CheckResult::Unknown(why) => return RehearsalResult::Unseen { what, why },
        }
    }
    RehearsalResult::Ready { assumed }
}

async fn is_already_done(step: &Step, driver: &dyn Driver) -> bool {
    for condition in &step.effect {
        if driver.check(condition).await != CheckResult::Yes {
            return false;
        }
    }
    true
}

/// Whether the step may change the answer to the condition: then it cannot be asked now.
fn may_change(step: &Step, condition: &AnyCondition) -> bool {
    let resources = step.action.operation().resources();
    resources.iter().any(|resource| condition.condition().is_changed_by(resource))
}
