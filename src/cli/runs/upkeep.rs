//! The course of a plan of upkeep: guards, dry run, confirmation, run.

use super::supervisor::Checks;
use super::{
    RunMode, RunSession, journal_failure, name_consent, open_driver, warn_about_open_upkeep, write_run_report,
};
use crate::advice::{Advice, advice};
use crate::cli::accept::{AcceptArgs, Acceptance};
use crate::cli::observed::{ObservedCluster, observe_options};
use crate::cli::recover::build_etcdctl_call;
use crate::cli::{Context, OutputFormat, block_on};
use crate::config::values::duration;
use crate::consent::{Consent, ConsentRequest};
use crate::failure::Failure;
use crate::guards::RestartObstacle;
use crate::maintain::Upkeep;
use crate::maintain::run_guards::{AdmittedUpkeep, admit_upkeep, check_still_listed};
use crate::plan::driver::Timeouts;
use crate::plan::journal::{Journal, JournalFile};
use crate::plan::open_runs::{begin_journal, find_open_upkeep};
use crate::plan::rehearse::rehearse;
use crate::plan::runs::RunDirs;
use crate::plan::{AnyCondition, Plan, Purpose, new_run_id};
use crate::recover::planning::check_credentials;
use crate::render;
use crate::report::upkeep::UpkeepReport;
use clap::{Args, ValueEnum};
use std::fs::File;
use std::time::Duration;

/// How long the checks before the confirmation wait for a cluster that is not as they need it.
const REHEARSAL_PATIENCE: Duration = Duration::from_millis(1500);

/// Options of `defrag`, `restart` and `snapshot restore`.
#[derive(Debug, Args)]
pub(in crate::cli) struct UpkeepArgs {
    /// Show the plan and check it; change nothing
    #[arg(long)]
    dry_run: bool,
    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    accept: AcceptArgs,
    /// How long a member may take to catch up
    #[arg(long, default_value = "5m", value_parser = duration, value_name = "DURATION")]
    pub(in crate::cli) timeout: Duration,
    /// Output: table or json
    #[arg(long, short, value_enum, default_value_t, hide_possible_values = true, value_name = "FORMAT")]
    output: UpkeepFormat,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, ValueEnum)]
enum UpkeepFormat {
    #[default]
    Table,
    Json,
    /// Only to be refused with its reason.
    #[value(hide = true)]
    Script,
}

impl UpkeepArgs {
    pub(in crate::cli) fn format(&self) -> Result<OutputFormat, Failure> {
        match self.output {
            UpkeepFormat::Table => Ok(OutputFormat::Table),
            UpkeepFormat::Json => Ok(OutputFormat::Json),
            UpkeepFormat::Script => Err(Failure::refused("only a recovery can be written as scripts")
                .hint("to see the commands of each step, add --dry-run -v")),
        }
    }

    pub(in crate::cli) fn to_acceptance(&self) -> Acceptance {
        self.accept.to_acceptance(!self.yes && !self.dry_run)
    }

    pub(in crate::cli) fn is_dry_run(&self) -> bool {
        self.dry_run
    }
}

/// Limits of the work on machines.
#[derive(Debug, Args)]
pub(in crate::cli) struct MachineArgs {
    /// How long a service may take to start or stop
    #[arg(long, default_value = "2m", value_parser = duration, value_name = "DURATION", hide_short_help = true)]
    service_timeout: Duration,
    /// How long an SSH login or one query of a host may take
    #[arg(long, default_value = "20s", value_parser = duration, value_name = "DURATION", hide_short_help = true)]
    pub(in crate::cli) host_timeout: Duration,
}

impl Default for MachineArgs {
    fn default() -> MachineArgs {
        let Timeouts { service, host, .. } = Timeouts::default();
        MachineArgs { service_timeout: service, host_timeout: host }
    }
}

impl MachineArgs {
    pub(in crate::cli) fn timeouts(&self, ready: Duration) -> Timeouts {
        Timeouts { service: self.service_timeout, host: self.host_timeout, ready, ..Timeouts::default() }
    }
}

/// A plan of upkeep from its making to its end. No other process works on the cluster meanwhile.
pub(in crate::cli) struct UpkeepRun<'a> {
    pub(in crate::cli) upkeep: Upkeep<'a>,
    pub(in crate::cli) run_dirs: RunDirs,
    subject: &'a ObservedCluster,
    limits: Timeouts,
    context: &'a Context,
    _lock: Option<File>,
}

impl<'a> UpkeepRun<'a> {
    pub(in crate::cli) fn begin(
        subject: &'a ObservedCluster,
        purpose: Purpose,
        is_dry_run: bool,
        limits: Timeouts,
        context: &'a Context,
    ) -> Result<UpkeepRun<'a>, Failure> {
        let ObservedCluster { target, facts, .. } = subject;
        let run_dirs = RunDirs::in_state_dir(context.state_dir())?;
        let AdmittedUpkeep { lock, open } =
            admit_upkeep(target, facts, purpose, is_dry_run, &run_dirs, context)?;
        if open.iter().any(|open| open.plan.purpose != purpose || purpose == Purpose::Keys) {
            warn_about_open_upkeep(target, context);
        }
        if purpose.uses_machines() && crate::maintain::defrag::has_nospace_alarm(facts) {
            let defrag = crate::suggest::suggest_command("defrag", target, &[]);
            context.advise(&advice!("warning: the alarm NOSPACE is raised: clients cannot write, also after this run, until {defrag}", defrag));
        }
        let run_id = new_run_id(context.now())?;
        let upkeep = Upkeep { target, facts, run_dir: run_dirs.run_dir(&run_id), run_id };
        Ok(UpkeepRun { upkeep, run_dirs, subject, limits, context, _lock: lock })
    }

    /// What the gate of a restart says now.
    pub(in crate::cli) fn find_restart_obstacle(
        &self,
        member: &str,
        skipped: &[String],
    ) -> Result<Option<RestartObstacle>, Failure> {
        let checks = Checks::new(&self.subject.target, self.context)?;
        let mut found = checks.find_restart_obstacle(self.subject.facts.clone(), member, skipped);
        // One probe that a busy machine has answered late is no reason to refuse.
        if found != Ok(None) {
            let facts =
                block_on(self.subject.backend.observe(&observe_options(&self.subject.target, self.context)))?;
            if checks.find_restart_obstacle(facts, member, skipped) == Ok(None) {
                found = Ok(None);
            }
        }
        Ok(found.unwrap_or_else(|why| Some(RestartObstacle::Binding(why.to_string()))))
    }

    /// Rewrites the plan's etcdctl commands so that they work for the operator.
    pub(in crate::cli) fn complete_commands(&self, mut plan: Plan) -> Plan {
        let call = build_etcdctl_call(&self.subject.target, self.context);
        let commands = plan.steps.iter_mut().flat_map(|step| &mut step.commands);
        for argv in commands.filter(|argv| argv.first().is_some_and(|word| word == "etcdctl")) {
            argv.splice(..1, call.iter().cloned());
        }
        plan.with_hash()
    }

    /// Checks all that can be checked before the first step. `advise` gives the hint for a condition that does not hold.
    pub(in crate::cli) fn rehearse(
        &self,
        plan: &Plan,
        advise: impl Fn(&AnyCondition) -> Option<String>,
    ) -> Result<(), Failure> {
        let limits = Timeouts { ready: REHEARSAL_PATIENCE, ..self.limits };
        let driver = open_driver(plan, &self.subject.target, limits, self.context)?;
        for step in block_on(rehearse(plan, &driver))? {
            let Some(message) = step.describe_obstacle() else { continue };
            let hint = step.find_obstacle(plan).and_then(&advise);
            return Err(Failure::refused(message)
                .hint(hint.map_or("find the problem: `quorate check`".into(), Advice::from)));
        }
        Ok(())
    }

    /// Takes the steps. Returns the journal, and the lines about what the run has left on hosts.
    pub(in crate::cli) fn execute(
        &self,
        session: &RunSession<'_>,
        consent: &Consent,
    ) -> Result<(Journal, Result<String, Failure>), Failure> {
        // A defragmentation leaves nothing half done: the new one takes the place of an interrupted one.
        for open in find_open_upkeep(&self.run_dirs, session.target) {
            if open.plan.purpose == Purpose::Defrag && session.plan.purpose == Purpose::Defrag {
                let file = JournalFile::lock(&self.run_dirs.run_dir(&open.plan.run_id));
                let ended = file.and_then(|file| {
                    Journal::open(Box::new(file))?.abandon(name_consent(session.yes), self.context.now())
                });
                ended.map_err(journal_failure)?;
            }
        }
        let mut journal = begin_journal(session.plan, &self.run_dirs, self.context.now())?;
        let ended = session.execute(&mut journal, consent, self.context, async {});
        let left = ended.and_then(|()| write_run_report(session, &journal, &self.run_dirs, self.context));
        Ok((journal, left))
    }

    /// The rest of `defrag` and `restart`, once the plan is made.
    pub(in crate::cli) fn show_and_run(
        &self,
        plan: Plan,
        args: &UpkeepArgs,
        words: &UpkeepWords<'_>,
    ) -> Result<u8, Failure> {
        let UpkeepRun { subject, context, .. } = self;
        let encrypts_copies = super::has_encrypted_backups(&subject.target, context);
        let plan = &self.complete_commands(Plan { encrypts_copies, ..plan });
        let format = args.format()?;
        check_credentials(plan, &subject.target)?;
        let mut report = UpkeepReport::new(words.schema, &subject.facts, plan, args.dry_run);
        if format == OutputFormat::Table {
            context.print_page(|page| render::upkeep::write_plan(&report, plan, page))?;
        }
        let settled = self
            .rehearse(plan, words.advise)
            .and_then(|()| args.to_acceptance().settle_upkeep(plan, subject, context));
        let ended = settled.and_then(|plan| match args.dry_run || plan.steps.is_empty() {
            true => Ok(()),
            false => self.confirm_and_run(&plan, args, words, &mut report),
        });
        context.answer(format, &report, |page| match &ended {
            Err(_) => {}
            Ok(()) if plan.steps.is_empty() => page.paragraph(words.nothing_to_do),
            Ok(()) if args.dry_run => writeln!(page, "Nothing was changed."),
            Ok(()) => {
                render::upkeep::write_result(&report, plan.purpose, page);
                page.paragraph(&render::escape(&words.summary));
            }
        })?;
        ended.map(|()| 0)
    }

    pub(in crate::cli) fn confirm(&self, what: &str, args: &UpkeepArgs) -> Result<Consent, Failure> {
        let question = ConsentRequest { what, word: &self.subject.target.name, yes: args.yes };
        Ok(Consent::obtain(question, |prompt| self.context.prompt(prompt))?)
    }

    /// As [`UpkeepRun::execute`], with its progress.
    pub(in crate::cli) fn execute_new(
        &self,
        plan: &Plan,
        args: &UpkeepArgs,
        consent: &Consent,
    ) -> Result<(Journal, Result<String, Failure>), Failure> {
        let target = &self.subject.target;
        let driver = &open_driver(plan, target, self.limits, self.context)?;
        let session = RunSession {
            plan,
            driver,
            target,
            way: RunMode::Run,
            yes: args.yes,
            shows_steps: true,
            shared: None,
        };
        self.execute(&session, consent)
    }

    fn confirm_and_run(
        &self,
        plan: &Plan,
        args: &UpkeepArgs,
        words: &UpkeepWords<'_>,
        report: &mut UpkeepReport,
    ) -> Result<(), Failure> {
        let UpkeepRun { subject, context, .. } = self;
        let (journal, ended) = self.execute_new(plan, args, &self.confirm(&words.question, args)?)?;
        let after = block_on(subject.backend.observe(&observe_options(&subject.target, context)))?;
        report.add_result(&after, plan, journal.lines());
        let encrypted = super::encrypt_plain_copies(&subject.target, &plan.run_id, context);
        ended.and_then(|_| check_still_listed(plan, &after)).and(encrypted)
    }
}

/// What a command says about its plan.
pub(in crate::cli) struct UpkeepWords<'a> {
    pub(in crate::cli) schema: &'static str,
    pub(in crate::cli) question: String,
    pub(in crate::cli) summary: String,
    pub(in crate::cli) nothing_to_do: &'a str,
    /// The hint for a condition that does not hold.
    pub(in crate::cli) advise: &'a dyn Fn(&AnyCondition) -> Option<String>,
}
