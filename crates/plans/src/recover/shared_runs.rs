//! Runs of other machines: finds the copies of their journals, and makes one the run of this machine.

use crate::advice::{ASSUME_DEAD, Advice, QuorateCommand};
use crate::backend::upkeep_mark::MarkHolder;
use crate::consent::Consent;
use crate::error::ErrorChain;
use crate::failure::Failure;
use crate::host::Hosts;
use crate::plan::Plan;
use crate::plan::driver::LiveDriver;
use crate::plan::journal;
use crate::plan::open_runs::is_held_elsewhere;
use crate::plan::operator::Operator;
use crate::plan::refusal::Refusal;
use crate::plan::runs::RunDirs;
use crate::plan::shared::{self, JournaledRun, SharedJournal, StoredRun, open_store};
use crate::plan::ways_on::offer_on_run;
use crate::recover::planning::{QUERY_TIMEOUT, observe_options};
use crate::site::gather::{check_sudo, declare_containers};
use crate::site::takeover::{AdoptedRun, OwnCluster, adopt_run, write_adopted_run};
use crate::target::Target;
use crate::transport::{Deadline, block_on};
use std::path::Path;
use std::time::Duration;

/// Where the copies of journals are.
pub struct SharedRuns<'a> {
    pub target: &'a Target,
    pub host_timeout: Duration,
    /// Members that the operator calls dead: their hosts are not asked.
    pub dead: &'a [String],
}

/// Gives each member its container as its machine, where the copies are on their volumes.
pub fn declare_volumes(target: &mut Target) -> Result<(), Failure> {
    if let Some(containers) = target.containers.clone() {
        block_on(declare_containers(target, &containers))?;
    }
    Ok(())
}

/// A machine that is gone must not hold up a command that only looks whether there is a run.
const GLANCE_TIMEOUT: Duration = Duration::from_secs(2);

impl<'a> SharedRuns<'a> {
    pub fn at_a_glance(target: &'a Target) -> SharedRuns<'a> {
        SharedRuns { target, host_timeout: GLANCE_TIMEOUT, dead: &[] }
    }

    fn open_hosts(&self) -> Hosts {
        Hosts::new(self.host_timeout)
            .with_volumes(self.target.containers.as_ref().map(|containers| containers.volumes.clone()))
    }

    /// Oldest first. With a plan, only its hosts are asked.
    pub fn list(&self, plan: Option<&Plan>) -> Result<Vec<StoredRun>, Failure> {
        let deadline = Deadline::after(self.host_timeout * 2);
        let mut target = self.target.clone();
        target.members.retain(|name, _| !self.dead.contains(name));
        block_on(async { open_store(&target, &self.open_hosts(), plan).read_runs(deadline).await })
    }

    /// Copies on a host whose sudo refuses are not listed.
    pub fn find_sudo_refusal(&self) -> Option<Refusal> {
        let declared = self.target.members.values().filter_map(|member| member.host.as_ref());
        block_on(async { check_sudo(&self.open_hosts(), declared).await }).ok()?.err()
    }

    /// The plan that this returns is only for display.
    pub fn read_plan(&self, stored: &StoredRun) -> Result<Result<Plan, ErrorChain>, Failure> {
        let read =
            block_on(async { open_store(self.target, &self.open_hosts(), None).read_plan(stored).await })?;
        Ok(read.and_then(|bytes| stored.parse_plan(&bytes)))
    }

    /// Adopting a run changes nothing.
    pub fn adopt(
        &self,
        stored: &StoredRun,
        run_dirs: &RunDirs,
        operator: &dyn Operator,
    ) -> Result<AdoptedRun, Failure> {
        let entry = &stored.entry;
        let refuse = |why: String| {
            Failure::refused(format!("run {} cannot be taken over, because {why}", entry.run))
                .hint("this machine needs `host`, `data_dir` and `service` of each member in its config file")
                .hint(format!("or continue it as {}", entry.holder.operator))
                .hint("if that machine is lost: `quorate runbook show unfinished-run`")
        };
        let lost = journal::list_lost_members(&entry.list_lines());
        let is_alive = |name: &&String| !self.dead.contains(name) && !lost.contains(name);
        let unread: Vec<String> = stored.unread.iter().filter(is_alive).cloned().collect();
        if unread.len() * 2 >= entry.places.iter().filter(is_alive).count() && !unread.is_empty() {
            let why =
                format!("{} may have a later copy of its journal, and cannot be read", unread.join(" and "));
            let without = QuorateCommand::on_run("resume", &entry.run)
                .with(ASSUME_DEAD, self.dead.iter().chain(&unread));
            return Err(refuse(why).hint(Advice::offer("if they are lost for good: ", without)));
        }
        let plan = self.read_plan(stored)?.map_err(|error| refuse(error.to_string()))?;
        let options = observe_options(operator.state_dir(), operator.now());
        let options = crate::backend::ObserveOptions {
            timeout: self.target.extend_timeout(QUERY_TIMEOUT / 2),
            ..options
        };
        let own = block_on(async { OwnCluster::observe(self.target, &self.open_hosts(), &options).await })??;
        adopt_run(stored, plan, &own, &run_dirs.run_dir(&entry.run), Path::exists)
            .map_err(|error| refuse(error.to_string()))
    }

    /// Updates the shared journal of a run that ends without a step.
    pub fn record_end(
        &self,
        driver: &LiveDriver,
        run: JournaledRun<'_, '_>,
        stored: &StoredRun,
        run_dirs: &RunDirs,
        consent: &Consent,
        operator: &dyn Operator,
    ) -> Result<(), Failure> {
        let dir = run_dirs.run_dir(&run.plan.run_id);
        let holder = MarkHolder { operator: operator.name(), token: shared::keep_token(Some(&dir))? };
        let clock = || operator.now();
        let copy = SharedJournal::new(driver, run, &dir, holder, Some(stored), &clock);
        block_on(copy.record(run.journal.lines(), consent))?.map_err(Failure::refused)
    }

    /// Brings the unfinished journals of this machine to the end that a colleague has given them. Returns those runs. What fails is
    /// left as it is.
    pub fn learn_of_ends(&self, run_dirs: &RunDirs, operator: &dyn Operator) -> Vec<String> {
        let unfinished = run_dirs.find_unfinished().unwrap_or_default().intact.into_iter();
        let own = unfinished.filter(|(run, plan)| {
            plan.is_of(self.target) && plan.is_shared() && run_dirs.find_busy_process(run, plan, "").is_none()
        });
        let learn = |(run, plan): (String, Plan)| {
            let stored = self.list(Some(&plan)).ok()?.into_iter().find(|stored| stored.entry.run == run)?;
            let has_ended =
                journal::is_over(&stored.entry.list_lines()) && is_held_elsewhere(&stored, run_dirs);
            let adopted = has_ended.then(|| self.adopt(&stored, run_dirs, operator).ok())??;
            write_adopted_run(&adopted, run_dirs, operator.now()).ok().map(|_| run)
        };
        own.filter_map(learn).collect()
    }

    /// Refuses beside upkeep of another machine that keeps a member stopped: its command may be at work there, or half done. A run
    /// that this machine could not end blocks nothing.
    pub fn refuse_open_upkeep(
        &self,
        runs: &[StoredRun],
        is_down: impl Fn(&String) -> bool,
        run_dirs: &RunDirs,
        operator: &dyn Operator,
    ) -> Result<(), Failure> {
        let open = runs.iter().filter(|run| {
            !run.entry.purpose.is_recovery() && !run.is_over() && run.entry.stopped.iter().any(&is_down)
        });
        let Some(open) = open
            .filter(|run| is_held_elsewhere(run, run_dirs))
            .find(|run| self.adopt(run, run_dirs, operator).is_ok())
        else {
            return Ok(());
        };
        let entry = &open.entry;
        let (work, run, holder) = (entry.purpose.noun(), &entry.run, &entry.holder.operator);
        let offer = |words, verb| offer_on_run(words, verb, run);
        Err(Failure::refused(format!(
            "the {work} {run} of {holder} is not finished, and has stopped {}",
            entry.stopped.join(", ")
        ))
        .hint("wait for its end, or ask that operator")
        .hint(offer("to take it over and continue it: ", "resume"))
        .hint(offer("or roll it back: ", "rollback"))
        .hint(offer("or end it, and leave everything as it is: ", "abandon")))
    }

    /// Refuses while the copy of a journal says that a recovery is not at its end.
    pub fn refuse_open_recovery(&self, runs: &[StoredRun]) -> Result<(), Failure> {
        let Some(open) = runs.iter().rfind(|run| run.entry.purpose.is_recovery() && !run.is_over()) else {
            return Ok(());
        };
        let (run, operator) = (&open.entry.run, &open.entry.holder.operator);
        Err(Failure::refused(format!("the recovery {run} of {operator} is not finished"))
            .hint(offer_on_run("to take it over and continue it: ", "resume", run))
            .hint(offer_on_run("or roll it back: ", "rollback", run)))
    }
}
