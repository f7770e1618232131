//! The plan that takes the place of a recovery which cannot go on.

use super::execute::execute_new_run;
use super::planning::{PlannedRecovery, make_plan};
use super::{PlanningArgs, ResumeArgs};
use crate::advice::{Advice, Repeat};
use crate::cli::Context;
use crate::failure::Failure;
use crate::plan::Plan;
use crate::plan::journal::{self, JournalLine};
use crate::plan::runs::RunDirs;
use crate::recover::request::PlanPurpose;
use crate::recover::successor::{explain_missing_plan, list_successors};
use crate::target::Target;
use clap::Args;
use clap::FromArgMatches;
use std::path::Path;

pub(super) fn offer_successor(whole: &Plan, lines: &[JournalLine]) -> Option<Advice> {
    let options = list_successors(whole, lines, Path::exists).into_iter().next()?;
    Some(Advice::offer("Next: ", options.to_command()))
}

/// The old run must already be abandoned.
pub(super) fn replace_run(
    whole: &Plan,
    lines: &[JournalLine],
    target: &Target,
    args: &ResumeArgs,
    run_dirs: &RunDirs,
    context: &Context,
) -> Result<u8, Failure> {
    // The member counts as lost even if its host answers, because it has failed there once.
    let (mut target, lost) = (target.clone(), journal::list_lost_members(lines));
    target
        .members
        .iter_mut()
        .filter(|(name, _)| lost.contains(name))
        .for_each(|(_, member)| member.host = None);
    let mut first_failure = None;
    for options in list_successors(whole, lines, Path::exists) {
        match plan_successor(&options, &target, args, context) {
            Ok(made) => {
                return execute_new_run(
                    made,
                    args.answer,
                    args.limits.timeouts(&args.hosts),
                    run_dirs,
                    context,
                );
            }
            Err(failure) => drop(first_failure.get_or_insert((failure, options))),
        }
    }
    Err(explain_missing_plan(&whole.run_id, first_failure))
}

fn plan_successor(
    options: &Repeat,
    target: &Target,
    args: &ResumeArgs,
    context: &Context,
) -> Result<PlannedRecovery, Failure> {
    let words = options.set.iter().map(|option| option.to_word());
    let command = PlanningArgs::augment_args(clap::Command::new("run").no_binary_name(true));
    let parsed =
        command.try_get_matches_from(words).and_then(|matches| PlanningArgs::from_arg_matches(&matches));
    let planning = parsed.map_err(Failure::failed)?;
    let planning =
        PlanningArgs { hosts: args.hosts.clone(), backup_login: args.backup_login.clone(), ..planning };
    let made = make_plan(target.clone(), &planning, PlanPurpose::Unattended, context)?;
    made.acceptance.settle(&made.plan.open_hazards, context)?;
    Ok(made)
}
