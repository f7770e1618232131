//! A history: the changes of a cluster without a break, in numbered segments. Two writers meet at the same number, and only one can
//! create it.

use super::segment::{MAX_HEADER_BYTES, SegmentHeader, parse_header};
use super::{Repository, StoreError};
use crate::consent::Consent;
use crate::facts::BackendKind;
use crate::failure::Failure;
use crate::offline::{SnapshotContent, SnapshotManifest};
use crate::snapshot::store::taken_at;
use crate::snapshot::{CHANGES_DIR, Retention, SnapshotStore};
use jiff::{SignedDuration, Timestamp};
use schemars::JsonSchema;
use serde::Serialize;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

/// So long, a history without a snapshot may be waiting for its first one.
const WAITS_FOR_SNAPSHOT: SignedDuration = SignedDuration::from_hours(24);

pub(super) fn name_segment(history: &str, number: u64) -> String {
    format!("{CHANGES_DIR}/{history}/{number:012}.changes")
}

/// The name comes from a manifest, which is not trusted.
fn is_history_name(name: &str) -> bool {
    !name.is_empty()
        && !name.starts_with('.')
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte))
}

pub(super) struct History<'a> {
    repository: &'a Repository,
    pub(super) name: String,
    /// Ascending, each with its length.
    segments: Vec<(u64, u64)>,
    written_at: Option<Timestamp>,
    headers: RefCell<BTreeMap<u64, SegmentHeader>>,
}

impl Repository {
    pub(super) fn open_history(&self, name: &str) -> Result<History<'_>, StoreError> {
        let files = if is_history_name(name) {
            self.objects.list(&format!("{CHANGES_DIR}/{name}"))?.files
        } else {
            Vec::new()
        };
        let parse =
            |name: &str| name.strip_suffix(".changes").filter(|number| number.len() == 12)?.parse().ok();
        let mut segments: Vec<(u64, u64)> =
            files.iter().filter_map(|file| Some((parse(&file.name)?, file.bytes))).collect();
        segments.sort_unstable();
        let written_at = files.iter().filter_map(|file| file.written_at).max();
        Ok(History {
            repository: self,
            name: name.to_owned(),
            segments,
            written_at,
            headers: RefCell::default(),
        })
    }
}

impl History<'_> {
    pub(super) fn last_number(&self) -> Option<u64> {
        self.segments.last().map(|(number, _)| *number)
    }

    pub(super) fn read_header(&self, number: u64) -> Result<SegmentHeader, Failure> {
        if let Some(header) = self.headers.borrow().get(&number) {
            return Ok(header.clone());
        }
        let name = name_segment(&self.name, number);
        let header = parse_header(&self.repository.read_object(&name, MAX_HEADER_BYTES)?);
        let header = header
            .map_err(|error| Failure::failed(format!("{}: {error}", self.repository.name_file(&name))))?;
        self.headers.borrow_mut().insert(number, header.clone());
        Ok(header)
    }

    /// The place of the first segment that goes beyond a position.
    fn find_place(&self, position: i64) -> Result<usize, Failure> {
        let (mut low, mut high) = (0, self.segments.len());
        while low < high {
            let middle = low.midpoint(high);
            (low, high) = if self.read_header(self.segments[middle].0)?.last > position {
                (low, middle)
            } else {
                (middle + 1, high)
            };
        }
        Ok(low)
    }

    /// The segments that go on from a position until one is missing; `None` if none begins there.
    pub(super) fn find_run(&self, position: i64) -> Result<Option<RangeInclusive<u64>>, Failure> {
        let place = self.find_place(position)?;
        if let Some((first, _)) = self.segments.get(place)
            && self.read_header(*first)?.after <= position
        {
            let count = self.segments[place..]
                .iter()
                .zip(*first..)
                .take_while(|((number, _), wanted)| number == wanted)
                .count();
            return Ok(Some(*first..=first + count as u64 - 1));
        }
        // Nothing has changed since.
        let Some((before, _)) = self.segments[..place].last() else { return Ok(None) };
        Ok((self.read_header(*before)?.last == position).then_some(*before..=*before))
    }
}

/// The first moment at which a snapshot is known to have had all its content.
pub(super) fn find_complete_time(manifest: &SnapshotManifest) -> Option<Timestamp> {
    // The time is rounded down. The files of ZooKeeper grow while they are copied.
    let copying = if manifest.content.backend == BackendKind::Zookeeper { manifest.duration_ms } else { 0 };
    taken_at(manifest)?
        .checked_add(SignedDuration::from_millis(1000 + i64::try_from(copying).ok()?.min(1 << 40)))
        .ok()
}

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
    pub(super) fn new(backend: BackendKind, time: Timestamp, revision: i64) -> SpanEnd {
        let time = Timestamp::from_second(time.as_second()).unwrap_or(time);
        SpanEnd {
            time,
            revision,
            position: SnapshotContent::new(backend, revision.cast_unsigned()).position(),
        }
    }
}

/// What `prune` does with the segments of one history.
#[derive(Debug)]
pub struct ChangesFate {
    /// Its directory in the repository.
    pub name: String,
    /// Number of segments, and their bytes.
    pub kept: (usize, u64),
    pub unused_bytes: u64,
    pub unused: Vec<String>,
}

fn list_bases<'s>(store: &'s SnapshotStore, history: &str) -> Vec<(usize, &'s SnapshotManifest)> {
    let own = store.kept.iter().enumerate().filter_map(|(at, kept)| Some((at, kept.manifest.as_ref()?)));
    own.filter(|(_, manifest)| manifest.history.as_deref() == Some(history)).collect()
}

impl Repository {
    /// The oldest first.
    pub fn list_spans(&self, store: &SnapshotStore) -> Result<Vec<Span>, Failure> {
        let mut spans: Vec<Span> = Vec::new();
        for name in self.objects.list(CHANGES_DIR)?.dirs {
            let history = self.open_history(&name)?;
            let mut reached = None;
            for (at, base) in list_bases(store, &name).into_iter().rev() {
                let (backend, revision) = (base.content.backend, base.content.revision);
                if store.kept[at].trouble.is_some() || reached.is_some_and(|reached| revision <= reached) {
                    continue;
                }
                let Some((run, begin)) = history.find_run(revision)?.zip(find_complete_time(base)) else {
                    continue;
                };
                let end = history.read_header(*run.end())?;
                reached = Some(end.last);
                let (from, to) = (
                    SpanEnd::new(backend, begin, revision),
                    SpanEnd::new(backend, end.until.max(begin), end.last),
                );
                spans.push(Span { cluster: base.cluster.clone(), from, to });
            }
        }
        spans.sort_by_key(|span| span.from.time);
        Ok(spans)
    }

    /// `fates` are those of the snapshots. One that keeps its changes keeps them up to the next snapshot.
    pub fn plan_prune_changes(
        &self,
        store: &SnapshotStore,
        fates: &[Retention],
        now: Timestamp,
    ) -> Result<Vec<ChangesFate>, Failure> {
        // A manifest that cannot be read may be of any history.
        let is_in_doubt = store.kept.iter().any(|kept| kept.manifest.is_none() && kept.trouble.is_some());
        let mut all = Vec::new();
        for name in self.objects.list(CHANGES_DIR)?.dirs {
            let history = self.open_history(&name)?;
            let bases = list_bases(store, &name);
            let is_recent = history.written_at.is_none_or(|at| now.duration_since(at) < WAITS_FOR_SNAPSHOT);
            let mut is_kept = vec![is_in_doubt || bases.is_empty() && is_recent; history.segments.len()];
            let mut end = history.segments.len();
            for (at, base) in bases {
                let first = history.find_place(base.content.revision)?;
                if matches!(fates[at], Retention::Keep(_)) {
                    // The last one before it shows how long nothing has changed, and is where a follower goes on.
                    is_kept[first.saturating_sub(1).min(end)..end].fill(true);
                }
                if store.kept[at].trouble.is_none() {
                    end = (first + 1).min(history.segments.len());
                }
            }
            let (kept, unused): (Vec<_>, Vec<_>) =
                history.segments.iter().zip(is_kept).partition(|(_, is_kept)| *is_kept);
            let count_bytes =
                |segments: &[(&(u64, u64), bool)]| segments.iter().map(|((_, bytes), _)| bytes).sum();
            all.push(ChangesFate {
                kept: (kept.len(), count_bytes(&kept)),
                unused_bytes: count_bytes(&unused),
                unused: unused.iter().map(|((number, _), _)| name_segment(&name, *number)).collect(),
                name: format!("{CHANGES_DIR}/{name}"),
            });
        }
        Ok(all)
    }

    pub fn delete_changes(&self, consent: &Consent, fate: &ChangesFate) -> Result<(), Failure> {
        self.delete_objects(consent, &fate.unused)
    }
}
