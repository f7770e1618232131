//! The changes of chosen keys in a repository. Shipped changes are replayed; where there are none, two snapshots are compared.

use super::Repository;
use super::clusters::select_cluster;
use super::coverage::{Base, Coverage, Moment, Point};
use super::fetch::BackupRequest;
use super::history::Window;
use super::replay::{RebuildError, Recipe, SegmentPart};
use super::survey::{Windows, choose_windows};
use crate::failure::Failure;
use crate::format::keys::{KeyQuery, KeyTable, Stamp};
use crate::offline::{ReadOptions, read_keys};
use jiff::{SignedDuration, Timestamp};
use std::ops::ControlFlow;

pub struct KeyHistory {
    pub table: KeyTable,
    /// Whether the repository has snapshots from before its beginning.
    pub has_older: bool,
    /// What it may lack, each as a clause.
    pub warnings: Vec<String>,
    /// For each life of the cluster: its first event, and when all its snapshots were complete.
    lives: Vec<(usize, Timestamp)>,
}

/// A history begins with the last full snapshot before that time.
#[derive(Debug, Clone, Copy)]
pub enum HistoryStart {
    At(Timestamp),
    BeforeNewestSnapshot(SignedDuration),
}

impl KeyHistory {
    pub(super) fn new(table: KeyTable, warnings: Vec<String>) -> KeyHistory {
        KeyHistory { table, has_older: false, warnings, lives: Vec::new() }
    }

    /// Of two snapshots of one second, the first can be complete later.
    fn add_to_life(&mut self, is_same_life: bool, complete_at: Timestamp) {
        match self.lives.last_mut().filter(|_| is_same_life) {
            Some((_, time)) => *time = complete_at.max(*time),
            None => self.lives.push((self.table.events.len(), complete_at)),
        }
    }

    /// The time in it chooses the life of a cluster that has had the position twice.
    pub(super) fn find_moment_before(&self, event: usize) -> Moment {
        let life = self.lives.iter().rfind(|(events, _)| *events <= event);
        Moment::Position(self.table.events[event].find_position_before(), life.map(|(_, time)| *time))
    }
}

fn to_stamp(point: Point) -> Stamp {
    Stamp { position: point.position, time_ms: Some(point.time.as_millisecond()), session: None }
}

impl Repository {
    /// How far the newest shipped changes go; `None` if there are only snapshots.
    pub(super) fn find_shipped_end(&self, request: &BackupRequest<'_>) -> Result<Option<Point>, Failure> {
        let store = self.read_snapshots(request.now)?;
        let backups = select_cluster(&store, request.cluster, &self.place)?;
        let histories = self.open_histories(&choose_windows(&backups, Moment::Newest))?;
        let chains = histories.iter().flat_map(|history| history.index.list_chains());
        Ok(chains.map(|chain| chain.end).max_by_key(|end| end.time))
    }

    pub(super) fn read_key_history(
        &self,
        query: &KeyQuery,
        start: HistoryStart,
        request: &BackupRequest<'_>,
    ) -> Result<KeyHistory, Failure> {
        let store = self.read_snapshots(request.now)?;
        let backups = select_cluster(&store, request.cluster, &self.place)?;
        let since = match start {
            HistoryStart::At(time) => Some(time),
            HistoryStart::BeforeNewestSnapshot(time) => {
                backups.bases.last().and_then(|base| base.complete_at.checked_sub(time).ok())
            }
        };
        let first = backups
            .bases
            .iter()
            .rposition(|base| base.is_usable() && Some(base.complete_at) <= since)
            .unwrap_or(0);
        // The changes after a snapshot of `snapshot save` belong to an earlier snapshot of a shipper.
        let shipped = backups
            .bases
            .iter()
            .take(first + 1)
            .rposition(|base| base.is_usable() && base.history().is_some());
        // The oldest snapshot of a history comes last, and wins.
        let named = backups.bases[shipped.unwrap_or(first)..]
            .iter()
            .rev()
            .filter_map(|base| Some((base.history()?.to_owned(), base.position())));
        let windows: Windows =
            named.map(|(name, position)| (name, Window::Between(position, Moment::Newest))).collect();
        let coverage = Coverage::new(
            backups,
            self.open_histories(&windows)?.into_iter().map(|history| history.index).collect(),
        );
        let goes_further = |at: &usize| {
            coverage.find_end(&coverage.bases()[*at]).position > coverage.bases()[first].position()
        };
        let first = shipped.filter(goes_further).unwrap_or(first);
        let defects = coverage.list_defects().into_iter().filter(|span| Some(span.to.time) >= since);
        let warnings = defects.map(|span| span.describe_hole()).collect();
        let mut history = KeyHistory::new(KeyTable::new(coverage.backups.backend, query), warnings);
        history.has_older = first > 0;
        let mut current = None;
        let bases = coverage.bases().iter().zip(coverage.number_timelines()).skip(first);
        for (base, timeline) in bases.filter(|(base, _)| base.is_usable()) {
            let is_passed = current == Some(timeline) && base.position() <= history.table.last.position;
            let loaded =
                if is_passed { Ok(()) } else { self.add_snapshot(base, query, request, &mut history) };
            if loaded.is_ok() {
                let is_same_life = current.replace(timeline) == Some(timeline);
                history.add_to_life(is_same_life, base.complete_at);
            }
            match loaded.and_then(|()| self.add_shipped_changes(&coverage, base, request, &mut history.table))
            {
                Ok(()) => {}
                Err(RebuildError::Other(failure)) => return Err(failure),
                Err(RebuildError::Snapshot(why) | RebuildError::Segment(_, why)) => {
                    history.warnings.push(why)
                }
            }
            history.table.finish()?;
        }
        history.warnings.dedup();
        match current {
            Some(_) => Ok(history),
            None => Err(Failure::failed(format!(
                "{} has no snapshot that can be used: {}",
                self.place,
                history.warnings.join("; ")
            ))),
        }
    }

    fn add_snapshot(
        &self,
        base: &Base<'_>,
        query: &KeyQuery,
        request: &BackupRequest<'_>,
        history: &mut KeyHistory,
    ) -> Result<(), RebuildError> {
        let backup = self.fetch_snapshot(base.file, Some(base.manifest), request)?;
        let options = ReadOptions { log_dir: None, now: request.now };
        let read = read_keys(backup.path(), options, &KeyQuery { with_events: false, ..query.clone() });
        let stamp = to_stamp(Point { time: base.taken_at, position: base.position() });
        let keys = read.map_err(|error| error.into_failure(&backup.name()))?.table.keys;
        history.table.jump_to(stamp, keys).map_err(Failure::from)?;
        if history.lives.is_empty() {
            history.table.record_from(stamp);
        }
        Ok(())
    }

    fn add_shipped_changes(
        &self,
        coverage: &Coverage<'_>,
        base: &Base<'_>,
        request: &BackupRequest<'_>,
        table: &mut KeyTable,
    ) -> Result<(), RebuildError> {
        let reached = table.last.position;
        let Some((index, chain)) =
            coverage.find_chain(base).filter(|(_, chain)| chain.end.position > reached)
        else {
            return Ok(());
        };
        let recipe =
            Recipe { base, segments: index.list_segments_after(chain, reached), moment: Moment::Newest };
        self.read_segments(&recipe, request.identities, &mut |part| {
            if let SegmentPart::Change(change) = part
                && change.position > reached
            {
                let is_late = chain
                    .caught_up
                    .iter()
                    .any(|(from, to)| from.position < change.position && change.position <= to.position);
                change.replay(!is_late, table).ok_or_else(|| {
                    Failure::failed(format!(
                        "the shipped change {} cannot be decoded",
                        coverage.format_position(change.position)
                    ))
                })?;
            }
            Ok(if table.has_failed() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_life_includes_a_snapshot_that_was_complete_after_the_next_one() {
        let table = KeyTable::new(crate::facts::BackendKind::Zookeeper, &KeyQuery::new(Vec::new()));
        let mut history = KeyHistory::new(table, Vec::new());
        let [slow, fast] = [1090, 1020].map(|ms| Timestamp::from_millisecond(ms).expect("a time"));
        history.add_to_life(false, slow);
        history.add_to_life(true, fast);
        assert_eq!(history.lives, [(0, slow)]);
    }
}
