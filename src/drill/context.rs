//! The lab of one drill, and what every scenario does with it.

use super::evidence::Evidence;
use super::oracle::WriteComparison;
use super::report::{
    Expectation, ExpectationResult, Measurement, RecoverySummary, RecoveryTimes, RestoredBackup,
};
use super::system::{DrillSystem, KeyValueClient};
use super::timeline::Timeline;
use super::{DrillEnvironment, DrillRequest};
use crate::backend::{Backend, ObserveOptions, Occasion};
use crate::error::{ErrorChain, format_err};
use crate::facts::{Facts, Role};
use crate::lab::state::Lab;
use crate::lab::{self, LabControl, LabEntry, LabError};
use crate::plan::Plan;
use crate::plan::executor::{Driver, StepEvent};
use crate::quorum::{self, Quorum, QuorumState};
use crate::target::Target;
use crate::transport::Deadline;
use async_trait::async_trait;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Timeout for one query of the cluster.
const QUERY_TIMEOUT: Duration = Duration::from_secs(2);
/// Timeout for both queries of a measurement: a member with a slow disk needs most of it for the first one.
const WINDOW_QUERY_TIMEOUT: Duration = Duration::from_secs(10);

/// Time between two queries while waiting.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// Timeout for any expected event on a slow machine. Whether it was fast enough is a separate expectation.
pub(super) const EVENT_TIMEOUT: Duration = Duration::from_secs(60);

/// An event while the drill runs.
pub enum ProgressMessage<'a> {
    /// A sentence without its full stop.
    Line(&'a str),
    /// A step of a recovery.
    Step(&'a Plan, &'a StepEvent),
}

/// `quorate recover`, so that a drill runs the same recovery that people run.
#[async_trait(?Send)]
pub trait RecoveryCommand {
    /// The lab as every command reads it from its config file.
    fn read_target(&self, lab: &Lab) -> Result<Target, ErrorChain>;

    /// `quorate recover plan`, with `--assume-dead` for these members and its runs in this directory. The error is the
    /// reason for the refusal.
    async fn plan_recovery(&self, target: &Target, dead: &[String], runs: &Path) -> Result<Plan, ErrorChain>;

    /// Whether a `quorate recover` of this user is at work on the lab.
    fn has_open_run(&self, lab: &str) -> bool;

    /// What carries out the steps of a plan.
    fn open_driver(&self, plan: &Plan, target: &Target) -> Result<Box<dyn Driver>, ErrorChain>;
}

/// The results of a scenario so far.
#[derive(Debug, Default)]
pub(super) struct ScenarioResults {
    pub(super) expectations: Vec<Expectation>,
    pub(super) measures: Vec<Measurement>,
    pub(super) recoveries: Vec<RecoverySummary>,
    pub(super) times: RecoveryTimes,
    pub(super) writes: Option<WriteComparison>,
    pub(super) backup: Option<RestoredBackup>,
    pub(super) notes: Vec<String>,
    /// Critical findings of `check` before the fault.
    pub(super) critical_before: BTreeSet<String>,
}

pub(super) struct DrillContext<'a> {
    pub(super) request: &'a DrillRequest,
    pub(super) environment: &'a DrillEnvironment<'a>,
    pub(super) evidence: &'a Evidence,
    pub(super) system: &'static dyn DrillSystem,
    pub(super) entry: &'a LabEntry,
    pub(super) target: Target,
    pub(super) backend: Box<dyn Backend>,
    pub(super) timeline: &'a Timeline,
    pub(super) results: &'a RefCell<ScenarioResults>,
}

impl DrillContext<'_> {
    pub(super) fn log(&self, line: &str) {
        (self.environment.notify)(ProgressMessage::Line(line));
    }

    /// Reports a step, and keeps it in the report. Returns its time.
    pub(super) fn log_event(&self, what: &str) -> u64 {
        self.log(what);
        self.timeline.add_event(what)
    }

    pub(super) fn record_expectation(&self, what: &str, held: ExpectationResult, found: impl Into<String>) {
        let found = found.into();
        let word = match held {
            ExpectationResult::Yes => "ok",
            ExpectationResult::No => "FAILED",
            ExpectationResult::Unseen => "NOT CHECKED",
        };
        self.log(&format!("{word}: {what} ({found})"));
        self.results.borrow_mut().expectations.push(Expectation {
            what: what.to_owned(),
            held,
            found,
            fix: None,
        });
    }

    /// Records an expectation that could be checked.
    pub(super) fn expect(&self, what: &str, holds: bool, found: impl Into<String>) {
        let held = if holds { ExpectationResult::Yes } else { ExpectationResult::No };
        self.record_expectation(what, held, found);
    }

    pub(super) fn record_measurement(&self, what: &str, value: f64, unit: &str) {
        let measure = Measurement { what: what.to_owned(), value, unit: unit.to_owned() };
        self.results.borrow_mut().measures.push(measure);
    }

    /// Locks the lab to change it. Drop the lock before a recovery, which starts and stops members itself.
    pub(super) fn lock_lab(&self) -> Result<LabControl<'_>, LabError> {
        LabControl::lock(self.entry, self.environment.home)
    }

    /// The current state of the lab.
    pub(super) fn read_lab(&self) -> Result<Lab, LabError> {
        Lab::read_current(self.entry)?.ok_or_else(|| LabError::NotALab(self.entry.dir.clone()))
    }

    /// Queries the cluster as `check` does; with a window, twice.
    pub(super) async fn observe(&self, window: Option<Duration>) -> Facts {
        let now = (self.environment.now)();
        let timeout = if window.is_some() { WINDOW_QUERY_TIMEOUT } else { QUERY_TIMEOUT };
        let options = ObserveOptions {
            timeout,
            deep: false,
            for_checks: true,
            occasion: Occasion::Poll,
            window,
            state_dir: None,
            now,
        };
        self.backend.observe(&options).await
    }

    /// Queries the cluster until the condition holds. Returns the last answers, and whether it holds.
    pub(super) async fn wait_until(
        &self,
        deadline: Deadline,
        condition: impl Fn(&Facts, &Quorum) -> bool,
    ) -> (Facts, Quorum, bool) {
        loop {
            let facts = self.observe(None).await;
            let quorum = quorum::assess_quorum(&facts.common);
            let holds = condition(&facts, &quorum);
            if holds || deadline.remaining().is_zero() {
                return (facts, quorum, holds);
            }
            tokio::time::sleep(deadline.poll_interval(POLL_INTERVAL)).await;
        }
    }

    /// Waits until the cluster has a leader and all voters serve. Returns the members' names, the leader first.
    pub(super) async fn members_leader_first(&self) -> Result<Vec<String>, ErrorChain> {
        let voters = self.request.nodes;
        let healthy = |facts: &Facts, quorum: &Quorum| {
            let leaders = facts.common.members.iter().filter(|member| member.role == Role::Leader);
            quorum.state == QuorumState::Healthy && quorum.voters == voters && leaders.count() == 1
        };
        let (facts, quorum, healthy) = self.wait_until(Deadline::after(EVENT_TIMEOUT), healthy).await;
        if !healthy {
            return Err(format_err!("the cluster was not healthy before the fault: {}", quorum.why));
        }
        self.record_critical_before(&facts);
        let mut members: Vec<_> = facts.common.members.iter().collect();
        members.sort_by_key(|member| (member.role != Role::Leader, member.name.clone()));
        Ok(members.into_iter().map(|member| member.name.clone()).collect())
    }

    pub(super) async fn open_client(&self, member: &str) -> Result<Box<dyn KeyValueClient>, ErrorChain> {
        let endpoint = self.read_lab()?.find_member(member)?.endpoint.clone();
        let deadline = Deadline::after(QUERY_TIMEOUT);
        let opened =
            self.system.open_client(&self.target, self.environment.consent, &endpoint, deadline).await;
        opened.map_err(|why| format_err!("cannot connect a client to {endpoint}: {why}"))
    }

    /// Kills members and moves their data away: they are permanently lost.
    pub(super) fn destroy_members(&self, members: &[String]) -> Result<(), ErrorChain> {
        let mut control = self.lock_lab()?;
        control.kill(members, lab::KILL)?;
        for name in members {
            let dir = &control.lab().find_member(name)?.data_dir;
            std::fs::rename(dir, lost_data_dir(dir))?;
        }
        Ok(())
    }

    /// Waits until this many voters serve. Returns the last answers, and whether they do.
    pub(super) async fn wait_until_healthy(&self, voters: usize) -> (Facts, Quorum, bool) {
        let healthy =
            |_: &Facts, quorum: &Quorum| quorum.state == QuorumState::Healthy && quorum.voters == voters;
        self.wait_until(Deadline::after(EVENT_TIMEOUT), healthy).await
    }
}

/// Where the data of a lost member is moved.
pub(super) fn lost_data_dir(data_dir: &Path) -> PathBuf {
    data_dir.with_extension("lost")
}
