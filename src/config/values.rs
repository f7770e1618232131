//! Values that the config file and the options of commands have in common.

use crate::address::Address;
use crate::checks::{self, ClusterVerdict, Selection};
use crate::error::{ErrorChain, bail, format_err};
use crate::facts::BackendKind;
use crate::failure::Failure;
use crate::finding::Severity;
use crate::nearest::closest_match;
use crate::policy::Limit;
use crate::profile::ClientProtocol;
use crate::transport::four_letter;
use crate::value::{Value, format_count};
use clap::ValueEnum;
use std::time::Duration;

/// What makes the exit code non-zero.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum FailOn {
    Warning,
    Critical,
    Never,
}

impl FailOn {
    pub fn name(self) -> &'static str {
        match self {
            FailOn::Warning => "warning",
            FailOn::Critical => "critical",
            FailOn::Never => "never",
        }
    }

    pub fn severity(self) -> Severity {
        if self == FailOn::Warning { Severity::Warning } else { Severity::Critical }
    }

    pub fn is_reached_by(self, verdict: ClusterVerdict) -> bool {
        match self {
            FailOn::Warning => verdict >= ClusterVerdict::Warning,
            FailOn::Critical => verdict > ClusterVerdict::Warning,
            FailOn::Never => false,
        }
    }
}

/// `place` is the option or key that has the word.
pub fn check_selector(word: &str, place: &str) -> Result<(), Failure> {
    if checks::list_selectors().any(|known| known == word) {
        return Ok(());
    }
    let failure = Failure::usage(format!("{place}: there is no check `{word}`, and no such family or group"));
    Err(match closest_match(word, checks::list_selectors()) {
        Some(nearest) => failure.hint(format!("did you mean `{nearest}`?")),
        None => failure.hint("see `quorate explain --list`"),
    })
}

pub fn check_selection(selection: &Selection, place: &str) -> Result<(), Failure> {
    if checks::catalogue().any(|check| selection.includes(check)) {
        return Ok(());
    }
    let which = if selection.only.is_empty() { "" } else { " that are selected" };
    Err(Failure::usage(format!("no check is left: {place} names all checks{which}"))
        .hint("skip fewer checks, or select one that is not skipped"))
}

/// Time limit for a check of one cluster.
pub const DEFAULT_TIMEOUT: Duration = Duration::from_secs(2);

/// With a shorter limit, every result would be "unknown".
const MIN_DURATION: Duration = Duration::from_millis(10);

/// Far beyond any sensible wait, and far from overflowing the clock.
const MAX_DURATION: Duration = Duration::from_secs(7 * 86_400);

/// Reads a length of time that a flag takes; the error says what to write.
pub fn duration(text: &str) -> Result<Duration, ErrorChain> {
    let duration = humantime::parse_duration(text)
        .map_err(|error| format_err!("{error}: write a duration such as 500ms, 2s or 1m"))?;
    match duration {
        short if short < MIN_DURATION => {
            Err(format_err!("too short: write 10ms or more, such as 500ms, 2s or 1m"))
        }
        long if long > MAX_DURATION => Err(format_err!("too long: write 7d or less, such as 2s, 1m or 1h")),
        duration => Ok(duration),
    }
}

/// Reads an endpoint as its backend's users write it; the error says what to write instead.
pub fn parse_endpoint(backend: BackendKind, endpoint: &str) -> Result<Address, ErrorChain> {
    parse_address(backend.profile().client.protocol, endpoint)
}

pub(super) fn parse_address(protocol: ClientProtocol, endpoint: &str) -> Result<Address, ErrorChain> {
    if endpoint.contains('?') {
        bail!("a URL must not have a query; give a token with --token-file FILE");
    }
    match protocol {
        ClientProtocol::Session => four_letter::parse_server_address(endpoint, false),
        ClientProtocol::Http => Address::parse_endpoint(endpoint, false, 1),
    }
}

/// A limit with its unit, for people.
pub fn format_limit(limit: Limit) -> String {
    match limit {
        Limit::Millis(ms) => Value::Millis(ms).to_text(),
        Limit::Days(days) => format_count(Value::Number(days).to_text(), "day"),
        Limit::Percent(percent) => Value::Percent(percent).to_text(),
        Limit::Bytes(bytes) => Value::Bytes(bytes).to_text(),
        // The number is not rounded: a threshold of 0.05 must not read 0.1.
        Limit::Count(count) => count.to_string(),
        Limit::PerSecond(rate) => format!("{rate} per second"),
    }
}
