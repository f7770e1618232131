//! How the run joins Consul servers. Raft reaches a voter without gossip, but autopilot then removes it.

use super::ReseedChoice;
use super::consul::SentData;
use super::steps::{ReseedSteps, quorum_serves};
use crate::facts::{ConsulFacts, GossipServer, Member};
use crate::plan::{InGossip, JoinGossip, LOCAL_HOST, Phase};
use std::collections::BTreeMap;

/// Seconds until a server that was told of another one has it in its cluster.
const JOIN_TIMEOUT_S: u32 = 60;

impl ReseedChoice<'_> {
    /// The member's gossip address, according to its own settings.
    pub(super) fn find_gossip_address(&self, member: &Member) -> Option<String> {
        let site = self.situation.sites.get(&member.name).filter(|site| !site.is_container())?;
        let port = site.consul.setup.as_ref()?.address.gossip_port.unwrap_or(8301);
        Some(format!("{}:{port}", member.peer_urls.first()?.rsplit_once(':')?.0))
    }

    /// The gossip addresses, by name of the joiner. A survivor that was restarted has forgotten the lost servers, and their `retry_join`
    /// may lack it.
    pub(super) fn list_gossip_addresses(
        &self,
        facts: &ConsulFacts,
        source: &Member,
    ) -> BTreeMap<String, String> {
        let find_server = |member: &Member| {
            let mut servers = facts.members.iter().filter_map(|native| native.gossip.known()).flatten();
            servers.find(|server| {
                (server.id == member.id || server.name == member.name) && server.gossip_address.contains(':')
            })
        };
        // Without the list of the source, as with ACLs after a restart, no step could see that a server has joined.
        let model = find_server(source);
        let addresses = self.joiners.iter().filter_map(|(member, site)| {
            let known = find_server(member).map(|server| server.gossip_address.clone());
            let derived = || {
                let model = model.filter(|_| !site.is_container())?;
                self.find_gossip_address(member).or_else(|| assume_same_port(member, model))
            };
            Some((member.name.clone(), known.or_else(derived)?))
        });
        addresses.collect()
    }
}

/// Servers with the same RPC port are on different hosts, and are taken to have the same gossip port too.
fn assume_same_port(member: &Member, model: &GossipServer) -> Option<String> {
    let (host, rpc_port) = member.peer_urls.first()?.rsplit_once(':')?;
    let gossip_port = model.gossip_address.rsplit_once(':')?.1;
    (model.address.rsplit_once(':')?.1 == rpc_port).then(|| format!("{host}:{gossip_port}"))
}

impl ReseedSteps<'_> {
    /// In a rebuilt cluster, `retry_join` may have only old addresses.
    pub(super) fn introduce_server(&mut self, member: &Member, data: &SentData<'_>) {
        let chosen = self.chosen;
        let is_first = chosen.joiners.first().is_some_and(|(first, _)| first.name == member.name);
        let Some(address) = chosen.find_gossip_address(member).filter(|_| !is_first) else { return };
        let (name, through) = (member.label(), chosen.find_first_url(data));
        let alive = InGossip { through: through.clone(), address: address.clone() };
        let join = JoinGossip { through, address: address.clone() };
        self.steps.add(&format!("join-{name}"), Phase::Start, LOCAL_HOST, join, |step| {
            step.what = format!("Tell the first server the address of {name}, {address}");
            step.why = "Its `retry_join` may have only old addresses.".into();
            step.effect = vec![alive.into()];
            step.settle_s = JOIN_TIMEOUT_S;
        });
    }

    /// `voters`: how many serve once it has joined; `None` while there is no quorum.
    pub(super) fn join_server(&mut self, member: &Member, data: &SentData<'_>, voters: Option<usize>) {
        let Some(address) = data.gossip_addresses.get(&member.name).cloned() else { return };
        let name = member.label();
        let through = data.source.client_url();
        let alive = InGossip { through: through.clone(), address: address.clone() };
        let join = JoinGossip { through, address: address.clone() };
        self.steps.add(&format!("join-{name}"), Phase::Rejoin, LOCAL_HOST, join, |step| {
            step.what = format!("Tell {} the address of {name}, {address}", data.source.label());
            step.why = "Servers look for lost ones only from time to time.".into();
            step.effect = vec![alive.into()];
            step.effect.extend(voters.map(quorum_serves));
            step.settle_s = JOIN_TIMEOUT_S;
        });
    }
}
