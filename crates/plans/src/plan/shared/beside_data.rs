//! The entries as files, in a directory `<data>.quorate-<run>.journal` beside the data of each member.

use super::entry::{ENTRY_LIMIT, Entry, PLAN_LIMIT, StoredRun};
use super::{RunStore, WriteError};
use crate::consent::Consent;
use crate::error::ErrorChain;
use crate::facts::BackendKind;
use crate::host::{FileContent, FileKind, Host, HostError, Hosts};
use crate::plan::Purpose;
use crate::plan::driver::QUERY_TIMEOUT;
use crate::plan::run_files::{RunFiles, find_all_beside, run_path};
use crate::target::Target;
use crate::transport::Deadline;
use async_trait::async_trait;
use futures_util::future::join_all;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::rc::Rc;

pub(crate) const JOURNAL_SUFFIX: &str = "journal";
/// A copy that could not be kept up to date. It is not read.
const STALE_SUFFIX: &str = "stale-journal";
/// Only the newest runs of a member are read.
const MOST_RUNS: usize = 16;

pub(super) struct BesideData {
    backend: BackendKind,
    places: Vec<Place>,
}

struct Place {
    member: String,
    host: Rc<dyn Host>,
    data_dir: PathBuf,
    /// Set once it has the plan of this process.
    dir: RefCell<Option<PathBuf>>,
    has_failed: Cell<bool>,
}

/// What one member has of a run.
pub(crate) struct RunAtMember {
    pub(crate) files: RunFiles,
    /// The last entry, with the directory that contains it.
    pub(crate) last: Option<(Entry, PathBuf)>,
}

fn name_entry(number: u64) -> String {
    format!("{number:06}.json")
}

fn name_plan_file(entry: &Entry) -> String {
    format!("plan-{}.json", entry.plan)
}

pub(crate) async fn find_runs_at(
    host: &dyn Host,
    data_dir: &Path,
    deadline: Deadline,
) -> Result<BTreeMap<String, RunAtMember>, HostError> {
    let found = find_all_beside(host, data_dir, deadline).await?;
    let mut runs = BTreeMap::new();
    for (run, files) in found.into_iter().rev().take(MOST_RUNS) {
        let mut last = None;
        if let Some(name) = &files.journal_name {
            let dir = run_path(name, &run, JOURNAL_SUFFIX);
            last = read_last_entry(host, &dir, deadline)
                .await?
                .filter(|entry| entry.run == run)
                .map(|entry| (entry, dir));
        }
        runs.insert(run, RunAtMember { files, last });
    }
    Ok(runs)
}

async fn read_last_entry(
    host: &dyn Host,
    dir: &Path,
    deadline: Deadline,
) -> Result<Option<Entry>, HostError> {
    let names = host.list_dir(dir, deadline).await?;
    let numbers = names.iter().filter_map(|name| name.to_str()?.strip_suffix(".json")?.parse::<u64>().ok());
    let Some(number) = numbers.max() else { return Ok(None) };
    let bytes = host.read_file(&dir.join(name_entry(number)), ENTRY_LIMIT, deadline).await?;
    Ok(Entry::parse(&bytes).filter(|entry| entry.number == number))
}

impl BesideData {
    pub(super) fn new(target: &Target, hosts: &Hosts, is_used: impl Fn(&str) -> bool) -> BesideData {
        let places = target.members.iter().filter_map(|(name, member)| {
            let spec = member.host.as_ref().filter(|spec| is_used(&spec.name()))?;
            Some(Place {
                member: name.clone(),
                host: hosts.open(spec).ok()?,
                data_dir: member.data_dir.clone()?,
                dir: RefCell::default(),
                has_failed: Cell::new(false),
            })
        });
        // A new member can have the directory of the one that it replaces. A second write there would look like another process's.
        let mut seen = BTreeSet::new();
        let places =
            places.filter(|place| seen.insert((place.host.name().to_owned(), place.data_dir.clone())));
        BesideData { backend: target.backend, places: places.collect() }
    }

    fn list_working(&self) -> impl Iterator<Item = &Place> {
        self.places.iter().filter(|place| !place.has_failed.get())
    }
}

impl Place {
    /// On the disk of the data, and never in a directory that a step renames.
    async fn choose_name(&self, backend: BackendKind, deadline: Deadline) -> Result<PathBuf, HostError> {
        let inside = self.data_dir.join(backend.profile().files.state_dir);
        match backend {
            // Its recovery renames the whole data directory, unless that is a mount point.
            BackendKind::Etcd => {}
            BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => return Ok(inside),
        }
        let is_dir = self
            .host
            .stat(&self.data_dir, deadline)
            .await?
            .is_some_and(|found| found.kind == FileKind::Directory);
        for neighbour in self.data_dir.parent().into_iter().chain([inside.as_path()]).filter(|_| is_dir) {
            match self.host.same_filesystem(&self.data_dir, neighbour, deadline).await {
                Ok(false) => return Ok(inside.clone()),
                Ok(true) | Err(HostError::NotFound(_)) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(self.data_dir.clone())
    }

    async fn write(
        &self,
        backend: BackendKind,
        consent: &Consent,
        entry: &Entry,
        plan: &[u8],
    ) -> Result<(), HostError> {
        let deadline = Deadline::after(QUERY_TIMEOUT);
        let write = async |path: PathBuf, bytes: &[u8]| {
            self.host.write_new_file(consent, &path, FileContent::Bytes(bytes), 0o600, deadline).await
        };
        let allow_existing = |result| match result {
            Err(HostError::Exists(_)) => Ok(()),
            other => other,
        };
        let known = self.dir.borrow().clone();
        let dir = match known {
            Some(dir) => dir,
            None => {
                let dir = run_path(&self.choose_name(backend, deadline).await?, &entry.run, JOURNAL_SUFFIX);
                allow_existing(self.host.make_dir(consent, &dir, 0o700, deadline).await)?;
                // The user of the server may have put a link there.
                if self.host.stat(&dir, deadline).await?.is_none_or(|found| found.kind != FileKind::Directory)
                {
                    let operation = crate::host::HostOperation::on_path(self.host.name(), "use", &dir);
                    return Err(operation.refused_error("it is not a directory"));
                }
                self.dir.replace(Some(dir.clone()));
                allow_existing(write(dir.join(name_plan_file(entry)), plan).await)?;
                dir
            }
        };
        write(dir.join(name_entry(entry.number)), &entry.to_bytes()).await
    }

    /// A full disk still lets a directory be renamed.
    async fn give_up(&self, consent: &Consent, error: &HostError) {
        self.has_failed.set(true);
        let is_silent = matches!(error, HostError::Unreachable { .. } | HostError::TimedOut { .. });
        let Some(dir) = self.dir.take().filter(|_| !is_silent) else { return };
        let deadline = Deadline::after(QUERY_TIMEOUT);
        if self.host.remove_empty_dir(consent, &dir, deadline).await.is_err() {
            let _ = self.host.rename(consent, &dir, &dir.with_extension(STALE_SUFFIX), deadline).await;
        }
    }
}

#[async_trait(?Send)]
impl RunStore for BesideData {
    async fn read_runs(&self, deadline: Deadline) -> Vec<StoredRun> {
        let read = async |place: &Place| {
            deadline.run(find_runs_at(place.host.as_ref(), &place.data_dir, deadline)).await?.ok()
        };
        let found = join_all(self.places.iter().map(read)).await;
        let has_answered = |name: &String| {
            self.places.iter().zip(&found).any(|(place, runs)| place.member == *name && runs.is_some())
        };
        let all = || found.iter().flatten().flatten();
        let mut newest = BTreeMap::<&String, &Entry>::new();
        for (run, (entry, _)) in all().filter_map(|(run, at)| Some((run, at.last.as_ref()?))) {
            let known = newest.entry(run).or_insert(entry);
            *known = std::cmp::max_by_key(*known, entry, |entry| entry.number);
        }
        let describe = |(run, entry): (&String, &Entry)| StoredRun {
            unread: entry.places.iter().filter(|name| !has_answered(name)).cloned().collect(),
            is_marked_over: all().any(|(other, at)| other == run && at.files.is_over()),
            entry: entry.clone(),
        };
        newest.into_iter().map(describe).collect()
    }

    async fn read_plan(&self, run: &StoredRun) -> Result<Vec<u8>, ErrorChain> {
        let mut why = "no member has its plan".to_owned();
        for place in self.places.iter().filter(|place| !run.unread.contains(&place.member)) {
            if !run.entry.places.contains(&place.member) {
                continue;
            }
            let deadline = Deadline::after(QUERY_TIMEOUT);
            let read = async {
                let mut runs = find_runs_at(place.host.as_ref(), &place.data_dir, deadline).await?;
                let Some((_, dir)) = runs.remove(&run.entry.run).and_then(|at| at.last) else {
                    return Ok(None);
                };
                place
                    .host
                    .read_file(&dir.join(name_plan_file(&run.entry)), PLAN_LIMIT, deadline)
                    .await
                    .map(Some)
            };
            match read.await {
                Ok(Some(plan)) if super::entry::name_plan(&plan) == run.entry.plan => return Ok(plan),
                Ok(Some(_)) => "its plan is damaged".clone_into(&mut why),
                Ok(None) => {}
                Err(error) => why = error.to_string(),
            }
        }
        Err(ErrorChain::msg(why))
    }

    fn list_places(&self) -> Vec<String> {
        self.list_working().map(|place| place.member.clone()).collect()
    }

    async fn write(&self, consent: &Consent, entry: &Entry, plan: &[u8]) -> Result<(), WriteError> {
        let places: Vec<&Place> = self.list_working().collect();
        // This entry is written only if it is not there, which says the same.
        consent.end_with(Vec::new());
        let results =
            join_all(places.iter().map(|place| place.write(self.backend, consent, entry, plan))).await;
        let next = |place: &&Place| {
            Some((
                place.host.name().to_owned(),
                place.dir.borrow().as_ref()?.join(name_entry(entry.number.saturating_add(1))),
            ))
        };
        consent.end_with(places.iter().filter_map(next).collect());
        if results.iter().any(|result| matches!(result, Err(HostError::Exists(_)))) {
            return Err(WriteError::Taken);
        }
        let mut why = "the config file has no `host` and `data_dir` of its members".to_owned();
        for (place, error) in
            places.iter().zip(&results).filter_map(|(place, result)| Some((place, result.as_ref().err()?)))
        {
            place.give_up(consent, error).await;
            why = error.to_string();
        }
        if results.iter().any(Result::is_ok) { Ok(()) } else { Err(WriteError::Failed(ErrorChain::msg(why))) }
    }

    /// Other runs leave old data there anyway, and a recovery can still be rolled back. A host that has missed the end may still have an
    /// earlier entry, which the last one has to outrank.
    async fn tidy_up(&self, consent: &Consent, entry: &Entry) {
        if entry.purpose != Purpose::Restart || self.places.iter().any(|place| place.has_failed.get()) {
            return;
        }
        let remove = async |place: &Place| {
            let Some(dir) = place.dir.take() else { return };
            // Renamed first: with some of its entries gone, the run would look unfinished.
            let (stale, deadline) = (dir.with_extension(STALE_SUFFIX), Deadline::after(QUERY_TIMEOUT));
            if place.host.rename(consent, &dir, &stale, deadline).await.is_ok() {
                let argv = ["rm".into(), "-r".into(), "--".into(), stale.into_os_string()];
                let _ = place.host.run(consent, &argv, None, deadline).await;
            }
        };
        join_all(self.places.iter().map(remove)).await;
    }
}
