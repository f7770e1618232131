//! The reports of several runs as one. What is missing becomes an entry with the verdict `unknown`.

use super::{CHECK_SCHEMA, CheckReport, ClusterReport, ShardReport, Verdicts};
use crate::checks::{Concern, find_check, find_concern};
use crate::config::values::FailOn;
use crate::config::{Config, Shard};
use crate::error::{ErrorChain, format_err};
use crate::facts::Reason;
use crate::failure::Failure;
use crate::finding::{Status, UNKNOWN_PREFIX};
use crate::format::sha256::Sha256;
use crate::stored::StoredFormat;
use crate::value::format_hex;
use clap::ValueEnum;
use jiff::{SignedDuration, Timestamp};
use std::collections::BTreeMap;

const REPORT_FORMAT: StoredFormat = StoredFormat::with_schema("the report", CHECK_SCHEMA);

/// A part that is older than the newest by more than this is left from an earlier run.
const MAX_SPREAD: SignedDuration = SignedDuration::from_hours(1);

const RUN_AGAIN: &str =
    "Check the name of the file. If its check has failed, read the messages of that run, and run it again.";

impl ShardReport {
    pub fn new(shard: Shard, config: &Config) -> ShardReport {
        let names = config
            .clusters
            .keys()
            .fold(Sha256::new(), |hash, name| hash.chain_update(name).chain_update([0]));
        ShardReport { index: shard.index, count: shard.count, fleet: format_hex(&names.finalize()[..8]) }
    }
}

impl ClusterReport {
    pub fn find_fail_on(&self) -> FailOn {
        FailOn::from_str(self.fail_on, false).unwrap_or(FailOn::Critical)
    }

    /// `--fail-on never` lets a shard end well, so that its report gets here. It does not switch off the gate of the whole fleet.
    fn find_fail_on_for_merge(&self) -> FailOn {
        match self.find_fail_on() {
            FailOn::Never => {
                let configured = self.configured_fail_on.and_then(|word| FailOn::from_str(word, false).ok());
                configured.unwrap_or(FailOn::Critical)
            }
            fail_on => fail_on,
        }
    }
}

/// One report that was read.
pub struct ReportPart {
    /// The file that the part came from.
    source: String,
    taken_at: Timestamp,
    report: CheckReport,
}

/// The reports in a text, and why each further one cannot be used. Lines between them are skipped: the log of a pod has its
/// messages too.
pub fn parse_reports(source: &str, text: &str) -> Vec<Result<ReportPart, ErrorChain>> {
    let mut parts = Vec::new();
    let mut rest = text.trim_start();
    while let Some(start) = if rest.starts_with('{') { Some(0) } else { rest.find("\n{").map(|at| at + 1) } {
        rest = &rest[start..];
        let mut documents = serde_json::Deserializer::from_str(rest).into_iter::<serde::de::IgnoredAny>();
        let length = match documents.next() {
            Some(Ok(_)) => documents.byte_offset(),
            _ => 0,
        };
        parts.push(match length {
            0 => Err(format_err!("its JSON is damaged, or ends early")),
            _ => parse_report(source, &rest[..length]),
        });
        rest = if length == 0 { skip_to_next_report(rest) } else { &rest[length..] };
    }
    if parts.is_empty() {
        parts.push(Err(format_err!("it contains no output of `quorate check -o json`")));
    }
    parts
}

/// A report that is cut off has no line end, so the next one begins in its last line.
fn skip_to_next_report(damaged: &str) -> &str {
    let keys = damaged.match_indices("\"schema\"").map(|(at, _)| damaged[..at].trim_end());
    let start = keys.filter_map(|before| before.strip_suffix('{')).find(|before| !before.is_empty());
    start.map_or("", |before| &damaged[before.len()..])
}

fn parse_report(source: &str, json: &str) -> Result<ReportPart, ErrorChain> {
    let invalid =
        |why: &dyn std::fmt::Display| format_err!("it is not the output of `quorate check -o json`: {why}");
    REPORT_FORMAT.check_version(json.as_bytes())?;
    let report: CheckReport = serde_json::from_str(json).map_err(|error| invalid(&error))?;
    if report.schema != CHECK_SCHEMA {
        return Err(invalid(&format_args!("its schema is {}", report.schema)));
    }
    if let Some(shard) = &report.shard {
        Shard::new(shard.index, shard.count).map_err(|why| invalid(&why))?;
    }
    let taken_at = report.taken_at.parse().map_err(|error| invalid(&error))?;
    Ok(ReportPart { source: source.to_owned(), taken_at, report })
}

/// `unread`: the files that gave no report, each with the reason. `fail_on` takes the place of each cluster's own.
pub fn merge_reports(
    parts: Vec<ReportPart>,
    unread: &[(String, String)],
    fail_on: Option<FailOn>,
    now: Timestamp,
) -> Result<CheckReport, Failure> {
    let unknown = |name: &str, why: &str| {
        ClusterReport::unchecked(name, fail_on.unwrap_or(FailOn::Critical), why, RUN_AGAIN)
    };
    let gaps = list_missing_shards(&parts)?.into_iter().chain(unread.iter().cloned());
    let gaps: Vec<ClusterReport> = gaps.map(|(name, why)| unknown(&name, &why)).collect();
    let first = parts.iter().map(|part| part.taken_at).min().unwrap_or(now);
    let since_first =
        |part: &ReportPart| part.taken_at.duration_since(first).unsigned_abs().as_millis() as u64;
    let duration_ms =
        parts.iter().map(|part| since_first(part).saturating_add(part.report.duration_ms)).max();
    let replayed = parts.iter().any(|part| part.report.replayed);
    let mut clusters = BTreeMap::<String, (String, ClusterReport)>::new();
    for ReportPart { source, report, .. } in parts {
        for cluster in report.clusters {
            let name = cluster.name.clone();
            if let Some((other, _)) =
                clusters.insert(name.clone(), (source.clone(), judge_again(cluster, fail_on)))
            {
                return Err(Failure::usage(format!(
                    "the cluster {name} is in {other} and again in {source}"
                ))
                .hint("give each report once, and only those of one run"));
            }
        }
    }
    let clusters =
        gaps.into_iter().chain(clusters.into_values().map(|(_, cluster)| cluster)).collect::<Vec<_>>();
    let clusters =
        if clusters.is_empty() { vec![unknown("all", "the reports contain no cluster")] } else { clusters };
    Ok(CheckReport { replayed, ..CheckReport::new(first, duration_ms.unwrap_or_default(), clusters) })
}

fn judge_again(mut cluster: ClusterReport, fail_on: Option<FailOn>) -> ClusterReport {
    let fail_on = fail_on.unwrap_or(cluster.find_fail_on_for_merge());
    // Reports of 0.2.0 have no concerns.
    for finding in cluster.findings.iter_mut().filter(|finding| finding.concern.is_empty()) {
        finding.concern = find_check(finding.check).map_or(Concern::Availability, find_concern).name();
    }
    // The JSON of a report has only the summary, and the table groups findings by their reasons.
    for finding in cluster.findings.iter_mut().filter(|finding| finding.status == Status::Unknown) {
        let words = finding.summary.strip_prefix(UNKNOWN_PREFIX).unwrap_or(&finding.summary);
        finding.reason = Some(Reason::from_stored_text(words));
    }
    for finding in &mut cluster.findings {
        finding.fix = finding.remedy.as_deref().and_then(crate::checks::find_waiting_fix);
    }
    let unasked = Some(cluster.verdicts).filter(|verdicts| *verdicts == Verdicts::unknown());
    let judged = cluster.judge(fail_on);
    ClusterReport { verdicts: unasked.unwrap_or(judged.verdicts), ..judged }
}

/// The name of each, and why it is unknown.
fn list_missing_shards(parts: &[ReportPart]) -> Result<Vec<(String, String)>, Failure> {
    let shards: Vec<(&ReportPart, &ShardReport)> =
        parts.iter().filter_map(|part| Some((part, part.report.shard.as_ref()?))).collect();
    let Some((newest, whole)) = shards.iter().max_by_key(|(part, _)| part.taken_at) else {
        return Ok(Vec::new());
    };
    let mut by_index = BTreeMap::new();
    for (part, shard) in &shards {
        let (one, other) = (&part.source, &newest.source);
        let problem = if shard.count != whole.count {
            format!("{one} is one of {} parts, and {other} one of {}", shard.count, whole.count)
        } else if shard.fleet != whole.fleet {
            format!("{one} and {other} are from config files with different clusters")
        } else if let Some(twin) = by_index.insert(shard.index, *part) {
            format!("shard {}/{} is in {} and again in {one}", shard.index, shard.count, twin.source)
        } else {
            continue;
        };
        return Err(Failure::usage(problem).hint("give each report once, and only those of one run"));
    }
    let describe = |index: u32| {
        let why = match by_index.get(&index) {
            None => "the report of this shard is missing".to_owned(),
            Some(part) if newest.taken_at.duration_since(part.taken_at) > MAX_SPREAD => {
                format!(
                    "{} is from {}, more than an hour before {}",
                    part.source, part.report.taken_at, newest.source
                )
            }
            Some(_) => return None,
        };
        Some((format!("shard {index}/{}", whole.count), why))
    };
    Ok((0..whole.count).filter_map(describe).collect())
}
