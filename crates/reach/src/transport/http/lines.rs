//! Keeps some lines of a page while it arrives, compressed or not.

use crate::facts::{Reason, Trouble, TroubleKind};
use crate::transport::limits::{Budget, check_body_length};
use flate2::write::MultiGzDecoder;
use std::io::{self, Write};

pub(super) enum PageFilter {
    Plain(LineFilter),
    Compressed(Box<MultiGzDecoder<LineFilter>>),
}

impl PageFilter {
    pub(super) fn new(wanted: fn(&[u8]) -> bool, is_compressed: bool, budget: Option<Budget>) -> PageFilter {
        let lines = LineFilter { wanted, budget, begun: Vec::new(), kept: Vec::new(), seen_bytes: 0 };
        match is_compressed {
            true => PageFilter::Compressed(Box::new(MultiGzDecoder::new(lines))),
            false => PageFilter::Plain(lines),
        }
    }

    pub(super) fn push(&mut self, piece: &[u8]) -> Result<(), Trouble> {
        match self {
            PageFilter::Plain(lines) => lines.push(piece),
            PageFilter::Compressed(decoder) => decoder.write_all(piece).map_err(describe_error),
        }
    }

    /// The wanted lines, each with a line break.
    pub(super) fn finish(self) -> Result<Vec<u8>, Trouble> {
        let mut lines = match self {
            PageFilter::Plain(lines) => lines,
            PageFilter::Compressed(decoder) => decoder.finish().map_err(describe_error)?,
        };
        // The last line may lack a line break.
        lines.end_begun_line()?;
        Ok(lines.kept)
    }
}

fn describe_error(error: io::Error) -> Trouble {
    error.downcast().unwrap_or_else(|error| {
        Trouble::new(TroubleKind::ServerError, Reason::about("its compressed answer is damaged", error))
    })
}

pub(super) struct LineFilter {
    wanted: fn(&[u8]) -> bool,
    budget: Option<Budget>,
    /// A line may start in one piece and end in another.
    begun: Vec<u8>,
    kept: Vec<u8>,
    /// After inflation: a small answer can hold a page of any length.
    seen_bytes: usize,
}

impl LineFilter {
    fn push(&mut self, piece: &[u8]) -> Result<(), Trouble> {
        self.seen_bytes += piece.len();
        check_body_length(self.seen_bytes)?;
        let mut from = 0;
        for end in memchr::memchr_iter(b'\n', piece) {
            if self.begun.is_empty() {
                self.push_line(&piece[from..end])?;
            } else {
                self.begun.extend_from_slice(&piece[from..end]);
                self.end_begun_line()?;
            }
            from = end + 1;
        }
        self.begun.extend_from_slice(&piece[from..]);
        Ok(())
    }

    fn end_begun_line(&mut self) -> Result<(), Trouble> {
        let line = std::mem::take(&mut self.begun);
        self.push_line(&line)
    }

    fn push_line(&mut self, line: &[u8]) -> Result<(), Trouble> {
        if (self.wanted)(line) {
            self.budget.iter().try_for_each(|budget| budget.take(line.len() + 1))?;
            self.kept.extend_from_slice(line);
            self.kept.push(b'\n');
        }
        Ok(())
    }
}

impl Write for LineFilter {
    fn write(&mut self, piece: &[u8]) -> io::Result<usize> {
        self.push(piece).map(|()| piece.len()).map_err(io::Error::other)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::transport::limits::MAX_BODY_BYTES;

    const PAGE: &[u8] = b"keep one\ndrop\nkeep two\n\nkeep three";

    fn compress(page: &[u8]) -> Vec<u8> {
        let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
        encoder.write_all(page).expect("memory");
        encoder.finish().expect("memory")
    }

    fn filter(pieces: &[&[u8]], is_compressed: bool, budget: Option<Budget>) -> Result<Vec<u8>, Trouble> {
        let mut page = PageFilter::new(|line| line.starts_with(b"keep"), is_compressed, budget);
        pieces.iter().try_for_each(|piece| page.push(piece))?;
        page.finish()
    }

    #[test]
    fn lines_are_the_same_however_the_answer_is_cut() {
        for (answer, is_compressed) in [(PAGE.to_vec(), false), (compress(PAGE), true)] {
            for cut in 0..answer.len() {
                let kept = filter(&[&answer[..cut], &answer[cut..]], is_compressed, None).expect("a page");
                assert_eq!(
                    String::from_utf8_lossy(&kept),
                    "keep one\nkeep two\nkeep three\n",
                    "cut at {cut}"
                );
            }
        }
    }

    #[test]
    fn a_compressed_page_that_is_short_or_changed_is_not_used() {
        let answer = compress(PAGE);
        let mut changed = answer.clone();
        changed[answer.len() - 8] ^= 1;
        for damaged in (0..answer.len()).map(|cut| &answer[..cut]).chain([&changed[..], PAGE]) {
            let why = filter(&[damaged], true, None).expect_err("damage").detail;
            assert!(why.as_str().starts_with("its compressed answer is damaged"), "{why}");
        }
    }

    #[test]
    fn limits_count_inflated_bytes() {
        let bomb = compress(&vec![b' '; MAX_BODY_BYTES + 1]);
        assert!(
            filter(&[&bomb], true, None).expect_err("too long").detail.as_str().contains("is longer than")
        );
        let why = filter(&[&compress(PAGE)], true, Some(Budget::new(20))).expect_err("used up").detail;
        assert!(why.as_str().contains("together exceed"), "{why}");
    }
}
