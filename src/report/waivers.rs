//! A finding whose waiver has expired is reported again, with a note that says why it is back.

use crate::facts::Facts;
use crate::finding::{Finding, Status, Waiver};
use jiff::tz::TimeZone;

/// The note is part of the summary, which every format shows.
pub fn note_expired_waivers(findings: &mut [Finding], facts: &Facts, waivers: &[Waiver]) {
    let today = facts.taken_at.to_zoned_datetime(TimeZone::UTC).date();
    for finding in findings.iter_mut().filter(|finding| finding.status == Status::Fail) {
        let expired =
            waivers.iter().filter(|waiver| waiver.until < today && is_about(waiver, finding, facts));
        if let Some(Waiver { until, reason, .. }) = expired.max_by_key(|waiver| waiver.until) {
            let summary = finding.summary.trim_end_matches('.');
            finding.summary = format!("{summary}. Its waiver expired on {until} ({reason}).");
        }
    }
}

fn is_about(waiver: &Waiver, finding: &Finding, facts: &Facts) -> bool {
    waiver.check == finding.check.slug
        && waiver.cluster.as_ref().is_none_or(|cluster| *cluster == facts.cluster)
        && (waiver.member.is_none() || waiver.member == finding.member)
}
