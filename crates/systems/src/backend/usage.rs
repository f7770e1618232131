//! Who uses a cluster, as far as its client ports tell. Nothing here writes, and no value is kept.

use crate::error::ErrorChain;
use crate::facts::activity::{Catalog, Reading, StoredKeys, Writes};
use crate::facts::{Facts, Member};
use crate::transport::Deadline;
use async_trait::async_trait;
use std::collections::BTreeMap;
use std::time::Duration;

/// Why the data was not read without `--deep`.
pub(crate) const TOO_MUCH_DATA: &str = "it is too much to read by default: pass --deep";

/// How much a server may be asked for the sizes of its data.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ScanDepth {
    /// Only a small store is read.
    Quick,
    /// A large one is estimated, where the server can count keys without reading them.
    Sample,
    All,
}

/// A member that has answered.
#[derive(Clone, Copy)]
pub struct AskedMember<'a> {
    pub facts: &'a Facts,
    pub member: &'a Member,
    pub endpoint: &'a str,
}

/// A connection in a server's own list.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ListedConnection {
    /// `HOST:PORT` of the client.
    pub socket: String,
    /// Since it was opened.
    pub requests: u64,
    pub watches: Option<u64>,
}

/// Settings that a check does not read.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct FurtherSettings {
    pub values: BTreeMap<String, String>,
    /// Connections from one address to the client port.
    pub client_limit: Option<u64>,
    /// The limit of connections from one address to the peer port.
    pub peer_limit: Option<u64>,
    pub heap: Option<JavaHeap>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct JavaHeap {
    pub used_bytes: u64,
    pub limit_bytes: u64,
}

/// The errors of these methods are phrases.
#[async_trait(?Send)]
pub trait UsageSource {
    /// The caller sets the time of the reading.
    async fn read_metrics(&self, at: AskedMember<'_>, deadline: Deadline) -> Result<Reading, ErrorChain>;

    async fn read_settings(&self, _: AskedMember<'_>, _: Deadline) -> Result<FurtherSettings, ErrorChain> {
        Ok(FurtherSettings::default())
    }

    /// `None` if the system has no such list. Without `deep`, many watches are not listed.
    async fn list_connections(
        &self,
        _: AskedMember<'_>,
        _deep: bool,
        _: Deadline,
    ) -> Option<Result<Vec<ListedConnection>, ErrorChain>> {
        None
    }

    /// `None` if only the transaction log shows them. `deadline` is for the beginning of the watch.
    async fn watch_writes(
        &self,
        _: AskedMember<'_>,
        _window: Duration,
        _: Deadline,
    ) -> Option<Result<Writes, ErrorChain>> {
        None
    }

    /// `None` if the system has no catalog.
    async fn read_catalog(&self, _: AskedMember<'_>, _: Deadline) -> Option<Result<Catalog, ErrorChain>> {
        None
    }

    async fn measure_keys(
        &self,
        at: AskedMember<'_>,
        depth: ScanDepth,
        deadline: Deadline,
    ) -> Result<StoredKeys, ErrorChain>;
}
