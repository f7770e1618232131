//! The rules again, after the confirmation and before a run is resumed. The condition of a write covers only its own key.

use super::{apply_rules, observe_surroundings};
use crate::backend::key_store::LiveKey;
use crate::failure::Failure;
use crate::format::keys::{KeyState, name_key};
use crate::format::kubernetes_objects::{NAMESPACES, ObjectKey, build_object_key};
use crate::format::kubernetes_owners::replace_owners;
use crate::hazard::HazardName;
use crate::maintain::keys::observe::read_keys;
use crate::maintain::keys::{ChosenKey, KeyAction, KeyGuard, KeyOptions, LiveCluster};
use crate::maintain::state_skipped;
use crate::plan::keys::{KeyFate, KeyFile, read_fates};
use crate::plan::{AnyOperation, Plan};
use std::collections::BTreeMap;

/// Refuses if an object that is still to be written would not be planned now.
pub async fn recheck_objects(plan: &Plan, cluster: &LiveCluster<'_>) -> Result<(), Failure> {
    let Some(AnyOperation::RestoreKeys(write)) = plan.steps.first().map(|step| &step.action) else {
        return Ok(());
    };
    let file = KeyFile::load(&write.run_dir, &write.sha256)?;
    // Each key with its saved state, and whether it is still to be written.
    let mut planned = BTreeMap::new();
    for (fate, key) in read_fates(&write.run_dir, file.keys.len())?.into_iter().zip(file.keys.iter()) {
        let mut key = key?;
        if let Some(name) = ObjectKey::parse(&key.key).and_then(|object| object.namespace) {
            planned.entry(build_object_key(NAMESPACES, name)).or_insert((None, false));
        }
        if let Some((whole, _)) =
            replace_owners(&key.new.value, &key.owners).filter(|_| !key.owners.is_empty())
        {
            key.new.value = whole;
        }
        // The plan has compared its age with that of the other objects.
        let saved = KeyState::new(key.new, 0, file.position);
        planned.insert(key.key, (Some(saved), matches!(fate, KeyFate::Pending | KeyFate::Sent)));
    }
    let names: Vec<&[u8]> = planned.keys().map(Vec::as_slice).collect();
    let live = cluster.with_store(async |store| read_keys(store, &names).await).await?;
    let mut keys = Vec::new();
    for ((key, (saved, is_open)), live) in planned.into_iter().zip(live) {
        let is_gone = !is_open
            && live == LiveKey::Absent
            && ObjectKey::parse(&key).is_some_and(|object| object.resource == NAMESPACES);
        let Some(saved) = saved.or_else(|| live.state().cloned()).filter(|_| !is_gone) else {
            return Err(Failure::refused(format!(
                "{} has been deleted since the plan was made",
                name_key(&key)
            )));
        };
        let action = if is_open && live == LiveKey::Absent { KeyAction::Create } else { KeyAction::Exists };
        keys.push(ChosenKey { key, action, reason: None, saved, live });
    }
    let options =
        KeyOptions { overwrite: false, rate: write.rate, may_be_foreign: false, skipped: Vec::new() };
    let found = observe_surroundings(&keys, cluster).await?;
    let hazards = apply_rules(&mut keys, &found, &options)?.hazards;
    // Of the hazards, only this one depends on the cluster. Plans before version 15 record its acceptance as a statement.
    let is_accepted = plan.has_accepted(HazardName::UnreadableSecrets)
        || state_skipped([KeyGuard::EncryptionKey.name()]).iter().all(|one| plan.statements.contains(one));
    if let Some(hazard) =
        hazards.iter().find(|one| one.name() == HazardName::UnreadableSecrets && !is_accepted)
    {
        return Err(Failure::refused(format!("the plan lacks a new hazard, {}", hazard.record)));
    }
    match keys.iter().find_map(|chosen| Some((&chosen.key, chosen.reason.as_ref()?))) {
        Some((key, why)) => {
            Err(Failure::refused(format!("{} can no longer be restored: {why}", name_key(key))))
        }
        None => Ok(()),
    }
}
