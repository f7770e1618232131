//! A waiver of the config file.

use super::raw::RawWaiver;
use super::{ClusterConfig, ConfigSource};
use crate::checks;
use crate::failure::Failure;
use crate::finding::Waiver;
use crate::nearest::closest_match;
use std::collections::BTreeMap;
use toml::Spanned;

impl ConfigSource<'_> {
    pub(super) fn parse_waiver(
        &self,
        raw: Spanned<RawWaiver>,
        clusters: &BTreeMap<String, ClusterConfig>,
    ) -> Result<Waiver, Failure> {
        let span = raw.span();
        let raw = raw.into_inner();
        if checks::find_check(&raw.check).is_none() {
            let failure = self.failure_at(span, format!("waivers.check: there is no check `{}`", raw.check));
            return Err(match closest_match(&raw.check, checks::catalogue().map(|c| c.slug)) {
                Some(nearest) => failure.hint(format!("write `{nearest}` instead")),
                None => failure.hint("see `quorate explain --list`"),
            });
        }
        if let Some(cluster) = raw.cluster.as_ref().filter(|c| !clusters.contains_key(*c)) {
            let failure = self
                .failure_at(span, format!("waivers.cluster: there is no cluster `{cluster}` in this file"));
            return Err(failure.hint("name a cluster of this file, or leave `cluster` out"));
        }
        let text = match &raw.until {
            toml::Value::String(text) => text.clone(),
            other => other.to_string(),
        };
        let until: jiff::civil::Date = text.parse().map_err(|_| {
            self.failure_at(span.clone(), format!("waivers.until: `{text}` is not a date"))
                .hint("write its last day as YYYY-MM-DD")
        })?;
        if raw.reason.trim().is_empty() {
            return Err(self
                .failure_at(span, "waivers.reason: empty")
                .hint("say why, such as a change ticket"));
        }
        Ok(Waiver { check: raw.check, cluster: raw.cluster, member: raw.member, until, reason: raw.reason })
    }
}
