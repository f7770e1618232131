//! From the findings of one walk to what is written.

use super::Evidence;
use super::history::Findings;
use super::keys::Change;
use super::settings::Settings;
use super::trees::Coverage;
use crate::format::bbolt::loose::Records;
use crate::format::etcd::appended_rows::{UNKNOWN_TTL_S, encode_lease};
use crate::format::etcd::raised_revision::encode_main_revision;
use crate::format::etcd::revision::Revision;
use std::collections::{BTreeMap, BTreeSet, HashMap};

pub(in super::super) struct Outcome {
    pub(super) coverage: Coverage,
    pub(super) floor: i64,
    pub(in super::super) revision: i64,
    /// The last entry that was replayed.
    pub(in super::super) applied: u64,
    pub(super) added: BTreeMap<Revision, Change>,
    pub(super) erased: HashMap<Vec<u8>, Revision>,
    pub(in super::super) buckets: BTreeMap<&'static str, Records>,
    pub(in super::super) replayed_rows: u64,
    pub(in super::super) made_up_leases: usize,
    /// It only decides between two guesses about the server.
    pub(super) guessed_keys: u64,
}

impl Outcome {
    pub(in super::super) fn has_authentication(&self) -> bool {
        let switch = self.buckets.get("auth").and_then(|auth| auth.get(&b"authEnabled"[..]));
        switch.is_some_and(|value| value == &[1])
    }
}

/// Without the coverage, which the walk has only borrowed.
pub(super) fn conclude(evidence: &Evidence<'_>, mut found: Findings, settings: Settings<'_>) -> Outcome {
    let floor = found.keys.floor;
    let compacted = settings.compacted.max(evidence.stored_compaction());
    let mut buckets = settings.finish();
    let mut guessed_keys = 0;
    let leases = buckets.entry("lease").or_default();
    let mut made_up = BTreeSet::new();
    let mut incomplete = found.last_incomplete;
    for (key, state) in found.keys.iter() {
        let lease = state.stored.map(|stored| stored.lease);
        let lacking = lease.filter(|lease| *lease != 0 && !leases.contains_key(&lease.to_be_bytes()[..]));
        let is_revoked = lacking.is_some_and(|lease| evidence.requests.revoked.contains(&lease));
        let is_replaced = is_revoked || state.stored.is_some() && state.is_compacted;
        guessed_keys += u64::from(is_replaced || state.doubt.is_some());
        if is_replaced {
            found.erased.insert(key.to_vec(), state.revision);
            incomplete = incomplete.max(state.revision.main);
            continue;
        }
        made_up.extend(lacking);
    }
    leases.extend(made_up.iter().map(|id| (id.to_be_bytes().into(), encode_lease(*id, UNKNOWN_TTL_S))));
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
    let Findings { revision, applied, added, erased, replayed_rows, .. } = found;
    let (coverage, made_up_leases) = (Coverage::default(), made_up.len());
    Outcome {
        coverage,
        floor,
        revision,
        applied,
        added,
        erased,
        buckets,
        replayed_rows,
        made_up_leases,
        guessed_keys,
    }
}
