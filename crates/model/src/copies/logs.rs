//! What the ends of two logs prove. A term and an index do not identify an entry: a cluster that was wiped, or recovered by hand,
//! gives the same numbers a second time. The hash of a command does.

use super::{DataCopy, Has, Lack, Proof};
use crate::facts::{LogTrail, TrailContent, TrailEntry};
use crate::profile::Consensus;

#[derive(Debug, Clone, Copy, Default)]
pub(super) struct SharedLog {
    /// The index of the last command that both have, before any difference.
    pub(super) shared_until: Option<u64>,
    split: Option<Split>,
}

/// Where two logs go on differently.
#[derive(Debug, Clone, Copy)]
struct Split {
    index: u64,
    /// Whether no election explains it.
    is_fork: bool,
}

fn is_same_entry(one: &TrailEntry, other: &TrailEntry) -> bool {
    one.at == other.at
        && (one.content == other.content || [one.content, other.content].contains(&TrailContent::Unread))
}

fn is_command(entry: &TrailEntry) -> bool {
    matches!(entry.content, TrailContent::Housekeeping(_) | TrailContent::Write(_))
}

impl SharedLog {
    pub(super) fn compare(one: &DataCopy<'_>, other: &DataCopy<'_>) -> SharedLog {
        let mut log = SharedLog::default();
        let Some((own, theirs)) = one.find_trail().zip(other.find_trail()) else { return log };
        let find_start = |trail: &LogTrail| trail.list_from(0).next().map(|entry| entry.at.index);
        let start = find_start(own).max(find_start(theirs)).unwrap_or_default();
        for (left, right) in own.list_from(start).zip(theirs.list_from(start)) {
            if !is_same_entry(left, right) {
                let is_election = left.at.term != right.at.term
                    && (may_have_dropped(one, other, right) || may_have_dropped(other, one, left));
                log.split = Some(Split { index: left.at.index.min(right.at.index), is_fork: !is_election });
                break;
            }
            if is_command(left) && is_command(right) {
                log.shared_until = Some(left.at.index);
            }
        }
        log
    }

    pub(super) fn is_forked(&self) -> bool {
        self.split.is_some_and(|split| split.is_fork)
    }

    /// Whether `holder` has every write of `wanted`.
    pub(super) fn answer(&self, holder: &DataCopy<'_>, wanted: &DataCopy<'_>) -> Has {
        let Some(trail) = wanted.find_trail() else { return Has::Open };
        let first_lacking = match (self.shared_until, self.split) {
            (Some(shared), _) => shared + 1,
            (None, Some(split)) if wanted.counts_log_entries() => split.index,
            (None, _) => return Has::Open,
        };
        let count_writes = |first: u64| trail.list_from(first).filter(|entry| entry.is_write()).count();
        let lacking = count_writes(first_lacking.max(trail.doubtful_until + 1));
        if lacking == 0 && count_writes(first_lacking) > 0 {
            return Has::Open;
        }
        let is_dropped = self.split.is_some_and(|split| !split.is_fork) && holder.has_later_leader(wanted);
        match (lacking, self.shared_until) {
            (0, Some(shared)) if holder.find_trail().is_some_and(|own| own.doubtful_until < shared) => {
                Has::Yes(Proof::SharedEntry(shared))
            }
            (0, _) => Has::Open,
            _ if is_dropped => Has::Uncommitted,
            _ => Has::No(Lack::Entries(lacking)),
        }
    }
}

/// Whether a later leader, which `winner` has followed, may have dropped the log of `loser` from this entry on.
fn may_have_dropped(winner: &DataCopy<'_>, loser: &DataCopy<'_>, first: &TrailEntry) -> bool {
    let Some(trail) = loser.find_trail() else { return false };
    let mut writes = trail.list_from(first.at.index).filter(|entry| entry.is_write()).peekable();
    if writes.peek().is_none() && winner.find_last_term() > loser.find_last_term() {
        return first.at.index > loser.find_committed_index();
    }
    let has_own_leader = match loser.backend.profile().consensus {
        // A leader of Raft begins with an entry of its own. It is rare that this is never committed while clients write, and usual
        // for the two sides of a fork.
        Consensus::Raft => {
            let before = trail.list_from(0).take_while(|entry| entry.at.index < first.at.index).last();
            before.is_some_and(|before| writes.any(|write| write.at.term > before.at.term))
        }
        Consensus::Zab => false,
    };
    winner.has_later_leader(loser) && first.at.index > loser.find_committed_index() && !has_own_leader
}

/// Two logs that agree at an index agree before it, so the last entry that both have committed is enough. Terms reach further back
/// than hashes, and are also known of a log whose database is damaged.
pub(super) fn have_other_committed_terms(one: &DataCopy<'_>, other: &DataCopy<'_>) -> bool {
    let find_last = |copy: &DataCopy<'_>| Some(copy.committed.min(copy.log_end?.index));
    let find_term =
        |copy: &DataCopy<'_>, index| Some(copy.terms.iter().rfind(|run| run.first <= index)?.term);
    let terms = find_last(one)
        .min(find_last(other))
        .and_then(|index| find_term(one, index).zip(find_term(other, index)));
    terms.is_some_and(|(own, theirs)| own != theirs)
}
