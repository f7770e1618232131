//! Cuts the pieces of a log into lines.

use super::BuiltInError;
use super::fields::JSON_BYTES;
use super::line::Line;

/// Parsing is half of the work on a log, and needs no earlier line. So another thread can digest these meanwhile.
pub struct ParsedLines(pub(super) Vec<Line>);

#[derive(Default)]
pub struct LineSplitter {
    /// The beginning of a line whose end has not come yet.
    partial: Vec<u8>,
}

impl LineSplitter {
    /// The lines that end in this piece. They can take a hundred times its size.
    pub fn parse(&mut self, bytes: &[u8]) -> Result<ParsedLines, BuiltInError> {
        let mut lines = Vec::new();
        self.split(bytes, &mut |raw| Line::parse(raw).map(|line| lines.push(line)))?;
        Ok(ParsedLines(lines))
    }

    /// Leaves out blank lines.
    pub(super) fn split(
        &mut self,
        mut bytes: &[u8],
        take_line: &mut dyn FnMut(&[u8]) -> Result<(), BuiltInError>,
    ) -> Result<(), BuiltInError> {
        while let Some(end) = memchr::memchr2(b'\n', b'\r', bytes) {
            let line = if self.partial.is_empty() {
                &bytes[..end]
            } else {
                self.keep(&bytes[..end]);
                &self.partial
            };
            if !line.trim_ascii().is_empty() {
                take_line(line)?;
            }
            self.partial.clear();
            bytes = &bytes[end + 1..];
        }
        self.keep(bytes);
        Ok(())
    }

    fn keep(&mut self, bytes: &[u8]) {
        self.partial.extend_from_slice(&bytes[..bytes.len().min(JSON_BYTES - self.partial.len())]);
    }
}
