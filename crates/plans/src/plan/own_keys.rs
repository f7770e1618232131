//! Keys that quorate writes for itself. A rollback may lose them.
//!
//! The locks of `lock exec` and `elect run` are not among them, nor their records in `quorate.lock/last/`. Their holders have got
//! fencing tokens, and the old cluster would give lower ones.

use crate::backend::LOCK_EPOCH_KEY;
use crate::backend::upkeep_mark::MARK_KEY;
use crate::facts::BackendKind;

/// The lock by which shippers elect one. No resource checks its token.
const SHIPPER_LOCK_PREFIX: &[u8] = b"snapshot-follow-";
const SHIPPER_LOCK_DIGITS: usize = 8;

pub(crate) fn is_own_key(backend: BackendKind, key: &[u8]) -> bool {
    let is_named = |key: &[u8]| [MARK_KEY, LOCK_EPOCH_KEY].iter().any(|own| key == own.as_bytes());
    match backend.profile().client.has_key_tree {
        false => {
            let mut parts = key.split(|byte| *byte == b'/');
            let is_shipper = parts.next().is_some_and(is_shipper_lock) && parts.next().is_some();
            is_shipper || is_named(key) || key.starts_with(b"quorate.probe/")
        }
        // The lock can be below a chroot.
        true => {
            key.rsplit(|byte| *byte == b'/').take(2).any(is_shipper_lock)
                || key.strip_prefix(b"/").is_some_and(is_named)
                || key == b"/quorate.lock"
                || key.starts_with(b"/quorate-probe-")
        }
    }
}

fn is_shipper_lock(name: &[u8]) -> bool {
    let digits = name.strip_prefix(SHIPPER_LOCK_PREFIX).unwrap_or_default();
    digits.len() == SHIPPER_LOCK_DIGITS && digits.iter().all(u8::is_ascii_hexdigit)
}

#[cfg(test)]
mod tests {
    use super::*;
    use BackendKind::{Consul, Etcd, Zookeeper};

    #[test]
    fn the_lock_of_a_shipper_is_ours_and_that_of_a_job_is_not() {
        for (backend, key, is_own) in [
            (Etcd, "snapshot-follow-0a1b2c3d/694d", true),
            (Etcd, "quorate.upkeep", true),
            (Etcd, "quorate.lock/epoch", true),
            (Etcd, "quorate.probe/694d", true),
            (Etcd, "nightly/694d", false),
            (Etcd, "quorate.lock/last/nightly", false),
            (Etcd, "snapshot-follow-up/694d", false),
            (Etcd, "/app/snapshot-follow-0a1b2c3d/694d", false),
            (Consul, "snapshot-follow-0a1b2c3d/.queue/ab", true),
            (Consul, "quorate.lock", false),
            (Zookeeper, "/kafka/snapshot-follow-0a1b2c3d", true),
            (Zookeeper, "/snapshot-follow-0a1b2c3d/q1__lock__0000000001", true),
            (Zookeeper, "/quorate.lock", true),
            (Zookeeper, "/quorate.upkeep", true),
            (Zookeeper, "/quorate.lock/last", false),
            (Zookeeper, "/nightly/q1__lock__0000000001", false),
        ] {
            assert_eq!(is_own_key(backend, key.as_bytes()), is_own, "{key}");
        }
    }
}
