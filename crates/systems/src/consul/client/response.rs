//! What one address answered.

use super::agent::Agent;
use super::parse::CaRoots;
use crate::facts::*;
use crate::transport::address::Address;
use std::collections::{BTreeMap, BTreeSet};

/// The first answers of one address.
pub(super) struct MemberStatus {
    pub(super) address: Address,
    pub(super) origin: EndpointOrigin,
    pub(super) ms: f64,
    /// The response of `/v1/agent/self`.
    pub(super) agent: Result<Agent, Trouble>,
    /// Whether Consul answers there, even if it refuses to identify itself.
    pub(super) is_consul: bool,
    pub(super) clock: Observed<ClockOffset>,
    pub(super) leader_address: Observed<Option<String>>,
    pub(super) configuration: Result<Vec<RaftServer>, Trouble>,
    pub(super) gossip: Result<Vec<GossipServer>, Trouble>,
    pub(super) roots: Result<CaRoots, Trouble>,
    /// Why this address was queried without the token that it requires.
    pub(super) withheld: Option<Trouble>,
    /// Node ids of the servers that answer there, if there are several.
    pub(super) shared_by: Vec<String>,
    /// Set if a client agent answers there whose servers have a quorum.
    pub(super) relayed: Option<super::client_agent::Relayed>,
}

impl MemberStatus {
    pub(super) fn failed(
        address: Address,
        origin: EndpointOrigin,
        ms: f64,
        trouble: Trouble,
    ) -> MemberStatus {
        MemberStatus {
            address,
            origin,
            ms,
            agent: Err(trouble.clone()),
            is_consul: false,
            clock: Observed::unknown(&trouble),
            leader_address: Observed::unknown(&trouble),
            configuration: Err(trouble.clone()),
            gossip: Err(trouble.clone()),
            roots: Err(trouble),
            withheld: None,
            shared_by: Vec::new(),
            relayed: None,
        }
    }

    /// Where an agent on another host serves HTTP, if it is set up like this one.
    pub(super) fn guess_http_address(&self, host: String) -> Address {
        Address {
            host,
            tls: self.address.tls,
            port: if self.address.is_socket() { 8500 } else { self.address.port },
        }
    }

    /// Only a client agent lists servers without being one.
    pub(super) fn is_client(&self) -> bool {
        !self.is_consul && (self.gossip.is_ok() || self.configuration.is_ok())
    }

    pub(super) fn is_shared(&self) -> bool {
        !self.shared_by.is_empty()
    }

    pub(super) fn node_id(&self) -> Option<&str> {
        self.agent.as_ref().ok().map(|agent| agent.config.node_id.as_str())
    }

    /// A cluster's own id is the trust domain of its first certificate authority; without service mesh it has none.
    pub(super) fn cluster_id(&self) -> Option<String> {
        self.roots.as_ref().ok()?.cluster_id()
    }

    /// Whether it may belong to the cluster with this id: not every server has one.
    pub(super) fn is_in_cluster(&self, id: Option<&String>) -> bool {
        self.cluster_id().is_none_or(|own| id == Some(&own))
    }

    /// Where the other servers reach it.
    pub(super) fn rpc_address(&self) -> Option<String> {
        let address = self.agent.as_ref().ok()?.settings().rpc_advertised;
        (!address.is_empty()).then_some(address)
    }

    /// Whether this server's gossip pool has the other one.
    pub(super) fn has_in_gossip(&self, other: &MemberStatus) -> bool {
        let address = other.rpc_address().unwrap_or_default();
        self.gossip.iter().flatten().any(|server| {
            server.status == GossipServer::ALIVE
                && Some(server.id.as_str()) == other.node_id()
                && (address.is_empty() || server.address == address)
        })
    }

    /// Whether it has no raft configuration: it waits for the first leader of a new cluster, or to be added to one.
    pub(super) fn has_never_joined(&self) -> bool {
        self.agent.is_ok() && self.configuration.as_ref().is_ok_and(Vec::is_empty)
    }

    /// Whether it was queried without the token, and serves: `/v1/status/leader` is open to all.
    pub(super) fn answers_without_token(&self) -> bool {
        self.withheld.is_some() && self.leader_address.known().is_some_and(Option::is_some)
    }

    /// Whether it reports that its gossip is not encrypted: then it has no keyring.
    pub(super) fn gossips_in_plaintext(&self) -> bool {
        self.agent.as_ref().is_ok_and(|agent| agent.settings().gossip_encrypted == Some(false))
    }
}

/// Everything else that one address reports.
#[derive(Default)]
pub(super) struct MemberDetails {
    pub(super) read: Observed<QuorumRead>,
    /// The agent's second answer, after a read that took long.
    pub(super) agent_again: Option<Agent>,
    pub(super) metrics: Observed<ConsulMetrics>,
    pub(super) catalog: Observed<CatalogView>,
    pub(super) anonymous: Observed<AnonymousAccess>,
    pub(super) autopilot: Observed<AutopilotConfig>,
    /// `None` if another server was asked.
    pub(super) health: Option<Observed<AutopilotHealth>>,
    pub(super) keyring: Option<Observed<Vec<GossipKeys>>>,
    /// The keys themselves, to compare the servers. They never leave the backend.
    pub(super) gossip_keys: BTreeSet<String>,
    pub(super) zones: Option<Observed<RedundancyZones>>,
    pub(super) denied: BTreeMap<String, Reason>,
}
