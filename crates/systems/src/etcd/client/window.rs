//! The time over which counters and latencies are reported: between two readings of this run, else since the last run, else
//! since the server started.

use super::http_pages;
use super::response::MemberDetails;
use crate::backend::ObserveOptions;
use crate::diagnostic;
use crate::facts::*;
use crate::transport::Deadline;
use crate::transport::http::HttpClient;
use futures_util::future::join_all;
use std::time::Duration;

/// Fewer samples than this give no 99th percentile: then the time since the server's start is used.
const MIN_SAMPLES: f64 = 100.0;

/// Reads the metrics of every member again, `interval` after the first reading. `deadline` began at `options.now`.
pub(super) async fn read_metrics_again(
    members: &mut [MemberDetails],
    interval: Duration,
    http: &HttpClient,
    options: &ObserveOptions,
    deadline: Deadline,
) {
    let readings = members.iter_mut().map(|details| async move {
        let Some(first) = details.metrics.known().cloned() else { return };
        let since_first =
            deadline.elapsed_ms() / 1000.0 - first.read_at.duration_since(options.now).as_secs_f64();
        diagnostic::pause(interval.saturating_sub(Duration::from_secs_f64(since_first.max(0.0)))).await;
        details.metrics = http_pages::fetch_metrics(&details.metrics_url, http, options, deadline).await;
        details.earlier = Some(first);
    });
    join_all(readings).await;
}

/// Earlier metrics of the process that answers now.
#[derive(Debug, Clone, Copy)]
pub(super) struct EarlierMetrics<'a> {
    metrics: &'a EtcdMetrics,
    window: Window,
}

impl<'a> EarlierMetrics<'a> {
    /// The earlier metrics of this run, or else of the last run; `None` if the process has restarted since.
    pub(super) fn choose(
        now: &EtcdMetrics,
        first: Option<&'a EtcdMetrics>,
        last_run: Option<&'a EtcdMetrics>,
    ) -> Option<EarlierMetrics<'a>> {
        let metrics = first.or(last_run).filter(|then| is_same_process(now, then))?;
        let seconds = read_at_seconds(now) - read_at_seconds(metrics);
        let window =
            if first.is_some() { Window::Measured { seconds } } else { Window::SinceLastRun { seconds } };
        (seconds > 0.0).then_some(EarlierMetrics { metrics, window })
    }
}

fn is_same_process(now: &EtcdMetrics, then: &EtcdMetrics) -> bool {
    match (now.process_start_seconds, then.process_start_seconds) {
        (Some(a), Some(b)) => (a - b).abs() < 1.0,
        _ => false,
    }
}

fn read_at_seconds(metrics: &EtcdMetrics) -> f64 {
    metrics.read_at.as_millisecond() as f64 / 1000.0
}

fn window_since_start(now: &EtcdMetrics) -> Window {
    Window::SinceStart { seconds: now.process_start_seconds.map(|start| read_at_seconds(now) - start) }
}

/// The growth of the counters since the earlier metrics, else since the server's start.
pub(super) fn build_window(now: &EtcdMetrics, earlier: Option<&EarlierMetrics<'_>>) -> EtcdWindow {
    let base = earlier.map(|e| e.metrics.counters.clone()).unwrap_or_default();
    let grown = |now: Option<f64>, then: Option<f64>| now.map(|n| (n - then.unwrap_or(0.0)).max(0.0));
    let a = &now.counters;
    let b = &base;
    let fsyncs =
        now.wal_fsync.as_ref().and_then(|all| match earlier.and_then(|e| e.metrics.wal_fsync.as_ref()) {
            Some(then) => all.difference_since(then),
            None => Some(all.clone()),
        });
    EtcdWindow {
        slowest_fsync_ms: fsyncs
            .and_then(|fsyncs| fsyncs.quantile_bounds(1.0))
            .map_or(0.0, |(low, _)| low * 1000.0),
        window: earlier.map_or_else(|| window_since_start(now), |e| e.window),
        grown: EtcdCounters {
            leader_changes: grown(a.leader_changes, b.leader_changes),
            proposals_failed: grown(a.proposals_failed, b.proposals_failed),
            heartbeat_failures: grown(a.heartbeat_failures, b.heartbeat_failures),
            slow_reads: grown(a.slow_reads, b.slow_reads),
            failed_reads: grown(a.failed_reads, b.failed_reads),
            slow_applies: grown(a.slow_applies, b.slow_applies),
            peer_sent_failures: grown(a.peer_sent_failures, b.peer_sent_failures),
        },
        peer_sent_failures: now
            .peer_sent_failures
            .iter()
            .map(|(peer, failed)| {
                let then = earlier.and_then(|e| e.metrics.peer_sent_failures.get(peer)).copied();
                (peer.clone(), (failed - then.unwrap_or(0.0)).max(0.0))
            })
            .collect(),
        peer_rtt: now
            .peer_rtt
            .iter()
            .filter_map(|(peer, histogram)| {
                let then = earlier.and_then(|e| e.metrics.peer_rtt.get(peer));
                let grown =
                    then.map_or_else(|| Some(histogram.clone()), |t| histogram.difference_since(t))?;
                Some((peer.clone(), grown))
            })
            .collect(),
    }
}

/// Since the metrics of a run before the last one, else since the server's start.
pub(super) fn build_longer_window(now: &EtcdMetrics, then: Option<&EtcdMetrics>) -> LongerWindow<EtcdWindow> {
    let earlier = EarlierMetrics::choose(now, None, then).map(|earlier| EarlierMetrics {
        window: Window::SinceEarlierRun { seconds: earlier.window.seconds().unwrap_or_default() },
        ..earlier
    });
    LongerWindow {
        counters: Observed::Known(build_window(now, earlier.as_ref())),
        log_sync: sync_latency(now, earlier.as_ref(), |metrics| metrics.wal_fsync.as_ref()),
        store_commit: sync_latency(now, earlier.as_ref(), |metrics| metrics.backend_commit.as_ref()),
    }
}

pub(super) type SelectHistogram = fn(&EtcdMetrics) -> Option<&Histogram>;

/// The latency since the earlier metrics if there are enough samples, else since the server's start.
pub(super) fn sync_latency(
    now: &EtcdMetrics,
    earlier: Option<&EarlierMetrics<'_>>,
    select: SelectHistogram,
) -> Observed<SyncLatency> {
    let Some(all) = select(now) else {
        return Observed::unknown("this version publishes no such metric");
    };
    let recent = earlier.and_then(|e| {
        let grown = all.difference_since(select(e.metrics)?)?;
        let enough = grown.count >= MIN_SAMPLES;
        enough.then(|| SyncLatency::from_histogram(&grown, e.window)).flatten()
    });
    let latency = recent.or_else(|| SyncLatency::from_histogram(all, window_since_start(now)));
    Observed::from_option(latency, "nothing was synced yet")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Metrics read `at` seconds after a start at 1000 s, with fast fsyncs (1 ms bucket) and slow ones (8 ms bucket).
    fn metrics(at: i64, fast: f64, slow: f64) -> EtcdMetrics {
        let all = fast + slow;
        EtcdMetrics {
            process_start_seconds: Some(1000.0),
            read_at: jiff::Timestamp::from_second(1000 + at).expect("a valid time"),
            counters: EtcdCounters { leader_changes: Some(fast), ..EtcdCounters::default() },
            wal_fsync: Some(Histogram {
                buckets: vec![(0.001, fast), (0.008, all)],
                count: all,
                sum: all / 1000.0,
            }),
            ..EtcdMetrics::default()
        }
    }

    fn fsync_latency(now: &EtcdMetrics, earlier: Option<&EarlierMetrics<'_>>) -> SyncLatency {
        *sync_latency(now, earlier, |m| m.wal_fsync.as_ref()).known().expect("has samples")
    }

    #[test]
    fn this_runs_first_look_is_preferred_to_the_previous_run() {
        let (last, first, now) = (metrics(10, 1.0, 0.0), metrics(50, 5.0, 0.0), metrics(60, 7.0, 0.0));
        let measured = EarlierMetrics::choose(&now, Some(&first), Some(&last)).expect("the same process");
        assert_eq!(build_window(&now, Some(&measured)).window, Window::Measured { seconds: 10.0 });
        assert_eq!(build_window(&now, Some(&measured)).grown.leader_changes, Some(2.0));
        let since = EarlierMetrics::choose(&now, None, Some(&last)).expect("the same process");
        assert_eq!(build_window(&now, Some(&since)).window, Window::SinceLastRun { seconds: 50.0 });
        assert_eq!(build_window(&now, None).window, Window::SinceStart { seconds: Some(60.0) });
    }

    #[test]
    fn a_restart_between_two_looks_counts_from_the_start() {
        let first = EtcdMetrics { process_start_seconds: Some(500.0), ..metrics(50, 9.0, 0.0) };
        let now = metrics(60, 3.0, 0.0);
        assert!(EarlierMetrics::choose(&now, Some(&first), None).is_none());
        assert!(EarlierMetrics::choose(&metrics(40, 1.0, 0.0), None, Some(&metrics(50, 1.0, 0.0))).is_none());
    }

    #[test]
    fn a_window_of_few_samples_gives_way_to_the_time_since_start() {
        let (then, busy, idle) =
            (metrics(10, 10_000.0, 0.0), metrics(20, 10_000.0, 200.0), metrics(20, 10_000.0, 50.0));
        let latency = fsync_latency(&busy, EarlierMetrics::choose(&busy, Some(&then), None).as_ref());
        assert_eq!(
            (latency.p99_low_ms, latency.samples, latency.window),
            (1.0, 200, Window::Measured { seconds: 10.0 })
        );
        let latency = fsync_latency(&idle, EarlierMetrics::choose(&idle, Some(&then), None).as_ref());
        assert_eq!(
            (latency.p99_low_ms, latency.samples, latency.window),
            (0.0, 10_050, Window::SinceStart { seconds: Some(20.0) })
        );
    }
}
