//! What the objects of a namespace refer to outside of it.

use super::{
    CLAIMS, SERVICES, Surroundings, find_definition_key, find_volume_key, list_created, name_encoding,
    read_builtin_version,
};
use crate::failure::Failure;
use crate::format::keys::KeyState;
use crate::format::kubernetes_objects::{
    ObjectKey, Service, build_object_key, decode_object, read_api_version,
};
use crate::maintain::keys::observe::read_keys;
use crate::maintain::keys::{ChosenKey, LiveCluster};
use crate::transport::Deadline;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::time::Duration;

/// The time limit for scanning all objects of one resource.
const SCAN_TIMEOUT: Duration = Duration::from_secs(120);

pub(in crate::maintain::keys) async fn observe_surroundings(
    keys: &[ChosenKey],
    cluster: &LiveCluster<'_>,
) -> Result<Surroundings, Failure> {
    let mut needed: BTreeSet<Vec<u8>> = BTreeSet::new();
    let mut encodings: BTreeMap<&str, BTreeSet<String>> = BTreeMap::new();
    let mut versions: BTreeMap<&str, BTreeSet<String>> = BTreeMap::new();
    for (object, value) in list_created(keys) {
        needed.extend(if object.resource == CLAIMS {
            find_volume_key(value)
        } else {
            find_definition_key(object.resource)
        });
        encodings.entry(object.resource).or_default().insert(name_encoding(value));
        versions.entry(object.resource).or_default().extend(read_builtin_version(object, value));
    }
    let observe = cluster.with_store(async |store| {
        let mut found = Surroundings::default();
        let needed: Vec<&[u8]> = needed.iter().map(Vec::as_slice).collect();
        let live = needed.iter().zip(read_keys(store, &needed).await?);
        found.objects = live
            .filter_map(|(key, live)| Some((key.to_vec(), live.state()?.content.value.clone())))
            .collect();
        for (resource, wanted) in encodings {
            let seen = found.encodings.entry(resource.to_owned()).or_default();
            let seen_versions = found.versions.entry(resource.to_owned()).or_default();
            let mut visit = |key: &[u8], state: &KeyState| {
                let value = &state.content.value;
                let written = seen.entry(name_encoding(value)).or_default();
                *written = state.modified.max(*written);
                seen_versions.extend(read_api_version(value));
                if resource != SERVICES {
                    let has_versions = versions[resource].is_subset(seen_versions);
                    return if has_versions && wanted.iter().all(|own| seen.contains_key(own)) {
                        ControlFlow::Break(())
                    } else {
                        ControlFlow::Continue(())
                    };
                }
                match ObjectKey::parse(key).zip(decode_object::<Service>(value)) {
                    Some((holder, service)) => {
                        let name = format!("{}/{}", holder.namespace.unwrap_or_default(), holder.name);
                        found.addresses.extend(
                            service.spec.list_addresses().into_iter().map(|address| (address, name.clone())),
                        );
                    }
                    None => found.has_unread_service = true,
                }
                ControlFlow::Continue(())
            };
            store.scan(&build_object_key(resource, ""), &mut visit, Deadline::after(SCAN_TIMEOUT)).await?;
        }
        Ok(found)
    });
    observe.await
}
