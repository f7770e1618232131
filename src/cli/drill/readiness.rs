//! `quorate drill run readiness`.

use super::request::{GivenSnapshot, find_newest_backup, name_drill, open_given_snapshot};
use super::run::RunArgs;
use super::target::{describe_cluster, load_target, observe_cluster};
use crate::cli::runs::HelperGuard;
use crate::cli::settings::load_config;
use crate::cli::{Context, block_on, recover};
use crate::consent::{Consent, ConsentRequest};
use crate::drill::DrillError;
use crate::drill::backup::describe_backup;
use crate::drill::newest_backup::check_backup_place;
use crate::drill::readiness::{ReadinessDrill, build_report, check_prohibitions, find_max_backup_age};
use crate::drill::report::{DrillReport, RestoredBackup};
use crate::drill::timeline::{DrillClock, Timeline};
use crate::failure::Failure;
use crate::interrupt;
use crate::lab::servers::ServerSearch;
use crate::plan::open_runs::refuse_unfinished_recovery;
use crate::plan::runs::RunDirs;
use crate::recover::local_members::add_installed_members;
use crate::recover::readiness::{Obstacle, Readiness, ReadinessRequest, Standing, assess_readiness};
use crate::snapshot::OpenedBackup;
use crate::target::Target;

pub(super) fn run_readiness(args: &RunArgs, context: &Context) -> Result<DrillReport, Failure> {
    refuse_lab_options(args)?;
    let mut target = load_target(args.target.as_deref(), args.token_file.as_deref(), context)?;
    add_installed_members(&mut target)?;
    let run_dirs = RunDirs::in_state_dir(context.state_dir())?;
    refuse_unfinished_recovery(&run_dirs, &target, None, false)?;
    let (began_at, timeline) = (context.now(), Timeline::new(DrillClock::start()));
    let snapshot = match &args.snapshot {
        Some(path) => Ok(open_given_snapshot(path, args, context)?),
        None => find_backup(&target, args, context),
    };
    let backup =
        snapshot.as_ref().map_err(Obstacle::clone).and_then(|snapshot| Ok(describe_snapshot(snapshot)?));
    timeline.end_phase("backup", 0);
    // The trial of the backup changes only its own server.
    let consent = Consent::obtain(ConsentRequest { what: "", word: "", yes: true }, |_| Ok(None))?;
    let config = load_config(context)?;
    let policy = config.find_policy(&target.name);
    let request = ReadinessRequest {
        target: &target,
        backup: backup
            .clone()
            .and(snapshot.as_ref().map(|snapshot| snapshot.path.as_path()).map_err(Obstacle::clone)),
        backup_place: args.snapshot.as_deref().or(target.snapshots.as_deref()),
        max_backup_age: find_max_backup_age(policy),
        run_dirs: &run_dirs,
        here: &recover::read_surroundings(&target, context),
        search: ServerSearch { env: &context.env, cwd: &context.cwd },
        quorate: &std::env::current_exe()?,
        scratch: &recover::create_trial_dir(&target, context)?,
        consent: &consent,
    };
    let _helpers = HelperGuard::new(&target);
    let mut readiness = block_on(async {
        tokio::select! {
            readiness = timeline.time_phase("plan", assess_readiness(&request)) => readiness,
            () = interrupt::wait_for_ctrl_c_or_term() => Err(Failure::failed(DrillError::Interrupted.to_string())),
        }
    })??;
    readiness.common.extend(check_prohibitions(&readiness.facts, policy));
    readiness.notes.extend(list_backup_notes(&target, args, context));
    complete_words(&mut readiness, snapshot.as_ref().ok(), &target, context);
    let drill = ReadinessDrill {
        id: name_drill(context)?.0,
        began_at,
        operator: context.name_operator(),
        note: args.note.clone(),
        cluster: describe_cluster(&target, &readiness.facts.common),
        backup: backup.ok(),
        max_outage: args.max_outage,
    };
    Ok(build_report(drill, readiness, &timeline))
}

fn refuse_lab_options(args: &RunArgs) -> Result<(), Failure> {
    let given = [
        ("--backend", args.backend.is_some()),
        ("--server-version", args.version.is_some()),
        ("--nodes", args.nodes.is_some()),
        ("--tls", args.tls),
        ("--keep-lab", args.keep),
        ("--verify-with", args.verify_with.is_some()),
        ("--allow-network", args.allow_network),
    ];
    let Some((option, _)) = given.iter().find(|(_, is_given)| *is_given) else { return Ok(()) };
    Err(Failure::usage(format!("readiness starts no lab, so it takes no {option}"))
        .hint("name your cluster after the scenario"))
}

fn find_backup(target: &Target, args: &RunArgs, context: &Context) -> Result<GivenSnapshot, Obstacle> {
    check_backup_place(target)?;
    let newest = find_newest_backup(target, observe_cluster(target, context).ok().as_ref(), args, context)?;
    newest.objection.clone().map_or(Ok(newest), Err)
}

fn list_backup_notes(target: &Target, args: &RunArgs, context: &Context) -> Option<String> {
    let place = target.snapshots.as_ref()?.display();
    if args.snapshot.is_some() {
        return Some(format!("The backups in {place} were not tried, because --snapshot names one."));
    }
    let file = recover::find_unlisted_backup(target, context)?;
    Some(format!(
        "Another program has saved this backup. For a recovery, name the file: `--snapshot {}`.",
        file.display()
    ))
}

/// A recovery refuses a repository that cannot give back its newest moment.
fn describe_snapshot(snapshot: &GivenSnapshot) -> Result<RestoredBackup, Failure> {
    let Some(fetched) = &snapshot.fetched else {
        let opened = OpenedBackup::open(&snapshot.path)?;
        return describe_backup(snapshot.path.display().to_string(), opened.path(), None);
    };
    let rebuilt = fetched.rebuilt.as_ref();
    if let Some(rebuilt) = rebuilt.filter(|rebuilt| !rebuilt.exact || rebuilt.fall.is_some()) {
        return Err(Failure::refused(rebuilt.list_warnings().join("; "))
            .hint("`quorate snapshot list` shows what can be rebuilt"));
    }
    describe_backup(fetched.backup.name(), &snapshot.path, rebuilt)
}

/// Commands as this user has to type them, and the backup by its name instead of its temporary copy.
fn complete_words(
    readiness: &mut Readiness,
    snapshot: Option<&GivenSnapshot>,
    target: &Target,
    context: &Context,
) {
    let fetched = snapshot.and_then(|snapshot| snapshot.fetched.as_ref());
    for precondition in readiness.common.iter_mut().chain(&mut readiness.recoveries) {
        let Standing::Blocked(obstacles) = &mut precondition.standing else { continue };
        for obstacle in obstacles {
            context.complete_advice(&mut obstacle.fix, Some(target));
            if let Some(fetched) = fetched {
                obstacle.why = fetched.backup.relabel_text(&obstacle.why);
                fetched.backup.relabel_advice(&mut obstacle.fix);
            }
        }
    }
}
