//! From a request to a plan. It takes several attempts where the operator confirms dead members at the prompt, where a backup has to
//! be compacted, and where the repository turns out to be newer than every disk.

use super::given_backup::{ReadBackup, find_saving_plan};
use super::newer_backup::{BackupEnd, UnusedBackups, describe_unused, refuse_to_start};
use super::planning::{OperatorInput, PlanningError, RecoveryPlan, Surroundings, leave_to_distribution};
use super::request::{PlanPurpose, RecoveryRequest};
use super::situation::{Replacement, Situation};
use super::trial::TrialReport;
use crate::advice::{Advice, Repeat};
use crate::backend::last_run;
use crate::failure::Failure;
use crate::hazard::{Hazard, HazardName};
use crate::plan::Plan;
use crate::plan::refusal::{Refusal, RefusalRule, StoppedMembers};
use crate::repository::{FetchedBackup, NewestMoment};
use crate::snapshot::{OpenedBackup, find_saved_name};
use crate::target::Target;
use crate::{offline, quote};
use std::path::{Path, PathBuf};

/// What needs the terminal, the keys of backups or the rest of the config file.
pub trait PlanningWork {
    fn observe_and_plan(&self, operator: OperatorInput<'_>) -> Result<RecoveryPlan, PlanningError>;

    /// A plain copy; `None` if the plan can read the file itself.
    fn fetch_backup(&self, given: Option<&Path>) -> Result<Option<FetchedBackup>, Failure>;

    fn try_backup(&self, situation: &Situation) -> Result<TrialReport, Failure>;

    fn read_newest_moment(&self, repository: &Path) -> Result<Option<NewestMoment>, Failure>;

    /// The newest backup in the directory of the config file, if another program has saved it.
    fn find_unlisted_backup(&self) -> Option<PathBuf>;

    /// Asks about the members that the refusal names.
    fn confirm_dead_members(&self, refusal: &Refusal) -> Result<bool, Failure>;
}

/// Returns the plan, and the copies of the backup that the plan needs.
pub fn choose_plan(
    target: &Target,
    request: RecoveryRequest<'_>,
    replacements: &[Replacement],
    here: &Surroundings<'_>,
    work: &dyn PlanningWork,
) -> Result<(Plan, Vec<OpenedBackup>), Failure> {
    let dead = request.assume_dead.iter().chain(replacements.iter().map(|one| &one.old)).cloned().collect();
    let mut planner = Planner { target, request, replacements, here, work, dead, refusal: None };
    let place =
        target.snapshots.as_deref().filter(|_| request.snapshot.is_none() && !request.ignores_repository);
    let (RecoveryPlan { mut plan, situation }, mut fetched) = planner
        .plan_with(request.snapshot)
        .map_err(|failure| planner.review_advice_to_start(failure, place))?;
    if let Some(place) = place {
        let mut unused = UnusedBackups::default();
        let newest = work.read_newest_moment(place);
        if let Ok(Some(newest)) = &newest {
            situation.weigh_lost_backup(&plan, newest, &mut unused);
        }
        let mut newer =
            situation.weigh_backups(&plan, planner.read_backup_ends(place, newest), &mut unused).into_iter();
        for backup in newer.by_ref() {
            if request.alone || request.restart_survivor.is_some() {
                return Err(backup.refuse_survivor_options());
            }
            match planner.plan_with(Some(&backup.place)) {
                Ok(planned) => {
                    (RecoveryPlan { plan, .. }, fetched) = planned;
                    backup.describe_use(&mut plan);
                    break;
                }
                // The refusal with the backup would advise a start of the members that lack its writes.
                Err(failure) if planner.find_stopped_members().is_some() => {
                    return Err(planner.review_advice_to_start(failure, Some(place)));
                }
                Err(failure) => {
                    backup.pass_over(&situation, &mut unused, failure, planner.refusal.take().as_ref())?
                }
            }
        }
        newer.for_each(|backup| backup.leave_unused(&situation, &mut unused));
        unused.add_to(&mut plan);
    }
    if let Some(place) = target.snapshots.as_deref().filter(|_| !request.has_moment) {
        plan.open_hazards.extend(situation.find_later_moment(place, || work.read_newest_moment(place)));
    }
    if let Some(dir) = request.snapshot.filter(|given| given.is_dir() && !request.has_moment) {
        plan.open_hazards.extend(find_passed_backup(dir, work.find_unlisted_backup()));
    }
    Ok((plan, fetched))
}

fn find_passed_backup(given: &Path, unlisted: Option<PathBuf>) -> Option<Hazard> {
    let resolve = |path: Option<&Path>| path?.canonicalize().ok();
    let newer = unlisted.filter(|file| resolve(file.parent()) == resolve(Some(given)))?;
    Some(describe_unused(&newer, format!("another program has saved a newer backup, {}", newer.display())))
}

/// A salvage does not know the addresses of its cluster, but records the directory that it has read. Other clusters can have the
/// same path, so that is not enough to stop one that serves.
fn is_rescued_from_member(situation: &Situation) -> bool {
    let is_of_member =
        |source: &String| situation.sites.values().any(|site| site.data_dir == Path::new(source));
    situation.find_salvage_mark().is_some_and(|mark| mark.sources.iter().any(is_of_member))
        && situation.find_present_source(&situation.facts.common).is_none()
        && !situation.is_copy()
}

/// Without the option, such a moment is refused when it is fetched.
fn find_inexact_moment(fetched: &FetchedBackup) -> Option<Hazard> {
    let reasons = fetched.rebuilt.as_ref()?.list_warnings();
    let harm = "the data is not that of the moment that was asked for";
    let safe_way = "Choose a moment that the repository has: `quorate snapshot list`.";
    (!reasons.is_empty()).then(|| Hazard::new(HazardName::InexactMoment, harm, reasons.join("; "), safe_way))
}

struct Planner<'a> {
    target: &'a Target,
    request: RecoveryRequest<'a>,
    replacements: &'a [Replacement],
    here: &'a Surroundings<'a>,
    work: &'a dyn PlanningWork,
    /// The dead members, including those that the operator has confirmed at the prompt.
    dead: Vec<String>,
    /// Why the last plan was refused.
    refusal: Option<Refusal>,
}

impl Planner<'_> {
    /// The members that the last refusal asks the operator to start.
    fn find_stopped_members(&self) -> Option<Box<StoppedMembers>> {
        self.refusal.iter().flat_map(Refusal::list_reasons).find_map(|reason| reason.stopped.clone())
    }

    /// Members that only have to be started lose nothing, unless a backup in `place` has later writes.
    fn review_advice_to_start(&mut self, failure: Failure, place: Option<&Path>) -> Failure {
        let Some((stopped, place)) = self.find_stopped_members().zip(place) else { return failure };
        let ends = self.read_backup_ends(place, self.work.read_newest_moment(place));
        let unread = ends.iter().find_map(|(place, end)| {
            Some(format!("{} was not read: {}", place.display(), end.as_ref().err()?))
        });
        match (refuse_to_start(self.target.backend, &stopped, ends), unread) {
            (Some(refusal), _) => refusal.into(),
            (None, None) => failure,
            (None, Some(unread)) => {
                self.request.ignores_repository = true;
                self.plan_with(None).err().unwrap_or(failure).hint(unread)
            }
        }
    }

    /// Reads the end of the repository, and of the newest backup that another program has saved beside it.
    fn read_backup_ends(
        &self,
        place: &Path,
        newest: Result<Option<NewestMoment>, Failure>,
    ) -> Vec<(PathBuf, Result<Option<BackupEnd>, Failure>)> {
        let read_file = |file: &Path| {
            let fetched = self.work.fetch_backup(Some(file))?;
            let plain = fetched.as_ref().map_or(file, |fetched| fetched.backup.path());
            Ok(ReadBackup::read(plain, self.target.backend, false, self.here)?.find_end())
        };
        let of_repository = newest.map(|moment| moment.map(BackupEnd::from));
        let unlisted = self.work.find_unlisted_backup().map(|file| (file.clone(), read_file(&file)));
        std::iter::once((place.to_owned(), of_repository)).chain(unlisted).collect()
    }

    /// Returns the plan, and the copies of the backup that were made.
    fn plan_with(&mut self, backup: Option<&Path>) -> Result<(RecoveryPlan, Vec<OpenedBackup>), Failure> {
        let Planner { target, work, .. } = *self;
        let fetched = work.fetch_backup(backup)?;
        let may_be_inexact = self.request.accepted.contains(&HazardName::InexactMoment);
        let inexact = fetched.as_ref().filter(|_| may_be_inexact).and_then(find_inexact_moment);
        let fetched = fetched.map(|fetched| fetched.backup);
        let snapshot = fetched.as_ref().map(OpenedBackup::path).or(backup);
        self.refuse_newer_files(snapshot)?;
        let planned = match self.observe_and_plan(snapshot, None) {
            Err(PlanningError::Refused(refusal))
                if self.request.purpose == PlanPurpose::Interactive
                    && refusal.list_reasons().all(|reason| !reason.unproven.is_empty())
                    && work.confirm_dead_members(&refusal)? =>
            {
                self.dead.extend(refusal.unproven);
                self.observe_and_plan(snapshot, None)
            }
            planned => planned,
        };
        let failure = match leave_to_distribution(planned, target)
            .and_then(|planned| self.add_trial(planned, snapshot))
        {
            Ok((mut planned, compacted)) => {
                fetched.iter().for_each(|backup| describe_fetched(&mut planned.plan, backup));
                planned.plan.open_hazards.extend(inexact);
                // The data from before `--replace-data` may lack a manifest, but its run says whose it is.
                let saving =
                    backup.and_then(|path| find_saving_plan(&self.here.cwd.join(path).canonicalize().ok()?));
                if saving.is_some_and(|saving| saving.is_of(target))
                    || is_rescued_from_member(&planned.situation)
                {
                    planned.plan.open_hazards.retain(|hazard| hazard.name() != HazardName::ForeignBackup);
                }
                return Ok((planned, fetched.into_iter().chain(compacted).collect()));
            }
            Err(PlanningError::Failed(failure)) => failure,
            Err(PlanningError::Refused(refusal)) => {
                self.refusal = Some(refusal.clone());
                let needs_backup = backup.is_none() && refusal.rule == RefusalRule::NoSurvivor;
                let place =
                    needs_backup.then(|| work.find_unlisted_backup().or(target.snapshots.clone())).flatten();
                let offer = |place: PathBuf| {
                    Advice::offer(
                        "to use the backups of this cluster: ",
                        Repeat::with("--snapshot", [place.display().to_string()]),
                    )
                };
                place.map(offer).into_iter().fold(Failure::from(refusal), Failure::hint)
            }
        };
        Err(fetched.iter().fold(failure, |failure, backup| backup.relabel_failure(failure)))
    }

    /// Plans again if the backup has to be compacted, and returns that copy.
    fn add_trial(
        &self,
        mut planned: RecoveryPlan,
        snapshot: Option<&Path>,
    ) -> Result<(RecoveryPlan, Option<OpenedBackup>), PlanningError> {
        let mut report = self.work.try_backup(&planned.situation)?;
        let compacted = report.compacted.take();
        if let Some(compacted) = &compacted {
            planned = self.observe_and_plan(snapshot, Some(&compacted.files))?;
            relabel_plan(&mut planned.plan, &compacted.copy);
        }
        report.add_to(&mut planned.plan);
        Ok((planned, compacted.map(|compacted| compacted.copy)))
    }

    fn observe_and_plan(
        &self,
        snapshot: Option<&Path>,
        compacted: Option<&offline::EtcdFiles>,
    ) -> Result<RecoveryPlan, PlanningError> {
        self.work.observe_and_plan(OperatorInput {
            snapshot,
            compacted,
            ..self.request.to_input(&self.dead, self.replacements)
        })
    }

    /// A plan compares with the last known members and revision, and with the cluster that a manifest names.
    fn refuse_newer_files(&self, snapshot: Option<&Path>) -> Result<(), Failure> {
        let snapshot = snapshot.and_then(|path| self.here.cwd.join(path).canonicalize().ok());
        let snapshot = snapshot.map(|path| find_saved_name(&path));
        let manifest = snapshot
            .and_then(|path| Some((offline::manifest_path(&path), offline::find_newer_manifest(&path)?)));
        let last_run = || last_run::find_newer_last_run(self.here.state_dir.as_ref()?, self.target);
        let Some((path, newer)) = manifest.or_else(last_run) else { return Ok(()) };
        let path = path.display().to_string();
        let rename = quote::shell_join(&["mv".to_owned(), path.clone(), format!("{path}.newer")]);
        Err(Failure::refused(format!("{path}: {newer}"))
            .hint(format!("or recover without what it says: {rename}")))
    }
}

/// People know the backup by the name that they gave, not by its copy.
fn relabel_plan(plan: &mut Plan, backup: &OpenedBackup) {
    let evidence = plan.open_hazards.iter_mut().map(|hazard| &mut hazard.record.evidence);
    let copies = plan.copies.iter_mut().map(|copy| &mut copy.name);
    for text in plan.source.iter_mut().chain(&mut plan.notes).chain(evidence).chain(copies) {
        *text = backup.relabel_text(text);
    }
}

fn describe_fetched(plan: &mut Plan, backup: &OpenedBackup) {
    relabel_plan(plan, backup);
    plan.notes.push(format!("{} Its plain copy is removed when the run has ended.", backup.note()));
}
