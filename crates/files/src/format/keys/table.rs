//! The selected keys, while a snapshot and the changes after it are read.

use super::{KeyQuery, KeyState, Lifetime, Selector};
use crate::facts::BackendKind;
use crate::format::kubernetes_objects::read_metadata;
use crate::spool::{SpoolError, SpooledMap};
use schemars::JsonSchema;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// Only the names of the keys are in memory.
pub type KeyMap = SpooledMap<KeyState>;

/// Where a change is in the history.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Stamp {
    /// Revision, raft index or zxid.
    pub position: i64,
    /// Milliseconds since 1970.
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
    pub keys: KeyMap,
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
    /// Counters of znodes that are ahead of their stored states, which are not written again for each child.
    children_made: BTreeMap<Vec<u8>, i64>,
    failure: Option<SpoolError>,
}

impl KeyTable {
    pub fn new(backend: BackendKind, query: &KeyQuery) -> KeyTable {
        KeyTable {
            backend,
            keys: KeyMap::default(),
            events: Vec::new(),
            first: Stamp::default(),
            last: Stamp::default(),
            query: query.clone(),
            is_recording: false,
            compared_with: None,
            owned: BTreeSet::new(),
            children_made: BTreeMap::new(),
            failure: None,
        }
    }

    pub fn matches(&self, selector: &Selector, key: &[u8]) -> bool {
        selector.matches(key, self.backend.profile().client.has_key_tree)
    }

    pub fn wants(&self, key: &[u8]) -> bool {
        self.query.wants(key, self.backend.profile().client.has_key_tree)
    }

    /// If so, its content is wrong, and [`KeyTable::finish`] says why.
    pub fn has_failed(&self) -> bool {
        self.failure.is_some()
    }

    /// After the last change, and before the keys are read.
    pub fn finish(&mut self) -> Result<(), SpoolError> {
        for (key, children_made) in std::mem::take(&mut self.children_made) {
            if let Some(state) = self.keys.get(&key)?.filter(|state| state.children_made < children_made) {
                self.keys.insert(key, &KeyState { children_made, ..state })?;
            }
        }
        self.failure.take().map_or(Ok(()), Err)
    }

    fn note<T>(&mut self, result: Result<T, SpoolError>) -> Option<T> {
        result.map_err(|error| self.failure.get_or_insert(error)).ok()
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
        let describe = |(key, state): (&[u8], KeyState)| KeyEvent {
            key: key.to_vec(),
            kind: if state.is_terminating { KeyEventKind::Terminating } else { KeyEventKind::Present },
            at: Stamp { position: state.modified, time_ms: state.modified_ms, session: None },
            after: None,
            size: state.size,
            lifetime: state.content.lifetime,
            is_standalone: state.is_standalone,
        };
        let events = self.keys.iter().map(|item| item.map(describe)).collect();
        self.events = self.note(events).unwrap_or_default();
        self.events.sort_by_key(|event| event.at.position);
    }

    /// The caller has asked [`KeyTable::wants`].
    pub fn put(&mut self, key: &[u8], mut state: KeyState) {
        if self.has_failed() {
            return;
        }
        if let Some(metadata) = read_metadata(key, &state.content.value) {
            state.is_terminating |= metadata.is_being_deleted();
            state.is_standalone = metadata.owner_references.is_empty();
        }
        if !self.query.with_values {
            state.content.value = Vec::new();
        }
        let before = self.forget(key);
        let kind = match before.map(|before| before.is_terminating) {
            Some(false) if state.is_terminating => KeyEventKind::Terminating,
            Some(_) => KeyEventKind::Changed,
            None => KeyEventKind::Created,
        };
        self.record(key, kind, &state);
        if let Lifetime::Session(session) = state.content.lifetime {
            self.owned.insert((session, key.to_vec()));
        }
        let stored = self.keys.insert(key, &state);
        self.note(stored);
    }

    /// Does nothing without the key.
    pub fn change(&mut self, key: &[u8], change: impl FnOnce(&mut KeyState)) {
        if let Some(mut state) = self.note(self.keys.get(key)).flatten() {
            state.children_made = state.children_made.max(self.children_made.get(key).copied().unwrap_or(0));
            change(&mut state);
            self.put(key, state);
        }
    }

    /// A child of this znode was created. That is no change of the znode.
    pub fn count_child(&mut self, parent: &[u8], number: i64) {
        if self.keys.contains_key(parent) {
            self.children_made
                .entry(parent.to_vec())
                .and_modify(|made| *made = number.max(*made))
                .or_insert(number);
        }
    }

    pub fn delete(&mut self, key: &[u8]) {
        if let Some(state) = self.forget(key) {
            self.record(key, KeyEventKind::Deleted, &state);
        }
        self.keys.remove(key);
    }

    pub fn end_session(&mut self, session: i64) {
        let owned = self.owned.range((session, Vec::new())..).take_while(|(owner, _)| *owner == session);
        let keys: Vec<Vec<u8>> = owned.map(|(_, key)| key.clone()).collect();
        keys.iter().for_each(|key| self.delete(key));
    }

    /// Goes on to a later state, to which no changes lead.
    pub fn jump_to(&mut self, stamp: Stamp, later: KeyMap) -> Result<(), SpoolError> {
        self.compared_with = Some(std::mem::replace(&mut self.last, stamp));
        let mut gone = Vec::new();
        for item in self.keys.iter() {
            let (key, own) = item?;
            gone.extend(
                later.get(key)?.is_none_or(|later| later.created != own.created).then(|| key.to_vec()),
            );
        }
        gone.iter().for_each(|key| self.delete(key));
        for item in later.into_items() {
            let (key, state) = item?;
            if self
                .keys
                .get(&key)?
                .is_none_or(|own| own.modified != state.modified || !own.has_content_of(&state))
            {
                self.put(&key, state);
            }
        }
        self.compared_with = None;
        self.finish()
    }

    /// Before a key is replaced or removed. Its state is read only if an event or a session needs it.
    fn forget(&mut self, key: &[u8]) -> Option<KeyState> {
        self.children_made.remove(key);
        let is_needed = self.is_recording || !self.owned.is_empty();
        let state = self.note(is_needed.then(|| self.keys.get(key))?)??;
        if let Lifetime::Session(session) = state.content.lifetime {
            self.owned.remove(&(session, key.to_vec()));
        }
        Some(state)
    }

    fn record(&mut self, key: &[u8], kind: KeyEventKind, state: &KeyState) {
        if self.is_recording {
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
