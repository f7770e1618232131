//! The metrics of all systems in the same terms, and what several readings of them add up to.

use super::stages::{Stage, StageTime, TimerTotals, list_stage_times};
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The most kinds of requests for one member. The rarest are left out.
const MAX_KINDS: usize = 40;

/// A level that can rise and fall.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Gauge {
    /// etcd: the pages in use, with the history. ZooKeeper: paths and values.
    DataBytes,
    /// etcd's database file.
    FileBytes,
    /// The limit of that file.
    QuotaBytes,
    /// Keys or znodes.
    Keys,
    /// Instances of services in Consul's catalog.
    Services,
    /// Watches, or Consul's blocking queries.
    Watches,
    /// etcd's leases, ZooKeeper's sessions, or those of Consul that have a TTL.
    Sessions,
    /// Of ZooKeeper, since its start.
    LargestAnswerBytes,
    /// Requests that wait.
    Queued,
    /// What the runtime holds of the machine's memory.
    MemoryBytes,
    /// Of that, what is in use.
    HeapBytes,
    /// Go's threads of execution.
    Goroutines,
    /// Files and sockets.
    OpenFiles,
    /// Their limit.
    OpenFilesLimit,
    /// Leases that Vault has given up revoking.
    IrrevocableLeases,
}

/// An amount that only grows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Counter {
    /// Entries of the log.
    Commits,
    /// Their size.
    WrittenBytes,
    /// To clients.
    SentBytes,
    /// Notifications of watches.
    WatchEvents,
    /// Connections that clients opened.
    Connects,
    /// Connections or requests that a limit of the server refused.
    Refusals,
    /// Sessions or leases that ran out.
    Expiries,
    /// Writes of the log to the disk.
    Syncs,
    /// The time that they took.
    SyncSeconds,
    /// Of the process.
    CpuSeconds,
    /// Entries that etcd has applied since its start. Its count of commits goes on after a restart.
    AppliedEntries,
    /// Requests that took etcd more than 100 ms.
    SlowRequests,
    /// Reads that a server has answered from its own data.
    Queries,
    /// Tokens and leases that Vault has issued.
    Grants,
    /// Logins that ZooKeeper has refused.
    FailedLogins,
}

/// What a server has counted of one kind of request.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct RequestTotals {
    pub count: f64,
    /// How many `seconds` is about. A member also executes the writes that others have received.
    pub timed: f64,
    pub seconds: f64,
    pub bytes: f64,
    /// The failed requests, by error.
    pub failed: BTreeMap<String, f64>,
    pub is_detail: bool,
}

/// The metrics of one member at one time.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Reading {
    pub at: Timestamp,
    /// Set if it counts only one interval, and not the time since the server's start: its name and its seconds.
    pub interval: Option<(String, f64)>,
    pub requests: BTreeMap<String, RequestTotals>,
    pub gauges: BTreeMap<Gauge, f64>,
    pub counters: BTreeMap<Counter, f64>,
    /// Parts of the counters, by the mount or the limit that they are about.
    pub counter_parts: BTreeMap<(Counter, String), f64>,
    /// The key includes the peer for a stage that is timed for each peer.
    pub timers: BTreeMap<(Stage, Option<String>), TimerTotals>,
    /// What this server does not publish, and why.
    pub lacks: Option<(super::Topic, &'static str)>,
}

/// What one member did during the window.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Usage {
    /// The time that the rates are about. Consul publishes whole intervals of 10 s.
    pub seconds: f64,
    /// The most frequent first.
    pub requests: Vec<RequestKind>,
    /// At the end.
    pub gauges: BTreeMap<Gauge, f64>,
    /// Their change in a second.
    pub trends: BTreeMap<Gauge, f64>,
    /// Growth in a second.
    pub rates: BTreeMap<Counter, f64>,
    /// Since the server's start, where it counts that.
    pub totals: BTreeMap<Counter, f64>,
    /// The parts of the window.
    pub samples: Vec<Sample>,
    /// Where its requests have spent their time.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub stages: Vec<StageTime>,
    /// Of each rate that the server counts by mount or by limit, the largest part.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub largest_parts: BTreeMap<Counter, RatePart>,
}

/// A part of a rate.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct RatePart {
    /// The mount or the limit.
    pub name: String,
    /// Its own rate.
    pub per_second: f64,
}

/// One kind of request, in the system's own words.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct RequestKind {
    /// Such as `Range`.
    pub kind: String,
    /// Whether these requests are also counted under a wider kind.
    pub is_detail: bool,
    /// Received from clients.
    pub per_second: f64,
    /// `null` if the server does not time it. etcd leaves out the wait for the quorum.
    pub mean_ms: Option<f64>,
    /// Time spent on it in each second. Requests can run side by side.
    pub busy_seconds: f64,
    /// Of values, where the server counts them.
    pub bytes_per_second: f64,
    /// With an error.
    pub failed_per_second: f64,
    /// The most frequent one.
    pub error: Option<String>,
}

/// One part of the window.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Sample {
    /// Its end.
    #[schemars(with = "String")]
    pub at: Timestamp,
    /// Of all kinds.
    pub requests_per_second: f64,
    /// Mean time of a request.
    pub request_ms: Option<f64>,
    /// Mean time of a write of the log to the disk.
    pub sync_ms: Option<f64>,
}

impl RequestKind {
    /// Adds the requests of another member. The mean is that of the slower member.
    pub(super) fn add(&mut self, other: &RequestKind) {
        if other.failed_per_second > self.failed_per_second {
            self.error.clone_from(&other.error);
        }
        self.per_second += other.per_second;
        self.mean_ms = self.mean_ms.into_iter().chain(other.mean_ms).reduce(f64::max);
        self.busy_seconds = self.busy_seconds.max(other.busy_seconds);
        self.bytes_per_second += other.bytes_per_second;
        self.failed_per_second += other.failed_per_second;
    }
}

impl RequestTotals {
    /// `sign` is 1 or -1.
    fn add(&mut self, other: &RequestTotals, sign: f64) {
        self.count += sign * other.count;
        self.timed += sign * other.timed;
        self.seconds += sign * other.seconds;
        self.bytes += sign * other.bytes;
        self.is_detail |= other.is_detail;
        for (error, count) in &other.failed {
            *self.failed.entry(error.clone()).or_default() += sign * count;
        }
    }
}

impl Reading {
    pub fn add_time(&mut self, stage: Stage, peer: Option<String>, count: f64, seconds: f64) {
        let totals = self.timers.entry((stage, peer)).or_default();
        totals.count += count;
        totals.seconds += seconds;
    }

    fn find_largest_parts(&self, seconds: f64) -> BTreeMap<Counter, RatePart> {
        let mut parts = Vec::from_iter(&self.counter_parts);
        parts.sort_by(|a, b| a.1.total_cmp(b.1));
        let describe = |((counter, name), amount): (&(Counter, String), &f64)| {
            (*counter, RatePart { name: name.clone(), per_second: amount / seconds })
        };
        parts.into_iter().map(describe).collect()
    }

    fn add(&mut self, other: &Reading, sign: f64) {
        for (kind, totals) in &other.requests {
            self.requests.entry(kind.clone()).or_default().add(totals, sign);
        }
        for (counter, amount) in &other.counters {
            *self.counters.entry(*counter).or_default() += sign * amount;
        }
        for (part, amount) in &other.counter_parts {
            *self.counter_parts.entry(part.clone()).or_default() += sign * amount;
        }
        for ((stage, peer), totals) in &other.timers {
            self.add_time(*stage, peer.clone(), sign * totals.count, sign * totals.seconds);
        }
    }

    /// What was counted since the reading before, and in how many seconds; `None` after a restart, or for the same interval.
    fn count_since(&self, earlier: &Reading) -> Option<(Reading, f64)> {
        if let Some((_, seconds)) = &self.interval {
            return (self.interval != earlier.interval).then(|| (self.clone(), *seconds));
        }
        let mut grown = self.clone();
        grown.add(earlier, -1.0);
        let seconds = self.at.duration_since(earlier.at).as_secs_f64();
        let has_fallen = grown.counters.values().any(|amount| *amount < 0.0)
            || grown.requests.values().any(|totals| totals.count < 0.0);
        (seconds > 0.0 && !has_fallen).then_some((grown, seconds))
    }

    fn to_sample(&self, seconds: f64) -> Sample {
        let sum = |amount: fn(&RequestTotals) -> f64| -> f64 {
            self.requests.values().filter(|totals| !totals.is_detail).map(amount).sum()
        };
        let counted = |counter| self.counters.get(&counter).copied().unwrap_or_default();
        Sample {
            at: self.at,
            requests_per_second: sum(|totals| totals.count) / seconds,
            request_ms: find_mean_ms(sum(|totals| totals.seconds), sum(|totals| totals.timed)),
            sync_ms: find_mean_ms(counted(Counter::SyncSeconds), counted(Counter::Syncs)),
        }
    }
}

fn find_mean_ms(seconds: f64, count: f64) -> Option<f64> {
    (count > 0.0).then(|| seconds / count * 1000.0)
}

impl Usage {
    /// `None` if no two readings can be compared.
    pub fn from_readings(readings: &[Reading]) -> Option<Usage> {
        let (first, last) = readings.first().zip(readings.last())?;
        let mut parts: Vec<_> =
            readings.windows(2).filter_map(|pair| pair[1].count_since(&pair[0])).collect();
        // The first interval lies before the window, and counts only if no other has ended in it.
        if let Some((_, seconds)) = last.interval.as_ref().filter(|_| parts.is_empty()) {
            parts.push((last.clone(), *seconds));
        }
        let seconds: f64 = parts.iter().map(|(_, seconds)| seconds).sum();
        let mut sum = Reading::default();
        parts.iter().for_each(|(part, _)| sum.add(part, 1.0));
        let trend = |(gauge, now): (&Gauge, &f64)| Some((*gauge, (now - first.gauges.get(gauge)?) / seconds));
        (seconds > 0.0).then(|| Usage {
            seconds,
            requests: list_kinds(&sum, seconds),
            gauges: last.gauges.clone(),
            trends: last.gauges.iter().filter_map(trend).collect(),
            rates: sum.counters.iter().map(|(counter, amount)| (*counter, amount / seconds)).collect(),
            totals: if last.interval.is_some() { BTreeMap::new() } else { last.counters.clone() },
            samples: parts.iter().map(|(part, seconds)| part.to_sample(*seconds)).collect(),
            stages: list_stage_times(&sum, seconds, Some(first).filter(|first| first.interval.is_none())),
            largest_parts: sum.find_largest_parts(seconds),
        })
    }

    pub fn gauge(&self, gauge: Gauge) -> Option<f64> {
        self.gauges.get(&gauge).copied()
    }

    pub fn trend(&self, gauge: Gauge) -> Option<f64> {
        self.trends.get(&gauge).copied()
    }

    pub fn rate(&self, counter: Counter) -> Option<f64> {
        self.rates.get(&counter).copied()
    }

    /// Finds the time of a stage that is not timed for each peer.
    pub fn find_stage(&self, stage: Stage) -> Option<&StageTime> {
        self.stages.iter().find(|own| own.stage == stage)
    }

    pub fn count_requests_per_second(&self) -> f64 {
        self.requests.iter().filter(|kind| !kind.is_detail).fold(0.0, |sum, kind| sum + kind.per_second)
    }

    /// Mean time of a write of the log to the disk.
    pub fn sync_ms(&self) -> Option<f64> {
        find_mean_ms(self.rate(Counter::SyncSeconds)?, self.rate(Counter::Syncs)?)
    }
}

fn list_kinds(sum: &Reading, seconds: f64) -> Vec<RequestKind> {
    let describe = |(kind, totals): (&String, &RequestTotals)| {
        let errors = || totals.failed.iter().filter(|(_, count)| **count > 0.0);
        RequestKind {
            kind: kind.clone(),
            is_detail: totals.is_detail,
            per_second: totals.count / seconds,
            mean_ms: find_mean_ms(totals.seconds, totals.timed),
            busy_seconds: totals.seconds / seconds,
            bytes_per_second: totals.bytes / seconds,
            failed_per_second: errors().fold(0.0, |sum, (_, count)| sum + count) / seconds,
            error: errors().max_by(|a, b| a.1.total_cmp(b.1)).map(|(error, _)| error.clone()),
        }
    };
    let used = sum.requests.iter().filter(|(_, totals)| totals.count > 0.0 || totals.timed > 0.0);
    let mut kinds: Vec<RequestKind> = used.map(describe).collect();
    kinds.sort_by(|a, b| a.is_detail.cmp(&b.is_detail).then(b.per_second.total_cmp(&a.per_second)));
    kinds.truncate(MAX_KINDS);
    kinds
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(second: i64, count: f64, seconds: f64) -> Reading {
        let totals = RequestTotals { count, timed: count, seconds, ..RequestTotals::default() };
        Reading {
            at: Timestamp::from_second(second).expect("valid"),
            requests: [("Range".to_owned(), totals)].into(),
            gauges: [(Gauge::Keys, count)].into(),
            counters: [(Counter::Commits, count)].into(),
            ..Reading::default()
        }
    }

    #[test]
    fn totals_become_rates() {
        let usage =
            Usage::from_readings(&[read(0, 1000.0, 1.0), read(5, 1100.0, 1.5), read(10, 1400.0, 3.0)])
                .expect("valid");
        assert_eq!((usage.requests[0].per_second, usage.requests[0].mean_ms), (40.0, Some(5.0)));
        assert_eq!((usage.rate(Counter::Commits), usage.trend(Gauge::Keys)), (Some(40.0), Some(40.0)));
        assert_eq!(
            usage.samples.iter().map(|sample| sample.requests_per_second).collect::<Vec<_>>(),
            [20.0, 60.0]
        );
    }

    #[test]
    fn a_stage_is_compared_with_the_time_before_the_window() {
        let timed = |second, count, seconds| {
            let mut reading = read(second, 0.0, 0.0);
            reading.add_time(Stage::Sync, None, count, seconds);
            reading
        };
        let usage = Usage::from_readings(&[timed(0, 1000.0, 2.0), timed(10, 1020.0, 7.0)]).expect("valid");
        let sync = usage.find_stage(Stage::Sync).expect("it is timed");
        assert_eq!((sync.per_second, sync.mean_ms, sync.usual_ms), (2.0, 250.0, Some(2.0)));
    }

    #[test]
    fn the_part_with_a_restart_is_left_out() {
        let usage = Usage::from_readings(&[read(0, 1000.0, 0.0), read(5, 10.0, 0.0), read(10, 60.0, 0.0)])
            .expect("valid");
        assert_eq!((usage.seconds, usage.requests[0].per_second), (5.0, 10.0));
        assert_eq!(Usage::from_readings(&[read(0, 1000.0, 0.0), read(5, 10.0, 0.0)]), None);
        assert_eq!(Usage::from_readings(&[read(0, 1000.0, 0.0)]), None);
    }

    #[test]
    fn each_interval_counts_once() {
        let of =
            |name: &str, count| Reading { interval: Some((name.to_owned(), 10.0)), ..read(0, count, 0.0) };
        let rate =
            |readings: &[Reading]| Usage::from_readings(readings).expect("valid").requests[0].per_second;
        assert_eq!(rate(&[of("a", 900.0), of("b", 100.0), of("b", 100.0), of("c", 300.0)]), 20.0);
        assert_eq!(rate(&[of("a", 900.0), of("a", 900.0)]), 90.0);
    }
}
