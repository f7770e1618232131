use super::{STATEFUL_SETS, judge_set};
use crate::facts::{Facts, NewVolumes, QuorumNeed, Reason, ServerContainer, Workload};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Prohibition, Remedy, Rule, Severity, Value};
use crate::policy::Policy;
use crate::quorum::list_serving_voters;
use jiff::Timestamp;

pub(super) const CHECK: Check = Check {
    slug: "empty-members",
    family: Family::Pods,
    question: "Have most members started on new, empty volumes?",
    why: "A StatefulSet starts a pod whose volume is lost on an empty one. Such members can outvote the last one with data, \
          or form a cluster of their own. All pods are ready then.",
    runbook: Some("pods"),
    thresholds: &[],
    sources: &[STATEFUL_SETS],
    rules: &[Rule::Whole {
        judge,
        remedy: Remedy::same(Fix::changing_members(
            "Do not restart or delete the pods with the old volumes, and do not scale to 0. `quorate recover plan` shows how the cluster gets their data back.",
        )),
    }],
};

const COMPARE: Fix = Fix::changing_members(
    "Check that the cluster has your data. If it does not, stop its clients, and see the runbook.",
);

const RESTORE: Fix = Fix::changing_members(
    "Stop its clients, and restore a backup: `quorate recover plan --snapshot FILE` shows how. Keep the old \
    volume: an earlier snapshot file on it can serve as one.",
);

const COMPARE_AND_PLAN: Fix = Fix::changing_members(
    "Check that the cluster has your data. If it does not, stop its clients, keep the old volumes, \
    and see `quorate recover plan`.",
);

const HURRY: Fix = Fix::changing_members(
    "Recover now: `quorate recover run`, with --assume-dead for the pods on new volumes. \
    The liveness probe restarts the pods with the old volumes within minutes, and \
    some entry scripts then delete the data. Do not restart or delete those pods.",
);

fn judge(facts: &Facts, _: &Policy) -> Outcome {
    let now = facts.taken_at;
    judge_set(&facts.common, |workload, set| {
        if let Some(why) = &set.unread_claims {
            return Outcome::unknown(Reason::about("the age of the claims", why), Severity::Warning);
        }
        match workload.find_new_volumes().and_then(|found| judge_volumes(&found, workload, facts, now)) {
            Some(problem) => Outcome::from_problem(problem),
            None => Outcome::Clear(vec![("pods", workload.containers.len().into())]),
        }
    })
}

fn judge_volumes(
    found: &NewVolumes<'_>,
    workload: &Workload,
    all: &Facts,
    now: Timestamp,
) -> Option<Problem> {
    let facts = &all.common;
    let serves = |container: &&ServerContainer| {
        let is_inside = |member| workload.find_container(member) == Some(container);
        list_serving_voters(facts)
            .any(|voter| is_inside(voter) && voter.leader.known().is_none_or(Option::is_some))
    };
    let has_quorum = crate::quorum::assess_quorum(facts).state.is_serving();
    let problem = match (found.old.is_empty(), has_quorum && found.old.iter().any(serves)) {
        // Long ago, or at the first start: an old pod that is down now is no sign.
        _ if !found.is_recent(now) && (has_quorum || !found.replace_others) => return None,
        (false, true) if !found.replace_others => return None,
        (true, _) if found.is_recent(now) => Problem::new(
            Severity::Warning,
            "all volumes were created {age} ago, later than the StatefulSet: it has started empty",
        )
        .with_remedy(COMPARE),
        (true, _) => return None,
        (false, true) if workload.is_cluster_replaced(all) => Problem::new(
            Severity::Critical,
            "{new} started on new volumes {age} ago, and the cluster id has changed: {old} has probably dropped the old data",
        )
        .with_remedy(COMPARE_AND_PLAN),
        (false, true) if has_begun_again(all) && found.old.iter().all(|old| workload.has_data_of_leader(old, all)) => {
            Problem::new(
                Severity::Critical,
                "{new} began a new ensemble on empty volumes {age} ago, and {old} has joined it: the old data is gone",
            )
            .with_remedy(RESTORE)
        }
        (false, true) if has_begun_again(all) => Problem::new(
            Severity::Critical,
            "{new} began a new ensemble on empty volumes {age} ago, and {old} follows it with other data: the old data is only there",
        )
        .with_prohibitions([Prohibition::AnyStop, Prohibition::MemberChange]),
        (false, true) => Problem::new(
            Severity::Warning,
            "{new} started on new volumes {age} ago, beside {old}: together they could outvote the old data",
        )
        .with_remedy(COMPARE),
        (false, false) if found.new.iter().any(serves) && has_quorum => {
            let severity = if found.replace_others { Severity::Critical } else { Severity::Warning };
            let problem = Problem::new(severity, "{new} serve on volumes that were created {age} ago, without {old}: the old data may be only there")
                .with_prohibitions([Prohibition::AnyStop, Prohibition::MemberChange]);
            let will_restart = workload.stateful_set.as_ref().is_some_and(|set| set.liveness.known() == Some(&QuorumNeed::Always));
            if will_restart && found.replace_others { problem.with_remedy(HURRY) } else { problem }
        }
        (false, false) if found.replace_others => Problem::new(
            Severity::Critical,
            "the volumes of {new} were created {age} ago: the old data is only on {old}",
        )
        .with_prohibitions([Prohibition::AnyStop, Prohibition::MemberChange]),
        (false, false) => Problem::new(
            Severity::Warning,
            "the volumes of {new} were created {age} ago: the old data may be only on {old}",
        ),
    };
    let names = |pods: &[&ServerContainer]| pods.iter().map(|pod| pod.name.clone()).collect::<Vec<_>>();
    Some(
        problem
            .with_value("new", names(&found.new))
            .with_value("old", names(&found.old))
            .with_value("created", Value::Time(found.created_at))
            .with_value("age", Value::Seconds(now.duration_since(found.created_at).as_secs().max(0) as f64)),
    )
}

/// A ZooKeeper leader that the old members have elected has a higher epoch than the first.
fn has_begun_again(facts: &Facts) -> bool {
    let servers = facts.native.zookeeper().into_iter().flat_map(|zookeeper| zookeeper.responding_members());
    servers.filter_map(|server| server.srvr.known()).any(|srvr| srvr.mode == "leader" && srvr.epoch() == 1)
}
