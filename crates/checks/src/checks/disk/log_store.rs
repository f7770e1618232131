use super::wal_fsync::SLOW_LOG_DISK;
use crate::checks::consul_helpers::{counter, need_raft_metrics, recreate_if_others_serve};
use crate::facts::{CommonFacts, ConsulFacts, ConsulLocalFacts, ConsulMetrics, Reason};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Prohibition, Rule, Severity, Value, each_member};
use crate::policy::{Limit, Policy, Threshold};

const BATCH_WARN: Threshold = Threshold {
    key: "log_batch_warn",
    default: Limit::Count(48.0),
    source: "three quarters of raft's largest batch of 64, at which Consul's telemetry reference calls the disk saturated",
};

const FREELIST_WARN: Threshold = Threshold {
    key: "log_freelist_warn",
    default: Limit::Bytes(4 << 20),
    source: "our own: BoltDB writes its whole free list at every commit",
};

const FILE_WARN: Threshold = Threshold {
    key: "raft_db_warn",
    default: Limit::Bytes(1 << 30),
    source: "our own; consul issues 6181 (64 GB on one follower) and 12078 (90 GB): a BoltDB file never shrinks",
};

const SPREAD_WARN: Threshold = Threshold {
    key: "raft_db_spread_warn",
    default: Limit::Count(10.0),
    source: "our own, from consul issue 6181: all servers truncate their logs at about the same point",
};

/// Below it a few pages are a large ratio.
const SPREAD_MIN_SIZE: u64 = 100 << 20;

/// The fix for a server whose log is unusable. Remove it from raft first: a voter without its log can elect a leader that lacks committed
/// entries.
const RECREATE_LOG: Fix = Fix::changing_members(
    "Stop this server and remove it from raft: `consul operator raft remove-peer -id ID` (a voter \
                    without its log must not vote). Move its whole raft directory away, not only part of it, and \
                    keep it. Then start the server: it joins again.",
);

pub(super) const CHECK: Check = Check {
    slug: "log-store",
    family: Family::Disk,
    question: "Is the log store of every server undamaged and fast enough?",
    why: "Full append batches mean that writes wait for the disk. A large free list makes every commit slower. A log \
          with wrong checksums is damaged.",
    runbook: Some("slow-disk"),
    thresholds: &[BATCH_WARN, FREELIST_WARN, FILE_WARN, SPREAD_WARN],
    sources: &[
        "Consul telemetry reference: consul.raft.boltdb.*, consul.raft.logstore.verifier.*, consul.raft.wal.*",
        "Consul agent/consul/server.go setupRaft: when raft.db exists, the WAL is not used",
        "files are read on members with host = { local = true } in the config file; a large WAL with --deep",
    ],
    rules: &[Rule::Consul {
        judge,
        remedy: Fix::new("Measure the disk of that server: `quorate probe disk DIR`."),
    }],
};

fn judge(consul: &ConsulFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    let members = consul.responding_members(facts);
    let mut tally = each_member(members, Severity::Warning, |(member, native), tally| {
        let metrics = need_raft_metrics(&native.metrics, tally);
        let recreate_log = recreate_if_others_serve(facts, member, RECREATE_LOG);
        if let Some(local) = native.here.known() {
            tally.add_problems(raft_file_problems(local, metrics, policy, recreate_log));
            let damage = local.wal.as_ref().and_then(|wal| wal.damage.as_ref());
            let what = "whether its log is undamaged";
            if let Some(Some(damage)) = damage.and_then(|damage| tally.need(what, damage, Severity::Info)) {
                let message = "its log is damaged: {damage}. A server that starts with such a log can apply wrong values";
                let problem = Problem::new(Severity::Critical, message).with_value("damage", damage.as_str());
                tally
                    .add_problem(problem.with_remedy(recreate_log).with_prohibitions([Prohibition::Restart]));
            }
        }
        let store = native.settings.known().and_then(|settings| settings.log_store.as_deref());
        if let Some(why) = native.here.reason().filter(|_| store.is_some_and(|store| store != "boltdb")) {
            let what = "whether its log is undamaged (--deep compares its keys with those of the others)";
            tally.add_gap_out_of_sight(Reason::about(what, why), Severity::Info);
        }
        if let Some(metrics) = metrics {
            tally.add_problems(metrics_problems(metrics, policy, recreate_log));
            let freelist = gauge(metrics, "raft.boltdb.freelistBytes");
            tally.keep_nearest(freelist as f64, vec![("freelist", Value::Bytes(freelist))]);
        }
    });
    tally.add_problems(size_spread_problem(consul, facts, policy));
    tally.into_outcome()
}

/// Findings from the metrics of the log store.
fn metrics_problems(metrics: &ConsulMetrics, policy: &Policy, recreate_log: Fix) -> Vec<Problem> {
    let mut problems = Vec::new();
    // Entries that the WAL truncated at its end (1.15 and later): a leader wrote them without a majority.
    let cut = counter(metrics, "raft.wal.tail_truncations");
    if cut > 0 {
        let message = "{cut} entries at the end of its log were discarded in the last 10 s: a previous leader wrote them \
                       but had no majority";
        let remedy = Fix::new("Check for leader changes: `quorate check --only leader-churn`.");
        problems.push(Problem::new(Severity::Info, message).with_value("cut", cut).with_remedy(remedy));
    }
    let failures = metrics.count_checksum_failures();
    if failures > 0 {
        let message =
            "{failures} checksum failures in its log: entries were damaged on the disk or in transit";
        let problem = Problem::new(Severity::Critical, message).with_value("failures", failures);
        problems.push(problem.with_remedy(recreate_log));
    }
    let batch = measure_batch(metrics);
    if batch >= policy.value(&BATCH_WARN) {
        let message = "append batches reached {batch} of at most 64 entries: the log disk is saturated";
        let problem = Problem::new(Severity::Warning, message).with_value("batch", batch as u64);
        problems.push(problem.with_remedy(SLOW_LOG_DISK));
    }
    let freelist = gauge(metrics, "raft.boltdb.freelistBytes");
    if freelist as f64 > policy.value(&FREELIST_WARN) {
        let message = "BoltDB writes its free list of {freelist} at every commit";
        let problem = Problem::new(Severity::Warning, message).with_value("freelist", Value::Bytes(freelist));
        problems.push(problem.with_remedy(Fix::changing_members(
            "Set raft_boltdb.NoFreelistSync = true in its configuration, and restart it.",
        )));
    }
    problems
}

/// Entries in one append: the most for BoltDB, and the mean for the WAL, which only counts appends and entries.
fn measure_batch(metrics: &ConsulMetrics) -> f64 {
    if let Some(sample) = metrics.samples.get("raft.boltdb.logsPerBatch") {
        return sample.max;
    }
    let appends = counter(metrics, "raft.wal.log_appends");
    counter(metrics, "raft.wal.log_entries_written").checked_div(appends).unwrap_or(0) as f64
}

fn gauge(metrics: &ConsulMetrics, name: &str) -> u64 {
    metrics.gauges.get(name).copied().unwrap_or_default() as u64
}

/// Findings from the files in the raft directory.
fn raft_file_problems(
    local: &ConsulLocalFacts,
    metrics: Option<&ConsulMetrics>,
    policy: &Policy,
    recreate_log: Fix,
) -> Vec<Problem> {
    let mut problems = Vec::new();
    if let (Some(wal), Some(db)) = (&local.wal, local.raft_db) {
        let (severity, message) = match wal.written {
            0 => (
                Severity::Warning,
                "its raft directory contains both raft.db and wal/: the server uses raft.db and ignores raft_logstore",
            ),
            _ => (
                Severity::Critical,
                "its raft directory contains two logs, raft.db and wal/ ({written} segments): the server uses \
                 raft.db; without that file it would start from wal/",
            ),
        };
        let problem = Problem::new(severity, message)
            .with_value("written", wal.written)
            .with_value("raft_db", Value::Bytes(db));
        problems.push(problem.with_remedy(recreate_log));
    }
    if let Some(size) = local.raft_db.filter(|size| *size as f64 > policy.value(&FILE_WARN)) {
        let free = metrics.map_or(0, |metrics| gauge(metrics, "raft.boltdb.freePageBytes"));
        let message = "its raft.db has {size}, of which {free} is free pages: the file never shrinks";
        let problem = Problem::new(Severity::Warning, message).with_value("size", Value::Bytes(size));
        problems.push(problem.with_value("free", Value::Bytes(free)).with_remedy(
            Fix::changing_members("Lower raft_trailing_logs if it was raised, and check that snapshots are taken (`quorate check --only \
             raft-snapshots`). Then the file grows no more. To make it smaller, replace the servers one at a time: see the \
             runbook consul-replace-member."),
        ));
    }
    problems
}

/// All servers of a cluster truncate their logs at about the same point.
fn size_spread_problem(consul: &ConsulFacts, facts: &CommonFacts, policy: &Policy) -> Option<Problem> {
    let sizes = || {
        consul.responding_members(facts).filter_map(|(m, native)| Some((native.here.known()?.raft_db?, m)))
    };
    let ((smallest, least), (largest, most)) = (sizes().min_by_key(|s| s.0)?, sizes().max_by_key(|s| s.0)?);
    if largest < SPREAD_MIN_SIZE || (largest as f64) < smallest as f64 * policy.value(&SPREAD_WARN) {
        return None;
    }
    let message = "its raft.db has {largest}, but on {other} the same log has only {smallest}";
    let problem = Problem::new(Severity::Warning, message)
        .with_value("largest", Value::Bytes(largest))
        .with_value("smallest", Value::Bytes(smallest))
        .with_value("other", least.label());
    Some(
        problem
            .with_remedy(Fix::new("Check that it takes snapshots: `quorate check --only raft-snapshots`."))
            .on_member(most.label()),
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, assert_unknown, consul_cluster, metric_sample};
    use crate::facts::{ConsulWalDir, Observed};

    #[test]
    fn two_log_stores_and_large_files() {
        let mut sample = consul_cluster(3).with_consul_disks();
        let sizes = [("n1", 60 << 20), ("n2", 200 << 20), ("n3", 60 << 20)];
        sizes.iter().for_each(|(name, size)| sample.consul_local_mut(name).raft_db = Some(*size));
        assert_problems(&CHECK, &sample, &[]);
        sample.consul_local_mut("n2").wal = Some(ConsulWalDir { segments: 1, ..ConsulWalDir::default() });
        assert_problems(&CHECK, &sample, &[Severity::Warning]);
        sample.consul_local_mut("n2").wal =
            Some(ConsulWalDir { segments: 1, written: 1, bytes: 4096, damage: None });
        assert_problems(&CHECK, &sample, &[Severity::Critical]);
        (sample.consul_local_mut("n2").wal, sample.consul_local_mut("n2").raft_db) = (None, Some(600 << 20));
        assert_problems(&CHECK, &sample, &[Severity::Warning]);
        for name in ["n1", "n2", "n3"] {
            sample.consul_local_mut(name).raft_db = Some((1 << 30) + 1);
        }
        assert_problems(&CHECK, &sample, &[Severity::Warning; 3]);
        let mut cut = consul_cluster(3).with_consul_disks();
        cut.consul_metrics_mut("n1").counters.insert("raft.wal.tail_truncations".into(), 3.0);
        assert_problems(&CHECK, &cut, &[Severity::Info]);
    }

    #[test]
    fn the_wal_of_a_running_server_is_judged() {
        let with_damage = |damage| {
            let mut sample = consul_cluster(3).with_consul_disks();
            let local = sample.consul_local_mut("n2");
            (local.raft_db, local.wal) =
                (None, Some(ConsulWalDir { damage: Some(damage), ..ConsulWalDir::default() }));
            sample
        };
        assert_problems(&CHECK, &with_damage(Observed::Known(None)), &[]);
        assert_problems(
            &CHECK,
            &with_damage(Observed::Known(Some("a wrong checksum".into()))),
            &[Severity::Critical],
        );
        assert_unknown(&CHECK, &with_damage(Observed::unknown("too large")), Severity::Info);
        let mut elsewhere = consul_cluster(3).with_consul_disks();
        elsewhere.consul_settings_mut("n2").log_store = Some("wal".into());
        elsewhere.consul_member_mut("n2").here = Observed::unknown("its disk cannot be seen from here");
        assert_unknown(&CHECK, &elsewhere, Severity::Info);
    }

    #[test]
    fn saturated_large_and_damaged_stores() {
        assert_problems(&CHECK, &consul_cluster(3).with_consul_disks(), &[]);
        let mut saturated = consul_cluster(3).with_consul_disks();
        saturated
            .consul_metrics_mut("n1")
            .samples
            .insert("raft.boltdb.logsPerBatch".into(), metric_sample(50.0, 60.0));
        assert_problems(&CHECK, &saturated, &[Severity::Warning]);
        for (entries, expected) in [(470.0, &[][..]), (480.0, &[Severity::Warning])] {
            let mut wal = consul_cluster(3).with_consul_disks();
            let metrics = wal.consul_metrics_mut("n1");
            metrics.samples.remove("raft.boltdb.logsPerBatch");
            metrics.counters.insert("raft.wal.log_appends".into(), 10.0);
            metrics.counters.insert("raft.wal.log_entries_written".into(), entries);
            assert_problems(&CHECK, &wal, expected);
        }
        let mut bloated = consul_cluster(3).with_consul_disks();
        bloated.consul_metrics_mut("n1").gauges.insert("raft.boltdb.freelistBytes".into(), 5e6);
        assert_problems(&CHECK, &bloated, &[Severity::Warning]);
        let mut damaged = consul_cluster(3).with_consul_disks();
        let name = "raft.logstore.verifier.read_checksum_failures";
        damaged.consul_metrics_mut("n3").counters.insert(name.into(), 1.0);
        assert_problems(&CHECK, &damaged, &[Severity::Critical]);
    }
}
