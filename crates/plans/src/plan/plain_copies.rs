//! The copies of a cluster's data in the directory of a run. If the cluster's backups are encrypted, none stays in clear text once the
//! run has ended.

use super::Plan;
use super::journal::{self, JOURNAL_FILE, JournalRecord, recorded_plan};
use super::keys::KEY_FILE;
use super::runs::RunDirs;
use crate::failure::Failure;
use crate::repository::{Identities, Recipients, decrypt_copy, encrypt_copy};
use crate::target::Target;
use jiff::Timestamp;
use std::ffi::OsStr;
use std::io;
use std::path::{Path, PathBuf};

/// The file in the directory of a run that has the public keys of the identity with which its backup was read.
const RECIPIENTS_FILE: &str = "recipients.txt";

/// Stores the recipients for a cluster without `encrypt_to`. Another process may end the run, and needs no identity for that.
pub fn store_recipients(run_dir: &Path, public_keys: &[String]) -> io::Result<()> {
    if public_keys.is_empty() {
        return Ok(());
    }
    crate::private::create_private_dir(run_dir)?;
    crate::private::write_private_file(&run_dir.join(RECIPIENTS_FILE), public_keys.join("\n").as_bytes())
}

fn read_recipients(run_dir: &Path) -> Result<Recipients, Failure> {
    match crate::trust::read_text(run_dir.join(RECIPIENTS_FILE)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Recipients::default()),
        text => Recipients::parse(&text?.lines().map(str::to_owned).collect::<Vec<_>>()),
    }
}

/// A run that has ended.
struct EndedRun {
    plan: Plan,
    ended_at: Timestamp,
    has_finished: bool,
    has_lost_members: bool,
}

#[derive(Debug, PartialEq, Eq)]
enum CopyFate {
    Stays,
    Encrypted,
    /// Except the copy that is the way back from the run.
    Removed,
}

/// A recovery that did not finish may have the only copy of a survivor, until a later one has finished.
fn decide_fate(run: &EndedRun, all: &[EndedRun], has_recipients: bool) -> CopyFate {
    let is_recovery = |run: &&EndedRun| run.plan.purpose.is_recovery();
    let is_open = |run: &&EndedRun| {
        let is_followed =
            all.iter().filter(is_recovery).any(|later| later.has_finished && later.ended_at > run.ended_at);
        is_recovery(run) && !run.has_finished && !is_followed
    };
    // The next plan reads such a copy by its name, and without a private key.
    let is_needed = all.iter().filter(is_open).any(|open| open.has_lost_members);
    match (is_open(&run), has_recipients) {
        _ if !run.plan.encrypts_copies => CopyFate::Stays,
        (true, true) if is_needed => CopyFate::Stays,
        (true, false) => CopyFate::Stays,
        (_, true) => CopyFate::Encrypted,
        (false, false) => CopyFate::Removed,
    }
}

fn read_ended_run(run_dir: &Path, target: &Target) -> Option<EndedRun> {
    let lines = journal::read_journal(&run_dir.join(JOURNAL_FILE)).ok()?;
    Some(EndedRun {
        plan: recorded_plan(&lines).filter(|plan| plan.is_of(target))?.clone(),
        ended_at: journal::find_end(&lines)?.time,
        has_finished: journal::find_end(&lines)?.record == JournalRecord::Finished,
        has_lost_members: !journal::list_lost_members(&lines).is_empty(),
    })
}

/// Does it for every run of the cluster that has ended, because a process can be killed before it gets here.
pub fn encrypt_plain_copies(
    run_dirs: &RunDirs,
    target: &Target,
    own_run: &str,
    configured: &Recipients,
) -> Result<(), Failure> {
    let ids = run_dirs.list_runs()?;
    let runs: Vec<EndedRun> =
        ids.iter().filter_map(|id| read_ended_run(&run_dirs.run_dir(id), target)).collect();
    for run in &runs {
        let id = &run.plan.run_id;
        let own = configured.is_empty().then(|| read_recipients(&run_dirs.run_dir(id))).transpose()?;
        let recipients = own.as_ref().unwrap_or(configured);
        let fate = decide_fate(run, &runs, !recipients.is_empty());
        // Another process may be rolling it back.
        if fate == CopyFate::Stays || id != own_run && run_dirs.find_busy_process(id, &run.plan, "").is_some()
        {
            continue;
        }
        for path in list_copies(&run_dirs.run_dir(id))? {
            replace_copy(&path, &run.plan, recipients).map_err(|error| {
                Failure::failed(error)
                    .context(format!("run {id} has ended, but {} stays in clear text", path.display()))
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

fn replace_copy(path: &Path, plan: &Plan, recipients: &Recipients) -> io::Result<()> {
    if !recipients.is_empty() {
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

pub(crate) fn name_encrypted_copy(path: &Path) -> PathBuf {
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

#[cfg(test)]
mod tests {
    use super::CopyFate::*;
    use super::*;

    /// Each run is `f` if it has finished, `r` if it was rolled back, and `l` if it has ended with a lost member.
    fn decide_all(ends: &str, has_recipients: bool) -> Vec<CopyFate> {
        let describe = |(end, second)| EndedRun {
            plan: Plan { encrypts_copies: true, ..crate::plan::model::sample_plan() },
            ended_at: Timestamp::constant(second, 0),
            has_finished: end == 'f',
            has_lost_members: end == 'l',
        };
        let runs: Vec<EndedRun> = ends.chars().zip(0..).map(describe).collect();
        runs.iter().map(|run| decide_fate(run, &runs, has_recipients)).collect()
    }

    #[test]
    fn a_copy_that_may_be_the_only_one_stays_until_a_recovery_has_finished() {
        assert_eq!(decide_all("lr", true), [Stays, Stays]);
        assert_eq!(decide_all("flr", false), [Removed, Stays, Stays]);
        assert_eq!(decide_all("r", false), [Stays]);
        assert_eq!(decide_all("r", true), [Encrypted]);
        assert_eq!(decide_all("lrf", true), [Encrypted, Encrypted, Encrypted]);
        assert_eq!(decide_all("lf", false), [Removed, Removed]);
    }
}
