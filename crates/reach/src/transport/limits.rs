//! Limits on what a server can make us use: they are checked before memory, disk or connections are spent on its answers. A real
//! cluster stays far below them.

use crate::facts::{Trouble, TroubleKind};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

/// Members in one list. etcd advises 7 voters; the largest ensembles of ZooKeeper have some dozens of observers.
pub const MAX_MEMBERS: usize = 128;

/// Addresses in one list, and addresses that one observation connects to.
pub const MAX_ADDRESSES: usize = 256;

/// Longest answer to one HTTP request, in bytes. etcd's /metrics has about 150 kB; Consul's member list grows with its
/// clients.
pub const MAX_BODY_BYTES: usize = 16 << 20;

/// All answers of one observation, in bytes.
pub const MAX_TOTAL_BYTES: usize = 128 << 20;

/// Longest frame of ZooKeeper's protocol, in bytes: an answer is longer than its value, and sites raise jute.maxbuffer from 1 MiB.
pub const MAX_ZOOKEEPER_FRAME_BYTES: usize = 5 << 20;

pub(super) fn check_body_length(bytes: usize) -> Result<(), Trouble> {
    if bytes <= MAX_BODY_BYTES {
        return Ok(());
    }
    Err(Trouble::new(TroubleKind::Garbage, format!("the answer is longer than {MAX_BODY_BYTES} bytes")))
}

/// A list beyond the limits is not used at all: a part of it would give a wrong quorum.
pub fn check_member_list(members: usize, addresses: usize) -> Result<(), Trouble> {
    let refused = |count: usize, what: &str, limit: usize| {
        let detail = format!("its member list has {count} {what} (limit {limit}) and is not used");
        Err(Trouble::new(TroubleKind::Garbage, detail))
    };
    match (members, addresses) {
        (members, _) if members > MAX_MEMBERS => refused(members, "members", MAX_MEMBERS),
        (_, addresses) if addresses > MAX_ADDRESSES => refused(addresses, "addresses", MAX_ADDRESSES),
        _ => Ok(()),
    }
}

/// The trouble that is reported for each address beyond the limit.
pub fn too_many_addresses() -> Trouble {
    let detail = format!(
        "not asked: the members report more than {MAX_ADDRESSES} addresses. Find out which member reports them: \
         `etcdctl member list`, /v1/operator/raft/configuration or /zookeeper/config of each"
    );
    Trouble::new(TroubleKind::Garbage, detail)
}

/// Bytes that several answers share.
#[derive(Debug, Clone)]
pub struct Budget(Arc<AtomicUsize>);

impl Budget {
    pub fn new(bytes: usize) -> Budget {
        Budget(Arc::new(AtomicUsize::new(bytes)))
    }

    pub fn take(&self, bytes: usize) -> Result<(), Trouble> {
        let taken = self.0.try_update(Ordering::Relaxed, Ordering::Relaxed, |left| left.checked_sub(bytes));
        taken.map(drop).map_err(|_| {
            let detail = format!("the answers of all servers together exceed {MAX_TOTAL_BYTES} bytes");
            Trouble::new(TroubleKind::Garbage, detail)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_beyond_any_cluster_is_refused_with_its_size() {
        assert!(check_member_list(MAX_MEMBERS, MAX_ADDRESSES).is_ok());
        let why = check_member_list(3, 10_000).expect_err("too many").detail;
        assert!(why.as_str().contains("10000 addresses (limit 256)"), "{why}");
        assert!(check_member_list(MAX_MEMBERS + 1, 1).is_err());
    }

    #[test]
    fn answers_share_what_they_may_take() {
        let budget = Budget::new(10);
        assert!(budget.take(6).is_ok() && budget.clone().take(5).is_err() && budget.take(4).is_ok());
        assert!(budget.take(1).is_err());
    }
}
