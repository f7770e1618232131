//! Fencing tokens only grow if the higher numbers are in the files before a server starts. A recovery that cannot do this has a hazard.

use super::situation::Situation;
use crate::advice::Advice;
use crate::hazard::{Hazard, HazardName};

/// Why a job could get a token that was given before.
pub(super) struct TokenRisk {
    /// The reason, as a phrase that follows "because".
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
}

impl From<TokenRisk> for Hazard {
    fn from(TokenRisk { why, remedy }: TokenRisk) -> Hazard {
        let jobs =
            "all jobs that use `quorate lock` or `quorate elect` with this cluster until the recovery ends.";
        let safe_way =
            remedy.map_or_else(|| format!("Stop {jobs}"), |remedy| format!("{remedy} Otherwise stop {jobs}"));
        Hazard::new(HazardName::RepeatedTokens, "fencing tokens could repeat", why, Advice::by_hand(safe_way))
    }
}
