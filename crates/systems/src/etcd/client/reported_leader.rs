//! The leader of a server that is no member of the observed cluster.

use super::query::{MemberConnection, query_status};
use super::{Etcd, parse_address};
use crate::backend::connection::Connection;
use crate::backend::other_clusters::{LeaderSource, ReportedLeader};
use crate::facts::EndpointOrigin;
use crate::facts::Trouble;
use crate::transport::Deadline;
use crate::transport::address::Address;

impl LeaderSource for Etcd {
    fn connection(&self) -> &Connection {
        &self.connection
    }

    fn parse_endpoint(&self, endpoint: &str) -> Option<Address> {
        parse_address(endpoint).ok()
    }

    async fn ask_for_leader(
        &self,
        address: &Address,
        deadline: Deadline,
    ) -> Result<Option<ReportedLeader>, Trouble> {
        let member =
            MemberConnection::open(self, address.clone(), EndpointOrigin::Discovered, deadline).await;
        let http = self.connection.open_http().ok();
        let status = query_status(self, &member, http.as_ref(), deadline).await;
        let answer = status.answer?;
        // The package of etcd starts a cluster of one member. Its first write has revision 2.
        let is_unused = answer.revision <= 1 && status.members.is_ok_and(|members| members.len() == 1);
        Ok(answer.leader.filter(|_| !is_unused).map(|leader| ReportedLeader {
            candidates: vec![leader],
            cluster_id: Some(answer.cluster_id).filter(|id| !id.is_empty()),
            ..ReportedLeader::default()
        }))
    }
}
