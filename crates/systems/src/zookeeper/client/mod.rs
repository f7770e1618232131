//! ZooKeeper 3.5 to 3.9, with and without TLS. `srvr` alone is enough: every server allows this word.

mod admin_server;
mod assignment;
mod client_port;
mod commit;
mod connect;
mod digest;
mod discover;
mod ensemble_session;
mod guessed_ports;
mod identity;
mod kerberos;
mod key_store;
mod listeners;
mod local;
mod mark;
mod member_list;
mod members;
mod membership;
mod merge;
mod other_ports;
mod outdated_list;
pub mod parse;
mod query;
mod relay;
mod reported_leader;
mod response;
mod running_config;
mod login;
pub mod server_line;
mod shared_address;
mod snapshots;
mod tree_usage;
mod usage;
mod wildcard_line;
mod window;
mod znodes;

pub(crate) use ensemble_session::EnsembleSession;
pub use running_config::RunningConfig;
pub use znodes::ZnodeClient;

pub(crate) use local::read_quorum_stores;

use crate::backend::commit_probe::CommitProbe;
use crate::backend::connection::Connection;
use crate::backend::key_store::KeyStore;
use crate::backend::membership::Membership;
use crate::backend::memory::Kept;
use crate::backend::other_clusters::observe_with_other_clusters;
use crate::backend::snapshots::Snapshots;
use crate::backend::upkeep_mark::MarkStore;
use crate::backend::usage::UsageSource;
use crate::backend::{Backend, ObserveOptions, OpenError, RunMemory};
use crate::error::ErrorChain;
use crate::facts::{BackendKind, Facts, Listener, Observed, Trouble, ZookeeperQuorumPort};
use crate::target::Target;
use crate::transport::Deadline;
use crate::transport::address::Address;
use crate::transport::four_letter;
use async_trait::async_trait;
use client_port::ClientPorts;
use server_line::SeenLines;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// A ZooKeeper ensemble, or one server.
#[derive(Debug)]
pub struct Zookeeper {
    connection: Connection,
    client_ports: ClientPorts,
    /// A server logs an exception for each probe of a TLS port or a peer port.
    kept_listeners: Kept<Address, Listener>,
    kept_quorum_ports: Kept<Address, (listeners::QuorumProtocol, Observed<ZookeeperQuorumPort>)>,
    seen_lines: Mutex<SeenLines>,
}

impl Zookeeper {
    /// Reads the target's TLS files and its endpoints' addresses.
    pub fn open(target: Target) -> Result<Zookeeper, OpenError> {
        let tls = uses_tls(&target);
        let connection = Connection::open(target, |text| four_letter::parse_server_address(text, tls))?;
        Ok(Zookeeper {
            client_ports: ClientPorts::new(connection.credentials.dialer.clone()),
            connection,
            kept_listeners: Kept::default(),
            kept_quorum_ports: Kept::default(),
            seen_lines: Mutex::default(),
        })
    }

    fn seen_lines(&self) -> MutexGuard<'_, SeenLines> {
        self.seen_lines.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The address of a member by its `HOST:PORT` in facts, with TLS if the target uses it there.
    fn member_address(&self, endpoint: &str) -> Result<Address, ErrorChain> {
        let given = &self.connection.addresses;
        let tls = given.first().map_or_else(|| uses_tls(&self.connection.target), |address| address.tls);
        let address = four_letter::parse_server_address(endpoint, tls)?;
        let known = given.iter().find(|known| known.authority() == address.authority()).cloned();
        Ok(known.unwrap_or(address))
    }
}

/// Decides for addresses without a scheme: a CA or a client certificate implies TLS.
fn uses_tls(target: &Target) -> bool {
    target.tls.ca.is_some() || target.tls.cert.is_some()
}

#[async_trait(?Send)]
impl Backend for Zookeeper {
    fn kind(&self) -> BackendKind {
        BackendKind::Zookeeper
    }

    fn sends_credentials_to(&self, endpoint: &str) -> bool {
        self.connection.sends_credentials_to(self.member_address(endpoint))
    }

    /// A recovery works on files. The planner compares the login with the settings of the servers.
    async fn check_recovery_login(&self, _: &str, _: Deadline) -> Result<(), Trouble> {
        Ok(())
    }

    async fn observe(&self, options: &ObserveOptions) -> Facts {
        let facts =
            observe_with_other_clusters(self, options, discover::observe_cluster(self, options)).await;
        connect::repeat_slow_sessions(self, facts, options).await
    }

    fn keep_state(&mut self, memory: Arc<RunMemory>) {
        self.connection.memory = Some(memory);
    }

    fn close_connections(&self) {
        self.connection.close_http();
    }

    fn marks(&self) -> &dyn MarkStore {
        self
    }

    async fn open_key_store(&self, endpoint: &str, deadline: Deadline) -> Result<Box<dyn KeyStore>, Trouble> {
        Ok(Box::new(key_store::ZookeeperKeyStore::open(self, endpoint, deadline).await?))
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
