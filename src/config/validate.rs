//! What is wrong with a config file that reads well, or that the TOML reader describes without naming the key.

use super::values::format_limit;
use crate::checks;
use crate::failure::Failure;
use crate::policy::{Policy, Threshold};
use std::ops::Range;

/// The reader's message with the key it is about, where it leaves that out.
pub(super) fn add_key_to_message(message: String, text: &str, span: Range<usize>) -> String {
    if message == "duplicate key" {
        return format!(
            "duplicate key `{}`",
            table_name_at(text, &span).unwrap_or(text.get(span).unwrap_or_default())
        );
    }
    match key_before_value(text, span.start) {
        Some(key) if message.starts_with("invalid ") => format!("{key}: {message}"),
        _ => message,
    }
}

/// The reader repeats a string that has the wrong type. It can be a password: `auth = "root:PASSWORD"`.
pub(super) fn remove_quoted_value(message: &str) -> String {
    match (message.split_once('"'), message.rsplit_once('"')) {
        (Some((before, _)), Some((_, after))) if before.ends_with(": string ") => {
            format!("{}{after}", before.trim_end())
        }
        _ => message.to_owned(),
    }
}

pub(super) const SERVICE_SHAPES: &str = "service = { systemd = \"etcd\" }, service = { static_pod = \
    \"/etc/kubernetes/manifests/etcd.yaml\" }, or all of start, stop and status";

/// What to write for a value that is no table, as people first write it: `host = "local"`.
pub(super) fn expected_shape(message: &str) -> Option<&'static str> {
    let (key, problem) = message.split_once(": ")?;
    if !problem.starts_with("invalid type") {
        return None;
    }
    match key {
        "host" => Some("host = { local = true } for this machine, or host = { ssh = \"root@10.0.0.1\" }"),
        "service" => Some(SERVICE_SHAPES),
        "keep" => Some(super::KEEP_EXAMPLE),
        "accept" => Some("accept = [\"plain-secrets\"]"),
        "tls" => Some("tls = { ca = \"ca.crt\", cert = \"client.crt\", key = \"client.key\" }"),
        "auth" => Some("auth = { user = \"root\", password_file = \"etcd.password\" }"),
        _ => None,
    }
}

/// The key and the value of a switch that is written as in YAML: `sudo = yes`, or `sudo = "true"`.
pub(super) fn find_misspelled_switch(text: &str, span: Range<usize>) -> Option<(&str, bool)> {
    const SWITCHES: [&str; 6] =
        ["sudo", "local", "tunnel", "docker_sudo", "insecure_skip_verify", "kerberos"];
    let key = key_before_value(text, span.start).filter(|key| SWITCHES.contains(key))?;
    match text.get(span)?.trim_matches(['"', '\'']).to_ascii_lowercase().as_str() {
        "yes" | "y" | "on" | "true" | "1" => Some((key, true)),
        "no" | "n" | "off" | "false" | "0" => Some((key, false)),
        _ => None,
    }
}

/// The name of the table whose header contains the span: `clusters.prod` in `[clusters.prod]`.
fn table_name_at<'a>(text: &'a str, span: &Range<usize>) -> Option<&'a str> {
    let before = text.get(..span.start)?;
    let after = text.get(span.start..)?;
    let start = before.rfind('\n').map_or(0, |at| at + 1);
    let end = after.find('\n').map_or(text.len(), |at| span.start + at);
    let line = text[start..end].trim();
    Some(line.strip_prefix('[')?.split_once(']')?.0.trim_start_matches('[').trim())
}

/// The key whose value starts there, on the same line: `ca` in `tls = { ca = 3 }`.
fn key_before_value(text: &str, value: usize) -> Option<&str> {
    let line = text.get(..value)?.rsplit('\n').next()?;
    let (before, _) = line.rsplit_once('=')?;
    let key = before.rsplit(['{', ',']).next()?.trim();
    // An `=` can also be part of an earlier string.
    (!key.is_empty() && !key.contains(['"', '\'', ':'])).then_some(key)
}

/// Refuses a warning that lies beyond its critical limit: it could never be given. Which way is worse is what the
/// defaults say: less time left of a certificate, more of everything else.
pub(super) fn check_threshold_order(policy: &Policy) -> Result<(), Failure> {
    let thresholds = checks::all_thresholds();
    let pairs = thresholds.iter().filter_map(|warn| {
        let stem = warn.key.strip_suffix("_warn")?;
        let critical = thresholds.iter().find(|t| t.key.strip_suffix("_critical") == Some(stem))?;
        Some((warn, critical))
    });
    for (warn, critical) in pairs {
        let more_is_worse = warn.default.number() <= critical.default.number();
        let first = policy.value(warn);
        let then = policy.value(critical);
        let contradicts = if more_is_worse { first > then } else { first < then };
        if contradicts {
            return Err(threshold_order_failure(policy, warn, critical));
        }
    }
    Ok(())
}

fn threshold_order_failure(policy: &Policy, warn: &Threshold, critical: &Threshold) -> Failure {
    let (wrong, other) =
        if policy.override_origin(warn).is_some() { (warn, critical) } else { (critical, warn) };
    let place = policy.override_origin(wrong).unwrap_or_default();
    let default = if policy.override_origin(other).is_some() { "" } else { ", its default" };
    Failure::usage(format!(
        "{place}: policy.{}: {} contradicts {}, which is {}{default}: the warning could never be given",
        wrong.key,
        format_limit(policy.limit(wrong)),
        other.key,
        format_limit(policy.limit(other)),
    ))
    .hint(format!("set {} and {} so that the warning comes first", warn.key, critical.key))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::policy::Limit;

    #[test]
    fn every_kind_of_service_is_shown() {
        let member = schemars::schema_for!(crate::config::raw::RawMember).to_value();
        let description = member["properties"]["service"]["description"].as_str().expect("described");
        for (key, _) in crate::service::ServiceManager::all_keys() {
            assert!(SERVICE_SHAPES.contains(key), "add `{key}` to SERVICE_SHAPES");
            assert!(description.contains(key), "add `{key}` to the comment of `RawMember::service`");
        }
    }

    #[test]
    fn the_key_is_named() {
        let text = "[clusters.a]\ntls = { ca = 3 }\n[[clusters.a]]\n";
        let at = |word: &str| text.find(word).expect("is there");
        let named = |message: &str, start: usize| add_key_to_message(message.into(), text, start..start + 1);
        assert_eq!(named("invalid type: x", at("3")), "ca: invalid type: x");
        assert_eq!(named("missing field `x`", at("3")), "missing field `x`");
        assert_eq!(named("duplicate key", text.rfind('a').expect("is there")), "duplicate key `clusters.a`");
        assert_eq!(named("duplicate key", 1_000), "duplicate key ``");
    }

    #[test]
    fn a_wrong_shape_is_answered_with_the_right_line() {
        let shape = |message: &str| expected_shape(message).unwrap_or_default();
        assert!(
            shape("host: invalid type: string \"local\", expected struct RawHost")
                .contains("{ local = true }")
        );
        assert!(shape("service: invalid type: string \"etcd\", expected x").contains("{ systemd = "));
        assert!(shape("zone: invalid type: integer").is_empty() && shape("unknown key").is_empty());
    }

    #[test]
    fn the_default_limits_do_not_contradict_and_equal_ones_may_be() {
        let mut policy = Policy::default();
        assert!(check_threshold_order(&policy).is_ok());
        policy.set("db_quota_warn", Limit::Percent(85.0), "q.toml:1");
        assert!(check_threshold_order(&policy).is_ok(), "only critical ones are wanted");
        policy.set("db_quota_warn", Limit::Percent(86.0), "q.toml:1");
        let failure = check_threshold_order(&policy).expect_err("refused");
        assert!(
            failure.to_string().contains("q.toml:1: policy.db_quota_warn: 86"),
            "{}",
            failure.to_string()
        );
        assert!(failure.to_string().contains("its default"), "{}", failure.to_string());
    }
}
