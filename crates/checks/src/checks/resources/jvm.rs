use crate::checks::zookeeper_helpers::shared_unknown_reason;
use crate::facts::{CommonFacts, Reason, ZookeeperFacts, ZookeeperMember};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Tally, Value, each_member};
use crate::policy::{Limit, Policy, Threshold};

const HEAP_WARN: Threshold = Threshold {
    key: "heap_used_warn",
    default: Limit::Percent(80.0),
    source: "zookeeperMonitor.md: JvmMemoryFillingUp, jvm_memory_bytes_used / jvm_memory_bytes_max > 80 %",
};
const PAUSE_WARN: Threshold = Threshold {
    key: "jvm_pause_warn",
    default: Limit::Millis(1000.0),
    source: "ZooKeeper jvm.pause.info-threshold.ms = 1000: the server logs such a pause itself",
};

const SWAP_WARN: Threshold = Threshold {
    key: "jvm_swap_warn",
    default: Limit::Bytes(1),
    source: "zookeeperAdmin.md, \"Things to Avoid\": \"you should not create a situation in which ZooKeeper swaps to disk\"",
};

pub(super) const CHECK: Check = Check {
    slug: "jvm",
    family: Family::Resources,
    question: "Does every server have free heap memory and short JVM pauses?",
    why: "ZooKeeper keeps the whole tree in the heap. When the heap is full, the JVM spends its time on garbage \
          collection and then exits. During a pause the server answers no requests; if the leader pauses longer than \
          syncLimit ticks, it loses its followers.",
    runbook: None,
    thresholds: &[HEAP_WARN, PAUSE_WARN, SWAP_WARN],
    sources: &[
        "zookeeperMonitor.md, alert rules",
        "zookeeperAdmin.md: jvm.pause.monitor, \"avoid Java heap swapping\"",
    ],
    rules: &[Rule::Zookeeper {
        judge,
        remedy: Fix::new(
            "Raise -Xmx (zkEnv.sh: ZK_SERVER_HEAP), but keep it below the machine's memory. Check the size of \
                 the tree (`quorate check --only store-size`) and the garbage collection log.",
        ),
    }],
};

fn judge(zookeeper: &ZookeeperFacts, _: &CommonFacts, policy: &Policy) -> Outcome {
    let unread = shared_unknown_reason(zookeeper, |member| &member.metrics);
    // A default server publishes neither heap nor pauses, so a missing value is only an info.
    let mut tally = each_member(zookeeper.responding_members(), Severity::Info, |member, tally| {
        tally.add_problems(swap_problem(member, policy));
        tally.add_problems(find_oversized_heap(member));
        if unread.is_none() {
            judge_heap_and_pauses(member, policy, tally);
        }
    });
    if let Some(why) = unread {
        tally.add_gap(Reason::about("the servers' metrics", why), Severity::Info);
    }
    tally.add_evidence("servers", zookeeper.responding_members().count());
    tally.into_outcome()
}

/// The JVM grows its heap to the maximum before it collects in earnest, so the kernel ends it first.
fn find_oversized_heap(member: &ZookeeperMember) -> Option<Problem> {
    let here = member.here.known()?;
    let (heap, limit) = (here.max_heap_bytes?, here.memory?.limit_bytes);
    let message =
        "its heap may grow to {max_heap}, but its memory is limited to {limit}: the kernel will kill it";
    let problem = Problem::new(Severity::Warning, message)
        .with_value("max_heap", Value::Bytes(heap))
        .with_value("limit", Value::Bytes(limit))
        .with_remedy(Fix::new("Set -Xmx (zkEnv.sh: ZK_SERVER_HEAP) to at most three quarters of the memory limit, or raise the limit."));
    (heap >= limit).then_some(problem)
}

/// Memory on the swap device, which only its own machine shows.
fn swap_problem(member: &ZookeeperMember, policy: &Policy) -> Option<Problem> {
    let bytes =
        member.here.known()?.swapped_bytes.filter(|bytes| *bytes as f64 >= policy.value(&SWAP_WARN))?;
    let message = "{swapped} of its memory is swapped to disk: access to it is slow";
    let problem = Problem::new(Severity::Warning, message).with_value("swapped", Value::Bytes(bytes));
    Some(problem.with_remedy(
        Fix::new("Set -Xmx below the free memory of the machine, move other processes to another machine, or turn off swap \
         (vm.swappiness = 1, or swapoff)."),
    ))
}

fn judge_heap_and_pauses(member: &ZookeeperMember, policy: &Policy, tally: &mut Tally) {
    let heap = heap_usage(member);
    let pause = longest_pause(member);
    if heap.is_none() && pause.is_none() {
        let missing = "its heap and its JVM pauses: the server publishes no heap metrics (metricsProvider.className sets \
                       the Prometheus provider) and does not count pauses (jvm.pause.monitor=true)";
        tally.add_gap(missing, Severity::Info);
    }
    if let Some((used, max)) = heap.filter(|(used, max)| used / max * 100.0 >= policy.value(&HEAP_WARN)) {
        tally.add_problem(
            Problem::new(Severity::Warning, "its heap is {percent} full ({used} of {max})")
                .with_value("percent", Value::Percent(used / max * 100.0))
                .with_value("used", Value::Bytes(used as u64))
                .with_value("max", Value::Bytes(max as u64)),
        );
    }
    if let Some(longest) = pause.filter(|longest| *longest >= policy.value(&PAUSE_WARN)) {
        let message = "the longest JVM pause since its start was {longest}";
        tally.add_problem(
            Problem::new(Severity::Warning, message).with_value("longest", Value::Millis(longest)),
        );
    }
}

/// Used and maximum size in bytes. A heap without a limit reports -1.
fn heap_usage(member: &ZookeeperMember) -> Option<(f64, f64)> {
    let bytes = |name: &str| member.metric(name).filter(|bytes| *bytes > 0.0);
    Some((bytes("jvm_memory_bytes_used_heap")?, bytes("jvm_memory_bytes_max_heap")?))
}

/// Returns the pause in milliseconds. The monitor adds a sample every 500 ms even without a pause: a count of 0 means that it is off.
fn longest_pause(member: &ZookeeperMember) -> Option<f64> {
    let longest = member.metric("jvm_pause_time_ms_max").or_else(|| member.metric("jvm_pause_time_ms_p99"));
    longest.filter(|_| member.metric("jvm_pause_time_ms_cnt").is_some_and(|count| count > 0.0))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, assert_unknown, zookeeper_ensemble};

    #[test]
    fn a_full_heap_and_a_long_pause() {
        assert_problems(&CHECK, &zookeeper_ensemble(3), &[]);
        let mut sample = zookeeper_ensemble(3);
        sample.zookeeper_metrics_mut("n1").insert("jvm_memory_bytes_used_heap".into(), 8e8);
        sample.zookeeper_metrics_mut("n2").insert("jvm_pause_time_ms_max".into(), 1000.0);
        assert_problems(&CHECK, &sample, &[Severity::Warning, Severity::Warning]);
    }

    #[test]
    fn swapped_memory_is_reported_without_metrics() {
        let mut sample = zookeeper_ensemble(3);
        sample.zookeeper_local_mut("n2").swapped_bytes = Some(4096);
        assert_problems(&CHECK, &sample, &[Severity::Warning]);
        for name in ["n1", "n2", "n3"] {
            sample.zookeeper_member_mut(name).metrics = crate::facts::Observed::unknown("mntr is not listed");
        }
        let outcome = sample.run_check(&CHECK);
        let both =
            matches!(&outcome, Outcome::Judged { problems, gaps } if problems.len() == 1 && gaps.len() == 1);
        assert!(both, "{outcome:?}");
    }

    #[test]
    fn a_disabled_pause_monitor_and_an_unlimited_heap_are_unknown() {
        let mut sample = zookeeper_ensemble(1);
        let numbers = sample.zookeeper_metrics_mut("n1");
        numbers.insert("jvm_pause_time_ms_cnt".into(), 0.0);
        numbers.insert("jvm_memory_bytes_max_heap".into(), -1.0);
        assert_unknown(&CHECK, &sample, Severity::Info);
        sample.zookeeper_metrics_mut("n1").insert("jvm_pause_time_ms_cnt".into(), 1.0);
        assert_problems(&CHECK, &sample, &[]);
    }
}
