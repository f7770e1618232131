//! The document every renderer reads. Its structs are the JSON contract (`quorate.check/v1`): changing a key here is
//! changing the contract; internal types may change freely.

pub mod clean;
mod conclusion;
mod diagnosis;
mod findings;
pub mod fsync_history;
pub mod keys;
mod members;
pub mod membership;
pub mod merge;
pub mod server_log;
pub mod status;
pub mod recovery;
pub mod upkeep;
mod unchecked;
mod verdicts;
pub mod waivers;
mod words;

use crate::advice::{Advice, SuggestedStep};
use crate::checks::ClusterVerdict;
use crate::config::Config;
use crate::config::values::FailOn;
use crate::facts::{Facts, Member, Observed, Reason, TroubleKind};
use crate::finding::{Basis, Finding, Fix, Severity, Status};
use crate::quorum::{self, QuorumState};
pub(crate) use crate::value::format_rfc3339;
pub use conclusion::{Caller, Conclusion};
pub use diagnosis::DiagnosisReport;
use findings::{finding_report, serialize_evidence};
use jiff::Timestamp;
use members::member_reports;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
pub use verdicts::{Standing, Verdicts};
use words::Word;

const CHECK_SCHEMA: &str = "quorate.check/v1";

/// Result of `quorate check`.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct CheckReport {
    /// `quorate.check/v1`.
    #[serde(deserialize_with = "words::read_word")]
    pub schema: Word,
    /// When it began, RFC 3339 UTC.
    pub taken_at: String,
    /// How long all clusters together took, in milliseconds.
    pub duration_ms: u64,
    /// Whether recorded facts were checked (`--facts`) instead of a running cluster; they are from `taken_at`.
    pub replayed: bool,
    /// The worst of the clusters: `ok`, `warning`, `unknown`, `critical`.
    #[serde(deserialize_with = "words::read_word")]
    pub verdict: Word,
    /// The worst of the clusters, for each concern.
    #[serde(default)]
    pub verdicts: Verdicts,
    /// Which part of the config file was checked; absent without `--shard`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shard: Option<ShardReport>,
    /// One per target.
    pub clusters: Vec<ClusterReport>,
}

/// One part of a fleet.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct ShardReport {
    /// From 0.
    pub index: u32,
    /// Number of parts.
    pub count: u32,
    /// Hash of the names of all clusters. Parts of the same config file have the same one.
    pub fleet: String,
}

/// The last recovery drill of a system on this machine.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct LastDrillReport {
    /// RFC 3339 UTC.
    pub began_at: String,
    /// Whether it passed.
    pub passed: bool,
}

/// The newest moment of a cluster's backups.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct RecoveryPointReport {
    /// It has every change from before this time, RFC 3339 UTC.
    pub time: String,
    /// For how long the cluster may have had changes that it lacks; 0 if it lacks none.
    pub seconds_behind: u64,
    /// Revisions, raft entries or transactions that it lacks; `null` if they cannot be counted.
    pub changes_behind: Option<u64>,
}

/// One cluster.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct ClusterReport {
    /// Target's name.
    pub name: String,
    /// `etcd`, `zookeeper`, `consul`, `vault`; from `quorate merge` also `unknown`, for a part that is missing.
    #[serde(deserialize_with = "words::read_word")]
    pub backend: Word,
    /// Hex cluster id; `null` if no member reported it.
    pub cluster_id: Option<String>,
    /// `ok`, `warning`, `unknown`, `critical`. With `fail_on`, it gives the exit code.
    #[serde(deserialize_with = "words::read_word")]
    pub verdict: Word,
    /// The same for each concern.
    #[serde(default)]
    pub verdicts: Verdicts,
    /// Severity that makes the exit code non-zero: `warning`, `critical`, `never`.
    #[serde(default = "default_fail_on", deserialize_with = "words::read_word")]
    pub fail_on: Word,
    /// `fail_on` of the config file, which `quorate merge` applies after a check with `--fail-on never`. Absent if it is not set.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        deserialize_with = "words::read_optional_word"
    )]
    pub configured_fail_on: Option<Word>,
    /// When its newest snapshot was taken, RFC 3339 UTC; `null` if none is known.
    pub last_backup_at: Option<String>,
    /// What a loss of all members would cost; absent unless quorate has saved a snapshot of it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recovery_point: Option<RecoveryPointReport>,
    /// `null` if none is known.
    pub last_drill: Option<LastDrillReport>,
    /// Where the config file declares it; `null` for an ad-hoc target.
    pub declared_at: Option<ConfigLocation>,
    /// Quorum numbers.
    pub quorum: QuorumReport,
    /// Members of the cluster, then servers that answer but are in no member list (role `unlisted`).
    pub members: Vec<MemberReport>,
    /// Addresses that gave no answer, with their diagnosis.
    pub unreachable: Vec<UnreachableReport>,
    /// Every check that applies, in catalogue order.
    pub findings: Vec<FindingReport>,
    /// Only from `diagnose`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub diagnosis: Option<Box<DiagnosisReport>>,
    /// The verdict with `fail_on = warning`, for metrics and status pages, which have no exit code. Not part of the document.
    #[serde(skip)]
    #[schemars(skip)]
    pub worst: ClusterVerdict,
    /// `verdict` as a value; not part of the document.
    #[serde(skip)]
    #[schemars(skip)]
    pub outcome: ClusterVerdict,
    /// The answer to `--before-restart`; not part of the document.
    #[serde(skip)]
    #[schemars(skip)]
    pub restart: Option<RestartAnswer>,
    /// Whether it has the mark of `quorate restart`, which only `serve` reads; not part of the document.
    #[serde(skip)]
    #[schemars(skip)]
    pub is_restarting: bool,
}

fn default_fail_on() -> Word {
    FailOn::Critical.name()
}

#[derive(Debug, Clone)]
pub struct RestartAnswer {
    /// The member, as the user named it.
    pub member: String,
    /// `None` if that is unknown.
    pub is_safe: Option<bool>,
}

/// A line of a file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ConfigLocation {
    /// Path as it was given.
    pub file: String,
    /// Line, from 1.
    pub line: usize,
}

/// Quorum numbers.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct QuorumReport {
    /// `healthy`, `degraded`, `at-risk`, `lost`, `unknown`.
    pub state: QuorumState,
    /// Voters in the membership.
    pub voters: usize,
    /// Number of voters that must agree.
    pub needed: usize,
    /// Voters that answered.
    pub serving: usize,
    /// Number of further failures before writes stop; `null` if unknown.
    pub failures_until_stuck: Option<usize>,
    /// Whether the number of voters is even.
    pub even: bool,
    /// Name of the leader; `null` for none.
    pub leader: Option<String>,
    /// Why the state is what it is.
    pub why: String,
}

/// One member.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct MemberReport {
    /// Name; `null` if it never started.
    pub name: Option<String>,
    /// Hex id; `null` if the member list could not be read, or if it is not certain which member of the list it is.
    pub id: Option<String>,
    /// `leader`, `follower`, `learner`, `leaderless`, `unlisted`, `unknown`.
    #[serde(deserialize_with = "words::read_word")]
    pub role: Word,
    /// Whether it counts in the quorum.
    pub voter: bool,
    /// Whether it answered.
    pub reachable: bool,
    /// Server version.
    pub version: Option<String>,
    /// The address that was used.
    pub endpoint: Option<String>,
    /// Diagnosis if it did not answer, for example `connection-refused`.
    pub trouble: Option<String>,
    /// Fsync latency of the log.
    pub fsync_p99_ms: Option<LatencyReport>,
    /// Failure domain, from the config file.
    pub zone: Option<String>,
    /// Raft term or ZooKeeper epoch.
    pub term: Option<u64>,
    /// Number of log entries that another member has committed but this one has not applied. The members answer at
    /// slightly different times, so a few entries under load are normal.
    pub applied_lag: Option<u64>,
    /// Revision of the store.
    pub revision: Option<u64>,
    /// Size of the database file in bytes.
    pub db_size_bytes: Option<u64>,
    /// Bytes of it that are in use.
    pub db_in_use_bytes: Option<u64>,
    /// The certificate that expires first, of all listeners; `null` without one that the operator has to renew.
    pub certificate: Option<CertificateReport>,
    /// Difference between its clock and the clock of this machine.
    pub clock_ms: Option<ClockReport>,
}

/// Expiry of a certificate.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct CertificateReport {
    /// `client`, `peer`, `metrics`.
    #[serde(deserialize_with = "words::read_word")]
    pub listener: Word,
    /// `host:port` that served it.
    pub address: String,
    /// End of validity, RFC 3339 UTC.
    pub not_after: String,
    /// Whole days left; negative when it has expired.
    pub days_left: i64,
}

/// A clock measured over the network.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, JsonSchema)]
pub struct ClockReport {
    /// Remote minus local, in milliseconds.
    pub offset: f64,
    /// Uncertainty of the offset, in milliseconds.
    pub uncertainty: f64,
}

/// Bounds of a percentile.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct LatencyReport {
    /// Lower bound, in milliseconds.
    pub low: f64,
    /// Upper bound, in milliseconds; `null` if the slowest bucket has no upper bound.
    pub high: Option<f64>,
    /// Number of fsyncs.
    pub samples: u64,
    /// `since start`, `since last run`, `measured now`.
    #[serde(deserialize_with = "words::read_word")]
    pub window: Word,
}

/// An address without an answer.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct UnreachableReport {
    /// The address.
    pub endpoint: String,
    /// Named diagnosis.
    #[serde(deserialize_with = "words::read_word")]
    pub diagnosis: Word,
    /// Details of the failure.
    pub detail: String,
}

/// One finding.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct FindingReport {
    /// Slug.
    #[serde(deserialize_with = "words::read_word")]
    pub check: Word,
    /// The verdict that it counts for: `serving`, `data-safety`, `hardening`.
    #[serde(default, deserialize_with = "words::read_word")]
    pub concern: Word,
    /// `pass`, `fail`, `unknown`, `waived`.
    pub status: Status,
    /// `info`, `warning`, `critical`; for `unknown` the highest possible severity; `null` for `pass`.
    pub severity: Option<Severity>,
    /// How it is known: `observed`, `remembered`, `declared`, `inferred`; `null` for `unknown`.
    pub basis: Option<Basis>,
    /// One sentence.
    pub summary: String,
    /// Member's label.
    pub member: Option<String>,
    /// The measured values.
    #[serde(serialize_with = "serialize_evidence", deserialize_with = "words::read_evidence")]
    #[schemars(with = "serde_json::Map<String, serde_json::Value>")]
    pub evidence: Box<[(Word, serde_json::Value)]>,
    /// What to do.
    pub remedy: Option<String>,
    /// The commands of quorate that the remedy names, in its order. Its text says when each applies.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub next: Vec<SuggestedStep>,
    /// The remedy before its commands get their target; `None` if it has none.
    #[serde(skip)]
    pub advice: Option<Advice>,
    /// What the check has declared, unless other advice has taken its place.
    #[serde(skip)]
    pub fix: Option<Fix>,
    /// Why it is unknown; `summary` has the same words.
    #[serde(skip)]
    pub reason: Option<Reason>,
    /// Runbook page.
    #[serde(default, deserialize_with = "words::read_optional_word")]
    pub runbook: Option<Word>,
    /// The waiver that silences it.
    pub waiver: Option<WaiverReport>,
    /// Whether it is unknown only because it cannot be seen from this machine, or not yet. Then it decides neither a verdict nor
    /// the exit code. Absent if false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub out_of_sight: bool,
}

/// A waiver in force.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct WaiverReport {
    /// Last day, ISO 8601.
    pub until: String,
    /// The reason that the user gave.
    pub reason: String,
}

/// One cluster's facts and findings, before they become a document.
#[derive(Debug)]
pub struct JudgedCluster {
    pub facts: Facts,
    pub findings: Vec<Finding>,
    /// Where the config file declares the cluster.
    pub declared_at: Option<ConfigLocation>,
}

impl CheckReport {
    /// The document of a check of running clusters. A replay sets `replayed`.
    pub fn new(taken_at: Timestamp, duration_ms: u64, clusters: Vec<ClusterReport>) -> Self {
        let worst = clusters.iter().map(|cluster| cluster.outcome).max().unwrap_or(ClusterVerdict::Unknown);
        CheckReport {
            schema: CHECK_SCHEMA,
            taken_at: format_rfc3339(taken_at),
            duration_ms,
            replayed: false,
            shard: None,
            verdict: worst.name(),
            verdicts: Verdicts::from_clusters(&clusters),
            clusters,
        }
    }
}

impl ConfigLocation {
    pub fn find(config: &Config, cluster: &str) -> Option<ConfigLocation> {
        let line = config.clusters.get(cluster)?.line;
        Some(ConfigLocation { file: config.path.as_ref()?.display().to_string(), line })
    }
}

impl ClusterReport {
    /// The kinds of upkeep that run now.
    pub fn list_upkeep(&self) -> impl Iterator<Item = &'static str> {
        let is_defragmenting = self
            .members
            .iter()
            .any(|member| member.trouble.as_deref() == Some(crate::facts::Trouble::defragmenting().name()));
        self.is_restarting.then_some("restart").into_iter().chain(is_defragmenting.then_some("defrag"))
    }

    pub fn new(judged: &JudgedCluster, fail_on: FailOn) -> ClusterReport {
        let JudgedCluster { facts, findings, declared_at } = judged;
        let common = &facts.common;
        let backups = common.backups.as_ref().and_then(Observed::known);
        let backup = backups.and_then(|backups| backups.newest.as_ref());
        let point = backups.and_then(|backups| backups.recovery_point.as_ref()?.known());
        let drills =
            common.drills.as_ref().and_then(Observed::known).filter(|drills| drills.broken.is_none());
        let drill = drills.and_then(|drills| drills.last.as_ref());
        let reports: Vec<FindingReport> =
            findings.iter().map(|finding| finding_report(finding, common)).collect();
        let report = ClusterReport {
            verdicts: Verdicts::default(),
            name: facts.cluster.clone(),
            backend: common.backend.name(),
            cluster_id: common.cluster_ids.first().cloned(),
            verdict: "",
            fail_on: fail_on.name(),
            configured_fail_on: None,
            last_backup_at: backup.map(|backup| format_rfc3339(backup.taken_at)),
            recovery_point: point.map(|point| RecoveryPointReport {
                time: format_rfc3339(point.time),
                seconds_behind: point.count_seconds_behind(),
                changes_behind: point.changes_behind,
            }),
            last_drill: drill
                .map(|last| LastDrillReport { began_at: format_rfc3339(last.began_at), passed: last.passed }),
            declared_at: declared_at.clone(),
            quorum: quorum_report(facts),
            members: member_reports(facts),
            unreachable: unreachable_reports(facts),
            findings: reports,
            diagnosis: None,
            worst: ClusterVerdict::Unknown,
            outcome: ClusterVerdict::Unknown,
            restart: None,
            is_restarting: false,
        };
        report.judge(fail_on)
    }
}

fn quorum_report(facts: &Facts) -> QuorumReport {
    let quorum = quorum::assess_quorum(&facts.common);
    let leader = quorum.leader.map(|id| facts.common.find_member(&id).map_or(id, Member::label));
    QuorumReport {
        state: quorum.state,
        voters: quorum.voters,
        needed: quorum.needed,
        serving: quorum.serving,
        failures_until_stuck: quorum.failures_until_stuck,
        even: quorum.voters > 0 && quorum.voters.is_multiple_of(2),
        leader,
        why: quorum.why,
    }
}

/// Every address that failed, and members that may be running at an unknown address.
fn unreachable_reports(facts: &Facts) -> Vec<UnreachableReport> {
    let endpoints = &facts.common.endpoints;
    let failed = endpoints.iter().filter_map(|e| Some((e.url.clone(), e.reach.trouble()?)));
    let without_address = facts.common.members.iter().filter_map(|member| {
        let trouble = member.trouble.as_ref().filter(|t| t.kind == TroubleKind::AddressUnknown)?;
        let is_listed = endpoints.iter().any(|endpoint| {
            let kind = endpoint.reach.trouble().map(|trouble| trouble.kind);
            Some(&endpoint.url) == member.endpoint.as_ref() && kind == Some(TroubleKind::AddressUnknown)
        });
        (!is_listed).then(|| (member.label(), trouble))
    });
    failed
        .chain(without_address)
        .map(|(endpoint, trouble)| UnreachableReport {
            endpoint,
            diagnosis: trouble.name(),
            detail: trouble.detail.to_string(),
        })
        .collect()
}

#[cfg(test)]
pub(crate) mod conclusion_tests;
#[cfg(test)]
mod tests;
