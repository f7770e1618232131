//! Whose each snapshot of a listing is.

use crate::offline::ClusterOrigin;
use crate::repository::Repository;
use crate::snapshot::StoredSnapshot;
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;

/// The snapshots that describe their cluster in the same way. A recovery or a new member changes the description.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct SnapshotOwner {
    /// Its name, system, id and addresses; for a snapshot without a manifest, the members that it lists.
    pub(crate) cluster: String,
    /// The newest first.
    pub(crate) files: Vec<String>,
}

/// Leaves out the snapshots without a manifest that were not read.
pub(super) fn list_owners(
    repository: &Repository,
    snapshots: &[StoredSnapshot],
    now: Timestamp,
) -> Vec<SnapshotOwner> {
    let summaries = repository.summarise_unlisted(snapshots, now);
    let mut owners: Vec<SnapshotOwner> = Vec::new();
    for kept in snapshots {
        let cluster = match (&kept.manifest, summaries.get(&kept.file)) {
            (Some(manifest), _) => ClusterOrigin::from_manifest(manifest).describe(),
            (None, Some(summary)) => summary.describe_cluster(),
            (None, None) => continue,
        };
        match owners.iter_mut().find(|owner| owner.cluster == cluster) {
            Some(owner) => owner.files.push(kept.file.clone()),
            None => owners.push(SnapshotOwner { cluster, files: vec![kept.file.clone()] }),
        }
    }
    owners
}
