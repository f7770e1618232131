//! The clock of a server, from the `Date:` header of an HTTP answer.

use crate::facts::{ClockOffset, Observed};
use crate::transport::http::HttpResponse;
use jiff::{SignedDuration, Timestamp};

/// The wall clock, which is read only at the start.
pub(crate) fn wall_time(start: Timestamp, elapsed_ms: f64) -> Timestamp {
    start.checked_add(SignedDuration::from_micros((elapsed_ms * 1000.0) as i64)).unwrap_or(start)
}

/// `Date:` is truncated to the second: on average it is half a second late. `sent_ms` and `received_ms` count from `start`.
pub(crate) fn measure_clock_offset(
    answer: &HttpResponse,
    start: Timestamp,
    sent_ms: f64,
    received_ms: f64,
) -> Observed<ClockOffset> {
    let Some(date) = answer.header("date").and_then(parse_http_date) else {
        return Observed::unknown("the answer has no Date header");
    };
    let middle = wall_time(start, (sent_ms + received_ms) / 2.0);
    let offset_ms = date.duration_since(middle).as_secs_f64() * 1000.0 + 500.0;
    Observed::Known(ClockOffset { offset_ms, uncertainty_ms: 500.0 + (received_ms - sent_ms) / 2.0 })
}

fn parse_http_date(text: &str) -> Option<Timestamp> {
    jiff::fmt::rfc2822::parse(text).ok().map(|zoned| zoned.timestamp())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_http_dates() {
        assert_eq!(
            parse_http_date("Tue, 24 Nov 2026 17:00:00 GMT").map(|t| t.as_second()),
            Some(1_795_539_600)
        );
        assert_eq!(parse_http_date("yesterday"), None);
    }
}
