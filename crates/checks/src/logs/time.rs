//! The times that servers and collectors write at the beginning of a line.

use jiff::civil::DateTime;
use jiff::tz::Offset;
use jiff::{SignedDuration, Timestamp};

const MONTHS: [&[u8]; 12] =
    [b"Jan", b"Feb", b"Mar", b"Apr", b"May", b"Jun", b"Jul", b"Aug", b"Sep", b"Oct", b"Nov", b"Dec"];

/// Stands for a missing year. It has a 29 February.
const ANY_YEAR: i16 = 2000;

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct WrittenTime {
    civil: DateTime,
    /// Taken as UTC where the line has none.
    offset: Option<Offset>,
    has_year: bool,
}

impl WrittenTime {
    pub(super) fn from_unix_seconds(seconds: f64) -> Option<WrittenTime> {
        let moment = Timestamp::from_millisecond((seconds * 1000.0) as i64).ok()?;
        Some(WrittenTime {
            civil: Offset::UTC.to_datetime(moment),
            offset: Some(Offset::UTC),
            has_year: true,
        })
    }

    /// Returns the text after the time too. The forms are ISO 8601 and its relatives, and that of syslog.
    pub(super) fn parse(text: &[u8]) -> Option<(WrittenTime, &[u8])> {
        let mut rest = Cursor(text);
        if let Some(month) = MONTHS.iter().position(|month| text.starts_with(month)) {
            rest.0 = text[3..].trim_ascii_start();
            let day = rest.take_number(2).or_else(|| rest.take_number(1))?;
            return rest.take_clock(None, month as i32 + 1, day);
        }
        let year = rest.take_number(4)?;
        rest.take_one_of(b"-/")?;
        let month = rest.take_number(2)?;
        rest.take_one_of(b"-/")?;
        let day = rest.take_number(2)?;
        rest.take_clock(Some(year), month, day)
    }

    /// After the letter of klog's level: `0102 03:04:05.123456`.
    pub(super) fn parse_klog(text: &[u8]) -> Option<(WrittenTime, &[u8])> {
        let mut rest = Cursor(text);
        let month = rest.take_number(2)?;
        let day = rest.take_number(2)?;
        rest.take_clock(None, month, day)
    }

    pub(super) fn has_zone(self) -> bool {
        self.offset.is_some()
    }

    /// Without a year, it is the last such time. A day is allowed for, because the zone is missing too.
    pub(super) fn resolve(self, now: Timestamp) -> Option<Timestamp> {
        let offset = self.offset.unwrap_or(Offset::UTC);
        if self.has_year {
            return offset.to_timestamp(self.civil).ok();
        }
        let latest = now.checked_add(SignedDuration::from_hours(24)).ok()?;
        let year = Offset::UTC.to_datetime(latest).year();
        (year - 4..=year)
            .rev()
            .filter_map(|year| offset.to_timestamp(self.civil.with().year(year).build().ok()?).ok())
            .find(|moment| *moment <= latest)
    }
}

struct Cursor<'a>(&'a [u8]);

impl<'a> Cursor<'a> {
    fn take_number(&mut self, length: usize) -> Option<i32> {
        let (digits, rest) = self.0.split_at_checked(length)?;
        let add = |sum: i32, digit: &u8| digit.is_ascii_digit().then(|| sum * 10 + i32::from(digit - b'0'));
        let number = digits.iter().try_fold(0, add)?;
        self.0 = rest;
        Some(number)
    }

    fn take_one_of(&mut self, bytes: &[u8]) -> Option<u8> {
        let (first, rest) = self.0.split_first().filter(|(first, _)| bytes.contains(first))?;
        self.0 = rest;
        Some(*first)
    }

    fn take_clock(mut self, year: Option<i32>, month: i32, day: i32) -> Option<(WrittenTime, &'a [u8])> {
        let mut clock = [0; 3];
        for (part, separators) in clock.iter_mut().zip([&b"T "[..], b":", b":"]) {
            self.take_one_of(separators)?;
            *part = self.take_number(2)? as i8;
        }
        let mut nanos = 0;
        if self.take_one_of(b".,").is_some() {
            let mut unit = 100_000_000;
            while let Some(digit) = self.take_number(1) {
                nanos += digit * unit;
                unit /= 10;
            }
        }
        let offset = self.take_offset()?;
        let [hour, minute, second] = clock;
        let written_year = year.map_or(ANY_YEAR, |year| year as i16);
        let civil = DateTime::new(written_year, month as i8, day as i8, hour, minute, second, nanos).ok()?;
        Some((WrittenTime { civil, offset, has_year: year.is_some() }, self.0))
    }

    /// `Some(None)` if the time has none.
    fn take_offset(&mut self) -> Option<Option<Offset>> {
        let sign = match self.take_one_of(b"Z+-") {
            None => return Some(None),
            Some(b'Z') => return Some(Some(Offset::UTC)),
            Some(sign) => sign,
        };
        let hours = self.take_number(2)?;
        self.take_one_of(b":");
        let seconds = hours * 3600 + self.take_number(2).unwrap_or(0) * 60;
        Offset::from_seconds(if sign == b'-' { -seconds } else { seconds }).ok().map(Some)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_read_as_servers_write_them() {
        let now = "2026-01-05T00:00:00Z".parse().expect("a time");
        for (text, expected) in [
            ("2025-03-01T08:00:01.25Z x", Some("2025-03-01T08:00:01.25Z")),
            ("2025-03-01T08:00:01.123456789123+0130 x", Some("2025-03-01T06:30:01.123456789Z")),
            ("2025-03-01T08:00:01-05:00 x", Some("2025-03-01T13:00:01Z")),
            ("2025-03-01 08:00:01,500 x", Some("2025-03-01T08:00:01.5Z")),
            ("2025/03/01 08:00:01 x", Some("2025-03-01T08:00:01Z")),
            ("Jan  2 03:04:05 x", Some("2026-01-02T03:04:05Z")),
            ("Dec 30 03:04:05 x", Some("2025-12-30T03:04:05Z")),
            ("Feb 29 03:04:05 x", Some("2024-02-29T03:04:05Z")),
            ("2025-13-01 08:00:01 x", None),
            ("2025-03-01 08:00", None),
            ("March", None),
        ] {
            let parsed = WrittenTime::parse(text.as_bytes());
            assert!(parsed.is_none_or(|(_, rest)| rest == b" x"), "{text}");
            let moment = parsed.and_then(|(time, _)| time.resolve(now));
            assert_eq!(moment.map(|moment| moment.to_string()).as_deref(), expected, "{text}");
        }
    }
}
