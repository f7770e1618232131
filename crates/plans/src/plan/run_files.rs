//! What runs leave beside the data directories of members. Everything of a run is called `<directory>.quorate-<run>`, with a
//! suffix or without one.

use super::part::join_part;
use super::shared::JOURNAL_SUFFIX;
use crate::deadline::Deadline;
use crate::host::{Host, HostError};
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::{Path, PathBuf};

/// A file that a run makes before it stops or renames anything. It says where its journal is.
pub const BEGUN: &str = "begun";

/// A file that says that the whole run is finished.
pub const FINISHED: &str = "finished";

/// A file that says that the run was rolled back.
pub const ROLLED_BACK: &str = "rolled-back";

/// A file beside the directory of a member that has joined the new cluster: its old data is not needed.
pub const REJOINED: &str = "rejoined";

/// What `FINISHED` and `REJOINED` are called once a finished run is being rolled back.
pub const REOPENED: &str = "reopened";

/// The data of a recovered cluster after its rollback.
pub const GIVEN_UP: &str = "given-up";

/// The restored data before it is in its place.
pub const RESTORED: &str = "new";

/// Old files of a log, on their way out of a mount point or back.
pub const MOVING: &str = "moving";

/// Old data, or what is left of it, once its deletion has begun.
const DELETING: &str = "deleting";

/// Parts of a data directory that a run renames: of etcd, where the directory itself is a mount point.
const PARTS: [&str; 5] = ["", "member", "member/snap", "version-2", "raft"];

/// In a mounted directory of a log, everything of a run is called after this: its files have no directory of their own.
pub(crate) const LOG_IN_MOUNT: &str = "log";

/// What one run left beside the directories of one member: suffixes of the names, `""` for the old data itself.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RunFiles {
    pub data: BTreeSet<String>,
    /// What they are called after: the data directory, or its part that the run renamed.
    pub data_name: PathBuf,
    /// What the run has left of the log, if the run renamed that on its own.
    pub log: BTreeSet<String>,
    pub log_name: PathBuf,
    /// What the copy of its journal is called after. That copy is not among `data`.
    pub journal_name: Option<PathBuf>,
}

impl RunFiles {
    /// Whether they say that the whole run is over.
    pub fn is_over(&self) -> bool {
        self.data.contains(FINISHED) || self.data.contains(ROLLED_BACK)
    }

    /// Only one member has the mark, and it may be lost.
    pub fn shows_rollback(&self) -> bool {
        self.data.contains(ROLLED_BACK) || self.data.contains(GIVEN_UP)
    }

    /// Whether something of them may be newer than the data directory, or is needed by a run that goes on. Copies are not.
    pub fn is_unfinished(&self) -> bool {
        let counts = |suffix: &String| matches!(suffix.as_str(), "" | RESTORED | BEGUN | MOVING);
        !self.is_over()
            && !self.data.contains(REJOINED)
            && (self.data.iter().any(counts) || self.log.iter().any(counts))
    }
}

/// What runs left beside a member's directories, by the id of the run.
pub async fn find_runs_beside(
    host: &dyn Host,
    dir: &Path,
    wal_dir: Option<&Path>,
    deadline: Deadline,
) -> Result<BTreeMap<String, RunFiles>, HostError> {
    let mut paths = data_names(dir);
    let data_count = paths.len();
    paths.extend(wal_dir.map(log_names).unwrap_or_default());
    let found = list_names_beside(host, paths, deadline).await?;
    let (data, log) = found.split_at(data_count);
    Ok(group_by_run(data, log))
}

/// Like [`find_runs_beside`], but includes the runs that have only a copy of their journal there, and ignores the log.
pub(crate) async fn find_all_beside(
    host: &dyn Host,
    dir: &Path,
    deadline: Deadline,
) -> Result<BTreeMap<String, RunFiles>, HostError> {
    let data = list_names_beside(host, data_names(dir), deadline).await?;
    let mut runs = group_by_run(&data, &[]);
    for (found, of) in &data {
        for (run, _) in found
            .iter()
            .filter_map(|name| split_run_name(name, of))
            .filter(|(_, suffix)| suffix == JOURNAL_SUFFIX)
        {
            runs.entry(run).or_default().journal_name = Some(of.clone());
        }
    }
    Ok(runs)
}

/// What the names that runs leave may begin with: a data directory, and its parts.
pub(crate) fn data_names(dir: &Path) -> Vec<PathBuf> {
    PARTS.iter().map(|part| join_part(dir, Path::new(part))).collect()
}

/// What the names that runs leave of a log may begin with: its directory, or what is in it where that is a mount point.
fn log_names(wal_dir: &Path) -> Vec<PathBuf> {
    vec![wal_dir.to_owned(), wal_dir.join(LOG_IN_MOUNT)]
}

/// Each path with the names in its directory. All are listed in one request: most steps of a recovery ask every host.
async fn list_names_beside(
    host: &dyn Host,
    paths: Vec<PathBuf>,
    deadline: Deadline,
) -> Result<Vec<(Vec<String>, PathBuf)>, HostError> {
    let dirs: BTreeSet<&Path> = paths.iter().filter_map(|path| path.parent()).collect();
    let dirs = Vec::from_iter(dirs);
    let to_text =
        |names: Vec<OsString>| names.iter().map(|name| name.to_string_lossy().into_owned()).collect();
    let names = host.list_dirs(&dirs, deadline).await?.into_iter().map(to_text);
    let listed: BTreeMap<&Path, Vec<String>> = dirs.into_iter().zip(names).collect();
    let find_names = |path: &Path| path.parent().and_then(|dir| listed.get(dir)).cloned().unwrap_or_default();
    Ok(paths.iter().map(|path| (find_names(path), path.clone())).collect())
}

/// Sorts the names that were found beside each of these.
pub(crate) fn group_by_run(
    data: &[(Vec<String>, PathBuf)],
    log: &[(Vec<String>, PathBuf)],
) -> BTreeMap<String, RunFiles> {
    let mut runs = BTreeMap::<String, RunFiles>::new();
    for (found, of) in data {
        for (run, suffix) in found.iter().filter_map(|name| split_run_name(name, of)) {
            // Upkeep has one too, and changes no data.
            if suffix.ends_with(JOURNAL_SUFFIX) {
                continue;
            }
            let left = runs.entry(run).or_default();
            left.data.insert(suffix);
            left.data_name.clone_from(of);
        }
    }
    for (found, of) in log {
        for (run, suffix) in found.iter().filter_map(|name| split_run_name(name, of)) {
            let left = runs.entry(run).or_default();
            left.log.insert(suffix);
            left.log_name.clone_from(of);
        }
    }
    runs
}

/// `data.quorate-RUN.new` beside `data` → `RUN`, `new`. The end `.wal` says nothing: see [`super::operation::MoveLog`].
fn split_run_name(found: &str, of: &Path) -> Option<(String, String)> {
    let rest = found.strip_prefix(of.file_name()?.to_str()?)?.strip_prefix(".quorate-")?;
    let rest = rest.strip_suffix(".wal").unwrap_or(rest);
    let (run, suffix) = rest.split_once('.').unwrap_or((rest, ""));
    Some((run.to_owned(), suffix.to_owned()))
}

/// The name that something of a run has beside a directory; the old directory itself has no suffix.
pub fn run_path(dir: &Path, run: &str, suffix: &str) -> PathBuf {
    let mut name = dir.as_os_str().to_owned();
    name.push(format!(".quorate-{run}"));
    if !suffix.is_empty() {
        name.push(format!(".{suffix}"));
    }
    PathBuf::from(name)
}

/// The name under which old data is deleted. It keeps the end `.wal`: see [`super::operation::MoveLog`].
pub fn deleting_path(path: &Path) -> PathBuf {
    match path.extension() {
        Some(end) if end == "wal" => path.with_extension(format!("{DELETING}.wal")),
        _ => path.with_added_extension(DELETING),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run_files(data: &[&str], log: &[&str]) -> RunFiles {
        let set = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect();
        RunFiles { data: set(data), log: set(log), ..RunFiles::default() }
    }

    #[test]
    fn only_names_of_runs_beside_the_directory_count() {
        let of = |found: &str| split_run_name(found, Path::new("/var/data"));
        assert_eq!(of("data.quorate-r1"), Some(("r1".into(), String::new())));
        assert_eq!(of("data.quorate-r1.new"), Some(("r1".into(), "new".into())));
        assert_eq!(of("data.quorate-r1.wal"), Some(("r1".into(), String::new())));
        assert_eq!((of("data"), of("data2.quorate-r1"), of("data.old")), (None, None, None));
    }

    #[test]
    fn old_data_without_a_word_that_its_run_is_over_is_unfinished() {
        for unfinished in [
            run_files(&[""], &[]),
            run_files(&["new"], &[]),
            run_files(&["begun"], &[]),
            run_files(&[], &[""]),
            run_files(&[], &["moving"]),
            run_files(&[], &["new"]),
            run_files(&["", "begun", "reopened"], &[]),
        ] {
            assert!(unfinished.is_unfinished(), "{unfinished:?}");
        }
        for over in [
            run_files(&["", "begun", "finished"], &[""]),
            run_files(&["new", "begun", "rolled-back"], &["new"]),
            run_files(&["", "rejoined"], &[""]),
            run_files(&["deleting", "new.deleting"], &["deleting"]),
            run_files(&["given-up", "replay", "new.part-0123456789abcdef"], &[]),
        ] {
            assert!(!over.is_unfinished(), "{over:?}");
        }
    }
}
