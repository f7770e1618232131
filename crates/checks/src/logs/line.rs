//! One line of a log as patterns see it, whatever collected and printed it.

use super::BuiltInError;
use regex::bytes::{Regex, RegexBuilder};
use serde_json::{Map, Value};
use std::fmt::Write as _;
use std::sync::LazyLock;

/// What patterns see of a line.
const TEXT_BYTES: usize = 4 << 10;

/// A longer line is not parsed as JSON. etcd's longest, with all its settings or a stack trace, have a few KiB.
const JSON_BYTES: usize = 256 << 10;

/// Where zap, hclog and logstash have these parts.
const MESSAGE_KEYS: [&str; 3] = ["msg", "@message", "message"];
const LEVEL_KEYS: [&str; 2] = ["level", "@level"];
const UNSEEN_KEYS: [&str; 5] = ["ts", "@timestamp", "timestamp", "stacktrace", "stack_trace"];

/// ASCII classes only: they compile faster, and servers write their messages in ASCII.
pub(crate) fn compile(pattern: &str) -> Result<Regex, regex::Error> {
    RegexBuilder::new(pattern).unicode(false).build()
}

struct LinePatterns {
    colour: Regex,
    /// `docker compose logs`, and `kubectl logs --prefix`.
    container: Regex,
    /// `--timestamps` of docker and kubectl, and the files of the kubelet. The servers' own times have fewer digits.
    container_time: Regex,
    /// The short formats of journalctl, and syslog: a time, the host, the program and its process.
    journal: Regex,
    /// How text marks an error: zap's console, capnslog, hclog and Java's levels, Go's panics, and Java's exceptions.
    error: Regex,
    /// What systemd says of a server that has ended badly.
    service_error: Regex,
}

static PATTERNS: LazyLock<Result<LinePatterns, BuiltInError>> = LazyLock::new(|| {
    Ok(LinePatterns {
        colour: compile(r"\x1b\[[0-9;]*[mK]")?,
        container: compile(r"^(?:([A-Za-z][\w.-]{0,80}) +\| ?|\[pod/([^/\]]{1,80})/[^\]]*\] )")?,
        container_time: compile(
            r"^\d{4}-\d\d-\d\dT[\d:]{8}(?:\.\d{7,9}\S* (?:std(?:out|err) [FP] )?|\S* std(?:out|err) [FP] )",
        )?,
        journal: compile(concat!(
            r"^(?:\S{2,12} +\d{1,2} [\d:.]{8,15}|(?:\w{3} )?\d{4}-\d\d-\d\d[T ][\d:.]{8,15}(?:Z|[+-][\d:]+| [A-Z]{2,5})?|\[ *[\d.]+\]|\d{10}\.\d+)",
            r" [\w.-]+ ([\w.@()-]+)\[(\d+)\]: ?"
        ))?,
        error: compile(concat!(
            r"^.{0,80}(?:\t(?:error|fatal|d?panic)\t| [CE] \| |\b(?:ERROR|ERR|FATAL|SEVERE)\b)",
            r"|^(?:==> )?(?:panic: |fatal error: |Error\b|Failed\b|Exception in |Caused by: |flag provided |invalid value )",
            r"|^[\w.$]+(?:Exception|Error)(?::|$)"
        ))?,
        service_error: compile(
            r"Main process exited|Failed (?:at step|to (?:locate|load|execute))|OOM killer|timed out",
        )?,
    })
});

#[derive(Debug, Default, PartialEq)]
pub(crate) struct Line {
    pub(crate) text: String,
    /// The container, where one log has those of several.
    pub(crate) source: Option<String>,
    /// The name and the id of the process that wrote it.
    pub(crate) process: Option<(String, String)>,
    pub(crate) is_error: bool,
}

impl Line {
    pub(crate) fn parse(raw: &[u8]) -> Result<Line, BuiltInError> {
        let patterns = PATTERNS.as_ref()?;
        let plain = patterns.colour.replace_all(raw, &b""[..]);
        let mut rest = plain.trim_ascii_end();
        let mut line = Line::default();
        if let Some(prefix) = patterns.container.captures(rest) {
            line.source = prefix.get(1).or(prefix.get(2)).map(|name| to_text(name.as_bytes()));
            rest = &rest[prefix[0].len()..];
        }
        if let Some(prefix) = patterns.container_time.find(rest) {
            rest = &rest[prefix.end()..];
        } else if let Some(prefix) = patterns.journal.captures(rest) {
            line.process = Some((to_text(&prefix[1]), to_text(&prefix[2])));
            rest = &rest[prefix[0].len()..];
        }
        line.read_message(rest, true, patterns);
        line.text.truncate(line.text.floor_char_boundary(TEXT_BYTES));
        if line.is_from_systemd() {
            line.is_error = patterns.service_error.is_match(line.text.as_bytes());
        }
        Ok(line)
    }

    pub(crate) fn is_from_systemd(&self) -> bool {
        self.process.as_ref().is_some_and(|(name, _)| name == "systemd" || name.starts_with('('))
    }

    /// `may_be_wrapped`: by docker's `json-file`, or by `journalctl -o json`.
    fn read_message(&mut self, message: &[u8], may_be_wrapped: bool, patterns: &LinePatterns) {
        let Some(mut fields) = parse_object(message) else {
            self.is_error = patterns.error.is_match(&message[..message.len().min(TEXT_BYTES)]);
            self.text = flatten_trailing_object(message);
            return;
        };
        if may_be_wrapped && let Some(inner) = take_text(&mut fields, &["log", "MESSAGE"]) {
            self.process =
                take_text(&mut fields, &["SYSLOG_IDENTIFIER"]).zip(take_text(&mut fields, &["_PID"]));
            return self.read_message(inner.as_bytes().trim_ascii_end(), false, patterns);
        }
        let level = take_text(&mut fields, &LEVEL_KEYS).unwrap_or_default().to_ascii_lowercase();
        self.is_error = matches!(level.as_str(), "error" | "fatal" | "panic" | "dpanic");
        self.text = flatten(take_text(&mut fields, &MESSAGE_KEYS).unwrap_or_default(), fields);
    }
}

fn to_text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(&bytes[..bytes.len().min(TEXT_BYTES)]).into_owned()
}

fn parse_object(bytes: &[u8]) -> Option<Map<String, Value>> {
    let is_object = bytes.starts_with(b"{") && bytes.ends_with(b"}") && bytes.len() <= JSON_BYTES;
    is_object.then(|| serde_json::from_slice(bytes).ok()).flatten()
}

fn take_text(fields: &mut Map<String, Value>, keys: &[&str]) -> Option<String> {
    keys.iter().find_map(|key| fields.remove(*key)?.as_str().map(str::to_owned))
}

/// zap's console format has its fields after the last tab.
fn flatten_trailing_object(message: &[u8]) -> String {
    let tab = message.iter().rposition(|byte| *byte == b'\t');
    match tab.and_then(|tab| Some((tab, parse_object(&message[tab + 1..])?))) {
        Some((tab, fields)) => flatten(to_text(&message[..tab]), fields),
        None => to_text(message),
    }
}

fn flatten(mut text: String, fields: Map<String, Value>) -> String {
    let mut fields: Vec<_> =
        fields.into_iter().filter(|(key, _)| !UNSEEN_KEYS.contains(&key.as_str())).collect();
    fields.sort_by(|(a, _), (b, _)| a.cmp(b));
    if !fields.is_empty() {
        text.push(':');
    }
    for (key, value) in fields {
        let _ = match value {
            Value::String(value) => write!(text, " {key}={value}"),
            other => write!(text, " {key}={other}"),
        };
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    const ZAP: &str =
        r#"{"level":"fatal","ts":"2026-01-02T03:04:05Z","msg":"it failed","error":"no \"x\"","code":3}"#;

    #[test]
    fn every_collector_gives_the_same_text() {
        let wrapped = serde_json::to_string(ZAP).expect("a string");
        for raw in [
            ZAP.to_owned(),
            format!("{ZAP}\r"),
            format!("Jan  2 03:04:05 cp-1 etcd[77]: {ZAP}"),
            format!("déc. 02 03:04:05 cp-1 etcd[77]: {ZAP}"),
            format!("2026-01-02T03:04:05+0100 cp-1.example etcd[77]: {ZAP}"),
            format!("Fri 2026-01-02 03:04:05 UTC cp-1 etcd.service[77]: {ZAP}"),
            format!("2026-01-02T03:04:05.123456789Z stderr F {ZAP}"),
            format!("2026-01-02T03:04:05.123456789+01:00 {ZAP}"),
            format!("[pod/etcd-0/etcd] {ZAP}"),
            format!("\x1b[36metcd-1  |\x1b[0m 2026-01-02T03:04:05.123456789Z {ZAP}"),
            format!(r#"{{"log":{wrapped},"stream":"stderr"}}"#),
            format!(r#"{{"MESSAGE":{wrapped},"_PID":"77","SYSLOG_IDENTIFIER":"etcd"}}"#),
        ] {
            let line = Line::parse(raw.as_bytes()).expect("a line");
            assert_eq!(
                (line.text.as_str(), line.is_error),
                (r#"it failed: code=3 error=no "x""#, true),
                "{raw}"
            );
        }
    }

    #[test]
    fn errors_are_known_by_their_level() {
        for (raw, is_error) in [
            ("2026-01-02 03:04:05.123456 C | etcdmain: it failed", true),
            ("2026-01-02 03:04:05.123456 W | rafthttp: an error", false),
            ("2026-01-02T03:04:05.123Z\tfatal\tetcdmain/etcd.go:1\tit failed\t{\"a\": 1}", true),
            ("2026-01-02T03:04:05.123Z [ERROR] agent: it failed", true),
            ("2026-01-02T03:04:05.123Z [INFO]  agent: error=none", false),
            ("2026-01-02 03:04:05,123 [myid:1] - ERROR [main:A@1] - it failed", true),
            ("java.io.IOException: it failed", true),
            ("==> Starting Consul agent...", false),
            (
                "Jan 02 03:04:05 a systemd[1]: etcd.service: Main process exited, code=killed, status=9/KILL",
                true,
            ),
            ("Jan 02 03:04:05 a systemd[1]: Failed to start etcd.", false),
        ] {
            let line = Line::parse(raw.as_bytes()).expect("a line");
            assert_eq!((line.is_error, line.source), (is_error, None), "{raw}");
        }
    }

    #[test]
    fn a_long_line_is_cut_between_characters() {
        let line = Line::parse(format!("x{}", "é".repeat(1 << 20)).as_bytes()).expect("a line");
        assert!(line.text.len() <= TEXT_BYTES);
    }
}
