use crate::facts::{CommonFacts, ConsulFacts, Reason, ReasonKind, VaultFacts, VaultState};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Tally};
use crate::policy::Policy;
use std::collections::BTreeMap;

pub(super) const CHECK: Check = Check {
    slug: "token-rights",
    family: Family::Access,
    question: "Does quorate's token have all permissions that the checks need?",
    why: "Without these permissions some checks cannot run.",
    runbook: None,
    thresholds: &[],
    sources: &[
        "Consul API reference: the permission that each endpoint needs",
        "Vault API reference: sys/storage/raft, sys/ha-status, sys/metrics",
    ],
    rules: &[
        Rule::Consul {
            judge,
            remedy: Fix::new(
                "Give the token operator = \"read\", keyring = \"read\", agent_prefix \"\" and node_prefix \"\" { \
                     policy = \"read\" }.",
            ),
        },
        Rule::Vault {
            judge: judge_vault,
            remedy: Fix::new("Give the token the policy for checks: `quorate runbook show vault-hardening`."),
        },
    ],
};

/// It names no variable: pods, containers and the clusters of a config file do not read one.
const PASS_TOKEN: Fix = Fix::new(
    "Pass a token with --token-file FILE, or auth.token_file in the config file. It \
                          needs read access to operator, keyring, agent_prefix \"\" and node_prefix \"\".",
);

fn judge(consul: &ConsulFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let mut denied: BTreeMap<&str, (&Reason, usize)> = BTreeMap::new();
    for (path, why) in consul.members.iter().flat_map(|m| &m.denied) {
        denied.entry(path).or_insert((why, 0)).1 += 1;
    }
    if denied.is_empty() && facts.answering_servers().next().is_none() {
        return Outcome::unknown(Reason::nobody_to_ask("no member answered"), Severity::Warning);
    }
    if consul.token && denied.values().any(|(why, _)| why.is(ReasonKind::UnknownToken)) {
        return Outcome::NotApplicable("the cluster does not know the token: see auth".into());
    }
    if denied.values().any(|(why, _)| why.is(ReasonKind::PrimaryDatacenterDown)) {
        let message =
            "the servers cannot resolve the token, because they do not reach the primary datacenter";
        let remedy = Fix::new(
            "Repair the primary datacenter or the way to it: `consul members -wan` shows its servers. The token itself may \
                      be right. With acl.enable_token_replication, this datacenter resolves tokens alone.",
        );
        return Outcome::from_problem(Problem::new(Severity::Warning, message).with_remedy(remedy));
    }
    let mut tally = Tally::new();
    for (path, (why, servers)) in denied {
        let problem = if consul.token {
            Problem::new(
                Severity::Warning,
                "the token has no permission for {path} on {servers} servers: {why}",
            )
        } else {
            Problem::new(Severity::Warning, "{path} needs a token on {servers} servers")
                .with_remedy(PASS_TOKEN)
        };
        tally.add_problem(
            problem.with_value("path", path).with_value("why", why.as_str()).with_value("servers", servers),
        );
    }
    tally.add_evidence("token", if consul.token { "given" } else { "none" });
    tally.into_outcome()
}

fn judge_vault(vault: &VaultFacts, _: &CommonFacts, _: &Policy) -> Outcome {
    let pass_token = Fix::new(
        "Pass a token with --token-file FILE, or auth.token_file in the config file. Its policy \
                    is in `quorate runbook show vault-hardening`.",
    );
    let warn = |message| Problem::new(Severity::Warning, message);
    Outcome::from_problem(
        if vault.servers.iter().all(|server| server.state != VaultState::Active)
            && vault.health.known().is_none()
        {
            return Outcome::NotApplicable("only an active server takes a token".into());
        } else if !vault.has_token {
            warn("without a token, the member list, autopilot and the metrics cannot be read")
                .with_remedy(pass_token)
        } else if vault.denied.values().any(|why| why.is(ReasonKind::UnknownToken)) {
            warn("the token is unknown or has expired").with_remedy(pass_token)
        } else if !vault.denied.is_empty() {
            warn("the token may not read {paths}")
                .with_value("paths", vault.denied.keys().cloned().collect::<Vec<_>>())
        } else {
            return Outcome::clear();
        },
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, consul_cluster};

    #[test]
    fn each_denied_endpoint_is_reported_once() {
        assert_problems(&CHECK, &consul_cluster(3), &[]);
        let mut denied = consul_cluster(3);
        for name in ["n1", "n2"] {
            denied
                .consul_member_mut(name)
                .denied
                .insert("/v1/agent/metrics".into(), "lacks 'agent:read'".into());
        }
        assert_problems(&CHECK, &denied, &[Severity::Warning]);
    }

    #[test]
    fn a_token_that_does_not_exist_gets_no_rights() {
        let mut unknown = consul_cluster(3);
        unknown.consul_facts_mut().token = true;
        unknown
            .consul_member_mut("n1")
            .denied
            .insert("/v1/agent/self".into(), Reason::new(ReasonKind::UnknownToken, "ACL not found"));
        assert_problems(&CHECK, &unknown, &[]);
    }
}
