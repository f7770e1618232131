use crate::facts::{Backups, CommonFacts, Observed, Reason, RecoveryPoint};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity, Tally, Value};
use crate::policy::{Limit, Policy, Threshold};
use jiff::Timestamp;

const WARN: Threshold = Threshold {
    key: "recovery_point_warn",
    default: Limit::Millis(90_000.0),
    source: "our own: `snapshot follow` writes every 2 s while the data changes, and else every minute",
};
const CRITICAL: Threshold = Threshold {
    key: "recovery_point_critical",
    default: Limit::Days(1.0),
    source: "our own: a daily snapshot would lose less",
};

/// A shipper may write while the repository is read.
const CLOCK_TOLERANCE_S: i64 = 60;

const SET_CLOCKS: Fix = Fix::new("Compare the clocks of this machine and of those that save the backups.");

const REMEDY: Fix = Fix::changing_members(
    "Read the log of `quorate snapshot follow`, and start it if it does not run: it goes on where the \
                      repository ends. If you have stopped it for good, this finding ends when its snapshots are pruned.",
);

const SAVE_AGAIN: Fix = Fix::new(
    "Restore the object if the store keeps old versions or an archive. Only the moments that are named \
                          are lost: a running `quorate snapshot follow` saves a new full snapshot within minutes. Find out what \
                          has deleted or changed the object, such as a lifecycle rule.",
);

const USE_KEYS: Fix = Fix::changing_members(
    "Keep the earlier private key as long as you keep these backups. Save a snapshot with the configured \
                        keys, and restart each `quorate snapshot follow` that was given others.",
);

const COMPARE: Fix = Fix::new(
    "If the cluster has lost its data by mistake, keep the earlier backups: `quorate snapshot list` shows the \
                       last moment before.",
);

pub(super) const CHECK: Check = Check {
    slug: "recovery-point",
    family: Family::Backup,
    question: "How much would be lost if the cluster had to be restored now?",
    why: "A shipper can die, a store can lose an object, and a key can be replaced, while the newest full snapshot still looks \
          recent. The recovery point (RPO) is the newest moment that the repository can really give back.",
    runbook: None,
    thresholds: &[WARN, CRITICAL],
    sources: &[
        "the manifests in clusters.NAME.snapshots of the config file, the names of the shipped changes of the last hour or \
         more, and a few of their headers; no private key is needed",
    ],
    rules: &[Rule::Common { judge, remedy: Remedy::same(REMEDY) }],
};

fn judge(facts: &CommonFacts, policy: &Policy, _: Timestamp) -> Outcome {
    let (backups, point) = match &facts.backups {
        None => {
            return Outcome::NotApplicable(
                "the config file names no snapshot directory: set clusters.NAME.snapshots".into(),
            );
        }
        Some(
            Observed::Unknown(why)
            | Observed::Known(Backups { recovery_point: Some(Observed::Unknown(why)), .. }),
        ) => {
            return Outcome::unknown(
                Reason::about("the newest moment of the backups", why),
                Severity::Warning,
            );
        }
        Some(Observed::Known(backups @ Backups { recovery_point: Some(Observed::Known(point)), .. })) => {
            (backups, point)
        }
        Some(Observed::Known(_)) => {
            return Outcome::NotApplicable(
                "no snapshot of this cluster that quorate has saved is known".into(),
            );
        }
    };
    let mut tally = Tally::new();
    tally.add_problems(find_lag(point, policy));
    let newest = point.time.max(point.shipped_until.unwrap_or(point.time));
    if newest.duration_since(point.observed_at).as_secs() > CLOCK_TOLERANCE_S {
        let problem =
            Problem::new(Severity::Warning, "the backups are dated up to {time}, so their age is unknown");
        tally.add_problem(problem.with_value("time", Value::Time(newest)).with_remedy(SET_CLOCKS));
    }
    for hole in &point.holes {
        let problem = Problem::new(Severity::Warning, "the repository has a hole: {hole}");
        tally.add_problem(problem.with_value("hole", hole.as_str()).with_remedy(SAVE_AGAIN));
    }
    // Where only full snapshots are saved, snapshot-age reports it.
    if let Some(fall) = point.fall.as_deref().filter(|_| point.shipped_until.is_some()) {
        let problem = Problem::new(Severity::Warning, "the newest moment is after a loss of data: {fall}");
        tally.add_problem(problem.with_value("fall", fall).with_remedy(COMPARE));
    }
    check_keys(backups, point, &mut tally);
    tally.add_evidence("newest_moment", Value::Time(point.time));
    tally.add_evidence("seconds_behind", point.count_seconds_behind());
    point.changes_behind.into_iter().for_each(|changes| tally.add_evidence("changes_behind", changes));
    tally.add_evidence("holes_searched_from", Value::Time(point.searched_from));
    tally.into_outcome()
}

/// Without shipped changes, the limits of snapshot-age apply, unless the config file sets this one.
fn find_lag(point: &RecoveryPoint, policy: &Policy) -> Option<Problem> {
    if point.shipped_until.is_none() && policy.override_origin(&WARN).is_none() {
        return None;
    }
    let shipped_until = point.shipped_until.unwrap_or(point.observed_at);
    let behind_ms = point.count_seconds_behind() as f64 * 1000.0;
    let silent_ms = point.observed_at.duration_since(shipped_until).as_secs() as f64 * 1000.0;
    let limit = policy.value(&WARN);
    let severity = if behind_ms > policy.value(&CRITICAL) * 86_400_000.0 {
        Severity::Critical
    } else {
        Severity::Warning
    };
    let problem = match point.changes_behind {
        Some(changes) if behind_ms > limit => {
            let message = "a restore would lose {changes} changes of the last {behind} (limit {limit})";
            Problem::new(severity, message).with_value("changes", changes)
        }
        None if behind_ms > limit => {
            Problem::new(severity, "a restore would lose the changes of the last {behind} (limit {limit})")
        }
        _ if silent_ms > limit.max(WARN.default.number()) => {
            let problem =
                Problem::new(Severity::Warning, "`snapshot follow` has shipped nothing for {silent}");
            return Some(problem.with_value("silent", Value::Millis(silent_ms)));
        }
        _ => return None,
    };
    Some(problem.with_value("behind", Value::Millis(behind_ms)).with_value("limit", Value::Millis(limit)))
}

/// A moment in clear text is left to snapshot-encryption.
fn check_keys(backups: &Backups, point: &RecoveryPoint, tally: &mut Tally) {
    match backups.configured_keys.as_ref().filter(|_| !point.recipients.is_empty()) {
        None => {}
        Some(Observed::Unknown(why)) => {
            tally.add_gap(
                Reason::about("whether the configured keys open the newest moment", why),
                Severity::Warning,
            );
        }
        Some(Observed::Known(keys)) => {
            // A post-quantum key has 2000 characters.
            let unused = keys.iter().filter(|key| !point.recipients.contains(key));
            let unused: Vec<String> = unused.map(|key| key.chars().take(62).collect()).collect();
            if !unused.is_empty() {
                let message =
                    "the newest moment is not encrypted to {keys} of encrypt_to, so that key cannot open it";
                tally.add_problem(
                    Problem::new(Severity::Warning, message).with_value("keys", unused).with_remedy(USE_KEYS),
                );
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, etcd_cluster};
    use jiff::SignedDuration;

    /// The shipper has last written so many seconds ago.
    fn shipped(
        seconds: i64,
        changes_behind: Option<u64>,
        change: impl Fn(&mut Backups, &mut RecoveryPoint),
    ) -> TestFacts {
        let mut sample = etcd_cluster(3);
        let time = sample.0.taken_at - SignedDuration::from_secs(seconds);
        let mut point = RecoveryPoint {
            observed_at: sample.0.taken_at,
            time,
            position: 7,
            changes_behind,
            shipped_until: Some(time),
            holes: Vec::new(),
            searched_from: time,
            fall: None,
            recipients: vec!["age1old".into()],
        };
        let mut backups = Backups::default();
        change(&mut backups, &mut point);
        sample.0.common.backups =
            Some(Observed::Known(Backups { recovery_point: Some(Observed::Known(point)), ..backups }));
        sample
    }

    #[test]
    fn a_shipper_that_has_stopped_is_a_finding_also_on_a_quiet_cluster() {
        assert_problems(&CHECK, &shipped(61, Some(3), |_, _| {}), &[]);
        assert_problems(&CHECK, &shipped(100, Some(200), |_, _| {}), &[Severity::Warning]);
        assert_problems(&CHECK, &shipped(100, None, |_, _| {}), &[Severity::Warning]);
        assert_problems(&CHECK, &shipped(90_000, Some(1), |_, _| {}), &[Severity::Critical]);
        assert_problems(&CHECK, &shipped(90_000, Some(0), |_, _| {}), &[Severity::Warning]);
        assert_problems(&CHECK, &shipped(3600, Some(9), |_, point| point.shipped_until = None), &[]);
    }

    #[test]
    fn holes_falls_and_keys_that_do_not_fit() {
        let warns = |change: fn(&mut Backups, &mut RecoveryPoint)| {
            assert_problems(&CHECK, &shipped(1, Some(0), change), &[Severity::Warning]);
        };
        warns(|_, point| point.shipped_until = Some(point.time + SignedDuration::from_hours(2)));
        warns(|_, point| point.holes.push("a segment is missing".into()));
        warns(|_, point| point.fall = Some("the cluster was wiped".into()));
        warns(|backups, _| backups.configured_keys = Some(Observed::Known(vec!["age1new".into()])));
        let fits = shipped(1, Some(0), |backups, point| {
            backups.configured_keys = Some(Observed::Known(point.recipients.clone()))
        });
        assert_problems(&CHECK, &fits, &[]);
    }

    #[test]
    fn what_cannot_be_read_is_unknown() {
        let keys = shipped(1, Some(0), |backups, _| {
            backups.configured_keys = Some(Observed::unknown("no such file"))
        });
        assert_unknown(&CHECK, &keys, Severity::Warning);
        let mut bucket = etcd_cluster(3);
        bucket.0.common.backups = Some(Observed::unknown("access denied"));
        assert_unknown(&CHECK, &bucket, Severity::Warning);
    }
}
