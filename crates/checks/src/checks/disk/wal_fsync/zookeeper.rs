//! wal-fsync for ZooKeeper, which publishes no percentile. A mean is never critical: linearizable-read measures what a
//! slow log does to clients.

use crate::checks::zookeeper_helpers::shared_unknown_reason;
use crate::facts::{CommonFacts, Reason, ZookeeperFacts};
use crate::finding::{Outcome, Problem, Severity, Value, each_member};
use crate::policy::{Limit, Policy, Threshold};

pub(super) const MEAN_WARN: Threshold = Threshold {
    key: "fsync_mean_warn",
    default: Limit::Millis(20.0),
    source: "our own: ZooKeeper publishes count, sum and maximum, but no percentile; its documentation calls 10 % of \
             all time in fsync a fault",
};

pub(super) const SLOWEST_WARN: Threshold = Threshold {
    key: "fsync_slowest_warn",
    default: Limit::Millis(1000.0),
    source: "ZooKeeper zookeeper.fsync.warningthresholdms = 1000: the server logs a warning itself",
};

pub(super) fn judge(zookeeper: &ZookeeperFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    if let Some(why) = shared_unknown_reason(zookeeper, |member| &member.metrics) {
        return Outcome::unknown(Reason::about("the servers' metrics", why), Severity::Warning);
    }
    let members =
        facts.reachable_members().filter_map(|member| Some((member, zookeeper.find_server(member)?)));
    let tally = each_member(members, Severity::Warning, |(member, native), tally| {
        let Some(latency) = tally.need("the fsync latency of its log", &member.log_sync, Severity::Warning)
        else {
            return;
        };
        let mean = latency.mean_ms;
        let limit = policy.value(&MEAN_WARN);
        // One sample, from the first epoch, does not describe the disk.
        if mean >= limit && !latency.slowest_only {
            let message =
                "average fsync latency of the log is {mean} (limit {limit}), from {samples} fsyncs {window}";
            tally.add_problem(
                Problem::new(Severity::Warning, message)
                    .with_value("mean", Value::Millis(mean))
                    .with_value("samples", latency.samples)
                    .with_value("window", latency.window.label())
                    .with_value("limit", Value::Millis(limit)),
            );
        }
        let slowest = native.metric("fsynctime_max").unwrap_or_default();
        if slowest >= policy.value(&SLOWEST_WARN) {
            let message = "the slowest fsync of the log since its start took {slowest}";
            tally.add_problem(
                Problem::new(super::grade_stall(latency.window), message)
                    .with_value("slowest", Value::Millis(slowest)),
            );
        }
        let values = vec![("slowest_member", member.label().into()), ("mean", Value::Millis(mean))];
        tally.keep_nearest(mean, values);
    });
    tally.into_outcome()
}

#[cfg(test)]
mod tests {
    use super::super::CHECK;
    use crate::checks::testing::{assert_problems, assert_unknown, zookeeper_ensemble};
    use crate::facts::Observed;
    use crate::finding::Severity;

    #[test]
    fn a_slow_mean_is_reported_and_a_missing_one_is_unknown() {
        assert_problems(&CHECK, &zookeeper_ensemble(3), &[]);
        let mut sample = zookeeper_ensemble(3);
        if let Observed::Known(latency) = &mut sample.member_mut("n2").log_sync {
            latency.mean_ms = 20.0;
        }
        assert_problems(&CHECK, &sample, &[Severity::Warning]);
        sample.member_mut("n2").log_sync = Observed::unknown("this version does not publish it");
        assert_unknown(&CHECK, &sample, Severity::Warning);
    }
}
