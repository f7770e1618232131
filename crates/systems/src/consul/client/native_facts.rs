//! The facts that only Consul has, from the responses of all addresses.

use super::agent::Agent;
use super::merge::latest_agent;
use super::response::{MemberDetails, MemberStatus};
use super::responses::{Responses, first_known};
use super::{Consul, gossip_keys};
use crate::backend::ObserveOptions;
use crate::facts::{ConsulFacts, ConsulMember, Observed, Reason};

pub(super) fn to_consul_facts(
    consul: &Consul,
    options: &ObserveOptions,
    responses: &Responses,
) -> ConsulFacts {
    let details = || responses.details.values();
    let servers = responses.statuses.iter().filter(|status| status.is_consul);
    let roots = servers.map(|status| {
        Observed::from_result(status.roots.as_ref().map(|roots| roots.mesh_roots(options.now)))
    });
    let relayed =
        responses.statuses.iter().filter_map(|status| Some(status.relayed.as_ref()?.health.clone()));
    ConsulFacts {
        remembered: None,
        members: responses.statuses.iter().map(|status| to_consul_member(status, responses)).collect(),
        autopilot: first_known(details().map(|details| details.autopilot.clone())),
        health: first_known(details().filter_map(|details| details.health.clone()).chain(relayed)),
        keyring: gossip_keys::merge_keyring(responses),
        roots: first_known(roots),
        zones: first_known(details().filter_map(|details| details.zones.clone())),
        token: consul.connection.credentials.has_login(),
        term_growth: Vec::new(),
        departed: Vec::new(),
    }
}

fn to_consul_member(status: &MemberStatus, responses: &Responses) -> ConsulMember {
    let url = status.address.url();
    let details = responses.details.get(&url);
    let local = responses.local.get(&url).cloned().unwrap_or_default();
    let agent = latest_agent(Some(status), details);
    let why = status.agent.as_ref().err().map(Reason::from).unwrap_or_default();
    let raft = agent.map_or_else(|| Observed::unknown(&why), Agent::raft_stats);
    let unasked = MemberDetails::default();
    let details = details.unwrap_or(&unasked);
    ConsulMember {
        id: status.node_id().unwrap_or_default().to_owned(),
        name: agent.map(|agent| agent.config.node_name.clone()).unwrap_or_default(),
        keys: responses.keys.get(&url).cloned(),
        endpoint: url,
        applied_index: raft.map(|raft| raft.applied_index),
        settings: agent.map_or_else(|| Observed::unknown(why), Agent::observe_settings),
        raft,
        peers_json: local.peers_json,
        here: local.disk,
        configuration: Observed::from_result(status.configuration.clone()),
        gossip: Observed::from_result(status.gossip.clone()),
        gossip_keys: gossip_keys::number_keys(status, responses),
        leader_address: status.leader_address.clone(),
        metrics: details.metrics.clone(),
        catalog: details.catalog.clone(),
        anonymous: details.anonymous.clone(),
        denied: details.denied.clone(),
    }
}
