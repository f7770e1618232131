//! Takes the snapshots of a recovery that was rolled back out of the backups of a repository, without deleting their data.

use super::{Repository, create_scratch_dir};
use crate::consent::Consent;
use crate::failure::Failure;
use crate::offline::{ClusterOrigin, OriginMatch, SnapshotManifest};
use crate::snapshot::store::taken_at;
use crate::snapshot::{SavedCopy, StoredSnapshot, sync_directory};
use crate::{private, trust};
use jiff::Timestamp;
use std::io::{self, BufWriter, Write};
use std::ops::RangeInclusive;
use std::path::Path;

/// No listing enters a hidden directory, or one below the prefix of a bucket.
const ASIDE_DIR: &str = ".rolled-back";

/// A recovery that was rolled back.
pub struct UndoneRecovery<'a> {
    /// How the name of the backup begins with which it had ended.
    pub stem: &'a str,
    /// The time from the plan of the recovery to the end of its rollback.
    pub period: RangeInclusive<Timestamp>,
    /// The rollback has not searched their logs for writes of clients.
    pub has_lost_members: bool,
}

impl UndoneRecovery<'_> {
    /// Its own backup, and those that others have saved of the same recovered cluster. The old cluster has another id or a lower
    /// term. A snapshot of a shipper stays, because its changes need it. So does one that shows more data than its own: the logs that
    /// would have forbidden the rollback may have been wiped.
    fn select_files<'s>(&self, kept: &'s [StoredSnapshot]) -> Vec<&'s str> {
        let described = || kept.iter().filter_map(|kept| Some((kept.file.as_str(), kept.manifest.as_ref()?)));
        let own: Vec<_> = described().filter(|(file, _)| file.starts_with(self.stem)).collect();
        let has_same_data = |other: &SnapshotManifest, own: &SnapshotManifest| {
            let origin = ClusterOrigin::from_manifest(own).compare(&ClusterOrigin::from_manifest(other));
            origin == OriginMatch::Same
                && other.cluster_id == own.cluster_id
                && (1..=other.content.raft_term).contains(&own.content.raft_term)
                && other.content.keys <= own.content.keys
                && SavedCopy::from_manifest(other).last_write <= SavedCopy::from_manifest(own).last_write
        };
        let is_of_others = |other: &SnapshotManifest| {
            other.history.is_none()
                && !self.has_lost_members
                && taken_at(other).is_some_and(|time| self.period.contains(&time))
                && own.iter().any(|(_, own)| has_same_data(other, own))
        };
        let others = described().filter(|(file, other)| !file.starts_with(self.stem) && is_of_others(other));
        // Its own goes last: after an interruption, the others are found by it.
        others.chain(own.iter().copied()).map(|(file, _)| file).collect()
    }
}

impl Repository {
    /// These backups are ahead of the cluster that the rollback has brought back, so `check` and the next recovery would take them for
    /// the newest data. They have no write of a client: those forbid the rollback. Returns their new places.
    pub fn set_undone_aside(
        &self,
        consent: &Consent,
        undone: &UndoneRecovery<'_>,
        now: Timestamp,
    ) -> Result<Vec<String>, Failure> {
        let store = self.read_snapshots(now)?;
        undone
            .select_files(&store.kept)
            .into_iter()
            .map(|file| self.set_snapshot_aside(consent, file))
            .collect()
    }

    /// Moves the snapshot and its manifest. Returns the new place of the snapshot. It can be repeated after an interruption.
    fn set_snapshot_aside(&self, consent: &Consent, file: &str) -> Result<String, Failure> {
        let names = [file.to_owned(), format!("{file}.json")];
        match &self.dir {
            Some(dir) => move_files(dir, &names).map_err(|error| {
                Failure::failed(error).context(format!("cannot move {}", self.name_file(file)))
            })?,
            None => {
                names.iter().try_for_each(|name| self.copy_aside(name))?;
                self.delete_objects(consent, &names)?;
            }
        }
        Ok(self.name_file(&format!("{ASIDE_DIR}/{file}")))
    }

    fn copy_aside(&self, name: &str) -> Result<(), Failure> {
        let scratch = create_scratch_dir()?;
        let path = scratch.path().join("object");
        let mut copy = BufWriter::new(private::open_private_log(&path)?);
        self.objects.fetch(name, None, &mut copy)?;
        copy.flush()?;
        let mut write = |into: &mut dyn Write| io::copy(&mut trust::open_regular(&path)?, into).map(drop);
        match self.objects.create(&format!("{ASIDE_DIR}/{name}"), &mut write, &mut |_| {}) {
            Err(error) if error.kind != super::StoreErrorKind::Exists => Err(error.into()),
            _ => Ok(()),
        }
    }
}

fn move_files(dir: &Path, names: &[String]) -> io::Result<()> {
    let aside = dir.join(ASIDE_DIR);
    private::create_private_dir(&aside)?;
    // The directory of the backups can belong to another user, who must not choose where root moves files.
    if !aside.symlink_metadata()?.is_dir() {
        return Err(io::Error::other(format!("{} is a symbolic link", aside.display())));
    }
    names.iter().try_for_each(|name| std::fs::rename(dir.join(name), aside.join(name)))?;
    sync_directory(&aside).and_then(|()| sync_directory(dir))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::snapshot::store::testing::sample_manifest;
    use crate::value::format_rfc3339;

    #[test]
    fn only_backups_of_the_recovered_cluster_are_moved() {
        let time = |second| Timestamp::from_second(second).expect("a time");
        let saved = |file: &str, second, term, change: fn(&mut SnapshotManifest)| {
            let mut manifest = sample_manifest(5, 10);
            (manifest.taken_at, manifest.content.raft_term) = (format_rfc3339(time(second)), term);
            change(&mut manifest);
            StoredSnapshot::new(file, 10, Ok(Some(manifest)), Timestamp::UNIX_EPOCH).expect("a snapshot")
        };
        let kept = [
            saved("of-old-servers", 11, 3, |_| {}),
            saved("during-the-run", 12, 900, |_| {}),
            saved("RUN-own", 13, 900, |_| {}),
            saved("of-a-timer", 14, 901, |_| {}),
            saved("of-a-shipper", 15, 901, |manifest| manifest.history = Some("h".into())),
            saved("of-another-cluster", 16, 901, |manifest| manifest.cluster_id = "other".into()),
            saved("with-a-write", 17, 901, |manifest| manifest.content.keys += 1),
            saved("of-the-next-recovery", 21, 2000, |_| {}),
        ];
        let undone = UndoneRecovery { stem: "RUN", period: time(10)..=time(20), has_lost_members: false };
        assert_eq!(undone.select_files(&kept), ["during-the-run", "of-a-timer", "RUN-own"]);
        assert_eq!(UndoneRecovery { has_lost_members: true, ..undone }.select_files(&kept), ["RUN-own"]);
    }
}
