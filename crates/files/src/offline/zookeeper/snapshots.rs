//! Snapshots of a directory. A server loads the newest undamaged one.

use super::layout::ZookeeperLayout;
use super::{FileReader, file_name, format_zxid, parse_file_name};
use crate::facts::{
    ZookeeperCompression, ZookeeperFileState, ZookeeperFilesKind, ZookeeperReplay, ZookeeperSnapshotFile,
    ZookeeperTree,
};
use crate::files::FileSource;
use crate::format::landmarks::LandmarkSampler;
use crate::format::signature::Signature;
use crate::format::zookeeper::{FileName, TreeSummary, Zxid, looks_like_snapshot, summarize_snapshot};
use crate::offline::recognise::{Unrecognised, read_signature, unreadable_path};
use std::fs::Metadata;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Snapshots that are read in any case: as many as a purge leaves (`autopurge.snapRetainCount` is at least 3).
const MIN_SNAPSHOTS_READ: usize = 3;
/// Attempts to read a snapshot that a server is writing.
const MAX_ATTEMPTS: usize = 5;
/// A damaged snapshot that changes during this time is still being written.
const CHANGE_PAUSE: Duration = Duration::from_millis(100);

/// A snapshot that was read.
pub(super) struct ReadSnapshot {
    pub(super) facts: ZookeeperSnapshotFile,
    pub(super) summary: TreeSummary,
    pub(super) zxid: Option<Zxid>,
    /// A server is writing it.
    pub(super) moving: bool,
    /// Whether it passes the servers' first check (`SnapStream.isValidSnapshot`).
    taken: bool,
}

impl ReadSnapshot {
    /// The last transaction that may be partly in it.
    pub(super) fn ended_at(&self) -> Option<Zxid> {
        let end = self.summary.trailer?;
        let digest = end.digest.map(|digest| digest.zxid).filter(|zxid| zxid.0 > 0);
        end.last_zxid.into_iter().chain(digest).max()
    }

    fn is_whole(&self) -> bool {
        self.summary.damage.is_none()
    }
}

/// The snapshot that a server would load.
pub(super) struct LoadedSnapshot {
    pub(super) path: PathBuf,
    pub(super) zxid: Zxid,
    pub(super) ended_at: Option<Zxid>,
    pub(super) needs_log_search: bool,
    /// Zxid of the oldest snapshot that was read and is whole.
    pub(super) oldest: Zxid,
    /// For each such snapshot: its zxid, and how many nodes had been created below the root.
    pub(super) roots: Vec<(Zxid, i32)>,
    pub(super) sampler: LandmarkSampler,
}

/// Reads the newest ones, and older ones until one is undamaged.
pub(super) fn read_newest_snapshots(
    places: &ZookeeperLayout,
    reading: &mut FileReader,
) -> Result<Option<LoadedSnapshot>, Unrecognised> {
    let mut loaded: Option<LoadedSnapshot> = None;
    let mut replay = ZookeeperReplay::default();
    let mut any_valid = false;
    for (at, (zxid, path)) in places.snapshots.iter().enumerate() {
        if at >= MIN_SNAPSHOTS_READ && loaded.is_some() {
            reading.facts.snapshots.extend(list_unread_snapshot(path, *zxid));
            continue;
        }
        let read = match read_snapshot(path) {
            Ok(read) => read,
            // A running server deletes old ones.
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            Err(error) => return Err(unreadable_path(path, error)),
        };
        any_valid |= read.taken;
        match (&read.summary.damage, read.moving) {
            (Some(_), true) => {
                reading.add_note(format!(
                    "a server is writing {}; the previous snapshot is used instead",
                    read.facts.file
                ));
            }
            (Some(_), false) if !read.taken && FileName::is_temporary(&read.facts.file) => {
                reading.add_note(format!(
                    "a server stopped while it wrote {}; servers ignore this file",
                    read.facts.file
                ));
            }
            (Some(damage), false) => {
                reading.add_file_damage(&read.facts.file, damage);
                if loaded.is_none() {
                    replay.passed_over.push(read.facts.file.clone());
                }
            }
            (None, _) => {}
        }
        if read.is_whole() {
            add_snapshot_notes(&read, false, reading);
            match &mut loaded {
                Some(loaded) => {
                    loaded.oldest = *zxid;
                    loaded.roots.push((*zxid, read.summary.made_below_root));
                }
                None => {
                    loaded = Some(LoadedSnapshot {
                        path: path.clone(),
                        zxid: *zxid,
                        ended_at: read.ended_at(),
                        needs_log_search: read.summary.needs_log_search(*zxid),
                        oldest: *zxid,
                        roots: vec![(*zxid, read.summary.made_below_root)],
                        sampler: read.summary.sampler.clone(),
                    });
                    replay.snapshot = Some(read.facts.file.clone());
                    reading.facts.tree = Some(describe_tree(&read));
                }
            }
        }
        reading.facts.snapshots.push(read.facts);
    }
    if !any_valid && !replay.passed_over.is_empty() {
        let files = replay.passed_over.join(", ");
        replay.empty_because = Some(format!("there is no log and no valid snapshot ({files})"));
    }
    if reading.facts.kind == ZookeeperFilesKind::DataDirectory {
        reading.facts.start = Some(replay);
    }
    Ok(loaded)
}

/// An older file, which is not read.
fn list_unread_snapshot(path: &Path, zxid: Zxid) -> Option<ZookeeperSnapshotFile> {
    let about = path.metadata().ok()?;
    Some(describe_file(path, Some(zxid), &about))
}

fn describe_file(path: &Path, zxid: Option<Zxid>, about: &Metadata) -> ZookeeperSnapshotFile {
    let written_at = about.modified().ok().and_then(|time| jiff::Timestamp::try_from(time).ok());
    ZookeeperSnapshotFile {
        file: file_name(path),
        zxid: zxid.map(format_zxid),
        size_bytes: about.len(),
        written_at: written_at.map(crate::value::format_rfc3339),
        packing: detect_compression(path),
        ..ZookeeperSnapshotFile::default()
    }
}

/// Uses the suffix as servers do. A name without a zxid is not a server's: then the content decides first.
pub(super) fn detect_compression(path: &Path) -> ZookeeperCompression {
    if parse_file_name(path).is_none()
        && let Ok(Signature::ZookeeperSnapshot(packing)) = read_signature(path)
    {
        return packing;
    }
    match (parse_file_name(path), path.extension().and_then(|suffix| suffix.to_str())) {
        (Some(FileName::Snapshot(_, packing)), _) => packing,
        (_, Some("gz")) => ZookeeperCompression::Gz,
        (_, Some("snappy")) => ZookeeperCompression::Snappy,
        _ => ZookeeperCompression::Plain,
    }
}

/// Reads a snapshot, again while a server is writing it.
pub(super) fn read_snapshot(path: &Path) -> io::Result<ReadSnapshot> {
    let zxid = match parse_file_name(path) {
        Some(FileName::Snapshot(zxid, _)) => Some(zxid),
        _ => None,
    };
    let stamp = |about: &Metadata| (about.len(), about.modified().ok());
    let mut tries = 0;
    loop {
        tries += 1;
        let source = FileSource::open(path)?;
        let before = path.metadata()?;
        let summary = summarize_snapshot(&source, detect_compression(path));
        let mut moving = false;
        if summary.damage.is_some() {
            std::thread::sleep(CHANGE_PAUSE);
            moving = stamp(&path.metadata()?) != stamp(&before);
        }
        if !moving || tries == MAX_ATTEMPTS {
            let facts = describe_read_file(path, zxid, &before, &summary);
            let taken = looks_like_snapshot(&source, detect_compression(path));
            return Ok(ReadSnapshot { facts, summary, zxid, moving, taken });
        }
    }
}

fn describe_read_file(
    path: &Path,
    zxid: Option<Zxid>,
    about: &Metadata,
    summary: &TreeSummary,
) -> ZookeeperSnapshotFile {
    let end = summary.trailer;
    let ended = end.and_then(|end| end.last_zxid.max(end.digest.map(|digest| digest.zxid)));
    ZookeeperSnapshotFile {
        state: match summary.damage {
            None => ZookeeperFileState::Whole,
            Some(_) => ZookeeperFileState::Damaged,
        },
        nodes: summary.tree.nodes,
        has_digest: end.map(|end| end.digest.is_some()),
        has_last_zxid: end.map(|end| end.last_zxid.is_some()),
        ended_at: ended.filter(|ended| ended.0 > 0).map(format_zxid),
        digest_matches: zxid.and_then(|zxid| summary.digest_matches(zxid)),
        ..describe_file(path, zxid, about)
    }
}

/// Adds notes about an undamaged snapshot. `alone`: it was read without its log.
pub(super) fn add_snapshot_notes(read: &ReadSnapshot, alone: bool, reading: &mut FileReader) {
    let file = &read.facts.file;
    let later = read.ended_at().filter(|ended| read.zxid.is_some_and(|zxid| *ended > zxid));
    if let Some(ended) = later.filter(|_| alone) {
        reading.add_note(format!(
            "{file} was written while transactions up to {ended} were applied: they are partly in it, and it is whole only \
             together with the log that has them"
        ));
    }
    if read.facts.digest_matches == Some(false) {
        reading.add_note(format!(
            "the digest in {file} is not that of its nodes: the server's tree had diverged from it"
        ));
    }
    let nodes = read.summary.tree.nodes_without_acl;
    if nodes > 0 {
        reading.add_note(format!("{file} does not contain the ACL of {nodes} of its nodes"));
    }
}

/// The tree with the name of its file.
pub(super) fn describe_tree(read: &ReadSnapshot) -> ZookeeperTree {
    ZookeeperTree { file: read.facts.file.clone(), ..read.summary.tree.clone() }
}
