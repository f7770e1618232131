//! After a change of zoo.cfg, a leader keeps the member list of its data: only followers replace `/zookeeper/config` when
//! they start. Observers receive the leader's.

use super::response::ServerResponse;
use crate::facts::{Observed, ZookeeperConfig, ZookeeperSrvr};
use std::ops::RangeInclusive;

/// Replaces the list of a leader that cannot be the one it runs with, and that of its observers.
pub(super) fn replace_outdated_lists(responses: &mut [ServerResponse]) {
    let newer = |leader: &ServerResponse| {
        let newer = responses.iter().find(|follower| is_newer(follower, leader));
        Some((static_list(leader)?.clone(), static_list(newer?)?.clone()))
    };
    let outdated: Vec<(ZookeeperConfig, ZookeeperConfig)> = responses.iter().filter_map(newer).collect();
    for response in responses.iter_mut().filter(|response| !has_mode(response, "follower")) {
        let found = static_list(response).and_then(|list| outdated.iter().find(|(old, _)| old == list));
        if let Some((_, new)) = found {
            response.session.config = Observed::Known(new.clone());
        }
    }
}

fn is_newer(follower: &ServerResponse, leader: &ServerResponse) -> bool {
    let (Some(new), Some(old)) = (static_list(follower), static_list(leader)) else { return false };
    // As after a restore onto other servers. No leader is elected by a list that has none of its voters.
    let is_foreign =
        old.servers.iter().all(|(id, line)| new.servers.get(id).is_none_or(|own| own.quorum != line.quorum));
    // `conf` shows the list that the leader was started with. During a rolling change, that is still the old one.
    let has_new_servers = |list: &ZookeeperConfig| list.servers.keys().eq(new.servers.keys());
    has_mode(leader, "leader")
        && has_mode(follower, "follower")
        && (is_foreign || has_new_servers(old) || leader.conf_list.as_ref().is_some_and(has_new_servers))
        && new.servers != old.servers
        && have_one_log(follower, leader)
}

fn has_mode(response: &ServerResponse, mode: &str) -> bool {
    response.latest_srvr().is_some_and(|srvr| srvr.mode == mode)
}

/// Version 0: the list is in zoo.cfg, and no `reconfig` changed it.
fn static_list(response: &ServerResponse) -> Option<&ZookeeperConfig> {
    response.session.config.known().filter(|list| list.version.is_none_or(|version| version == 0))
}

/// Servers of two ensembles hardly reach the same transaction of the same epoch at the same time.
fn have_one_log(a: &ServerResponse, b: &ServerResponse) -> bool {
    match (transactions(a), transactions(b)) {
        (Some(a), Some(b)) => a.start() <= b.end() && b.start() <= a.end(),
        _ => false,
    }
}

/// The last transactions of a server at the beginning and at the end of this run.
fn transactions(response: &ServerResponse) -> Option<RangeInclusive<u64>> {
    let zxid = |srvr: &ZookeeperSrvr| srvr.zxid;
    Some(response.first_srvr().map(zxid)?..=response.latest_srvr().map(zxid)?)
}
