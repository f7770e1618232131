//! What happens in the life of a server, in terms that all systems share.

use jiff::{SignedDuration, Timestamp};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, VecDeque};

/// Of each kind in one log. Older ones make room.
const MAX_EVENTS: usize = 1024;

/// Servers report one occurrence several times within this time, such as once for each peer.
const REPETITION: SignedDuration = SignedDuration::from_secs(1);

/// What a line reports.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum EventKind {
    /// The process begins.
    Start,
    /// It is told to stop.
    Stop,
    /// It crashes, exits with an error, or is killed.
    Exit,
    /// It becomes the leader.
    Won,
    /// It learns of a leader or a term.
    Follows,
    /// It has lost its leader, or stands for election.
    Candidate,
    /// The leadership is transferred on request.
    Handover,
    /// A leader that runs does not hear from its followers in time.
    CutOff,
    /// A leader steps down for want of a majority. It may have been paused itself.
    LostQuorum,
    /// A leader learns that it is no longer the leader.
    Deposed,
    /// One write to the disk takes a second or more.
    DiskStall,
    /// The process measured that it did not run.
    Pause,
    /// A leader sends a heartbeat late, because of its disk or because it did not run.
    LateHeartbeat,
    /// It loses contact with a peer.
    PeerLost,
    /// It saves a snapshot.
    Snapshot,
    /// It is so far behind that it gets a snapshot from the leader.
    SnapshotReceived,
}

impl EventKind {
    /// The timeline has the election instead.
    pub(super) fn is_part_of_election(self) -> bool {
        matches!(
            self,
            EventKind::Won
                | EventKind::Follows
                | EventKind::Candidate
                | EventKind::Handover
                | EventKind::Deposed
        )
    }
}

#[derive(Debug, Clone)]
pub(super) struct Event {
    pub(super) kind: EventKind,
    pub(super) time: Timestamp,
    /// As the log names it.
    pub(super) peer: Option<String>,
    pub(super) term: Option<u64>,
    /// The event lasted so long, and ended at `time`.
    pub(super) duration_ms: Option<f64>,
    /// The last line before the lines around this one.
    pub(super) silent_since: Option<Timestamp>,
}

impl Event {
    /// In seconds. Positive if the event is later.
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
