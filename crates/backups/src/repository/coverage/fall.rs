//! Whether a moment comes after the cluster has lost its data: it was wiped, went back, or lost most of its keys.

use super::{Base, Coverage, Point, SpanEnd};
use crate::offline::SnapshotManifest;
use crate::profile::SnapshotFormat;
use crate::snapshot::{BUILT_IN_ZNODES, SavedCopy, Step, has_forked, has_other_lineage};
use jiff::{SignedDuration, Timestamp};
use schemars::JsonSchema;
use serde::Serialize;

/// A weekend. Data that stays small for longer is meant to be.
pub(in crate::repository) const FALL_LASTS: SignedDuration = SignedDuration::from_hours(72);

/// Fewer keys than this come and go with locks and elections.
const FEWEST_LOST_KEYS: u64 = 10;

/// The cluster has lost its data between two moments.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct Fall {
    /// Name of the cluster.
    pub cluster: String,
    /// The last moment that is known to have the data.
    pub before: SpanEnd,
    /// The first moment that is known to lack it.
    pub after: SpanEnd,
    /// What happened, as a phrase.
    pub what: String,
}

/// How much a cluster had at one moment.
#[derive(Debug, Clone, Copy)]
pub(in crate::repository) struct DataState<'s> {
    pub(in crate::repository) point: Point,
    pub(in crate::repository) keys: Option<u64>,
    /// The manifest of the state's full snapshot, which gives the lineage.
    pub(in crate::repository) manifest: &'s SnapshotManifest,
}

pub(in crate::repository) fn count_keys(manifest: &SnapshotManifest) -> Option<u64> {
    match manifest.content.backend.profile().backups.format {
        SnapshotFormat::ServerFiles => manifest.znodes.map(|znodes| znodes.saturating_sub(BUILT_IN_ZNODES)),
        SnapshotFormat::Database | SnapshotFormat::RaftArchive => Some(manifest.content.keys),
    }
}

pub(in crate::repository) fn is_emptied(before: u64, now: u64) -> bool {
    now.saturating_mul(2) < before && before - now >= FEWEST_LOST_KEYS
}

impl<'s> Coverage<'s> {
    /// With the position of the cluster, not that of a member that lags.
    pub(in crate::repository) fn describe_base(&self, at: usize) -> DataState<'s> {
        let base = &self.bases()[at];
        let others = base.manifest.others.iter().map(|other| other.revision.cast_signed());
        DataState {
            point: Point { time: base.complete_at, position: others.fold(base.position(), i64::max) },
            keys: count_keys(base.manifest),
            manifest: base.manifest,
        }
    }

    /// How far a snapshot and its changes are known to have got before a time.
    fn find_reached(&self, at: usize, before: Timestamp) -> Point {
        let base = &self.bases()[at];
        let end = self.find_chain(base).map(|(_, chain)| chain.end).filter(|end| end.time <= before);
        end.map_or(base.point(), |_| self.find_end(base))
    }

    /// The last write in a snapshot and its changes; `None` if unknown.
    pub(in crate::repository) fn find_last_write(&self, at: usize) -> Option<u64> {
        let base = &self.bases()[at];
        let own = SavedCopy::from_manifest(base.manifest).last_write?;
        match self.find_chain(base) {
            Some((_, chain)) => Some(own.max(chain.last_write?.cast_unsigned())),
            None => Some(own),
        }
    }

    fn has_data(&self, at: usize) -> bool {
        self.find_last_write(at) > Some(0) || count_keys(self.bases()[at].manifest) >= Some(FEWEST_LOST_KEYS)
    }

    /// Whether a recovery has brought back the data from before a snapshot.
    fn is_earlier_lineage(&self, before: usize, newer: &SnapshotManifest) -> bool {
        let mut earlier = self.bases()[..before].iter().filter(|base| base.manifest.lineage.is_some());
        earlier.any(|base| !has_other_lineage(base.manifest, newer))
    }

    /// Judges the step to `newer` from the point that a snapshot and its changes have reached.
    fn judge_step(&self, older: usize, reached: Point, newer: &DataState<'_>) -> Step {
        let base = &self.bases()[older];
        let before = SavedCopy::from_manifest(base.manifest)
            .extend_to(reached.position.cast_unsigned(), self.find_last_write(older));
        let now = SavedCopy::from_manifest(newer.manifest);
        match now.extend_to(newer.point.position.cast_unsigned(), now.last_write).judge_step_from(&before) {
            Step::Onward if has_forked(base.file, base.manifest, newer.manifest) => Step::WentBack,
            step => step,
        }
    }

    fn compare_data(&self, older: usize, reached: Point, newer: &DataState<'_>) -> Option<String> {
        let own = self.describe_base(older);
        let keys = own.keys.zip(newer.keys);
        let lost_keys = keys.filter(|(before, now)| is_emptied(*before, *now));
        let lost_keys =
            lost_keys.map(|(before, now)| format!("the number of keys fell from {before} to {now}"));
        let step = self.judge_step(older, reached, newer);
        let has_gone_back = step != Step::Onward;
        let is_other_lineage = (own.manifest.lineage.is_some() && newer.manifest.lineage.is_some())
            .then(|| has_other_lineage(own.manifest, newer.manifest));
        let how = match is_other_lineage {
            Some(true) if has_gone_back || keys.is_some_and(|(before, now)| now < before) => "was wiped",
            Some(true) if self.has_data(older) && !self.is_earlier_lineage(older, newer.manifest) => {
                "was wiped"
            }
            Some(false) if step == Step::RolledBack => return lost_keys,
            _ if has_gone_back => "went back",
            _ => return lost_keys,
        };
        let (from, to) = (self.format_position(reached.position), self.format_position(newer.point.position));
        let detail = match (lost_keys, keys) {
            (Some(lost_keys), _) => lost_keys,
            (None, Some((before, now))) if !has_gone_back => {
                format!("it had {before} keys, and then {now} others")
            }
            (None, _) if newer.point.position >= reached.position => {
                format!("at {to}, it lacks writes that it had at {from}")
            }
            (None, _) => format!("its position fell from {from} to {to}"),
        };
        Some(format!("the cluster {how}: {detail}"))
    }

    /// Each snapshot up to `last` with the one before it, the newest first.
    fn list_steps(&self, last: usize) -> impl Iterator<Item = (usize, usize)> {
        let mut current = (0..=last).rev().filter(|at| !self.is_superseded(*at)).peekable();
        std::iter::from_fn(move || {
            let newer = current.next()?;
            Some((*current.peek()?, newer))
        })
    }

    fn find_step_down(&self, older: usize, newer: usize) -> Option<Fall> {
        let after = &self.bases()[newer];
        let reached = self.find_reached(older, after.taken_at);
        let what = self.compare_data(older, reached, &self.describe_base(newer))?;
        // Within one history, the changes after the older snapshot include the loss. A shipper of 0.2.0 could put the snapshot of a
        // wiped cluster into the history before the wipe.
        let is_one_history = self.bases()[older].history() == after.history()
            && self.bases()[older].position() <= after.position();
        let before = if is_one_history { self.bases()[older].point() } else { reached };
        let backend = self.backups.backend;
        Some(Fall {
            cluster: self.backups.name.to_owned(),
            before: SpanEnd::precise(backend, before),
            after: SpanEnd::precise(backend, after.point()),
            what,
        })
    }

    fn list_all_steps(&self) -> impl Iterator<Item = (usize, usize)> {
        self.bases().len().checked_sub(1).into_iter().flat_map(|last| self.list_steps(last))
    }

    /// The falls that shippers have counted, each with the snapshot from which the moment before it is rebuilt.
    fn list_counted_falls(&self) -> impl Iterator<Item = (usize, Fall)> {
        let chains =
            self.histories.iter().flat_map(|(index, chains)| chains.iter().map(move |chain| (index, chain)));
        chains.filter_map(|(index, chain)| {
            let (what, before) = chain.fall.clone()?;
            let is_before =
                |base: &Base<'_>| base.history() == Some(&index.name) && base.position() <= before.position;
            let backend = self.backups.backend;
            let fall = Fall {
                cluster: self.backups.name.to_owned(),
                before: SpanEnd::precise(backend, before),
                after: SpanEnd::precise(backend, chain.end),
                what,
            };
            Some((self.bases().iter().rposition(is_before)?, fall))
        })
    }

    /// Lists the falls, oldest first.
    pub(in crate::repository) fn list_falls(&self) -> Vec<Fall> {
        let counted: Vec<(usize, Fall)> = self.list_counted_falls().collect();
        let is_counted = |older: usize, newer: usize| {
            self.bases()[older].history() == self.bases()[newer].history()
                && counted.iter().any(|(base, _)| *base == older)
        };
        let steps = self.list_all_steps().filter(|(older, newer)| !is_counted(*older, *newer));
        let mut falls: Vec<Fall> =
            steps.filter_map(|(older, newer)| self.find_step_down(older, newer)).collect();
        falls.extend(counted.into_iter().map(|(_, fall)| fall));
        falls.sort_by_key(|fall| fall.after.time);
        falls
    }

    /// The snapshots whose changes are the last copy of lost data, and the first after a wipe, which alone shows it. Manifests do not
    /// show what came and went between two snapshots.
    pub(in crate::repository) fn list_bases_at_falls(&self) -> Vec<usize> {
        let is_wipe = |(older, newer): &(usize, usize)| {
            let after = &self.bases()[*newer];
            let reached = self.find_reached(*older, after.taken_at);
            self.judge_step(*older, reached, &self.describe_base(*newer)) != Step::Onward
                && self.find_step_down(*older, *newer).is_some()
        };
        let wipes = self.list_all_steps().filter(is_wipe).flat_map(|(older, newer)| [older, newer]);
        wipes.chain(self.list_counted_falls().map(|(base, _)| base)).collect()
    }

    /// The fall from which the data of a moment has not come back, unless the operator has accepted it. `base` is the snapshot from which the moment is rebuilt.
    pub(in crate::repository) fn find_fall(&self, base: usize, moment: &DataState<'_>) -> Option<Fall> {
        let is_recent =
            |at: usize| moment.point.time.duration_since(self.bases()[at].complete_at) <= FALL_LASTS;
        let accepted_at =
            self.bases()[base].manifest.standing.as_ref().and_then(|standing| standing.accepted_at);
        let is_open = |at: usize| is_recent(at) && Some(self.bases()[at].taken_at) > accepted_at;
        self.list_steps(base).take_while(|(_, newer)| is_open(*newer)).find_map(|(older, newer)| {
            let fall = self.find_step_down(older, newer)?;
            self.compare_data(older, self.find_reached(older, self.bases()[newer].taken_at), moment)?;
            Some(fall)
        })
    }

    /// For each snapshot, how often the positions of the cluster had begun again before it. Within one count, a position means one
    /// moment.
    pub(in crate::repository) fn number_timelines(&self) -> Vec<usize> {
        let mut begins_again = vec![false; self.bases().len()];
        for (older, newer) in self.list_steps(self.bases().len().saturating_sub(1)) {
            let (own, theirs) = (self.describe_base(older), self.describe_base(newer));
            begins_again[newer] = has_other_lineage(own.manifest, theirs.manifest)
                || SavedCopy::from_manifest(theirs.manifest).cluster_end
                    < SavedCopy::from_manifest(own.manifest).least_end
                || self.judge_step(older, self.find_reached(older, self.bases()[newer].taken_at), &theirs)
                    != Step::Onward;
        }
        let count = |count: &mut usize, is_new: bool| {
            *count += usize::from(is_new);
            Some(*count)
        };
        begins_again.into_iter().scan(0, count).collect()
    }
}
