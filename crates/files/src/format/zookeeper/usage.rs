//! The tree of a snapshot by path.

use super::snapshot::{AclRights, SnapshotNode, SnapshotVisitor, read_snapshot};
use crate::facts::ZookeeperCompression;
use crate::facts::activity::KeyUse;
use crate::format::prefixes::{KeyChange, PrefixTally};
use crate::format::source::{Damage, Source};

impl SnapshotVisitor for PrefixTally {
    fn visit_session(&mut self, _: i64, _: i32) {}

    fn visit_acl(&mut self, _: i64, _: AclRights) {}

    fn limit_value(&self, _: &[u8]) -> usize {
        0
    }

    fn visit_node(&mut self, node: &SnapshotNode<'_>) -> Result<(), Damage> {
        if !node.path.is_empty() {
            self.add_key(node.path, node.path.len() as u64 + node.length, KeyChange::Other);
        }
        Ok(())
    }
}

pub fn count_by_prefix(source: &dyn Source, compression: ZookeeperCompression) -> Result<KeyUse, Damage> {
    let mut tally = PrefixTally::default();
    read_snapshot(source, compression, &mut tally).map(|_| tally.finish())
}
