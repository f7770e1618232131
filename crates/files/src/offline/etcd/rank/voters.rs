//! Voters and removed members, as all copies know them together: each copy alone may be too old to know a change.

use super::{known_commit_index, reason_not_counted};
use crate::facts::{EntryMark, EtcdFiles, FilesVerdict, LoggedMembershipChange};
use std::collections::BTreeSet;

/// Ids of members. A removed id is never used again.
pub(super) type MemberIds = BTreeSet<String>;

pub(super) fn find_removed_members(copies: &[EtcdFiles]) -> MemberIds {
    let commit = copies.iter().map(known_commit_index).max().unwrap_or(0);
    let is_removal = |change: &&LoggedMembershipChange| {
        change.change == "remove" && change.index <= commit && change.mark != EntryMark::Overwritten
    };
    let in_logs = copies.iter().flat_map(|copy| copy.membership.history.iter().filter(is_removal));
    let in_logs = in_logs.map(|change| change.member.clone());
    in_logs.chain(copies.iter().flat_map(|copy| copy.membership.removed.clone())).collect()
}

/// The sets of voters that were possible since the last entry that the copy with the highest commit index has applied,
/// oldest first.
pub(super) fn possible_electorates(copies: &[EtcdFiles], best: &EtcdFiles) -> Vec<MemberIds> {
    let informed = copies.iter().filter(|copy| !copy.voters().is_empty());
    let informed =
        informed.max_by_key(|copy| (copy.verdict() != FilesVerdict::Damaged, known_commit_index(copy)));
    let Some(informed) = informed else { return Vec::new() };
    let commit = known_commit_index(informed);
    // Without a database, the list of members already contains the committed changes.
    let has_database = informed.database.is_some();
    let committed = informed.membership.history.iter();
    let committed = committed.filter(|change| has_database && change.mark == EntryMark::Committed);
    let open = best.membership.history.iter();
    let open = open.filter(|change| change.index > commit && change.mark != EntryMark::Overwritten);
    let mut voters: MemberIds = informed.voters().into_iter().collect();
    let mut all = vec![voters.clone()];
    for change in committed.chain(open) {
        match change.change.as_str() {
            "add" | "promote" => voters.insert(change.member.clone()),
            "remove" => voters.remove(&change.member),
            _ => false,
        };
        all.push(voters.clone());
    }
    all
}

/// Members with an undamaged log among the copies.
pub(super) fn members_with_whole_log(copies: &[EtcdFiles], removed: &MemberIds) -> MemberIds {
    let whole = copies.iter().filter(|copy| reason_not_counted(copy, removed).is_none());
    whole.filter_map(|copy| copy.identity.as_ref().map(|identity| identity.member.clone())).collect()
}
