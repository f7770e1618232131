//! Finds the one backup among the files of an archive.

use super::extract::Extracted;
use super::walk::WalkError;
use crate::format::signature::Signature;
use crate::format::zookeeper::FileName;
use crate::offline::read_signature;
use crate::private::create_private_dir;
use crate::snapshot::identify::{Content, Identifier, find_data_directory};
use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};

/// The most entries that one message names.
const MAX_NAMES: usize = 5;
const VERSION_DIR: &str = "version-2";

pub(super) struct Located {
    /// A file or a directory.
    pub(super) path: PathBuf,
    /// Notes for the user, as sentences.
    pub(super) notes: Vec<String>,
}

/// `Ok(None)` if there is none. The logs of a separate `dataLogDir` are moved to their snapshots.
pub(super) fn locate_backup(root: &Path, extracted: &Extracted) -> Result<Option<Located>, WalkError> {
    if extracted.is_stream {
        return Ok(extracted.files.first().map(|path| Located { path: path.clone(), notes: Vec::new() }));
    }
    let (backups, log_dirs) = find_candidates(root, &extracted.files);
    let mut notes = Vec::new();
    let (path, log_dir) = match (backups.as_slice(), log_dirs.as_slice()) {
        ([], []) => return Ok(None),
        ([one], []) | ([], [one]) => (one, None),
        ([data], [logs]) if has_only_snapshots(data, &extracted.files) => (data, Some(logs)),
        _ => {
            let names = list_names(root, backups.iter().chain(&log_dirs));
            return Err(WalkError::Refused(format!("it contains several backups: {names}")));
        }
    };
    let is_used =
        |entry: &&PathBuf| entry.starts_with(path) || log_dir.is_some_and(|dir| entry.starts_with(dir));
    // A server would have followed it, and the data would be incomplete without a word.
    if let Some(link) = extracted
        .skipped
        .iter()
        .filter(is_used)
        .find(|link| may_be_data(link.strip_prefix(root).unwrap_or(link)))
    {
        let name = list_names(root, [link].into_iter());
        return Err(WalkError::Refused(format!("its entry {name} is a link or a device, not the data")));
    }
    if path != root {
        notes.push(format!("The backup is its entry {}.", list_names(root, [path].into_iter())));
    }
    if let Some(logs) = log_dir {
        move_logs(logs, path, &extracted.files)?;
        notes.push(format!("The transaction logs are those in {}.", list_names(root, [logs].into_iter())));
    }
    restore_version_dir(path, &extracted.files).map_err(WalkError::Output)?;
    let manifest = crate::offline::manifest_path(path);
    let unused = extracted.files.iter().filter(|file| !is_used(file) && **file != manifest);
    let unused = list_names(root, unused.chain(&extracted.skipped));
    if !unused.is_empty() {
        notes.push(format!("Passed over: {unused}."));
    }
    Ok(Some(Located { path: path.clone(), notes }))
}

/// Backups, and directories that have only logs of ZooKeeper.
fn find_candidates(root: &Path, files: &[PathBuf]) -> (Vec<PathBuf>, Vec<PathBuf>) {
    let mut identifier = Identifier::default();
    let mut backups = BTreeSet::new();
    let mut log_dirs = BTreeSet::new();
    let zookeeper_files = files.iter().filter_map(|file| parse_file_name(file)).count();
    for file in files {
        let below = file.strip_prefix(root).unwrap_or(file);
        let zookeeper_dir = file.parent().map(find_zookeeper_root);
        match (find_data_directory(below), read_signature(file), parse_file_name(file)) {
            (Some((dir, _)), ..) => backups.extend([root.iter().chain(&dir).collect()]),
            (None, Ok(Signature::ZookeeperLog), Some(FileName::Log(_))) => log_dirs.extend(zookeeper_dir),
            (None, Ok(Signature::ZookeeperSnapshot(_)), Some(FileName::Snapshot(..))) => {
                let is_alone = zookeeper_files == 1 && zookeeper_dir.as_deref() == file.parent();
                backups.extend(if is_alone { Some(file.clone()) } else { zookeeper_dir });
            }
            _ if matches!(identifier.identify_file(file), Content::Backup(_)) => {
                backups.extend([file.clone()])
            }
            _ => {}
        }
    }
    let log_dirs = log_dirs.difference(&backups).cloned().collect();
    (backups.into_iter().collect(), log_dirs)
}

/// `dir` has snapshots or logs.
fn find_zookeeper_root(dir: &Path) -> PathBuf {
    dir.parent().filter(|_| dir.ends_with(VERSION_DIR)).unwrap_or(dir).to_owned()
}

fn parse_file_name(path: &Path) -> Option<FileName> {
    FileName::parse(path.file_name()?.to_str()?)
}

/// Whether it is a data directory of ZooKeeper without logs.
fn has_only_snapshots(data: &Path, files: &[PathBuf]) -> bool {
    let dir = data.join(VERSION_DIR);
    let mut own = files.iter().filter(|file| file.parent() == Some(&dir)).peekable();
    own.peek().is_some() && !own.any(|file| matches!(parse_file_name(file), Some(FileName::Log(_))))
}

fn move_logs(from: &Path, data: &Path, files: &[PathBuf]) -> Result<(), WalkError> {
    let is_there = |file: &&PathBuf| file.parent().map(find_zookeeper_root).as_deref() == Some(from);
    for log in
        files.iter().filter(is_there).filter(|file| matches!(parse_file_name(file), Some(FileName::Log(_))))
    {
        let to = data.join(VERSION_DIR).join(log.file_name().unwrap_or_default());
        std::fs::rename(log, to).map_err(WalkError::Output)?;
    }
    Ok(())
}

/// `tar -C version-2 .` loses the name of the directory, and a server reads its files nowhere else.
fn restore_version_dir(dir: &Path, files: &[PathBuf]) -> io::Result<()> {
    let own: Vec<&PathBuf> = files.iter().filter(|file| file.parent() == Some(dir)).collect();
    let version_dir = dir.join(VERSION_DIR);
    if version_dir.exists() || !own.iter().any(|file| is_zookeeper_file(file)) {
        return Ok(());
    }
    create_private_dir(&version_dir)?;
    let is_epoch = |file: &Path| file.ends_with("acceptedEpoch") || file.ends_with("currentEpoch");
    own.into_iter()
        .filter(|file| parse_file_name(file).is_some() || is_epoch(file))
        .try_for_each(|file| std::fs::rename(file, version_dir.join(file.file_name().unwrap_or_default())))
}

fn is_zookeeper_file(path: &Path) -> bool {
    matches!(read_signature(path), Ok(Signature::ZookeeperSnapshot(_) | Signature::ZookeeperLog))
}

fn may_be_data(path: &Path) -> bool {
    parse_file_name(path).is_some()
        || path.iter().any(|part| [VERSION_DIR, "member", "raft"].iter().any(|name| part == *name))
}

pub(super) fn list_names<'a>(root: &Path, paths: impl Iterator<Item = &'a PathBuf>) -> String {
    let mut names: Vec<String> = paths
        .map(|path| match path.strip_prefix(root).unwrap_or(path).display().to_string() {
            name if name.is_empty() => ".".to_owned(),
            name => name,
        })
        .collect();
    if names.len() > MAX_NAMES {
        let more = names.split_off(MAX_NAMES).len();
        names.push(format!("{more} more"));
    }
    names.join(", ")
}
