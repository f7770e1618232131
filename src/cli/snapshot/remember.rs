//! What the checks on this machine learn from a save, and what a save learns from them.

use crate::backend::last_run::forget_position;
use crate::cli::Context;
use crate::facts::Facts;
use crate::offline::ClusterOrigin;
use crate::repository::{Access, BackupInUse, BackupInventory, ReadEffort, observe_backups};
use crate::snapshot::save::SavedSnapshot;
use crate::snapshot::store::taken_at;
use crate::snapshot::{Reading, ServingCluster};
use crate::survey::BUCKET_TIMEOUT;
use crate::target::Target;

/// The snapshots were verified, so no check has to read them. A loss that one of them accepts is forgotten.
pub(super) fn remember_saved(snapshots: &[SavedSnapshot], target: &Target, context: &Context) {
    let Some(state_dir) = context.state_dir() else { return };
    for saved in snapshots {
        let accepted_at = saved.manifest.standing.as_ref().and_then(|standing| standing.accepted_at);
        if accepted_at.is_some() && accepted_at == taken_at(&saved.manifest) {
            forget_position(&state_dir, target);
        }
        if target.snapshots.is_some()
            && let Some(backup) = BackupInUse::find(saved.path.as_ref(), &context.repository_access())
        {
            backup.remember(Reading::Sound(Some(Box::new(saved.summary.clone()))));
        }
    }
}

/// The backup that `check` finds the cluster to be behind. Later checks compare the cluster only with the new backup, so its manifest
/// has to carry that on.
pub(super) fn find_lost_backup(
    target: &Target,
    facts: &Facts,
    cluster: &ClusterOrigin,
    context: &Context,
) -> Option<String> {
    let Access { env, state_dir, .. } = context.repository_access();
    let access = &Access { env, state_dir, time_limit: Some(BUCKET_TIMEOUT), ..Access::default() };
    let (effort, now) = (ReadEffort::Quick, context.now());
    let find = || {
        let serving = Some(ServingCluster::new(target, facts)?);
        let backups = observe_backups(BackupInventory {
            target,
            cluster,
            position: None,
            serving,
            effort,
            access,
            now,
        })?;
        Some(backups.known()?.loss.as_ref()?.file.clone())
    };
    // It starts a runtime of its own, and the caller is inside one.
    std::thread::scope(|scope| scope.spawn(find).join().ok()?)
}
