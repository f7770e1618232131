//! Writes what damaged files still have as an ordinary snapshot, and states what it lacks. The files are only read.

mod consul;
mod error;
mod etcd;
mod report;
mod vault;
mod zookeeper;

pub use error::SalvageError;
pub use report::{
    ComparedBackup, KubernetesDoubts, SalvageReport, describe_doubt, describe_loss, describe_proof,
};

use super::error::{SaveError, file_error};
use super::placement::{SnapshotDestination, UnnamedSnapshot};
use super::temporary::{TemporaryFile, remove_abandoned_files};
use crate::facts::{BackendKind, SalvageMark, SalvageVerdict};
use crate::files::FileSource;
use crate::format::etcd::read_digest;
use crate::format::source::Source;
use crate::interrupt::RemovalOnSignal;
use crate::lab::servers::ServerSearch;
use crate::offline::{
    ClusterTraits, MANIFEST_SCHEMA, SnapshotContent, SnapshotManifest, detect_backend, find_server_on,
    manifest_path, verify_archive,
};
use crate::profile::SnapshotFormat;
use jiff::Timestamp;
use std::io::{BufWriter, Write};
use std::path::{Path, PathBuf};

pub struct SalvageRequest<'a> {
    /// Several only for members of one etcd cluster.
    pub sources: &'a [PathBuf],
    pub log_dir: Option<&'a Path>,
    pub file: &'a Path,
    /// Leaves out the entries that may never have had a majority.
    pub is_confirmed_only: bool,
    pub now: Timestamp,
    /// Where to look for the server that applies a Consul log.
    pub search: ServerSearch<'a>,
    /// The path of this program.
    pub quorate: &'a Path,
    pub progress: &'a dyn Fn(SalvageStep, u64),
}

/// What is being done. The number beside it is of the bytes that were read for that so far.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SalvageStep {
    Reading,
    Writing,
    Verifying,
}

/// What the salvage of one system gives.
struct Rescued {
    snapshot: UnnamedSnapshot,
    verdict: SalvageVerdict,
    notes: Vec<String>,
    cluster_id: String,
    origin: ClusterTraits,
}

/// A name for the result, as advice gives it.
pub fn name_salvaged_file(backend: BackendKind) -> &'static str {
    match backend.profile().backups.format {
        SnapshotFormat::Database => "rescued.db",
        SnapshotFormat::RaftArchive => "rescued.snap",
        SnapshotFormat::ServerFiles => "rescued",
    }
}

/// Where the command lists what is missing or doubtful.
pub fn name_loss_file(snapshot: &Path) -> PathBuf {
    let mut path = snapshot.as_os_str().to_owned();
    path.push(".loss.json");
    path.into()
}

impl SalvageRequest<'_> {
    pub async fn run(&self) -> Result<SalvageReport, SalvageError> {
        let place = SnapshotDestination::File(self.file.to_owned());
        let backend = self.check(&place)?;
        remove_abandoned_files(place.directory());
        let (source, dir) = (&self.sources[0], place.directory());
        let rescued = match backend {
            BackendKind::Etcd => etcd::salvage(self, dir)?,
            BackendKind::Zookeeper => zookeeper::salvage(self, source, dir)?,
            BackendKind::Consul => consul::salvage(self, source, dir).await?,
            BackendKind::Vault => vault::salvage(source, self.is_confirmed_only, dir)?,
        };
        let Rescued { snapshot, mut verdict, notes, cluster_id, origin } = rescued;
        if !verdict.is_complete() && verdict.loss.is_empty() {
            verdict.loss.other.push("No rule proves the state that the snapshot builds on.".to_owned());
        }
        let content = snapshot.content.clone();
        let file = self.file.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let sources = self.sources.iter().map(|path| path.display().to_string()).collect();
        let mark = SalvageMark { sources, loss: describe_loss(&verdict.loss, &content) };
        let manifest = self.describe(content, file, cluster_id, origin, mark);
        snapshot.save_with_manifest(&place, self.now, false, |_, _| manifest.clone())?;
        Ok(SalvageReport::new(self.file, manifest, verdict, notes))
    }

    fn check(&self, place: &SnapshotDestination) -> Result<BackendKind, SalvageError> {
        let dir = place
            .directory()
            .canonicalize()
            .map_err(|_| SalvageError::NoDirectory(place.directory().to_owned()))?;
        let mut backends = Vec::new();
        for source in self.sources.iter().map(PathBuf::as_path).chain(self.log_dir) {
            let full = source.canonicalize().map_err(|error| SalvageError::from_unopened(source, error))?;
            if dir.starts_with(&full) {
                return Err(SalvageError::InsideSource(source.to_owned()));
            }
            if let Some(holder) = find_server_on(source) {
                return Err(SalvageError::InUse { path: source.to_owned(), holder });
            }
            // By its name alone, a damaged `snapshot.db` is one of ZooKeeper.
            let is_database = source.is_file() && source.extension().is_some_and(|ending| ending == "db");
            let found = detect_backend(source).filter(|found| {
                !is_database || found.profile().backups.format != SnapshotFormat::ServerFiles
            });
            backends.push(found.unwrap_or(BackendKind::Etcd));
        }
        let written = [self.file.to_owned(), manifest_path(self.file), name_loss_file(self.file)];
        if let Some(taken) = written.into_iter().find(|path| path.symlink_metadata().is_ok()) {
            return Err(SalvageError::Exists(taken));
        }
        place.check_writable(false)?;
        let backend = backends.first().copied().unwrap_or(BackendKind::Etcd);
        let are_of_etcd = backends
            .iter()
            .take(self.sources.len())
            .all(|one| one.profile().backups.format == SnapshotFormat::Database);
        if self.sources.len() != 1 && (!are_of_etcd || self.log_dir.is_some()) {
            return Err(SalvageError::SeveralSources);
        }
        if self.log_dir.is_some() && !backend.profile().files.has_log_dir {
            return Err(SalvageError::NoLogDir(backend));
        }
        if !are_of_etcd && !self.sources[0].is_dir() {
            return Err(SalvageError::NeedsDirectory(self.sources[0].clone(), backend));
        }
        Ok(backend)
    }

    fn describe(
        &self,
        content: SnapshotContent,
        file: String,
        cluster_id: String,
        origin: ClusterTraits,
        mark: SalvageMark,
    ) -> SnapshotManifest {
        SnapshotManifest {
            schema: MANIFEST_SCHEMA.to_owned(),
            file,
            cluster: String::new(),
            cluster_id,
            origin: Some(origin),
            lineage: None,
            standing: None,
            member: String::new(),
            member_id: String::new(),
            endpoint: String::new(),
            role: "leaderless".to_owned(),
            chosen: "salvaged from damaged files".to_owned(),
            content,
            znodes: None,
            behind_entries: 0,
            others: Vec::new(),
            quorum: "lost".to_owned(),
            server_version: String::new(),
            verified: true,
            taken_at: self.now.strftime("%Y-%m-%dT%H:%M:%SZ").to_string(),
            duration_ms: 0,
            quorate: env!("CARGO_PKG_VERSION").to_owned(),
            stored: None,
            history: None,
            fingerprint: None,
            diverged: false,
            salvaged: Some(mark),
        }
    }
}

/// Writes an archive of HashiCorp's Raft, and reads it again as any other.
fn write_archive(
    backend: BackendKind,
    dir: &Path,
    write: impl FnOnce(&mut dyn Write) -> std::io::Result<()>,
) -> Result<UnnamedSnapshot, SalvageError> {
    let temporary = TemporaryFile::create(dir).map_err(|error| file_error("create a file in", dir, error))?;
    let _removal = RemovalOnSignal::register(temporary.path());
    let failed = |error| file_error("write to", dir, error);
    write(&mut BufWriter::with_capacity(super::WRITE_BYTES, temporary.file())).map_err(failed)?;
    temporary.file().sync_all().map_err(failed)?;
    let written = temporary.file().try_clone().and_then(FileSource::from_open_file).map_err(failed)?;
    let (content, landmarks) = verify_archive(backend, &written).map_err(SalvageError::Unusable)?;
    let (_, sha256) = read_digest(&written)?;
    let content = SnapshotContent { size_bytes: written.len(), sha256, ..content };
    Ok(UnnamedSnapshot { temporary: temporary.into(), content, landmarks })
}

impl From<SaveError> for SalvageError {
    fn from(error: SaveError) -> SalvageError {
        match error {
            SaveError::Incomplete(why) => SalvageError::Unusable(why),
            SaveError::Exists(path) => SalvageError::Exists(path),
            error => SalvageError::Save(error),
        }
    }
}
