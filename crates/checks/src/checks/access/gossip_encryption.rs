use crate::address::Address;
use crate::checks::consul_pools::{SAME_KEY, Separation, find_separated};
use crate::facts::{
    CommonFacts, ConfiguredKey, ConsulFacts, ConsulMember, GossipServer, KeyringFile, Member, Observed,
    Reason, ReasonKind, TroubleKind,
};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Tally, Value, each_member};
use crate::policy::{Limit, Policy, Threshold};

const MAX_KEY_AGE: Threshold = Threshold {
    key: "gossip_key_age_warn",
    default: Limit::Days(730.0),
    source: "NIST SP 800-57 part 1, table 1: use a symmetric key for at most two years",
};

pub(super) const CHECK: Check = Check {
    slug: "gossip-encryption",
    family: Family::Access,
    question: "Is gossip encrypted, with the same key on every node?",
    why: "Without encryption, anyone who can reach a gossip port can join the pool, list its nodes, mark nodes as \
          failed and act as a server.",
    runbook: None,
    thresholds: &[MAX_KEY_AGE],
    sources: &[
        "https://developer.hashicorp.com/consul/docs/security/encryption",
        "Consul agent/consul keyring.go: the option encrypt is ignored once the keyring file exists",
        "serf.go, Create: the query for the keys can crash an agent in the moment of its start. quorate sends it only if the \
         pool has no client agent, and all servers answer",
        "serf/local.keyring and the files of configuration, on members with host = { local = true } in the config file",
    ],
    rules: &[Rule::Consul {
        judge,
        remedy: Fix::new(
            "Create a key with `consul keygen`. Set it as `encrypt` on every agent, first with \
                 encrypt_verify_incoming and encrypt_verify_outgoing = false, then with both = true.",
        ),
    }],
};

fn judge(consul: &ConsulFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    let mut plain: Vec<&Member> = Vec::new();
    let mut lenient = Vec::new();
    let members = consul.responding_members(facts);
    let mut tally = each_member(members, Severity::Critical, |(member, native), tally| {
        if let Some(file) = native.here.known().and_then(|local| local.keyring.as_ref()) {
            tally.add_problems(check_keyring_file(file, policy));
        }
        let Some(settings) = tally.need("its settings", &native.settings, Severity::Critical) else { return };
        let verified = [settings.encrypt_verify_incoming, settings.encrypt_verify_outgoing];
        match settings.gossip_encrypted {
            Some(true) if verified.contains(&Some(false)) => lenient.push(member.label()),
            Some(true) => {}
            Some(false) => plain.push(member),
            None => tally.add_gap("whether its gossip is encrypted", Severity::Critical),
        }
    });
    if !plain.is_empty() {
        let loopback = plain.iter().all(|m| has_only_local_peers(m));
        let labels: Vec<String> = plain.iter().map(|m| m.label()).collect();
        let severity = if loopback { Severity::Warning } else { Severity::Critical };
        let message =
            "gossip is not encrypted: anyone who can reach the port can join the pool and act as a server";
        tally.add_problem(Problem::new(severity, message).on_member(labels.join(", ")));
    }
    if !lenient.is_empty() {
        let message = "gossip is encrypted, but unencrypted messages are still accepted or sent: the rollout of \
                       encryption is not finished";
        let problem = Problem::new(Severity::Warning, message).on_member(lenient.join(", "));
        tally.add_problem(problem.with_remedy(
            Fix::changing_members("Set encrypt_verify_incoming and encrypt_verify_outgoing to true, and restart the agents one at a time."),
        ));
    }
    check_key_distribution(consul, &mut tally);
    compare_separated_servers(consul, facts, &mut tally);
    tally.add_evidence("gossip", "encrypted");
    tally.into_outcome()
}

/// Whether a server's peers are on its own machine.
fn has_only_local_peers(member: &Member) -> bool {
    !member.peer_urls.is_empty()
        && member.peer_urls.iter().all(|url| Address::parse(url, false, 8300).is_ok_and(|a| a.is_loopback()))
}

/// From the keyring: how many nodes have each key, never the keys.
fn check_key_distribution(consul: &ConsulFacts, tally: &mut Tally) {
    if let Observed::Unknown(why) = &consul.keyring
        && why.is(ReasonKind::KeyringNotAsked)
    {
        tally.add_gap(Reason::about("the gossip keys", why), Severity::Info);
    }
    for pool in consul.keyring.known().into_iter().flatten() {
        let partial = pool.held_by.iter().filter(|held| **held < pool.nodes).count();
        if partial > 0 {
            let message = "{partial} of {keys} gossip keys of the {pool} pool are not on all {nodes} nodes";
            let problem = Problem::new(Severity::Warning, message)
                .with_value("partial", partial)
                .with_value("keys", pool.held_by.len())
                .with_value("pool", pool.pool.as_str())
                .with_value("nodes", pool.nodes);
            tally.add_problem(problem.with_remedy(Fix::changing_members(
                "Finish the rotation: `consul keyring -list`, then -install, -use and -remove.",
            )));
        }
        if pool.primary_of.len() > 1 {
            let message = "the nodes of the {pool} pool encrypt with {primaries} different keys";
            let problem = Problem::new(Severity::Warning, message)
                .with_value("pool", pool.pool.as_str())
                .with_value("primaries", pool.primary_of.len());
            tally.add_problem(
                problem.with_remedy(Fix::new("Finish the rotation: `consul keyring -use=KEY`.")),
            );
        } else if pool.held_by.len() > 1 && partial == 0 {
            let message = "the {pool} pool has {keys} gossip keys: remove the old keys after the rotation";
            let problem = Problem::new(Severity::Info, message)
                .with_value("keys", pool.held_by.len())
                .with_value("pool", pool.pool.as_str());
            tally.add_problem(
                problem.with_remedy(Fix::changing_members(
                    "Remove the unused keys: `consul keyring -remove=KEY`.",
                )),
            );
        }
    }
}

/// A server with another key is in no other server's pool, and so in none of their keyrings.
fn compare_separated_servers(consul: &ConsulFacts, facts: &CommonFacts, tally: &mut Tally) {
    for group in find_separated(consul, facts) {
        let servers: Vec<String> = group.servers.iter().map(|(member, _)| member.label()).collect();
        let others: Vec<String> = group.others.iter().map(|(member, _)| member.label()).collect();
        let mut all = group.servers.iter().chain(&group.others);
        if group.cause == Separation::GossipKey {
            let message = "has another gossip key than {others}: it is cut off from them";
            let problem = Problem::new(Severity::Critical, message).with_value("others", others);
            tally.add_problem(problem.with_remedy(SAME_KEY).on_member(servers.join(", ")));
        } else if all.any(|(_, native)| native.gossip_keys.is_empty() && is_encrypted(native)) {
            let missing =
                format!("whether it has the gossip key of {}: the keys could not be read", others.join(", "));
            tally.add_gap_on(servers.join(", "), missing, Severity::Critical);
        }
    }
    let hidden = facts.voters().filter(|voter| {
        // It may be running, unlike one that is proven to be stopped, which is in no pool either.
        let is_running =
            voter.trouble.as_ref().is_some_and(|trouble| trouble.kind == TroubleKind::AddressUnknown);
        is_running && !is_in_gossip(consul, facts, &voter.id)
    });
    for voter in hidden {
        let missing =
            "whether it has the same gossip key: the others do not see it, and its HTTP address is not known";
        tally.add_gap_on(voter.label(), missing, Severity::Critical);
    }
}

fn is_encrypted(native: &ConsulMember) -> bool {
    native.settings.known().is_some_and(|settings| settings.gossip_encrypted == Some(true))
}

/// Whether a server that answers sees this one, or none can tell.
fn is_in_gossip(consul: &ConsulFacts, facts: &CommonFacts, id: &str) -> bool {
    let mut pools =
        consul.responding_members(facts).filter_map(|(_, native)| native.gossip.known()).peekable();
    let sees = |pool: &Vec<GossipServer>| {
        pool.iter().any(|server| server.id == id && server.status == GossipServer::ALIVE)
    };
    pools.peek().is_none() || pools.any(sees)
}

/// Findings from the keyring file on the server's machine.
fn check_keyring_file(file: &KeyringFile, policy: &Policy) -> Vec<Problem> {
    let mut problems = Vec::new();
    let message = match &file.configured {
        Observed::Known(ConfiguredKey::Absent) => Some((
            Severity::Warning,
            "the gossip key in its configuration is not in its keyring. Consul ignores `encrypt` while \
             serf/local.keyring exists",
        )),
        Observed::Known(ConfiguredKey::Secondary) => Some((
            Severity::Info,
            "the gossip key in its configuration is an old one. Consul ignores `encrypt` while serf/local.keyring \
             exists",
        )),
        Observed::Known(ConfiguredKey::Primary | ConfiguredKey::Unset) | Observed::Unknown(_) => None,
    };
    if let Some((severity, message)) = message {
        let remedy = Fix::changing_members(
            "See the cluster's key: `consul keyring -list-primary` on a server that has a leader. If `encrypt` is \
                      another key, set it to this one; no restart is needed. If it is the same, the keyring is wrong: stop \
                      this server, rename local.keyring and remote.keyring in serf/, and start it.",
        );
        problems.push(Problem::new(severity, message).with_value("keys", file.keys).with_remedy(remedy));
    }
    if file.age_days > policy.value(&MAX_KEY_AGE) {
        let message = "its gossip keys were last changed {age} days ago";
        let problem =
            Problem::new(Severity::Warning, message).with_value("age", Value::Number(file.age_days.floor()));
        problems.push(problem.with_remedy(
            Fix::changing_members("Rotate the key; no restart is needed: `consul keyring -install=NEW`, then -use=NEW, then -remove=OLD."),
        ));
    }
    problems
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, assert_unknown, consul_cluster};
    use crate::facts::GossipKeys;

    #[test]
    fn ignored_and_old_keys_are_reported() {
        let with = |age_days, configured| {
            let mut sample = consul_cluster(3);
            let configured = Observed::Known(configured);
            sample.consul_local_mut("n2").keyring = Some(KeyringFile { age_days, keys: 1, configured });
            sample
        };
        assert_problems(&CHECK, &with(730.0, ConfiguredKey::Primary), &[]);
        assert_problems(&CHECK, &with(0.0, ConfiguredKey::Unset), &[]);
        assert_problems(&CHECK, &with(0.0, ConfiguredKey::Secondary), &[Severity::Info]);
        assert_problems(&CHECK, &with(0.0, ConfiguredKey::Absent), &[Severity::Warning]);
        assert_problems(&CHECK, &with(731.0, ConfiguredKey::Primary), &[Severity::Warning]);
    }

    #[test]
    fn a_server_with_another_key_is_reported() {
        let cut_off = |keys: Vec<usize>| {
            let mut sample = consul_cluster(3);
            for name in ["n1", "n2", "n3"] {
                let native = sample.consul_member_mut(name);
                let sees = |id: &str| (id == "3") == (native.id == "3");
                native.gossip = native
                    .gossip
                    .map(|pool| pool.iter().filter(|server| sees(&server.id)).cloned().collect());
            }
            sample.consul_member_mut("n3").gossip_keys = keys;
            sample
        };
        assert_problems(&CHECK, &cut_off(vec![1]), &[Severity::Critical]);
        assert_problems(&CHECK, &cut_off(vec![0]), &[]);
        assert_unknown(&CHECK, &cut_off(Vec::new()), Severity::Critical);
        let hidden = cut_off(vec![1]).make_unreachable("n3", TroubleKind::AddressUnknown);
        assert_unknown(&CHECK, &hidden, Severity::Critical);
        assert_problems(&CHECK, &cut_off(vec![1]).stop_member("n3"), &[]);
    }

    #[test]
    fn missing_encryption_and_unfinished_rotations_are_reported() {
        assert_problems(&CHECK, &consul_cluster(3), &[]);
        let mut plain = consul_cluster(3);
        plain.consul_settings_mut("n1").gossip_encrypted = Some(false);
        assert_problems(&CHECK, &plain, &[Severity::Critical]);
        let mut lenient = consul_cluster(3);
        lenient.consul_settings_mut("n1").encrypt_verify_incoming = Some(false);
        assert_problems(&CHECK, &lenient, &[Severity::Warning]);
        let keys = |held_by: Vec<u64>, primary_of: Vec<u64>| {
            let mut sample = consul_cluster(3);
            sample.consul_facts_mut().keyring =
                Observed::Known(vec![GossipKeys { pool: "lan".into(), nodes: 3, held_by, primary_of }]);
            sample
        };
        assert_problems(&CHECK, &keys(vec![3], vec![3]), &[]);
        assert_problems(&CHECK, &keys(vec![3, 3], vec![3]), &[Severity::Info]);
        assert_problems(&CHECK, &keys(vec![3, 2], vec![3]), &[Severity::Warning]);
        assert_problems(&CHECK, &keys(vec![3, 3], vec![2, 1]), &[Severity::Warning]);
    }
}
