//! `recover plan`, and `recover run` up to its confirmation.

use super::planning::{self, PlannedRecovery};
use super::{PlanArgs, PlanFormat, RunArgs, execute, scripts};
use crate::advice::advice;
use crate::cli::runs::{HelperGuard, open_driver, warn_about_open_upkeep};
use crate::cli::{Context, OutputFormat, block_on};
use crate::failure::Failure;
use crate::plan::open_runs::{refuse_newer_run, refuse_unfinished_recovery};
use crate::plan::rehearse;
use crate::plan::runs::RunDirs;
use crate::recover::request::PlanPurpose;
use crate::recover::shared_runs::SharedRuns;
use crate::render;
use crate::report::recovery::RecoveryReport;

pub(super) fn show_plan(args: &PlanArgs, context: &Context) -> Result<u8, Failure> {
    if args.to.is_some() && args.output != PlanFormat::Script {
        return Err(Failure::usage("--to is for scripts").hint("add `-o script`"));
    }
    let target = planning::resolve_target(&args.what.target, context)?;
    let _helpers = HelperGuard::new(&target);
    let purpose = if args.output == PlanFormat::Script { PlanPurpose::Scripts } else { PlanPurpose::Preview };
    let run_dirs = RunDirs::in_state_dir(context.state_dir())?;
    refuse_newer_run(&run_dirs, &target.name, None)?;
    warn_about_open_upkeep(&target, context);
    let made = planning::make_plan(target, &args.what, purpose, context)?;
    refuse_newer_run(&run_dirs, &made.target.name, Some(&made.plan.cluster_id))?;
    warn_about_damaged_run(&run_dirs, &made, context)?;
    // A person decides about a hazard with the plan on the screen. No other form may pass for a plan that would run.
    if args.output == PlanFormat::Table {
        context.print_page(|page| render::recover::write_plan(&made.plan, page))?;
    }
    made.acceptance.settle(&made.plan.open_hazards, context)?;
    match (args.output, &args.to) {
        (PlanFormat::Table, _) => Ok(0),
        (PlanFormat::Json, _) => context.print_page(|page| page.json(&made.plan)),
        (PlanFormat::Markdown, _) => {
            context.print_page(|page| render::recover::write_plan_markdown(&made.plan, page))
        }
        (PlanFormat::Script, None) => scripts::print_script(&made, context).map(|()| 0),
        (PlanFormat::Script, Some(dir)) => scripts::write_scripts(&made, dir, context).map(|()| 0),
    }
}

pub(super) fn start_recovery(args: &RunArgs, context: &Context) -> Result<u8, Failure> {
    let run_dirs = RunDirs::in_state_dir(context.state_dir())?;
    // Read once: a password on standard input is not there a second time.
    let target = planning::resolve_target(&args.what.target, context)?;
    let _helpers = HelperGuard::new(&target);
    SharedRuns::at_a_glance(&target).learn_of_ends(&run_dirs, context);
    // In the middle of a recovery the cluster is neither the old one nor whole: that run has to come to its end first.
    refuse_unfinished_recovery(&run_dirs, &target, None, args.dry_run)?;
    warn_about_open_upkeep(&target, context);
    // Only a cluster that serves can wait for a colleague.
    if args.what.replace_data && target.containers.is_none() {
        let copies = SharedRuns::at_a_glance(&target);
        copies.refuse_open_upkeep(&copies.list(None)?, |_| true, &run_dirs, context)?;
    }
    let purpose = if args.answer.yes { PlanPurpose::Unattended } else { PlanPurpose::Interactive };
    let made = planning::make_plan(target, &args.what, purpose, context)?;
    if args.dry_run {
        refuse_newer_run(&run_dirs, &made.target.name, Some(&made.plan.cluster_id))?;
        warn_about_damaged_run(&run_dirs, &made, context)?;
        return rehearse_plan(&made, args, context);
    }
    let _cluster = run_dirs.lock_cluster(&made.plan.cluster_id)?;
    refuse_unfinished_recovery(&run_dirs, &made.target, Some(&made.plan.cluster_id), false)?;
    execute::execute_new_run(made, args.answer, args.limits.timeouts(&args.what.hosts), &run_dirs, context)
}

fn rehearse_plan(made: &PlannedRecovery, args: &RunArgs, context: &Context) -> Result<u8, Failure> {
    let driver = open_driver(&made.plan, &made.target, args.limits.timeouts(&args.what.hosts), context)?;
    let rehearsed = block_on(rehearse::rehearse(&made.plan, &driver))?;
    if args.answer.output == OutputFormat::Table {
        context.print_page(|page| {
            render::recover::write_plan(&made.plan, page);
            writeln!(page);
            render::recover::write_rehearsal(&made.plan, &rehearsed, page);
        })?;
    }
    if let Some(obstacle) = rehearsed.iter().find_map(rehearse::StepRehearsal::describe_obstacle) {
        return Err(Failure::refused(format!(
            "the plan cannot be carried out in the current state: {obstacle}"
        )));
    }
    made.acceptance.without_questions().settle(&made.plan.open_hazards, context)?;
    context.answer(args.answer.output, &RecoveryReport::new(&made.plan, &[]), |_| {})
}

fn warn_about_damaged_run(
    run_dirs: &RunDirs,
    made: &PlannedRecovery,
    context: &Context,
) -> Result<(), Failure> {
    let unfinished = run_dirs.find_unfinished()?;
    if let Some(unreadable) = unfinished.find_unreadable(&made.target.name, Some(&made.plan.cluster_id)) {
        let refusal = unreadable.to_failure();
        context.notify(&format!("warning: {}", refusal));
        refusal.hints.iter().for_each(|hint| context.advise(&advice!("  hint: {hint}", hint)));
    }
    Ok(())
}
