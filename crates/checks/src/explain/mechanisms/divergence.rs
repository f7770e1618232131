//! Members have different data, or belong to different clusters. The check that has found it knows the way out.

use super::failed_check::quote_finding;
use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::Evidence;
use crate::explain::harm::outage;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    let failed = outage::find_divergence(evidence)?;
    let claims = [(HarmKind::Divergence, 1.0), (HarmKind::Outage, 0.9), (HarmKind::MemberOut, 0.9)];
    Some(quote_finding(failed.check, failed, evidence).explaining_all(claims).absorbing(&["alarms"]))
}
