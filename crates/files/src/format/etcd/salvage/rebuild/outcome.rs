//! From the findings of one walk to what is written, and to what is said about it.

use super::Evidence;
use super::history::Findings;
use super::keys::Change;
use super::settings::Settings;
use super::trees::Coverage;
use crate::facts::{KeyDoubt, SalvageLoss};
use crate::format::bbolt::loose::Records;
use crate::format::etcd::appended_rows::{UNKNOWN_TTL_S, encode_lease};
use crate::format::etcd::raised_revision::encode_main_revision;
use crate::format::etcd::revision::Revision;
use crate::value::format_count;
use std::collections::{BTreeMap, BTreeSet, HashMap};

pub(super) struct Outcome {
    pub(super) coverage: Coverage,
    pub(super) floor: i64,
    pub(super) revision: i64,
    pub(super) index: u64,
    pub(super) added: BTreeMap<Revision, Change>,
    pub(super) erased: HashMap<Vec<u8>, Revision>,
    pub(super) buckets: BTreeMap<&'static str, Records>,
    pub(super) loss: SalvageLoss,
    pub(super) replayed_rows: u64,
}

impl Outcome {
    pub(super) fn has_authentication(&self) -> bool {
        let switch = self.buckets.get("auth").and_then(|auth| auth.get(&b"authEnabled"[..]));
        switch.is_some_and(|value| value == &[1])
    }
}

/// Without the coverage, which the walk has only borrowed.
pub(super) fn conclude(evidence: &Evidence<'_>, mut found: Findings, settings: Settings<'_>) -> Outcome {
    let floor = found.keys.floor;
    let compacted = settings.compacted.max(evidence.stored_compaction());
    let (mut buckets, other) = settings.finish();
    let mut loss = SalvageLoss { later_writes: found.open_end.take(), other, ..SalvageLoss::default() };
    let gaps = found.missing.iter().filter(|span| span.may_hide_deletions);
    let last_gap = gaps.map(|span| span.last.cast_signed()).max().unwrap_or(0);
    let leases = buckets.entry("lease").or_default();
    let mut made_up = BTreeSet::new();
    let mut incomplete = found.last_incomplete;
    for (key, state) in found.keys.iter() {
        let is_older = state.stored.is_some() && state.revision.main <= last_gap;
        let doubt = state.doubt.or(is_older.then_some(KeyDoubt::OlderThanGap));
        if state.stored.is_some() && state.is_compacted {
            found.erased.insert(key.to_vec(), state.revision);
            incomplete = incomplete.max(state.revision.main);
            loss.add_key(key, Some(false), KeyDoubt::Replaced);
            continue;
        }
        doubt.into_iter().for_each(|doubt| loss.add_key(key, Some(state.stored.is_some()), doubt));
        let lease = state.stored.map(|stored| stored.lease).filter(|lease| *lease != 0);
        made_up.extend(lease.filter(|lease| !leases.contains_key(&lease.to_be_bytes()[..])));
    }
    leases.extend(made_up.iter().map(|id| (id.to_be_bytes().into(), encode_lease(*id, UNKNOWN_TTL_S))));
    if !made_up.is_empty() {
        loss.other.push(format!(
            "The time to live of {} is lost. Their keys expire {UNKNOWN_TTL_S} s after the start, unless a client renews them.",
            format_count(made_up.len(), "lease")
        ));
    }
    loss.other.extend(found.contradiction.map(|revision| {
        format!("The log and the database contradict each other at revision {revision}. The snapshot follows the database.")
    }));
    if found.disputed_rows > 0 {
        loss.other.push(format!(
            "The databases differ in {}. If one of them is from before a restore, salvage each by itself.",
            format_count(found.disputed_rows, "row")
        ));
    }
    loss.missing = found.missing;

    let meta = buckets.entry("meta").or_default();
    // A watch must not pass over revisions whose rows are not all there.
    let scheduled = compacted.max(incomplete).min(found.revision).max(floor);
    let finished = floor.min(evidence.finished_compaction());
    for (name, revision) in [("finishedCompactRev", finished), ("scheduledCompactRev", scheduled)] {
        meta.remove(name.as_bytes());
        meta.extend((revision > 0).then(|| (name.into(), encode_main_revision(revision))));
    }
    meta.insert(b"consistent_index".into(), found.index.to_be_bytes().into());
    if let Some(last) = evidence.log.between(found.index.saturating_sub(1), found.index).first() {
        meta.insert(b"term".into(), last.term.to_be_bytes().into());
    }
    let Findings { revision, index, added, erased, replayed_rows, .. } = found;
    Outcome {
        coverage: Coverage::default(),
        floor,
        revision,
        index,
        added,
        erased,
        buckets,
        loss,
        replayed_rows,
    }
}
