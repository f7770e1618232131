use crate::checks::zookeeper_helpers::{each_server, shared_unknown_reason};
use crate::facts::{CommonFacts, Observed, Reason, ZookeeperFacts, ZookeeperMember};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity};
use crate::policy::{Limit, Policy, Threshold};

const WARN: Threshold = Threshold {
    key: "connections_per_address_warn",
    default: Limit::Percent(80.0),
    source: "our own: percentage of maxClientCnxns, the limit for each client address (default 60)",
};

pub(super) const CHECK: Check = Check {
    slug: "client-connections",
    family: Family::Resources,
    question: "Can every client machine still open connections?",
    why: "ZooKeeper limits the connections from each client address. All clients behind one gateway, and all \
          processes on one machine, share this limit. At the limit the server closes new connections without an \
          error, so health probes from that address report a dead server. quorate itself opens one connection at \
          a time.",
    runbook: None,
    thresholds: &[WARN],
    sources: &[
        "zookeeperAdmin.md: maxClientCnxns (60, for each IP address; 0: no limit)",
        "ZooKeeper NIOServerCnxnFactory: \"Too many connections from\"",
    ],
    rules: &[Rule::Zookeeper {
        judge,
        remedy: Fix::changing_members(
            "Find the client that does not close its connections, or raise maxClientCnxns in zoo.cfg on all \
                 servers and restart them one at a time (`quorate restart`).",
        ),
    }],
};

fn judge(zookeeper: &ZookeeperFacts, _: &CommonFacts, policy: &Policy) -> Outcome {
    if let Some(why) = shared_unknown_reason(zookeeper, |member| &member.admin) {
        return Outcome::unknown(Reason::about("the servers' settings", why), Severity::Warning);
    }
    each_server(zookeeper, Severity::Warning, |member, tally| {
        let busiest = member.admin.and_then(|admin| admin.busiest.clone());
        let limit = connection_limit(member);
        // No client, or no limit.
        if matches!((&busiest, &limit), (Observed::Known(None), _) | (_, Observed::Known(None))) {
            return;
        }
        let what = "its connections";
        let Some(Some(client)) = tally.need(what, &busiest, Severity::Warning) else { return };
        let Some(Some(limit)) = tally.need(what, &limit, Severity::Warning) else { return };
        let percent = client.connections as f64 / *limit as f64 * 100.0;
        if percent >= policy.value(&WARN) {
            let message =
                "{connections} connections are open from {address} (limit {limit} for each address)";
            tally.add_problem(
                Problem::new(Severity::Warning, message)
                    .with_value("connections", client.connections)
                    .with_value("address", client.address.as_str())
                    .with_value("limit", *limit),
            );
        }
        let values = vec![("most_from_one_address", client.connections.into()), ("limit", (*limit).into())];
        tally.keep_nearest(percent, values);
    })
}

/// The limit for each address; `Known(None)` for none.
fn connection_limit(member: &ZookeeperMember) -> Observed<Option<u64>> {
    member.settings.running.and_then(|settings| {
        let limit = settings.get("maxClientCnxns").and_then(|limit| limit.parse::<u64>().ok());
        let limit = limit.map(|limit| (limit > 0).then_some(limit));
        Observed::from_option(limit, "the server does not report maxClientCnxns")
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, zookeeper_ensemble};

    fn most_connections(limit: &str, connections: u64) -> TestFacts {
        let mut sample = zookeeper_ensemble(3);
        let member = sample.zookeeper_member_mut("n2");
        let map = [("maxClientCnxns".to_owned(), limit.to_owned())].into();
        member.settings.running = Observed::Known(map);
        member.admin = member.admin.map(|admin| {
            let mut admin = admin.clone();
            admin.busiest = admin.busiest.map(|client| {
                client.clone().map(|client| crate::facts::ZookeeperClient { connections, ..client })
            });
            admin
        });
        sample
    }

    #[test]
    fn the_limit_is_for_each_address() {
        assert_problems(&CHECK, &zookeeper_ensemble(3), &[]);
        assert_problems(&CHECK, &most_connections("60", 47), &[]);
        assert_problems(&CHECK, &most_connections("60", 48), &[Severity::Warning]);
        assert_problems(&CHECK, &most_connections("0", 4800), &[]);
        assert_unknown(&CHECK, &most_connections("x", 1), Severity::Warning);
    }
}
