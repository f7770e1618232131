//! `quorate drill run`.

use super::progress::ProgressDisplay;
use super::{EvidenceArgs, backends, formats, list_formats};
use crate::cli::backup_source::{BackupReader, DeclaredCluster, IdentityArgs, MomentArgs};
use crate::cli::settings::{find_config_file, load_config, parse_backend, read_target};
use crate::cli::{Context, block_on, files, recover};
use crate::config::values::duration;
use crate::consent::{Consent, ConsentRequest};
use crate::drill::evidence::{DrillRecord, Evidence};
use crate::drill::report::{DrillReport, DrillVerdict};
use crate::drill::scenarios::{Requirement, SCENARIOS, Scenario, find_scenario};
use crate::drill::{self, DrillEnvironment, DrillRequest, RecoveryCommand};
use crate::facts::{BackendKind, Observed, OtherBackup};
use crate::failure::{Failure, FailureKind};
use crate::lab::state::Lab;
use crate::lab::{LabError, LabHome};
use crate::offline::{ClusterOrigin, read_manifest};
use crate::plan::Plan;
use crate::plan::driver::Timeouts;
use crate::plan::executor::Driver;
use crate::plan::journal::{self, JOURNAL_FILE};
use crate::plan::runs::RunDirs;
use crate::recover::planning::{OperatorInput, plan_recovery};
use crate::render::{self, Page, Style};
use crate::repository::{
    ClusterFilter, FetchedBackup, Tolerance, is_bucket, needs_fetching, observe_backups,
};
use crate::snapshot::{CHANGES_DIR, identify_backend};
use crate::target::Target;
use crate::value::format_hex;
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
/// `restore` runs its server in a network namespace without a route out, because a backup has addresses and secrets
/// of real systems. That needs root or user namespaces.
#[derive(Debug, Args)]
#[command(after_long_help = "Examples:\n  \
    quorate drill run stuck-quorum\n  \
    quorate drill run stuck-quorum --backend zookeeper\n  \
    quorate drill run stuck-quorum --server-version 3.5.35 --tls --report html=drill.html\n  \
    # the command gets $QUORATE_DRILL_ENDPOINTS and $QUORATE_CONFIG:\n  \
    quorate drill run stuck-quorum --verify-with './smoke-test.sh'\n  \
    quorate drill run restore --cluster prod-etcd   # its newest backup\n  \
    quorate drill run restore --snapshot /backup/prod-etcd.db --server-version 3.5.35\n  \
    quorate drill run minority-partition                             # needs root\n  \
    quorate drill run naive-lock --backend consul   # why a lock needs tokens\n\n\
    Exit codes: 0 passed · 2 failed, or interrupted · 3 no result: something could not be measured · 4 \
    refused: a requirement is missing · 64 usage")]
pub(in crate::cli) struct RunArgs {
    /// Scenario; `quorate drill list` describes them
    #[arg(value_name = "SCENARIO", value_parser = scenarios(), hide_possible_values = true)]
    scenario: String,
    /// Snapshot or repository that `restore` restores; it is only read
    #[arg(long, value_name = "FILE", conflicts_with = "cluster")]
    snapshot: Option<PathBuf>,
    /// Restore the newest snapshot of this cluster
    ///
    /// From `snapshots` of the config file.
    #[arg(long, value_name = "NAME")]
    cluster: Option<String>,
    #[command(flatten)]
    moment: MomentArgs,
    #[command(flatten)]
    keys: IdentityArgs,
    /// Run `restore` even if its server cannot be isolated
    ///
    /// A restored Consul connects to its peers and its Vault, and changes them. Use this only on a machine that cannot
    /// reach production. The record of the drill says that it was not isolated.
    #[arg(long, hide_short_help = true)]
    allow_network: bool,
    /// System: etcd, zookeeper or consul [default: etcd]
    #[arg(long, value_name = "BACKEND", value_parser = backends(), hide_possible_values = true)]
    backend: Option<String>,
    /// Server version [default: first one found]
    #[arg(long = "server-version", alias = "version", value_name = "VERSION")]
    version: Option<String>,
    /// Number of members
    ///
    /// Default: as many as the scenario needs.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(3..=9))]
    nodes: Option<u8>,
    /// Use TLS
    #[arg(long)]
    tls: bool,
    /// Do not remove the lab at the end
    #[arg(long = "keep-lab", alias = "keep")]
    keep: bool,
    /// Your own test of the recovered cluster
    ///
    /// A shell command (`sh -c`), run before the keys are read back. If its exit code is not 0, the drill
    /// fails.
    #[arg(long, value_name = "COMMAND")]
    verify_with: Option<String>,
    /// Longest outage allowed
    ///
    /// The drill fails if clients cannot write again this long after the fault, or after the start of the restore.
    #[arg(long, default_value = "5m", value_parser = duration, value_name = "DURATION")]
    max_outage: Duration,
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

fn scenarios() -> PossibleValuesParser {
    PossibleValuesParser::new(SCENARIOS.iter().map(|s| PossibleValue::new(s.slug).help(s.about)))
}

pub(super) fn run(args: &RunArgs, context: &Context) -> Result<u8, Failure> {
    let scenario =
        find_scenario(&args.scenario).ok_or_else(|| Failure::usage("there is no such scenario"))?;
    let format = find_format(&args.output)?;
    let reports = parse_reports(args, context)?;
    let snapshot = find_snapshot(args, scenario, context)?;
    let request = prepare_drill(args, scenario, snapshot.as_ref(), context)?;
    let state_dir = context.state_dir().ok_or(LabError::Homeless)?;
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
    let outcome = match outcome {
        Ok(outcome) => outcome,
        Err(error) => {
            evidence.discard_if_empty();
            return Err(error.into());
        }
    };
    let record = seal_evidence(&evidence, &outcome.report, context)?;
    context.print_page(|page| (format.write)(&record, page))?;
    for (format, path) in &reports {
        let bytes = Page::draw(Style::FILE, |page| (format.write)(&record, page))?;
        files::replace_file(path, &bytes, context)
            .map_err(|error| Failure::usage(format!("--report: cannot write {}: {error}", path.display())))?;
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

fn exit_code(verdict: DrillVerdict) -> u8 {
    match verdict {
        DrillVerdict::Pass => 0,
        DrillVerdict::Fail => FailureKind::Failed.exit_code(),
        DrillVerdict::Invalid => FailureKind::Undecided.exit_code(),
    }
}

struct GivenSnapshot {
    path: PathBuf,
    /// Set if `path` is a temporary copy.
    fetched: Option<FetchedBackup>,
}

/// A file that needs no key is left to the drill: damage is its result.
fn fetch_snapshot(
    path: PathBuf,
    cluster: ClusterFilter<'_>,
    args: &RunArgs,
    context: &Context,
) -> Result<GivenSnapshot, Failure> {
    if !args.moment.is_given() && !needs_fetching(&path, context.now()) {
        return Ok(GivenSnapshot { path, fetched: None });
    }
    let mut reader = BackupReader::new(&args.keys, context)?;
    // A hole is a result of the drill.
    (reader.cluster, reader.tolerance) = (cluster, Tolerance::Any);
    let fetched = reader.fetch(&path, args.moment.to_moment(context)?)?;
    Ok(GivenSnapshot { path: fetched.backup.path().to_owned(), fetched: Some(fetched) })
}

/// The snapshot to restore; `None` for a scenario that needs none.
fn find_snapshot(
    args: &RunArgs,
    scenario: &Scenario,
    context: &Context,
) -> Result<Option<GivenSnapshot>, Failure> {
    let slug = scenario.slug;
    if !scenario.needs.contains(&Requirement::Snapshot) {
        return match args.snapshot.is_some() || args.cluster.is_some() || args.moment.is_given() {
            true => Err(Failure::usage("--snapshot and --cluster work only with the scenario `restore`")),
            false => Ok(None),
        };
    }
    if args.nodes.is_some() {
        return Err(Failure::usage(format!("{slug} uses one member: leave out --nodes")));
    }
    if let Some(path) = &args.snapshot {
        let is_local = !is_bucket(path) && path.as_os_str() != "-";
        let path = if is_local { context.cwd.join(path) } else { path.clone() };
        return match std::fs::metadata(&path) {
            Err(error) if is_local => {
                Err(Failure::usage(format!("--snapshot: cannot read {}: {error}", path.display())))
            }
            _ => fetch_snapshot(path, ClusterFilter::Any, args, context).map(Some),
        };
    }
    let Some(name) = &args.cluster else {
        return Err(Failure::usage(format!("{slug} needs a snapshot")).hint(
            "give --snapshot FILE, or --cluster NAME for the newest in the directory of the config file",
        ));
    };
    let config = find_config_file(context).ok_or_else(|| {
        Failure::usage("--cluster: there is no config file").hint("give --config FILE, or --snapshot FILE")
    })?;
    let target = read_target(&config, name, context)?;
    let cluster = ClusterOrigin::from_target(&target, &context.host_name());
    let has_moments =
        |place: &&PathBuf| is_bucket(place) || args.moment.is_given() || place.join(CHANGES_DIR).is_dir();
    if let Some(place) = target.snapshots.as_ref().filter(has_moments) {
        let cluster = DeclaredCluster::new(cluster, context)?;
        return fetch_snapshot(place.clone(), cluster.to_filter(), args, context).map(Some);
    }
    let backups = match observe_backups(&target, &cluster, None, &context.repository_access(), context.now())
    {
        Some(Observed::Known(backups)) => backups,
        Some(Observed::Unknown(why)) => return Err(Failure::failed(why)),
        None => {
            return Err(Failure::usage(format!(
                "the config file names no directory of snapshots for {name}"
            ))
            .hint(format!("add `snapshots = \"/backup/{name}\"` to the cluster, or give --snapshot FILE")));
        }
    };
    let declared = load_config(context)?.clusters;
    let may_be_own = |other: &OtherBackup| {
        let manifest = read_manifest(&context.cwd.join(&backups.dir).join(&other.file)).ok().flatten();
        manifest.is_none_or(|manifest| manifest.cluster == *name || !declared.contains_key(&manifest.cluster))
    };
    let other = backups.doubtful.iter().chain(&backups.foreign).find(|other| may_be_own(other)).cloned();
    let file = match (backups.newest, other) {
        (Some(newest), _) => newest.file,
        // The config file of a machine for drills need not have the real endpoints.
        (None, Some(other)) => {
            let line = format!(
                "warning: no snapshot in {} is known to be of {name}; the drill uses {}, which is of {}",
                backups.dir, other.file, other.cluster
            );
            context.notify(&render::escape(&line));
            other.file
        }
        (None, None) => {
            let list = quote::command_line("quorate snapshot list", &[&backups.dir]);
            return Err(Failure::failed(format!("there is no snapshot of {name} in {}", backups.dir))
                .hint(format!("`{list}` names the files that are passed over")));
        }
    };
    fetch_snapshot(context.cwd.join(&backups.dir).join(file), ClusterFilter::Any, args, context).map(Some)
}

fn prepare_drill(
    args: &RunArgs,
    scenario: &'static Scenario,
    snapshot: Option<&GivenSnapshot>,
    context: &Context,
) -> Result<DrillRequest, Failure> {
    let fetched = snapshot.and_then(|given| given.fetched.as_ref());
    let snapshot_name = fetched.map(|fetched| fetched.backup.name());
    let rebuilt = fetched.and_then(|fetched| fetched.rebuilt.clone());
    let snapshot = snapshot.map(|given| given.path.clone());
    let given = args.backend.as_deref().map(parse_backend).transpose()?;
    let saved =
        snapshot.as_ref().map(|path| identify_backend(path).or(given).unwrap_or(BackendKind::DEFAULT));
    if let (Some(given), Some(saved)) = (given, saved.filter(|saved| given != Some(*saved))) {
        let given = given.name();
        let saved = saved.name();
        return Err(
            Failure::usage(format!("the snapshot is of {saved}, not of {given}")).hint("leave out --backend")
        );
    }
    let backend = given.or(saved).unwrap_or(BackendKind::DEFAULT);
    let nodes = args.nodes.map_or(scenario.nodes, usize::from);
    if nodes < scenario.nodes {
        return Err(Failure::usage(format!("{} needs {} members", scenario.slug, scenario.nodes)));
    }
    let mut random = [0u8; 2];
    aws_lc_rs::rand::fill(&mut random).map_err(|_| Failure::failed("the system gives no random bytes"))?;
    let hex = format_hex(&random);
    Ok(DrillRequest {
        id: format!("drill-{}-{hex}", context.now().strftime("%Y%m%dt%H%M%Sz")),
        lab: format!("drill-{}-{hex}", scenario.slug),
        scenario,
        backend,
        version: args.version.clone(),
        nodes,
        // Other users of this machine must not read the restored data.
        tls: args.tls || snapshot.is_some(),
        snapshot,
        snapshot_name,
        rebuilt,
        allow_network: args.allow_network,
        keep: args.keep,
        verify_with: args.verify_with.clone(),
        max_outage: args.max_outage,
        quorate: std::env::current_exe()?,
    })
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
    fn read_target(&self, lab: &Lab) -> Result<Target, String> {
        read_target(&lab.config, &lab.name, self.context).map_err(|failure| failure.message)
    }

    async fn plan_recovery(&self, target: &Target, dead: &[String], runs: &Path) -> Result<Plan, String> {
        let places = RunDirs::new(runs.to_owned());
        let operator = OperatorInput { dead, assume_no_jobs: true, ..OperatorInput::default() };
        let here = recover::read_surroundings(target, self.context);
        let plan = plan_recovery(target, operator, &places, &here).await;
        plan.map(|planned| planned.plan).map_err(|error| error.to_string())
    }

    fn open_driver(&self, plan: &Plan, target: &Target) -> Result<Box<dyn Driver>, String> {
        let driver = crate::cli::runs::open_driver(plan, target, Timeouts::default(), self.context);
        driver.map(|driver| Box::new(driver) as Box<dyn Driver>).map_err(|failure| failure.message)
    }
}
