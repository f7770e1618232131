//! Holds the result against what the walk has proven, and states the rest.

use super::super::access::changes_access;
use super::super::log::{list_writes, read_request};
use super::super::pages::FilePages;
use super::super::{Remains, Stranger};
use super::gate::Moment;
use super::keys::{Doubt, Value};
use super::trees::find_list_revision;
use super::walk::{Walk, find_last_revision};
use super::{Claim, Lists};
use crate::facts::{KeyDoubt, MissingSpan, ProofRule, SalvageVerdict, UnconfirmedEntries};
use crate::format::etcd::{Revision, Row, RowChange};
use crate::format::source::Damage;
use std::collections::BTreeMap;

/// Further spans are added to the last one.
const MAX_MISSING: usize = 10_000;

/// The end is proven if the whole log is applied, the log ends as a server leaves it, and no file shows a later write.
pub(super) fn judge_end(
    walk: &mut Walk<'_, '_>,
    remains: &Remains<'_>,
    lists: &Lists,
    revision: i64,
    is_tied: bool,
) -> Result<(), Damage> {
    let (log, logged) = (&remains.log, walk.revision);
    if is_tied && !log.entries.is_empty() {
        walk.rows.logged_until = walk.rows.logged_until.min(logged);
    }
    walk.copy_pages(revision)?;
    let applied = lists.ends.iter().filter(|end| end.revision == revision).map(|end| end.index).max();
    let mut later: Vec<Vec<u8>> = walk.rows.take_until(i64::MAX)?.into_iter().map(|row| row.key).collect();
    let has_later_rows = !later.is_empty() || walk.covers.named.last().is_some_and(|row| row.main > revision);
    for entry in log.between(walk.index.max(applied.unwrap_or(0)), u64::MAX) {
        later.extend(list_writes(&read_request(entry)?).iter().flat_map(|write| walk.list_keys(write)));
    }
    later
        .iter()
        .filter(|name| !name.is_empty())
        .for_each(|name| walk.keys.open_key(name).has_later_write = true);

    let last = log.last_index().max(log.commit).max(lists.moments.keys().next_back().copied().unwrap_or(0));
    let is_as_saved = remains.databases.iter().all(|database| database.is_as_saved);
    // A sound log can be that of a member that lagged. Each committed entry is in one log of any majority.
    let sound_voters =
        lists.voters.iter().filter(|voter| log.members.contains(&(Some(**voter), true))).count();
    let may_lag = log.members.iter().any(|(_, is_sound)| !is_sound) && sound_voters * 2 <= lists.voters.len();
    let has_later_backup = remains.strangers.iter().any(|(_, why)| *why == Stranger::Ahead);
    // A backup can have a sound end, and be older than a file that has lost its own.
    let has_end = |file: &FilePages<'_>| {
        let mut current = file.lists.iter().filter(|list| list.is_current);
        file.rows == 0 && file.pages.metas.is_empty()
            || current.any(|list| find_list_revision(file, list).is_some())
    };
    let why = match log.open_end {
        _ if log.entries.is_empty() && remains.has_directory => {
            Some("there is no write-ahead log; if the server has --wal-dir, give that option".to_owned())
        }
        _ if log.entries.is_empty() => {
            (applied.is_none() || has_later_rows || !remains.files.iter().all(has_end))
                .then(|| "the last pages of the file may be among the lost ones".to_owned())
        }
        _ if !is_tied => Some("no row of the database shows at which revision the log begins".to_owned()),
        _ if walk.index < log.find_run_end(walk.index) => {
            Some(format!("the write-ahead log is applied only up to entry {}", walk.index))
        }
        Some(why) if walk.index >= log.last_index() => Some(why.to_owned()),
        _ if walk.index < last => Some(format!("entry {} of the write-ahead log is lost", walk.index + 1)),
        _ if may_lag => {
            Some("the log of one member has a damaged end, and may have gone on further".to_owned())
        }
        _ => (has_later_rows || logged < revision)
            .then(|| "the write-ahead log ends before the database".to_owned()),
    };
    let why = why.or_else(|| has_later_backup.then(|| "a backup has later revisions".to_owned()));
    if remains.databases.iter().any(|database| database.is_as_saved) {
        walk.verdict.prove(ProofRule::Checksum);
    }
    if why.is_none() && log.entries.is_empty() && !is_as_saved {
        walk.verdict.loss.other.push(
            "No digest proves that the file is as it was saved. A changed byte inside a value cannot be found. If it is the database \
             of a member, give the whole data directory: the log has the newest writes.".to_owned(),
        );
    } else if why.is_none() {
        walk.verdict.prove(ProofRule::End);
    }
    if applied.is_some() && walk.keys.open.is_empty() {
        walk.verdict.prove(ProofRule::Tree);
    }
    walk.verdict.loss.later_writes = why;
    Ok(())
}

/// `date` is the last compaction that a tree is believed to have seen.
pub(super) fn conclude(
    mut walk: Walk<'_, '_>,
    claim: &Claim<'_>,
    date: i64,
) -> Result<SalvageVerdict, Damage> {
    compare_keys(&mut walk, claim)?;
    let mut count = 0;
    for entry in walk.log.between(walk.confirmed, walk.index) {
        let request = read_request(entry)?;
        count += u64::from(
            !list_writes(&request).is_empty() || changes_access(&request) || request.lease_grant.is_some(),
        );
    }
    let Walk { mut verdict, gate, index, confirmed, missing, contradictions, .. } = walk;
    let loss = &mut verdict.loss;
    loss.unconfirmed = (count > 0).then_some(UnconfirmedEntries { count, after: confirmed });
    let has_older_keys = loss.keys.iter().any(|key| key.why == KeyDoubt::OlderThanGap);
    for hole in missing {
        let (first, last) = (hole.low.main, find_last_revision(hole));
        let span = MissingSpan {
            first: first.cast_unsigned(),
            last: last.cast_unsigned(),
            may_hide_deletions: last > date || has_older_keys,
        };
        let is_full = loss.missing.len() >= MAX_MISSING;
        match loss.missing.last_mut() {
            Some(before) if is_full || before.last + 1 >= span.first => {
                *before = MissingSpan { first: before.first, ..span }
            }
            _ => loss.missing.push(span),
        }
    }
    loss.other.extend(
        contradictions
            .first()
            .map(|at| format!("The log and the database contradict each other at revision {at}.")),
    );
    let (proven, written) = (gate.finish(index), Moment::read(&|name| claim.buckets.get(name).cloned()));
    if !proven
        .access
        .zip(written.access.as_ref())
        .is_some_and(|(proven, written)| proven.agrees_with(written))
    {
        loss.other.push(match written.access.is_some_and(|access| access.is_enabled) {
            true => "Users and roles are not proven, and may be outdated. Authentication is on in the snapshot.".to_owned(),
            false => "Users and roles are lost or not proven, and authentication may have been on. It is OFF in the snapshot: any client \
                      has all rights until you create the users again and run `etcdctl auth enable`.".to_owned(),
        });
    }
    if proven.leases.is_none() || proven.leases != written.leases {
        loss.other.push(
            "The leases are not proven: their keys may expire earlier or later than they would have."
                .to_owned(),
        );
    }
    Ok(verdict)
}

/// A key is cleared only if its last write is proven, and the result has exactly that.
fn compare_keys(walk: &mut Walk<'_, '_>, claim: &Claim<'_>) -> Result<(), Damage> {
    let keys = &mut walk.keys;
    let compacted =
        claim.buckets.get("meta").and_then(|meta| Revision::parse(meta.get(&b"scheduledCompactRev"[..])?));
    let (mut revision, mut are_rows) = (compacted.map_or(1, |at| at.main), true);
    (claim.visit_rows)(&mut |row_key, row_value| {
        let Ok(row) = Row::parse(row_key, row_value) else { return are_rows = false };
        revision = revision.max(row.revision.main);
        match row.change {
            RowChange::Put(put) => {
                let key = keys.open_key(put.key);
                let is_same = |value: Value| {
                    value.modified == put.mod_revision && {
                        let written = Value::of_row(&put);
                        written == Value { past: value.past.or(written.past), ..value }
                    }
                };
                key.in_result = Some(key.value.is_some_and(is_same));
            }
            RowChange::Delete(name) => {
                keys.open.get_mut(name).into_iter().for_each(|key| key.in_result = None)
            }
            RowChange::Bump => {}
        }
    })?;
    let (verdict, mut proven) = (&mut walk.verdict, 0);
    let mut doubts: BTreeMap<&[u8], (bool, KeyDoubt)> =
        walk.unconfirmed.iter().map(|name| (&name[..], (false, KeyDoubt::Unconfirmed))).collect();
    for (name, key) in &keys.open {
        let why = match (keys.judge(key, i64::MAX), key.in_result) {
            _ if walk.unconfirmed.contains(&name[..]) => KeyDoubt::Unconfirmed,
            _ if key.has_later_write => KeyDoubt::LaterWrite,
            ((_, Some(Doubt::Named(why))), _) => why,
            ((None, _), None) => continue,
            ((Some(_), None), Some(true)) => {
                proven += 1;
                continue;
            }
            ((None, Some(Doubt::Missing)), Some(_)) => KeyDoubt::UnclearRequest,
            _ => KeyDoubt::Contradicted,
        };
        doubts.insert(name, (key.in_result.is_some(), why));
    }
    doubts.into_iter().for_each(|(name, (is_there, why))| verdict.loss.add_key(name, Some(is_there), why));
    verdict.proven.keys = Some(proven);
    if !are_rows || revision != claim.revision {
        verdict
            .loss
            .other
            .push(format!("The snapshot should end with revision {}, and does not.", claim.revision));
    }
    Ok(())
}
