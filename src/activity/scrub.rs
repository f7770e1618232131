//! Reduces the facts and logs of an archive to what is known to be harmless.

use crate::causes::BuiltInError;
use crate::logs::{is_harmless, keep_harmless_fields};
use serde_json::Value;

const REDACTED: &str = "REDACTED";

/// The keys of the facts whose objects have settings by name. One may be inside an `Observed`.
const SETTINGS: [&str; 5] = ["environment", "file", "dynamic", "properties", "running"];
/// The keys that quote logs.
const LINES: [&str; 3] = ["example", "line", "errors"];

/// Lines without a time continue the one before, and go with it.
pub(super) fn scrub_log(text: &str) -> Result<String, BuiltInError> {
    let (mut kept, mut is_dropped) = (String::new(), false);
    for line in text.lines() {
        let begins_entry =
            line.starts_with(|first: char| first.is_ascii_digit() || matches!(first, '{' | '['));
        let line = keep_harmless_fields(line)?.filter(|_| begins_entry || !is_dropped);
        is_dropped = line.is_none();
        kept.extend(line.map(|line| line + "\n"));
    }
    Ok(kept)
}

pub(super) fn scrub_facts(facts: &mut Value) -> Result<(), BuiltInError> {
    match facts {
        Value::Array(items) => items.iter_mut().try_for_each(scrub_facts),
        Value::Object(members) => {
            members.iter_mut().try_for_each(|(key, value)| match (key.as_str(), value) {
                ("cmdline", Value::Array(words)) => scrub_arguments(words),
                (key, value) if SETTINGS.contains(&key) => scrub_settings(value),
                (key, value) if LINES.contains(&key) => scrub_lines(value),
                (_, value) => scrub_facts(value),
            })
        }
        _ => Ok(()),
    }
}

fn scrub_settings(settings: &mut Value) -> Result<(), BuiltInError> {
    for (name, value) in settings.as_object_mut().into_iter().flatten() {
        match value {
            Value::String(_) if name == "unknown" => {}
            Value::String(text) if !is_harmless(name, text)? => REDACTED.clone_into(text),
            value => scrub_settings(value)?,
        }
    }
    Ok(())
}

fn scrub_lines(lines: &mut Value) -> Result<(), BuiltInError> {
    match lines {
        Value::Array(lines) => return lines.iter_mut().try_for_each(scrub_lines),
        Value::String(line) => *line = keep_harmless_fields(line)?.unwrap_or_else(|| REDACTED.to_owned()),
        _ => {}
    }
    Ok(())
}

fn scrub_arguments(words: &mut [Value]) -> Result<(), BuiltInError> {
    let mut flag = None;
    for word in words.iter_mut().skip(1) {
        let Value::String(word) = word else { continue };
        match (word.starts_with('-'), word.split_once('='), flag.take()) {
            (true, None, _) => flag = Some(word.clone()),
            (true, Some((name, value)), _) if !is_harmless(name, value)? => {
                *word = format!("{name}={REDACTED}")
            }
            (false, _, Some(name)) if !is_harmless(&name, word)? => REDACTED.clone_into(word),
            _ => {}
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn settings_that_are_not_known_lose_their_values() {
        let build = |secret: &str| {
            json!([{
                "cmdline": ["etcd", "--name", "a", "--new", secret, format!("--newer={secret}"), "--snapshot-count=5"],
                "file": { "known": { "tickTime": "2000", "plugin.login": secret } },
                "running": { "unknown": "it does not answer" },
                "example": format!("failed: login={secret} took=3s"),
            }])
        };
        let mut facts = build("hunter2");
        scrub_facts(&mut facts).expect("scrubbed");
        assert_eq!(facts, build(REDACTED));
    }

    #[test]
    fn the_further_lines_of_a_debug_entry_go_too() {
        let log = "2027-01-04 DEBUG request\n\thunter2\n2027-01-04 WARN failed\n\tat Main.java\n";
        assert_eq!(scrub_log(log).expect("scrubbed"), "2027-01-04 WARN failed\n\tat Main.java\n");
    }
}
