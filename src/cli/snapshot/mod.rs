//! `quorate snapshot`: backups, from the stream of a member to the last one that may be deleted.

mod after_recovery;
#[cfg(test)]
mod choice_tests;
mod diff;
mod encryption;
mod follow;
mod get;
mod key_args;
mod list;
mod owners;
mod progress;
mod prune;
mod rebuild;
mod remember;
mod restore;
mod retention;
mod salvage;
mod save;
mod sealed;
mod split;
mod verify;

pub(super) use after_recovery::settle_backup;
pub(crate) use list::ListReport;
pub(crate) use prune::PruneReport;
pub(crate) use rebuild::RebuildReport;
pub(crate) use save::SaveReport;
pub(super) use save::{BackupArgs, run_backup};

use super::Context;
use crate::failure::Failure;
use clap::Subcommand;

#[derive(Debug, Subcommand)]
pub(super) enum SnapshotCommand {
    Save(save::SaveArgs),
    Follow(follow::FollowArgs),
    Rebuild(rebuild::RebuildArgs),
    Salvage(salvage::SalvageArgs),
    Verify(verify::VerifyArgs),
    Inspect(verify::InspectArgs),
    Diff(diff::DiffArgs),
    Get(get::GetArgs),
    Restore(Box<restore::RestoreArgs>),
    List(list::ListArgs),
    Prune(prune::PruneArgs),
}

pub(super) fn run_snapshot_command(snapshot: &SnapshotCommand, context: &Context) -> Result<u8, Failure> {
    match snapshot {
        SnapshotCommand::Save(args) => save::run_save(args, context),
        SnapshotCommand::Follow(args) => follow::run_follow(args, context),
        SnapshotCommand::Rebuild(args) => rebuild::run_rebuild(args, context),
        SnapshotCommand::Salvage(args) => salvage::run_salvage(args, context),
        SnapshotCommand::Verify(args) => verify::run_verify(args, context),
        SnapshotCommand::Inspect(args) => verify::run_inspect(args, context),
        SnapshotCommand::Diff(args) => diff::run_diff(args, context),
        SnapshotCommand::Get(args) => get::run_get(args, context),
        SnapshotCommand::Restore(args) => restore::run_restore(args, context),
        SnapshotCommand::List(args) => list::run_list(args, context),
        SnapshotCommand::Prune(args) => prune::run_prune(args, context),
    }
}
