//! The journal: JSON lines on disk, each with the hash of the one before, written and synced before and after every
//! effect. What a run knows of its past is a fold over them; nothing else is remembered. A last line without its end is
//! a write that did not finish and is dropped; any other damage is refused.

use super::Plan;
use super::journal_version::{JOURNAL_FORMAT, find_stored_plan, parse_line};
use crate::format::sha256::Sha256;
use crate::stored::{NewerFormat, ParseError};
use crate::trust;
use crate::value::format_hex;
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::io::{self};
use std::path::{Path, PathBuf};

pub use super::journal_progress::{
    ABANDON, CLEAN, STARTED_AGAIN, StepProgress, find_end, is_abandoned, is_cleaned, is_over, is_rolled_back,
    is_started_again, keeps_new_data, list_lost_members, recorded_plan, step_progress,
};
pub use super::journal_storage::{JournalFile, MemoryStorage};

/// Name of the file in a run's directory.
pub const JOURNAL_FILE: &str = "journal.jsonl";

/// One line.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct JournalLine {
    /// Format version of this line; 1 if it is left out.
    #[serde(default = "first_format")]
    pub format: u32,
    /// From 1.
    pub seq: u64,
    /// When it was written.
    #[schemars(with = "String")]
    pub time: Timestamp,
    /// SHA-256 of the line before, without its end; 64 zeros in the first.
    pub prev: String,
    /// What happened.
    pub record: JournalRecord,
}

fn first_format() -> u32 {
    1
}

impl JournalLine {
    /// Creates a line in the current version of the journal format.
    pub fn new(seq: u64, time: Timestamp, prev: String, record: JournalRecord) -> JournalLine {
        JournalLine { format: JOURNAL_FORMAT.version(), seq, time, prev, record }
    }
}

/// What happened.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "kind", rename_all = "kebab-case", deny_unknown_fields)]
pub enum JournalRecord {
    /// The first one: what this run is.
    Plan {
        /// The plan's own hash.
        hash: String,
        /// The plan.
        plan: Box<Plan>,
    },
    /// A process begins or goes on.
    Begun {
        /// `run`, `resume`, `rollback`, `abandon` or `clean`.
        verb: String,
        /// How it was agreed to: `typed` or `--yes`.
        consent: String,
    },
    /// The operator has stated that members are dead: from here on, the run does without them. The line has version 2.
    AssumedDead {
        /// Their names in the plan.
        members: Vec<String>,
    },
    /// The step's action is about to be carried out.
    Started {
        /// Id of the step.
        step: String,
    },
    /// The step's effect was seen.
    Done {
        /// Id of the step.
        step: String,
        /// Whether it was so before anything was done for it in this process.
        already: bool,
        /// Milliseconds from the start of the step.
        took_ms: u64,
    },
    /// The step's effect was not seen.
    Failed {
        /// Id of the step.
        step: String,
        /// Why.
        why: String,
    },
    /// The step is about to be undone.
    Undoing {
        /// Id of the step.
        step: String,
    },
    /// The step was undone.
    Undone {
        /// Id of the step.
        step: String,
    },
    /// The step was not undone, because that would lose what clients wrote: this run goes on, or stays as it is.
    Stays {
        /// Id of the step.
        step: String,
        /// Why.
        why: String,
    },
    /// Undoing failed.
    UndoFailed {
        /// Id of the step.
        step: String,
        /// Why.
        why: String,
    },
    /// What the run leaves on hosts, as it was found at its end, or after a clean-up.
    LeftBehind {
        /// Everything of it.
        left: Vec<Leftover>,
        /// What could not be looked at, and why.
        unseen: Vec<String>,
    },
    /// Every step is done.
    Finished,
    /// Everything that could be undone is. After `abandon`, no server was started again.
    RolledBack,
}

/// Something that a run leaves on a host, until `quorate recover clean` deletes it. Its markers stay.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Leftover {
    /// One of the plan's hosts.
    pub host: String,
    /// Absolute path there.
    pub path: PathBuf,
}

/// Why a journal cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum JournalError {
    #[error("another quorate process is working on this run")]
    Busy,
    /// Something in it is not as it was written.
    #[error("line {line} of the journal is damaged: {why}")]
    Damaged {
        /// The line number, counted from 1.
        line: u64,
        why: String,
    },
    #[error(transparent)]
    Newer(NewerFormat),
    /// It belongs to another plan.
    #[error("the journal belongs to run {run} of cluster {cluster_id}, with another plan")]
    OtherPlan { run: String, cluster_id: String },
    #[error("the hazard {0} is not accepted")]
    OpenHazard(crate::hazard::HazardName),
    /// There is no plan in it: nothing was ever done.
    #[error("the journal is empty: no step was started")]
    Empty,
    /// It cannot be read or written.
    #[error("the journal {path}: {error}")]
    Io { path: PathBuf, error: io::Error },
}

/// Where lines are kept.
pub trait JournalStorage {
    /// Reads the whole journal.
    fn read(&mut self) -> Result<Vec<u8>, JournalError>;
    /// Adds to the end; it survives a power cut when this returns.
    fn append(&mut self, bytes: &[u8]) -> Result<(), JournalError>;
    /// Drops what is after `length` bytes.
    fn truncate(&mut self, length: u64) -> Result<(), JournalError>;
}

/// A journal that is being written.
pub struct Journal {
    storage: Box<dyn JournalStorage>,
    lines: Vec<JournalLine>,
    last_hash: String,
    length: u64,
}

impl Journal {
    /// Begins a journal for `plan`, or goes on with the one that was begun for it.
    pub fn open_for_plan(
        plan: &Plan,
        storage: Box<dyn JournalStorage>,
        now: Timestamp,
    ) -> Result<Journal, JournalError> {
        if let Some(hazard) = plan.open_hazards.first() {
            return Err(JournalError::OpenHazard(hazard.name()));
        }
        let mut journal = Journal::open(storage)?;
        match journal.plan() {
            None => {
                let record = JournalRecord::Plan { hash: plan.hash.clone(), plan: Box::new(plan.clone()) };
                journal.append(record, now)?;
            }
            Some(theirs) if theirs.hash == plan.hash => {}
            Some(theirs) => {
                return Err(JournalError::OtherPlan {
                    run: theirs.run_id.clone(),
                    cluster_id: theirs.cluster_id.clone(),
                });
            }
        }
        Ok(journal)
    }

    /// Reads what is there; the plan is in it, or it is empty.
    pub fn open(mut storage: Box<dyn JournalStorage>) -> Result<Journal, JournalError> {
        let bytes = storage.read()?;
        let whole = bytes.iter().rposition(|byte| *byte == b'\n').map_or(0, |at| at + 1);
        let (lines, last_hash) = parse_lines(&bytes[..whole])?;
        if whole < bytes.len() {
            storage.truncate(whole as u64)?;
        }
        Ok(Journal { storage, lines, last_hash, length: whole as u64 })
    }

    /// The plan this run was begun with.
    pub fn plan(&self) -> Option<&Plan> {
        recorded_plan(&self.lines)
    }

    pub fn lines(&self) -> &[JournalLine] {
        &self.lines
    }

    /// Writes one record.
    pub fn append(&mut self, record: JournalRecord, now: Timestamp) -> Result<(), JournalError> {
        let line = JournalLine::new(self.lines.len() as u64 + 1, now, self.last_hash.clone(), record);
        let mut bytes = serde_json::to_vec(&line).map_err(|error| JournalError::Damaged {
            line: line.seq,
            why: format!("it cannot be written as JSON: {error}"),
        })?;
        let hash = format_hex(&Sha256::digest(&bytes));
        bytes.push(b'\n');
        if let Err(error) = self.storage.append(&bytes) {
            // A part of a line, as a full disk leaves it: nothing may ever be written behind it.
            self.storage.truncate(self.length)?;
            return Err(error);
        }
        self.length += bytes.len() as u64;
        self.lines.push(line);
        self.last_hash = hash;
        Ok(())
    }

    /// Ends the run without undoing anything. `consent` says how that was agreed to.
    pub fn abandon(&mut self, consent: &str, now: Timestamp) -> Result<(), JournalError> {
        self.append(JournalRecord::Begun { verb: ABANDON.into(), consent: consent.into() }, now)?;
        self.append(JournalRecord::RolledBack, now)
    }

    /// How far a step has come.
    pub fn step_progress(&self, id: &str) -> StepProgress {
        step_progress(&self.lines, id)
    }
}

/// Reads a journal without taking its lock: for showing it. A torn end is left out.
pub fn read_journal(path: &Path) -> Result<Vec<JournalLine>, JournalError> {
    let bytes =
        trust::read_record(path).map_err(|error| JournalError::Io { path: path.to_owned(), error })?;
    let whole = bytes.iter().rposition(|byte| *byte == b'\n').map_or(0, |at| at + 1);
    Ok(parse_lines(&bytes[..whole])?.0)
}

fn parse_lines(bytes: &[u8]) -> Result<(Vec<JournalLine>, String), JournalError> {
    let mut lines = Vec::new();
    let mut last_hash = "0".repeat(64);
    let texts: Vec<&[u8]> = bytes.split_inclusive(|byte| *byte == b'\n').collect();
    for (at, &text) in texts.iter().enumerate() {
        let number = at as u64 + 1;
        let damaged = |why: String| JournalError::Damaged { line: number, why };
        let text = text.strip_suffix(b"\n").unwrap_or(text);
        let line = parse_line(text, texts.get(at + 1).copied()).map_err(|error| match error {
            ParseError::Newer(newer) => JournalError::Newer(newer),
            ParseError::Invalid(error) => damaged(error.to_string()),
        })?;
        if line.prev != last_hash {
            return Err(damaged("the line before it was changed".into()));
        }
        if line.seq != number {
            return Err(damaged(format!("its number is {}", line.seq)));
        }
        match &line.record {
            JournalRecord::Plan { plan, hash }
                if number == 1
                    && plan.hash == *hash
                    && find_stored_plan(text).is_some_and(|stored| plan.is_intact(stored)) => {}
            JournalRecord::Plan { .. } if number == 1 => {
                return Err(damaged("the plan was changed".into()));
            }
            JournalRecord::Plan { .. } => return Err(damaged("a second plan".into())),
            _ if number == 1 => return Err(damaged("its first line is not a plan".into())),
            _ => {}
        }
        last_hash = format_hex(&Sha256::digest(text));
        lines.push(line);
    }
    Ok((lines, last_hash))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::model::{self, MemoryStorage};

    const NOW: Timestamp = Timestamp::UNIX_EPOCH;

    /// A plan of one step, so that thousands of journals can be read.
    fn short_plan() -> Plan {
        let mut plan = model::sample_plan();
        plan.steps.truncate(1);
        plan.with_hash()
    }

    fn sample_journal() -> (MemoryStorage, Vec<u8>) {
        let storage = MemoryStorage::default();
        let mut journal =
            Journal::open_for_plan(&short_plan(), Box::new(storage.clone()), NOW).expect("begins");
        journal.append(JournalRecord::Started { step: "01-a".into() }, NOW).expect("written");
        journal
            .append(JournalRecord::Done { step: "01-a".into(), already: false, took_ms: 3 }, NOW)
            .expect("written");
        let bytes = storage.bytes();
        (storage, bytes)
    }

    #[test]
    fn what_was_written_is_read_back() {
        let (storage, _) = sample_journal();
        let journal = Journal::open(Box::new(storage)).expect("opens");
        assert_eq!(journal.step_progress("01-a"), StepProgress::Done);
        assert_eq!(journal.step_progress("02-b"), StepProgress::NotStarted);
        assert_eq!(journal.plan().map(|p| p.hash.clone()), Some(short_plan().hash));
    }

    #[test]
    fn a_torn_end_is_dropped_and_any_other_change_refused() {
        let (_, bytes) = sample_journal();
        let ends: Vec<usize> =
            bytes.iter().enumerate().filter(|(_, b)| **b == b'\n').map(|(at, _)| at + 1).collect();
        for length in 0..bytes.len() {
            let journal =
                Journal::open(Box::new(MemoryStorage::with_bytes(&bytes[..length]))).expect("opens");
            assert_eq!(journal.lines().len(), ends.iter().filter(|end| **end <= length).count(), "{length}");
        }
        for at in (0..bytes.len()).step_by(7) {
            let mut changed = bytes.clone();
            changed[at] ^= 1;
            // No later line proves the last one: only its own content is checked.
            if at < ends[1] && !changed[..at + 1].ends_with(b"\n") && bytes[at] != b'\n' {
                let opened = Journal::open(Box::new(MemoryStorage::with_bytes(&changed)));
                assert!(opened.is_err(), "a flip at {at} is noticed");
            }
        }
        let lines: Vec<&[u8]> = bytes.split_inclusive(|b| *b == b'\n').collect();
        let missing = [lines[0], lines[2]].concat();
        assert!(matches!(
            Journal::open(Box::new(MemoryStorage::with_bytes(&missing))),
            Err(JournalError::Damaged { line: 2, .. })
        ));
    }

    #[test]
    fn the_journal_of_another_plan_is_refused() {
        let (storage, _) = sample_journal();
        let other = Plan { cluster_id: "other".into(), ..short_plan() }.with_hash();
        let opened = Journal::open_for_plan(&other, Box::new(storage), NOW);
        assert!(matches!(opened, Err(JournalError::OtherPlan { .. })));
    }

    #[test]
    fn one_process_at_a_time_and_only_its_owner_reads_it() {
        use std::os::unix::fs::PermissionsExt;
        let home = tempfile::tempdir().expect("a directory");
        let dir = home.path().join("recover/run");
        let first = JournalFile::lock(&dir).expect("locked");
        assert!(matches!(JournalFile::lock(&dir), Err(JournalError::Busy)));
        let mode = |path: &Path| std::fs::metadata(path).expect("there").permissions().mode() & 0o777;
        assert_eq!((mode(&dir), mode(&dir.join(JOURNAL_FILE))), (0o700, 0o600));
        drop(first);
        // A process that another test starts has the file open too, until it runs its own program.
        while matches!(JournalFile::lock(&dir), Err(JournalError::Busy)) {
            std::thread::sleep(std::time::Duration::from_millis(5));
        }
        assert!(JournalFile::lock(&dir).is_ok_and(|again| again.path.exists()));
    }
}
