//! The document of `quorate recover run`, `resume` and `rollback` (`quorate.recover/v1`).

use super::upkeep::RunProgress;
use crate::plan::journal::{JournalLine, Leftover};
use crate::plan::{DataLoss, MemberPlan, Plan, Purpose};
use schemars::JsonSchema;
use serde::Serialize;
use std::path::PathBuf;

/// Result of `quorate recover run`, `resume` and `rollback`. A run that is refused or stops prints `quorate.failure/v1` instead.
#[derive(Debug, Serialize, JsonSchema)]
pub struct RecoveryReport {
    /// `quorate.recover/v1`.
    pub schema: &'static str,
    /// Name of the cluster.
    pub cluster: String,
    /// `etcd`, `zookeeper`, `consul`, `vault`.
    pub backend: String,
    /// What the run is for: `resume` and `rollback` also take runs of upkeep.
    pub purpose: Purpose,
    /// Hex id of the cluster before the run.
    pub cluster_id: String,
    /// Hex id of the cluster that the run makes; `null` where the system has none.
    pub new_cluster_id: Option<String>,
    /// Whether this was a dry run.
    pub dry_run: bool,
    /// What is lost, or why nothing is. Only a recovery has it.
    pub loss: Option<DataLoss>,
    /// Members, and what becomes of each.
    pub members: Vec<MemberPlan>,
    /// The plan, and how far it has come.
    #[serde(flatten)]
    pub progress: RunProgress,
    /// Old data and copies that the run has left on hosts.
    pub left_behind: Vec<Leftover>,
    /// The report in Markdown; `null` after a dry run.
    pub report: Option<PathBuf>,
}

impl RecoveryReport {
    /// `lines` is empty for a dry run.
    pub fn new(plan: &Plan, lines: &[JournalLine]) -> RecoveryReport {
        RecoveryReport {
            schema: "quorate.recover/v1",
            cluster: plan.cluster.clone(),
            backend: plan.backend.clone(),
            purpose: plan.purpose,
            cluster_id: plan.cluster_id.clone(),
            new_cluster_id: plan.new_cluster_id.clone(),
            dry_run: lines.is_empty(),
            loss: plan.loss.clone(),
            members: plan.members.clone(),
            progress: RunProgress::new(plan, lines),
            left_behind: Vec::new(),
            report: None,
        }
    }
}
