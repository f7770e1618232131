//! The file of a baseline, which people also edit.

use super::settings::NAMES;
use crate::error::{ErrorChain, ErrorContext, bail, format_err};
use crate::facts::Baseline;
use crate::stored::StoredFormat;
use std::collections::BTreeSet;
use toml::Value;

pub(super) const BASELINE_FORMAT: StoredFormat = StoredFormat::with_number("the baseline", 2);

const HEADER: &str = "# Who is supposed to be a member. `quorate baseline save` writes this file again, without your comments.\n";

pub fn format_baseline(baseline: &Baseline) -> Result<String, toml::ser::Error> {
    Ok(format!("{HEADER}{}", toml::to_string(baseline)?))
}

/// The error says what is wrong with the text, and where.
pub fn parse_baseline(text: &str) -> Result<Baseline, ErrorChain> {
    BASELINE_FORMAT.check_header(&toml::from_str(text).unwrap_or_default())?;
    let read = toml::from_str(text).or_else(|error: toml::de::Error| {
        let with_quoted_dates =
            toml::from_str(text).ok().and_then(|table| quote_dates(Value::Table(table)).try_into().ok());
        let before = error.span().map_or(0, |span| span.start);
        let line = text.bytes().take(before).filter(|byte| *byte == b'\n').count() + 1;
        with_quoted_dates.with_context(|| format!("line {line}: {}", error.message()))
    });
    read.and_then(check_baseline).context("it is not a valid baseline")
}

fn quote_dates(value: Value) -> Value {
    match value {
        Value::Datetime(date) => Value::String(date.to_string()),
        Value::Array(list) => Value::Array(list.into_iter().map(quote_dates).collect()),
        Value::Table(table) => {
            Value::Table(table.into_iter().map(|(key, value)| (key, quote_dates(value))).collect())
        }
        other => other,
    }
}

fn check_baseline(mut baseline: Baseline) -> Result<Baseline, ErrorChain> {
    let mut names =
        baseline.settings.keys().chain(baseline.members.iter().flat_map(|member| member.settings.keys()));
    if let Some(name) = names.find(|name| !NAMES.contains(&name.as_str())) {
        bail!("there is no setting `{name}`");
    }
    let mut ids = BTreeSet::new();
    if let Some(twin) = baseline.members.iter().find(|member| !ids.insert(&member.id)) {
        bail!("two members have the id {}", twin.id);
    }
    // openssl prints them in upper case, with colons.
    for certificate in baseline.members.iter_mut().flat_map(|member| &mut member.certificates) {
        for hex in certificate.issuer_key.iter_mut().chain([&mut certificate.fingerprint]) {
            *hex = hex.replace(':', "").to_ascii_lowercase();
        }
    }
    if baseline.members.is_empty() { Err(format_err!("it has no member")) } else { Ok(baseline) }
}
