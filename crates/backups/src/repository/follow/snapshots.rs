//! The full snapshots of a shipper. Each is saved on a thread of its own, so that changes are shipped meanwhile.

use super::{ASK_TIMEOUT, Complaint, Connection, Follower, Progress, STALL_TIME, TICK, run_blocking};
use crate::backend::etcd::Etcd;
use crate::backend::etcd::fingerprint::Fingerprint;
use crate::backend::open_backend;
use crate::diagnostic;
use crate::error::ErrorChain;
use crate::failure::Failure;
use crate::files::FileSource;

use crate::offline::{ClusterOrigin, SnapshotManifest, read_archive_fingerprint};
use crate::profile::{ChangeFeed, SnapshotFormat};
use crate::quorum::assess_quorum;
use crate::repository::{StoreOptions, create_scratch_dir};
use crate::snapshot::save::{SaveEvent, SaveOptions, SaveRun, SaveWatcher, SavedSnapshot};
use crate::snapshot::store::taken_at;
use crate::snapshot::{ClearTextDir, SnapshotDestination};
use crate::transport::Deadline;
use crate::value::{format_bytes, format_hex};
use jiff::Timestamp;
use std::time::Duration;

/// Between two looks at the users and members of etcd.
const FINGERPRINT_INTERVAL: Duration = Duration::from_secs(10);

/// Between two looks at whether the last snapshot and its changes are still in the repository.
const INSPECTION_INTERVAL: Duration = Duration::from_secs(120);

/// A snapshot is saved although nothing has changed: the check snapshot-age warns after a day.
const LONGEST_SKIP: Duration = Duration::from_secs(12 * 3600);

const IDLE_TIMEOUT: Duration = Duration::from_secs(30);

/// The first and the longest pause after a failure. The pause doubles: each attempt loads a member.
const PAUSES: (Duration, Duration) = (Duration::from_secs(1), Duration::from_secs(60));

/// Why a full snapshot is saved.
enum Occasion {
    First,
    Due,
    Fingerprint,
    /// The last one is from a release whose fingerprint lacked whether a login is required.
    OldFingerprint,
    /// What is wrong with the last one.
    Damage(String),
}

impl std::fmt::Display for Occasion {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Occasion::First => "the first one",
            Occasion::Due => "it is due",
            Occasion::Fingerprint => "versions, users or members have changed",
            Occasion::OldFingerprint => "authentication may have been switched since the last one",
            Occasion::Damage(why) => why,
        })
    }
}

impl SaveWatcher for Follower {
    fn now(&self) -> Timestamp {
        (self.clock)()
    }

    fn show(&self, event: SaveEvent<'_>) {
        if let SaveEvent::Fell(fall) = event {
            (self.notify)(&format!("warning: the cluster may have lost data: {fall}"));
        }
    }
}

impl Follower {
    fn measure_age(&self, saved: &SnapshotManifest) -> Duration {
        taken_at(saved).and_then(|at| self.now().duration_since(at).try_into().ok()).unwrap_or(Duration::MAX)
    }

    /// Returns only a failure that does not pass.
    pub(super) async fn save_snapshots(&self, progress: &Progress) -> Failure {
        let age = progress.saved.borrow().as_ref().map_or(Duration::MAX, |saved| self.measure_age(saved));
        let mut next = Deadline::after(self.every.saturating_sub(age));
        let mut next_look = Deadline::after(Duration::ZERO);
        let mut next_inspection = Deadline::after(Duration::ZERO);
        let (mut complaint, mut blindness, mut pause) =
            (Complaint::default(), Complaint::default(), PAUSES.0);
        loop {
            diagnostic::pause(TICK).await;
            let Some(connection) = progress.connection.borrow().clone() else { continue };
            let saved = progress.saved.borrow().clone().filter(|saved| saved.history == connection.history);
            let is_due = saved.is_none() || next.remaining().is_zero();
            if !is_due && !next_look.remaining().is_zero() {
                continue;
            }
            next_look = Deadline::after(FINGERPRINT_INTERVAL.min(self.every));
            let fingerprint = self.look_at_users(&connection, progress, &mut blindness).await;
            let damage = match saved.clone().filter(|_| next_inspection.remaining().is_zero()) {
                Some(saved) => self.inspect_repository(saved, &mut next_inspection).await,
                None => None,
            };
            let why = match (&saved, damage) {
                (None, _) => Occasion::First,
                (_, Some(why)) => Occasion::Damage(why),
                (Some(saved), _) if fingerprint.is_some() && fingerprint != saved.fingerprint => {
                    let is_old = saved.fingerprint.as_ref().is_some_and(|text| !text.contains('-'));
                    if is_old { Occasion::OldFingerprint } else { Occasion::Fingerprint }
                }
                _ if is_due => Occasion::Due,
                _ => continue,
            };
            let recent =
                saved.filter(|saved| matches!(why, Occasion::Due) && self.measure_age(saved) < LONGEST_SKIP);
            let is_unchanged = connection.history.is_some()
                && recent.as_ref().is_some_and(|saved| saved.content.revision >= progress.position.get());
            let stored = if is_unchanged {
                Ok(None)
            } else {
                self.save_snapshot(&connection, fingerprint, recent.as_ref(), progress).await
            };
            match stored {
                Ok(stored) => {
                    (next, pause) = (Deadline::after(self.every), PAUSES.0);
                    complaint.forget();
                    progress.snapshot_stalls_at.set(None);
                    if matches!(why, Occasion::Damage(_)) {
                        next_inspection = Deadline::after(INSPECTION_INTERVAL.min(self.every));
                    }
                    let Some(manifest) = stored else { continue };
                    let (name, size) =
                        (self.repository.name_file(&manifest.file), format_bytes(manifest.describe_file().0));
                    (self.notify)(&format!("saved {name}, {size}: {why}"));
                    progress.saved.replace(Some(manifest));
                }
                // Such as a right that is missing.
                Err(failure) if progress.saved.borrow().is_none() && pause >= PAUSES.1 => return failure,
                Err(failure) => {
                    if connection.history.is_none() || matches!(why, Occasion::First | Occasion::Damage(_)) {
                        let since = progress.snapshot_stalls_at.get();
                        progress.snapshot_stalls_at.set(since.or(Some(Deadline::after(STALL_TIME))));
                    }
                    complaint.raise(self, format!("no full snapshot was saved: {failure}"));
                    diagnostic::pause(pause).await;
                    pause = (pause * 2).min(PAUSES.1);
                }
            }
        }
    }

    /// `None` for other systems than etcd.
    pub(super) async fn fetch_fingerprint(&self, endpoint: &str) -> Result<Option<Fingerprint>, ErrorChain> {
        if self.target.backend.profile().backups.feed != ChangeFeed::Watch {
            return Ok(None);
        }
        let etcd = Etcd::open(self.target.clone())?;
        let fingerprint = etcd.fetch_fingerprint(endpoint, Deadline::after(ASK_TIMEOUT)).await;
        fingerprint.map(Some).map_err(ErrorChain::from)
    }

    /// Returns the fingerprint as a manifest has it: `MEMBERS-AUTH`.
    async fn look_at_users(
        &self,
        connection: &Connection,
        progress: &Progress,
        blindness: &mut Complaint,
    ) -> Option<String> {
        let fingerprint = match self.fetch_fingerprint(&connection.endpoint).await {
            Ok(fingerprint) => fingerprint?,
            Err(why) => {
                blindness.raise(self, format!("a change of users or members would not be noticed: {why}"));
                return None;
            }
        };
        match &fingerprint.blind_because {
            Some(why) => blindness
                .raise(self, format!("a changed password is saved only with the next full snapshot: {why}")),
            None => blindness.forget(),
        }
        progress.auth.replace(Some(fingerprint.auth.clone()));
        Some(format!("{}-{}", fingerprint.members, fingerprint.auth))
    }

    /// Damage is looked for again at once, until a new snapshot is saved. A store that does not answer is reported by the uploads.
    async fn inspect_repository(&self, saved: SnapshotManifest, next: &mut Deadline) -> Option<String> {
        let own = self.clone();
        let found =
            Deadline::after(FINGERPRINT_INTERVAL).run(run_blocking(move || own.find_damage(&saved))).await;
        let damage = found.and_then(|found| found.flatten().ok()).flatten();
        match &damage {
            Some(why) => (self.notify)(&format!("warning: the repository is damaged: {why}")),
            None => *next = Deadline::after(INSPECTION_INTERVAL.min(self.every)),
        }
        damage
    }

    /// `None` if it has the same data as the `recent` one.
    async fn save_snapshot(
        &self,
        connection: &Connection,
        fingerprint: Option<String>,
        recent: Option<&SnapshotManifest>,
        progress: &Progress,
    ) -> Result<Option<SnapshotManifest>, Failure> {
        let (own, from) = (self.clone(), connection.history.as_ref().map(|_| connection.endpoint.clone()));
        let (scratch, saved, fingerprint) = run_blocking(move || {
            let scratch = create_scratch_dir()?;
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
            let saved = runtime.block_on(own.receive_snapshot(from.as_deref(), &scratch));
            runtime.shutdown_background();
            let saved = saved?;
            let fingerprint = match own.target.backend.profile().backups.format {
                SnapshotFormat::Database => fingerprint,
                SnapshotFormat::ServerFiles => Some(saved.manifest.content.position()),
                SnapshotFormat::RaftArchive => {
                    read_archive_fingerprint(own.target.backend, &FileSource::open(saved.path.as_ref())?)
                        .map(|sum| format_hex(&sum[..8]))
                }
            };
            Ok::<_, Failure>((scratch, saved, fingerprint))
        })
        .await??;
        // After a restart, the member may have another history.
        if progress.connection.borrow().as_ref() != Some(connection) {
            return Err(Failure::failed("the connection for its changes broke meanwhile"));
        }
        if connection.history.is_none()
            && fingerprint.is_some()
            && recent.is_some_and(|recent| recent.fingerprint == fingerprint)
        {
            return Ok(None);
        }
        let (own, summary, manifest) = (
            self.clone(),
            saved.summary,
            SnapshotManifest { history: connection.history.clone(), fingerprint, ..saved.manifest },
        );
        run_blocking(move || {
            let _scratch = scratch;
            let options = StoreOptions { recipients: &own.recipients, name: None };
            let stored = own.repository.store_snapshot(saved.path.as_ref(), &manifest, &options)?;
            own.repository.remember_saved(&stored.file, &summary);
            Ok(Some(stored))
        })
        .await?
    }

    async fn receive_snapshot(
        &self,
        from: Option<&str>,
        scratch: &ClearTextDir,
    ) -> Result<SavedSnapshot, Failure> {
        let facts = &self.observe(crate::backend::Occasion::Backup).await.map_err(Failure::failed)?;
        let backend = open_backend(&self.target)?;
        let run = SaveRun {
            options: SaveOptions {
                from,
                all_members: false,
                force: false,
                accepts_loss: false,
                timeout: ASK_TIMEOUT,
                idle: IDLE_TIMEOUT,
            },
            watcher: self,
            target: &self.target,
            backend: backend.as_ref(),
            api: backend.snapshots().ok_or_else(|| Failure::usage("this system has no snapshots"))?,
            facts,
            quorum: assess_quorum(&facts.common),
            is_diverged: (self.has_diverged)(facts),
            origin: ClusterOrigin::from_facts(facts, &self.machine),
            earlier: &self.repository.read_recent(self.now())?,
            lost_backup: None,
        };
        let mut saved = Vec::new();
        let place =
            SnapshotDestination::Directory { dir: scratch.path().to_owned(), stem: self.target.name.clone() };
        run.save_snapshots(&place, &mut saved).await?;
        let mut saved = saved.pop().ok_or_else(|| Failure::failed("no member sends a snapshot"))?;
        if from.is_some() {
            saved.manifest.chosen = "its changes are shipped".to_owned();
        }
        Ok(saved)
    }
}
