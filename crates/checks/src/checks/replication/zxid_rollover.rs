use crate::checks::zookeeper_helpers::severity_above;
use crate::facts::{CommonFacts, Reason, ZookeeperFacts};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Tally, Value};
use crate::policy::{Limit, Policy, Threshold};

const WARN: Threshold = Threshold {
    key: "zxid_counter_warn",
    default: Limit::Percent(75.0),
    source: "our own: time to plan a restart of the leader",
};
const CRITICAL: Threshold = Threshold {
    key: "zxid_counter_critical",
    default: Limit::Percent(93.75),
    source: "our own: 0xF0000000 of 0xFFFFFFFF",
};

pub(super) const CHECK: Check = Check {
    slug: "zxid-rollover",
    family: Family::Replication,
    question: "Is the transaction counter of the current epoch far from its limit?",
    why: "The counter has 32 bits. When it is full, the leader steps down and forces an election, usually \
          under high load.",
    runbook: None,
    thresholds: &[WARN, CRITICAL],
    sources: &["ZOOKEEPER-1277", "ZooKeeper Leader.propose: zxid & 0xffffffff == 0xffffffff"],
    rules: &[Rule::Zookeeper {
        judge,
        remedy: Fix::changing_members("Restart the leader at a quiet time: a new epoch starts at 0."),
    }],
};

fn judge(zookeeper: &ZookeeperFacts, _: &CommonFacts, policy: &Policy) -> Outcome {
    // A standalone server has no leader that steps down, and a restart does not begin a new epoch.
    let ensemble = zookeeper.serving_members().filter(|(_, srvr)| srvr.mode != "standalone");
    let Some((member, srvr)) = ensemble.max_by_key(|(_, srvr)| srvr.zxid) else {
        return match zookeeper.serving_members().next() {
            Some(_) => Outcome::NotApplicable("a standalone server has no leader that steps down".into()),
            None => Outcome::unknown(Reason::nobody_to_ask("no server serves"), Severity::Critical),
        };
    };
    let counter = srvr.zxid & 0xffff_ffff;
    let percent = counter as f64 / f64::from(u32::MAX) * 100.0;
    let mut tally = Tally::new();
    if let Some(severity) = severity_above(percent, policy.value(&WARN), policy.value(&CRITICAL)) {
        let message = "{percent} of the epoch's transaction ids are used ({counter}): when all are used, the \
                    leader steps down";
        tally.add_problem(
            Problem::new(severity, message)
                .with_value("percent", Value::Percent(percent))
                .with_value("counter", counter)
                .on_member(member.label()),
        );
    }
    tally.add_evidence("used", Value::Percent(percent));
    tally.into_outcome()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, zookeeper_ensemble};

    #[test]
    fn warns_before_the_counter_is_full() {
        for (counter, expected) in [
            (0xBFFF_0000_u64, vec![]),
            (0xC000_0001, vec![Severity::Warning]),
            (0xF000_0001, vec![Severity::Critical]),
        ] {
            let mut sample = zookeeper_ensemble(3);
            sample.srvr_mut("n1").zxid = (1 << 32) | counter;
            assert_problems(&CHECK, &sample, &expected);
        }
        let mut alone = zookeeper_ensemble(1);
        (alone.srvr_mut("n1").zxid, alone.srvr_mut("n1").mode) = (0xFFFF_FFFF, "standalone".into());
        assert_problems(&CHECK, &alone, &[]);
    }
}
