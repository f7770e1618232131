//! Servers of Vault and OpenBao. For Vault before 1.19, the code follows its source.

mod connect;
mod discover;
mod identify;
mod keys;
mod membership;
mod merge;
mod query;
mod recovery;
mod reported_leader;
mod snapshots;
mod stalls;
mod usage;

pub(super) use connect::ServerApi;
pub use keys::SecretClient;
pub use recovery::JoinRequest;

use crate::backend::commit_probe::CommitProbe;
use crate::backend::connection::Connection;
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
use async_trait::async_trait;
use std::sync::Arc;

/// A cluster of Vault servers.
#[derive(Debug)]
pub struct Vault {
    connection: Connection,
    kept_listeners: Kept<Address, Option<Listener>>,
}

impl Vault {
    /// Reads the target's TLS files and its endpoints' addresses.
    pub fn open(target: Target) -> Result<Vault, OpenError> {
        Ok(Vault { connection: Connection::open(target, parse_address)?, kept_listeners: Kept::default() })
    }
}

pub(super) fn parse_address(endpoint: &str) -> Result<Address, ErrorChain> {
    Address::parse(endpoint, false, 8200)
}

/// An `api_addr` is a URL like any other: without a port, it means that of its scheme.
pub(super) fn parse_api_address(url: &str) -> Option<Address> {
    let address = Address::parse(url, false, if url.starts_with("https://") { 443 } else { 80 }).ok();
    address.filter(|address| !address.is_socket() && !address.is_unspecified())
}

pub(super) fn parse_cluster_address(text: &str) -> Option<Address> {
    Address::parse(text, true, 8201).ok().filter(|address| !address.is_socket())
}

#[async_trait(?Send)]
impl Backend for Vault {
    fn kind(&self) -> BackendKind {
        BackendKind::Vault
    }

    fn sends_credentials_to(&self, endpoint: &str) -> bool {
        self.connection.sends_credentials_to(parse_address(endpoint))
    }

    async fn check_recovery_login(&self, endpoint: &str, deadline: Deadline) -> Result<(), Trouble> {
        self.require_rights(endpoint, &recovery::RECOVERY_RIGHTS, deadline).await
    }

    async fn fetch_token_expiry(&self, endpoint: &str, deadline: Deadline) -> Option<jiff::Timestamp> {
        const PATH: &str = "auth/token/lookup-self";
        let answer = self.open_api(endpoint).ok()?.get(PATH, deadline).await.ok()?;
        connect::parse_data::<serde_json::Value>(answer, PATH).ok()?["expire_time"].as_str()?.parse().ok()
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
        for (id, member) in &mut members {
            member.name = Some(std::mem::take(&mut member.name))
                .filter(|name| !name.is_empty())
                .unwrap_or_else(|| id.clone());
        }
        identify::add_named_addresses(self, &mut members);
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
