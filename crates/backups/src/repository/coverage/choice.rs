//! Which snapshot, and which changes after it, come closest to a moment; and what they lack of it. They never go beyond it.

use super::{Base, Coverage, CoveredSpan, Point, SpanKind, count_positions};
use crate::copies::{is_recovery_jump, is_recovery_term};
use crate::value::format_rfc3339;
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Moment {
    #[default]
    Newest,
    Time(Timestamp),
    /// Revision, raft index or zxid. A cluster that was wiped has had it twice: the time then chooses the life of the cluster.
    Position(i64, Option<Timestamp>),
}

/// Why a rebuild is not the moment that was asked for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ShortfallKind {
    /// The times of the changes around it are not known.
    CaughtUp,
    /// An object that it needs is gone.
    Missing,
    /// An object that it needs is damaged, empty or archived.
    Unreadable,
    /// Its changes were never shipped, or are pruned.
    NotShipped,
    /// The repository has only full snapshots of this cluster.
    OnlySnapshots,
    /// The cluster has had that revision more than once.
    Ambiguous,
    /// It has the keys of that moment, with the users of an earlier one.
    OtherUsers,
}

#[derive(Debug, Clone, PartialEq)]
pub(in crate::repository) struct Shortfall {
    pub(in crate::repository) kind: ShortfallKind,
    /// The reason, as a clause.
    pub(in crate::repository) why: String,
    pub(in crate::repository) gap_ms: Option<u64>,
    pub(in crate::repository) gap_positions: Option<u64>,
    /// Other moments, each as advice with its options.
    pub(in crate::repository) offers: Vec<String>,
}

#[derive(Debug, Clone, Copy)]
pub(in crate::repository) struct Way {
    /// The index of the base among the snapshots of the cluster.
    pub(in crate::repository) base: usize,
    /// How far it is known to go towards the moment. For an exact time, only the rebuild finds the position.
    pub(in crate::repository) reach: Point,
    /// The data may be from as early as this.
    pub(in crate::repository) earliest: Timestamp,
    is_exact: bool,
    /// The span with changes of unknown time, if the moment is in one.
    caught_up: Option<(Point, Point)>,
}

impl Way {
    /// The times of late changes are by another clock than those before them, so they decide nothing.
    pub(in crate::repository) fn limit_replay(&self, moment: Moment) -> Moment {
        self.caught_up.map_or(moment, |_| Moment::Position(self.reach.position, None))
    }
}

impl Base<'_> {
    pub(in crate::repository) fn is_before(&self, moment: Moment) -> bool {
        match moment {
            Moment::Newest => true,
            Moment::Time(time) => self.complete_at <= time,
            Moment::Position(position, time) => {
                self.position() <= position && time.is_none_or(|time| self.complete_at <= time)
            }
        }
    }
}

impl Coverage<'_> {
    fn find_way(&self, at: usize, moment: Moment) -> Way {
        let base = &self.bases()[at];
        let chain = self.find_chain(base).map(|(_, chain)| chain);
        let end = self.find_end(base);
        let earliest = chain.map_or(base.taken_at, |chain| chain.confirmed_at.max(base.taken_at));
        let way = Way { base: at, reach: end, earliest, is_exact: false, caught_up: None };
        match moment {
            Moment::Newest => way,
            Moment::Position(position, _) if position > end.position => way,
            Moment::Position(position, _) => Way { reach: Point { position, ..end }, is_exact: true, ..way },
            Moment::Time(time) if time > end.time => way,
            Moment::Time(time) => {
                let mut spans = chain.iter().flat_map(|chain| &chain.caught_up);
                match spans
                    .find(|(from, to)| from.time < time && time < to.time && to.position > base.position())
                {
                    Some(&(from, to)) if from.time > base.complete_at => {
                        Way { reach: from, earliest: from.time, caught_up: Some((from, to)), ..way }
                    }
                    Some(&span) => {
                        Way { reach: base.point(), earliest: base.taken_at, caught_up: Some(span), ..way }
                    }
                    None => Way { reach: Point { time, ..end }, earliest: time, is_exact: true, ..way },
                }
            }
        }
    }

    /// `newer` begins with the later snapshot, and wins a tie: it has fewer changes to add.
    fn choose_closer(&self, older: Way, newer: Way, moment: Moment) -> Way {
        let is_older_closer = match moment {
            _ if older.is_exact || newer.is_exact => !newer.is_exact,
            Moment::Position(..) => older.reach.position > newer.reach.position,
            _ if older.earliest > newer.reach.time => true,
            _ if newer.earliest > older.reach.time => false,
            // Their times cannot be told apart.
            _ => {
                let [old, new] = [&older, &newer].map(|way| self.bases()[way.base].manifest);
                older.reach.position > newer.reach.position
                    && old.cluster_id == new.cluster_id
                    && !is_recovery_term(new.content.backend, new.content.raft_term, old.content.raft_term)
            }
        };
        if is_older_closer { older } else { newer }
    }

    /// `None` if no snapshot before the moment can be used.
    pub(in crate::repository) fn choose_way(&self, moment: Moment) -> Option<Way> {
        let mut usable: Vec<usize> = (0..self.bases().len()).collect();
        usable.retain(|at| self.bases()[*at].is_usable() && self.bases()[*at].is_before(moment));
        match moment {
            Moment::Position(_, None) => {}
            Moment::Position(_, Some(time)) => {
                let timelines = self.number_timelines();
                let current = self.bases().iter().rposition(|base| base.complete_at <= time)?;
                usable.retain(|at| timelines[*at] == timelines[current]);
            }
            Moment::Newest | Moment::Time(_) if usable.iter().all(|at| self.is_superseded(*at)) => {}
            Moment::Newest | Moment::Time(_) => usable.retain(|at| !self.is_superseded(*at)),
        }
        let ways = usable.into_iter().map(|at| self.find_way(at, moment));
        ways.reduce(|older, newer| self.choose_closer(older, newer, moment))
    }

    pub(in crate::repository) fn list_defects(&self) -> Vec<CoveredSpan> {
        self.list_holes().into_iter().chain(self.list_unusable_snapshots()).collect()
    }

    /// Each as a hole of one moment.
    pub(in crate::repository) fn list_unusable_snapshots(&self) -> impl Iterator<Item = CoveredSpan> {
        let damaged = self.bases().iter().filter_map(|base| {
            Some(self.make_lost_moment(SpanKind::Unreadable, base.point(), base.trouble.as_ref()?, false))
        });
        let lost = self.backups.lost.iter().map(|lost| {
            self.make_lost_moment(lost.kind, Point { time: lost.time, position: 0 }, &lost.what, true)
        });
        damaged.chain(lost)
    }

    /// An equal position is not enough: a wiped cluster has each one again.
    fn ends_with_same_data(&self, span: &CoveredSpan, way: &Way) -> bool {
        let own = self.bases()[way.base].manifest;
        let continues = |base: &Base<'_>| match (&own.lineage, &base.manifest.lineage) {
            _ if own.history.is_some() && own.history == base.manifest.history => true,
            (Some(own), Some(other)) => own.id == other.id,
            _ => false,
        };
        let mut later = self.bases()[way.base + 1..].iter().filter(|base| base.complete_at <= span.to.time);
        !span.is_open && !span.lacks_base && span.to.revision == way.reach.position && later.all(continues)
    }

    /// One that lies between what can be rebuilt and the moment.
    fn find_defect(&self, way: &Way, moment: Moment) -> Option<CoveredSpan> {
        let reach = way.reach;
        let is_between = |span: &CoveredSpan| {
            // A snapshot that is known only by its name has no position.
            let is_later = span.to.time > reach.time || span.is_open && span.to.point() == reach;
            let has_more = is_later && !self.ends_with_same_data(span, way);
            match moment {
                Moment::Newest => has_more,
                Moment::Time(time) => has_more && span.from.time <= time,
                Moment::Position(position, _) => has_more && span.from.revision <= position,
            }
        };
        self.list_defects().into_iter().filter(is_between).min_by_key(|span| span.from.time)
    }

    /// `None` if the way leads to that very moment.
    pub(in crate::repository) fn find_shortfall(&self, way: &Way, moment: Moment) -> Option<Shortfall> {
        if way.is_exact {
            return self.find_ambiguity(way, moment);
        }
        let defect = self.find_defect(way, moment).filter(|_| way.caught_up.is_none());
        let base = &self.bases()[way.base];
        let (time, position) = (format_rfc3339(way.reach.time), self.format_position(way.reach.position));
        let mut offers =
            vec![format!("the moments before it can be rebuilt: {}", self.name_moment(way.base, way.reach))];
        let (kind, why) = match (&defect, way.caught_up) {
            (_, Some((from, to))) => {
                let (first, last) = (self.format_position(from.position), self.format_position(to.position));
                offers.push(format!("each revision from {first} to {last} can be chosen with --to-revision"));
                let (from, to) = (format_rfc3339(from.time), format_rfc3339(to.time));
                let why =
                    format!("the changes from {from} to {to} were shipped late, so their times are unknown");
                (ShortfallKind::CaughtUp, why)
            }
            (Some(span), _) => {
                let is_missing = span.kind == SpanKind::Missing;
                let kind = if is_missing { ShortfallKind::Missing } else { ShortfallKind::Unreadable };
                let objects = span.describe_objects();
                (kind, format!("what the repository has after {position} ({time}) cannot be used: {objects}"))
            }
            _ if moment == Moment::Newest => return None,
            _ if self.find_chain(base).is_some() => (
                ShortfallKind::NotShipped,
                format!("the changes end before that moment, at {position} on {time}"),
            ),
            _ => {
                let is_shipped = self.bases().iter().any(|base| base.history().is_some());
                let why = format!(
                    "the repository has no changes for that moment: the last snapshot before it is used, of {}, at {position}",
                    base.manifest.taken_at
                );
                (if is_shipped { ShortfallKind::NotShipped } else { ShortfallKind::OnlySnapshots }, why)
            }
        };
        offers.extend(self.offer_next_moment(way, moment));
        let (wanted_time, wanted_position) = match (moment, &defect) {
            (Moment::Time(time), _) => (Some(time), None),
            (Moment::Position(position, _), _) => (None, Some(position)),
            (Moment::Newest, span) => {
                let end = span.as_ref().map(|span| (span.to.point(), span.is_open));
                (
                    end.map(|(end, _)| end.time),
                    end.filter(|(_, is_open)| !is_open).map(|(end, _)| end.position),
                )
            }
        };
        let gap_ms = wanted_time.map(|time| time.duration_since(way.earliest).as_millis());
        Some(Shortfall {
            kind,
            why,
            gap_ms: gap_ms.map(|ms| u64::try_from(ms).unwrap_or_default()),
            gap_positions: wanted_position
                .and_then(|position| count_positions(self.backups.backend, way.reach.position, position)),
            offers,
        })
    }

    fn offer_next_moment(&self, way: &Way, moment: Moment) -> Option<String> {
        let is_later = |base: &Base<'_>| base.is_usable() && !base.is_before(moment);
        let snapshot = (way.base..self.bases().len()).find(|at| is_later(&self.bases()[*at]));
        let snapshot = snapshot.map(|at| (at, self.bases()[at].point()));
        let caught_up = way.caught_up.map(|(_, to)| (way.base, to));
        let (base, point) = snapshot.into_iter().chain(caught_up).min_by_key(|(_, point)| point.time)?;
        Some(format!("the first moment after it: {}", self.name_moment(base, point)))
    }

    fn find_ambiguity(&self, way: &Way, moment: Moment) -> Option<Shortfall> {
        let Moment::Position(position, None) = moment else { return None };
        let timelines = self.number_timelines();
        // A recovery jumps over positions. One that was rolled back can have jumped less far, but no write followed.
        let has_passed = |at: usize| {
            let base = &self.bases()[at];
            let has_later_write =
                || self.find_last_write(at).is_none_or(|last| last.cast_signed() >= position);
            let is_skipped = is_recovery_jump(self.backups.backend, base.position().abs_diff(position));
            self.find_end(base).position >= position
                && (base.position() <= position || !is_skipped && has_later_write())
        };
        let has_had_it =
            |timeline: usize| (0..timelines.len()).any(|at| timelines[at] == timeline && has_passed(at));

        let other = (0..self.bases().len()).rev().find(|at| {
            timelines[*at] != timelines[way.base]
                && self.bases()[*at].is_before(moment)
                && has_had_it(timelines[*at])
        })?;
        let offer = |base: usize| {
            let since = format_rfc3339(self.bases()[base].complete_at);
            let options = self.format_options(base, position);
            format!("for the data that the cluster had at {since}: {options}")
        };
        Some(Shortfall {
            kind: ShortfallKind::Ambiguous,
            why: format!(
                "the cluster has had the revision {} twice, because it was wiped or went back; the one after {} is used",
                self.format_position(position),
                self.bases()[way.base].manifest.taken_at
            ),
            gap_ms: None,
            gap_positions: None,
            offers: vec![offer(other), offer(way.base)],
        })
    }

    /// The options that ask for a position after a snapshot.
    fn format_options(&self, base: usize, position: i64) -> String {
        let option = format!("--to-revision {}", self.format_position(position));
        if self.number_timelines().last() == Some(&0) {
            return option;
        }
        format!("{option} --to-time {}", self.bases()[base].complete_at)
    }

    /// Its options, and its time.
    pub(in crate::repository) fn name_moment(&self, base: usize, point: Point) -> String {
        format!("{} (the data of {})", self.format_options(base, point.position), format_rfc3339(point.time))
    }
}
