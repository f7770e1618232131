//! Goes through all revisions once. Each is known from the log, known from the pages, unclear for the keys that its requests name,
//! or unseen.

use super::super::log::{JoinedLog, Write, list_writes, read_request};
use super::super::pages::{RevisionSpan, digest_value, first_above};
use super::gate::Gate;
use super::keys::{Key, Keys, Value};
use super::requests::{Outcome, Store, explains, find_only_writes};
use super::rows::{Gaps, PageRow, PageRows};
use super::trees::Covers;
use crate::facts::{ProofRule, SalvageVerdict};
use crate::format::etcd::wal::request::Request;
use crate::format::etcd::wal::rescue::RescuedEntry;
use crate::format::source::Damage;
use std::collections::{BTreeSet, HashSet};

/// Where a run of entries ends.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Until {
    /// The run's last entry is known to have made this revision.
    Tie(i64),
    /// It is the end of the log, and the result claims to have this revision.
    Last(i64),
}

pub(super) struct Walk<'a, 's> {
    pub(super) log: &'a JoinedLog<'s>,
    pub(super) covers: &'a Covers,
    pub(super) rows: PageRows<'a, 's>,
    pub(super) gate: Gate<'a>,
    pub(super) keys: Keys,
    /// The last entry that was passed, and the revision after it.
    pub(super) index: u64,
    pub(super) revision: i64,
    /// The last entry that a majority is known to have had, and the keys that later ones have changed.
    pub(super) confirmed: u64,
    pub(super) unconfirmed: BTreeSet<Vec<u8>>,
    /// Revisions whose live rows may be lost.
    pub(super) missing: Vec<RevisionSpan>,
    /// Revisions at which the log contradicts the pages.
    pub(super) contradictions: Vec<i64>,
    /// Whether a row shows that a tree is older than its compaction.
    pub(super) is_misdated: bool,
    pub(super) last_unclear: i64,
    pub(super) has_lost_puts: bool,
    /// The request of the next tie, with its index. It saves one reading of the whole log.
    pub(super) peeked: Option<(u64, Request)>,
    pub(super) verdict: SalvageVerdict,
}

impl<'s> Walk<'_, 's> {
    /// Where the requests are not known. A gap can hide a write of any key.
    pub(super) fn copy_pages(&mut self, last: i64) -> Result<(), Damage> {
        let mut gaps = Gaps::after_revision(self.covers, self.revision);
        while let Some(row) = self.rows.next_until(last)? {
            gaps.pass(&row).inspect(|gap| self.add_unseen(*gap));
            self.add_row(&row);
        }
        gaps.find_before(first_above(last)).inspect(|gap| self.add_unseen(*gap));
        self.revision = self.revision.max(last);
        Ok(())
    }

    fn add_unseen(&mut self, gap: RevisionSpan) {
        self.keys.last_unseen = find_last_revision(gap);
        for hole in self.covers.list_holes(gap) {
            self.keys.last_missing = find_last_revision(hole);
            self.missing.push(hole);
        }
    }

    fn add_row(&mut self, row: &PageRow) {
        let is_old = row.revision.main <= row.alive_until;
        // A compaction leaves no deletion before it. That matters only where a hole can hide others.
        let has_hole = || {
            self.covers
                .list_holes(RevisionSpan { low: first_above(1), high: first_above(row.alive_until) })
                .next()
                .is_some()
        };
        let is_deletion = row.value.is_none() && !row.key.is_empty() && row.revision.main < row.alive_until;
        self.is_misdated |=
            is_old && row.is_removed && row.alive_until >= self.keys.ceiling || is_deletion && has_hole();
        self.verdict.prove(if is_old { ProofRule::Tree } else { ProofRule::Revisions });
        self.keys.add_row(row);
    }

    /// Passes entries whose revisions are not known. They still change leases and users.
    pub(super) fn skip_entries(&mut self, until: u64) -> Result<(), Damage> {
        for entry in self.log.between(self.index, until) {
            let request = read_request(entry)?;
            self.gate.move_to(entry.index - 1);
            let is_permitted = self.judge_without_keys(&request);
            self.gate.apply(entry, &request, is_permitted, self.revision)?;
        }
        self.index = self.index.max(until);
        Ok(())
    }

    fn judge_without_keys(&self, request: &Request) -> Option<bool> {
        let store = Store { last_unclear: i64::MAX, has_lost_puts: true, ..self.store() };
        request.lease_revoke.as_ref().and_then(|_| store.evaluate(request).is_permitted)
    }

    fn store(&self) -> Store<'_> {
        let Walk { keys, gate, revision, last_unclear, has_lost_puts, .. } = self;
        Store { keys, gate, now: *revision, last_unclear: *last_unclear, has_lost_puts: *has_lost_puts }
    }

    /// Follows the entries up to `index` as long as their results are certain.
    pub(super) fn replay(&mut self, index: u64, until: Until) -> Result<(), Damage> {
        let (Until::Tie(last) | Until::Last(last)) = until;
        let entries = self.log.between(self.index, index);
        let mut each_writes = false;
        for (at, entry) in entries.iter().enumerate() {
            let peeked = self.peeked.take_if(|(index, _)| *index == entry.index);
            let request = peeked.map_or_else(|| read_request(entry), |(_, request)| Ok(request))?;
            self.gate.move_to(entry.index - 1);
            let Outcome { mut is_permitted, writes, is_certain, has_rows } = self.store().evaluate(&request);
            let writes = match has_rows {
                Some(has_rows) => has_rows.then_some(writes),
                None => {
                    // With as many requests as revisions, each has written.
                    each_writes = each_writes
                        || until == Until::Tie(last)
                            && count_requests(&entries[at..])? == last - self.revision;
                    let only = if is_certain { Some(writes) } else { find_only_writes(&request) };
                    let Some(only) = only.filter(|_| each_writes) else {
                        return self.doubt(&entries[at..], until);
                    };
                    is_permitted = Some(true);
                    Some(only)
                }
            };
            if let Some(writes) = writes {
                if until == Until::Last(self.revision) {
                    return Ok(());
                }
                if self.revision == last || !self.write(entry.index, &writes)? {
                    return self.contradict(entries, last);
                }
            }
            self.gate.apply(entry, &request, is_permitted, self.revision)?;
            self.index = entry.index;
        }
        if until == Until::Tie(last) && self.revision < last {
            self.contradict(entries, last)
        } else {
            Ok(())
        }
    }

    /// Makes the next revision. Returns false if the pages have other rows for it.
    fn write(&mut self, index: u64, writes: &[Write<'_>]) -> Result<bool, Damage> {
        let (now, next) = (self.revision, self.revision + 1);
        if !self.rows.peek_at(next)?.all(|row| explains(writes, row, true)) {
            return Ok(false);
        }
        let rows = self.rows.take_until(next)?;
        if !rows.is_empty() && index > self.confirmed {
            (self.confirmed, self.unconfirmed) = (index, BTreeSet::new());
        }
        let is_covered = self
            .covers
            .list_holes(RevisionSpan { low: first_above(now), high: first_above(next) })
            .next()
            .is_none();
        for write in writes {
            let Write::Put(put) = write else {
                self.delete(index, write, next);
                continue;
            };
            let row = rows.iter().find(|row| row.key == put.key);
            let (before, doubt) = self.keys.find(&put.key, now);
            let past = before.map_or(Some((next, 0)), |before| before.past).filter(|_| doubt.is_none());
            let kept = |is_kept: bool| before.filter(|_| is_kept);
            let value = Value {
                modified: next,
                lease: kept(put.ignore_lease).map_or(put.lease, |kept| kept.lease),
                digest: kept(put.ignore_value).map_or_else(|| digest_value(&put.value), |kept| kept.digest),
                past: row
                    .and_then(|row| row.value?.past)
                    .or(past.map(|(created, version)| (created, version + 1))),
            };
            let is_copied = (put.ignore_value || put.ignore_lease) && doubt.is_some();
            let key = Key {
                value: row.filter(|_| is_copied).map_or(Some(value), |row| row.value),
                known_until: row.map_or(next, |row| row.alive_until.max(next)),
                is_in_tree: true,
                is_removed: row.map_or(is_covered, |row| row.is_removed),
                is_suspect: is_copied && row.is_none_or(|row| row.is_suspect),
                ..Key::default()
            };
            self.keys.set(&put.key, next, key);
            self.unconfirmed.extend((index > self.confirmed).then(|| put.key.clone()));
        }
        rows.iter().filter(|row| row.value.is_none()).for_each(|row| self.add_row(row));
        self.verdict.prove(ProofRule::Log);
        self.revision = next;
        Ok(true)
    }

    /// A key whose last write is not proven may have left its lease, so a revocation does not clear it.
    fn delete(&mut self, index: u64, write: &Write<'_>, revision: i64) {
        for name in self.list_keys(write) {
            let (value, doubt) = self.keys.find(&name, self.revision);
            if doubt.is_none() || !matches!(write, Write::Revoke(_)) {
                self.keys.delete(&name, revision);
                self.unconfirmed.extend((index > self.confirmed && value.is_some()).then_some(name));
            }
        }
    }

    /// The keys that it may change, as far as they have names.
    pub(super) fn list_keys(&self, write: &Write<'_>) -> Vec<Vec<u8>> {
        let name = |(name, _): (&[u8], _)| name.to_vec();
        match write {
            Write::Put(put) => vec![put.key.clone()],
            Write::Delete(span) if span.range_end.is_empty() => vec![span.key.to_vec()],
            Write::Delete(span) => self.keys.in_span(*span).map(name).collect(),
            Write::Revoke(lease) => self.keys.with_lease(*lease).map(name).collect(),
        }
    }

    /// The results of these entries are not known. Unless the pages have all their rows, the keys that they name are doubtful.
    fn doubt(&mut self, entries: &[RescuedEntry<'s>], until: Until) -> Result<(), Damage> {
        let (last, unclear_until) = match until {
            Until::Tie(last) => (last, last),
            Until::Last(last) => {
                let most = self.revision + count_requests(entries)?;
                (last.min(most), most + 1)
            }
        };
        let mut rows = self.rows.take_until(last)?;
        let mut gaps = Gaps::after_revision(self.covers, self.revision);
        let mut found: Vec<RevisionSpan> = rows.iter().filter_map(|row| gaps.pass(row)).collect();
        let end = gaps.find_before(first_above(last));
        // Where the log is damaged, a revision without rows can be that of a lost entry.
        let is_last = entries.last().is_some_and(|last| last.index == self.log.last_index());
        let is_cut = unclear_until > last && (self.log.open_end.is_some() || !is_last);
        found.extend(end);
        found.iter().filter(|_| is_cut).for_each(|gap| self.add_unseen(*gap));
        let is_whole = found.is_empty() && unclear_until == last;
        let has_hole =
            unclear_until > last || found.iter().any(|gap| self.covers.list_holes(*gap).next().is_some());
        // After the last gap, the pages have all rows.
        let unclear_until = found
            .last()
            .filter(|_| unclear_until == last)
            .map_or(unclear_until, |gap| find_last_revision(*gap));
        if !is_whole {
            (self.last_unclear, self.has_lost_puts) = (unclear_until, self.has_lost_puts || has_hole);
        }
        let mut logged = HashSet::new();
        for entry in entries {
            let request = read_request(entry)?;
            self.gate.move_to(entry.index - 1);
            let is_permitted = self.judge_without_keys(&request);
            if !is_whole {
                self.doubt_request(entry.index, &request, unclear_until, has_hole);
            }
            for write in list_writes(&request) {
                if let Write::Put(put) = write {
                    logged.insert((put.key.clone(), (!put.ignore_value).then(|| digest_value(&put.value))));
                }
            }
            self.gate.apply(entry, &request, is_permitted, self.revision)?;
            self.index = entry.index;
        }
        for row in &mut rows {
            if let Some(value) = row.value {
                let is_logged = logged.contains(&(row.key.clone(), Some(value.digest)));
                row.is_suspect =
                    !is_logged && (row.is_suspect || !is_cut && !logged.contains(&(row.key.clone(), None)));
            }
            if !is_whole && !row.key.is_empty() {
                self.keys.open_key(&row.key).unclear_until = unclear_until;
            }
            self.add_row(row);
        }
        self.revision = self.revision.max(last);
        Ok(())
    }

    fn doubt_request(&mut self, index: u64, request: &Request, until: i64, has_hole: bool) {
        let Outcome { is_permitted, writes, is_certain, .. } = self.store().evaluate(request);
        let (now, is_likely) = (self.revision, is_certain || find_only_writes(request).is_some());
        for write in if is_certain { writes.clone() } else { list_writes(request) } {
            if is_certain && matches!(write, Write::Delete(_)) {
                self.delete(index, &write, now);
                continue;
            }
            let is_run =
                is_likely && is_permitted == Some(true) && writes.iter().any(|run| run.is_same(&write));
            for name in self.list_keys(&write) {
                let key = self.keys.open_key(&name);
                key.unclear_until = until;
                key.may_be_in_hole |= has_hole && matches!(write, Write::Put(_));
                // A key with a lease can vanish without a request that names it, and a put that keeps a part fails without the key.
                key.is_expected = is_run
                    && match write {
                        Write::Put(put) => put.lease == 0 && !put.ignore_lease && !put.ignore_value,
                        Write::Delete(_) | Write::Revoke(_) => {
                            key.value.is_some() && key.known_until >= until
                        }
                    };
            }
        }
    }

    /// Nothing that these entries name is proven.
    fn contradict(&mut self, entries: &[RescuedEntry<'s>], last: i64) -> Result<(), Damage> {
        self.contradictions.push(self.revision + 1);
        self.copy_pages(last)?;
        self.skip_entries(entries.last().map_or(0, |entry| entry.index))?;
        for entry in entries {
            for write in list_writes(&read_request(entry)?) {
                self.list_keys(&write).iter().for_each(|name| self.keys.open_key(name).is_expected = true);
            }
        }
        Ok(())
    }
}

pub(super) fn find_last_revision(RevisionSpan { high, .. }: RevisionSpan) -> i64 {
    high.main - i64::from(high.sub == 0)
}

/// Counts the entries that ask for a write.
fn count_requests(entries: &[RescuedEntry<'_>]) -> Result<i64, Damage> {
    entries.iter().map(|entry| Ok(i64::from(!list_writes(&read_request(entry)?).is_empty()))).sum()
}
