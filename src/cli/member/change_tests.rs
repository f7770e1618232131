//! Answers that real servers cannot be made to give at a chosen moment: none, with the change made or not.

use crate::backend::membership::*;
use crate::backend::{Backend, ObserveOptions};
use crate::checks::testing::{TestFacts, etcd_cluster};
use crate::consent::{Consent, ConsentRequest};
use crate::facts::{BackendKind, Facts, Trouble, TroubleKind};
use crate::failure::{Failure, FailureKind};
use crate::guards::find_forbidding_finding;
use crate::membership::{ChangeOutcome, MembershipChange};
use crate::plan::executor::CheckResult;
use crate::plan::member_change::ChangeExecution;
use crate::plan::supervisor::Supervisor;
use crate::target::Target;
use crate::transport::Deadline;
use async_trait::async_trait;
use std::cell::RefCell;
use std::collections::VecDeque;
use std::time::Duration;

/// A cluster that answers every question for a change by the script.
struct ScriptedCluster {
    facts: Facts,
    answers: RefCell<VecDeque<Result<(), MemberChangeError>>>,
    /// What the cluster shows afterwards.
    members: ListedMembers,
    asked: RefCell<usize>,
}

impl ScriptedCluster {
    fn next_answer(&self) -> Result<(), MemberChangeError> {
        *self.asked.borrow_mut() += 1;
        self.answers.borrow_mut().pop_front().expect("a further answer in the script")
    }
}

#[async_trait(?Send)]
impl Backend for ScriptedCluster {
    fn kind(&self) -> BackendKind {
        BackendKind::Etcd
    }

    fn keep_state(&mut self, _: std::sync::Arc<crate::backend::RunMemory>) {}

    fn close_connections(&self) {}

    async fn check_recovery_login(&self, _: &str, _: Deadline) -> Result<(), Trouble> {
        unreachable!("a change of members is no recovery")
    }

    fn marks(&self) -> &dyn crate::backend::upkeep_mark::MarkStore {
        unreachable!("a change of members sets no mark")
    }

    fn usage(&self) -> &dyn crate::backend::usage::UsageSource {
        unreachable!("a change of members measures nothing")
    }

    fn sends_credentials_to(&self, _: &str) -> bool {
        true
    }

    async fn observe(&self, _: &ObserveOptions) -> Facts {
        self.facts.clone()
    }
}

#[async_trait(?Send)]
impl Membership for ScriptedCluster {
    async fn list_members(&self, _: &str, _: Deadline) -> Result<ListedMembers, Trouble> {
        Ok(self.members.clone())
    }

    async fn add_member(
        &self,
        _: &Consent,
        _: &str,
        _: NewMember<'_>,
        _: Deadline,
    ) -> Result<String, MemberChangeError> {
        self.next_answer().map(|()| String::new())
    }

    async fn remove_member(
        &self,
        _: &Consent,
        _: &str,
        _: &str,
        _: Deadline,
    ) -> Result<(), MemberChangeError> {
        self.next_answer()
    }

    async fn promote_learner(
        &self,
        _: &Consent,
        _: &str,
        _: &str,
        _: Deadline,
    ) -> Result<(), MemberChangeError> {
        self.next_answer()
    }

    async fn update_member(
        &self,
        _: &Consent,
        _: &str,
        _: &str,
        _: &[String],
        _: Deadline,
    ) -> Result<(), MemberChangeError> {
        self.next_answer()
    }

    async fn move_leader(&self, _: &Consent, _: &str, _: &str, _: Deadline) -> Result<(), MemberChangeError> {
        self.next_answer()
    }

    fn learner_progress(&self, _: &Facts, _: &str) -> Option<String> {
        None
    }

    fn join_settings(&self, _: &ListedMembers, _: &str, _: &[String]) -> JoinSettings {
        JoinSettings::default()
    }
}

impl Supervisor for ScriptedCluster {
    fn now(&self) -> jiff::Timestamp {
        self.facts.taken_at
    }

    fn is_interrupted(&self) -> bool {
        self.answers.borrow().is_empty()
    }

    fn notify(&self, _: &str) {}

    fn judge_restart(&self, _: Facts, _: &str, _: &[String]) -> CheckResult {
        unreachable!("no member restarts")
    }

    fn find_forbidding_finding(&self, facts: &Facts, changes: &[MembershipChange]) -> Option<String> {
        find_forbidding_finding(facts, &Default::default(), changes).map(|finding| finding.why)
    }
}

/// Makes the first change; returns its outcome, how often it was asked for, and how it ends. The user interrupts when the answers are used up.
fn run_changes(
    facts: &TestFacts,
    changes: &[MembershipChange],
    answers: Vec<Result<(), MemberChangeError>>,
    members: ListedMembers,
) -> (Vec<ChangeOutcome>, usize, Result<(), Failure>) {
    let facts = facts.0.clone();
    let api = ScriptedCluster {
        facts: facts.clone(),
        answers: RefCell::new(answers.into()),
        members,
        asked: RefCell::new(0),
    };
    let target = Target::new("sample".into(), BackendKind::Etcd, Vec::new());
    let question = ConsentRequest { what: "", word: "x", yes: true };
    let consent = Consent::obtain(question, |_| Ok(None)).expect("consent");
    let (timeout, settle) = (Duration::from_millis(700), Duration::from_millis(400));
    let look = crate::recover::planning::observe_options(None, facts.taken_at);
    let work = ChangeExecution {
        target: &target,
        backend: &api,
        api: &api,
        supervisor: &api,
        look: &look,
        cluster_id: None,
        consent: &consent,
        timeout,
        settle,
    };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    let (outcome, done) = match runtime.block_on(work.make_change(&changes[0], &changes[1..])) {
        Ok(_) => (ChangeOutcome::Done, Ok(())),
        Err(stop) => (stop.outcome, Err(stop.failure)),
    };
    (vec![outcome], *api.asked.borrow(), done)
}

fn select_members(ids: &[&str]) -> ListedMembers {
    let all = etcd_cluster(5).0.common.listed_members();
    ids.iter().map(|id| ((*id).to_owned(), all[*id].clone())).collect()
}

fn removal(id: &str) -> MembershipChange {
    MembershipChange::Remove { id: id.into() }
}

fn no_answer() -> Result<(), MemberChangeError> {
    Err(MemberChangeError::InDoubt(Trouble::new(TroubleKind::NoAnswer, "no answer within the deadline")))
}

fn not_ready() -> Result<(), MemberChangeError> {
    Err(MemberChangeError::NotYet("unhealthy cluster".into()))
}

#[test]
fn a_change_without_an_answer_is_what_the_cluster_says() {
    let (outcomes, asked, done) =
        run_changes(&etcd_cluster(3), &[removal("3")], vec![no_answer()], select_members(&["1", "2"]));
    assert!(done.is_ok(), "{done:?}");
    assert_eq!((outcomes, asked), (vec![ChangeOutcome::Done], 1));

    let (outcomes, asked, done) =
        run_changes(&etcd_cluster(3), &[removal("3")], vec![no_answer()], select_members(&["1", "2", "3"]));
    let failure = done.expect_err("in doubt");
    assert_eq!((outcomes, asked), (vec![ChangeOutcome::InDoubt], 1), "a change is never asked for twice");
    assert_eq!(failure.kind, FailureKind::Failed);
    assert!(
        failure.to_string().contains("in doubt") && failure.hints[0].to_string().contains("member list"),
        "{failure:?}"
    );
}

#[test]
fn a_yes_that_cannot_be_seen_is_no_success() {
    let (outcomes, _, done) =
        run_changes(&etcd_cluster(3), &[removal("3")], vec![Ok(())], select_members(&["1", "2", "3"]));
    assert!(done.is_err());
    assert_eq!(outcomes, [ChangeOutcome::InDoubt]);
}

#[test]
fn a_server_that_is_not_ready_is_asked_again_until_the_time_is_up() {
    let answers = vec![not_ready(), not_ready(), Ok(())];
    let (outcomes, asked, done) =
        run_changes(&etcd_cluster(3), &[removal("3")], answers, select_members(&["1", "2"]));
    assert!(done.is_ok(), "{done:?}");
    assert_eq!((outcomes, asked), (vec![ChangeOutcome::Done], 3));

    let answers = (0..20).map(|_| not_ready()).collect();
    let (outcomes, asked, done) =
        run_changes(&etcd_cluster(3), &[removal("3")], answers, select_members(&["1", "2", "3"]));
    let failure = done.expect_err("not ready");
    assert_eq!((outcomes, failure.kind), (vec![ChangeOutcome::Refused], FailureKind::Refused));
    assert!(asked > 1 && failure.to_string().contains("nothing was changed"), "{asked} {failure:?}");
}

#[test]
fn what_the_server_refuses_is_not_asked_again() {
    let answers = vec![Err(MemberChangeError::Refused("too many learner members in cluster".into()))];
    let (outcomes, asked, done) =
        run_changes(&etcd_cluster(3), &[removal("3")], answers, select_members(&["1", "2", "3"]));
    assert_eq!((outcomes, asked), (vec![ChangeOutcome::Refused], 1));
    assert_eq!(done.expect_err("refused").kind, FailureKind::Refused);
}

#[test]
fn no_change_is_requested_after_an_interrupt() {
    let (outcomes, asked, done) =
        run_changes(&etcd_cluster(3), &[removal("3")], vec![not_ready()], select_members(&["1", "2", "3"]));
    assert_eq!((outcomes, asked), (vec![ChangeOutcome::Failed], 1));
    assert_eq!(done.expect_err("interrupted").to_string(), "interrupted; nothing was changed");
}

#[test]
fn a_finding_that_appears_after_the_plan_stops_the_change() {
    let mut sample = etcd_cluster(3).stop_member("n3");
    sample.0.common.views[1].members.remove("3");
    let (outcomes, asked, done) =
        run_changes(&sample, &[removal("3")], vec![Ok(())], select_members(&["1", "2"]));
    assert_eq!((outcomes, asked), (vec![ChangeOutcome::Refused], 0));
    assert!(done.is_err_and(|failure| failure.to_string().contains("membership-drift")));
}
