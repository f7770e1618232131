//! What a drill showed: the document that is kept, rendered, and read again by `due`.

use super::oracle::WriteComparison;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Schema of [`DrillReport`].
pub const SCHEMA: &str = "quorate.drill/v1";

/// Result of a drill.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum DrillVerdict {
    /// All expectations were met.
    Pass,
    /// At least one expectation was not met.
    Fail,
    /// No result: the fault did not happen, there was no load, or an expectation could not be checked.
    Invalid,
}

impl DrillVerdict {
    /// The word of the JSON contract.
    pub fn name(self) -> &'static str {
        match self {
            DrillVerdict::Pass => "pass",
            DrillVerdict::Fail => "fail",
            DrillVerdict::Invalid => "invalid",
        }
    }

    /// The verdict from all expectations: a failed one is worse than an unchecked one; without any, the drill is
    /// invalid.
    pub fn from_expectations(expectations: &[Expectation]) -> DrillVerdict {
        let any = |held: ExpectationResult| expectations.iter().any(|expectation| expectation.held == held);
        match () {
            () if any(ExpectationResult::No) => DrillVerdict::Fail,
            () if any(ExpectationResult::Unseen) || expectations.is_empty() => DrillVerdict::Invalid,
            () => DrillVerdict::Pass,
        }
    }
}

/// Whether an expectation was met.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ExpectationResult {
    /// Met.
    Yes,
    /// Not met.
    No,
    /// Not checked, or the drill ended before it.
    Unseen,
}

/// An expectation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Expectation {
    /// The expectation, as a sentence.
    pub what: String,
    /// Whether it was met.
    pub held: ExpectationResult,
    /// The observed result, as a phrase.
    pub found: String,
    /// How to remove the obstacle, as sentences; only `readiness` has it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fix: Option<String>,
}

/// A phase of the drill.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TimelinePhase {
    /// `lab`, `load`, `detect`, `plan`, the phases of the recovery plan, `verify`, …
    pub name: String,
    /// Milliseconds since the drill began.
    pub began_ms: u64,
    /// Duration in milliseconds.
    pub took_ms: u64,
}

/// An event.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TimelineEvent {
    /// What, as a phrase.
    pub what: String,
    /// Milliseconds since the drill began.
    pub at_ms: u64,
}

/// Recovery times in milliseconds after the fault. `null` if the scenario does not have them or the drill ended
/// earlier.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RecoveryTimes {
    /// Until the loss of quorum was detected.
    pub detected_ms: Option<u64>,
    /// Until the first write was acknowledged again.
    pub service_ms: Option<u64>,
    /// Until all members were voting and serving again.
    pub whole_ms: Option<u64>,
}

/// A measured value.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Measurement {
    /// What, as a phrase.
    pub what: String,
    /// The value.
    pub value: f64,
    /// `ms`, `writes`, …
    pub unit: String,
}

/// Results of the clients' writes over time.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct WriteTraffic {
    /// Length of one time slot in milliseconds.
    pub slot_ms: u64,
    /// Acknowledged writes in each time slot since the drill began.
    pub acknowledged: Vec<u32>,
    /// Failed or unanswered writes in each time slot.
    pub failed: Vec<u32>,
}

/// One recovery.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RecoverySummary {
    /// Run id.
    pub run_id: String,
    /// Hash of the plan.
    pub plan: String,
    /// Expected data loss according to the plan.
    pub loss: String,
    /// The member whose data was used.
    pub seed: String,
    /// Hex id of the old cluster.
    pub old_cluster: String,
    /// Hex id of the new cluster.
    pub new_cluster: Option<String>,
    /// Number of completed steps.
    pub steps_done: u64,
    /// Number of steps in the plan.
    pub steps: u64,
    /// Why it stopped early; `null` if it completed.
    pub stopped: Option<String>,
}

impl RecoverySummary {
    /// Whether the cluster goes on as the same one.
    pub fn keeps_cluster(&self) -> bool {
        self.new_cluster.as_ref() == Some(&self.old_cluster)
    }
}

/// The machine that ran the drill.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct MachineInfo {
    /// Its name.
    pub host: String,
    /// Operating system and version, for example `Linux 6.1.0 x86_64`.
    pub system: String,
    /// Number of processors available to quorate.
    pub processors: u64,
    /// Memory in bytes.
    pub memory_bytes: u64,
}

/// What kept a server with a user's data from reaching real systems.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum DrillIsolation {
    /// A network namespace without a route out, created as root.
    NetworkNamespace,
    /// The same in a user namespace.
    UserNamespace,
    /// Nothing: no namespace could be created, and `--allow-network` was given.
    None,
}

/// The user's cluster that a drill was about.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DrilledCluster {
    /// In the config file, or its address.
    pub name: String,
    /// Hex id; `null` if it was not asked, or has none.
    pub id: Option<String>,
    /// The lowest version of its members; `null` if it was not asked.
    pub version: Option<String>,
    /// Number of its voters; `null` if it was not asked.
    pub voters: Option<u64>,
    /// Whether its clients use TLS.
    pub tls: bool,
}

/// The backup that a drill restored, or tried.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RestoredBackup {
    /// Its path or URL.
    pub name: String,
    /// Of its plain content; `null` for a directory without a manifest.
    pub sha256: Option<String>,
    /// The recovery point: it has every change from before this time, RFC 3339 UTC. `null` without a manifest.
    pub moment: Option<String>,
}

/// Result of `quorate drill run`, also stored as evidence.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct DrillReport {
    /// `quorate.drill/v1`.
    pub schema: String,
    /// `drill-<UTC>-<random>`, also the name of its evidence directory.
    pub id: String,
    /// Name of the scenario.
    pub scenario: String,
    /// `etcd`, `zookeeper`, `consul`, `vault`.
    pub backend: String,
    /// Version of the servers.
    pub server_version: String,
    /// Version of quorate.
    pub quorate: String,
    /// Number of members.
    pub nodes: u64,
    /// Whether the cluster used TLS.
    pub tls: bool,
    /// How the server was isolated; absent if the drill used no data of the user, and in older records.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub isolation: Option<DrillIsolation>,
    /// Absent if none was named.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster: Option<DrilledCluster>,
    /// `USER@MACHINE`; absent in older records.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub operator: Option<String>,
    /// The text of `--note`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
    /// Whether a person recovered the cluster; absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub by_hand: bool,
    /// What else an operator must know, as sentences; absent if there is nothing.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
    /// Only of `restore` and `readiness`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup: Option<RestoredBackup>,
    /// The result.
    pub verdict: DrillVerdict,
    /// When it began, RFC 3339 UTC.
    pub began_at: String,
    /// Duration in milliseconds.
    pub duration_ms: u64,
    /// Recovery times.
    pub times: RecoveryTimes,
    /// Check of the writes; `null` if the keys could not be read back.
    pub writes: Option<WriteComparison>,
    /// The expectations.
    pub expectations: Vec<Expectation>,
    /// The phases, in the order in which they began.
    pub phases: Vec<TimelinePhase>,
    /// The events.
    pub moments: Vec<TimelineEvent>,
    /// Other measured values.
    pub measures: Vec<Measurement>,
    /// Results of the clients' writes over time.
    pub traffic: WriteTraffic,
    /// The recoveries, completed or stopped.
    pub recoveries: Vec<RecoverySummary>,
    /// The machine that ran the drill.
    pub machine: MachineInfo,
}

#[cfg(test)]
impl DrillReport {
    /// A passed drill of three members.
    pub(crate) fn sample(id: &str) -> DrillReport {
        DrillReport {
            schema: SCHEMA.into(),
            id: id.into(),
            scenario: "stuck-quorum".into(),
            backend: "etcd".into(),
            server_version: "3.6.16".into(),
            quorate: "0".into(),
            nodes: 3,
            tls: false,
            isolation: None,
            cluster: None,
            operator: None,
            note: None,
            by_hand: false,
            backup: None,
            notes: Vec::new(),
            verdict: DrillVerdict::Pass,
            began_at: "2026-11-24T12:00:00Z".into(),
            duration_ms: 1,
            times: RecoveryTimes::default(),
            writes: None,
            expectations: Vec::new(),
            phases: Vec::new(),
            moments: Vec::new(),
            measures: Vec::new(),
            traffic: WriteTraffic::default(),
            recoveries: Vec::new(),
            machine: MachineInfo::default(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_does_not_hold_fails_and_what_was_not_seen_proves_nothing() {
        let of = |held: &[ExpectationResult]| {
            let one = |held: &ExpectationResult| Expectation {
                what: String::new(),
                held: *held,
                found: String::new(),
                fix: None,
            };
            DrillVerdict::from_expectations(&held.iter().map(one).collect::<Vec<_>>())
        };
        assert_eq!(of(&[ExpectationResult::Yes, ExpectationResult::Yes]), DrillVerdict::Pass);
        assert_eq!(of(&[ExpectationResult::Yes, ExpectationResult::Unseen]), DrillVerdict::Invalid);
        assert_eq!(of(&[ExpectationResult::Unseen, ExpectationResult::No]), DrillVerdict::Fail);
        assert_eq!(of(&[]), DrillVerdict::Invalid);
    }
}
