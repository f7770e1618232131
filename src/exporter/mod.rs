//! `quorate serve`: checks a cluster of the config file when it is asked to. It only reads, and has no schedule of its own.
//!
//! One thread does all queries. What can wait for a disk, a bucket or a login runs beside it (`background.rs`).
//!
//! `listener.rs` and `routes.rs` are HTTP, and `probe.rs` is one check.

mod background;
mod cluster;
mod connections;
mod listener;
mod overload;
mod own_metrics;
mod probe;
mod routes;

pub use listener::{ListenerFiles, Server};

use crate::backend::Backend;
use crate::config::Config;
use crate::facts::{BackendKind, Facts};
use crate::failure::Failure;
use crate::file_stamps::WatchedFiles;
use crate::report::ClusterReport;
use crate::survey::Survey;
use crate::target::Target;
use crate::transport::Deadline;
use cluster::WatchedCluster;
use jiff::Timestamp;
use own_metrics::Counters;
use std::cell::{RefCell, RefMut};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Semaphore;

/// What machines and buckets say is read again after this time.
const SURVEY_LIFETIME: Duration = Duration::from_secs(60);

const MIN_SURVEY_SECONDS: f64 = 2.0;

/// What the exporter needs of its process.
pub trait Environment: Send + Sync {
    fn now(&self) -> Timestamp;

    fn notify(&self, text: &str);

    fn sudo_uid(&self) -> Option<u32>;

    /// A file without a cluster is an error.
    fn load_config(&self) -> Result<Config, Failure>;

    /// Reads its credentials, and finds its pods or containers.
    fn open_cluster(&self, config: &Config, name: &str) -> Result<(Target, Box<dyn Backend>), Failure>;

    fn start_survey(&self) -> std::io::Result<Survey>;

    fn find_state_dir(&self) -> Option<std::path::PathBuf>;

    /// Completes the commands in the fixes.
    fn complete_remedies(&self, report: &mut ClusterReport, facts: &Facts, target: &Target);
}

pub struct Limits {
    /// Probes and pages at a time.
    pub max_requests: u16,
    /// Clusters whose connections stay open.
    pub max_connected: u16,
    /// After this time, connections are opened and listeners are probed again.
    pub refresh: Duration,
    /// On loopback without a token: the names that clients may use, beside localhost and addresses.
    pub host_names: Vec<String>,
}

struct Exporter {
    environment: Arc<dyn Environment>,
    limits: Limits,
    fleet: RefCell<Fleet>,
    survey: RefCell<(Deadline, Survey)>,
    counters: Counters,
    load: overload::LoadMeter,
    /// A permit for each cluster that may keep its connections.
    connected: Arc<Semaphore>,
}

struct Fleet {
    config: Arc<Config>,
    clusters: BTreeMap<String, Rc<WatchedCluster>>,
    files: WatchedFiles,
    loaded_at: Timestamp,
    /// Why the present file is not in force.
    reload_error: Option<String>,
}

impl Exporter {
    fn new(environment: Arc<dyn Environment>, limits: Limits) -> Result<Exporter, Failure> {
        let config = environment.load_config()?;
        let fleet = Fleet {
            clusters: list_clusters(&config, &BTreeMap::new()),
            files: WatchedFiles::new(config.path.iter().cloned()),
            config: Arc::new(config),
            loaded_at: environment.now(),
            reload_error: None,
        };
        let survey = RefCell::new((Deadline::after(SURVEY_LIFETIME), environment.start_survey()?));
        Ok(Exporter {
            connected: Arc::new(Semaphore::new(limits.max_connected.into())),
            environment,
            limits,
            fleet: RefCell::new(fleet),
            survey,
            counters: Counters::default(),
            load: Default::default(),
        })
    }

    fn config(&self) -> Arc<Config> {
        self.fleet.borrow().config.clone()
    }

    fn find_cluster(&self, name: &str) -> Option<Rc<WatchedCluster>> {
        self.fleet.borrow().clusters.get(name).cloned()
    }

    /// The survey's list of processes must have the servers that have just started.
    fn survey(&self, facts: &Facts) -> RefMut<'_, Survey> {
        let mut survey = self.survey.borrow_mut();
        let age_seconds = survey.0.elapsed_ms() / 1000.0;
        let mut metrics = facts
            .native
            .etcd()
            .into_iter()
            .flat_map(|etcd| &etcd.members)
            .filter_map(|member| member.metrics.known());
        let has_new_process = metrics.any(|metrics| {
            metrics
                .process_start_seconds
                .is_some_and(|start| metrics.read_at.as_second() as f64 - start < age_seconds)
        });
        if (survey.0.remaining().is_zero() || has_new_process && age_seconds > MIN_SURVEY_SECONDS)
            && let Ok(fresh) = self.environment.start_survey()
        {
            *survey = (Deadline::after(SURVEY_LIFETIME), fresh);
        }
        RefMut::map(survey, |(_, survey)| survey)
    }

    /// Every cluster opens its connections again at its next probe.
    async fn reload_config(&self, is_forced: bool) {
        if !self.fleet.borrow_mut().files.take_change() && !is_forced {
            return;
        }
        let environment = self.environment.clone();
        let Ok(loaded) = tokio::task::spawn_blocking(move || environment.load_config()).await else { return };
        let mut fleet = self.fleet.borrow_mut();
        match loaded {
            Ok(config) => {
                let count = crate::value::format_count(config.clusters.len(), "cluster");
                self.environment.notify(&format!("read the config file again: {count}"));
                fleet.clusters = list_clusters(&config, &fleet.clusters);
                fleet.config = Arc::new(config);
                fleet.loaded_at = self.environment.now();
                fleet.reload_error = None;
            }
            Err(failure) => {
                self.environment.notify(&format!("error: {failure}; the earlier config stays in force"));
                failure.hints.iter().for_each(|hint| self.environment.notify(&format!("hint: {hint}")));
                fleet.reload_error = Some(failure.to_string());
            }
        }
    }
}

/// A cluster keeps its counters, members and history while its name leads to one of the same endpoints.
fn list_clusters(
    config: &Config,
    earlier: &BTreeMap<String, Rc<WatchedCluster>>,
) -> BTreeMap<String, Rc<WatchedCluster>> {
    let watch = |name: &String, backend: BackendKind, endpoints: &[String]| {
        let known = earlier.get(name).filter(|known| known.is_at(backend, endpoints)).cloned();
        (name.clone(), known.unwrap_or_else(|| Rc::new(WatchedCluster::new(name, backend, endpoints))))
    };
    config.clusters.iter().map(|(name, cluster)| watch(name, cluster.backend, &cluster.endpoints)).collect()
}
