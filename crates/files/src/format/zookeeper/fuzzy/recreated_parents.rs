//! A node is deleted and created again while the snapshot is written, and the snapshot has the new node with children.
//!
//! The replay deletes the node but not its children. 3.9.4 and 3.9.5 then skip the creation of each child, because its path exists
//! (ZOOKEEPER-4846, also in 3.8.5), and the parent does not list it any more. The repair removes the node and everything below it
//! from the snapshot: the replay creates them all.

use crate::format::source::{Damage, Location};
use crate::format::zookeeper::Zxid;
use crate::format::zookeeper::snapshot::SnapshotNode;
use crate::format::zookeeper::txn::{TxnKind, TxnOperation};
use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hasher};
use std::ops::Range;

/// New nodes with children that are tracked: about 25 MiB.
const MAX_PARENTS: usize = 250_000;

#[derive(Debug, Default)]
pub(super) struct RecreatedParents {
    /// The last node and those above it, as far as they are newer than the snapshot.
    open: Vec<OpenNode>,
    /// Nodes with children that are newer than the snapshot, by the hash of their path.
    parents: BTreeMap<u64, NewParent>,
    /// The first transaction that was not decoded. It may have deleted any node.
    skipped: Option<Zxid>,
}

#[derive(Debug)]
struct OpenNode {
    path_hash: u64,
    path_bytes: usize,
    offset: u64,
    created: Zxid,
    has_children: bool,
}

#[derive(Debug)]
struct NewParent {
    /// Offsets of the node and everything below it.
    subtree: Range<u64>,
    created: Zxid,
    was_deleted: bool,
}

fn hash_path(path: &[u8]) -> u64 {
    let mut hasher = DefaultHasher::new();
    hasher.write(path);
    hasher.finish()
}

impl RecreatedParents {
    /// Servers write a node, then everything below it.
    pub(super) fn add_node(&mut self, node: &SnapshotNode<'_>, snapshot: Zxid) -> Result<(), Damage> {
        let Some(parent_bytes) = node.path.iter().rposition(|byte| *byte == b'/') else { return Ok(()) };
        self.close_subtrees(parent_bytes, node.offset)?;
        if node.created <= snapshot {
            // The replay would not create this node, so nothing above it may be removed.
            self.open.clear();
            return Ok(());
        }
        if let Some(parent) = self.open.last_mut() {
            parent.has_children = true;
        }
        self.open.push(OpenNode {
            path_hash: hash_path(node.path),
            path_bytes: node.path.len(),
            offset: node.offset,
            created: node.created,
            has_children: false,
        });
        Ok(())
    }

    /// Ends the subtrees of the nodes whose path is longer than `path_bytes`.
    pub(super) fn close_subtrees(&mut self, path_bytes: usize, end: u64) -> Result<(), Damage> {
        while let Some(node) = self.open.pop_if(|node| node.path_bytes > path_bytes) {
            if node.has_children {
                let parent =
                    NewParent { subtree: node.offset..end, created: node.created, was_deleted: false };
                self.parents.insert(node.path_hash, parent);
            }
        }
        if self.parents.len() + self.open.len() > MAX_PARENTS {
            return Err(Damage::new(Location::File, "too many nodes were created while it was written"));
        }
        Ok(())
    }

    pub(super) fn search_operation(&mut self, operation: &TxnOperation, zxid: Zxid) {
        if matches!(operation.kind, TxnKind::Delete | TxnKind::DeleteContainer)
            && let Some(parent) = self.parents.get_mut(&hash_path(&operation.path))
        {
            parent.was_deleted |= zxid <= parent.created;
        }
    }

    pub(super) fn skip_transaction(&mut self, zxid: Zxid) {
        self.skipped.get_or_insert(zxid);
    }

    /// Offsets of the subtrees to remove, in order. One can contain others.
    pub(super) fn find_subtrees(&self) -> Vec<Range<u64>> {
        let recreated = self.parents.values().filter(|parent| {
            parent.was_deleted || self.skipped.is_some_and(|skipped| skipped <= parent.created)
        });
        let mut subtrees: Vec<Range<u64>> = recreated.map(|parent| parent.subtree.clone()).collect();
        subtrees.sort_by_key(|subtree| subtree.start);
        subtrees
    }
}
