//! `quorate member`: lists members and changes them, with a check of the quorum before each change.

mod execute;
mod change;
#[cfg(test)]
mod change_tests;
mod list;
mod machine;
mod removal;
mod replace;

use super::observed::{ObservedCluster, observe_options};
use super::settings::split_operand;
use super::{Context, TargetArgs};
use crate::failure::Failure;
use clap::builder::Resettable;
use clap::{Arg, Subcommand};

/// The verbs of `quorate member`.
#[derive(Debug, Subcommand)]
pub(super) enum MemberCommand {
    List(list::ListArgs),
    Add(change::AddArgs),
    Remove(change::RemoveArgs),
    Promote(change::PromoteArgs),
    Replace(replace::ReplaceArgs),
    Update(change::UpdateArgs),
    Lead(change::LeadArgs),
}

pub(super) fn run(verb: &MemberCommand, context: &Context) -> Result<u8, Failure> {
    match verb {
        MemberCommand::List(args) => list::run(args, context),
        MemberCommand::Add(args) => change::add_member(args, context),
        MemberCommand::Remove(args) => change::remove_member(args, context),
        MemberCommand::Promote(args) => change::promote_member(args, context),
        MemberCommand::Replace(args) => replace::run(args, context),
        MemberCommand::Update(args) => change::update_member(args, context),
        MemberCommand::Lead(args) => change::move_leader(args, context),
    }
}

/// The words of a command about a member that is there.
fn member_operand(words: Arg) -> Arg {
    let words = words.value_name("[TARGET] MEMBER").num_args(1..=2).required(true);
    words.help("Name or id of the member; optionally its cluster first").long_help(Resettable::Reset)
}

/// The words of a command that makes one.
fn new_member_operand(words: Arg) -> Arg {
    let words = words.value_name("[TARGET] NAME").num_args(1..=2).required(true);
    words.help("Name of the new member; optionally its cluster first").long_help(Resettable::Reset)
}

/// Splits `[TARGET] MEMBER`.
fn split_member(args: &TargetArgs) -> Result<(TargetArgs, String), Failure> {
    split_operand(args, "member").map_err(|failure| match args.targets.is_empty() {
        true => failure.hint("name one: its name or its id"),
        false => failure,
    })
}
