//! Records of the log. They are read strictly: a record's type stands outside of its checksum, so a changed type can only
//! be seen by what stands in the record.

use super::super::buckets::ConfState;
use super::super::proto::{self, Fields, Malformed};
use prost::Message;
use serde::Serialize;

/// A record with its checksum, in place.
pub(super) struct RawRecord<'a> {
    pub(super) kind: u64,
    pub(super) crc: u32,
    pub(super) data: &'a [u8],
}

impl<'a> RawRecord<'a> {
    pub(super) fn parse(bytes: &'a [u8]) -> Result<RawRecord<'a>, Malformed> {
        let mut raw = RawRecord { kind: 0, crc: 0, data: &[] };
        for field in Fields::new(bytes) {
            match field? {
                (1, value) => raw.kind = value.as_number()?,
                (2, value) => {
                    raw.crc = u32::try_from(value.as_number()?)
                        .map_err(|_| Malformed("its checksum has no 32 bits"))?;
                }
                (3, value) => raw.data = value.as_bytes()?,
                _ => return Err(Malformed("a field that a record does not have")),
            }
        }
        Ok(raw)
    }
}

/// The record type that carries the running checksum.
pub(super) const CRC_TYPE: u64 = 4;

/// A record of the log.
#[derive(Debug, Clone, PartialEq)]
pub enum WalRecord<'a> {
    Identity(LogIdentity),
    Entry(RaftEntry<'a>),
    State(HardState),
    /// A snapshot was taken or received.
    Snapshot(SnapshotRecord),
}

/// Whose log it is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct LogIdentity {
    pub member: u64,
    pub cluster: u64,
}

/// A raft entry, in place.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RaftEntry<'a> {
    /// Raft term in which a leader made it.
    pub term: u64,
    pub index: u64,
    pub kind: EntryKind,
    pub data: &'a [u8],
}

/// What an entry's data are.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum EntryKind {
    /// A request, or nothing from a new leader.
    Normal,
    ConfChange,
    /// A change of membership in raft's newer form, which etcd does not write yet.
    ConfChangeV2,
}

/// Raft's hard state.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct HardState {
    pub term: u64,
    /// The member voted for in that term; 0 for none.
    pub vote: u64,
    /// Index known to be committed when it was written. Commit alone is not synced: more may be committed.
    pub commit: u64,
}

/// A snapshot was taken or received.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct SnapshotRecord {
    pub index: u64,
    pub term: u64,
    /// Membership at that index; 3.5 and later.
    pub conf_state: Option<ConfState>,
}

impl<'a> WalRecord<'a> {
    pub(super) fn parse(raw: &RawRecord<'a>) -> Result<WalRecord<'a>, Malformed> {
        match raw.kind {
            1 => parse_identity(raw.data).map(WalRecord::Identity),
            2 => parse_entry(raw.data).map(WalRecord::Entry),
            3 => {
                let [term, vote, commit] = parse_numbers(raw.data)?;
                Ok(WalRecord::State(HardState { term, vote, commit }))
            }
            5 => parse_snapshot(raw.data).map(WalRecord::Snapshot),
            _ => Err(Malformed("a record of a type that etcd does not have")),
        }
    }
}

fn parse_identity(data: &[u8]) -> Result<LogIdentity, Malformed> {
    let mut identity = LogIdentity { member: 0, cluster: 0 };
    for field in Fields::new(data) {
        match field? {
            (1, value) => identity.member = value.as_number()?,
            (2, value) => identity.cluster = value.as_number()?,
            _ => return Err(Malformed("a field that the identity does not have")),
        }
    }
    if identity.member == 0 || identity.cluster == 0 {
        return Err(Malformed("an identity without member or cluster"));
    }
    Ok(identity)
}

fn parse_entry(data: &[u8]) -> Result<RaftEntry<'_>, Malformed> {
    let mut entry = RaftEntry { term: 0, index: 0, kind: EntryKind::Normal, data: &[] };
    for field in Fields::new(data) {
        match field? {
            (1, value) => {
                entry.kind = match value.as_number()? {
                    0 => EntryKind::Normal,
                    1 => EntryKind::ConfChange,
                    2 => EntryKind::ConfChangeV2,
                    _ => return Err(Malformed("an entry of a type that raft does not have")),
                }
            }
            (2, value) => entry.term = value.as_number()?,
            (3, value) => entry.index = value.as_number()?,
            (4, value) => entry.data = value.as_bytes()?,
            _ => return Err(Malformed("a field that an entry does not have")),
        }
    }
    if entry.term == 0 || entry.index == 0 {
        return Err(Malformed("an entry without term or index"));
    }
    if entry.kind != EntryKind::Normal && entry.data.is_empty() {
        return Err(Malformed("a membership change without content"));
    }
    Ok(entry)
}

fn parse_snapshot(data: &[u8]) -> Result<SnapshotRecord, Malformed> {
    let mut mark = SnapshotRecord { index: 0, term: 0, conf_state: None };
    for field in Fields::new(data) {
        match field? {
            (1, value) => mark.index = value.as_number()?,
            (2, value) => mark.term = value.as_number()?,
            (3, value) => {
                let conf_state = proto::ConfState::decode(value.as_bytes()?)
                    .map_err(|_| Malformed("its membership does not decode"))?;
                mark.conf_state = Some(conf_state.into());
            }
            _ => return Err(Malformed("a field that a snapshot record does not have")),
        }
    }
    Ok(mark)
}

/// The first `N` fields, all numbers, and no other.
fn parse_numbers<const N: usize>(data: &[u8]) -> Result<[u64; N], Malformed> {
    let mut numbers = [0; N];
    for field in Fields::new(data) {
        let (number, value) = field?;
        let slot =
            numbers.get_mut(number as usize - 1).ok_or(Malformed("a field that its type does not have"))?;
        *slot = value.as_number()?;
    }
    Ok(numbers)
}
