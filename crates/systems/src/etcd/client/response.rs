//! What one address answered.

use crate::backend::membership::ListedMembers;
use crate::facts::{
    ClockOffset, EndpointOrigin, EtcdMetrics, EtcdStatus, EtcdVars, EtcdVersions, Observed, QuorumRead,
    Trouble,
};
use crate::transport::address::Address;
use etcd_client::Client;
use std::sync::Arc;

/// Status and member list of one address.
#[derive(Clone)]
pub(super) struct MemberStatus {
    pub(super) address: Address,
    pub(super) origin: EndpointOrigin,
    pub(super) ms: f64,
    pub(super) answer: Result<EtcdStatus, Trouble>,
    pub(super) members: Result<ListedMembers, Trouble>,
    pub(super) client: Option<Arc<Client>>,
    /// Whether the client had to log in.
    pub(super) logged_in: bool,
    /// Why the given login was refused, if the status was served without one.
    pub(super) login_refused: Option<Trouble>,
    /// Why this address was queried without the credentials that it requires.
    pub(super) withheld: Option<Trouble>,
    /// Why `answer` is from pages that need no login. They lack the cluster id, which is added when all is known.
    pub(super) refused: Option<Trouble>,
}

impl MemberStatus {
    /// The client for further queries. The error says why there is no client.
    pub(super) fn require_client(&self) -> Result<&Arc<Client>, &'static str> {
        match (&self.answer, &self.client) {
            (Ok(_), Some(client)) => Ok(client),
            (Ok(_), None) => Err(super::static_pod::NEEDS_CERTIFICATE),
            (Err(_), _) => Err("the member did not answer"),
        }
    }

    pub(super) fn failed(
        address: Address,
        origin: EndpointOrigin,
        trouble: Trouble,
        ms: f64,
    ) -> MemberStatus {
        MemberStatus {
            address,
            origin,
            ms,
            answer: Err(trouble.clone()),
            members: Err(trouble),
            client: None,
            logged_in: false,
            login_refused: None,
            withheld: None,
            refused: None,
        }
    }
}

/// Everything else that one address reports.
#[derive(Clone, Default)]
pub(super) struct MemberDetails {
    pub(super) url: String,
    pub(super) status_again: Observed<EtcdStatus>,
    pub(super) read: Observed<QuorumRead>,
    pub(super) versions: Observed<EtcdVersions>,
    pub(super) metrics: Observed<EtcdMetrics>,
    pub(super) metrics_url: String,
    /// The first of two readings of the metrics, if `--window` asks for two.
    pub(super) earlier: Option<EtcdMetrics>,
    /// By id: the metrics of the members behind this address, if it may be a balancer.
    pub(super) behind: std::collections::BTreeMap<String, EtcdMetrics>,
    pub(super) vars: Observed<EtcdVars>,
    pub(super) clock: Observed<ClockOffset>,
}
