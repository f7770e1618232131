//! Where runs are kept: `$XDG_STATE_HOME/quorate/recover/<run>/`.

use super::Plan;
use super::journal::{self, JOURNAL_FILE, JournalError, recorded_plan};
use super::outline::RunOutline;
use crate::advice::{Advice, QuorateCommand, advice};
use crate::failure::Failure;

use crate::{private, quote, trust};
use std::fs::{File, TryLockError};
use std::io::Write;
use std::path::{Path, PathBuf};
use tempfile::TempDir;

/// The directory of all runs.
pub struct RunDirs {
    dir: PathBuf,
}

impl RunDirs {
    /// Keeps the runs in `dir`, such as the directory of a drill.
    pub fn new(dir: PathBuf) -> RunDirs {
        RunDirs { dir }
    }

    pub fn in_state_dir(state: Option<PathBuf>) -> Result<RunDirs, Failure> {
        let state = state.ok_or_else(|| {
            Failure::usage("no directory for the journal is known").hint("set HOME, or XDG_STATE_HOME")
        })?;
        Ok(RunDirs { dir: state.join("recover") })
    }

    /// The directory of one run.
    pub fn run_dir(&self, run: &str) -> PathBuf {
        self.dir.join(run)
    }

    /// A directory for copies that are only read while a plan is made. What a killed process left of one goes with it.
    pub fn create_scratch_dir(&self) -> Result<ScratchDir, Failure> {
        private::create_private_dir(&self.dir)?;
        for entry in std::fs::read_dir(&self.dir)?.flatten() {
            let old = entry.file_name().to_string_lossy().starts_with(SCRATCH_PREFIX);
            if old && entry.file_type().is_ok_and(|kind| kind.is_dir()) && is_unlocked(&entry.path()) {
                std::fs::remove_dir_all(entry.path())?;
            }
        }
        let dir = tempfile::Builder::new().prefix(SCRATCH_PREFIX).tempdir_in(&self.dir)?;
        let lock = trust::open_directory(dir.path())?;
        lock.lock()?;
        Ok(ScratchDir { dir, _lock: lock })
    }

    /// One process at a time may work on the servers of a cluster.
    pub fn lock_cluster(&self, cluster_id: &str) -> Result<File, Failure> {
        private::create_private_dir(&self.dir)?;
        let name: String = cluster_id.chars().filter(char::is_ascii_alphanumeric).collect();
        let path = self.dir.join(format!("{name}.lock"));
        let mut file = private::open_private_log(&path)?;
        match file.try_lock() {
            Ok(()) => {
                file.set_len(0)?;
                writeln!(file, "{}", std::process::id())?;
                Ok(file)
            }
            Err(TryLockError::WouldBlock) => Err(Failure::refused(format!(
                "another quorate{} is working on this cluster",
                describe_lock_holder(&path)
            ))
            .hint("wait until it has finished, or stop it: its run can be resumed")),
            Err(TryLockError::Error(error)) => Err(error.into()),
        }
    }

    /// The failure that says that another process works on this run; `None` when none does.
    pub fn find_busy_process(&self, run: &str, plan: &Plan, target: &str) -> Option<Failure> {
        let journal = trust::open_regular(&self.run_dir(run).join(JOURNAL_FILE)).ok()?;
        if !matches!(journal.try_lock_shared(), Err(TryLockError::WouldBlock)) {
            return None;
        }
        let name: String = plan.cluster_id.chars().filter(char::is_ascii_alphanumeric).collect();
        let who = describe_lock_holder(&self.dir.join(format!("{name}.lock")));
        Some(
            Failure::refused(format!("another quorate{who} is working on run {run} of {target}"))
                .hint(advice!(
                    "see its progress: {status}",
                    status = QuorateCommand::new("recover status").operand(run)
                ))
                .hint("wait until it has finished, or stop it: its run can be resumed"),
        )
    }

    /// Every run, oldest first.
    pub fn list_runs(&self) -> Result<Vec<String>, Failure> {
        let entries = match std::fs::read_dir(&self.dir) {
            Ok(entries) => entries,
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(Vec::new()),
            Err(error) => return Err(error.into()),
        };
        let mut runs: Vec<String> = entries
            .flatten()
            .filter(|entry| entry.path().join(JOURNAL_FILE).is_file())
            .filter_map(|entry| entry.file_name().into_string().ok())
            .collect();
        runs.sort();
        Ok(runs)
    }

    /// Whether the journal of this run is here and says that the run is over.
    pub fn is_run_over(&self, run: &str) -> bool {
        let journal = self.run_dir(run).join(JOURNAL_FILE);
        match journal::read_journal(&journal) {
            Ok(lines) => journal::is_over(&lines),
            Err(JournalError::Newer(_)) => RunOutline::read(&self.run_dir(run)).is_over,
            Err(_) => false,
        }
    }

    /// Runs that are not finished, and runs whose state is not known.
    pub fn find_unfinished(&self) -> Result<UnfinishedRuns, Failure> {
        let mut found = UnfinishedRuns::default();
        for run in self.list_runs()? {
            match journal::read_journal(&self.run_dir(&run).join(JOURNAL_FILE)) {
                Ok(lines) if journal::is_over(&lines) => {}
                Ok(lines) => found.intact.extend(recorded_plan(&lines).map(|plan| (run, plan.clone()))),
                Err(error) => found.unreadable.push(self.describe_unreadable_run(run, &error)),
            }
        }
        found.unreadable.retain(|run| !run.outline.is_over);
        Ok(found)
    }

    /// The refusal for a run that left a marker on a member and is unfinished; `None` if no usable journal of it is here. Its
    /// cluster may have another name and another id by now.
    pub fn explain_marked_run(&self, run: &str) -> Option<Failure> {
        let unfinished = self.find_unfinished().ok()?;
        if let Some(newer) = unfinished.unreadable.iter().find(|other| other.run == run && other.is_newer) {
            return Some(newer.to_failure());
        }
        let (_, plan) = unfinished.intact.iter().find(|(other, _)| other == run)?;
        let command = |verb| QuorateCommand::on_run(verb, run).operand(&plan.cluster);
        Some(
            Failure::refused(format!("run {run} is not finished; it knows this cluster as {}", plan.cluster))
                .hint(Advice::offer("to continue it under that name: ", command("resume")))
                .hint(Advice::offer("or roll it back: ", command("rollback"))),
        )
    }

    /// A run whose journal cannot be read for this reason.
    pub fn describe_unreadable_run(&self, run: String, error: &JournalError) -> UnreadableRun {
        let dir = self.run_dir(&run);
        UnreadableRun {
            run,
            why: error.to_string(),
            is_newer: matches!(error, JournalError::Newer(_)),
            outline: RunOutline::read(&dir),
            journal: dir.join(JOURNAL_FILE),
        }
    }
}

/// Runs that are not over.
#[derive(Default)]
pub struct UnfinishedRuns {
    pub intact: Vec<(String, Plan)>,
    /// It is not known how far they came.
    pub unreadable: Vec<UnreadableRun>,
}

impl UnfinishedRuns {
    /// An unreadable run that may be of this cluster. One of a newer quorate comes first: it refuses more commands.
    pub fn find_unreadable(&self, name: &str, cluster_id: Option<&str>) -> Option<&UnreadableRun> {
        let runs = self.unreadable.iter().filter(|run| run.outline.may_belong_to(name, cluster_id));
        runs.min_by_key(|run| !run.is_newer)
    }
}

/// A run whose journal cannot be read.
pub struct UnreadableRun {
    pub run: String,
    pub why: String,
    /// A newer quorate wrote it; otherwise it is damaged.
    pub is_newer: bool,
    pub outline: RunOutline,
    journal: PathBuf,
}

impl UnreadableRun {
    /// Why nothing is changed while it is there, and what to type.
    pub fn to_failure(&self) -> Failure {
        let of = match &self.outline.cluster {
            Some((name, _)) => format!("of cluster {name}"),
            None => "of an unknown cluster, which may be this one,".to_owned(),
        };
        if self.is_newer {
            let state = if self.outline.is_over { "has ended" } else { "is not finished" };
            return Failure::refused(format!("run {} {of} {state}, and {}", self.run, self.why)).hint(
                format!(
                    "resume it or roll it back with the newer quorate; its journal is {}",
                    self.journal.display()
                ),
            );
        }
        let path = |path: &Path| path.display().to_string();
        let aside = path(&self.journal) + ".damaged";
        let command = quote::shell_join(&["mv".to_owned(), path(&self.journal), aside]);
        let message = format!("the state of run {} {of} is unknown: {}", self.run, self.why);
        Failure::refused(message)
            .hint(format!(
                "restore the journal from a backup, or search the hosts for directories named *.quorate-{}*: they \
                 contain data that the run has renamed",
                self.run
            ))
            .hint(format!("when no member needs that run any more, rename its journal: {command}"))
    }

    /// Whether this is its id, or its cluster's name or id.
    pub fn matches_name(&self, of: &str) -> bool {
        self.run == of || self.outline.cluster.as_ref().is_some_and(|(name, id)| name == of || id == of)
    }
}

/// What directories of copies begin with, beside the runs.
const SCRATCH_PREFIX: &str = ".looking-";

/// A directory for copies; it goes with this value.
pub struct ScratchDir {
    dir: TempDir,
    /// Says that a process is at work in it.
    _lock: File,
}

impl ScratchDir {
    pub fn path(&self) -> &Path {
        self.dir.path()
    }
}

fn is_unlocked(dir: &Path) -> bool {
    trust::open_directory(dir).is_ok_and(|dir| dir.try_lock().is_ok())
}

/// Who holds a lock, as far as its file tells: for words only.
fn describe_lock_holder(lock: &Path) -> String {
    let text = trust::read_text(lock).unwrap_or_default();
    text.trim().parse::<u32>().map_or_else(|_| String::new(), |pid| format!(" (process {pid})"))
}
