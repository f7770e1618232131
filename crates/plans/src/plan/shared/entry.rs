//! One entry of a shared journal. It has all that has happened, so a reader needs only the last one.

use crate::backend::upkeep_mark::MarkHolder;
use crate::error::{ErrorChain, bail, format_err};
use crate::facts::OpenRun;
use crate::format::sha256::Sha256;
use crate::plan::journal::{self, JournalLine, JournalRecord, STARTED_AGAIN};
use crate::plan::{PLAN_FORMAT, Plan, Purpose};
use crate::stored::{ParseError, StoredFormat};
use crate::trust;
use crate::value::format_hex;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

const ENTRY_FORMAT: StoredFormat = StoredFormat::with_number("the copy of the journal", 2);

/// Size limits in bytes.
pub(super) const ENTRY_LIMIT: u64 = 1 << 20;
pub(super) const PLAN_LIMIT: u64 = 8 << 20;
const RECORD_LIMIT: u64 = 16 << 10;

/// The text that replaces an error: the output of a command can have a secret.
const REASON: &str = "the reason is in the journal of its operator";

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Entry {
    pub run: String,
    /// The number of the entry, counted from 1.
    pub number: u64,
    pub purpose: Purpose,
    pub written_at: Timestamp,
    /// `USER@MACHINE`.
    pub begun_by: String,
    pub holder: MarkHolder,
    /// Whether another machine has a journal of this run, and has to learn of its end.
    pub was_taken_over: bool,
    /// The directory of the run on the machine of its holder. Paths in the plan begin with it.
    pub run_dir: PathBuf,
    /// The beginning of the SHA-256 of the stored plan.
    pub plan: String,
    /// The members beside whose data this entry was to be written.
    pub places: Vec<String>,
    /// The members that the run keeps stopped, for a reader without the plan.
    pub stopped: Vec<String>,
    /// The journal after its plan.
    pub records: Vec<(Timestamp, JournalRecord)>,
    /// What steps have noted, by its path in `run_dir`.
    pub files: BTreeMap<PathBuf, serde_json::Value>,
}

/// A run, as a store has it.
#[derive(Debug, Clone)]
pub struct StoredRun {
    pub entry: Entry,
    /// The places of the run that did not answer. One of them may have a later entry.
    pub unread: Vec<String>,
    /// Whether a marker beside the data says that it is over: a person or an earlier release may have ended it.
    pub is_marked_over: bool,
}

pub(super) fn name_plan(stored: &[u8]) -> String {
    format_hex(&Sha256::digest(stored)[..8])
}

impl Entry {
    pub(super) fn begin(
        plan: &Plan,
        stored: &[u8],
        run_dir: &Path,
        holder: MarkHolder,
        earlier: Option<&Entry>,
    ) -> Entry {
        Entry {
            run: plan.run_id.clone(),
            number: earlier.map_or(0, |earlier| earlier.number),
            purpose: plan.purpose,
            written_at: plan.made_at,
            begun_by: earlier.map_or(&holder.operator, |earlier| &earlier.begun_by).clone(),
            was_taken_over: earlier
                .is_some_and(|earlier| earlier.was_taken_over || earlier.holder.token != holder.token),
            holder,
            run_dir: run_dir.to_owned(),
            plan: name_plan(stored),
            places: Vec::new(),
            stopped: Vec::new(),
            records: Vec::new(),
            files: BTreeMap::new(),
        }
    }

    /// `next` is about to be added to the lines.
    pub(super) fn advance(
        &mut self,
        lines: &[JournalLine],
        next: Option<&JournalRecord>,
        run_dir: &Path,
        now: Timestamp,
    ) {
        let records = lines.iter().map(|line| (line.time, &line.record)).chain(next.map(|next| (now, next)));
        self.records = records.filter_map(|(time, record)| Some((time, redact_record(record)?))).collect();
        self.files =
            ["", "evidence"].into_iter().flat_map(|dir| read_records(run_dir, Path::new(dir))).collect();
        self.number = self.number.saturating_add(1);
        self.written_at = now;
    }

    pub(super) fn to_bytes(&self) -> Vec<u8> {
        serde_json::to_vec(&ENTRY_FORMAT.add_version(self)).unwrap_or_default()
    }

    /// The id of a run becomes a path, so one of another form is refused.
    pub(super) fn parse(bytes: &[u8]) -> Option<Entry> {
        let entry: Entry = ENTRY_FORMAT.parse(bytes).ok()?;
        let is_name = |name: &str| name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
        let is_sound =
            crate::plan::parse_run_time(&entry.run).is_some() && is_name(&entry.run) && is_name(&entry.plan);
        is_sound.then_some(entry)
    }

    /// Without the plan, and without hashes.
    pub fn list_lines(&self) -> Vec<JournalLine> {
        let records = self.records.iter().filter_map(|(time, record)| Some((*time, redact_record(record)?)));
        let to_line = |(seq, (time, record))| JournalLine::new(seq, time, String::new(), record);
        (2..).zip(records).map(to_line).collect()
    }
}

impl StoredRun {
    pub fn is_over(&self) -> bool {
        self.is_marked_over || journal::is_over(&self.entry.list_lines())
    }

    /// The plan has no commands, and is not verified: it can be shown, but not carried out.
    pub fn parse_plan(&self, stored: &[u8]) -> Result<Plan, ErrorChain> {
        if name_plan(stored) != self.entry.plan {
            bail!("its plan is damaged");
        }
        match PLAN_FORMAT.parse::<Plan>(stored) {
            Ok(plan) if plan.run_id == self.entry.run => Ok(plan),
            Ok(_) => Err(format_err!("its plan is of another run")),
            Err(ParseError::Newer(newer)) => Err(newer.into()),
            Err(ParseError::Invalid(error)) => {
                Err(ErrorChain::from(error).context("its plan cannot be read"))
            }
        }
    }

    pub fn to_open_run(&self) -> OpenRun {
        let entry = &self.entry;
        OpenRun {
            operator: Some(entry.holder.operator.clone()),
            last_step_at: Some(entry.written_at),
            stopped: entry.stopped.clone(),
            is_rolling_back: journal::is_rolled_back(&entry.list_lines()),
            ..entry.purpose.describe_open_run(&entry.run)
        }
    }
}

fn redact_record(record: &JournalRecord) -> Option<JournalRecord> {
    let redact = |why: &str| if why == STARTED_AGAIN { why } else { REASON }.to_owned();
    Some(match record {
        JournalRecord::Plan { .. } | JournalRecord::LeftBehind { .. } => return None,
        JournalRecord::Failed { step, why } => JournalRecord::Failed { step: step.clone(), why: redact(why) },
        JournalRecord::UndoFailed { step, why } => {
            JournalRecord::UndoFailed { step: step.clone(), why: redact(why) }
        }
        other => other.clone(),
    })
}

/// The records of steps have numbers and ids, and no keys or values of clients.
fn read_records(run_dir: &Path, below: &Path) -> Vec<(PathBuf, serde_json::Value)> {
    let names =
        std::fs::read_dir(run_dir.join(below)).into_iter().flatten().flatten().map(|entry| entry.file_name());
    let read = |path: PathBuf| {
        let bytes = trust::read_limited(&run_dir.join(&path), RECORD_LIMIT).ok()?;
        Some((path, serde_json::from_slice(&bytes).ok()?))
    };
    names.map(|name| below.join(name)).filter(|path| is_record(path)).filter_map(read).collect()
}

/// Whether a path in the directory of a run can be that of a record.
pub(crate) fn is_record(path: &Path) -> bool {
    let is_in_place = path.parent().is_some_and(|dir| dir == Path::new("") || dir == Path::new("evidence"));
    is_in_place && path.extension().is_some_and(|end| end == "json") && path != Path::new("plan.json")
}
