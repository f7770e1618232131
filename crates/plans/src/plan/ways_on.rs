//! What to type when a run has stopped before its end. It asks no host, so the tests on the model follow the same advice as a user.

use super::executor::{ExecutionError, GateError};
use super::journal::{self, Journal, JournalError, JournalLine, JournalRecord, StepProgress};
use super::{AnyOperation, Phase, Plan, Step, Undo, list_held_members};
use crate::advice::{ASSUME_DEAD, Advice, HostCommand, QuorateCommand, Repeat};
use crate::error::ErrorChain;
use crate::failure::{Failure, FailureKind};
use crate::quote::shell_join;
use crate::service::ServiceVerb;
use jiff::Timestamp;

const WAIT_FOR_HOLDER: &str = "try again when that run has ended, or ask its operator to stop it";

/// The way in which a plan is executed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RunMode {
    Run,
    /// Continues from where the run stopped.
    Resume,
    Rollback,
    /// Back as far as a new plan needs, after a host of a recovery is lost.
    Abandon,
}

impl RunMode {
    pub fn name(self) -> &'static str {
        match self {
            RunMode::Run => "run",
            RunMode::Resume => "resume",
            RunMode::Rollback => "rollback",
            RunMode::Abandon => journal::ABANDON,
        }
    }

    pub fn goes_back(self) -> bool {
        matches!(self, RunMode::Rollback | RunMode::Abandon)
    }

    /// Whether the members that quorate remembers afterwards may be those of a cluster that was taken back.
    pub fn undoes_cluster(self, plan: &Plan) -> bool {
        self.goes_back() && plan.purpose.is_recovery() && plan.leaves_old_cluster()
    }
}

pub struct StoppedRun<'a> {
    /// The plan, without the members that its journal names as lost.
    pub plan: &'a Plan,
    pub way: RunMode,
}

impl StoppedRun<'_> {
    /// `silent`: the members whose hosts do not answer. A run that has changed nothing is recorded as over.
    pub fn explain(
        &self,
        stop: ExecutionError,
        silent: &[String],
        journal: &mut Journal,
        now: Timestamp,
    ) -> Failure {
        let way_out = self.offer_to_leave_out(&stop, silent);
        let failure = self.execution_failure(stop, silent, journal, now);
        way_out.filter(|_| !journal::is_over(journal.lines())).into_iter().fold(failure, Failure::hint)
    }

    /// For hosts that do not answer, else for the member that could not join.
    fn offer_to_leave_out(&self, stop: &ExecutionError, silent: &[String]) -> Option<Advice> {
        let is_recovery = self.plan.purpose.is_recovery();
        let verb = if is_recovery && self.way != RunMode::Rollback { "resume" } else { "rollback" };
        let command =
            |names: &[String]| QuorateCommand::on_run(verb, &self.plan.run_id).with(ASSUME_DEAD, names);
        if !silent.is_empty() {
            return Some(Advice::offer(describe_silent(silent), command(silent)));
        }
        let ExecutionError::Failed { step, .. } = stop else { return None };
        let step = self
            .plan
            .find_step(step)
            .filter(|step| is_recovery && matches!(step.phase, Phase::Start | Phase::Rejoin))?;
        let member = self.plan.find_step_member(step).filter(|_| self.plan.members.len() > 1)?;
        Some(Advice::offer(
            format!("or stop {}, and go on without it: ", member.name),
            command(std::slice::from_ref(&member.name)),
        ))
    }

    fn offer_plan_without(&self, silent: &[String]) -> Advice {
        let stated = self.plan.statements.iter().filter_map(|statement| statement.member.as_ref());
        let names: std::collections::BTreeSet<&String> = stated.chain(silent).collect();
        Advice::offer(describe_silent(silent), Repeat::with(ASSUME_DEAD, names))
    }

    fn upkeep_failure(&self, stop: ExecutionError, journal: &Journal) -> Failure {
        let may_start = self.way != RunMode::Rollback && !matches!(stop, ExecutionError::HarmfulStart { .. });
        let kind = match stop {
            ExecutionError::NoReturn { .. } => FailureKind::Refused,
            _ => FailureKind::Resumable,
        };
        let ways = list_ways_on(self.plan, journal.lines(), may_start);
        ways.into_iter().fold(Failure::new(kind, stop), Failure::hint)
    }

    /// The command of a step that renames old data while the new cluster serves.
    fn find_command_after_start(&self, id: &str) -> Option<HostCommand> {
        let mut later = self.plan.steps.iter().skip_while(|step| step.phase != Phase::Start);
        let step = later.find(|step| step.id == id && step.phase == Phase::Swap)?;
        let line = self.plan.format_commands(step).into_iter().next()?;
        Some(HostCommand { host: step.host.clone(), as_root: false, line })
    }

    /// The command of a step that starts a server. The first voter must not lose its hold: a resumed run starts it by itself.
    fn find_start_command(&self, id: &str) -> Option<HostCommand> {
        let step = self.plan.find_step(id).filter(|step| !step.starts_until_reboot())?;
        let AnyOperation::StartService(start) = &step.action else { return None };
        let lines: Vec<String> =
            start.service.commands(ServiceVerb::Start).iter().map(|argv| shell_join(argv)).collect();
        let as_root = self.plan.uses_sudo_on(&step.host);
        (!lines.is_empty()).then(|| HostCommand {
            host: step.host.clone(),
            as_root,
            line: lines.join(" && "),
        })
    }

    /// The command of a step that stops a server.
    fn find_stop_command(&self, id: &str) -> Option<HostCommand> {
        let step = self.plan.find_step(id)?;
        let AnyOperation::StopService(stop) = &step.action else { return None };
        let as_root = self.plan.uses_sudo_on(&step.host);
        Some(HostCommand { host: step.host.clone(), as_root, line: stop.service.stop_command() })
    }

    /// Nothing is done of which there would be no record.
    pub fn journal_write_failure(&self, error: JournalError) -> Failure {
        if !matches!(error, JournalError::Io { .. }) {
            return journal_failure(error);
        }
        let offer = |words: &str, verb| offer_on_run(words, verb, &self.plan.run_id);
        let message = format!("{error}; quorate stops, because it cannot record the next step");
        Failure::new(FailureKind::Resumable, message)
            .hint(offer("free disk space, or repair the disk, then continue: ", "resume"))
            .hint(offer("or roll back: ", "rollback"))
    }

    fn execution_failure(
        &self,
        stop: ExecutionError,
        silent: &[String],
        journal: &mut Journal,
        now: Timestamp,
    ) -> Failure {
        let is_locked_out = matches!(stop, ExecutionError::Gate(GateError::LockHeld(_)));
        let untouched =
            !journal.lines().iter().any(|line| matches!(line.record, JournalRecord::Started { .. }));
        if untouched
            && !self.way.goes_back()
            && !matches!(stop, ExecutionError::WentBack | ExecutionError::Journal(_))
        {
            // Nothing was done: this run is over, and the next plan begins afresh.
            let over = journal.append(JournalRecord::RolledBack, now);
            let failure = Failure::refused(
                ErrorChain::from(stop).reword(|stop| format!("{stop}; nothing was changed")),
            );
            let needs_plan = over.is_ok() && self.plan.purpose.is_recovery();
            return match () {
                () if is_locked_out => failure.hint(WAIT_FOR_HOLDER),
                () if needs_plan && !silent.is_empty() => {
                    failure.hint("make a new plan").hint(self.offer_plan_without(silent))
                }
                () if needs_plan => failure.hint("make a new plan"),
                () => failure,
            };
        }
        if is_locked_out {
            return Failure::refused(stop).hint(WAIT_FOR_HOLDER);
        }
        if !self.plan.purpose.is_recovery()
            && !matches!(stop, ExecutionError::WentBack | ExecutionError::Journal(_))
        {
            return self.upkeep_failure(stop, journal);
        }
        let offer = |words: &str, verb| offer_on_run(words, verb, &self.plan.run_id);
        match stop {
            ExecutionError::Journal(error) => self.journal_write_failure(error),
            ExecutionError::WentBack if !journal::is_over(journal.lines()) => {
                Failure::refused("this run cannot continue, because its rollback has begun")
                    .hint(offer("finish the rollback, then make a new plan: ", "rollback"))
            }
            ExecutionError::WentBack => Failure::refused(stop),
            ExecutionError::NoReturn { .. } if journal::is_over(journal.lines()) => Failure::refused(stop)
                .hint(
                    "the recovered cluster stays in use. If that cause can be \
                     removed, as by stopping an old server, repeat the rollback",
                ),
            ExecutionError::NoReturn { .. } => {
                Failure::refused(stop).hint(offer("continue instead: ", "resume"))
            }
            ExecutionError::Outdated { ref step, .. } => {
                let after_start = self.find_command_after_start(step);
                let failure = Failure::new(FailureKind::Resumable, stop)
                    .hint(offer("roll back, which keeps the new data, and make a new plan: ", "rollback"));
                match after_start {
                    Some(command) => failure.hint(
                        Advice::offer(
                            "if clients have written to the new cluster too, copy what \
                             you need from the old data, run ",
                            command,
                        )
                        .say(",")
                        .and(offer("and continue: ", "resume")),
                    ),
                    None => failure,
                }
            }
            ExecutionError::Regressed { ref step, .. }
                if let Some(command) = self.find_stop_command(step) =>
            {
                Failure::new(FailureKind::Resumable, stop)
                    .hint(
                        "an old server runs again: what clients write to it is not in the recovered cluster",
                    )
                    .hint(
                        Advice::offer("stop it with ", command)
                            .say(",")
                            .and(offer("and continue: ", "resume"))
                            .say("; its data is kept aside"),
                    )
                    .hint(offer(
                        "or roll back, if no client has written to the recovered cluster: ",
                        "rollback",
                    ))
            }
            ExecutionError::UndoFailed { .. } => Failure::new(FailureKind::Resumable, stop).hint(offer(
                "after the repair: ",
                if self.way == RunMode::Abandon { "resume" } else { "rollback" },
            )),
            other => {
                let is_cancelled = matches!(other, ExecutionError::Cancelled { .. });
                let next = if is_cancelled { "continue: " } else { "after the repair: " };
                let start = match &other {
                    ExecutionError::Regressed { step, .. } => self.find_start_command(step),
                    _ => None,
                };
                let failure = Failure::new(FailureKind::Resumable, other);
                if self.way == RunMode::Rollback {
                    return failure.hint(offer(next, "rollback"));
                }
                let failure = failure.hint(match start {
                    Some(command) => {
                        Advice::offer("if that server has ended, repair it, start it with ", command)
                            .say(",")
                            .and(offer("and continue: ", "resume"))
                    }
                    None => offer(next, "resume"),
                });
                let is_final = self.plan.steps.iter().any(|step| {
                    matches!(step.undo, Undo::Impossible(_))
                        && journal.step_progress(&step.id) == StepProgress::Done
                });
                if is_final { failure } else { failure.hint(offer("or roll back: ", "rollback")) }
            }
        }
    }
}

/// Words, and the command that continues or ends a run.
pub fn offer_on_run(words: &str, verb: &'static str, run: &str) -> Advice {
    Advice::offer(words, QuorateCommand::on_run(verb, run))
}

/// What an unfinished run of upkeep has left, and what to type.
pub fn list_ways_on(plan: &Plan, lines: &[JournalLine], offers_rollback: bool) -> Vec<Advice> {
    let offer = |words, verb| offer_on_run(words, verb, &plan.run_id);
    let held = list_held_members(plan, lines);
    let mut ways: Vec<Advice> = held
        .iter()
        .map(|name| format!("this run has stopped {name}, or begun to, and has not started it").into())
        .collect();
    let is_final = |step: &Step| {
        matches!(step.undo, Undo::Impossible(_))
            && journal::step_progress(lines, &step.id) == StepProgress::Done
    };
    if journal::is_rolled_back(lines) {
        ways.push(offer("after the repair: ", "rollback"));
    } else {
        ways.push(offer("to continue: ", "resume"));
        if offers_rollback && !held.is_empty() && !plan.steps.iter().any(is_final) {
            ways.push(offer("or start it again as it is now, and end the run: ", "rollback"));
            return ways;
        }
        if offers_rollback && plan.can_undo_keys() {
            ways.push(offer("or take back what it has written: ", "rollback"));
        }
    }
    ways.push(offer("or end the run, and leave everything as it is: ", "abandon"));
    ways
}

pub fn journal_failure(error: JournalError) -> Failure {
    match error {
        JournalError::Busy
        | JournalError::Damaged { .. }
        | JournalError::Newer(_)
        | JournalError::OpenHazard(_)
        | JournalError::OtherPlan { .. } => Failure::refused(error.to_string()),
        JournalError::Empty => Failure::usage(error.to_string()).hint("make a plan: `quorate recover run`"),
        JournalError::Io { .. } => Failure::failed(error.to_string()),
    }
}

fn describe_silent(members: &[String]) -> String {
    format!("the host of {} does not answer; if it is lost for good: ", members.join(", "))
}
