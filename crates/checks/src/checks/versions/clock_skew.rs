use crate::facts::{ClockOffset, CommonFacts, ZookeeperFacts};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity, Value, each_member};
use crate::policy::{Limit, Policy, Threshold};
use jiff::Timestamp;

const WARN: Threshold = Threshold {
    key: "clock_skew_warn",
    default: Limit::Millis(1000.0),
    source: "etcd server/etcdserver/api/rafthttp/probing_status.go: logs a high clock drift above 1 s",
};

const CRITICAL: Threshold = Threshold {
    key: "clock_skew_critical",
    default: Limit::Millis(10_000.0),
    source: "our own: large enough for new certificates and tokens to be rejected",
};

const REMEDY: Fix = Fix::new("Check the time service on the member (`chronyc tracking`, `timedatectl`).");

pub(super) const CHECK: Check = Check {
    slug: "clock-skew",
    family: Family::Versions,
    question: "Do the members' clocks agree with the clock of this machine?",
    why: "Each member checks certificates, tokens and leases against its own clock. A wrong clock rejects \
          valid certificates, accepts expired ones, and makes logs impossible to compare.",
    runbook: Some("slow-cluster"),
    thresholds: &[WARN, CRITICAL],
    sources: &[
        "Date header of every answer (etcd, Consul) or of the AdminServer's answers (ZooKeeper)",
        "RFC 9110 §6.6.1: the Date header",
    ],
    rules: &[
        Rule::Zookeeper { judge: judge_zookeeper, remedy: REMEDY },
        Rule::Common { judge, remedy: Remedy::same(REMEDY) },
    ],
};

fn judge(facts: &CommonFacts, policy: &Policy, _: Timestamp) -> Outcome {
    judge_clocks(facts, policy, Severity::Critical)
}

/// ZooKeeper does not depend on clocks, and only its AdminServer reports one.
fn judge_zookeeper(_: &ZookeeperFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    judge_clocks(facts, policy, Severity::Info)
}

fn judge_clocks(facts: &CommonFacts, policy: &Policy, at_worst: Severity) -> Outcome {
    let mut clocks: Vec<(String, ClockOffset)> = Vec::new();
    let mut tally = each_member(facts.answering_servers(), at_worst, |member, tally| {
        let clock = tally.need("its clock", &member.clock, at_worst);
        clocks.extend(clock.map(|clock| (member.label(), *clock)));
    });
    let wrong: Vec<(&String, ClockOffset, Severity)> = clocks
        .iter()
        .filter_map(|(member, clock)| Some((member, *clock, skew_severity(clock, policy)?)))
        .collect();
    if wrong.len() > 1 && wrong.len() == clocks.len() && clocks_agree(&clocks) {
        let (_, clock, severity) = wrong[0];
        let message = "the clocks of all members are {offset} {way} this machine's clock: probably this machine's clock \
                       is wrong";
        tally.add_problem(skew_problem(severity, message, clock).with_remedy(Fix::new(
            "Check the time service of the machine that runs quorate (`chronyc tracking`, `timedatectl`).",
        )));
    } else {
        for (member, clock, severity) in wrong {
            let message = "its clock is {offset} {way} this machine's clock";
            tally.add_problem(skew_problem(severity, message, clock).on_member(member));
        }
    }
    for (member, clock) in clocks {
        let values = vec![
            ("member", member.into()),
            ("offset", Value::Millis(clock.offset_ms.round())),
            ("uncertainty", Value::Millis(clock.uncertainty_ms.round())),
        ];
        tally.keep_nearest(clock.offset_ms.abs() - clock.uncertainty_ms, values);
    }
    tally.into_outcome()
}

/// Judges only the part of the offset that is larger than the error of the measurement.
fn skew_severity(clock: &ClockOffset, policy: &Policy) -> Option<Severity> {
    match clock.offset_ms.abs() - clock.uncertainty_ms {
        proven if proven > policy.value(&CRITICAL) => Some(Severity::Critical),
        proven if proven > policy.value(&WARN) => Some(Severity::Warning),
        _ => None,
    }
}

/// Whether the members' clocks agree with each other, within the error of the measurement.
fn clocks_agree(clocks: &[(String, ClockOffset)]) -> bool {
    let least = clocks.iter().map(|(_, c)| c.offset_ms + c.uncertainty_ms).fold(f64::INFINITY, f64::min);
    let most = clocks.iter().map(|(_, c)| c.offset_ms - c.uncertainty_ms).fold(f64::NEG_INFINITY, f64::max);
    most <= least
}

fn skew_problem(severity: Severity, message: &'static str, clock: ClockOffset) -> Problem {
    Problem::new(severity, message)
        .with_value("offset", Value::Millis(clock.offset_ms.abs().round()))
        .with_value("way", if clock.offset_ms > 0.0 { "ahead of" } else { "behind" })
        .with_value("uncertainty", Value::Millis(clock.uncertainty_ms.round()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, etcd_cluster};
    use crate::facts::Observed;

    fn with_offsets(offsets: [f64; 3]) -> TestFacts {
        let mut sample = etcd_cluster(3);
        for (name, offset_ms) in ["n1", "n2", "n3"].iter().zip(offsets) {
            sample.member_mut(name).clock = Observed::Known(ClockOffset { offset_ms, uncertainty_ms: 500.0 });
        }
        sample
    }

    #[test]
    fn the_measurement_error_is_subtracted() {
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        assert_problems(&CHECK, &with_offsets([0.0, 1400.0, 0.0]), &[]);
        assert_problems(&CHECK, &with_offsets([0.0, 1600.0, 0.0]), &[Severity::Warning]);
        assert_problems(
            &CHECK,
            &with_offsets([0.0, -1600.0, 11_000.0]),
            &[Severity::Warning, Severity::Critical],
        );
    }

    #[test]
    fn equal_offsets_point_to_this_machine() {
        assert_problems(&CHECK, &with_offsets([-60_000.0, -60_200.0, -59_800.0]), &[Severity::Critical]);
        assert_problems(&CHECK, &with_offsets([60_000.0, -60_000.0, 90_000.0]), &[Severity::Critical; 3]);
    }

    #[test]
    fn an_unread_clock_is_a_gap() {
        let mut unread = etcd_cluster(3);
        unread.member_mut("n2").clock = Observed::unknown("the answer has no Date header");
        assert_unknown(&CHECK, &unread, Severity::Critical);
        assert_problems(&CHECK, &etcd_cluster(3).stop_member("n3"), &[]);
        assert_unknown(&CHECK, &etcd_cluster(1).stop_member("n1"), Severity::Critical);
    }
}
