//! Consul servers that run but do not see each other in gossip, and why.

use crate::address::Address;
use crate::facts::{CommonFacts, ConsulFacts, ConsulMember, ConsulSettings, GossipServer, Member};
use crate::finding::{Basis, Fix, Problem, Severity};
use std::collections::{BTreeMap, BTreeSet};

const GOSSIP_PORT: u16 = 8301;

/// A server with its own answers.
pub(super) type Server<'a> = (&'a Member, &'a ConsulMember);

/// Servers that see each other, but not the largest group.
pub(super) struct SeparatedServers<'a> {
    pub(super) servers: Vec<Server<'a>>,
    /// The largest group.
    pub(super) others: Vec<Server<'a>>,
    pub(super) cause: Separation,
}

/// Why two groups of running servers have not joined.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Separation {
    NodeId,
    NodeName,
    Datacenter,
    /// One encrypts gossip, the other does not.
    Encryption,
    GossipKey,
    /// No server has the address of the other group.
    NoJoinAddress,
    /// They have addresses, but not of the other group.
    OtherJoinAddress,
    /// None of the above: the network, or an address that cannot be compared.
    Network,
}

/// The groups of servers that answer but are not in the largest gossip pool. Servers of another cluster are left out: two
/// clusters with data must not be joined.
pub(super) fn find_separated<'a>(
    consul: &'a ConsulFacts,
    facts: &'a CommonFacts,
) -> Vec<SeparatedServers<'a>> {
    // Consul leaves out what the token may not read: then even the server itself is missing in its list.
    let readable = |(_, native): &Server| {
        let mut pool = native.gossip.known().into_iter().flatten();
        native.settings.known().is_some() && pool.any(|server| server.id == native.id)
    };
    let servers: Vec<Server> = consul.responding_members(facts).filter(readable).collect();
    let mut pools: Vec<Vec<Server>> = Vec::new();
    for server in servers {
        let (joined, apart): (Vec<_>, Vec<_>) =
            pools.into_iter().partition(|pool| pool.iter().any(|other| see_each_other(server.1, other.1)));
        pools = apart;
        pools.push(joined.into_iter().flatten().chain([server]).collect());
    }
    let voters = |pool: &Vec<Server>| pool.iter().filter(|(member, _)| member.voter).count();
    pools.sort_by_key(|pool| std::cmp::Reverse((voters(pool), pool.len())));
    let Some((others, separated)) = pools.split_first() else { return Vec::new() };
    let same_cluster = separated.iter().filter(|pool| pool.iter().any(|server| may_join(server, others)));
    let separated = same_cluster.map(|pool| SeparatedServers {
        servers: pool.clone(),
        others: others.clone(),
        cause: explain_separation(pool, others),
    });
    separated.collect()
}

/// One problem for each cause, with all servers that have it.
pub(super) fn separation_problems(separated: &[SeparatedServers], serving: bool) -> Vec<Problem> {
    let mut by_cause: BTreeMap<Separation, Vec<&SeparatedServers>> = BTreeMap::new();
    for group in separated {
        by_cause.entry(group.cause).or_default().push(group);
    }
    by_cause.into_iter().map(|(cause, groups)| separation_problem(cause, &groups, serving)).collect()
}

fn separation_problem(cause: Separation, groups: &[&SeparatedServers], serving: bool) -> Problem {
    let servers = || groups.iter().flat_map(|group| &group.servers);
    let votes = servers().any(|(member, _)| member.voter);
    let severity = if votes || !serving { Severity::Critical } else { Severity::Warning };
    let others: BTreeSet<String> =
        groups.iter().flat_map(|group| &group.others).map(label_with_gossip_address).collect();
    let labels: BTreeSet<String> = servers().map(|(member, _)| member.label()).collect();
    let (message, remedy) = describe_separation(cause);
    let problem = Problem::new(severity, message)
        .with_value("others", others.into_iter().collect::<Vec<_>>())
        .with_remedy(remedy)
        .on_member(labels.into_iter().collect::<Vec<_>>().join(", "));
    if cause == Separation::Network { problem.with_basis(Basis::Inferred) } else { problem }
}

fn label_with_gossip_address((member, native): &Server) -> String {
    match native.settings.known().map(|settings| settings.gossip_advertised.as_str()) {
        Some(address) if !address.is_empty() => format!("{} ({address})", member.label()),
        _ => member.label(),
    }
}

pub(super) const NEW_NODE_ID: Fix = Fix::changing_members(
    "Stop the copy, not the original. Rename its data directory and start it again: it \
                                      creates a new node id.",
);

/// A server without a leader cannot check a token, and refuses a join with 403.
const JOIN: Fix = Fix::changing_members(
    "Set the addresses above as retry_join on every server, and restart that server. No data is lost. Without \
                    ACLs, `consul join ADDRESS` on it saves the restart.",
);

fn describe_separation(cause: Separation) -> (&'static str, Fix) {
    match cause {
        Separation::NodeId => ("cannot join {others}: one of them has the same node id", NEW_NODE_ID),
        Separation::NodeName => (
            "cannot join {others}: one of them has the same node name",
            Fix::changing_members("Set another node_name on one of the two servers, and restart it."),
        ),
        Separation::Datacenter => (
            "cannot join {others}: they are in another datacenter",
            Fix::changing_members(
                "Set the same datacenter on every server of the cluster, and restart the servers that differ.",
            ),
        ),
        Separation::Encryption => (
            "cannot join {others}: only one side encrypts gossip",
            Fix::changing_members(
                "Set the same `encrypt` key on every server, and restart the servers that have none.",
            ),
        ),
        Separation::GossipKey => ("cannot join {others}: they have another gossip key", SAME_KEY),
        Separation::NoJoinAddress => ("did not join {others}: retry_join is not set", JOIN),
        Separation::OtherJoinAddress => ("did not join {others}: retry_join has other addresses", JOIN),
        Separation::Network => (
            "did not join {others}, although retry_join is set: a name did not resolve at its start, or the network blocks the gossip port",
            Fix::changing_members(
                "Restart that server, so that it tries again. Without ACLs, `consul join ADDRESS` on it, with an address above, saves \
             the restart. If it fails, open the gossip port (8301, TCP and UDP) between the servers.",
            ),
        ),
    }
}

pub(super) const SAME_KEY: Fix = Fix::changing_members(
    "Set `encrypt` to the key of the others, move serf/local.keyring out of its data \
                                   directory (Consul ignores `encrypt` while that file exists), and restart it. Its other \
                                   data stays.",
);

/// Whether one of them has the other in its gossip pool.
fn see_each_other(one: &ConsulMember, other: &ConsulMember) -> bool {
    has_in_gossip(one, other) || has_in_gossip(other, one)
}

fn has_in_gossip(one: &ConsulMember, other: &ConsulMember) -> bool {
    let address = other.settings.known().map(|settings| settings.rpc_advertised.as_str()).unwrap_or_default();
    one.gossip.known().into_iter().flatten().any(|server| {
        server.status == GossipServer::ALIVE
            && server.id == other.id
            && (address.is_empty() || server.address == address)
    })
}

/// Whether the server has no data yet, or is in the same raft configuration as one of the others.
fn may_join(server: &Server, others: &[Server]) -> bool {
    let ids = |native: &ConsulMember| -> BTreeSet<String> {
        native.configuration.known().into_iter().flatten().map(|server| server.id.clone()).collect()
    };
    let own = ids(server.1);
    own.is_empty() || others.iter().any(|(_, other)| ids(other).is_empty() || !ids(other).is_disjoint(&own))
}

fn explain_separation(servers: &[Server], others: &[Server]) -> Separation {
    let pairs = || servers.iter().flat_map(|(_, one)| others.iter().map(move |(_, other)| (*one, *other)));
    if let Some(cause) = pairs().filter_map(|(one, other)| find_conflict(one, other)).min() {
        return cause;
    }
    let both = || pairs().chain(pairs().map(|(one, other)| (other, one)));
    let joins: Vec<JoinAddress> = both()
        .filter_map(|(one, other)| find_join_address(one.settings.known()?, other.settings.known()?))
        .collect();
    if joins.contains(&JoinAddress::Unclear) || joins.contains(&JoinAddress::Right) {
        Separation::Network
    } else if joins.contains(&JoinAddress::Wrong) {
        Separation::OtherJoinAddress
    } else {
        Separation::NoJoinAddress
    }
}

/// What keeps two servers apart, whatever their addresses are.
fn find_conflict(one: &ConsulMember, other: &ConsulMember) -> Option<Separation> {
    let own = one.settings.known()?;
    let their = other.settings.known()?;
    let keys = |native: &ConsulMember| native.gossip_keys.iter().copied().collect::<BTreeSet<_>>();
    let own_keys = keys(one);
    let their_keys = keys(other);
    if one.id == other.id {
        Some(Separation::NodeId)
    } else if one.name == other.name {
        Some(Separation::NodeName)
    } else if own.datacenter != their.datacenter {
        Some(Separation::Datacenter)
    } else if own.gossip_encrypted.is_some_and(|own| their.gossip_encrypted == Some(!own)) {
        Some(Separation::Encryption)
    } else if !own_keys.is_empty() && !their_keys.is_empty() && own_keys.is_disjoint(&their_keys) {
        Some(Separation::GossipKey)
    } else {
        None
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum JoinAddress {
    Right,
    Wrong,
    /// A name, or a query of a cloud: only the server knows where it leads.
    Unclear,
}

/// Whether `one` looks for `other` at its start; `None` if it looks for no server.
fn find_join_address(one: &ConsulSettings, other: &ConsulSettings) -> Option<JoinAddress> {
    let gossip = Address::parse(&other.gossip_advertised, false, GOSSIP_PORT).ok();
    // Without a port, an address gets the port of the server itself.
    let port = Address::parse(&one.gossip_advertised, false, GOSSIP_PORT).map_or(GOSSIP_PORT, |own| own.port);
    let judge = |text: &String| match (Address::parse(text, false, port), &gossip) {
        (Ok(address), Some(gossip)) if address == *gossip => JoinAddress::Right,
        (Ok(address), Some(_)) if address.has_ip() => JoinAddress::Wrong,
        _ => JoinAddress::Unclear,
    };
    let judged: Vec<JoinAddress> = one.joins.iter().map(judge).collect();
    let has = |what| judged.contains(&what).then_some(what);
    has(JoinAddress::Right).or_else(|| has(JoinAddress::Unclear)).or_else(|| has(JoinAddress::Wrong))
}
