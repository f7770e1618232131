//! Delivers one moment of a repository, or says why not. An object that turns out to be unusable is taken out of the coverage, and the
//! way is chosen again.

use super::Repository;
use super::clusters::{ClusterFilter, find_own_backups, select_cluster};
use super::coverage::{
    Base, ClusterBackups, Coverage, DataState, Moment, Point, Shortfall, ShortfallKind, SpanEnd, Way,
};
use super::history::Window;
use super::replay::{AddedChanges, RebuildError, Recipe};
use super::survey::choose_windows;
use crate::failure::Failure;
use crate::offline::ClusterOrigin;
use crate::snapshot::SnapshotStore;
use crate::value::{format_count, format_millis, format_rfc3339};
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;

/// What a command accepts in the place of the moment that was asked for. It is always told the difference.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Tolerance {
    /// The closest moment before it, even if the repository is damaged.
    Any,
    /// The closest earlier moment, unless an object that the requested moment needs cannot be read.
    #[default]
    Readable,
    /// The closest earlier moment, unless an object that the requested moment needs is unreadable or missing.
    Undamaged,
    /// No other moment, and none after a fall. Where no changes were ever shipped, a time means the last snapshot before it.
    Exact,
}

/// What a rebuild has made.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct RebuiltMoment {
    /// The full snapshot from which it began.
    pub base: String,
    /// Number of changes that were added to it.
    pub changes: u64,
    /// Its position, and the time of its last change or of the full snapshot.
    pub moment: SpanEnd,
    /// Revision at which it has the hash that the cluster reported; `null` if there was none to compare with.
    pub hash_revision: Option<i64>,
    /// Why it is earlier than the moment that was asked for; `null` if it is that moment.
    pub earlier_because: Option<String>,
    /// Whether it is the moment that was asked for. For the newest one: whether nothing later in the repository is unusable.
    pub exact: bool,
    /// Why not; `null` if it is exact.
    pub shortfall: Option<ShortfallKind>,
    /// Milliseconds by which it may be earlier than that moment; `null` if unknown.
    pub gap_ms: Option<u64>,
    /// Revisions, raft entries or transactions that it lacks of that moment; `null` if unknown.
    pub gap_positions: Option<u64>,
    /// What the cluster had lost before this moment, as a phrase; `null` if nothing.
    pub fall: Option<String>,
    /// Keys whose lease had ended before its TTL was recorded. They expire a minute after a restore.
    pub keys_with_unknown_ttl: u64,
    /// How far it is from the moment that was asked for, as a phrase.
    pub distance: String,
}

impl RebuiltMoment {
    /// Whether an object that the moment needs is missing or unreadable.
    pub fn is_damaged(&self) -> bool {
        matches!(self.shortfall, Some(ShortfallKind::Missing | ShortfallKind::Unreadable))
    }

    /// Each warning is a clause.
    pub fn list_warnings(&self) -> Vec<String> {
        let earlier =
            self.earlier_because.iter().map(|why| format!("{why}; the result is {}", self.distance));
        let fall = self.fall.iter().map(|what| format!("this moment is after a loss of data: {what}"));
        let leases = (self.keys_with_unknown_ttl > 0).then(|| {
            let keys = format_count(self.keys_with_unknown_ttl, "key");
            format!("the TTL of the leases of {keys} was not recorded: they expire a minute after a restore")
        });
        earlier.chain(fall).chain(leases).collect()
    }
}

pub struct NewestMoment {
    pub end: SpanEnd,
    /// Where a client last created or changed a key; `None` if unknown.
    pub last_write: Option<u64>,
    /// The raft term of its full snapshot; 0 if unknown.
    pub term: u64,
    /// The place of an earlier backup whose data that snapshot lacks, if nobody has accepted the loss.
    pub lost_backup: Option<String>,
}

pub(super) struct MomentRequest<'a> {
    pub(super) cluster: ClusterFilter<'a>,
    pub(super) moment: Moment,
    pub(super) tolerance: Tolerance,
    pub(super) now: Timestamp,
    /// The callback that receives warnings.
    pub(super) notify: &'a dyn Fn(&str),
}

/// Segments that turned out to be unusable: history, number, and why.
type BadSegments = Vec<(String, u64, String)>;

/// A loss of data before the moment.
struct EarlierFall {
    what: String,
    /// The options for the last moment before it.
    offer: String,
}

impl Repository {
    fn read_moment_coverage<'s>(
        &self,
        store: &SnapshotStore,
        backups: &ClusterBackups<'s>,
        moment: Moment,
        bad: &BadSegments,
    ) -> Result<Coverage<'s>, Failure> {
        let mut windows = choose_windows(backups, moment);
        if moment == Moment::Newest {
            let without_base = self.list_histories_without_base(store, backups)?;
            windows.extend(without_base.into_iter().map(|name| (name, Window::END)));
        }
        let mut histories = self.open_histories(&windows)?;
        for history in &mut histories {
            let name = history.index.name.clone();
            for (_, number, why) in bad.iter().filter(|(own, ..)| *own == name) {
                history.index.mark_unreadable(*number..=*number, why.clone());
            }
            history.read_needed_headers()?;
        }
        Ok(Coverage::new(backups.clone(), histories.into_iter().map(|history| history.index).collect()))
    }

    /// The newest moment of a cluster, from what is not encrypted. `None` if there is no snapshot of it.
    pub fn find_newest_moment(
        &self,
        cluster: &ClusterOrigin,
        now: Timestamp,
    ) -> Result<Option<NewestMoment>, Failure> {
        let store = self.read_snapshots(now)?;
        let Some(backups) = find_own_backups(&store, cluster) else { return Ok(None) };
        let coverage = self.read_moment_coverage(&store, &backups, Moment::Newest, &Vec::new())?;
        Ok(coverage.choose_way(Moment::Newest).map(|way| NewestMoment {
            end: SpanEnd::new(cluster.backend, way.reach),
            last_write: coverage.find_last_write(way.base),
            term: coverage.find_manifest(way.base).content.raft_term,
            lost_backup: (coverage.find_manifest(way.base).standing.as_ref())
                .and_then(|standing| Some(self.name_file(standing.behind.as_ref()?))),
        }))
    }

    /// `rebuild` makes the data, and is called again for another way if an object of the first is unusable.
    pub(super) fn deliver_moment<T>(
        &self,
        store: &SnapshotStore,
        request: &MomentRequest<'_>,
        mut rebuild: impl FnMut(&Recipe<'_>) -> Result<(T, AddedChanges), RebuildError>,
    ) -> Result<(T, RebuiltMoment), Failure> {
        let mut backups = select_cluster(store, request.cluster, &self.place)?;
        let mut bad = BadSegments::new();
        let mut found = Vec::new();
        loop {
            let coverage = self.read_moment_coverage(store, &backups, request.moment, &bad)?;
            let way = coverage
                .choose_way(request.moment)
                .ok_or_else(|| self.explain_no_way(&coverage, request.moment))?;
            let shortfall = coverage.find_shortfall(&way, request.moment);
            check_shortfall(shortfall.as_ref(), request)?;
            let base = &coverage.bases()[way.base];
            let segments = coverage
                .find_chain(base)
                .map(|(index, chain)| index.list_segments_after(chain, base.position()));
            let recipe = Recipe {
                base,
                segments: segments.unwrap_or_default(),
                moment: way.limit_replay(request.moment),
            };
            match rebuild(&recipe) {
                Ok((data, added)) => {
                    let rebuilt = self.judge_rebuild(&coverage, &way, shortfall, &added, request)?;
                    let passed_over = found.iter().filter(|_| !rebuilt.is_damaged());
                    let warnings = passed_over.map(|why| format!("{why}; this moment does not need it"));
                    warnings
                        .chain(rebuilt.list_warnings())
                        .for_each(|line| (request.notify)(&format!("warning: {line}")));
                    return Ok((data, rebuilt));
                }
                // No changes lead to it from an earlier one, so nothing proves that another has the same data.
                Err(RebuildError::Snapshot(why))
                    if request.tolerance == Tolerance::Undamaged && base.history().is_none() =>
                {
                    return Err(RebuildError::Snapshot(why).into_failure());
                }
                Err(RebuildError::Snapshot(why)) => {
                    found.push(why.clone());
                    backups.bases[way.base].trouble = Some(why);
                }
                Err(RebuildError::Segment(number, why)) => {
                    found.push(why.clone());
                    bad.push((base.history().unwrap_or_default().to_owned(), number, why));
                }
                Err(RebuildError::Other(failure)) => return Err(failure),
            }
        }
    }

    pub(super) fn explain_no_way(&self, coverage: &Coverage<'_>, moment: Moment) -> Failure {
        let bases = coverage.bases();
        let damaged =
            bases.iter().rev().filter(|base| base.is_before(moment)).find_map(|base| base.trouble.as_ref());
        let first = bases.first().map(|base| {
            format!("{}, at {}", base.manifest.taken_at, coverage.format_position(base.position()))
        });
        let failure = Failure::failed(match damaged {
            Some(why) => format!("no snapshot before that moment can be used: {why}"),
            None => format!(
                "that moment is before the oldest snapshot in {}, which is of {}",
                self.place,
                first.unwrap_or_default()
            ),
        });
        match bases.iter().position(Base::is_usable) {
            Some(at) => {
                failure.hint(format!("the first moment: {}", coverage.name_moment(at, bases[at].point())))
            }
            None => failure,
        }
    }

    fn judge_rebuild(
        &self,
        coverage: &Coverage<'_>,
        way: &Way,
        shortfall: Option<Shortfall>,
        added: &AddedChanges,
        request: &MomentRequest<'_>,
    ) -> Result<RebuiltMoment, Failure> {
        let base = &coverage.bases()[way.base];
        let time = added.time_ms.and_then(|ms| Timestamp::from_millisecond(ms).ok());
        let point = Point { time: time.unwrap_or(base.taken_at), position: added.position };
        let shortfall =
            shortfall.or_else(|| added.has_other_users.then(|| describe_other_users(coverage, way)));
        check_shortfall(shortfall.as_ref(), request)?;
        let fall = find_fall(coverage, way, added, point);
        if let Some(EarlierFall { what, offer }) =
            fall.as_ref().filter(|_| request.tolerance == Tolerance::Exact)
        {
            return Err(Failure::refused(format!("that moment is after a loss of data: {what}"))
                .hint(format!("the last moment that is known to have the data: {offer}"))
                .hint(format!(
                    "to restore the data of {} all the same, add --allow-inexact",
                    format_rfc3339(point.time)
                )));
        }
        let exact = shortfall.is_none().then_some(0);
        Ok(RebuiltMoment {
            base: self.name_file(base.file),
            changes: added.count,
            moment: SpanEnd::new(coverage.backups.backend, point),
            hash_revision: added.hash_revision,
            exact: shortfall.is_none(),
            shortfall: shortfall.as_ref().map(|shortfall| shortfall.kind),
            gap_ms: shortfall.as_ref().and_then(|shortfall| shortfall.gap_ms).or(exact),
            gap_positions: shortfall.as_ref().and_then(|shortfall| shortfall.gap_positions).or(exact),
            fall: fall.map(|fall| fall.what),
            keys_with_unknown_ttl: added.keys_with_unknown_ttl,
            distance: match (&shortfall, request.moment) {
                (Some(shortfall), _) => describe_gap(shortfall, request.moment),
                (None, Moment::Newest) => {
                    let age = request.now.duration_since(way.earliest).as_millis().max(0);
                    format!("the newest moment, which is {} old", format_millis(age as f64))
                }
                (None, _) => "the moment that was asked for".to_owned(),
            },
            earlier_because: shortfall.map(|shortfall| shortfall.why),
        })
    }
}

fn find_fall(coverage: &Coverage<'_>, way: &Way, added: &AddedChanges, point: Point) -> Option<EarlierFall> {
    if let Some((what, before)) = added.keys.and_then(|keys| keys.find_fall()) {
        return Some(EarlierFall { what, offer: coverage.name_moment(way.base, before) });
    }
    let own = coverage.describe_base(way.base);
    let point = Point {
        time: point.time.max(way.earliest.min(way.reach.time)),
        position: point.position.max(own.point.position),
    };
    let fall =
        coverage.find_fall(way.base, &DataState { point, keys: added.keys.map(|keys| keys.count), ..own })?;
    let older = coverage.bases().iter().rposition(|base| base.complete_at <= fall.before.time)?;
    Some(EarlierFall { offer: coverage.name_moment(older, fall.before.point()), what: fall.what })
}

fn describe_other_users(coverage: &Coverage<'_>, way: &Way) -> Shortfall {
    let bases = coverage.bases();
    let next = (way.base + 1..bases.len()).find(|at| bases[*at].is_usable());
    let offer = |label, at: usize| format!("{label}: {}", coverage.name_moment(at, bases[at].point()));
    let after = next.map(|at| offer("the next full snapshot", at));
    Shortfall {
        kind: ShortfallKind::OtherUsers,
        why: format!(
            "users, roles or authentication have changed since the full snapshot of {}, and only that has them",
            bases[way.base].manifest.taken_at
        ),
        gap_ms: None,
        gap_positions: Some(0),
        offers: std::iter::once(offer("that snapshot", way.base)).chain(after).collect(),
    }
}

fn describe_gap(shortfall: &Shortfall, moment: Moment) -> String {
    let wanted = match moment {
        Moment::Newest => "the end of the repository",
        Moment::Time(_) | Moment::Position(..) => "the moment that was asked for",
    };
    let time = shortfall.gap_ms.map(|ms| format!("up to {}", format_millis(ms as f64)));
    let changes =
        shortfall.gap_positions.filter(|count| *count > 0).map(|count| format_count(count, "change"));
    match (shortfall.kind, time.into_iter().chain(changes).collect::<Vec<_>>().join(" and ")) {
        (ShortfallKind::OtherUsers, _) => "the keys of that moment with earlier users".to_owned(),
        (ShortfallKind::Ambiguous, _) => "one of several moments with that revision".to_owned(),
        (_, gap) if gap.is_empty() => format!("an unknown number of changes before {wanted}"),
        (_, gap) => format!("{gap} before {wanted}"),
    }
}

fn check_shortfall(shortfall: Option<&Shortfall>, request: &MomentRequest<'_>) -> Result<(), Failure> {
    let Some(shortfall) = shortfall else { return Ok(()) };
    let gap = describe_gap(shortfall, request.moment);
    let message = format!("{}; what can be rebuilt is {gap}", shortfall.why);
    let with_offers = |failure| shortfall.offers.iter().cloned().fold(failure, Failure::hint);
    match (request.tolerance, shortfall.kind) {
        (Tolerance::Readable | Tolerance::Undamaged, ShortfallKind::Unreadable)
        | (Tolerance::Undamaged, ShortfallKind::Missing) => Err(with_offers(Failure::failed(message))),
        (Tolerance::Any | Tolerance::Readable | Tolerance::Undamaged, _)
        | (_, ShortfallKind::OnlySnapshots) => Ok(()),
        (Tolerance::Exact, _) => {
            Err(with_offers(Failure::refused(message))
                .hint("to restore the closest moment, add --allow-inexact"))
        }
    }
}
