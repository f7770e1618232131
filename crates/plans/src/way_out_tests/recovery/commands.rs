//! The commands of quorate on the world. The checks, the planners, the executor and all advice are the real ones.

use super::driver::WorldDriver;
use super::facts::read_clock;
use super::planning::choose_world_plan;
use super::world::{REPOSITORY, World};
use crate::acceptance::settle_hazards;
use crate::advice::Repeat;
use crate::failure::Failure;
use crate::hazard::HazardName;
use crate::plan::executor::{Executor, StepEvent, can_continue};
use crate::plan::journal::{self, Journal, JournalRecord};
use crate::plan::model::{MemoryStorage, test_consent};
use crate::plan::ways_on::{RunMode, StoppedRun};
use crate::plan::{CopyStanding, DataLoss, Plan};
use crate::recover::successor::{explain_missing_plan, list_successors};
use crate::way_out_tests::operator::Options;
use futures_util::FutureExt;
use std::cell::RefCell;
use std::path::PathBuf;

/// quorate on the operator's machine.
pub(super) struct Quorate {
    pub(super) world: World,
    pub(super) journals: Vec<Journal>,
    pub(super) remembered_before_run: Option<Vec<String>>,
    /// Changes each plan before it runs.
    pub(super) change_plan: fn(&mut Plan),
}

impl Quorate {
    pub(super) fn run(&mut self, options: &Options) -> Result<(), Failure> {
        let plan = self.make_plan(options)?;
        self.begin(plan, options)
    }

    /// `recover resume` or `recover rollback`, for the last run.
    pub(super) fn go_on(&mut self, way: RunMode, dead: &[String]) -> Result<(), Failure> {
        let journal = self.journals.last_mut().ok_or_else(|| Failure::refused("there is no run"))?;
        let whole = journal.plan().cloned().expect("a journal begins with its plan");
        let known = journal::list_lost_members(journal.lines());
        let members: Vec<String> = dead.iter().filter(|name| !known.contains(name)).cloned().collect();
        if let Some(name) = members.iter().find(|name| self.world.answers(name)) {
            return Err(Failure::refused(format!("{name} answers, so it is not dead")));
        }
        // That look remembers the voters of the new cluster.
        self.world.observe();
        let lost = [known, members.clone()].concat();
        let plan = whole.without_members(&lost);
        let driver = WorldDriver(RefCell::new(&mut self.world));
        let is_stuck = way == RunMode::Resume
            && !lost.is_empty()
            && can_continue(&plan, journal.lines(), &driver).now_or_never() == Some(false);
        if !members.is_empty() {
            journal.append(JournalRecord::AssumedDead { members }, read_clock()).expect("it is in memory");
        }
        if !is_stuck {
            return self.execute(&plan, way);
        }
        self.execute(&plan, RunMode::Abandon)?;
        self.replace_run(&whole)
    }

    fn replace_run(&mut self, whole: &Plan) -> Result<(), Failure> {
        let lines = &self.journals.last().map_or(Vec::new(), |journal| journal.lines().to_vec());
        let mut first_failure: Option<(Failure, Repeat)> = None;
        for repeat in list_successors(whole, lines, |path| self.world.state.paths.contains_key(path)) {
            let options = Options::default().repeat(&repeat);
            self.world.story.push(format!("  tries {options}"));
            match self.make_plan(&options) {
                Ok(plan) => return self.begin(plan, &options),
                Err(failure) => {
                    self.world.story.push(format!("  refused: {}", failure));
                    first_failure.get_or_insert((failure, repeat));
                }
            }
        }
        Err(explain_missing_plan(&whole.run_id, first_failure))
    }

    fn make_plan(&mut self, options: &Options) -> Result<Plan, Failure> {
        if self.journals.iter().any(|journal| !journal::is_over(journal.lines())) {
            return Err(Failure::refused("a run of this cluster is not finished"));
        }
        if options.snapshot.as_ref().is_some_and(|path| !self.world.state.replicas.contains_key(path)) {
            return Err(Failure::refused("there is no such backup"));
        }
        let plan = choose_world_plan(&mut self.world, &self.journals, options)?;
        let accepted = options.list_accepted();
        settle_hazards(&plan.open_hazards, &accepted, |_| Ok(false))?;
        Ok(plan.accept_hazards(&accepted))
    }

    fn begin(&mut self, mut plan: Plan, options: &Options) -> Result<(), Failure> {
        (self.change_plan)(&mut plan);
        let plan = plan.with_hash();
        let world = &mut self.world;
        self.remembered_before_run.clone_from(&world.remembered);
        world.story.push(format!("  plan {}: {:?}", plan.run_id, plan.loss));
        world.story.extend(plan.source.iter().map(|source| format!("  {source}")));
        if world.has_unwanted_disk() && !plan.has_accepted(HazardName::ForeignDisk) {
            world.harm = Some("writes that a disk has are lost unnamed");
        }
        if !world.returned.is_empty() && !plan.has_accepted(HazardName::SecondCluster) {
            world.harm = Some("writes that an old cluster has taken are lost unnamed");
        }
        if matches!(plan.loss, Some(DataLoss::AtRisk { .. })) {
            let is_used =
                |path: &&PathBuf| plan.steps.iter().any(|step| step.what.contains(&*path.to_string_lossy()));
            let fetched =
                ["raft-", "log-"].iter().find_map(|start| world.find_fetched(start).filter(is_used)).cloned();
            let source = plan.copies.iter().find(|copy| copy.standing == CopyStanding::Source);
            let stored = source.filter(|copy| copy.name == REPOSITORY).map(|_| PathBuf::from(REPOSITORY));
            world.accept_stated_loss(options.snapshot.as_ref().or(stored.as_ref()).or(fetched.as_ref()));
        }
        // These are of the cluster that a run makes.
        (world.state.listed, world.state.key, world.state.client_writes) = Default::default();
        let journal = Journal::open_for_plan(&plan, Box::new(MemoryStorage::default()), read_clock());
        self.journals.push(journal.expect("it is in memory"));
        self.execute(&plan, RunMode::Run)
    }

    fn execute(&mut self, plan: &Plan, way: RunMode) -> Result<(), Failure> {
        let journal = self.journals.last_mut().expect("a run has begun");
        let begun = JournalRecord::Begun { verb: way.name().into(), consent: "--yes".into() };
        journal.append(begun, read_clock()).expect("it is in memory");
        let driver = WorldDriver(RefCell::new(&mut self.world));
        let mut emit = |event| match event {
            StepEvent::Done { step, .. } => driver.0.borrow_mut().story.push(format!("  {step}")),
            StepEvent::Undone { step } => driver.0.borrow_mut().story.push(format!("  undone: {step}")),
            _ => {}
        };
        let mut executor = Executor {
            plan,
            driver: &driver,
            journal,
            clock: &read_clock,
            emit: &mut emit,
            cancelled: &|| false,
            gates: &[],
        };
        let consent = test_consent();
        let work = async {
            match way {
                RunMode::Run | RunMode::Resume => executor.run(&consent).await,
                RunMode::Rollback => executor.rollback(&consent).await,
                RunMode::Abandon => executor.abandon(&consent).await,
            }
        };
        let Err(stop) = work.now_or_never().expect("the model never waits") else {
            if way.undoes_cluster(plan) {
                self.world.remembered.clone_from(&self.remembered_before_run);
            }
            return Ok(());
        };
        let used = plan.members.iter().filter(|member| plan.uses_member(member));
        let silent =
            used.filter(|member| stop.may_mean_lost_host() && self.world.lost.contains(&member.name));
        let silent: Vec<String> = silent.map(|member| member.name.clone()).collect();
        Err(StoppedRun { plan, way }.explain(stop, &silent, journal, read_clock()))
    }
}
