//! Brings the config file up to date after a run that has changed members or addresses.
//!
//! - `changes.rs`: who has left and who has joined, by the plan and its journal.
//! - `edit.rs`: the new text of the file. `address_list.rs`: the part of it that edits `endpoints`.
//! - `replace_file.rs`: the only I/O.
//!
//! Nothing is deleted. The entry of a member that has left gets `retired = "RUN"`, and its address moves from `endpoints` to
//! `retired_endpoints.RUN`. So `check` goes on asking the old host, and a rollback finds what its run has changed.

mod address_list;
mod changes;
mod edit;
mod replace_file;
#[cfg(test)]
mod tests;

pub use changes::MemberChanges;
pub use edit::{ConfigEdit, ConfigText, edit_config, list_strange_endpoints};
pub use replace_file::{WriteObstacle, replace_config_file};
