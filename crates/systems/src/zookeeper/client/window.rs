//! The time over which metrics are reported: since earlier metrics of the same process, else since it started.

use crate::facts::{LongerWindow, Observed, SyncLatency, Window, ZookeeperMetrics, ZookeeperWindow};

/// `None` on versions and pages without it.
fn uptime_ms(metrics: &ZookeeperMetrics) -> Option<f64> {
    metrics.numbers.get("uptime").copied()
}

fn seconds_between(now: &ZookeeperMetrics, then: &ZookeeperMetrics) -> f64 {
    now.read_at.duration_since(then.read_at).as_secs_f64()
}

/// Whether both readings are of one process: its uptime covers the time between them, or an election has reset the uptime. A
/// counter that fell was reset, which counts as a restart.
fn is_same_process(now: &ZookeeperMetrics, then: &ZookeeperMetrics) -> bool {
    let seconds = seconds_between(now, then);
    let up = uptime_ms(now).is_some_and(|up| up / 1000.0 + 1.0 >= seconds);
    let fell = |names: &[&str]| names.iter().any(|name| now.numbers.get(*name) < then.numbers.get(*name));
    let had_election = now.numbers.get("looking_count") > then.numbers.get("looking_count");
    let kept_counters = !fell(&["fsynctime_cnt", "looking_count", "election_time_cnt", "election_time_sum"]);
    seconds > 0.0 && kept_counters && if up { !fell(&["packets_received"]) } else { had_election }
}

pub(super) fn build_window(
    now: &ZookeeperMetrics,
    then: Option<&ZookeeperMetrics>,
    measured: bool,
) -> Observed<ZookeeperWindow> {
    let Some(then) = then else { return Observed::unknown("there are no earlier metrics to compare with") };
    if !is_same_process(now, then) {
        return Observed::unknown("the server has restarted since the earlier metrics");
    }
    let seconds = seconds_between(now, then);
    // Some counters belong to the server's role: an election resets them.
    let grown = now.numbers.iter().filter_map(|(name, value)| {
        let growth = value - then.numbers.get(name)?;
        (growth >= 0.0).then(|| (name.clone(), growth))
    });
    Observed::Known(ZookeeperWindow {
        window: if measured { Window::Measured { seconds } } else { Window::SinceLastRun { seconds } },
        grown: grown.collect(),
    })
}

/// Since the metrics of a run before the last one, else since the server's start.
pub(super) fn build_longer_window(
    now: &ZookeeperMetrics,
    then: Option<&ZookeeperMetrics>,
) -> LongerWindow<ZookeeperWindow> {
    let mut counters = build_window(now, then, false);
    if let Observed::Known(counted) = &mut counters {
        counted.window = Window::SinceEarlierRun { seconds: counted.window.seconds().unwrap_or_default() };
    }
    LongerWindow { log_sync: sync_latency(now, &counters), store_commit: Observed::default(), counters }
}

/// Fewer samples than this give no 99th percentile.
const MIN_SAMPLES: f64 = 100.0;

/// Bounds for the fsync latency of the log. Servers report count, sum and maximum in whole milliseconds: at most one sample in a
/// hundred exceeds a hundred times the mean, and none the maximum.
pub(super) fn sync_latency(
    metrics: &ZookeeperMetrics,
    window: &Observed<ZookeeperWindow>,
) -> Observed<SyncLatency> {
    let number = |name: &str| metrics.numbers.get(name).copied();
    let (Some(count), Some(sum)) = (number("fsynctime_cnt"), number("fsynctime_sum")) else {
        return Observed::unknown(
            "this version does not report the fsync latency of its log (3.6 and later do)",
        );
    };
    let in_window = window
        .known()
        .and_then(|w| Some((w.window, *w.grown.get("fsynctime_cnt")?, *w.grown.get("fsynctime_sum")?)));
    let since_start = (Window::SinceStart { seconds: uptime_ms(metrics).map(|ms| ms / 1000.0) }, count, sum);
    let (window, count, sum) = in_window.filter(|(_, count, _)| *count >= MIN_SAMPLES).unwrap_or(since_start);
    if count <= 0.0 {
        return Observed::unknown("nothing was written to the log yet");
    }
    let mean_ms = sum / count;
    let by_mean = 100.0 * (mean_ms + 1.0);
    let slowest = number("fsynctime_max").map(|max| max + 1.0);
    Observed::Known(SyncLatency {
        p99_low_ms: if count < MIN_SAMPLES { slowest.map_or(0.0, |s| s - 1.0) } else { 0.0 },
        p99_high_ms: Some(slowest.map_or(by_mean, |slowest| slowest.min(by_mean))),
        p99_ms: None,
        slowest_only: count < MIN_SAMPLES,
        samples: count as u64,
        mean_ms,
        over_100ms: 0.0,
        window,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn metrics_at(at: &str, pairs: &[(&str, f64)]) -> ZookeeperMetrics {
        ZookeeperMetrics {
            source: "mntr".into(),
            read_at: at.parse().expect("a time"),
            numbers: pairs.iter().map(|(name, value)| ((*name).to_owned(), *value)).collect(),
        }
    }

    #[test]
    fn a_restart_is_no_window() {
        let then = metrics_at("2026-11-24T12:00:00Z", &[("uptime", 1e6), ("fsynctime_cnt", 10.0)]);
        let now = metrics_at("2026-11-24T12:01:00Z", &[("uptime", 1.06e6), ("fsynctime_cnt", 12.0)]);
        let window = build_window(&now, Some(&then), false);
        assert_eq!(window.known().map(|w| w.grown["fsynctime_cnt"]), Some(2.0));
        let restarted = metrics_at("2026-11-24T12:01:00Z", &[("uptime", 5e3), ("fsynctime_cnt", 12.0)]);
        assert!(build_window(&restarted, Some(&then), false).known().is_none());
        assert!(build_window(&now, None, false).known().is_none());
    }

    #[test]
    fn an_election_is_no_restart() {
        let then = metrics_at(
            "2026-11-24T12:00:00Z",
            &[("uptime", 1e6), ("looking_count", 1.0), ("fsynctime_cnt", 10.0), ("packets_received", 90.0)],
        );
        let now = |looked, synced| {
            let pairs = [
                ("uptime", 5e3),
                ("looking_count", looked),
                ("fsynctime_cnt", synced),
                ("packets_received", 2.0),
            ];
            metrics_at("2026-11-24T12:01:00Z", &pairs)
        };
        let window = build_window(&now(2.0, 12.0), Some(&then), false);
        let window = window.known().expect("one process");
        assert_eq!((window.grown["looking_count"], window.grown.get("packets_received")), (1.0, None));
        assert!(build_window(&now(1.0, 12.0), Some(&then), false).known().is_none());
        assert!(build_window(&now(2.0, 3.0), Some(&then), false).known().is_none());
    }

    #[test]
    fn bounds_hold_whatever_the_samples_were() {
        let of = |pairs: &[(&str, f64)]| {
            sync_latency(&metrics_at("2026-11-24T12:00:00Z", pairs), &Observed::default())
        };
        let few = of(&[("fsynctime_cnt", 4.0), ("fsynctime_sum", 6.0), ("fsynctime_max", 3.0)]);
        let few = few.known().expect("told");
        assert!(few.slowest_only && few.p99_low_ms == 3.0 && few.p99_high_ms == Some(4.0));
        let many = of(&[("fsynctime_cnt", 1000.0), ("fsynctime_sum", 500.0), ("fsynctime_max", 900.0)]);
        assert_eq!(many.known().and_then(|l| l.p99_high_ms), Some(150.0));
        assert!(of(&[("znode_count", 4.0)]).reason().is_some_and(|why| why.as_str().contains("3.6")));
    }
}
