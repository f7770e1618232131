//! Histories in which quorate still fails its operator. Each class is recognised by its cause, and counted.

use super::commands::Quorate;
use crate::plan::MemberOutcome;
use crate::plan::journal::{self, Journal};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum KnownFault {
    /// A new cluster begins with one voter. If that host is lost and returns, it needs nobody to serve beside the next one.
    LoneVoterReturns,
    /// Consul and Vault: the source is lost after its files were copied to this machine, and no plan can begin with such files.
    FetchedFilesUnused,
    /// The only voter is lost while a joiner runs that has no data yet. The run keeps that joiner as it is, so the old disks stay
    /// aside, and the backup seems to be of another cluster.
    JoinerWithoutData,
    /// A voter of a bare majority is lost after the run has last looked at it. It reports success, and a second recovery is needed.
    LostAfterLastLook,
}

pub(super) fn recognise_fault(fault: &str, quorate: &Quorate) -> Option<KnownFault> {
    let world = &quorate.world;
    let (lost, _) = world.lost_in_run.as_ref()?;
    let first_run = quorate.journals.first()?;
    let voters = world.find_replica(lost).and_then(|replica| replica.voters.as_ref()).map_or(0, Vec::len);
    let is_fetched =
        ["raft", "database"].iter().any(|part| world.find_fetched(&format!("{part}-{lost}")).is_some());
    let has_no_plan = quorate.journals.len() == 1 && journal::is_abandoned(first_run.lines());
    match fault {
        "a second cluster serves" if world.is_up(lost) && voters == 1 => Some(KnownFault::LoneVoterReturns),
        "the last command succeeds, and no cluster serves"
            if !has_stopped(first_run) && has_no_spare_voter(first_run) =>
        {
            Some(KnownFault::LostAfterLastLook)
        }
        "no advice can be followed" | "a refusal is repeated"
            if has_no_plan && keeps_empty_joiner(quorate, first_run) =>
        {
            Some(KnownFault::JoinerWithoutData)
        }
        "no advice can be followed" | "a refusal is repeated" if has_no_plan && is_fetched => {
            Some(KnownFault::FetchedFilesUnused)
        }
        "a copy with more data is passed over" if is_fetched => Some(KnownFault::FetchedFilesUnused),
        _ => None,
    }
}

fn has_stopped(run: &Journal) -> bool {
    !journal::list_lost_members(run.lines()).is_empty()
}

fn has_no_spare_voter(run: &Journal) -> bool {
    let members = run.plan().map_or(&[][..], |plan| &plan.members);
    let serving = members.iter().filter(|member| member.becomes != MemberOutcome::LeftOut).count();
    serving <= 2 || serving == members.len() / 2 + 1
}

fn keeps_empty_joiner(quorate: &Quorate, run: &Journal) -> bool {
    let world = &quorate.world;
    let members = run.plan().into_iter().flat_map(|plan| &plan.members);
    let mut joiners =
        members.filter(|member| member.becomes == MemberOutcome::Rejoins && world.runs(&member.name));
    journal::keeps_new_data(run.lines())
        && joiners
            .any(|member| world.find_replica(&member.name).is_some_and(|replica| replica.log.is_empty()))
}
