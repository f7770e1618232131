//! What one address answered.

use super::admin_server::AdminResponse;
use super::connect::SessionResponse;
use super::local::LocalFacts;
use crate::facts::{
    EndpointOrigin, Listener, Observed, Reason, Trouble, ZookeeperConfig, ZookeeperMetrics, ZookeeperSrvr,
};
use crate::transport::address::Address;
use std::collections::BTreeMap;

/// The answer to `srvr`.
#[derive(Debug, Clone)]
pub(super) enum ServingState {
    Serving(ZookeeperSrvr),
    /// The server runs, but has no quorum or is synchronising.
    NotServing {
        is_keeper: bool,
    },
    /// The server's whitelist lacks even `srvr`, or it is not known which server has answered it.
    Mute,
}

/// The responses of one address.
#[derive(Debug)]
pub(super) struct ServerResponse {
    pub(super) address: Address,
    pub(super) origin: EndpointOrigin,
    /// Time until `srvr` was answered or failed.
    pub(super) ms: f64,
    pub(super) state: Result<ServingState, Trouble>,
    pub(super) session: SessionResponse,
    pub(super) admin: AdminResponse,
    pub(super) local: LocalFacts,
    pub(super) metrics: Observed<ZookeeperMetrics>,
    pub(super) conf: Observed<BTreeMap<String, String>>,
    /// The member list in `conf`, which needs no session.
    pub(super) conf_list: Option<ZookeeperConfig>,
    pub(super) any_word: Observed<bool>,
    /// The second reading of `srvr`.
    pub(super) again: Observed<ZookeeperSrvr>,
    pub(super) listeners: Vec<Listener>,
    pub(super) digest_matches_again: bool,
    /// Ids of the servers that opened a session there, if the address leads to several.
    pub(super) shared_by: Vec<String>,
    /// The synced followers of the leader behind such an address.
    pub(super) relayed_followers: Option<usize>,
}

impl ServerResponse {
    pub(super) fn new(
        address: Address,
        origin: EndpointOrigin,
        state: Result<ServingState, Trouble>,
        ms: f64,
    ) -> ServerResponse {
        ServerResponse {
            address,
            origin,
            ms,
            state,
            session: SessionResponse::default(),
            admin: AdminResponse::default(),
            local: LocalFacts::default(),
            metrics: Observed::default(),
            conf: Observed::default(),
            conf_list: None,
            any_word: Observed::default(),
            again: Observed::default(),
            listeners: Vec::new(),
            digest_matches_again: false,
            shared_by: Vec::new(),
            relayed_followers: None,
        }
    }

    pub(super) fn is_shared(&self) -> bool {
        !self.shared_by.is_empty()
    }

    /// Why the server is [`ServingState::Mute`].
    pub(super) fn explain_missing_srvr(&self) -> Reason {
        if self.is_shared() { Reason::shared_endpoint() } else { "srvr is not in its whitelist".into() }
    }

    /// The response for an address that is not queried.
    pub(super) fn failed(address: Address, origin: EndpointOrigin, trouble: Trouble) -> ServerResponse {
        ServerResponse::new(address, origin, Err(trouble), 0.0)
    }

    pub(super) fn first_srvr(&self) -> Option<&ZookeeperSrvr> {
        match &self.state {
            Ok(ServingState::Serving(srvr)) => Some(srvr),
            _ => None,
        }
    }

    pub(super) fn latest_srvr(&self) -> Option<&ZookeeperSrvr> {
        self.again.known().or_else(|| self.first_srvr())
    }
}

/// A server's own member list: the znode, which only a serving one returns, else the voters that its AdminServer reports, else
/// the lines of `conf`.
pub(super) fn own_member_list(response: &ServerResponse) -> Observed<&ZookeeperConfig> {
    match (&response.session.config, &response.admin.config) {
        (Observed::Known(list), _) | (Observed::Unknown(_), Observed::Known(list)) => Observed::Known(list),
        (Observed::Unknown(why), _) => Observed::from_option(response.conf_list.as_ref(), why),
    }
}
