use super::{judge_activity, name_top_prefix, round_rate};
use crate::facts::Facts;
use crate::facts::activity::{Counter, Gauge, Topic};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity, Value};
use crate::policy::{Limit, Policy, Threshold};

const WRITES_WARN: Threshold = Threshold {
    key: "writes_per_second_warn",
    default: Limit::PerSecond(1000.0),
    source: "etcd's hardware guide: a medium cluster serves fewer than 1,000 requests a second",
};
const BYTES_WARN: Threshold = Threshold {
    key: "written_per_second_warn",
    default: Limit::Bytes(1 << 20),
    source: "our own: 84 GiB a day in the log of each member",
};

pub(super) const CHECK: Check = Check {
    slug: "write-load",
    family: Family::Activity,
    question: "Is the rate of writes one that a coordination service is meant for?",
    why: "Every write goes to the log of every member. A client that writes in a loop fills the disks with logs and \
          snapshots, however small the data stays.",
    runbook: None,
    thresholds: &[WRITES_WARN, BYTES_WARN],
    sources: &[
        "etcd: a watch on all keys, for the window or 64 MiB",
        "ZooKeeper, Consul and Vault: the end of the transaction log, on a member's machine",
    ],
    rules: &[Rule::Whole {
        judge,
        remedy: Remedy::same(Fix::new(
            "Find the application that owns these keys, and make it write less often, or smaller values. `quorate \
          diagnose -v` lists the prefixes and the clients.",
        )),
    }],
};

fn judge(facts: &Facts, policy: &Policy) -> Outcome {
    judge_activity(facts, &[Topic::Writes], |activity, tally| {
        let writes = activity.writes.as_ref();
        let (count, bytes) = activity.find_write_rates();
        let (count, bytes) = (count.unwrap_or_default(), bytes.unwrap_or_default());
        let keys = writes.map(|writes| &writes.keys);
        let expiries = activity.find_highest(|usage| usage.rate(Counter::Expiries)).unwrap_or_default();
        if count >= policy.value(&WRITES_WARN) && 2.0 * expiries >= count {
            let left = activity.find_highest(|usage| usage.gauge(Gauge::Sessions)).unwrap_or_default();
            let problem = Problem::new(
                Severity::Warning,
                "{rate} leases or sessions run out each second, and each is a write; {left} are left{top}",
            )
            .with_value("rate", round_rate(expiries))
            .with_value("left", left as u64)
            .with_value("top", name_top_prefix(keys, |totals| totals.count, "the writes"));
            return tally.add_problem(problem.with_remedy(super::client_load::SHARE_SESSIONS));
        }
        let top = if bytes >= policy.value(&BYTES_WARN) {
            name_top_prefix(keys, |totals| totals.bytes, "the bytes")
        } else if count >= policy.value(&WRITES_WARN) {
            name_top_prefix(keys, |totals| totals.count, "the writes")
        } else {
            return tally.add_evidence("writes_per_second", round_rate(count));
        };
        tally.add_problem(
            Problem::new(Severity::Warning, "clients make {writes} writes and {bytes} a second{top}")
                .with_value("writes", round_rate(count))
                .with_value("bytes", Value::Bytes(bytes as u64))
                .with_value("top", top),
        );
    })
}
