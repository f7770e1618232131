//! learner-stuck for Consul and Vault: servers that autopilot does not make voters.

use crate::facts::{AutopilotHealth, CommonFacts, ConsulFacts, Member, Observed, Reason};
use crate::finding::{Outcome, Problem, Severity, Tally, Value};
use crate::policy::{Limit, Policy, Threshold};

pub(super) const NON_VOTER_WARN: Threshold = Threshold {
    key: "non_voter_for_warn",
    default: Limit::Millis(60_000.0),
    source: "our own: six times autopilot's ServerStabilizationTime (10 s), after which a healthy server \
             becomes a voter",
};

pub(super) fn judge(consul: &ConsulFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    judge_non_voters(&consul.health, facts, policy, |member| is_read_replica(consul, member))
}

pub(super) fn judge_non_voters(
    health: &Observed<AutopilotHealth>,
    facts: &CommonFacts,
    policy: &Policy,
    never_votes: impl Fn(&Member) -> bool,
) -> Outcome {
    if facts.members.is_empty() {
        let why = facts.membership.reason_or("the raft configuration has no server");
        return Outcome::unknown(Reason::about("whether every server is a voter", why), Severity::Warning);
    }
    let limit = policy.value(&NON_VOTER_WARN);
    let waiting = facts.members.iter().filter(|m| !m.voter && !never_votes(m));
    let mut tally = Tally::new();
    let waiting = tally.judge_each(waiting, |member, tally| {
        let Some(health) = tally.need("why it does not vote", health, Severity::Warning) else {
            return;
        };
        let health = health.servers.get(&member.id);
        let stable_ms = health.and_then(|h| h.stable_seconds).unwrap_or_default() * 1000.0;
        let (severity, message) = match health {
            Some(health) if health.healthy && stable_ms <= limit => (
                Severity::Info,
                "not a voter yet: autopilot promotes a server after it has been healthy for some time (10 s \
                 by default)",
            ),
            Some(health) if health.healthy => {
                (Severity::Warning, "healthy for {stable}, but still not a voter")
            }
            Some(_) => (Severity::Warning, "not a voter: autopilot reports it as unhealthy"),
            None => (Severity::Warning, "not a voter: autopilot does not know it"),
        };
        tally.add_problem(Problem::new(severity, message).with_value("stable", Value::Millis(stable_ms)));
    });
    tally.into_outcome().nothing_to_check_unless(waiting > 0, "every server is a voter or a read replica")
}

/// Read replicas of Consul Enterprise never vote.
fn is_read_replica(consul: &ConsulFacts, member: &Member) -> bool {
    let settings = consul.find_member(&member.id).and_then(|native| native.settings.known());
    let mut gossip = consul.members.iter().filter_map(|native| native.gossip.known()).flatten();
    settings.is_some_and(|settings| settings.read_replica)
        || gossip.any(|server| server.id == member.id && server.read_replica)
}
