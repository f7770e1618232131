//! Why a cluster is recovered, and with which steps: **situation → plan**. `plan` carries it out. `etcd` makes a new cluster,
//! `reseed` gives lost members of ZooKeeper or Consul new data.
//!
//! - `request.rs`: the options. `source_choice.rs` weighs disks against backups. `planning.rs` observes, and `planner.rs` is the
//!   pipeline of all systems.
//! - `destination/`: the cluster that is declared. `classify.rs`: the proof that old members are off, with its refusals in
//!   `lost_members.rs`.
//! - `reseed/shape.rs` chooses between the old places and a rebuilt cluster. `reseed/vault/` starts one voter, which the others join.
//! - `member_copies.rs` gives members and backups to the relation of copies. It is asked about forked and foreign disks
//!   (`other_disks.rs`), backups (`backup_ancestry.rs`, `newer_backup.rs`), and for the table of the plan (`copy_table.rs`).
//! - `position_guards.rs` ties each step to the data that the plan saw. `containers/` puts a hold around either plan.
//! - `present_data.rs`: a backup in the place of newer data. `trial/` proves that a backup serves, and says what it changes.
//! - `narrowed_run.rs`, `successor.rs`: a run that has lost a host, and the plan after it. `shared_runs.rs`: runs of other machines.
//! - `readiness/` plans for supposed losses of a cluster that serves.

pub mod narrowed_run;
pub mod local_members;
mod applications;
mod backup_ancestry;
pub(crate) mod backup_origin;
mod classify;
mod containers;
mod copy_table;
mod damaged_files;
#[cfg(test)]
mod damaged_files_tests;
#[cfg(test)]
mod declaration_tests;
mod destination;
mod disks;
mod duration;
pub mod etcd;

pub(crate) mod abandoned_run;
mod expected_loss;
mod fetched_files;
mod given_backup;
mod packed_backup;
pub mod identity;
mod jump;
mod marks;
pub mod earlier_runs;
mod lasting;
mod lone_voter;
mod lost_members;
mod no_survivor;
mod observe;
mod other_cluster;
mod other_disks;
mod planner;
mod newer_backup;
mod member_copies;
pub mod request;
pub mod source_choice;
pub mod planning;
pub mod replacement;
pub mod successor;
mod position_guards;
mod present_data;
pub mod readiness;
pub mod reseed;
mod restarted_empty;
pub mod shared_runs;
pub mod situation;
pub mod old_members;
#[cfg(test)]
mod history_tests;
#[cfg(test)]
mod interruption_tests;
#[cfg(test)]
mod lost_member_tests;
#[cfg(test)]
mod takeover_tests;
#[cfg(test)]
pub(crate) mod testing;
mod second_run;
mod token_risk;
pub mod trial;

pub(crate) use backup_origin::compare_origins;

pub(crate) use destination::read_own_urls;
pub use duration::format_estimate;
pub use planner::plan_recovery;
