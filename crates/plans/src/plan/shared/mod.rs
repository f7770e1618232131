//! A copy of the journal where the cluster is, so that another machine can see a run and take it over. Before each step its holder
//! adds a numbered entry. A number can be written only once: a holder that finds its next one taken has been replaced, and stops.
//!
//! The copy has no commands and no secrets (`redact.rs`), and its reader does not trust it (`site/takeover`).

mod annotation;
mod beside_data;
mod entry;
mod redact;

use crate::error::ErrorChain;
use crate::trust::random_hex;
pub(crate) use beside_data::{JOURNAL_SUFFIX, RunAtMember, find_runs_at};
pub(crate) use entry::is_record;
pub use entry::{Entry, StoredRun};
pub(crate) use redact::{has_plain_text, redact_plan, visit_fields};

use super::driver::LiveDriver;
use super::executor::{Gate, GateError};
use super::journal::{self, Journal, JournalLine, JournalRecord};
use super::{Plan, Purpose, Resource};
use crate::backend::upkeep_mark::MarkHolder;
use crate::consent::Consent;
use crate::failure::Failure;
use crate::host::Hosts;
use crate::target::Target;
use crate::transport::Deadline;
use crate::{private, trust};
use async_trait::async_trait;
use jiff::Timestamp;
use std::cell::{Cell, RefCell};
use std::path::{Path, PathBuf};

/// The file in the directory of a run that distinguishes this copy of the run from those on other machines.
const TOKEN_FILE: &str = "holder";

#[async_trait(?Send)]
pub trait RunStore {
    /// The last entry of each run, oldest run first. A place that does not answer is left out.
    async fn read_runs(&self, deadline: Deadline) -> Vec<StoredRun>;

    /// The plan that an entry names.
    async fn read_plan(&self, run: &StoredRun) -> Result<Vec<u8>, ErrorChain>;

    /// The names of the places to which the next entry goes.
    fn list_places(&self) -> Vec<String>;

    async fn write(&self, consent: &Consent, entry: &Entry, plan: &[u8]) -> Result<(), WriteError>;

    /// After the last entry of a run that no other machine knows.
    async fn tidy_up(&self, consent: &Consent, entry: &Entry);
}

pub enum WriteError {
    /// Another holder has written an entry with this number.
    Taken,
    /// No place has taken it; why.
    Failed(ErrorChain),
}

/// With a plan, only the hosts on which that works are used: the others may be gone.
pub fn open_store(target: &Target, hosts: &Hosts, plan: Option<&Plan>) -> Box<dyn RunStore> {
    if let Some(note) =
        target.containers.as_ref().and_then(|containers| containers.volumes.runtime.clone().journal_note())
    {
        return Box::new(annotation::AnnotationStore::new(note));
    }
    let is_used = |host: &str| plan.is_none_or(|plan| plan.list_changed_hosts().any(|used| used == host));
    Box::new(beside_data::BesideData::new(target, hosts, is_used))
}

impl Plan {
    fn list_changed_hosts(&self) -> impl Iterator<Item = &str> {
        self.steps.iter().flat_map(|step| step.action.operation().resources()).filter_map(|resource| {
            match resource {
                Resource::Servers(host) | Resource::Path(host, _) | Resource::BuiltPath(host, _) => {
                    Some(host)
                }
                Resource::Member(_) => None,
            }
        })
    }

    /// Other runs leave no server stopped and no file moved: a new one takes their place.
    pub fn is_shared(&self) -> bool {
        let mut resources = self.steps.iter().flat_map(|step| step.action.operation().resources());
        resources.any(|resource| matches!(resource, Resource::Servers(_))) && self.purpose != Purpose::Defrag
    }
}

/// `None` for a run that was never shared from this directory.
pub fn read_token(run_dir: &Path) -> Option<String> {
    trust::read_text(run_dir.join(TOKEN_FILE)).ok()
}

/// The token is the same in each process that works on this copy of a run.
pub fn keep_token(run_dir: Option<&Path>) -> Result<String, Failure> {
    if let Some(token) = run_dir.and_then(read_token).filter(|token| !token.is_empty()) {
        return Ok(token);
    }
    let token = random_hex::<8>()?;
    // Without the file, this machine takes the run over like any other.
    let _ = run_dir.map(|dir| private::write_private_file(&dir.join(TOKEN_FILE), token.as_bytes()));
    Ok(token)
}

#[derive(Clone, Copy)]
pub struct JournaledRun<'p, 'j> {
    /// The plan without the members that `journal` names as lost.
    pub plan: &'p Plan,
    pub journal: &'j Journal,
}

/// Writes the entries of one process.
pub struct SharedJournal<'a> {
    store: Box<dyn RunStore>,
    driver: &'a LiveDriver,
    clock: &'a dyn Fn() -> Timestamp,
    run_dir: PathBuf,
    plan: &'a Plan,
    stored_plan: Vec<u8>,
    /// The last one that was written; its number is 0 before the first.
    entry: RefCell<Entry>,
    has_failed: Cell<bool>,
}

impl<'a> SharedJournal<'a> {
    /// `earlier`: what the store had when this process was confirmed.
    pub fn new(
        driver: &'a LiveDriver,
        JournaledRun { plan, journal }: JournaledRun<'a, '_>,
        run_dir: &Path,
        holder: MarkHolder,
        earlier: Option<&StoredRun>,
        clock: &'a dyn Fn() -> Timestamp,
    ) -> SharedJournal<'a> {
        let stored = redact_plan(journal.plan().unwrap_or(plan));
        let entry = Entry::begin(plan, &stored, run_dir, holder, earlier.map(|earlier| &earlier.entry));
        SharedJournal {
            store: open_store(&driver.target, &driver.machines, Some(plan)),
            driver,
            clock,
            run_dir: run_dir.to_owned(),
            plan,
            stored_plan: stored,
            entry: RefCell::new(entry),
            has_failed: Cell::new(false),
        }
    }

    /// Does nothing before the first step of a run: one that is refused leaves no trace.
    pub async fn record(&self, lines: &[JournalLine], consent: &Consent) -> Result<(), GateError> {
        if self.entry.borrow().number == 0 {
            return Ok(());
        }
        self.write_entry(lines, None, consent).await?;
        let entry = self.entry.borrow().clone();
        if journal::is_over(lines) && !entry.was_taken_over {
            self.store.tidy_up(consent, &entry).await;
        }
        Ok(())
    }

    async fn write_entry(
        &self,
        lines: &[JournalLine],
        next: Option<&JournalRecord>,
        consent: &Consent,
    ) -> Result<(), GateError> {
        if self.has_failed.get() {
            return Ok(());
        }
        let mut entry = self.entry.borrow().clone();
        entry.advance(lines, next, &self.run_dir, (self.clock)());
        entry.stopped = super::list_held_members(self.plan, &entry.list_lines());
        entry.places = self.store.list_places();
        match self.store.write(consent, &entry, &self.stored_plan).await {
            Ok(()) => drop(self.entry.replace(entry)),
            Err(WriteError::Taken) => {
                let successor = self.find_successor(&entry).await;
                return Err(GateError::TakenOver(successor.unwrap_or_else(|| "another process".to_owned())));
            }
            Err(WriteError::Failed(why)) => {
                // A write also runs out of time while this process is suspended, and then a colleague may have the run.
                if let Some(successor) = self.find_successor(&entry).await {
                    return Err(GateError::TakenOver(successor));
                }
                self.has_failed.set(true);
                self.driver.notify(&format!(
                    "warning: only this machine can continue the run, because no copy of its journal was written: {why}"
                ));
            }
        }
        Ok(())
    }

    /// The operator who has written this entry of the run, or a later one.
    async fn find_successor(&self, own: &Entry) -> Option<String> {
        let runs = self.store.read_runs(Deadline::after(self.driver.limits.host)).await;
        let is_later =
            |entry: &Entry| entry.run == own.run && entry.holder != own.holder && entry.number >= own.number;
        runs.into_iter().map(|stored| stored.entry).find(is_later).map(|entry| entry.holder.operator)
    }
}

#[async_trait(?Send)]
impl Gate for SharedJournal<'_> {
    async fn admit(
        &self,
        lines: &[JournalLine],
        next: &JournalRecord,
        consent: &Consent,
    ) -> Result<(), GateError> {
        self.write_entry(lines, Some(next), consent).await
    }
}
