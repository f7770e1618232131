//! etcd 3.4 to 3.7, with and without TLS, client certificates and authentication.

mod auth;
mod brief;
pub mod changes;
mod commit;
mod connect;
mod discover;
mod errors;
pub mod fingerprint;
mod hash;
mod heard_peers;
mod http_pages;
mod kept;
mod key_store;
mod key_usage;
mod kubernetes;
mod last_run;
mod leases;
mod listeners;
mod mark;
mod members;
mod membership;
mod merge;
mod mirror_pods;
mod parse;
mod peer_port;
mod query;
pub mod recovery;
mod reported_leader;
mod response;
mod shared_address;
mod snapshots;
mod static_pod;
mod unlisted;
pub mod upkeep;
mod usage;
mod window;

pub use connect::{await_response, is_login_expired};
pub use errors::EtcdError;
pub use leases::list_lock_keys;

use crate::backend::commit_probe::CommitProbe;
use crate::backend::connection::Connection;
use crate::backend::key_store::KeyStore;
use crate::backend::membership::Membership;
use crate::backend::other_clusters::observe_with_other_clusters;
use crate::backend::snapshots::{Snapshots, StoreHashes};
use crate::backend::upkeep_mark::MarkStore;
use crate::backend::usage::UsageSource;
use crate::backend::{Backend, LOCK_EPOCH_KEY, ObserveOptions, OpenError, RunMemory};
use crate::error::ErrorChain;
use crate::facts::{BackendKind, Facts, Trouble};
use crate::target::Target;
use crate::transport::Deadline;
use crate::transport::address::Address;
use async_trait::async_trait;
use std::sync::Arc;

/// An etcd cluster.
#[derive(Debug)]
pub struct Etcd {
    connection: Connection,
    kept: kept::KeptState,
    is_limited_to_quorum: bool,
}

impl Etcd {
    fn find_declared_address(&self, name: &str) -> Option<Address> {
        parse_address(self.connection.find_declared_endpoint(name)?).ok()
    }

    /// Reads the target's TLS files and its endpoints' addresses.
    pub fn open(target: Target) -> Result<Etcd, OpenError> {
        Ok(Etcd {
            connection: Connection::open(target, parse_address)?,
            kept: Default::default(),
            is_limited_to_quorum: false,
        })
    }

    pub fn set_second_login(&mut self, login: crate::target::Auth) {
        self.connection.credentials.second_login = Some(login);
    }

    /// The URL that the config file declares for the metrics of the member with this client address.
    fn declared_metrics_url(&self, client: &Address) -> Option<String> {
        let is_client =
            |url: &str| Address::parse(url, client.tls, 2379).is_ok_and(|address| address == *client);
        let mut members = self.connection.target.members.values();
        let member = members.find(|member| member.endpoint.as_deref().is_some_and(is_client))?;
        Address::parse(member.metrics.as_deref()?, false, 2381).ok().map(|address| address.url())
    }
}

fn parse_address(text: &str) -> Result<Address, ErrorChain> {
    Address::parse(text, false, 2379)
}

/// Opens a cluster for tests that do not connect.
#[cfg(test)]
fn open_sample() -> Etcd {
    let target = Target::new("t".into(), BackendKind::Etcd, vec!["http://10.0.0.1:2379".into()]);
    Etcd::open(target).expect("an address")
}

#[async_trait(?Send)]
impl Backend for Etcd {
    fn kind(&self) -> BackendKind {
        BackendKind::Etcd
    }

    fn sends_credentials_to(&self, endpoint: &str) -> bool {
        self.connection.sends_credentials_to(parse_address(endpoint))
    }

    async fn check_recovery_login(&self, endpoint: &str, deadline: Deadline) -> Result<(), Trouble> {
        self.require_root_role(endpoint, deadline).await
    }

    async fn observe(&self, options: &ObserveOptions) -> Facts {
        let facts =
            observe_with_other_clusters(self, options, discover::observe_cluster(self, options)).await;
        query::repeat_slow_reads(self, facts, options).await
    }

    fn keep_state(&mut self, memory: Arc<RunMemory>) {
        self.connection.memory = Some(memory);
    }

    fn limit_to_quorum(&mut self) {
        self.is_limited_to_quorum = true;
    }

    fn close_connections(&self) {
        self.connection.close_http();
        self.kept.close_clients();
    }

    fn marks(&self) -> &dyn MarkStore {
        self
    }

    async fn open_key_store(&self, endpoint: &str, deadline: Deadline) -> Result<Box<dyn KeyStore>, Trouble> {
        Ok(Box::new(key_store::EtcdKeyStore::open(self, endpoint, deadline).await?))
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

    fn store_hashes(&self) -> Option<&dyn StoreHashes> {
        Some(self)
    }
}
