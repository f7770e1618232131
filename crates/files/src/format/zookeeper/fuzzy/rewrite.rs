//! Writes the repaired copy of a fuzzy snapshot.

use super::FuzzySnapshot;
use crate::facts::ZookeeperCompression;
use crate::format::source::{Damage, Source};
use crate::format::zookeeper::snapshot::SEAL_MARK;
use crate::format::zookeeper::unpack::SnapshotReader;
use simd_adler32::Adler32;
use std::io::{self, Write};

impl FuzzySnapshot {
    /// Writes the snapshot without compression, with the missing ACLs and without the recreated parents.
    pub fn write_repaired(
        &self,
        snapshot: &dyn Source,
        compression: ZookeeperCompression,
        to: &mut dyn Write,
    ) -> io::Result<()> {
        let input = SnapshotReader::new(snapshot, compression);
        let mut copy = SnapshotCopy { input, to, sum: Adler32::new() };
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

fn to_io_error(damage: Damage) -> io::Error {
    io::Error::other(damage.to_string())
}

struct SnapshotCopy<'a> {
    input: SnapshotReader<'a>,
    to: &'a mut dyn Write,
    /// Of everything that was written.
    sum: Adler32,
}

impl SnapshotCopy<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.sum.write(bytes);
        self.to.write_all(bytes)
    }

    fn copy_until(&mut self, offset: u64) -> io::Result<()> {
        let mut written = Ok(());
        let read = self.input.read_pieces(offset.saturating_sub(self.input.offset()), |piece| {
            if written.is_ok() {
                self.sum.write(piece);
                written = self.to.write_all(piece);
            }
        });
        written.and(read.map_err(to_io_error))
    }

    fn skip_until(&mut self, offset: u64) -> io::Result<()> {
        self.input.read_pieces(offset.saturating_sub(self.input.offset()), |_| {}).map_err(to_io_error)
    }

    /// Copies up to the checksum at `offset`, and writes a new one.
    fn copy_sealed(&mut self, offset: u64) -> io::Result<()> {
        self.copy_until(offset)?;
        // The new checksum must not hide a change of the file since it was verified.
        let computed = i64::from(self.input.checksum());
        if self.input.read_long().map_err(to_io_error)? != computed {
            return Err(io::Error::other("the snapshot changed while it was read"));
        }
        self.write(&i64::from(self.sum.finish()).to_be_bytes())?;
        self.copy_until(self.input.offset() + SEAL_MARK.len() as u64)
    }
}
