//! Writes the repaired copy of a fuzzy snapshot.

use super::FuzzySnapshot;
use crate::facts::ZookeeperCompression;
use crate::format::source::Source;
use crate::format::zookeeper::snapshot_copy::{SnapshotCopy, to_io_error};
use std::io::{self, Write};

impl FuzzySnapshot {
    /// Writes the snapshot without compression, with the missing ACLs and without the recreated parents.
    pub fn write_repaired(
        &self,
        snapshot: &dyn Source,
        compression: ZookeeperCompression,
        to: &mut dyn Write,
    ) -> io::Result<()> {
        let mut copy = SnapshotCopy::new(snapshot, compression, to);
        copy.copy_until(self.acl_table)?;
        let listed = copy.input.read_int().map_err(to_io_error)?;
        copy.write(&listed.saturating_add(self.acls.found.len() as i32).to_be_bytes())?;
        for (id, acl) in &self.acls.found {
            copy.write(&id.to_be_bytes())?;
            copy.write(acl)?;
        }
        for subtree in self.parents.find_subtrees() {
            copy.copy_until(subtree.start)?;
            copy.skip_until(subtree.end)?;
        }
        self.seals.iter().try_for_each(|offset| copy.copy_sealed(*offset))
    }
}
