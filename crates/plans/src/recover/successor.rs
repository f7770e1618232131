//! The options of the plan that takes the place of an abandoned recovery. Pure.

use crate::advice::{ASSUME_DEAD, Advice, Repeat};
use crate::failure::Failure;
use crate::plan::journal::{self, JournalLine, StepProgress};
use crate::plan::{AnyCondition, AnyOperation, EtcdCondition, EtcdOperation, Phase, Plan, Step};
use std::path::{Path, PathBuf};

/// What the operator has confirmed about the cluster ends with the name of its option.
const ABOUT_CLUSTER: [&str; 1] = ["--assume-paused"];
const ABOUT_BACKUP: [&str; 3] = ["--replace-data", "--allow-foreign-snapshot", "--skip-trial"];

/// The best first; the others are for the case that its source is gone too. `exists` is asked about files of this machine.
pub fn list_successors(plan: &Plan, lines: &[JournalLine], exists: impl Fn(&Path) -> bool) -> Vec<Repeat> {
    let lost = journal::list_lost_members(lines);
    let stated = plan.statements.iter().filter_map(|statement| statement.member.clone());
    let mut from_disks =
        inherit(plan, Repeat::with(ASSUME_DEAD, stated.chain(lost.iter().cloned())), &ABOUT_CLUSTER);
    if plan.statements.iter().any(|one| one.says.starts_with(super::token_risk::NO_JOBS)) {
        from_disks = from_disks.and_switch("--assume-no-jobs");
    }
    let from_file = |path: &Path| {
        inherit(plan, from_disks.clone().and("--snapshot", [path.display().to_string()]), &ABOUT_BACKUP)
    };
    let given = plan.steps.iter().find_map(find_given_backup);
    let is_done = |step: &&Step| {
        step.phase < Phase::Start && journal::step_progress(lines, &step.id) == StepProgress::Done
    };
    let copy = plan.steps.iter().filter(is_done).find_map(|step| Some((step, find_copy(step)?)));
    let files = given.into_iter().chain(copy.map(|(_, path)| path)).filter(|path| exists(path));
    let mut options: Vec<Repeat> = files.map(|path| from_file(path)).collect();
    let has_lost_source = copy.is_some_and(|(step, _)| plan.reads_members(step, &lost));
    match (journal::keeps_new_data(lines), given) {
        (true, _) => options.insert(0, from_disks),
        // The disks have what the operator has given up.
        (false, Some(_)) if options.is_empty() => options.push(from_file(Path::new("FILE"))),
        (false, Some(_)) => {}
        (false, None) if has_lost_source => options.push(from_disks),
        (false, None) => options.insert(0, from_disks),
    }
    options
}

/// `first`: why the best successor was refused, and its options.
pub fn explain_missing_plan(run: &str, first: Option<(Failure, Repeat)>) -> Failure {
    let Some((mut failure, options)) = first else { return Failure::failed("no new plan was made") };
    failure.message = format!("run {run} has ended, but there is no new plan: {}", failure.message);
    failure.advice.iter_mut().for_each(|advice| advice.add_to_repeats(&options));
    let has_command = failure.advice.iter().any(|advice| advice.find_repeat().is_some());
    if has_command { failure } else { failure.advise(Advice::offer("then: ", options.to_command())) }
}

fn inherit(plan: &Plan, options: Repeat, names: &[&'static str]) -> Repeat {
    let is_stated = |name: &&&str| plan.statements.iter().any(|one| one.says.ends_with(&format!("({name})")));
    names.iter().filter(is_stated).fold(options, |options, name| options.and_switch(name))
}

fn find_given_backup(step: &Step) -> Option<&PathBuf> {
    let takes_backup = ["-take-snapshot", "-copy-backup"].iter().any(|slug| step.id.ends_with(slug));
    match &step.action {
        AnyOperation::ExtractBackup(extract) => Some(&extract.from),
        AnyOperation::UnpackBackup(unpack) => Some(&unpack.from),
        AnyOperation::RestoreVaultDatabase(restore) => Some(&restore.from),
        AnyOperation::CopyTree(copy) if takes_backup => Some(&copy.from),
        AnyOperation::Etcd(EtcdOperation::SealDatabase(seal)) if takes_backup => Some(&seal.from),
        AnyOperation::SaveBackup(save) if takes_backup => Some(&save.files.as_ref()?.dir),
        _ => None,
    }
}

/// Of the source, in the directory of the run. The data that a backup replaces is a complete backup.
fn find_copy(step: &Step) -> Option<&PathBuf> {
    if let AnyOperation::SaveBackup(save) = &step.action {
        return Some(&save.to).filter(|_| !save.complete);
    }
    step.effect.iter().filter(|_| !step.id.ends_with(crate::plan::SAVE_PRESENT)).find_map(|effect| {
        match effect {
            AnyCondition::Etcd(EtcdCondition::Snapshot(whole)) => Some(&whole.path),
            _ => None,
        }
    })
}
