//! Operations and conditions of upkeep on the model, for one process of one operator.

use super::cluster::{Listing, Process, find_server};
use super::seen::{build_facts, build_start};
use super::{World, remember};
use crate::consent::Consent;
use crate::error::{ErrorChain, ErrorContext};
use crate::membership::{ChangeVerdict, MembershipChange, plan_changes};
use crate::plan::executor::{CheckResult, Driver, Gate, GateError};
use crate::plan::journal::{JournalLine, JournalRecord};
use crate::plan::{AnyCondition, AnyOperation, MemberRef, ServiceSpec, StartService};
use crate::start::{ExpectedData, StartScene, Starter, judge_start};
use crate::transport::Deadline;
use async_trait::async_trait;
use quorate_checks::guards::{find_forbidding_finding, find_restart_obstacle};
use quorate_model::policy::Policy;
use std::cell::Cell;
use std::path::Path;

pub(super) struct Laptop<'a> {
    pub(super) world: &'a World,
    pub(super) run: usize,
    /// How often the run had been taken over when this process began.
    pub(super) turn: usize,
    /// Moments before and after an action, until the laptop is lost.
    pub(super) life: Cell<usize>,
}

fn find_service(service: &ServiceSpec) -> usize {
    find_server(&service.trace.path.to_string_lossy())
}

/// The server, and whether the path is that of data which a run has set aside.
fn find_path(path: &Path) -> (usize, bool) {
    let text = path.to_string_lossy();
    (find_server(&text), text.contains("quorate-"))
}

impl Laptop<'_> {
    async fn pass_moment(&self) {
        match self.life.get() {
            0 => std::future::pending().await,
            life => self.life.set(life - 1),
        }
    }

    fn all_serve(&self, members: &[MemberRef]) -> bool {
        let cluster = self.world.cluster.borrow();
        cluster.view.leader.is_some()
            && members.iter().all(|member| cluster.serves(find_server(&member.name)))
    }

    fn are_allowed(&self, changes: &[MembershipChange]) -> bool {
        let cluster = self.world.cluster.borrow();
        remember(&self.world.known.guards, (cluster.view.clone(), format!("{changes:?}")), || {
            let facts = build_facts(cluster.backend, &cluster.view);
            let mut verdicts =
                plan_changes(&facts.common, changes).into_iter().map(|one| one.forecast.verdict);
            verdicts.all(|verdict| !matches!(verdict, ChangeVerdict::Refused { .. }))
                && find_forbidding_finding(&facts, &Policy::default(), changes).is_none()
        })
    }

    fn may_restart(&self, name: &str) -> bool {
        let cluster = self.world.cluster.borrow();
        remember(&self.world.known.guards, (cluster.view.clone(), name.to_owned()), || {
            let facts = build_facts(cluster.backend, &cluster.view);
            find_restart_obstacle(&facts, name, &Policy::default(), &[], &[]).is_none()
        })
    }

    fn exists(&self, path: &Path) -> bool {
        match find_path(path) {
            (_, true) => self.world.runs.borrow()[self.run].aside.is_some(),
            (at, false) => self.world.cluster.borrow().view.servers[at].has_data,
        }
    }

    fn holds(&self, condition: &AnyCondition) -> bool {
        let view = self.world.cluster.borrow().view.clone();
        let is_stopped = |at: usize| view.servers[at].process == Process::Stopped;
        match condition {
            AnyCondition::ServiceStopped(one) => is_stopped(find_service(&one.service)),
            AnyCondition::ServiceRunning(one) => !is_stopped(find_service(&one.service)),
            AnyCondition::ServiceReleased(one) => !view.servers[find_service(&one.service)].is_held,
            AnyCondition::Unlocked(one) => is_stopped(find_path(&one.path).0),
            AnyCondition::MemberSilent(one) => {
                view.servers[find_server(&one.member.name)].process != Process::Running
            }
            AnyCondition::PathExists(one) => self.exists(&one.path),
            AnyCondition::PathAbsent(one) => !self.exists(&one.path),
            AnyCondition::Etcd(crate::plan::EtcdCondition::DirectoryOf(one)) => self.exists(&one.at[0]),
            AnyCondition::MembersServe(one) => self.all_serve(&one.members),
            AnyCondition::MayRestart(one) => {
                self.all_serve(&one.serving) && self.may_restart(&one.member.name)
            }
            AnyCondition::ChangesAllowed(one) => {
                let stopped = one.stopped.as_ref().map(|member| view.servers[find_server(&member.name)]);
                let is_back = one.is_dead && stopped.is_some_and(|server| server.process == Process::Running);
                view.leader.is_some() && !is_back && self.are_allowed(&one.changes)
            }
            AnyCondition::MembersChanged(one) => {
                let is_made = match &one.change {
                    MembershipChange::Remove { id } => {
                        view.servers[find_server(id)].listing == Listing::Removed
                    }
                    MembershipChange::Add { peer_urls, .. } => {
                        view.servers[find_server(&peer_urls[0])].listing != Listing::Removed
                    }
                    other => unreachable!("no plan of the model has {other:?}"),
                };
                is_made == one.is_made
            }
            other => unreachable!("the model does not know {other:?}"),
        }
    }

    fn start(&self, start: &StartService) -> usize {
        let (at, mut cluster) = (find_service(&start.service), self.world.cluster.borrow_mut());
        cluster.view.servers[at].is_held = false;
        cluster.start(at);
        at
    }

    fn change_members(&self, change: &MembershipChange) -> bool {
        let is_allowed = self.are_allowed(std::slice::from_ref(change));
        let mut cluster = self.world.cluster.borrow_mut();
        match change {
            _ if !is_allowed => return false,
            MembershipChange::Remove { id } => cluster.remove(find_server(id)),
            MembershipChange::Add { peer_urls, .. } => {
                let server = &mut cluster.view.servers[find_server(&peer_urls[0])];
                server.listing =
                    if server.listing == Listing::Removed { Listing::Learner } else { server.listing };
            }
            MembershipChange::Promote { id } => cluster.promote(find_server(id)),

            other => unreachable!("no plan of the model has {other:?}"),
        }
        true
    }

    /// Returns whether it has succeeded.
    fn act(&self, action: &AnyOperation) -> bool {
        let cluster = || self.world.cluster.borrow_mut();
        match action {
            AnyOperation::StopMember(one) => {
                let at = find_service(&one.stop.service);
                cluster().view.servers[at].is_held = true;
                cluster().stop(at);
            }
            AnyOperation::ReleaseService(one) => {
                cluster().view.servers[find_service(&one.service)].is_held = false
            }
            AnyOperation::StartService(start) => drop(self.start(start)),
            AnyOperation::AwaitMember(one) => {
                let at = self.start(&one.started);
                return cluster().serves(at);
            }
            AnyOperation::PromoteJoiner(one) => {
                let at = self.start(&one.started);
                let serves = cluster().serves(at);
                return serves
                    && self.change_members(&MembershipChange::Promote { id: (at + 1).to_string() });
            }
            AnyOperation::RunCommand(one) => {
                let member = one.environment.iter().find(|(name, _)| name.as_str() == "QUORATE_MEMBER");
                return self.world.run_user_command(find_server(member.expect("a member").1));
            }
            AnyOperation::ChangeMembers(one) => return self.change_members(&one.change),
            AnyOperation::Rename(one) if !self.exists(&one.from) || self.exists(&one.to) => return false,
            AnyOperation::Rename(one) => {
                let aside = &mut self.world.runs.borrow_mut()[self.run].aside;
                match (find_path(&one.from).0, aside.take()) {
                    (at, Some(log)) => cluster().put_data(at, log),
                    (at, None) => *aside = Some(cluster().take_data(at)),
                }
            }
            AnyOperation::Etcd(crate::plan::EtcdOperation::SeedMember(one)) => {
                cluster().seed(find_server(&one.joiner.name))
            }
            AnyOperation::JoinGossip(_) => {}
            AnyOperation::AwaitUnseal(one) => return cluster().serves(find_server(&one.name)),
            other => unreachable!("the model does not know {other:?}"),
        }
        true
    }
}

#[async_trait(?Send)]
impl Driver for Laptop<'_> {
    async fn check(&self, condition: &AnyCondition) -> CheckResult {
        if self.holds(condition) { CheckResult::Yes } else { CheckResult::No("it is not".into()) }
    }

    async fn apply(&self, action: &AnyOperation, _: &Consent) -> Result<(), ErrorChain> {
        self.pass_moment().await;
        if self.world.runs.borrow()[self.run].turn != self.turn {
            self.world.cluster.borrow_mut().harm = Some("a process acts after its run was taken over".into());
        }
        let has_succeeded = self.act(action);
        self.pass_moment().await;
        has_succeeded.then_some(()).context("it has failed")
    }

    async fn is_idle(&self, _: &AnyOperation) -> CheckResult {
        CheckResult::Yes
    }

    async fn wait_for_retry(&self, _: Deadline) -> bool {
        false
    }

    async fn find_lost_quorum(&self) -> Option<String> {
        self.world.cluster.borrow().view.leader.is_none().then(|| "no leader".to_owned())
    }

    async fn find_harm(&self, start: &StartService, data: ExpectedData) -> Option<ErrorChain> {
        let (at, cluster) = (find_service(&start.service), self.world.cluster.borrow());
        let server = cluster.view.servers[at];
        let (name, files) = (super::cluster::name(at), build_start(cluster.backend, at, server));
        let starter = Starter::new(&name, &files, data);
        let judge =
            |scene: &StartScene<'_>| judge_start(&starter, scene).filter(|found| found.fault.is_harmful());
        judge(&StartScene::worst(cluster.backend))
            .filter(|_| self.world.known.guards_steps && server.process == Process::Stopped)?;
        Some(
            judge(&StartScene::around(&name, &build_facts(cluster.backend, &cluster.view).common))?
                .describe_harm(&name),
        )
    }
}

#[async_trait(?Send)]
impl Gate for Laptop<'_> {
    async fn admit(&self, _: &[JournalLine], _: &JournalRecord, _: &Consent) -> Result<(), GateError> {
        let is_own = self.world.runs.borrow()[self.run].turn == self.turn;
        is_own.then_some(()).ok_or_else(|| GateError::TakenOver("a colleague".into()))
    }
}
