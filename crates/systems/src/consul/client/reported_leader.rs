//! The leader of a server that is no member of the observed cluster.

use super::connect::ServerApi;
use super::{Consul, parse_address};
use crate::backend::connection::Connection;
use crate::backend::other_clusters::{LeaderSource, ReportedLeader};
use crate::transport::Deadline;
use crate::transport::address::Address;

impl LeaderSource for Consul {
    fn connection(&self) -> &Connection {
        &self.connection
    }

    fn parse_endpoint(&self, endpoint: &str) -> Option<Address> {
        parse_address(endpoint).ok()
    }

    /// `status/leader` needs no token, and is empty without a leader.
    async fn ask_for_leader(&self, address: &Address, deadline: Deadline) -> Option<ReportedLeader> {
        let http = self.connection.open_http().ok()?;
        let api = ServerApi::new(&http, address, &self.connection.credentials).without_token();
        let leader: String = api.get_json("status/leader", deadline).await.ok()?;
        (!leader.is_empty()).then(|| ReportedLeader { candidates: vec![leader], ..ReportedLeader::default() })
    }
}
