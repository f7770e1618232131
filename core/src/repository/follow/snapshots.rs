//! The full snapshots of a follower. Each is saved on a thread of its own, so that changes are shipped meanwhile.

use super::{ASK_TIMEOUT, Complaint, Connection, Follower, Progress, TICK, run_blocking};
use crate::backend::etcd::Etcd;
use crate::backend::open_backend;
use crate::facts::BackendKind;
use crate::failure::Failure;
use crate::files::FileSource;
use crate::format::consul::read_archive_fingerprint;
use crate::offline::{ClusterOrigin, SnapshotManifest};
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

/// A snapshot is saved although nothing has changed: the check snapshot-age warns after a day.
const LONGEST_SKIP: Duration = Duration::from_secs(12 * 3600);

const IDLE_TIMEOUT: Duration = Duration::from_secs(30);

/// After a failure. The pause doubles: each attempt loads a member.
const PAUSES: (Duration, Duration) = (Duration::from_secs(1), Duration::from_secs(60));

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
        let (mut complaint, mut pause) = (Complaint::default(), PAUSES.0);
        loop {
            tokio::time::sleep(TICK).await;
            let Some(connection) = progress.connection.borrow().clone() else { continue };
            let saved = progress.saved.borrow().clone().filter(|saved| saved.history == connection.history);
            let is_due = saved.is_none() || next.remaining().is_zero();
            if !is_due && !next_look.remaining().is_zero() {
                continue;
            }
            next_look = Deadline::after(FINGERPRINT_INTERVAL.min(self.every));
            let fingerprint = self.fetch_fingerprint(&connection).await;
            let why = match &saved {
                None => "the first one",
                Some(saved) if fingerprint.is_some() && fingerprint != saved.fingerprint => {
                    "users or members have changed"
                }
                Some(_) if is_due => "it is due",
                Some(_) => continue,
            };
            let recent = saved.filter(|saved| why == "it is due" && self.measure_age(saved) < LONGEST_SKIP);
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
                    complaint.0 = None;
                    let Some(manifest) = stored else { continue };
                    let (name, size) =
                        (self.repository.name_file(&manifest.file), format_bytes(manifest.describe_file().0));
                    (self.notify)(&format!("saved {name}, {size}: {why}"));
                    progress.saved.replace(Some(manifest));
                }
                // Such as a right that is missing.
                Err(failure) if progress.saved.borrow().is_none() && pause >= PAUSES.1 => return failure,
                Err(failure) => {
                    complaint.raise(self, format!("no full snapshot was saved: {failure}"));
                    tokio::time::sleep(pause).await;
                    pause = (pause * 2).min(PAUSES.1);
                }
            }
        }
    }

    async fn fetch_fingerprint(&self, connection: &Connection) -> Option<String> {
        let etcd =
            Etcd::open(Some(&self.target).filter(|target| target.backend == BackendKind::Etcd)?.clone())
                .ok()?;
        Some(format_hex(
            &etcd.fetch_fingerprint(&connection.endpoint, Deadline::after(ASK_TIMEOUT)).await.ok()?[..8],
        ))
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
            let fingerprint = match own.target.backend {
                BackendKind::Etcd => fingerprint,
                BackendKind::Zookeeper => Some(saved.manifest.content.position()),
                BackendKind::Consul => read_archive_fingerprint(&FileSource::open(saved.path.as_ref())?)
                    .ok()
                    .map(|sum| format_hex(&sum[..8])),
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
        let (own, manifest) = (
            self.clone(),
            SnapshotManifest { history: connection.history.clone(), fingerprint, ..saved.manifest },
        );
        run_blocking(move || {
            let _scratch = scratch;
            own.repository
                .store_snapshot(
                    saved.path.as_ref(),
                    &manifest,
                    &StoreOptions { recipients: &own.recipients, name: None },
                )
                .map(Some)
        })
        .await?
    }

    async fn receive_snapshot(
        &self,
        from: Option<&str>,
        scratch: &ClearTextDir,
    ) -> Result<SavedSnapshot, Failure> {
        let facts = &self.observe().await.map_err(Failure::failed)?;
        let backend = open_backend(&self.target)?;
        let run = SaveRun {
            options: SaveOptions {
                from,
                all_members: false,
                force: false,
                timeout: ASK_TIMEOUT,
                idle: IDLE_TIMEOUT,
            },
            watcher: self,
            target: &self.target,
            backend: backend.as_ref(),
            api: backend.snapshots().ok_or_else(|| Failure::usage("this system has no snapshots"))?,
            facts,
            quorum: assess_quorum(&facts.common),
            origin: ClusterOrigin::from_facts(facts, &self.machine),
            earlier: &self.repository.read_recent(self.now())?,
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
