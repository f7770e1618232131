//! `--assume-dead` for a run that has begun, and the plan that takes the place of a recovery which cannot go on.

use super::execute::execute_new_run;
use super::planning::{PlannedRecovery, make_plan};
use super::{PlanningArgs, ResumeArgs};
use crate::advice::{ASSUME_DEAD, Advice, QuorateCommand, Repeat};
use crate::cli::runs::{RunMode, offer_on_run, open_driver};
use crate::cli::{Context, block_on};
use crate::failure::Failure;
use crate::plan::driver::Timeouts;
use crate::plan::executor::can_continue;
use crate::plan::journal::{self, JournalLine, StepProgress};
use crate::plan::runs::RunDirs;
use crate::plan::{MemberPlan, Plan};
use crate::recover::request::PlanPurpose;
use crate::recover::successor::{explain_missing_plan, list_successors};
use crate::render;
use crate::target::Target;
use clap::{Args, FromArgMatches};
use std::path::Path;

/// A run, and the members that it does without.
pub(super) struct NarrowedRun {
    pub(super) plan: Plan,
    /// Those that its journal does not name yet.
    pub(super) newly_lost: Vec<String>,
    pub(super) lost: Vec<String>,
}

/// A plan can rebuild members that the operator has called dead. The same option on a later command does not mean that they are
/// lost now, unless their hosts are silent or a step of theirs has failed.
pub(super) fn drop_repeated_names(
    given: &[String],
    (whole, lines): (&Plan, &[JournalLine]),
    target: &Target,
    context: &Context,
) -> Result<Vec<String>, Failure> {
    let has_failed = |name: &String| {
        let mut own = whole
            .steps
            .iter()
            .filter(|step| whole.find_step_member(step).is_some_and(|member| member.name == *name));
        own.any(|step| journal::step_progress(lines, &step.id) == StepProgress::Failed)
    };
    let is_repeated = |name: &String| {
        target.containers.is_none()
            && whole.statements.iter().any(|one| one.member.as_ref() == Some(name))
            && whole.members.iter().any(|member| member.name == *name && whole.uses_member(member))
            && !has_failed(name)
    };
    if !given.iter().any(is_repeated) {
        return Ok(given.to_vec());
    }
    let silent =
        block_on(open_driver(whole, target, Timeouts::default(), context)?.find_silent_hosts(whole))?;
    Ok(given.iter().filter(|name| !is_repeated(name) || silent.contains(name)).cloned().collect())
}

impl NarrowedRun {
    /// Names that were dead when the plan was made may be given again.
    pub(super) fn new(whole: &Plan, lines: &[JournalLine], given: &[String]) -> Result<NarrowedRun, Failure> {
        let (mut lost, mut newly_lost) = (journal::list_lost_members(lines), Vec::new());
        for name in given {
            let member = whole.members.iter().find(|member| member.name == *name || member.id == *name);
            match member {
                Some(member) if lost.contains(&member.name) || !whole.uses_member(member) => {}
                Some(member) => {
                    lost.push(member.name.clone());
                    newly_lost.push(member.name.clone());
                }
                None if whole.statements.iter().any(|one| one.member.as_ref() == Some(name)) => {}
                None => {
                    let known: Vec<&str> = whole.members.iter().map(|member| member.name.as_str()).collect();
                    let failure =
                        Failure::usage(format!("--assume-dead: run {} has no member {name}", whole.run_id));
                    return Err(failure.hint(format!("its members are {}", known.join(", "))));
                }
            }
        }
        Ok(NarrowedRun { plan: whole.without_members(&lost), newly_lost, lost })
    }

    /// Returns what is done in the place of `way`.
    pub(super) fn choose_way(
        &self,
        way: RunMode,
        lines: &[JournalLine],
        target: &Target,
        context: &Context,
    ) -> Result<RunMode, Failure> {
        let (plan, run) = (&self.plan, &self.plan.run_id);
        if self.lost.is_empty() {
            return Ok(way);
        }
        let is_open = !journal::is_over(lines);
        if is_open && way == RunMode::Resume && !plan.purpose.is_recovery() {
            let end = QuorateCommand::on_run("rollback", run).with(ASSUME_DEAD, &self.lost);
            let replace = QuorateCommand::new("member replace").operand(&self.lost[0]);
            return Err(Failure::refused(format!(
                "the {} does not go on while {} is lost",
                plan.purpose.noun(),
                self.lost.join(", ")
            ))
            .advise(Advice::offer("end it, and start the members that it has stopped: ", end))
            .advise(Advice::offer("then: ", replace)));
        }
        let driver = open_driver(plan, target, Timeouts::default(), context)?;
        let named: Vec<&MemberPlan> =
            plan.members.iter().filter(|member| self.newly_lost.contains(&member.name)).collect();
        let (answering, goes_on) = block_on(async {
            tokio::join!(driver.find_answering(&named), async {
                !is_open || way == RunMode::Resume && can_continue(plan, lines, &driver).await
            })
        })?;
        if let Some(member) = answering.first() {
            return Err(Failure::refused(format!("{} answers, so it is not dead", member.name))
                .advise(offer_on_run("if its host is back: ", way.name(), run))
                .hint(format!(
                    "if only its host cannot be used, switch {} off, and try again",
                    member.name
                )));
        }
        Ok(if way == RunMode::Resume && !goes_on { RunMode::Abandon } else { way })
    }

    /// A line for the confirmation, or nothing.
    pub(super) fn describe(&self) -> String {
        match self.newly_lost.join(", ") {
            names if names.is_empty() => names,
            names => format!(
                "You confirm that {names} will not come back. Keep a lost host off until its data is gone.\n"
            ),
        }
    }
}

pub(super) fn offer_successor(whole: &Plan, lines: &[JournalLine]) -> Option<Advice> {
    let options = list_successors(whole, lines, Path::exists).into_iter().next()?;
    Some(Advice::offer("Next: ", options.to_command()))
}

/// After the old run has been abandoned.
pub(super) fn replace_run(
    (whole, lines): (&Plan, &[JournalLine]),
    target: &Target,
    args: &ResumeArgs,
    run_dirs: &RunDirs,
    context: &Context,
) -> Result<u8, Failure> {
    // Also if its host answers: the member has failed there once.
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
                context.print_page(|page| render::recover::write_plan(&made.plan, page))?;
                return execute_new_run(
                    made,
                    (args.yes, args.limits.timeouts(&args.hosts)),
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
    let planning = parsed.map_err(|error| Failure::failed(error.to_string()))?;
    let planning =
        PlanningArgs { hosts: args.hosts.clone(), backup_login: args.backup_login.clone(), ..planning };
    make_plan(target.clone(), &planning, PlanPurpose::Unattended, context)
}
