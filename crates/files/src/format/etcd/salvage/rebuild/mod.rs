//! Rescues the store of etcd from damaged databases and logs. `README.md` has the method and its reasons.

pub(super) mod anchors;
mod trees;
mod earlier_life;
mod rows;
mod keys;
mod settings;
mod requests;
mod replay;
mod history;
mod outcome;
mod write;
#[cfg(test)]
mod tests;

use super::super::buckets::MemberRecord;
use super::super::revision::{Row, RowChange};
use super::super::snap::SnapFile;
use super::super::wal::rescue::rescue_log;
use super::super::wal::{LogIdentity, LogSegment};
use super::log::{JoinedLog, list_puts, read_request};
use super::pages::{BucketList, FilePages};
use crate::facts::SalvageLoss;
use crate::format::source::{Damage, Location, Source};
use anchors::{Anchor, LogSurvey};
use earlier_life::{find_stored_state, forget_earlier_life};
use history::{Findings, History, Mixture};
use keys::ValueAt;
use outcome::{Outcome, conclude};
use settings::StoredSettings;
use trees::{Basis, Coverage, find_lost_head, finished, list_loose_roots};

/// Up to so many rows, every key that is older than a gap is named. Each needs about 200 bytes.
const MAX_FOLLOWED_ROWS: u64 = 500_000;
/// A lost write is among those of the last commits.
const RECENT_ENTRIES: usize = 20_000;
/// So many rows of one revision may differ between members before they are taken for different histories.
const MAX_DISPUTED_ROWS: u64 = 8;

/// The files of one or several members of one cluster.
#[derive(Default)]
pub struct EtcdRemains<'s> {
    pub databases: Vec<&'s dyn Source>,
    pub logs: Vec<Vec<LogSegment<'s>>>,
    /// The newest sound `.snap` file.
    pub snap: Option<SnapFile>,
    /// Whether each database is a snapshot whose digest matches.
    pub is_as_saved: bool,
}

#[derive(Debug, thiserror::Error)]
pub enum EtcdSalvageError {
    #[error("no page has a key, and the write-ahead log does not reach back to the first write")]
    Nothing,
    #[error("the logs are of different clusters: {0:x} and {1:x}")]
    OtherCluster(u64, u64),
    #[error(
        "the databases have different writes at the same revisions: they are not of one cluster, or one was restored"
    )]
    OtherHistory,
    #[error("{0}")]
    Read(#[from] Damage),
}

/// All that was read before the rows are joined.
struct Evidence<'s> {
    files: Vec<FilePages<'s>>,
    log: JoinedLog<'s>,
    survey: LogSurvey,
    anchors: Vec<Anchor>,
    stored: StoredSettings,
    /// A guess: whether the server denies the transactions that older ones let through. No file says which it was.
    is_server_strict: bool,
}

pub struct EtcdSalvage<'s> {
    evidence: Evidence<'s>,
    outcome: Outcome,
}

impl<'s> EtcdSalvage<'s> {
    pub fn examine(remains: &EtcdRemains<'s>) -> Result<EtcdSalvage<'s>, EtcdSalvageError> {
        let logs: Vec<_> = remains.logs.iter().map(|segments| rescue_log(segments)).collect();
        let clusters: Vec<u64> = logs.iter().filter_map(|log| Some(log.identity?.cluster)).collect();
        if let Some(pair) = clusters.windows(2).find(|pair| pair[0] != pair[1]) {
            return Err(EtcdSalvageError::OtherCluster(pair[0], pair[1]));
        }
        let mut evidence = Evidence::gather(remains, JoinedLog::join(logs))?;
        let rows: u64 = evidence.files.iter().map(|file| file.rows).sum();
        if rows == 0 && !evidence.log.begins_empty && evidence.files.iter().all(|file| file.lists.is_empty())
        {
            return Err(EtcdSalvageError::Nothing);
        }
        let mut best: Option<(Basis, Outcome)> = None;
        for basis in evidence.list_bases() {
            let (basis, outcome) = evidence.try_basis(basis)?;
            if best.as_ref().is_none_or(|(_, best)| weigh(&outcome) < weigh(best)) {
                best = Some((basis, outcome));
            }
            if best
                .as_ref()
                .is_some_and(|(_, best)| best.loss.missing.is_empty() && best.loss.keys.is_empty())
            {
                break;
            }
        }
        let (basis, mut outcome) = best.ok_or(EtcdSalvageError::Nothing)?;
        if !outcome.loss.keys.is_empty() && outcome.has_authentication() {
            evidence.is_server_strict = true;
            let (_, strict) = evidence.walk(basis, false)?;
            evidence.is_server_strict = weigh(&strict) < weigh(&outcome);
            if evidence.is_server_strict {
                outcome = strict;
            }
        }
        if outcome.loss.missing.iter().any(|span| span.may_hide_deletions) && rows <= MAX_FOLLOWED_ROWS {
            outcome = evidence.walk(basis, true)?.1;
        }
        let is_empty = rows == 0 && outcome.added.is_empty();
        if is_empty && !outcome.loss.is_empty() {
            return Err(EtcdSalvageError::Nothing);
        }
        Ok(EtcdSalvage { evidence, outcome })
    }

    /// `later_writes` is about the log.
    pub fn loss(&self) -> &SalvageLoss {
        &self.outcome.loss
    }

    /// Whether the newest commit of a database is all there.
    pub fn has_whole_tree(&self) -> bool {
        let is_current = |file: &FilePages<'_>| file.lists.first().is_some_and(|list| list.is_current);
        self.outcome.coverage.is_whole && self.evidence.files.iter().any(is_current)
    }

    pub fn identity(&self) -> Option<LogIdentity> {
        self.evidence.log.identity
    }

    pub fn revision(&self) -> i64 {
        self.outcome.revision
    }

    /// Changes that no page had any more.
    pub fn count_replayed_rows(&self) -> u64 {
        self.outcome.replayed_rows
    }

    /// Entries that were applied although no member had recorded that a majority has them.
    pub fn count_uncommitted_entries(&self) -> u64 {
        self.outcome.index.saturating_sub(self.evidence.log.commit.max(self.evidence.newest_index()))
    }

    pub fn has_authentication(&self) -> bool {
        self.outcome.has_authentication()
    }

    pub fn list_members(&self) -> Vec<MemberRecord> {
        let records = self.outcome.buckets.get("members").into_iter().flatten();
        records.filter_map(|(_, json)| serde_json::from_slice(json).ok()).collect()
    }
}

/// The revision of a write about which the rows of a database contradict its earlier commits, or its log up to the entry that it
/// claims to have applied.
pub fn find_disputed_write(
    database: &dyn Source,
    segments: &[LogSegment<'_>],
) -> Result<Option<i64>, Damage> {
    let mut log = JoinedLog::join(vec![rescue_log(segments)]);
    log.keep_last(RECENT_ENTRIES);
    let mut evidence =
        Evidence::gather(&EtcdRemains { databases: vec![database], ..EtcdRemains::default() }, log)?;
    let file = &evidence.files[0];
    if let Some(row) =
        file.lists.iter().find(|list| list.is_current).and_then(|list| find_lost_head(file, list.rows))
    {
        return Ok(Some(row.main));
    }
    // A server uses this list, and applies the later entries again.
    evidence.files[0].lists.retain(|list| list.is_current);
    let Some(list) = evidence.files[0].lists.first() else { return Ok(None) };
    let floor = evidence.stored_compaction();
    let coverage = Coverage::of_tree(&evidence.files[0], list.rows, floor);
    let (found, _) = History::new(&evidence, &coverage, (floor, floor), false).run(None)?;
    let lacking = found.first_unstored.filter(|(index, _)| *index <= list.applied());
    // A server would apply it a second time.
    let early = found.last_stored.filter(|(index, _)| *index > list.applied());
    Ok(lacking.or(early).map(|(_, revision)| revision))
}

/// Less is better.
fn weigh(outcome: &Outcome) -> (std::cmp::Reverse<i64>, bool, u64) {
    let loss = &outcome.loss;
    let revisions: u64 = loss.missing.iter().map(|span| span.last - span.first + 1).sum();
    let hides_deletions = loss.missing.iter().any(|span| span.may_hide_deletions);
    (std::cmp::Reverse(outcome.revision), hides_deletions, revisions + loss.count_keys())
}

impl<'s> Evidence<'s> {
    fn gather(remains: &EtcdRemains<'s>, log: JoinedLog<'s>) -> Result<Evidence<'s>, Damage> {
        const NO_FILE: &[u8] = &[];
        let mut survey = LogSurvey::read(&log)?;
        let sources = remains.databases.iter().copied();
        let sources = sources.chain(remains.databases.is_empty().then_some(&NO_FILE as &dyn Source));
        let mut files: Vec<FilePages<'s>> =
            (0..).zip(sources).map(|(number, source)| FilePages::scan(number, source, &mut survey)).collect();
        let stored = files.iter().filter_map(find_stored_state).max_by_key(|stored| stored.index);
        let anchors = survey.take_anchors(stored.filter(|_| !log.begins_empty));
        for file in &mut files {
            forget_earlier_life(file, &log, &anchors, remains.is_as_saved);
        }
        let mut stored = StoredSettings::read(&files, &log, remains.snap.as_ref());
        if !anchors.is_empty()
            && let Some(index) = super::access::find_entry_before_first_user(&log, &survey.access_changes)?
        {
            stored.begin_without_users(index);
        }
        Ok(Evidence { files, log, survey, anchors, stored, is_server_strict: false })
    }

    fn newest_lists(&self) -> impl Iterator<Item = &BucketList> {
        self.files.iter().filter_map(|file| file.lists.first())
    }

    /// The last entry that a database has applied.
    fn newest_index(&self) -> u64 {
        self.newest_lists().map(BucketList::applied).max().unwrap_or(0)
    }

    fn finished_compaction(&self) -> i64 {
        self.newest_lists().map(finished).max().unwrap_or(0)
    }

    /// The last one that a database has begun.
    fn stored_compaction(&self) -> i64 {
        let scheduled = self.newest_lists().filter_map(|list| list.meta.scheduled_compaction).max();
        scheduled.unwrap_or(0).max(self.finished_compaction())
    }

    /// The last one that a page can have seen.
    fn last_compaction(&self) -> i64 {
        self.survey.last_compaction.max(self.stored_compaction())
    }

    /// The trees that are worth a try, the most promising first.
    fn list_bases(&self) -> Vec<Basis> {
        let mut order: Vec<usize> = (0..self.files.len()).collect();
        order.sort_by_key(|at| std::cmp::Reverse(self.files[*at].lists.first().map(BucketList::applied)));
        let mut bases = Vec::new();
        for (at, file) in order.into_iter().map(|at| (at, &self.files[at])) {
            let mut lists = file.lists.clone();
            lists.dedup_by_key(|list| list.meta.scheduled_compaction);
            for list in lists.iter().take(2) {
                // A compaction goes from old rows to new ones, so a tree without holes is right at any moment of it.
                let scheduled = list.meta.scheduled_compaction.unwrap_or(0).max(finished(list));
                let basis = Basis { file: at, root: Some(list.rows), floor: scheduled, is_stale: false };
                let is_usable = scheduled == finished(list)
                    || !Coverage::find(&self.files, basis).has_hole_up_to(scheduled);
                bases.push(Basis { floor: if is_usable { scheduled } else { finished(list) }, ..basis });
            }
            // The top page of the newest tree may itself be from before the compaction.
            bases.extend(lists.first().map(|list| Basis {
                file: at,
                root: None,
                floor: finished(list),
                is_stale: false,
            }));
            if lists.first().is_none_or(|list| finished(list) < self.last_compaction()) {
                let root = list_loose_roots(file).first().map(|(_, root)| *root);
                bases.push(Basis { file: at, root, floor: self.last_compaction(), is_stale: false });
            }
        }
        if self.log.begins_empty || bases.is_empty() {
            bases.push(Basis { file: 0, root: None, floor: 0, is_stale: false });
        }
        bases
    }

    /// A tree with pages from before its compaction is believed only about the one before.
    fn try_basis(&self, basis: Basis) -> Result<(Basis, Outcome), EtcdSalvageError> {
        let (mixture, outcome) = self.walk(basis, false)?;
        let has_holes = outcome.coverage.has_hole_up_to(basis.floor) || outcome.coverage.is_patched;
        if mixture == Mixture::None || mixture == Mixture::Possible && !has_holes {
            return Ok((basis, outcome));
        }
        let listed = self.files.iter().flat_map(|file| &file.lists).map(finished);
        let earlier = listed.chain(self.survey.list_compactions()).filter(|at| *at < basis.floor).max();
        let basis = Basis { floor: earlier.unwrap_or(0), ..basis };
        Ok((basis, self.walk(basis, false)?.1))
    }

    fn walk(&self, basis: Basis, follows_all_keys: bool) -> Result<(Mixture, Outcome), EtcdSalvageError> {
        let coverage = Coverage::find(&self.files, basis);
        let file = &self.files[basis.file];
        let list = file.lists.iter().find(|list| Some(list.rows) == basis.root);
        let is_own = list.is_some_and(|list| finished(list) <= basis.floor);
        let is_of_one_time = is_own && !coverage.is_patched && !coverage.has_hole_up_to(basis.floor);
        let ceiling = if is_of_one_time || basis.floor == 0 { basis.floor } else { self.last_compaction() };
        let stored =
            list.filter(|list| coverage.is_whole && list.applied() == self.newest_index()).map(|list| {
                let last_row = file.leaves.iter().map(|leaf| leaf.last.main).max().unwrap_or(1);
                Anchor { index: list.applied(), revision: last_row.max(basis.floor) }
            });
        // A later row of a key on a free page shows that a leaf which fills a hole is from before the compaction.
        let follows_all_keys = follows_all_keys || coverage.is_patched && file.rows <= MAX_FOLLOWED_ROWS;
        let history = History::new(self, &coverage, (basis.floor, ceiling), follows_all_keys);
        let (found, settings): (Findings, _) = history.run(stored)?;
        if found.disputed_rows > MAX_DISPUTED_ROWS {
            return Err(EtcdSalvageError::OtherHistory);
        }
        let applied = list.map_or(0, BucketList::applied);
        if coverage.is_whole
            && !basis.is_stale
            && found.first_unstored.is_some_and(|(index, _)| (1..=applied).contains(&index))
        {
            return self.walk(Basis { is_stale: true, ..basis }, follows_all_keys);
        }
        let mixture = found.mixture;
        let outcome = conclude(self, found, settings);
        Ok((mixture, Outcome { coverage, ..outcome }))
    }

    /// Whether the row has the value of the request, but for overflow pages that were not written.
    fn is_torn(&self, row: ValueAt, request: ValueAt) -> Result<bool, Damage> {
        let ValueAt::Row { leaf, element } = row else { return Ok(false) };
        let page = self.files[usize::from(leaf.file)].read_leaf(leaf)?;
        Ok(match page.record(element.into()).map(|(key, value)| Row::parse(key, value)) {
            Some(Ok(Row { change: RowChange::Put(put), .. })) => {
                page.is_torn(put.value, &self.read_value(request)?)
            }
            _ => false,
        })
    }

    fn read_value(&self, at: ValueAt) -> Result<Vec<u8>, Damage> {
        let value = match at {
            ValueAt::Row { leaf, element } => {
                let page = self.files[usize::from(leaf.file)].read_leaf(leaf)?;
                match page.record(element.into()).map(|(key, value)| Row::parse(key, value)) {
                    Some(Ok(Row { change: RowChange::Put(put), .. })) => Some(put.value.to_vec()),
                    _ => None,
                }
            }
            ValueAt::Request { index, put } => match self.log.between(index - 1, index) {
                [entry] => list_puts(&read_request(entry)?).nth(put as usize).map(|put| put.value.clone()),
                _ => None,
            },
        };
        value.ok_or_else(|| Damage::new(Location::File, "it has changed while it was read"))
    }
}
