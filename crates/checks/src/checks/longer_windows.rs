//! A finding that rests on counters lasts as long as their samples are kept, however often quorate runs meanwhile.

use crate::facts::Facts;
use crate::finding::{Check, Family, Outcome, Severity};

/// Replaces each outcome by the worst one over the longer windows, if that has a worse problem.
pub(super) fn judge_longer_windows(
    outcomes: &mut [(&'static Check, Outcome)],
    facts: &Facts,
    judge: impl Fn(&'static Check, &Facts) -> Outcome,
) {
    let has_counters =
        |check: &Check| matches!(check.family, Family::Replication | Family::Disk | Family::Resources);
    let windows = facts.count_longer_windows();
    if windows == 0 || !outcomes.iter().any(|(check, _)| has_counters(check)) {
        return;
    }
    let mut longer = facts.clone();
    for index in 0..windows {
        longer.use_longer_window(index);
        for (check, outcome) in outcomes.iter_mut().filter(|(check, _)| has_counters(check)) {
            let other = judge(check, &longer);
            if find_worst(&other) > find_worst(outcome).max(Some(Severity::Info)) {
                *outcome = other;
            }
        }
    }
}

fn find_worst(outcome: &Outcome) -> Option<Severity> {
    let Outcome::Judged { problems, .. } = outcome else { return None };
    problems.iter().map(|problem| problem.severity).max()
}

#[cfg(test)]
mod tests {
    use crate::checks::testing::etcd_cluster;
    use crate::checks::{Selection, evaluate_checks};
    use crate::facts::{LongerWindow, Observed, Window};
    use crate::finding::Status;
    use crate::policy::Policy;

    fn judge_churn(longer: &[(f64, f64)]) -> (Status, String) {
        let mut sample = etcd_cluster(3);
        let member = sample.etcd_member_mut("n1");
        for &(changes, seconds) in longer {
            let mut counted = member.window.known().expect("valid").clone();
            counted.window = Window::SinceEarlierRun { seconds };
            counted.grown.leader_changes = Some(changes);
            let counters = Observed::Known(counted);
            member.longer_windows.push(LongerWindow {
                counters,
                log_sync: Observed::default(),
                store_commit: Observed::default(),
            });
        }
        let selection = Selection { only: vec!["leader-churn".into()], skip: vec![] };
        let finding = evaluate_checks(&sample.0, &Policy::default(), &[], &selection).remove(0);
        (finding.status, finding.summary)
    }

    #[test]
    fn a_problem_in_any_window_is_reported() {
        assert_eq!(judge_churn(&[]).0, Status::Pass);
        assert_eq!(judge_churn(&[(3.0, 300.0), (6.0, 86_400.0)]).0, Status::Pass);
        let (status, summary) = judge_churn(&[(0.0, 60.0), (6.0, 300.0), (6.0, 86_400.0)]);
        assert_eq!(
            (status, summary.as_str()),
            (Status::Fail, "the leader changed 6 times in the 5m since an earlier run")
        );
    }
}
