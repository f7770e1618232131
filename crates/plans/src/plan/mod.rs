//! How a change is carried out: **plan → executor → events**. A plan is a flat list of steps with everything decided. No clock, no
//! choice and no lookup is left in it, so it can be shown, hashed, scripted, executed and resumed from the same value. The
//! executor is the only code that makes its changes; the journal is what a killed run leaves for the next. None of the three
//! knows the system: that is in the variants `Etcd(…)` of conditions and operations.
//!
//! - `step.rs`, `places.rs`, `outcome.rs`: the parts of a plan.
//! - `operation/`, `condition/`: one file for each. `model/` says what each does to a model, on which generated histories look for lost
//!   writes.
//! - `executor.rs`, `journal.rs`, `runs.rs`, `open_runs.rs`: a run, its record, its directory, and which run a command means.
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
mod journal_storage;
pub mod journal_version;
pub mod keys;
pub(crate) mod later_history;
mod leftovers;
pub mod member_change;
mod member_ref;
pub(crate) mod operation;
pub mod operator;
mod outcome;
pub mod outline;
pub(crate) mod part;
mod places;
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
mod schemas;
pub(crate) mod server_logs;
mod service;
pub mod session;
pub mod shared;
pub mod shell;
mod step;
mod step_list;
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
pub use outcome::{DataLoss, MemberOutcome, MemberPlan, Statement};
pub use places::{MemberDirs, Ownership, ProcessSpec, ServiceSpec};
pub use purpose::Purpose;
pub use schemas::*;
pub use step::{Phase, Step, Undo};
pub use step_list::StepList;

use crate::facts::BackendKind;
use crate::format::sha256::Sha256;
use crate::host::HostSpec;
use crate::value::format_hex;
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The host that is this machine.
pub const LOCAL_HOST: &str = "localhost";

/// What is going to be done to a cluster, in order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Plan {
    /// `quorate.plan/v2` for a recovery, `quorate.plan/v4` if it unpacks its backup or has a WAL. `quorate.plan/v3` for upkeep,
    /// `quorate.plan/v5` if it restarts pods or containers, `quorate.plan/v6` if it adds one, `quorate.plan/v7` if it recovers them.
    /// `quorate.plan/v8` if a host is used through sudo, `quorate.plan/v9` if a rollback keeps the gate of the pods.
    /// `quorate.plan/v10` for a key restore, `quorate.plan/v11` for Vault, `quorate.plan/v12` if it takes the files of Consul or Vault
    /// to another host, `quorate.plan/v13` if a service starts only until a reboot or ZooKeeper gets a new member list,
    /// `quorate.plan/v14` if a key restore sets owners or counters.
    /// Each has all fields of the versions before it.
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
    /// Members, and what becomes of each.
    pub members: Vec<MemberPlan>,
    /// Machines by the name that steps use.
    pub hosts: BTreeMap<String, HostSpec>,
    /// What else to know before consenting, as sentences.
    pub notes: Vec<String>,
    /// In order.
    pub steps: Vec<Step>,
    /// SHA-256 of the plan's JSON with this field empty, 64 lower-case hex digits.
    pub hash: String,
}

impl Plan {
    /// Fills in the hash, and raises the schema if its system, a host or a rollback needs that.
    #[must_use]
    pub fn with_hash(mut self) -> Plan {
        let is_sealed = match BackendKind::from_name(&self.backend) {
            Some(BackendKind::Vault) => true,
            Some(BackendKind::Etcd | BackendKind::Zookeeper | BackendKind::Consul) | None => false,
        };
        let relists = |step: &Step| matches!(&step.action, AnyOperation::SeedServer(seed) if !seed.member_list.is_empty());
        if self.steps.iter().any(|step| step.starts_until_reboot() || relists(step)) {
            BOOT_HOLD_SCHEMA.clone_into(&mut self.schema);
        } else if self.steps.iter().any(|step| matches!(step.action, AnyOperation::SendTree(_))) {
            TRANSFER_SCHEMA.clone_into(&mut self.schema);
        } else if is_sealed {
            SEALED_SCHEMA.clone_into(&mut self.schema);
        } else if self.keeps_gate() {
            KEPT_GATE_SCHEMA.clone_into(&mut self.schema);
        } else if self.hosts.values().any(HostSpec::uses_sudo) {
            SUDO_SCHEMA.clone_into(&mut self.schema);
        }
        self.hash = self.compute_hash();
        self
    }

    /// Whether it is as it was when it was made.
    pub fn is_intact(&self) -> bool {
        self.hash == self.compute_hash()
    }

    fn compute_hash(&self) -> String {
        let open = Plan { hash: String::new(), ..self.clone() };
        // Fields serialize in the order of their declaration and maps are sorted: the same plan gives the same text.
        let text = serde_json::to_vec(&open).unwrap_or_default();
        format_hex(&Sha256::digest(text))
    }

    /// Whether its servers are started again as the cluster that they were, and no new one is made.
    pub fn keeps_cluster(&self) -> bool {
        self.new_cluster_id.as_deref() == Some(&self.cluster_id)
    }

    pub fn replaces_data(&self) -> bool {
        self.statements.iter().any(|one| one.says == REPLACES_DATA)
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

    /// By its name; by an address, if one of them was given without a name.
    pub fn is_of(&self, target: &crate::target::Target) -> bool {
        let has_no_name = |cluster: &str| cluster.contains(':');
        let is_member = |endpoint: &String| self.members.iter().any(|member| member.urls.contains(endpoint));
        self.has_name_of(target)
            || (has_no_name(&self.cluster) || has_no_name(&target.name))
                && target.endpoints.iter().any(is_member)
    }

    /// The clusters of one compose project have the same name.
    pub fn has_name_of(&self, target: &crate::target::Target) -> bool {
        self.cluster == target.name && (target.containers.is_none() || self.backend == target.backend.name())
    }

    /// The step with this id.
    pub fn find_step(&self, id: &str) -> Option<&Step> {
        self.steps.iter().find(|step| step.id == id)
    }
}

/// Stored plans are recognised by these two: they must not change.
pub const REPLACES_DATA: &str = "the backup replaces newer data (--replace-data)";
pub(crate) const SAVE_PRESENT: &str = "save-present";

#[cfg(test)]
mod tests {
    use super::model;

    #[test]
    fn a_plan_survives_json_and_a_changed_one_is_noticed() {
        let plan = model::sample_plan();
        let text = serde_json::to_string(&plan).expect("serializes");
        let mut again: super::Plan = serde_json::from_str(&text).expect("reads back");
        assert_eq!(again, plan);
        assert!(again.is_intact());
        again.steps[0].why.push('!');
        assert!(!again.is_intact());
    }
}
