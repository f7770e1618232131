//! `recover clean`: deletes what a run that has ended has set aside.

use super::planning::resolve_target;
use super::{AnswerArgs, HostArgs};
use crate::advice::{Advice, QuorateCommand};
use crate::cli::accept::AcceptArgs;
use crate::cli::runs::{HelperGuard, name_consent, offer_on_run, open_driver, save_report};
use crate::cli::settings::hide_argument;
use crate::cli::{Context, OutputFormat, TargetArgs, block_on};
use crate::consent::{Consent, ConsentRequest};
use crate::failure::{Failure, FailureKind};
use crate::plan::Plan;
use crate::plan::cleanup::{
    Cleanup, CleanupJournal, ExpectedCluster, OldData, OldDataState, find_only_copies, refuse_used_data,
};
use crate::plan::driver::{LiveDriver, Timeouts};
use crate::plan::executor::{ExecutionError, StepEvent};
use crate::plan::journal::{self, JOURNAL_FILE, Journal};
use crate::plan::leftovers::list_old_data;
use crate::plan::open_runs::{open_run, refuse_unfinished_recovery};
use crate::plan::runs::RunDirs;
use crate::recover::shared_runs::{SharedRuns, declare_volumes};
use crate::render;
use crate::report::clean::CleanReport;
use crate::target::Target;
use clap::Args;

/// Delete the old data that a run has set aside
///
/// It deletes only what the journal of that run on this machine records, and only while the cluster serves with all its voters.
/// Afterwards, the run cannot be rolled back.
#[derive(Debug, Args)]
#[command(mut_arg("all", hide_argument))]
#[command(after_long_help = "Examples:\n  \
    quorate recover clean prod-etcd --dry-run   # the paths and their sizes\n  \
    quorate recover clean prod-etcd\n\n\
    Exit codes: 0 done · 2 failed · 4 refused, or not confirmed · 64 usage or configuration · 75 \
    interrupted, or a host does not answer: repeat it")]
pub(in crate::cli) struct CleanArgs {
    #[command(flatten)]
    target: TargetArgs,
    /// Run [default: the only one that has left old data]
    #[arg(long, value_name = "RUN")]
    run: Option<String>,
    /// List the paths and their sizes; delete nothing
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    accept: AcceptArgs,
    #[command(flatten)]
    answer: AnswerArgs,
    #[command(flatten)]
    hosts: HostArgs,
}

pub(super) fn clean_run(args: &CleanArgs, context: &Context) -> Result<u8, Failure> {
    let mut target = resolve_target(&args.target, context)?;
    let _helpers = HelperGuard::new(&target);
    let run_dirs = RunDirs::in_state_dir(context.state_dir())?;
    let copies = SharedRuns::at_a_glance(&target);
    copies.learn_of_ends(&run_dirs, context);
    refuse_unfinished_recovery(&run_dirs, &target, None, false)?;
    let Some(run) =
        args.run.clone().map_or_else(|| find_run_with_old_data(&run_dirs, &target), |run| Ok(Some(run)))?
    else {
        let report = CleanReport::new(&target.name, None, &[], args.dry_run);
        return context
            .answer(args.answer.output, &report, |page| render::clean::write_result(&report, page));
    };
    let (mut journal, plan) = open_run(&run_dirs, Some(&run), &target, journal::CLEAN)?;
    if !journal::is_over(journal.lines()) {
        return Err(Failure::refused(format!("run {run} is not finished, and may need its old data"))
            .hint(offer_on_run("continue it: ", "resume", &run))
            .hint(offer_on_run("or roll it back: ", "rollback", &run)));
    }
    declare_volumes(&mut target)?;
    let copies = SharedRuns::at_a_glance(&target);
    copies.refuse_open_recovery(&copies.list(None)?)?;
    let expected = ExpectedCluster::find(&plan, journal.lines(), &run_dirs, &target);
    // Members that were lost then may have been replaced since.
    let plan = Plan { statements: Vec::new(), ..plan };
    let work = CleanWork { args, plan: &plan, target: &target, expected: &expected, context };

    let mut found = work.survey(&journal)?;
    let mut report = CleanReport::new(&target.name, Some(&plan), &found, args.dry_run);
    if args.answer.output == OutputFormat::Table {
        context.print_page(|page| render::clean::write_paths(&report, page))?;
    }
    let mut ended = Ok(());
    let is_all_gone = !found.is_empty() && report.paths.is_empty();
    if !args.dry_run && (is_all_gone || report.paths.iter().any(|one| one.bytes.is_some())) {
        let only_copies = Vec::from_iter(find_only_copies(&plan).filter(|_| !is_all_gone));
        args.accept.to_acceptance(!args.answer.yes).settle(&only_copies, context)?;
        let consent = work.ask_consent(&report)?;
        ended = work.delete(&mut found, &mut journal, &consent)?;
        report.add_result(&found);
        save_report(&plan, &journal, &run_dirs)?;
    }
    context.answer(args.answer.output, &report, |page| render::clean::write_result(&report, page))?;
    let repeat = |words| offer_on_run(words, journal::CLEAN, &run);
    ended.map_err(|stop| {
        Failure::new(FailureKind::Resumable, stop.to_string()).hint(repeat("to continue: "))
    })?;
    match describe_unseen(&found) {
        Some(why) => Err(Failure::new(FailureKind::Resumable, why).hint(repeat("after the repair: "))),
        None => Ok(0),
    }
}

struct CleanWork<'a> {
    args: &'a CleanArgs,
    plan: &'a Plan,
    target: &'a Target,
    expected: &'a ExpectedCluster,
    context: &'a Context,
}

impl CleanWork<'_> {
    /// One for each runtime: connections to hosts do not outlive theirs.
    fn open_driver(&self) -> Result<LiveDriver, Failure> {
        let limits = Timeouts { host: self.args.hosts.host_timeout, ..Timeouts::default() };
        open_driver(self.plan, self.target, limits, self.context)
    }

    fn survey(&self, journal: &Journal) -> Result<Vec<OldData>, Failure> {
        let driver = &self.open_driver()?;
        let cleanup = Cleanup { plan: self.plan, driver, expected: self.expected };
        block_on(async {
            if !list_old_data(journal.lines()).is_empty() {
                cleanup.require_whole_cluster().await?;
            }
            let found = cleanup.survey(journal.lines()).await;
            refuse_used_data(&found)?;
            Ok(found)
        })?
    }

    /// If all is gone already, only the journal learns of it, which needs no question.
    fn ask_consent(&self, report: &CleanReport) -> Result<Consent, Failure> {
        let what = format!(
            "This deletes {} for good. Writes that only this data has are lost, and run {} cannot be rolled back afterwards.",
            render::clean::summarize_paths(report.paths.iter()),
            self.plan.run_id
        );
        let yes = self.args.answer.yes || report.paths.is_empty();
        let question = ConsentRequest { what: &what, word: &self.target.name, yes };
        Ok(Consent::obtain(question, |prompt| self.context.prompt(prompt))?)
    }

    /// The outer error is a refusal, before anything is deleted. The cluster may have changed during the question.
    fn delete(
        &self,
        found: &mut [OldData],
        journal: &mut Journal,
        consent: &Consent,
    ) -> Result<Result<(), ExecutionError>, Failure> {
        let (driver, context) = (&self.open_driver()?, self.context);
        let cleanup = Cleanup { plan: self.plan, driver, expected: self.expected };
        let mut emit = |plan: &Plan, event: StepEvent| {
            if context.options.verbose {
                context.notify(&render::recover::progress_line(plan, &event));
            }
        };
        let agreed = name_consent(self.args.answer.yes);
        block_on(async {
            let serves = cleanup.require_whole_cluster().await?;
            Ok(cleanup
                .delete(
                    found,
                    &serves,
                    CleanupJournal { journal, agreed },
                    consent,
                    &|| context.now(),
                    &mut emit,
                )
                .await)
        })?
    }
}

/// Finds the only run of this cluster that has ended, and has old data by its journal.
fn find_run_with_old_data(run_dirs: &RunDirs, target: &Target) -> Result<Option<String>, Failure> {
    let mut runs = run_dirs.list_runs()?;
    runs.retain(|run| {
        let lines = journal::read_journal(&run_dirs.run_dir(run).join(JOURNAL_FILE)).unwrap_or_default();
        journal::recorded_plan(&lines).is_some_and(|plan| plan.is_of(target))
            && journal::is_over(&lines)
            && !list_old_data(&lines).is_empty()
    });
    if runs.len() < 2 {
        return Ok(runs.pop());
    }
    let offer = |run: &String| Advice::offer("", QuorateCommand::on_run(journal::CLEAN, run));
    let failure = Failure::usage(format!("{} runs have left old data: choose one with --run", runs.len()));
    Err(runs.iter().map(offer).fold(failure, Failure::hint))
}

/// Describes the old data that could not be inspected, with the first reason for each host.
fn describe_unseen(found: &[OldData]) -> Option<String> {
    let mut hosts: Vec<(&String, &String)> = found
        .iter()
        .filter_map(|old| match &old.state {
            OldDataState::Unseen { why } => Some((&old.left.host, why)),
            _ => None,
        })
        .collect();
    hosts.dedup_by_key(|(host, _)| *host);
    let reasons: Vec<String> =
        hosts.iter().map(|(host, why)| format!("old data is left on {host}: {why}")).collect();
    (!reasons.is_empty()).then(|| reasons.join("; "))
}
