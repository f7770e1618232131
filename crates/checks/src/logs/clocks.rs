//! Sets the logs of a cluster to one clock, by the elections that its members have logged.

use super::events::Event;
use super::members::{Member, name_peer};
use crate::facts::history::EventKind;
use jiff::{SignedDuration, Timestamp};
use std::collections::VecDeque;

/// Members learn of an election within this time, unless they are in trouble. Some lines have only whole seconds.
const AGREEMENT_SECONDS: f64 = 1.5;

/// Every time zone is a multiple of it.
pub(super) const ZONE_STEP_SECONDS: f64 = 900.0;

/// What a member learns within this time of its start can have happened long before.
const START_SECONDS: f64 = 5.0;

/// Only this many of each member's latest elections are compared.
const COMPARED_ELECTIONS: usize = 32;

struct Report {
    time: Timestamp,
    term: Option<u64>,
    leader: Option<String>,
}

/// The member whose clock agrees with most others gives the time. Two members that have no election in common are compared
/// through a third.
pub(super) fn align_clocks(members: &mut [Member]) {
    let reports: Vec<_> = members.iter().map(|member| list_reports(member, members)).collect();
    let measure_all =
        |reference: &Vec<Report>| reports.iter().map(|own| measure_skew(reference, own)).collect();
    let skews: Vec<Vec<_>> = reports.iter().map(measure_all).collect();
    let count_agreeing = |at: &usize| skews[*at].iter().flatten().filter(|skew| skew.is_zero()).count();
    let Some(reference) = (0..members.len()).rev().max_by_key(count_agreeing) else { return };
    let mut shifts = vec![None; members.len()];
    shifts[reference] = Some(SignedDuration::ZERO);
    let mut aligned = VecDeque::from([(reference, SignedDuration::ZERO)]);
    while let Some((known, shift)) = aligned.pop_front() {
        for (at, skew) in skews[known].iter().enumerate() {
            if let Some(skew) = skew.filter(|_| shifts[at].is_none()) {
                shifts[at] = Some(shift + skew);
                aligned.push_back((at, shift + skew));
            }
        }
    }
    for (member, shift) in members.iter_mut().zip(shifts) {
        member.shift_clock(shift.unwrap_or_default());
    }
}

/// What must be added to the times of `own`; `None` without proof. A member that was paused or cut off learns late, so one
/// difference proves only agreement or a time zone.
fn measure_skew(reference: &[Report], own: &[Report]) -> Option<SignedDuration> {
    let is_same = |a: &Report, b: &Report| match a.term.zip(b.term) {
        Some((a, b)) => a == b,
        None => a.leader.is_some() && a.leader == b.leader,
    };
    let mut differences = Vec::new();
    for theirs in reference {
        let same = own.iter().filter(|ours| is_same(theirs, ours));
        differences.extend(same.map(|ours| theirs.time.duration_since(ours.time).as_secs_f64()));
    }
    differences.sort_by(f64::total_cmp);
    let count_support = |seconds: f64| {
        differences.partition_point(|other| *other <= seconds + AGREEMENT_SECONDS)
            - differences.partition_point(|other| *other < seconds - AGREEMENT_SECONDS)
    };
    let find_zone = |seconds: f64| {
        let zone = (seconds / ZONE_STEP_SECONDS).round() * ZONE_STEP_SECONDS;
        ((seconds - zone).abs() <= AGREEMENT_SECONDS).then_some(zone)
    };
    // Faults of equal length give the same difference several times.
    let weigh = |seconds: f64| match find_zone(seconds) {
        Some(zone) => Some((2 * count_support(zone), zone)),
        None => Some((count_support(seconds), seconds)).filter(|(support, _)| *support >= 2),
    };
    let weighed = differences.iter().copied().filter_map(weigh);
    let (_, seconds) = weighed.max_by(|a, b| a.0.cmp(&b.0).then(b.1.abs().total_cmp(&a.1.abs())))?;
    Some(SignedDuration::from_millis((seconds * 1000.0) as i64))
}

fn list_reports(member: &Member, all: &[Member]) -> Vec<Report> {
    let first = member.events.first().map(|event| event.time);
    let is_restart = |event: &Event| event.kind == EventKind::Start && Some(event.time) > first;
    let describe = |event: &Event| {
        let leader = match event.kind {
            EventKind::Won => Some(member.name.clone()),
            EventKind::Follows
                if !member.list_around(event.time, -START_SECONDS, 0.0).iter().any(is_restart) =>
            {
                event.peer.as_ref().map(|peer| name_peer(peer, all))
            }
            _ => return None,
        };
        Some(Report { time: event.time, term: event.term, leader })
    };
    let mut reports: Vec<_> = member.events.iter().filter_map(describe).collect();
    reports
        .dedup_by(|later, earlier| later.time.duration_since(earlier.time).as_secs_f64() < AGREEMENT_SECONDS);
    reports.split_off(reports.len().saturating_sub(COMPARED_ELECTIONS))
}
