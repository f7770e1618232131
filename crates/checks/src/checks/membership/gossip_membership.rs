use crate::checks::consul_pools::{find_separated, separation_problems};
use crate::facts::{
    CommonFacts, ConsulFacts, ConsulMember, GossipServer, Member, Reason, ReasonKind, Role, TroubleKind,
};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Prohibition, Rule, Severity, each_member};
use crate::policy::Policy;
use crate::quorum;
use std::collections::BTreeMap;

pub(super) const CHECK: Check = Check {
    slug: "gossip-membership",
    family: Family::Membership,
    question: "Do raft, gossip and the catalog list the same servers?",
    why: "A voter that gossip does not know counts in the quorum, but cannot be reached. A server that raft \
          does not count has no copy of the data.",
    runbook: None,
    thresholds: &[],
    sources: &[
        "Consul agent/consul/operator_raft_endpoint.go: a peer that serf does not know is \"(unknown)\"",
        "hashicorp/consul issues 2782 and 3151",
    ],
    rules: &[Rule::Consul { judge, remedy: START_IT }],
};

fn judge(consul: &ConsulFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    if facts.forming.is_some() {
        return Outcome::NotApplicable("the servers have no raft configuration yet: see quorum-lost".into());
    }
    if let Some(why) = facts.unconfirmed_membership_reason() {
        return Outcome::unknown(Reason::about("the current members", why), Severity::Critical);
    }
    let serving = quorum::assess_quorum(facts).state.is_serving();
    let mut differences = GossipDifferences::default();
    let mut asked = 0_usize;
    let members = consul.responding_members(facts).filter(|(member, _)| member.role != Role::Unlisted);
    let mut tally = each_member(members, Severity::Critical, |(member, native), tally| {
        let Some(pool) = tally.need("its gossip members", &native.gossip, Severity::Critical) else { return };
        // Consul leaves out what the token may not read: the list would look empty.
        if !pool.iter().any(|server| server.id == member.id) {
            let why = Reason::new(
                ReasonKind::Trouble(TroubleKind::PermissionDenied),
                "the token has no permission to read nodes",
            );
            let missing = Reason::about("its gossip members", why);
            return tally.add_gap(missing, Severity::Critical);
        }
        asked += 1;
        if let Some(other) = other_registered_id(native) {
            let message = "its name is registered in the catalog under another node id ({other}): Consul refuses its own \
                           registration and its health checks";
            let problem = Problem::new(Severity::Warning, message).with_value("other", other);
            tally.add_problem(problem.with_remedy(DEREGISTER_OLD_NODE));
        }
        differences.compare(facts, pool, &member.label());
    });
    tally.add_problems(separation_problems(&find_separated(consul, facts), serving));
    tally.add_problems(differences.into_problems(facts, serving));
    tally.add_evidence("servers_asked", asked);
    tally.into_outcome()
}

const WAIT_FOR_NEW_ID: Fix = Fix::new(
    "A server with its name runs under a new node id, as after the loss of its data directory. The \
    leader replaces the old entry within about a minute: check again. If the entry stays: `quorate member remove {id}`.",
);

/// Differences between raft and gossip, each with the servers that report it.
#[derive(Default)]
struct GossipDifferences {
    /// Voters in raft that gossip does not know, by id.
    unknown: BTreeMap<String, Vec<String>>,
    /// Servers in gossip that raft does not count.
    uncounted: BTreeMap<String, Vec<String>>,
    /// Servers with another address in raft than in gossip, by name: the id, and both addresses.
    moved: BTreeMap<String, (String, String, String)>,
}

impl GossipDifferences {
    fn compare(&mut self, facts: &CommonFacts, pool: &[GossipServer], reporter: &str) {
        // A voter that answers is not gone: it is in another pool.
        let silent = facts.voters().filter(|voter| !voter.reachable);
        for voter in silent.filter(|voter| !pool.iter().any(|server| server.id == voter.id)) {
            self.unknown.entry(voter.id.clone()).or_default().push(reporter.to_owned());
        }
        for server in pool.iter().filter(|server| server.status == GossipServer::ALIVE) {
            match facts.find_member(&server.id) {
                None => self.uncounted.entry(server.name.clone()).or_default().push(reporter.to_owned()),
                Some(listed) if !listed.peer_urls.contains(&server.address) => {
                    let moved = (server.id.clone(), listed.peer_urls.join(", "), server.address.clone());
                    self.moved.insert(server.name.clone(), moved);
                }
                Some(_) => {}
            }
        }
    }

    fn into_problems(self, facts: &CommonFacts, serving: bool) -> Vec<Problem> {
        let mut problems = Vec::new();
        for (id, by) in self.unknown {
            let Some(voter) = facts.find_member(&id) else { continue };
            let message =
                "raft counts the voter {voter}, but it does not answer, and gossip on {by} does not know it";
            let problem =
                Problem::new(Severity::Critical, message).with_value("voter", label_with_address(voter));
            let problem = problem.with_value("by", by);
            // A machine that is gone for good never refuses a connection.
            let may_be_gone =
                voter.trouble.as_ref().is_some_and(|t| t.kind.proves_down() || t.kind.means_out_of_reach());
            let has_started_empty =
                facts.unlisted.iter().any(|server| server.name == voter.name && server.id != id);
            problems.push(match (may_be_gone, serving) {
                (false, true) if has_started_empty => {
                    problem.with_value("id", id.as_str()).with_remedy(WAIT_FOR_NEW_ID)
                }
                (false, _) => problem.with_remedy(JOIN_IT).with_prohibitions([Prohibition::Removal(id)]),
                (true, false) => problem.with_remedy(START_IT),
                (true, true) => problem.with_remedy(START_OR_REMOVE),
            });
        }
        for (server, by) in self.uncounted {
            let message =
                "gossip reports the server {server} as alive, but raft does not count it (seen by {by})";
            let problem = Problem::new(Severity::Warning, message).with_value("server", server);
            let remedy = if serving { WAIT_FOR_LEADER } else { NEEDS_LEADER };
            problems.push(problem.with_value("by", by).with_remedy(remedy));
        }
        for (server, (id, raft, gossip)) in self.moved {
            let message = "the address of {server} has changed: {raft} in raft, {gossip} in gossip";
            let problem = Problem::new(Severity::Info, message).with_value("server", server);
            let problem = problem
                .with_value("raft", raft)
                .with_value("gossip", gossip)
                .with_prohibitions([Prohibition::Removal(id)]);
            problems.push(problem.with_remedy(Fix::changing_members(
                "Do not remove the server: it keeps its vote. The leader writes the new address into raft's \
                 configuration.",
            )));
        }
        problems
    }
}

const JOIN_IT: Fix = Fix::changing_members(
    "It may be running: do not remove it. Join it: `consul join ADDRESS`, with the address of its gossip port \
                       (8301). It keeps its vote.",
);

const START_IT: Fix = Fix::changing_members(
    "Start that server with its own data directory. If it runs at a new address, join it: `consul join \
                        ADDRESS`. It keeps its vote.",
);

const START_OR_REMOVE: Fix = Fix::changing_members(
    "Start that server with its own data directory, or join it if it runs at a new address: \
                               `consul join ADDRESS`. Only if it is gone for good, remove it: `consul operator raft \
                               remove-peer -id=ID`.",
);

const WAIT_FOR_LEADER: Fix = Fix::new(
    "If the server has just joined, wait: the leader adds it within seconds. Otherwise check its log.",
);

const NEEDS_LEADER: Fix =
    Fix::new("The next leader adds it. First get a leader: see quorum-lost.").referring_to("quorum-lost");

const DEREGISTER_OLD_NODE: Fix = Fix::changing_members(
    "The server came back with a new node id under its old name. While a quorum serves, \
                        remove the old entry: PUT {\"Node\":\"NAME\"} to /v1/catalog/deregister. The server \
                        registers itself again within a minute.",
);

/// The node id that the catalog has for this server's name, if it is another server's id.
fn other_registered_id(native: &ConsulMember) -> Option<&str> {
    let registered = native.catalog.known()?.node_id.as_deref()?;
    (!registered.is_empty() && registered != native.id).then_some(registered)
}

fn label_with_address(voter: &Member) -> String {
    match voter.peer_urls.first() {
        Some(address) => format!("{} ({address})", voter.label()),
        None => voter.label(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, assert_unknown, consul_cluster};
    use crate::facts::{CatalogView, Observed};

    #[test]
    fn differences_between_raft_and_gossip_are_reported() {
        assert_problems(&CHECK, &consul_cluster(3), &[]);
        let mut ghost = consul_cluster(3).with_gossip(|pool| pool.retain(|server| server.name != "n3"));
        ghost = ghost.stop_member("n3");
        assert_problems(&CHECK, &ghost, &[Severity::Critical]);
        let newcomer = consul_cluster(3).with_gossip(|pool| {
            let mut server = pool[0].clone();
            (server.id, server.name) = ("9".into(), "n9".into());
            pool.push(server);
        });
        assert_problems(&CHECK, &newcomer, &[Severity::Warning]);
        assert_problems(
            &CHECK,
            &consul_cluster(3).with_gossip(|pool| pool[2].address = "10.9.9.9:8300".into()),
            &[Severity::Info],
        );
        assert_unknown(&CHECK, &consul_cluster(3).with_gossip(Vec::clear), Severity::Critical);
        let mut reserved = consul_cluster(3);
        reserved.consul_member_mut("n3").catalog =
            Observed::Known(CatalogView { node_id: Some("9".into()), ..CatalogView::default() });
        assert_problems(&CHECK, &reserved, &[Severity::Warning]);
    }
}
