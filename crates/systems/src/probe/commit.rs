//! How long a cluster takes to commit a write, as a client waits for it: timed writes to a scratch key.

use super::samples::{Bucket, Latency, Samples};
use crate::backend::commit_probe::ScratchKey;
use crate::facts::Trouble;
use crate::transport::Deadline;
use schemars::JsonSchema;
use serde::Serialize;
use std::future::Future;
use std::time::Duration;

/// Bytes of each value: small, so that the time is that of the commit, not of the transfer.
pub const VALUE_BYTES: usize = 256;

/// After this many failures in a row the measurement ends: further writes would only wait.
const FAILURES_IN_A_ROW: u64 = 3;

/// What to write.
#[derive(Debug, Clone, Copy)]
pub struct CommitPlan {
    /// How many writes, one after the other.
    pub writes: u64,
    /// Each is given up after this long.
    pub each: Duration,
}

/// Why fewer writes were tried than planned.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum CommitStopReason {
    /// The user interrupted it.
    Interrupted,
    /// Several writes in a row failed.
    Failing,
}

/// One kind of failure.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct WriteFailure {
    /// Named diagnosis, such as `no-answer`.
    pub diagnosis: &'static str,
    /// Details of the failure.
    pub detail: String,
    /// Number of writes that failed this way.
    pub count: u64,
}

/// Result of `quorate probe commit`.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct CommitReport {
    /// `quorate.probe-commit/v1`.
    pub schema: &'static str,
    /// When it began, RFC 3339 UTC.
    pub taken_at: String,
    /// Target's name.
    pub cluster: String,
    /// `etcd`, `zookeeper`, `consul`.
    pub backend: &'static str,
    /// Name of the member that received the writes.
    pub member: String,
    /// Its address.
    pub endpoint: String,
    /// `leader`, `follower`: a follower adds one hop to the leader.
    pub role: &'static str,
    /// The scratch key.
    pub key: String,
    /// Bytes of each value.
    pub value_bytes: u64,
    /// Number of planned writes.
    pub planned: u64,
    /// Number of committed writes.
    pub committed: u64,
    /// Number of writes that failed or timed out.
    pub failed: u64,
    /// The failures, by kind.
    pub errors: Vec<WriteFailure>,
    /// Why the measurement ended early; `null` if it did not.
    pub ended: Option<CommitStopReason>,
    /// Total duration of the writes in milliseconds.
    pub duration_ms: f64,
    /// Committed writes per second, one after the other.
    pub per_second: f64,
    /// Latency of the committed writes; `null` when there were none.
    pub commit: Option<Latency>,
    /// Latency histogram of the committed writes.
    pub histogram: Vec<Bucket>,
    /// Whether the scratch key and its lease or session were removed.
    pub removed: bool,
    /// Why the key was not removed.
    pub not_removed: Option<String>,
}

/// What came of the writes.
#[derive(Debug, Clone, Default)]
pub struct CommitMeasurement {
    /// Milliseconds of each write that was committed.
    pub committed: Vec<f64>,
    pub errors: Vec<WriteFailure>,
    /// Why fewer were tried than planned.
    pub ended: Option<CommitStopReason>,
    /// Total duration of the writes in milliseconds.
    pub duration_ms: f64,
}

/// Writes one after the other until the plan is done, `stop` comes back or they keep failing. `progress` is told after
/// each how many were tried.
pub async fn run_commit_probe(
    scratch: &mut dyn ScratchKey,
    plan: CommitPlan,
    stop: impl Future<Output = ()>,
    mut progress: impl FnMut(u64),
) -> CommitMeasurement {
    let value = [b'q'; VALUE_BYTES];
    let mut measured = CommitMeasurement::default();
    let clock = Deadline::after(Duration::ZERO);
    let mut in_a_row = 0;
    tokio::pin!(stop);
    for tried in 1..=plan.writes {
        let outcome = tokio::select! {
            biased;
            () = &mut stop => {
                measured.ended = Some(CommitStopReason::Interrupted);
                break;
            }
            outcome = time_write(scratch, &value, plan.each) => outcome,
        };
        match outcome {
            Ok(ms) => {
                measured.committed.push(ms);
                in_a_row = 0;
            }
            Err(trouble) => {
                measured.add_failure(trouble);
                in_a_row += 1;
            }
        }
        progress(tried);
        if in_a_row == FAILURES_IN_A_ROW && tried < plan.writes {
            measured.ended = Some(CommitStopReason::Failing);
            break;
        }
    }
    measured.duration_ms = clock.elapsed_ms();
    measured
}

async fn time_write(scratch: &mut dyn ScratchKey, value: &[u8], each: Duration) -> Result<f64, Trouble> {
    scratch.keep_alive(Deadline::after(each)).await?;
    let deadline = Deadline::after(each);
    scratch.write(value, deadline).await?;
    Ok(deadline.elapsed_ms())
}

impl CommitMeasurement {
    fn add_failure(&mut self, trouble: Trouble) {
        let diagnosis = trouble.kind.name();
        let detail = trouble.detail;
        match self.errors.iter_mut().find(|e| e.diagnosis == diagnosis && e.detail == detail.as_str()) {
            Some(error) => error.count += 1,
            None => self.errors.push(WriteFailure { diagnosis, detail: detail.to_string(), count: 1 }),
        }
    }

    pub fn count_failures(&self) -> u64 {
        self.errors.iter().map(|e| e.count).sum()
    }

    /// The committed writes; `None` when there were none.
    pub fn latency_samples(&self) -> Option<Samples> {
        Samples::new(self.committed.clone())
    }

    /// Committed writes a second.
    pub fn writes_per_second(&self) -> f64 {
        if self.duration_ms > 0.0 { self.committed.len() as f64 / (self.duration_ms / 1000.0) } else { 0.0 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::TroubleKind;
    use async_trait::async_trait;

    /// Fails the writes whose number is in `failing`, counted from 1.
    struct FakeScratch {
        written: u64,
        failing: std::ops::RangeInclusive<u64>,
    }

    #[async_trait(?Send)]
    impl ScratchKey for FakeScratch {
        fn key(&self) -> &str {
            "scratch"
        }
        async fn keep_alive(&mut self, _: Deadline) -> Result<(), Trouble> {
            Ok(())
        }
        async fn write(&mut self, _: &[u8], _: Deadline) -> Result<(), Trouble> {
            self.written += 1;
            let fails = self.failing.contains(&self.written);
            if fails { Err(Trouble::new(TroubleKind::NoAnswer, "silence")) } else { Ok(()) }
        }
        async fn remove(&mut self, _: Deadline) -> Result<(), Trouble> {
            Ok(())
        }
    }

    async fn run_plan(
        failing: std::ops::RangeInclusive<u64>,
        stop: impl Future<Output = ()>,
    ) -> (CommitMeasurement, u64) {
        let mut fake = FakeScratch { written: 0, failing };
        let plan = CommitPlan { writes: 10, each: Duration::from_secs(1) };
        let measured = run_commit_probe(&mut fake, plan, stop, |_| {}).await;
        (measured, fake.written)
    }

    #[tokio::test]
    async fn failures_are_counted_apart_from_latencies() {
        let (measured, written) = run_plan(4..=5, std::future::pending()).await;
        assert_eq!(
            (written, measured.committed.len(), measured.count_failures(), measured.ended),
            (10, 8, 2, None)
        );
        assert_eq!(measured.errors.len(), 1, "one kind");
    }

    #[tokio::test]
    async fn gives_up_when_nothing_works_any_more() {
        let (measured, written) = run_plan(3..=10, std::future::pending()).await;
        assert_eq!(
            (written, measured.committed.len(), measured.ended),
            (5, 2, Some(CommitStopReason::Failing))
        );
    }

    #[tokio::test]
    async fn stops_when_interrupted() {
        let (measured, written) = run_plan(0..=0, std::future::ready(())).await;
        assert_eq!((written, measured.ended), (0, Some(CommitStopReason::Interrupted)));
        assert!(measured.latency_samples().is_none());
    }
}
