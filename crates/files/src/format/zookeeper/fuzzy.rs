//! Snapshots that a server replays wrongly. A running server changes its tree while it writes a snapshot, so the snapshot is
//! *fuzzy*: it has some effects of later transactions. The replay of the log is meant to correct that, and fails in two cases.
//! Both were seen on real servers, and a copy of the snapshot can be repaired for both.

mod missing_acls;
mod recreated_parents;
mod rewrite;
#[cfg(test)]
mod tests;

use super::log::LogReader;
use super::names::Zxid;
use super::snapshot::{AclRights, SnapshotNode, SnapshotVisitor, read_snapshot};
use super::txn::{TxnKind, TxnOperation};
use crate::facts::{ZookeeperCompression, ZookeeperReplayRisks};
use crate::format::source::{Damage, Source};
use missing_acls::MissingAcls;
use recreated_parents::RecreatedParents;

/// What a snapshot has of later transactions, compared with the logs.
#[derive(Debug, Default)]
pub struct FuzzySnapshot {
    /// The replay begins after this transaction.
    zxid: Zxid,
    acls: MissingAcls,
    parents: RecreatedParents,
    /// Offset of the number of ACLs, in the decompressed data.
    acl_table: u64,
    /// Offsets of the checksums.
    seals: Vec<u64>,
}

impl FuzzySnapshot {
    /// `zxid` is from the name of the file.
    pub fn read(
        snapshot: &dyn Source,
        compression: ZookeeperCompression,
        zxid: Zxid,
    ) -> Result<FuzzySnapshot, Damage> {
        let mut fuzzy = FuzzySnapshot { zxid, ..FuzzySnapshot::default() };
        read_snapshot(snapshot, compression, &mut fuzzy)?;
        Ok(fuzzy)
    }

    /// Logs must be given oldest first.
    pub fn search_log(&mut self, log: &dyn Source) -> Result<(), Damage> {
        let (mut reader, _) = LogReader::open(log)?;
        while let Some(record) = reader.next_record() {
            let record = record?;
            let zxid = record.header.zxid;
            match &record.txn {
                _ if zxid <= self.zxid => {}
                Some(txn) => self.search_operation(&txn.operation, zxid)?,
                None => self.skip_transaction(zxid),
            }
        }
        Ok(())
    }

    fn search_operation(&mut self, operation: &TxnOperation, zxid: Zxid) -> Result<(), Damage> {
        if operation.kind != TxnKind::Multi {
            self.parents.search_operation(operation, zxid);
            return self.acls.search_operation(operation, zxid);
        }
        if operation.more_parts > 0 {
            self.skip_transaction(zxid);
        }
        // Backwards: of a node that is created twice in one transaction, the second ACL counts.
        operation.parts.iter().rev().try_for_each(|part| self.search_operation(part, zxid))
    }

    /// It is too large to be decoded.
    fn skip_transaction(&mut self, zxid: Zxid) {
        self.acls.skip_transaction();
        self.parents.skip_transaction(zxid);
    }

    /// After all logs were searched.
    pub fn count_risks(&self) -> Result<ZookeeperReplayRisks, Damage> {
        let recreated_parents = self.parents.find_subtrees().len() as u64;
        Ok(ZookeeperReplayRisks { missing_acls: self.acls.count_found()?, recreated_parents, unknown: None })
    }
}

impl SnapshotVisitor for FuzzySnapshot {
    fn visit_session(&mut self, _: i64, _: i32) {}

    fn visit_acl_table(&mut self, offset: u64) {
        self.acl_table = offset;
    }

    fn visit_acl(&mut self, id: i64, _: AclRights) {
        self.acls.add_listed(id);
    }

    fn visit_node(&mut self, node: &SnapshotNode<'_>) -> Result<(), Damage> {
        self.parents.add_node(node, self.zxid)?;
        self.acls.add_node(node)
    }

    fn visit_tree_end(&mut self, offset: u64) -> Result<(), Damage> {
        self.parents.close_subtrees(0, offset)
    }

    fn visit_seal(&mut self, offset: u64) {
        self.seals.push(offset);
    }
}
