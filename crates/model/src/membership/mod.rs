//! Effect of a membership change on the quorum, computed before the change. Every command that changes the membership
//! uses this guard.

mod guard;
#[cfg(test)]
mod tests;

pub use guard::{forecast_change, has_same_urls};

use crate::advice::Advice;
use crate::facts::{CommonFacts, Member, Observed, Role};
use crate::quorum;
use serde::{Deserialize, Serialize};

/// One change of the membership. Members are identified by their hex id, because a name can be reused.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum MembershipChange {
    /// Add a member.
    Add {
        /// Its name; `null` if not known yet.
        name: Option<String>,
        /// Its peer URLs.
        peer_urls: Vec<String>,
        /// Whether it joins without a vote.
        learner: bool,
    },
    /// Remove a member permanently.
    Remove {
        /// Hex id.
        id: String,
    },
    /// Make a learner a voter.
    Promote {
        /// Hex id.
        id: String,
    },
    /// Move leadership to another voter.
    MoveLeader {
        /// Hex id of the new leader.
        id: String,
    },
    /// Give a member other peer URLs.
    Update {
        /// Hex id.
        id: String,
        /// Its new peer URLs.
        peer_urls: Vec<String>,
    },
}

impl MembershipChange {
    /// The hex id of the member it is about; `None` for one that has none yet.
    pub fn id(&self) -> Option<&str> {
        match self {
            MembershipChange::Add { .. } => None,
            MembershipChange::Remove { id }
            | MembershipChange::Promote { id }
            | MembershipChange::Update { id, .. }
            | MembershipChange::MoveLeader { id } => Some(id),
        }
    }
}

/// Result of a change.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ChangeOutcome {
    /// Not tried.
    NotTried,
    /// Done, and confirmed by the cluster.
    Done,
    /// Nothing to do: the cluster was already in this state.
    Nothing,
    /// The server becomes a member by itself when it starts.
    OnStart,
    /// Refused, by quorate or by the server; nothing was changed.
    Refused,
    /// No answer; the cluster does not show the change yet.
    InDoubt,
    /// The request could not be sent; nothing was changed.
    Failed,
}

/// The numbers that decide whether a cluster can write.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, schemars::JsonSchema)]
pub struct VoterCounts {
    /// Number of voters.
    pub voters: usize,
    /// Number of voters that must agree.
    pub needed: usize,
    /// Number of voters that have ever started.
    pub started: usize,
    /// Number of voters that are serving, as seen from this machine.
    pub serving: usize,
    /// Number of further failures before writes stop; if negative, the number of missing voters.
    pub margin: i64,
    /// Number of members without a vote.
    pub learners: usize,
}

impl VoterCounts {
    /// Counts the voters of the cluster in its present state.
    pub fn from_facts(facts: &CommonFacts) -> VoterCounts {
        let quorum = quorum::assess_quorum(facts);
        VoterCounts {
            voters: quorum.voters,
            needed: quorum.needed,
            started: facts.voters().filter(|m| m.started).count(),
            serving: quorum.serving,
            margin: quorum.serving as i64 - quorum.needed as i64,
            learners: facts.members.len() - quorum.voters,
        }
    }
}

/// Effect of a change, and whether it is allowed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, schemars::JsonSchema)]
pub struct ChangeForecast {
    /// Before the change.
    pub before: VoterCounts,
    /// Directly after the change: a new member has not started yet.
    pub after: VoterCounts,
    /// A change that must come first: a leader transfers leadership before it is removed.
    pub first: Option<MembershipChange>,
    /// Whether the change is allowed.
    pub verdict: ChangeVerdict,
}

/// Whether a change is allowed. A change that would make the cluster lose quorum is always refused.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, schemars::JsonSchema)]
#[serde(tag = "is", rename_all = "kebab-case")]
pub enum ChangeVerdict {
    /// Allowed.
    Allowed {
        /// Notes to read before you confirm, as sentences.
        notes: Vec<String>,
    },
    /// Nothing to do: the cluster is already in this state.
    Nothing {
        /// The reason, as a lower-case phrase.
        why: String,
    },
    /// Refused.
    Refused {
        /// The reason, as a lower-case phrase.
        why: String,
        /// What to do instead, as a sentence.
        instead: Advice,
    },
}

impl ChangeVerdict {
    /// What it advises, for commands to be completed in.
    pub fn advice_mut(&mut self) -> Option<&mut Advice> {
        match self {
            ChangeVerdict::Allowed { .. } | ChangeVerdict::Nothing { .. } => None,
            ChangeVerdict::Refused { instead, .. } => Some(instead),
        }
    }
}

/// Members with this id or name. More than one means that the argument is ambiguous.
pub fn find_members<'a>(facts: &'a CommonFacts, word: &str) -> Vec<&'a Member> {
    let id = word.strip_prefix("0x").unwrap_or(word).trim_start_matches('0').to_lowercase();
    let is_it = |m: &&Member| !word.is_empty() && (m.name == word || (!id.is_empty() && m.id == id));
    facts.members.iter().filter(is_it).collect()
}

/// One of several changes, as it looks when those before it are made.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PlannedChange {
    pub change: MembershipChange,
    /// The member's name, or its id where it has none.
    pub member: String,
    pub forecast: ChangeForecast,
}

/// Plans changes in this order, with required earlier steps, and judges each as if the previous ones were done.
pub fn plan_changes(facts: &CommonFacts, changes: &[MembershipChange]) -> Vec<PlannedChange> {
    let mut facts = facts.clone();
    let mut planned = Vec::new();
    for change in changes {
        let judged = plan_step(&facts, change);
        if let Some(first) = &judged.forecast.first {
            planned.push(plan_step(&facts, first));
            facts = simulate_change(&facts, first);
        }
        facts = simulate_change(&facts, change);
        planned.push(judged);
    }
    planned
}

fn plan_step(facts: &CommonFacts, change: &MembershipChange) -> PlannedChange {
    let member = match change {
        MembershipChange::Add { name, peer_urls, .. } => {
            name.clone().or_else(|| peer_urls.first().cloned()).unwrap_or_default()
        }
        MembershipChange::Remove { id }
        | MembershipChange::Promote { id }
        | MembershipChange::Update { id, .. }
        | MembershipChange::MoveLeader { id } => {
            facts.find_member(id).map_or_else(|| id.clone(), Member::label)
        }
    };
    PlannedChange { change: change.clone(), member, forecast: forecast_change(facts, change) }
}

/// The cluster as it will be right after `change`, everything else staying as it is.
pub fn simulate_change(facts: &CommonFacts, change: &MembershipChange) -> CommonFacts {
    let mut facts = facts.clone();
    match change {
        MembershipChange::Add { name, peer_urls, learner } => facts.members.push(Member {
            name: name.clone().unwrap_or_default(),
            peer_urls: peer_urls.clone(),
            voter: !learner,
            ..Member::default()
        }),
        MembershipChange::Remove { id } => facts.members.retain(|m| m.id != *id),
        MembershipChange::Promote { id } => {
            for member in facts.members.iter_mut().filter(|m| m.id == *id) {
                member.voter = true;
                member.role = Role::Follower;
            }
        }
        MembershipChange::MoveLeader { id } => set_leader(&mut facts, id),
        MembershipChange::Update { id, peer_urls } => {
            facts.members.iter_mut().filter(|m| m.id == *id).for_each(|m| m.peer_urls.clone_from(peer_urls));
        }
    }
    facts
}

fn set_leader(facts: &mut CommonFacts, id: &str) {
    for member in facts.members.iter_mut().filter(|m| m.reachable) {
        member.leader = Observed::Known(Some(id.to_owned()));
        if member.voter {
            member.role = if member.id == id { Role::Leader } else { Role::Follower };
        }
    }
}
