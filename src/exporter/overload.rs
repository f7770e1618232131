//! Whether the exporter is too busy to tell a silent cluster from one whose answer it has not read in time.

use crate::checks::ClusterVerdict;
use crate::finding::Status;
use crate::quorum::QuorumState;
use crate::report::ClusterReport;
use crate::transport::Deadline;
use crate::trust;
use std::cell::Cell;
use std::time::Duration;

/// Fewer probes at a time are no load of its own, whatever else the machine does.
const MANY_PROBES: usize = 16;

const TICK: Duration = Duration::from_millis(250);
/// The share of a tick that its timer is late, or that the thread waits for a processor.
const MOST_DELAY: f64 = 0.1;

/// An overload lasts so long after its last sign: about one scrape timeout.
const AFTERMATH: Duration = Duration::from_secs(10);

/// Trouble that so many probes in a row have seen, or all probes of this time, is reported also under load.
const MOST_DOUBTS: u32 = 10;
const LONGEST_DOUBT: Duration = Duration::from_secs(180);

/// If a greater share of the recent results of all clusters is in doubt, a healthy cluster can be so for any time.
const MOST_DOUBTED_SHARE: f64 = 0.25;
const RECENT_RESULTS: f64 = 50.0;

#[derive(Default)]
pub(super) struct LoadMeter {
    doubted_share: Cell<f64>,
    probes: Cell<usize>,
    overloaded_until: Cell<Option<Deadline>>,
}

impl LoadMeter {
    /// A probe that ends within a tick costs nothing.
    pub(super) async fn watch<T>(&self, probe: impl Future<Output = T>) -> T {
        self.probes.update(|count| count + 1);
        let measure = async {
            let mut waited_before: Option<f64> = None;
            loop {
                let tick = Deadline::after(TICK);
                tokio::time::sleep(TICK).await;
                let (tick_ms, is_many) = (tick.elapsed_ms(), self.probes.get() >= MANY_PROBES);
                let waited = is_many.then(read_waited_ms).flatten();
                let queued_ms = waited.zip(waited_before).map_or(0.0, |(now, before)| now - before);
                if is_many && queued_ms.max(tick_ms - TICK.as_secs_f64() * 1000.0) > MOST_DELAY * tick_ms {
                    self.overloaded_until.set(Some(Deadline::after(AFTERMATH)));
                }
                waited_before = waited;
            }
        };
        let result = tokio::select! {
            result = probe => result,
            never = measure => never,
        };
        self.probes.update(|count| count - 1);
        result
    }

    pub(super) fn is_overloaded(&self) -> bool {
        self.overloaded_until.get().is_some_and(|until| !until.remaining().is_zero())
    }
}

/// For a processor, since this thread began (Documentation/scheduler/sched-stats.rst of Linux).
fn read_waited_ms() -> Option<f64> {
    Some(trust::read_text("/proc/thread-self/schedstat").ok()?.split(' ').nth(1)?.parse::<f64>().ok()? / 1e6)
}

/// Counts, for one cluster, how many results in a row a lack of time could explain.
#[derive(Default)]
pub(super) struct Doubts {
    count: Cell<u32>,
    until: Cell<Option<Deadline>>,
}

impl Doubts {
    /// Whether this result is withheld.
    pub(super) fn withholds(&self, report: &ClusterReport, load: &LoadMeter) -> bool {
        let is_doubted = may_be_late(report);
        load.doubted_share.update(|share| share + (f64::from(is_doubted) - share) / RECENT_RESULTS);
        let is_one_of_many = load.doubted_share.get() > MOST_DOUBTED_SHARE && !self.have_lasted();
        self.count.update(|count| match (is_doubted, load.is_overloaded()) {
            (false, _) => 0,
            (true, true) if is_one_of_many => 1,
            (true, true) => count.saturating_add(1),
            (true, false) => MOST_DOUBTS,
        });
        if self.count.get() <= 1 {
            self.until.set((self.count.get() == 1).then(|| Deadline::after(LONGEST_DOUBT)));
        }
        self.count.get() > 0 && !self.have_lasted()
    }

    pub(super) fn have_lasted(&self) -> bool {
        self.count.get() >= MOST_DOUBTS || self.until.get().is_some_and(|until| until.remaining().is_zero())
    }
}

/// A refused connection, a bad certificate or a member that says that it has no leader is not the work of a busy machine.
fn may_be_late(report: &ClusterReport) -> bool {
    let is_slow = report
        .findings
        .iter()
        .any(|finding| finding.check == "linearizable-read" && finding.status == Status::Fail);
    (report.quorum.state != QuorumState::Healthy || report.worst == ClusterVerdict::Unknown || is_slow)
        && report.members.iter().all(|member| member.role != "leaderless")
        && report
            .unreachable
            .iter()
            .all(|address| matches!(address.diagnosis, "no-answer" | "connect-timeout" | "address-unknown"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::values::FailOn;
    use crate::report::UnreachableReport;

    fn build_report(diagnosis: &'static str) -> ClusterReport {
        let failure = super::super::cluster::describe_timeout();
        let report = ClusterReport::from_failure("prod", &Default::default(), FailOn::Critical, &failure);
        ClusterReport {
            unreachable: vec![UnreachableReport {
                endpoint: String::new(),
                diagnosis,
                detail: String::new(),
            }],
            ..report
        }
    }

    fn build_overload() -> LoadMeter {
        LoadMeter { overloaded_until: Some(Deadline::after(LONGEST_DOUBT)).into(), ..LoadMeter::default() }
    }

    #[test]
    fn under_load_silence_is_reported_only_when_it_lasts() {
        let (doubts, silent, load) = (Doubts::default(), build_report("no-answer"), build_overload());
        let withheld: Vec<bool> = (0..12).map(|_| doubts.withholds(&silent, &load)).collect();
        assert_eq!(withheld, [&[true; 9][..], &[false; 3]].concat());
        let (doubts, load) = (Doubts::default(), build_overload());
        assert!(doubts.withholds(&silent, &load));
        doubts.until.set(Some(Deadline::after(Duration::ZERO)));
        assert!(!doubts.withholds(&silent, &load), "it is probed rarely");
        assert!(!Doubts::default().withholds(&build_report("connection-refused"), &load));
        let doubts = Doubts::default();
        assert!(
            !doubts.withholds(&silent, &LoadMeter::default()) && !doubts.withholds(&silent, &load),
            "it was seen without load"
        );
    }

    #[test]
    fn silence_of_many_clusters_under_load_is_the_exporters_own() {
        let (silent, load) = (build_report("no-answer"), build_overload());
        let clusters: [Doubts; 20] = Default::default();
        assert!((0..30).all(|_| clusters.iter().all(|doubts| doubts.withholds(&silent, &load))));
    }
}
