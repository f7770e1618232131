//! Landmarks among the nodes of a snapshot and the transactions after it. The time of creation makes each one unique.

use super::log::LogRecord;
use super::nodes::is_session;
use super::snapshot::SnapshotNode;
use super::txn::{TxnHeader, TxnKind, TxnOperation};
use crate::facts::Landmark;
use crate::format::landmarks::{KeyHash, LandmarkSampler};

/// Built-in nodes have no zxid. The log of a server before 3.6 does not say when an ephemeral node ends.
pub(super) fn sample_node(sampler: &mut LandmarkSampler, node: &SnapshotNode<'_>) {
    if node.created.0 > 0
        && !is_session(node.owner)
        && let Some(key) = KeyHash::new(node.path)
    {
        let mark = key.to_landmark(node.created.0, node.modified.0.cast_unsigned());
        sampler.put(key, Landmark { tag: key.to_unique_tag(node.created_ms.cast_unsigned()), ..mark });
    }
}

/// A fuzzy snapshot may have its effect already.
pub fn sample_transaction(sampler: &mut LandmarkSampler, record: &LogRecord) {
    if let Some(txn) = &record.txn {
        sample_operation(sampler, &txn.operation, &record.header);
    }
}

fn sample_operation(sampler: &mut LandmarkSampler, operation: &TxnOperation, header: &TxnHeader) {
    let Some(key) = KeyHash::new(&operation.path) else { return };
    let zxid = header.zxid.0;
    match operation.kind {
        TxnKind::Create | TxnKind::CreateContainer | TxnKind::CreateTtl => {
            let tag = key.to_unique_tag(header.time_ms.cast_unsigned());
            sampler.delete(key);
            sampler.put(key, Landmark { tag, ..key.to_landmark(zxid, zxid) });
        }
        TxnKind::SetData => {
            if let Some(mark) = sampler.find_mut(key) {
                mark.modified = mark.modified.max(zxid);
            }
        }
        TxnKind::Delete | TxnKind::DeleteContainer => sampler.delete(key),
        // One that fails changes nothing.
        TxnKind::Multi if operation.parts.iter().all(|part| part.kind != TxnKind::Error) => {
            operation.parts.iter().for_each(|part| sample_operation(sampler, part, header));
        }
        _ => {}
    }
}
