use crate::checks::zookeeper_helpers::{each_server_with_metrics, need_metric};
use crate::facts::{CommonFacts, ZookeeperFacts, ZookeeperMember};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Value};
use crate::policy::{Limit, Policy, Threshold};

const WARN: Threshold = Threshold {
    key: "election_time_warn",
    default: Limit::Millis(2000.0),
    source: "our own: servers that can reach each other need a few tenths of a second for an election",
};
const CRITICAL: Threshold = Threshold {
    key: "election_time_critical",
    default: Limit::Millis(20_000.0),
    source: "our own: initLimit × tickTime in conf/zoo_sample.cfg (10 × 2000 ms)",
};

pub(super) const CHECK: Check = Check {
    slug: "election-time",
    family: Family::Replication,
    question: "After the loss of a leader, do the servers serve again quickly?",
    why: "Writes stop until a leader is elected and a majority follows it. If a voter cannot be reached, or \
          a host name does not resolve, every election waits for a timeout.",
    runbook: Some("slow-cluster"),
    thresholds: &[WARN, CRITICAL],
    sources: &[
        "ZooKeeper ServerMetrics: election_time (3.6 and later), unavailable_time (3.7 and later)",
        "zookeeperAdmin.md: zookeeper.cnxTimeout, initLimit",
    ],
    rules: &[Rule::Zookeeper {
        judge,
        remedy: Fix::new(
            "Find the voter that delays the election: its host name must resolve, and its ports 2888 and 3888 \
                 must answer or refuse at once (a port that does neither costs 5 s: zookeeper.cnxTimeout). If the \
                 election itself is short, the servers synchronise slowly: check the disk and the size of the \
                 data.",
        ),
    }],
};

fn judge(zookeeper: &ZookeeperFacts, _: &CommonFacts, policy: &Policy) -> Outcome {
    each_server_with_metrics(zookeeper, Severity::Warning, |member, tally| {
        let what = "how long it had no leader";
        if need_metric(member, "election_time_cnt", what, Severity::Warning, tally).is_none() {
            return;
        }
        let Some(waits) = LeaderlessTime::from_member(member) else {
            return tally.keep_nearest(-1.0, vec![("elections", "only the one at its start".into())]);
        };
        // A server that waits alone was cut off. If the current leader waited, the whole ensemble had no
        // leader.
        let leads = member.srvr.known().is_some_and(|srvr| srvr.mode == "leader");
        let fatal = leads && waits.recent && waits.mean_ms >= policy.value(&CRITICAL);
        if waits.mean_ms >= policy.value(&WARN) {
            let severity = if fatal { Severity::Critical } else { Severity::Warning };
            let message = "{state} for {mean} on average, {times} times ({during}); the election itself took \
                        {election}";
            tally.add_problem(
                Problem::new(severity, message)
                    .with_value("state", waits.state)
                    .with_value("mean", Value::Millis(waits.mean_ms))
                    .with_value("times", waits.times)
                    .with_value("during", waits.during)
                    .with_value("election", Value::Millis(waits.election_ms)),
            );
        }
        tally.keep_nearest(waits.mean_ms, vec![("longest_mean", Value::Millis(waits.mean_ms))]);
    })
}

/// How long a server had no leader.
struct LeaderlessTime {
    state: &'static str,
    mean_ms: f64,
    /// The part of `mean_ms` until a leader was elected.
    election_ms: f64,
    times: u64,
    during: &'static str,
    /// Whether the numbers cover quorate's own time window, not the time since the server started.
    recent: bool,
}

impl LeaderlessTime {
    /// `None` if there was only the first election. That one waits for the other machines to boot and says
    /// nothing about the ensemble.
    fn from_member(member: &ZookeeperMember) -> Option<LeaderlessTime> {
        let election = TimeSummary::from_metrics(member, "election_time")?;
        let (state, whole) = match TimeSummary::from_metrics(member, "unavailable_time") {
            Some(whole) => ("did not serve", whole),
            None => ("looked for a leader", TimeSummary { ..election }),
        };
        Some(LeaderlessTime {
            state,
            mean_ms: whole.total_ms / whole.times,
            election_ms: election.total_ms / election.times,
            times: whole.times as u64,
            during: whole.during,
            recent: whole.recent,
        })
    }
}

/// A summary of times: over the time window if there is one, else since the start, without the longest.
#[derive(Clone, Copy)]
struct TimeSummary {
    times: f64,
    total_ms: f64,
    during: &'static str,
    recent: bool,
}

impl TimeSummary {
    fn from_metrics(member: &ZookeeperMember, name: &str) -> Option<TimeSummary> {
        let count = format!("{name}_cnt");
        let sum = format!("{name}_sum");
        let summary = match member.window.known() {
            Some(window) => TimeSummary {
                times: *window.grown.get(&count)?,
                total_ms: *window.grown.get(&sum)?,
                during: window.window.label(),
                recent: true,
            },
            // The Prometheus provider does not publish the maximum: then the first election cannot be left out.
            None => TimeSummary {
                times: member.metric(&count)? - 1.0,
                total_ms: member.metric(&sum)? - member.metric(&format!("{name}_max"))?,
                during: "since start, without the longest one",
                recent: false,
            },
        };
        Some(summary).filter(|summary| summary.times >= 1.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, zookeeper_ensemble};
    use crate::facts::{Observed, Window, ZookeeperWindow};

    fn elections_since_start(count: f64, sum: f64, max: f64) -> TestFacts {
        let mut sample = zookeeper_ensemble(3);
        for name in ["election_time", "unavailable_time"] {
            let parts = [("cnt", count), ("sum", sum), ("max", max)];
            let numbers = parts.map(|(part, value)| (format!("{name}_{part}"), value));
            sample.zookeeper_metrics_mut("n1").extend(numbers);
        }
        sample
    }

    fn recent_elections(member: &str, count: f64, sum: f64) -> TestFacts {
        let mut sample = zookeeper_ensemble(3);
        let grown = ["election_time", "unavailable_time"]
            .iter()
            .flat_map(|name| [(format!("{name}_cnt"), count), (format!("{name}_sum"), sum)]);
        sample.zookeeper_member_mut(member).window = Observed::Known(ZookeeperWindow {
            window: Window::SinceLastRun { seconds: 60.0 },
            grown: grown.collect(),
        });
        sample
    }

    #[test]
    fn the_first_election_does_not_count() {
        assert_problems(&CHECK, &zookeeper_ensemble(3), &[]);
        assert_problems(&CHECK, &elections_since_start(1.0, 600_000.0, 600_000.0), &[]);
        assert_problems(&CHECK, &elections_since_start(3.0, 603_800.0, 600_000.0), &[]);
        assert_problems(&CHECK, &elections_since_start(3.0, 604_000.0, 600_000.0), &[Severity::Warning]);
        // A warning at most, however long it took: it may have been a year ago.
        assert_problems(&CHECK, &elections_since_start(2.0, 900_000.0, 600_000.0), &[Severity::Warning]);
    }

    #[test]
    fn recent_elections_of_the_leader_can_be_critical() {
        assert_problems(&CHECK, &recent_elections("n1", 0.0, 0.0), &[]);
        assert_problems(&CHECK, &recent_elections("n1", 2.0, 3_900.0), &[]);
        assert_problems(&CHECK, &recent_elections("n1", 2.0, 4_000.0), &[Severity::Warning]);
        assert_problems(&CHECK, &recent_elections("n1", 1.0, 20_000.0), &[Severity::Critical]);
        assert_problems(&CHECK, &recent_elections("n2", 1.0, 20_000.0), &[Severity::Warning]);
        let mut old = zookeeper_ensemble(1);
        old.zookeeper_metrics_mut("n1").remove("election_time_cnt");
        assert_unknown(&CHECK, &old, Severity::Warning);
    }
}
