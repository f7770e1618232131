//! A log viewer often shows the newest line first, and people paste that.

use super::BuiltInError;
use super::line::Line;
use jiff::Timestamp;

const JUDGED_LINES: usize = 200;

/// The lines in the order of time; `None` if they are in that order already. Logs that follow each other step back only once.
pub fn reverse_if_newest_first(text: &[u8]) -> Result<Option<Vec<u8>>, BuiltInError> {
    let lines = || text.split(|byte| *byte == b'\n');
    let mut times = Vec::new();
    for raw in lines().take(JUDGED_LINES) {
        let line = Line::parse(raw)?;
        // Only their order matters, so any year will do.
        times
            .extend(line.header.time.or(line.collected).and_then(|time| time.resolve(Timestamp::UNIX_EPOCH)));
    }
    let count = |is_step: fn(&[Timestamp]) -> bool| times.windows(2).filter(|pair| is_step(pair)).count();
    let (back, forward) = (count(|pair| pair[1] < pair[0]), count(|pair| pair[1] > pair[0]));
    Ok((back >= 3 && back > 3 * forward).then(|| lines().rev().collect::<Vec<_>>().join(&b'\n')))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_log_that_keeps_going_back_is_reversed() {
        let write = |seconds: &[u8]| {
            seconds
                .iter()
                .map(|second| format!("2026-01-02T03:04:0{second}Z [INFO] a"))
                .collect::<Vec<_>>()
                .join("\n")
                .into_bytes()
        };
        let reverse = |seconds| reverse_if_newest_first(&write(seconds)).expect("valid");
        assert_eq!(reverse(&[5, 4, 4, 3, 1]), Some(write(&[1, 3, 4, 4, 5])));
        assert_eq!(reverse(&[5, 6, 7, 1, 2]), None);
    }
}
