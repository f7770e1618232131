//! How far a whole cluster has got.

use super::{Facts, NativeFacts, VaultState};

/// A leader of etcd with more entries to apply is still replaying its log.
const MOST_UNAPPLIED: u64 = 1000;

impl Facts {
    /// The revision, zxid or raft index of the leader. Any other member may just be late.
    pub fn find_leader_position(&self) -> Option<u64> {
        let common = &self.common;
        match &self.native {
            NativeFacts::Etcd(etcd) => {
                let (_, native, status) = etcd.leader(common)?;
                let latest = native.status_again.known().unwrap_or(status);
                (latest.raft_index.saturating_sub(latest.raft_applied) <= MOST_UNAPPLIED)
                    .then_some(latest.revision)
            }
            NativeFacts::Zookeeper(zookeeper) => zookeeper.find_leader_position(common),
            // A leader that has just started does not know yet what is committed, but has all of it in its log or its snapshot.
            NativeFacts::Consul(consul) => {
                let raft = consul.leader(common)?.1.raft.known()?;
                Some(raft.last_log_index.max(raft.applied_index))
            }
            NativeFacts::Vault(vault) => {
                let active = vault.servers.iter().filter(|server| server.state == VaultState::Active);
                active.filter_map(|server| server.applied_index).max()
            }
        }
    }
}
