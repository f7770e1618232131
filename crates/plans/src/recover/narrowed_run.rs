//! `--assume-dead` for a run that has begun: which members it does without, and whether it can go on.

use crate::advice::{ASSUME_DEAD, Advice, QuorateCommand};
use crate::failure::Failure;
use crate::plan::driver::LiveDriver;
use crate::plan::executor::can_continue;
use crate::plan::journal::{self, JournalLine, StepProgress};
use crate::plan::ways_on::{RunMode, offer_on_run};
use crate::plan::{MemberPlan, Plan};
use crate::target::Target;
use crate::transport::block_on;

/// A driver is opened only if a host has to be asked.
pub type OpenDriver<'a> = dyn Fn(&Plan) -> Result<LiveDriver, Failure> + 'a;

/// A run, and the members that it does without.
pub struct NarrowedRun {
    pub plan: Plan,
    /// The lost members that the run's journal does not name yet.
    pub newly_lost: Vec<String>,
    pub lost: Vec<String>,
}

/// A plan can rebuild members that the operator has called dead. The same option on a later command does not mean that they are
/// lost now, unless their hosts are silent or a step of theirs has failed.
pub fn drop_repeated_names(
    given: &[String],
    whole: &Plan,
    lines: &[JournalLine],
    target: &Target,
    open_driver: &OpenDriver<'_>,
) -> Result<Vec<String>, Failure> {
    let has_failed = |name: &String| {
        let mut own = whole
            .steps
            .iter()
            .filter(|step| whole.find_step_member(step).is_some_and(|member| member.name == *name));
        own.any(|step| {
            !step.is_dispensable() && journal::step_progress(lines, &step.id) == StepProgress::Failed
        })
    };
    let is_repeated = |name: &String| {
        target.containers.is_none()
            && whole.statements.iter().any(|one| one.member.as_ref() == Some(name))
            && whole.members.iter().any(|member| member.name == *name && whole.uses_member(member))
            && !has_failed(name)
    };
    if !given.iter().any(is_repeated) {
        return Ok(given.to_vec());
    }
    let silent = block_on(open_driver(whole)?.find_silent_hosts(whole))?;
    Ok(given.iter().filter(|name| !is_repeated(name) || silent.contains(name)).cloned().collect())
}

impl NarrowedRun {
    /// Names that were dead when the plan was made may be given again.
    pub fn new(whole: &Plan, lines: &[JournalLine], given: &[String]) -> Result<NarrowedRun, Failure> {
        let (mut lost, mut newly_lost) = (journal::list_lost_members(lines), Vec::new());
        for name in given {
            let member = whole.members.iter().find(|member| member.name == *name || member.id == *name);
            match member {
                Some(member) if lost.contains(&member.name) || !whole.uses_member(member) => {}
                Some(member) => {
                    lost.push(member.name.clone());
                    newly_lost.push(member.name.clone());
                }
                None if whole.statements.iter().any(|one| one.member.as_ref() == Some(name)) => {}
                None => {
                    let known: Vec<&str> = whole.members.iter().map(|member| member.name.as_str()).collect();
                    let failure =
                        Failure::usage(format!("--assume-dead: run {} has no member {name}", whole.run_id));
                    return Err(failure.hint(format!("its members are {}", known.join(", "))));
                }
            }
        }
        Ok(NarrowedRun { plan: whole.without_members(&lost), newly_lost, lost })
    }

    /// Returns what is done in the place of `way`.
    pub fn choose_way(
        &self,
        way: RunMode,
        lines: &[JournalLine],
        open_driver: &OpenDriver<'_>,
    ) -> Result<RunMode, Failure> {
        let (plan, run) = (&self.plan, &self.plan.run_id);
        if self.lost.is_empty() {
            return Ok(way);
        }
        let is_open = !journal::is_over(lines);
        if is_open && way == RunMode::Resume && !plan.purpose.is_recovery() {
            let end = QuorateCommand::on_run("rollback", run).with(ASSUME_DEAD, &self.lost);
            let replace = QuorateCommand::new("member replace").operand(&self.lost[0]);
            return Err(Failure::refused(format!(
                "the {} does not go on while {} is lost",
                plan.purpose.noun(),
                self.lost.join(", ")
            ))
            .hint(Advice::offer("end it, and start the members that it has stopped: ", end))
            .hint(Advice::offer("then: ", replace)));
        }
        let driver = open_driver(plan)?;
        let named: Vec<&MemberPlan> =
            plan.members.iter().filter(|member| self.newly_lost.contains(&member.name)).collect();
        let (answering, goes_on) = block_on(async {
            tokio::join!(driver.find_answering(&named), async {
                !is_open || way == RunMode::Resume && can_continue(plan, lines, &driver).await
            })
        })?;
        if let Some(member) = answering.first() {
            return Err(Failure::refused(format!("{} answers, so it is not dead", member.name))
                .hint(offer_on_run("if its host is back: ", way.name(), run))
                .hint(format!(
                    "if only its host cannot be used, switch {} off, and try again",
                    member.name
                )));
        }
        Ok(if way == RunMode::Resume && !goes_on { RunMode::Abandon } else { way })
    }

    /// A line for the confirmation, or nothing.
    pub fn describe(&self) -> String {
        match self.newly_lost.join(", ") {
            names if names.is_empty() => names,
            names => format!(
                "You confirm that {names} will not come back. Keep a lost host off until its data is gone.\n"
            ),
        }
    }
}
