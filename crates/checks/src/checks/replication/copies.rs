//! What the checks for different data have in common. A majority is no proof: members that started without their data
//! outvote the member that has it.

use crate::facts::{EtcdMember, EtcdStatus};
use crate::finding::{Fix, Prohibition, Value, format_bytes};

pub(super) const COMPARE_ETCD_COPIES: Fix = Fix::changing_members(
    "Keep the data of every member: the majority may be wrong, for example if its \
    members started empty. If you can, stop writing. Save all copies (`quorate snapshot save TARGET DIR --all-members`) and \
    compare them (`quorate snapshot diff FILE FILE`). Give up a copy only if another one has all that you need of it: see the \
    runbook.",
);

/// A new member, and a member that was away for long, receive the leader's copy.
pub(super) const KEEP_COPIES: [Prohibition; 2] = [Prohibition::MemberChange, Prohibition::AnyStop];

/// Size and history of a member's data.
pub(super) fn describe_copy(native: &EtcdMember, status: &EtcdStatus) -> String {
    let metrics = native.metrics.known();
    let keys =
        metrics.and_then(|metrics| metrics.keys).map(|keys| format!("{keys} keys, ")).unwrap_or_default();
    let started =
        metrics.and_then(|metrics| jiff::Timestamp::from_second(metrics.process_start_seconds? as i64).ok());
    let started = started.map(|time| format!(", started {time}")).unwrap_or_default();
    format!(
        "{}: {keys}{}, revision {}{started}",
        native.label(),
        format_bytes(status.db_in_use),
        status.revision
    )
}

pub(super) fn join_copies(copies: impl Iterator<Item = String>) -> Value {
    Value::Text(copies.collect::<Vec<_>>().join("; "))
}
