//! Queries that one server answers for all.

use super::query::MemberStatus;
use crate::facts::GossipServer;
use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;

#[derive(Default)]
pub(super) struct SharedQueries {
    pub(super) leader_asked: Cell<bool>,
    /// RPC addresses of the servers whose gossip pool was queried.
    pools_asked: RefCell<BTreeSet<String>>,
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
}
