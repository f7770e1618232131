//! Settings of a server as text: `zoo.cfg`, its dynamic file, and the answer to `conf`.

use crate::format::java::properties::parse_properties;
use crate::quote::secrets::is_secret;
use std::collections::BTreeMap;

/// Reads a `zoo.cfg` or its dynamic file. The last line for a key applies.
pub fn parse_settings(text: &str) -> BTreeMap<String, String> {
    list_settings(text).map(|(key, value)| redact_setting(&key, &value)).collect()
}

/// Like `parse_settings`, but a space after the last port of a server line is kept: the server does not trim these lines, and cannot read
/// that port.
pub fn parse_start_settings(text: &str) -> BTreeMap<String, String> {
    let mut settings = parse_settings(text);
    let lines: BTreeMap<String, String> =
        parse_properties(text).filter(|(key, _)| key.starts_with("server.")).collect();
    settings.extend(
        lines.into_iter().filter(|(_, line)| line.trim_end().ends_with(|c: char| c.is_ascii_digit())),
    );
    settings
}

/// Lists the settings, including secrets. The server trims what Java has read.
pub fn list_settings(text: &str) -> impl Iterator<Item = (String, String)> {
    let trim = |text: String| text.trim_matches(|c| c <= ' ').to_owned();
    parse_properties(text).map(move |(key, value)| (trim(key), trim(value)))
}

/// Reads the answer to `conf`: lines `KEY=VALUE`, in which nothing is escaped.
pub fn parse_reported_settings(text: &str) -> BTreeMap<String, String> {
    let pairs = text.lines().filter_map(|line| line.split_once('='));
    pairs.map(|(key, value)| redact_setting(key.trim(), value.trim())).collect()
}

/// Replaces a secret by [`REDACTED`].
pub fn redact_setting(key: &str, value: &str) -> (String, String) {
    (key.to_owned(), if is_secret(key, value) { REDACTED.to_owned() } else { value.to_owned() })
}

pub const REDACTED: &str = "(set)";

/// Whether ZooKeeper itself takes a password from this setting. A finding about exposed passwords needs that certainty.
pub fn is_password(key: &str) -> bool {
    let key = key.to_ascii_lowercase();
    (key.contains("password") && !key.ends_with("passwordpath")) || key.ends_with("superdigest")
}
