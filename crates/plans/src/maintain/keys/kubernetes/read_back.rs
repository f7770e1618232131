//! Whether Kubernetes has kept the objects that a run has written.

use super::read_metadata;
use crate::backend::Backend;
use crate::backend::key_store::LiveKey;
use crate::diagnostic;
use crate::facts::Facts;
use crate::failure::Failure;
use crate::format::keys::{KeyMap, KeyState};
use crate::format::kubernetes_objects::{Job, decode_object, find_resource};
use crate::maintain::keys::LiveCluster;
use crate::plan::keys::{KeyFate, KeyFile, PlannedKey, read_fates};
use crate::plan::{AnyOperation, Plan};
use crate::target::Target;
use std::time::Duration;

/// The garbage collector acts within a second, and then deletes up to 20 objects a second.
const CONTROLLER_PAUSE: Duration = Duration::from_secs(5);
const MOST_READINGS: usize = 6;

/// Reads the objects until no further one has gone. Empty at once for a run that has written none.
pub async fn list_deleted_again(
    plan: &Plan,
    target: &Target,
    backend: &dyn Backend,
    observe: impl AsyncFn() -> Facts,
) -> Result<Vec<Vec<u8>>, Failure> {
    let Some(AnyOperation::RestoreKeys(write)) = plan.steps.first().map(|step| &step.action) else {
        return Ok(Vec::new());
    };
    let file = KeyFile::load(&write.run_dir, &write.sha256)?;
    let mut objects = KeyMap::default();
    for (fate, key) in read_fates(&write.run_dir, file.keys.len())?.into_iter().zip(file.keys.iter()) {
        let key = key?;
        if matches!(fate, KeyFate::Written(_)) && is_meant_to_stay(&key, target) {
            objects.insert(key.key, &KeyState::new(key.new, 0, 0))?;
        }
    }
    drop(file);
    let mut gone = Vec::new();
    for _ in (0..MOST_READINGS).take_while(|_| !objects.is_empty()) {
        diagnostic::pause(CONTROLLER_PAUSE).await;
        let cluster = LiveCluster { backend, facts: &observe().await };
        let mut now = Vec::new();
        let note = |key: &[u8], written: KeyState, live: LiveKey| {
            now.extend(is_gone(&written.content.value, &live).then(|| key.to_vec()));
            Ok(())
        };
        cluster.visit_pairs(objects.iter(), note).await?;
        if std::mem::replace(&mut gone, now).len() == gone.len() {
            break;
        }
    }
    Ok(gone)
}

/// A Job that has finished is deleted by its time to live, or by the history limit of its CronJob.
fn is_meant_to_stay(key: &PlannedKey, target: &Target) -> bool {
    let resource = find_resource(&key.key, target.kubernetes_prefix.as_deref());
    target.backend.profile().client.can_store_kubernetes
        && resource.is_some_and(|resource| {
            resource != b"jobs" || !decode_object::<Job>(&key.new.value).is_some_and(|job| job.is_finished())
        })
}

/// An object also counts as gone if a controller has made another object of that name since.
fn is_gone(written: &[u8], live: &LiveKey) -> bool {
    let LiveKey::Present(live) = live else { return *live == LiveKey::Absent };
    let both = read_metadata(written).zip(read_metadata(&live.content.value));
    both.is_some_and(|(written, live)| {
        written.uid != live.uid || live.is_being_deleted() && !written.is_being_deleted()
    })
}
