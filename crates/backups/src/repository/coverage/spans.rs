//! The time that a repository covers, in spans of one kind each.

use super::{Base, Chain, Coverage, Point, SegmentIndex, format_position};
use crate::facts::BackendKind;
use crate::repository::segment::name_segment;
use crate::snapshot::{describe_fall, has_gone_back};
use crate::value::format_rfc3339;
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;
use std::ops::Range;

/// Any moment between two can be rebuilt.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct Span {
    /// Name of the cluster.
    pub cluster: String,
    /// Its first moment.
    pub from: SpanEnd,
    /// Its last moment.
    pub to: SpanEnd,
}

/// A moment.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct SpanEnd {
    /// RFC 3339 UTC.
    #[schemars(with = "String")]
    pub time: Timestamp,
    /// Revision, raft index or zxid.
    pub revision: i64,
    /// The same as the system writes it.
    pub position: String,
}

impl SpanEnd {
    /// Truncates the time to whole seconds.
    pub(in crate::repository) fn new(backend: BackendKind, point: Point) -> SpanEnd {
        let time = Timestamp::from_second(point.time.as_second()).unwrap_or(point.time);
        SpanEnd { time, ..SpanEnd::precise(backend, point) }
    }

    pub(super) fn precise(backend: BackendKind, Point { time, position }: Point) -> SpanEnd {
        SpanEnd { time, revision: position, position: format_position(backend, position) }
    }

    pub(in crate::repository) fn point(&self) -> Point {
        Point { time: self.time, position: self.revision }
    }
}

/// What can be rebuilt of a span.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum SpanKind {
    /// Any time and any revision.
    Exact,
    /// Any revision, but no time: the changes were shipped later than they were made.
    CaughtUp,
    /// Only its full snapshots: an object that it needs is gone.
    Missing,
    /// Only its full snapshots: an object that it needs is damaged, empty or archived.
    Unreadable,
    /// Only its full snapshots: its changes were never shipped, or are pruned.
    NotShipped,
}

/// A part of the time that a repository covers.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct CoveredSpan {
    /// Name of the cluster.
    pub cluster: String,
    /// What can be rebuilt of it.
    pub kind: SpanKind,
    /// Its first moment.
    pub from: SpanEnd,
    /// Its last moment. If the last segment of a history cannot be read, the last one that is known.
    pub to: SpanEnd,
    /// What the cluster had lost before this span, as a phrase; `null` if nothing.
    pub fall: Option<String>,
    /// What is missing or unreadable, each as a clause that names the object.
    pub objects: Vec<String>,
    /// Whether it may go on after `to`.
    #[serde(skip)]
    #[schemars(skip)]
    pub(super) is_open: bool,
    /// Whether it is a history without any full snapshot.
    #[serde(skip)]
    #[schemars(skip)]
    pub(in crate::repository) lacks_base: bool,
}

impl CoveredSpan {
    /// Whether the repository is damaged there.
    pub fn is_hole(&self) -> bool {
        matches!(self.kind, SpanKind::Missing | SpanKind::Unreadable)
    }

    pub fn describe_hole(&self) -> String {
        let (from, to) = (format_rfc3339(self.from.time), format_rfc3339(self.to.time));
        let moments =
            if from == to { format!("moment {from}") } else { format!("moments from {from} to {to}") };
        format!("the {moments} cannot be rebuilt: {}", self.describe_objects())
    }

    pub fn describe_objects(&self) -> String {
        match self.objects.as_slice() {
            [first, more @ ..] if more.len() > 1 => format!("{first}; and {} more", more.len()),
            objects => objects.join("; "),
        }
    }
}

/// What keeps the changes after a point from being used.
#[derive(Default)]
struct Defects {
    from: Option<Point>,
    objects: Vec<String>,
    is_unreadable: bool,
}

impl Defects {
    /// Adds the missing and unreadable segments among the numbers between two chains.
    fn add_numbers(&mut self, index: &SegmentIndex, numbers: Range<u64>) {
        let mut next = numbers.start;
        for (unreadable, why) in index.unreadable.iter().filter(|(some, _)| numbers.contains(some.start())) {
            self.add_missing(index, next..*unreadable.start());
            self.add_unreadable(match unreadable.end() - unreadable.start() {
                0 => why.clone(),
                more => format!("{why} (and the next {more})"),
            });
            next = unreadable.end() + 1;
        }
        if numbers.end < u64::MAX {
            self.add_missing(index, next..numbers.end);
        }
    }

    fn add_missing(&mut self, index: &SegmentIndex, numbers: Range<u64>) {
        let name = name_segment(&index.name, numbers.start);
        match numbers.end.saturating_sub(numbers.start) {
            0 => {}
            1 => self.objects.push(format!("{name} is missing")),
            count => self.objects.push(format!("{name} and the next {} are missing", count - 1)),
        }
    }

    fn add_unreadable(&mut self, why: String) {
        self.objects.push(why);
        self.is_unreadable = true;
    }
}

impl Coverage<'_> {
    fn make_span(&self, kind: SpanKind, from: Point, to: Point) -> CoveredSpan {
        let backend = self.backups.backend;
        CoveredSpan {
            cluster: self.backups.name.to_owned(),
            kind,
            from: SpanEnd::precise(backend, from),
            to: SpanEnd::precise(backend, Point { time: to.time.max(from.time), ..to }),
            fall: None,
            objects: Vec::new(),
            is_open: false,
            lacks_base: false,
        }
    }

    pub(super) fn make_lost_moment(
        &self,
        kind: SpanKind,
        at: Point,
        what: &str,
        is_open: bool,
    ) -> CoveredSpan {
        CoveredSpan { objects: vec![what.to_owned()], is_open, ..self.make_span(kind, at, at) }
    }

    fn make_hole(&self, defects: Defects, to: Point) -> Option<CoveredSpan> {
        let kind = if defects.is_unreadable { SpanKind::Unreadable } else { SpanKind::Missing };
        let span = self.make_span(kind, defects.from?, to);
        (!defects.objects.is_empty()).then_some(CoveredSpan { objects: defects.objects, ..span })
    }

    fn list_bases_of<'c>(&'c self, index: &'c SegmentIndex) -> impl Iterator<Item = (usize, &'c Base<'c>)> {
        let is_listed = |base: &Base<'_>| index.listed_from.is_none_or(|from| base.position() >= from);
        let all = self.bases().iter().enumerate();
        all.filter(move |(_, base)| base.history() == Some(&index.name) && is_listed(base))
    }

    /// Lists the spans, oldest first.
    pub(in crate::repository) fn list_spans(&self) -> Vec<CoveredSpan> {
        let mut spans = self.list_holes();
        for (index, chains) in &self.histories {
            chains.iter().for_each(|chain| self.add_restorable(index, chain, &mut spans));
        }
        spans.sort_by_key(|span| (span.from.time, span.to.time));
        let mut all: Vec<CoveredSpan> = Vec::new();
        let mut reached: Option<Point> = None;
        for span in spans {
            if let Some(end) = reached.filter(|end| end.time < span.from.time) {
                all.push(self.make_span(SpanKind::NotShipped, end, span.from.point()));
            }
            reached = reached.filter(|end| end.time > span.to.time).or(Some(span.to.point()));
            all.push(span);
        }
        all
    }

    /// The spans of [`SpanKind::Exact`], to the second, and whole across a fall.
    pub(in crate::repository) fn list_exact_spans(&self, spans: &[CoveredSpan]) -> Vec<Span> {
        let mut exact: Vec<CoveredSpan> = Vec::new();
        for span in spans.iter().filter(|span| span.kind == SpanKind::Exact) {
            match exact.last_mut() {
                Some(last) if last.to == span.from => last.to = span.to.clone(),
                _ => exact.push(span.clone()),
            }
        }
        let round = |end: &SpanEnd| SpanEnd::new(self.backups.backend, end.point());
        let to_span =
            |span: CoveredSpan| Span { from: round(&span.from), to: round(&span.to), cluster: span.cluster };
        exact.into_iter().map(to_span).collect()
    }

    fn add_restorable(&self, index: &SegmentIndex, chain: &Chain, spans: &mut Vec<CoveredSpan>) {
        let mut starts: Vec<(Point, Option<String>)> = Vec::new();
        for (at, base) in self.list_bases_of(index) {
            if base.is_usable() && chain.contains(base.position()) {
                let fall = self.find_fall(at, &self.describe_base(at)).map(|fall| fall.what);
                if starts.last().is_none_or(|(_, before)| before.is_some() != fall.is_some()) {
                    starts.push((base.point(), fall));
                }
            }
        }
        for (at, (start, fall)) in starts.iter().enumerate() {
            let end = starts.get(at + 1).map_or(chain.end, |(next, _)| *next);
            let mut add = |kind, from, to| {
                spans.push(CoveredSpan { fall: fall.clone(), ..self.make_span(kind, from, to) })
            };
            let mut from = *start;
            let is_inside = |(first, last): &&(Point, Point)| {
                last.position > start.position && first.position < end.position
            };
            for (first, last) in chain.caught_up.iter().filter(is_inside) {
                if first.time > from.time {
                    add(SpanKind::Exact, from, *first);
                    from = *first;
                }
                let to = if last.position > end.position { end } else { *last };
                add(SpanKind::CaughtUp, from, to);
                from = Point { time: to.time.max(from.time), ..to };
            }
            add(SpanKind::Exact, from, end);
        }
    }

    /// The spans of which the repository once had every moment.
    pub(in crate::repository) fn list_holes(&self) -> Vec<CoveredSpan> {
        let holes = self.histories.iter().flat_map(|(index, chains)| self.list_holes_of(index, chains));
        let usable = self.bases().iter().filter(|base| base.is_usable());
        let newest = usable.map(|base| self.find_end(base).time).max();
        // A shipper that ends before its first snapshot leaves such a history. It matters only if nothing else goes as far.
        holes.filter(|hole| !hole.lacks_base || Some(hole.to.time) > newest).collect()
    }

    fn list_holes_of(&self, index: &SegmentIndex, chains: &[Chain]) -> Vec<CoveredSpan> {
        let mut holes = Vec::new();
        let mut defects = Defects::default();
        let (mut next, mut earlier) = (None, None);
        for chain in chains {
            let first = *chain.numbers().start();
            if next.is_none() {
                let older =
                    self.list_bases_of(index).filter(|(_, base)| base.position() < chain.start.position);
                defects.from = older.last().map(|(_, base)| base.point());
            }
            // Which numbers came before the first one that is left is not known.
            let lowest = index.unreadable.first().map_or(first, |(numbers, _)| *numbers.start());
            let before = if lowest < first { lowest } else { first.saturating_sub(1) };
            defects.add_numbers(index, next.unwrap_or(before)..first);
            let mut bases = self.list_bases_of(index).filter(|(_, base)| chain.contains(base.position()));
            let usable = bases.find(|(_, base)| {
                if let Some(why) = &base.trouble {
                    defects.from = defects.from.or(Some(base.point()));
                    defects.add_unreadable(why.clone());
                }
                base.is_usable()
            });
            if let Some((_, base)) = usable {
                // `prune` deletes the beginning of a history, and also a middle part if it keeps a snapshot from before a fall.
                let is_pruned = !defects.is_unreadable
                    && index.is_cut_at(chain, base.position())
                    && (next.is_none() || earlier.is_some_and(|earlier| self.is_kept_apart(earlier, base)));
                let ended =
                    std::mem::replace(&mut defects, Defects { from: Some(chain.end), ..Defects::default() });
                holes.extend(self.make_hole(ended, base.point()).filter(|_| !is_pruned));
            }
            earlier = self
                .list_bases_of(index)
                .filter(|(_, base)| chain.contains(base.position()))
                .last()
                .map(|(at, _)| at);
            next = Some(chain.numbers().end() + 1);
        }
        holes.extend(self.find_last_hole(index, chains, defects));
        holes
    }

    /// Whether `prune` has a reason to keep an older snapshot with its changes, and to delete what lies between it and a newer one.
    fn is_kept_apart(&self, older: usize, newer: &Base<'_>) -> bool {
        let own = self.bases()[older].manifest;
        let before = older.checked_sub(1).map(|before| self.bases()[before].manifest);
        describe_fall(own, newer.manifest).is_some()
            || before.is_some_and(|before| has_gone_back(before, own))
            || self.list_bases_at_falls().contains(&older)
    }

    /// What follows the last moment that can be rebuilt from a history.
    fn find_last_hole(
        &self,
        index: &SegmentIndex,
        chains: &[Chain],
        mut defects: Defects,
    ) -> Option<CoveredSpan> {
        let last_base = self.list_bases_of(index).last().map(|(_, base)| base.point());
        if let (None, Some(first), Some(last)) = (defects.from, chains.first(), chains.last())
            && last_base.is_none()
            && first.start.position < last.end.position
        {
            defects.from = Some(first.start);
            defects.objects = vec![format!("the changes in {} have no full snapshot", index.name)];
        }
        let known = defects.objects.len();
        let first_unreadable = index.unreadable.first().map_or(0, |(numbers, _)| *numbers.start());
        let next = chains.last().map_or(first_unreadable, |chain| chain.numbers().end() + 1);
        defects.add_numbers(index, next..u64::MAX);
        let is_open = defects.objects.len() > known;
        defects.from = defects.from.or(last_base.filter(|_| is_open));
        let mut to = chains.last().map(|chain| chain.end).or(defects.from)?;
        if is_open {
            to.time = to.time.max(index.written_at.unwrap_or(to.time));
        }
        Some(CoveredSpan { is_open, lacks_base: last_base.is_none(), ..self.make_hole(defects, to)? })
    }
}
