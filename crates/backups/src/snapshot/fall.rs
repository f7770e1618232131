//! Whether a snapshot has much less than an earlier one: the cluster came back empty, was restored, or lost many keys.

use super::copy::{Step, judge_step};
use super::descent::has_other_lineage;
use super::live::BUILT_IN_ZNODES;
use super::store::StoredSnapshot;
use crate::offline::{ClusterOrigin, SnapshotContent, SnapshotManifest};
use crate::value::format_bytes;

/// What fell, as a phrase; `None` if nothing did. A size falls if less than half is left.
pub fn describe_fall(older: &SnapshotManifest, newer: &SnapshotManifest) -> Option<String> {
    if has_lost_positions(older, newer) {
        let name = newer.content.backend.profile().words.position;
        return Some(format!(
            "the {name} fell from {} to {}",
            older.content.position(),
            newer.content.position()
        ));
    }
    if has_other_lineage(older, newer) {
        return Some("the data is unrelated (a wipe, or a restore of other data)".to_owned());
    }
    let (what, keys, bytes) = match older.znodes.zip(newer.znodes) {
        // The logs of ZooKeeper grow until its next snapshot, and then start again.
        Some((before, now)) => (
            "znodes",
            [before, now].map(|znodes| znodes.saturating_sub(BUILT_IN_ZNODES)),
            [older, newer].map(|manifest| count_bytes_without_logs(&manifest.content)),
        ),
        None => (
            "keys",
            [older, newer].map(|manifest| manifest.content.keys),
            [older, newer].map(|manifest| manifest.content.size_bytes),
        ),
    };
    if is_halved(keys) {
        return Some(format!("the number of {what} fell from {} to {}", keys[0], keys[1]));
    }
    is_halved(bytes)
        .then(|| format!("the size fell from {} to {}", format_bytes(bytes[0]), format_bytes(bytes[1])))
}

/// Whether the newer snapshot begins another history, which never has the data of the older one.
pub(crate) fn has_gone_back(older: &SnapshotManifest, newer: &SnapshotManifest) -> bool {
    has_lost_positions(older, newer) || has_other_lineage(older, newer)
}

fn has_lost_positions(older: &SnapshotManifest, newer: &SnapshotManifest) -> bool {
    match judge_step(older, newer) {
        Step::Onward => false,
        Step::RolledBack => has_other_lineage(older, newer),
        Step::WentBack => true,
    }
}

/// The newest snapshot from this cluster, or from one that was at its address before.
pub fn find_previous<'a>(
    newest_first: &'a [StoredSnapshot],
    cluster: &ClusterOrigin,
) -> Option<(&'a str, &'a SnapshotManifest)> {
    list_earlier(newest_first, cluster).next()
}

/// All such snapshots.
pub(super) fn list_earlier<'a>(
    newest_first: &'a [StoredSnapshot],
    cluster: &ClusterOrigin,
) -> impl Iterator<Item = (&'a str, &'a SnapshotManifest)> {
    let described =
        newest_first.iter().filter_map(|kept| Some((kept.file.as_str(), kept.manifest.as_ref()?)));
    described
        .filter(move |(_, manifest)| ClusterOrigin::from_manifest(manifest).is_same_or_successor(cluster))
}

fn is_halved([before, now]: [u64; 2]) -> bool {
    now.saturating_mul(2) < before
}

fn count_bytes_without_logs(content: &SnapshotContent) -> u64 {
    let snapshots = content.files.iter().filter(|file| file.path.contains("/snapshot."));
    snapshots.fold(0, |sum, file| file.size_bytes.saturating_add(sum))
}

#[cfg(test)]
mod tests {
    use super::super::store::testing::sample_manifest;
    use super::*;
    use crate::offline::{OtherMember, SnapshotFile};

    fn other_at(revision: u64) -> OtherMember {
        OtherMember { member: "n2".into(), member_id: "2".into(), raft_applied: revision, revision }
    }

    #[test]
    fn position_keys_and_size_can_fall() {
        let older = sample_manifest(100, 40);
        let fall = |newer| describe_fall(&older, &newer);
        assert_eq!(fall(sample_manifest(100, 20)), None);
        assert_eq!(fall(sample_manifest(99, 40)).as_deref(), Some("the revision fell from 100 to 99"));
        assert_eq!(fall(sample_manifest(101, 19)).as_deref(), Some("the number of keys fell from 40 to 19"));
        let mut small = sample_manifest(101, 40);
        small.content.size_bytes = 4;
        assert!(fall(small).is_some_and(|fall| fall.starts_with("the size fell")));
    }

    #[test]
    fn a_member_that_lags_is_no_fall() {
        let first = SnapshotManifest { others: vec![other_at(990)], ..sample_manifest(1000, 40) };
        let lagging = SnapshotManifest { others: vec![other_at(990)], ..sample_manifest(900, 40) };
        assert_eq!(describe_fall(&first, &lagging), None);
        let empty = SnapshotManifest { others: vec![other_at(1)], ..sample_manifest(1, 40) };
        assert!(has_gone_back(&first, &empty));
    }

    #[test]
    fn zookeeper_is_measured_by_znodes_and_not_by_its_logs() {
        let saved = |znodes, log_bytes| {
            let mut manifest = SnapshotManifest { znodes: Some(znodes), ..sample_manifest(100, 4) };
            let file = |path: &str, size_bytes| SnapshotFile {
                path: path.into(),
                size_bytes,
                sha256: String::new(),
            };
            manifest.content.files =
                vec![file("version-2/log.1", log_bytes), file("version-2/snapshot.0", 500)];
            manifest.content.size_bytes = log_bytes + 500;
            manifest
        };
        assert_eq!(describe_fall(&saved(8, 90_000), &saved(8, 100)), None);
        let fall = describe_fall(&saved(8, 100), &saved(5, 100));
        assert_eq!(fall.as_deref(), Some("the number of znodes fell from 3 to 0"));
    }
}
