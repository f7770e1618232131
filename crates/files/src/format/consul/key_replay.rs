//! A state, and the log after it, as changes of chosen keys. The log has requests, not their results, so conditions are decided again
//! here (agent/consul/state/kvs.go and txn.go). Sessions and the catalog are not followed: what depends on them stays in doubt.

use super::kinds::{KEY_VALUE, TRANSACTION};
use super::landmarks::read_field;
use crate::error::{ErrorChain, format_err};
use crate::format::changes::MAX_BODY_BYTES;
use crate::format::keys::{KeyContent, KeyState, KeyTable, Lifetime, Stamp, name_key};
use crate::format::raft::log_entries::StoredEntry;
use crate::format::raft::log_store::LogStore;
use crate::format::raft::log_store::read_sound_log;
use crate::format::raft::msgpack::{MsgpackError, MsgpackReader};
use crate::format::source::{Damage, Location, Source, SourceReader};
use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufRead, BufReader};

/// `LockFlagValue` and `SemaphoreFlagValue` of Consul's client library.
const LOCK_FLAGS: [u64; 2] = [0x2ddc_cbc0_58a5_0c18, 0xe0f6_9a2b_aa41_4de0];

pub fn classify_lifetime(flags: u64, has_session: bool) -> Lifetime {
    if has_session || LOCK_FLAGS.contains(&flags) { Lifetime::Lock } else { Lifetime::Persistent }
}

/// Consul's `structs.DirEntry`.
#[derive(Default)]
struct Entry {
    key: Vec<u8>,
    content: KeyContent,
    created: i64,
    modified: i64,
    times_locked: u64,
    has_session: bool,
}

fn read_entry(reader: &mut MsgpackReader<'_>) -> Result<Entry, MsgpackError> {
    let mut entry = Entry::default();
    reader.read_map(&mut |reader, name| {
        match name {
            b"Key" => entry.key = reader.read_bytes(MAX_BODY_BYTES)?.unwrap_or_default(),
            b"Value" => entry.content.value = reader.read_bytes(MAX_BODY_BYTES)?.unwrap_or_default(),
            b"Flags" => entry.content.flags = reader.read_number()?.unwrap_or_default(),
            b"CreateIndex" => entry.created = reader.read_number()?.unwrap_or_default().cast_signed(),
            b"ModifyIndex" => entry.modified = reader.read_number()?.unwrap_or_default().cast_signed(),
            b"LockIndex" => entry.times_locked = reader.read_number()?.unwrap_or_default(),
            b"Session" => entry.has_session = reader.read_length()? > 0,
            _ => return Ok(false),
        }
        Ok(true)
    })?;
    if entry.key.len() + entry.content.value.len() >= MAX_BODY_BYTES {
        return Err(reader.damage_here("a value is longer than 32 MiB"));
    }
    entry.content.lifetime = classify_lifetime(entry.content.flags, entry.has_session);
    Ok(entry)
}

fn read_entries(input: &mut dyn BufRead, take: &mut dyn FnMut(Entry)) -> Result<(), MsgpackError> {
    let mut reader = MsgpackReader::new(input);
    // Skip the header.
    reader.skip_value()?;
    while let Some(kind) = reader.read_byte()? {
        match kind {
            KEY_VALUE => take(read_entry(&mut reader)?),
            _ => reader.skip_value()?,
        }
    }
    Ok(())
}

/// The index of the archive is left to the caller.
pub fn load_archive(source: &dyn Source, table: &mut KeyTable) -> Result<(), Damage> {
    let mut take = |entry: Entry| {
        if table.wants(&entry.key) {
            table.put(&entry.key, KeyState::new(entry.content, entry.created, entry.modified));
        }
    };
    crate::format::raft::archive::read_state_file(source, |input| read_entries(input, &mut take))
}

/// What conditions need of every key, also of those that are not selected.
#[derive(Clone, Copy, PartialEq)]
enum Standing {
    /// `content`: digest of the value, flags, and lock index.
    Known {
        created: i64,
        modified: i64,
        content: (u64, u64, u64),
    },
    /// The end of a session changes or deletes it without an entry that names it.
    Locked,
    InDoubt,
}

/// The files in the data directory of a server.
pub struct KeyReplay<'t> {
    table: &'t mut KeyTable,
    all: BTreeMap<Vec<u8>, Standing>,
    /// The beginning of a command that is too long for one entry.
    parts: Vec<u8>,
    /// Selected keys of locks whose last write may have been rejected.
    unsure_locks: BTreeSet<Vec<u8>>,
}

/// An operation on the catalog or on a session has no entry.
type Request = (Vec<u8>, Option<Entry>);

impl<'t> KeyReplay<'t> {
    pub fn new(table: &'t mut KeyTable) -> KeyReplay<'t> {
        KeyReplay { table, all: BTreeMap::new(), parts: Vec::new(), unsure_locks: BTreeSet::new() }
    }

    /// `source` is a `state.bin`.
    pub fn load_state(&mut self, source: &dyn Source, index: u64) -> Result<(), Damage> {
        self.table.begin_at(index.cast_signed());
        let read = read_entries(&mut BufReader::new(SourceReader::new(source)), &mut |entry| {
            let state = KeyState::new(entry.content, entry.created, entry.modified);
            let standing = describe_standing(&state, entry.times_locked, entry.has_session);
            if self.table.wants(&entry.key) {
                self.table.put(&entry.key, state);
            }
            self.all.insert(entry.key, standing);
        });
        read.map_err(|error| match error {
            MsgpackError::Form(damage) => damage,
            MsgpackError::Input(error) => Damage::new(Location::File, error.to_string()),
        })
    }

    /// Returns the selected keys of locks whose value is in doubt. The error is a clause.
    pub fn replay_log(mut self, store: &LogStore<'_>) -> Result<BTreeSet<Vec<u8>>, ErrorChain> {
        let mut next = self.table.first.position.cast_unsigned() + 1;
        let mut unread = None;
        read_sound_log(store, next - 1, &mut |entry| {
            let is_wanted = self.table.advance(Stamp { position: next.cast_signed(), ..Stamp::default() });
            if is_wanted && (entry.index != Some(next) || !self.replay_entry(entry)) {
                unread.get_or_insert(next);
            }
            next += 1;
        })?;
        let mut doubts = self
            .all
            .iter()
            .filter(|(key, standing)| **standing == Standing::InDoubt && self.table.wants(key));
        match (unread, doubts.next()) {
            (Some(index), _) => {
                Err(format_err!("the entry {index} of its log is missing, or cannot be decoded"))
            }
            (_, Some((key, _))) => Err(format_err!(
                "its log does not show whether a conditional write of {} has succeeded",
                name_key(key)
            )),
            (None, None) => Ok(self.unsure_locks),
        }
    }

    /// Returns whether it could be decoded.
    fn replay_entry(&mut self, entry: &StoredEntry) -> bool {
        /// The value of `raft.SuggestedMaxDataSize`.
        const PART_BYTES: usize = 512 << 10;
        if entry.kind != 0 {
            return true;
        }
        if entry.chunk {
            self.parts.extend(&entry.command);
        }
        let Some(requests) = parse_command(if entry.chunk { &self.parts } else { &entry.command }) else {
            return entry.chunk && entry.command.len() == PART_BYTES && self.parts.len() < MAX_BODY_BYTES;
        };
        if entry.chunk {
            self.parts.clear();
        }
        self.replay_requests(requests);
        true
    }

    /// All of them take effect, or none. Each sees the effects of those before it.
    fn replay_requests(&mut self, requests: Vec<Request>) {
        let mut changes: Vec<(Vec<u8>, Option<Standing>, Option<KeyState>)> = Vec::new();
        let mut is_certain = true;
        for (verb, entry) in requests {
            let holds =
                entry.as_ref().and_then(|entry| judge_condition(&verb, entry, self.all.get(&entry.key)));
            if holds == Some(false) {
                for (key, before, _) in changes.into_iter().rev() {
                    self.replace_standing(&key, before);
                }
                return;
            }
            is_certain &= holds.is_some();
            for (key, after) in entry.map(|entry| self.list_effects(&verb, entry)).unwrap_or_default() {
                let (standing, state) = after.unzip();
                let before = self.replace_standing(&key, standing);
                changes.push((key, before, state));
            }
        }
        for (key, before, state) in changes {
            if !is_certain && self.all.get(&key) != Some(&Standing::Locked) {
                let doubt = before.filter(|before| *before == Standing::Locked).unwrap_or(Standing::InDoubt);
                self.replace_standing(&key, Some(doubt));
            }
            if is_certain {
                self.unsure_locks.remove(&key);
            } else if self.table.wants(&key) {
                self.unsure_locks.insert(key.clone());
            }
            match state {
                Some(state) if self.table.wants(&key) => self.table.put(&key, state),
                _ => self.table.delete(&key),
            }
        }
    }

    fn replace_standing(&mut self, key: &[u8], standing: Option<Standing>) -> Option<Standing> {
        match standing {
            Some(standing) => self.all.insert(key.to_vec(), standing),
            None => self.all.remove(key),
        }
    }

    fn list_effects(&self, verb: &[u8], mut entry: Entry) -> Vec<Effect> {
        let index = self.table.last.position;
        let before = self.all.get(&entry.key).copied();
        match verb {
            b"delete" | b"delete-cas" => vec![(entry.key, None)],
            b"delete-tree" => {
                let keys =
                    self.all.range(entry.key.clone()..).take_while(|(key, _)| key.starts_with(&entry.key));
                keys.map(|(key, _)| (key.clone(), None)).collect()
            }
            b"set" | b"cas" | b"lock" | b"unlock" => {
                let is_locked = verb.ends_with(b"lock") || before == Some(Standing::Locked);
                entry.content.lifetime = classify_lifetime(entry.content.flags, is_locked);
                let mut state = KeyState::new(entry.content, index, index);
                if let Some(Standing::Known { created, content, .. }) = before {
                    // A write that changes nothing does not raise the index.
                    if !is_locked && content == (state.digest, state.content.flags, entry.times_locked) {
                        return Vec::new();
                    }
                    state.created = created;
                }
                vec![(entry.key, Some((describe_standing(&state, entry.times_locked, is_locked), state)))]
            }
            _ => Vec::new(),
        }
    }
}

/// A key, and what it is afterwards.
type Effect = (Vec<u8>, Option<(Standing, KeyState)>);

fn describe_standing(state: &KeyState, times_locked: u64, is_locked: bool) -> Standing {
    let content = (state.digest, state.content.flags, times_locked);
    match is_locked {
        true => Standing::Locked,
        false => Standing::Known { created: state.created, modified: state.modified, content },
    }
}

/// `None` if that is not known.
fn judge_condition(verb: &[u8], entry: &Entry, standing: Option<&Standing>) -> Option<bool> {
    let modified = match standing {
        _ if matches!(verb, b"set" | b"delete" | b"delete-tree" | b"get-tree" | b"get-or-empty") => {
            return Some(true);
        }
        Some(Standing::Known { modified, .. }) => Some(*modified),
        Some(Standing::Locked | Standing::InDoubt) => return None,
        None => None,
    };
    match verb {
        b"cas" => Some(modified.unwrap_or(0) == entry.modified),
        b"delete-cas" => Some(modified.is_none_or(|index| index == entry.modified)),
        b"check-index" => Some(modified == Some(entry.modified)),
        b"check-not-exists" => Some(modified.is_none()),
        b"get" => Some(modified.is_some()),
        b"unlock" | b"check-session" => Some(false),
        _ => None,
    }
}

/// `None` unless the bytes are exactly one command.
fn parse_command(command: &[u8]) -> Option<Vec<Request>> {
    let mut requests = Vec::new();
    let Some((kind, mut rest)) = command.split_first() else { return Some(requests) };
    let reader = &mut MsgpackReader::new(&mut rest);
    let read = match kind & 0x7f {
        KEY_VALUE => read_request(reader).map(|request| requests.push(request)),
        TRANSACTION => read_field(reader, b"Ops", &mut |reader| {
            reader.read_array(&mut |reader| {
                read_field(reader, b"KV", &mut |reader| {
                    read_request(reader).map(|request| requests.push(request))
                })
            })
        }),
        _ => return Some(requests),
    };
    (read.is_ok() && rest.is_empty()).then_some(requests)
}

fn read_request(reader: &mut MsgpackReader<'_>) -> Result<Request, MsgpackError> {
    const MAX_VERB_BYTES: usize = 32;
    let mut request = Request::default();
    reader.read_map(&mut |reader, name| {
        match name {
            b"Op" | b"Verb" => request.0 = reader.read_bytes(MAX_VERB_BYTES)?.unwrap_or_default(),
            b"DirEnt" => request.1 = Some(read_entry(reader)?),
            _ => return Ok(false),
        }
        Ok(true)
    })?;
    Ok(request)
}
