//! The leader of a server that is no member of the observed ensemble.

use super::Zookeeper;
use super::connect::query_session;
use super::identity::{has_session_byte, session_byte};
use super::query::query_srvr;
use super::response::ServingState;
use crate::backend::connection::Connection;
use crate::backend::other_clusters::{LeaderSource, ReportedLeader};
use crate::facts::Trouble;
use crate::transport::Deadline;
use crate::transport::address::Address;

/// What `srvr` counts in a new tree: the root under two names, `/zookeeper`, and its `config` and `quota`.
const NODES_OF_EMPTY_TREE: u64 = 5;

impl LeaderSource for Zookeeper {
    fn connection(&self) -> &Connection {
        &self.connection
    }

    fn parse_endpoint(&self, endpoint: &str) -> Option<Address> {
        self.member_address(endpoint).ok()
    }

    /// A follower does not report its leader, which may then be any server of its list.
    async fn ask_for_leader(
        &self,
        address: &Address,
        deadline: Deadline,
    ) -> Result<Option<ReportedLeader>, Trouble> {
        let ServingState::Serving(srvr) = query_srvr(self, address, deadline).await? else {
            return Ok(None);
        };
        if srvr.read_only {
            return Ok(None);
        }
        let nameless = ReportedLeader { epoch: Some(srvr.epoch()), ..ReportedLeader::default() };
        if srvr.mode == "standalone" {
            // The package of ZooKeeper starts such a server.
            return Ok(srvr.nodes.is_none_or(|nodes| nodes > NODES_OF_EMPTY_TREE).then_some(nameless));
        }
        let leads = srvr.mode == "leader";
        let session = query_session(self, address, deadline).await;
        let Some(list) = session.config.known() else { return Ok(leads.then_some(nameless)) };
        let own_byte = session.id.map(session_byte).filter(|_| leads);
        let lines = list.servers.iter();
        let candidates = lines.filter(|(id, _)| own_byte.is_none_or(|byte| has_session_byte(id, byte)));
        Ok(Some(ReportedLeader {
            candidates: candidates.map(|(_, line)| line.quorum.clone()).collect(),
            peers: list.servers.values().map(|line| line.quorum.clone()).collect(),
            is_reporter: leads,
            ..nameless
        }))
    }
}
