//! Shared code of the Vault checks.

use crate::facts::{CommonFacts, ConsulMetrics, Observed, VaultFacts};
use crate::finding::{Outcome, Severity, Tally};

pub(super) fn judge_active_metrics(
    vault: &VaultFacts,
    facts: &CommonFacts,
    judge: impl Fn(&Observed<ConsulMetrics>, &mut Tally),
) -> Outcome {
    let Some(active) = vault.find_active(facts) else {
        return Outcome::unknown("no active server answered", Severity::Warning);
    };
    let mut tally = Tally::new();
    tally.judge_each([active], |(_, server), tally| judge(&server.metrics, tally));
    tally.into_outcome()
}
