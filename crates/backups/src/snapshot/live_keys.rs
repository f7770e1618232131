//! Keys that were read in a cluster that serves, as evidence for [`relate`]. A key of a backup that the cluster lacks proves nothing
//! by itself, because a client may have deleted it. The cluster has to show that it never had it, or that it had other keys then.

use super::copy::SavedCopy;
use super::reading::{BackupSummary, NamedKey};
use crate::backend::key_store::{KeyStore, LiveKey};
use crate::copies::{DataCopy, Has, Verdict, relate};
use crate::facts::{BackendKind, KeyWrites, Landmark, Landmarks, SampleLimits, Trouble, TroubleKind};
use crate::format::keys::KeyState;
use crate::format::landmarks::{mark_birth, mark_key};
use crate::transport::Deadline;

/// If the sample of a backup has fewer than one in so many keys, a short listing of the cluster hardly meets it.
const MOST_KEYS_PER_MARK: u64 = 512;

/// One key in a backup and in the cluster. `None` is its absence.
#[derive(Debug, Clone, Copy)]
pub struct KeyPair {
    saved: Option<Landmark>,
    now: Option<Landmark>,
    then: Past,
}

/// What the cluster had of a key at the position of the backup.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Past {
    Unknown,
    Known(Option<Landmark>),
}

impl KeyPair {
    fn new(saved: Option<Landmark>, now: Option<Landmark>) -> KeyPair {
        KeyPair { saved, now, then: if saved == now { Past::Known(now) } else { Past::Unknown } }
    }

    /// `None` if this login may not read the key.
    pub fn from_states(name: &[u8], saved: &KeyState, live: &LiveKey) -> Option<KeyPair> {
        let now = live.state().and_then(|now| mark_key(name, now));
        (*live != LiveKey::Hidden).then(|| KeyPair { saved: mark_key(name, saved), now, then: Past::Unknown })
    }

    pub(super) fn from_births(saved: &str, now: &str) -> KeyPair {
        KeyPair::new(mark_birth(saved), mark_birth(now))
    }

    /// Whether the key has gone, and the cluster does not show that it ever had it.
    pub(super) fn is_unexplained(&self) -> bool {
        self.then == Past::Unknown && self.now.map(|now| now.created) != self.saved.map(|saved| saved.created)
    }

    /// The position of its last write in the backup, if the cluster has got that write.
    pub(super) fn find_shared_write(&self) -> Option<u64> {
        self.saved.filter(|_| self.then == Past::Known(self.saved)).map(|saved| saved.modified)
    }
}

/// With as much of its value as the summary has.
fn mark_live_key(key: &NamedKey, live: &LiveKey) -> Option<Landmark> {
    let now = NamedKey::new(&key.name, &mark_key(&key.name, live.state()?)?);
    Some(NamedKey { value: key.value.and(now.value), ..now }.to_landmark())
}

/// Leaves out the keys that this login may not read.
pub(super) async fn read_pairs(
    store: &dyn KeyStore,
    summary: &BackupSummary,
    saved: &SavedCopy<'_>,
    deadline: Deadline,
) -> Result<Vec<KeyPair>, Trouble> {
    let names: Vec<&[u8]> =
        summary.keys.iter().take(store.max_keys()).map(|key| key.name.as_slice()).collect();
    let live = read_allowed_keys(store, &names, deadline).await?;
    let visible = summary.keys.iter().zip(&live).filter(|(_, live)| **live != LiveKey::Hidden);
    let mut pairs: Vec<(&NamedKey, KeyPair)> = visible
        .map(|(key, live)| (key, KeyPair::new(Some(key.to_landmark()), mark_live_key(key, live))))
        .collect();
    // The files of a ZooKeeper server can end with writes that were never committed.
    let is_changed =
        |key: &NamedKey, pair: &KeyPair| pair.then == Past::Unknown && key.modified <= saved.least_end;
    let changed: Vec<_> = pairs.iter_mut().filter(|(key, pair)| is_changed(key, pair)).collect();
    let writes: Vec<(&[u8], i64)> = changed.iter().map(|entry| describe_write(entry.0)).collect();
    if !writes.is_empty() {
        // Without the past, the present state still counts.
        let past = store.read_past(&writes, summary.landmarks.position.cast_signed(), deadline).await;
        for ((key, pair), then) in changed.into_iter().zip(past.unwrap_or_default()) {
            pair.then = then.map_or(Past::Unknown, |then| Past::Known(mark_live_key(key, &then)));
        }
    }
    Ok(pairs.into_iter().map(|(_, pair)| pair).collect())
}

/// etcd refuses a whole transaction if the login may not read one of its keys.
async fn read_allowed_keys(
    store: &dyn KeyStore,
    names: &[&[u8]],
    deadline: Deadline,
) -> Result<Vec<LiveKey>, Trouble> {
    let is_denied = |trouble: &Trouble| trouble.kind == TroubleKind::PermissionDenied;
    match store.read(names, deadline).await {
        Err(trouble) if is_denied(&trouble) => {}
        together => return together,
    }
    let mut live = Vec::new();
    for name in names {
        match store.read(&[name], deadline).await {
            Err(trouble) if is_denied(&trouble) => live.push(LiveKey::Hidden),
            one => live.extend(one?),
        }
    }
    Ok(live)
}

fn describe_write(key: &NamedKey) -> (&[u8], i64) {
    (&key.name, key.modified.cast_signed())
}

/// The keys were read after the position of the cluster, so any of them may have been deleted meanwhile.
fn collect_live_marks(mut marks: Vec<Landmark>, limits: SampleLimits) -> Landmarks {
    marks.sort_unstable();
    Landmarks { position: u64::MAX, limits, marks, has_other_data: true, ..Landmarks::default() }
}

/// Both samples are whole among the keys that were asked for, so they can prove a common past or a lack, and no containment. The
/// cluster has no write beyond `end`.
pub(super) fn relate_pairs(saved: &SavedCopy<'_>, end: Option<u64>, pairs: &[KeyPair]) -> Verdict {
    let now = collect_live_marks(pairs.iter().filter_map(|pair| pair.now).collect(), SampleLimits::ALL);
    let sample = Landmarks {
        position: saved.landmarks.map_or(saved.least_end, |sample| sample.position),
        last_write: saved.last_write,
        ..collect_live_marks(pairs.iter().filter_map(|pair| pair.saved).collect(), SampleLimits::ALL)
    };
    let mut past = KeyWrites { until: saved.least_end, ..KeyWrites::default() };
    for pair in pairs {
        match pair.then {
            Past::Known(then) => past.writes.extend(then.map(|mark| (mark.modified, mark.tag, mark.value))),
            Past::Unknown => past.unread.extend(pair.saved.map(|mark| mark.modified)),
        }
    }
    let cluster =
        DataCopy { end, keys: Some(&now), old_revisions: Some(&past), ..DataCopy::unread(saved.backend) };
    relate(&cluster, &saved.to_earlier(Some(&sample)))
}

pub(super) fn is_sample_dense(saved: &SavedCopy<'_>) -> bool {
    saved
        .landmarks
        .is_some_and(|sample| sample.rank_below >= SampleLimits::ALL.rank_below / MOST_KEYS_PER_MARK)
}

/// Whether the cluster has the writes of a backup, by any keys of the cluster. It needs no names from the backup, and so works with
/// the manifest of an encrypted one.
pub(super) fn relate_listed(saved: &SavedCopy<'_>, listed: &[(Vec<u8>, KeyState)]) -> Option<Has> {
    let sample = saved.parse_keys()?;
    // Tags can collide, and the listing may have only one of the two keys.
    let is_ambiguous = |mark: &Landmark| {
        sample.marks.iter().filter(|other| (other.created, other.tag) == (mark.created, mark.tag)).count() > 1
    };
    let lasting = listed.iter().filter(|(_, state)| !state.content.lifetime.has_owner());
    let marks = lasting.filter_map(|(name, state)| mark_key(name, state));
    // A recovery skips the positions after the last write, and its rollback uses them.
    let marks = marks.filter(|mark| Some(mark.created) <= saved.last_write);
    let marks = marks.filter(|mark| sample.limits.covers(mark) && !is_ambiguous(mark));
    let now = collect_live_marks(marks.collect(), SampleLimits::default());
    let cluster = DataCopy { keys: Some(&now), ..DataCopy::unread(saved.backend) };
    Some(relate(&cluster, &saved.to_earlier(Some(&sample))).forward)
}

/// How a cluster relates to a backup, by keys that were read in both.
pub fn relate_keys(backend: BackendKind, position: u64, pairs: &[KeyPair]) -> Verdict {
    let saved = SavedCopy {
        backend,
        least_end: position,
        cluster_end: position,
        last_write: None,
        landmarks: None,
        term: 0,
    };
    relate_pairs(&saved, None, pairs)
}
