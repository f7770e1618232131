//! The keys that a log still names when no page is left. Nothing shows which requests have succeeded, or at which revisions.

use super::super::log::{Write, as_write, list_puts, list_writes, read_request};
use super::super::pages::digest_value;
use super::Evidence;
use super::history::Findings;
use super::keys::{Change, KeyState, Stored, ValueAt};
use super::requests::list_compared_revisions;
use super::settings::Settings;
use crate::format::etcd::Revision;
use crate::format::source::Damage;
use std::collections::HashMap;

/// Each request succeeds, unless it expects a revision of its key that an earlier request has already replaced.
pub(super) fn assume_success<'e>(evidence: &'e Evidence<'_>) -> Result<(Findings, Settings<'e>), Damage> {
    let log = &evidence.log;
    let mut settings = Settings::new(&evidence.stored, &evidence.requests, log);
    // Clients must not see a revision again. Without a restore, none is above the index.
    let named =
        evidence.requests.compactions.iter().map(|(_, revision)| *revision).filter(|at| *at < 1 << 60);
    let mut found =
        Findings { revision: named.fold(log.last_index().cast_signed(), i64::max), ..Findings::default() };
    found.last_incomplete = found.revision;
    let mut replaced: HashMap<Vec<u8>, i64> = HashMap::new();
    for entry in &log.entries {
        let request = read_request(entry)?;
        settings.move_before(entry.index);
        let compared = request.txn.iter().flat_map(list_compared_revisions);
        let is_stale = |(key, seen): (&[u8], i64)| match seen {
            0 => found.keys.get(key).is_some_and(|state| state.stored.is_some()),
            _ => replaced.get(key).is_some_and(|last| seen <= *last),
        };
        let mut writes: Vec<Write<'_>> = match &request.txn {
            Some(txn) if compared.clone().any(is_stale) => txn.failure.iter().filter_map(as_write).collect(),
            Some(txn) => txn.success.iter().filter_map(as_write).collect(),
            None => list_writes(&request),
        };
        if writes.iter().any(|write| matches!(write, Write::Put(put) if put.lease != 0 && settings.has_lease(put.lease) == (false, true))) {
            writes.clear();
        }
        if !writes.is_empty() {
            found.revision += 1;
            replaced.extend(compared.filter(|(_, seen)| *seen > 0).map(|(key, seen)| (key.to_vec(), seen)));
        }
        for (sub, write) in (0..).zip(writes) {
            let gone: Vec<Vec<u8>> = match write {
                Write::Put(put) if put.ignore_value => continue,
                Write::Put(put) => {
                    let position =
                        list_puts(&request).position(|other| std::ptr::eq(other, put)).unwrap_or(0);
                    let value = ValueAt::Request { index: entry.index, put: position as u32 };
                    let stored = Stored {
                        created: found.revision,
                        version: 1,
                        lease: put.lease,
                        value,
                        digest: digest_value(&put.value),
                    };
                    let revision = Revision { main: found.revision, sub };
                    found.keys.set(
                        &put.key,
                        Some(KeyState { revision, stored: Some(stored), ..KeyState::default() }),
                    );
                    continue;
                }
                Write::Delete(span) => found.keys.in_span(span).map(|(key, _)| key.to_vec()).collect(),
                Write::Revoke(lease) => found.keys.with_lease(lease).map(|(key, _)| key.to_vec()).collect(),
            };
            gone.iter().for_each(|key| _ = found.keys.set(key, None));
        }
        settings.apply(entry, &request, true, None)?;
    }
    for (key, KeyState { revision, stored, .. }) in found.keys.iter() {
        let change = Change {
            revision: *revision,
            key: key.to_vec(),
            stored: *stored,
            signs: None,
            is_replayed: true,
            is_unsure: false,
            is_repaired: false,
        };
        found.added.insert(*revision, change);
    }
    (found.index, found.applied, found.replayed_rows) =
        (log.last_index(), log.last_index(), found.added.len() as u64);
    found.last_incomplete = found.revision;
    Ok((found, settings))
}
