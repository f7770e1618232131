//! Landmarks among the nodes of a snapshot and the transactions after it. The time of creation makes each one unique.

use super::log::LogRecord;
use super::nodes::is_session;
use super::snapshot::SnapshotNode;
use super::txn::{TxnHeader, TxnKind, TxnOperation};
use crate::facts::Landmark;
use crate::format::applications::{ValueShape, note_key};
use crate::format::landmarks::{KeyHash, LandmarkSampler, SHIPPER_LOCK_PREFIX};

/// `None` for a node of quorate. The lock of a shipper can be below a chroot.
fn hash_path(path: &[u8]) -> Option<KeyHash> {
    let name = path.rsplit(|byte| *byte == b'/').next()?;
    KeyHash::new(path).filter(|_| !name.starts_with(SHIPPER_LOCK_PREFIX))
}

/// Built-in nodes have no zxid. The log of a server before 3.6 does not say when an ephemeral node ends.
pub(super) fn sample_node(sampler: &mut LandmarkSampler, node: &SnapshotNode<'_>) {
    if node.created.0 > 0
        && !is_session(node.owner)
        && let Some(key) = hash_path(node.path)
    {
        note_key(&mut sampler.applications, node.path, Some(ValueShape::classify(node.value)));
        let mark = key.to_landmark(node.created.0, node.modified.0.cast_unsigned());
        sampler.note_write(mark.modified);
        sampler.put(key, Landmark { tag: key.to_unique_tag(node.created_ms.cast_unsigned()), ..mark });
    }
}

/// A fuzzy snapshot may have its effect already.
pub fn sample_transaction(sampler: &mut LandmarkSampler, record: &LogRecord) {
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
            sampler.put(key, Landmark { tag, ..key.to_landmark(zxid, zxid) });
        }
        TxnKind::SetData => {
            note_key(&mut sampler.applications, &operation.path, Some(operation.shape));
            if let Some(mark) = sampler.find_mut(key) {
                mark.modified = mark.modified.max(zxid);
            }
        }
        TxnKind::Delete | TxnKind::DeleteContainer => {
            note_key(&mut sampler.applications, &operation.path, None);
            sampler.delete(key);
        }
        // One that fails changes nothing.
        TxnKind::Multi if operation.parts.iter().all(|part| part.kind != TxnKind::Error) => {
            operation.parts.iter().for_each(|part| sample_operation(sampler, part, header));
        }
        _ => {}
    }
}
