use super::percentile::{self, LatencyLimits};
use crate::facts::{CommonFacts, EtcdFacts};
use crate::finding::{Check, Family, Fix, Outcome, Rule};
use crate::policy::{Limit, Policy, Threshold};

const WARN: Threshold = Threshold {
    key: "backend_commit_p99_warn",
    default: Limit::Millis(25.0),
    source: "etcd FAQ: the 99th percentile of backend_commit_duration_seconds should be under 25 ms",
};

const CRITICAL: Threshold = Threshold {
    key: "backend_commit_p99_critical",
    default: Limit::Millis(250.0),
    source: "etcd contrib/mixin/alerts: etcdHighCommitDurations (above 0.25 s)",
};

const COMMIT_LATENCY: LatencyLimits = LatencyLimits {
    samples: "backend commits",
    pick: |member| &member.store_commit,
    warn: &WARN,
    critical: &CRITICAL,
};

pub(super) const CHECK: Check = Check {
    slug: "backend-commit",
    family: Family::Disk,
    question: "Do database commits finish fast enough on every member?",
    why: "Writes wait while etcd commits a batch to the database file. Slow commits make applies slow; in the end \
          etcd refuses writes.",
    runbook: Some("slow-disk"),
    thresholds: &[WARN, CRITICAL],
    sources: &[
        "https://etcd.io/docs/v3.6/faq/#what-does-the-etcd-warning-apply-entries-took-too-long-mean",
        "etcd server/storage/backend/metrics.go: buckets 0.001 s × 2^k",
    ],
    rules: &[Rule::Etcd {
        judge,
        remedy: Fix::new(
            "Move the data directory to a faster disk, move other disk writers elsewhere, and defragment a file \
                 that is mostly free pages (`quorate defrag`). Measure the disk with `quorate probe disk DIR`.",
        ),
    }],
};

fn judge(etcd: &EtcdFacts, common: &CommonFacts, policy: &Policy) -> Outcome {
    percentile::judge_percentile(&COMMIT_LATENCY, etcd, common, policy)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, etcd_cluster};
    use crate::facts::Observed;
    use crate::finding::Severity;

    fn commit_p99_between(low: f64, high: f64) -> TestFacts {
        let mut sample = etcd_cluster(3);
        if let Observed::Known(latency) = &mut sample.member_mut("n2").store_commit {
            (latency.p99_low_ms, latency.p99_high_ms) = (low, Some(high));
        }
        sample
    }

    #[test]
    fn commits_have_their_own_limits() {
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        assert_problems(&CHECK, &commit_p99_between(8.0, 16.0), &[]);
        assert_unknown(&CHECK, &commit_p99_between(16.0, 32.0), Severity::Warning);
        assert_problems(&CHECK, &commit_p99_between(32.0, 64.0), &[Severity::Warning]);
        assert_problems(&CHECK, &commit_p99_between(256.0, 512.0), &[Severity::Critical]);
        assert_problems(&CHECK, &etcd_cluster(3).stop_member("n2"), &[]);
    }
}
