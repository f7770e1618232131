//! The keys of a cluster that say which of its backups are kept, and which hazard they accept.

use super::ConfigSource;
use crate::failure::Failure;
use crate::hazard::HazardName;
use crate::snapshot::RetentionRule;
use schemars::JsonSchema;
use serde::Deserialize;
use std::num::NonZeroU32;
use toml::Spanned;

pub const KEEP_EXAMPLE: &str = "keep = { days = 7, daily = 30, monthly = 12 }";

/// A hundred years, which is far from overflowing the clock.
pub const MAX_KEEP_DAYS: u32 = 36_500;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct RawKeep {
    /// Keep the newest N snapshots, and every change since the oldest of them
    last: Option<NonZeroU32>,
    /// Keep every snapshot and every change of the last N days
    days: Option<NonZeroU32>,
    /// Keep the last snapshot of each of N hours
    hourly: Option<NonZeroU32>,
    /// Keep the last snapshot of each of N days
    daily: Option<NonZeroU32>,
    /// Keep the last snapshot of each of N weeks
    weekly: Option<NonZeroU32>,
    /// Keep the last snapshot of each of N months
    monthly: Option<NonZeroU32>,
}

impl ConfigSource<'_> {
    /// The other hazards are those of one run, which a standing statement would accept unseen.
    pub(super) fn parse_accepted(
        &self,
        cluster: &str,
        names: &[Spanned<String>],
    ) -> Result<Vec<HazardName>, Failure> {
        let parse = |name: &Spanned<String>| {
            HazardName::from_name(name.get_ref()).filter(|known| *known == HazardName::PlainSecrets).ok_or_else(|| {
                self.failure_at(name.span(), format!("clusters.{cluster}.accept: the config file cannot accept `{}`", name.get_ref()))
                    .hint("write accept = [\"plain-secrets\"]; accept any other hazard for one command, with --accept")
            })
        };
        names.iter().map(parse).collect()
    }

    pub(super) fn parse_keep(&self, cluster: &str, raw: &Spanned<RawKeep>) -> Result<RetentionRule, Failure> {
        let keep = raw.get_ref();
        let to_count = |count: NonZeroU32| count.get() as usize;
        let rule = RetentionRule {
            keep: keep.last.map(to_count),
            keep_days: keep.days.map(NonZeroU32::get),
            periods: [keep.hourly, keep.daily, keep.weekly, keep.monthly]
                .map(|count| count.map_or(0, to_count)),
        };
        if rule == RetentionRule::default() {
            return Err(self
                .failure_at(raw.span(), format!("clusters.{cluster}.keep has no rule"))
                .hint(format!("write {KEEP_EXAMPLE}, or remove the key to keep every backup")));
        }
        if rule.keep_days > Some(MAX_KEEP_DAYS) {
            return Err(self
                .failure_at(raw.span(), format!("clusters.{cluster}.keep.days is more than {MAX_KEEP_DAYS}"))
                .hint("remove `keep` to keep every backup"));
        }
        Ok(rule)
    }
}
