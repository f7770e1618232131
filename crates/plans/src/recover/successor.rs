//! The options of the plan that takes the place of an abandoned recovery. Pure.

use super::abandoned_run::AbandonedRun;
use super::fetched_files::describe_files;
use crate::advice::{ASSUME_DEAD, Advice, Repeat};
use crate::failure::Failure;
use crate::hazard::{HazardName, accept_by_options};
use crate::plan::journal::{self, JournalLine, StepProgress};
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::{
    AnyCondition, AnyOperation, CopyKind, CopyStanding, DataLoss, EtcdCondition, EtcdOperation,
    MemberOutcome, MemberPlan, Phase, Plan, StatementKind, Step,
};
use std::path::{Path, PathBuf};

/// The other hazards come with a backup.
const HAZARDS_OF_CLUSTER: [HazardName; 5] = [
    HazardName::ActiveOperator,
    HazardName::ForeignDisk,
    HazardName::NewerBackup,
    HazardName::RepeatedTokens,
    HazardName::SecondCluster,
];

/// The statements that a successor inherits, and the options that make them again.
const ABOUT_CLUSTER: [(StatementKind, &str); 1] = [(StatementKind::OwnerPaused, "--assume-paused")];
const ABOUT_BACKUP: [(StatementKind, &str); 3] = [
    (StatementKind::ReplacesData, "--replace-data"),
    (StatementKind::ForeignBackup, "--allow-foreign-snapshot"),
    (StatementKind::SkippedTrial, "--skip-trial"),
];

/// The best first; the others are for the case that its source is gone too. `exists` is asked about files of this machine.
pub fn list_successors(plan: &Plan, lines: &[JournalLine], exists: impl Fn(&Path) -> bool) -> Vec<Repeat> {
    let lost = journal::list_lost_members(lines);
    let stated = plan.statements.iter().filter_map(|statement| statement.member.clone());
    let mut dead: Vec<String> = stated.collect();
    dead.extend(lost.iter().filter(|name| !dead.contains(name)).cloned().collect::<Vec<_>>());
    let mut from_disks = inherit(plan, Repeat::with(ASSUME_DEAD, dead), &ABOUT_CLUSTER);
    for given in super::replacement::list_stated_replacements(plan, &lost) {
        from_disks = from_disks.and("--replace", [given]);
    }
    if plan.statements.iter().any(|one| one.is(&StatementKind::NoJobs)) {
        from_disks = from_disks.and_switch("--assume-no-jobs");
    }
    let (mut of_cluster, of_backup): (Vec<HazardName>, Vec<HazardName>) =
        plan.hazards.iter().map(|hazard| hazard.name).partition(|name| HAZARDS_OF_CLUSTER.contains(name));
    // The operator has already chosen against the members that had begun again. Once they are stopped, they are foreign disks.
    if plan.statements.iter().any(|one| one.is(&StatementKind::StartedEmpty))
        && !of_cluster.contains(&HazardName::ForeignDisk)
    {
        of_cluster.push(HazardName::ForeignDisk);
    }
    from_disks.set.extend(accept_by_options(of_cluster).set);
    let from_file = |path: &Path| {
        let mut options = from_disks.clone().and("--snapshot", [path.display().to_string()]);
        options.set.extend(accept_by_options(of_backup.iter().copied()).set);
        inherit(plan, options, &ABOUT_BACKUP)
    };
    let given = plan.steps.iter().find_map(find_given_backup);
    let is_done = |step: &&Step| {
        step.phase < Phase::Start && journal::step_progress(lines, &step.id) == StepProgress::Done
    };
    let done = || plan.steps.iter().filter(is_done);
    let copy = done().find_map(|step| Some((step, find_copy(step)?.clone())));
    let copy = copy.or_else(|| done().find_map(|step| Some((step, find_fetched_database(step)?))));
    let files = given.into_iter().chain(copy.as_ref().map(|(_, path)| path)).filter(|path| exists(path));
    let mut options: Vec<Repeat> = files.map(|path| from_file(path)).collect();
    let has_lost_source = copy.is_some_and(|(step, _)| plan.reads_members(step, &lost));
    match (journal::keeps_new_data(lines), given) {
        _ if has_only_given_up_disks(plan, lines) => {
            let fetched = describe_files(lines, |path| exists(path).then_some(0));
            options.splice(..0, fetched.map(|_| from_disks.clone()));
            options.extend(options.is_empty().then(|| from_file(Path::new("FILE"))));
            // They may still serve, and the operator has already given their data up.
            let last = options.last().filter(|last| **last != from_disks).cloned();
            options.extend(last.map(|last| last.and_switch("--replace-data")));
        }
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
    let Some((refused, options)) = first else { return Failure::failed("no new plan was made") };
    let context = format!("run {run} has ended, but there is no new plan");
    let failure = refused.hints.into_iter().fold(
        Failure::new(refused.kind, refused.error.context(context)),
        |failure, mut advice| {
            advice.add_to_repeats(&options);
            failure.hint(advice)
        },
    );
    let has_command = failure.hints.iter().any(|advice| advice.find_repeat().is_some());
    if has_command { failure } else { failure.hint(Advice::offer("then: ", options.to_command())) }
}

/// Members that had begun again have sound files of another history, which a planner would take for the cluster's.
fn has_only_given_up_disks(plan: &Plan, lines: &[JournalLine]) -> bool {
    let lost = journal::list_lost_members(lines);
    let mut left = plan
        .members
        .iter()
        .filter(|member| plan.uses_member(member) && !lost.contains(&member.name))
        .peekable();
    left.peek().is_some() && left.all(|member| has_given_up_disk(member, plan, lines))
}

pub(super) fn has_given_up_disk(member: &MemberPlan, plan: &Plan, lines: &[JournalLine]) -> bool {
    let mut own = plan.statements.iter().filter(|one| one.member.as_ref() == Some(&member.name));
    own.any(|one| one.is(&StatementKind::StartedEmpty) || one.is(&StatementKind::OtherData))
        && !(journal::keeps_new_data(lines) && was_started(member, plan, lines))
}

fn was_started(member: &MemberPlan, plan: &Plan, lines: &[JournalLine]) -> bool {
    plan.steps.iter().any(|step| {
        step.action.operation().starts_server()
            && plan.find_step_member(step) == Some(member)
            && journal::step_progress(lines, &step.id) != StepProgress::NotStarted
    })
}

/// Applies what only the abandoned run knows.
pub(super) fn review_successor(plan: Plan, abandoned: Option<&AbandonedRun>) -> Result<Plan, Refusal> {
    let Some(AbandonedRun { plan: old, lines, .. }) = abandoned else { return Ok(plan) };
    let plan = Plan { encrypts_copies: old.encrypts_copies, ..plan };
    let source = plan
        .copies
        .iter()
        .find(|copy| copy.standing == CopyStanding::Source && copy.kind != CopyKind::Backup);
    let source = source.and_then(|source| old.members.iter().find(|member| member.name == source.name));
    match source.filter(|member| has_given_up_disk(member, old, lines)) {
        Some(member) => Err(Refusal::new(
            RefusalRule::NoSurvivor,
            format!("only {} has data, and the abandoned run has given that up", member.name),
            Advice::offer("use a backup: ", Repeat::with("--snapshot", ["FILE"])),
        )),
        None => Ok(add_loss_of_run(plan, old, lines)),
    }
}

/// The disks that are left do not show that a lost member has served by itself.
fn add_loss_of_run(mut plan: Plan, old: &Plan, lines: &[JournalLine]) -> Plan {
    let lost = journal::list_lost_members(lines);
    let first = old.members.iter().find(|member| {
        matches!(member.becomes, MemberOutcome::Seed | MemberOutcome::Alone)
            && lost.contains(&member.name)
            && was_started(member, old, lines)
    });
    let (Some(first), Some(DataLoss::Lossless { .. })) = (first, &plan.loss) else { return plan };
    let why =
        format!("run {} had started {}. Writes that only this member has are lost.", old.run_id, first.name);
    plan.loss = Some(DataLoss::AtRisk { why, entries: Vec::new() });
    plan.with_hash()
}

/// The fetched database of an etcd member whose host was lost before a snapshot was made of its files.
fn find_fetched_database(step: &Step) -> Option<PathBuf> {
    let AnyOperation::FetchTree(fetch) = &step.action else { return None };
    fetch.to.ends_with("member").then(|| fetch.to.join("snap/db"))
}

fn inherit(plan: &Plan, options: Repeat, options_by_kind: &[(StatementKind, &'static str)]) -> Repeat {
    let stated = options_by_kind.iter().filter(|(kind, _)| plan.statements.iter().any(|one| one.is(kind)));
    stated.fold(options, |options, (_, name)| options.and_switch(name))
}

pub(super) fn find_given_backup(step: &Step) -> Option<&PathBuf> {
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

/// The copy of the source, in the directory of the run. The data that a backup replaces is a complete backup.
fn find_copy(step: &Step) -> Option<&PathBuf> {
    if let AnyOperation::SaveBackup(save) = &step.action {
        return (!save.complete).then_some(&save.to);
    }
    step.effect.iter().filter(|_| !step.id.ends_with(crate::plan::SAVE_PRESENT)).find_map(|effect| {
        match effect {
            AnyCondition::Etcd(EtcdCondition::Snapshot(whole)) => Some(&whole.path),
            _ => None,
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::journal::JournalRecord;
    use crate::recover::testing::SampleLayout;

    /// Lists the commands after the snapshot of n1 was saved.
    fn list_commands(lost: &str, has_snapshot: bool) -> Vec<String> {
        let plan = SampleLayout::Whole.plan();
        let step =
            plan.steps.iter().find(|step| step.id.ends_with("-snapshot-n1")).expect("a snapshot").id.clone();
        let records = [
            JournalRecord::Done { step, already: false, took_ms: 0 },
            JournalRecord::AssumedDead { members: vec![lost.to_owned()] },
        ];
        let lines = records.map(|record| JournalLine::new(0, plan.made_at, String::new(), record));
        list_successors(&plan, &lines, |_| has_snapshot)
            .iter()
            .map(|options| options.to_command().to_string())
            .collect()
    }

    #[test]
    fn the_copy_of_the_run_comes_first_only_if_its_source_is_lost() {
        let from_disks = |lost: &str| format!("quorate recover run --assume-dead={lost}");
        let from_copy = |lost: &str| from_disks(lost) + " --snapshot=/state/r1/evidence/before.db";
        assert_eq!(list_commands("n1", true), [from_copy("n1"), from_disks("n1")]);
        assert_eq!(list_commands("n2", true), [from_disks("n2"), from_copy("n2")]);
        assert_eq!(list_commands("n1", false), [from_disks("n1")]);
    }
}
