//! Parses Consul's answers into facts.

use crate::backend::hashicorp::parse_answer;
use crate::facts::*;
use crate::transport::limits::check_member_list;
use crate::value::parse_go_duration_ms;
use jiff::Timestamp;
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet};

/// `path` is for the error message.
pub(crate) fn parse_json<'a, T: Deserialize<'a>>(body: &'a [u8], path: &str) -> Result<T, Trouble> {
    parse_answer(body, path, "Consul")
}

/// `/v1/catalog/node/NAME`: the node id of that entry; `None` if there is none, or the token may not read it (`null`).
pub(super) fn parse_node_id(body: &[u8]) -> Option<String> {
    #[derive(Deserialize)]
    #[serde(rename_all = "PascalCase")]
    struct CatalogNode {
        node: NodeIdentity,
    }
    #[derive(Deserialize)]
    struct NodeIdentity {
        #[serde(rename = "ID")]
        id: String,
    }
    serde_json::from_slice::<CatalogNode>(body).ok().map(|entry| entry.node.id).filter(|id| !id.is_empty())
}

/// The response of `/v1/operator/raft/configuration`.
#[derive(Debug, Deserialize)]
struct RaftConfigurationAnswer {
    #[serde(rename = "Servers")]
    servers: Vec<ConfiguredServer>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct ConfiguredServer {
    #[serde(rename = "ID")]
    id: String,
    #[serde(default)]
    node: String,
    address: String,
    voter: bool,
}

pub(super) fn parse_raft_configuration(body: &[u8]) -> Result<Vec<RaftServer>, Trouble> {
    let configuration: RaftConfigurationAnswer = parse_json(body, "the raft configuration")?;
    check_member_list(configuration.servers.len(), configuration.servers.len())?;
    let servers = configuration.servers.into_iter().map(|server| RaftServer {
        // What raft counts and gossip does not know.
        name: if server.node == "(unknown)" { String::new() } else { server.node },
        id: server.id,
        address: server.address,
        voter: server.voter,
    });
    Ok(servers.collect())
}

/// An entry in the response of `/v1/agent/members`.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct SerfMember {
    name: String,
    addr: String,
    #[serde(default)]
    port: u16,
    #[serde(default)]
    tags: BTreeMap<String, String>,
    status: u8,
}

fn join_host_port(host: &str, port: &str) -> String {
    if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
}

/// The servers of `datacenter`, or of all; clients are left out.
pub(super) fn parse_gossip_servers(
    body: &[u8],
    datacenter: Option<&str>,
) -> Result<Vec<GossipServer>, Trouble> {
    let members: Vec<SerfMember> = parse_json(body, "the list of members")?;
    let tag = |member: &SerfMember, name: &str| member.tags.get(name).cloned().unwrap_or_default();
    let is_server = |m: &&SerfMember| {
        tag(m, "role") == "consul" && datacenter.is_none_or(|datacenter| tag(m, "dc") == datacenter)
    };
    let servers: Vec<&SerfMember> = members.iter().filter(is_server).collect();
    check_member_list(servers.len(), servers.len())?;
    let read = servers.into_iter().map(|member| GossipServer {
        id: tag(member, "id"),
        name: member.name.clone(),
        status: match member.status {
            1 => "alive",
            2 => "leaving",
            3 => "left",
            4 => "failed",
            _ => "unknown",
        }
        .to_owned(),
        address: join_host_port(&member.addr, &tag(member, "port")),
        gossip_address: join_host_port(&member.addr, &member.port.to_string()),
        version: tag(member, "build").split(':').next().unwrap_or_default().to_owned(),
        expect: tag(member, "expect").parse().ok(),
        bootstrap: tag(member, "bootstrap") == "1",
        raft_protocol: tag(member, "raft_vsn").parse().ok(),
        read_replica: ["read_replica", "nonvoter"].iter().any(|name| tag(member, name) == "1"),
    });
    Ok(read.collect())
}

/// The response of `/v1/operator/autopilot/configuration`.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct AutopilotAnswer {
    cleanup_dead_servers: bool,
    #[serde(default)]
    last_contact_threshold: String,
    #[serde(default)]
    max_trailing_logs: u64,
    #[serde(default)]
    min_quorum: u64,
    #[serde(default)]
    server_stabilization_time: String,
    #[serde(default)]
    redundancy_zone_tag: String,
}

pub(super) fn parse_autopilot(body: &[u8]) -> Result<AutopilotConfig, Trouble> {
    let read: AutopilotAnswer = parse_json(body, "autopilot's configuration")?;
    Ok(AutopilotConfig {
        cleanup_dead_servers: read.cleanup_dead_servers,
        min_quorum: read.min_quorum,
        max_trailing_logs: read.max_trailing_logs,
        last_contact_ms: parse_go_duration_ms(&read.last_contact_threshold),
        stabilization_ms: parse_go_duration_ms(&read.server_stabilization_time),
        redundancy_zone_tag: read.redundancy_zone_tag,
    })
}

/// The response of `/v1/operator/autopilot/health`.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct HealthAnswer {
    healthy: bool,
    failure_tolerance: u64,
    /// `null` on a leader that has not looked yet.
    servers: Option<Vec<HealthServer>>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct HealthServer {
    #[serde(rename = "ID")]
    id: String,
    healthy: bool,
    voter: bool,
    #[serde(default)]
    last_contact: String,
    #[serde(default)]
    last_term: u64,
    #[serde(default)]
    last_index: u64,
    stable_since: Option<Timestamp>,
}

pub(super) fn parse_autopilot_health(body: &[u8], now: Timestamp) -> Result<AutopilotHealth, Trouble> {
    let read: HealthAnswer = parse_json(body, "autopilot's health")?;
    let servers = read.servers.unwrap_or_default().into_iter().map(|server| {
        let health = ServerHealth {
            healthy: server.healthy,
            voter: server.voter,
            last_contact_ms: parse_go_duration_ms(&server.last_contact),
            last_term: server.last_term,
            last_index: server.last_index,
            stable_seconds: server.stable_since.map(|since| now.duration_since(since).as_secs_f64()),
        };
        (server.id, health)
    });
    Ok(AutopilotHealth {
        healthy: read.healthy,
        failure_tolerance: read.failure_tolerance,
        servers: servers.collect(),
    })
}

/// The response of `/v1/connect/ca/roots`.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct CaRoots {
    /// The cluster's own name: `UUID.consul`, made once with its first certificate authority.
    #[serde(default)]
    trust_domain: String,
    roots: Option<Vec<CaRoot>>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct CaRoot {
    #[serde(default)]
    name: String,
    #[serde(default)]
    active: bool,
    not_after: Option<Timestamp>,
}

impl CaRoots {
    pub(super) fn cluster_id(&self) -> Option<String> {
        let id = self.trust_domain.split('.').next().unwrap_or_default();
        (!id.is_empty()).then(|| id.to_owned())
    }

    pub(super) fn mesh_roots(&self, now: Timestamp) -> Vec<MeshRoot> {
        let days = |end: Timestamp| end.duration_since(now).as_secs_f64() / 86_400.0;
        let roots = self.roots.iter().flatten().map(|root| MeshRoot {
            name: root.name.clone(),
            active: root.active,
            not_after: root.not_after,
            days_left: root.not_after.map(days),
        });
        roots.collect()
    }
}

/// One of `/v1/operator/keyring`. The keys themselves are never kept.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct KeyringAnswer {
    #[serde(rename = "WAN", default)]
    wan: bool,
    keys: Option<BTreeMap<String, u64>>,
    primary_keys: Option<BTreeMap<String, u64>>,
    num_nodes: u64,
}

/// How many nodes have each key, and the keys of the LAN pool.
pub(super) fn parse_keyring(body: &[u8]) -> Result<(Vec<GossipKeys>, BTreeSet<String>), Trouble> {
    let pools: Vec<KeyringAnswer> = parse_json(body, "the keyring")?;
    let lan = pools.iter().filter(|pool| !pool.wan).filter_map(|pool| pool.keys.as_ref());
    let keys = lan.flat_map(|keys| keys.keys().cloned()).collect();
    let counts = |keys: Option<BTreeMap<String, u64>>| keys.unwrap_or_default().into_values().collect();
    let read = pools.into_iter().map(|pool| GossipKeys {
        pool: if pool.wan { "wan" } else { "lan" }.to_owned(),
        nodes: pool.num_nodes,
        held_by: counts(pool.keys),
        primary_of: counts(pool.primary_keys),
    });
    Ok((read.collect(), keys))
}
