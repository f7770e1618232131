//! Judges counters also since each kept sample, so that a run does not erase the findings of the one before.

use crate::facts::Facts;
use crate::finding::{Check, Family, Outcome, Problem, Severity};

/// Adds the problems over the longer windows, of each member that has none as bad yet.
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
            let Outcome::Judged { mut problems, .. } = judge(check, &longer) else { continue };
            problems.retain(|problem| problem.severity > find_worst(outcome, problem));
            if let Outcome::Judged { problems: known, .. } = outcome {
                known.retain(|known| {
                    problems
                        .iter()
                        .all(|worse| (&worse.member, worse.message) != (&known.member, known.message))
                });
            }
            *outcome = problems
                .into_iter()
                .fold(std::mem::replace(outcome, Outcome::clear()), Outcome::with_problem);
        }
    }
}

/// Returns the worst severity among the problems of the member that `like` is about.
fn find_worst(outcome: &Outcome, like: &Problem) -> Severity {
    let Outcome::Judged { problems, .. } = outcome else { return Severity::Info };
    problems
        .iter()
        .filter(|problem| problem.member == like.member)
        .map(|problem| problem.severity)
        .max()
        .unwrap_or(Severity::Info)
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
    fn a_new_problem_of_one_member_hides_no_older_one_of_another() {
        let mut sample = etcd_cluster(3);
        let mut late = sample.etcd_member_mut("n1").window.known().expect("a window").clone();
        late.grown.heartbeat_failures = Some(1000.0);
        let counters = Observed::Known(late);
        sample.etcd_member_mut("n3").window = counters.clone();
        let longer =
            LongerWindow { counters, log_sync: Observed::default(), store_commit: Observed::default() };
        ["n2", "n3"].iter().for_each(|name| sample.etcd_member_mut(name).longer_windows.push(longer.clone()));
        let selection = Selection { only: vec!["heartbeats".into()], skip: vec![] };
        let findings = evaluate_checks(&sample.0, &Policy::default(), &[], &selection);
        assert_eq!(
            findings.iter().filter_map(|finding| finding.member.as_deref()).collect::<Vec<_>>(),
            ["n3", "n2"]
        );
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
