mod consul;
mod foreign_servers;
mod zookeeper;

use crate::facts::{CommonFacts, EndpointOrigin, EtcdFacts, Reason, VaultFacts, VaultState};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Prohibition, Rule, Severity, Tally, Value};
use crate::policy::Policy;
use foreign_servers::add_foreign_servers;
use std::collections::BTreeMap;

pub(super) const CHECK: Check = Check {
    slug: "split-brain",
    family: Family::Membership,
    question: "Do all addresses belong to one cluster?",
    why: "If one list of addresses leads to two clusters, each client gets the data of one or the other by \
          chance. The cause is a wrong address, or an old member that kept running after a recovery. \
          The members of the config file are asked too, also those that are retired.",
    runbook: Some("split-brain"),
    thresholds: &[],
    sources: &[
        "ZooKeeper srvr of every server: two leaders",
        "Consul /v1/connect/ca/roots: TrustDomain; the ids in each raft configuration",
        "etcd-io/etcd: ErrClusterIDMismatch",
        "rancher/rke2#2857, k3s-io/k3s#11992: two clusters after a reset",
        "Vault /v1/sys/health of every server: two active ones",
    ],
    rules: &[
        Rule::Etcd {
            judge: |etcd, facts, policy| add_foreign_servers(judge_etcd(etcd, facts, policy), facts),
            remedy: Fix::changing_members(
                "If both clusters are meant to exist, only correct the addresses. Otherwise decide which cluster has \
                     the data that you want to keep. Stop the members of the other cluster \
                     before clients write to it, keep their data directories, and correct the addresses.",
            ),
        },
        Rule::Zookeeper {
            judge: |native, facts, policy| {
                add_foreign_servers(zookeeper::judge(native, facts, policy), facts)
            },
            remedy: Fix::changing_members(
                "If both ensembles are meant to exist, only correct the addresses. Otherwise \
                     decide which ensemble has the data that you want to keep. Stop the servers of the other \
                     ensemble before clients write to it, and keep their data directories.",
            ),
        },
        Rule::Consul {
            judge: |native, facts, policy| add_foreign_servers(consul::judge(native, facts, policy), facts),
            remedy: consul::REMEDY,
        },
        Rule::Vault {
            judge: |vault, facts, policy| add_foreign_servers(judge_vault(vault, facts, policy), facts),
            remedy: Fix::changing_members(
                "If both clusters are meant to exist, only correct the addresses. Otherwise decide which has the data \
                    that you want to keep. Save a snapshot of the other, stop its servers before clients write to it, \
                    and keep their data directories. After a recovery, `quorate recover status` names the old servers.",
            ),
        },
    ],
};

/// Addresses by cluster id.
type AddressesByCluster = BTreeMap<String, Vec<String>>;

/// The peer ports of listed members also report a cluster id: a member may have come back in another cluster.
fn judge_etcd(etcd: &EtcdFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let mut places = group_addresses(facts);
    for peer in etcd.members.iter().filter_map(|member| member.peer.known()) {
        if let Some(id) = &peer.cluster_id {
            let urls = places.entry(id.clone()).or_default();
            if Some(id) != facts.cluster_ids.first() && !urls.contains(&peer.url) {
                urls.push(peer.url.clone());
            }
        }
    }
    let is_one = places.len() == 1;
    let outcome = judge_clusters(facts, places);
    match find_clusters_with_one_id(facts).or_else(|| find_leader_apart(facts)).filter(|_| is_one) {
        Some(problem) => outcome.with_problem(problem),
        None => outcome,
    }
}

/// Servers that were each started alone with default settings report the same cluster id.
fn find_clusters_with_one_id(facts: &CommonFacts) -> Option<Problem> {
    let apart: Vec<String> = facts
        .unlisted
        .iter()
        .filter(|server| server.leader.known() == Some(&Some(server.id.clone())))
        .filter_map(|server| server.endpoint.clone())
        .collect();
    let message = "each server at {apart} leads a cluster of its own, but reports the id of this one";
    let problem = Problem::new(Severity::Critical, message).with_prohibitions([Prohibition::MemberChange]);
    (!apart.is_empty()).then(|| problem.with_value("apart", apart))
}

/// A member that was started with --force-new-cluster or a peers.json keeps the cluster id.
fn find_leader_apart(facts: &CommonFacts) -> Option<Problem> {
    let (apart, other) = facts.find_leader_apart()?;
    let message = "{apart} and {other} each lead a cluster with this id, and {apart} does not list {other}";
    let problem = Problem::new(Severity::Critical, message).with_prohibitions([Prohibition::MemberChange]);
    Some(problem.with_value("apart", vec![apart.label()]).with_value("other", other.label()))
}

fn group_addresses(facts: &CommonFacts) -> AddressesByCluster {
    let mut places = AddressesByCluster::new();
    for endpoint in &facts.endpoints {
        if let Some(id) = &endpoint.cluster_id {
            places.entry(id.clone()).or_default().push(endpoint.url.clone());
        }
    }
    places
}

/// All servers that answered belong to one cluster.
fn judge_single_cluster(facts: &CommonFacts, id: String) -> Outcome {
    let mut tally = Tally::new();
    report_unidentified_addresses(facts, "cluster", &mut tally);
    tally.add_evidence("cluster_id", id);
    tally.into_outcome()
}

/// An address that the user gave and that belongs to no member may still lead to another cluster, if a server runs there
/// but does not report its cluster.
fn report_unidentified_addresses(facts: &CommonFacts, cluster: &str, tally: &mut Tally) {
    for endpoint in facts.endpoints.iter().filter(|endpoint| endpoint.origin == EndpointOrigin::Given) {
        let is_member = facts.members.iter().any(|m| m.endpoint.as_ref() == Some(&endpoint.url));
        let trouble = endpoint.reach.trouble().filter(|trouble| !is_member && !trouble.kind.proves_down());
        if let Some(trouble) = trouble {
            let missing = Reason::about(
                format!("which {cluster} {} belongs to", endpoint.url),
                trouble.without_detail(),
            );
            tally.add_gap(missing, Severity::Critical);
        }
    }
}

fn judge_clusters(facts: &CommonFacts, places: AddressesByCluster) -> Outcome {
    if places.is_empty() {
        return Outcome::unknown(
            Reason::nobody_to_ask("no address reported which cluster it belongs to"),
            Severity::Critical,
        );
    }
    if places.len() == 1 {
        return judge_single_cluster(facts, places.into_keys().next().unwrap_or_default());
    }
    let main = facts.cluster_ids.first().and_then(|id| places.get(id));
    let names: BTreeMap<&String, String> = facts
        .members
        .iter()
        .filter_map(|m| Some((m.endpoint.as_ref()?, m.label())))
        .filter(|(url, _)| main.is_some_and(|urls| urls.contains(url)))
        .collect();
    let clusters: Vec<String> = places.iter().map(|(id, urls)| describe_cluster(id, urls, &names)).collect();
    let message = "the addresses belong to {clusters} different clusters: {places}";
    Outcome::from_problem(
        Problem::new(Severity::Critical, message)
            .with_value("clusters", clusters.len())
            .with_value("places", Value::Text(clusters.join("; ")))
            .with_value("cluster_ids", places.into_keys().collect::<Vec<_>>()),
    )
}

fn describe_cluster(id: &str, urls: &[String], names: &BTreeMap<&String, String>) -> String {
    let servers = urls.iter().map(|url| match names.get(url) {
        Some(name) => format!("{name} ({url})"),
        None => url.clone(),
    });
    format!("{id} at {}", servers.collect::<Vec<_>>().join(", "))
}

/// Servers that were each recovered with a peers.json keep the cluster id.
fn judge_vault(vault: &VaultFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let outcome = judge_clusters(facts, group_addresses(facts));
    let active = vault.list_answers(facts).filter(|(_, server)| server.state == VaultState::Active);
    let active: Vec<String> = active.map(|(member, _)| member.label()).collect();
    if active.len() < 2 || facts.cluster_ids.len() > 1 {
        return outcome;
    }
    let message = "{active} are each active, with the same cluster id. Unless that ends within seconds, they are separate clusters";
    outcome.with_problem(
        Problem::new(Severity::Critical, message)
            .with_value("active", active)
            .with_prohibitions([Prohibition::MemberChange, Prohibition::AnyStop]),
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, assert_unknown, etcd_cluster};
    use crate::facts::{Member, Observed, Role};

    #[test]
    fn servers_started_alone_have_one_id_but_are_no_cluster() {
        let mut sample = etcd_cluster(1);
        let first = sample.0.common.members[0].clone();
        let endpoint = Some("https://10.0.0.2:2379".to_owned());
        sample.0.common.unlisted = vec![Member { voter: false, role: Role::Unlisted, endpoint, ..first }];
        assert_problems(&CHECK, &sample, &[Severity::Critical]);
        sample.0.common.unlisted[0].leader = Observed::Known(None);
        assert_problems(&CHECK, &sample, &[]);
    }

    #[test]
    fn two_cluster_ids_are_reported() {
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        let mut two = etcd_cluster(3);
        two.0.common.endpoints[2].cluster_id = Some("c2".into());
        two.0.common.cluster_ids.push("c2".into());
        assert_problems(&CHECK, &two, &[Severity::Critical]);
    }

    #[test]
    fn a_listed_members_peer_port_in_another_cluster() {
        let mut facts = etcd_cluster(3).stop_member("n3");
        assert_problems(&CHECK, &facts, &[]);
        let peer = crate::facts::EtcdPeerView {
            url: "https://10.0.0.3:2380".into(),
            cluster_id: Some("c2".into()),
            ..Default::default()
        };
        facts.etcd_member_mut("n3").peer = Observed::Known(peer);
        assert_problems(&CHECK, &facts, &[Severity::Critical]);
    }

    #[test]
    fn undecided_without_a_cluster_id() {
        assert_unknown(&CHECK, &etcd_cluster(1).stop_member("n1"), Severity::Critical);
    }
}
