mod files;

use crate::checks::zookeeper_helpers::{each_server, shared_unknown_reason};
use crate::facts::{CommonFacts, Reason, ZookeeperFacts, ZookeeperMember, ZookeeperSnapshot};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Tally, Value};
use crate::policy::{Limit, Policy, Threshold};

const SHARE_WARN: Threshold = Threshold {
    key: "snapshot_time_warn",
    default: Limit::Percent(10.0),
    source: "zookeeperMonitor.md: rate(snapshottime_sum[5m]) > 100, in ms per second",
};
const AGE_INFO: Threshold = Threshold {
    key: "server_snapshot_age",
    default: Limit::Days(1.0),
    source: "our own: the next start replays all transactions since the snapshot",
};

/// The threshold's span in seconds.
const MIN_WINDOW_SECONDS: f64 = 300.0;

/// `zookeeper.snapCount`: the largest number of transactions between two snapshots.
const DEFAULT_SNAP_COUNT: u64 = 100_000;

const REMEDY: Fix = Fix::new(
    "Look for snapshot errors in the server's log, and check the free space and the speed of the \
                      disk of dataDir. If snapshots are slow, put the log on its own disk (dataLogDir).",
);

pub(super) const CHECK: Check = Check {
    slug: "server-snapshots",
    family: Family::Disk,
    question: "Does every server write snapshots regularly, and can it start from them?",
    why: "A server starts from its newest snapshot and replays its log from there. When snapshots fail, the server \
          keeps running but its log grows: old files are not purged, the disk fills up, and the next start takes very \
          long. At a start the server skips damaged snapshots with only a warning, and most versions do not notice \
          missing transactions.",
    runbook: Some("full-disk"),
    thresholds: &[SHARE_WARN, AGE_INFO],
    sources: &[
        "zookeeperMonitor.md, alert rules: snapshottime",
        "zookeeperAdmin.md: snapCount (100000)",
        "ZooKeeper FileSnap.deserialize: the newest of 100 that loads; QuorumPeer.loadDataBase: acceptedEpoch, \
         currentEpoch",
        "run on 3.8.0, 3.8.3, 3.9.3 and 3.9.5 without a log in the middle: only servers from 3.9.4 on refuse to start",
        "run on 3.9.5 and 3.8.3: a snapshot with a last zxid and no digest is refused while digest.enabled is true",
        "AdminServer last_snapshot: its timestamp is in seconds, and 0 for a snapshot of this process until 3.9",
    ],
    rules: &[
        Rule::Zookeeper { judge, remedy: REMEDY },
        Rule::ZookeeperFile { judge: files::judge_files, remedy: REMEDY },
    ],
};

fn judge(zookeeper: &ZookeeperFacts, _: &CommonFacts, policy: &Policy) -> Outcome {
    if let Some(why) = shared_unknown_reason(zookeeper, |member| &member.snapshot) {
        return Outcome::unknown(Reason::about("the servers' snapshots", why), Severity::Warning);
    }
    each_server(zookeeper, Severity::Warning, |member, tally| {
        tally.add_problems(slow_snapshot_problem(member, policy));
        files::judge_server_files(member, policy, tally);
        let what = "its newest snapshot";
        let Some(snapshot) = tally.need(what, &member.snapshot, Severity::Warning) else { return };
        let Some(zxid) = tally.need(what, &member.zxid, Severity::Warning) else { return };
        judge_snapshot_age(member, snapshot, *zxid, policy, tally);
    })
}

/// Share of time spent on writing snapshots.
fn slow_snapshot_problem(member: &ZookeeperMember, policy: &Policy) -> Option<Problem> {
    let window = member.window.known()?;
    let spent_ms = window.grown.get("snapshottime_sum").copied()?;
    // One snapshot in a short window is not representative.
    let seconds = window.window.seconds()?.max(MIN_WINDOW_SECONDS);
    let percent = spent_ms / (seconds * 1000.0) * 100.0;
    let message = "writing snapshots took {spent}, which is {percent} of the time ({during})";
    (percent >= policy.value(&SHARE_WARN)).then(|| {
        Problem::new(Severity::Warning, message)
            .with_value("spent", Value::Millis(spent_ms))
            .with_value("percent", Value::Percent(percent))
            .with_value("during", window.window.label())
    })
}

fn judge_snapshot_age(
    member: &ZookeeperMember,
    snapshot: &ZookeeperSnapshot,
    zxid: u64,
    policy: &Policy,
    tally: &mut Tally,
) {
    // The number of transactions in earlier epochs is unknown: count only those of this epoch.
    let same_epoch = zxid >> 32 == snapshot.zxid >> 32;
    let since = if same_epoch { zxid.saturating_sub(snapshot.zxid) } else { zxid & 0xffff_ffff };
    let configured = member.settings.property_setting("snapCount").known().copied().flatten();
    let every = configured.and_then(|count| count.trim().parse().ok()).unwrap_or(DEFAULT_SNAP_COUNT);
    let age = snapshot.age_seconds.map(Value::Seconds);
    let old = snapshot.age_seconds.is_some_and(|seconds| seconds >= policy.value(&AGE_INFO) * 86_400.0);
    // A restart resets the server's count: up to twice as many are normal.
    let problem = if since > 2 * every {
        let message = "{since} transactions since its newest snapshot, {age} ago; the server should take one every \
                       {every}";
        Some(Problem::new(Severity::Warning, message))
    } else if old && since > every {
        let message = "its newest snapshot is {age} old: the next start replays {since} transactions";
        Some(Problem::new(Severity::Info, message))
    } else {
        None
    };
    tally.add_problems(problem.map(|problem| {
        let problem = problem.with_value("since", since).with_value("every", every);
        problem.with_value("age", age.clone().unwrap_or_else(|| "an unknown time".into()))
    }));
    let mut values = vec![("transactions_since", since.into())];
    values.extend(age.map(|age| ("age", age)));
    tally.keep_nearest(since as f64, values);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, zookeeper_ensemble};
    use crate::facts::{Observed, Window, ZookeeperWindow};

    fn snapshot_behind(since: u64, days: f64, every: Option<&str>) -> TestFacts {
        let mut sample = zookeeper_ensemble(3);
        sample.set_property("n1", "snapCount", every);
        let member = sample.zookeeper_member_mut("n1");
        member.zxid = Observed::Known((7 << 32) + since);
        member.snapshot =
            Observed::Known(ZookeeperSnapshot { zxid: 7 << 32, age_seconds: Some(days * 86_400.0) });
        sample
    }

    #[test]
    fn missing_and_old_snapshots() {
        assert_problems(&CHECK, &zookeeper_ensemble(3), &[]);
        // A quiet server takes none for years.
        assert_problems(&CHECK, &snapshot_behind(5_000, 900.0, None), &[]);
        assert_problems(&CHECK, &snapshot_behind(100_001, 0.9, None), &[]);
        assert_problems(&CHECK, &snapshot_behind(100_001, 1.0, None), &[Severity::Info]);
        assert_problems(&CHECK, &snapshot_behind(200_000, 0.1, None), &[]);
        assert_problems(&CHECK, &snapshot_behind(200_001, 0.1, None), &[Severity::Warning]);
        assert_problems(&CHECK, &snapshot_behind(2_001, 0.1, Some("1000")), &[Severity::Warning]);
        let mut earlier = snapshot_behind(200_001, 0.1, None);
        earlier.zookeeper_member_mut("n1").snapshot =
            Observed::Known(ZookeeperSnapshot { zxid: 6 << 32, age_seconds: None });
        assert_problems(&CHECK, &earlier, &[Severity::Warning]);
        earlier.zookeeper_member_mut("n1").snapshot = Observed::unknown("elsewhere");
        assert_unknown(&CHECK, &earlier, Severity::Warning);
    }

    #[test]
    fn files_read_with_deep_are_judged() {
        let with = |files: Observed<Box<crate::facts::ZookeeperFiles>>| {
            let mut sample = zookeeper_ensemble(3);
            let here = crate::facts::ZookeeperLocalFacts { files: Some(files), ..Default::default() };
            sample.zookeeper_member_mut("n1").here = Observed::Known(here);
            sample
        };
        let start = crate::facts::ZookeeperReplay {
            refusals: vec![crate::facts::StartRefusal::new("log.1", "it is damaged")],
            ..Default::default()
        };
        let files = crate::facts::ZookeeperFiles { start: Some(start), ..Default::default() };
        assert_problems(&CHECK, &with(Observed::Known(Box::new(files))), &[Severity::Critical]);
        assert_problems(&CHECK, &with(Observed::Known(Box::default())), &[]);
        assert_unknown(&CHECK, &with(Observed::unknown("too slow")), Severity::Critical);
    }

    #[test]
    fn snapshots_that_take_a_tenth_of_the_time() {
        let spent = |ms, seconds| {
            let mut sample = zookeeper_ensemble(3);
            sample.zookeeper_member_mut("n1").window = Observed::Known(ZookeeperWindow {
                window: Window::Measured { seconds },
                grown: [("snapshottime_sum".to_owned(), ms)].into(),
            });
            sample
        };
        assert_problems(&CHECK, &spent(29_000.0, 5.0), &[]);
        assert_problems(&CHECK, &spent(30_000.0, 5.0), &[Severity::Warning]);
        assert_problems(&CHECK, &spent(30_000.0, 600.0), &[]);
    }
}
