//! Members of a cluster that serves, as a plan names them, and whether they are as it expects.

use super::driver::LiveDriver;
use super::operation::describe_sealed;
use super::supervisor::Delay;
use crate::error::{ErrorChain, format_err};
use crate::facts::{CommonFacts, Facts, Member, Observed, Role, TroubleKind};
use crate::quorum;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A member when the plan was made.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MemberRef {
    /// Its id; empty if no server reports it.
    pub id: String,
    /// Its name, else its id or address.
    pub name: String,
    /// Its client address; empty if it has none.
    pub endpoint: String,
    /// Whether it had a vote.
    pub voter: bool,
}

impl From<&Member> for MemberRef {
    fn from(member: &Member) -> MemberRef {
        let endpoint = member.endpoint.clone().unwrap_or_default();
        MemberRef { id: member.id.clone(), name: member.label(), endpoint, voter: member.voter }
    }
}

impl MemberRef {
    /// By its id, else by its name: a member that is replaced during a run gets another id.
    pub fn find<'a>(&self, facts: &'a CommonFacts) -> Option<&'a Member> {
        let by_id = facts.find_member(&self.id).filter(|_| !self.id.is_empty());
        let mut named = facts.members.iter().filter(|member| member.label() == self.name);
        by_id.or_else(|| named.next().filter(|_| named.next().is_none()))
    }

    pub(crate) fn check_others_have_quorum(&self, facts: &CommonFacts) -> Result<(), Delay> {
        let own = self.find(facts).map(|own| &own.id);
        match quorum::have_quorum(
            facts,
            quorum::list_serving_voters(facts).filter(|voter| Some(&voter.id) != own),
        ) {
            true => Ok(()),
            false => {
                Err(Delay::Surprise(format_err!("the other voters have no quorum without {}", self.name)))
            }
        }
    }

    /// The member, if it answers, follows a leader, and has the vote that it had.
    pub(crate) fn find_serving<'a>(&self, facts: &'a CommonFacts) -> Result<&'a Member, Delay> {
        let name = &self.name;
        let member = self
            .find(facts)
            .ok_or_else(|| Delay::Surprise(format_err!("{name} is not in the member list")))?;
        match &member.trouble {
            _ if !member.started => Err(Delay::Surprise(format_err!("{name} has never started"))),
            Some(trouble) if trouble.is_defragmenting() => {
                Err(Delay::Expected(format_err!("{name} is being defragmented")))
            }
            // Their names alone do not tell what to do.
            Some(trouble)
                if !member.reachable
                    && matches!(trouble.kind, TroubleKind::WrongService | TroubleKind::AddressUnknown) =>
            {
                Err(Delay::Surprise(format_err!("{name} does not answer: {}", trouble.detail)))
            }
            Some(trouble) if !member.reachable => {
                Err(Delay::Surprise(format_err!("{name} does not answer ({})", trouble.name())))
            }
            _ if !member.reachable => Err(Delay::Surprise(format_err!("{name} does not answer"))),
            _ if member.role == Role::Sealed => Err(Delay::Expected(ErrorChain::msg(describe_sealed(
                name,
                &self.endpoint,
                None,
                facts.workload.as_ref(),
            )))),
            _ if member.role == Role::Uninitialized => {
                Err(Delay::Surprise(format_err!("{name} has no data")))
            }
            _ if member.leader == Observed::Known(None) => {
                Err(Delay::Surprise(format_err!("{name} has no leader")))
            }
            _ if self.voter && !member.voter => Err(Delay::Expected(format_err!("{name} has no vote yet"))),
            _ => Ok(member),
        }
    }
}

/// The cluster has a quorum, and all these members serve.
pub(crate) fn check_members_serve<'a>(
    facts: &CommonFacts,
    members: impl IntoIterator<Item = &'a MemberRef>,
) -> Result<(), Delay> {
    members.into_iter().try_for_each(|member| member.find_serving(facts).map(drop))?;
    let quorum = quorum::assess_quorum(facts);
    if quorum.state.is_serving() { Ok(()) } else { Err(Delay::Surprise(ErrorChain::msg(quorum.why))) }
}

/// Waits for a member to have applied what the others had when it first answered. A busy cluster is always a little ahead.
#[derive(Default)]
pub(super) struct CatchUp {
    goal: Option<u64>,
}

impl CatchUp {
    pub(super) fn check(&mut self, facts: &Facts, member: &MemberRef) -> Result<(), Delay> {
        if let Some(sealed) = member.find(&facts.common).filter(|found| found.role == Role::Sealed) {
            let server = facts.native.vault().and_then(|vault| vault.find_answer(sealed));
            let why = describe_sealed(&member.name, &member.endpoint, server, facts.common.workload.as_ref());
            return Err(Delay::Expected(ErrorChain::msg(why)));
        }
        // A server answers only when it has read its data.
        let found =
            member.find_serving(&facts.common).map_err(|delay| Delay::Expected(delay.into_reason()))?;
        let applied = facts.list_applied();
        let name = &member.name;
        let own = applied.iter().find(|(id, _)| **id == found.id).map(|(_, own)| *own);
        let own = own.ok_or_else(|| Delay::Expected(format_err!("{name} is not reported as up to date")))?;
        let goal = *self.goal.get_or_insert(applied.iter().map(|(_, other)| *other).fold(own, u64::max));
        if own < goal {
            return Err(Delay::Expected(format_err!(
                "{name} is catching up: it is at {own}, and the others were at {goal}"
            )));
        }
        check_members_serve(&facts.common, [])
    }
}

impl LiveDriver {
    /// The facts, unless the addresses now lead to another cluster.
    pub(super) async fn observe_same_cluster(&self) -> Result<Facts, Delay> {
        let facts = self.observe_members().await;
        match (&self.cluster_id, facts.common.cluster_ids.first()) {
            (Some(planned), Some(found)) if planned != found => Err(Delay::Surprise(format_err!(
                "the endpoints now belong to cluster {found}, not {planned}"
            ))),
            _ => Ok(facts),
        }
    }

    /// The address of the leader if it takes the login, else that of another voter.
    pub(super) async fn find_voter_endpoint(&self) -> Result<String, ErrorChain> {
        self.wait_until(async || {
            let facts = self.observe_same_cluster().await?;
            check_members_serve(&facts.common, [])?;
            let voter = crate::backend::choose_voter(self.backend(), &facts, false);
            voter
                .and_then(|voter| voter.endpoint.clone())
                .ok_or_else(|| Delay::Surprise(format_err!("no voter answers")))
        })
        .await
    }
}
