//! One check of one cluster, with what earlier ones have left: connections, counters, and what machines have said.

use super::background::{Background, Cached};
use super::cluster::describe_timeout;
use super::{Environment, Exporter};
use crate::backend::upkeep_mark::has_current_mark;
use crate::backend::{Backend, ObserveOptions, Occasion, RunMemory};
use crate::checks::{self, Selection};
use crate::config::values::{DEFAULT_TIMEOUT, FailOn};
use crate::config::{ClusterConfig, Config, hash_name};
use crate::facts::{Backups, Baseline, DataDir, Facts, MemberMachine, Observed};
use crate::failure::Failure;
use crate::file_stamps::WatchedFiles;
use crate::host::HostSpec;
use crate::quorum::{QuorumState, assess_quorum, mark_vouched_members};
use crate::report::waivers::note_expired_waivers;
use crate::report::{ClusterReport, ConfigLocation, JudgedCluster};
use crate::survey;
use crate::target::Target;
use crate::transport::Deadline;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::OwnedSemaphorePermit;

/// With a silent member, an observation takes this much longer than its own limit.
const OVERRUN: Duration = Duration::from_millis(1100);

const MARK_TIMEOUT: Duration = Duration::from_secs(1);

const NOT_READ_IN_TIME: &str = "it was not read within the scrape timeout";

type Machines = BTreeMap<String, Observed<MemberMachine>>;
type Files = (BTreeMap<String, Observed<DataDir>>, Option<Observed<Backups>>);

#[derive(Default)]
pub(super) struct ProbeState {
    memory: Arc<RunMemory>,
    opening: Background<Result<OpenCluster, Failure>>,
    /// Only of a healthy cluster: each check of another one begins with new connections, as `quorate check` does.
    kept: Option<OpenCluster>,
    /// Without it, `kept` has no connections.
    connected: Option<OwnedSemaphorePermit>,
    /// How many members answered the last time, if the cluster was healthy.
    healthy_with: Option<usize>,
    /// By the identity of the cluster, and the place of its backups.
    files: Cached<(Vec<String>, Option<std::path::PathBuf>), Files>,
    /// The machines, cached by the list of members that do not answer.
    machines: Cached<Vec<String>, Machines>,
}

struct OpenCluster {
    config: Arc<Config>,
    target: Target,
    backend: Box<dyn Backend>,
    baseline: Option<Observed<Baseline>>,
    files: WatchedFiles,
    fresh_until: Deadline,
}

impl OpenCluster {
    fn open(
        name: &str,
        config: Arc<Config>,
        environment: &dyn Environment,
        lifetime: Duration,
    ) -> Result<OpenCluster, Failure> {
        // Before they are read, so that no change is missed.
        let files = WatchedFiles::new(config.clusters.get(name).into_iter().flat_map(list_files));
        let (target, backend) = environment.open_cluster(&config, name)?;
        let baseline = survey::observe_baseline(&config, name, environment.sudo_uid());
        // Vary the lifetime by name, so that the clusters do not all expire at the same time.
        let fresh_until = Deadline::after(lifetime.mul_f64(1.0 - (hash_name(name) >> 58) as f64 / 256.0));
        Ok(OpenCluster { config, target, backend, baseline, files, fresh_until })
    }

    fn is_current(&self, config: &Arc<Config>) -> bool {
        Arc::ptr_eq(&self.config, config)
            && !self.fresh_until.remaining().is_zero()
            && !self.files.has_changed()
    }

    fn declared(&self) -> Option<&ClusterConfig> {
        self.config.clusters.get(&self.target.name)
    }

    /// Returns the timeout of the config file, or a shorter one that fits before the deadline.
    fn choose_timeout(&self, deadline: Deadline) -> Duration {
        let wanted = self.declared().and_then(|cluster| cluster.gate.timeout);
        let left = deadline.remaining();
        wanted
            .unwrap_or(self.target.extend_timeout(DEFAULT_TIMEOUT))
            .min(left.saturating_sub(OVERRUN).max(left.mul_f64(0.4)))
    }

    fn choose_options(&self, exporter: &Exporter, deadline: Deadline) -> ObserveOptions {
        let (timeout, now) = (self.choose_timeout(deadline), exporter.environment.now());
        ObserveOptions {
            timeout,
            deep: false,
            for_checks: true,
            occasion: Occasion::Single,
            window: None,
            state_dir: None,
            now,
        }
    }

    async fn observe(&self, exporter: &Exporter, deadline: Deadline) -> Facts {
        let mut facts = self.backend.observe(&self.choose_options(exporter, deadline)).await;
        mark_vouched_members(&mut facts);
        facts
    }
}

/// Returns the time needed for an observation with the cluster's own timeout. The default scrape timeout of Prometheus always counts as
/// enough.
pub(super) fn find_needed_time(config: &Config, name: &str) -> Duration {
    const MOST: Duration = Duration::from_secs(9);
    let declared = config.clusters.get(name).and_then(|cluster| cluster.gate.timeout);
    (declared.unwrap_or(DEFAULT_TIMEOUT) + OVERRUN).min(MOST)
}

fn list_files(cluster: &ClusterConfig) -> impl Iterator<Item = std::path::PathBuf> {
    let others = [&cluster.password_file, &cluster.token_file, &cluster.sasl.jaas_file, &cluster.baseline];
    cluster.tls.list_files().map(|(.., path)| path).chain(others.into_iter().flatten()).cloned()
}

fn count_if_healthy(facts: &Facts) -> Option<usize> {
    (assess_quorum(&facts.common).state == QuorumState::Healthy)
        .then(|| facts.common.reachable_members().count())
}

impl ProbeState {
    pub(super) fn close_connections(&mut self) {
        self.kept = None;
    }

    pub(super) async fn check(
        &mut self,
        name: &str,
        exporter: &Exporter,
        deadline: Deadline,
    ) -> Result<ClusterReport, Failure> {
        let mut open = match self.kept.take().filter(|open| open.is_current(&exporter.config())) {
            Some(open) => open,
            None => self.open_cluster(name, exporter, deadline).await?,
        };
        let timeout = open.choose_timeout(deadline);
        let mut facts = open.observe(exporter, deadline).await;
        // A connection can die unnoticed, and this machine can be busy: new trouble is confirmed on new connections.
        let is_worse = count_if_healthy(&facts) < self.healthy_with;
        if is_worse
            && open.choose_timeout(deadline) >= timeout
            && let Ok(again) = self.open_cluster(name, exporter, deadline.limited_to(timeout / 2)).await
        {
            open = again;
            facts = open.observe(exporter, deadline).await;
        }
        self.healthy_with = count_if_healthy(&facts);
        let is_restarting =
            has_current_mark(open.backend.as_ref(), &facts, deadline.limited_to(MARK_TIMEOUT)).await;
        let selection = open.declared().map(|cluster| cluster.gate.selection.clone()).unwrap_or_default();
        self.add_files(&open, &mut facts, exporter, deadline.limited_to(deadline.remaining() / 2)).await;
        self.add_machines(&open, &selection, &mut facts, exporter, deadline).await;
        exporter.survey(&facts).add_shared(&mut facts);
        survey::add_own_runs(&open.target, &mut facts, exporter.environment.find_state_dir());
        facts.common.baseline.clone_from(&open.baseline);
        let report = judge_cluster(&open, &selection, facts, is_restarting, exporter);
        self.connected =
            self.connected.take().or_else(|| exporter.connected.clone().try_acquire_owned().ok());
        if self.connected.is_none() {
            open.backend.close_connections();
        }
        self.kept = (self.healthy_with.is_some() && !is_worse).then_some(open);
        Ok(report)
    }

    async fn open_cluster(
        &mut self,
        name: &str,
        exporter: &Exporter,
        deadline: Deadline,
    ) -> Result<OpenCluster, Failure> {
        let prepare = || {
            let (name, config, environment) =
                (name.to_owned(), exporter.config(), exporter.environment.clone());
            let lifetime = exporter.limits.refresh;
            move || OpenCluster::open(&name, config, environment.as_ref(), lifetime)
        };
        let opened = self.opening.run(deadline.limited_to(deadline.remaining().mul_f64(0.7)), prepare).await;
        let mut open = opened.ok_or_else(describe_timeout)??;
        open.backend.keep_state(self.memory.clone());
        Ok(open)
    }

    async fn add_files(
        &mut self,
        OpenCluster { target, config, .. }: &OpenCluster,
        facts: &mut Facts,
        exporter: &Exporter,
        deadline: Deadline,
    ) {
        let local = target.members.iter().filter(|(_, member)| member.host == Some(HostSpec::Local));
        if target.snapshots.is_none() && local.clone().next().is_none() {
            return;
        }
        let prepare = || {
            let (files, target, mut facts) =
                (exporter.survey(facts).files.clone(), target.clone(), facts.clone());
            let config = config.clone();
            move || {
                let now = facts.taken_at;
                files.add_files(&target, &mut facts, now);
                survey::add_configured_keys(&config, &mut facts);
                (facts.common.data_dirs, facts.common.backups)
            }
        };
        let key = (facts.common.cluster_ids.clone(), target.snapshots.clone());
        (facts.common.data_dirs, facts.common.backups) = match self.files.get(key, deadline, prepare).await {
            Some(files) => files.clone(),
            None => (
                local.map(|(name, _)| (name.clone(), Observed::unknown(NOT_READ_IN_TIME))).collect(),
                target
                    .snapshots
                    .as_ref()
                    .map(|place| Observed::unknown(format!("{}: {NOT_READ_IN_TIME}", place.display()))),
            ),
        };
    }

    async fn add_machines(
        &mut self,
        open: &OpenCluster,
        selection: &Selection,
        facts: &mut Facts,
        exporter: &Exporter,
        deadline: Deadline,
    ) {
        if self.healthy_with.is_some()
            || !survey::has_known_machines(&open.target)
            || !checks::needs_machines(selection)
        {
            return self.machines.forget_result();
        }
        let silent =
            facts.common.members.iter().filter(|member| !member.reachable).map(|member| member.label());
        let prepare = || {
            let (target, mut facts) = (open.target.clone(), facts.clone());
            let options = open.choose_options(exporter, Deadline::after(super::SURVEY_LIFETIME));
            move || {
                if let Ok(runtime) = tokio::runtime::Builder::new_current_thread().enable_all().build() {
                    runtime.block_on(survey::add_machines(&target, &mut facts, &options));
                    runtime.shutdown_background();
                }
                facts.common.machines
            }
        };
        match self.machines.get(silent.collect(), deadline, prepare).await {
            Some(machines) => survey::set_machines(facts, machines.clone()),
            None => survey::mark_machines_unread(&open.target, facts, NOT_READ_IN_TIME),
        }
    }
}

fn judge_cluster(
    open: &OpenCluster,
    selection: &Selection,
    facts: Facts,
    is_restarting: bool,
    exporter: &Exporter,
) -> ClusterReport {
    let (config, name) = (&open.config, &open.target.name);
    let mut findings = checks::evaluate_checks(&facts, config.find_policy(name), &config.waivers, selection);
    note_expired_waivers(&mut findings, &facts, &config.waivers);
    let judged = JudgedCluster { facts, findings, declared_at: ConfigLocation::find(config, name) };
    let fail_on = open.declared().and_then(|cluster| cluster.gate.fail_on).unwrap_or(FailOn::Critical);
    let mut report = ClusterReport { is_restarting, ..ClusterReport::new(&judged, fail_on) };
    exporter.environment.complete_remedies(&mut report, &judged.facts, &open.target);
    report
}
