//! Keeps some lines of a page while it arrives.

/// A line may start in one piece and end in another.
pub(super) struct LineFilter<W> {
    pub(super) begun: Vec<u8>,
    pub(super) wanted: W,
}

impl<W: Fn(&[u8]) -> bool> LineFilter<W> {
    pub(super) fn push(&mut self, piece: &[u8], body: &mut Vec<u8>) {
        let mut from = 0;
        for end in memchr::memchr_iter(b'\n', piece) {
            if self.begun.is_empty() {
                self.push_line(&piece[from..end], body);
            } else {
                self.begun.extend_from_slice(&piece[from..end]);
                self.finish(body);
            }
            from = end + 1;
        }
        self.begun.extend_from_slice(&piece[from..]);
    }

    /// The last line may lack a line break.
    pub(super) fn finish(&mut self, body: &mut Vec<u8>) {
        let line = std::mem::take(&mut self.begun);
        self.push_line(&line, body);
    }

    fn push_line(&self, line: &[u8], body: &mut Vec<u8>) {
        if (self.wanted)(line) {
            body.extend_from_slice(line);
            body.push(b'\n');
        }
    }
}
