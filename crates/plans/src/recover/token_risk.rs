//! Fencing tokens only grow if the higher numbers are in the files before a server starts. A recovery that cannot do this is
//! refused, unless the operator confirms that no job takes a lock until it ends.

use super::situation::Situation;
use crate::advice::{Advice, Repeat};
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::{Plan, Statement};

/// Why a job could get a token that was given before.
pub(super) struct TokenRisk {
    /// As a phrase after "because".
    pub(super) why: String,
    /// How to recover without this risk, as sentences.
    pub(super) remedy: Option<&'static str>,
}

impl Situation {
    /// The risk of a restore whose jump is not sufficient.
    pub(super) fn describe_clock_risk(&self) -> TokenRisk {
        TokenRisk {
            why: format!(
                "a restore takes its new numbers from the clock, and the time of this machine ({}) is wrong or too early for \
                 this backup",
                self.now.strftime("%Y-%m-%d %H:%M UTC")
            ),
            remedy: Some("If the clock is wrong, correct it and try again."),
        }
    }

    /// Refuses the plan, or records the confirmation of the operator in it.
    pub(super) fn confirm_token_risk(&self, plan: &mut Plan, risk: Option<TokenRisk>) -> Result<(), Refusal> {
        let Some(TokenRisk { why, remedy }) = risk else { return Ok(()) };
        let option = match self.consul.restart_survivor {
            _ if self.assume_no_jobs => "--assume-no-jobs",
            Some(false) => "--restart-survivor=no",
            _ => {
                let confirm = "stop all jobs that use `quorate lock` or `quorate elect` with this cluster until the recovery \
                               ends, and add --assume-no-jobs.";
                let instead = match remedy {
                    Some(remedy) => format!("{remedy} Or {confirm}"),
                    None => format!("To recover anyway, {confirm}"),
                };
                let instead = Advice::by_hand(instead)
                    .and(Advice::offer("Then: ", Repeat::with_switch("--assume-no-jobs")).say("."));
                let why = format!("fencing tokens could repeat, because {why}");
                return Err(Refusal::new(RefusalRule::TokensCouldRepeat, why, instead));
            }
        };
        let says = format!("{NO_JOBS} ({option})");
        plan.statements.push(Statement { member: None, says });
        plan.notes.push(format!(
            "Stop jobs that take locks until the recovery ends: tokens could repeat, because {why}."
        ));
        Ok(())
    }
}

/// Stored plans are recognised by it: it must not change.
pub(super) const NO_JOBS: &str = "no job uses fencing tokens of this cluster until the recovery ends";
