//! What the checks on this machine learn from a save.

use crate::backend::last_run::forget_position;
use crate::cli::Context;
use crate::repository::BackupInUse;
use crate::snapshot::Reading;
use crate::snapshot::save::SavedSnapshot;
use crate::snapshot::store::taken_at;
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
