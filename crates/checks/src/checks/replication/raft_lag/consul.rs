//! raft-lag for Consul: progress as each server reports it, and the health that autopilot reports.

use crate::facts::{CommonFacts, ConsulFacts, Member, ServerHealth};
use crate::finding::{Outcome, Problem, Severity, Value, each_member};
use crate::policy::{Limit, Policy, Threshold};

pub(super) const TRAILING_WARN: Threshold = Threshold {
    key: "raft_trailing_warn",
    default: Limit::Count(250.0),
    source: "Consul autopilot: MaxTrailingLogs = 250, above which a server is unhealthy",
};

pub(super) fn judge(consul: &ConsulFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    let limit = policy.value(&TRAILING_WARN);
    let leader = consul.leader(facts).and_then(|(leader, native)| Some((leader, native.raft.known()?)));
    let mut largest = 0;
    let voters = consul.responding_members(facts).filter(|(member, _)| member.voter);
    let mut tally = each_member(voters, Severity::Warning, |(member, native), tally| {
        let Some(raft) = tally.need("its progress", &native.raft, Severity::Warning) else { return };
        let unapplied = raft.commit_index.saturating_sub(raft.applied_index);
        if unapplied as f64 > limit {
            let message =
                "{lag} committed log entries are not applied ({pending} wait for the state machine)";
            let problem = Problem::new(Severity::Warning, message).with_value("lag", unapplied);
            tally.add_problem(problem.with_value("pending", raft.fsm_pending));
        }
        let Some((_, head)) = leader.filter(|(leader, _)| leader.id != member.id) else { return };
        let behind = head.last_log_index.saturating_sub(raft.last_log_index);
        largest = largest.max(behind);
        if behind as f64 > limit {
            let message = "{lag} log entries behind the leader (limit {limit}): it may need a full snapshot to catch \
                           up";
            let problem = Problem::new(Severity::Warning, message).with_value("lag", behind);
            tally.add_problem(problem.with_value("limit", limit as u64));
        }
    });
    tally.judge_each(unhealthy_voters(consul, facts), |(_, health), tally| {
        tally.add_problem(unhealthy_problem(consul, health));
    });
    tally.add_evidence("largest_lag", largest);
    tally.into_outcome()
}

/// Voters that answer quorate, but that autopilot reports as unhealthy.
fn unhealthy_voters<'a>(
    consul: &'a ConsulFacts,
    facts: &'a CommonFacts,
) -> impl Iterator<Item = (&'a Member, &'a ServerHealth)> {
    let servers = consul.health.known().map(|health| &health.servers);
    servers.into_iter().flatten().filter_map(|(id, health)| {
        let member = facts.find_member(id).filter(|m| m.reachable && m.voter)?;
        // Directly after an election the leader has not contacted every server yet.
        let lasting =
            health.stable_seconds.is_some_and(|seconds| seconds * 1000.0 >= stabilization_ms(consul));
        (!health.healthy && lasting).then_some((member, health))
    })
}

/// How long a server must be healthy before autopilot trusts it.
fn stabilization_ms(consul: &ConsulFacts) -> f64 {
    consul.autopilot.known().and_then(|config| config.stabilization_ms).unwrap_or(10_000.0)
}

fn unhealthy_problem(consul: &ConsulFacts, health: &ServerHealth) -> Problem {
    let limit = consul.autopilot.known().and_then(|config| config.last_contact_ms);
    let message = match (health.last_contact_ms, limit) {
        (Some(contact), Some(limit)) if contact > limit => {
            "autopilot reports it as unhealthy: its last contact with the leader was {contact} ago (limit \
             {limit})"
        }
        (None, _) => "autopilot reports it as unhealthy: it has no contact with the leader",
        _ => "autopilot reports it as unhealthy: its last log entry is {index} (term {term})",
    };
    Problem::new(Severity::Warning, message)
        .with_value("contact", Value::Millis(health.last_contact_ms.unwrap_or_default()))
        .with_value("limit", Value::Millis(limit.unwrap_or_default()))
        .with_value("index", health.last_index)
        .with_value("term", health.last_term)
}
