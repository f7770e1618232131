//! Reads the changes after a snapshot in order, and counts those up to a moment.

use super::coverage::{Base, Moment, Point, count_keys};
use super::key_count::KeyCount;
use super::segment::{MAX_SEGMENT_BYTES, SegmentHeader, name_segment, open_changes, parse_segment};
use super::{Identities, READS_AT_A_TIME, Repository, map_in_parallel};
use crate::failure::Failure;
use crate::format::changes::{Change, ChangeKind};
use jiff::Timestamp;
use std::io;
use std::ops::{ControlFlow, RangeInclusive};

/// What one moment is made of.
pub(super) struct Recipe<'a> {
    pub(super) base: &'a Base<'a>,
    /// Numbers in the history of the base. They may go beyond the moment.
    pub(super) segments: Vec<RangeInclusive<u64>>,
    pub(super) moment: Moment,
}

/// The texts are clauses that name the object.
#[derive(Debug)]
pub(super) enum RebuildError {
    /// Another snapshot may do.
    Snapshot(String),
    /// Another way may do without this segment.
    Segment(u64, String),
    Other(Failure),
}

impl From<Failure> for RebuildError {
    fn from(failure: Failure) -> RebuildError {
        RebuildError::Other(failure)
    }
}

impl From<io::Error> for RebuildError {
    fn from(error: io::Error) -> RebuildError {
        RebuildError::Other(error.into())
    }
}

impl RebuildError {
    pub(super) fn into_failure(self) -> Failure {
        match self {
            RebuildError::Snapshot(why) | RebuildError::Segment(_, why) => {
                Failure::failed(why).hint("use another snapshot")
            }
            RebuildError::Other(failure) => failure,
        }
    }
}

#[derive(Debug)]
pub(super) struct AddedChanges {
    pub(super) count: u64,
    pub(super) position: i64,
    pub(super) time_ms: Option<i64>,
    /// Whether the history goes on after the moment.
    pub(super) is_reached: bool,
    pub(super) hash_revision: Option<i64>,
    pub(super) keys: Option<KeyCount>,
    pub(super) keys_with_unknown_ttl: u64,
    /// Whether the users of etcd at the moment were not those of the snapshot.
    pub(super) has_other_users: bool,
    /// The last compaction of etcd that the segments up to the moment report.
    pub(super) compacted: Option<i64>,
    /// The position when the last segment ended.
    before_segment: i64,
}

pub(super) enum SegmentPart<'a> {
    Change(Change<'a>),
    End(&'a SegmentHeader),
}

impl AddedChanges {
    pub(super) fn new(base: &Base<'_>) -> AddedChanges {
        let keys = count_keys(base.manifest).map(|count| KeyCount::new(count, base.point()));
        AddedChanges {
            count: 0,
            position: base.position(),
            time_ms: None,
            is_reached: false,
            hash_revision: None,
            keys,
            keys_with_unknown_ttl: 0,
            has_other_users: false,
            compacted: None,
            before_segment: base.position(),
        }
    }

    pub(super) fn is_at(&self, moment: Moment) -> bool {
        matches!(moment, Moment::Position(position, _) if position == self.position)
    }

    /// Whether it is up to the moment. It is counted then.
    pub(super) fn admit(&mut self, change: &Change<'_>, moment: Moment) -> bool {
        // A clock may go back: no revision is split, and none is taken after one that was left out.
        if change.position != self.position && !self.is_reached {
            if let Some(time) = self.time_ms.and_then(|ms| Timestamp::from_millisecond(ms).ok()) {
                self.keys
                    .iter_mut()
                    .for_each(|keys| keys.note_moment(Point { time, position: self.position }));
            }
            self.is_reached = match moment {
                Moment::Newest => false,
                Moment::Time(time) => change.time_ms > time.as_millisecond(),
                Moment::Position(position, _) => change.position > position,
            };
        }
        if !self.is_reached {
            (self.count, self.position, self.time_ms) =
                (self.count + 1, change.position, Some(change.time_ms));
            self.keys.iter_mut().for_each(|keys| keys.add(change.count_new_keys()));
        }
        !self.is_reached
    }

    /// Takes what a segment says of the cluster, if it is from up to the moment.
    pub(super) fn end_segment(&mut self, header: &SegmentHeader, recipe: &Recipe<'_>) {
        if let Some((own, theirs)) = self.keys.as_mut().zip(header.keys.as_ref()) {
            own.adopt_peak(theirs, self.position);
        }
        let has_changes = std::mem::replace(&mut self.before_segment, self.position) != self.position;
        let is_before = match recipe.moment {
            Moment::Newest => true,
            Moment::Time(time) => header.until <= time,
            Moment::Position(..) => false,
        };
        if !has_changes && !is_before {
            return;
        }
        self.compacted = self.compacted.max(header.compacted).max(header.hash.map(|hash| hash.compacted));
        let own = recipe.base.manifest.fingerprint.as_ref().and_then(|text| Some(text.split_once('-')?.1));
        if let Some((own, theirs)) =
            own.zip(header.auth.as_ref()).filter(|_| header.until > recipe.base.complete_at)
        {
            self.has_other_users = own != theirs;
        }
    }
}

impl Repository {
    /// The changes after the snapshot, in order.
    pub(super) fn read_segments(
        &self,
        recipe: &Recipe<'_>,
        identities: &Identities,
        take: &mut dyn FnMut(SegmentPart<'_>) -> Result<ControlFlow<()>, Failure>,
    ) -> Result<(), RebuildError> {
        let history = recipe.base.history().unwrap_or_default();
        let mut numbers = recipe.segments.iter().cloned().flatten();
        let mut reached = None;
        loop {
            let some: Vec<u64> = numbers.by_ref().take(READS_AT_A_TIME).collect();
            if some.is_empty() {
                return Ok(());
            }
            let read = |number: &u64| self.read_object(&name_segment(history, *number), MAX_SEGMENT_BYTES);
            for (number, bytes) in some.iter().zip(map_in_parallel(&some, read)) {
                let name = self.name_file(&name_segment(history, *number));
                let damaged = |error: io::Error| RebuildError::Segment(*number, format!("{name}: {error}"));
                let bytes = bytes.map_err(|error| match error.is_of_one_object() {
                    true => RebuildError::Segment(*number, error.failure.to_string()),
                    false => RebuildError::Other(error.failure),
                })?;
                let (header, packed) = parse_segment(&bytes).map_err(damaged)?;
                if reached.replace(header.last).is_some_and(|reached| reached != header.after) {
                    return Err(damaged(io::Error::other("it does not begin where the one before it ends")));
                }
                let first = header.after.max(recipe.base.position());
                let mut changes = open_changes(&name, &header, packed, identities)?;
                while let Some(change) = changes.next_change().map_err(damaged)? {
                    let is_new = change.kind == ChangeKind::Lease || change.position > first;
                    if is_new && take(SegmentPart::Change(change))?.is_break() {
                        return Ok(());
                    }
                }
                if take(SegmentPart::End(&header))?.is_break() {
                    return Ok(());
                }
            }
        }
    }
}
