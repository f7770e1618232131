//! Landmarks among the nodes of a snapshot and the transactions after it. The time of creation makes each one unique.

use super::log::LogRecord;
use super::nodes::is_session;
use super::snapshot::SnapshotNode;
use super::txn::{TxnHeader, TxnKind, TxnOperation};
use crate::facts::{Landmark, LogPosition, TrailContent, TrailEntry};
use crate::format::applications::{ValueShape, note_key};
use crate::format::landmarks::{KeyHash, LandmarkSampler, SHIPPER_LOCK_PREFIX};

/// A leader without a quorum steps down after `syncLimit` ticks, by default 10 s. What it has logged longer before its last
/// transaction is committed.
pub const LONGEST_UNCOMMITTED_MS: i64 = 60_000;

/// `None` for a node of quorate. The lock of a shipper can be below a chroot.
fn hash_path(path: &[u8]) -> Option<KeyHash> {
    let name = path.rsplit(|byte| *byte == b'/').next()?;
    KeyHash::new(path).filter(|_| !name.starts_with(SHIPPER_LOCK_PREFIX))
}

/// Built-in nodes have no zxid. The log of a server before 3.6 does not say when an ephemeral node ends.
pub(super) fn sample_node(sampler: &mut LandmarkSampler, node: &SnapshotNode<'_>) {
    sampler.has_other_data |= node.acl_version > 0 && !node.path.starts_with(b"/zookeeper");
    sampler.has_had_children |= node.children_changed > 0;
    if node.created.0 > 0
        && !is_session(node.owner)
        && let Some(key) = hash_path(node.path)
    {
        note_key(&mut sampler.applications, node.path, Some(ValueShape::classify(node.value)));
        let mark = key.to_landmark(node.created.0, node.modified.0.cast_unsigned());
        sampler.note_write(mark.modified);
        let tag = key.to_unique_tag(node.created_ms.cast_unsigned());
        let mark = Landmark { tag, value: hash_time(node.modified_ms), ..mark };
        sampler.note_newest(key, node.path, mark);
        sampler.put_named(key, node.path, mark);
    }
}

/// Two sides of a fork can write one node at the same zxid, but not at the same time.
fn hash_time(time_ms: i64) -> Option<u32> {
    Some(crc32c::crc32c(&time_ms.to_le_bytes()))
}

/// Sessions and their nodes are no data that a recovery keeps.
fn changes_data(operation: &TxnOperation) -> bool {
    match operation.kind {
        TxnKind::Delete | TxnKind::SetAcl => hash_path(&operation.path).is_some(),
        TxnKind::Multi => operation.more_parts > 0 || operation.parts.iter().any(changes_data),
        TxnKind::Unknown => true,
        _ => may_write_node(operation),
    }
}

fn to_trail_entry(record: &LogRecord) -> TrailEntry {
    let TxnHeader { session, zxid, time_ms, .. } = record.header;
    let hash = crc32c::crc32c_append(crc32c::crc32c(&session.to_le_bytes()), &time_ms.to_le_bytes());
    let is_write = record.txn.as_ref().is_none_or(|txn| changes_data(&txn.operation));
    TrailEntry {
        at: LogPosition { term: zxid.0 >> 32, index: zxid.0 },
        content: if is_write { TrailContent::Write(hash) } else { TrailContent::Housekeeping(hash) },
    }
}

/// Traces a transaction before the snapshot. It shows a fork, and proves nothing else: the admin command `restore` undoes transactions, and
/// leaves them in the log.
pub fn trace_old_transaction(sampler: &mut LandmarkSampler, record: &LogRecord) {
    trace_transaction(sampler, record);
    sampler.trail.doubtful_until = record.header.zxid.0;
}

/// A client sends a request only when its session is established, so the creation of that session is committed.
fn trace_transaction(sampler: &mut LandmarkSampler, record: &LogRecord) {
    sampler.trail.append(to_trail_entry(record));
    let TxnHeader { session, zxid, time_ms, .. } = record.header;
    match sampler.pending {
        Some((since, _)) if time_ms.saturating_sub(since) < LONGEST_UNCOMMITTED_MS => {}
        earlier => {
            sampler.trail.committed = sampler.trail.committed.max(earlier.map_or(0, |(_, zxid)| zxid));
            sampler.pending = Some((time_ms, zxid.0));
        }
    }
    match (record.txn.as_ref().map(|txn| txn.operation.kind), sampler.newest_session) {
        (Some(TxnKind::CreateSession), _) => sampler.newest_session = Some((session, zxid.0)),
        // A leader ends a session by itself.
        (Some(TxnKind::CloseSession), _) => {}
        (_, Some((newest, created))) if newest == session => {
            sampler.trail.committed = sampler.trail.committed.max(created)
        }
        _ => {}
    }
}

/// A fuzzy snapshot may have its effect already.
pub fn sample_transaction(sampler: &mut LandmarkSampler, record: &LogRecord) {
    trace_transaction(sampler, record);
    if record.txn.as_ref().is_none_or(|txn| may_write_node(&txn.operation)) {
        sampler.note_write(record.header.zxid.0);
    }
    if let Some(txn) = &record.txn {
        sample_operation(sampler, &txn.operation, &record.header);
    }
}

/// Whether it creates a lasting node of a client, or changes one.
pub fn may_write_node(operation: &TxnOperation) -> bool {
    match operation.kind {
        TxnKind::Create | TxnKind::CreateContainer | TxnKind::CreateTtl | TxnKind::SetData => {
            hash_path(&operation.path).is_some()
        }
        TxnKind::Multi => operation.more_parts > 0 || operation.parts.iter().any(may_write_node),
        _ => false,
    }
}

fn sample_operation(sampler: &mut LandmarkSampler, operation: &TxnOperation, header: &TxnHeader) {
    let Some(key) = hash_path(&operation.path) else { return };
    let zxid = header.zxid.0;
    match operation.kind {
        TxnKind::Create | TxnKind::CreateContainer | TxnKind::CreateTtl => {
            note_key(&mut sampler.applications, &operation.path, Some(operation.shape));
            let tag = key.to_unique_tag(header.time_ms.cast_unsigned());
            sampler.delete(key);
            let mark = Landmark { tag, value: hash_time(header.time_ms), ..key.to_landmark(zxid, zxid) };
            sampler.note_newest(key, &operation.path, mark);
            sampler.put_named(key, &operation.path, mark);
        }
        TxnKind::SetData => {
            note_key(&mut sampler.applications, &operation.path, Some(operation.shape));
            if let Some(mark) = sampler.find_mut(key).filter(|mark| mark.modified < zxid) {
                (mark.modified, mark.value) = (zxid, hash_time(header.time_ms));
            }
        }
        TxnKind::Delete | TxnKind::DeleteContainer => {
            note_key(&mut sampler.applications, &operation.path, None);
            sampler.delete(key);
        }
        TxnKind::SetAcl => sampler.has_other_data = true,
        // A multi that fails changes nothing.
        TxnKind::Multi if operation.parts.iter().all(|part| part.kind != TxnKind::Error) => {
            operation.parts.iter().for_each(|part| sample_operation(sampler, part, header));
        }
        _ => {}
    }
}
