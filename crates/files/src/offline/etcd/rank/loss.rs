//! Which acknowledged writes can be missing in the best copy.

use super::voters::MemberIds;
use super::{PossibleLoss, known_commit_index};
use crate::facts::{EtcdFiles, LogPosition};
use crate::quorum::majority_size;
use jiff::Timestamp;

/// Copies whose last writes are further apart than this were not left by one failure.
const MAX_WRITE_GAP_SECONDS: i64 = 60;

/// The best copy and the disks that are available beside it.
pub(super) struct AvailableDisks<'a> {
    pub(super) copies: &'a [EtcdFiles],
    pub(super) best: &'a EtcdFiles,
    /// Whether the member of the best copy was removed.
    pub(super) best_removed: bool,
    /// Number of voters; `None` if it is unknown.
    pub(super) voters: Option<usize>,
    /// Number of voters whose disks are available.
    pub(super) disks: usize,
    /// Members with an undamaged log.
    pub(super) whole: &'a MemberIds,
    /// Every possible set of voters; empty if their number was given.
    pub(super) electorates: &'a [MemberIds],
}

impl AvailableDisks<'_> {
    pub(super) fn assess_loss(&self) -> PossibleLoss {
        let Some(after) = self.best.last_entry() else {
            return PossibleLoss::Unknown { why: "the last entry of the best copy is unknown".to_owned() };
        };
        let end = format!("entry {} of term {}", after.index, after.term);
        let at_risk = |why: String| PossibleLoss::AtRisk { why, after };
        if self.best_removed {
            return at_risk(format!(
                "each copy is from a member that was removed from the cluster: writes that were acknowledged after {end} are \
                 lost"
            ));
        }
        let Some(count) = self.voters else {
            let why = "the copies do not contain the list of voters: give the number of voters with --voters";
            return PossibleLoss::Unknown { why: why.to_owned() };
        };
        let disks = self.disks;
        let needed = majority_size(count);
        if !is_enough(count, disks) {
            return at_risk(format!(
                "the disks of {disks} of {count} voters are available, but {} are required: writes that were acknowledged \
                 after {end} are lost with the other disks",
                count + 1 - needed
            ));
        }
        if !self.is_enough_for_each_electorate() {
            return at_risk(format!(
                "the membership was changing, and {disks} disks are not enough for each possible membership: writes that were \
                 acknowledged after {end} can be lost"
            ));
        }
        if let Some(why) = self.find_older_copy(after, count) {
            return at_risk(format!("{why}: writes that were acknowledged after {end} can be lost"));
        }
        PossibleLoss::Lossless {
            why: format!(
                "the disks of {disks} of {count} voters are available, and {} are enough: each acknowledged write is on \
                 {needed} disks, so the best copy has all of them",
                count + 1 - needed
            ),
            condition: self.describe_condition(),
        }
    }

    fn is_enough_for_each_electorate(&self) -> bool {
        let available = |voters: &MemberIds| self.whole.intersection(voters).count();
        self.electorates.iter().all(|voters| is_enough(voters.len(), available(voters)))
    }

    /// Why at least one copy must be older than the disk of its member: an entry is committed, but with these copies too few
    /// members can have it.
    fn find_older_copy(&self, after: LogPosition, count: usize) -> Option<String> {
        let informed = self.copies.iter().max_by_key(|copy| known_commit_index(copy))?;
        let commit = known_commit_index(informed);
        if commit > after.index {
            return Some(format!(
                "entry {commit} is committed according to {}, but the best copy ends before it",
                informed.path
            ));
        }
        let [voters] = self.electorates else { return None };
        let counted = self.copies.iter().filter_map(|copy| Some((copy, &copy.identity.as_ref()?.member)));
        let counted = counted.filter(|(_, member)| self.whole.contains(*member) && voters.contains(*member));
        let shortest =
            counted.clone().filter_map(|(copy, _)| copy.last_entry()).map(|last| last.index).min()?;
        // The entry was committed by the voters of its time.
        if informed.membership.history.iter().any(|change| change.index > shortest) {
            return None;
        }
        let term = informed.term_at(commit)?;
        let holders: MemberIds = counted
            .filter(|(copy, _)| copy.term_at(commit) == Some(term))
            .map(|(_, id)| id.clone())
            .collect();
        let possible = holders.len() + (count - self.disks);
        (possible < majority_size(count)).then(|| {
            format!(
                "entry {commit} is committed, so {} of {count} voters had it, but only {possible} can have it now: at least one \
                 copy is older than the disk of its member",
                majority_size(count)
            )
        })
    }

    /// Raft's guarantee is for disks, not for copies that were made while their member went on.
    fn describe_condition(&self) -> String {
        let mut text = "each copy is the disk as its member left it; a copy that was made earlier does not have the writes since \
                        then, and then acknowledged writes can be lost"
            .to_owned();
        let mut written: Vec<(Timestamp, &EtcdFiles)> = self
            .copies
            .iter()
            .filter_map(|copy| Some((copy.written_at.as_ref()?.parse().ok()?, copy)))
            .collect();
        written.sort_by_key(|(time, copy)| (*time, &copy.path));
        let times: Vec<String> = written
            .iter()
            .map(|(time, copy)| format!("{} {}", copy.path, time.strftime("%F %T UTC")))
            .collect();
        if !times.is_empty() {
            text.push_str(&format!(". Last changes: {}", times.join(", ")));
        }
        if let (Some((first, oldest)), Some((last, _))) = (written.first(), written.last())
            && last.as_second() - first.as_second() > MAX_WRITE_GAP_SECONDS
        {
            text.push_str(&format!(
                ". Find out whether the member of {} stopped at that time, or ran longer than its copy shows",
                oldest.path
            ));
        }
        text
    }
}

/// Whether each majority of `count` voters has one of `disks`.
fn is_enough(count: usize, disks: usize) -> bool {
    disks + majority_size(count) > count
}
