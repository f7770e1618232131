//! Decides what is proven of a rebuilt store. Every key begins as doubtful, and only the rules in `README.md` clear it.
//!
//! It shares the readers of the files with the rebuilding, and none of its guesses. Of the claim, it believes nothing: it verifies each
//! tie, derives the state by itself, and compares that with the rows that are written.

pub(super) mod trees;
mod rows;
mod keys;
mod gate;
mod requests;
mod walk;
mod report;

use super::log::{Tie, list_writes, read_request};
use super::pages::{BucketList, FilePages};
use super::{Remains, Stranger};
use crate::facts::{ProofRule, SalvageProof, SalvageVerdict};
use crate::format::bbolt::loose::Records;
use crate::format::etcd::wal::rescue::RescuedEntry;
use crate::format::source::Damage;
use gate::{Gate, Moment};
use keys::Keys;
use requests::explains;
use rows::PageRows;
use std::collections::{BTreeMap, BTreeSet};
use trees::{Covers, find_list_revision};
use walk::{Until, Walk};

/// Gets the key and the value of a row in the bucket `key`.
pub(super) type RowVisitor<'v> = dyn FnMut(&[u8], &[u8]) + 'v;

/// What the rebuilding hands over.
pub(super) struct Claim<'a> {
    pub(super) revision: i64,
    /// The last entry that it has applied.
    pub(super) index: u64,
    /// Ascending: which entry has made the rows of which revision.
    pub(super) ties: &'a [Tie],
    pub(super) buckets: &'a BTreeMap<&'static str, Records>,
    pub(super) visit_rows: &'a dyn Fn(&mut RowVisitor<'_>) -> Result<(), Damage>,
}

/// The lists of buckets that are believed.
#[derive(Default)]
struct Lists {
    moments: BTreeMap<u64, Moment>,
    /// Ascending: where the newest one of each file ends.
    ends: Vec<Tie>,
    /// The voters of the newest list; empty if they are not known.
    voters: Vec<u64>,
}

/// Also returns the last compaction that a tree is proven to have seen.
pub(super) fn check(remains: &Remains<'_>, claim: &Claim<'_>) -> Result<(SalvageVerdict, i64), Damage> {
    let lists = Lists::find(remains, claim);
    let requested = remains.requests.compactions.iter().map(|(_, revision)| *revision);
    let listed = remains.files.iter().flat_map(|file| &file.lists).map(BucketList::scheduled);
    let last_row = remains.files.iter().filter_map(FilePages::find_last_row).max().unwrap_or_default();
    let compactions: BTreeSet<i64> = requested.filter(|at| *at <= last_row.main).chain(listed).collect();
    let ceiling = compactions.last().copied().unwrap_or(0);
    let (mut limit, mut is_lowered) = (i64::MAX, false);
    loop {
        let covers = Covers::find(remains, claim.ties, limit);
        let (mut walk, is_tied) = follow(remains, claim, &lists, &covers, ceiling)?;
        // A tree with a page from before its compaction is believed only about the compaction before.
        let date = covers.leaves.iter().map(|cover| cover.alive_until).max().unwrap_or(0);
        let is_refuted = walk.is_misdated
            || walk.contradictions.first().is_some_and(|at| *at <= date)
            || walk.keys.open.values().any(|key| walk.keys.is_alive_and_removed(key));
        if is_refuted && date > 0 && !is_lowered {
            (limit, is_lowered) = (compactions.range(..date).next_back().copied().unwrap_or(0), true);
            continue;
        }
        if !walk.contradictions.is_empty() && limit == i64::MAX {
            limit = date;
            continue;
        }
        report::judge_end(&mut walk, remains, &lists, claim.revision, is_tied)?;
        let mut verdict = report::conclude(walk, claim, date)?;
        if remains.strangers.iter().any(|(_, why)| *why == Stranger::Unproven) {
            let why = "Nothing shows that the backup is of the same cluster as the log. If it is not, all its keys are foreign.";
            verdict.loss.other.push(why.to_owned());
            verdict.proven = SalvageProof::default();
        }
        return Ok((verdict, date));
    }
}

/// Also returns whether the last entry that was passed has a known revision.
fn follow<'a, 's>(
    remains: &'a Remains<'s>,
    claim: &Claim<'_>,
    lists: &'a Lists,
    covers: &'a Covers,
    ceiling: i64,
) -> Result<(Walk<'a, 's>, bool), Damage> {
    let log = &remains.log;
    let mut walk = Walk {
        log,
        covers,
        rows: PageRows::new(&remains.files, covers),
        gate: Gate::new(log, &remains.requests, &lists.moments),
        keys: Keys::with_ceiling(ceiling),
        index: 0,
        revision: 1,
        confirmed: find_confirmed(remains, lists),
        unconfirmed: BTreeSet::new(),
        missing: Vec::new(),
        contradictions: Vec::new(),
        is_misdated: false,
        last_unclear: 0,
        has_lost_puts: false,
        peeked: None,
        verdict: SalvageVerdict::default(),
    };
    if log.open_end.is_some() || log.has_hole() {
        walk.rows.logged_until = claim.ties.first().map_or(ceiling, |tie| tie.revision);
    }
    let mut is_tied = log.begins_empty;
    if is_tied {
        walk.verdict.prove(ProofRule::EmptyStore);
    }
    let ties = claim.ties.iter().map(|tie| (tie, false)).chain(lists.ends.iter().map(|end| (end, true)));
    for (tie, is_listed) in ties.filter(|(tie, _)| tie.revision <= claim.revision) {
        let is_unbroken = is_tied && log.is_unbroken(walk.index, tie.index);
        if tie.index <= walk.index || tie.revision < walk.revision + i64::from(is_unbroken || !is_listed) {
            continue;
        }
        if !is_unbroken {
            is_tied = false;
            walk.copy_pages(tie.revision - 1)?;
        }
        // A list does not say which entry has made its last revision.
        let first = if is_listed { log.find_run_start(tie.index).max(walk.index) } else { tie.index - 1 };
        match find_maker(&mut walk, log.between(first, tie.index), tie.revision)? {
            Some((index, _)) if is_unbroken => walk.replay(index, Until::Tie(tie.revision))?,
            Some((index, true)) => {
                walk.skip_entries(index - 1)?;
                walk.replay(index, Until::Tie(tie.revision))?;
            }
            found if is_listed && !is_unbroken => {
                walk.copy_pages(tie.revision)?;
                walk.skip_entries(found.map_or(first, |(index, _)| index))?;
            }
            _ => continue,
        }
        (is_tied, walk.confirmed) = (true, walk.confirmed.max(walk.index));
    }
    if is_tied {
        walk.replay(log.find_run_end(walk.index).min(claim.index), Until::Last(claim.revision))?;
    }
    Ok((walk, is_tied))
}

/// The last of these entries that can have made the rows of the revision. If no page has any, it is the request that has compacted
/// them, and the second result is false.
fn find_maker(
    walk: &mut Walk<'_, '_>,
    entries: &[RescuedEntry<'_>],
    revision: i64,
) -> Result<Option<(u64, bool)>, Damage> {
    let rows: Vec<_> = walk.rows.peek_at(revision)?.filter(|row| !row.key.is_empty()).collect();
    for entry in entries.iter().rev() {
        let request = read_request(entry)?;
        let writes = list_writes(&request);
        let is_maker = match rows.is_empty() {
            true => request.compaction.as_ref().is_some_and(|compaction| compaction.revision == revision),
            false => rows.iter().all(|row| explains(&writes, row, row.is_suspect)),
        };
        if is_maker {
            let has_rows = !rows.is_empty();
            walk.peeked = Some((entry.index, request));
            return Ok(Some((entry.index, has_rows)));
        }
    }
    Ok(None)
}

/// An entry had a majority if a member has recorded that or has applied it, or if the logs of a majority have it.
fn find_confirmed(remains: &Remains<'_>, lists: &Lists) -> u64 {
    let log = &remains.log;
    let recorded = log.commit.max(lists.moments.keys().next_back().copied().unwrap_or(0));
    let mut ends: Vec<u64> = lists.voters.iter().filter_map(|voter| log.ends.get(voter).copied()).collect();
    ends.sort_unstable_by(|one, other| other.cmp(one));
    let logged = ends.get(lists.voters.len() / 2).copied().unwrap_or(0);
    // Its own vote is a majority only for as long as no member joins.
    let change = log
        .between(recorded, logged)
        .iter()
        .find(|entry| entry.kind != crate::format::etcd::wal::EntryKind::Normal);
    recorded.max(change.map_or(logged, |entry| entry.index))
}

impl Lists {
    /// A restore keeps the lists of the old cluster on free pages, and a backup can be from before it. So a list counts only if a
    /// meta page of a member names it, or if its tree ends at the revision that the log has at its index.
    fn find(remains: &Remains<'_>, claim: &Claim<'_>) -> Lists {
        let mut lists = Lists::default();
        let mut newest = 0;
        for (file, database) in remains.files.iter().zip(&remains.databases) {
            let is_own = database.is_member || remains.log.entries.is_empty();
            let mut end = None;
            for list in file.lists.iter().take(trees::MAX_LISTS) {
                let (index, revision) = (list.applied(), find_list_revision(file, list));
                let at = claim.ties.partition_point(|tie| tie.index <= index);
                let (before, after) = (claim.ties[..at].last(), claim.ties.get(at));
                let fits = |revision: i64| match (before, after) {
                    (None, None) => revision == claim.revision && is_own,
                    _ => {
                        before.is_none_or(|tie| {
                            (0..=(index - tie.index).cast_signed()).contains(&(revision - tie.revision))
                        }) && after.is_none_or(|tie| revision < tie.revision)
                    }
                };
                let is_named = file.pages.metas.iter().any(|meta| meta.root == list.page);
                if !(is_own && (is_named || remains.log.begins_empty) || revision.is_some_and(fits)) {
                    continue;
                }
                end = end.or(revision.map(|revision| Tie { index, revision }));
                lists
                    .moments
                    .entry(index)
                    .or_insert_with(|| Moment::read(&|name| file.read_bucket(list, name)));
                if index > newest {
                    let voters =
                        file.read_bucket(list, "members").map(|members| super::list_voters(&members));
                    (newest, lists.voters) = (index, voters.unwrap_or_default());
                }
            }
            lists.ends.extend(end);
        }
        lists.ends.sort_by_key(|end| end.index);
        lists
    }
}
