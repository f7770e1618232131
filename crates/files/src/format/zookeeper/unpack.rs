//! The decompressed bytes of a snapshot, with the running Adler-32 of everything that was read.

use super::snappy::SnappyReader;
use crate::facts::ZookeeperCompression;
use crate::format::source::{Damage, Location, Source, SourceReader};
use simd_adler32::Adler32;
use std::io::{self, Read};

const CHUNK: usize = 64 << 10;

/// Reads the values of a snapshot.
pub(super) struct SnapshotReader<'a> {
    inner: Box<dyn Read + 'a>,
    buffer: Vec<u8>,
    /// Bytes of the buffer that are filled.
    filled: usize,
    /// Bytes of the buffer that were read, and those that are in the checksum.
    taken: usize,
    summed: usize,
    /// Offset of the buffer's first byte.
    base: u64,
    sum: Adler32,
}

impl<'a> SnapshotReader<'a> {
    pub(super) fn new(source: &'a dyn Source, compression: ZookeeperCompression) -> SnapshotReader<'a> {
        let file = SourceReader::new(source);
        let inner: Box<dyn Read + 'a> = match compression {
            ZookeeperCompression::Plain => Box::new(file),
            ZookeeperCompression::Gz => {
                Box::new(flate2::bufread::MultiGzDecoder::new(io::BufReader::with_capacity(CHUNK, file)))
            }
            ZookeeperCompression::Snappy => {
                Box::new(SnappyReader::new(io::BufReader::with_capacity(CHUNK, file)))
            }
        };
        let sum = Adler32::new();
        SnapshotReader { inner, buffer: vec![0; CHUNK], filled: 0, taken: 0, summed: 0, base: 0, sum }
    }

    /// Offset of the next byte in the decompressed data.
    pub(super) fn offset(&self) -> u64 {
        self.base + self.taken as u64
    }

    /// Adler-32 of everything that was read.
    pub(super) fn checksum(&mut self) -> u32 {
        self.sum.write(&self.buffer[self.summed..self.taken]);
        self.summed = self.taken;
        self.sum.finish()
    }

    /// The buffered bytes; reads more if there are none. Empty at the end.
    fn fill_buffer(&mut self) -> Result<&[u8], Damage> {
        if self.taken == self.filled {
            self.checksum();
            self.base += self.filled as u64;
            (self.filled, self.taken, self.summed) = (0, 0, 0);
            while self.filled == 0 {
                match self.inner.read(&mut self.buffer) {
                    Ok(0) => break,
                    Ok(read) => self.filled = read,
                    Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                    Err(error) => {
                        let what = match error.kind() {
                            io::ErrorKind::UnexpectedEof => "the compressed data end early".to_owned(),
                            _ => format!("cannot be read: {error}"),
                        };
                        return Err(Damage::new(Location::Offset(self.offset()), what));
                    }
                }
            }
        }
        Ok(&self.buffer[self.taken..self.filled])
    }

    pub(super) fn is_at_end(&mut self) -> Result<bool, Damage> {
        Ok(self.fill_buffer()?.is_empty())
    }

    /// Hands over the next bytes piece by piece.
    pub(super) fn read_pieces(&mut self, length: u64, mut each: impl FnMut(&[u8])) -> Result<(), Damage> {
        let mut left = length;
        while left > 0 {
            let available = self.fill_buffer()?;
            if available.is_empty() {
                let what = format!("the file ends early: {left} bytes are missing");
                return Err(Damage::new(Location::Offset(self.offset()), what));
            }
            let piece = usize::try_from(left).unwrap_or(usize::MAX).min(available.len());
            each(&available[..piece]);
            self.taken += piece;
            left -= piece as u64;
        }
        Ok(())
    }

    fn read_array<const N: usize>(&mut self) -> Result<[u8; N], Damage> {
        let mut bytes = [0; N];
        let mut at = 0;
        self.read_pieces(N as u64, |piece| {
            bytes[at..at + piece.len()].copy_from_slice(piece);
            at += piece.len();
        })?;
        Ok(bytes)
    }

    pub(super) fn read_int(&mut self) -> Result<i32, Damage> {
        self.read_array().map(i32::from_be_bytes)
    }

    pub(super) fn read_long(&mut self) -> Result<i64, Damage> {
        self.read_array().map(i64::from_be_bytes)
    }

    /// Length of a string, a buffer or a vector: `None` for null.
    pub(super) fn read_length(&mut self, of: &str) -> Result<Option<u64>, Damage> {
        let at = self.offset();
        match self.read_int()? {
            -1 => Ok(None),
            length => match u64::try_from(length) {
                Ok(length) => Ok(Some(length)),
                Err(_) => Err(Damage::new(Location::Offset(at), format!("the length of {of} is {length}"))),
            },
        }
    }

    /// A string of at most `longest` bytes.
    pub(super) fn read_string(&mut self, of: &str, longest: u64, into: &mut Vec<u8>) -> Result<(), Damage> {
        into.clear();
        let at = self.offset();
        match self.read_length(of)? {
            None => Err(Damage::new(Location::Offset(at), format!("{of} is null"))),
            Some(length) if length > longest => {
                let what = format!("{of} has {length} bytes; more than {longest} are not read");
                Err(Damage::new(Location::Offset(at), what))
            }
            Some(length) => self.read_pieces(length, |piece| into.extend_from_slice(piece)),
        }
    }
}
