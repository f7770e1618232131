//! What the config file says about checks: which to run, when they fail, and their thresholds.

use super::raw::RawCluster;
use super::values::{FailOn, check_selection, check_selector, duration};
use super::{ConfigSource, validate};
use crate::checks::{self, Selection};
use crate::error::{ErrorChain, format_err};
use crate::failure::Failure;
use crate::nearest::closest_match;
use crate::policy::{Limit, Policy, Threshold};
use clap::ValueEnum;
use std::collections::BTreeMap;
use std::time::Duration;
use toml::Spanned;

/// The settings of one cluster.
#[derive(Debug)]
pub struct ClusterGate {
    pub selection: Selection,
    pub fail_on: Option<FailOn>,
    pub timeout: Option<Duration>,
    /// With those of `[policy]`; `None` if it has none of its own.
    pub policy: Option<Policy>,
}

impl ConfigSource<'_> {
    pub(super) fn parse_gate(
        &self,
        name: &str,
        raw: &RawCluster,
        common: &Policy,
    ) -> Result<ClusterGate, Failure> {
        let locate = |key: &str, value: &Spanned<String>| {
            format!("{}: clusters.{name}.{key}", self.format_location(value.span()))
        };
        let parse_words = |key: &str, words: &[Spanned<String>]| -> Result<Vec<String>, Failure> {
            words.iter().try_for_each(|word| check_selector(word.get_ref(), &locate(key, word)))?;
            Ok(words.iter().map(|word| word.get_ref().clone()).collect())
        };
        let selection =
            Selection { only: parse_words("only", &raw.only)?, skip: parse_words("skip", &raw.skip)? };
        if let Some(first) = raw.skip.first() {
            check_selection(&selection, &locate("skip", first))?;
        }
        let fail_on = raw.fail_on.as_ref().map(|word| {
            FailOn::from_str(word.get_ref(), false).map_err(|_| {
                Failure::usage(format!("{}: wrong value", locate("fail_on", word)))
                    .hint("write \"warning\", \"critical\" or \"never\"")
            })
        });
        let timeout = raw.timeout.as_ref().map(|text| {
            duration(text.get_ref())
                .map_err(|why| Failure::usage(why).context(locate("timeout", text).to_string()))
        });
        let policy = (!raw.policy.is_empty()).then(|| self.parse_policy(&raw.policy, common.clone()));
        Ok(ClusterGate {
            selection,
            fail_on: fail_on.transpose()?,
            timeout: timeout.transpose()?,
            policy: policy.transpose()?,
        })
    }

    pub(super) fn parse_policy(
        &self,
        raw: &BTreeMap<Spanned<String>, Spanned<toml::Value>>,
        mut policy: Policy,
    ) -> Result<Policy, Failure> {
        for (key, value) in raw {
            self.parse_threshold(key, value, &mut policy)?;
        }
        validate::check_threshold_order(&policy)?;
        Ok(policy)
    }

    fn parse_threshold(
        &self,
        key: &Spanned<String>,
        value: &Spanned<toml::Value>,
        policy: &mut Policy,
    ) -> Result<(), Failure> {
        let known = checks::all_thresholds();
        let Some(threshold) = known.iter().find(|t| t.key == key.get_ref()) else {
            let nearest = closest_match(key.get_ref(), known.iter().map(|t| t.key));
            let failure = self.failure_at(key.span(), format!("policy.{}: unknown key", key.get_ref()));
            return Err(match nearest {
                Some(nearest) => failure.hint(format!("write `{nearest}` instead")),
                None => failure.hint("see `quorate explain --list` for the thresholds of every check"),
            });
        };
        let limit = parse_limit(threshold, value.get_ref()).map_err(|write| {
            self.failure_at(value.span(), format!("policy.{}: wrong value", threshold.key))
                .hint(write.to_string())
        })?;
        policy.set(threshold.key, limit, self.format_location(key.span()));
        Ok(())
    }
}

/// Reads a threshold's value in its own unit; the error is what to write instead.
fn parse_limit(threshold: &Threshold, value: &toml::Value) -> Result<Limit, ErrorChain> {
    let number = match value {
        toml::Value::Integer(n) => Some(*n as f64),
        toml::Value::Float(n) => Some(*n),
        _ => None,
    };
    let text = value.as_str();
    let duration = || text.and_then(|t| humantime::parse_duration(t).ok()).map(|d| d.as_secs_f64());
    let limit = match threshold.default {
        Limit::Millis(_) => {
            duration().map(|s| Limit::Millis(s * 1000.0)).ok_or("write a duration such as \"10ms\" or \"1s\"")
        }
        Limit::Days(_) => {
            duration().map(|s| Limit::Days(s / 86_400.0)).ok_or("write a duration such as \"30d\"")
        }
        Limit::Percent(_) => number
            .or_else(|| text.and_then(|t| t.trim_end_matches('%').trim().parse().ok()))
            .filter(|p| (0.0..=100.0).contains(p))
            .map(Limit::Percent)
            .ok_or("write a percentage such as 80 or \"80%\""),
        Limit::Bytes(_) => number
            .map(|n| n as u64)
            .or_else(|| text.and_then(parse_bytes))
            .map(Limit::Bytes)
            .ok_or("write a size such as \"100MiB\""),
        Limit::Count(_) => number.map(Limit::Count).ok_or("write a number"),
        Limit::PerSecond(_) => number.map(Limit::PerSecond).ok_or("write a number of events per second"),
    };
    let limit = limit.map_err(ErrorChain::msg)?;
    if limit.number() < 0.0 || !limit.number().is_finite() {
        Err(format_err!("write a number that is not negative"))
    } else {
        Ok(limit)
    }
}

/// `100MiB`, `2GB`, `512` → bytes.
pub fn parse_bytes(text: &str) -> Option<u64> {
    let digits = text.find(|c: char| !(c.is_ascii_digit() || c == '.')).unwrap_or(text.len());
    let number: f64 = text[..digits].parse().ok()?;
    let factor: f64 = match text[digits..].trim().to_ascii_lowercase().as_str() {
        "" | "b" => 1.0,
        "k" | "kib" => 1024.0,
        "kb" => 1e3,
        "m" | "mib" => 1_048_576.0,
        "mb" => 1e6,
        "g" | "gib" => 1_073_741_824.0,
        "gb" => 1e9,
        "t" | "tib" => 1_099_511_627_776.0,
        "tb" => 1e12,
        _ => return None,
    };
    Some((number * factor) as u64)
}
