//! Entries of raft's log, whichever store they come from, and the facts that they add up to.

use super::msgpack::MsgpackReader;
use crate::facts::{ConsulLog, LogPosition, LogTrail, TrailContent, TrailEntry};
use crate::format::consul::kinds::{KEY_VALUE, kind_label};
use crate::format::source::{Damages, printable_key};

/// The type of entries into which raft splits a command of more than 512 KiB.
pub const COMMAND_PART: &str = "part of a larger command";
/// Missing index ranges that are listed.
const MAX_HOLES: usize = 8;
/// An address, or an id.
const MAX_CANDIDATE_BYTES: usize = 256;
/// A kind of command of Consul.
pub(in crate::format) const COORDINATES: u8 = 6;
/// Longer commands are cut; by default a value has at most 512 KiB.
pub(super) const MAX_COMMAND_BYTES: usize = 4 << 20;
/// The extensions of a command part have about 20 bytes.
pub(super) const MAX_EXTENSION_BYTES: usize = 256;
/// Key changes that are listed.
const MAX_CHANGES: usize = 64;
/// Longer keys are cut.
const MAX_KEY_BYTES: usize = 4096;
/// The key of the term in both stores.
pub(super) const CURRENT_TERM: &[u8] = b"CurrentTerm";
/// How the extensions of a checkpoint of log verification begin (raft-wal verifier/verifier.go).
const CHECKPOINT_MAGIC: [u8; 8] = 0xafd1_f9d6_0392_a503_u64.to_le_bytes();

#[derive(Default)]
pub(in crate::format) struct StoredEntry {
    pub(in crate::format) index: Option<u64>,
    pub(in crate::format) term: Option<u64>,
    /// Raft's own type; 0 is a command.
    pub(in crate::format) kind: u64,
    /// Read only for entries after the snapshot.
    pub(in crate::format) command: Vec<u8>,
    /// Whether it is one part of a command that is too long for one entry.
    pub(in crate::format) chunk: bool,
    pub(in crate::format) extensions: Vec<u8>,
}

impl StoredEntry {
    /// A leader of Consul writes the next batch of coordinates only when the last one is committed. No command of Vault begins so.
    pub(in crate::format) fn is_coordinate_batch(&self) -> bool {
        self.kind == 0 && !self.chunk && self.command.first().is_some_and(|kind| kind & 0x7f == COORDINATES)
    }

    /// Whether its command may be longer than what was read.
    pub(super) fn is_cut(&self) -> bool {
        self.command.len() >= MAX_COMMAND_BYTES
    }

    /// `classify` gets the hash of a command.
    pub(in crate::format) fn add_to_trail(
        &self,
        trail: &mut LogTrail,
        classify: impl FnOnce(u32) -> TrailContent,
    ) {
        let is_command = self.kind == 0 && !self.command.is_empty();
        let content =
            if is_command { classify(crc32c::crc32c(&self.command)) } else { TrailContent::Consensus };
        if let Some((term, index)) = self.term.zip(self.index) {
            trail.add_raft_entry(TrailEntry { at: LogPosition { term, index }, content });
        }
    }

    pub(in crate::format) fn name_kind(&self) -> String {
        match (self.kind, self.command.first()) {
            (0, _) if self.chunk => COMMAND_PART.to_owned(),
            // the highest bit means that a server that does not know the type may ignore the entry
            (0, Some(kind)) => kind_label(kind & 0x7f),
            (0, None) => "empty command".to_owned(),
            (1, _) => "noop".to_owned(),
            (4, _) => "barrier".to_owned(),
            (5, _) => "configuration".to_owned(),
            (other, _) => format!("raft's kind {other}"),
        }
    }
}

/// A command that a recovery adds to a log.
pub(in crate::format) struct NewEntry {
    pub(in crate::format) index: u64,
    pub(in crate::format) term: u64,
    pub(in crate::format) command: Vec<u8>,
}

/// Decides by the first eight bytes of the extensions of an entry. Only parts and checkpoints have any.
pub(super) fn is_command_part(extensions: &[u8]) -> bool {
    !extensions.is_empty() && !extensions.starts_with(&CHECKPOINT_MAGIC)
}

pub(super) struct LogCollector<'a> {
    /// It sees the entries after the snapshot.
    pub(in crate::format) each: &'a mut dyn FnMut(&StoredEntry),
    pub(in crate::format) log: ConsulLog,
    pub(in crate::format) snapshot_index: u64,
    pub(in crate::format) damages: Damages,
}

impl LogCollector<'_> {
    pub(super) fn add_setting(&mut self, key: &[u8], value: &[u8], parse_number: fn([u8; 8]) -> u64) {
        let number = value.try_into().ok().map(parse_number);
        let length = value.len().min(MAX_CANDIDATE_BYTES);
        match key {
            CURRENT_TERM => self.log.current_term = number,
            b"LastVoteTerm" => self.log.vote_term = number,
            b"LastVoteCand" => self.log.vote = Some(String::from_utf8_lossy(&value[..length]).into_owned()),
            _ => {}
        }
    }

    pub(in crate::format) fn add_entry(&mut self, index: u64, entry: &StoredEntry) {
        let log = &mut self.log;
        if let Some(last) = log.last.filter(|last| index > last.saturating_add(1))
            && log.holes.len() < MAX_HOLES
        {
            log.holes.push((last + 1, index - 1));
        }
        log.entries += 1;
        log.first = log.first.or(Some(index));
        log.last = Some(index);
        log.last_term = entry.term;
        if index > self.snapshot_index {
            self.add_entry_after_snapshot(entry);
            (self.each)(entry);
        }
    }

    fn add_entry_after_snapshot(&mut self, entry: &StoredEntry) {
        let log = &mut self.log;
        log.behind_snapshot += 1;
        *log.behind_by_kind.entry(entry.name_kind()).or_default() += 1;
        let change = entry
            .command
            .split_first()
            .filter(|(kind, _)| entry.kind == 0 && !entry.chunk && **kind == KEY_VALUE);
        match change {
            Some(_) if log.behind_changes.len() >= MAX_CHANGES => log.more_behind_changes += 1,
            Some((_, request)) => log.behind_changes.extend(describe_change(request)),
            None => {}
        }
    }
}

/// A key change without the value: `set app/a`.
fn describe_change(request: &[u8]) -> Option<String> {
    parse_change(request).map(|(what, key)| format!("{what} {key}"))
}

/// The operation and the key.
pub(in crate::format) fn parse_change(mut request: &[u8]) -> Option<(String, String)> {
    let mut what = String::new();
    let mut key = None;
    let read = MsgpackReader::new(&mut request).read_map(&mut |reader, name| {
        match name {
            b"Op" => what = reader.read_text(MAX_KEY_BYTES)?,
            b"DirEnt" => drop(reader.read_map(&mut |reader, name| {
                if name != b"Key" {
                    return Ok(false);
                }
                key = reader.read_bytes(MAX_KEY_BYTES)?;
                Ok(true)
            })?),
            _ => return Ok(false),
        }
        Ok(true)
    });
    read.ok().flatten()?;
    Some((what, printable_key(&key?)))
}
