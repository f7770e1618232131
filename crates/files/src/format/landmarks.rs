//! Collects [`Landmarks`] from a stream of writes, in bounded memory: the oldest keys, which last longest, and those with the
//! lowest hashes, which are spread over all times. Manifests contain these hashes, so they must never change.

use crate::facts::{ApplicationKeys, BackendKind, Landmark, Landmarks, LogTrail, SampleLimits};
use std::collections::BTreeMap;

/// How many keys a sample keeps.
#[derive(Debug, Clone, Copy)]
pub struct SampleSize {
    pub by_rank: usize,
    pub by_age: usize,
}

/// Large, because a deleted key leaves a gap that no earlier key can fill again.
const IN_MEMORY: SampleSize = SampleSize { by_rank: 2048, by_age: 256 };

/// One request reads so many keys from any system.
const NAMED_KEYS: usize = 32;
const MAX_NAME_BYTES: usize = 512;

/// The number of named keys that are the oldest ones, and the number that are the last writes of the whole store.
const OLDEST_KEYS: usize = 12;
const NEWEST_WRITES: usize = 4;

/// Locks and marks of quorate say nothing about the data, and a new cluster gets them too.
const OWN_PREFIXES: [&[u8]; 4] = [b"quorate.", b"quorate/recover/", b"quorate-probe-", SHIPPER_LOCK_PREFIX];
pub(super) const SHIPPER_LOCK_PREFIX: &[u8] = b"snapshot-follow-";

/// The hash of the name of a key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct KeyHash(u64);

impl KeyHash {
    /// `None` for a key of quorate.
    pub(super) fn new(key: &[u8]) -> Option<KeyHash> {
        let name = key.strip_prefix(b"/").unwrap_or(key);
        if OWN_PREFIXES.iter().any(|prefix| name.starts_with(prefix)) {
            return None;
        }
        let mut hash = key.len() as u64;
        let mut rest = key;
        while let Some((word, more)) = rest.split_first_chunk::<8>() {
            hash = mix_bits(hash ^ u64::from_le_bytes(*word));
            rest = more;
        }
        let mut last = [0; 8];
        last[..rest.len()].copy_from_slice(rest);
        Some(KeyHash(mix_bits(hash ^ u64::from_le_bytes(last))))
    }

    /// Few bits, so that very many names have each tag.
    pub(super) fn to_tag(self) -> u32 {
        (self.0 & 0xffff) as u32
    }

    pub(super) fn to_unique_tag(self, salt: u64) -> u32 {
        mix_bits(self.0 ^ mix_bits(salt)) as u32 | Landmark::UNIQUE
    }

    /// The rank of the landmark is never 0: see [`Landmarks::is_without_data`].
    pub(super) fn to_landmark(self, created: u64, modified: u64) -> Landmark {
        let rank = ((self.0 >> 32) as u32).max(1);
        Landmark { created, tag: self.to_tag(), modified, rank, value: None, is_leased: false }
    }
}

/// One step of SplitMix64.
fn mix_bits(bits: u64) -> u64 {
    let bits = bits.wrapping_add(0x9e37_79b9_7f4a_7c15);
    let bits = (bits ^ (bits >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let bits = (bits ^ (bits >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    bits ^ (bits >> 31)
}

/// A key that a cluster or a backup has given by its name. `None` for a key of quorate.
pub fn mark_key(name: &[u8], state: &super::keys::KeyState) -> Option<Landmark> {
    let key = KeyHash::new(name)?;
    let mark = key.to_landmark(state.created.cast_unsigned(), state.modified.cast_unsigned());
    let value = &state.content.value;
    Some(match state.created_ms {
        Some(time) => Landmark { tag: key.to_unique_tag(time.cast_unsigned()), ..mark },
        None if value.len() as u64 == state.size => Landmark { value: Some(crc32c::crc32c(value)), ..mark },
        None => mark,
    })
}

/// Whether the id of a cluster is made once, and stays with its data. That of etcd returns after a wipe, and changes in a recovery.
pub fn is_birth(backend: BackendKind, id: &str) -> bool {
    match backend {
        BackendKind::Consul | BackendKind::Vault => !id.is_empty(),
        BackendKind::Etcd | BackendKind::Zookeeper => false,
    }
}

/// An id that a cluster has made at random when it began.
pub fn mark_birth(id: &str) -> Option<Landmark> {
    let key = KeyHash::new(id.as_bytes())?;
    Some(Landmark { tag: key.to_unique_tag(0), ..key.to_landmark(0, 0) })
}

/// Has every live key that its limits cover. The limits only fall.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LandmarkSampler {
    limits: SampleLimits,
    /// The landmarks, by key and also by the position of creation: two namespaces of Consul can have one name.
    marks: BTreeMap<(KeyHash, u64), Landmark>,
    /// The names of the keys in `marks`.
    names: BTreeMap<KeyHash, Vec<u8>>,
    /// The live keys that were written last, also outside of the limits: a large store has few of its last writes in the sample.
    newest: Vec<(KeyHash, Vec<u8>, Landmark)>,
    last_write: u64,
    pub(super) applications: ApplicationKeys,
    pub(super) trail: LogTrail,
    /// The id of the last session that a ZooKeeper log has created, and the zxid of that.
    pub(super) newest_session: Option<(u64, u64)>,
    /// The time and the zxid of a transaction of ZooKeeper that is not yet known to be committed.
    pub(super) pending: Option<(i64, u64)>,
    pub(super) has_other_data: bool,
    pub(super) has_had_children: bool,
}

impl Default for LandmarkSampler {
    fn default() -> LandmarkSampler {
        LandmarkSampler {
            limits: SampleLimits::ALL,
            marks: BTreeMap::new(),
            names: BTreeMap::new(),
            newest: Vec::new(),
            last_write: 0,
            applications: ApplicationKeys::default(),
            trail: LogTrail::default(),
            newest_session: None,
            pending: None,
            has_other_data: false,
            has_had_children: false,
        }
    }
}

impl LandmarkSampler {
    pub(super) fn covers(&self, mark: &Landmark) -> bool {
        self.limits.covers(mark)
    }

    /// For every key, also those that the sample does not cover.
    pub(super) fn note_write(&mut self, position: u64) {
        self.last_write = self.last_write.max(position);
    }

    pub(super) fn put(&mut self, key: KeyHash, mark: Landmark) {
        if !self.covers(&mark) {
            return;
        }
        self.marks.insert((key, mark.created), mark);
        if self.marks.len() > 2 * (IN_MEMORY.by_rank + IN_MEMORY.by_age) {
            let limits = lower_limits(self.limits, self.marks.values(), IN_MEMORY);
            self.marks.retain(|_, mark| limits.covers(mark));
            self.names.retain(|key, _| self.marks.range((*key, 0)..=(*key, u64::MAX)).next().is_some());
            self.limits = limits;
        }
    }

    /// Adds the landmark of a key that a client can read by this name.
    pub(super) fn put_named(&mut self, key: KeyHash, name: &[u8], mark: Landmark) {
        if self.covers(&mark) && !mark.is_leased && name.len() <= MAX_NAME_BYTES {
            self.names.entry(key).or_insert_with(|| name.to_owned());
        }
        self.put(key, mark);
    }

    /// For every write of a key whose name is unique in its store.
    pub(super) fn note_newest(&mut self, key: KeyHash, name: &[u8], mark: Landmark) {
        let own = self.newest.iter().position(|(other, ..)| *other == key);
        let oldest = || (0..self.newest.len()).min_by_key(|at| self.newest[*at].2.modified);
        let replaced = own.or_else(|| oldest().filter(|_| self.newest.len() == NEWEST_WRITES));
        if mark.is_leased || name.len() > MAX_NAME_BYTES {
            self.newest.retain(|(other, ..)| *other != key);
        } else if let Some(slot) = replaced.map(|at| &mut self.newest[at]) {
            if own.is_some() || slot.2.modified < mark.modified {
                name.clone_into(&mut slot.1);
                (slot.0, slot.2) = (key, mark);
            }
        } else {
            self.newest.push((key, name.to_owned(), mark));
        }
    }

    /// The oldest, which last longest, and late writes, which an older state lacks. Clients soon overwrite the very last ones, so the
    /// others lie back by distances that double.
    fn list_named(&self) -> Vec<(Vec<u8>, Landmark)> {
        let mut named: Vec<(&Vec<u8>, &Landmark)> = (self.names.iter())
            .filter_map(|(key, name)| {
                let mut marks = self.marks.range((*key, 0)..=(*key, u64::MAX));
                // A name that two namespaces have leads to only one of its keys.
                marks.next().filter(|_| marks.next().is_none()).map(|(_, mark)| (name, mark))
            })
            .collect();
        named.sort_by_key(|(_, mark)| mark.created);
        let mut later = named.split_off(named.len().min(OLDEST_KEYS));
        later.sort_by_key(|(_, mark)| std::cmp::Reverse(mark.modified));
        let (spread, rest): (Vec<_>, Vec<_>) =
            later.into_iter().enumerate().partition(|(at, _)| *at < 6 || at.is_power_of_two());
        let unsampled = self.newest.iter().filter(|(key, ..)| !self.names.contains_key(key));
        named.extend(unsampled.map(|(_, name, mark)| (name, mark)));
        named.extend(spread.into_iter().chain(rest).map(|(_, key)| key));
        named.into_iter().take(NAMED_KEYS).map(|(name, mark)| (name.clone(), *mark)).collect()
    }

    pub(super) fn find_mut(&mut self, key: KeyHash) -> Option<&mut Landmark> {
        self.marks.range_mut((key, 0)..=(key, u64::MAX)).next().map(|(_, mark)| mark)
    }

    pub(super) fn delete(&mut self, key: KeyHash) {
        self.newest.retain(|(other, ..)| *other != key);
        if let Some(created) = self.find_mut(key).map(|mark| mark.created) {
            self.marks.remove(&(key, created));
            self.names.remove(&key);
        }
    }

    pub fn into_landmarks(self, position: u64) -> Landmarks {
        let named = self.list_named();
        let mut marks: Vec<Landmark> = self.marks.into_values().collect();
        marks.sort_unstable();
        Landmarks {
            position,
            limits: self.limits,
            marks,
            named,
            has_other_data: self.has_other_data,
            has_had_children: self.has_had_children,
            last_write: Some(self.last_write),
            applications: self.applications,
            trail: self.trail,
        }
    }
}

/// The limits that cover no more of these marks than `size` allows.
pub fn lower_limits<'a>(
    limits: SampleLimits,
    marks: impl Iterator<Item = &'a Landmark>,
    size: SampleSize,
) -> SampleLimits {
    let (mut ranks, mut ages): (Vec<u64>, Vec<u64>) =
        marks.map(|mark| (u64::from(mark.rank), mark.created)).unzip();
    if ranks.len() <= size.by_rank + size.by_age {
        return limits;
    }
    SampleLimits {
        rank_below: limits.rank_below.min(*ranks.select_nth_unstable(size.by_rank).1),
        created_before: limits.created_before.min(*ages.select_nth_unstable(size.by_age).1),
    }
}

#[doc(hidden)]
pub mod testing {
    use super::*;
    use crate::facts::{LogPosition, TrailContent, TrailEntry};

    /// A store of etcd.
    #[derive(Debug, Clone, Default)]
    pub struct ModelStore {
        pub position: u64,
        /// The time, as ZooKeeper records it for each node.
        pub time: Option<u64>,
        /// The store's log, with an entry for each position. It is not part of the landmarks.
        pub trail: LogTrail,
        term: u64,
        /// The position, and a hash of the first value, which stands for the moment of that write.
        created: BTreeMap<String, (u64, u32)>,
        sampler: LandmarkSampler,
    }

    impl ModelStore {
        fn append(&mut self, content: TrailContent) {
            self.position += 1;
            let at = LogPosition { term: self.term.max(1), index: self.position };
            self.trail.add_raft_entry(TrailEntry { at, content });
        }

        pub fn with_election(mut self, term: u64) -> ModelStore {
            self.term = term;
            self.append(TrailContent::Consensus);
            self
        }

        pub fn put(&mut self, key: &str, value: &str) {
            self.append(TrailContent::Write(crc32c::crc32c(format!("{key}={value}").as_bytes())));
            let (created, moment) = *self
                .created
                .entry(key.to_owned())
                .or_insert((self.position, crc32c::crc32c(value.as_bytes())));
            let Some(hash) = KeyHash::new(key.as_bytes()) else { return };
            let mut mark = hash.to_landmark(created, self.position);
            mark.value = Some(crc32c::crc32c(value.as_bytes()));
            mark.tag = self.time.map_or(mark.tag, |time| hash.to_unique_tag(time << 32 | u64::from(moment)));
            self.sampler.note_write(self.position);
            self.sampler.put(hash, mark);
        }

        pub fn delete(&mut self, key: &str) {
            self.append(TrailContent::Write(crc32c::crc32c(key.as_bytes())));
            self.created.remove(key);
            self.sampler.delete(KeyHash::new(key.as_bytes()).expect("a key of a client"));
        }

        pub fn with_keys(mut self, prefix: &str, count: usize, value: &str) -> ModelStore {
            (0..count).for_each(|number| self.put(&format!("{prefix}{number}"), value));
            self
        }

        pub fn to_landmarks(&self) -> Landmarks {
            self.sampler.clone().into_landmarks(self.position)
        }
    }
}

#[cfg(test)]
mod relation_tests;

#[cfg(test)]
mod tests {
    use super::testing::ModelStore;
    use super::*;

    #[test]
    fn a_sample_is_bounded_and_has_every_live_key_that_it_covers() {
        let mut store = ModelStore::default().with_keys("k", 20_000, "v");
        (0..20_000).step_by(3).for_each(|number| store.delete(&format!("k{number}")));
        let sample = store.to_landmarks();
        assert!((1000..=4608).contains(&sample.marks.len()), "{}", sample.marks.len());
        let live = (0..20_000).filter(|number| number % 3 != 0).map(|number| {
            KeyHash::new(format!("k{number}").as_bytes()).expect("a key").to_landmark(number + 1, number + 1)
        });
        let covered: Vec<u64> =
            live.filter(|mark| sample.limits.covers(mark)).map(|mark| mark.created).collect();
        assert_eq!(sample.marks.iter().map(|mark| mark.created).collect::<Vec<_>>(), covered);
        assert_eq!(covered[..4], [2, 3, 5, 6], "the oldest are in it");
    }

    #[test]
    fn the_last_writes_of_a_large_store_are_named_while_their_keys_live() {
        let mut sampler = LandmarkSampler::default();
        let hash = |number: u64| KeyHash::new(number.to_string().as_bytes()).expect("a key");
        for number in 1..=100_000 {
            let (name, mark) = (number.to_string(), hash(number).to_landmark(number, number));
            sampler.note_newest(hash(number), name.as_bytes(), mark);
            sampler.put_named(hash(number), name.as_bytes(), mark);
        }
        sampler.delete(hash(99_999));
        let leased = Landmark { is_leased: true, ..hash(99_998).to_landmark(99_998, 100_002) };
        sampler.note_newest(hash(99_998), b"99998", leased);
        let named: Vec<u64> = sampler.list_named().iter().map(|(_, mark)| mark.modified).collect();
        let count =
            |range: std::ops::RangeInclusive<u64>| named.iter().filter(|at| range.contains(at)).count();
        assert_eq!((named.len(), count(1..=12), count(100_000..=100_000)), (NAMED_KEYS, 12, 1), "{named:?}");
        assert!(count(99_998..=99_999) == 0 && count(1000..=99_000) >= 5, "{named:?}");
    }

    #[test]
    fn the_hashes_in_manifests_stay() {
        let hash = KeyHash::new(b"/registry/namespaces/default").expect("a key");
        assert_eq!((hash.0, hash.to_unique_tag(7)), (0x69f9_5c61_700f_fccc, 0xd81b_81ce));
    }

    #[test]
    fn keys_of_quorate_are_no_data() {
        let store =
            ModelStore::default().with_keys("quorate.lock/a", 2, "").with_keys("/quorate.lock", 2, "");
        let store = store.with_keys("snapshot-follow-0a1b2c3d/", 1, "");
        assert!(store.to_landmarks().is_without_data());
        assert!(!store.with_keys("a", 1, "").to_landmarks().is_without_data());
        assert!(!Landmarks::default().is_without_data(), "nothing was read");
    }
}
