//! The nodes of a snapshot and the changes in a log, reduced to what tells whether a node is the same: the last transaction that
//! wrote its value. Ephemeral nodes are left out, because they go with their sessions.

use super::log::{LogReader, LogRecord};
use super::snapshot::{AclRights, SnapshotNode, SnapshotVisitor, read_snapshot};
use super::txn::{TxnKind, TxnOperation};
use crate::facts::ZookeeperCompression;
use crate::format::source::{Damage, Source};

/// Receives a path with the transaction and the time of its value; `None` if the node is deleted.
pub type NodeHandler<'h> = dyn FnMut(&[u8], Option<(i64, i64)>) + 'h;

/// Owners that are no session: none, a container, a time to live (EphemeralType.java).
pub(super) fn is_session(owner: i64) -> bool {
    owner != 0 && owner != i64::MIN && (owner as u64) >> 56 != 0xff
}

struct NodeVisitor<'a, 'h>(&'a mut NodeHandler<'h>);

impl SnapshotVisitor for NodeVisitor<'_, '_> {
    fn visit_session(&mut self, _: i64, _: i32) {}

    fn visit_acl(&mut self, _: i64, _: AclRights) {}

    fn visit_node(&mut self, node: &SnapshotNode<'_>) -> Result<(), Damage> {
        if !is_session(node.owner) && !node.path.is_empty() {
            (self.0)(node.path, Some(node.modified));
        }
        Ok(())
    }
}

pub fn read_snapshot_nodes(
    source: &dyn Source,
    compression: ZookeeperCompression,
    take: &mut NodeHandler<'_>,
) -> Result<(), Damage> {
    read_snapshot(source, compression, &mut NodeVisitor(take)).map(drop)
}

/// Transactions up to `after` are in the snapshot already.
pub fn read_log_nodes(source: &dyn Source, after: u64, take: &mut NodeHandler<'_>) -> Result<(), Damage> {
    let (mut reader, _) = LogReader::open(source)?;
    while let Some(record) = reader.next_record() {
        let record: LogRecord = record?;
        if record.header.zxid.0 > after
            && let Some(txn) = &record.txn
        {
            let written = (record.header.zxid.0 as i64, record.header.time_ms);
            apply_operation(&txn.operation, written, take);
        }
    }
    Ok(())
}

fn apply_operation(operation: &TxnOperation, written: (i64, i64), take: &mut NodeHandler<'_>) {
    match operation.kind {
        TxnKind::Create
        | TxnKind::CreateContainer
        | TxnKind::CreateTtl
        | TxnKind::SetData
        | TxnKind::Reconfig => take(&operation.path, Some(written)),
        TxnKind::Delete | TxnKind::DeleteContainer => take(&operation.path, None),
        // A multi that fails changes nothing.
        TxnKind::Multi if operation.parts.iter().all(|part| part.kind != TxnKind::Error) => {
            operation.parts.iter().for_each(|part| apply_operation(part, written, take));
        }
        _ => {}
    }
}
