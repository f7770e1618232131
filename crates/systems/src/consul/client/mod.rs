//! Consul servers. Tested with 1.13 and 1.14; 1.15 to 1.22 follow the documented API.

mod agent;
mod anonymous;
mod commit;
mod client_agent;
mod connect;
mod declared_names;
mod discover;
mod forming;
mod gossip_keys;
mod grpc_ports;
mod key_copies;
mod key_store;
mod keys;
mod leader;
mod listeners;
mod local;
mod lock_use;
mod main_cluster;
mod membership;
mod merge;
mod native_facts;
mod parse;
mod query;
mod recovery;
mod reported_leader;
mod response;
mod responses;
mod rpc_port;
mod shared_address;
mod shared_queries;
mod snapshots;
mod unlisted;
mod usage;
mod zones;

pub(crate) use connect::{ServerConnection, is_consul_response, is_missing_key, require_success};
pub use keys::KeyClient;
pub use lock_use::LockUse;
pub(crate) use parse::parse_json;

use crate::backend::commit_probe::CommitProbe;
use crate::backend::connection::Connection;
use crate::backend::hashicorp::{last_run, metrics};
use crate::backend::key_store::KeyStore;
use crate::backend::last_run::LastRun;
use crate::backend::membership::{ListedMembers, Membership};
use crate::backend::memory::Kept;
use crate::backend::other_clusters::observe_with_other_clusters;
use crate::backend::snapshots::Snapshots;
use crate::backend::upkeep_mark::MarkStore;
use crate::backend::usage::UsageSource;
use crate::backend::{Backend, ObserveOptions, OpenError, RunMemory};
use crate::error::ErrorChain;
use crate::facts::{BackendKind, Facts, Listener, Trouble};
use crate::target::Target;
use crate::transport::Deadline;
use crate::transport::address::Address;
use crate::transport::http::HttpResponse;
use async_trait::async_trait;
use std::collections::BTreeSet;
use std::sync::Arc;

/// A cluster of Consul servers.
#[derive(Debug)]
pub struct Consul {
    connection: Connection,
    /// The listeners, by the address that answered.
    kept_listeners: Kept<Address, Vec<Listener>>,
    /// The query for the keys goes to every agent. By the RPC addresses of the servers that are alive.
    kept_keyrings: Kept<BTreeSet<String>, Result<HttpResponse, Trouble>>,
}

impl Consul {
    /// Reads the target's TLS files and its endpoints' addresses.
    pub fn open(target: Target) -> Result<Consul, OpenError> {
        let connection = Connection::open(target, parse_address)?;
        Ok(Consul { connection, kept_listeners: Kept::default(), kept_keyrings: Kept::default() })
    }
}

/// HTTP and HTTPS have different default ports.
fn parse_address(endpoint: &str) -> Result<Address, ErrorChain> {
    Address::parse(endpoint, false, if endpoint.starts_with("https://") { 8501 } else { 8500 })
}

#[async_trait(?Send)]
impl Backend for Consul {
    fn kind(&self) -> BackendKind {
        BackendKind::Consul
    }

    fn sends_credentials_to(&self, endpoint: &str) -> bool {
        self.connection.sends_credentials_to(parse_address(endpoint))
    }

    async fn check_recovery_login(&self, endpoint: &str, deadline: Deadline) -> Result<(), Trouble> {
        self.require_management_token(endpoint, deadline).await
    }

    async fn fetch_token_expiry(&self, endpoint: &str, deadline: Deadline) -> Option<jiff::Timestamp> {
        let server = connect::ServerConnection::open(self, endpoint).ok()?;
        let token: serde_json::Value = server.api().get_json("acl/token/self", deadline).await.ok()?;
        token["ExpirationTime"].as_str()?.parse().ok()
    }

    async fn observe(&self, options: &ObserveOptions) -> Facts {
        let facts =
            observe_with_other_clusters(self, options, discover::observe_cluster(self, options)).await;
        query::repeat_slow_reads(self, facts, options).await
    }

    fn keep_state(&mut self, memory: Arc<RunMemory>) {
        self.connection.memory = Some(memory);
    }

    fn remember_members(&self, mut members: ListedMembers, options: &ObserveOptions) {
        declared_names::add_declared_names(&mut members, &self.connection.target.members);
        self.connection.save_last_run(
            options,
            LastRun { taken_at: Some(options.now), members, ..LastRun::default() },
            None,
        );
    }

    fn close_connections(&self) {
        self.connection.close_http();
    }

    fn marks(&self) -> &dyn MarkStore {
        self
    }

    async fn open_key_store(&self, endpoint: &str, _: Deadline) -> Result<Box<dyn KeyStore>, Trouble> {
        Ok(Box::new(key_store::ConsulKeyStore(connect::ServerConnection::open(self, endpoint)?)))
    }

    fn usage(&self) -> &dyn UsageSource {
        self
    }

    fn commit_probe(&self) -> Option<&dyn CommitProbe> {
        Some(self)
    }

    fn membership(&self) -> Option<&dyn Membership> {
        Some(self)
    }

    fn snapshots(&self) -> Option<&dyn Snapshots> {
        Some(self)
    }
}
