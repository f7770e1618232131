//! `quorate check`: every check of the catalogue; the CI gate and the first thing on call.

pub(super) mod diagnose;
mod facts_file;
mod file;
mod gate;
mod outputs;
mod unread_start;

pub(super) use outputs::{OutputArgs, Outputs, is_plugin_run};

use super::backup_source::{BackupReader, IdentityArgs};
use super::files::write_failure;
use super::settings::{load_config, load_fleet, load_settings, open_all_clusters};
use super::{Context, TargetArgs};
use crate::activity::{ActivityOptions, SavedLog};
use crate::backend::{ObserveOptions, Occasion};
use crate::checks::{self, ClusterVerdict};
use crate::config::values::{DEFAULT_TIMEOUT, FailOn, duration};
use crate::config::{Config, Shard};
use crate::facts::{BackendKind, Facts, Member};
use crate::failure::{Failure, FailureKind};
use crate::finding::Finding;
use crate::fleet::FurtherLooks;
use crate::fleet::observe_each_cluster;
use crate::nearest::closest_match;
use crate::report::waivers::note_expired_waivers;
use crate::report::{
    Caller, CheckReport, ClusterReport, ConfigLocation, DiagnosisReport, JudgedCluster, RestartAnswer,
    ShardReport,
};
use crate::survey::{self, Survey};
use crate::target::Target;
use crate::transport::Deadline;
use clap::Args;
use facts_file::{read_facts, save_facts};
use file::check_file;
use gate::{Gate, GateArgs};
use std::collections::BTreeMap;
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
    quorate check --all --shard 0/4 -o json > shard-0.json\n  \
    quorate check --all -o html > status.html\n  \
    quorate check prod-etcd --only availability -o nagios\n  \
    quorate check prod-etcd --report prometheus=/var/lib/metrics/prod-etcd.prom\n  \
    quorate check prod-etcd -o markdown >> $GITHUB_STEP_SUMMARY\n  \
    quorate check prod-etcd --before-restart n2 && systemctl restart etcd\n  \
    quorate check --snapshot backup.db\n  \
    quorate check --snapshot /var/lib/etcd\n  \
    quorate check --snapshot consul.snap --fail-on warning\n  \
    quorate check --snapshot /var/lib/zookeeper --wal-dir /mnt/txnlog\n\n\
    Exit codes: 0 nothing at or above --fail-on · 1 warning, with --fail-on warning · 2 critical · 3 \
    unknown · 4 refused by --before-restart · 64 usage or configuration\n\
    With --before-restart, every code but 0 means: do not restart it.\n\
    With -o nagios: 0 ok · 1 warning · 2 critical · 3 unknown, usage or configuration")]
pub(super) struct CheckArgs {
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    outputs: OutputArgs,
    #[command(flatten)]
    gate: GateArgs,
    /// Query twice, with this interval, to measure rates [default: compare with the previous run]
    #[arg(long, value_parser = duration, value_name = "DURATION", hide_short_help = true)]
    window: Option<Duration>,
    /// Also run expensive checks
    ///
    /// They compare data hashes, read all stored objects, try old TLS versions, read snapshots and logs of
    /// ZooKeeper servers on this machine, read the newest backup again whatever its size, and compare the root key of Vault with that of
    /// its newest backup.
    #[arg(long)]
    deep: bool,
    /// Check if this member may restart now
    ///
    /// Give its name, id or address. Exit code 4 means that it must not be restarted: it may not come back, or the
    /// other voters would have no quorum or could not elect a leader.
    #[arg(long, value_name = "MEMBER", conflicts_with_all = ["only", "skip", "snapshot", "all"])]
    before_restart: Option<String>,
    /// With --all: check only part I of N, counted from 0
    ///
    /// A hash of its name decides the part of a cluster. `quorate merge` joins the JSON reports of the parts.
    #[arg(long, value_parser = Shard::parse, value_name = "I/N", requires = "all", hide_short_help = true)]
    #[arg(conflicts_with_all = ["targets", "endpoints", "snapshot", "facts", "before_restart"])]
    shard: Option<Shard>,
    /// Forget the position that this machine remembers
    ///
    /// Use it if the cluster was meant to go back. A cluster that is behind its backup needs `quorate backup --accept-data-loss`.
    #[arg(long, hide_short_help = true, conflicts_with_all = ["all", "snapshot", "facts"])]
    accept_data_loss: bool,
    /// Save all data that was read, to check it again with --facts
    #[arg(long, value_name = "FILE", hide_short_help = true)]
    save_facts: Option<PathBuf>,
    /// Check a snapshot or data directory
    ///
    /// etcd snapshots and data directories: encryption at rest, members, alarms, users, readiness for an
    /// upgrade. ZooKeeper snapshots and data directories: data that a start would lose, open ACLs, values that are too large.
    /// Consul snapshots and data directories: age, readable secrets, Vault data, whether they can be restored.
    /// Those of Vault: whether they can be restored, a leftover peers.json.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["facts", "save_facts", "targets", "endpoints", "all"])]
    snapshot: Option<PathBuf>,
    #[command(flatten)]
    keys: IdentityArgs,
    /// With --snapshot: log directory, if it is separate
    ///
    /// The value of --wal-dir (etcd) or dataLogDir (ZooKeeper).
    #[arg(long, value_name = "DIR", requires = "snapshot", hide_short_help = true)]
    wal_dir: Option<PathBuf>,
    /// Check the data that --save-facts saved
    #[arg(hide_short_help = true, long, value_name = "FILE", conflicts_with_all = ["save_facts", "targets", "endpoints", "all"])]
    facts: Option<PathBuf>,
}

pub(super) fn run(args: &CheckArgs, context: &Context) -> Result<u8, Failure> {
    run_checks(args, context).map_err(mark_undecided)
}

/// Exit code 2 means "critical" to scripts, so any other failure is reported as undecided.
fn mark_undecided(failure: Failure) -> Failure {
    match failure.kind {
        FailureKind::Failed => Failure { kind: FailureKind::Undecided, ..failure },
        _ => failure,
    }
}

fn run_checks(args: &CheckArgs, context: &Context) -> Result<u8, Failure> {
    gate::check_options(args)?;
    let outputs = Outputs::parse(&args.outputs, context.options.verbose)?;
    if args.save_facts.as_deref() == Some(Path::new("-")) {
        return Err(Failure::usage("--save-facts -: facts are not written to stdout")
            .hint("give a file name, such as --save-facts facts.json"));
    }
    let mut run = CheckRun::new(args, context);
    if let Some(path) = &args.snapshot {
        let config = load_config(context)?;
        let gate = Gate::new(args, &config, None)?;
        let backup = BackupReader::new(&args.keys, context)?.open(path)?;
        let judged = check_file(&backup, args.wal_dir.as_deref(), &config, &gate.selection, run.began)?;
        super::inspect::warn_about_owner(path, context);
        let mut report = ClusterReport::new(&judged, gate.fail_on);
        list_next_steps(&mut report, None, run.context);
        run.reports.insert(0, report);
    } else if let Some(path) = &args.facts {
        run.replay(read_facts(path)?)?;
    } else {
        run.shows_only_findings =
            outputs.show_only_findings() && !context.options.verbose && args.save_facts.is_none();
        check_clusters(&mut run, None)?;
    }
    let clusters: Vec<Facts> = std::mem::take(&mut run.to_save).into_values().collect();
    let saved = args.save_facts.as_ref().map_or(Ok(()), |path| save_facts(path, &clusters, context));
    run.finish(&outputs, saved)
}

fn check_clusters(run: &mut CheckRun<'_>, activity: Option<ActivityOptions>) -> Result<(), Failure> {
    let (args, context) = (run.args, run.context);
    let named = TargetArgs { search_timeout: args.gate.timeout, ..args.target.clone() };
    let (config, opened) = if named.all {
        let mut config = load_fleet(context)?;
        if let Some(shard) = args.shard {
            run.shard = Some(ShardReport::new(shard, &config));
            config.clusters.retain(|name, _| shard.contains(name));
        }
        let opened = open_all_clusters(&config, &named, context)?;
        (config, opened)
    } else {
        let settings = load_settings(&named, context)?;
        let backends = settings.open_backends()?;
        (settings.config, settings.targets.into_iter().zip(backends).map(Ok).collect())
    };
    let mut places = Vec::new();
    let mut targets = Vec::new();
    let mut backends = Vec::new();
    let mut looks = Vec::new();
    let is_alone = opened.len() == 1 && args.shard.is_none();
    let mut declared = config.clusters.iter();
    for (place, cluster) in opened.into_iter().enumerate() {
        match (cluster, declared.next()) {
            (Ok((mut target, mut backend)), _) => {
                let gate = Gate::new(args, &config, Some(&target.name))?;
                if activity.is_some() && is_alone {
                    backend = diagnose::look_for_members_here(&mut target, backend, gate.timeout, context)?;
                }
                if run.shows_only_findings
                    && args.before_restart.is_none()
                    && checks::needs_only_quorum(&gate.selection)
                {
                    backend.limit_to_quorum();
                }
                let asks_why = args.before_restart.is_none() && checks::needs_machines(&gate.selection);
                let has_machines = is_alone || survey::has_known_machines(&target);
                let asks_hosts = args.before_restart.is_none() && survey::has_known_machines(&target);
                looks.push(FurtherLooks {
                    boot_starts: (asks_hosts && checks::needs_boot_starts(&gate.selection))
                        .then(|| target.clone()),
                    tls_files: (asks_hosts && checks::needs_tls_files(&gate.selection))
                        .then(|| target.clone()),
                    machines: (asks_why && has_machines).then(|| target.clone()),
                    hosts: asks_hosts.then(|| (target.clone(), gate.list_host_topics())),
                    activity: activity.map(|options| (target.clone(), options)),
                });
                backends.push((backend, gate.find_timeout(&target)));
                targets.push(target);
                places.push(place);
            }
            // Only with --all, which has the order of the file.
            (Err(failure), Some((name, _))) => {
                let gate = Gate::new(args, &config, Some(name))?;
                let mut report = ClusterReport::from_failure(name, &config, gate.fail_on, &failure);
                report.configured_fail_on = gate.configured_fail_on.map(FailOn::name);
                run.reports.insert(place, report);
            }
            (Err(failure), None) => return Err(failure),
        }
    }
    if let Some(dir) = context.state_dir().filter(|_| args.accept_data_loss) {
        targets.iter().for_each(|target| crate::backend::last_run::forget_position(&dir, target));
    }
    let mut survey = start_survey(targets.iter().map(|target| target.backend), context)?;
    if args.deep {
        survey.files.effort = crate::repository::ReadEffort::Deep;
    }
    let options = ObserveOptions {
        timeout: DEFAULT_TIMEOUT,
        deep: args.deep,
        for_checks: true,
        occasion: Occasion::Single,
        window: args.window,
        state_dir: context.state_dir(),
        now: context.now(),
    };
    observe_each_cluster(backends, &options, looks, |index, mut facts, logs| {
        let target = &targets[index];
        warn_about_newer_last_run(target, context);
        survey.complete(target, &mut facts);
        if let Some(member) = &args.before_restart {
            super::block_on(survey::add_machine_of(
                member,
                target,
                &mut facts,
                Gate::new(args, &config, Some(&target.name))?.find_timeout(target),
            ))?;
            unread_start::warn_about_unread_start(&facts, context);
        }
        survey::add_configured_keys(&config, &mut facts);
        if let Some(activity) = &mut facts.common.activity {
            activity.upkeep = crate::activity::list_upkeep(target, activity.since, context.state_dir());
        }
        let of_others = facts.common.runs.len();
        survey::add_own_runs(target, &mut facts, context.state_dir());
        if facts.common.runs.len() > of_others {
            let run_dirs = crate::plan::runs::RunDirs::in_state_dir(context.state_dir())?;
            let ended = crate::recover::shared_runs::SharedRuns::at_a_glance(target)
                .learn_of_ends(&run_dirs, context);
            facts.common.runs.retain(|run| !ended.contains(&run.id));
        }
        facts.common.baseline = survey::observe_baseline(&config, &target.name, context.sudo_uid());
        if args.before_restart.is_none() {
            let gate = Gate::new(args, &config, Some(&target.name))?;
            let policy = config.find_policy(&target.name);
            if checks::needs_disk_writers(&facts, policy, &gate.selection, args.deep) {
                crate::discovery::data_dir::observe_disk_writers(&mut facts);
            }
            if checks::needs_remote_backups(&facts, policy, &gate.selection) {
                let deadline = Deadline::after(gate.find_timeout(target));
                super::block_on(survey::add_remote_backup(
                    target,
                    &mut facts,
                    &context.host_name(),
                    deadline,
                ))?;
            }
            if checks::needs_backup_keys(&gate.selection) {
                survey::add_missing_backup_key(target, &mut facts, args.deep, gate.find_timeout(target))?;
                if args.deep {
                    super::block_on(survey::compare_root_keys(
                        target,
                        &mut facts,
                        gate.find_timeout(target),
                    ))?;
                }
            }
        }
        run.logs.extend((!logs.is_empty()).then_some((places[index], logs)));
        run.judge(places[index], facts, &config, Some(target))
    })
}

pub(super) fn start_survey(
    backends: impl IntoIterator<Item = BackendKind>,
    context: &Context,
) -> std::io::Result<Survey> {
    let evidence_dir = super::drill::default_evidence_dir(context);
    Survey::start(
        backends,
        context.host_name(),
        evidence_dir,
        Some(context.repository_access()),
        context.now(),
    )
}

pub(super) fn complete_remedies(
    report: &mut ClusterReport,
    facts: &Facts,
    target: &Target,
    context: &Context,
) {
    prefer_open_runs(report, facts);
    list_next_steps(report, Some(target), context);
}

/// Saved facts and files have no target to put into a command, so the text of their remedies stays as it is.
fn list_next_steps(report: &mut ClusterReport, target: Option<&Target>, context: &Context) {
    for finding in &mut report.findings {
        let Some(advice) = finding.advice.as_mut().filter(|advice| advice.steps().next().is_some()) else {
            continue;
        };
        finding.next = context.render_advice(advice, target).1;
        if target.is_some() {
            context.complete_advice(advice, target);
            finding.remedy = Some(advice.to_string());
        }
    }
}

/// Replaces the fixes that would work against a run.
fn prefer_open_runs(report: &mut ClusterReport, facts: &Facts) {
    let runs = checks::RunAdvice::new(&facts.common, report.is_restarting);
    for finding in &mut report.findings {
        let Some(remedy) = &mut finding.remedy else { continue };
        let cause = finding.evidence.iter().find(|(name, _)| *name == "cause");
        if let Some(advice) =
            runs.find_replacement(finding.check, cause.and_then(|(_, cause)| cause.as_str()))
        {
            *remedy = advice.to_string();
            finding.advice = Some(advice.clone());
            finding.fix = None;
        }
    }
}

/// Judges clusters one at a time. Facts are many times larger than the report, and are kept only to be saved.
struct CheckRun<'a> {
    args: &'a CheckArgs,
    context: &'a Context,
    /// The reports, by the index of their target.
    reports: BTreeMap<usize, ClusterReport>,
    shard: Option<ShardReport>,
    keeps_facts: bool,
    /// Whether no output has details of the members, so that only what the checks need has to be read.
    shows_only_findings: bool,
    to_save: BTreeMap<usize, Facts>,
    logs: BTreeMap<usize, Vec<SavedLog>>,
    /// The symptom that was given to `diagnose`.
    symptom: Option<crate::explain::Symptom>,
    is_replay: bool,
    began: jiff::Timestamp,
    /// When the first facts were taken.
    taken_at: Option<jiff::Timestamp>,
    duration_ms: f64,
}

impl<'a> CheckRun<'a> {
    fn new(args: &'a CheckArgs, context: &'a Context) -> CheckRun<'a> {
        let reports = BTreeMap::new();
        let to_save = BTreeMap::new();
        CheckRun {
            args,
            context,
            reports,
            shard: None,
            keeps_facts: args.save_facts.is_some(),
            shows_only_findings: false,
            to_save,
            logs: BTreeMap::new(),
            symptom: None,
            is_replay: false,
            began: context.now(),
            taken_at: None,
            duration_ms: 0.0,
        }
    }

    fn replay(&mut self, clusters: Vec<Facts>) -> Result<(), Failure> {
        let config = load_config(self.context)?;
        self.is_replay = true;
        self.began = clusters.iter().map(|facts| facts.taken_at).min().unwrap_or(self.began);
        clusters
            .into_iter()
            .enumerate()
            .try_for_each(|(index, facts)| self.judge(index, facts, &config, None))
    }

    /// `target` is the cluster as it was named; recorded facts have none.
    fn judge(
        &mut self,
        index: usize,
        facts: Facts,
        config: &Config,
        target: Option<&Target>,
    ) -> Result<(), Failure> {
        let gate = Gate::new(self.args, config, Some(&facts.cluster))?;
        let policy = config.find_policy(&facts.cluster);
        let mut findings = match &self.args.before_restart {
            Some(member) => check_before_restart(member, &facts, config)?,
            None => checks::evaluate_checks(&facts, policy, &config.waivers, &gate.selection),
        };
        note_expired_waivers(&mut findings, &facts, &config.waivers);
        let window_ms = facts.common.activity.as_ref().map_or(0.0, |activity| activity.window_ms as f64);
        self.duration_ms = self.duration_ms.max(facts.milliseconds_since(self.began) + window_ms);
        self.taken_at = Some(self.taken_at.map_or(facts.taken_at, |first| first.min(facts.taken_at)));
        let declared_at = ConfigLocation::find(config, &facts.cluster);
        let judged = JudgedCluster { facts, findings, declared_at };
        let mut report = ClusterReport::new(&judged, gate.fail_on);
        report.configured_fail_on = gate.configured_fail_on.map(FailOn::name);
        match target {
            Some(target) => complete_remedies(&mut report, &judged.facts, target, self.context),
            None => list_next_steps(&mut report, None, self.context),
        }
        report.diagnosis =
            DiagnosisReport::new(&judged.facts, &report.findings, policy, self.symptom).map(Box::new);
        if let Some((diagnosis, target)) = report.diagnosis.as_mut().zip(target) {
            diagnosis
                .answer
                .advice_mut()
                .for_each(|advice| self.context.complete_advice(advice, Some(target)));
        }
        report.restart = self.args.before_restart.clone().map(|member| RestartAnswer {
            member,
            is_safe: (report.outcome != ClusterVerdict::Unknown).then(|| !report.fails_gate()),
        });
        self.reports.insert(index, report);
        if self.keeps_facts {
            self.to_save.insert(index, judged.facts);
        }
        Ok(())
    }

    /// Writes the report; returns the exit code. `saved` is the result of saving the facts.
    fn finish(self, outputs: &Outputs, saved: Result<(), Failure>) -> Result<u8, Failure> {
        let CheckRun { args, context, .. } = self;
        let reports = self.reports.into_values().collect();
        let mut report =
            CheckReport::new(self.taken_at.unwrap_or(self.began), self.duration_ms as u64, reports);
        report.replayed = self.is_replay;
        report.shard = self.shard;
        if let Some(shard) = report.shard.as_ref().filter(|_| report.clusters.is_empty()) {
            context.notify(&format!("shard {}/{} has no cluster", shard.index, shard.count));
            report.verdict = ClusterVerdict::Ok.name();
        }
        outputs.write(&report, saved, context)?;
        Ok(match report.conclude(outputs.find_caller()).exit_code() {
            2 if args.before_restart.is_some() && outputs.find_caller() == Caller::Gate => {
                FailureKind::Refused.exit_code()
            }
            code => code,
        })
    }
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

fn check_before_restart(member: &str, facts: &Facts, config: &Config) -> Result<Vec<Finding>, Failure> {
    checks::check_restart(facts, member, config.find_policy(&facts.cluster), &config.waivers).ok_or_else(
        || {
            let names: Vec<String> = facts.common.members.iter().map(Member::label).collect();
            let failure =
                Failure::usage(format!("--before-restart: {} has no member `{member}`", facts.cluster));
            match closest_match(member, names.iter().map(String::as_str)) {
                Some(nearest) => failure.hint(format!("did you mean `{nearest}`?")),
                None => failure.hint(format!("its members: {}", names.join(", "))),
            }
        },
    )
}
