//! `quorate drill run`.

use super::image_programs::ImagePrograms;
use super::progress::ProgressDisplay;
use super::readiness::run_readiness;
use super::request::{find_snapshot, prepare_drill};
use super::{EvidenceArgs, backends, formats, list_formats};
use crate::cli::backup_source::{IdentityArgs, MomentArgs};
use crate::cli::settings::read_target;
use crate::cli::{Context, block_on, files, recover};
use crate::config::values::duration;
use crate::consent::{Consent, ConsentRequest};
use crate::drill::evidence::{DrillRecord, Evidence};
use crate::drill::report::{DrillReport, DrillVerdict};
use crate::drill::scenarios::{Requirement, SCENARIOS, Scenario, find_scenario};
use crate::drill::{self, DrillEnvironment, DrillOutcome, RecoveryCommand};
use crate::error::ErrorChain;
use crate::failure::{Failure, FailureKind};
use crate::lab::state::Lab;
use crate::lab::{LabError, LabHome};
use crate::plan::Plan;
use crate::plan::driver::Timeouts;
use crate::plan::executor::Driver;
use crate::plan::journal::{self, JOURNAL_FILE};
use crate::plan::runs::RunDirs;
use crate::recover::planning::{OperatorInput, plan_recovery};
use crate::render::{self, Page, Style};
use crate::target::Target;
use crate::{interrupt, quote};
use async_trait::async_trait;
use clap::Args;
use clap::builder::{PossibleValue, PossibleValuesParser};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Run a drill: break a temporary cluster and recover it
///
/// Starts a lab of real servers, writes to it, breaks it, recovers it with the same code as `quorate recover`,
/// reads all keys back, and keeps the evidence. It uses only the lab, and removes it at the end.
///
/// `readiness` starts no lab. It changes nothing, plans the recovery of your own cluster from each member and from its newest
/// backup, and lists every obstacle.
///
/// `restore` runs its server in a network namespace without a route out, because a backup has addresses and secrets
/// of real systems. That needs root or user namespaces.
#[derive(Debug, Args)]
#[command(after_long_help = "Examples:\n  \
    quorate drill run stuck-quorum prod-etcd --note CHG-4711\n  \
    quorate drill run readiness prod-etcd   # could it be recovered tonight?\n  \
    quorate drill run stuck-quorum prod-etcd --by-hand\n  \
    quorate drill run stuck-quorum --backend zookeeper\n  \
    quorate drill run stuck-quorum --server-version 3.5.37 --report html=a.html\n  \
    # the command gets $QUORATE_DRILL_ENDPOINTS and $QUORATE_CONFIG:\n  \
    quorate drill run stuck-quorum --verify-with './smoke-test.sh'\n  \
    quorate drill run restore prod-etcd   # its newest backup\n  \
    quorate drill run restore --snapshot prod-etcd.db --server-version 3.5.37\n  \
    quorate drill run minority-partition                             # needs root\n  \
    quorate drill run naive-lock --backend consul   # why a lock needs tokens\n\n\
    Exit codes: 0 passed · 2 failed, or interrupted · 3 no result: something could not be measured · 4 \
    refused: a requirement is missing · 64 usage")]
pub(in crate::cli) struct RunArgs {
    /// Scenario; `quorate drill list` describes them
    #[arg(value_name = "SCENARIO", value_parser = scenarios(), hide_possible_values = true)]
    scenario: String,
    /// Cluster whose system, version, size and TLS the lab gets
    ///
    /// A name in the config file, or a URL. It is never changed. `restore` and `readiness` take its newest backup, from
    /// `snapshots` of the config file.
    #[arg(value_name = "TARGET")]
    pub(super) target: Option<String>,
    /// stuck-quorum: you recover it, the drill judges
    #[arg(long)]
    pub(super) by_hand: bool,
    /// Text for the evidence, such as a ticket
    #[arg(long, value_name = "TEXT")]
    pub(super) note: Option<String>,
    /// Backup for `restore` or `readiness`; only read
    #[arg(long, value_name = "FILE")]
    pub(super) snapshot: Option<PathBuf>,
    /// File that contains the token of TARGET, for Consul or Vault
    #[arg(long, value_name = "FILE", hide_short_help = true)]
    pub(super) token_file: Option<PathBuf>,
    #[command(flatten)]
    pub(super) moment: MomentArgs,
    #[command(flatten)]
    pub(super) keys: IdentityArgs,
    /// Run `restore` even if its server cannot be isolated
    ///
    /// A restored Consul connects to its peers and its Vault, and changes them. A restored Vault revokes real credentials.
    /// Use this only on a machine that cannot
    /// reach production. The record of the drill says that it was not isolated.
    #[arg(long, hide_short_help = true)]
    pub(super) allow_network: bool,
    /// etcd, zookeeper, consul or vault [default: etcd]
    #[arg(long, value_name = "BACKEND", value_parser = backends(), hide_possible_values = true)]
    pub(super) backend: Option<String>,
    /// Server version [default: first one found]
    #[arg(long = "server-version", value_name = "VERSION", hide_short_help = true)]
    pub(super) version: Option<String>,
    /// Number of members
    ///
    /// Default: as many as the scenario needs.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(3..=9), hide_short_help = true)]
    pub(super) nodes: Option<u8>,
    /// Use TLS
    #[arg(long, hide_short_help = true)]
    pub(super) tls: bool,
    /// Do not remove the lab at the end
    #[arg(long = "keep-lab", hide_short_help = true)]
    pub(super) keep: bool,
    /// Your own test of the recovered cluster
    ///
    /// A shell command (`sh -c`), run before the keys are read back. If its exit code is not 0, the drill
    /// fails.
    #[arg(long, value_name = "COMMAND")]
    pub(super) verify_with: Option<String>,
    /// With `restore` of Vault: a command that unseals it
    ///
    /// A shell command (`sh -c`) that gets $VAULT_ADDR and $VAULT_CACERT. Let it read the keys: other users can see its text.
    /// Without it, the drill waits for the key holders.
    #[arg(long, value_name = "COMMAND", hide_short_help = true)]
    pub(super) unseal_with: Option<String>,
    /// With `restore` of Vault with auto-unseal: a file with its block `seal`
    ///
    /// It can be the server's whole configuration: only that block is used. The restored server can then reach the address of a
    /// transit seal, and nothing else. The credentials must be in the block, because the server gets no environment variables.
    #[arg(long, value_name = "FILE", conflicts_with = "unseal_with", hide_short_help = true)]
    pub(super) seal_config: Option<PathBuf>,
    /// An address that another kind of seal needs, such as that of a KMS; can be repeated
    #[arg(long, value_name = "HOST:PORT", requires = "seal_config", hide_short_help = true)]
    pub(super) seal_address: Vec<String>,
    /// Longest outage allowed [default: 5m; by hand 30m]
    ///
    /// The drill fails if clients cannot write again this long after the fault, or after the start of the restore. By hand,
    /// it waits twice as long for the whole cluster. `readiness` compares it with the expected time, and has no default.
    #[arg(long, value_parser = duration, value_name = "DURATION")]
    pub(super) max_outage: Option<Duration>,
    #[command(flatten)]
    evidence: EvidenceArgs,
    /// Output: table, json, …
    #[arg(
        long,
        short,
        default_value = "table",
        value_parser = formats(),
        value_name = "FORMAT",
        hide_possible_values = true,
        long_help = list_formats(),
    )]
    output: String,
    /// Also write the result to a file in another format
    #[arg(long, value_name = "FORMAT=PATH", hide_short_help = true)]
    report: Vec<String>,
}

const BY_HAND: &str = "stuck-quorum";

fn scenarios() -> PossibleValuesParser {
    PossibleValuesParser::new(SCENARIOS.iter().map(|s| PossibleValue::new(s.slug).help(s.about)))
}

pub(super) fn run(args: &RunArgs, context: &Context) -> Result<u8, Failure> {
    let scenario =
        find_scenario(&args.scenario).ok_or_else(|| Failure::usage("there is no such scenario"))?;
    let format = find_format(&args.output)?;
    let reports = parse_reports(args, context)?;
    if args.by_hand && scenario.slug != BY_HAND {
        return Err(Failure::usage(format!("--by-hand works only with the scenario `{BY_HAND}`")));
    }
    let needs_cluster = scenario.needs.contains(&Requirement::Cluster);
    if args.token_file.is_some() && args.target.is_none() && !needs_cluster {
        return Err(Failure::usage("--token-file is for your own cluster, and a lab needs no token")
            .hint("name your cluster after the scenario, or leave out --token-file"));
    }
    let (evidence, outcome) = match needs_cluster {
        true => {
            let store = args.evidence.open_evidence(context)?;
            let report = run_readiness(args, context)?;
            (store.create_evidence(&report.id)?, DrillOutcome { report, lab: None })
        }
        false => run_in_lab(args, scenario, context)?,
    };
    let record = seal_evidence(&evidence, &outcome.report, context)?;
    context.print_page(|page| (format.write)(&record, page))?;
    for (format, path) in &reports {
        let bytes = Page::draw(Style::FILE, |page| (format.write)(&record, page))?;
        files::replace_file(path, &bytes, context).map_err(|error| {
            Failure::usage(error).context(format!("--report: cannot write {}", path.display()))
        })?;
    }
    context.notify(&format!("evidence: {}", evidence.dir().display()));
    if let Some(lab) = &outcome.lab {
        context.notify(&format!(
            "the lab is kept: {}; `{}` removes it",
            lab.config.display(),
            quote::command_line("quorate lab down", &[&lab.name])
        ));
    }
    Ok(exit_code(record.report.verdict))
}

fn run_in_lab(
    args: &RunArgs,
    scenario: &'static Scenario,
    context: &Context,
) -> Result<(Evidence, DrillOutcome), Failure> {
    crate::os::require_linux("drill run", "this scenario starts servers on this machine")?;
    let snapshot = find_snapshot(args, scenario, context)?;
    let state_dir = context.state_dir().ok_or(LabError::Homeless)?;
    let programs = ImagePrograms::copy(args.target.as_deref(), &state_dir, context)?;
    let context = &programs.as_ref().map_or_else(|| context.clone(), |programs| programs.add_to(context));
    let request = prepare_drill(args, scenario, snapshot.as_ref(), context)?;
    let home = LabHome { state_dir, env: &context.env, cwd: &context.cwd };
    let what = format!("This starts, breaks and removes the lab {}.", request.lab);
    // A drill changes only its own lab, so running it is consent.
    let question = ConsentRequest { what: &what, word: &request.lab, yes: true };
    let consent = Consent::obtain(question, |prompt| context.prompt(prompt))?;
    let evidence = args.evidence.open_evidence(context)?.create_evidence(&request.id)?;
    let progress = ProgressDisplay::new(context);
    let environment = DrillEnvironment {
        home: &home,
        recovery: &TypedRecovery { context },
        consent: &consent,
        notify: &|message| progress.show_event(&message),
        now: &|| context.now(),
    };
    let stop = interrupt::wait_for_ctrl_c_or_term();
    let tasks = tokio::task::LocalSet::new();
    let outcome = block_on(tasks.run_until(drill::run(&request, &environment, &evidence, stop)))?;
    progress.finish();
    match outcome {
        Ok(outcome) => Ok((evidence, outcome)),
        Err(error) => {
            evidence.discard_if_empty();
            Err(error.into())
        }
    }
}

fn exit_code(verdict: DrillVerdict) -> u8 {
    match verdict {
        DrillVerdict::Pass => 0,
        DrillVerdict::Fail => FailureKind::Failed.exit_code(),
        DrillVerdict::Invalid => FailureKind::Undecided.exit_code(),
    }
}

/// Writes what people read into the evidence, and seals it.
fn seal_evidence(
    evidence: &Evidence,
    report: &DrillReport,
    context: &Context,
) -> Result<DrillRecord, Failure> {
    let open = DrillRecord { report: report.clone(), follows: String::new(), files: Vec::new() };
    for (name, format) in [("report.md", "markdown"), ("report.html", "html")] {
        let format = find_format(format)?;
        let bytes = Page::draw(Style::FILE, |page| (format.write)(&open, page))?;
        evidence.write_file(name, &bytes)?;
    }
    for recovery in &report.recoveries {
        let dir = Path::new("recovery").join(&recovery.run_id);
        if let Ok(lines) = journal::read_journal(&evidence.dir().join(&dir).join(JOURNAL_FILE)) {
            let bytes = Page::draw(Style::FILE, |page| render::recover::write_report(&lines, page))?;
            evidence.write_file(&dir.join("report.md").to_string_lossy(), &bytes)?;
        }
    }
    Ok(evidence.seal(report, context.now())?)
}

pub(super) fn find_format(name: &str) -> Result<&'static render::drill::DrillFormat, Failure> {
    render::drill::find_format(name).ok_or_else(|| {
        let names: Vec<&str> = render::drill::FORMATS.iter().map(|f| f.name).collect();
        Failure::usage(format!("there is no output format `{name}`"))
            .hint(format!("write one of: {}", names.join(", ")))
    })
}

fn parse_reports(
    args: &RunArgs,
    context: &Context,
) -> Result<Vec<(&'static render::drill::DrillFormat, PathBuf)>, Failure> {
    let pair = |report: &String| match report.split_once('=').filter(|(_, path)| !path.is_empty()) {
        Some((name, path)) => Ok((find_format(name)?, context.cwd.join(path))),
        None => Err(Failure::usage(format!("--report {report}: write FORMAT=PATH, such as html=drill.html"))),
    };
    args.report.iter().map(pair).collect()
}

struct TypedRecovery<'w> {
    context: &'w Context,
}

#[async_trait(?Send)]
impl RecoveryCommand for TypedRecovery<'_> {
    fn read_target(&self, lab: &Lab) -> Result<Target, ErrorChain> {
        read_target(&lab.config, &lab.name, self.context).map_err(ErrorChain::from)
    }

    async fn plan_recovery(&self, target: &Target, dead: &[String], runs: &Path) -> Result<Plan, ErrorChain> {
        let places = RunDirs::new(runs.to_owned());
        let operator = OperatorInput { dead, ..OperatorInput::default() };
        let here = recover::read_surroundings(target, self.context);
        let plan = plan_recovery(target, operator, &places, &here).await;
        // No job uses the fencing tokens of a lab.
        plan.map(|planned| planned.plan.accept_hazards(&[crate::hazard::HazardName::RepeatedTokens]))
            .map_err(ErrorChain::from)
    }

    fn has_open_run(&self, lab: &str) -> bool {
        let runs = RunDirs::in_state_dir(self.context.state_dir()).and_then(|runs| runs.find_unfinished());
        runs.is_ok_and(|runs| runs.intact.iter().any(|(_, plan)| plan.cluster == lab))
    }

    fn open_driver(&self, plan: &Plan, target: &Target) -> Result<Box<dyn Driver>, ErrorChain> {
        let driver = crate::cli::runs::open_driver(plan, target, Timeouts::default(), self.context);
        driver.map(|driver| Box::new(driver) as Box<dyn Driver>).map_err(ErrorChain::from)
    }
}
