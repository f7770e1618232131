//! What the checks that compare with a baseline share.

use crate::baseline::Comparison;
use crate::facts::{Baseline, CommonFacts, Observed, Reason};
use crate::finding::{Outcome, Severity};

pub(super) fn judge_by_baseline(
    facts: &CommonFacts,
    at_worst: Severity,
    compare: impl FnOnce(&Baseline) -> Comparison,
) -> Outcome {
    match &facts.baseline {
        None => Outcome::NotApplicable(
            "the config file names no baseline: write one with `quorate baseline save`, and set clusters.NAME.baseline".into(),
        ),
        Some(Observed::Unknown(why)) => Outcome::unknown(Reason::about("the baseline", why), at_worst),
        Some(Observed::Known(baseline)) => compare(baseline).into_outcome(),
    }
}
