//! The leader of a server that is no member of the observed cluster.

use super::connect::ServerApi;
use super::parse::CaRoots;
use super::{Consul, parse_address};
use crate::backend::connection::Connection;
use crate::backend::other_clusters::{LeaderSource, ReportedLeader};
use crate::facts::Trouble;
use crate::transport::Deadline;
use crate::transport::address::Address;

impl LeaderSource for Consul {
    fn connection(&self) -> &Connection {
        &self.connection
    }

    fn parse_endpoint(&self, endpoint: &str) -> Option<Address> {
        parse_address(endpoint).ok()
    }

    /// Neither request needs a token. `status/leader` is empty without a leader, and there are no roots without the service mesh.
    async fn ask_for_leader(
        &self,
        address: &Address,
        deadline: Deadline,
    ) -> Result<Option<ReportedLeader>, Trouble> {
        let http = self.connection.open_http()?;
        let api = ServerApi::new(&http, address, &self.connection.credentials).without_token();
        let leader: String = api.get_json("status/leader", deadline).await?;
        if leader.is_empty() {
            return Ok(None);
        }
        let roots: Option<CaRoots> = api.get_json("connect/ca/roots?stale", deadline).await.ok();
        let cluster_id = roots.and_then(|roots| roots.cluster_id());
        Ok(Some(ReportedLeader { candidates: vec![leader], cluster_id, ..ReportedLeader::default() }))
    }
}
