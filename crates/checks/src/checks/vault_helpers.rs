//! Shared code of the Vault checks.

use crate::facts::{CommonFacts, ConsulMetrics, VaultFacts};
use crate::finding::{Outcome, Severity, Tally};

pub(super) fn judge_active_metrics(
    vault: &VaultFacts,
    facts: &CommonFacts,
    judge: impl Fn(&ConsulMetrics, &mut Tally),
) -> Outcome {
    let Some(active) = vault.find_active(facts) else {
        return Outcome::unknown("no active server answered", Severity::Warning);
    };
    let mut tally = Tally::new();
    tally.judge_each([active], |(_, server), tally| {
        if let Some(metrics) = tally.need("its metrics", &server.metrics, Severity::Warning) {
            judge(metrics, tally);
        }
    });
    tally.into_outcome()
}
