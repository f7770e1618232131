//! What happened in a cluster, by the logs of its members.

use super::BuiltInError;
use super::abridge::shorten;
use super::digest::PREAMBLE;
use super::elections::list_elections;
use super::events::Event;
use super::members::{LabelledDigest, Member, add_group, join_members, name_peer, replace_ids};
use super::messages::Group;
use super::outlier::find_outlier;
use super::rules::Rules;
use super::template::ERROR_MARK;
use crate::facts::history::{
    EventKind, History, LoggedWait, MemberLog, MessageGroup, Sign, SignKind, TimelineEvent,
};
use crate::quote::secrets::hide_secrets;
use jiff::Timestamp;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

const MAX_GROUPS: usize = 200;
const MAX_EVENTS: usize = 1000;
const MAX_SIGNS: usize = 2000;
const EXAMPLE_BYTES: usize = 600;

/// A message about so long a wait comes before more frequent ones of its level.
const SLOW_MS: f64 = 1000.0;

/// Three or more events of one kind, member and peer are one row while they follow each other within this time.
const SERIES_SECONDS: f64 = 60.0;
const FREQUENT_NOTICES: u64 = 10;
const MAX_NOTICES: usize = 10;

pub fn build_history(logs: Vec<LabelledDigest>) -> Result<History, BuiltInError> {
    describe_members(join_members(logs), None)
}

pub(super) fn describe_members(
    mut members: Vec<Member>,
    since: Option<Timestamp>,
) -> Result<History, BuiltInError> {
    let mut elections = list_elections(&members);
    elections.retain(|election| Some(election.time) >= since);
    let events = list_events(&members, since);
    for member in &mut members {
        member.events.retain(|event| Some(event.time) >= since);
    }
    let waits = members.iter().flat_map(|member| {
        member.waits.iter().map(|(time, ms)| LoggedWait { time: *time, member: member.name.clone(), ms: *ms })
    });
    let (messages, other_messages) = rank_messages(&members, |member| &member.groups)?;
    let (mut notices, _) = rank_messages(&members, |member| &member.notices)?;
    notices.retain(|group| since.is_some() && !group.routine && group.count >= FREQUENT_NOTICES);
    notices.sort_by_key(|group| Reverse(group.count));
    notices.truncate(MAX_NOTICES);
    let describe = |member: &Member| MemberLog {
        name: member.name.clone(),
        lines: member.lines,
        first: member.first,
        last: member.last,
        clock_shift_ms: member.shift.as_millis() as i64,
        mixed: member.is_mixed,
    };
    Ok(History {
        outlier: find_outlier(&members, &messages),
        members: members.iter().map(describe).collect(),
        elections,
        events,
        messages,
        other_messages,
        notices,
        waits: waits.collect(),
        signs: list_signs(&members),
    })
}

fn list_signs(members: &[Member]) -> Vec<Sign> {
    let mut signs: Vec<(&Member, &Sign)> =
        members.iter().flat_map(|member| member.signs.iter().map(move |sign| (member, sign))).collect();
    signs.sort_by_key(|(_, sign)| sign.last);
    let describe = |(member, sign): &(&Member, &Sign)| {
        let name = |subject: &str| match sign.kind {
            SignKind::LoneCandidate => hide_secrets(&name_peer(subject, members)),
            _ => hide_secrets(subject),
        };
        let subject = sign.subject.as_deref().map(name);
        Sign { member: member.name.clone(), subject, ..(*sign).clone() }
    };
    signs[signs.len().saturating_sub(MAX_SIGNS)..].iter().map(describe).collect()
}

fn list_events(members: &[Member], since: Option<Timestamp>) -> Vec<TimelineEvent> {
    let list = |member| {
        let mut rows = list_member_events(member, members);
        rows.retain(|row| Some(row.time) >= since);
        fold_series(rows)
    };
    let mut rows: Vec<_> = members.iter().flat_map(list).collect();
    rows.sort_by_key(|row| row.time);
    rows.split_off(rows.len().saturating_sub(MAX_EVENTS))
}

fn list_member_events(member: &Member, members: &[Member]) -> Vec<TimelineEvent> {
    let mut has_ended = false;
    let describe = |event: &Event| {
        let after_silent_end =
            event.kind == EventKind::Start && !std::mem::take(&mut has_ended) && has_run(member, event.time);
        has_ended |= matches!(event.kind, EventKind::Stop | EventKind::Exit);
        TimelineEvent {
            time: event.time,
            until: event.time,
            member: member.name.clone(),
            kind: event.kind,
            peer: event.peer.as_ref().map(|peer| name_peer(peer, members)),
            count: 1,
            worst_ms: event.duration_ms,
            after_silent_end,
        }
    };
    member.events.iter().filter(|event| !event.kind.is_part_of_election()).map(describe).collect()
}

fn fold_series(mut rows: Vec<TimelineEvent>) -> Vec<TimelineEvent> {
    let key = |row: &TimelineEvent| (row.kind, row.peer.clone(), row.after_silent_end);
    rows.sort_by_cached_key(key);
    let continues = |a: &TimelineEvent, b: &TimelineEvent| {
        key(a) == key(b) && b.time.duration_since(a.time).as_secs_f64() <= SERIES_SECONDS
    };
    let fold = |series: &[TimelineEvent]| match series {
        [first, _, .., last] => {
            let worst_ms = series.iter().filter_map(|row| row.worst_ms).reduce(f64::max);
            vec![TimelineEvent { until: last.time, count: series.len() as u64, worst_ms, ..first.clone() }]
        }
        _ => series.to_vec(),
    };
    rows.chunk_by(continues).flat_map(fold).collect()
}

fn has_run(member: &Member, start: Timestamp) -> bool {
    member.first.is_some_and(|first| start.duration_since(first) > PREAMBLE)
        || member.list_events(EventKind::Start).any(|earlier| earlier.time < start)
}

fn rank_messages(
    members: &[Member],
    groups_of: fn(&Member) -> &BTreeMap<Vec<u8>, Group>,
) -> Result<(Vec<MessageGroup>, u64), BuiltInError> {
    let rules = Rules::get()?;
    let mut joined = BTreeMap::new();
    for (key, group) in members.iter().flat_map(groups_of) {
        add_group(&mut joined, key.clone(), group.clone());
    }
    let rate =
        |(key, group): (Vec<u8>, Group)| (rules.routine.is_match(group.example.as_bytes()), key, group);
    let mut ranked: Vec<_> = joined.into_iter().map(rate).collect();
    ranked.sort_by_key(|(routine, _, group)| {
        (*routine, Reverse((group.level, group.worst_ms >= Some(SLOW_MS), group.count, group.last)))
    });
    // One message with many different errors, or one error in many messages, would fill the first screen.
    let mut seen = BTreeSet::new();
    let mut is_variant = |key: &[u8]| {
        let parts = key.splitn(2, |byte| *byte == ERROR_MARK);
        parts.filter(|part| !seen.insert(part.to_vec())).count() > 0
    };
    let variants: BTreeSet<_> =
        ranked.iter().map(|(_, key, _)| key).filter(|key| is_variant(key)).cloned().collect();
    ranked.sort_by_key(|(routine, key, _)| (*routine, variants.contains(key)));
    let left_out = ranked.split_off(ranked.len().min(MAX_GROUPS));
    let others =
        left_out.iter().map(|(_, _, group)| group.count).chain(members.iter().map(|member| member.ungrouped));
    let describe = |(routine, key, mut group): (bool, Vec<u8>, Group)| {
        group.addresses.sort_by_key(|(_, count)| Reverse(*count));
        let count_of = |member: &Member| Some((member.name.clone(), groups_of(member).get(&key)?.count));
        MessageGroup {
            level: group.level,
            routine,
            example: shorten(replace_ids(hide_secrets(&group.example), members), EXAMPLE_BYTES),
            count: group.count,
            members: members.iter().filter_map(count_of).collect(),
            first: group.first,
            last: group.last,
            worst_ms: group.worst_ms,
            addresses: group.addresses.into_iter().map(|(host, _)| host).collect(),
        }
    };
    Ok((ranked.into_iter().map(describe).collect(), others.sum()))
}
