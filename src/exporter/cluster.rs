//! One cluster of the exporter: at most one probe at a time, and its last result.

use super::Exporter;
use super::overload::Doubts;
use super::probe::{ProbeState, find_needed_time};
use crate::checks::{ClusterVerdict, Concern};
use crate::config::values::FailOn;
use crate::facts::BackendKind;
use crate::failure::Failure;
use crate::finding::Status;
use crate::quorum::QuorumState;
use crate::render::{Page, Style, write_prometheus};
use crate::report::fsync_history::FsyncHistory;
use crate::report::{CheckReport, ClusterReport};
use crate::transport::Deadline;
use futures_util::FutureExt;
use futures_util::future::{LocalBoxFuture, Shared};
use hyper::body::Bytes;
use jiff::Timestamp;
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;

/// A probe keeps to its deadline by itself. This is for one that does not.
const GRACE: Duration = Duration::from_millis(100);

/// So much more time must a request have than a probe that was cut short.
const WORTH_REPEATING: Duration = Duration::from_secs(1);

pub(super) struct WatchedCluster {
    name: String,
    backend: BackendKind,
    endpoints: Vec<String>,
    running: RefCell<Option<Shared<LocalBoxFuture<'static, ProbeResult>>>>,
    /// The latest deadline of the requests that wait for the running probe. The next one gets it if that one was cut short.
    awaited_until: Cell<Option<Deadline>>,
    /// `None` while the probe has it.
    state: RefCell<Option<ProbeState>>,
    doubts: Doubts,
    pub(super) last: RefCell<Option<LastResult>>,
}

#[derive(Clone, Default)]
struct ProbeResult {
    metrics: Bytes,
    /// The probe's deadline, if that was too near to tell a slow cluster from a silent one.
    cut_short_by: Option<Deadline>,
}

pub(super) struct LastResult {
    /// The report, without the checks that passed.
    pub(super) report: ClusterReport,
    pub(super) checked_at: Timestamp,
    pub(super) fsync: FsyncHistory,
}

impl WatchedCluster {
    pub(super) fn new(name: &str, backend: BackendKind, endpoints: &[String]) -> WatchedCluster {
        WatchedCluster {
            name: name.to_owned(),
            backend,
            endpoints: endpoints.to_vec(),
            running: RefCell::default(),
            awaited_until: Cell::default(),
            state: RefCell::default(),
            doubts: Doubts::default(),
            last: RefCell::default(),
        }
    }

    pub(super) fn is_at(&self, backend: BackendKind, endpoints: &[String]) -> bool {
        self.backend == backend && self.endpoints.iter().any(|own| endpoints.contains(own))
    }

    /// Returns its metrics. Requests at the same time share one probe, which goes on if they leave. One that was cut short counts
    /// only for requests with no more time.
    pub(super) async fn probe(self: Rc<Self>, exporter: Rc<Exporter>, deadline: Deadline) -> Bytes {
        let began = exporter.environment.now();
        loop {
            let latest =
                self.awaited_until.get().into_iter().chain([deadline]).max_by_key(Deadline::remaining);
            self.awaited_until.set(latest);
            let start = || {
                let deadline = self.awaited_until.take().unwrap_or(deadline);
                let task = tokio::task::spawn_local(self.clone().run_probe(exporter.clone(), deadline));
                task.map(Result::unwrap_or_default).boxed_local().shared()
            };
            let running = self.running.borrow_mut().get_or_insert_with(start).clone();
            // The probe of another request can have a later deadline.
            let Some(result) = deadline.extended_by(GRACE * 2).run(running).await else {
                if exporter.load.is_overloaded() && !self.doubts.have_lasted() {
                    return report_overload(&exporter);
                }
                return draw_metrics(self.report_failure(&exporter, &describe_timeout()), began, deadline).1;
            };
            if result
                .cut_short_by
                .is_none_or(|other| deadline.remaining() < other.remaining() + WORTH_REPEATING)
            {
                return result.metrics;
            }
        }
    }

    async fn run_probe(self: Rc<Self>, exporter: Rc<Exporter>, deadline: Deadline) -> ProbeResult {
        let began = exporter.environment.now();
        let has_time = deadline.remaining() >= find_needed_time(&exporter.config(), &self.name);
        let mut state = self.state.take().unwrap_or_default();
        let check = Box::pin(state.check(&self.name, &exporter, deadline));
        let checked = exporter.load.watch(deadline.extended_by(GRACE).run(check)).await;
        let report = checked.unwrap_or_else(|| Err(describe_timeout())).unwrap_or_else(|failure| {
            state.close_connections();
            self.report_failure(&exporter, &failure)
        });
        exporter.counters.count_probe(deadline.elapsed_ms());
        self.state.replace(Some(state));
        self.running.take();
        if self.doubts.withholds(&report, &exporter.load) {
            return ProbeResult { metrics: report_overload(&exporter), cut_short_by: None };
        }
        let (report, metrics) = draw_metrics(report, began, deadline);
        let is_whole = |cluster: &ClusterReport| {
            cluster.quorum.state == QuorumState::Healthy
                && cluster.verdicts.get(Concern::Availability) != Some(ClusterVerdict::Unknown)
        };
        let counts = has_time || report.clusters.iter().all(is_whole);
        if counts {
            report.clusters.into_iter().for_each(|cluster| self.keep_result(cluster, began));
            self.awaited_until.take();
        }
        ProbeResult { metrics, cut_short_by: (!counts).then_some(deadline) }
    }

    fn report_failure(&self, exporter: &Exporter, failure: &Failure) -> ClusterReport {
        ClusterReport::from_failure(&self.name, &exporter.config(), FailOn::Critical, failure)
    }

    fn keep_result(&self, mut report: ClusterReport, checked_at: Timestamp) {
        report.findings.retain(|finding| finding.status != Status::Pass);
        report.findings.shrink_to_fit();
        report.findings.iter_mut().for_each(|finding| finding.evidence = Box::default());
        let mut fsync = self.last.take().map(|last| last.fsync).unwrap_or_default();
        fsync.add_report(&report, checked_at.as_second());
        self.last.replace(Some(LastResult { report, checked_at, fsync }));
    }
}

/// Returns the metrics that are served in place of a result.
fn report_overload(exporter: &Exporter) -> Bytes {
    exporter.counters.withheld.update(|count| count + 1);
    Bytes::from_static(
        b"# HELP quorate_probe_overloaded 1 in place of a result that the load of the exporter may have spoiled; else absent.\n\
          # TYPE quorate_probe_overloaded gauge\nquorate_probe_overloaded 1\n",
    )
}

fn draw_metrics(cluster: ClusterReport, began: Timestamp, deadline: Deadline) -> (CheckReport, Bytes) {
    let report = CheckReport::new(began, deadline.elapsed_ms() as u64, vec![cluster]);
    let metrics = Page::draw(Style::FILE, |page| write_prometheus(&report, page)).unwrap_or_default();
    (report, metrics.into())
}

pub(super) fn describe_timeout() -> Failure {
    Failure::failed("the check did not end within the scrape timeout")
        .hint("raise scrape_timeout in Prometheus")
}
