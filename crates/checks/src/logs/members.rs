//! The logs of a cluster, joined by member and set to one clock.

use super::clocks::align_clocks;
use super::digest::LogDigest;
use super::events::Event;
use super::messages::Group;
use super::recent::LEAST_ID_BYTES;
use crate::facts::history::{EventKind, Sign};
use jiff::{SignedDuration, Timestamp};
use std::collections::{BTreeMap, BTreeSet};

/// A digest, and where it comes from.
#[derive(Debug)]
pub struct LabelledDigest {
    /// The rotated files of one log share this label. It names the member if the log does not.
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
    /// The member's events, sorted by time.
    pub(super) events: Vec<Event>,
    pub(super) incomplete_until: Option<Timestamp>,
    pub(super) groups: BTreeMap<Vec<u8>, Group>,
    pub(super) ungrouped: u64,
    pub(super) notices: BTreeMap<Vec<u8>, Group>,
    pub(super) signs: Vec<Sign>,
    /// The time of each wait, and its length in milliseconds.
    pub(super) waits: Vec<(Timestamp, f64)>,
    /// It is the log of several members, and so has no events.
    pub(super) is_mixed: bool,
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
        self.lines += digest.lines;
        self.is_mixed |= digest.identity.is_mixed();
        if !self.is_mixed {
            self.own_name = digest.identity.name.or(self.own_name.take());
            self.ids.extend(digest.identity.ids);
            self.incomplete_until = self.incomplete_until.max(digest.events.incomplete_until);
            // A new file for each run continues the one before it. Between other files, one may be missing.
            let before = self.last;
            let link = |event: Event| match event.kind {
                EventKind::Start => Event { silent_since: event.silent_since.or(before), ..event },
                _ => event,
            };
            self.events.extend(digest.events.into_list().map(link));
        }
        self.first = self.first.into_iter().chain(digest.first).min();
        self.last = self.last.max(digest.last);
        self.waits.extend(digest.waits.into_values());
        self.signs.extend(digest.messages.signs.into_list().chain(digest.notices.signs.into_list()));
        self.ungrouped += digest.messages.ungrouped;
        for (key, group) in digest.messages.groups {
            add_group(&mut self.groups, key, group);
        }
        for (key, group) in digest.notices.groups {
            add_group(&mut self.notices, key, group);
        }
    }

    pub(super) fn shift_clock(&mut self, shift: SignedDuration) {
        let add = |time: &mut Timestamp| *time = time.checked_add(shift).unwrap_or(*time);
        self.shift = shift;
        [&mut self.first, &mut self.last, &mut self.incomplete_until].into_iter().flatten().for_each(add);
        self.waits.iter_mut().for_each(|(time, _)| add(time));
        self.signs.iter_mut().flat_map(|sign| [&mut sign.first, &mut sign.last]).for_each(add);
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

impl LabelledDigest {
    /// Whether `log` is a rotated file, and this one has a later run. A file without times can be the newest.
    pub fn continues(&self, log: &LabelledDigest) -> bool {
        let Some((first, last)) = log.digest.span() else { return false };
        let follows = |(own_first, _)| own_first > first && can_follow(Some(last), Some(own_first));
        self.label == log.label && self.digest.span().is_some_and(follows)
    }
}

/// Whether a file can be the next one of a log whose last time is `last`. Rotated files do not overlap.
fn can_follow(last: Option<Timestamp>, first: Option<Timestamp>) -> bool {
    const DISORDER: SignedDuration = SignedDuration::from_secs(2);
    last.zip(first).is_none_or(|(last, first)| last.duration_since(first) <= DISORDER)
}

/// Logs belong to one member if they have the same id, or are rotated files with the same label.
pub(super) fn join_members(mut logs: Vec<LabelledDigest>) -> Vec<Member> {
    logs.sort_by_key(|log| log.digest.first);
    let mut members: Vec<Member> = Vec::new();
    for log in logs {
        let identity = &log.digest.identity;
        let is_same = |member: &Member| {
            member.labels.contains(&log.label) && can_follow(member.last, log.digest.first)
                || !identity.is_mixed() && !member.ids.is_disjoint(&identity.ids)
        };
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
    for namesakes in members.chunk_by_mut(|a, b| a.name == b.name).filter(|same| same.len() > 1) {
        namesakes.iter_mut().zip(1..).for_each(|(member, number)| member.name += &format!("#{number}"));
    }
    align_clocks(&mut members);
    members
}

/// The name of the member with this id; the id itself if no log is of that member.
pub(super) fn name_peer(peer: &str, members: &[Member]) -> String {
    members.iter().find(|member| member.is_called(peer)).map_or(peer, |member| &member.name).to_owned()
}

/// Not the short ids of ZooKeeper, and not addresses: they can mean something else in a message.
pub(super) fn replace_ids(mut text: String, members: &[Member]) -> String {
    for member in members.iter().filter(|_| members.len() > 1) {
        for id in member.ids.iter().filter(|id| id.len() >= LEAST_ID_BYTES && !id.contains(':')) {
            text = text.replace(id, &member.name);
        }
    }
    text
}
