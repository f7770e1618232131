//! The leader of a server that is no member of the observed cluster.

use super::query::{Details, read_status};
use super::{Vault, parse_address};
use crate::backend::connection::Connection;
use crate::backend::other_clusters::{LeaderSource, ReportedLeader};
use crate::facts::Trouble;
use crate::facts::VaultState;
use crate::transport::Deadline;
use crate::transport::address::Address;

impl LeaderSource for Vault {
    fn connection(&self) -> &Connection {
        &self.connection
    }

    fn parse_endpoint(&self, endpoint: &str) -> Option<Address> {
        parse_address(endpoint).ok()
    }

    /// These pages need no token. A standby names its last active server also when that is gone, so it counts only while it hears
    /// from it.
    async fn ask_for_leader(
        &self,
        address: &Address,
        deadline: Deadline,
    ) -> Result<Option<ReportedLeader>, Trouble> {
        let api = self.build_api(self.connection.open_http()?, address.clone());
        let health = api.get_open("sys/health", deadline).await?;
        let mut details = Details::default();
        let server = read_status(&api, health, &mut details, deadline).await?;
        let is_sealed = server.state == VaultState::Sealed;
        Ok((details.is_connected || is_sealed).then(|| ReportedLeader {
            is_sealed,
            candidates: server.leader.into_iter().map(|leader| leader.cluster_address).collect(),
            cluster_id: server.cluster_id,
            ..ReportedLeader::default()
        }))
    }
}
