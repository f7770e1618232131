//! Landmarks of Consul: its keys, and the root certificates of its CA, whose ids no other cluster has. The entries of a log do
//! not say whether they took effect, so they are kept as writes beside the landmarks of the snapshot.

use super::kinds::{CA_ROOT, DEREGISTER, KEY_VALUE, REGISTER};
use super::log_queries::{ConsulWrite, parse_write};
use crate::error::ErrorChain;
use crate::facts::{ApplicationKeys, KeyWrites, Landmark, Landmarks, LogTrail, TrailContent};
use crate::format::applications::{ValueShape, forget_tree, note_key};
use crate::format::landmarks::{KeyHash, LandmarkSampler};
use crate::format::raft::log_entries::{COORDINATES, StoredEntry};
use crate::format::raft::log_store::LogStore;
use crate::format::raft::log_store::read_sound_log;
use crate::format::raft::msgpack::{MsgpackError, MsgpackReader, Token};

/// Longer keys are cut; Consul has no limit of its own.
pub(super) const MAX_KEY_BYTES: usize = 4096;
/// The shape of a value is judged by so many bytes.
const VALUE_HEAD_BYTES: usize = 1024;
const SESSION: u8 = 3;
const TRANSACTION: u8 = 8;
/// Tokens of both kinds, prepared queries, transactions, intentions, config entries and peerings.
const CLIENT_KINDS: [u8; 7] = [4, 17, 7, TRANSACTION, 12, 22, 35];

/// Whether such a record is data of a client, apart from keys and the catalog.
pub(super) fn is_client_data(kind: u8) -> bool {
    CLIENT_KINDS.contains(&kind)
}

/// Returns the checksum and the shape of the next value, and shows all of it to `each`.
pub(super) fn read_value(
    reader: &mut MsgpackReader<'_>,
    each: &mut dyn FnMut(&[u8]),
) -> Result<(u32, ValueShape), MsgpackError> {
    let length = match reader.read_token()? {
        Token::Bytes(length) => length,
        other => return reader.skip_token(other).map(|()| (crc32c::crc32c(&[]), ValueShape::Other)),
    };
    let mut head = [0; VALUE_HEAD_BYTES];
    let (mut filled, mut checksum) = (0, 0);
    reader.read_pieces(length, &mut |piece| {
        let taken = piece.len().min(VALUE_HEAD_BYTES - filled);
        head[filled..filled + taken].copy_from_slice(&piece[..taken]);
        filled += taken;
        checksum = crc32c::crc32c_append(checksum, piece);
        each(piece);
    })?;
    Ok((checksum, ValueShape::classify(&head[..filled])))
}

/// Every sample has it.
pub(super) fn sample_root(sampler: &mut LandmarkSampler, id: &[u8], created: u64) {
    if let Some(key) = KeyHash::new(id).filter(|_| !id.is_empty() && created > 0) {
        sampler
            .put(key, Landmark { tag: key.to_unique_tag(0), rank: 0, ..key.to_landmark(created, created) });
    }
}

/// The entries after a state, whose trail and applications are brought up to date with them. Fails if the log is damaged.
pub fn read_log_keys(store: &LogStore<'_>, state: &mut Landmarks) -> Result<KeyWrites, UnreadLog> {
    let after = state.position;
    let mut found = KeyWrites { after, ..KeyWrites::default() };
    let mut trail = LogTrail::default();
    let mut last_coordinates = 0;
    let log = read_sound_log(store, 0, &mut |entry| {
        if let Some(index) = entry.index.filter(|_| entry.is_coordinate_batch()) {
            trail.committed = std::mem::replace(&mut last_coordinates, index);
        }
        entry.add_to_trail(&mut trail, |hash| classify_command(entry, hash));
        if entry.index > Some(after) {
            add_entry(&mut found, &mut state.applications, entry);
        }
    })
    .map_err(UnreadLog::Damaged)?;
    let trail = trail.continuing(after);
    if trail.find_end().is_some() {
        state.trail = trail;
    }
    if !log.holes.iter().all(|(_, to)| *to <= after) || log.first > Some(after.saturating_add(1)) {
        return Err(UnreadLog::Incomplete { after });
    }
    Ok(KeyWrites { until: log.last.unwrap_or(after), ..found })
}

#[derive(Debug, thiserror::Error)]
pub enum UnreadLog {
    #[error("{0}")]
    Damaged(#[source] ErrorChain),
    /// As after a snapshot that was taken while the files were read.
    #[error("its log does not have all entries after index {after}")]
    Incomplete { after: u64 },
}

/// A leader registers the servers in the catalog by itself, and sets up its CA. Its other first commands are alike in all clusters.
fn classify_command(entry: &StoredEntry, hash: u32) -> TrailContent {
    let kind = entry.command.first().map_or(0, |kind| kind & 0x7f);
    let is_write = match parse_write(entry) {
        Some(ConsulWrite::Keys(keys)) => keys.iter().any(|key| KeyHash::new(key.as_bytes()).is_some()),
        Some(ConsulWrite::Other(_)) => {
            entry.chunk || [KEY_VALUE, REGISTER, DEREGISTER].contains(&kind) || is_client_data(kind)
        }
        // An agent has an id, and registers itself.
        Some(ConsulWrite::Node { id, .. }) => kind == REGISTER && id.is_empty(),
        None => false,
    };
    match kind {
        _ if is_write => TrailContent::Write(hash),
        KEY_VALUE | TRANSACTION | REGISTER | CA_ROOT | SESSION | COORDINATES => {
            TrailContent::Housekeeping(hash)
        }
        _ => TrailContent::Consensus,
    }
}

fn add_entry(found: &mut KeyWrites, applications: &mut ApplicationKeys, entry: &StoredEntry) {
    let (Some(index), Some((kind, mut request)), 0) = (entry.index, entry.command.split_first(), entry.kind)
    else {
        return;
    };
    let kind = kind & 0x7f;
    found.has_data |= matches!(classify_command(entry, 0), TrailContent::Write(_));
    let reader = &mut MsgpackReader::new(&mut request);
    let read = match kind {
        _ if entry.chunk => Err(reader.damage_here("it is a part of a command")),
        KEY_VALUE => add_key_request(found, applications, index, reader),
        TRANSACTION => read_field(reader, b"Ops", &mut |reader| {
            reader.read_array(&mut |reader| {
                read_field(reader, b"KV", &mut |reader| add_key_request(found, applications, index, reader))
            })
        }),
        CA_ROOT => read_field(reader, b"Roots", &mut |reader| {
            reader.read_array(&mut |reader| {
                read_field(reader, b"ID", &mut |reader| {
                    let id = KeyHash::new(&reader.read_bytes(MAX_KEY_BYTES)?.unwrap_or_default());
                    found.writes.extend(id.map(|id| (index, id.to_unique_tag(0), None)));
                    Ok(())
                })
            })
        }),
        _ => Ok(()),
    };
    if read.is_err() {
        found.unread.insert(index);
        found.has_data = true;
    }
}

fn add_key_request(
    found: &mut KeyWrites,
    applications: &mut ApplicationKeys,
    index: u64,
    reader: &mut MsgpackReader<'_>,
) -> Result<(), MsgpackError> {
    let mut verb = None;
    let mut key = None;
    let mut value = None;
    reader.read_map(&mut |reader, name| {
        match name {
            // The second is its name in a transaction.
            b"Op" | b"Verb" => verb = reader.read_bytes(MAX_KEY_BYTES)?,
            b"DirEnt" => {
                reader.read_map(&mut |reader, name| {
                    match name {
                        b"Key" => key = reader.read_bytes(MAX_KEY_BYTES)?,
                        b"Value" => value = Some(read_value(reader, &mut |_| {})?),
                        _ => return Ok(false),
                    }
                    Ok(true)
                })?;
            }
            _ => return Ok(false),
        }
        Ok(true)
    })?;
    let Some(key) = key else { return Ok(()) };
    let (checksum, shape) = value.unzip();
    match verb.as_deref() {
        // A conditional write may have failed, so it never hides an application.
        Some(b"cas") if shape == Some(ValueShape::Other) => {}
        Some(b"set" | b"cas") => note_key(applications, &key, Some(shape.unwrap_or_default())),
        Some(b"delete") => note_key(applications, &key, None),
        Some(b"delete-tree") => forget_tree(applications, &key),
        _ => {}
    }
    if let Some(key) = KeyHash::new(&key) {
        found.writes.insert((index, key.to_tag(), checksum));
        found.has_data = true;
    }
    Ok(())
}

/// Gives one field of the next map to `read`.
pub(super) fn read_field<'i>(
    reader: &mut MsgpackReader<'i>,
    wanted: &[u8],
    read: &mut dyn FnMut(&mut MsgpackReader<'i>) -> Result<(), MsgpackError>,
) -> Result<(), MsgpackError> {
    let entries = reader.read_map(&mut |reader, name| {
        if name == wanted {
            read(reader)?;
        }
        Ok(name == wanted)
    });
    entries.map(drop)
}
