//! Readers that count and hash the bytes that pass through them.

use super::snapshot::Crc64;
use crate::format::sha256::Sha256;
use std::cell::Cell;
use std::io::{self, BufRead, Read};

/// Counts bytes in a cell that is readable while a decoder owns the reader.
pub(in crate::format) struct CountingReader<'c, R> {
    inner: R,
    at: &'c Cell<u64>,
}

impl<'c, R> CountingReader<'c, R> {
    pub(in crate::format) fn new(inner: R, at: &'c Cell<u64>) -> CountingReader<'c, R> {
        CountingReader { inner, at }
    }
}

impl<R: BufRead> Read for CountingReader<'_, R> {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        let read = self.inner.read(into)?;
        self.at.set(self.at.get() + read as u64);
        Ok(read)
    }
}

impl<R: BufRead> BufRead for CountingReader<'_, R> {
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        self.inner.fill_buf()
    }

    fn consume(&mut self, bytes: usize) {
        self.inner.consume(bytes);
        self.at.set(self.at.get() + bytes as u64);
    }
}

/// Hashes everything that is read through it.
pub(in crate::format) struct HashingReader<'i> {
    input: &'i mut dyn Read,
    pub(in crate::format) sha256: Sha256,
    /// `None` if there is no CRC to compare with.
    pub(in crate::format) crc: Option<Crc64>,
    pub(in crate::format) bytes: u64,
}

impl<'i> HashingReader<'i> {
    pub(in crate::format) fn new(input: &'i mut dyn Read, crc: Option<Crc64>) -> HashingReader<'i> {
        HashingReader { input, sha256: Sha256::new(), crc, bytes: 0 }
    }
}

impl Read for HashingReader<'_> {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        let read = self.input.read(into)?;
        self.sha256.update(&into[..read]);
        if let Some(crc) = &mut self.crc {
            crc.update(&into[..read]);
        }
        self.bytes += read as u64;
        Ok(read)
    }
}
