//! One change of the members: it is repeated until the servers are ready, and then looked for in the member list. A change without
//! an answer is in doubt, because only the cluster knows whether it was made.

use super::supervisor::Supervisor;
use crate::advice::advice;
use crate::backend::membership::{ListedMembers, MemberChangeError, Membership, NewMember};
use crate::backend::{Backend, ObserveOptions, choose_voter};
use crate::consent::Consent;
use crate::diagnostic;
use crate::facts::{Facts, Role, Trouble, TroubleKind};
use crate::failure::Failure;
use crate::membership::{self, ChangeOutcome, ChangeVerdict, MembershipChange};
use crate::quorum;
use crate::suggest::suggest_command;
use crate::target::Target;
use crate::transport::Deadline;
use std::time::Duration;

/// One call may take as long as the server itself waits for a proposal (etcd: 5 s and two election timeouts), and more.
const CALL_TIMEOUT: Duration = Duration::from_secs(10);

/// Between two questions to a server that is not ready.
pub const RETRY_INTERVAL: Duration = Duration::from_millis(300);

/// For how long a change without an answer is looked for.
pub(super) const CONFIRM_TIMEOUT: Duration = Duration::from_secs(10);

/// A server that still refuses after this, twice etcd's health interval, while a voter is down, refuses because of it.
const DEAD_VOTER_TIMEOUT: Duration = Duration::from_secs(10);

/// Minimum interval between progress lines with the same reason.
const REMINDER_INTERVAL: Duration = Duration::from_secs(5);

pub struct ChangeExecution<'a> {
    pub target: &'a Target,
    pub backend: &'a dyn Backend,
    pub api: &'a dyn Membership,
    pub supervisor: &'a dyn Supervisor,
    pub look: &'a ObserveOptions,
    /// The id that the cluster reported when the change was confirmed.
    pub cluster_id: Option<&'a str>,
    pub consent: &'a Consent,
    pub timeout: Duration,
    /// For how long a change without an answer is looked for.
    pub settle: Duration,
}

/// How a change that was asked for has ended.
#[derive(Debug)]
pub struct ChangeResult {
    pub change: MembershipChange,
    pub took_ms: f64,
    pub end: Result<MadeChange, ChangeFailure>,
}

#[derive(Debug)]
pub struct MadeChange {
    /// Who is a member afterwards.
    pub members: ListedMembers,
    /// The id of a member that was added.
    pub id: Option<String>,
}

#[derive(Debug)]
pub struct ChangeFailure {
    pub outcome: ChangeOutcome,
    pub failure: Failure,
}

fn refuse<T>(failure: Failure) -> Result<T, ChangeFailure> {
    Err(ChangeFailure { outcome: ChangeOutcome::Refused, failure })
}

fn fail<T>(failure: Failure) -> Result<T, ChangeFailure> {
    Err(ChangeFailure { outcome: ChangeOutcome::Failed, failure })
}

impl ChangeExecution<'_> {
    /// Asks until it is done. A finding that forbids one of the `later` changes stops this one.
    pub async fn make_change(
        &self,
        change: &MembershipChange,
        later: &[MembershipChange],
    ) -> Result<MadeChange, ChangeFailure> {
        let remaining = [std::slice::from_ref(change), later].concat();
        let deadline = Deadline::after(self.timeout);
        let mut last_notice = None;
        loop {
            let facts = self.observe().await;
            if self.supervisor.is_interrupted() {
                return fail(Failure::failed("interrupted; nothing was changed"));
            }
            if self.is_needless(change, &facts)? {
                return Ok(MadeChange { members: facts.common.listed_members(), id: None });
            }
            if let Some(why) = self.supervisor.find_forbidding_finding(&facts, &remaining) {
                self.wait_before_retry(deadline, &why, None, &mut last_notice).await?;
                continue;
            }
            let through = self.choose_endpoint(&facts, change)?;
            let why = match self.request_change(change, &through).await {
                Ok(()) => {
                    let why = "the server accepted the change, but the member list does not show it";
                    return self.wait_for_change(change, &through, why.to_owned()).await;
                }
                Err(MemberChangeError::InDoubt(trouble)) => {
                    self.supervisor.notify(&format!(
                        "no clear answer ({trouble}): checking whether the change was made"
                    ));
                    let why = format!(
                        "in doubt: {trouble}; the change cannot be seen in the cluster so far, but it may still come"
                    );
                    return self.wait_for_change(change, &through, why).await;
                }
                Err(MemberChangeError::Refused(why)) => {
                    // Autopilot can also come between the look and the request.
                    if matches!(change, MembershipChange::Remove { .. })
                        && let Some(made) =
                            self.find_change(change, &through, Deadline::after(CALL_TIMEOUT)).await
                    {
                        return Ok(MadeChange { id: None, ..made });
                    }
                    return refuse(Failure::refused(format!(
                        "the server refuses: {why}; nothing was changed"
                    )));
                }
                Err(MemberChangeError::NotAsked(trouble)) if is_credentials_error(&trouble) => {
                    let failure = Failure::failed(format!("{through}: {trouble}; nothing was changed"));
                    return fail(failure.hint(facts.common.backend.profile().words.membership_login));
                }
                Err(MemberChangeError::NotAsked(trouble)) => format!("{through}: {trouble}"),
                Err(MemberChangeError::NotYet(why)) => self.retry_or_refuse(change, &facts, why, deadline)?,
            };
            let progress = match change {
                MembershipChange::Promote { id } => self.api.learner_progress(&facts, id),
                _ => None,
            };
            self.wait_before_retry(deadline, &why, progress, &mut last_notice).await?;
        }
    }

    async fn observe(&self) -> Facts {
        self.backend.observe(&ObserveOptions { now: self.supervisor.now(), ..self.look.clone() }).await
    }

    /// The cluster may have changed during the confirmation or the wait for its servers.
    fn is_needless(&self, change: &MembershipChange, facts: &Facts) -> Result<bool, ChangeFailure> {
        let common = &facts.common;
        if self.cluster_id.zip(common.cluster_ids.first()).is_some_and(|(then, now)| then != now) {
            return refuse(Failure::refused("the endpoints now belong to another cluster"));
        }
        // Consul's autopilot removes a dead server by itself.
        if let MembershipChange::Remove { id } = change
            && common.find_member(id).is_none()
            && quorum::assess_quorum(common).state.is_serving()
        {
            return Ok(true);
        }
        match membership::forecast_change(common, change).verdict {
            ChangeVerdict::Allowed { .. } => Ok(false),
            ChangeVerdict::Nothing { .. } => Ok(true),
            ChangeVerdict::Refused { why, instead } => refuse(Failure::refused(why).hint(instead)),
        }
    }

    /// What the server says while it is not ready; ends the waiting where it would never end.
    fn retry_or_refuse(
        &self,
        change: &MembershipChange,
        facts: &Facts,
        why: String,
        deadline: Deadline,
    ) -> Result<String, ChangeFailure> {
        let dead = facts.common.voters().find(|m| !m.reachable).map(|m| m.label());
        let waited = self.timeout.saturating_sub(deadline.remaining());
        match dead {
            Some(dead) if matches!(change, MembershipChange::Add { .. }) && waited > DEAD_VOTER_TIMEOUT => {
                let message = format!("the server refuses: {why}, and {dead} is down; nothing was changed");
                let remove = suggest_command("member remove", self.target, &[&dead]);
                refuse(Failure::refused(message).hint(advice!(
                    "start {dead}, or remove it first: {remove}",
                    dead,
                    remove
                )))
            }
            _ => Ok(why),
        }
    }

    /// Says why, at once if the reason is new, and waits for a moment; fails when the time is up.
    async fn wait_before_retry(
        &self,
        deadline: Deadline,
        why: &str,
        progress: Option<String>,
        last_notice: &mut Option<(String, Deadline)>,
    ) -> Result<(), ChangeFailure> {
        if last_notice.as_ref().is_none_or(|(last, until)| last != why || until.remaining().is_zero()) {
            let progress = progress.map_or_else(String::new, |progress| format!("; {progress}"));
            self.supervisor.notify(&format!("waiting: {why}{progress}"));
            *last_notice = Some((why.to_owned(), Deadline::after(REMINDER_INTERVAL)));
        }
        if deadline.remaining().is_zero() {
            let waited = humantime::format_duration(self.timeout);
            let failure = Failure::refused(format!("not ready within {waited}: {why}; nothing was changed"));
            return refuse(failure.hint("give it more time with --timeout"));
        }
        diagnostic::pause(RETRY_INTERVAL).await;
        Ok(())
    }

    async fn request_change(
        &self,
        change: &MembershipChange,
        through: &str,
    ) -> Result<(), MemberChangeError> {
        let ChangeExecution { api, consent, .. } = *self;
        let deadline = Deadline::after(CALL_TIMEOUT);
        match change {
            MembershipChange::Add { name, peer_urls, learner } => {
                let member = NewMember { peer_urls, learner: *learner };
                let name = name.as_deref().unwrap_or_default();
                api.add_named_member(consent, through, name, member, deadline).await.map(drop)
            }
            MembershipChange::Remove { id } => api.remove_member(consent, through, id, deadline).await,
            MembershipChange::Promote { id } => api.promote_learner(consent, through, id, deadline).await,
            MembershipChange::MoveLeader { id } => api.move_leader(consent, through, id, deadline).await,
            MembershipChange::Update { id, peer_urls } => {
                api.update_member(consent, through, id, peer_urls, deadline).await
            }
        }
    }

    /// Looks until the cluster shows the change, and no longer than `settle`. Whatever the server answered, that decides.
    async fn wait_for_change(
        &self,
        change: &MembershipChange,
        through: &str,
        if_unseen: String,
    ) -> Result<MadeChange, ChangeFailure> {
        let deadline = Deadline::after(self.settle);
        while !deadline.remaining().is_zero() {
            if let Some(made) = self.find_change(change, through, deadline).await {
                return Ok(made);
            }
            diagnostic::pause(RETRY_INTERVAL).await;
        }
        let list = suggest_command("member list", self.target, &[]);
        let failure =
            Failure::failed(if_unseen).hint(advice!("check the members before you try again: {list}", list));
        Err(ChangeFailure { outcome: ChangeOutcome::InDoubt, failure })
    }

    async fn find_change(
        &self,
        change: &MembershipChange,
        through: &str,
        deadline: Deadline,
    ) -> Option<MadeChange> {
        if let MembershipChange::MoveLeader { id } = change {
            let facts = self.observe().await;
            let leads = facts.common.find_member(id).is_some_and(|m| m.role == Role::Leader);
            return leads.then(|| MadeChange { members: facts.common.listed_members(), id: None });
        }
        let members = self.list_members(through, deadline).await?;
        Some(MadeChange { id: Some(find_change_in_list(change, &members)?), members })
    }

    /// Queries the member that received the change; if it does not answer, another one.
    async fn list_members(&self, through: &str, deadline: Deadline) -> Option<ListedMembers> {
        if let Ok(members) = self.api.list_members(through, deadline.limited_to(self.look.timeout)).await {
            return Some(members);
        }
        let facts = self.observe().await;
        let other = choose_voter(self.backend, &facts, false)?.endpoint.clone()?;
        self.api.list_members(&other, deadline.limited_to(self.look.timeout)).await.ok()
    }

    /// The member to send changes to: the leader, because only it knows the progress of all members; else any voter
    /// that answers.
    fn choose_endpoint(&self, facts: &Facts, change: &MembershipChange) -> Result<String, ChangeFailure> {
        let by_leader = matches!(change, MembershipChange::MoveLeader { .. });
        let member = choose_voter(self.backend, facts, by_leader);
        let receives_login = |url: &&String| self.backend.sends_credentials_to(url);
        let own = member.and_then(|m| m.endpoint.as_ref());
        // If only a load balancer was given, the addresses of the members may not receive the login.
        let shared = facts.common.endpoints.iter().filter(|e| e.is_shared() && !by_leader).map(|e| &e.url);
        match own.into_iter().chain(shared).find(receives_login).or(own) {
            Some(endpoint) => Ok(endpoint.clone()),
            None => fail(Failure::failed("no voter can be reached from here; nothing was changed")),
        }
    }
}

/// The id of the member that the change is about, if the list shows the change. No list shows who leads.
pub(super) fn find_change_in_list(change: &MembershipChange, members: &ListedMembers) -> Option<String> {
    let (id, is_shown) = match change {
        MembershipChange::Add { peer_urls, .. } => {
            (members.iter().find(|(_, m)| m.peer_urls.iter().any(|url| peer_urls.contains(url)))?.0, true)
        }
        MembershipChange::Remove { id } => (id, !members.contains_key(id)),
        MembershipChange::Promote { id } => (id, members.get(id)?.voter),
        MembershipChange::Update { id, peer_urls } => {
            (id, membership::has_same_urls(&members.get(id)?.peer_urls, peer_urls))
        }
        MembershipChange::MoveLeader { id } => (id, false),
    };
    is_shown.then(|| id.clone())
}

fn is_credentials_error(trouble: &Trouble) -> bool {
    matches!(trouble.kind, TroubleKind::Unauthenticated | TroubleKind::PermissionDenied)
}
