//! A member is out for a reason that a check has found, with its fix: a failed start, a seal, an address, a certificate.

use super::effects::{claim_elections, count_elections};
use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::Evidence;
use crate::explain::evidence::FailedCheck;
use crate::explain::words::join_names;
use crate::facts::history::ElectionCause;
use crate::finding::Severity;
use std::collections::BTreeSet;

/// The check, the mechanism, and how sure it makes the cause. The last ones can also fail beside another fault.
const CHECKS: [(&str, &str, f64); 9] = [
    ("start-failure", "member-down", 1.0),
    ("seal", "sealed", 0.95),
    ("unfinished-run", "unfinished-run", 0.9),
    ("certificate-expiry", "expired-certificate", 0.7),
    ("peer-urls", "wrong-address", 0.5),
    ("advertised-urls", "wrong-address", 0.5),
    ("membership-drift", "member-lists-differ", 0.5),
    ("gossip-membership", "member-lists-differ", 0.4),
    ("restore-window", "never-catches-up", 0.6),
];

pub(super) fn quote_finding(mechanism: &str, failed: &FailedCheck, evidence: &Evidence<'_>) -> Explanation {
    let same = evidence
        .failed
        .iter()
        .filter(|other| (other.check, &other.summary) == (failed.check, &failed.summary));
    let members: Vec<&String> = same.flat_map(|other| &other.member).collect();
    let (first, rest) = failed
        .summary
        .split_once(". ")
        .map_or((failed.summary.as_str(), None), |(first, rest)| (first, Some(rest.to_owned())));
    let subject = if members.is_empty() { String::new() } else { format!("{}: ", join_names(&members)) };
    let explanation = Explanation::new(mechanism, format!("{subject}{}", first.trim_end_matches('.')))
        .on_members(members)
        .because(rest);
    let others =
        evidence.failed.iter().filter(|other| other.check == failed.check && other.summary != failed.summary);
    let explanation = others.fold(explanation, |explanation, other| {
        explanation.on_more_members(&other.member).because(format!(
            "{}: {}",
            other.member.as_deref().unwrap_or("Also"),
            other.summary
        ))
    });
    // While voters are missing, a remedy can only point to that of another check.
    let first = evidence.failed.iter().find(|other| Some(other.check) == failed.refers_to);
    Explanation {
        first_aid: first
            .and_then(|first| first.remedy.clone())
            .or_else(|| failed.remedy.clone())
            .unwrap_or_default(),
        ..explanation.absorbing(&[failed.check])
    }
}

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    let counts =
        |failed: &&FailedCheck| failed.check != "certificate-expiry" || failed.severity == Severity::Critical;
    let (failed, mechanism, share) = CHECKS.iter().find_map(|(check, mechanism, share)| {
        Some((evidence.find_failure(check).filter(counts)?, mechanism, *share))
    })?;
    // The log of a server that runs can have the effects of a fault that was measured.
    let is_running = failed.check == "start-failure"
        && failed.member.as_deref().is_some_and(|member| evidence.runs(member));
    let share = if is_running { 0.7 } else { share };
    let members: BTreeSet<&str> = failed.member.as_deref().into_iter().collect();
    let elections = count_elections(&[ElectionCause::Restart, ElectionCause::NotKnown], &members, evidence);
    let explanation = quote_finding(mechanism, failed, evidence)
        .explaining_all([(HarmKind::Outage, share), (HarmKind::MemberOut, share)]);
    let is_out =
        [HarmKind::Outage, HarmKind::MemberOut].into_iter().any(|kind| evidence.find_harm(kind).is_some());
    let side_effects = [
        (HarmKind::Crashes, share),
        claim_elections(elections),
        (HarmKind::Slow, 0.4),
        (HarmKind::Forwarding, share),
        (HarmKind::Handshakes, 0.5),
    ];
    is_out.then(|| explanation.explaining_all(side_effects))
}
