//! Members that are out or crash, and leaders that change.

use crate::checks::list_crashes;
use crate::explain::answer::{Harm, HarmKind, Span, Symptom};
use crate::explain::evidence::{Evidence, FailedCheck, Period, SignTotals, count_seconds};
use crate::explain::words::{agree, count_times, format_wait, join_names};
use crate::facts::Role;
use crate::facts::history::{Election, ElectionCause, Sign, SignKind, TimelineEvent};
use crate::finding::Severity;
use crate::quorum::{QuorumState, assess_quorum, lacks_address};
use std::collections::BTreeSet;

/// A rolling restart of five members can cause so many.
const PLANNED_ELECTIONS: usize = 5;
/// Vault's clients give up after a minute.
const SLOW_TAKEOVER_SECONDS: f64 = 30.0;

pub(super) fn list_harms(evidence: &Evidence<'_>) -> Vec<Harm> {
    let absence = describe_absence(evidence)
        .or_else(|| describe_lag(evidence))
        .or_else(|| describe_isolation(evidence));
    [
        absence,
        describe_divergence(evidence),
        describe_crashes(evidence),
        describe_elections(evidence),
        describe_takeover(evidence),
    ]
    .into_iter()
    .flatten()
    .collect()
}

fn describe_absence(evidence: &Evidence<'_>) -> Option<Harm> {
    let facts = &evidence.facts?.common;
    let state = assess_quorum(facts).state;
    let with_fault = evidence
        .failed
        .iter()
        .filter(|failed| failed.check == "start-failure")
        .filter_map(|failed| failed.member.clone());
    let silent = facts.members.iter().filter(|member| match member.reachable {
        true => member.role == Role::Leaderless || member.role.is_inactive(),
        false => {
            !lacks_address(member)
                && !member.is_vouched_for
                && !member.is_unjudged
                && state != QuorumState::Unknown
        }
    });
    let out: BTreeSet<String> = silent
        .filter(|_| state != QuorumState::Healthy)
        .map(|member| member.label())
        .chain(with_fault)
        .collect();
    let size = out.len() as f64;
    let harm = match state {
        QuorumState::Lost => Harm::new(HarmKind::Outage, "No write can succeed.".to_owned(), size, "count"),
        _ if out.is_empty() => return None,
        _ => Harm::new(
            HarmKind::MemberOut,
            format!("{} {} not serve.", join_names(&out), agree(out.len(), "does", "do")),
            size,
            "count",
        ),
    };
    Some(harm.on_members(out))
}

fn describe_lag(evidence: &Evidence<'_>) -> Option<Harm> {
    let behind: BTreeSet<&String> = evidence
        .failed
        .iter()
        .filter(|failed| failed.check == "raft-lag")
        .flat_map(|failed| &failed.member)
        .collect();
    let summary =
        format!("{} {} far behind the leader.", join_names(&behind), agree(behind.len(), "is", "are"));
    (!behind.is_empty())
        .then(|| Harm::new(HarmKind::MemberOut, summary, behind.len() as f64, "count").on_members(behind))
}

/// The last member that kept asking for votes while the others had a leader, and the lines about it. Before each election, and
/// after a pause, a member asks once or twice.
pub(in crate::explain) fn find_lone_candidate<'a>(
    evidence: &Evidence<'a>,
) -> Option<(&'a str, SignTotals<'a>)> {
    const LEAST_LINES: u64 = 4;
    const LEAST_SECONDS: f64 = 5.0;
    /// Consul and Vault ask again after up to 10 s.
    const GAP_SECONDS: f64 = 15.0;
    let is_in_election = |sign: &&Sign| {
        evidence
            .list_elections()
            .iter()
            .any(|election| (0.0..GAP_SECONDS).contains(&count_seconds(sign.first, election.time)))
    };
    let signs: Vec<&Sign> =
        evidence.list_signs(&[SignKind::LoneCandidate]).filter(|sign| !is_in_election(sign)).collect();
    signs.chunk_by(|one, next| count_seconds(one.last, next.first) <= GAP_SECONDS).rev().find_map(|series| {
        let lines = SignTotals::add_up(series.iter().copied())?;
        let lasted = lines.count >= LEAST_LINES && lines.period.to_seconds() >= LEAST_SECONDS;
        Some((lines.find_culprit().filter(|_| lasted)?, lines))
    })
}

fn describe_isolation(evidence: &Evidence<'_>) -> Option<Harm> {
    let (member, lines) = find_lone_candidate(evidence)?;
    let harm = Harm::new(
        HarmKind::MemberOut,
        format!("{member} was without a leader while the others had one."),
        1.0,
        "count",
    );
    Some(harm.on_members([member]).during(evidence.to_span(lines.period)))
}

pub(in crate::explain) fn find_divergence<'a>(evidence: &Evidence<'a>) -> Option<&'a FailedCheck> {
    let checks = ["split-brain", "duplicate-identity", "data-divergence", "revision-divergence"];
    checks
        .iter()
        .filter_map(|check| evidence.find_failure(check))
        .find(|failed| failed.severity == Severity::Critical)
}

fn describe_divergence(evidence: &Evidence<'_>) -> Option<Harm> {
    let summary = "Clients can get different answers from different members.".to_owned();
    Some(
        Harm::new(HarmKind::Divergence, summary, 1.0, "count").on_members(&find_divergence(evidence)?.member),
    )
}

pub(in crate::explain) fn list_ends<'a>(evidence: &Evidence<'a>) -> Vec<&'a TimelineEvent> {
    let common = evidence.facts.map(|facts| &facts.common);
    evidence
        .list_members()
        .flat_map(|member| list_crashes(evidence.backend, common, evidence.activity, &member.name))
        .collect()
}

fn describe_crashes(evidence: &Evidence<'_>) -> Option<Harm> {
    let ends = list_ends(evidence);
    let period = Period {
        first: ends.iter().map(|end| end.time).min()?,
        last: ends.iter().map(|end| end.until).max()?,
    };
    let members: BTreeSet<&String> = ends.iter().map(|end| &end.member).collect();
    let count = ends.iter().map(|end| end.count).fold(0, u64::saturating_add);
    let summary = format!("{} went down {}.", join_names(&members), count_times(count));
    Some(
        Harm::new(HarmKind::Crashes, summary, count as f64, "count")
            .on_members(members)
            .during(evidence.to_span(period)),
    )
}

/// The elections that are harm. Restarts and handovers are, if they are more than upkeep needs.
pub(in crate::explain) fn list_unplanned<'a>(evidence: &Evidence<'a>) -> Vec<&'a Election> {
    let ends = list_ends(evidence);
    let elections = evidence.list_elections().iter().filter(|election| {
        election.cause != ElectionCause::Start && !evidence.activity.is_during_upkeep(election.time)
    });
    let (planned, mut others): (Vec<_>, Vec<_>) = elections.partition(|election| match election.cause {
        ElectionCause::Restart => !ends.iter().any(|end| Some(&end.member) == election.member.as_ref()),
        cause => cause == ElectionCause::Handover,
    });
    let is_named = evidence.is_named(Symptom::Elections);
    // A single election with a missing log may have been planned as well.
    if matches!(others[..], [only] if only.cause == ElectionCause::NotKnown) && !is_named {
        others.clear();
    }
    if planned.len() > PLANNED_ELECTIONS || is_named {
        others.extend(planned);
    }
    others.sort_by_key(|election| election.time);
    others
}

fn describe_elections(evidence: &Evidence<'_>) -> Option<Harm> {
    let elections = list_unplanned(evidence);
    let Some((first, last)) = elections.first().zip(elections.last()) else {
        let counted = evidence.find_failure("leader-churn").filter(|_| evidence.activity.history.is_none());
        return counted.map(|failed| {
            Harm::new(HarmKind::Elections, format!("By its metrics, {}.", failed.summary), 1.0, "count")
        });
    };
    let summary = format!("The leader changed {}.", count_times(elections.len() as u64));
    Some(
        Harm::new(HarmKind::Elections, summary, elections.len() as f64, "count")
            .during(evidence.to_span(Period { first: first.time, last: last.time })),
    )
}

fn describe_takeover(evidence: &Evidence<'_>) -> Option<Harm> {
    let takeovers = evidence.list_signs(&[SignKind::TakeoverEnded]).filter_map(|end| {
        let began = evidence
            .list_signs(&[SignKind::TakeoverBegan])
            .filter(|began| began.member == end.member && began.last <= end.last)
            .last()?;
        // A standby of OpenBao logs the same end whenever it begins to serve reads.
        let is_first = !evidence
            .list_signs(&[SignKind::TakeoverEnded])
            .any(|other| other.member == end.member && (began.last..end.last).contains(&other.last));
        is_first.then(|| (count_seconds(began.last, end.last), began.last, end))
    });
    let (seconds, began, end) = takeovers
        .max_by(|a, b| a.0.total_cmp(&b.0))
        .filter(|(seconds, ..)| *seconds >= SLOW_TAKEOVER_SECONDS)?;
    let summary =
        format!("No server was active for {} after {} had won.", format_wait(seconds * 1000.0), end.member);
    let harm = Harm::new(HarmKind::SlowTakeover, summary, seconds * 1000.0, "ms").on_members([&end.member]);
    Some(harm.during(Span::between(Period { first: began, last: end.last })))
}
