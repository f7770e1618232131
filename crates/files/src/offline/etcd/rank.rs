//! The best of several copies for a recovery, and which writes can be lost with it. Pure.
//!
//! Raft's own order decides: the greater term of the last entry, then the greater index. Size, time and revision do not
//! matter. A write is acknowledged when `needed` of `n` voters have it on disk, so one of the copies has every
//! acknowledged write exactly if `n - needed + 1` voters' disks are among them. Then the best copy has all of them,
//! because no member can have become leader without them.

mod loss;
mod voters;

use crate::copies::{DataCopy, Relation, relate};
use crate::facts::{EntryMark, EtcdFiles, FilesVerdict, IndexSpan, LogEntry, LogPosition, WRITE_AHEAD_LOG};
use crate::failure::Failure;
use crate::quorum::majority_size;
use loss::AvailableDisks;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use voters::{MemberIds, find_removed_members, members_with_whole_log, possible_electorates};

/// Copies in the order in which to recover from them, and what can be lost with the best one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Ranking {
    /// Best first. Copies of removed members are last; before them are damaged copies, and copies whose last entry is unknown.
    pub order: Vec<RankedCopy>,
    /// Number of voters in the cluster, from the best copy; `null` if it is unknown.
    pub voters: Option<usize>,
    /// Number of voters in a majority.
    pub needed: Option<usize>,
    /// Number of voters with an undamaged log among the copies.
    pub disks: usize,
    /// Whether these are a majority: then start their members, no recovery is needed.
    pub majority: bool,
    /// The highest index that is known to be committed in any copy.
    pub commit: u64,
    /// What can be lost.
    pub loss: PossibleLoss,
    /// Entries of the best copy that are not in its database, oldest first.
    pub entries_at_risk: Vec<EntryAtRisk>,
    /// Number of further entries that are not listed.
    pub entries_more: u64,
}

/// A copy and its rank.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RankedCopy {
    /// Position in the order in which the copies were given, from 0.
    pub copy: usize,
    /// Path of the copy.
    pub path: String,
    /// Hex member id; `null` for a copy without a log.
    pub member: Option<String>,
    /// Name of the member.
    pub name: Option<String>,
    /// The last entry in the copy.
    pub last: Option<LogPosition>,
    /// The commit index in its log.
    pub commit: Option<u64>,
    /// Index of the last entry in its database.
    pub applied: Option<u64>,
    /// Whether it counts as the disk of a voter.
    pub counts: bool,
    /// Why it does not count.
    pub why_not: Option<String>,
    /// Whether its content is damaged.
    pub damaged: bool,
    /// Whether its member was removed from the cluster: never recover from it.
    pub removed: bool,
    /// Its last entries, if the best copy does not have them: by the rules of raft they were never committed.
    pub not_in_best: Option<IndexSpan>,
    /// Last entries of a damaged copy that the best copy does not have: they can be acknowledged writes.
    pub beyond_best: Option<IndexSpan>,
}

/// What can be lost with the best copy.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", tag = "state")]
pub enum PossibleLoss {
    /// Every acknowledged write is in the best copy, if the condition is true.
    Lossless {
        /// The reason.
        why: String,
        /// What the files alone cannot show.
        condition: String,
    },
    /// Acknowledged writes can be missing: they are only on lost disks.
    AtRisk {
        /// The reason, and which writes.
        why: String,
        /// The last entry of the best copy. Later acknowledged writes are lost.
        after: LogPosition,
    },
    /// The number of voters is unknown.
    Unknown {
        /// What is missing.
        why: String,
    },
}

/// An entry of the best copy that is not in its database.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct EntryAtRisk {
    /// Whether it can be lost.
    pub fate: EntryFate,
    /// Number of voters among the copies that have it.
    pub holders: usize,
    /// The entry.
    pub entry: LogEntry,
}

/// State of an entry that is not in the database.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum EntryFate {
    /// Committed according to this copy: a server that starts on it applies the entry.
    Replayed,
    /// Committed according to another copy: a server with only this copy does not apply the entry.
    KnownElsewhere,
    /// A majority can have had it: it can be an acknowledged write.
    PossiblyAcknowledged,
    /// Too few members can have had it: it was never acknowledged.
    NeverAcknowledged,
}

/// Why copies cannot be ranked.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RankError {
    #[error("no copy was given")]
    Nothing,
    #[error("the copies are from different clusters: {}", format_clusters(.0))]
    DifferentClusters(Vec<(String, String)>),
    #[error(
        "{first} and {second} have different histories: they are from two clusters with the same identity"
    )]
    Fork { first: String, second: String },
}

impl From<RankError> for Failure {
    fn from(error: RankError) -> Self {
        match &error {
            RankError::Nothing | RankError::DifferentClusters(_) => {
                Failure::usage(error.to_string()).hint("give copies of one cluster only")
            }
            RankError::Fork { .. } => Failure::failed(error.to_string()).hint(
                "two clusters were made with one token and the same members; find out which one clients used",
            ),
        }
    }
}

fn format_clusters(copies: &[(String, String)]) -> String {
    copies.iter().map(|(path, cluster)| format!("{path} is from {cluster}")).collect::<Vec<_>>().join(", ")
}

/// Ranks copies of one cluster. `voters` replaces the number of voters that the copies contain.
///
/// # Errors
/// The copies are not from one cluster.
pub fn rank_copies(copies: &[EtcdFiles], voters: Option<usize>) -> Result<Ranking, RankError> {
    check_same_cluster(copies)?;
    let removed = find_removed_members(copies);
    let order = sort_copies(copies, &removed);
    let best = &copies[*order.first().ok_or(RankError::Nothing)?];
    check_forks(copies)?;

    let electorates = possible_electorates(copies, best);
    let newest = electorates.last().filter(|voters| !voters.is_empty());
    let count = voters.or(newest.map(BTreeSet::len));
    let whole = members_with_whole_log(copies, &removed);
    let disks = newest.map_or(whole.len(), |voters| whole.intersection(voters).count());
    let available = AvailableDisks {
        copies,
        best,
        best_removed: is_removed(best, &removed),
        voters: count,
        disks,
        whole: &whole,
        electorates: if voters.is_none() { &electorates } else { &[] },
    };
    let describe = |at| describe_rank(&order[..=at], copies, &removed, newest);
    let mut ranking = Ranking {
        order: (0..order.len()).map(describe).collect(),
        voters: count,
        needed: count.map(majority_size),
        disks,
        majority: count.is_some_and(|count| disks >= majority_size(count)),
        commit: copies.iter().map(known_commit_index).max().unwrap_or(0),
        loss: available.assess_loss(),
        entries_at_risk: Vec::new(),
        entries_more: 0,
    };
    if let Some(log) = &best.log {
        let held = |entry: &LogEntry| count_holders(copies, newest, entry);
        ranking.entries_at_risk =
            log.tail.entries.iter().map(|entry| assess_entry(entry, held(entry), &ranking)).collect();
        ranking.entries_more = log.tail.more;
    }
    Ok(ranking)
}

/// The order does not depend on the order in which the copies were given.
fn sort_copies(copies: &[EtcdFiles], removed: &MemberIds) -> Vec<usize> {
    let key = |at: usize| {
        let copy = &copies[at];
        let member = copy.identity.as_ref().map(|identity| &identity.member);
        let votes = member.is_some_and(|member| copy.voters().contains(member));
        let usable = copy.verdict() != FilesVerdict::Damaged;
        (!is_removed(copy, removed), usable, copy.last_entry(), known_commit_index(copy), votes)
    };
    let mut order: Vec<usize> = (0..copies.len()).collect();
    order.sort_by(|a, b| key(*b).cmp(&key(*a)).then_with(|| copies[*a].path.cmp(&copies[*b].path)));
    order
}

fn is_removed(copy: &EtcdFiles, removed: &MemberIds) -> bool {
    copy.identity.as_ref().is_some_and(|identity| removed.contains(&identity.member))
}

fn check_same_cluster(copies: &[EtcdFiles]) -> Result<(), RankError> {
    let ids: BTreeSet<&String> =
        copies.iter().filter_map(|c| c.identity.as_ref().map(|i| &i.cluster)).collect();
    let members = |copy: &EtcdFiles| -> BTreeSet<String> {
        copy.membership
            .members
            .iter()
            .map(|member| member.id.clone())
            .chain(copy.membership.removed.clone())
            .collect()
    };
    // A copy without a log has no cluster id: then its members are compared.
    let strangers = |one: &EtcdFiles, other: &EtcdFiles| {
        let ours = members(one);
        let theirs = members(other);
        !ours.is_empty() && !theirs.is_empty() && ours.is_disjoint(&theirs)
    };
    let without_id = copies.iter().filter(|copy| copy.identity.is_none());
    let has_stranger = |copy: &EtcdFiles| copies.iter().any(|other| strangers(copy, other));
    if ids.len() > 1 || without_id.into_iter().any(has_stranger) {
        let name = |copy: &EtcdFiles| match &copy.identity {
            Some(identity) => format!("cluster {}", identity.cluster),
            None => format!("members {}", members(copy).into_iter().collect::<Vec<_>>().join(", ")),
        };
        return Err(RankError::DifferentClusters(copies.iter().map(|c| (c.path.clone(), name(c))).collect()));
    }
    Ok(())
}

/// The highest index that is known to be committed in a copy: the commit index of its log, or what it has applied.
fn known_commit_index(copy: &EtcdFiles) -> u64 {
    let applied = copy.database.as_ref().and_then(|database| database.consistent_index).unwrap_or(0);
    copy.log.as_ref().map_or(0, |log| log.commit).max(applied)
}

/// The highest index at which two logs have the same entry; `None` if the logs do not overlap.
fn last_common_index(one: &EtcdFiles, other: &EtcdFiles) -> Option<u64> {
    let a = one.log.as_ref()?;
    let b = other.log.as_ref()?;
    let start = a.first?.max(b.first?);
    let end = a.last?.index.min(b.last?.index);
    // Two logs that agree at an index agree in all entries before it.
    (start..=end)
        .rev()
        .find(|index| one.term_at(*index).is_some() && one.term_at(*index) == other.term_at(*index))
}

/// The keys of a damaged copy prove nothing, but its terms do.
fn check_forks(copies: &[EtcdFiles]) -> Result<(), RankError> {
    fn to_copy(files: &EtcdFiles) -> DataCopy<'_> {
        let copy = DataCopy::from_etcd_files(files);
        let DataCopy { backend, log_end, committed, terms, .. } = copy;
        if files.damage.is_empty() {
            copy
        } else {
            DataCopy { log_end, committed, terms, ..DataCopy::unread(backend) }
        }
    }
    for (at, one) in copies.iter().enumerate() {
        for other in &copies[at + 1..] {
            let verdict = relate(&to_copy(one), &to_copy(other));
            if verdict.has_separate_logs || matches!(verdict.relation, Relation::Forked | Relation::Unrelated)
            {
                return Err(RankError::Fork { first: one.path.clone(), second: other.path.clone() });
            }
        }
    }
    Ok(())
}

/// Why a copy does not count as the disk of its member.
fn reason_not_counted(copy: &EtcdFiles, removed: &MemberIds) -> Option<&'static str> {
    if is_removed(copy, removed) {
        Some("its member was removed from the cluster")
    } else if copy.log.is_none() {
        Some("it has no log")
    } else if copy.verdict() == FilesVerdict::Damaged {
        Some("it is damaged")
    } else if copy.gaps.iter().any(|gap| gap.what == WRITE_AHEAD_LOG) {
        Some("its log could not be read")
    } else if has_only_first_members(copy) {
        Some("it never had a leader, and may have replaced a disk that was lost")
    } else {
        None
    }
}

/// A server that starts on an empty disk writes one entry of term 1 for each member of its --initial-cluster, or none. It has
/// the ids of the lost one, but not the writes that this one acknowledged.
fn has_only_first_members(copy: &EtcdFiles) -> bool {
    let changes = copy.membership.history.len() as u64;
    copy.log.as_ref().and_then(|log| log.last).is_none_or(|last| last.term <= 1 && last.index <= changes)
}

/// Describes the last copy of `order`, which begins with the best one.
fn describe_rank(
    order: &[usize],
    copies: &[EtcdFiles],
    removed: &MemberIds,
    voters: Option<&MemberIds>,
) -> RankedCopy {
    let (at, better) = order.split_last().map_or((0, order), |(at, better)| (*at, better));
    let copy = &copies[at];
    let best = &copies[order.first().copied().unwrap_or(at)];
    let member = copy.identity.as_ref().map(|identity| identity.member.clone());
    let votes = voters.is_none_or(|voters| member.as_ref().is_some_and(|member| voters.contains(member)));
    let is_twin =
        |other: &EtcdFiles| other.identity == copy.identity && reason_not_counted(other, removed).is_none();
    let why_not = match reason_not_counted(copy, removed) {
        Some(why) => Some(why.to_owned()),
        None if !votes => Some("its member is not a voter".to_owned()),
        None if better.iter().any(|at| is_twin(&copies[*at])) => {
            Some("another copy of the same member counts".to_owned())
        }
        None => None,
    };
    let last = copy.last_entry();
    let differing = copy.log.as_ref().and(last).and_then(|last| {
        let same = last_common_index(copy, best)?;
        (same < last.index).then_some(IndexSpan { first: same + 1, last: last.index })
    });
    // A copy with later entries than the best one is damaged, or of a removed member.
    let (not_in_best, beyond_best) =
        if last > best.last_entry() { (None, differing) } else { (differing, None) };
    RankedCopy {
        copy: at,
        path: copy.path.clone(),
        member,
        name: copy.name.clone(),
        last,
        commit: copy.log.as_ref().map(|log| log.commit),
        applied: copy.database.as_ref().and_then(|database| database.consistent_index),
        counts: why_not.is_none(),
        why_not,
        damaged: copy.verdict() == FilesVerdict::Damaged,
        removed: is_removed(copy, removed),
        not_in_best,
        beyond_best,
    }
}

/// Number of voters among the copies that have this entry.
fn count_holders(copies: &[EtcdFiles], voters: Option<&MemberIds>, entry: &LogEntry) -> usize {
    let members: BTreeSet<&String> = copies
        .iter()
        .filter(|copy| copy.term_at(entry.index) == Some(entry.term))
        .filter_map(|copy| copy.identity.as_ref().map(|i| &i.member))
        .collect();
    members.into_iter().filter(|member| voters.is_none_or(|voters| voters.contains(*member))).count()
}

fn assess_entry(entry: &LogEntry, holders: usize, ranking: &Ranking) -> EntryAtRisk {
    let lost = ranking.voters.map(|count| count.saturating_sub(ranking.disks));
    let possible = match (lost, ranking.needed) {
        (Some(lost), Some(needed)) => holders + lost >= needed,
        _ => true,
    };
    let fate = if entry.mark == EntryMark::Committed {
        EntryFate::Replayed
    } else if entry.index <= ranking.commit {
        EntryFate::KnownElsewhere
    } else if possible {
        EntryFate::PossiblyAcknowledged
    } else {
        EntryFate::NeverAcknowledged
    };
    EntryAtRisk { fate, holders, entry: entry.clone() }
}

#[cfg(test)]
mod tests;
