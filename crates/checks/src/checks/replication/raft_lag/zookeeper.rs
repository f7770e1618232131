//! raft-lag for ZooKeeper. A transaction id (zxid) is an epoch and a counter.

use crate::checks::zookeeper_helpers::{each_serving_server, expect_metric, severity_above};
use crate::facts::{CommonFacts, ZookeeperFacts, ZookeeperMember};
use crate::finding::{Outcome, Problem, Severity};
use crate::policy::{Limit, Policy, Threshold};

pub(super) const LAG_WARN: Threshold = Threshold {
    key: "zxid_lag_warn",
    default: Limit::Count(200.0),
    source: "zk_shell's chkzk: a server more than 200 transactions behind is an outlier",
};

pub(super) const LAG_CRITICAL: Threshold = Threshold {
    key: "zxid_lag_critical",
    default: Limit::Count(500.0),
    source: "ZooKeeper zookeeper.commitLogCount = 500: a server further behind may need a full snapshot",
};

pub(super) fn judge(zookeeper: &ZookeeperFacts, _: &CommonFacts, policy: &Policy) -> Outcome {
    let head = zookeeper.serving_members().map(|(_, srvr)| srvr.zxid).max().unwrap_or_default();
    let mut largest = 0;
    let mut tally = each_serving_server(zookeeper, Severity::Critical, |(member, srvr), tally| {
        if srvr.mode == "leader" {
            expect_metric(member, "synced_followers", tally);
            tally.add_problems(synced_followers_problem(zookeeper, member));
        }
        if srvr.mode == "standalone" {
            return;
        }
        if srvr.zxid >> 32 != head >> 32 {
            // Every server takes over a new epoch with its first transaction.
            let message = "in epoch {epoch}, but other servers are in epoch {newest}: it follows another leader, or \
                           has not caught up yet";
            let problem = Problem::new(Severity::Warning, message).with_value("epoch", srvr.zxid >> 32);
            return tally.add_problem(problem.with_value("newest", head >> 32));
        }
        let lag = head - srvr.zxid;
        largest = largest.max(lag);
        tally.add_problems(behind_problem(member, lag, srvr.zxid, policy));
    });
    tally.add_evidence("largest_lag", largest);
    tally.into_outcome()
}

fn behind_problem(member: &ZookeeperMember, lag: u64, zxid: u64, policy: &Policy) -> Option<Problem> {
    let severity = severity_above(lag as f64, policy.value(&LAG_WARN), policy.value(&LAG_CRITICAL))?;
    let moved = member.zxid_before.known().is_some_and(|before| zxid > *before);
    let severity = if moved { Severity::Warning } else { severity };
    let message = if moved {
        "{lag} transactions behind, and catching up"
    } else {
        "{lag} transactions behind, with no progress between two readings"
    };
    Some(Problem::new(severity, message).with_value("lag", lag))
}

/// Compares the leader's count of synced followers with the servers that answer as followers.
fn synced_followers_problem(zookeeper: &ZookeeperFacts, leader: &ZookeeperMember) -> Option<Problem> {
    let synced = leader.metric("synced_followers")?;
    let quorum = leader.metric("quorum_size")?;
    let following = zookeeper.serving_members().filter(|(_, srvr)| srvr.mode == "follower").count();
    let message =
        "the leader reports {synced} followers in sync, but {following} servers answer as followers";
    (synced < (quorum - 1.0).min(following as f64)).then(|| {
        let problem = Problem::new(Severity::Warning, message).with_value("synced", synced as u64);
        problem.with_value("following", following)
    })
}

#[cfg(test)]
mod tests {
    use super::super::CHECK;
    use crate::checks::testing::{assert_problems, zookeeper_ensemble};
    use crate::facts::Observed;
    use crate::finding::Severity;

    #[test]
    fn a_lag_that_does_not_move_is_worse() {
        let late = |by: u64, moved: u64| {
            let mut sample = zookeeper_ensemble(3);
            let zxid = sample.srvr_mut("n3").zxid - by;
            sample.srvr_mut("n3").zxid = zxid;
            sample.zookeeper_member_mut("n3").zxid_before = Observed::Known(zxid - moved);
            sample
        };
        for (by, moved, expected) in [
            (0, 0, vec![]),
            (199, 0, vec![]),
            (200, 0, vec![Severity::Warning]),
            (500, 0, vec![Severity::Critical]),
            (500, 5, vec![Severity::Warning]),
        ] {
            assert_problems(&CHECK, &late(by, moved), &expected);
        }
        assert_problems(&CHECK, &late(1 << 32, 0), &[Severity::Warning]);
    }
}
