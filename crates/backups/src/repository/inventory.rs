//! The facts of the checks about the backups of a cluster: which are its own, which were read, and whether the cluster has their data.

use super::{Access, Repository, is_bucket};
use crate::error::ErrorChain;
use crate::facts::{Backups, Observed, UnreadBackup};
use crate::failure::Failure;
use crate::offline::ClusterOrigin;
use crate::snapshot::backups::{FoundBackup, list_backups, sort_into};
use crate::snapshot::{
    BackupPlace, BackupSummary, NotRead, Reading, RememberedLoss, ServingCluster, StoredSnapshot,
    strip_packing_suffixes,
};
use crate::target::Target;
use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::path::Path;

/// About a second of reading.
const QUICK_BYTES: u64 = 256 << 20;

/// A byte from a bucket or in an archive takes about as long as so many of a plain file.
const SLOW_BYTE: u64 = 8;

/// Backups that one check reads. It finds out more with each run.
const MOST_READ: usize = 8;

/// How many of the backups that one check reads may have any size under [`ReadEffort::Deep`].
const MOST_READ_DEEPLY: usize = 3;

/// Backups whose records are looked up.
const MOST_RECALLED: usize = 256;

/// Half of the age at which `snapshot-age` warns by default.
const LARGE_READ_PAUSE: SignedDuration = SignedDuration::from_hours(12);

/// Between two positions of a cluster that are remembered, and how many they are: longer than a backup counts as recent.
const POSITION_PAUSE: SignedDuration = SignedDuration::from_hours(1);
const MOST_POSITIONS: usize = 240;

/// How much of the backups is read that was not read before.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ReadEffort {
    Quick,
    /// Also reads a large backup, twice a day. This suits a process that reads in the background.
    Patient,
    /// The newest backups whatever their size, and the newest one again.
    Deep,
}

pub struct BackupInventory<'a> {
    pub target: &'a Target,
    pub cluster: &'a ClusterOrigin,
    /// The highest that a member has reported.
    pub position: Option<i64>,
    /// `None` if it does not serve, or was not asked.
    pub serving: Option<ServingCluster<'a>>,
    pub effort: ReadEffort,
    pub access: &'a Access,
    pub now: Timestamp,
}

/// How far a cluster had got at some times, the oldest first.
#[derive(Default, Serialize, Deserialize)]
struct SeenPositions {
    positions: Vec<(Timestamp, u64)>,
}

#[derive(Default, Serialize, Deserialize)]
struct SeenLoss {
    loss: Option<RememberedLoss>,
}

/// Looks through the place that the config file names; `None` where it names none.
pub fn observe_backups(inventory: BackupInventory<'_>) -> Option<Observed<Backups>> {
    let place = inventory.target.snapshots.as_deref()?;
    Some(Observed::from_result(inventory.observe(place).map_err(ErrorChain::from)))
}

impl BackupInventory<'_> {
    fn observe(mut self, place: &Path) -> Result<Backups, Failure> {
        let (cluster, now) = (self.cluster, self.now);
        let repository = Repository::open(place, self.access)?;
        let (mut backups, mut found, store) = match is_bucket(place) {
            true => repository.find_backups(cluster, now)?,
            false => {
                let (backups, found) = list_backups(place, cluster.backend, now)
                    .map_err(|error| Failure::failed(error).context(format!("{}", place.display())))?;
                (backups, found, repository.read_snapshots(now)?)
            }
        };
        found.sort_by_key(|one| Reverse(one.to_sort_key()));
        match self.effort {
            ReadEffort::Quick => self.read_backups(&repository, &mut found)?,
            ReadEffort::Patient | ReadEffort::Deep => {
                let unhurried = Repository::open(place, &Access { time_limit: None, ..self.access.clone() })?;
                self.read_backups(&unhurried, &mut found)?;
            }
        }
        if let Some(serving) = &mut self.serving {
            let here = found
                .iter()
                .find(|one| one.is_unplaced(serving) || one.locate(cluster, Some(serving)).is_here());
            if let Some(newest) = here.filter(|newest| newest.find_position() > serving.position) {
                serving.ask_position_again(newest.backup.taken_at);
            }
            let seen: Option<SeenLoss> =
                repository.records.load(&name_loss_group(&repository), &cluster.name);
            serving.remembered_loss = seen.and_then(|seen| seen.loss);
        }
        self.date_backups(&repository, &mut found);
        let newest = sort_into(&mut backups, found, cluster, self.serving.as_ref());
        self.remember_loss(&repository, &backups);
        if let Some(newest) = newest {
            let path = repository.name_file(&newest.backup.file);
            let stored = newest.manifest.and_then(|manifest| manifest.stored);
            let recipients = stored.map(|stored| stored.recipients).unwrap_or_default();
            let is_encrypted = !recipients.is_empty();
            let is_untried = is_encrypted && !recipients.iter().any(|key| repository.was_key_used(key));
            backups.never_decrypted = is_untried.then(|| path.clone());
            match newest.reading {
                Ok(Reading::Sound(_)) => {}
                Ok(Reading::Damaged(damage)) => backups.damage = Some(damage.to_string()),
                Err(why) => backups.unread = Some(UnreadBackup { path, why: why.to_string(), is_encrypted }),
            }
        }
        let point = repository.read_recovery_point(&store, cluster, self.position, now);
        backups.recovery_point = point.map_err(ErrorChain::from).transpose().map(Observed::from_result);
        Ok(backups)
    }

    /// Of the backups with a manifest, only the newest is read. Those of other programs show only by their content what they are.
    fn read_backups(&self, repository: &Repository, newest_first: &mut [FoundBackup]) -> Result<(), Failure> {
        let mut candidates: Vec<&mut FoundBackup> = (newest_first.iter_mut())
            .filter(|one| !matches!(one.locate(self.cluster, None), BackupPlace::OtherCluster(_)))
            .take(MOST_RECALLED)
            .collect();
        if candidates.is_empty() {
            return Ok(());
        }
        let stamps = repository.read_stamps()?;
        let stamps: Vec<_> = candidates.iter().map(|one| stamps.find(&one.backup.file)).collect();
        for (one, stamp) in candidates.iter_mut().zip(&stamps) {
            if let Some(known) =
                stamp.as_ref().and_then(|stamp| repository.recall_reading(&one.backup.file, stamp))
            {
                one.reading = Ok(known);
            }
        }
        let has_recent = candidates.iter().any(|one| {
            matches!(one.reading, Ok(Reading::Sound(_)))
                && self.now.duration_since(one.backup.taken_at) < LARGE_READ_PAUSE
        });
        let any_size = match self.effort {
            ReadEffort::Quick => 0,
            ReadEffort::Patient => usize::from(!has_recent),
            ReadEffort::Deep => MOST_READ_DEEPLY,
        };
        let (mut budget, mut count, mut has_passed_own) = (QUICK_BYTES, 0, false);
        for (at, (one, stamp)) in candidates.into_iter().zip(stamps).enumerate() {
            let is_older_own = has_passed_own && one.manifest.is_some();
            has_passed_own |= one.manifest.is_some() && one.locate(self.cluster, None) == BackupPlace::Same;
            let is_wanted =
                !is_older_own && (lacks_reading(one) || at == 0 && self.effort == ReadEffort::Deep);
            let Some(stamp) = stamp.filter(|_| is_wanted && count < MOST_READ) else { continue };
            let cost = estimate_cost(one, repository.dir.is_none());
            if cost > budget && count >= any_size {
                if one.reading.is_err() {
                    one.reading = Err(NotRead::TooLarge(one.backup.bytes));
                }
                continue;
            }
            (budget, count) = (budget.saturating_sub(cost), count + 1);
            match repository.verify_backup(&one.backup.file, one.manifest.as_ref(), stamp, self.now) {
                Ok(reading) if reading == Reading::Sound(None) && one.find_summary().is_some() => {}
                Err(_) if one.reading.is_ok() && self.effort != ReadEffort::Deep => {}
                read => one.reading = read.map_err(|failure| NotRead::Failed(failure.to_string())),
            }
        }
        Ok(())
    }

    /// The time of a file says only when it was copied. A backup is older than every moment at which the cluster was further.
    fn date_backups(&self, repository: &Repository, found: &mut [FoundBackup]) {
        let mut moments = Vec::new();
        if let Some((serving, position)) = self.serving.as_ref().and_then(|one| Some((one, one.position?))) {
            moments = self.remember_position(repository, position);
            let here = found.iter().filter(|one| one.locate(self.cluster, Some(serving)).is_here());
            moments.extend(here.filter_map(|one| Some((one.backup.taken_at, one.find_position()?))));
            // A cluster that has gone back counts again.
            moments.retain(|(_, seen)| *seen <= position);
        }
        let position = self.serving.as_ref().and_then(|serving| serving.position);
        let find_time = |one: &FoundBackup| {
            let summary = one.find_summary().filter(|_| one.manifest.is_none())?;
            let own = summary.landmarks.position;
            let further = moments.iter().filter(|(_, seen)| *seen > own).map(|(time, _)| *time);
            // Servers of ZooKeeper write their snapshots at different moments, so a later copy can have older data.
            let is_ahead = |other: &&FoundBackup| {
                self.serving.as_ref().is_some_and(|serving| other.is_unplaced(serving))
                    && other.backup.taken_at <= one.backup.taken_at
                    && other.find_position().is_some_and(|at| own < at && Some(at) <= position)
            };
            let kin =
                found.iter().rev().filter(is_ahead).find(|other| other.is_kin_of(one, self.cluster.backend));
            let further = further.chain(kin.map(|other| other.backup.taken_at));
            further.map(|time| time - SignedDuration::from_nanos(1)).chain(summary.taken_at).min()
        };
        let limits: Vec<Option<Timestamp>> = found.iter().map(find_time).collect();
        for (one, limit) in found.iter_mut().zip(limits) {
            one.backup.taken_at = limit.into_iter().fold(one.backup.taken_at, Timestamp::min);
        }
    }

    /// Only a cluster that serves can show a loss or its repair.
    fn remember_loss(&self, repository: &Repository, backups: &Backups) {
        let Some(serving) = &self.serving else { return };
        let file = backups.loss.as_ref().map(|lost| &lost.file);
        if file != serving.remembered_loss.as_ref().map(|seen| &seen.file) {
            let loss = file.map(|file| RememberedLoss { file: file.clone(), seen_at: self.now });
            repository.records.save(&name_loss_group(repository), &self.cluster.name, &SeenLoss { loss });
        }
    }

    /// Returns all that are remembered.
    fn remember_position(&self, repository: &Repository, position: u64) -> Vec<(Timestamp, u64)> {
        let (group, name) = (format!("{} positions", repository.place), &self.cluster.name);
        let mut seen: SeenPositions = repository.records.load(&group, name).unwrap_or_default();
        let has_fallen = seen.positions.iter().any(|(_, earlier)| *earlier > position);
        let is_due = |(time, earlier): &(Timestamp, u64)| {
            *earlier < position && self.now.duration_since(*time) >= POSITION_PAUSE
        };
        if has_fallen || seen.positions.last().is_none_or(is_due) {
            let outdated = if has_fallen {
                seen.positions.len()
            } else {
                seen.positions.len().saturating_sub(MOST_POSITIONS)
            };
            seen.positions.drain(..outdated);
            seen.positions.push((self.now, position));
            repository.records.save(&group, name, &seen);
        }
        seen.positions
    }
}

impl Repository {
    /// By file, for the snapshots without a manifest. It reads as much as a check does.
    pub fn summarise_unlisted(
        &self,
        snapshots: &[StoredSnapshot],
        now: Timestamp,
    ) -> BTreeMap<String, BackupSummary> {
        let unlisted: Vec<_> =
            snapshots.iter().filter(|kept| kept.manifest.is_none()).take(MOST_RECALLED).collect();
        let Some(Ok(stamps)) = (!unlisted.is_empty()).then(|| self.read_stamps()) else {
            return BTreeMap::new();
        };
        let mut budget = QUICK_BYTES;
        let summarise = |kept: &StoredSnapshot| {
            let stamp = stamps.find(&kept.file)?;
            let reading = self.recall_reading(&kept.file, &stamp).or_else(|| {
                let found = FoundBackup::new(kept.file.clone(), now, kept.size_bytes, None);
                budget = budget.checked_sub(estimate_cost(&found, self.dir.is_none()))?;
                self.verify_backup(&kept.file, None, stamp, now).ok()
            })?;
            Some((kept.file.clone(), reading.summary()?.clone()))
        };
        unlisted.into_iter().filter_map(summarise).collect()
    }
}

fn name_loss_group(repository: &Repository) -> String {
    format!("{} losses", repository.place)
}

/// A checksum is all that can be read of an encrypted backup.
fn lacks_reading(one: &FoundBackup) -> bool {
    match &one.reading {
        Ok(Reading::Sound(None)) => !one.manifest.as_ref().is_some_and(|manifest| manifest.is_encrypted()),
        Ok(Reading::Sound(Some(_)) | Reading::Damaged(_)) => false,
        Err(_) => true,
    }
}

/// Estimates the cost of reading a backup, in bytes of a plain file.
fn estimate_cost(one: &FoundBackup, is_in_bucket: bool) -> u64 {
    let (file, bytes) = (one.backup.file.as_str(), one.backup.bytes);
    let moved = if is_in_bucket { bytes.saturating_mul(SLOW_BYTE) } else { bytes };
    match &one.manifest {
        Some(manifest) if manifest.is_encrypted() => moved,
        Some(manifest) => moved.max(manifest.content.size_bytes),
        None if strip_packing_suffixes(file) != file => bytes.saturating_mul(SLOW_BYTE),
        None => bytes,
    }
}
