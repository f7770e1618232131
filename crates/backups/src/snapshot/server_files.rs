//! A ZooKeeper server's files as a snapshot: a data directory with which a server starts. Copied while the server runs: first a
//! snapshot, then the logs that hold everything since it began, then the small files. Reads the host, and never writes there.

use super::compare::{KeySource, hash_parts};
use super::error::{SaveError, file_error};
use super::placement::UnnamedSnapshot;
use super::repair_fuzzy::CopiedSnapshot;
use super::server_disk::{ServerConfig, ServerDisk};
use super::stream::{RESERVED_FREE_BYTES, check_free_space};
use super::temporary::{TemporaryDirectory, TemporaryItem};
use super::trim_log::trim_log;
use crate::backend::snapshots::SnapshotStream;
use crate::error::{ErrorChain, ErrorContext, bail, format_err};
use crate::facts::{BackendKind, FilesVerdict, ZookeeperFiles};
use crate::files::FileSource;
use crate::format::etcd::read_digest;
use crate::format::source::{Damage, Location};
use crate::format::zookeeper::{
    FileName, NodeHandler, Zxid, read_log_nodes, read_snapshot_nodes, summarize_snapshot,
};
use crate::host::HostError;
use crate::offline::zookeeper::read_zookeeper_files;
use crate::offline::{SnapshotContent, SnapshotFile, hash_listing};
use crate::transport::Deadline;
use crate::trust;
use std::fs::File;
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

/// The directory with snapshots and logs in a `dataDir` or `dataLogDir`.
pub(super) const VERSION_DIR: &str = "version-2";
const EPOCH_FILES: [&str; 2] = ["currentEpoch", "acceptedEpoch"];
/// The name of the copied configuration.
const CONFIG: &str = "zoo.cfg";
/// A server removes old files meanwhile: then all is copied again.
const MAX_ATTEMPTS: usize = 3;

/// Where a server has its files.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServerFiles {
    pub data_dir: PathBuf,
    /// The `dataLogDir`, if it is another directory.
    pub log_dir: Option<PathBuf>,
}

impl ServerFiles {
    pub(crate) fn find_log_dir(&self, config: Option<&ServerConfig>) -> PathBuf {
        let in_config = || config?.settings.get("dataLogDir").map(PathBuf::from);
        self.log_dir.clone().or_else(in_config).unwrap_or_else(|| self.data_dir.clone())
    }
}

/// Copies the files of a server into a new directory in `dir`, and verifies them together.
pub async fn copy_server_files(
    disk: &dyn ServerDisk,
    files: &ServerFiles,
    dir: &Path,
    deadline: Deadline,
    progress: &mut dyn FnMut(u64, Option<u64>),
) -> Result<UnnamedSnapshot, SaveError> {
    let mut attempt = 1;
    loop {
        let mut copy = FileCopy::create(disk, dir, deadline, progress)?;
        match copy.copy_all(files).await {
            Err(SaveError::Host(HostError::NotFound(_))) if attempt < MAX_ATTEMPTS => attempt += 1,
            Err(error) => return Err(error),
            Ok(()) => return finish_directory(copy.made),
        }
    }
}

/// Receives what the AdminServer sends: one snapshot, which is whole only if nothing was written while it was made.
pub async fn receive_server_snapshot(
    stream: &mut dyn SnapshotStream,
    dir: &Path,
    progress: &mut dyn FnMut(u64, Option<u64>),
) -> Result<UnnamedSnapshot, SaveError> {
    check_free_space(dir, RESERVED_FREE_BYTES)?;
    let made = create_directory(dir)?;
    let zxid = Zxid(stream.position().unwrap_or_default());
    let path = made.path().join(VERSION_DIR).join(format!("snapshot.{:x}", zxid.0));
    let mut file = create_file(&path)?;
    let mut piece = Vec::new();
    let mut got = 0;
    while stream.next(&mut piece).await.map_err(SaveError::Trouble)? {
        file.write_all(&piece).map_err(|error| file_error("write to", &path, error))?;
        got += piece.len() as u64;
        progress(got, stream.announced_bytes());
        check_free_space(dir, RESERVED_FREE_BYTES)?;
        piece.clear();
    }
    drop(file);
    finish_directory(made)
}

/// No server starts with an epoch that is not a number. Without the files, it takes both epochs from its last transaction.
fn drop_unreadable_epochs(copy: &Path) -> Result<(), SaveError> {
    let files: Vec<PathBuf> =
        EPOCH_FILES.iter().map(|name| copy.join(name)).filter(|file| file.exists()).collect();
    let is_number = |text: String| text.lines().next().is_some_and(|line| line.parse::<i64>().is_ok());
    if files.iter().all(|file| trust::read_text(file).is_ok_and(is_number)) {
        return Ok(());
    }
    files
        .iter()
        .try_for_each(|file| std::fs::remove_file(file).map_err(|error| file_error("remove", file, error)))
}

pub(super) fn create_directory(dir: &Path) -> Result<TemporaryDirectory, SaveError> {
    let made =
        TemporaryDirectory::create(dir).map_err(|error| file_error("create a directory in", dir, error))?;
    let inside = made.path().join(VERSION_DIR);
    std::fs::DirBuilder::new()
        .mode(0o700)
        .create(&inside)
        .map_err(|error| file_error("create", &inside, error))?;
    Ok(made)
}

pub(super) fn create_file(path: &Path) -> Result<File, SaveError> {
    File::options()
        .write(true)
        .create_new(true)
        .mode(0o600)
        .open(path)
        .map_err(|error| file_error("create", path, error))
}

struct FileCopy<'a> {
    disk: &'a dyn ServerDisk,
    made: TemporaryDirectory,
    deadline: Deadline,
    progress: &'a mut dyn FnMut(u64, Option<u64>),
    copied_bytes: u64,
}

impl<'a> FileCopy<'a> {
    fn create<'p: 'a>(
        disk: &'a dyn ServerDisk,
        dir: &Path,
        deadline: Deadline,
        progress: &'a mut (dyn FnMut(u64, Option<u64>) + 'p),
    ) -> Result<FileCopy<'a>, SaveError> {
        let made = create_directory(dir)?;
        Ok(FileCopy { disk, made, deadline, progress, copied_bytes: 0 })
    }

    async fn copy_all(&mut self, files: &ServerFiles) -> Result<(), SaveError> {
        let config = self.disk.find_config(files, self.deadline).await?;
        let is_log_dir_known = files.log_dir.is_some() || config.is_some();
        let log_dir = files.find_log_dir(config.as_ref());
        let snapshot = self.copy_newest_snapshot(&files.data_dir.join(VERSION_DIR)).await?;
        let logs = self.copy_logs(&log_dir.join(VERSION_DIR), snapshot.zxid).await?;
        if logs.is_empty() && !is_log_dir_known {
            return Err(SaveError::Incomplete(format_err!(
                "there is no transaction log in {}, and the server's zoo.cfg was not found: set `wal_dir` of the member in \
                 the config file to its `dataLogDir`; if it has none, to {}",
                log_dir.display(),
                files.data_dir.display()
            )));
        }
        snapshot.repair(&logs)?;
        self.copy_small_files(files, config).await
    }

    async fn copy_small_files(
        &mut self,
        files: &ServerFiles,
        config: Option<ServerConfig>,
    ) -> Result<(), SaveError> {
        let data = files.data_dir.join(VERSION_DIR);
        // A server writes the accepted epoch first: the copy must not have an older one than the current epoch.
        for name in EPOCH_FILES {
            self.copy_if_exists(&data.join(name), &Path::new(VERSION_DIR).join(name)).await?;
        }
        drop_unreadable_epochs(&self.made.path().join(VERSION_DIR))?;
        self.copy_if_exists(&files.data_dir.join("myid"), Path::new("myid")).await?;
        let Some(config) = config else { return Ok(()) };
        self.copy_file(&config.path, Path::new(CONFIG)).await?;
        if let Some(dynamic) = config.settings.get("dynamicConfigFile").map(Path::new)
            && let Some(name) = dynamic.file_name().filter(|name| *name != CONFIG && *name != "myid")
        {
            self.copy_if_exists(dynamic, Path::new(name)).await?;
        }
        Ok(())
    }

    /// The newest that is whole: a server may be writing a newer one.
    async fn copy_newest_snapshot(&mut self, from: &Path) -> Result<CopiedSnapshot, SaveError> {
        let snapshots = self.list(from, |name| match name {
            FileName::Snapshot(zxid, _) => Some(zxid),
            FileName::Log(_) => None,
        });
        let mut found = snapshots.await?;
        let mut why = "there is no snapshot".to_owned();
        while let Some((zxid, name)) = found.pop() {
            let below = Path::new(VERSION_DIR).join(&name);
            self.copy_file(&from.join(&name), &below).await?;
            let copy = self.made.path().join(&below);
            let source = FileSource::open(&copy).map_err(|error| file_error("read", &copy, error))?;
            let Some(FileName::Snapshot(_, compression)) = FileName::parse(&name) else { continue };
            let summary = summarize_snapshot(&source, compression);
            let Some(damage) = &summary.damage else {
                return Ok(CopiedSnapshot { path: copy, zxid, compression, summary });
            };
            why = format!("{name}, {damage}");
            std::fs::remove_file(&copy).map_err(|error| file_error("remove", &copy, error))?;
        }
        Err(SaveError::Incomplete(format_err!("{}: {why}", from.display())))
    }

    /// From the log on that a server opens when it has everything up to `zxid`; returns the copies.
    async fn copy_logs(&mut self, from: &Path, zxid: Zxid) -> Result<Vec<PathBuf>, SaveError> {
        let logs = self.list(from, |name| match name {
            FileName::Log(zxid) => Some(zxid),
            FileName::Snapshot(..) => None,
        });
        let logs = logs.await?;
        let first = logs.iter().rposition(|(first, _)| *first <= zxid).unwrap_or(0);
        let mut copies = Vec::new();
        for (_, name) in &logs[first.min(logs.len())..] {
            let below = Path::new(VERSION_DIR).join(name);
            self.copy_file(&from.join(name), &below).await?;
            copies.push(trim_log(&self.made.path().join(&below), zxid)?);
        }
        Ok(copies)
    }

    /// Files of one kind, oldest first.
    async fn list(
        &self,
        dir: &Path,
        select: impl Fn(FileName) -> Option<Zxid>,
    ) -> Result<Vec<(Zxid, String)>, SaveError> {
        let names = self.disk.list_dir(dir, self.deadline).await.map_err(SaveError::Host)?;
        let names = names.into_iter().filter_map(|name| name.into_string().ok());
        let names = names.filter(|name| !FileName::is_temporary(name));
        let mut found: Vec<(Zxid, String)> =
            names.filter_map(|name| Some((select(FileName::parse(&name)?)?, name))).collect();
        found.sort();
        Ok(found)
    }

    async fn copy_if_exists(&mut self, from: &Path, below: &Path) -> Result<(), SaveError> {
        let there = self.disk.find_size(from, self.deadline).await.map_err(SaveError::Host)?;
        if there.is_some() { self.copy_file(from, below).await } else { Ok(()) }
    }

    async fn copy_file(&mut self, from: &Path, below: &Path) -> Result<(), SaveError> {
        let size = self.disk.find_size(from, self.deadline).await.map_err(SaveError::Host)?;
        let size = size.unwrap_or(0);
        check_free_space(self.made.path(), size.saturating_add(RESERVED_FREE_BYTES))?;
        let file = create_file(&self.made.path().join(below))?;
        self.disk.fetch_file(from, &file, self.deadline).await.map_err(SaveError::Host)?;
        self.copied_bytes += file.metadata().map_err(|error| file_error("read", below, error))?.len();
        (self.progress)(self.copied_bytes, None);
        Ok(())
    }
}

/// Verifies the directory as a server would read it, and makes it durable.
pub(super) fn finish_directory(made: TemporaryDirectory) -> Result<UnnamedSnapshot, SaveError> {
    let root = made.path();
    // One waits for the disk while the other computes.
    let mut files = Ok(Vec::new());
    let read = std::thread::scope(|threads| {
        threads.spawn(|| files = describe_files(root));
        read_zookeeper_files(root, None)
    });
    let read = read.map_err(|error| SaveError::Incomplete(error.into()))?;
    let last = check_files(&read).map_err(SaveError::Incomplete)?;
    let files = files.map_err(|error| file_error("read", root, error))?;
    let sync = |path: &Path| trust::open_directory(path)?.sync_all();
    sync(&root.join(VERSION_DIR))
        .and_then(|()| sync(root))
        .map_err(|error| file_error("sync", root, error))?;
    let content = SnapshotContent {
        raft_term: last.epoch(),
        keys: read.tree.as_ref().map_or(0, |tree| tree.nodes),
        size_bytes: files.iter().map(|file| file.size_bytes).sum(),
        sha256: hash_listing(&files),
        files,
        ..SnapshotContent::new(BackendKind::Zookeeper, last.0)
    };
    Ok(UnnamedSnapshot { temporary: TemporaryItem::Directory(made), content, landmarks: read.landmarks })
}

/// The last transaction, if a server starts with all of them.
fn check_files(read: &ZookeeperFiles) -> Result<Zxid, ErrorChain> {
    if let Some(damage) = read.find_harmful_damage() {
        bail!("{}: {}", damage.at, damage.what);
    }
    let start = read.start.as_ref().context("it is not a data directory")?;
    if !start.risks.is_empty() {
        return Err(ErrorChain::msg(start.risks.describe().join("; ")));
    }
    let parse = |zxid: &str| u64::from_str_radix(zxid.trim_start_matches("0x"), 16).map(Zxid);
    let last = parse(&start.last_zxid)?;
    let ended = read.snapshots.first().and_then(|snapshot| parse(snapshot.ended_at.as_ref()?).ok());
    if ended.is_some_and(|ended| ended > last) {
        bail!("transactions were applied while the server wrote it, and its log is not here");
    }
    match read.verdict {
        FilesVerdict::Damaged if read.damages.is_empty() => Err(format_err!("it is damaged")),
        FilesVerdict::Damaged | FilesVerdict::Sound | FilesVerdict::Undecided => Ok(last),
    }
}

/// The nodes of a copied data directory: those of its snapshot, changed by its logs.
pub struct ZookeeperNodes {
    pub dir: PathBuf,
}

impl KeySource for ZookeeperNodes {
    fn for_each_key(&self, take: &mut dyn FnMut(&[u8], Option<u64>)) -> Result<(), Damage> {
        let dir = self.dir.join(VERSION_DIR);
        let unreadable =
            |error: io::Error| Damage::new(Location::File, format!("{}: {error}", dir.display()));
        let mut snapshots = Vec::new();
        let mut logs = Vec::new();
        for entry in std::fs::read_dir(&dir).map_err(unreadable)? {
            let path = entry.map_err(unreadable)?.path();
            match path.file_name().and_then(|name| FileName::parse(name.to_str()?)) {
                Some(FileName::Snapshot(zxid, compression)) => snapshots.push((zxid, path, compression)),
                Some(FileName::Log(zxid)) => logs.push((zxid, path)),
                None => {}
            }
        }
        let newest = snapshots.into_iter().max_by_key(|(zxid, ..)| *zxid);
        let (zxid, path, compression) = newest
            .ok_or_else(|| Damage::new(Location::File, format!("{} has no snapshot", dir.display())))?;
        let take: &mut NodeHandler<'_> = &mut |path, written| {
            let state = written.map(|(zxid, time)| hash_parts(&[&zxid.to_le_bytes(), &time.to_le_bytes()]));
            // Each server writes this node when it starts, without a transaction.
            if path != b"/zookeeper/config" {
                take(path, state);
            }
        };
        read_snapshot_nodes(&FileSource::open(&path).map_err(unreadable)?, compression, take)?;
        logs.sort();
        for (_, path) in logs {
            read_log_nodes(&FileSource::open(&path).map_err(unreadable)?, zxid.0, take)?;
        }
        Ok(())
    }
}

/// All files below a directory, sorted by path. Each is synced.
pub(crate) fn describe_files(root: &Path) -> io::Result<Vec<SnapshotFile>> {
    let mut files = Vec::new();
    let mut dirs = vec![PathBuf::new()];
    while let Some(below) = dirs.pop() {
        for entry in std::fs::read_dir(root.join(&below))? {
            let entry = entry?;
            let path = below.join(entry.file_name());
            if entry.file_type()?.is_dir() {
                dirs.push(path);
                continue;
            }
            let file = trust::open_regular(&root.join(&path))?;
            file.sync_all()?;
            let source = FileSource::from_open_file(file)?;
            let (_, sha256) = read_digest(&source).map_err(|damage| io::Error::other(damage.to_string()))?;
            let size_bytes = crate::format::source::Source::len(&source);
            files.push(SnapshotFile { path: path.display().to_string(), size_bytes, sha256 });
        }
    }
    files.sort_by(|a, b| a.path.cmp(&b.path));
    Ok(files)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::host::local::LocalHost;
    use std::time::Duration;

    /// Begun and ended at 0x8e.
    const SNAPSHOT: &[u8] = include_bytes!("../../../../tests/data/zookeeper/snapshot.8e");

    #[tokio::test]
    async fn files_without_a_log_are_no_backup_unless_its_place_is_known() {
        let home = tempfile::tempdir().expect("a directory");
        let data_dir = home.path().join("data");
        std::fs::create_dir_all(data_dir.join(VERSION_DIR)).expect("directories");
        std::fs::write(data_dir.join(VERSION_DIR).join("snapshot.8e"), SNAPSHOT).expect("written");
        let to = home.path().join("to");
        std::fs::create_dir(&to).expect("a directory");
        let copy = async |log_dir: Option<PathBuf>| {
            let files = ServerFiles { data_dir: data_dir.clone(), log_dir };
            let deadline = Deadline::after(Duration::from_secs(30));
            copy_server_files(&crate::snapshot::HostDisk(&LocalHost), &files, &to, deadline, &mut |_, _| {})
                .await
        };
        let Err(SaveError::Incomplete(why)) = copy(None).await else {
            unreachable!("its log may be elsewhere")
        };
        assert!(why.to_string().contains("set `wal_dir`"), "{why}");
        let whole = copy(Some(data_dir.clone())).await.expect("a snapshot");
        let place = crate::snapshot::SnapshotDestination::File(to.join("saved"));
        let describe = |content, file| crate::offline::SnapshotManifest {
            content,
            file,
            ..crate::snapshot::store::testing::sample_manifest(0, 0)
        };
        whole.save_with_manifest(&place, jiff::Timestamp::UNIX_EPOCH, false, describe).expect("it is saved");
        let verdict = |path: &Path| read_zookeeper_files(path, None).expect("it is read").verdict;
        assert_eq!(
            (verdict(&to.join("saved")), verdict(&data_dir)),
            (FilesVerdict::Sound, FilesVerdict::Undecided)
        );
    }
}
