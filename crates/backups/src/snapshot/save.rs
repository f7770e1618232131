//! Takes a snapshot of one or several members, and describes each in its manifest.

mod choose;
mod failures;
pub(crate) mod own_files;

pub use choose::{ChooseError, MemberChoice, SnapshotCandidate, choose_member, rank_candidates};

use super::descent::choose_lineage;
use super::loss::choose_standing;
use super::{
    BackupSummary, ContainerDisk, HostDisk, SaveError, ServerFiles, SnapshotDestination, StoredSnapshot,
    UnnamedSnapshot, copy_server_files, describe_fall, find_previous, receive_archive,
    receive_server_snapshot, receive_snapshot,
};
use crate::backend::Backend;
use crate::backend::snapshots::{SnapshotSource, SnapshotStream, Snapshots};
use crate::error::ErrorChain;
use crate::facts::{Facts, Trouble, TroubleKind};
use crate::failure::Failure;
use crate::host::{Host, open_host};
use crate::offline::{ClusterOrigin, OtherMember, SnapshotContent, SnapshotManifest, manifest_path};
use crate::profile::SnapshotFormat;
use crate::quorum::Quorum;
use crate::target::Target;
use crate::transport::Deadline;
use failures::is_login_trouble;
use jiff::Timestamp;
use own_files::{find_container, find_server_files, require_snapshot_command};
use std::path::Path;
use std::time::Duration;

/// Longest time for copying the files of a server.
const COPY_TIMEOUT: Duration = Duration::from_secs(3600);

/// Where a member's data comes from.
enum OpenedSource {
    Stream(Box<dyn SnapshotStream>),
    /// A server's own files on its machine.
    Files {
        host: Box<dyn Host>,
        files: ServerFiles,
    },
    Container(ContainerDisk, ServerFiles),
}

impl OpenedSource {
    fn announced_bytes(&self) -> Option<u64> {
        match self {
            OpenedSource::Stream(stream) => stream.announced_bytes(),
            OpenedSource::Files { .. } | OpenedSource::Container(..) => None,
        }
    }
}

pub struct SaveOptions<'a> {
    /// Name, id or address of the member; else the best one.
    pub from: Option<&'a str>,
    pub all_members: bool,
    /// Whether a file that has the name is renamed.
    pub force: bool,
    /// Whether the operator states that the cluster is meant to lack data of its earlier backups.
    pub accepts_loss: bool,
    /// The time limit until the stream begins.
    pub timeout: Duration,
    /// Longest pause of the stream.
    pub idle: Duration,
}

/// What happens while a snapshot is saved. Text from servers is raw.
pub enum SaveEvent<'a> {
    /// A member gave no snapshot, and the next one is asked.
    Skipped {
        why: &'a str,
        next: &'a str,
    },
    Began {
        member: &'a SnapshotCandidate,
        announced_bytes: Option<u64>,
    },
    Received {
        bytes: u64,
        of: Option<u64>,
    },
    /// The stream has ended, whole or not.
    Ended,
    Verified {
        bytes: u64,
    },
    /// What fell sharply since the previous snapshot.
    Fell(&'a str),
    /// The cluster lacks data of this earlier snapshot.
    Behind(&'a str),
}

pub trait SaveWatcher {
    fn now(&self) -> Timestamp;
    fn show(&self, event: SaveEvent<'_>);
}

/// One saved snapshot.
#[derive(Debug, serde::Serialize, schemars::JsonSchema)]
pub struct SavedSnapshot {
    /// Where it is.
    pub path: String,
    /// Where its manifest is.
    pub manifest_path: String,
    /// What was there before, under its new name.
    pub set_aside: Option<String>,
    /// What fell sharply since the previous snapshot in the directory: revision, keys or size; `null` if nothing did.
    pub fall: Option<String>,
    /// The manifest.
    pub manifest: SnapshotManifest,
    /// To remember that it was verified.
    #[serde(skip)]
    pub summary: BackupSummary,
}

pub struct SaveRun<'r> {
    pub options: SaveOptions<'r>,
    pub watcher: &'r dyn SaveWatcher,
    pub target: &'r Target,
    pub backend: &'r dyn Backend,
    pub api: &'r dyn Snapshots,
    pub facts: &'r Facts,
    pub quorum: Quorum,
    /// Whether the checks find different data on the members.
    pub is_diverged: bool,
    pub origin: ClusterOrigin,
    /// The snapshots that were in the directory before this run, the newest first.
    pub earlier: &'r [StoredSnapshot],
    /// The backup that the cluster was found to be behind.
    pub lost_backup: Option<&'r str>,
}

/// Each attempt transfers a whole snapshot.
const STALE_ATTEMPTS: u32 = 5;

impl SaveRun<'_> {
    pub async fn save_snapshots(
        &self,
        place: &SnapshotDestination,
        saved: &mut Vec<SavedSnapshot>,
    ) -> Result<(), Failure> {
        let ranked = rank_candidates(self.facts).map_err(|error| self.choose_failure(error))?;
        if self.options.all_members {
            if self.target.backend.profile().backups.needs_leader {
                return Err(
                    Failure::usage("only the active server saves a snapshot").hint("leave out --all-members")
                );
            }
            for member in ranked {
                let place = add_member_to_name(place, &member.label);
                let choice = MemberChoice { member, why: "asked for with --all-members".into() };
                let source = self
                    .open_source(&choice)
                    .await
                    .map_err(|trouble| self.stream_failure(&choice, &trouble))?;
                saved.push(self.save_member(&choice, source, &place).await?);
            }
            return Ok(());
        }
        let best =
            choose_member(self.facts, self.options.from).map_err(|error| self.choose_failure(error))?;
        let best = self.prefer_login(best, &ranked);
        let (choice, source) = self.open_first_source(best, ranked).await?;
        saved.push(self.save_member(&choice, source, place).await?);
        Ok(())
    }

    /// A snapshot may need a login: a member that receives no credentials is used only if it was named.
    fn prefer_login(&self, best: MemberChoice, ranked: &[SnapshotCandidate]) -> MemberChoice {
        let logs_in = |member: &&SnapshotCandidate| self.backend.sends_credentials_to(&member.endpoint);
        if self.options.from.is_some() || logs_in(&&best.member) {
            return best;
        }
        match ranked.iter().find(logs_in) {
            Some(member) => {
                MemberChoice { member: member.clone(), why: "the best of those that get a login".into() }
            }
            None => best,
        }
    }

    /// Skips a member that does not answer, or a learner whose version serves no snapshots, unless it was named.
    async fn open_first_source(
        &self,
        best: MemberChoice,
        ranked: Vec<SnapshotCandidate>,
    ) -> Result<(MemberChoice, OpenedSource), Failure> {
        let others = ranked
            .into_iter()
            .filter(|member| member.id != best.member.id)
            .map(|member| MemberChoice { member, why: "the best of those that open a stream".into() });
        let mut first: Option<Failure> = None;
        for choice in std::iter::once(best.clone()).chain(others) {
            if let Some(failure) = &first {
                self.watcher
                    .show(SaveEvent::Skipped { why: &failure.to_string(), next: &choice.member.label });
            }
            match self.open_source(&choice).await {
                Ok(source) => return Ok((choice, source)),
                Err(trouble) => {
                    let failure = self.stream_failure(&choice, &trouble);
                    if self.options.from.is_some() || is_login_trouble(&trouble) {
                        return Err(failure);
                    }
                    first.get_or_insert(failure);
                }
            }
        }
        Err(first.unwrap_or_else(|| Failure::failed("no member sends a snapshot")))
    }

    async fn open_source(&self, choice: &MemberChoice) -> Result<OpenedSource, Trouble> {
        if self.target.backend.profile().backups.format == SnapshotFormat::ServerFiles {
            if let Some((platform, container)) = find_container(self.target, self.facts, &choice.member) {
                let opened =
                    ContainerDisk::open(platform, container, Deadline::after(self.options.idle)).await;
                let (disk, files) = opened.map_err(|why| Trouble::new(TroubleKind::HostUnreachable, why))?;
                return Ok(OpenedSource::Container(disk, files));
            }
            if let Some((host, files)) = find_server_files(self.target, self.facts, &choice.member) {
                let host = open_host(&host)
                    .map_err(|error| Trouble::new(TroubleKind::HostUnreachable, ErrorChain::from(error)))?;
                return Ok(OpenedSource::Files { host, files });
            }
            require_snapshot_command(&choice.member)?;
        }
        self.open_stream(choice).await.map(OpenedSource::Stream)
    }

    async fn open_stream(&self, choice: &MemberChoice) -> Result<Box<dyn SnapshotStream>, Trouble> {
        let connect = Deadline::after(self.options.timeout);
        let source = if self.wants_own_data() { SnapshotSource::Member } else { SnapshotSource::Cluster };
        self.api.open_stream(&choice.member.endpoint, source, connect, self.options.idle).await
    }

    /// Whether the data of one member is asked for, or there is no leader that could give more, or the leader has wrong data.
    fn wants_own_data(&self) -> bool {
        let is_leader_wrong =
            self.quorum.leader.as_ref().is_some_and(|id| choose::is_outvoted(self.facts, id));
        self.options.from.is_some()
            || self.options.all_members
            || !self.quorum.state.is_serving()
            || is_leader_wrong
    }

    async fn receive(
        &self,
        source: &mut OpenedSource,
        dir: &Path,
        progress: &mut dyn FnMut(u64, Option<u64>),
    ) -> Result<UnnamedSnapshot, SaveError> {
        match (source, self.target.backend.profile().backups.format) {
            (OpenedSource::Files { host, files }, _) => {
                let deadline = Deadline::after(COPY_TIMEOUT);
                copy_server_files(&HostDisk(host.as_ref()), files, dir, deadline, progress).await
            }
            (OpenedSource::Container(disk, files), _) => {
                copy_server_files(disk, files, dir, Deadline::after(COPY_TIMEOUT), progress).await
            }
            (OpenedSource::Stream(stream), SnapshotFormat::Database) => {
                receive_snapshot(stream.as_mut(), dir, progress).await.map(UnnamedSnapshot::from)
            }
            (OpenedSource::Stream(stream), SnapshotFormat::RaftArchive) => {
                receive_archive(self.target.backend, stream.as_mut(), dir, progress).await
            }
            (OpenedSource::Stream(stream), SnapshotFormat::ServerFiles) => {
                receive_server_snapshot(stream.as_mut(), dir, progress).await
            }
        }
    }

    /// A load balancer can pass the request to a standby of OpenBao, which sends its own copy, however old that is.
    async fn receive_fresh(
        &self,
        choice: &MemberChoice,
        mut source: OpenedSource,
        dir: &Path,
    ) -> Result<UnnamedSnapshot, Failure> {
        let must_be_fresh = self.target.backend.profile().backups.needs_leader && !self.wants_own_data();
        let mut attempts = 1;
        loop {
            self.watcher
                .show(SaveEvent::Began { member: &choice.member, announced_bytes: source.announced_bytes() });
            let mut update = |bytes, of| self.watcher.show(SaveEvent::Received { bytes, of });
            let received = self.receive(&mut source, dir, &mut update).await;
            self.watcher.show(SaveEvent::Ended);
            let received = received.map_err(|error| self.save_failure(choice, error))?;
            let stale =
                received.content.raft_index.filter(|index| must_be_fresh && *index < choice.member.applied);
            let Some(index) = stale else { return Ok(received) };
            if attempts == STALE_ATTEMPTS {
                let SnapshotCandidate { label, applied, .. } = &choice.member;
                return Err(Failure::failed(format!(
                    "each snapshot came from a standby: the last one ends at index {index}, but {label} is at {applied}; nothing was saved"
                ))
                .hint("give the addresses of the servers instead of a load balancer, or one that leads only to the active server"));
            }
            attempts += 1;
            source =
                self.open_source(choice).await.map_err(|trouble| self.stream_failure(choice, &trouble))?;
        }
    }

    async fn save_member(
        &self,
        choice: &MemberChoice,
        source: OpenedSource,
        place: &SnapshotDestination,
    ) -> Result<SavedSnapshot, Failure> {
        let taken_at = self.watcher.now();
        let began = Deadline::after(Duration::ZERO);
        let mut received = self.receive_fresh(choice, source, place.directory()).await?;
        received.hand_to_owner(place.directory(), self.target);
        let landmarks = std::mem::take(&mut received.landmarks);
        let bytes = received.content.size_bytes;
        let mut manifest = None;
        let stored = received.save_with_manifest(place, taken_at, self.options.force, |content, name| {
            let mut made = self.build_manifest(choice, content, name, taken_at, began.elapsed_ms() as u64);
            made.lineage = Some(choose_lineage(&made, &landmarks, self.earlier));
            made.standing = choose_standing(&made, self.earlier, self.options.accepts_loss, self.lost_backup);
            manifest = Some(made.clone());
            made
        })?;
        self.watcher.show(SaveEvent::Verified { bytes });
        let manifest = manifest.ok_or_else(|| Failure::failed("no manifest was made"))?;
        if let Some(lost) = manifest.standing.as_ref().and_then(|standing| standing.behind.as_ref()) {
            self.watcher.show(SaveEvent::Behind(lost));
        }
        let shown = |path: &Path| path.display().to_string();
        Ok(SavedSnapshot {
            manifest_path: shown(&manifest_path(&stored.path)),
            path: shown(&stored.path),
            set_aside: stored.set_aside.as_deref().map(shown),
            fall: self.report_fall(&manifest),
            manifest,
            summary: BackupSummary::from_landmarks(&landmarks),
        })
    }

    fn report_fall(&self, manifest: &SnapshotManifest) -> Option<String> {
        let (file, previous) = find_previous(self.earlier, &self.origin)?;
        let fall = format!("{} since {file}", describe_fall(previous, manifest)?);
        if !self.options.accepts_loss {
            self.watcher.show(SaveEvent::Fell(&fall));
        }
        Some(fall)
    }

    fn count_znodes(&self, member: &SnapshotCandidate) -> Option<u64> {
        let server =
            self.facts.native.zookeeper()?.find_server(self.facts.common.find_member(&member.id)?)?;
        server.srvr.known()?.nodes
    }

    fn build_manifest(
        &self,
        choice: &MemberChoice,
        mut content: SnapshotContent,
        file: String,
        at: Timestamp,
        ms: u64,
    ) -> SnapshotManifest {
        let member = &choice.member;
        let all = rank_candidates(self.facts).unwrap_or_default();
        let newest = all.iter().map(|member| member.applied).max().unwrap_or(0);
        let others = all.iter().filter(|other| other.id != member.id).map(|other| OtherMember {
            member: other.label.clone(),
            member_id: other.id.clone(),
            raft_applied: other.applied,
            revision: other.revision,
        });
        if content.raft_term == 0 {
            content.raft_term = member.term;
        }
        SnapshotManifest {
            schema: crate::offline::MANIFEST_SCHEMA.to_owned(),
            file,
            cluster: self.facts.cluster.clone(),
            cluster_id: member.cluster_id.clone(),
            origin: Some(self.origin.traits.clone()),
            member: member.label.clone(),
            member_id: member.id.clone(),
            endpoint: member.endpoint.clone(),
            role: member.role.name().to_owned(),
            chosen: choice.why.clone(),
            behind_entries: newest.saturating_sub(content.raft_index.unwrap_or(member.applied)),
            others: others.collect(),
            quorum: self.quorum.state.name().to_owned(),
            diverged: self.is_diverged,
            server_version: member.version.clone(),
            content,
            znodes: self.count_znodes(member),
            verified: true,
            taken_at: at.strftime("%Y-%m-%dT%H:%M:%SZ").to_string(),
            duration_ms: ms,
            quorate: env!("CARGO_PKG_VERSION").to_owned(),
            stored: None,
            history: None,
            fingerprint: None,
            lineage: None,
            standing: None,
            salvaged: None,
        }
    }
}

fn add_member_to_name(place: &SnapshotDestination, member: &str) -> SnapshotDestination {
    match place {
        SnapshotDestination::Directory { dir, stem } => {
            SnapshotDestination::Directory { dir: dir.clone(), stem: format!("{stem}-{member}") }
        }
        file => file.clone(),
    }
}
