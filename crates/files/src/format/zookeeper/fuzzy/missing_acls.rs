//! A server writes its table of ACLs first and the nodes later, so a node can have an ACL that is newer than the table.
//!
//! From 3.8.4 and 3.9.2 on, a server ends with "Failed to fetch acls" when it replays a change of such a node or of its children.
//! This is still so in 3.9.5: ZOOKEEPER-4846 covers only a node that the replay creates again. A server that starts can give the
//! node a wrong ACL, or none (ZOOKEEPER-4689). The repair adds the ACL from the log to the table.

use crate::format::source::{Damage, Location};
use crate::format::zookeeper::Zxid;
use crate::format::zookeeper::snapshot::{OPEN_ACL, SnapshotNode};
use crate::format::zookeeper::txn::{TxnKind, TxnOperation};
use std::collections::{BTreeMap, BTreeSet};

/// Ids that are tracked.
const MAX_IDS: usize = 1 << 20;
/// Memory for the missing ACLs and the paths of their nodes.
const MAX_BYTES: usize = 16 << 20;
/// Memory for one entry, without its path and its ACL.
const ENTRY_BYTES: usize = 128;

#[derive(Debug, Default)]
pub(super) struct MissingAcls {
    /// Ids that are in the table, or already wanted.
    seen: BTreeSet<i64>,
    /// For each ACL that was not found yet, one node that has it.
    wanted: BTreeMap<Vec<u8>, WantedAcl>,
    /// By id, encoded as in the table.
    pub(super) found: BTreeMap<i64, Vec<u8>>,
    bytes: usize,
    has_skipped: bool,
}

/// Identifies the transaction that gave a node its ACL.
#[derive(Debug)]
struct WantedAcl {
    id: i64,
    created: Zxid,
    version: i32,
}

impl MissingAcls {
    pub(super) fn add_listed(&mut self, id: i64) {
        if self.seen.len() < MAX_IDS {
            self.seen.insert(id);
        }
    }

    pub(super) fn add_node(&mut self, node: &SnapshotNode<'_>) -> Result<(), Damage> {
        if node.acl == OPEN_ACL || !self.seen.insert(node.acl) {
            return Ok(());
        }
        let path = if node.path.is_empty() { b"/" } else { node.path };
        let wanted = WantedAcl { id: node.acl, created: node.created, version: node.acl_version };
        self.wanted.insert(path.to_vec(), wanted);
        self.count_memory(ENTRY_BYTES + path.len())
    }

    pub(super) fn search_operation(&mut self, operation: &TxnOperation, zxid: Zxid) -> Result<(), Damage> {
        let (Some(acl), Some(wanted)) = (&operation.acl, self.wanted.get(&operation.path)) else {
            return Ok(());
        };
        let is_same_node =
            if operation.kind == TxnKind::SetAcl { zxid > wanted.created } else { zxid == wanted.created };
        if !is_same_node || acl.version != wanted.version {
            return Ok(());
        }
        self.found.insert(wanted.id, acl.encoded.clone());
        self.wanted.remove(&operation.path);
        self.count_memory(acl.encoded.len())
    }

    pub(super) fn skip_transaction(&mut self) {
        self.has_skipped = true;
    }

    fn count_memory(&mut self, bytes: usize) -> Result<(), Damage> {
        self.bytes += bytes;
        if self.bytes > MAX_BYTES || self.seen.len() > MAX_IDS {
            return Err(Damage::new(Location::File, "there are too many ACLs"));
        }
        Ok(())
    }

    /// The running server had lost the ACLs that no log has: a replay does not need them.
    pub(super) fn count_found(&self) -> Result<u64, Damage> {
        if self.has_skipped && !self.wanted.is_empty() {
            return Err(Damage::new(Location::File, "a transaction is too large to find its ACLs"));
        }
        Ok(self.found.len() as u64)
    }
}
