//! What happens in the life of a server, in terms that all systems share.

use crate::facts::history::EventKind;
use jiff::{SignedDuration, Timestamp};
use std::collections::{BTreeMap, VecDeque};

/// The limit for each kind of event in one log. Older events are dropped to make room.
const MAX_EVENTS: usize = 1024;

/// Servers report one occurrence several times within this time, such as once for each peer.
const REPETITION: SignedDuration = SignedDuration::from_secs(1);

#[derive(Debug, Clone)]
pub(super) struct Event {
    pub(super) kind: EventKind,
    pub(super) time: Timestamp,
    /// The peer, as the log names it.
    pub(super) peer: Option<String>,
    pub(super) term: Option<u64>,
    /// The event lasted so long, and ended at `time`.
    pub(super) duration_ms: Option<f64>,
    /// The last line before the lines around this one.
    pub(super) silent_since: Option<Timestamp>,
}

impl Event {
    /// Returns the seconds from `moment` to the event: positive if the event is later.
    pub(super) fn seconds_after(&self, moment: Timestamp) -> f64 {
        self.time.duration_since(moment).as_secs_f64()
    }
}

#[derive(Debug, Default)]
pub(super) struct Events {
    by_kind: BTreeMap<EventKind, VecDeque<Event>>,
    /// The time of the last event that had to make room, and that could explain an election.
    pub(super) incomplete_until: Option<Timestamp>,
}

impl Events {
    pub(super) fn add(&mut self, event: Event) {
        let same_kind = self.by_kind.entry(event.kind).or_default();
        if let Some(last) = same_kind.back_mut()
            && (&last.peer, last.term) == (&event.peer, event.term)
            && event.time.duration_since(last.time).abs() < REPETITION
            && event.kind != EventKind::Start
        {
            last.duration_ms = last.duration_ms.into_iter().chain(event.duration_ms).reduce(f64::max);
            return;
        }
        if same_kind.len() == MAX_EVENTS
            && let Some(oldest) = same_kind.pop_front()
            && !matches!(event.kind, EventKind::PeerLost | EventKind::Snapshot | EventKind::SnapshotReceived)
        {
            self.incomplete_until = self.incomplete_until.max(Some(oldest.time));
        }
        same_kind.push_back(event);
    }

    pub(super) fn find_last(&self, kind: EventKind) -> Option<&Event> {
        self.by_kind.get(&kind)?.back()
    }

    pub(super) fn into_list(self) -> impl Iterator<Item = Event> {
        self.by_kind.into_values().flatten()
    }
}
