//! A backup from a repository, or an encrypted one. A run needs its plain copy until it has ended, also when it is resumed.

use super::PlanningArgs;
use crate::advice::{QuorateCommand, advice};
use crate::cli::Context;
use crate::cli::backup_source::{BackupReader, DeclaredCluster};
use crate::drill::newest_backup::BackupSearch;
use crate::failure::Failure;
use crate::hazard::HazardName;
use crate::offline::ClusterOrigin;
use crate::plan::open_runs::refuse_unfinished_recovery;
use crate::plan::runs::RunDirs;
use crate::private;
use crate::recover::request::PlanPurpose;
use crate::repository::{FetchedBackup, Tolerance, needs_fetching};
use crate::snapshot::{remove_abandoned_files, sanitise_name};
use crate::target::Target;
use std::path::{Path, PathBuf};

pub(super) fn find_copies_dir(target: &Target, context: &Context) -> Option<PathBuf> {
    Some(context.state_dir()?.join("fetched").join(sanitise_name(&target.name)))
}

/// `None` if the plan reads the user's own file, or none. Also returns the public keys of the given identities.
pub(super) fn fetch_backup(
    target: &Target,
    given: Option<&Path>,
    args: &PlanningArgs,
    purpose: PlanPurpose,
    context: &Context,
) -> Result<Option<(FetchedBackup, Vec<String>)>, Failure> {
    let Some(given) = given.filter(|given| args.moment.is_given() || needs_fetching(given, context.now()))
    else {
        return match args.moment.is_given() {
            true => Err(Failure::usage("--to-time and --to-revision need a repository")
                .hint("add --snapshot REPOSITORY")),
            false => Ok(None),
        };
    };
    if purpose == PlanPurpose::Scripts {
        let rebuild =
            QuorateCommand::new("snapshot rebuild").operand(given.display().to_string()).operand("FILE");
        return Err(Failure::usage("scripts need a plain snapshot")
            .hint(advice!("write one, and give that: {rebuild}", rebuild)));
    }
    // The copy of an unfinished run would count as abandoned there.
    let dir = find_copies_dir(target, context).filter(|_| !has_unfinished_run(target, context));
    dir.iter().try_for_each(|dir| private::create_private_dir(dir))?;
    let cluster = DeclaredCluster::new(ClusterOrigin::from_target(target, &context.host_name()), context)?;
    let mut reader = BackupReader::new(&args.keys, context)?;
    (reader.cluster, reader.scratch) = (cluster.to_preference(), dir.as_deref());
    reader.tolerance = if args.to_acceptance(purpose).has(HazardName::InexactMoment) {
        Tolerance::Any
    } else {
        Tolerance::Exact
    };
    Ok(Some((reader.fetch(given, args.moment.to_moment(context)?)?, reader.list_public_keys())))
}

pub(super) fn has_unfinished_run(target: &Target, context: &Context) -> bool {
    RunDirs::in_state_dir(context.state_dir())
        .and_then(|runs| refuse_unfinished_recovery(&runs, target, None, false))
        .is_err()
}

pub(super) fn remove_unused_copies(target: &Target, context: &Context) {
    if let Some(dir) =
        find_copies_dir(target, context).filter(|dir| dir.is_dir() && !has_unfinished_run(target, context))
    {
        remove_abandoned_files(&dir);
    }
}

pub(in crate::cli) fn find_unlisted_backup(target: &Target, context: &Context) -> Option<PathBuf> {
    let origin = ClusterOrigin::from_target(target, &context.host_name());
    BackupSearch { target, origin: &origin, access: &context.repository_access(), now: context.now() }
        .find_unlisted()
}
