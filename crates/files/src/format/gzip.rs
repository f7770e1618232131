//! gzip whose beginning is read although the stream is damaged soon after it.

use flate2::bufread::MultiGzDecoder;
use std::io::{self, BufRead, Read};

/// Enough compressed bytes for the header of a tar archive, which shows what a file is.
const START_BYTES: usize = 4096;
const PIECE_BYTES: usize = 16;

/// When flate2 meets a damage, it drops all that the same call has decoded. So it gets the beginning in small pieces.
pub(super) fn decode_gzip(input: impl BufRead) -> impl Read {
    MultiGzDecoder::new(SlowStart { input, consumed: 0 })
}

struct SlowStart<R> {
    input: R,
    consumed: usize,
}

impl<R: BufRead> Read for SlowStart<R> {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        let read = self.fill_buf()?.read(into)?;
        self.consume(read);
        Ok(read)
    }
}

impl<R: BufRead> BufRead for SlowStart<R> {
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        let bytes = self.input.fill_buf()?;
        Ok(if self.consumed < START_BYTES { &bytes[..bytes.len().min(PIECE_BYTES)] } else { bytes })
    }

    fn consume(&mut self, bytes: usize) {
        self.consumed = self.consumed.saturating_add(bytes);
        self.input.consume(bytes);
    }
}
