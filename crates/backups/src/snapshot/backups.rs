//! Age of the newest snapshot in a directory, whatever program wrote it. Reads only enough of each file to recognise it: that a file
//! can be restored is what `snapshot verify` and a drill tell.

use super::descent::has_other_lineage;
use super::fall::describe_fall;
use super::identify::Content;
use super::packed::{find_saved_name, strip_packing_suffixes};
use super::scan::{FoundEntry, scan_directory};
use super::store::count_bytes;
use crate::facts::{BackendKind, Backup, Backups, OtherBackup};
use crate::offline::{ClusterOrigin, OriginMatch, SnapshotManifest, read_manifest, read_taken_at};
use crate::profile::SnapshotFormat;
use jiff::Timestamp;
use std::io;
use std::path::Path;

/// So many files that are no snapshots are named.
const MAX_NAMES: usize = 3;

pub fn scan_backups(dir: &Path, cluster: &ClusterOrigin, now: Timestamp) -> io::Result<Backups> {
    let backend = cluster.backend;
    let mut backups = Backups { dir: dir.display().to_string(), ..Backups::default() };
    let mut found = Vec::new();
    let mut unknown = None;
    for entry in scan_directory(dir)? {
        match &entry.content {
            Content::Backup(system) if *system == backend => match read_backup(&entry, now) {
                Ok((_, Some(SnapshotManifest { salvaged: Some(_), .. }))) => {
                    backups.passed_over.push(format!("{} (salvaged from damaged files)", entry.name))
                }
                Ok(backup) => found.push(backup),
                // Gone since it was listed.
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                Err(error) => return Err(error),
            },
            Content::Unknown(why) => {
                let other = OtherBackup {
                    file: entry.name.clone(),
                    taken_at: entry.written_at.unwrap_or(now),
                    cluster: "an unknown cluster".to_owned(),
                    why: why.clone(),
                };
                unknown.get_or_insert(other);
                backups.passed_over.push(entry.describe());
            }
            Content::Backup(other) if shares_directories(*other) || shares_directories(backend) => {
                backups.passed_over.push(entry.describe())
            }
            Content::Backup(_) | Content::Other(_) if is_meant_as_snapshot(&entry, backend) => {
                backups.broken.push(entry.name);
            }
            Content::Backup(_) | Content::Other(_) | Content::Excluded(_) => {
                backups.passed_over.push(entry.describe());
            }
        }
    }
    sort_into(&mut backups, found, cluster);
    backups.doubtful = backups.doubtful.into_iter().chain(unknown).max_by_key(|other| other.taken_at);
    Ok(backups)
}

/// Also shortens the lists of other files.
pub(crate) fn sort_into(
    backups: &mut Backups,
    mut found: Vec<(Backup, Option<SnapshotManifest>)>,
    cluster: &ClusterOrigin,
) {
    backups.broken.sort();
    backups.broken.truncate(MAX_NAMES);
    if let Some(more) = backups.passed_over.len().checked_sub(MAX_NAMES).filter(|more| *more > 0) {
        backups.passed_over.truncate(MAX_NAMES);
        backups.passed_over.push(format!("{more} more"));
    }
    found.sort_by_key(|(backup, manifest)| (backup.taken_at, manifest.as_ref().map(|m| m.content.revision)));
    let at_its_address: Vec<&SnapshotManifest> = (found.iter())
        .filter_map(|(_, manifest)| manifest.as_ref())
        .filter(|manifest| ClusterOrigin::from_manifest(manifest).is_same_or_successor(cluster))
        .collect();
    let is_own = |manifest: &&&SnapshotManifest| {
        ClusterOrigin::from_manifest(manifest).compare(cluster) == OriginMatch::Same
    };
    let newest_own = at_its_address.iter().rfind(is_own).copied();
    let mut own = Vec::new();
    for (backup, manifest) in &found {
        let origin = manifest.as_ref().map(ClusterOrigin::from_manifest);
        let (slot, why) = match manifest.as_ref().map(|manifest| judge_owner(manifest, cluster, newest_own)) {
            Some(OriginMatch::Different(why)) => (&mut backups.foreign, why),
            Some(OriginMatch::Unknown(why)) => (&mut backups.doubtful, why),
            Some(OriginMatch::Same) | None => {
                own.push((backup, manifest));
                continue;
            }
        };
        let Backup { file, taken_at, .. } = backup.clone();
        *slot = origin.map(|origin| OtherBackup { file, taken_at, cluster: origin.describe(), why });
    }
    backups.snapshots = own.len() as u64;
    let clear = own
        .iter()
        .rev()
        .filter(|(_, manifest)| !manifest.as_ref().is_some_and(SnapshotManifest::is_encrypted));
    backups.in_clear_text = Some(clear.take(MAX_NAMES).map(|(backup, _)| backup.file.clone()).collect());
    let Some((newest, manifest)) = own.pop() else { return };
    let mut newest = newest.clone();
    let mut older = None;
    if let Some((before, manifest_before)) = own.pop() {
        // A compressed file is smaller without having less.
        let suffixes = |file: &str| file[strip_packing_suffixes(file).len()..].to_owned();
        newest.bytes_before = (suffixes(&before.file) == suffixes(&newest.file)).then_some(before.bytes);
        older = manifest_before.as_ref();
    }
    if let Some(newer) = manifest {
        backups.kubernetes_keys = Some(newer.content.encryption_keys.clone());
        (backups.seal, backups.position) = (newer.content.seal.clone(), Some(newer.content.revision));
        backups.is_diverged = newer.diverged;
        // Its id is not the present one, which an earlier snapshot has: a rollback has brought that id back.
        backups.is_of_other_history = newest_own.is_some_and(|own| !std::ptr::eq(own, newer))
            && matches!(ClusterOrigin::from_manifest(newer).compare(cluster), OriginMatch::Different(_));
        // A wipe can also change the cluster id.
        let previous =
            at_its_address.windows(2).find(|pair| std::ptr::eq(pair[1], newer)).map(|pair| pair[0]);
        let older = previous.filter(|previous| has_other_lineage(previous, newer)).or(older);
        newest.fall = older.and_then(|older| describe_fall(older, newer));
    }
    backups.newest = Some(newest);
}

/// A recovery gives etcd another id. So can a wipe, and only a snapshot with the present id shows which it was.
fn judge_owner(
    manifest: &SnapshotManifest,
    cluster: &ClusterOrigin,
    newest_own: Option<&SnapshotManifest>,
) -> OriginMatch {
    let origin = ClusterOrigin::from_manifest(manifest);
    let verdict = origin.compare(cluster);
    let OriginMatch::Different(why) = &verdict else { return verdict };
    if !cluster.backend.profile().members.has_cluster_id
        || origin.compare_without_id(cluster) != OriginMatch::Same
    {
        return verdict;
    }
    match newest_own {
        None => OriginMatch::Unknown(format!("{why}, as after a recovery")),
        Some(own)
            if own.lineage.is_some() && manifest.lineage.is_some() && !has_other_lineage(manifest, own) =>
        {
            OriginMatch::Same
        }
        Some(_) => verdict,
    }
}

/// By what people and tools call the files: `quorate snapshot save` and etcdctl write `.db`, `consul snapshot save` and its
/// agent `.snap` or an archive, ZooKeeper `snapshot.ZXID`. With a manifest, any name will do.
fn is_meant_as_snapshot(entry: &FoundEntry, backend: BackendKind) -> bool {
    let name = entry.name.rsplit('/').next().unwrap_or_default();
    let ends = |name: &str, ends: &[&str]| ends.iter().any(|end| name.ends_with(end));
    let unpacked = strip_packing_suffixes(name);
    let is_named = match backend.profile().backups.format {
        SnapshotFormat::Database => ends(unpacked, &[".db", ".snap", ".snapshot"]),
        SnapshotFormat::RaftArchive => {
            ends(unpacked, &[".snap", ".snapshot"]) || ends(name, &[".tgz", ".tar.gz"])
        }
        SnapshotFormat::ServerFiles => name.starts_with("snapshot.") || entry.path.is_dir(),
    };
    is_named
        || read_manifest(&entry.path).ok().flatten().is_some_and(|saved| saved.content.backend == backend)
}

fn read_backup(entry: &FoundEntry, now: Timestamp) -> io::Result<(Backup, Option<SnapshotManifest>)> {
    let about = std::fs::metadata(&entry.path)?;
    let bytes = if about.is_dir() { count_bytes(&entry.path)? } else { about.len() };
    let saved = find_saved_name(&entry.path);
    let taken_at = read_taken_at(&saved).or(entry.written_at).unwrap_or(now);
    let backup = Backup { file: entry.name.clone(), taken_at, bytes, bytes_before: None, fall: None };
    Ok((backup, read_manifest(&saved).ok().flatten()))
}

/// Vault names its snapshots as Consul does, and they often share a directory.
fn shares_directories(backend: BackendKind) -> bool {
    match backend {
        BackendKind::Vault => true,
        BackendKind::Etcd | BackendKind::Zookeeper | BackendKind::Consul => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs::write;
    use std::time::{Duration, SystemTime};

    fn any_cluster(backend: BackendKind) -> ClusterOrigin {
        ClusterOrigin { backend, name: String::new(), id: None, traits: Default::default() }
    }

    #[test]
    fn a_backup_from_before_a_recovery_counts_once_a_later_one_has_its_lineage() {
        let saved = |cluster_id: &str, lineage: &str, second: i64| {
            let mut manifest = super::super::store::testing::sample_manifest(second, 5);
            manifest.cluster_id = cluster_id.into();
            manifest.lineage = Some(crate::offline::Lineage { id: lineage.into(), ..Default::default() });
            let taken_at = Timestamp::from_second(second).expect("a time");
            (
                Backup { file: cluster_id.into(), taken_at, bytes: 10, bytes_before: None, fall: None },
                Some(manifest),
            )
        };
        let cluster = ClusterOrigin::from_manifest(&saved("new", "", 0).1.expect("a manifest"));
        let sort = |found| {
            let mut backups = Backups::default();
            sort_into(&mut backups, found, &cluster);
            let fall = backups.newest.and_then(|newest| newest.fall);
            (backups.snapshots, backups.doubtful.is_some(), backups.foreign.is_some(), fall.is_some())
        };
        assert_eq!(sort(vec![saved("old", "x", 1)]), (0, true, false, false));
        assert_eq!(sort(vec![saved("old", "x", 1), saved("new", "x", 2)]), (2, false, false, false));
        assert_eq!(sort(vec![saved("old", "x", 1), saved("new", "y", 2)]), (1, false, true, true));
        for (ids, is_rolled_back) in [(["old", "new"], false), (["new", "given-up"], true)] {
            let mut backups = Backups::default();
            sort_into(&mut backups, vec![saved(ids[0], "x", 1), saved(ids[1], "x", 2)], &cluster);
            assert_eq!(backups.is_of_other_history, is_rolled_back);
        }
    }

    #[test]
    fn the_newest_that_begins_as_a_snapshot() {
        let dir = tempfile::tempdir().expect("a directory");
        let now = Timestamp::UNIX_EPOCH;
        let aged = |name: &str, text: &[u8], hours: u64| {
            let path = dir.path().join(name);
            write(&path, text).expect("a file");
            let file = std::fs::File::options().write(true).open(&path).expect("the file");
            let then = SystemTime::UNIX_EPOCH + Duration::from_secs(1_700_000_000 - hours * 3600);
            file.set_modified(then).expect("a time");
        };
        let saved = include_bytes!("../../../../tests/data/consul/saved.snap");
        aged("old.snap", saved, 30);
        aged("new.snap", saved, 2);
        aged("empty.snap", b"", 1);
        aged("notes.txt", b"\x1f\x8b\x08", 0);
        let seen = scan_backups(dir.path(), &any_cluster(BackendKind::Consul), now).expect("is seen");
        let newest = seen.newest.expect("one");
        assert_eq!((newest.file.as_str(), newest.bytes_before), ("new.snap", Some(saved.len() as u64)));
        assert_eq!(newest.taken_at.as_second(), 1_700_000_000 - 7200);
        assert_eq!((seen.snapshots, seen.broken), (2, vec!["empty.snap".to_owned()]));
        assert_eq!(seen.passed_over, ["notes.txt (a damaged gzip file)"]);
        let of_etcd = scan_backups(dir.path(), &any_cluster(BackendKind::Etcd), now).expect("is seen");
        assert_eq!((of_etcd.snapshots, of_etcd.newest), (0, None));
        std::fs::create_dir_all(dir.path().join("zk/version-2")).expect("a directory");
        write(dir.path().join("zk/version-2/snapshot.9"), b"ZKSN rest").expect("a file");
        write(dir.path().join("zk/version-2/snapshot.a"), b"ZKSN rest").expect("a file");
        let of_zookeeper =
            scan_backups(dir.path(), &any_cluster(BackendKind::Zookeeper), now).expect("is seen");
        let newest = of_zookeeper.newest.expect("one");
        assert_eq!((newest.file.as_str(), newest.bytes, of_zookeeper.snapshots), ("zk", 18, 1));
        assert!(scan_backups(&dir.path().join("absent"), &any_cluster(BackendKind::Consul), now).is_err());
    }
}
