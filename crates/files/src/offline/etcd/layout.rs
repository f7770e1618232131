//! Where the parts of a data directory are.

use crate::facts::{EtcdFiles, EtcdFilesKind};
use crate::files::FileSource;
use crate::format::etcd::{parse_snap_name, wal};
use crate::offline::recognise::EtcdPath;
use std::io;
use std::path::{Path, PathBuf};

/// Paths of the parts; `None` for missing parts.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct EtcdLayout {
    pub(super) database: Option<PathBuf>,
    /// The directory of `.snap` files.
    pub(super) snap: Option<PathBuf>,
    /// The directory of log files.
    pub(super) wal: Option<PathBuf>,
}

impl EtcdLayout {
    /// Finds the parts, and records the type of the files and symbolic links in `facts`.
    pub(super) fn locate(kind: &EtcdPath, wal_dir: Option<&Path>, facts: &mut EtcdFiles) -> EtcdLayout {
        let mut parts = EtcdLayout::default();
        match kind {
            EtcdPath::DataDirectory(member) => {
                facts.kind = EtcdFilesKind::DataDirectory;
                parts.snap = Some(member.join("snap"));
                parts.database = Some(member.join("snap/db"));
                let inside = member.join("wal");
                parts.wal = wal_dir.map(Path::to_owned).or_else(|| inside.is_dir().then_some(inside));
            }
            EtcdPath::LogDirectory(path) => {
                facts.kind = EtcdFilesKind::LogDirectory;
                parts.wal = Some(path.clone());
            }
            EtcdPath::Snapshot(path) | EtcdPath::Database(path) => {
                let snapshot = matches!(kind, EtcdPath::Snapshot(_));
                facts.kind = if snapshot { EtcdFilesKind::Snapshot } else { EtcdFilesKind::Database };
                parts.database = Some(path.clone());
                parts.wal = wal_dir.map(Path::to_owned);
            }
        }
        parts.record_links(facts);
        parts
    }

    fn record_links(&self, facts: &mut EtcdFiles) {
        let given = Path::new(&facts.path).to_owned();
        let parts = [&self.database, &self.snap, &self.wal].into_iter().flatten();
        let mut lines: Vec<String> = Vec::new();
        for path in std::iter::once(&given).chain(parts) {
            // Links above the given path do not matter.
            let below =
                path.ancestors().take_while(|part| part.starts_with(&given) || *part == path.as_path());
            for link in below.filter(|part| part.is_symlink()) {
                let real = link.canonicalize().unwrap_or_default();
                let line = format!("{} -> {}", link.display(), real.display());
                if !lines.contains(&line) {
                    lines.push(line);
                }
            }
        }
        facts.links = lines;
    }
}

/// A log file that is open.
pub(super) struct LogFile {
    pub(super) sequence: u64,
    /// Index of its first entry, by its name.
    pub(super) first_index: u64,
    pub(super) source: FileSource,
}

/// Opens all files of a log, in order.
pub(super) fn open_log_files(folder: &Path) -> io::Result<Vec<LogFile>> {
    let mut names: Vec<(u64, u64, PathBuf)> = Vec::new();
    for entry in std::fs::read_dir(folder)? {
        let entry = entry?;
        if let Some((sequence, first)) = entry.file_name().to_str().and_then(wal::parse_segment_name) {
            names.push((sequence, first, entry.path()));
        }
    }
    names.sort();
    let open = |(sequence, first_index, path): (u64, u64, PathBuf)| {
        let source = open_regular_file(&path)?;
        Ok(LogFile { sequence, first_index, source })
    };
    names.into_iter().map(open).collect()
}

/// The files as the readers take them.
pub(super) fn as_segments(files: &[LogFile]) -> Vec<wal::LogSegment<'_>> {
    files
        .iter()
        .map(|file| wal::LogSegment {
            sequence: file.sequence,
            first_index: file.first_index,
            source: &file.source,
        })
        .collect()
}

/// Opens a regular file. Other files are refused before they are opened: opening a pipe would wait for a writer.
pub(super) fn open_regular_file(path: &Path) -> io::Result<FileSource> {
    let with_path = |error: io::Error| io::Error::new(error.kind(), format!("{}: {error}", path.display()));
    if !path.metadata().map_err(with_path)?.is_file() {
        return Err(with_path(io::Error::new(io::ErrorKind::InvalidInput, "not a regular file")));
    }
    FileSource::open(path).map_err(with_path)
}

/// Files that a server leaves after a failure.
pub(super) fn list_leftovers(folder: &Path) -> Vec<String> {
    let is_leftover = |name: &str| {
        name.ends_with(".broken")
            || name.starts_with("tmp")
            || name.starts_with("db.tmp")
            || name.ends_with(".snap.db")
    };
    let mut names = list_names(folder, is_leftover);
    names.sort();
    names
}

/// `.snap` files, newest first.
pub(super) fn list_snap_files(folder: &Path) -> Vec<String> {
    let mut names = list_names(folder, |name| parse_snap_name(name).is_some());
    names.sort_by_key(|name| std::cmp::Reverse(parse_snap_name(name)));
    names
}

fn list_names(folder: &Path, wanted: impl Fn(&str) -> bool) -> Vec<String> {
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    entries.filter_map(|entry| entry.file_name().into_string().ok()).filter(|name| wanted(name)).collect()
}
