//! The leadership moves before work on the leader. Who leads is looked up each time: it may have changed since the plan was made.

use super::MemberRef;
use super::driver::{LiveDriver, QUERY_TIMEOUT};
use super::supervisor::Delay;
use crate::backend::membership::{MemberChangeError, ProposedChange};
use crate::consent::Consent;
use crate::error::{ErrorChain, format_err};
use crate::facts::{Facts, Member, Role};
use crate::quorum;
use crate::transport::Deadline;

impl LiveDriver {
    /// A handover that fails costs only an election: the login may lack the right, or the successor may be slow.
    pub(super) async fn hand_over_before_stop(
        &self,
        member: &MemberRef,
        finished: &[MemberRef],
        consent: &Consent,
    ) -> Result<(), ErrorChain> {
        let Err(why) = self.hand_over(member, finished, consent).await else { return Ok(()) };
        if self.supervisor()?.is_interrupted() {
            return Err(why);
        }
        let others_can_elect = self
            .wait_until(async || member.check_others_have_quorum(&self.observe_same_cluster().await?.common));
        others_can_elect.await.map_err(|also| format_err!("{why}, and {also}"))?;
        let then = match self.backend().kind().profile().members.hands_over_at_stop {
            true => "it does so when it stops",
            false => "writes wait for an election when it stops",
        };
        self.supervisor()?.notify(&format!("{why}; {then}"));
        Ok(())
    }

    /// Does nothing if the member does not lead, has no successor, or if the system has no request for it. `finished`: members
    /// whose turn is over, so that one handover is enough.
    pub(super) async fn hand_over(
        &self,
        member: &MemberRef,
        finished: &[MemberRef],
        consent: &Consent,
    ) -> Result<(), ErrorChain> {
        let Some(api) = self.backend().membership() else { return Ok(()) };
        let supervisor = self.supervisor()?;
        let mut has_asked = false;
        let refusal = self.wait_until(async || {
            let facts = self.observe_same_cluster().await?;
            let Some(leader) = member.find(&facts.common).filter(|found| found.role == Role::Leader) else {
                return if has_asked {
                    super::member_ref::check_members_serve(&facts.common, [member])
                } else {
                    Ok(())
                }
                .map(|()| None);
            };
            let can_move = api.find_obstacle(&facts, ProposedChange::MoveLeader).is_none();
            let Some(successor) = choose_successor(&facts, leader, finished).filter(|_| can_move) else {
                return Ok(None);
            };
            if !std::mem::replace(&mut has_asked, true) {
                supervisor.notify(&format!("{} hands the leadership to {}", member.name, successor.label()));
            }
            let through = leader.endpoint.as_deref().unwrap_or_default();
            let why = match api
                .move_leader(consent, through, &successor.id, Deadline::after(QUERY_TIMEOUT))
                .await
            {
                Ok(()) => "it still leads".to_owned(),
                Err(MemberChangeError::NotYet(why)) => why,
                Err(MemberChangeError::InDoubt(trouble)) => trouble.to_string(),
                Err(MemberChangeError::NotAsked(trouble)) => return Ok(Some(trouble.to_string())),
                Err(MemberChangeError::Refused(why)) => return Ok(Some(why)),
            };
            Err(Delay::Surprise(ErrorChain::msg(why)))
        });
        match refusal.await {
            Ok(None) => Ok(()),
            Ok(Some(why)) => Err(format_err!("{} did not hand over the leadership: {why}", member.name)),
            Err(why) => Err(why.context(format!("{} did not hand over the leadership", member.name))),
        }
    }
}

fn choose_successor<'a>(facts: &'a Facts, leader: &Member, finished: &[MemberRef]) -> Option<&'a Member> {
    let applied = facts.list_applied();
    let others = quorum::list_serving_voters(&facts.common).filter(|voter| voter.id != leader.id);
    others.max_by_key(|voter| {
        let is_finished =
            finished.iter().any(|done| done.find(&facts.common).is_some_and(|m| m.id == voter.id));
        (is_finished, applied.iter().find(|(id, _)| **id == voter.id).map(|(_, index)| *index))
    })
}
