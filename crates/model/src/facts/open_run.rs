//! A run of quorate that has begun to change a cluster, and has not ended.

use super::CommonFacts;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct OpenRun {
    pub id: String,
    /// The kind of work, such as `restart`.
    pub work: String,
    /// Whether it exchanges data, so that a member that is started by hand can begin a second cluster.
    pub is_recovery: bool,
    pub is_rolling_back: bool,
    /// Who works on it, if that is another machine.
    pub operator: Option<String>,
    pub last_step_at: Option<Timestamp>,
    /// Whether a process works on it; known only on its machine.
    pub is_running: Option<bool>,
    /// Set if it has no copy of its journal: the directory of the journal, and its machine.
    pub only_at: Option<String>,
    /// The members that it keeps stopped, where that is known.
    pub stopped: Vec<String>,
}

impl CommonFacts {
    /// Each once, recoveries first. The journal of this machine tells most.
    pub fn list_open_runs(&self) -> Vec<&OpenRun> {
        let at_members = self.machines.values().filter_map(|machine| machine.known()?.run.as_ref());
        let at_set = self.workload.iter().filter_map(|workload| workload.stateful_set.as_ref()?.run.as_ref());
        let mut runs: Vec<&OpenRun> = self.runs.iter().chain(at_members).chain(at_set).collect();
        runs.sort_by_key(|run| (!run.is_recovery, &run.id));
        runs.dedup_by_key(|run| &run.id);
        runs
    }
}
