//! Reads the repository of the config file for a recovery that names no backup.

use super::PlanningArgs;
use crate::cli::Context;
use crate::failure::Failure;
use crate::offline::ClusterOrigin;
use crate::plan::Plan;
use crate::recover::newer_backup::{NewerBackup, weigh_repository};
use crate::recover::situation::Situation;
use crate::repository::{Access, NewestMoment, Repository};
use crate::target::Target;
use std::path::Path;
use std::time::Duration;

/// For one request: a store that is lost too must not delay the recovery for long.
const STORE_TIMEOUT: Duration = Duration::from_secs(10);

pub(super) fn find_newer_backup<'a>(
    plan: &mut Plan,
    situation: &Situation,
    target: &'a Target,
    args: &PlanningArgs,
    context: &Context,
) -> Result<Option<NewerBackup<'a>>, Failure> {
    let place = target.snapshots.as_deref().filter(|_| args.snapshot.is_none() && !args.ignore_repository);
    let Some(place) = place else { return Ok(None) };
    let read_end = || read_newest_moment(place, target, context);
    match weigh_repository(plan, situation, place, read_end, context.now()) {
        Some(newer) if args.alone || args.restart_survivor.is_some() => Err(newer.refuse_survivor_options()),
        newer => Ok(newer),
    }
}

fn read_newest_moment(
    place: &Path,
    target: &Target,
    context: &Context,
) -> Result<Option<NewestMoment>, Failure> {
    if !crate::repository::is_bucket(place) && !place.exists() {
        return Ok(None);
    }
    let access = Access { time_limit: Some(STORE_TIMEOUT), ..context.repository_access() };
    let cluster = ClusterOrigin::from_target(target, &context.host_name());
    Repository::open(place, &access)?.find_newest_moment(&cluster, context.now())
}
