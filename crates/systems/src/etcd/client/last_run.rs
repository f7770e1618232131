//! What one run remembers for the next.

use crate::backend::ObserveOptions;
use crate::backend::last_run::LastRun;
use crate::backend::membership::ListedMembers;
use crate::copies::lacks_remembered;
use crate::facts::{BackendKind, EtcdMember, RememberedRevision};

/// The revision that an earlier run saved of the same cluster.
pub(super) fn remembered_revision(last: &LastRun, cluster_id: Option<&str>) -> Option<RememberedRevision> {
    let seen_at = last.find_position_time().filter(|_| Some(last.cluster_id.as_str()) == cluster_id)?;
    (last.highest_revision > 0).then_some(RememberedRevision {
        revision: last.highest_revision,
        raft_index: last.raft_index,
        seen_at,
    })
}

pub(super) fn build_last_run(
    options: &ObserveOptions,
    list: &ListedMembers,
    natives: &[&EtcdMember],
    cluster_id: String,
    last: Option<&LastRun>,
) -> LastRun {
    let none = LastRun::default();
    let same = last.filter(|last| last.cluster_id == cluster_id).unwrap_or(&none);
    let mut etcd_metrics = same.etcd_metrics.clone();
    etcd_metrics.retain(|id, _| list.is_empty() || list.contains_key(id));
    etcd_metrics.extend(natives.iter().filter_map(|n| Some((n.id.clone(), n.metrics.known()?.clone()))));
    let ours = natives.iter().filter_map(|n| n.status.known()).filter(|s| s.cluster_id == cluster_id);
    // Only a leader has all that is committed and nothing else; another member may be late, or differ.
    let leader = ours.filter(|s| s.leader.as_ref() == Some(&s.member_id)).max_by_key(|s| s.raft_term);
    // A revision that has fallen does not replace the remembered one, so that every check reports the fall.
    let (highest_revision, raft_index, position_seen_at) =
        match leader.filter(|s| !lacks_remembered(BackendKind::Etcd, same.highest_revision, s.revision)) {
            Some(s) => (s.revision, s.raft_index, None),
            None => (same.highest_revision, same.raft_index, same.find_position_time()),
        };
    LastRun {
        taken_at: Some(options.now),
        members: list.clone(),
        etcd_metrics,
        highest_revision,
        raft_index,
        position_seen_at,
        cluster_id,
        ..LastRun::default()
    }
}
