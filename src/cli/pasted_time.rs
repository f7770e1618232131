//! A time as `date`, systemd, git, Go, a mail or a log writes it.

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::Offset;

/// Zone names with their hours east of UTC. Names that mean several zones, such as CST, IST and BST, are left out.
const ZONES: [(&str, i8); 16] = [
    ("UTC", 0),
    ("GMT", 0),
    ("Z", 0),
    ("WET", 0),
    ("WEST", 1),
    ("CET", 1),
    ("CEST", 2),
    ("EET", 2),
    ("EEST", 3),
    ("JST", 9),
    ("EST", -5),
    ("EDT", -4),
    ("MST", -7),
    ("MDT", -6),
    ("PST", -8),
    ("PDT", -7),
];

/// The accepted time formats, without the weekday and the zone.
const FORMATS: [&str; 7] = [
    "%b %d %Y %H:%M:%S",
    "%Y/%m/%d %H:%M:%S%.f",
    "%b %d %H:%M:%S %Y",
    "%b %d %I:%M:%S %p %Y",
    "%d %b %Y %H:%M:%S",
    "%d %b %Y %I:%M:%S %p",
    "%d %b %H:%M:%S %Y",
];

const WEEKDAYS: [&str; 7] = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"];

/// `None` also for a time without a zone.
pub(super) fn parse_pasted_time(text: &str) -> Option<Timestamp> {
    let text = text.trim();
    text.parse().ok().or_else(|| parse_epoch(text)).or_else(|| parse_words(text))
}

/// Without `@`, only as many digits as seconds or milliseconds of this century have: other numbers are revisions or dates.
fn parse_epoch(text: &str) -> Option<Timestamp> {
    match (text.strip_prefix('@'), text.len()) {
        (Some(seconds), _) => {
            Timestamp::strptime(if seconds.contains('.') { "%s%.f" } else { "%s" }, seconds).ok()
        }
        (None, 10) if text.starts_with(['1', '2']) => Timestamp::from_second(text.parse().ok()?).ok(),
        (None, 13) if text.starts_with(['1', '2']) => Timestamp::from_millisecond(text.parse().ok()?).ok(),
        (None, _) => None,
    }
}

fn parse_words(text: &str) -> Option<Timestamp> {
    let (mut offsets, mut civil) = (Vec::new(), Vec::new());
    let mut words = text.split_whitespace().peekable();
    words.next_if(|word| WEEKDAYS.contains(&word.trim_end_matches(',')));
    // Go adds its monotonic clock.
    for word in words.filter(|word| !word.starts_with("m=")) {
        let is_zone_name = word.len() > 2 && word.bytes().all(|byte| byte.is_ascii_uppercase());
        match parse_zone(word) {
            Some(offset) => offsets.push(offset),
            None if is_zone_name && !offsets.is_empty() => {}
            None => civil.push(word),
        }
    }
    let offset = offsets.first().filter(|first| offsets.iter().all(|other| other == *first))?;
    let civil = civil.join(" ");
    // A date alone is no time, and an offset within it would be ignored.
    let has_clock =
        civil.split_once(':').is_some_and(|(_, clock)| !clock.contains(['+', '-', 'Z', 'z', '[']));
    let by_format = || FORMATS.iter().find_map(|format| DateTime::strptime(format, &civil).ok());
    offset.to_timestamp(civil.parse().ok().or_else(by_format).filter(|_| has_clock)?).ok()
}

fn parse_zone(word: &str) -> Option<Offset> {
    if let Some((_, hours)) = ZONES.iter().find(|(name, _)| name.eq_ignore_ascii_case(word)) {
        return Offset::from_hours(*hours).ok();
    }
    // `UTC+2` is east of UTC, as people and JavaScript mean it.
    let offset = ["UTC", "GMT"].iter().find_map(|name| word.strip_prefix(name)).unwrap_or(word);
    let (sign, digits) = offset.split_at_checked(1).filter(|(sign, _)| ["+", "-"].contains(sign))?;
    let padding = if offset != word && digits.split(':').next()?.len() == 1 { "0" } else { "" };
    let moment: Timestamp = format!("1970-01-01T00:00{sign}{padding}{digits}").parse().ok()?;
    Offset::from_seconds(i32::try_from(-moment.as_second()).ok()?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_form_gives_the_same_moment() {
        for text in [
            " 2025-03-01T14:03:00Z ",
            "2025-03-01 14:03:00 UTC",
            "2025-03-01 14:03 utc",
            "2025-03-01 16:03 UTC+2",
            "2025-03-01 19:33:00 UTC+5:30",
            "Sat Mar 01 2025 16:03:00 GMT+0200",
            "2025-03-01 15:03:00 +0100",
            "2025-03-01 19:33:00 +05:30",
            "2025-03-01 14:03:00 +0000 UTC",
            "2025-03-01 08:03:00.000 -0600 CST m=+0.001",
            "2025-03-01 14:03:00,000 UTC",
            "2025/03/01 14:03:00 UTC",
            "Sat 2025-03-01 15:03:00 CET",
            "Sat, 01 Mar 2025 14:03:00 +0000",
            "Sat, 01 Mar 2025 14:03:00 GMT",
            "Sat Mar  1 14:03:00 UTC 2025",
            "Sat Mar  1 09:03:00 AM EST 2025",
            "Sat  1 Mar 14:03:00 GMT 2025",
            "Sat 01 Mar 2025 02:03:00 PM UTC",
            "Sat Mar 1 15:03:00 2025 +0100",
            "@1740837780",
            "@1740837780.0",
            "1740837780",
            "1740837780000",
        ] {
            assert_eq!(parse_pasted_time(text).map(Timestamp::as_second), Some(1_740_837_780), "{text}");
        }
    }

    #[test]
    fn a_time_whose_zone_is_not_certain_is_refused() {
        for text in [
            "2025-03-01 14:03:00",
            "2025-03-01 14:03:00 IST",
            "2025-03-01 14:03:00 +0100 UTC",
            "2025-03-01T14:03:00+01:00 UTC",
            "2025-03-01 UTC",
            "20250301",
            "81234",
            "",
        ] {
            assert_eq!(parse_pasted_time(text), None, "{text}");
        }
    }
}
