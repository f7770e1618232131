//! Conditions that only etcd has.

mod cluster_silent;
mod cluster_stuck;
mod cluster_whole;
mod directory_of;
mod key_absent;
mod member_listed;
mod member_serves;
mod no_leftover_alarm;
mod no_open_snapshot;
mod only_our_writes;
mod snapshot_whole;
mod still_at_snapshot;

pub use self::{
    cluster_silent::ClusterSilent, cluster_stuck::ClusterStuck, cluster_whole::ClusterWhole,
    directory_of::DirectoryOf, key_absent::KeyAbsent, member_listed::MemberListed,
    member_serves::MemberServes, no_leftover_alarm::NoLeftoverAlarm, no_open_snapshot::NoOpenSnapshot,
    only_our_writes::OnlyOurWrites, snapshot_whole::SnapshotWhole, still_at_snapshot::StillAtSnapshot,
};

pub(crate) use no_leftover_alarm::find_leftover_alarms;

use super::AnyCondition;
use crate::plan::prelude::*;
use std::time::Duration;

/// How long a member that may be dead is waited for.
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

variants! {
    /// What can be seen of an etcd cluster. URLs are those of members; ids are hex.
    pub enum EtcdCondition in AnyCondition::Etcd, condition: Condition {
        Stuck(ClusterStuck),
        Silent(ClusterSilent),
        Snapshot(SnapshotWhole),
        StillAt(StillAtSnapshot),
        DirectoryOf(DirectoryOf),
        Serves(MemberServes),
        Listed(MemberListed),
        OnlyOurWrites(OnlyOurWrites),
        Whole(ClusterWhole),
        NoLeftoverAlarm(NoLeftoverAlarm),
        KeyAbsent(KeyAbsent),
        NoOpenSnapshot(NoOpenSnapshot),
    }
}
