//! `quorate check`: every check of the catalogue; the CI gate and the first thing on call.

mod facts_file;

use super::config::{Config, closest_match};
use super::failure::{Failure, FailureKind};
use super::files::write_failure;
use super::inspect::read_all_files;
use super::settings::load_settings;
use super::{Context, TargetArgs};
use crate::backend::ObserveOptions;
use crate::checks::{self, ClusterVerdict, Selection};
use crate::facts::{Facts, FileFacts, FilesVerdict, Member};
use crate::finding::{Finding, Severity};
use crate::host;
use crate::quote;
use crate::render::{self, Page, Style};
use crate::report::waivers::note_expired_waivers;
use crate::report::{CheckReport, ClusterReport, ConfigLocation, JudgedCluster};
use crate::snapshot;
use crate::target::Target;
use clap::builder::{PossibleValue, PossibleValuesParser};
use clap::{Args, ValueEnum};
use facts_file::{read_facts, save_facts};
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Check clusters; report problems and how to fix them
///
/// Reads from all members at the same time, never writes, and ends within --timeout.
#[derive(Debug, Args)]
#[command(after_long_help = "Examples:\n  \
    quorate check prod-etcd\n  \
    quorate check etcd://10.0.0.1:2379,10.0.0.2:2379 --fail-on warning\n  \
    quorate check --all -o json --report junit=check.xml\n  \
    quorate check prod-etcd -o nagios\n  \
    quorate check prod-etcd --report prometheus=/var/lib/node_exporter/quorate.prom\n  \
    quorate check prod-etcd -o markdown >> $GITHUB_STEP_SUMMARY\n  \
    quorate check prod-etcd --before-restart n2 && systemctl restart etcd\n  \
    quorate check --snapshot backup.db\n  \
    quorate check --snapshot /var/lib/etcd\n  \
    quorate check --snapshot consul.snap --fail-on warning\n  \
    quorate check --snapshot /var/lib/zookeeper --wal-dir /mnt/txnlog\n\n\
    Exit codes: 0 nothing at or above --fail-on · 1 warning, with --fail-on warning · 2 critical · 3 not \
    enough data to decide · 4 with --before-restart: do not restart it · 64 usage or configuration\n\
    With -o nagios: 0 ok · 1 warning · 2 critical · 3 undecided, usage or configuration")]
pub(super) struct CheckArgs {
    #[command(flatten)]
    target: TargetArgs,
    /// Output: table, json, …
    #[arg(
        long,
        short,
        default_value = "table",
        value_parser = formats(),
        value_name = "FORMAT",
        hide_possible_values = true,
        long_help = super::list_formats(render::FORMATS.iter().map(|f| (f.name, f.about))),
    )]
    output: String,
    /// Also write the result to a file in another format
    #[arg(long, value_name = "FORMAT=PATH", hide_short_help = true)]
    report: Vec<String>,
    /// Severity that fails
    ///
    /// The exit code is not 0 if there is a finding of this severity or worse: warning, critical, or never.
    #[arg(
        long,
        value_enum,
        default_value = "critical",
        value_name = "SEVERITY",
        hide_possible_values = true
    )]
    fail_on: FailOn,
    /// Run only these checks
    #[arg(long, value_delimiter = ',', value_name = "CHECK,…")]
    only: Vec<String>,
    /// Do not run these checks
    #[arg(long, value_delimiter = ',', value_name = "CHECK,…")]
    skip: Vec<String>,
    /// Time limit for everything
    #[arg(long, default_value = "2s", value_parser = duration, value_name = "DURATION")]
    timeout: Duration,
    /// Query twice, with this interval, to measure rates [default: compare with the previous run]
    #[arg(long, value_parser = duration, value_name = "DURATION", hide_short_help = true)]
    window: Option<Duration>,
    /// Also run expensive checks
    ///
    /// They compare data hashes, read all stored objects, try old TLS versions, and read snapshots and logs of
    /// ZooKeeper servers on this machine.
    #[arg(long)]
    deep: bool,
    /// Check if this member may restart now
    ///
    /// Give its name, id or address. Exit code 4 means that it must not be restarted: it may not come back, or the
    /// other voters would have no quorum or could not elect a leader.
    #[arg(long, value_name = "MEMBER", conflicts_with_all = ["only", "skip", "snapshot", "all"])]
    before_restart: Option<String>,
    /// Save all data that was read, to check it again with --facts
    #[arg(long, value_name = "FILE", hide_short_help = true)]
    save_facts: Option<PathBuf>,
    /// Check a snapshot or data directory
    ///
    /// etcd snapshots and data directories: encryption at rest, members, alarms, users, readiness for an
    /// upgrade. ZooKeeper snapshots and data directories: data that a start would lose, open ACLs, values that are too large.
    /// Consul snapshots and data directories: age, readable secrets, Vault data, whether they can be restored.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["facts", "save_facts", "targets", "endpoints", "all"])]
    snapshot: Option<PathBuf>,
    /// With --snapshot: log directory, if it is separate
    ///
    /// The value of --wal-dir (etcd) or dataLogDir (ZooKeeper).
    #[arg(long, value_name = "DIR", requires = "snapshot", hide_short_help = true)]
    wal_dir: Option<PathBuf>,
    /// Check the data that --save-facts saved
    #[arg(hide_short_help = true, long, value_name = "FILE", conflicts_with_all = ["save_facts", "targets", "endpoints", "all"])]
    facts: Option<PathBuf>,
}

/// What makes the exit code non-zero.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum FailOn {
    Warning,
    Critical,
    Never,
}

/// With a shorter limit, every result would be "unknown".
const MIN_DURATION: Duration = Duration::from_millis(10);

/// Far beyond any sensible wait, and far from overflowing the clock.
const MAX_DURATION: Duration = Duration::from_secs(7 * 86_400);

/// Reads a length of time that a flag takes; the error says what to write.
pub(crate) fn duration(text: &str) -> Result<Duration, String> {
    let duration = humantime::parse_duration(text)
        .map_err(|error| format!("{error}: write a duration such as 500ms, 2s or 1m"))?;
    match duration {
        short if short < MIN_DURATION => {
            Err("too short: write 10ms or more, such as 500ms, 2s or 1m".to_owned())
        }
        long if long > MAX_DURATION => Err("too long: write 7d or less, such as 2s, 1m or 1h".to_owned()),
        duration => Ok(duration),
    }
}

fn formats() -> PossibleValuesParser {
    PossibleValuesParser::new(render::FORMATS.iter().map(|f| PossibleValue::new(f.name).help(f.about)))
}

/// Exit code 2 means "critical" to scripts, so any other failure is reported as undecided.
pub(super) fn run(args: &CheckArgs, context: &Context) -> Result<u8, Failure> {
    run_checks(args, context).map_err(|failure| match failure.kind {
        FailureKind::Failed => Failure { kind: FailureKind::Undecided, ..failure },
        _ => failure,
    })
}

fn run_checks(args: &CheckArgs, context: &Context) -> Result<u8, Failure> {
    let selection = select_checks(args)?;
    let outputs = parse_outputs(args, context.options.verbose)?;
    if args.save_facts.as_deref() == Some(Path::new("-")) {
        return Err(Failure::usage("--save-facts -: facts are not written to stdout")
            .hint("give a file name, such as --save-facts facts.json"));
    }
    let began = context.now();
    if let Some(path) = &args.snapshot {
        let config = super::settings::load_config(context)?;
        let judged = check_file((path, args.wal_dir.as_deref()), &config, &selection, began)?;
        let report =
            CheckReport::new(began, 0, vec![ClusterReport::new(&judged, fail_on(args))], fail_on(args));
        return write_outputs(args, outputs, report, Ok(()), context);
    }
    let (report, saved) = match &args.facts {
        Some(path) => {
            let config = super::settings::load_config(context)?;
            let clusters = read_facts(path)?;
            let began = clusters.iter().map(|facts| facts.taken_at).min().unwrap_or(began);
            let mut run = CheckRun::new(args, &config, &selection, began, context);
            for (index, facts) in clusters.into_iter().enumerate() {
                run.judge(index, facts, None)?;
            }
            run.finish()
        }
        None => {
            let settings = load_settings(&args.target, context)?;
            let backends = settings.open_backends()?;
            let mut environments = host::environment::LocalEnvironments::start_listing(&settings.targets)?;
            let mut run = CheckRun::new(args, &settings.config, &selection, began, context);
            super::observe_each_cluster(backends, &observe_options(args, context), |index, mut facts| {
                let target = &settings.targets[index];
                warn_about_newer_last_run(target, context);
                host::data_dir::observe_data_dirs(target, &mut facts);
                let cluster = crate::offline::ClusterOrigin::from_facts(&facts, &context.host_name());
                facts.common.backups = snapshot::backups::observe_backups(target, &cluster, began);
                facts.common.drills = super::drill::observe_drills(facts.common.backend, context);
                environments.observe(&mut facts);
                run.judge(index, facts, Some(target))
            })?;
            run.finish()
        }
    };
    write_outputs(args, outputs, report, saved, context)
}

fn warn_about_newer_last_run(target: &Target, context: &Context) {
    let found =
        context.state_dir().and_then(|dir| crate::backend::last_run::find_newer_last_run(&dir, target));
    if let Some((path, newer)) = found {
        let name = &target.name;
        context.notify(&format!(
            "warning: {name} is not compared with earlier checks: {}: {newer}",
            path.display()
        ));
    }
}

fn fail_on(args: &CheckArgs) -> Severity {
    if args.fail_on == FailOn::Warning { Severity::Warning } else { Severity::Critical }
}

/// Judges clusters one at a time. Facts are many times larger than the report, and are kept only to be saved.
struct CheckRun<'a> {
    args: &'a CheckArgs,
    config: &'a Config,
    context: &'a Context,
    selection: &'a Selection,
    /// By index of the target.
    reports: BTreeMap<usize, ClusterReport>,
    to_save: BTreeMap<usize, Facts>,
    began: jiff::Timestamp,
    /// When the first facts were taken.
    taken_at: Option<jiff::Timestamp>,
    duration_ms: f64,
}

impl<'a> CheckRun<'a> {
    fn new(
        args: &'a CheckArgs,
        config: &'a Config,
        selection: &'a Selection,
        began: jiff::Timestamp,
        context: &'a Context,
    ) -> CheckRun<'a> {
        let reports = BTreeMap::new();
        let to_save = BTreeMap::new();
        CheckRun {
            args,
            config,
            context,
            selection,
            reports,
            to_save,
            began,
            taken_at: None,
            duration_ms: 0.0,
        }
    }

    /// `target` is the cluster as it was named; recorded facts have none.
    fn judge(&mut self, index: usize, facts: Facts, target: Option<&Target>) -> Result<(), Failure> {
        let config = self.config;
        let mut findings = match &self.args.before_restart {
            Some(member) => check_before_restart(member, &facts, config)?,
            None => checks::evaluate_checks(&facts, &config.policy, &config.waivers, self.selection),
        };
        note_expired_waivers(&mut findings, &facts, &config.waivers);
        self.duration_ms = self.duration_ms.max(facts.milliseconds_since(self.began));
        self.taken_at = Some(self.taken_at.map_or(facts.taken_at, |first| first.min(facts.taken_at)));
        let declared_at = find_declaration(config, &facts.cluster);
        let judged = JudgedCluster { facts, findings, declared_at };
        let mut report = ClusterReport::new(&judged, fail_on(self.args));
        if let Some(target) = target {
            let remedies = report.findings.iter_mut().filter_map(|finding| finding.remedy.as_mut());
            remedies.for_each(|remedy| self.context.complete_advice(remedy, target));
        }
        self.reports.insert(index, report);
        if self.args.save_facts.is_some() {
            self.to_save.insert(index, judged.facts);
        }
        Ok(())
    }

    /// The report, and the result of saving the facts.
    fn finish(self) -> (CheckReport, Result<(), Failure>) {
        let clusters: Vec<Facts> = self.to_save.into_values().collect();
        let saved =
            self.args.save_facts.as_ref().map_or(Ok(()), |path| save_facts(path, &clusters, self.context));
        let reports = self.reports.into_values().collect();
        (
            CheckReport::new(
                self.taken_at.unwrap_or(self.began),
                self.duration_ms as u64,
                reports,
                fail_on(self.args),
            ),
            saved,
        )
    }
}

fn check_before_restart(member: &str, facts: &Facts, config: &Config) -> Result<Vec<Finding>, Failure> {
    checks::check_restart(facts, member, &config.policy, &config.waivers).ok_or_else(|| {
        let names: Vec<String> = facts.common.members.iter().map(Member::label).collect();
        let failure = Failure::usage(format!("--before-restart: {} has no member `{member}`", facts.cluster));
        match closest_match(member, names.iter().map(String::as_str)) {
            Some(nearest) => failure.hint(format!("did you mean `{nearest}`?")),
            None => failure.hint(format!("its members: {}", names.join(", "))),
        }
    })
}

/// Runs the checks that a file can answer.
fn check_file(
    (path, log_dir): (&Path, Option<&Path>),
    config: &Config,
    selection: &Selection,
    now: jiff::Timestamp,
) -> Result<JudgedCluster, Failure> {
    let files = read_all_files(path, log_dir, now)?;
    let usable = match &files {
        FileFacts::Etcd(files) => files.verdict() != FilesVerdict::Damaged && files.has_readable_database(),
        // A data directory has several snapshots: damage to the newest one is a finding.
        FileFacts::Zookeeper(_) => true,
        FileFacts::Consul(files) => files.verdict != FilesVerdict::Damaged,
    };
    if !usable {
        let details = quote::command_line("quorate inspect", &[&path.display().to_string()]);
        return Err(Failure::failed(format!(
            "{} is damaged or incomplete, and cannot be checked",
            path.display()
        ))
        .hint(format!("see details with `{details}`")));
    }
    let facts = Facts::from_files(&files, now);
    let mut findings =
        checks::evaluate_file_checks(&files, &facts, &config.policy, &config.waivers, selection);
    note_expired_waivers(&mut findings, &facts, &config.waivers);
    Ok(JudgedCluster { facts, findings, declared_at: None })
}

/// Writes the report in all requested formats; returns the exit code. `saved` is the result of saving the facts.
fn write_outputs(
    args: &CheckArgs,
    outputs: Outputs,
    report: CheckReport,
    saved: Result<(), Failure>,
    context: &Context,
) -> Result<u8, Failure> {
    let report = CheckReport { replayed: args.facts.is_some(), ..report };
    let written =
        saved.and_then(|()| outputs.reports.iter().try_for_each(|output| output.write(&report, context)));
    let plugin = args.output == NAGIOS;
    if plugin {
        // A monitor reads one line: either the result or the reason why there is none.
        written?;
        print_report(outputs.stdout, &report, context)?;
        return Ok(plugin_exit_code(&report, args.fail_on));
    }
    // Print the result even if a file cannot be written.
    print_report(outputs.stdout, &report, context)?;
    written?;
    if args.before_restart.is_none() {
        return Ok(exit_code(&report, args.fail_on));
    }
    // Commands after `&&` rely on this answer: a guard that says no, or does not know, is never silenced.
    let fail_on = if args.fail_on == FailOn::Never { FailOn::Critical } else { args.fail_on };
    let code = exit_code(&report, fail_on);
    Ok(if code == 2 { FailureKind::Refused.exit_code() } else { code })
}

fn print_report(
    format: &render::CheckFormat,
    report: &CheckReport,
    context: &Context,
) -> Result<(), Failure> {
    let bytes = Page::draw(context.style(), |page| (format.write)(report, page))?;
    context
        .print(&bytes)
        .map_err(|error| Failure::failed(format!("cannot write the result to stdout: {error}")))
}

fn find_declaration(config: &Config, cluster: &str) -> Option<ConfigLocation> {
    let path = config.path.as_ref()?;
    let declared = config.clusters.get(cluster)?;
    Some(ConfigLocation { file: path.display().to_string(), line: declared.line })
}

fn observe_options(args: &CheckArgs, context: &Context) -> ObserveOptions {
    ObserveOptions {
        timeout: args.timeout,
        deep: args.deep,
        keyring: true,
        window: args.window,
        state_dir: context.state_dir(),
        now: context.now(),
    }
}

fn select_checks(args: &CheckArgs) -> Result<Selection, Failure> {
    for (flag, slug) in args.only.iter().map(|s| ("--only", s)).chain(args.skip.iter().map(|s| ("--skip", s)))
    {
        if checks::find_check(slug).is_none() {
            let failure = Failure::usage(format!("{flag}: there is no check `{slug}`"));
            return Err(match closest_match(slug, checks::catalogue().map(|c| c.slug)) {
                Some(nearest) => failure.hint(format!("did you mean `{nearest}`?")),
                None => failure.hint("see `quorate explain --list`"),
            });
        }
    }
    let lists = |list: &[String], slug: &str| list.iter().any(|listed| listed == slug);
    let selected = |slug| (args.only.is_empty() || lists(&args.only, slug)) && !lists(&args.skip, slug);
    if !checks::catalogue().any(|check| selected(check.slug)) {
        let why = if args.only.is_empty() {
            "--skip names all checks"
        } else {
            "--skip names all checks of --only"
        };
        return Err(Failure::usage(format!("no check is left: {why}"))
            .hint("leave out --skip, or name a check with --only that is not skipped"));
    }
    Ok(Selection { only: args.only.clone(), skip: args.skip.clone() })
}

/// Destinations of the result.
struct Outputs {
    stdout: &'static render::CheckFormat,
    reports: Vec<ReportFile>,
}

/// One `--report FORMAT=PATH`.
struct ReportFile {
    format: &'static render::CheckFormat,
    path: PathBuf,
    verbose: bool,
}

impl ReportFile {
    fn write(&self, report: &CheckReport, context: &Context) -> Result<(), Failure> {
        let style = Style { verbose: self.verbose, ..Style::FILE };
        let bytes = Page::draw(style, |page| (self.format.write)(report, page))?;
        super::files::replace_file(&self.path, &bytes, context)
            .map_err(|error| write_failure("--report: cannot write the report", &self.path, &error))
    }
}

fn parse_outputs(args: &CheckArgs, verbose: bool) -> Result<Outputs, Failure> {
    let format = |name: &str| {
        render::find_format(name).ok_or_else(|| {
            let names: Vec<&str> = render::FORMATS.iter().map(|f| f.name).collect();
            Failure::usage(format!("there is no output format `{name}`"))
                .hint(format!("write one of: {}", names.join(", ")))
        })
    };
    let mut reports = Vec::new();
    for report in &args.report {
        let Some((name, path)) = report.split_once('=').filter(|(_, path)| !path.is_empty()) else {
            return Err(Failure::usage(format!(
                "--report {report}: write FORMAT=PATH, such as junit=check.xml"
            )));
        };
        reports.push(ReportFile { format: format(name)?, path: PathBuf::from(path), verbose });
    }
    Ok(Outputs { stdout: format(&args.output)?, reports })
}

fn exit_code(report: &CheckReport, fail_on: FailOn) -> u8 {
    let Some(worst) = report.worst.map(|w| w.verdict) else { return 3 };
    match (worst, fail_on) {
        (_, FailOn::Never) | (ClusterVerdict::Ok, _) | (ClusterVerdict::Warning, FailOn::Critical) => 0,
        (ClusterVerdict::Warning, FailOn::Warning) => 1,
        (ClusterVerdict::Critical, _) => 2,
        (ClusterVerdict::Unknown, _) => 3,
    }
}

const NAGIOS: &str = "nagios";

/// Monitors know four codes; a warning is always 1 to them.
fn plugin_exit_code(report: &CheckReport, fail_on: FailOn) -> u8 {
    match report.worst.map(|w| w.verdict) {
        _ if fail_on == FailOn::Never => 0,
        Some(ClusterVerdict::Ok) => 0,
        Some(ClusterVerdict::Warning) => 1,
        Some(ClusterVerdict::Critical) => 2,
        Some(ClusterVerdict::Unknown) | None => 3,
    }
}

/// Whether a command line asks to behave as a monitoring plugin: then whatever fails before there is a result must
/// exit 3 and say so on stdout, the only place a monitor reads.
pub(super) fn is_plugin_run(args: &[OsString]) -> bool {
    let words: Vec<&str> = args.iter().filter_map(|arg| arg.to_str()).collect();
    let asked = |pair: &[&str]| matches!(pair, ["-o" | "--output", NAGIOS]);
    let joined = |word: &&str| matches!(*word, "-onagios" | "-o=nagios" | "--output=nagios");
    words.contains(&"check") && (words.windows(2).any(asked) || words.iter().any(joined))
}
