//! Recovery: **facts → plan → executor → events**. A plan is a value, finished before anything is done; the executor is
//! the only code that makes its changes; the journal is what a killed run leaves for the next. None of the three knows
//! which system it recovers: that is in the variants `Etcd(…)` of conditions and actions, and in the file that plans.

pub mod backup_origin;
mod check_declarations;
mod client_writes;
mod condition;
pub mod driver;
mod duration;
pub mod etcd;
pub mod executor;
pub mod gather;

pub mod identity;
pub mod journal;
pub mod journal_version;
mod jump;
mod marks;
pub mod earlier_runs;
mod planned_rename;
mod leftovers;
mod lost_members;
mod operation;
pub mod outline;
mod part;
pub mod plan;
mod planner;
mod position;
mod position_guards;
mod prelude;
pub mod rehearse;
pub mod refusal;
pub mod zookeeper_consul;
mod raft_db_head;
mod server_logs;
mod service;
mod site;
pub mod situation;
pub mod shell;
pub mod old_members;
#[cfg(test)]
mod history_tests;
#[cfg(test)]
mod interruption_tests;
#[cfg(test)]
mod testing;
mod token_risk;
mod variants;
mod verified_snapshots;

pub use plan::Plan;
pub use planner::plan_recovery;
