//! The logs of a cluster, joined by member and set to one clock.

use super::digest::LogDigest;
use super::events::{Event, EventKind};
use super::messages::Group;
use jiff::{SignedDuration, Timestamp};
use std::collections::{BTreeMap, BTreeSet};

/// Members learn of an election within this time, unless they are in trouble. Some lines have only whole seconds.
const AGREEMENT_SECONDS: f64 = 1.5;

/// Every time zone is a multiple of it.
pub(super) const ZONE_STEP_SECONDS: f64 = 900.0;

/// Of each member, for the comparison of clocks.
const COMPARED_ELECTIONS: usize = 32;

/// A digest, and where it comes from.
#[derive(Debug)]
pub struct LabelledDigest {
    /// The same for the rotated files of one log. It names the member if the log does not.
    pub label: String,
    pub digest: LogDigest,
}

#[derive(Debug, Default)]
pub(super) struct Member {
    pub(super) name: String,
    pub(super) labels: BTreeSet<String>,
    own_name: Option<String>,
    ids: BTreeSet<String>,
    pub(super) lines: u64,
    pub(super) first: Option<Timestamp>,
    pub(super) last: Option<Timestamp>,
    /// What was added to its times.
    pub(super) shift: SignedDuration,
    /// In the order of time.
    pub(super) events: Vec<Event>,
    pub(super) incomplete_until: Option<Timestamp>,
    pub(super) groups: BTreeMap<Vec<u8>, Group>,
    pub(super) ungrouped: u64,
}

impl Member {
    pub(super) fn is_called(&self, name: &str) -> bool {
        self.own_name.as_deref() == Some(name) || self.ids.contains(name)
    }

    pub(super) fn list_events(&self, kind: EventKind) -> impl DoubleEndedIterator<Item = &Event> {
        self.events.iter().filter(move |event| event.kind == kind)
    }

    /// The events in a span of seconds around a moment.
    pub(super) fn list_around(&self, moment: Timestamp, from: f64, to: f64) -> &[Event] {
        let start = self.events.partition_point(|event| event.seconds_after(moment) < from);
        let end = self.events.partition_point(|event| event.seconds_after(moment) <= to);
        &self.events[start..end.max(start)]
    }

    fn absorb(&mut self, LabelledDigest { label, digest }: LabelledDigest) {
        self.labels.insert(label);
        self.own_name = digest.name.or(self.own_name.take());
        self.ids.extend(digest.ids);
        self.lines += digest.lines;
        self.incomplete_until = self.incomplete_until.max(digest.events.incomplete_until);
        // The last line of the file before it is the one before its first line.
        let before = self.last;
        let link = |event: Event| Event { silent_since: event.silent_since.or(before), ..event };
        self.events.extend(digest.events.into_list().map(link));
        self.first = self.first.into_iter().chain(digest.first).min();
        self.last = self.last.max(digest.last);
        self.ungrouped += digest.messages.ungrouped;
        for (key, group) in digest.messages.groups {
            add_group(&mut self.groups, key, group);
        }
    }

    fn shift_clock(&mut self, shift: SignedDuration) {
        let add = |time: &mut Timestamp| *time = time.checked_add(shift).unwrap_or(*time);
        self.shift = shift;
        [&mut self.first, &mut self.last, &mut self.incomplete_until].into_iter().flatten().for_each(add);
        for event in &mut self.events {
            add(&mut event.time);
            event.silent_since.iter_mut().for_each(add);
        }
        self.groups
            .values_mut()
            .flat_map(|group| [&mut group.first, &mut group.last])
            .flatten()
            .for_each(add);
    }
}

pub(super) fn add_group(groups: &mut BTreeMap<Vec<u8>, Group>, key: Vec<u8>, group: Group) {
    match groups.get_mut(&key) {
        Some(known) => known.absorb(group),
        None => _ = groups.insert(key, group),
    }
}

/// Logs belong to one member if they have the same label or the same id.
pub(super) fn join_members(mut logs: Vec<LabelledDigest>) -> Vec<Member> {
    logs.sort_by_key(|log| log.digest.first);
    let mut members: Vec<Member> = Vec::new();
    for log in logs {
        let is_same =
            |member: &Member| member.labels.contains(&log.label) || !member.ids.is_disjoint(&log.digest.ids);
        let at = members.iter().position(is_same).unwrap_or(members.len());
        if at == members.len() {
            members.push(Member::default());
        }
        members[at].absorb(log);
    }
    let own_names: Vec<_> = members.iter().map(|member| member.own_name.clone()).collect();
    for member in &mut members {
        member.events.sort_by_key(|event| (event.time, event.kind));
        let is_unique =
            |name: &&String| own_names.iter().flatten().filter(|other| other == name).count() == 1;
        let name = member.own_name.as_ref().filter(is_unique).or(member.labels.first());
        member.name = name.cloned().unwrap_or_default();
    }
    members.sort_by(|a, b| a.name.cmp(&b.name));
    align_clocks(&mut members);
    members
}

/// The member whose clock agrees with most others gives the time.
fn align_clocks(members: &mut [Member]) {
    let count_agreeing = |one: &Member| {
        let agrees = |other: &&Member| measure_skew(one, other, members).is_some_and(|skew| skew.is_zero());
        members.iter().filter(agrees).count()
    };
    let Some(reference) = members.iter().rev().max_by_key(|member| count_agreeing(member)) else { return };
    let shifts: Vec<_> = members.iter().map(|member| measure_skew(reference, member, members)).collect();
    for (member, shift) in members.iter_mut().zip(shifts) {
        member.shift_clock(shift.unwrap_or_default());
    }
}

/// What must be added to the times of `member`, by the elections that both have logged. One difference proves nothing, because
/// a member that was down or paused learns late, unless it is that of a time zone.
fn measure_skew(reference: &Member, member: &Member, all: &[Member]) -> Option<SignedDuration> {
    let ours = list_elections(member, all);
    let mut differences = Vec::new();
    for (time, term, leader) in list_elections(reference, all) {
        for (at, (our_time, our_term, our_leader)) in ours.iter().enumerate() {
            let is_same = match term.zip(*our_term) {
                Some((term, our_term)) => term == our_term,
                None => leader.is_some() && leader == *our_leader,
            };
            if is_same {
                differences.push((at, time.duration_since(*our_time).as_secs_f64()));
            }
        }
    }
    let count_support = |seconds: f64| {
        let near = differences.iter().filter(|(_, other)| (other - seconds).abs() <= AGREEMENT_SECONDS);
        near.map(|(at, _)| at).collect::<BTreeSet<_>>().len()
    };
    let rated = differences.iter().map(|(_, seconds)| (count_support(*seconds), *seconds));
    let (support, seconds) = rated.max_by(|a, b| a.0.cmp(&b.0).then(b.1.abs().total_cmp(&a.1.abs())))?;
    let zone = (seconds / ZONE_STEP_SECONDS).round() * ZONE_STEP_SECONDS;
    if (seconds - zone).abs() <= AGREEMENT_SECONDS {
        return Some(SignedDuration::from_secs(zone as i64));
    }
    // Two equal pauses give the same difference twice.
    let is_skew = support >= 2 && count_support(0.0) == 0;
    Some(if is_skew { SignedDuration::from_millis((seconds * 1000.0) as i64) } else { SignedDuration::ZERO })
}

/// Time, term and leader of the last elections that a member has logged.
fn list_elections(member: &Member, all: &[Member]) -> Vec<(Timestamp, Option<u64>, Option<String>)> {
    let describe = |event: &Event| match event.kind {
        EventKind::Won => Some((event.time, event.term, Some(member.name.clone()))),
        EventKind::Follows => {
            Some((event.time, event.term, event.peer.as_ref().map(|peer| name_peer(peer, all))))
        }
        _ => None,
    };
    let mut elections: Vec<_> = member.events.iter().filter_map(describe).collect();
    elections.dedup_by(|later, earlier| later.0.duration_since(earlier.0).as_secs_f64() < AGREEMENT_SECONDS);
    elections.split_off(elections.len().saturating_sub(COMPARED_ELECTIONS))
}

/// The name of the member with this id; the id itself if no log is of that member.
pub(super) fn name_peer(peer: &str, members: &[Member]) -> String {
    members.iter().find(|member| member.is_called(peer)).map_or(peer, |member| &member.name).to_owned()
}

/// Not the short ids of ZooKeeper, and not addresses: they can mean something else in a message.
pub(super) fn replace_ids(mut text: String, members: &[Member]) -> String {
    const LEAST_ID_BYTES: usize = 12;
    for member in members.iter().filter(|_| members.len() > 1) {
        for id in member.ids.iter().filter(|id| id.len() >= LEAST_ID_BYTES && !id.contains(':')) {
            text = text.replace(id, &member.name);
        }
    }
    text
}
