//! What was observed: plain data, saved and replayed as JSON.
//!
//! Nothing here judges a cluster. A value that could not be read is `Observed::Unknown` with the reason, never a
//! default; members that disagree keep their own answers. This module never does I/O and never reads a clock.

pub mod activity;
mod backups;
mod baseline;
mod boot;
mod certificate;
mod common;
mod consul;
mod data_dir;
mod drill;
mod etcd;
mod files;
mod forming;
pub mod history;
mod signs;
mod latency;
mod machine;
mod open_run;
mod other_cluster;
mod peer_files;
mod position;
mod reason;
mod start;
#[cfg(test)]
pub(crate) mod testing;
mod trouble;
mod vault;
mod windows;
mod workload;
mod zookeeper;

pub use crate::profile::BackendKind;
pub use backups::*;
pub use baseline::*;
pub use boot::*;
pub use certificate::*;
pub use common::*;
pub use consul::*;
pub use data_dir::*;
pub use drill::*;
pub use etcd::*;
pub use files::*;
pub use forming::*;
pub use latency::*;
pub use machine::*;
pub use open_run::*;
pub use other_cluster::*;
pub use peer_files::*;
pub use reason::*;
pub use start::*;
pub use trouble::*;
pub use vault::*;
pub use workload::*;
pub use zookeeper::*;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

/// The version of the facts file of `check --save-facts`.
pub const FACTS_FORMAT: u32 = 3;

fn first_format() -> u32 {
    1
}

/// A datum that was read, or the reason why it was not.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Observed<T> {
    Known(T),
    Unknown(Reason),
}

impl<T> Observed<T> {
    /// The value, when it was read.
    pub fn known(&self) -> Option<&T> {
        match self {
            Observed::Known(value) => Some(value),
            Observed::Unknown(_) => None,
        }
    }

    /// The reason, when it was not read.
    pub fn reason(&self) -> Option<&Reason> {
        match self {
            Observed::Known(_) => None,
            Observed::Unknown(why) => Some(why),
        }
    }

    /// The reason if it was not read, and else `otherwise`: for a value that was read and is of no use.
    pub fn reason_or(&self, otherwise: impl Into<Reason>) -> Reason {
        self.reason().cloned().unwrap_or_else(|| otherwise.into())
    }

    pub fn unknown(why: impl Into<Reason>) -> Self {
        Observed::Unknown(why.into())
    }

    /// A value, or `why` when there is none.
    pub fn from_option(value: Option<T>, why: impl Into<Reason>) -> Self {
        value.map_or_else(|| Observed::Unknown(why.into()), Observed::Known)
    }

    /// A value, or the error as the reason.
    pub fn from_result(result: Result<T, impl Into<Reason>>) -> Self {
        result.map_or_else(|error| Observed::Unknown(error.into()), Observed::Known)
    }

    /// The first value that was read, else the first reason. `nobody` says that there was no candidate to ask.
    pub fn first_known(candidates: impl IntoIterator<Item = Self>, nobody: &str) -> Self {
        let mut first_unknown = None;
        for candidate in candidates {
            match candidate {
                Observed::Known(_) => return candidate,
                Observed::Unknown(_) => first_unknown = first_unknown.or(Some(candidate)),
            }
        }
        first_unknown.unwrap_or_else(|| Observed::Unknown(Reason::nobody_to_ask(nobody)))
    }

    /// Applies `f` to a known value and keeps the reason of an unknown one.
    pub fn map<U>(&self, f: impl FnOnce(&T) -> U) -> Observed<U> {
        match self {
            Observed::Known(value) => Observed::Known(f(value)),
            Observed::Unknown(why) => Observed::Unknown(why.clone()),
        }
    }

    /// Like [`Observed::map`] for a function that may itself find nothing.
    pub fn and_then<U>(&self, f: impl FnOnce(&T) -> Observed<U>) -> Observed<U> {
        match self {
            Observed::Known(value) => f(value),
            Observed::Unknown(why) => Observed::Unknown(why.clone()),
        }
    }
}

impl<T> Default for Observed<T> {
    fn default() -> Self {
        Observed::Unknown("not asked".into())
    }
}

/// Everything one look at one cluster saw.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Facts {
    /// [`FACTS_FORMAT`] of the quorate that collected them.
    #[serde(default = "first_format")]
    pub format: u32,
    /// Version of the quorate that collected them.
    pub quorate: String,
    /// The target's name: from the config file, or made from the endpoints.
    pub cluster: String,
    /// When collection began, by the clock of the machine that looked.
    pub taken_at: Timestamp,
    /// How long collection took, in milliseconds.
    pub duration_ms: f64,
    /// What means the same on every backend.
    pub common: CommonFacts,
    /// What only this backend has.
    pub native: NativeFacts,
}

impl Facts {
    /// The last entry or transaction that each member has applied, by its id. Without members that report no number, and
    /// those that Consul's autopilot reports as unhealthy.
    pub fn list_applied(&self) -> Vec<(&String, u64)> {
        match &self.native {
            NativeFacts::Etcd(etcd) => etcd
                .responding_members(&self.common)
                .map(|(m, status)| (&m.id, status.raft_applied))
                .collect(),
            NativeFacts::Zookeeper(zookeeper) => {
                zookeeper.members.iter().filter_map(|m| Some((&m.id, *m.zxid.known()?))).collect()
            }
            NativeFacts::Consul(consul) => {
                // Autopilot also checks the last log entry, its term, and the last contact with the leader.
                let healthy = |id: &String| {
                    consul.health.known().and_then(|health| health.servers.get(id)).is_none_or(|s| s.healthy)
                };
                let applied = consul.members.iter().filter_map(|m| Some((&m.id, *m.applied_index.known()?)));
                applied.filter(|(id, _)| healthy(id)).collect()
            }
            NativeFacts::Vault(vault) => vault
                .list_answers(&self.common)
                .filter_map(|(m, server)| Some((&m.id, server.applied_index?)))
                .collect(),
        }
    }

    /// The time from `start` to the end of this collection.
    pub fn milliseconds_since(&self, start: Timestamp) -> f64 {
        self.taken_at.duration_since(start).as_secs_f64() * 1000.0 + self.duration_ms
    }
}

/// The backend's own richness, kept in its own words.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NativeFacts {
    /// etcd 3.4 to 3.7.
    Etcd(EtcdFacts),
    /// ZooKeeper 3.5 to 3.9.
    Zookeeper(ZookeeperFacts),
    /// Consul servers 1.13 to 1.22.
    Consul(ConsulFacts),
    /// Vault with its integrated storage.
    Vault(VaultFacts),
}

impl NativeFacts {
    /// etcd's, when it is etcd.
    pub fn etcd(&self) -> Option<&EtcdFacts> {
        match self {
            NativeFacts::Etcd(etcd) => Some(etcd),
            _ => None,
        }
    }

    /// Consul's, when it is Consul.
    pub fn consul(&self) -> Option<&ConsulFacts> {
        match self {
            NativeFacts::Consul(consul) => Some(consul),
            _ => None,
        }
    }

    /// ZooKeeper's, when it is ZooKeeper.
    pub fn zookeeper(&self) -> Option<&ZookeeperFacts> {
        match self {
            NativeFacts::Zookeeper(zookeeper) => Some(zookeeper),
            _ => None,
        }
    }

    /// Vault's, when it is Vault.
    pub fn vault(&self) -> Option<&VaultFacts> {
        match self {
            NativeFacts::Vault(vault) => Some(vault),
            _ => None,
        }
    }

    /// etcd's, to be changed.
    pub fn etcd_mut(&mut self) -> Option<&mut EtcdFacts> {
        match self {
            NativeFacts::Etcd(etcd) => Some(etcd),
            _ => None,
        }
    }
}
