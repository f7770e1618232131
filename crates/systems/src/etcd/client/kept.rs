//! The connections and answers of etcd that outlast an observation, if the backend keeps its state.

use super::listeners::MemberListeners;
use super::peer_port::PeerResponse;
use super::{Etcd, connect};
use crate::backend::memory::Kept;
use crate::facts::{KubernetesStore, Observed, Trouble, TroubleKind};
use crate::transport::Deadline;
use crate::transport::address::Address;
use etcd_client::{Client, GetOptions};
use futures_util::TryFutureExt;
use std::sync::Arc;

/// A client has some kilobytes, and a copy of it makes one of its channel for each service.
type KeptClients = Kept<Address, Result<Arc<Client>, Trouble>>;

#[derive(Debug, Default)]
pub(super) struct KeptState {
    clients: KeptClients,
    /// A login is a proposal, and costs the server a hash of the password.
    logged_in: KeptClients,
    /// The listeners, by member id and probed addresses.
    pub(super) listeners: Kept<(String, Vec<Address>), MemberListeners>,
    /// Peer ports that refuse our certificate, and log each attempt. By URL.
    pub(super) refusals: Kept<String, PeerResponse>,
    /// Whether authentication is on. With a client certificate, the question takes a connection of its own.
    pub(super) auth: Kept<Address, Observed<bool>>,
    pub(super) kubernetes: Kept<(), KubernetesStore>,
}

impl KeptState {
    pub(super) fn close_clients(&self) {
        self.clients.clear();
        self.logged_in.clear();
    }
}

impl Etcd {
    /// Does not dial before the first call.
    pub(super) async fn open_observer(
        &self,
        address: &Address,
        deadline: Deadline,
    ) -> Result<Arc<Client>, Trouble> {
        let open = || {
            connect::connect_without_login(address, &self.connection.credentials, deadline).map_ok(Arc::new)
        };
        self.connection.reuse(&self.kept.clients, address.clone(), Result::is_ok, open).await
    }

    pub(super) async fn log_observer_in(
        &self,
        address: &Address,
        deadline: Deadline,
    ) -> Result<Arc<Client>, Trouble> {
        if let Some(client) = self.find_logged_in(address)
            && !is_token_accepted(&client, deadline).await
        {
            self.kept.logged_in.remove(address);
        }
        let open =
            || connect::connect_with_login(address, &self.connection.credentials, deadline).map_ok(Arc::new);
        self.connection.reuse(&self.kept.logged_in, address.clone(), Result::is_ok, open).await
    }

    pub(super) fn find_logged_in(&self, address: &Address) -> Option<Arc<Client>> {
        self.kept.logged_in.get(address)?.ok()
    }
}

/// A token ends with its time, with a restart of the member, and with a change of users.
async fn is_token_accepted(client: &Client, deadline: Deadline) -> bool {
    let options = GetOptions::new().with_serializable().with_count_only();
    let read = connect::await_response(deadline, client.kv_client().get("health", Some(options))).await;
    read.err().is_none_or(|trouble| trouble.kind == TroubleKind::PermissionDenied)
}
