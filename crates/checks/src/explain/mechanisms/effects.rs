//! What follows from a fault of a machine or a network, whichever it is: waits, elections, lost sessions, and members that are out.

use crate::advice::{Advice, advice};
use crate::explain::answer::HarmKind;
use crate::explain::evidence::{Evidence, Period, overlaps};
use crate::explain::harm::{outage, waits};
use crate::facts::BackendKind;
use crate::facts::history::{Election, ElectionCause, SignKind};
use crate::facts::{Member, Role};
use jiff::SignedDuration;
use std::collections::BTreeSet;

/// How well a stage that takes so long accounts for the present wait. A write can pass a stage several times: it waits for the
/// batch before it and for its own, on the leader and on a follower.
pub(super) fn claim_wait(stage_ms: f64, evidence: &Evidence<'_>) -> (HarmKind, f64) {
    const PASSES: f64 = 4.0;
    let wait_ms = evidence.find_harm(HarmKind::Slow).map_or(0.0, |harm| harm.size);
    (HarmKind::Slow, (PASSES * stage_ms / wait_ms).min(0.9))
}

/// The waits and the lost sessions of these periods.
pub(super) fn claim_past(periods: &[Period], evidence: &Evidence<'_>) -> Vec<(HarmKind, f64)> {
    /// A client finds that its session has expired when it has connected again.
    const RECONNECT_SECONDS: f64 = 30.0;
    let slow =
        [HarmKind::Slow, HarmKind::SlowEarlier].into_iter().filter_map(|kind| evidence.find_harm(kind));
    let mut claims: Vec<_> =
        slow.map(|harm| (harm.kind, 0.9 * waits::find_share_within(periods, harm, evidence))).collect();
    let (mut near, mut all) = (0.0, 0.0);
    for sign in evidence.list_signs(&[SignKind::SessionLost, SignKind::SessionTimeout]) {
        all += sign.count as f64;
        if periods.iter().any(|period| overlaps(*period, Period::from_sign(sign), RECONNECT_SECONDS)) {
            near += sign.count as f64;
        }
    }
    claims.push((HarmKind::SessionsLost, near / all));
    claims
}

/// From when the leader may have been gone, to when the queued requests are done.
pub(super) fn find_vacancy(election: &Election) -> Period {
    let shift =
        |seconds| election.time.checked_add(SignedDuration::from_secs(seconds)).unwrap_or(election.time);
    Period { first: shift(-20), last: shift(5) }
}

#[derive(Clone, Copy)]
pub(super) struct ElectionCounts {
    /// The elections that one mechanism explains.
    pub(super) own: usize,
    /// The elections that count as harm.
    pub(super) all: usize,
}

/// Counts an election as `own` if it has one of `causes` on one of `members`. An election without a cause has no member.
pub(super) fn count_elections(
    causes: &[ElectionCause],
    members: &BTreeSet<&str>,
    evidence: &Evidence<'_>,
) -> ElectionCounts {
    let all = outage::list_unplanned(evidence);
    let own = all.iter().filter(|election| {
        causes.contains(&election.cause)
            && election.member.as_deref().is_none_or(|member| members.contains(member))
    });
    ElectionCounts { own: own.count(), all: all.len() }
}

pub(super) fn claim_elections(ElectionCounts { own, all }: ElectionCounts) -> (HarmKind, f64) {
    (HarmKind::Elections, own as f64 / all as f64)
}

pub(super) fn describe_elections(ElectionCounts { own, all }: ElectionCounts, event: &str) -> Option<String> {
    match own {
        0 => None,
        _ if all == 1 => Some(format!("The election followed {event}.")),
        _ if own == all => Some(format!("Each election followed {event}.")),
        _ => Some(format!("{own} of the {all} elections followed {event}.")),
    }
}

/// For a fault that these members have now. One whose process is gone has another.
pub(super) fn claim_absence(
    members: &BTreeSet<&str>,
    share: f64,
    evidence: &Evidence<'_>,
) -> Vec<(HarmKind, f64)> {
    let harms =
        [HarmKind::Outage, HarmKind::MemberOut].into_iter().filter_map(|kind| evidence.find_harm(kind));
    let claims = harms.filter(|harm| harm.members.iter().all(|member| evidence.runs(member))).map(|harm| {
        let is_hit = harm.kind == HarmKind::Outage
            || harm.members.iter().any(|member| members.contains(member.as_str()));
        (harm.kind, if is_hit && !members.is_empty() { share } else { 0.0 })
    });
    claims.collect()
}

/// First aid where the leader has a fault that a follower does not have.
pub(super) fn move_leader(affected: &BTreeSet<&str>, evidence: &Evidence<'_>) -> Option<Advice> {
    let followers =
        evidence.facts?.common.members.iter().filter(|member| member.role == Role::Follower && member.voter);
    let spare = followers
        .map(Member::label)
        .find(|name| !affected.contains(name.as_str()) && !name.starts_with('-'))?;
    affected.iter().find(|name| evidence.leads(name))?;
    match evidence.backend {
        BackendKind::Etcd => Some(advice!("Let another member lead: `quorate member lead {spare}`.", spare)),
        BackendKind::Vault => Some("Let another server lead: `vault operator step-down`.".into()),
        BackendKind::Zookeeper | BackendKind::Consul => None,
    }
}
