//! Why `quorate recover` would not take the backup of a drill. A drill that passed with it would prove nothing.

use super::run::RunArgs;
use super::target::{load_target, observe_cluster};
use crate::cli::Context;
use crate::facts::{Backups, Facts, Observed};
use crate::offline::{ClusterOrigin, OriginMatch};
use crate::recover::readiness::Obstacle;
use crate::snapshot::{OpenedBackup, ServingCluster};
use crate::target::Target;
use std::path::Path;

const SAVE_OWN: &str = "Save a backup of this cluster: `quorate backup`.";

/// `None` if the user has named no cluster to ask. A machine for restores need not have its credentials.
pub(super) fn ask_cluster(args: &RunArgs, context: &Context) -> Option<(Target, Facts)> {
    let target = load_target(Some(args.target.as_deref()?), args.token_file.as_deref(), context).ok()?;
    let facts = observe_cluster(&target, context).ok()?;
    Some((target, facts))
}

pub(super) fn object_to_fall(what: &str) -> Obstacle {
    Obstacle {
        why: format!("the backup is from after a loss of data: {what}"),
        fix: "Restore the data; `quorate snapshot list` shows the last moment before the loss. If the loss was intended, accept it: \
              `quorate backup --accept-data-loss`.".into(),
    }
}

/// `is_serving`: whether the cluster has shown which data is its own.
pub(super) fn object_to_newest(backups: &Backups, is_serving: bool) -> Option<Obstacle> {
    if let Some(other) = backups.foreign.as_ref().filter(|_| is_serving && backups.newest.is_none()) {
        let why = format!("{} is of {}: {}", other.file, other.cluster, other.why);
        return backups.doubtful.is_none().then(|| Obstacle { why, fix: SAVE_OWN.into() });
    }
    if backups.is_of_other_history {
        let why =
            "the newest backup is from after a recovery, and the cluster no longer has that data".to_owned();
        return Some(Obstacle { why, fix: SAVE_OWN.into() });
    }
    // The newest backup of another program is no moment of the repository.
    let point =
        backups.recovery_point.as_ref().and_then(Observed::known).filter(|_| backups.position.is_some())?;
    point.fall.as_deref().map(object_to_fall)
}

/// Checks only the origin of a backup that the user has named, because the drill itself finds damage.
pub(super) fn object_to_given(
    path: &Path,
    target: &Target,
    facts: &Facts,
    context: &Context,
) -> Option<Obstacle> {
    let serving = ServingCluster::new(target, facts)?;
    let origin = ClusterOrigin::from_facts(facts, &context.host_name());
    match serving.judge_backup(&OpenedBackup::open(path).ok()?, &origin, context.now()) {
        OriginMatch::Different(why) => Some(Obstacle {
            why: format!("the backup is of another cluster than {}: {why}", target.name),
            fix: "To test the backup by itself, name no cluster.".into(),
        }),
        OriginMatch::Same | OriginMatch::Unknown(_) => None,
    }
}
