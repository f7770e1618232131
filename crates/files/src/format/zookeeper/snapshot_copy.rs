//! Copies a snapshot with changes, without compression, and with new checksums.

use super::snapshot::SEAL_MARK;
use super::unpack::SnapshotReader;
use crate::facts::ZookeeperCompression;
use crate::format::source::{Damage, Source};
use simd_adler32::Adler32;
use std::io::{self, Write};

pub(super) fn to_io_error(damage: Damage) -> io::Error {
    io::Error::other(damage.to_string())
}

pub(super) struct SnapshotCopy<'a> {
    pub(super) input: SnapshotReader<'a>,
    to: &'a mut dyn Write,
    /// The checksum of everything that was written.
    sum: Adler32,
}

impl<'a> SnapshotCopy<'a> {
    pub(super) fn new(
        snapshot: &'a dyn Source,
        compression: ZookeeperCompression,
        to: &'a mut dyn Write,
    ) -> Self {
        SnapshotCopy { input: SnapshotReader::new(snapshot, compression), to, sum: Adler32::new() }
    }

    pub(super) fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.sum.write(bytes);
        self.to.write_all(bytes)
    }

    pub(super) fn copy_until(&mut self, offset: u64) -> io::Result<()> {
        let mut written = Ok(());
        let read = self.input.read_pieces(offset.saturating_sub(self.input.offset()), |piece| {
            if written.is_ok() {
                self.sum.write(piece);
                written = self.to.write_all(piece);
            }
        });
        written.and(read.map_err(to_io_error))
    }

    pub(super) fn skip_until(&mut self, offset: u64) -> io::Result<()> {
        self.input.read_pieces(offset.saturating_sub(self.input.offset()), |_| {}).map_err(to_io_error)
    }

    /// Copies up to the checksum at `offset`, and writes a new one.
    pub(super) fn copy_sealed(&mut self, offset: u64) -> io::Result<()> {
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
