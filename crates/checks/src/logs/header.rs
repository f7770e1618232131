//! What a line of text has before its message: the time, the level, and thread and class in brackets.

use super::time::WrittenTime;
use crate::facts::history::Level;

/// Parts in brackets that are skipped in search of the level.
const MAX_PARTS: usize = 4;

pub(super) fn parse_level(word: &[u8]) -> Option<Level> {
    let is = |names: &[&str]| names.iter().any(|name| word.eq_ignore_ascii_case(name.as_bytes()));
    if is(&["info", "debug", "trace", "notice"]) {
        Some(Level::Info)
    } else if is(&["warn", "warning"]) {
        Some(Level::Warning)
    } else if is(&["error", "err", "severe"]) {
        Some(Level::Error)
    } else {
        is(&["fatal", "panic", "dpanic", "critical"]).then_some(Level::Fatal)
    }
}

/// Parses the level letter of capnslog and klog.
fn parse_level_letter(letter: u8) -> Option<Level> {
    match letter {
        b'I' | b'N' | b'D' | b'T' => Some(Level::Info),
        b'W' => Some(Level::Warning),
        b'E' => Some(Level::Error),
        b'C' | b'F' => Some(Level::Fatal),
        _ => None,
    }
}

#[derive(Debug, Default, PartialEq)]
pub(super) struct Header {
    pub(super) time: Option<WrittenTime>,
    pub(super) level: Option<Level>,
    /// The length of the header in bytes. The message begins after an ASCII character.
    pub(super) length: usize,
}

impl Header {
    pub(super) fn parse(text: &[u8]) -> Header {
        let (time, level, message) = parse_klog(text).unwrap_or_else(|| {
            let (time, rest) = take_time(text);
            match take_level(rest) {
                // Some layouts have the level first.
                Some((level, rest)) if time.is_none() => {
                    let (time, rest) = take_time(rest);
                    (time, Some(level), skip_to_message(rest))
                }
                Some((level, rest)) => (time, Some(level), skip_to_message(rest)),
                None => (time, None, rest),
            }
        });
        Header { time, level, length: text.len() - message.trim_ascii_start().len() }
    }
}

fn parse_klog(text: &[u8]) -> Option<(Option<WrittenTime>, Option<Level>, &[u8])> {
    let level = parse_level_letter(*text.first()?)?;
    let (time, rest) = WrittenTime::parse_klog(&text[1..])?;
    let end = rest.iter().position(|byte| *byte == b']')?;
    Some((Some(time), Some(level), &rest[end + 1..]))
}

fn take_time(text: &[u8]) -> (Option<WrittenTime>, &[u8]) {
    let start = text.trim_ascii_start();
    // The Raft library of etcd 3.4 writes its name before the time.
    let openings = [&b"["[..], b"raft", b"time=\"", b"time=", b"ts="];
    let start = openings.iter().find_map(|opening| start.strip_prefix(*opening)).unwrap_or(start);
    match WrittenTime::parse(start) {
        Some((time, rest)) if start[0].is_ascii_alphabetic() => (Some(time), skip_host_and_program(rest)),
        Some((time, [b']' | b'"', rest @ ..] | rest)) => (Some(time), rest),
        None => (None, skip_clock(text)),
    }
}

/// The default pattern of logback has no date, and so no time that could be used.
fn skip_clock(text: &[u8]) -> &[u8] {
    const FORM: &[u8] = b"00:00:00.000 ";
    let fits = |(byte, form): (&u8, &u8)| byte == form || byte.is_ascii_digit() && *form == b'0';
    text.split_at_checked(FORM.len())
        .filter(|(clock, _)| clock.iter().zip(FORM).all(fits))
        .map_or(text, |(_, rest)| rest)
}

/// Skips the host and the program of a syslog line in which the program has no process id.
fn skip_host_and_program(text: &[u8]) -> &[u8] {
    let mut words = text.trim_ascii_start().splitn(3, |byte| *byte == b' ').skip(1);
    words.next().filter(|program| program.ends_with(b":")).and(words.next()).unwrap_or(text)
}

fn take_level(mut rest: &[u8]) -> Option<(Level, &[u8])> {
    if let [b' ', letter, b' ', b'|', message @ ..] = rest {
        return Some((parse_level_letter(*letter)?, message));
    }
    for _ in 0..MAX_PARTS {
        rest = skip_separators(rest);
        let Some((inside, after)) = take_brackets(rest) else { break };
        if let Some(level) = parse_level(inside.trim_ascii()) {
            return Some((level, after));
        }
        rest = after;
    }
    let named = rest.strip_prefix(b"level=");
    let rest = named.unwrap_or(rest);
    let (word, after) = rest.split_at(rest.iter().take_while(|byte| byte.is_ascii_alphabetic()).count());
    // "error getting x" and "panic: x" are messages.
    let is_label = named.is_some() || word.iter().all(u8::is_ascii_uppercase) || after.starts_with(b"\t");
    Some((parse_level(word).filter(|_| is_label)?, after.strip_prefix(b":").unwrap_or(after)))
}

/// ZooKeeper has `[thread:class@line] - ` after the level. Other brackets belong to the message.
fn skip_to_message(rest: &[u8]) -> &[u8] {
    let rest = rest.trim_ascii_start();
    let after_place = take_brackets(rest).and_then(|(_, after)| after.strip_prefix(b" - "));
    after_place.or(rest.strip_prefix(b"msg=\"")).unwrap_or(rest)
}

fn skip_separators(text: &[u8]) -> &[u8] {
    &text[text.iter().take_while(|byte| b" \t-".contains(byte)).count()..]
}

fn take_brackets(text: &[u8]) -> Option<(&[u8], &[u8])> {
    let rest = text.strip_prefix(b"[")?;
    let mut depth = 1;
    let end = rest.iter().position(|byte| {
        depth += i32::from(*byte == b'[') - i32::from(*byte == b']');
        depth == 0
    })?;
    Some((&rest[..end], &rest[end + 1..]))
}

#[cfg(test)]
mod tests {
    use super::Level::*;
    use super::*;

    #[test]
    fn the_message_follows_time_and_level() {
        for (header, has_time, level) in [
            ("2026-01-02 03:04:05.123456 W | ", true, Some(Warning)),
            ("raft2026/01/02 03:04:05 INFO: ", true, Some(Info)),
            ("2026-01-02T03:04:05.123Z\tfatal\t", true, Some(Fatal)),
            ("2026-01-02T03:04:05.123Z [WARN]  ", true, Some(Warning)),
            ("2026-01-02t [x] ", false, None),
            ("    2019/01/02 03:04:05 [ERR] ", true, Some(Error)),
            ("2026-01-02T03:04:05.123Z [error] ", true, Some(Error)),
            ("2026-01-02 03:04:05,123 [myid:] - WARN  [Peer[myid=1](a):A@1] - ", true, Some(Warning)),
            ("[2026-01-02 03:04:05,123] ERROR ", true, Some(Error)),
            ("time=\"2026-01-02T03:04:05Z\" level=warning msg=\"", true, Some(Warning)),
            ("E0102 03:04:05.123456   12 a.go:7] ", true, Some(Error)),
            ("[WARN] 2026-01-02 03:04:05,123 ", true, Some(Warning)),
            ("Jan  2 03:04:05 host etcd: ", true, None),
            ("[main] WARN ", false, Some(Warning)),
            ("03:04:05.123 [main] WARN ", false, Some(Warning)),
            ("2026/01/02 03:04:05 ", true, None),
        ] {
            let parsed = Header::parse(format!("{header}error getting x").as_bytes());
            let length = if has_time || level.is_some() { header.len() } else { 0 };
            assert_eq!(
                (parsed.time.is_some(), parsed.level, parsed.length),
                (has_time, level, length),
                "{header}"
            );
        }
    }
}
