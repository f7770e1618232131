//! Which response comes from which server of a member list. Where that is not certain, all possible names are kept.

use super::Zookeeper;
use super::identity::{Identity, ResolvedHosts, are_one_process, identify_server, is_standalone};
use super::member_list::{Members, find_declared_member, to_listed_member, to_vote_rule};
use super::response::ServerResponse;
use crate::facts::*;
use std::collections::BTreeMap;

pub(super) struct Assignment<'a> {
    zookeeper: &'a Zookeeper,
    responses: &'a [ServerResponse],
    list: &'a ZookeeperConfig,
    hosts: &'a ResolvedHosts,
    identities: Vec<Identity>,
    /// Responses by the id of the server, where that is certain.
    certain: BTreeMap<String, usize>,
}

/// The servers in the list that no response certainly comes from, and what may come from them.
#[derive(Default)]
struct OpenServers<'a> {
    ids: Vec<&'a String>,
    answering: Vec<usize>,
    /// The address of the only one that does not answer.
    silent: Option<usize>,
}

impl<'a> Assignment<'a> {
    pub(super) fn new(
        zookeeper: &'a Zookeeper,
        responses: &'a [ServerResponse],
        list: &'a ZookeeperConfig,
        hosts: &'a ResolvedHosts,
    ) -> Assignment<'a> {
        let mut identities: Vec<Identity> =
            responses.iter().map(|response| identify_server(response, list, hosts)).collect();
        // The config file tells only what no server that answers does.
        for (index, response) in responses.iter().enumerate() {
            let name = find_declared_member(zookeeper, &response.address.authority()).map(|(name, _)| name);
            let id = name
                .and_then(|name| name.strip_prefix("server."))
                .filter(|id| list.servers.contains_key(*id));
            let Some(declared) = id.map(|id| Identity::Listed(id.to_owned())) else { continue };
            let is_taken =
                identities.iter().zip(responses).any(|(other, at)| *other == declared && at.state.is_ok());
            if identities[index] == Identity::Unknown && !is_taken {
                identities[index] = declared;
            }
        }
        let mut certain: BTreeMap<String, usize> = BTreeMap::new();
        for (index, identity) in identities.iter().enumerate() {
            let Identity::Listed(id) = identity else { continue };
            // If a server has two addresses, prefer the one that answers, and then the declared one.
            let known = certain.get(id).map(|known| &responses[*known]);
            let rank = |response: &ServerResponse| {
                (response.state.is_ok(), response.state.is_err() && is_declared(zookeeper, response))
            };
            if known.is_none_or(|known| rank(known) < rank(&responses[index])) {
                certain.insert(id.clone(), index);
            }
        }
        Assignment { zookeeper, responses, list, hosts, identities, certain }
    }

    pub(super) fn into_members(self) -> Members {
        let mut members =
            Members { source: Observed::Known(MembershipSource::Cluster), ..Members::default() };
        for (id, server) in self.list.servers.iter().filter(|(id, _)| !self.is_open(id)) {
            let index = self.certain[id];
            self.add_member(&mut members, id, server, Some(index));
        }
        let [voters, observers] = self.find_open_servers();
        self.add_open_members(&mut members, &voters);
        self.add_open_members(&mut members, &observers);
        for (index, identity) in self.identities.iter().enumerate() {
            let Identity::Listed(id) = identity else { continue };
            let first = self.certain[id];
            if first != index && self.is_one_process(first, index) != Some(false) {
                members.aliases.insert(index, id.clone());
            }
        }
        members.votes = to_vote_rule(self.list, &members);
        members
    }

    fn is_one_process(&self, a: usize, b: usize) -> Option<bool> {
        are_one_process(&self.responses[a], &self.responses[b], self.hosts)
    }

    /// Whether no response certainly comes from this server. A client address that only other machines can resolve says
    /// nothing.
    fn is_open(&self, id: &str) -> bool {
        let client = self.list.servers.get(id).and_then(|server| server.client.as_deref());
        match self.certain.get(id) {
            Some(index) => {
                self.responses[*index].state.is_err()
                    && !is_declared(self.zookeeper, &self.responses[*index])
                    && client.is_some_and(|client| self.hosts.is_unresolved(client))
            }
            None => true,
        }
    }

    /// Returns the open voters and the open observers.
    fn find_open_servers(&self) -> [OpenServers<'a>; 2] {
        let mut open = [OpenServers::default(), OpenServers::default()];
        for (id, server) in self.list.servers.iter().filter(|(id, _)| self.is_open(id)) {
            open[usize::from(server.observer)].ids.push(id);
        }
        let unknown = |index: &usize| {
            let known = self.certain.values().chain(&open[0].answering).chain(&open[1].answering);
            self.identities[*index] == Identity::Unknown
                && !known.clone().any(|other| self.is_one_process(*other, *index) == Some(true))
        };
        let mut silent = Vec::new();
        let mut answering = Vec::new();
        for index in (0..self.responses.len()).filter(unknown) {
            let response = &self.responses[index];
            if response.state.is_ok() {
                answering.push(index);
            } else if response.origin == EndpointOrigin::Given {
                silent.push(index);
            }
        }
        // A standalone server may have taken the place of a member.
        silent.extend((0..self.responses.len()).filter(|index| is_standalone(&self.responses[*index])));
        for index in answering {
            let mode = self.responses[index].latest_srvr().map(|srvr| srvr.mode.as_str());
            let observes = match mode {
                Some(mode) => mode == "observer",
                None => open[0].ids.len() == open[0].answering.len(),
            };
            let class = &mut open[usize::from(observes)];
            if class.answering.len() < class.ids.len() {
                class.answering.push(index);
            }
        }
        let missing = |class: &OpenServers| class.ids.len() - class.answering.len();
        if let ([index], [voters, observers]) = (silent.as_slice(), [missing(&open[0]), missing(&open[1])])
            && voters + observers == 1
        {
            open[observers].silent = Some(*index);
        }
        open
    }

    fn add_member(&self, members: &mut Members, id: &str, server: &ZookeeperServer, response: Option<usize>) {
        let found = response.map(|index| &self.responses[index]);
        let listed = to_listed_member(self.zookeeper, id, server, found, None);
        members.listed.insert(id.to_owned(), listed);
        self.add_response(members, id, response);
    }

    /// A standalone server answers for itself, not for the member whose address it has.
    fn add_response(&self, members: &mut Members, key: &str, response: Option<usize>) {
        let response = response.filter(|index| !is_standalone(&self.responses[*index]));
        members.responses.extend(response.map(|index| (key.to_owned(), index)));
    }

    fn add_open_members(&self, members: &mut Members, open: &OpenServers) {
        let is_certain = open.answering.is_empty() || open.ids.len() == 1;
        let names: Vec<String> = open.ids.iter().map(|id| format!("server.{id}")).collect();
        for (at, id) in open.ids.iter().enumerate() {
            let server = &self.list.servers[*id];
            let missing = at >= open.answering.len();
            let response = open.answering.get(at).copied().or(open.silent.filter(|_| missing));
            if is_certain {
                members.inferred.extend(response.map(|_| (*id).clone()));
                self.add_member(members, id, server, response.or_else(|| self.certain.get(*id).copied()));
                continue;
            }
            let found = response.map(|index| &self.responses[index]);
            let key = match found {
                Some(found) => found.address.authority(),
                None => describe_missing(at - open.answering.len(), &names),
            };
            let listed = to_listed_member(self.zookeeper, id, server, found, Some(&key));
            members.listed.insert(key.clone(), listed);
            self.add_response(members, &key, response);
            members.possible_names.insert(key.clone(), names.clone());
            members.keys.insert((*id).clone(), key);
        }
    }
}

fn is_declared(zookeeper: &Zookeeper, response: &ServerResponse) -> bool {
    find_declared_member(zookeeper, &response.address.authority()).is_some()
}

/// `at`: its position among the missing ones.
fn describe_missing(at: usize, names: &[String]) -> String {
    let which = match at {
        0 => "one".to_owned(),
        1 => "another one".to_owned(),
        _ => format!("a further one ({})", at + 1),
    };
    format!("{which} of {}", names.join(", "))
}
