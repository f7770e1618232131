use crate::facts::{BackendKind, CommonFacts, Observed, Reason};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity, Value};
use crate::policy::{Limit, Policy, Threshold};
use jiff::Timestamp;

const MAX_DRILL_AGE: Threshold = Threshold {
    key: "drill_max_age",
    default: Limit::Days(90.0),
    source: "once a quarter: the default of `quorate drill due --max-age`",
};

pub(super) const CHECK: Check = Check {
    slug: "drill-overdue",
    family: Family::Backup,
    question: "Was a recovery drill run recently, and did it pass?",
    why: "A recovery that was not practised for months fails because something changed: a tool is missing, a \
          certificate has expired, a disk is too small. A drill runs the recovery on a temporary cluster and \
          keeps the evidence.",
    runbook: Some("recovery-drill"),
    thresholds: &[MAX_DRILL_AGE],
    sources: &["evidence of `quorate drill run` on this machine: `quorate drill list`"],
    rules: &[Rule::Common {
        judge,
        remedy: Remedy {
            etcd: Fix::new("Run `quorate drill run stuck-quorum`, and run `quorate drill due` in CI."),
            zookeeper: Fix::new(
                "Run `quorate drill run stuck-quorum --backend zookeeper`, and run `quorate drill due --backend \
                        zookeeper` in CI.",
            ),
            consul: Fix::new(
                "Run `quorate drill run stuck-quorum --backend consul`, and run `quorate drill due --backend consul` in \
                     CI.",
            ),
            vault: Fix::new(
                "Run `quorate drill run stuck-quorum --backend vault`, and run `quorate drill due --backend vault` in \
                    CI.",
            ),
        },
    }],
};

/// Judged only if this machine stores drill evidence: the drills may be run on another one.
fn judge(common: &CommonFacts, policy: &Policy, now: Timestamp) -> Outcome {
    let drills = match &common.drills {
        None => {
            let option = match common.backend == BackendKind::DEFAULT {
                true => String::new(),
                false => format!(" --backend {}", common.backend.name()),
            };
            return Outcome::NotApplicable(format!(
                "no drill evidence is stored on this machine: run `quorate drill run stuck-quorum{option}`"
            ));
        }
        Some(Observed::Unknown(why)) => {
            return Outcome::unknown(Reason::about("the drill evidence", why), Severity::Warning);
        }
        Some(Observed::Known(drills)) => drills,
    };
    if let Some(broken) = &drills.broken {
        let message = "the drill evidence in {dir} was changed or damaged ({broken}): no drill in it counts";
        let problem = Problem::new(Severity::Warning, message).with_value("dir", drills.dir.as_str());
        return Outcome::from_problem(problem.with_value("broken", broken.as_str()).with_remedy(
            Fix::new("See what changed with `quorate drill show --verify`. Restore the original files, or run a new drill with \
             another directory."),
        ));
    }
    if let Some(failed) = &drills.failed_restore {
        let problem = Problem::new(
            Severity::Warning,
            "the last drill that restored a backup of this cluster ({drill}) failed",
        );
        return Outcome::from_problem(problem.with_value("drill", failed.id.as_str()).with_remedy(
            Fix::new("See why with `quorate drill show {drill}`. Repair that, or save a new backup, and run `quorate drill run restore` again."),
        ));
    }
    let Some(last) = &drills.last else {
        let message = "no drill of {scenario} is recorded in {dir}";
        let problem = Problem::new(Severity::Warning, message).with_value("dir", drills.dir.as_str());
        return Outcome::from_problem(problem.with_value("scenario", drills.scenario.as_str()));
    };
    let days = now.duration_since(last.began_at).as_secs_f64() / 86_400.0;
    let max = policy.value(&MAX_DRILL_AGE);
    let message = if !last.passed {
        "the last drill of {scenario} ({drill}) failed"
    } else if days < 0.0 {
        "the last drill of {scenario} ({drill}) is dated in the future: a clock is wrong"
    } else if days > max {
        "the last drill of {scenario} ({drill}) is {age} old (limit {max})"
    } else {
        return Outcome::Clear(vec![("age", Value::Days(days as i64)), ("max", Value::Days(max as i64))]);
    };
    let problem = Problem::new(Severity::Warning, message)
        .with_value("dir", drills.dir.as_str())
        .with_value("drill", last.id.as_str())
        .with_value("scenario", drills.scenario.as_str())
        .with_value("age", Value::Days(days as i64))
        .with_value("max", Value::Days(max as i64))
        .with_value("max_set_by", policy.value_origin(&MAX_DRILL_AGE));
    Outcome::from_problem(if last.passed {
        problem
    } else {
        problem.with_remedy(Fix::new(
            "See why with `quorate drill show`: the next real recovery would have the same problem.",
        ))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, etcd_cluster};
    use crate::facts::{DrillFacts, LastDrill};
    use jiff::SignedDuration;

    fn with_last_drill(last: Option<(i64, bool)>, broken: Option<&str>) -> TestFacts {
        let mut sample = etcd_cluster(3);
        let last = last.map(|(days, passed)| LastDrill {
            id: "drill-1".into(),
            passed,
            began_at: sample.0.taken_at - SignedDuration::from_hours(24 * days),
        });
        let (dir, scenario, broken) = ("/drills".into(), "stuck-quorum".into(), broken.map(str::to_owned));
        sample.0.common.drills =
            Some(Observed::Known(DrillFacts { dir, scenario, last, failed_restore: None, broken }));
        sample
    }

    #[test]
    fn old_failed_and_missing_drills_are_reported() {
        assert_problems(&CHECK, &with_last_drill(Some((89, true)), None), &[]);
        for last in [Some((91, true)), Some((1, false)), Some((-2, true)), None] {
            assert_problems(&CHECK, &with_last_drill(last, None), &[Severity::Warning]);
        }
        assert_problems(
            &CHECK,
            &with_last_drill(Some((1, true)), Some("line 2 of the chain cannot be read")),
            &[Severity::Warning],
        );
    }

    #[test]
    fn unreadable_evidence_is_a_gap() {
        assert!(matches!(etcd_cluster(3).run_check(&CHECK), Outcome::NotApplicable(_)));
        let mut unread = etcd_cluster(3);
        unread.0.common.drills = Some(Observed::unknown("permission denied"));
        assert_unknown(&CHECK, &unread, Severity::Warning);
    }
}
