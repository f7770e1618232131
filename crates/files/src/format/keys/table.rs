//! The selected keys, while a snapshot and the changes after it are read.

use super::{AclEntry, KeyQuery, KeyState, Lifetime, Selector};
use crate::facts::BackendKind;
use crate::format::kubernetes_objects::read_metadata;
use schemars::JsonSchema;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// Memory for the keys, values and events of one selection.
pub const MAX_TABLE_BYTES: usize = 1 << 30;

/// Where a change is in the history.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Stamp {
    /// Revision, raft index or zxid.
    pub position: i64,
    /// Since 1970.
    pub time_ms: Option<i64>,
    /// Only ZooKeeper records who has made a change.
    pub session: Option<u64>,
}

/// What has happened to a key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum KeyEventKind {
    /// It exists where the history begins.
    Present,
    /// It was created.
    Created,
    /// Its value, flags or ACL were written.
    Changed,
    /// Kubernetes has begun to delete this namespace.
    Terminating,
    /// It was deleted, or has expired.
    Deleted,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeyEvent {
    pub key: Vec<u8>,
    pub kind: KeyEventKind,
    pub at: Stamp,
    /// If two snapshots were compared: the earlier one. `at` is the later one then.
    pub after: Option<Stamp>,
    /// Bytes of the value that was written or deleted.
    pub size: u64,
    pub lifetime: Lifetime,
    pub is_standalone: bool,
}

impl KeyEvent {
    /// The last position that is known to be without this change.
    pub fn find_position_before(&self) -> i64 {
        self.after.map_or(self.at.position.saturating_sub(1), |after| after.position)
    }
}

#[derive(Debug)]
pub struct KeyTable {
    pub backend: BackendKind,
    pub keys: BTreeMap<Vec<u8>, KeyState>,
    pub events: Vec<KeyEvent>,
    /// The states before it are not known: they are compacted, or older than the snapshot.
    pub first: Stamp,
    pub last: Stamp,
    query: KeyQuery,
    is_recording: bool,
    /// Set while a later snapshot is compared.
    compared_with: Option<Stamp>,
    /// Ephemeral znodes by their session.
    owned: BTreeSet<(i64, Vec<u8>)>,
    bytes: usize,
}

fn measure(key: &[u8], state: &KeyState) -> usize {
    let acl =
        state.content.acl.iter().map(|entry| size_of::<AclEntry>() + entry.scheme.len() + entry.id.len());
    size_of::<KeyState>() + key.len() + state.content.value.len() + acl.sum::<usize>()
}

impl KeyTable {
    pub fn new(backend: BackendKind, query: &KeyQuery) -> KeyTable {
        KeyTable {
            backend,
            keys: BTreeMap::new(),
            events: Vec::new(),
            first: Stamp::default(),
            last: Stamp::default(),
            query: query.clone(),
            is_recording: false,
            compared_with: None,
            owned: BTreeSet::new(),
            bytes: 0,
        }
    }

    pub fn matches(&self, selector: &Selector, key: &[u8]) -> bool {
        selector.matches(key, self.backend.profile().client.has_key_tree)
    }

    pub fn wants(&self, key: &[u8]) -> bool {
        !self.is_full() && self.query.wants(key, self.backend.profile().client.has_key_tree)
    }

    /// A full table takes no further change, so its content is wrong.
    pub fn is_full(&self) -> bool {
        self.bytes > MAX_TABLE_BYTES
    }

    /// What is read up to this position only makes the first state.
    pub fn begin_at(&mut self, position: i64) {
        self.first.position = position;
        self.last = self.first;
    }

    /// Goes on to the next change. Returns false if that is after the moment that was asked for.
    pub fn advance(&mut self, stamp: Stamp) -> bool {
        if stamp.position <= self.first.position && !self.is_recording {
            return true;
        }
        self.finish_first_state();
        match self.query.until.filter(|until| stamp.position > *until) {
            Some(until) => self.last.position = until,
            None => self.last = stamp,
        }
        self.last == stamp
    }

    /// For the end of a backup that may have had no change.
    pub fn finish_first_state(&mut self) {
        if self.query.with_events && !self.is_recording {
            self.record_from(self.first);
        }
    }

    /// Makes the present state the first one of a history.
    pub fn record_from(&mut self, first: Stamp) {
        (self.first, self.last, self.is_recording) = (first, first, true);
        let describe = |(key, state): (&Vec<u8>, &KeyState)| KeyEvent {
            key: key.clone(),
            kind: if state.is_terminating { KeyEventKind::Terminating } else { KeyEventKind::Present },
            at: Stamp { position: state.modified, time_ms: state.modified_ms, session: None },
            after: None,
            size: state.size,
            lifetime: state.content.lifetime,
            is_standalone: state.is_standalone,
        };
        self.events = self.keys.iter().map(describe).collect();
        self.events.sort_by_key(|event| event.at.position);
    }

    /// The caller has asked [`KeyTable::wants`].
    pub fn put(&mut self, key: &[u8], mut state: KeyState) {
        if self.is_full() {
            return;
        }
        if let Some(metadata) = read_metadata(key, &state.content.value) {
            state.is_terminating |= metadata.is_being_deleted();
            state.is_standalone = metadata.owner_references.is_empty();
        }
        if !self.query.with_values {
            state.content.value = Vec::new();
        }
        let before = self.remove(key);
        let kind = match before.map(|before| before.is_terminating) {
            Some(false) if state.is_terminating => KeyEventKind::Terminating,
            Some(_) => KeyEventKind::Changed,
            None => KeyEventKind::Created,
        };
        self.record(key, kind, &state);
        if let Lifetime::Session(session) = state.content.lifetime {
            self.owned.insert((session, key.to_vec()));
        }
        self.bytes += measure(key, &state);
        self.keys.insert(key.to_vec(), state);
    }

    /// Does nothing without the key.
    pub fn change(&mut self, key: &[u8], change: impl FnOnce(&mut KeyState)) {
        if let Some(mut state) = self.keys.get(key).cloned() {
            change(&mut state);
            self.put(key, state);
        }
    }

    /// A child of this znode was created. That is no change of the znode.
    pub fn count_child(&mut self, parent: &[u8], number: i64) {
        if let Some(state) = self.keys.get_mut(parent) {
            state.children_made = state.children_made.max(number);
        }
    }

    pub fn delete(&mut self, key: &[u8]) {
        if !self.is_full()
            && let Some(state) = self.remove(key)
        {
            self.record(key, KeyEventKind::Deleted, &state);
        }
    }

    pub fn end_session(&mut self, session: i64) {
        let owned = self.owned.range((session, Vec::new())..).take_while(|(owner, _)| *owner == session);
        let keys: Vec<Vec<u8>> = owned.map(|(_, key)| key.clone()).collect();
        keys.iter().for_each(|key| self.delete(key));
    }

    /// Goes on to a later state, to which no changes lead.
    pub fn jump_to(&mut self, stamp: Stamp, later: BTreeMap<Vec<u8>, KeyState>) {
        self.compared_with = Some(std::mem::replace(&mut self.last, stamp));
        let gone = self
            .keys
            .iter()
            .filter(|(key, own)| later.get(*key).is_none_or(|later| later.created != own.created));
        let gone: Vec<Vec<u8>> = gone.map(|(key, _)| key.clone()).collect();
        gone.iter().for_each(|key| self.delete(key));
        for (key, state) in later {
            if self
                .keys
                .get(&key)
                .is_none_or(|own| own.modified != state.modified || !own.has_content_of(&state))
            {
                self.put(&key, state);
            }
        }
        self.compared_with = None;
    }

    fn remove(&mut self, key: &[u8]) -> Option<KeyState> {
        let (key, state) = self.keys.remove_entry(key)?;
        self.bytes -= measure(&key, &state);
        if let Lifetime::Session(session) = state.content.lifetime {
            self.owned.remove(&(session, key));
        }
        Some(state)
    }

    fn record(&mut self, key: &[u8], kind: KeyEventKind, state: &KeyState) {
        if self.is_recording {
            self.bytes += size_of::<KeyEvent>() + key.len();
            self.events.push(KeyEvent {
                key: key.to_vec(),
                kind,
                at: self.last,
                after: self.compared_with,
                size: state.size,
                lifetime: state.content.lifetime,
                is_standalone: state.is_standalone,
            });
        }
    }
}
