//! Finds the files of a server, and reads the small ones.

use super::parse_file_name;
use super::start_conditions::EpochFiles;
use crate::facts::{StartRefusal, ZookeeperFilesKind};
use crate::format::signature::Signature;
use crate::format::zookeeper::{FileName, Zxid};
use crate::offline::recognise::{Unrecognised, read_signature, unexpected_content, unreadable_path};
use crate::start::zookeeper::NumberFile;
use crate::trust;
use std::io::{self, Read};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// Name of the directory in which servers store snapshots and logs.
const VERSION_DIR: &str = "version-2";
/// Bytes of a small file that are read; an epoch has at most 20.
const MAX_SMALL_FILE_BYTES: u64 = 4096;

/// The files of a server.
#[derive(Default)]
pub(super) struct ZookeeperLayout {
    /// The snapshots, newest first.
    pub(super) snapshots: Vec<(Zxid, PathBuf)>,
    /// The logs, oldest first.
    pub(super) logs: Vec<(Zxid, PathBuf)>,
    pub(super) myid: Option<String>,
    pub(super) epochs: EpochFiles,
    /// Reasons why a server does not start with these names and small files.
    pub(super) refusals: Vec<StartRefusal>,
    /// Whether a separate `dataLogDir` was named.
    pub(super) has_log_dir: bool,
    /// The files are directly in the data directory, where a server does not read them.
    pub(super) data_ignored: bool,
    /// The logs are directly in the `dataLogDir`, where a server does not read them.
    pub(super) logs_ignored: bool,
}

impl ZookeeperLayout {
    pub(super) fn locate(path: &Path, log_dir: Option<&Path>) -> Result<ZookeeperLayout, Unrecognised> {
        let data = VersionDir::find(path);
        let mut layout = ZookeeperLayout::default();
        layout.add_directory(&data.path)?;
        layout.data_ignored = data.misplaced && !(layout.snapshots.is_empty() && layout.logs.is_empty());
        let logs = log_dir.map(VersionDir::find).filter(|logs| logs.path != data.path);
        match logs {
            Some(logs) if is_same_directory(&logs.path, &data.path) => {
                let what =
                    "it is dataDir under another name (give both settings the same path, and move no file)";
                layout.refusals.push(StartRefusal::new("dataLogDir", what.to_owned()));
            }
            Some(logs) => layout.add_log_directory(&data.path, &logs)?,
            None => {}
        }
        layout.has_log_dir = log_dir.is_some();
        layout.snapshots.sort_by(|one, other| other.cmp(one));
        layout.logs.sort();
        let above = if data.path == path && !data.misplaced { path.join("..") } else { path.to_owned() };
        if let Some(text) = read_small_file(&above.join("myid"))? {
            layout.refusals.extend(NumberFile::parse(&text).check("myid"));
            layout.myid = Some(text.trim().to_owned());
        }
        layout.epochs = read_epochs(&data.path)?;
        Ok(layout)
    }

    /// Adds the files of a separate `dataLogDir`. A server starts only if all logs, and no snapshots, are in it: it goes by
    /// the first part of their names (`Util.isLogFileName`).
    fn add_log_directory(&mut self, data: &Path, dir: &VersionDir) -> Result<(), Unrecognised> {
        let logs = self.logs.len();
        if let Some(log) = find_name(data, "log.")? {
            let what = format!("it contains transaction logs ({log}), but dataLogDir is another directory");
            self.refusals.push(StartRefusal::new("dataDir", what));
        }
        self.add_directory(&dir.path)?;
        if let Some(snapshot) = find_name(&dir.path, "snapshot.")? {
            let what = format!("it contains snapshots ({snapshot}), which must be in dataDir");
            self.refusals.push(StartRefusal::new("dataLogDir", what));
        }
        self.logs_ignored = dir.misplaced && self.logs.len() > logs;
        Ok(())
    }

    fn add_directory(&mut self, dir: &Path) -> Result<(), Unrecognised> {
        for entry in std::fs::read_dir(dir).map_err(|error| unreadable_path(dir, error))? {
            let path = entry.map_err(|error| unreadable_path(dir, error))?.path();
            match parse_file_name(&path).filter(|_| path.is_file()) {
                Some(FileName::Snapshot(zxid, _)) => self.snapshots.push((zxid, path)),
                Some(FileName::Log(zxid)) => self.logs.push((zxid, path)),
                None => {}
            }
        }
        Ok(())
    }
}

/// Recognizes the directory also through a link or a mount. The server compares only the names.
fn is_same_directory(one: &Path, other: &Path) -> bool {
    let identify = |dir: &Path| std::fs::metadata(dir).ok().map(|about| (about.dev(), about.ino()));
    identify(one).is_some_and(|one| Some(one) == identify(other))
}

/// The first name in a directory that begins with `prefix`.
fn find_name(dir: &Path, prefix: &str) -> Result<Option<String>, Unrecognised> {
    let entries = std::fs::read_dir(dir).map_err(|error| unreadable_path(dir, error))?;
    let names = entries.flatten().map(|entry| entry.file_name().to_string_lossy().into_owned());
    Ok(names.filter(|name| name.starts_with(prefix)).min())
}

/// The directory with the files below a `dataDir` or `dataLogDir`.
struct VersionDir {
    path: PathBuf,
    /// Whether it is not called `version-2`: a server does not read its files.
    misplaced: bool,
}

impl VersionDir {
    /// `path` may also be the directory `version-2` itself.
    fn find(path: &Path) -> VersionDir {
        let inside = path.join(VERSION_DIR);
        if inside.is_dir() {
            return VersionDir { path: inside, misplaced: false };
        }
        let full = path.canonicalize();
        let named = full.is_ok_and(|full| full.file_name().is_some_and(|name| name == VERSION_DIR));
        VersionDir { path: path.to_owned(), misplaced: !named }
    }
}

/// Detects the type of a file from its first bytes, else from its name.
pub(super) fn detect_file_kind(path: &Path) -> Result<ZookeeperFilesKind, Unrecognised> {
    match (read_signature(path).map_err(|error| unreadable_path(path, error))?, parse_file_name(path)) {
        (Signature::ZookeeperLog, _) => Ok(ZookeeperFilesKind::Log),
        (Signature::ZookeeperSnapshot(_), _) | (_, Some(FileName::Snapshot(..))) => {
            Ok(ZookeeperFilesKind::Snapshot)
        }
        (_, Some(FileName::Log(_))) => Ok(ZookeeperFilesKind::Log),
        _ => Err(unexpected_content(
            path,
            "not a file of ZooKeeper",
            Some("a dataDir, a snapshot.ZXID or a log.ZXID"),
        )),
    }
}

/// `None` without the file.
fn read_small_file(path: &Path) -> Result<Option<String>, Unrecognised> {
    let file = match trust::open_regular(path) {
        Ok(file) => file,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(unreadable_path(path, error)),
    };
    let mut bytes = Vec::new();
    file.take(MAX_SMALL_FILE_BYTES).read_to_end(&mut bytes).map_err(|error| unreadable_path(path, error))?;
    Ok(Some(String::from_utf8_lossy(&bytes).into_owned()))
}

fn read_epochs(dir: &Path) -> Result<EpochFiles, Unrecognised> {
    let read = |name: &str| -> Result<NumberFile, Unrecognised> {
        Ok(read_small_file(&dir.join(name))?.map_or(NumberFile::Missing, |text| NumberFile::parse(&text)))
    };
    Ok(EpochFiles {
        accepted: read("acceptedEpoch")?,
        current: read("currentEpoch")?,
        current_tmp: read("currentEpoch.tmp")?,
        updating: dir.join("updatingEpoch").exists(),
    })
}
