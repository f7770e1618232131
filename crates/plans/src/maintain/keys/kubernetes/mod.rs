//! Which objects of a namespace go back, and in which order. They are written past the API server, so nothing validates them, and
//! controllers act on each one at once.

mod consequences;
mod observe;
mod histories;
mod read_back;
mod recheck;
#[cfg(test)]
mod tests;

pub(super) use observe::observe_surroundings;
pub use read_back::list_deleted_again;
pub use recheck::recheck_objects;

use super::{ChosenKey, KeyAction, KeyOptions};
use crate::failure::Failure;
use crate::format::kubernetes::{ValueEncoding, detect_encoding};
use crate::format::kubernetes_objects::{
    AnyObject, Claim, Metadata, NAMESPACES, ObjectKey, Service, Volume, build_object_key, decode_object,
    read_api_version,
};
use crate::format::kubernetes_owners::{remove_owners, replace_owners};
use crate::hazard::Hazard;
use crate::plan::keys::PlannedKey;
use consequences::name_some;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet, HashMap};

const SERVICES: &str = "services/specs";
const CLAIMS: &str = "persistentvolumeclaims";
const PLAIN_TEXT: &str = "no encryption";

/// Pods must find these when they are admitted, and a controller would otherwise make an empty claim or account of the same name.
const FIRST_RESOURCES: [&str; 11] = [
    NAMESPACES,
    "serviceaccounts",
    "networkpolicies",
    "limitranges",
    "resourcequotas",
    "roles",
    "rolebindings",
    "secrets",
    "configmaps",
    CLAIMS,
    SERVICES,
];

/// The values of `endpointslice.kubernetes.io/managed-by` of the controllers that make their slices again.
const SLICE_CONTROLLERS: [&str; 2] =
    ["endpointslice-controller.k8s.io", "endpointslicemirroring-controller.k8s.io"];

/// Longer chains of owners are cycles.
const MAX_OWNERS: usize = 16;

/// Facts about the cluster as it is now.
#[derive(Debug, Default)]
pub(super) struct Surroundings {
    /// Volumes and definitions of custom resources, by key.
    objects: BTreeMap<Vec<u8>, Vec<u8>>,
    /// The addresses in use, each with the Service that has it.
    addresses: BTreeMap<String, String>,
    has_unread_service: bool,
    /// By resource: encodings that its objects have, each with the last revision at which it was written.
    encodings: BTreeMap<String, BTreeMap<String, i64>>,
    /// By resource: API versions in which its objects are stored.
    versions: BTreeMap<String, BTreeSet<String>>,
}

fn list_created(keys: &[ChosenKey]) -> impl Iterator<Item = (ObjectKey<'_>, &[u8])> {
    let created = keys.iter().filter(|chosen| chosen.is_written());
    created.filter_map(|chosen| Some((ObjectKey::parse(&chosen.key)?, &chosen.saved.content.value[..])))
}

fn name_encoding(value: &[u8]) -> String {
    match detect_encoding(value) {
        ValueEncoding::Encrypted(key) => format!("the key {key}"),
        ValueEncoding::Plaintext | ValueEncoding::Unrecognised => PLAIN_TEXT.to_owned(),
    }
}

fn find_volume_key(claim: &[u8]) -> Option<Vec<u8>> {
    let name = decode_object::<Claim>(claim)?.spec.volume_name;
    (!name.is_empty()).then(|| build_object_key("persistentvolumes", &name))
}

/// `None` for a built-in resource.
fn find_definition_key(resource: &str) -> Option<Vec<u8>> {
    let (group, plural) = resource.split_once('/').filter(|(group, _)| group.contains('.'))?;
    Some(build_object_key("apiextensions.k8s.io/customresourcedefinitions", &format!("{plural}.{group}")))
}

/// Kubernetes removes alpha and beta versions, and has never removed a stable one.
fn is_prerelease(version: &str) -> bool {
    version.rsplit('/').next().is_some_and(|version| version.contains("alpha") || version.contains("beta"))
}

/// `None` also for a custom resource, whose definition lists its versions.
fn read_builtin_version(object: ObjectKey<'_>, value: &[u8]) -> Option<String> {
    let version = read_api_version(value)?;
    find_definition_key(object.resource).is_none().then_some(version)
}

fn read_metadata(value: &[u8]) -> Option<Metadata> {
    Some(decode_object::<AnyObject>(value)?.metadata)
}

pub(super) struct Consequences {
    pub(super) notes: Vec<String>,
    pub(super) hazards: Vec<Hazard>,
}

/// `keys` are sorted by name, and end in the order of their writes.
pub(super) fn apply_rules(
    keys: &mut Vec<ChosenKey>,
    found: &Surroundings,
    options: &KeyOptions,
) -> Result<Consequences, Failure> {
    let metadata: Vec<Option<Metadata>> =
        keys.iter().map(|chosen| read_metadata(&chosen.saved.content.value)).collect();
    let mut notes = check_namespaces(keys, &metadata)?;
    for at in 0..keys.len() {
        if let Some(object) = ObjectKey::parse(&keys[at].key).filter(|_| keys[at].is_written())
            && let Some((action, reason)) =
                judge_object(object, &keys[at].saved.content.value, metadata[at].as_ref(), keys, found)?
        {
            keys[at].exclude(action, reason);
        }
    }
    notes.extend(follow_owners(keys, &metadata));
    notes.extend(consequences::list_notes(keys));
    notes.extend(consequences::describe_other_volumes(keys));
    let hazards = [
        consequences::find_unreadable_objects(keys, found, options),
        consequences::find_unknown_versions(keys, found),
        consequences::find_shared_objects(keys),
        consequences::find_repeated_jobs(keys),
        consequences::find_empty_volumes(keys),
    ];
    Ok(Consequences { notes, hazards: hazards.into_iter().flatten().collect() })
}

fn check_namespaces(keys: &[ChosenKey], metadata: &[Option<Metadata>]) -> Result<Vec<String>, Failure> {
    let mut notes = Vec::new();
    for (chosen, saved) in keys.iter().zip(metadata) {
        let Some(object) = ObjectKey::parse(&chosen.key) else { continue };
        let name = object.namespace.unwrap_or(object.name);
        let own_key = build_object_key(NAMESPACES, name);
        if keys.binary_search_by(|other| other.key.cmp(&own_key)).is_err() {
            return Err(Failure::refused(format!(
                "the backup has objects of {name}, but not the namespace itself"
            ))
            .hint("choose an earlier moment"));
        }
        if object.namespace.is_some() {
            continue;
        }
        let saved = saved.as_ref().ok_or_else(|| refuse_unread(NAMESPACES))?;
        if saved.is_being_deleted() {
            return Err(Failure::refused(format!("the deletion of {name} has already begun in this backup"))
                .hint("use an earlier backup, or an earlier moment"));
        }
        let Some(live) = chosen.live.state() else { continue };
        let live = read_metadata(&live.content.value).ok_or_else(|| refuse_unread(NAMESPACES))?;
        if live.is_being_deleted() {
            return Err(Failure::refused(format!(
                "the namespace {name} is still terminating, so Kubernetes would delete the objects again"
            ))
            .hint(format!(
                "wait until it is gone; `kubectl describe namespace {name}` names the objects and finalizers that are left"
            )));
        }
        if live.uid != saved.uid {
            notes.push(format!(
                "The namespace {name} was created again. It keeps its new labels, annotations and objects."
            ));
        }
    }
    Ok(notes)
}

/// Objects that are missing after an earlier restore may have been changed, or deleted on purpose, since.
pub(super) fn refuse_repaired_deletion(keys: &[ChosenKey]) -> Result<(), Failure> {
    let read_uid = |state: &crate::format::keys::KeyState| Some(read_metadata(&state.content.value)?.uid);
    let is_back = |chosen: &&ChosenKey| chosen.live.state().and_then(read_uid) == read_uid(&chosen.saved);
    let mut back = keys.iter().filter(is_back).filter_map(|chosen| ObjectKey::parse(&chosen.key));
    let has_writes = |name| list_created(keys).any(|(object, _)| object.namespace == Some(name));
    match back.find(|object| object.resource == NAMESPACES && has_writes(object.name)) {
        None => Ok(()),
        Some(ObjectKey { name, .. }) => Err(Failure::refused(format!(
            "the namespace {name} was restored after its last deletion, so the moment is not clear"
        ))
        .hint("for objects that were deleted since, give --to-time")
        .hint("to complete that restore, add --before-deletion")),
    }
}

fn refuse_unread(resource: &str) -> Failure {
    Failure::refused(format!("quorate cannot read {resource}, which are encrypted or in an unknown encoding, so it cannot tell what is safe to restore"))
        .hint("restore the backup on a separate control plane, and copy the objects with kubectl")
}

/// Why a missing object is not written.
fn judge_object(
    object: ObjectKey<'_>,
    value: &[u8],
    metadata: Option<&Metadata>,
    keys: &[ChosenKey],
    found: &Surroundings,
) -> Result<Option<(KeyAction, String)>, Failure> {
    let unread = || refuse_unread(object.resource);
    let made_again = Ok(Some((KeyAction::LeftOut, "made again by a controller".to_owned())));
    let has_owner = || metadata.map(|metadata| !metadata.owner_references.is_empty()).ok_or_else(unread);
    let loss = match (object.resource, object.name) {
        _ if metadata.is_some_and(Metadata::is_being_deleted) => {
            return Ok(Some((KeyAction::LeftOut, "already being deleted".to_owned())));
        }
        ("events" | "leases", _) | ("configmaps", "kube-root-ca.crt") => return made_again,
        ("pods", _) if has_owner()? => return made_again,
        ("endpointslices", _) if is_managed_slice(metadata.ok_or_else(unread)?) => return made_again,
        ("services/endpoints", _) if has_selector(object, keys) => return made_again,
        ("pods", _) => Some(
            "a pod without a controller must be created again: its node, address and status are stale"
                .to_owned(),
        ),
        (SERVICES, _) => {
            let service =
                decode_object::<Service>(value).filter(|_| !found.has_unread_service).ok_or_else(unread)?;
            let taken = |address: &String| {
                Some(format!(
                    "its {address} is taken by the Service {}: free that, and restore again",
                    found.addresses.get(address)?
                ))
            };
            service.spec.list_addresses().iter().find_map(taken)
        }
        (CLAIMS, _) => explain_lost_volume(object, value, metadata.ok_or_else(unread)?, found)?,
        (resource, _) => find_definition_key(resource)
            .and_then(|key| explain_lost_definition(value, found.objects.get(&key))),
    };
    Ok(loss.map(|why| (KeyAction::Lost, why)))
}

fn is_managed_slice(metadata: &Metadata) -> bool {
    let manager = metadata.labels.get("endpointslice.kubernetes.io/managed-by");
    manager.is_some_and(|manager| SLICE_CONTROLLERS.contains(&manager.as_str()))
}

/// Whether the Service of these Endpoints has one. Otherwise a user has written them.
fn has_selector(endpoints: ObjectKey<'_>, keys: &[ChosenKey]) -> bool {
    let key = build_object_key(
        SERVICES,
        &format!("{}/{}", endpoints.namespace.unwrap_or_default(), endpoints.name),
    );
    let Ok(at) = keys.binary_search_by(|other| other.key.cmp(&key)) else { return false };
    decode_object::<Service>(&keys[at].saved.content.value)
        .is_some_and(|service| !service.spec.selector.is_empty())
}

/// A volume that is retained still names the UID of its claim, and is bound to it again.
fn explain_lost_volume(
    object: ObjectKey<'_>,
    claim: &[u8],
    metadata: &Metadata,
    found: &Surroundings,
) -> Result<Option<String>, Failure> {
    let Some(key) = find_volume_key(claim) else { return Ok(None) };
    let name = ObjectKey::parse(&key).map_or("", |key| key.name);
    let Some(volume) = found.objects.get(&key) else {
        return Ok(Some(format!(
            "its volume {name} is deleted: if the disk is left, create the volume again before you restore"
        )));
    };
    let Volume { metadata: own, spec } =
        decode_object(volume).ok_or_else(|| refuse_unread("persistentvolumes"))?;
    let policy = spec.persistent_volume_reclaim_policy;
    Ok(match spec.claim_ref {
        _ if own.is_being_deleted() => Some(format!("its volume {name} is being deleted")),
        Some(claim)
            if claim.uid != metadata.uid
                && (&claim.uid[..], Some(&claim.namespace[..]), &claim.name[..])
                    != ("", object.namespace, object.name) =>
        {
            Some(format!("its volume {name} belongs to the claim {} now", claim.name))
        }
        _ if policy != "Retain" => {
            Some(format!("its volume {name} has the reclaim policy {policy}, so its data may be gone"))
        }
        _ => None,
    })
}

/// One object of a version that is not defined makes every list of its resource fail.
fn explain_lost_definition(object: &[u8], definition: Option<&Vec<u8>>) -> Option<String> {
    let Some(definition) =
        definition.filter(|value| !read_metadata(value).is_some_and(|own| own.is_being_deleted()))
    else {
        return Some("its CustomResourceDefinition is deleted: install that, and restore again".to_owned());
    };
    let [object, definition] = [object, definition].map(|json| serde_json::from_slice::<Value>(json).ok());
    let (object, definition) = object.zip(definition)?;
    let version = object["apiVersion"].as_str()?.rsplit('/').next()?;
    let is_defined =
        definition["spec"]["versions"].as_array()?.iter().any(|defined| defined["name"] == version);
    (!is_defined).then(|| format!("its CustomResourceDefinition no longer has the version {version}"))
}

/// Puts each object, except the history of a workload, before its owners, whose controllers would otherwise make it again, a claim with an empty volume. The garbage
/// collector deletes an object whose owners are all missing, so that is not written. An object that keeps an owner loses its references to the
/// missing ones: they would make the collector judge it at once, while it remembers the restored owners as deleted.
fn follow_owners(keys: &mut Vec<ChosenKey>, metadata: &[Option<Metadata>]) -> Option<String> {
    let by_uid: HashMap<&str, usize> =
        metadata.iter().enumerate().filter_map(|(at, own)| Some((own.as_ref()?.uid.as_str(), at))).collect();
    let list_owners = |at: usize| {
        metadata[at]
            .iter()
            .flat_map(|own| &own.owner_references)
            .map(|owner| (owner, by_uid.get(owner.uid.as_str()).copied()))
    };
    let is_alive = |chosen: &ChosenKey, uid: &str| {
        let live = chosen.live.state().and_then(|live| read_metadata(&live.content.value));
        chosen.is_written() || live.is_some_and(|live| live.uid == uid && !live.is_being_deleted())
    };
    // The length of the longest chain of owners above each object.
    let mut depths = vec![0; keys.len()];
    for _ in 0..MAX_OWNERS {
        let measure =
            |at: usize| list_owners(at).filter_map(|(_, owner)| Some(depths[owner?] + 1)).max().unwrap_or(0);
        depths = (0..keys.len()).map(measure).collect();
    }
    let mut order: Vec<usize> = (0..keys.len()).collect();
    order.sort_by_key(|at| depths[*at]);
    let mut unseen = BTreeSet::new();
    for &at in &order {
        let Some((first, _)) = list_owners(at).next().filter(|_| keys[at].is_written()) else { continue };
        unseen.extend(
            list_owners(at)
                .filter(|(_, place)| place.is_none())
                .map(|(owner, _)| format!("{} {}", owner.kind, owner.name)),
        );
        let gone: Vec<&str> = list_owners(at)
            .filter(|(owner, place)| place.is_some_and(|place| !is_alive(&keys[place], &owner.uid)))
            .map(|(owner, _)| owner.uid.as_str())
            .collect();
        if gone.len() == list_owners(at).count() {
            keys[at].exclude(
                KeyAction::Lost,
                format!("its owner, the {} {}, is not restored", first.kind, first.name),
            );
        } else if !gone.is_empty()
            && let Some(value) = remove_owners(&keys[at].saved.content.value, &gone)
        {
            keys[at].saved.content.value = value;
        }
    }
    order.sort_by_cached_key(|at| {
        let history = metadata[*at].as_ref().and_then(|own| {
            let workload = by_uid.get(histories::find_workload(&keys[*at].key, own)?)?;
            Some((*workload, histories::rank_by_age(own, keys[*at].saved.modified)))
        });
        let lead = history.map_or(*at, |(workload, _)| workload);
        let rank = rank_object(&keys[lead].key, metadata[lead].is_some());
        (rank, std::cmp::Reverse(depths[lead]), lead, history.map(|(_, age)| age))
    });
    let mut unordered: Vec<Option<ChosenKey>> = keys.drain(..).map(Some).collect();
    keys.extend(order.into_iter().filter_map(|at| unordered[at].take()));
    name_some(
        "Kubernetes deletes a restored object again if its owner is missing. These owners were not looked up",
        unseen,
    )
}

/// What was written before the next object.
#[derive(Default)]
pub(super) struct WriteOrder {
    last_namespace: Option<String>,
    last_uid: Option<String>,
}

impl WriteOrder {
    /// Takes the owners out of the objects: see `plan::keys::owners`, and `histories` for the exception.
    /// The account `default` shares the request of its namespace, because
    /// a controller creates one at once.
    pub(super) fn prepare_write(&mut self, key: &mut PlannedKey) {
        let (object, metadata) = (ObjectKey::parse(&key.key), read_metadata(&key.new.value));
        let workload = metadata.as_ref().and_then(|own| histories::find_workload(&key.key, own));
        key.joins_previous = object.is_some_and(|object| {
            is_default_account(object)
                && object.namespace.is_some()
                && object.namespace == self.last_namespace.as_deref()
        });
        key.joins_previous |= workload.is_some() && workload == self.last_uid.as_deref();
        self.last_uid = metadata.as_ref().map(|own| own.uid.clone());
        self.last_namespace =
            object.filter(|object| object.resource == NAMESPACES).map(|object| object.name.to_owned());
        let has_owner = workload.is_none() && metadata.is_some_and(|own| !own.owner_references.is_empty());
        if let Some(parts) = has_owner.then(|| replace_owners(&key.new.value, &[])).flatten() {
            (key.new.value, key.owners) = parts;
        }
    }
}

fn is_default_account(object: ObjectKey<'_>) -> bool {
    (object.resource, object.name) == ("serviceaccounts", "default")
}

/// Each namespace with its account `default` comes first. An encrypted Secret may have an owner that cannot be taken out, so it comes
/// after all others.
fn rank_object(key: &[u8], is_readable: bool) -> (usize, Option<(&str, bool)>) {
    let Some(object) = ObjectKey::parse(key) else { return (usize::MAX, None) };
    if object.resource == NAMESPACES || is_default_account(object) {
        return (0, Some((object.namespace.unwrap_or(object.name), object.namespace.is_some())));
    }
    match FIRST_RESOURCES.iter().position(|first| *first == object.resource) {
        Some(_) if !is_readable && object.resource != "serviceaccounts" => (FIRST_RESOURCES.len() + 1, None),
        rank => (rank.unwrap_or(FIRST_RESOURCES.len()), None),
    }
}
