//! Which server answered at an address: by the id that it reports, or that is in the id of a session with it, else by its
//! address.

use super::response::ServerResponse;
use crate::facts::{ZookeeperConfig, ZookeeperServer};
use std::collections::BTreeMap;
use std::net::IpAddr;

/// The server that gave a response.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Identity {
    /// The server with this id in the member list.
    Listed(String),
    /// It is not in the member list.
    Unlisted,
    /// It may be any server in the list that no other response comes from.
    Unknown,
}

pub(super) fn identify_server(
    response: &ServerResponse,
    list: &ZookeeperConfig,
    hosts: &ResolvedHosts,
) -> Identity {
    if is_standalone(response) {
        return Identity::Unlisted;
    }
    match reported_ids(response, list).as_deref() {
        Some([id]) if is_same_server(id, response, list, hosts) => Identity::Listed(id.clone()),
        Some([] | [_]) => Identity::Unlisted,
        Some(_) | None => match listed_at_address(response, list, hosts) {
            Some(id) => Identity::Listed(id),
            None => Identity::Unknown,
        },
    }
}

/// Whether the server runs alone, without an ensemble.
pub(super) fn is_standalone(response: &ServerResponse) -> bool {
    response.latest_srvr().is_some_and(|srvr| srvr.mode == "standalone")
}

/// SessionTrackerImpl.initializeNextSessionId: the first byte of a session's id is the last one of the server's id.
pub(super) fn session_byte(session_id: u64) -> u8 {
    session_id.to_be_bytes()[0]
}

pub(super) fn has_session_byte(server_id: &str, byte: u8) -> bool {
    server_id.parse::<u64>().is_ok_and(|id| id.to_be_bytes()[7] == byte)
}

/// Ids in the list that agree with what the server reports; `None` if it reports nothing.
pub(super) fn reported_ids(response: &ServerResponse, list: &ZookeeperConfig) -> Option<Vec<String>> {
    let listed =
        |is_it: &dyn Fn(&String) -> bool| list.servers.keys().filter(|id| is_it(id)).cloned().collect();
    if let Some(id) = response.conf.known().and_then(|conf| conf.get("serverId")) {
        return Some(listed(&|listed| listed == id));
    }
    let page = response.admin.running.known().and_then(|running| running.get("serverId"));
    match (response.session.id.map(session_byte), page) {
        // Behind published ports, the page on the default port may be another server's.
        (Some(byte), Some(id)) if has_session_byte(id, byte) => Some(listed(&|listed| listed == id)),
        (Some(byte), _) => Some(listed(&|listed| has_session_byte(listed, byte))),
        (None, Some(id)) => Some(listed(&|listed| listed == id)),
        (None, None) => {
            let id = response.local.facts.known()?.start.myid.as_ref()?;
            Some(listed(&|listed| listed == id)).filter(|ids: &Vec<String>| !ids.is_empty())
        }
    }
}

/// Servers of two ensembles may use the same id: then their own lists differ.
fn is_same_server(
    id: &str,
    response: &ServerResponse,
    list: &ZookeeperConfig,
    hosts: &ResolvedHosts,
) -> bool {
    let Some(own) = super::response::own_member_list(response).known().copied() else { return true };
    let is_same = |id: &str| match (own.servers.get(id), list.servers.get(id)) {
        (Some(own), Some(listed)) => hosts.is_same_line(own, listed),
        _ => false,
    };
    let common = list.servers.keys().filter(|id| is_same(id)).count();
    is_same(id) || common * 2 > list.servers.len()
}

/// The only server in the list that can have this address.
pub(super) fn listed_at_address(
    response: &ServerResponse,
    list: &ZookeeperConfig,
    hosts: &ResolvedHosts,
) -> Option<String> {
    let address = &response.address;
    let has_address = |client: &String| hosts.is_same_address(client, &address.authority());
    let mut at_address =
        list.servers.iter().filter(|(_, s)| s.client.iter().chain(&s.secure_client).any(has_address));
    if let Some((id, _)) = at_address.next() {
        return at_address.next().is_none().then(|| id.clone());
    }
    let mut on_host = list.servers.iter().filter(|(_, server)| {
        server.quorum.rsplit_once(':').is_some_and(|(host, _)| hosts.is_same_host(host, &address.host))
    });
    match (on_host.next(), on_host.next()) {
        (Some((id, server)), None) if server.client.is_none() => Some(id.clone()),
        _ => None,
    }
}

/// A server that is reached at two addresses opens sessions whose ids follow each other. The ids of two servers differ by the
/// milliseconds between their starts, in units of this.
const SESSIONS_PER_MILLISECOND: u64 = 1 << 16;

/// Whether two responses come from the same process; `None` if nothing shows it.
pub(super) fn are_one_process(a: &ServerResponse, b: &ServerResponse, hosts: &ResolvedHosts) -> Option<bool> {
    if hosts.is_same_address(&a.address.authority(), &b.address.authority()) {
        return Some(true);
    }
    let difference = a.session.id?.abs_diff(b.session.id?);
    // No server gives an id twice: these two started in the same millisecond.
    Some((1..SESSIONS_PER_MILLISECOND / 2).contains(&difference))
}

/// IP addresses by host name: the list may use other names than the user.
#[derive(Debug, Default)]
pub(super) struct ResolvedHosts(pub(super) BTreeMap<String, Vec<IpAddr>>);

impl ResolvedHosts {
    fn resolve(&self, host: &str) -> Vec<IpAddr> {
        let host = host.trim_matches(['[', ']']);
        host.parse().map_or_else(|_| self.0.get(host).cloned().unwrap_or_default(), |ip| vec![ip])
    }

    fn is_same_host(&self, a: &str, b: &str) -> bool {
        let others = self.resolve(b);
        a.trim_matches(['[', ']']) == b.trim_matches(['[', ']'])
            || self.resolve(a).iter().any(|ip| others.contains(ip))
    }

    pub(super) fn is_same_address(&self, a: &str, b: &str) -> bool {
        match (a.rsplit_once(':'), b.rsplit_once(':')) {
            (Some((host, port)), Some((other_host, other_port))) => {
                port == other_port && self.is_same_host(host, other_host)
            }
            _ => false,
        }
    }

    /// Whether this machine cannot resolve the host of this address.
    pub(super) fn is_unresolved(&self, address: &str) -> bool {
        address.rsplit_once(':').is_none_or(|(host, _)| self.resolve(host).is_empty())
    }

    /// Whether two lists mean the same server. In its own list a server may be `0.0.0.0`.
    fn is_same_line(&self, a: &ZookeeperServer, b: &ZookeeperServer) -> bool {
        let (Some((host, port)), Some((other_host, other_port))) =
            (a.quorum.rsplit_once(':'), b.quorum.rsplit_once(':'))
        else {
            return false;
        };
        let is_any = |host: &str| self.resolve(host).iter().any(IpAddr::is_unspecified);
        port == other_port && (is_any(host) || is_any(other_host) || self.is_same_host(host, other_host))
    }
}
