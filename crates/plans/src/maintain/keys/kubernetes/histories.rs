//! The ReplicaSets and ControllerRevisions of a workload. Unlike other objects, they are written with their owner references: any
//! workload whose selector matches would adopt them otherwise. The garbage collector keeps them if their owner exists by then, so
//! they follow it. The newest one shares its request, or the controller would make that one again.

use crate::format::kubernetes_objects::{Metadata, ObjectKey};
use std::cmp::Reverse;

const RESOURCES: [&str; 2] = ["replicasets", "controllerrevisions"];
const WORKLOADS: [&str; 3] = ["Deployment", "StatefulSet", "DaemonSet"];

/// The UID of the workload of whose history this object is a part.
pub(super) fn find_workload<'a>(key: &[u8], metadata: &'a Metadata) -> Option<&'a str> {
    let [owner] = &metadata.owner_references[..] else { return None };
    let is_history =
        RESOURCES.contains(&ObjectKey::parse(key)?.resource) && WORKLOADS.contains(&owner.kind.as_str());
    is_history.then_some(&owner.uid)
}

/// The newest comes first. A ControllerRevision is written only when it becomes the newest, a ReplicaSet also when it is scaled.
pub(super) fn rank_by_age(metadata: &Metadata, modified: i64) -> Reverse<(Option<u64>, i64)> {
    let revision = metadata.annotations.get("deployment.kubernetes.io/revision");
    Reverse((revision.and_then(|text| text.parse().ok()), modified))
}
