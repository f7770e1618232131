//! The copies of a cluster's data in the directory of a run. If the cluster's backups are encrypted, none stays in clear text once the
//! run has ended.

use super::Plan;
use super::journal::{self, JOURNAL_FILE, recorded_plan};
use super::keys::KEY_FILE;
use super::runs::RunDirs;
use crate::failure::Failure;
use crate::repository::{Identities, Recipients, decrypt_copy, encrypt_copy};
use crate::target::Target;
use std::ffi::OsStr;
use std::io;
use std::path::{Path, PathBuf};

/// Does it for every run of the cluster that has ended, because a process can be killed before it gets here. Without recipients, the
/// copies are removed, except those that are the way back from the run. `None`: the cluster has recipients that cannot be read here.
pub fn encrypt_plain_copies(
    run_dirs: &RunDirs,
    target: &Target,
    own_run: &str,
    recipients: Option<&Recipients>,
) -> Result<(), Failure> {
    let mut runs = Vec::new();
    for run in run_dirs.list_runs()? {
        let lines = journal::read_journal(&run_dirs.run_dir(&run).join(JOURNAL_FILE)).unwrap_or_default();
        let plan = recorded_plan(&lines).filter(|plan| plan.encrypts_copies && plan.is_of(target));
        // Another process may be rolling it back.
        let is_idle = |plan: &&Plan| {
            journal::is_over(&lines)
                && (run == own_run || run_dirs.find_busy_process(&run, plan, "").is_none())
        };
        // A run that did not finish may have the only copy of a survivor whose host is lost.
        let is_finished =
            journal::find_end(&lines).is_some_and(|end| end.record == journal::JournalRecord::Finished);
        runs.extend(plan.filter(|_| recipients.is_some() || is_finished).filter(is_idle).cloned());
    }
    for plan in runs {
        let dir = run_dirs.run_dir(&plan.run_id);
        for path in list_copies(&dir)? {
            replace_copy(&path, &plan, recipients).map_err(|error| {
                Failure::failed(format!(
                    "run {} has ended, but {} stays in clear text: {error}",
                    plan.run_id,
                    path.display()
                ))
                .hint("remove or encrypt it")
            })?;
        }
    }
    Ok(())
}

fn list_paths(dir: &Path) -> io::Result<Vec<PathBuf>> {
    match std::fs::read_dir(dir) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        entries => entries?.map(|entry| Ok(entry?.path())).collect(),
    }
}

fn list_copies(run_dir: &Path) -> io::Result<Vec<PathBuf>> {
    let ends_with = |path: &Path, endings: &[&str]| {
        path.extension().and_then(OsStr::to_str).is_some_and(|end| endings.contains(&end))
    };
    let of_upkeep =
        list_paths(run_dir)?.into_iter().filter(|path| path.ends_with(KEY_FILE) || ends_with(path, &["db"]));
    // The records of steps have numbers and ids, and no keys or values of clients.
    let is_copy = |path: &PathBuf| path.is_dir() || !ends_with(path, &["json", "verified", "age"]);
    Ok(of_upkeep.chain(list_paths(&run_dir.join("evidence"))?.into_iter().filter(is_copy)).collect())
}

fn replace_copy(path: &Path, plan: &Plan, recipients: Option<&Recipients>) -> io::Result<()> {
    if let Some(recipients) = recipients.filter(|recipients| !recipients.is_empty()) {
        encrypt_copy(path, &name_encrypted_copy(path), recipients)?;
    } else if is_way_back(path, plan) {
        return Ok(());
    }
    if path.is_dir() { std::fs::remove_dir_all(path) } else { std::fs::remove_file(path) }
}

/// Every other copy is made from a backup, from data that its host keeps, or from the recovered cluster.
fn is_way_back(path: &Path, plan: &Plan) -> bool {
    match plan.purpose {
        super::Purpose::Recovery => plan.find_present_copy() == Some(path),
        super::Purpose::Keys => plan.can_undo_keys(),
        super::Purpose::Defrag | super::Purpose::Restart | super::Purpose::Members => true,
    }
}

fn name_encrypted_copy(path: &Path) -> PathBuf {
    path.with_added_extension("zst.age")
}

/// The copy as it is now, plain or encrypted.
pub fn find_copy(plain: &Path) -> Option<PathBuf> {
    [plain.to_owned(), name_encrypted_copy(plain)].into_iter().find(|path| path.exists())
}

/// The rollback of a finished key restore reads its values again.
pub fn decrypt_key_file(run_dir: &Path, identities: &Identities) -> Result<(), Failure> {
    let plain = run_dir.join(KEY_FILE);
    match find_copy(&plain) {
        Some(encrypted) if encrypted != plain => decrypt_copy(&encrypted, &plain, identities),
        Some(_) | None => Ok(()),
    }
}
