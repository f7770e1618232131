//! The reasons why no plan is made. Nothing was changed, and each refusal says what to do instead.

use crate::advice::Advice;
use crate::failure::Failure;

/// The reason why no plan is made.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{why}")]
pub struct Refusal {
    pub rule: RefusalRule,
    pub why: String,
    pub instead: Advice,
    /// Members that only the operator can say to be dead. With that, there may be a plan.
    pub unproven: Vec<String>,
    /// Set if these members only have to be started.
    pub stopped: Option<Box<StoppedMembers>>,
    /// What else stands in the way. These have no further ones.
    pub others: Vec<Refusal>,
}

/// Members whose disks are intact, and enough for a quorum.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoppedMembers {
    /// The highest position that any member has; `None` if that is not known.
    pub end: Option<u64>,
    /// The highest term in which the log of any member ends; 0 if that is not known.
    pub term: u64,
    /// The same command, with these members called dead.
    pub as_dead: crate::advice::Repeat,
}

/// The rules by which a plan can be refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RefusalRule {
    HasQuorum,
    /// Upkeep needs members that do not serve, or that are busy.
    NotServing,
    /// The version of a server has a fault in what is to be done.
    KnownFault,
    /// Another recovery was begun and is not known to be over.
    Unfinished,
    Undecided,
    /// A member may live where it cannot be seen.
    NotProvenDead,
    /// A member's server runs and does not answer: on its way in or out, or cut off. A second look may tell.
    RunsSilent,
    /// A service that the recovery stops could not be started again.
    CannotStart,
    /// A lost member only has to be started.
    CanBeStarted,
    /// No member answers, so no snapshot can be taken.
    NoSurvivor,
    /// Where the survivor's data is, is not known.
    NoSite,
    NoSpace,
    /// The user on a host may not do what a step does.
    NoRights,
    /// No tool of the server's version.
    NoTool,
    /// The new cluster will ask for a login, and there is none.
    NoLogin,
    /// What is left goes further than the snapshot that is given.
    OlderSnapshot,
    /// The backup has a higher position than a member, which has all its writes.
    NoNewerWrites,
    /// The snapshot is damaged, or none.
    UnfitSnapshot,
    /// The snapshot is of another cluster.
    OtherCluster,
    /// The snapshot goes further than a member, but does not continue its data.
    OtherLineage,
    /// It is neither proven nor disproven that the snapshot continues the data of a member.
    UnprovenLineage,
    /// Data that is to be deleted is mounted, or a server has it.
    InUse,
    /// Something this version cannot do.
    Unsupported,
}

impl Refusal {
    /// Every plan for ZooKeeper relies on its files and its `reconfig`.
    pub fn refuse_keeper(facts: &crate::facts::Facts) -> Result<(), Refusal> {
        if !facts.is_keeper() {
            return Ok(());
        }
        let instead = "Follow https://clickhouse.com/docs/guides/sre/keeper/clickhouse-keeper.";
        Err(Refusal::new(
            RefusalRule::Unsupported,
            "this is ClickHouse Keeper, which quorate only checks",
            instead,
        ))
    }

    pub fn new(rule: RefusalRule, why: impl Into<String>, instead: impl Into<Advice>) -> Refusal {
        Refusal {
            rule,
            why: why.into(),
            instead: instead.into(),
            unproven: Vec::new(),
            stopped: None,
            others: Vec::new(),
        }
    }

    /// This one, and the others.
    pub fn list_reasons(&self) -> impl Iterator<Item = &Refusal> {
        std::iter::once(self).chain(&self.others)
    }

    /// The advice of each reason. A command that it repeats has the options that the other reasons ask for, so one more try is
    /// enough.
    pub fn list_advice(&self) -> Vec<Advice> {
        let complete = |(at, reason): (usize, &Refusal)| {
            let mut advice = reason.instead.clone();
            let others = self
                .list_reasons()
                .enumerate()
                // That the backup of another cluster is wanted must not come along with other advice.
                .filter(|(other, reason)| *other != at && reason.rule != RefusalRule::OtherCluster);
            others
                .filter_map(|(_, other)| other.instead.find_repeat())
                .for_each(|repeat| advice.add_to_repeats(repeat));
            advice
        };
        self.list_reasons().enumerate().map(complete).collect()
    }

    pub(crate) fn add(&mut self, mut next: Refusal) {
        let others = std::mem::take(&mut next.others);
        for one in std::iter::once(next).chain(others) {
            if self.list_reasons().all(|known| known.why != one.why) {
                self.others.push(one);
            }
        }
    }

    /// One refusal for checks that do not depend on each other.
    pub(crate) fn join(results: impl IntoIterator<Item = Result<(), Refusal>>) -> Result<(), Refusal> {
        let mut refusals = results.into_iter().filter_map(Result::err);
        let Some(mut first) = refusals.next() else { return Ok(()) };
        refusals.for_each(|next| first.add(next));
        Err(first)
    }

    pub(crate) fn unsupported(why: impl Into<String>) -> Refusal {
        Refusal::new(RefusalRule::Unsupported, why, "Recover by hand: see the etcd runbook.")
    }
}

/// Several reasons are numbered, and so is what to do about each.
impl From<Refusal> for Failure {
    fn from(refusal: Refusal) -> Failure {
        if refusal.others.is_empty() {
            return Failure::refused(refusal.why).hint(refusal.instead);
        }
        let reasons: Vec<String> = (1..)
            .zip(refusal.list_reasons())
            .map(|(number, reason)| format!("({number}) {}", reason.why))
            .collect();
        (1..)
            .zip(refusal.list_advice())
            .fold(Failure::refused(reasons.join("; ")), |failure, (number, advice)| {
                failure.hint(Advice::from(format!("({number})")).and(advice))
            })
    }
}
