//! The backups in a directory, whatever program wrote them, and which of them are of one cluster.

use super::copy::SavedCopy;
use super::descent::has_other_lineage;
use super::fall::describe_fall;
use super::identify::Content;
use super::live::{BackupPlace, ServingCluster};
use super::loss::{BackupSeries, DatedCopy};
use super::packed::{OpenedBackup, find_saved_name, strip_packing_suffixes};
use super::reading::{BackupSummary, NotRead, Reading};
use super::scan::{FoundEntry, scan_directory};
use super::store::count_bytes;
use super::unplaced::select_predecessors;
use crate::copies::{Verdict, is_recovery_jump};
use crate::facts::{BackendKind, Backup, Backups, OtherBackup};
use crate::offline::{
    ClusterOrigin, OriginMatch, ReadOptions, SnapshotManifest, read_manifest, read_taken_at,
};
use crate::profile::SnapshotFormat;
use jiff::Timestamp;
use std::cell::OnceCell;
use std::io;
use std::path::Path;

/// The most files that are named as not being snapshots.
const MAX_NAMES: usize = 3;

/// A backup of the system of a cluster, which may be of any cluster.
#[derive(Debug, Clone)]
pub(crate) struct FoundBackup {
    pub(crate) backup: Backup,
    pub(crate) manifest: Option<SnapshotManifest>,
    pub(crate) reading: Result<Reading, NotRead>,
    /// When the backup was written, by its manifest or its file. `backup.taken_at` can be earlier, on the assumption that it is of this
    /// cluster.
    pub(super) written_at: Timestamp,
    /// How the cluster relates to this backup, once the cluster has been asked.
    verdict: OnceCell<Verdict>,
}

impl FoundBackup {
    pub(crate) fn new(
        file: String,
        taken_at: Timestamp,
        bytes: u64,
        manifest: Option<SnapshotManifest>,
    ) -> Self {
        let backup = Backup { file, taken_at, bytes, bytes_before: None, fall: None };
        FoundBackup {
            backup,
            manifest,
            reading: Err(NotRead::NotYet),
            written_at: taken_at,
            verdict: OnceCell::new(),
        }
    }

    pub(crate) fn find_summary(&self) -> Option<&BackupSummary> {
        self.reading.as_ref().ok()?.summary()
    }

    pub(crate) fn find_position(&self) -> Option<u64> {
        let saved = self.manifest.as_ref().map(|manifest| manifest.content.revision.cast_unsigned());
        saved.or_else(|| Some(self.find_summary()?.landmarks.position))
    }

    /// Within one second, the position decides.
    pub(crate) fn to_sort_key(&self) -> (Timestamp, Option<u64>) {
        (self.backup.taken_at, self.find_position())
    }

    pub(crate) fn locate(
        &self,
        cluster: &ClusterOrigin,
        serving: Option<&ServingCluster<'_>>,
    ) -> BackupPlace {
        match (&self.manifest, serving.zip(self.find_summary())) {
            (Some(manifest), _) => BackupPlace::from_manifest(manifest, cluster),
            (None, Some((serving, summary))) => serving.locate_members(summary),
            (None, None) => BackupPlace::Unknown,
        }
    }

    pub(super) fn to_copy(&self, backend: BackendKind) -> Option<SavedCopy<'_>> {
        let saved = self.manifest.as_ref().map(SavedCopy::from_manifest);
        saved.or_else(|| Some(SavedCopy::from_summary(backend, self.find_summary()?)))
    }

    fn to_dated_copy(&self, backend: BackendKind) -> Option<DatedCopy<'_>> {
        let Backup { file, taken_at, .. } = &self.backup;
        match &self.manifest {
            Some(manifest) => DatedCopy::from_manifest(file, manifest),
            None => {
                Some(DatedCopy { file, taken_at: *taken_at, saved: self.to_copy(backend)?, manifest: None })
            }
        }
    }

    fn ask_cluster(&self, serving: &ServingCluster<'_>, saved: &SavedCopy<'_>) -> Verdict {
        *self.verdict.get_or_init(|| serving.relate_to(saved, self.manifest.as_ref(), self.find_summary()))
    }

    /// `newest_own` is newer than this one. The cluster is asked only until there is one.
    fn judge_owner(
        &self,
        cluster: &ClusterOrigin,
        serving: Option<&ServingCluster<'_>>,
        newest_own: Option<&FoundBackup>,
    ) -> OriginMatch {
        let place = self.locate(cluster, serving);
        if let Some((serving, saved)) = serving.zip(self.to_copy(cluster.backend))
            && newest_own.is_none()
            && !matches!(place, BackupPlace::OtherCluster(_))
        {
            return serving.judge_owner(place, &self.ask_cluster(serving, &saved));
        }
        let manifests = self.manifest.as_ref().zip(newest_own.and_then(|own| own.manifest.as_ref()));
        let lineages = manifests.filter(|(old, own)| old.lineage.is_some() && own.lineage.is_some());
        match (place, lineages.map(|(old, own)| has_other_lineage(old, own))) {
            (BackupPlace::Same | BackupPlace::Unknown, _) | (BackupPlace::AtAddress(_), Some(false)) => {
                OriginMatch::Same
            }
            (BackupPlace::AtAddress(why), Some(true)) => OriginMatch::Different(why),
            (BackupPlace::AtAddress(why), None) => OriginMatch::Unknown(why),
            (BackupPlace::Elsewhere(verdict) | BackupPlace::OtherCluster(verdict), _) => verdict,
        }
    }

    fn describe_other(&self, why: String) -> OtherBackup {
        let named = self.manifest.as_ref().map(|manifest| ClusterOrigin::from_manifest(manifest).describe());
        let cluster = named.or_else(|| self.find_summary().map(BackupSummary::describe_cluster));
        let Backup { file, taken_at, .. } = self.backup.clone();
        OtherBackup { file, taken_at, cluster: cluster.unwrap_or_default(), why }
    }
}

impl ServingCluster<'_> {
    /// Whether a backup that the user names is of this cluster. It is read whole.
    pub fn judge_backup(
        &self,
        backup: &OpenedBackup,
        cluster: &ClusterOrigin,
        now: Timestamp,
    ) -> OriginMatch {
        let mut found = FoundBackup::new(backup.name(), now, 0, read_manifest(backup.path()).ok().flatten());
        if let Ok(files) = backup.read_files(ReadOptions { log_dir: None, now }) {
            found.reading = Ok(Reading::Sound(BackupSummary::from_files(&files).map(Box::new)));
        }
        found.judge_owner(cluster, Some(self), None)
    }
}

/// Assigns the backups in `dir` to clusters by their manifests alone.
pub fn scan_backups(dir: &Path, cluster: &ClusterOrigin, now: Timestamp) -> io::Result<Backups> {
    let (mut backups, found) = list_backups(dir, cluster.backend, now)?;
    sort_into(&mut backups, found, cluster, None);
    Ok(backups)
}

/// Reads only enough of each file to recognise it. The facts have the files that are no backups.
pub(crate) fn list_backups(
    dir: &Path,
    backend: BackendKind,
    now: Timestamp,
) -> io::Result<(Backups, Vec<FoundBackup>)> {
    let mut backups = Backups { dir: dir.display().to_string(), ..Backups::default() };
    let mut found = Vec::new();
    for entry in scan_directory(dir)? {
        match &entry.content {
            Content::Backup(system) if *system == backend => match read_backup(&entry, now) {
                Ok(FoundBackup { manifest: Some(SnapshotManifest { salvaged: Some(_), .. }), .. }) => {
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
                backups.doubtful.get_or_insert(other);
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
    Ok((backups, found))
}

/// Returns the newest backup of the cluster. Also shortens the lists of other files.
pub(crate) fn sort_into(
    backups: &mut Backups,
    mut found: Vec<FoundBackup>,
    cluster: &ClusterOrigin,
    serving: Option<&ServingCluster<'_>>,
) -> Option<FoundBackup> {
    backups.broken.sort();
    backups.broken.truncate(MAX_NAMES);
    if let Some(more) = backups.passed_over.len().checked_sub(MAX_NAMES).filter(|more| *more > 0) {
        backups.passed_over.truncate(MAX_NAMES);
        backups.passed_over.push(format!("{more} more"));
    }
    found.sort_by_key(FoundBackup::to_sort_key);
    // The newest first. `here` also has those of a cluster that was at this address before a wipe.
    let (mut own, mut here) = (Vec::<&FoundBackup>::new(), Vec::new());
    for one in found.iter().rev() {
        let owner = one.judge_owner(cluster, serving, own.first().copied());
        let is_newest = owner == OriginMatch::Same && own.is_empty();
        here.extend((is_newest || one.locate(cluster, serving).is_here()).then_some(one));
        let (slot, why) = match owner {
            OriginMatch::Different(why) => (&mut backups.foreign, why),
            OriginMatch::Unknown(why) => (&mut backups.doubtful, why),
            OriginMatch::Same => {
                own.push(one);
                continue;
            }
        };
        if slot.as_ref().is_none_or(|other| other.taken_at < one.backup.taken_at) {
            *slot = Some(one.describe_other(why));
        }
    }
    backups.snapshots = own.len() as u64;
    let clear = own.iter().filter(|one| !one.manifest.as_ref().is_some_and(SnapshotManifest::is_encrypted));
    backups.in_clear_text = Some(clear.take(MAX_NAMES).map(|one| one.backup.file.clone()).collect());
    let is_read = |one: &&&FoundBackup| {
        matches!(one.reading, Ok(Reading::Sound(_)))
            && (one.manifest.is_some() || one.locate(cluster, serving).is_here())
    };
    backups.last_sound_at = own.iter().find(is_read).map(|one| one.backup.taken_at);
    let mut series = here.clone();
    if let Some(serving) = serving {
        let mut unplaced = select_predecessors(&found, own.first().copied(), cluster.backend, serving);
        unplaced.retain(|one| !here.iter().any(|known| std::ptr::eq(*known, *one)));
        series.extend(unplaced);
        series.sort_by_key(|one| std::cmp::Reverse(one.to_sort_key()));
    }
    compare_with_cluster(backups, &series, cluster.backend, serving);
    let newest = *own.first()?;
    describe_newest(backups, newest, own.get(1).copied(), &here);
    Some(newest.clone())
}

/// `here` has the newest first.
fn compare_with_cluster(
    backups: &mut Backups,
    here: &[&FoundBackup],
    backend: BackendKind,
    serving: Option<&ServingCluster<'_>>,
) {
    let series = BackupSeries::new(here.iter().rev().filter_map(|one| one.to_dated_copy(backend)).collect());
    backups.loss_accepted_at = series.accepted_at;
    let Some(serving) = serving else {
        backups.loss = series.find_lost().map(|lost| lost.describe_loss());
        return;
    };
    let find = |copy: &DatedCopy<'_>| here.iter().find(|one| one.backup.file == copy.file);
    let relate_to = |copy: &DatedCopy<'_>| match find(copy) {
        Some(one) => one.ask_cluster(serving, &copy.saved),
        None => serving.relate_to(&copy.saved, copy.manifest, None),
    };
    let is_restored = |lost: &DatedCopy<'_>| {
        let summary =
            find(lost).and_then(|one| one.find_summary()).filter(|_| !relate_to(lost).forward.is_no());
        summary.is_some_and(|summary| serving.has_newest_write(&lost.saved, summary))
    };
    let lost = series.find_lost_in_cluster(serving.describe_leader(), &relate_to).or_else(|| {
        let lost = series.follow_remembered(
            serving.remembered_loss.as_ref()?,
            serving.describe_leader(),
            &relate_to,
        );
        lost.filter(|lost| !is_restored(lost))
    });
    backups.loss = lost.map(|lost| lost.describe_loss());
    let newest = here.first().filter(|_| lost.is_none()).and_then(|newest| newest.to_copy(backend));
    backups.uncompared = newest.and_then(|newest| serving.find_unread_evidence(&newest));
    // The cluster has all its writes then, but a restore takes the newest backup for that of a cluster which was given up.
    let ahead = here.first().and_then(|newest| newest.find_position()).zip(serving.position);
    backups.is_of_other_history = backups.loss.is_none()
        && ahead.is_some_and(|(saved, now)| saved > now && is_recovery_jump(backend, saved));
}

/// `before` is the backup of the cluster before it, and `here` has the newest first.
fn describe_newest(
    backups: &mut Backups,
    newest: &FoundBackup,
    before: Option<&FoundBackup>,
    here: &[&FoundBackup],
) {
    let mut backup = newest.backup.clone();
    // A compressed file is smaller without having less.
    let suffixes = |file: &str| file[strip_packing_suffixes(file).len()..].to_owned();
    let comparable = before.filter(|before| suffixes(&before.backup.file) == suffixes(&backup.file));
    backup.bytes_before = comparable.map(|before| before.backup.bytes);
    if let Some(newer) = &newest.manifest {
        backups.kubernetes_keys = Some(newer.content.encryption_keys.clone());
        (backups.seal, backups.position) = (newer.content.seal.clone(), Some(newer.content.revision));
        backups.is_diverged = newer.diverged;
        // A wipe can also change the cluster id.
        let mut earlier = here.iter().skip_while(|one| !std::ptr::eq(**one, newest)).skip(1);
        let previous = earlier.find_map(|one| one.manifest.as_ref());
        let older = previous.filter(|previous| has_other_lineage(previous, newer));
        let older = older.or_else(|| before?.manifest.as_ref());
        backup.fall = older.and_then(|older| describe_fall(older, newer));
        // The operator has stated that with this backup.
        if backups.loss_accepted_at == Some(backup.taken_at) {
            (backup.bytes_before, backup.fall) = (None, None);
        }
    }
    backups.newest = Some(backup);
}

/// Judges by what people and tools call the files: `quorate snapshot save` and etcdctl write `.db`, `consul snapshot save` and its agent
/// `.snap` or an archive, ZooKeeper `snapshot.ZXID`. With a manifest, any name will do.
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

fn read_backup(entry: &FoundEntry, now: Timestamp) -> io::Result<FoundBackup> {
    let about = std::fs::metadata(&entry.path)?;
    let bytes = if about.is_dir() { count_bytes(&entry.path)? } else { about.len() };
    let saved = find_saved_name(&entry.path);
    let taken_at = read_taken_at(&saved).or(entry.written_at).unwrap_or(now);
    Ok(FoundBackup::new(entry.name.clone(), taken_at, bytes, read_manifest(&saved).ok().flatten()))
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
            FoundBackup::new(cluster_id.into(), taken_at, 10, Some(manifest))
        };
        let cluster = ClusterOrigin::from_manifest(&saved("new", "", 0).manifest.expect("a manifest"));
        let sort = |found| {
            let mut backups = Backups::default();
            sort_into(&mut backups, found, &cluster, None);
            let fall = backups.newest.and_then(|newest| newest.fall);
            (backups.snapshots, backups.doubtful.is_some(), backups.foreign.is_some(), fall.is_some())
        };
        assert_eq!(sort(vec![saved("old", "x", 1)]), (0, true, false, false));
        assert_eq!(sort(vec![saved("old", "x", 1), saved("new", "x", 2)]), (2, false, false, false));
        assert_eq!(sort(vec![saved("old", "x", 1), saved("new", "y", 2)]), (1, false, true, true));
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
