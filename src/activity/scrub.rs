//! Hides the secrets in the settings of facts that are saved. Checks need some of these values, so they are kept until then.

use crate::facts::Facts;
use crate::quote::secrets::{hide_secrets, show_setting};
use serde_json::Value;

/// The keys of the facts whose objects have settings by name. One may be inside an `Observed`.
const SETTINGS: [&str; 5] = ["environment", "file", "dynamic", "properties", "running"];
/// The keys that quote logs. Facts of an earlier release have them with more of their text.
const LINES: [&str; 3] = ["example", "line", "errors"];

/// Facts as an archive and a facts file have them.
pub fn export_facts(facts: &Facts) -> serde_json::Result<Value> {
    let mut exported = serde_json::to_value(facts)?;
    scrub_facts(&mut exported);
    Ok(exported)
}

fn scrub_facts(facts: &mut Value) {
    match facts {
        Value::Array(items) => items.iter_mut().for_each(scrub_facts),
        Value::Object(members) => members.iter_mut().for_each(|(key, value)| match (key.as_str(), value) {
            ("cmdline", Value::Array(words)) => scrub_arguments(words),
            (key, value) if SETTINGS.contains(&key) => scrub_settings(value),
            (key, value) if LINES.contains(&key) => scrub_lines(value),
            (_, value) => scrub_facts(value),
        }),
        _ => {}
    }
}

fn scrub_settings(settings: &mut Value) {
    for (name, value) in settings.as_object_mut().into_iter().flatten() {
        match value {
            Value::String(text) => *text = show_setting(name, text).to_owned(),
            value => scrub_settings(value),
        }
    }
}

fn scrub_lines(lines: &mut Value) {
    match lines {
        Value::Array(lines) => lines.iter_mut().for_each(scrub_lines),
        Value::String(line) => *line = hide_secrets(line),
        _ => {}
    }
}

fn scrub_arguments(words: &mut [Value]) {
    let mut flag: Option<String> = None;
    for word in words.iter_mut().skip(1) {
        let Value::String(word) = word else { continue };
        match (word.starts_with('-'), word.split_once('='), flag.take()) {
            (true, None, _) => flag = Some(word.clone()),
            (true, Some((name, value)), _) => *word = format!("{name}={}", show_setting(name, value)),
            (false, _, Some(name)) => *word = show_setting(&name, word).to_owned(),
            (false, _, None) => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::quote::secrets::REDACTED;
    use serde_json::json;

    #[test]
    fn settings_that_are_not_known_lose_their_values() {
        let build = |secret: &str| {
            json!([{
                "cmdline": ["etcd", "--name", "a", "--new", secret, format!("--newer={secret}"), "--snapshot-count=5"],
                "file": { "known": { "tickTime": "2000", "plugin.login": secret, "unknown": secret } },
                "running": { "unknown": { "parts": ["it does not answer"] } },
                "example": format!("failed: login={secret} took=3s"),
            }])
        };
        let mut facts = build("hunter2");
        scrub_facts(&mut facts);
        assert_eq!(facts, build(REDACTED));
    }
}
