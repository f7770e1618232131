//! What follows from writing the chosen objects: hazards, and notes for the plan.

use super::{
    CLAIMS, PLAIN_TEXT, SERVICES, Surroundings, is_prerelease, list_created, name_encoding,
    read_builtin_version, read_metadata,
};
use crate::advice::Advice;
use crate::format::kubernetes_objects::{Claim, Job, ObjectKey, Service, decode_object};
use crate::hazard::{Hazard, HazardName};
use crate::maintain::keys::{ChosenKey, KeyAction, KeyOptions};
use std::collections::BTreeSet;

/// An API server that cannot decrypt one object fails to list its resource in all namespaces.
pub(super) fn find_unreadable_objects(
    keys: &[ChosenKey],
    found: &Surroundings,
    options: &KeyOptions,
) -> Option<Hazard> {
    let mut unproven = BTreeSet::new();
    for chosen in keys.iter().filter(|chosen| chosen.is_written()) {
        let Some(ObjectKey { resource, .. }) = ObjectKey::parse(&chosen.key) else { continue };
        let own = name_encoding(&chosen.saved.content.value);
        // The keys of two clusters can have the same name.
        let is_foreign = options.may_be_foreign && own != PLAIN_TEXT;
        let seen = found.encodings.get(resource).filter(|seen| !seen.is_empty());
        if !is_foreign && seen.map_or(own == PLAIN_TEXT, |seen| seen.contains_key(&own)) {
            continue;
        }
        // Objects from before the encryption was switched on say nothing about its keys.
        let other = seen
            .into_iter()
            .flatten()
            .find(|(other, written)| *other != PLAIN_TEXT || **written > chosen.saved.modified);
        let other = if is_foreign { Some("keys of its own") } else { other.map(|(other, _)| other.as_str()) };
        unproven.insert(match other {
            Some(other) => format!("the backup has {resource} with {own}, and the cluster now uses {other}"),
            None => format!("the backup has {resource} with {own}, which no object of the cluster uses"),
        });
    }
    Some(Hazard::new(
        HazardName::UnreadableSecrets,
        "an API server that cannot read one object fails to list its resource in all namespaces",
        join_some(unproven)?,
        Advice::by_hand(
            "Make sure that the EncryptionConfiguration of every API server has the old provider too.",
        ),
    ))
}

/// An object of the cluster proves that its API servers know a version. A cluster that still stores a prerelease may be older than
/// the backup, and lack the stable version.
pub(super) fn find_unknown_versions(keys: &[ChosenKey], found: &Surroundings) -> Option<Hazard> {
    let describe = |(object, value): (ObjectKey<'_>, &[u8])| {
        let version = read_builtin_version(object, value)?;
        let seen = || found.versions.get(object.resource).into_iter().flatten();
        let is_in_doubt = is_prerelease(&version) || seen().any(|other| is_prerelease(other));
        (is_in_doubt && seen().all(|other| *other != version))
            .then(|| format!("{} in {version}", object.resource))
    };
    let unproven = join_some(list_created(keys).filter_map(describe).collect())?;
    Some(Hazard::new(
        HazardName::UncheckedObjects,
        "an API server that does not know the version of one object fails to list its resource in all namespaces",
        format!("the backup has {unproven}, which no object of the cluster uses"),
        Advice::by_hand(
            "Make sure that `kubectl api-versions` lists that version. Otherwise restore the backup on a separate control plane of \
             its own release, and copy the objects with kubectl.",
        ),
    ))
}

/// The garbage collector does not look up an owner that it remembers as deleted, and a restored owner has its old UID.
pub(super) fn find_shared_objects(keys: &[ChosenKey]) -> Option<Hazard> {
    let objects: Vec<_> =
        list_created(keys).filter_map(|(object, value)| Some((object.name, read_metadata(value)?))).collect();
    let restored: BTreeSet<&str> = objects.iter().map(|(_, own)| own.uid.as_str()).collect();
    let shared = objects.iter().filter(|(_, own)| {
        let owners = &own.owner_references;
        owners.len() > 1 && owners.iter().any(|owner| restored.contains(owner.uid.as_str()))
    });
    let names = join_some(shared.map(|(name, _)| (*name).to_owned()).collect())?;
    Some(Hazard::new(
        HazardName::UncheckedObjects,
        format!("Kubernetes may delete {names} as soon as one of several owners is deleted"),
        "its garbage collector remembers the restored owners as deleted",
        Advice::by_hand(
            "Restart every kube-controller-manager, which clears that memory. Then accept the hazard.",
        ),
    ))
}

/// A StatefulSet that was deployed again has made new claims.
pub(super) fn describe_other_volumes(keys: &[ChosenKey]) -> Option<String> {
    let describe = |chosen: &ChosenKey| {
        let claim = ObjectKey::parse(&chosen.key).filter(|object| object.resource == CLAIMS)?;
        let [old, new] =
            [&chosen.saved, chosen.live.state()?].map(|state| decode_object::<Claim>(&state.content.value));
        let old = old?.spec.volume_name;
        (!old.is_empty() && old != new?.spec.volume_name).then(|| format!("{} (it had {old})", claim.name))
    };
    name_some(
        "These claims were created again, and do NOT have their old volumes",
        keys.iter().filter_map(describe).collect(),
    )
}

fn list_names(keys: &[ChosenKey], resource: &str, applies: impl Fn(&[u8]) -> bool) -> BTreeSet<String> {
    let objects = list_created(keys).filter(|(object, value)| object.resource == resource && applies(value));
    objects.map(|(object, _)| object.name.to_owned()).collect()
}

pub(super) fn find_repeated_jobs(keys: &[ChosenKey]) -> Option<Hazard> {
    let is_open = |value: &[u8]| !decode_object::<Job>(value).is_some_and(|job| job.is_finished());
    Some(Hazard::new(
        HazardName::RepeatedJobs,
        format!("the Jobs {} run again", join_some(list_names(keys, "jobs", is_open))?),
        "they were not finished at the moment of the backup",
        Advice::by_hand(
            "Make sure that a second run does no harm, or choose a moment after they had finished.",
        ),
    ))
}

pub(super) fn find_empty_volumes(keys: &[ChosenKey]) -> Option<Hazard> {
    // The claims of a StatefulSet are called TEMPLATE-SET-ORDINAL.
    let has_lost_claim = |set: &String| {
        let mut lost = keys
            .iter()
            .filter(|chosen| chosen.action == KeyAction::Lost)
            .filter_map(|chosen| ObjectKey::parse(&chosen.key));
        lost.any(|object| {
            object.resource == CLAIMS
                && object.name.rsplit_once('-').is_some_and(|(start, _)| start.ends_with(&format!("-{set}")))
        })
    };
    let sets =
        join_some(list_names(keys, "statefulsets", |_| true).into_iter().filter(has_lost_claim).collect())?;
    Some(Hazard::new(
        HazardName::EmptyVolumes,
        format!("the StatefulSets {sets} start with empty volumes"),
        "their claims cannot be restored",
        Advice::by_hand(
            "If the disks are left, create their volumes again with the reclaim policy Retain, and then restore.",
        ),
    ))
}

pub(super) fn list_notes(keys: &[ChosenKey]) -> Vec<String> {
    let list = |resource: &str, applies: &dyn Fn(&[u8]) -> bool| list_names(keys, resource, applies);
    let read_service = |value: &[u8]| decode_object::<Service>(value).unwrap_or_default().spec;
    let list_all = |applies: fn(&[u8]) -> bool| {
        list_created(keys).filter(move |(_, value)| applies(value)).map(|(object, _)| object)
    };
    let encrypted = list_all(|value| name_encoding(value) != PLAIN_TEXT);
    let notes = [
        name_some(
            "Only the names of encryption keys are compared. If a key was replaced under its old name, put the old one back first, or the API servers can no longer list",
            encrypted.map(|object| object.resource.to_owned()).collect(),
        ),
        name_some("These CronJobs may start a run that they have missed", list("cronjobs", &|_| true)),
        name_some(
            "These Services may get a load balancer with another address",
            list(SERVICES, &|value| read_service(value).r#type == "LoadBalancer"),
        ),
        name_some(
            "The API servers need up to 3 minutes to reserve the node ports of these Services again",
            list(SERVICES, &|value| read_service(value).list_node_ports().next().is_some()),
        ),
    ];
    notes.into_iter().flatten().collect()
}

/// Returns `None` if there are no names.
pub(super) fn name_some(sentence: &str, names: BTreeSet<String>) -> Option<String> {
    join_some(names).map(|names| format!("{sentence}: {names}."))
}

fn join_some(names: BTreeSet<String>) -> Option<String> {
    const NAMED: usize = 8;
    let more = (names.len() > NAMED).then(|| format!("and {} more", names.len() - NAMED));
    let names: Vec<String> = names.into_iter().take(NAMED).chain(more).collect();
    (!names.is_empty()).then(|| names.join(", "))
}
