//! An undamaged snapshot of any system whose keys can be compared.

use super::ComparedData;
use crate::advice::{QuorateCommand, advice};
use crate::facts::{
    BackendKind, ConsulFiles, ConsulFilesKind, EtcdDatabase, EtcdFiles, FileFacts, FilesVerdict,
    ZookeeperFiles,
};
use crate::failure::Failure;
use crate::files::FileSource;
use crate::offline::{ReadOptions, SnapshotContent};
use crate::repository::{FetchedBackup, RebuiltMoment};
use crate::snapshot::{ConsulKeys, EtcdKeys, KeySource, OpenedBackup, ZookeeperNodes};
use jiff::Timestamp;
use std::path::Path;

pub struct ComparedFile {
    pub(super) path: String,
    /// Revision, raft index or zxid.
    pub(super) position: u64,
    pub(super) keys: u64,
    pub(super) content: ComparedContent,
    rebuilt: Option<RebuiltMoment>,
    /// Keeps the unpacked files that `content` reads.
    pub(super) backup: OpenedBackup,
}

/// Position, number of keys, and the keys.
type ReadContent = (u64, u64, ComparedContent);

pub(super) enum ComparedContent {
    Etcd(Box<ComparedDatabase>),
    Consul(ConsulKeys<FileSource>),
    Zookeeper(ZookeeperNodes),
}

/// A database, alone or in a data directory.
pub(super) struct ComparedDatabase {
    pub(super) database: EtcdDatabase,
    /// The member ids, in hex.
    pub(super) members: Vec<String>,
    pub(super) keys: EtcdKeys<FileSource>,
}

impl ComparedContent {
    pub(super) fn keys(&self) -> &dyn KeySource {
        match self {
            ComparedContent::Etcd(database) => &database.keys,
            ComparedContent::Consul(keys) => keys,
            ComparedContent::Zookeeper(nodes) => nodes,
        }
    }
}

impl ComparedFile {
    pub fn read(fetched: FetchedBackup, now: Timestamp) -> Result<ComparedFile, Failure> {
        let FetchedBackup { backup, rebuilt } = fetched;
        let name = backup.name();
        let files = backup.read_files(ReadOptions { log_dir: None, now })?;
        let verdict = files.verdict();
        let compared = match files {
            FileFacts::Etcd(files) => read_etcd(*files)?,
            _ if verdict == FilesVerdict::Damaged => None,
            FileFacts::Consul(files) => read_consul(&name, backup.path(), *files)?,
            FileFacts::Vault(_) => return Err(Failure::refused(crate::offline::vault::NO_SINGLE_KEYS)),
            FileFacts::Zookeeper(files) => read_zookeeper(backup.path(), &files),
        };
        let (position, keys, content) = compared.ok_or_else(|| {
            let details = QuorateCommand::new("snapshot verify").operand(&name);
            Failure::failed(format!("{name} is damaged or incomplete"))
                .hint(advice!("see details with {details}", details))
        })?;
        Ok(ComparedFile { path: name, position, keys, content, rebuilt, backup })
    }

    pub(super) fn backend(&self) -> BackendKind {
        match self.content {
            ComparedContent::Etcd(_) => BackendKind::Etcd,
            ComparedContent::Consul(_) => BackendKind::Consul,
            ComparedContent::Zookeeper(_) => BackendKind::Zookeeper,
        }
    }

    pub(super) fn describe(&self) -> ComparedData {
        let content = SnapshotContent::new(self.backend(), self.position);
        ComparedData {
            name: self.path.clone(),
            revision: content.revision,
            position: content.position(),
            keys: Some(self.keys),
            rebuilt: self.rebuilt.clone(),
        }
    }
}

fn read_etcd(files: EtcdFiles) -> Result<Option<ReadContent>, Failure> {
    let readable = files.verdict() != FilesVerdict::Damaged && files.has_readable_database();
    let Some(database) = files.database.filter(|_| readable) else { return Ok(None) };
    let keys = EtcdKeys(FileSource::open(Path::new(&database.path))?);
    let members = files.membership.members.into_iter().map(|member| member.id).collect();
    let position = u64::try_from(database.revision).unwrap_or_default();
    let count = database.keys;
    Ok(Some((position, count, ComparedContent::Etcd(Box::new(ComparedDatabase { database, members, keys })))))
}

fn read_consul(name: &str, unpacked: &Path, files: ConsulFiles) -> Result<Option<ReadContent>, Failure> {
    if files.kind != ConsulFilesKind::Archive {
        let what = files.kind.name();
        return Err(Failure::usage(format!("{name}: this is a {what}, not an archive"))
            .hint("give files that `quorate snapshot save` or `consul snapshot save` wrote"));
    }
    let keys = ComparedContent::Consul(ConsulKeys(FileSource::open(unpacked)?));
    Ok(files.snapshot.map(|snapshot| (snapshot.index.unwrap_or_default(), snapshot.keys.count, keys)))
}

fn read_zookeeper(path: &Path, files: &ZookeeperFiles) -> Option<ReadContent> {
    let last = &files.start.as_ref()?.last_zxid;
    let position = u64::from_str_radix(last.trim_start_matches("0x"), 16).ok()?;
    let nodes = ZookeeperNodes { dir: path.to_owned() };
    let in_snapshot = files.tree.as_ref()?.nodes;
    // `/zookeeper/config` is not compared. The comparison reports damage.
    let count = crate::snapshot::count_keys(&nodes).map_or(in_snapshot, |count| count + 1);
    Some((position, count, ComparedContent::Zookeeper(nodes)))
}
