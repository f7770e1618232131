//! The document of `quorate recover clean` (`quorate.recover-clean/v1`).

use crate::plan::Plan;
use crate::plan::cleanup::{OldData, OldDataState};
use schemars::JsonSchema;
use serde::Serialize;
use std::path::PathBuf;

/// Result of `quorate recover clean`. If it is refused, it prints `quorate.failure/v1` instead.
#[derive(Debug, Serialize, JsonSchema)]
pub struct CleanReport {
    /// `quorate.recover-clean/v1`.
    pub schema: &'static str,
    /// Name of the cluster.
    pub cluster: String,
    /// Id of the run that has set the data aside; `null` if no run has left any.
    pub run: Option<String>,
    /// Whether this was a dry run.
    pub dry_run: bool,
    /// What that run has set aside, without the paths that were gone before this command.
    pub paths: Vec<CleanedPath>,
}

/// One directory or file.
#[derive(Debug, Serialize, JsonSchema)]
pub struct CleanedPath {
    /// Its host, as the plan of the run names it.
    pub host: String,
    /// Absolute path there.
    pub path: PathBuf,
    /// About how many bytes it takes, or took; `null` if it could not be seen.
    pub bytes: Option<u64>,
    /// Whether this command has deleted it.
    pub deleted: bool,
    /// Why it could not be seen; `null` if it could.
    pub error: Option<String>,
}

impl CleanReport {
    pub fn new(cluster: &str, plan: Option<&Plan>, found: &[OldData], dry_run: bool) -> CleanReport {
        let describe = |OldData { left, state }: &OldData| {
            let (bytes, error) = match state {
                OldDataState::Present { bytes } => (Some(*bytes), None),
                OldDataState::Unseen { why } => (None, Some(why.clone())),
                OldDataState::Gone | OldDataState::Used(_) | OldDataState::DataOf { .. } => return None,
            };
            Some(CleanedPath {
                host: left.host.clone(),
                path: left.path.clone(),
                bytes,
                deleted: false,
                error,
            })
        };
        CleanReport {
            schema: "quorate.recover-clean/v1",
            cluster: cluster.to_owned(),
            run: plan.map(|plan| plan.run_id.clone()),
            dry_run,
            paths: found.iter().filter_map(describe).collect(),
        }
    }

    /// `found`: after the deletion.
    pub fn add_result(&mut self, found: &[OldData]) {
        for one in &mut self.paths {
            let mut same = found.iter().filter(|old| old.left.host == one.host && old.left.path == one.path);
            one.deleted = same.any(|old| old.state == OldDataState::Gone);
        }
    }
}
