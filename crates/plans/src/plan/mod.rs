//! How a change is carried out: **plan → executor → events**. A plan is a flat list of steps with everything decided. No clock, no
//! choice and no lookup is left in it, so it can be shown, hashed, scripted, executed and resumed from the same value. The
//! executor is the only code that makes its changes; the journal is what a killed run leaves for the next. None of the three
//! knows the system: that is in the variants `Etcd(…)` of conditions and operations.
//!
//! - `step.rs`, `places.rs`, `outcome.rs`, `statement.rs`: the parts of a plan.
//! - `operation/`, `condition/`: one file for each. `model/` says what each does to a model, on which generated histories look for lost
//!   writes.
//! - `executor.rs`, `journal.rs`, `runs.rs`, `open_runs.rs`: a run, its record, its directory, and which run a command means.
//!   `owner.rs`: the cluster that a run belongs to.
//! - `plain_copies.rs`: what a run leaves of a cluster whose backups are encrypted. `undone_restore.rs`: the backups of a cluster that
//!   a rollback has given up.
//! - `leftovers.rs`: what a run has set aside on its hosts. `cleanup.rs` deletes it.
//! - `session.rs`: one process at work on a run, for the user that `operator.rs` describes.
//! - The gates before each step: `upkeep_lock.rs`, and `shared/`, which keeps a copy of the journal with the cluster.
//! - `supervisor.rs`: what upkeep needs of the checks. `watch.rs`: the cluster during a step. `safe_start.rs`: the last look before a
//!   start.
//! - `refusal.rs`: why there is no plan. `ways_on.rs`: what to type after a stop. `without_members.rs`: a plan without its lost
//!   members.
//! - `advice.rs`, `api_servers.rs`: the applications before and after a recovery. `keys/`: the batches of a key restore, and their
//!   ledger.

pub mod open_runs;
pub(crate) mod access;
pub mod kerberos;
pub(crate) mod advice;
pub mod api_servers;
pub mod cleanup;
mod client_writes;
pub(crate) mod own_keys;
pub(crate) mod condition;
mod command_lines;
mod container_ref;
mod copies;
mod relisted_file;
#[doc(hidden)]
pub mod dice;
pub mod driver;
pub mod executor;
mod hand_over;
mod identity;
pub mod journal;
mod journal_progress;
mod journal_storage;
pub mod journal_version;
pub mod keys;
pub(crate) mod later_history;
pub mod leftovers;
pub mod member_change;
mod member_ref;
pub(crate) mod operation;
pub mod operator;
mod outcome;
mod owner;
pub mod outline;
pub(crate) mod part;
mod places;
pub mod plain_copies;
pub(crate) mod position;
mod prelude;
mod purpose;
pub(crate) mod consul_log;
pub(crate) mod raft_db_head;
pub mod refusal;
pub mod rehearse;
pub mod run_files;
pub mod runs;
mod safe_start;
pub(crate) mod server_logs;
mod service;
pub mod session;
pub mod shared;
pub mod shell;
mod statement;
mod step;
mod step_list;
pub mod undone_restore;
pub mod supervisor;
pub mod upkeep_lock;
mod variants;
pub(crate) mod vault_files;
mod verified_snapshots;
mod watch;
pub mod ways_on;
mod without_members;
mod lost_hosts;
mod held_members;
#[cfg(test)]
pub(crate) mod model;

pub use condition::*;
pub use container_ref::ContainerRef;
pub use copies::{Position, RecoveryStart, SeenCopy};
pub use held_members::list_held_members;
pub(crate) use identity::parse_run_time;
pub use identity::{identify_cluster, new_run_id};
pub use member_ref::MemberRef;
pub use operation::*;
pub use outcome::{CopyKind, CopyStanding, DataLoss, LaterCommand, MemberOutcome, MemberPlan, PlannedCopy};
pub use places::{MemberDirs, Ownership, ProcessSpec, ServiceSpec};
pub use purpose::Purpose;
pub use statement::{Statement, StatementKind};
pub use step::{Phase, Step, Undo};
pub use step_list::StepList;

use crate::format::sha256::Sha256;
use crate::hazard::{Hazard, HazardName, HazardRecord};
use crate::host::HostSpec;
use crate::stored::StoredFormat;
use crate::value::format_hex;
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Every new plan has this version.
pub const PLAN_SCHEMA: &str = "quorate.plan/v15";
pub const PLAN_FORMAT: StoredFormat = StoredFormat::with_schema("the plan", PLAN_SCHEMA);

/// The host that is this machine.
pub const LOCAL_HOST: &str = "localhost";

/// What is going to be done to a cluster, in order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Plan {
    /// `quorate.plan/v15`. The plans of earlier releases have a lower version, and lack some of these fields.
    pub schema: String,
    /// What it is for; left out for a recovery.
    #[serde(default, skip_serializing_if = "Purpose::is_recovery")]
    pub purpose: Purpose,
    /// Names this run: in the journal's path, in the names of what is set aside.
    pub run_id: String,
    /// Which system: `etcd`.
    pub backend: String,
    /// Name of the cluster, as the user calls it.
    pub cluster: String,
    /// Hex id of the cluster before the run.
    pub cluster_id: String,
    /// Hex id of the cluster that will be; `None` where the system has none.
    pub new_cluster_id: Option<String>,
    /// When the facts were taken and the plan was made.
    #[schemars(with = "String")]
    pub made_at: Timestamp,
    /// Version of quorate that made it.
    pub quorate: String,
    /// What will be lost, or why nothing will. Only a recovery has it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub loss: Option<DataLoss>,
    /// Which data the cluster continues with, as a sentence. For a new member: how to start its server.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source: Option<String>,
    /// Every copy of the data that a recovery knows of, the one that it uses first. Empty if the data is replaced.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub copies: Vec<PlannedCopy>,
    /// Until when the run can be rolled back, as a sentence.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rollback_limit: Option<String>,
    /// About how many seconds the run takes if nothing goes wrong.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expected_s: Option<u64>,
    /// Entries of the log that will be in the new cluster, one line each. Of etcd, those that are not in the database yet:
    /// index, term, what it does, and whether it is known to be committed. Of ZooKeeper, the last ones: zxid, time, type, node.
    pub kept: Vec<String>,
    /// Facts that the operator confirmed.
    pub statements: Vec<Statement>,
    /// Hazards that the operator accepted.
    #[serde(default)]
    pub hazards: Vec<HazardRecord>,
    /// Hazards that are not accepted. A plan that has one gets no journal, and so is never stored.
    #[serde(skip)]
    pub open_hazards: Vec<Hazard>,
    /// Whether the copies of the data in the directory of the run are encrypted, or removed, when the run has ended.
    #[serde(default)]
    pub encrypts_copies: bool,
    /// Members, and what becomes of each.
    pub members: Vec<MemberPlan>,
    /// Machines by the name that steps use.
    pub hosts: BTreeMap<String, HostSpec>,
    /// What else to know before consenting, as sentences.
    pub notes: Vec<String>,
    /// In order.
    pub steps: Vec<Step>,
    /// SHA-256 of the plan's JSON as its journal has it, with this field empty: 64 lower-case hex digits.
    pub hash: String,
}

impl Plan {
    /// Fills in the current version and the hash.
    #[must_use]
    pub fn with_hash(mut self) -> Plan {
        PLAN_SCHEMA.clone_into(&mut self.schema);
        self.hash.clear();
        self.hash = format_hex(&Sha256::digest(serde_json::to_vec(&self).unwrap_or_default()));
        self
    }

    /// Whether `stored`, from which this plan was read, is as it was written. The hash is its last field.
    pub fn is_intact(&self, stored: &str) -> bool {
        let Some(start) = stored.strip_suffix("\"}").and_then(|text| text.strip_suffix(&self.hash)) else {
            return false;
        };
        format_hex(&Sha256::digest(format!("{start}\"}}"))) == self.hash
    }

    /// Records the open hazards that have one of these names as accepted.
    #[must_use]
    pub fn accept_hazards(mut self, names: &[HazardName]) -> Plan {
        let accepted = self.open_hazards.extract_if(.., |hazard| names.contains(&hazard.name()));
        self.hazards.extend(accepted.map(|hazard| hazard.record));
        self.with_hash()
    }

    pub fn has_accepted(&self, name: HazardName) -> bool {
        self.hazards.iter().any(|hazard| hazard.name == name)
    }

    /// Whether its servers are started again as the cluster that they were, and no new one is made.
    pub fn keeps_cluster(&self) -> bool {
        self.new_cluster_id.as_deref() == Some(&self.cluster_id)
    }

    pub fn replaces_data(&self) -> bool {
        self.statements.iter().any(|one| one.is(&StatementKind::ReplacesData))
    }

    /// Where the run saves the data that it replaces.
    pub fn find_present_copy(&self) -> Option<&std::path::Path> {
        match &self.steps.iter().find(|step| step.id.ends_with(SAVE_PRESENT))?.action {
            AnyOperation::SaveBackup(save) => Some(&save.to),
            AnyOperation::Etcd(EtcdOperation::SaveSnapshot(save)) => Some(&save.to),
            _ => None,
        }
    }

    /// The loss, as a phrase.
    pub fn describe_loss(&self) -> Option<String> {
        Some(match self.loss.as_ref()? {
            DataLoss::AtRisk { why, .. } if self.replaces_data() => format!("certain: {why}"),
            loss => loss.describe(),
        })
    }

    /// The step with this id.
    pub fn find_step(&self, id: &str) -> Option<&Step> {
        self.steps.iter().find(|step| step.id == id)
    }
}

/// Stored plans are recognised by this end of a step's id: it must not change.
pub(crate) const SAVE_PRESENT: &str = "save-present";

#[cfg(test)]
mod tests {
    use super::model;

    #[test]
    fn a_plan_survives_json_and_a_changed_one_is_noticed() {
        let plan = model::sample_plan();
        let text = serde_json::to_string(&plan).expect("serializes");
        let again: super::Plan = serde_json::from_str(&text).expect("reads back");
        assert_eq!(again, plan);
        assert!(again.is_intact(&text));
        assert!(!again.is_intact(&text.replacen("prod", "test", 1)));
    }
}
