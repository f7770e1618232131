use crate::facts::{CommonFacts, OpenRun};
use crate::finding::{Check, Family, Outcome, Problem, Remedy, Rule, Severity, Value};
use crate::policy::Policy;
use crate::quorum::{QuorumState, assess_quorum};
use crate::quote::shell_join;
use jiff::Timestamp;

pub(in crate::checks) const CHECK: Check = Check {
    slug: "unfinished-run",
    family: Family::Quorum,
    question: "Has a run of quorate left the cluster half changed?",
    why: "A recovery, restart or change of members stops servers on purpose. In the middle of a recovery, some members have the \
          new data and others the old: if they are started by hand, two clusters take writes.",
    runbook: Some("unfinished-run"),
    thresholds: &[],
    sources: &[
        "the journals of this machine; their copies beside the data of members that do not serve, or on the StatefulSet",
    ],
    rules: &[Rule::Common {
        judge,
        remedy: Remedy::same("Continue the run with `quorate recover resume`, or roll it back."),
    }],
};

fn judge(facts: &CommonFacts, _: &Policy, now: Timestamp) -> Outcome {
    let runs = facts.list_open_runs();
    if runs.is_empty() && facts.reachable_members().next().is_none() {
        return Outcome::NotApplicable(
            "no member answers, and no run was found on the machines that could be read".into(),
        );
    }
    if runs.is_empty() {
        return Outcome::NothingToCheck("no unfinished run was found".into());
    }
    let severity =
        if assess_quorum(facts).state == QuorumState::Lost { Severity::Critical } else { Severity::Warning };
    let describe = |run: &OpenRun| {
        let message = match (&run.operator, run.last_step_at) {
            (Some(_), Some(_)) => {
                "the {work} {run} is not finished: {operator} began its last step {age} ago"
            }
            (Some(_), None) => "the {work} {run} of {operator} is not finished",
            (None, _) => "the {work} {run} is not finished",
        };
        let mut problem = Problem::new(severity, message)
            .with_value("work", run.work.as_str())
            .with_value("run", run.id.as_str())
            .with_value("fix", advise_to_end_run(run))
            .with_remedy("{fix}");
        problem.values.extend(run.operator.as_deref().map(|operator| ("operator", operator.into())));
        let age = run.last_step_at.map(|at| now.duration_since(at).as_secs().max(0) as f64);
        problem.values.extend(age.map(|seconds| ("age", Value::Seconds(seconds))));
        problem
    };
    Outcome::Judged { problems: runs.into_iter().map(describe).collect(), gaps: Vec::new() }
}

/// Sentences. They also take the place of other fixes, which would work against the run.
pub fn advise_to_end_run(run: &OpenRun) -> String {
    let id = &run.id;
    let state = match (run.is_recovery, run.stopped.join(", ")) {
        (true, _) => format!("Recovery {id} is not finished: start and change no member by hand."),
        (false, names) if names.is_empty() => {
            format!("Run {id} is not finished: do not start the member that it has stopped.")
        }
        (false, names) => format!("Run {id} has stopped {names}: do not start it by hand."),
    };
    let command = |verb: &str| format!("`quorate recover {verb} {}`", shell_join(&[format!("--run={id}")]));
    let ways = match run.is_rolling_back {
        true => format!("its rollback with {}", command("rollback")),
        false => format!("it with {}, or undo it with {}", command("resume"), command("rollback")),
    };
    match (run.is_running, &run.only_at, &run.operator) {
        (Some(true), ..) => format!("{state} Another quorate is working on it."),
        (_, Some(place), _) => {
            format!(
                "{state} Continue it on {place}. If that machine is lost, `quorate recover plan` says what to do."
            )
        }
        (_, None, Some(operator)) => {
            format!("{state} If {operator} no longer works on it, take it over: continue {ways}.")
        }
        (_, None, None) => format!("{state} Continue {ways}."),
    }
}
