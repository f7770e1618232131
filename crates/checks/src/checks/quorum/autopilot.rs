use crate::facts::{CommonFacts, ConsulFacts, VaultFacts};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Tally};
use crate::policy::Policy;
use crate::quorum;

pub(super) const CHECK: Check = Check {
    slug: "autopilot",
    family: Family::Quorum,
    question: "Does autopilot clean up dead servers, with a safe minimum quorum?",
    why: "A dead server that is not removed still counts in the quorum. Without a minimum, autopilot can \
          shrink the cluster below its planned size.",
    runbook: Some("membership-drift"),
    thresholds: &[],
    sources: &[
        "Consul autopilot: reconcile.go removes dead servers, never below MinQuorum",
        "Vault /v1/sys/storage/raft/autopilot/state and configuration",
    ],
    rules: &[
        Rule::Consul {
            judge,
            remedy: Fix::new("Check the settings: `consul operator autopilot get-config`."),
        },
        Rule::Vault {
            judge: judge_vault,
            remedy: Fix::changing_members(
                "Unless it will come back, remove it with `quorate member remove`. If servers are often replaced by \
                    new ones, see `quorate runbook show vault-membership-drift`.",
            ),
        },
    ],
};

/// The member list of such a cluster looks whole. start-failure reports a server whose machine was looked at.
fn list_departures<'a>(
    consul: &'a ConsulFacts,
    facts: &'a CommonFacts,
) -> impl Iterator<Item = Problem> + 'a {
    let voters = facts.voters().count();
    let severity = if voters < 3 || voters.is_multiple_of(2) { Severity::Warning } else { Severity::Info };
    consul.departed.iter().filter(|server| !facts.machines.contains_key(&server.name)).map(move |server| {
        let message = "{server} was a voter at {seen_at}, and is no member now; {voters} voters are left";
        let remedy = Fix::changing_members("Autopilot removes a server that is down. Unless it was retired, or `quorate recover plan` finds two \
                      histories, start it: it joins again by itself. If it does not start, `quorate inspect LOGFILE` says why. \
                      This finding ends when another server joins, or after a day.");
        Problem::new(severity, message)
            .with_value("server", server.name.as_str())
            .with_value("seen_at", server.seen_at.strftime("%F %H:%M UTC").to_string())
            .with_value("voters", voters)
            .with_remedy(remedy)
    })
}

fn judge(consul: &ConsulFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let mut tally = Tally::new();
    tally.add_problems(list_departures(consul, facts));
    let Some(config) = tally.need("autopilot's configuration", &consul.autopilot, Severity::Warning) else {
        return tally.into_outcome();
    };
    let voters = facts.voters().count() as u64;
    if !config.cleanup_dead_servers {
        let message = "autopilot does not remove dead servers: each one counts in the quorum until it is \
                    removed by hand";
        let remedy = Fix::new(
            "Run `consul operator autopilot set-config -cleanup-dead-servers=true -min-quorum=N`, \
                      where N is the number of servers that must stay.",
        );
        let is_missed = quorum::list_serving_voters(facts).count() < facts.voters().count();
        let severity = if is_missed { Severity::Warning } else { Severity::Info };
        tally.add_problem(Problem::new(severity, message).with_remedy(remedy));
    } else if config.min_quorum == 0 && voters >= 3 {
        let message = "min_quorum is not set: autopilot can remove dead servers until {fewest} of {voters} \
                    voters are left";
        let problem =
            Problem::new(Severity::Info, message).with_value("fewest", 2_u64).with_value("voters", voters);
        tally.add_problem(problem.with_remedy(Fix::new(
            "Set min_quorum to the number of servers that must stay: `consul operator autopilot set-config \
             -min-quorum=N`.",
        )));
    } else if facts.unconfirmed_membership_reason().is_none() && config.min_quorum > voters && voters > 0 {
        let message = "min_quorum is {min_quorum}, but there are only {voters} voters: autopilot removes no \
                    dead server";
        let problem = Problem::new(Severity::Info, message)
            .with_value("min_quorum", config.min_quorum)
            .with_value("voters", voters);
        tally.add_problem(problem.with_remedy(Fix::changing_members(
            "Add the missing servers, or lower min_quorum: `consul operator autopilot set-config \
             -min-quorum=N`.",
        )));
    }
    tally.add_evidence("min_quorum", config.min_quorum);
    tally.into_outcome()
}

/// By default Vault removes no server, and it refuses to with a minimum below three.
fn judge_vault(vault: &VaultFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    const DAY_MS: f64 = 86_400_000.0;
    let mut tally = Tally::new();
    let Some(health) = tally.need("autopilot's state", &vault.health, Severity::Warning) else {
        return tally.into_outcome();
    };
    let silent = facts.voters().filter(|voter| !voter.reachable);
    let silent = silent.filter_map(|voter| {
        Some((voter, health.servers.get(&voter.id)?.last_contact_ms.filter(|ms| *ms > DAY_MS)?))
    });
    tally.judge_each(silent, |(_, ms), tally| {
        let message = "it has been gone for {days} days, and still counts in the quorum";
        tally.add_problem(Problem::new(Severity::Warning, message).with_value("days", (ms / DAY_MS) as u64));
    });
    if let Some(config) = vault.autopilot.known() {
        tally.add_evidence("cleanup_dead_servers", if config.cleanup_dead_servers { "on" } else { "off" });
    }
    tally.into_outcome()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, consul_cluster};
    use crate::facts::{AutopilotConfig, Observed};

    #[test]
    fn dead_servers_and_minimum_quorum() {
        assert_problems(&CHECK, &consul_cluster(3), &[]);
        let with = |cleanup_dead_servers, min_quorum| {
            let mut sample = consul_cluster(3);
            sample.consul_facts_mut().autopilot = Observed::Known(AutopilotConfig {
                cleanup_dead_servers,
                min_quorum,
                ..AutopilotConfig::default()
            });
            sample
        };
        assert_problems(&CHECK, &with(true, 0), &[Severity::Info]);
        assert_problems(&CHECK, &with(false, 0), &[Severity::Info]);
        assert_problems(&CHECK, &with(true, 5), &[Severity::Info]);
    }
}
