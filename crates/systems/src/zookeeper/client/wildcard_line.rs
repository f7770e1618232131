//! A server listens at the addresses of its own `server.N` line, and connects to those of the other lines. So its own line may
//! be `0.0.0.0` or `[::]`, as is usual behind NAT and in containers. Its address is the one that the others have for it.

use super::identity::reported_ids;
use super::response::ServerResponse;
use crate::facts::{Observed, ZookeeperConfig, ZookeeperServer};
use std::collections::BTreeMap;
use std::net::IpAddr;

/// Replaces the wildcard lines that no other server connects to.
pub(super) fn replace_wildcard_lines(responses: &mut [ServerResponse]) {
    let reported: Vec<ZookeeperConfig> =
        responses.iter_mut().flat_map(lists_mut).map(|list| list.clone()).collect();
    for response in responses {
        let first = lists_mut(response).next().cloned();
        let own_ids = first.and_then(|list| reported_ids(response, &list)).unwrap_or_default();
        // A leader and its observers report the list in the data, which may be that of another server: see `outdated_list`.
        let may_be_inherited = response.latest_srvr().is_none_or(|srvr| srvr.mode != "follower");
        let reached =
            (!response.address.is_loopback() && !response.is_shared()).then(|| response.address.authority());
        // After a reconfiguration all servers have one list, and connect to every line of it.
        for list in lists_mut(response).filter(|list| list.version.is_none_or(|version| version == 0)) {
            let known = find_addresses(list, &reported);
            for (id, line) in list.servers.iter_mut().filter(|(_, line)| is_wildcard(&line.quorum)) {
                let is_own = own_ids.contains(id);
                match (known.get(id), &reached) {
                    (Some(other), _) if is_own || may_be_inherited => {
                        set_host(line, &other.quorum);
                        // NAT may change the ports too.
                        line.quorum.clone_from(&other.quorum);
                        line.election.clone_from(&other.election);
                    }
                    (None, Some(reached)) if is_own => set_host(line, reached),
                    _ => {}
                }
            }
        }
    }
}

fn lists_mut(response: &mut ServerResponse) -> impl Iterator<Item = &mut ZookeeperConfig> {
    let reported = [&mut response.session.config, &mut response.admin.config].into_iter().filter_map(
        |list| match list {
            Observed::Known(list) => Some(list),
            Observed::Unknown(_) => None,
        },
    );
    reported.chain(&mut response.conf_list).chain(&mut response.local.list)
}

/// Lines with an address, from the lists of the same ensemble: those that have an address in common with this one, if they can.
fn find_addresses(own: &ZookeeperConfig, reported: &[ZookeeperConfig]) -> BTreeMap<String, ZookeeperServer> {
    let agrees = |other: &&ZookeeperConfig| {
        let pairs =
            own.servers.iter().filter_map(|(id, line)| Some((&line.quorum, &other.servers.get(id)?.quorum)));
        let mut comparable = pairs.filter(|(a, b)| !is_wildcard(a) && !is_wildcard(b)).peekable();
        comparable.peek().is_none() || comparable.any(|(a, b)| a == b)
    };
    let lines = reported.iter().filter(agrees).flat_map(|list| &list.servers);
    lines
        .filter(|(_, line)| !is_wildcard(&line.quorum))
        .map(|(id, line)| (id.clone(), line.clone()))
        .collect()
}

/// `HOST:PORT`. Java writes `[::]` as `[0:0:0:0:0:0:0:0]`, and an address without a name after a slash.
fn is_wildcard(address: &str) -> bool {
    let host = address.rsplit_once(':').map_or(address, |(host, _)| host);
    host.trim_matches(['/', '[', ']']).parse::<IpAddr>().is_ok_and(|ip| ip.to_canonical().is_unspecified())
}

/// Gives the wildcard addresses of a line the host of `other`.
fn set_host(line: &mut ZookeeperServer, other: &str) {
    let host = other.rsplit_once(':').map_or(other, |(host, _)| host);
    let addresses = [&mut line.quorum, &mut line.election]
        .into_iter()
        .chain(&mut line.client)
        .chain(&mut line.secure_client);
    for address in addresses.filter(|address| is_wildcard(address)) {
        *address = format!("{host}:{}", address.rsplit(':').next().unwrap_or_default());
    }
}
