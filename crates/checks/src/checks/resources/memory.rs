use crate::facts::{CommonFacts, ConsulFacts, ConsulMember, ConsulMetrics, EtcdFacts};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Tally, Value, each_member};
use crate::policy::{Limit, Policy, Threshold};

const USED_WARN: Threshold = Threshold {
    key: "memory_used_warn",
    default: Limit::Percent(90.0),
    source: "Consul telemetry, alerts: consul.runtime.sys_bytes over 90 % of the machine's memory",
};
const PAUSE_WARN: Threshold = Threshold {
    key: "gc_pause_warn",
    default: Limit::Millis(2000.0),
    source: "Consul telemetry, alerts: garbage collection pauses over 2 s in a minute",
};
const PAUSE_CRITICAL: Threshold = Threshold {
    key: "gc_pause_critical",
    default: Limit::Millis(5000.0),
    source: "Consul telemetry, alerts: garbage collection pauses over 5 s in a minute",
};

/// The thresholds are for one minute; a metrics interval has 10 s.
const INTERVALS_PER_MINUTE: f64 = 6.0;

pub(super) const CHECK: Check = Check {
    slug: "memory",
    family: Family::Resources,
    question: "Do all servers have free memory and short GC pauses?",
    why: "A server keeps the whole catalog and every key in memory, and needs more while it restores a snapshot. \
          Without free memory the kernel kills the server, or it pauses so long that the leader loses its lease.",
    runbook: None,
    thresholds: &[USED_WARN, PAUSE_WARN, PAUSE_CRITICAL],
    sources: &[
        "https://developer.hashicorp.com/consul/docs/monitor/alerts: consul.runtime.sys_bytes, consul.runtime.gc_pause_ns",
        "etcd: RssAnon of the process and the limit of its control group, on members of this machine",
        "/proc/meminfo, on members with host = { local = true } in the config file",
    ],
    rules: &[
        Rule::Etcd {
            judge: judge_etcd,
            remedy: Fix::changing_members(
                "Raise the memory limit of its service or pod, or add memory, one machine at a time. Large lists, slow watchers and a \
  high --snapshot-count are what usually takes it.",
            ),
        },
        Rule::Consul {
            judge,
            remedy: Fix::changing_members(
                "Add memory, one machine at a time. To find what uses it, save a snapshot (`quorate snapshot save`) \
                 and run `consul snapshot inspect -kvdetails FILE`.",
            ),
        },
    ],
};

fn judge_etcd(etcd: &EtcdFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    let mut is_judged = false;
    let tally = each_member(etcd.responding_members(facts), Severity::Warning, |(member, _), tally| {
        let Some(memory) = member.vars.known().and_then(|vars| vars.memory) else { return };
        is_judged = true;
        let message = "it uses {used} of the {total} of memory that it may use";
        judge_usage(memory.used_bytes as f64, memory.limit_bytes, message, policy, tally);
    });
    tally
        .into_outcome()
        .clear_only_if(is_judged, "no member runs on this machine: run it on the machine of one")
}

fn judge(consul: &ConsulFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    let tally = each_member(consul.responding_members(facts), Severity::Critical, |(_, native), tally| {
        let Some(metrics) = tally.need("its metrics", &native.metrics, Severity::Warning) else { return };
        judge_memory(native, metrics, policy, tally);
        tally.add_problems(pause_problem(metrics, policy));
    });
    tally.into_outcome()
}

/// Memory of the process compared with the memory of its machine.
fn judge_memory(native: &ConsulMember, metrics: &ConsulMetrics, policy: &Policy, tally: &mut Tally) {
    let total = native.here.known().and_then(|local| local.memory.known().copied());
    let used = metrics.gauges.get("runtime.sys_bytes").copied();
    let (Some(total), Some(used)) = (total, used) else { return };
    judge_usage(used, total, "it uses {used} of the machine's {total} of memory", policy, tally);
}

fn judge_usage(used: f64, total: u64, message: &'static str, policy: &Policy, tally: &mut Tally) {
    let percent = used / total.max(1) as f64 * 100.0;
    let values = vec![
        ("used", Value::Bytes(used as u64)),
        ("total", Value::Bytes(total)),
        ("percent", Value::Percent(percent)),
    ];
    if percent > policy.value(&USED_WARN) {
        tally.add_problem(Problem::new(Severity::Warning, message).with_values(values));
    } else {
        tally.keep_nearest(percent, values);
    }
}

/// GC pauses of the last interval, extrapolated to one minute.
fn pause_problem(metrics: &ConsulMetrics, policy: &Policy) -> Option<Problem> {
    let pauses = metrics.samples.get("runtime.gc_pause_ns")?;
    let paused = pauses.mean * pauses.count as f64 / 1e6;
    let severity = match paused * INTERVALS_PER_MINUTE {
        minute if minute > policy.value(&PAUSE_CRITICAL) => Severity::Critical,
        minute if minute > policy.value(&PAUSE_WARN) => Severity::Warning,
        _ => return None,
    };
    let message =
        "garbage collection paused it for {paused} in the last 10 s ({count} pauses, longest {longest})";
    Some(
        Problem::new(severity, message)
            .with_value("paused", Value::Millis(paused))
            .with_value("count", pauses.count)
            .with_value("longest", Value::Millis(pauses.max / 1e6)),
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, consul_cluster};
    use crate::facts::{MetricSample, Observed};

    fn gc_paused_for(each_ms: f64) -> TestFacts {
        let mut sample = consul_cluster(3);
        let pauses = MetricSample { count: 2, min: 0.0, mean: each_ms * 1e6, max: each_ms * 1e6 };
        sample.consul_metrics_mut("n2").samples.insert("runtime.gc_pause_ns".into(), pauses);
        sample
    }

    fn memory_used(bytes: f64) -> TestFacts {
        let mut sample = consul_cluster(3);
        sample.consul_local_mut("n2").memory = Observed::Known(1000);
        sample.consul_metrics_mut("n2").gauges.insert("runtime.sys_bytes".into(), bytes);
        sample
    }

    #[test]
    fn memory_and_pauses() {
        assert_problems(&CHECK, &consul_cluster(3), &[]);
        assert_problems(&CHECK, &memory_used(900.0), &[]);
        assert_problems(&CHECK, &memory_used(901.0), &[Severity::Warning]);
        // 2 s in a minute are 333 ms in ten seconds.
        assert_problems(&CHECK, &gc_paused_for(166.0), &[]);
        assert_problems(&CHECK, &gc_paused_for(167.0), &[Severity::Warning]);
        assert_problems(&CHECK, &gc_paused_for(417.0), &[Severity::Critical]);
        let mut unread = consul_cluster(3);
        unread.consul_member_mut("n1").metrics = Observed::unknown("permission denied");
        assert_unknown(&CHECK, &unread, Severity::Warning);
    }
}
