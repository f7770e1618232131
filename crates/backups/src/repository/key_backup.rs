//! Any backup as a source of chosen keys: at a moment, over time, or before their deletion.

use super::coverage::Moment;
use super::fetch::{BackupRequest, find_repository, open_backup};
use super::key_history::{HistoryStart, KeyHistory};
use super::{RebuiltMoment, Repository, Tolerance};
use crate::failure::Failure;
use crate::format::keys::{
    Burst, Deletion, DeletionChoice, KeyMap, KeyQuery, KeyTable, Selector, Stamp, choose_deletion,
    find_last_burst,
};
use crate::format::kubernetes_objects::{NAMESPACES, build_object_key};
use crate::offline::{ReadKeys, ReadOptions, format_position, read_keys, read_manifest};
use crate::snapshot::OpenedBackup;
use crate::snapshot::store::taken_at;
use crate::transport::Deadline;
use crate::value::{format_count, format_rfc3339};
use jiff::{SignedDuration, Timestamp};
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

/// A shipper uploads every few seconds while there are changes.
const SHIPPER_PATIENCE: Duration = Duration::from_secs(15);
const SHIPPER_POLL_INTERVAL: Duration = Duration::from_millis(500);
/// One that has uploaded nothing for so long is not waited for.
const SHIPPER_SILENCE: SignedDuration = SignedDuration::from_mins(5);
/// A deletion so close to the beginning of a history may have begun before it.
const MARGIN_MS: i64 = 60_000;

pub struct KeyBackup<'a> {
    pub name: String,
    source: KeySource,
    request: BackupRequest<'a>,
    log_dir: Option<&'a Path>,
}

enum KeySource {
    Files(Rc<OpenedBackup>),
    Repository(Repository),
}

pub struct BackupKeys {
    pub table: KeyTable,
    pub backup: Rc<OpenedBackup>,
    /// `None` unless it is from a repository.
    pub rebuilt: Option<RebuiltMoment>,
    pub taken_at: Option<Timestamp>,
}

/// The cluster as it is now. It shows a deletion that is not in the backup.
pub trait ClusterKeys {
    fn position(&self) -> i64;

    /// Reads the keys of the table that exist.
    fn read_again(&self, table: &KeyTable) -> Result<KeyMap, Failure>;
}

pub enum DeletionSearch {
    Found(FoundMoment),
    /// With the beginning of the history, as a phrase.
    NoneSince(String),
}

pub struct FoundMoment {
    /// Whether the backup also has moments after the deletion.
    pub is_in_backup: bool,
    pub moment: Moment,
    /// Sentences about the deletion.
    pub description: String,
}

impl<'a> KeyBackup<'a> {
    /// `log_dir` is for a data directory whose log is elsewhere.
    pub fn open(
        given: &Path,
        log_dir: Option<&'a Path>,
        request: BackupRequest<'a>,
    ) -> Result<KeyBackup<'a>, Failure> {
        let source = match find_repository(given, &request)? {
            Some(repository) => KeySource::Repository(repository),
            None => KeySource::Files(Rc::new(open_backup(given, &request)?.backup)),
        };
        Ok(KeyBackup { name: given.display().to_string(), source, request, log_dir })
    }

    pub fn read(&self, query: &KeyQuery, moment: Moment) -> Result<BackupKeys, Failure> {
        let (backup, rebuilt, until) = match (&self.source, moment) {
            (KeySource::Repository(repository), _) => {
                let fetched = repository.rebuild_moment(&BackupRequest { moment, ..self.request })?;
                (Rc::new(fetched.backup), fetched.rebuilt, None)
            }
            (KeySource::Files(backup), Moment::Newest) => (backup.clone(), None, None),
            (KeySource::Files(backup), Moment::Position(position, None)) => {
                (backup.clone(), None, Some(position))
            }
            (KeySource::Files(_), _) => {
                return Err(self.refuse_time().hint("give --to-revision or --before-deletion"));
            }
        };
        let read = self.read_files(&backup, &KeyQuery { until, ..query.clone() })?;
        self.warn(&read.warnings);
        let manifest = read_manifest(backup.path())
            .ok()
            .flatten()
            .filter(|manifest| manifest.content.revision == read.table.last.position);
        Ok(BackupKeys { taken_at: manifest.as_ref().and_then(taken_at), table: read.table, backup, rebuilt })
    }

    fn refuse_time(&self) -> Failure {
        Failure::usage(format!("{} is not a repository, so a time cannot choose a moment in it", self.name))
    }

    fn read_files(&self, backup: &OpenedBackup, query: &KeyQuery) -> Result<ReadKeys, Failure> {
        let options = ReadOptions { log_dir: self.log_dir, now: self.request.now };
        read_keys(backup.path(), options, query).map_err(|error| error.into_failure(&backup.name()))
    }

    fn warn(&self, warnings: &[String]) {
        warnings
            .iter()
            .for_each(|warning| (self.request.notify)(&format!("warning: {}: {warning}", self.name)));
    }

    pub fn read_history(&self, selectors: &[Selector], start: HistoryStart) -> Result<KeyHistory, Failure> {
        let query = KeyQuery { with_events: true, ..KeyQuery::new(selectors.to_vec()) };
        match (&self.source, start) {
            (KeySource::Repository(repository), _) => {
                repository.read_key_history(&query, start, &self.request)
            }
            (KeySource::Files(_), HistoryStart::At(_)) => {
                Err(self.refuse_time().hint("leave out --from-time"))
            }
            (KeySource::Files(backup), _) => {
                self.read_files(backup, &query).map(|read| KeyHistory::new(read.table, read.warnings))
            }
        }
    }

    /// For each selector, the moment before the deletion of its keys. Without `since`, it goes back until
    /// each has one. `counts_objects`: whether deleted objects count in a namespace that was not deleted itself.
    pub fn find_deletions(
        &self,
        selectors: &[Selector],
        since: Option<Timestamp>,
        counts_objects: bool,
        cluster: Option<&dyn ClusterKeys>,
    ) -> Result<Vec<DeletionSearch>, Failure> {
        cluster.iter().try_for_each(|cluster| self.await_shipper(cluster.position()))?;
        let mut span = SignedDuration::from_hours(1);
        loop {
            let mut history = self.read_history(
                selectors,
                since.map_or(HistoryStart::BeforeNewestSnapshot(span), HistoryStart::At),
            )?;
            let table = &mut history.table;
            let in_backup = table.events.len();
            if let Some(cluster) = cluster {
                let now = Stamp {
                    position: cluster.position(),
                    time_ms: Some(self.request.now.as_millisecond()),
                    session: None,
                };
                table.jump_to(now, cluster.read_again(table)?)?;
            }
            let choices: Vec<DeletionChoice> = selectors
                .iter()
                .map(|selector| choose_first_deletion(table, selector, counts_objects))
                .collect();
            if since.is_none()
                && history.has_older
                && choices.iter().any(|choice| may_be_older(choice, table))
            {
                span = span.saturating_mul(4);
                (self.request.notify)(&format!(
                    "searching {} hours of {} for the deletion",
                    span.as_hours(),
                    self.name
                ));
                continue;
            }
            if matches!(self.source, KeySource::Repository(_)) {
                self.warn(&history.warnings);
                self.check_gaps(&history, &choices)?;
            }
            let search = Search { history, in_backup };
            return selectors
                .iter()
                .zip(choices)
                .map(|(selector, choice)| search.describe_choice(selector, choice))
                .collect();
        }
    }

    /// The moment before a hole can be rebuilt exactly, so the rebuild would not refuse it.
    fn check_gaps(&self, history: &KeyHistory, choices: &[DeletionChoice]) -> Result<(), Failure> {
        let is_in_gap = |choice: &DeletionChoice| matches!(choice, DeletionChoice::One { deletion, .. } if history.table.events[deletion.event].after.is_some());
        let is_strict = matches!(self.request.tolerance, Tolerance::Undamaged | Tolerance::Exact);
        match is_strict && !history.warnings.is_empty() && choices.iter().any(is_in_gap) {
            true => Err(Failure::refused(format!(
                "{} is damaged, and may lack the last changes before the deletion",
                self.name
            ))
            .hint("to restore the last values that it has, add --allow-inexact")),
            false => Ok(()),
        }
    }

    /// The last writes before a deletion may still be on their way.
    fn await_shipper(&self, position: i64) -> Result<(), Failure> {
        let KeySource::Repository(repository) = &self.source else { return Ok(()) };
        let limit = Deadline::after(SHIPPER_PATIENCE);
        let mut notice = Some("waiting for `snapshot follow` to upload the last changes");
        while let Some(end) = repository.find_shipped_end(&self.request)?
            && end.position < position
            && self.request.now.duration_since(end.time) < SHIPPER_SILENCE
            && !limit.remaining().is_zero()
        {
            notice.take().into_iter().for_each(self.request.notify);
            std::thread::sleep(SHIPPER_POLL_INTERVAL);
        }
        Ok(())
    }
}

/// The deletion of a namespace includes the objects that went just before it.
fn choose_first_deletion(table: &KeyTable, selector: &Selector, counts_objects: bool) -> DeletionChoice {
    let Selector::Namespace(name) = selector else { return choose_deletion(table, selector) };
    let mut choice = choose_deletion(table, &Selector::Key(build_object_key(NAMESPACES, name)));
    match &mut choice {
        DeletionChoice::One { deletion, .. } => {
            if let Some((burst, true)) = find_last_burst(table, name, deletion.event) {
                deletion.event = burst.first_event;
            }
        }
        DeletionChoice::None if counts_objects => {
            if let Some((burst, _)) = find_last_burst(table, name, table.events.len()) {
                let deletion = Deletion::between(burst.first_event, burst.last_event);
                choice = DeletionChoice::One { deletion, others: 0, earlier: None };
            }
        }
        DeletionChoice::None | DeletionChoice::Ambiguous(_) => {}
    }
    choice
}

fn may_be_older(choice: &DeletionChoice, table: &KeyTable) -> bool {
    match choice {
        DeletionChoice::None => true,
        DeletionChoice::Ambiguous(_) => false,
        DeletionChoice::One { deletion, .. } => {
            let times = table.first.time_ms.zip(table.events[deletion.event].at.time_ms);
            times.is_some_and(|(first, begun)| begun.saturating_sub(first) < MARGIN_MS)
        }
    }
}

struct Search {
    history: KeyHistory,
    /// The events from here on are from the comparison with the cluster.
    in_backup: usize,
}

impl Search {
    fn describe_choice(
        &self,
        selector: &Selector,
        choice: DeletionChoice,
    ) -> Result<DeletionSearch, Failure> {
        let table = &self.history.table;
        let (deletion, others, earlier) = match choice {
            DeletionChoice::None => return Ok(DeletionSearch::NoneSince(self.name_stamp(table.first))),
            DeletionChoice::One { deletion, others, earlier } => (deletion, others, earlier),
            DeletionChoice::Ambiguous(deletions) => {
                let offers = deletions.iter().map(|deletion| {
                    let before = self.name_position_before(deletion);
                    format!(
                        "for {} deleted {}, use --to-revision {before} instead",
                        format_count(deletion.keys, "key"),
                        self.describe_time(deletion)
                    )
                });
                let message = format!(
                    "--before-deletion cannot choose: in {}, an earlier deletion is at least as large as the last one",
                    selector.describe()
                );
                return Err(offers.fold(Failure::refused(message), Failure::hint));
            }
        };
        let what = match selector {
            Selector::Prefix(_) => {
                format!("{} in {}", format_count(deletion.keys, "key"), selector.describe())
            }
            Selector::Namespace(_) if deletion.keys == 0 => format!("objects in {}", selector.describe()),
            other => other.describe(),
        };
        let mut description = format!("Found the deletion of {what} {}.", self.describe_time(&deletion));
        if table.events[deletion.event].after.is_some() {
            description.push_str(" The backup lacks any changes between that moment and the deletion.");
        }
        if others > 0 {
            let others = format_count(others, "more key");
            description.push_str(&format!(
                " Other deletions have removed {others}: `snapshot get --history` lists them."
            ));
        }
        if let Selector::Namespace(name) = selector
            && let Some((burst, _)) = find_last_burst(table, name, deletion.event)
        {
            description.push_str(&self.describe_earlier_burst(&burst));
        }
        if let Some(earlier) = earlier {
            let (when, before) = (self.describe_time(&earlier), self.name_position_before(&earlier));
            description.push_str(&format!(
                " It was also deleted {when}: for the values from before that, use --to-revision {before}."
            ));
        }
        Ok(DeletionSearch::Found(FoundMoment {
            is_in_backup: deletion.event < self.in_backup,
            moment: self.history.find_moment_before(deletion.event),
            description,
        }))
    }

    fn describe_earlier_burst(&self, burst: &Burst) -> String {
        const NAMED: usize = 3;
        let names: Vec<&str> = burst.objects.iter().map(String::as_str).take(NAMED).collect();
        let more = if burst.objects.len() > NAMED { ", …" } else { "" };
        let before = self.name_position_before(&Deletion::between(burst.first_event, burst.last_event));
        format!(
            " An earlier deletion has removed {} ({}{more}): to include that, use --to-revision {before}.",
            format_count(burst.objects.len(), "object"),
            names.join(", ")
        )
    }

    fn name_position_before(&self, deletion: &Deletion) -> String {
        let table = &self.history.table;
        format_position(table.backend, table.events[deletion.event].find_position_before())
    }

    fn name_stamp(&self, stamp: Stamp) -> String {
        let backend = self.history.table.backend;
        let position =
            format!("{} {}", backend.profile().words.position, format_position(backend, stamp.position));
        match stamp.time_ms.and_then(|ms| Timestamp::from_millisecond(ms).ok()) {
            Some(time) => format!("{} ({position})", format_rfc3339(time)),
            None => position,
        }
    }

    fn describe_time(&self, deletion: &Deletion) -> String {
        let [first, last] = [deletion.event, deletion.last_event].map(|at| &self.history.table.events[at]);
        match first.after {
            None if first.at == last.at => format!("at {}", self.name_stamp(first.at)),
            None => format!(
                "in several requests from {} to {}",
                self.name_stamp(first.at),
                self.name_stamp(last.at)
            ),
            Some(end) if deletion.event >= self.in_backup => {
                format!("after the end of the backup, {}", self.name_stamp(end))
            }
            Some(earlier) => format!("after {}", self.name_stamp(earlier)),
        }
    }
}
