//! Queries that one server answers for all.

use super::response::MemberStatus;
use crate::facts::GossipServer;
use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use tokio::sync::watch;

#[derive(Default)]
pub(super) struct SharedQueries {
    pub(super) leader_asked: Cell<bool>,
    /// RPC addresses of the servers whose gossip pool was queried.
    pools_asked: RefCell<BTreeSet<String>>,
    running: watch::Sender<RunningServers>,
}

/// The servers that have answered on their HTTP or RPC port. They do so only after they have started to gossip.
#[derive(Default)]
struct RunningServers {
    rpc_addresses: BTreeSet<String>,
    /// No more answers will come.
    is_complete: bool,
}

impl SharedQueries {
    /// Whether no server of this one's gossip pool was queried before.
    pub(super) fn is_new_pool(&self, status: &MemberStatus) -> bool {
        let mut asked = self.pools_asked.borrow_mut();
        let own = status.rpc_address().unwrap_or_default();
        // Without the list of its pool, one query must do.
        let known = asked.contains(&own) || status.gossip.is_err() && !asked.is_empty();
        let alive = status.gossip.iter().flatten().filter(|server| server.status == GossipServer::ALIVE);
        asked.extend(alive.map(|server| server.address.clone()).chain([own]));
        !known
    }

    pub(super) fn record_running(&self, rpc_address: Option<String>) {
        self.running.send_modify(|running| running.rpc_addresses.extend(rpc_address));
    }

    pub(super) fn record_all_answers(&self) {
        self.running.send_modify(|running| running.is_complete = true);
    }

    /// Waits until it is known whether all servers in this one's gossip pool have answered.
    pub(super) async fn is_pool_running(&self, status: &MemberStatus) -> bool {
        let pool = list_pool(status);
        let has_all = |running: &RunningServers| pool.is_subset(&running.rpc_addresses);
        let mut changes = self.running.subscribe();
        let running = changes.wait_for(|running| running.is_complete || has_all(running)).await;
        running.is_ok_and(|running| has_all(&running))
    }
}

/// RPC addresses of the servers to which this one may send gossip. It does so also for servers that have failed.
pub(super) fn list_pool(status: &MemberStatus) -> BTreeSet<String> {
    match &status.gossip {
        Ok(servers) if !servers.is_empty() => {
            let servers = servers.iter().filter(|server| server.status != GossipServer::LEFT);
            servers.map(|server| server.address.clone()).collect()
        }
        // The token may not read the pool.
        _ => status.configuration.iter().flatten().map(|server| server.address.clone()).collect(),
    }
}
