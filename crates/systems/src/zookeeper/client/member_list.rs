//! The members of an ensemble, each with its response.

use super::Zookeeper;
use super::response::ServerResponse;
use crate::backend::membership::ListedMembers;
use crate::facts::{ListedMember, MembershipSource, Observed, VoteRule, ZookeeperConfig, ZookeeperServer};
use crate::target::DeclaredMember;
use crate::transport::four_letter;
use std::collections::{BTreeMap, BTreeSet};

/// The members by key: the decimal id, or an address if the id is not certain.
#[derive(Default)]
pub(super) struct Members {
    pub(super) listed: ListedMembers,
    /// Indexes of the members' responses.
    pub(super) responses: BTreeMap<String, usize>,
    /// Servers that answer and are not in `listed`, by address.
    pub(super) unlisted: BTreeMap<String, usize>,
    /// Keys of the members at whose address an unlisted server answers, with its response.
    pub(super) occupied: BTreeMap<String, usize>,
    /// Keys of the servers that gave further responses: they were reached at several addresses.
    pub(super) aliases: BTreeMap<usize, String>,
    /// Names that a member may have, by key, if it is not certain which server of the list it is.
    pub(super) possible_names: BTreeMap<String, Vec<String>>,
    /// Keys of the members that are known by elimination.
    pub(super) inferred: BTreeSet<String>,
    /// Keys of the members whose id is not certain, by id.
    pub(super) keys: BTreeMap<String, String>,
    pub(super) source: Observed<MembershipSource>,
    pub(super) votes: VoteRule,
}

impl Members {
    pub(super) fn member_key(&self, id: &str) -> String {
        self.keys.get(id).cloned().unwrap_or_else(|| id.to_owned())
    }

    /// The key of the server that gave this response.
    pub(super) fn response_key(&self, response: usize) -> Option<&String> {
        let mut servers = self.responses.iter().chain(&self.unlisted);
        let first = servers.find(|(_, index)| **index == response).map(|(key, _)| key);
        first.or_else(|| self.aliases.get(&response))
    }
}

/// The member that the config file declares at this address.
pub(super) fn find_declared_member<'a>(
    zookeeper: &'a Zookeeper,
    authority: &str,
) -> Option<(&'a String, &'a DeclaredMember)> {
    let has_address = |endpoint: &String| {
        four_letter::parse_server_address(endpoint, false).is_ok_and(|a| a.authority() == authority)
    };
    let mut declared = zookeeper.connection.target.members.iter();
    declared.find(|(_, member)| member.endpoint.as_ref().is_some_and(has_address))
}

pub(super) fn to_vote_rule(list: &ZookeeperConfig, members: &Members) -> VoteRule {
    if list.groups.is_empty() {
        return VoteRule::Majority;
    }
    let groups = list.groups.values().map(|ids| {
        // An observer in a group has no vote.
        let voters = ids.iter().filter(|id| list.servers.get(*id).is_some_and(|server| !server.observer));
        // The default weight is 1.
        let weight = |id: &String| list.weights.get(id).copied().unwrap_or(1);
        voters.map(|id| (members.member_key(id), weight(id))).collect()
    });
    VoteRule::Groups(groups.collect())
}

/// `unsure`: what to call it if it is not certain which server of the list it is.
pub(super) fn to_listed_member(
    zookeeper: &Zookeeper,
    id: &str,
    server: &ZookeeperServer,
    response: Option<&ServerResponse>,
    unsure: Option<&str>,
) -> ListedMember {
    let listed = server.client.clone().filter(|_| unsure.is_none());
    let client = response.map(|response| response.address.authority()).or(listed);
    let declared = client.as_deref().and_then(|client| find_declared_member(zookeeper, client));
    ListedMember {
        name: match declared {
            Some((name, _)) => name.clone(),
            None => unsure.map_or_else(|| format!("server.{id}"), str::to_owned),
        },
        voter: !server.observer,
        peer_urls: match unsure {
            Some(_) => Vec::new(),
            None => vec![server.quorum.clone(), server.election.clone()],
        },
        client_urls: client.into_iter().collect(),
    }
}
