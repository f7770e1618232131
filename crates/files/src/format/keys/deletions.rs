//! Which deletion `--before-deletion` means. One mistake can be many requests, and applications delete keys too.

use super::{KeyEvent, KeyEventKind, KeyTable, Lifetime, Selector, Stamp};
use std::collections::HashMap;

/// The requests of one recursive deletion, or of one loop in a shell, follow each other within this time.
const MAX_PAUSE_MS: i64 = 2000;
/// The longest pause in positions, where changes have no times: other clients write between two of those requests.
const MAX_PAUSE_POSITIONS: i64 = 16;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Deletion {
    /// The deletion's first event in the table.
    pub event: usize,
    pub keys: usize,
    /// The number of deleted keys that were not created again.
    pub missing: usize,
    /// Whether it has left none of the selected keys.
    leaves_nothing: bool,
    pub last_event: usize,
    /// Whether its last request has deleted several keys.
    is_batch: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DeletionChoice {
    None,
    /// `others`: how many keys are missing because of other deletions. `earlier`: the last one before it that has left nothing.
    One {
        deletion: Deletion,
        others: usize,
        earlier: Option<Deletion>,
    },
    /// The last deletion, and one before it that may be meant too.
    Ambiguous([Deletion; 2]),
}

impl Deletion {
    fn begin(event: usize) -> Deletion {
        Deletion { event, keys: 0, missing: 0, leaves_nothing: false, last_event: event, is_batch: false }
    }

    /// Creates the deletion of a burst in a namespace of Kubernetes.
    pub fn between(event: usize, last_event: usize) -> Deletion {
        Deletion { last_event, ..Deletion::begin(event) }
    }

    fn is_total(&self) -> bool {
        self.keys > 1 && self.leaves_nothing
    }
}

pub fn choose_deletion(table: &KeyTable, selector: &Selector) -> DeletionChoice {
    let deletions = list_deletions(table, selector);
    let Some(&last) = deletions.last() else { return DeletionChoice::None };
    // A write of another client can split a loop in two halves.
    let is_half = |other: &Deletion| {
        (other.missing, other.is_batch) == (last.keys, last.is_batch)
            && last.keys > 1
            && follows_closely(&table.events[other.last_event], &table.events[last.event])
    };
    let larger = deletions[..deletions.len() - 1]
        .iter()
        .rposition(|other| other.missing > last.keys || is_half(other));
    let deletion = match larger {
        None => last,
        // An application goes on with its work after all its keys were deleted.
        Some(at) if deletions[at].is_total() && deletions[at + 1..].iter().all(|later| later.keys == 1) => {
            deletions[at]
        }
        Some(at) => return DeletionChoice::Ambiguous([last, deletions[at]]),
    };
    let missing: usize = deletions.iter().map(|deletion| deletion.missing).sum();
    let earlier =
        deletions.iter().copied().rfind(|other| other.event < deletion.event && other.leaves_nothing);
    DeletionChoice::One { deletion, others: missing - deletion.missing, earlier }
}

/// Lists the deletions in the order in which they have ended. Keys that end by themselves do not count.
fn list_deletions(table: &KeyTable, selector: &Selector) -> Vec<Deletion> {
    let events = &table.events;
    let is_deletion =
        |at: usize| matches!(events[at].kind, KeyEventKind::Deleted | KeyEventKind::Terminating);
    let selected: Vec<usize> =
        (0..events.len()).filter(|at| table.matches(selector, &events[*at].key)).collect();
    let mut deletions: Vec<Deletion> = Vec::new();
    // The event of the last write of each key that exists, the deletion of each that does not, and the last one of each session.
    let mut written: HashMap<&[u8], usize> = HashMap::new();
    let mut deleted: HashMap<&[u8], usize> = HashMap::new();
    let mut open: HashMap<Option<u64>, usize> = HashMap::new();
    for request in selected
        .chunk_by(|one, next| events[*one].at == events[*next].at && is_deletion(*one) && is_deletion(*next))
    {
        let event = &events[request[0]];
        if !is_deletion(request[0]) {
            // An object of Kubernetes is still written while it terminates.
            let is_gone = event.kind == KeyEventKind::Changed && deleted.contains_key(&event.key[..]);
            if event.lifetime.has_owner() {
                written.remove(&event.key[..]);
            } else if !is_gone {
                written.insert(&event.key, request[0]);
                deleted.remove(&event.key[..]);
            }
            continue;
        }
        let removed: Vec<(&[u8], usize)> = request
            .iter()
            .filter_map(|at| written.remove_entry(&events[*at].key[..]).filter(|_| !is_expiry(&events[*at])))
            .collect();
        if removed.is_empty() {
            continue;
        }
        let is_continued = |deletion: &Deletion| {
            let is_rewritten = |(_, write): &(&[u8], usize)| {
                *write > deletion.event && events[*write].at.session == event.at.session
            };
            let is_same_kind = event.at.session.is_some() || deletion.is_batch == (request.len() > 1);
            is_same_kind
                && follows_closely(&events[deletion.last_event], event)
                && !removed.iter().any(is_rewritten)
        };
        let number = open.get(&event.at.session).copied().filter(|number| is_continued(&deletions[*number]));
        let number = number.unwrap_or_else(|| {
            deletions.push(Deletion::begin(request[0]));
            deletions.len() - 1
        });
        open.insert(event.at.session, number);
        deleted.extend(removed.iter().map(|(key, _)| (*key, number)));
        let deletion = &mut deletions[number];
        deletion.keys += removed.len();
        deletion.last_event = request[0];
        deletion.is_batch = request.len() > 1;
        deletion.leaves_nothing = written.is_empty();
    }
    deleted.values().for_each(|number| deletions[*number].missing += 1);
    deletions.sort_by_key(|deletion| deletion.last_event);
    deletions
}

/// The servers of ZooKeeper delete containers and TTL nodes as the session 0.
fn is_expiry(event: &KeyEvent) -> bool {
    event.lifetime != Lifetime::Persistent && event.at.session.is_none_or(|session| session == 0)
}

fn follows_closely(earlier: &KeyEvent, later: &KeyEvent) -> bool {
    match (earlier.at, later.at) {
        _ if earlier.after.is_some() || later.after.is_some() => false,
        (Stamp { time_ms: Some(from), .. }, Stamp { time_ms: Some(to), .. }) => {
            to.saturating_sub(from) <= MAX_PAUSE_MS
        }
        (from, to) => to.position.saturating_sub(from.position) <= MAX_PAUSE_POSITIONS,
    }
}
