//! Age of the newest snapshot in a directory, whatever program wrote it. Reads the first bytes of each file and no more: that a file
//! can be restored is what `snapshot verify` and a drill tell.

use super::fall::describe_fall;
use super::store::count_bytes;
use crate::facts::{BackendKind, Backup, Backups, Observed, OtherBackup};
use crate::format::zookeeper::FileName;
use crate::offline::{ClusterOrigin, OriginMatch, SnapshotManifest, read_manifest, read_taken_at};
use crate::target::Target;
use crate::trust;
use jiff::Timestamp;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

/// So many files that are no snapshots are named.
const MAX_BROKEN_NAMES: usize = 3;

/// Looks through the directory that the config file names; `None` where it names none.
pub fn observe_backups(
    target: &Target,
    cluster: &ClusterOrigin,
    now: Timestamp,
) -> Option<Observed<Backups>> {
    let dir = target.snapshots.as_deref()?;
    Some(match scan_backups(dir, cluster, now) {
        Ok(backups) => Observed::Known(backups),
        Err(error) => Observed::unknown(format!("{}: {error}", dir.display())),
    })
}

fn scan_backups(dir: &Path, cluster: &ClusterOrigin, now: Timestamp) -> io::Result<Backups> {
    let backend = cluster.backend;
    let mut backups = Backups { dir: dir.display().to_string(), ..Backups::default() };
    let mut found = Vec::new();
    for entry in std::fs::read_dir(dir)? {
        let entry = entry?;
        let Ok(name) = entry.file_name().into_string() else { continue };
        let path = entry.path();
        let is_dir = entry.file_type()?.is_dir();
        let newest = if is_dir { find_newest_snapshot(&path, backend) } else { None };
        // `snapshot save` takes any name.
        let is_saved =
            || read_manifest(&path).ok().flatten().is_some_and(|saved| saved.content.backend == backend);
        let is_snapshot = entry.file_type()?.is_file() && (has_snapshot_name(&name, backend) || is_saved());
        if newest.is_none() && !is_snapshot {
            continue;
        }
        match has_snapshot_magic(newest.as_deref().unwrap_or(&path), backend) {
            Ok(true) => found.push((read_backup(&path, name, now)?, read_manifest(&path).ok().flatten())),
            Ok(false) => backups.broken.push(name),
            // Gone since it was listed.
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => return Err(error),
        }
    }
    backups.broken.sort();
    backups.broken.truncate(MAX_BROKEN_NAMES);
    sort_into(&mut backups, found, cluster);
    Ok(backups)
}

fn sort_into(
    backups: &mut Backups,
    mut found: Vec<(Backup, Option<SnapshotManifest>)>,
    cluster: &ClusterOrigin,
) {
    found.sort_by_key(|(backup, manifest)| (backup.taken_at, manifest.as_ref().map(|m| m.content.revision)));
    let mut own = Vec::new();
    for (backup, manifest) in found {
        let origin = manifest.as_ref().map(ClusterOrigin::from_manifest);
        let (slot, why) = match origin.as_ref().map(|origin| origin.compare(cluster)) {
            Some(OriginMatch::Different(why)) => (&mut backups.foreign, why),
            Some(OriginMatch::Unknown(why)) => (&mut backups.doubtful, why),
            Some(OriginMatch::Same) | None => {
                own.push((backup, manifest));
                continue;
            }
        };
        let Backup { file, taken_at, .. } = backup;
        *slot = origin.map(|origin| OtherBackup { file, taken_at, cluster: origin.describe(), why });
    }
    backups.snapshots = own.len() as u64;
    let Some((mut newest, manifest)) = own.pop() else { return };
    if let Some((before, manifest_before)) = own.pop() {
        newest.bytes_before = Some(before.bytes);
        newest.fall = manifest_before.zip(manifest).and_then(|(older, newer)| describe_fall(&older, &newer));
    }
    backups.newest = Some(newest);
}

/// In a copied data directory of ZooKeeper.
fn find_newest_snapshot(dir: &Path, backend: BackendKind) -> Option<PathBuf> {
    let files =
        std::fs::read_dir(dir.join("version-2")).ok().filter(|_| backend == BackendKind::Zookeeper)?;
    let files = files.flatten().filter_map(|file| match FileName::parse(file.file_name().to_str()?)? {
        FileName::Snapshot(zxid, _) => Some((zxid, file.path())),
        FileName::Log(_) => None,
    });
    files.max().map(|(_, path)| path)
}

/// What people and tools call the files: `quorate snapshot save` and etcdctl write `.db`, `consul snapshot save` and its agent
/// `.snap` or an archive, ZooKeeper `snapshot.ZXID`.
fn has_snapshot_name(name: &str, backend: BackendKind) -> bool {
    let ends = |ends: &[&str]| ends.iter().any(|end| name.ends_with(end));
    match backend {
        BackendKind::Etcd => ends(&[".db", ".snap", ".snapshot"]),
        BackendKind::Consul => ends(&[".snap", ".snapshot", ".tgz", ".tar.gz"]),
        BackendKind::Zookeeper => name.starts_with("snapshot."),
    }
}

/// By its first bytes: bbolt's magic behind the head of its first page, gzip, ZooKeeper's `ZKSN`.
fn has_snapshot_magic(path: &Path, backend: BackendKind) -> io::Result<bool> {
    let mut head = Vec::new();
    trust::open_regular(path)?.take(20).read_to_end(&mut head)?;
    Ok(match backend {
        BackendKind::Etcd => head.get(16..20) == Some(&0xED0C_DAED_u32.to_le_bytes()),
        BackendKind::Consul => head.starts_with(&[0x1f, 0x8b, 8]),
        // Newer versions may compress: gzip, or snappy's frames.
        BackendKind::Zookeeper => {
            head.starts_with(b"ZKSN")
                || head.starts_with(&[0x1f, 0x8b])
                || head.starts_with(b"\xff\x06\0\0sNaPpY")
        }
    })
}

fn read_backup(path: &Path, file: String, now: Timestamp) -> io::Result<Backup> {
    let about = std::fs::metadata(path)?;
    let bytes = if about.is_dir() { count_bytes(path)? } else { about.len() };
    let told = read_taken_at(path);
    let written = about.modified().ok().and_then(|time| Timestamp::try_from(time).ok());
    Ok(Backup { file, taken_at: told.or(written).unwrap_or(now), bytes, bytes_before: None, fall: None })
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
        aged("old.snap", b"\x1f\x8b\x08 older", 30);
        aged("new.snap", b"\x1f\x8b\x08 new", 2);
        aged("empty.snap", b"", 1);
        aged("notes.txt", b"\x1f\x8b\x08", 0);
        let seen = scan_backups(dir.path(), &any_cluster(BackendKind::Consul), now).expect("is seen");
        let newest = seen.newest.expect("one");
        assert_eq!((newest.file.as_str(), newest.bytes_before), ("new.snap", Some(9)));
        assert_eq!(newest.taken_at.as_second(), 1_700_000_000 - 7200);
        assert_eq!((seen.snapshots, seen.broken), (2, vec!["empty.snap".to_owned()]));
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
