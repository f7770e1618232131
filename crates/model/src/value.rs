//! Typed values in findings: renderers decide how they look. The table prints `1.9 GiB`, JSON prints a number.

use crate::advice::Advice;
use jiff::Timestamp;

#[derive(Debug, Clone, PartialEq)]
pub enum Value {
    Count(u64),
    /// A signed or fractional number.
    Number(f64),
    Bytes(u64),
    Millis(f64),
    Seconds(f64),
    Days(i64),
    /// Percent, 0 to 100.
    Percent(f64),
    Time(Timestamp),
    /// Text, possibly supplied by a server: escaped by every renderer.
    Text(String),
    List(Vec<String>),
    /// A fix that a check has composed for one problem.
    Advice(Advice),
}

impl From<Advice> for Value {
    fn from(advice: Advice) -> Self {
        Value::Advice(advice)
    }
}

impl From<&str> for Value {
    fn from(text: &str) -> Self {
        Value::Text(text.to_owned())
    }
}
impl From<String> for Value {
    fn from(text: String) -> Self {
        Value::Text(text)
    }
}
impl From<usize> for Value {
    fn from(count: usize) -> Self {
        Value::Count(count as u64)
    }
}
impl From<u64> for Value {
    fn from(count: u64) -> Self {
        Value::Count(count)
    }
}
impl From<Vec<String>> for Value {
    fn from(list: Vec<String>) -> Self {
        Value::List(list)
    }
}

impl Value {
    /// The value as a person reads it. The text is not yet escaped.
    pub fn to_text(&self) -> String {
        match self {
            Value::Count(n) => n.to_string(),
            Value::Number(n) => format_number(*n),
            Value::Bytes(n) => format_bytes(*n),
            Value::Millis(n) => format_millis(*n),
            Value::Seconds(n) => format_millis(*n * 1000.0),
            Value::Days(n) => format_count(n, "day"),
            Value::Percent(n) => format!("{}%", format_number(*n)),
            Value::Time(t) => t.strftime("%Y-%m-%d").to_string(),
            Value::Text(s) => s.clone(),
            Value::List(items) => items.join(", "),
            Value::Advice(advice) => advice.to_string(),
        }
    }

    /// The value in JSON, where numbers stay numbers.
    pub fn to_json(&self) -> serde_json::Value {
        match self {
            Value::Count(n) | Value::Bytes(n) => (*n).into(),
            Value::Days(n) => (*n).into(),
            Value::Advice(advice) => advice.to_string().into(),
            Value::Number(n) | Value::Millis(n) | Value::Seconds(n) | Value::Percent(n) => {
                serde_json::Number::from_f64(*n).map_or(serde_json::Value::Null, Into::into)
            }
            Value::Time(t) => t.to_string().into(),
            Value::Text(s) => s.clone().into(),
            Value::List(items) => items.clone().into(),
        }
    }
}

fn format_number(n: f64) -> String {
    if n.fract() == 0.0 || n.abs() >= 100.0 { format!("{n:.0}") } else { format!("{n:.1}") }
}

/// `1 key`, `2 keys`, `0 entries`. `noun` is the singular.
pub fn format_count(count: impl std::fmt::Display, noun: &str) -> String {
    let count = count.to_string();
    if count == "1" { format!("1 {noun}") } else { format!("{count} {}", pluralize(noun)) }
}

pub fn pluralize(noun: &str) -> String {
    match noun.strip_suffix('y') {
        Some(stem) if !stem.ends_with(['a', 'e', 'o', 'u']) => format!("{stem}ies"),
        _ if noun.ends_with(['s', 'x']) || noun.ends_with("ch") => format!("{noun}es"),
        _ => format!("{noun}s"),
    }
}

/// The numbers of a version: `3.6.0-rc.1` → 3, 6, 0. Compares as versions do.
pub fn version_numbers(version: &str) -> Vec<u64> {
    let core = version.trim_start_matches('v').split(['-', '+']).next().unwrap_or_default();
    core.split('.').map_while(|number| number.parse().ok()).collect()
}

/// The first two numbers, which name a release line.
pub fn minor_version(version: &str) -> Vec<u64> {
    version_numbers(version).into_iter().take(2).collect()
}

/// Lower-case hex digits.
pub fn format_hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// `1536` → `1.5 KiB`.
pub fn format_bytes(bytes: u64) -> String {
    const UNITS: [&str; 6] = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
    let mut value = bytes as f64;
    let mut unit = 0;
    while value >= 1024.0 && unit + 1 < UNITS.len() {
        value /= 1024.0;
        unit += 1;
    }
    format!("{} {}", format_number(value), UNITS[unit])
}

/// `0.42` → `0.42 ms`, `1500` → `1.5 s`, `90000` → `1m30s`.
pub fn format_millis(ms: f64) -> String {
    let magnitude = ms.abs();
    if magnitude < 10.0 && ms.fract() != 0.0 {
        format!("{ms:.2} ms")
    } else if magnitude < 1000.0 {
        format!("{ms:.0} ms")
    } else if magnitude < 60_000.0 {
        format!("{} s", format_number(ms / 1000.0))
    } else {
        humantime::format_duration(std::time::Duration::from_secs((magnitude / 1000.0) as u64)).to_string()
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AgeStyle {
    /// `90m`.
    Column,
    /// `90 min ago`, as page.js writes it. A clock may be ahead by a minute.
    StatusPage,
    /// `1 hour ago`.
    Sentence,
    /// `90 minutes`, rounded to the nearest.
    Span,
}

pub fn format_age(seconds: f64, style: AgeStyle) -> String {
    const UNITS: [(f64, &str, &str, &str); 3] =
        [(86_400.0, "d", "days", "day"), (3600.0, "h", "h", "hour"), (60.0, "m", "min", "minute")];
    // "1 h" would stand for anything up to 119 minutes.
    let least_count = if style == AgeStyle::Sentence { 1.0 } else { 2.0 };
    let Some((unit, letter, symbol, noun)) =
        UNITS.into_iter().find(|(unit, ..)| seconds >= least_count * unit)
    else {
        return match style {
            AgeStyle::Column if seconds < 0.0 => "in the future".to_owned(),
            AgeStyle::Column => format!("{}s", seconds as u64),
            AgeStyle::StatusPage if seconds < -60.0 => "in the future".to_owned(),
            AgeStyle::StatusPage => format!("{} s ago", seconds as u64),
            AgeStyle::Sentence if seconds < 0.0 => "in the future: a clock is wrong".to_owned(),
            AgeStyle::Sentence => "less than a minute ago".to_owned(),
            AgeStyle::Span => format!("{seconds:.0} s"),
        };
    };
    let count = seconds / unit;
    match style {
        AgeStyle::Column => format!("{}{letter}", count as u64),
        AgeStyle::StatusPage => format!("{} {symbol} ago", count as u64),
        AgeStyle::Sentence => format!("{} ago", format_count(count as u64, noun)),
        AgeStyle::Span => format_count(format_args!("{count:.0}"), noun),
    }
}

/// A duration as Go prints and reads it, such as `1m0.5s`, `17.081265ms` or `0`, in milliseconds. humantime also accepts what a server
/// refuses, such as `1d`.
pub fn parse_go_duration_ms(mut text: &str) -> Option<f64> {
    if matches!(text, "" | "0") {
        return text.parse().ok();
    }
    let is_number = |c: char| c.is_ascii_digit() || c == '.';
    let mut millis = 0.0;
    while !text.is_empty() {
        let (number, rest) = text.split_at(text.find(|c| !is_number(c))?);
        let (unit, rest) = rest.split_at(rest.find(is_number).unwrap_or(rest.len()));
        let unit_ms = match unit {
            "h" => 3_600_000.0,
            "m" => 60_000.0,
            "s" => 1000.0,
            "ms" => 1.0,
            "µs" | "us" => 1e-3,
            "ns" => 1e-6,
            _ => return None,
        };
        millis += number.parse::<f64>().ok()? * unit_ms;
        text = rest;
    }
    millis.is_finite().then_some(millis)
}

/// `2026-12-18T16:30:00Z`: UTC, to the second.
pub fn format_rfc3339(moment: Timestamp) -> String {
    moment.strftime("%Y-%m-%dT%H:%M:%SZ").to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_written_with_their_units() {
        assert_eq!(Value::Bytes(2_040_109_465).to_text(), "1.9 GiB");
        assert_eq!(Value::Millis(0.42).to_text(), "0.42 ms");
        assert_eq!(Value::Millis(1500.0).to_text(), "1.5 s");
        assert_eq!(Value::Days(1).to_text(), "1 day");
        let counted =
            [(1, "key"), (0, "key"), (2, "entry"), (2, "watch")].map(|(n, noun)| format_count(n, noun));
        assert_eq!(counted, ["1 key", "0 keys", "2 entries", "2 watches"]);
    }

    #[test]
    fn durations_as_go_prints_them() {
        for (text, ms) in [
            ("0", Some(0.0)),
            ("0s", Some(0.0)),
            ("1m0.5s", Some(60_500.0)),
            ("200ms", Some(200.0)),
            ("1.5µs", Some(0.0015)),
            ("87600h0m0s", Some(87_600.0 * 3_600_000.0)),
            ("never", None),
            ("", None),
            ("5", None),
        ] {
            assert_eq!(parse_go_duration_ms(text), ms, "{text}");
        }
    }

    #[test]
    fn humantime_accepts_durations_that_go_refuses() {
        for text in ["1d", "1h 30m", "5min"] {
            assert!(
                humantime::parse_duration(text).is_ok() && parse_go_duration_ms(text).is_none(),
                "{text}"
            );
        }
    }

    #[test]
    fn each_style_of_an_age_has_its_words() {
        let styles = [AgeStyle::Column, AgeStyle::StatusPage, AgeStyle::Sentence, AgeStyle::Span];
        for (seconds, expected) in [
            (-61.0, ["in the future", "in the future", "in the future: a clock is wrong", "-61 s"]),
            (-1.0, ["in the future", "0 s ago", "in the future: a clock is wrong", "-1 s"]),
            (30.0, ["30s", "30 s ago", "less than a minute ago", "30 s"]),
            (90.0, ["90s", "90 s ago", "1 minute ago", "90 s"]),
            (7199.0, ["119m", "119 min ago", "1 hour ago", "120 minutes"]),
            (7200.0, ["2h", "2 h ago", "2 hours ago", "2 hours"]),
            (200_000.0, ["2d", "2 days ago", "2 days ago", "2 days"]),
        ] {
            assert_eq!(styles.map(|style| format_age(seconds, style)), expected);
        }
    }
}
