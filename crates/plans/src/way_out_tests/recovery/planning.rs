//! The way from a request to a plan, with the backups of the config file.

use super::facts::read_clock;
use super::situation::list_landmarks;
use super::world::{REPOSITORY, World};
use crate::failure::Failure;
use crate::plan::Plan;
use crate::plan::journal::Journal;
use crate::plan::refusal::Refusal;
use crate::recover::abandoned_run::AbandonedRun;
use crate::recover::plan_recovery;
use crate::recover::planning::{OperatorInput, PlanningError, RecoveryPlan, Surroundings};
use crate::recover::request::{PlanPurpose, RecoveryRequest};
use crate::recover::situation::Situation;
use crate::recover::source_choice::{PlanningWork, choose_plan};
use crate::recover::trial::TrialReport;
use crate::repository::{FetchedBackup, NewestMoment, SpanEnd};
use crate::target::Target;
use crate::way_out_tests::operator::Options;
use std::cell::RefCell;
use std::path::{Path, PathBuf};
use std::time::Duration;

struct WorldPlanning<'a> {
    world: RefCell<&'a mut World>,
    journals: &'a [Journal],
    options: &'a Options,
}

/// `journals`: of the earlier runs, which are over.
pub(super) fn choose_world_plan(
    world: &mut World,
    journals: &[Journal],
    options: &Options,
) -> Result<Plan, Failure> {
    let target = Target {
        snapshots: world.state.replicas.contains_key(Path::new(REPOSITORY)).then(|| REPOSITORY.into()),
        ..Target::new(world.name_cluster().into(), world.state.backend, Vec::new())
    };
    let request = RecoveryRequest {
        purpose: PlanPurpose::Unattended,
        assume_dead: &options.dead,
        accepted: &options.list_accepted(),
        has_replacements: false,
        snapshot: options.snapshot.as_deref(),
        has_moment: false,
        has_backup_login: false,
        ignores_repository: options.has("--ignore-repository"),
        replaces_data: options.has("--replace-data"),
        alone: false,
        restart_survivor: None,
        host_timeout: Duration::ZERO,
    };
    let here = Surroundings {
        clock: Box::new(read_clock),
        cwd: "/".into(),
        machine: String::new(),
        state_dir: None,
        etcdctl: Vec::new(),
    };
    let work = WorldPlanning { world: RefCell::new(world), journals, options };
    choose_plan(&target, request, &[], &here, &work).map(|(plan, _)| plan)
}

impl PlanningWork for WorldPlanning<'_> {
    fn observe_and_plan(&self, operator: OperatorInput<'_>) -> Result<RecoveryPlan, PlanningError> {
        let mut world = self.world.borrow_mut();
        let options = Options { snapshot: operator.snapshot.map(Path::to_owned), ..self.options.clone() };
        let ended: Vec<&str> =
            self.journals.iter().filter_map(|one| Some(one.plan()?.run_id.as_str())).collect();
        let mut situation = world.observe_situation(&format!("r{}", ended.len() + 1), &options, &ended);
        let journals = self.journals.iter().rev().map(|journal| journal.lines().to_vec());
        situation.abandoned = AbandonedRun::find(journals, &options.dead, read_clock(), |path| {
            world.state.paths.get(path).map(|_| 1 << 20)
        });
        let plan = plan_recovery(&situation).map_err(PlanningError::Refused)?;
        Ok(RecoveryPlan { plan, situation: Box::new(situation) })
    }

    fn fetch_backup(&self, _: Option<&Path>) -> Result<Option<FetchedBackup>, Failure> {
        Ok(None)
    }

    fn try_backup(&self, _: &Situation) -> Result<TrialReport, Failure> {
        Ok(TrialReport::default())
    }

    fn read_newest_moment(&self, repository: &Path) -> Result<Option<NewestMoment>, Failure> {
        let state = &self.world.borrow().state;
        Ok(state.replicas.get(repository).map(|replica| {
            let keys = list_landmarks(state.backend, replica);
            let revision = keys.position.cast_signed();
            let end = SpanEnd { time: read_clock(), revision, position: revision.to_string() };
            NewestMoment {
                end,
                last_write: keys.last_write,
                term: replica.position().term,
                lost_backup: None,
            }
        }))
    }

    fn find_unlisted_backup(&self) -> Option<PathBuf> {
        None
    }

    fn confirm_dead_members(&self, _: &Refusal) -> Result<bool, Failure> {
        Ok(false)
    }
}
