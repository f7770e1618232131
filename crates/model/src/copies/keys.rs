//! What two samples of keys prove. In one history, a position has one write, and a key that is alive in the later state and was
//! created before the earlier one is in the earlier one too.

use super::{DataCopy, Has, Kinship, Lack, Proof, Question};
use crate::facts::{Landmark, Landmarks, SampleLimits};

/// If more keys are newer than all that both copies have, and the later copy has none of them, it may never have had them.
const MOST_UNCONFIRMED_KEYS: usize = 2;

/// Keys of one kind.
#[derive(Debug, Clone, Copy, Default)]
struct Keys {
    count: usize,
    /// The lowest of their positions.
    first: Option<u64>,
    has_unique: bool,
}

impl Keys {
    fn add(&mut self, mark: &Landmark, position: u64) {
        self.count += 1;
        self.first = Some(self.first.map_or(position, |first| first.min(position)));
        self.has_unique |= mark.is_unique();
    }
}

/// What one copy, the holder, has of the sampled keys of another one.
#[derive(Debug, Clone, Default)]
pub(super) struct KeyEvidence {
    /// It has these keys, or had them.
    agreed: Keys,
    last_agreed: u64,
    has_equal_value: bool,
    has_other_value: bool,
    /// It has passed the position of their write without it.
    passed: Keys,
    /// It has deleted them, or never had them.
    absent: Keys,
    /// How many it is proven to have got as they are.
    confirmed: usize,
    /// Whether it has the last write, and no other history can have made that again.
    has_newest_write: bool,
}

impl KeyEvidence {
    pub(super) fn find(holder: &DataCopy<'_>, wanted: &DataCopy<'_>) -> KeyEvidence {
        let mut found = KeyEvidence::default();
        if let Some((state, sample)) = holder.keys.zip(wanted.keys) {
            for mark in &sample.marks {
                let is_confirmed = found.find_key(mark, holder, state);
                found.confirmed += usize::from(is_confirmed);
                found.has_newest_write |=
                    is_confirmed && mark.is_unique() && Some(mark.modified) == wanted.last_write;
            }
        }
        found
    }

    /// Returns whether the holder has got the key's last write.
    fn find_key(&mut self, mark: &Landmark, holder: &DataCopy<'_>, state: &Landmarks) -> bool {
        let identity = |mark: &Landmark| (mark.created, mark.tag);
        let first = state.marks.partition_point(|other| identity(other) < identity(mark));
        // Tags can collide.
        let versions = || state.marks[first..].iter().take_while(|other| identity(other) == identity(mark));
        let log = holder.later_writes.filter(|log| log.covers(mark.created));
        let was_created = versions().next().is_some()
            || log.is_some_and(|log| !log.list_values(mark.created, mark.tag).is_empty());
        let is_covered = mark.created <= state.position && state.limits.covers(mark);
        if !was_created && is_covered {
            self.absent.add(mark, mark.created);
        }
        let mut values: Vec<Option<u32>> =
            versions().filter(|other| other.modified == mark.modified).map(|other| other.value).collect();
        for writes in holder.later_writes.iter().chain(&holder.old_revisions) {
            values.extend(writes.list_values(mark.modified, mark.tag));
        }
        let is_equal = mark.value.is_some() && values.contains(&mark.value);
        let has_other_value =
            !values.is_empty() && !is_equal && mark.value.is_some() && !values.contains(&None);
        let is_older = was_created
            && mark.modified <= state.position
            && versions().all(|other| other.modified < mark.modified);
        // Not so for a log: the end of a session of Consul modifies a key without an entry that names it.
        let lacks_revision =
            values.is_empty() && holder.old_revisions.is_some_and(|old| old.covers(mark.modified));
        if log.is_some() && !was_created {
            self.passed.add(mark, mark.created);
        } else if has_other_value || is_older || lacks_revision {
            self.passed.add(mark, mark.modified);
        }
        if (was_created || !values.is_empty()) && (mark.is_unique() || !has_other_value && !lacks_revision) {
            let position = if values.is_empty() { mark.created } else { mark.modified };
            self.agreed.add(mark, position);
            self.last_agreed = self.last_agreed.max(position);
        }
        self.has_equal_value |= is_equal;
        self.has_other_value |= has_other_value;
        is_equal || was_created && mark.is_unique() && mark.created == mark.modified
    }
}

#[derive(Clone, Copy)]
pub(super) struct ComparedCopy<'a, 'd> {
    pub(super) copy: &'a DataCopy<'d>,
    /// The keys of the other copy that were looked for in `copy`.
    pub(super) evidence: &'a KeyEvidence,
}

/// What the samples say about a common past.
pub(super) struct SharedPast {
    pub(super) kin: Kinship,
    pub(super) agreed: usize,
    pub(super) contradicted: usize,
}

impl SharedPast {
    pub(super) fn weigh(one: ComparedCopy<'_, '_>, other: ComparedCopy<'_, '_>) -> SharedPast {
        let Some((own, theirs)) = one.copy.keys.zip(other.copy.keys) else {
            return SharedPast { kin: Kinship::Unknown, agreed: 0, contradicted: 0 };
        };
        let sides = [(own, one.evidence, theirs), (theirs, other.evidence, own)];
        // A later state may have deleted what it lacks, and so may one that has no key left.
        let contradictions = sides.iter().flat_map(|(state, found, sample)| {
            [
                Some(found.passed),
                (state.position <= sample.position && !state.marks.is_empty()).then_some(found.absent),
            ]
            .into_iter()
            .flatten()
        });
        let contradicted = contradictions.clone().map(|keys| keys.count).sum();
        let has_other_birth = contradictions.clone().any(|keys| keys.has_unique);
        let agreed = one.evidence.agreed.count.max(other.evidence.agreed.count);
        let last_agreed = one.evidence.last_agreed.max(other.evidence.last_agreed);
        let has_unconfirmed_keys = sides.iter().any(|(earlier, _, later)| {
            let lasting = earlier.marks.iter().filter(|mark| !mark.is_leased && later.limits.covers(mark));
            earlier.position <= later.position
                && lasting.filter(|mark| mark.created > last_agreed).count() > MOST_UNCONFIRMED_KEYS
        });
        let has_equal_value = one.evidence.has_equal_value || other.evidence.has_equal_value;
        // One script can give a new cluster the same names at the same positions.
        let has_only_other_values =
            !has_equal_value && (one.evidence.has_other_value || other.evidence.has_other_value);
        let kin = match () {
            _ if one.evidence.agreed.has_unique || other.evidence.agreed.has_unique => Kinship::Proven,
            _ if has_other_birth || has_only_other_values || contradicted > 0 && agreed == 0 => {
                Kinship::Foreign
            }
            _ if has_equal_value && !has_unconfirmed_keys => Kinship::Proven,
            _ if agreed > 0 => Kinship::Likely,
            _ => Kinship::Unknown,
        };
        SharedPast { kin, agreed, contradicted }
    }
}

impl Question<'_, '_> {
    /// `No`, `Uncommitted` or `Open`.
    pub(super) fn find_lacking_key(&self) -> Has {
        let beyond = self.wanted.last_write.filter(|write| self.holder.end.is_some_and(|end| *write > end));
        let lacks = self.list_passed_writes().into_iter().flatten().map(|at| (at, Lack::PassedWrite(at)));
        let lacks = lacks.chain(beyond.map(|at| (at, Lack::LaterWrite(at))));
        let answers = lacks.map(|(at, lack)| self.judge_lack(at, lack));
        answers.min_by_key(|answer| !answer.is_no()).unwrap_or(Has::Open)
    }

    /// Positions of writes of `wanted` that `holder` is proven to have passed. The last position of a state stands for a deletion.
    fn list_passed_writes(&self) -> [Option<u64>; 4] {
        let Some((state, sample)) = self.holder.keys.zip(self.wanted.keys) else { return [None; 4] };
        let last_write = sample.last_write.unwrap_or_default();
        // The holder never had the key, or has deleted it while the other copy went on without that deletion.
        let never_created =
            self.found.absent.first.filter(|_| state.position <= last_write).map(|_| last_write);
        // The holder has gone another way before the last write of the other copy.
        let other_way = self
            .reverse
            .passed
            .first
            .filter(|at| Some(*at) <= self.wanted.last_write)
            .and(self.wanted.last_write);
        // The same, or the other copy has deleted the key. The log of the holder can have that deletion too.
        let is_current = state.position >= sample.position || !self.holder.has_later_writes;
        let never_deleted =
            self.reverse.absent.first.filter(|at| *at <= last_write && is_current).map(|_| sample.position);
        [self.found.passed.first, never_created, other_way, never_deleted]
    }

    /// Keys say nothing about users, services and other data beside them.
    pub(super) fn prove_by_keys(&self) -> Option<Proof> {
        let (state, sample) = self.holder.keys.zip(self.wanted.keys)?;
        let is_whole = |keys: &Landmarks| keys.limits == SampleLimits::ALL;
        let ends_with_write = self.wanted.last_write == Some(sample.position);
        // The sample of the holder does not show the keys that it has only in its log.
        let sees_all_keys = is_whole(state) && is_whole(sample) && !self.holder.has_later_writes;
        let has_all_deletions = self.reverse.absent.count == 0 && (ends_with_write || sees_all_keys);
        if sample.has_other_data || self.wanted.has_later_writes || !has_all_deletions {
            return None;
        }
        let is_kin = self.kin == Kinship::Proven && !sample.marks.iter().all(Landmark::is_built_in);
        let has_all_keys = is_whole(sample) && self.found.confirmed == sample.marks.len() && is_kin;
        (self.found.has_newest_write.then_some(Proof::NewestWrite)).or(has_all_keys.then_some(Proof::AllKeys))
    }
}
