//! Makes changes: checks them, shows them, asks for consent, repeats them until the servers are ready, and then looks
//! for them in the member list. A change without an answer is in doubt, because only the cluster knows whether it was
//! made.

use super::change::ChangeOptions;
use super::plan::plan_changes;
use super::wait_notice::WaitNotice;
use super::{OBSERVE_TIMEOUT, ObservedCluster, observe_options};
use crate::backend::choose_voter;
use crate::backend::membership::{JoinSettings, ListedMembers, MemberChangeError, Membership, NewMember};
use crate::cli::{Context, OutputFormat, block_on};
use crate::consent::{Consent, ConsentRequest};
use crate::facts::{BackendKind, Facts, Role, Trouble, TroubleKind};
use crate::failure::{Failure, FailureKind};
use crate::guards;
use crate::membership::{self, ChangeVerdict, MembershipChange};
use crate::render::{self, escape};
use crate::report::membership::{ChangeOutcome, ChangeReport, ChangeStepReport, StartReport};
use crate::suggest::suggest_command;
use crate::transport::Deadline;
use crate::{interrupt, quote};
use std::time::Duration;

/// What the user ordered.
pub(super) struct ChangeRequest<'a> {
    pub(super) changes: &'a [MembershipChange],
    /// What must be typed to confirm.
    pub(super) word: &'a str,
    pub(super) how: &'a ChangeOptions,
}

/// One call may take as long as the server itself waits for a proposal (etcd: 5 s and two election timeouts), and more.
const CALL_TIMEOUT: Duration = Duration::from_secs(10);

/// Between two questions to a server that is not ready.
pub(super) const RETRY_INTERVAL: Duration = Duration::from_millis(300);

/// For how long a change without an answer is looked for.
const CONFIRM_TIMEOUT: Duration = Duration::from_secs(10);

/// A server that still refuses after this, twice etcd's health interval, while a voter is down, refuses because of it.
const DEAD_VOTER_TIMEOUT: Duration = Duration::from_secs(10);

pub(super) fn execute_changes(
    subject: &ObservedCluster,
    order: &ChangeRequest<'_>,
    context: &Context,
) -> Result<u8, Failure> {
    let Some(api) = subject.backend.membership() else {
        let name = subject.target.backend.name();
        return Err(Failure::usage(format!("quorate cannot change the membership of {name}")));
    };
    let facts = &subject.facts;
    let planned = block_on(plan_changes(subject, api, order.changes, context))?;
    let mut report = ChangeReport::new(facts.taken_at, facts, &planned, order.how.dry_run);
    report.advice_mut().for_each(|advice| context.complete_advice(advice, &subject.target));
    let allowed = report.first_refusal().is_none();
    if allowed && api.joins_when_started() {
        report.steps.iter_mut().filter(|step| is_addition(step)).for_each(|step| {
            step.outcome = ChangeOutcome::OnStart;
        });
    }
    if allowed && (order.how.dry_run || api.joins_when_started()) {
        report.start = start_instructions(api, order.changes, &facts.common.listed_members());
    }
    if order.how.output == OutputFormat::Table {
        context.print_page(|page| render::write_change_plan(&report, page))?;
    }
    let done = match report.first_refusal() {
        Some((why, instead)) => Err(Failure::refused(why).hint(instead)),
        None if order.how.dry_run || has_nothing_to_do(&report) => Ok(()),
        None => Consent::obtain(confirmation_question(order), |prompt| context.prompt(prompt))
            .map_err(Failure::from)
            .and_then(|consent| {
                interrupt::catch_ctrl_c_and_term();
                let work = ChangeExecution {
                    subject,
                    api,
                    consent: &consent,
                    timeout: order.how.timeout,
                    settle: CONFIRM_TIMEOUT,
                    is_interrupted: &interrupt::is_requested,
                    context,
                };
                block_on(work.run_steps(&mut report))?
            }),
    };
    if done.is_err() && report.steps.iter().any(|step| step.outcome == ChangeOutcome::OnStart) {
        report.start = None;
    }
    context.answer(order.how.output, &report, |page| render::write_change_outcome(&report, page))?;
    done.map(|()| 0)
}

fn confirmation_question<'a>(order: &ChangeRequest<'a>) -> ConsentRequest<'a> {
    ConsentRequest {
        what: "This changes the members of the cluster, as shown above.",
        word: order.word,
        yes: order.how.yes,
    }
}

fn has_nothing_to_do(report: &ChangeReport) -> bool {
    report.steps.iter().all(|step| is_settled(step.outcome))
}

fn is_settled(outcome: ChangeOutcome) -> bool {
    matches!(outcome, ChangeOutcome::Nothing | ChangeOutcome::OnStart)
}

fn is_addition(step: &ChangeStepReport) -> bool {
    matches!(step.change, MembershipChange::Add { .. })
}

fn start_instructions(
    api: &dyn Membership,
    changes: &[MembershipChange],
    members: &ListedMembers,
) -> Option<StartReport> {
    let mut members = members.clone();
    for change in changes {
        match change {
            MembershipChange::Remove { id } => drop(members.remove(id)),
            MembershipChange::Add { name, peer_urls, .. } => {
                let joining = api.join_settings(&members, name.as_deref().unwrap_or_default(), peer_urls);
                let JoinSettings { arguments, environment, files, remember } = joining;
                return Some(StartReport { arguments, environment, files, remember });
            }
            MembershipChange::Promote { .. } | MembershipChange::MoveLeader { .. } => {}
        }
    }
    None
}

struct ChangeExecution<'a> {
    subject: &'a ObservedCluster,
    api: &'a dyn Membership,
    consent: &'a Consent,
    timeout: Duration,
    /// For how long a change without an answer is looked for.
    settle: Duration,
    is_interrupted: &'a dyn Fn() -> bool,
    context: &'a Context,
}

/// How asking for one change ended, when it did not end well.
struct StepFailure {
    outcome: ChangeOutcome,
    failure: Failure,
}

impl StepFailure {
    fn new(outcome: ChangeOutcome, failure: Failure) -> StepFailure {
        StepFailure { outcome, failure }
    }
}

impl ChangeExecution<'_> {
    async fn run_steps(&self, report: &mut ChangeReport) -> Result<(), Failure> {
        let mut changed = false;
        let changes: Vec<MembershipChange> = report.steps.iter().map(|step| step.change.clone()).collect();
        for at in 0..report.steps.len() {
            let began = Deadline::after(Duration::ZERO);
            let step = &mut report.steps[at];
            if is_settled(step.outcome) {
                continue;
            }
            match self.run_step(step, &changes[at..]).await {
                Ok(members) => {
                    step.took_ms = Some(began.elapsed_ms());
                    changed |= step.outcome == ChangeOutcome::Done
                        && !matches!(step.change, MembershipChange::MoveLeader { .. });
                    if matches!(step.change, MembershipChange::Add { .. }) {
                        report.start =
                            start_instructions(self.api, std::slice::from_ref(&step.change), &members);
                    }
                }
                Err(stop) => {
                    step.took_ms = Some(began.elapsed_ms());
                    step.outcome = stop.outcome;
                    step.why = Some(stop.failure.message.clone());
                    return Err(if changed {
                        self.incomplete_replacement(step, stop.failure)
                    } else {
                        stop.failure
                    });
                }
            }
        }
        Ok(())
    }

    /// The dead member is removed, but its replacement is not added yet.
    fn incomplete_replacement(&self, step: &ChangeStepReport, failure: Failure) -> Failure {
        let MembershipChange::Add { name: Some(name), peer_urls, .. } = &step.change else { return failure };
        let urls = quote::shell_join(&[format!("--peer-urls={}", peer_urls.join(","))]);
        let add = suggest_command(&format!("member add {urls}"), &self.subject.target, &[name]);
        Failure {
            kind: FailureKind::Resumable,
            message: format!("removed, but its replacement is not added: {}", failure.message),
            hints: failure.hints,
        }
        .hint(format!("continue with `{}`", add))
    }

    /// Asks until it is done; then who is a member. `remaining`: this change and those after it.
    async fn run_step(
        &self,
        step: &mut ChangeStepReport,
        remaining: &[MembershipChange],
    ) -> Result<ListedMembers, StepFailure> {
        let deadline = Deadline::after(self.timeout);
        let mut waiting = WaitNotice::default();
        loop {
            let facts = self.subject.backend.observe(&observe_options(self.context)).await;
            if (self.is_interrupted)() {
                let failure = Failure::failed("interrupted; nothing was changed");
                return Err(StepFailure::new(ChangeOutcome::Failed, failure));
            }
            let then = &self.subject.facts.common.cluster_ids;
            let now = &facts.common.cluster_ids;
            if !now.is_empty() && now != then {
                let failure = Failure::refused("the endpoints now belong to another cluster");
                return Err(StepFailure::new(ChangeOutcome::Refused, failure));
            }
            // The cluster may have changed during the confirmation or the wait for its servers.
            match membership::forecast_change(&facts.common, &step.change).verdict {
                ChangeVerdict::Allowed { .. } => {}
                ChangeVerdict::Nothing { .. } => {
                    step.outcome = ChangeOutcome::Done;
                    return Ok(facts.common.listed_members());
                }
                ChangeVerdict::Refused { why, mut instead } => {
                    self.context.complete_advice(&mut instead, &self.subject.target);
                    return Err(StepFailure::new(
                        ChangeOutcome::Refused,
                        Failure::refused(why).hint(instead),
                    ));
                }
            }
            if let Some(finding) = guards::find_forbidding_finding(&facts, &self.subject.policy, remaining) {
                waiting.show_reason(&finding.why, None, self.context);
                self.wait_before_retry(deadline, &finding.why).await?;
                continue;
            }
            let through = self.choose_endpoint(&facts, &step.change)?;
            let setback = match self.request_change(&step.change, &through).await {
                Ok(id) => return self.confirm_change(step, &through, id).await,
                Err(setback) => setback,
            };
            let why = match setback {
                MemberChangeError::InDoubt(trouble) => {
                    return self.resolve_doubt(step, &through, &trouble).await;
                }
                MemberChangeError::Refused(why) => {
                    let failure = Failure::refused(format!("the server refuses: {why}; nothing was changed"));
                    return Err(StepFailure::new(ChangeOutcome::Refused, failure));
                }
                MemberChangeError::NotAsked(trouble) if is_credentials_error(&trouble) => {
                    let failure = Failure::failed(format!("{through}: {trouble}; nothing was changed"))
                        .hint(required_login(facts.common.backend));
                    return Err(StepFailure::new(ChangeOutcome::Failed, failure));
                }
                MemberChangeError::NotAsked(trouble) => format!("{through}: {trouble}"),
                MemberChangeError::NotYet(why) => self.retry_or_refuse(step, &facts, why, deadline)?,
            };
            waiting.show_reason(&why, self.describe_progress(step, &facts), self.context);
            self.wait_before_retry(deadline, &why).await?;
        }
    }

    /// What the server says while it is not ready; ends the waiting where it would never end.
    fn retry_or_refuse(
        &self,
        step: &ChangeStepReport,
        facts: &Facts,
        why: String,
        deadline: Deadline,
    ) -> Result<String, StepFailure> {
        let dead = facts.common.voters().find(|m| !m.reachable).map(|m| m.label());
        let waited = self.timeout.saturating_sub(deadline.remaining());
        match dead {
            Some(dead)
                if matches!(step.change, MembershipChange::Add { .. }) && waited > DEAD_VOTER_TIMEOUT =>
            {
                let failure = Failure::refused(format!(
                    "the server refuses: {why}, and {dead} is down; nothing was changed"
                ));
                Err(StepFailure::new(
                    ChangeOutcome::Refused,
                    failure.hint(format!(
                        "start {dead}, or remove it first: `{}`",
                        suggest_command("member remove", &self.subject.target, &[&dead])
                    )),
                ))
            }
            _ => Ok(why),
        }
    }

    fn describe_progress(&self, step: &ChangeStepReport, facts: &Facts) -> Option<String> {
        match &step.change {
            MembershipChange::Promote { id } => self.api.learner_progress(facts, id),
            _ => None,
        }
    }

    /// Waits for a moment; fails when the time is up.
    async fn wait_before_retry(&self, deadline: Deadline, why: &str) -> Result<(), StepFailure> {
        if deadline.remaining().is_zero() {
            let waited = humantime::format_duration(self.timeout);
            let failure = Failure::refused(format!("not ready within {waited}: {why}; nothing was changed"));
            return Err(StepFailure::new(
                ChangeOutcome::Refused,
                failure.hint("give it more time with --timeout"),
            ));
        }
        tokio::time::sleep(RETRY_INTERVAL).await;
        Ok(())
    }

    async fn request_change(
        &self,
        change: &MembershipChange,
        through: &str,
    ) -> Result<Option<String>, MemberChangeError> {
        let api = self.api;
        let consent = self.consent;
        let deadline = Deadline::after(CALL_TIMEOUT);
        match change {
            MembershipChange::Add { name, peer_urls, learner } => {
                let member = NewMember { peer_urls, learner: *learner };
                let name = name.as_deref().unwrap_or_default();
                return api.add_named_member(consent, through, name, member, deadline).await.map(Some);
            }
            MembershipChange::Remove { id } => api.remove_member(consent, through, id, deadline).await?,
            MembershipChange::Promote { id } => api.promote_learner(consent, through, id, deadline).await?,
            MembershipChange::MoveLeader { id } => api.move_leader(consent, through, id, deadline).await?,
        }
        Ok(None)
    }

    /// The server said yes: the cluster must show it.
    async fn confirm_change(
        &self,
        step: &mut ChangeStepReport,
        through: &str,
        id: Option<String>,
    ) -> Result<ListedMembers, StepFailure> {
        step.id = id.filter(|id| !id.is_empty()).or_else(|| step.id.take());
        match self.wait_for_change(step, through).await {
            Some(members) => Ok(members),
            None => {
                let failure =
                    Failure::failed("the server accepted the change, but the member list does not show it");
                Err(StepFailure::new(ChangeOutcome::InDoubt, failure.hint(self.check_again_hint())))
            }
        }
    }

    /// Without an answer, the member list decides.
    async fn resolve_doubt(
        &self,
        step: &mut ChangeStepReport,
        through: &str,
        trouble: &Trouble,
    ) -> Result<ListedMembers, StepFailure> {
        self.context.notify(&format!(
            "no clear answer ({}): checking whether the change was made",
            escape(&trouble.to_string())
        ));
        match self.wait_for_change(step, through).await {
            Some(members) => Ok(members),
            None => {
                let failure = Failure::failed(format!(
                    "in doubt: {trouble}; the change cannot be seen in the cluster so far, but it may still come"
                ));
                Err(StepFailure::new(ChangeOutcome::InDoubt, failure.hint(self.check_again_hint())))
            }
        }
    }

    fn check_again_hint(&self) -> String {
        let list = suggest_command("member list", &self.subject.target, &[]);
        format!("check the members before you try again: `{list}`")
    }

    /// Looks until the cluster shows the change, and no longer than `settle`.
    async fn wait_for_change(&self, step: &mut ChangeStepReport, through: &str) -> Option<ListedMembers> {
        let deadline = Deadline::after(self.settle);
        while !deadline.remaining().is_zero() {
            if let Some((members, id)) = self.find_change(&step.change, through, deadline).await {
                step.id = id.or_else(|| step.id.take());
                step.outcome = ChangeOutcome::Done;
                return Some(members);
            }
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
        None
    }

    /// Who is a member, and whom the change was about, when the cluster shows it.
    async fn find_change(
        &self,
        change: &MembershipChange,
        through: &str,
        deadline: Deadline,
    ) -> Option<(ListedMembers, Option<String>)> {
        if let MembershipChange::MoveLeader { id } = change {
            let facts = self.subject.backend.observe(&observe_options(self.context)).await;
            let leads = facts.common.find_member(id).is_some_and(|m| m.role == Role::Leader);
            return leads.then(|| (facts.common.listed_members(), None));
        }
        let members = self.list_members(through, deadline).await?;
        let id = match change {
            MembershipChange::Add { peer_urls, .. } => Some(
                members.iter().find(|(_, m)| m.peer_urls.iter().any(|u| peer_urls.contains(u)))?.0.clone(),
            ),
            MembershipChange::Remove { id } => (!members.contains_key(id)).then_some(None)?,
            MembershipChange::Promote { id } => members.get(id).is_some_and(|m| m.voter).then_some(None)?,
            MembershipChange::MoveLeader { .. } => None,
        };
        Some((members, id))
    }

    /// Queries the member that received the change; if it does not answer, another one.
    async fn list_members(&self, through: &str, deadline: Deadline) -> Option<ListedMembers> {
        if let Ok(members) = self.api.list_members(through, deadline.limited_to(OBSERVE_TIMEOUT)).await {
            return Some(members);
        }
        let facts = self.subject.backend.observe(&observe_options(self.context)).await;
        let other = choose_voter(self.subject.backend.as_ref(), &facts, false)?.endpoint.clone()?;
        self.api.list_members(&other, deadline.limited_to(OBSERVE_TIMEOUT)).await.ok()
    }

    /// The member to send changes to: the leader, because only it knows the progress of all members; else any voter
    /// that answers.
    fn choose_endpoint(&self, facts: &Facts, change: &MembershipChange) -> Result<String, StepFailure> {
        let by_leader = matches!(change, MembershipChange::MoveLeader { .. });
        let member = choose_voter(self.subject.backend.as_ref(), facts, by_leader);
        let receives_login = |url: &&String| self.subject.backend.sends_credentials_to(url);
        let own = member.and_then(|m| m.endpoint.as_ref());
        // If only a load balancer was given, the addresses of the members may not receive the login.
        let shared = facts.common.endpoints.iter().filter(|e| e.is_shared() && !by_leader).map(|e| &e.url);
        own.into_iter().chain(shared).find(receives_login).or(own).cloned().ok_or_else(|| {
            let why = "no voter can be reached from here; nothing was changed";
            StepFailure::new(ChangeOutcome::Failed, Failure::failed(why))
        })
    }
}

fn required_login(backend: BackendKind) -> &'static str {
    match backend {
        BackendKind::Etcd => {
            "log in as root with --user and --password-file, or give a client certificate with CN=root"
        }
        BackendKind::Zookeeper => {
            "log in with --user and --password-file as the super user, or as a user with write permission on \
             /zookeeper/config"
        }
        BackendKind::Consul => "give a token with operator:write and agent:write with --token-file",
    }
}

fn is_credentials_error(trouble: &Trouble) -> bool {
    matches!(trouble.kind, TroubleKind::Unauthenticated | TroubleKind::PermissionDenied)
}

#[cfg(test)]
mod tests;
