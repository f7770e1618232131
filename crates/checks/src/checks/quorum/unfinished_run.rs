use crate::advice::{Advice, QuorateCommand, advice};
use crate::facts::{CommonFacts, Member, OpenRun};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity, Value};
use crate::policy::Policy;
use crate::quorum::{QuorumState, assess_quorum, have_quorum};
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
        remedy: Remedy::same(Fix::new("Continue the run with `quorate recover resume`, or roll it back.")),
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
            .with_value("fix", advise_to_repair_first(run, facts).unwrap_or_else(|| advise_to_end_run(run)))
            .with_remedy(Fix::new("{fix}"));
        problem.values.extend(run.operator.as_deref().map(|operator| ("operator", operator.into())));
        let age = run.last_step_at.map(|at| now.duration_since(at).as_secs().max(0) as f64);
        problem.values.extend(age.map(|seconds| ("age", Value::Seconds(seconds))));
        problem
    };
    Outcome::Judged { problems: runs.into_iter().map(describe).collect(), gaps: Vec::new() }
}

/// Upkeep does not go on while a voter is missing that it has not stopped itself.
fn advise_to_repair_first(run: &OpenRun, facts: &CommonFacts) -> Option<Advice> {
    let missing = facts.voters().filter(|voter| !voter.reachable).map(Member::label);
    let others: Vec<String> = missing.filter(|name| !run.stopped.contains(name)).collect();
    let rollback = QuorateCommand::on_run("rollback", &run.id);
    let is_held = |name: &String| facts.list_open_runs().iter().any(|other| other.stopped.contains(name));
    if !run.is_recovery && !run.stopped.is_empty() && others.iter().any(is_held) {
        return Some(advice!(
            "Run {id} and another one each wait for a member that the other has stopped. End it: {rollback}.",
            id = run.id,
            rollback
        ));
    }
    let can_vote = |voter: &&Member| {
        let disk = facts.machines.get(&voter.name).and_then(|machine| machine.known()?.disk.known());
        !voter.reachable && run.stopped.contains(&voter.label()) && disk.is_none_or(|disk| disk.has_data)
    };
    let answering = || facts.voters().filter(|voter| voter.reachable);
    let helps = !have_quorum(facts, answering())
        && have_quorum(facts, answering().chain(facts.voters().filter(can_vote)));
    let rescue = match facts.voters().filter(can_vote).map(Member::label).collect::<Vec<_>>().join(" and ") {
        _ if !helps => Advice::default(),
        held => {
            advice!(
                "If that takes long, the quorum needs {held}, which the run has stopped: {rollback}.",
                held,
                rollback
            )
        }
    };
    (!run.is_recovery && !others.is_empty()).then(|| {
        let (id, others) = (&run.id, others.join(" and "));
        Advice::from(format!(
            "Run {id} cannot go on without {others}: bring that back first, and check again."
        ))
        .and(rescue)
    })
}

/// Sentences. They also take the place of other fixes, which would work against the run.
pub(in crate::checks) fn advise_to_end_run(run: &OpenRun) -> Advice {
    let id = &run.id;
    let state = match (run.is_recovery, run.stopped.join(", ")) {
        (true, _) => format!("Recovery {id} is not finished: start and change no member by hand."),
        (false, names) if names.is_empty() => format!("Run {id} is not finished."),
        (false, names) => format!("Run {id} has stopped {names}: do not start it by hand."),
    };
    let command = |verb| QuorateCommand::on_run(verb, id);
    let offer_ways = |words: String| match run.is_rolling_back {
        true => Advice::offer(format!("{words} its rollback with "), command("rollback")).say("."),
        false => Advice::offer(format!("{words} it with "), command("resume"))
            .say(", or undo it with ")
            .then(command("rollback"))
            .say("."),
    };
    match (run.is_running, &run.only_at, &run.operator) {
        (Some(true), ..) => format!("{state} Another quorate is working on it.").into(),
        (_, Some(place), _) => Advice::from(format!("{state} Continue it on {place}."))
            .and("If that machine is lost, `quorate recover plan` says what to do."),
        (_, None, Some(operator)) => {
            offer_ways(format!("{state} If {operator} no longer works on it, take it over: continue"))
        }
        (_, None, None) => offer_ways(format!("{state} Continue")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, etcd_cluster, find_evidence};

    fn with_run(mut sample: TestFacts, is_recovery: bool) -> TestFacts {
        let stopped = vec!["n2".to_owned()];
        sample.0.common.runs.push(OpenRun { id: "r1".into(), is_recovery, stopped, ..OpenRun::default() });
        sample
    }

    fn read_fix(sample: &TestFacts) -> String {
        find_evidence(&CHECK, sample, "fix").iter().map(Value::to_text).collect()
    }

    #[test]
    fn a_run_is_resumed_unless_another_voter_is_missing() {
        let stopped = with_run(etcd_cluster(3).stop_member("n2"), false);
        assert_problems(&CHECK, &stopped, &[Severity::Warning]);
        assert!(read_fix(&stopped).contains("recover resume"));

        let lost = || etcd_cluster(3).stop_member("n2").stop_member("n3").without_leader();
        let fix = read_fix(&with_run(lost(), false));
        assert!(fix.contains("without n3") && !fix.contains("recover resume"), "{fix}");
        assert!(fix.contains("the quorum needs n2"), "{fix}");
        assert!(!read_fix(&with_run(lost().stop_member("n1"), false)).contains("rollback"));

        let recovery = with_run(lost(), true);
        assert_problems(&CHECK, &recovery, &[Severity::Critical]);
        assert!(read_fix(&recovery).contains("start and change no member by hand"));
    }
}
