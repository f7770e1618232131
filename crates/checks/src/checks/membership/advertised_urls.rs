use crate::address::Address;
use crate::facts::{CommonFacts, Endpoint, Member, Reason, ZookeeperFacts};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Tally};

pub(super) const CHECK: Check = Check {
    slug: "advertised-urls",
    family: Family::Membership,
    question: "Does every advertised client URL lead to its member?",
    why: "Clients that discover the members (`etcdctl --cluster`, client libraries that sync, quorate) \
          connect to the advertised URLs, not to the URLs that they were given.",
    runbook: None,
    thresholds: &[],
    sources: &[
        "ZooKeeper /zookeeper/config: the client address after the ;",
        "https://etcd.io/docs/v3.6/op-guide/clustering/ (--advertise-client-urls)",
    ],
    rules: &[
        Rule::Etcd {
            judge: |_, facts, _| judge(facts, |_| true),
            remedy: Fix::changing_members(
                "Set --advertise-client-urls to a URL that clients can reach, and restart that member. Behind a \
                     tunnel or NAT the URL may be correct, and unreachable only from this machine.",
            ),
        },
        Rule::Zookeeper {
            judge: |zookeeper, facts, _| judge(facts, |url| is_in_member_list(zookeeper, url)),
            remedy: Fix::new(
                "Correct the client address (after the `;` in the server.N line) on every server.",
            ),
        },
        Rule::Consul {
            judge: |_, facts, _| judge(facts, |_| true),
            remedy: Fix::changing_members(
                "Set advertise_addr to an address that the other servers can reach, and restart that server: it \
                     keeps its node id.",
            ),
        },
    ],
};

fn judge(facts: &CommonFacts, is_advertised: impl Fn(&str) -> bool) -> Outcome {
    if let Some(why) = facts.unconfirmed_membership_reason() {
        return Outcome::unknown(Reason::about("the current members", why), Severity::Warning);
    }
    if facts.members.is_empty() {
        let why = facts.membership.reason_or("the member list is empty");
        return Outcome::unknown(Reason::about("the advertised URLs", why), Severity::Warning);
    }
    let mut tally = Tally::new();
    let mut judged = 0_usize;
    // quorum-margin reports a member that does not answer at all, or whose machine serves another cluster. Any other
    // server that answers at its URL is reported here.
    tally.judge_each(
        facts.members.iter().filter(|m| m.started && m.other_cluster_id.is_none()),
        |member, tally| {
            for url in member.client_urls.iter().filter(|url| is_advertised(url)) {
                judged += 1;
                if is_hidden_by_balancer(facts, member, url) {
                    tally.add_gap(
                        Reason::about(format!("where {url} leads"), Reason::shared_endpoint()),
                        Severity::Warning,
                    );
                    continue;
                }
                let problem = check_url(facts, member, url);
                tally.add_problems(problem.map(|problem| problem.with_value("url", url.as_str())));
            }
        },
    );
    let has_urls = facts.members.iter().any(|member| !member.client_urls.is_empty());
    if !has_urls && facts.members.iter().all(|m| m.started) {
        return Outcome::NotApplicable("no member advertises a client URL".into());
    }
    tally.add_evidence("advertised", judged);
    tally.into_outcome()
}

/// A member of ZooKeeper also has the address at which quorate has found it.
fn is_in_member_list(zookeeper: &ZookeeperFacts, url: &str) -> bool {
    let lists = zookeeper.members.iter().filter_map(|member| member.config.known());
    lists.flat_map(|list| list.servers.values()).any(|server| server.client.as_deref() == Some(url))
}

/// Only the balancer may be open to this machine.
fn is_hidden_by_balancer(facts: &CommonFacts, member: &Member, url: &str) -> bool {
    let mut own = facts.endpoints.iter().filter(|endpoint| endpoint.url == url);
    member.reachable
        && member.endpoint.as_ref().is_some_and(|used| facts.is_shared_endpoint(used))
        && own
            .any(|endpoint| endpoint.reach.trouble().is_some_and(|trouble| trouble.kind.means_out_of_reach()))
}

fn check_url(facts: &CommonFacts, member: &Member, url: &str) -> Option<Problem> {
    let Ok(address) = Address::parse(url, false, 2379) else {
        return Some(warning("advertises {url}, which is not an address that clients can connect to"));
    };
    if address.is_unspecified() {
        return Some(warning("advertises {url}, which is an address to listen on, not to connect to"));
    }
    if address.is_loopback() && uses_other_machines(facts, member) {
        return Some(warning("advertises {url}, which leads every client to its own machine"));
    }
    let endpoint = facts.endpoints.iter().find(|e| is_same_address(e, &address))?;
    match (&endpoint.member_id, endpoint.reach.trouble()) {
        (Some(id), _) if *id == member.id || endpoint.is_shared() => None,
        (Some(id), _) => {
            let other = facts.find_member(id).map_or_else(|| id.clone(), Member::label);
            Some(warning("advertises {url}, but {other} answers there").with_value("other", other))
        }
        (None, Some(_)) if member.reachable && facts.workload.as_ref().is_some_and(|all| !all.has_url(url)) => Some(
            Problem::new(Severity::Info, "advertises {url}, which quorate has not tried, because it is not the address of a pod or container")
                .with_remedy(Fix::new("Make sure that clients reach this member at that URL.")),
        ),
        (None, Some(trouble)) if member.reachable => {
            let message = "advertises {url}, which fails from this machine ({trouble}), although the member \
                        answers at {endpoint}";
            let problem = warning(message).with_value("trouble", trouble.name());
            Some(problem.with_value("endpoint", member.endpoint.clone().unwrap_or_default()))
        }
        _ => None,
    }
}

fn warning(message: &'static str) -> Problem {
    Problem::new(Severity::Warning, message)
}

fn is_same_address(endpoint: &Endpoint, address: &Address) -> bool {
    Address::parse(&endpoint.url, address.tls, 2379).is_ok_and(|a| a == *address)
}

/// Whether the cluster uses more than this machine: a reached address, a peer URL or the client URL of another member is not
/// loopback.
fn uses_other_machines(facts: &CommonFacts, member: &Member) -> bool {
    let elsewhere = |url: &String| Address::parse(url, false, 2379).is_ok_and(|a| !a.is_loopback());
    member.endpoint.iter().chain(&member.peer_urls).any(elsewhere)
        || facts
            .members
            .iter()
            .filter(|m| m.id != member.id)
            .any(|m| m.client_urls.iter().chain(&m.peer_urls).any(elsewhere))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, etcd_cluster};
    use crate::facts::{EndpointOrigin, Reachability, Trouble, TroubleKind};

    /// n2 advertises this URL; `reach` and `answers` are the result of the connection.
    fn with_advertised_url(url: &str, reach: Reachability, answers: Option<&str>) -> TestFacts {
        let mut facts = etcd_cluster(3);
        facts.member_mut("n2").client_urls = vec![url.into()];
        facts.0.common.endpoints.push(Endpoint {
            url: url.into(),
            origin: EndpointOrigin::Discovered,
            reach,
            member_id: answers.map(str::to_owned),
            cluster_id: answers.map(|_| "c1".to_owned()),
            shared_by: Vec::new(),
        });
        facts
    }

    #[test]
    fn an_advertised_url_must_lead_to_its_member() {
        let refused =
            || Reachability::Failed(Trouble::new(TroubleKind::ConnectionRefused, "nothing listens"));
        let answered = || Reachability::Answered { ms: 1.0 };
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        assert_problems(&CHECK, &with_advertised_url("https://n2:2379", answered(), Some("2")), &[]);
        assert_problems(
            &CHECK,
            &with_advertised_url("https://n2:2379", answered(), Some("3")),
            &[Severity::Warning],
        );
        assert_problems(
            &CHECK,
            &with_advertised_url("https://n2:2379", refused(), None),
            &[Severity::Warning],
        );
        assert_problems(
            &CHECK,
            &with_advertised_url("https://localhost:2379", refused(), None),
            &[Severity::Warning],
        );
        assert_problems(
            &CHECK,
            &with_advertised_url("https://0.0.0.0:2379", refused(), None),
            &[Severity::Warning],
        );
        assert_problems(&CHECK, &with_advertised_url("unix://n2", refused(), None), &[Severity::Warning]);
    }

    #[test]
    fn the_url_of_a_dead_member_is_not_reported() {
        assert_problems(&CHECK, &etcd_cluster(3).stop_member("n2"), &[]);
        assert_unknown(&CHECK, &etcd_cluster(0), Severity::Warning);
    }

    /// The default of --advertise-client-urls, on several machines.
    #[test]
    fn localhost_is_reported_although_all_members_advertise_it() {
        let mut sample = etcd_cluster(3);
        for name in ["n1", "n2", "n3"] {
            sample.member_mut(name).client_urls = vec!["http://localhost:2379".into()];
            sample.member_mut(name).endpoint = Some("http://localhost:2379".into());
        }
        assert_problems(&CHECK, &sample, &[Severity::Warning; 3]);
    }

    #[test]
    fn loopback_is_accepted_on_a_single_machine() {
        let mut lab = etcd_cluster(1);
        lab.member_mut("n1").client_urls = vec!["http://127.0.0.1:2379".into()];
        lab.member_mut("n1").endpoint = Some("http://127.0.0.1:2379".into());
        assert_problems(&CHECK, &lab, &[Severity::Warning]);
        lab.member_mut("n1").peer_urls = vec!["http://127.0.0.1:2380".into()];
        assert_problems(&CHECK, &lab, &[]);
    }
}
