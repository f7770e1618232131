//! Pods without a StatefulSet: those of an operator, of one Deployment for each member, static pods, or without an owner. A group of them is
//! described as the StatefulSet that would make them. It is only read: quorate does not know what its owner does with a stopped pod.

use super::discover::recognise_pod;
use super::{PodSet, SpecAndStatus, read_list, read_text};
use crate::facts::Trouble;
use crate::host::volumes::HELPER_LABEL;
use crate::kubernetes::{ObjectFields, WithJson, parse_object};
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use serde_json::json;
use std::collections::BTreeMap;

/// With this label, the user says which pods are one cluster.
pub(super) const NAME_LABEL: &str = "quorate/cluster";

pub(super) const ONLY_READ: &str = "its pods have no StatefulSet, so quorate cannot stop and start them";

pub(super) const ON_NODES: &str = "its certificates and files are on its nodes. For the checks that stay unknown, for a backup and \
                                   for a recovery, run `sudo quorate check` on one of them";

/// A pod that replaces another one has the same values, so they narrow down the list of a large namespace.
const STABLE_LABELS: [&str; 3] = [NAME_LABEL, "app", "app.kubernetes.io/name"];

/// A pod can have several owners, and at most one of them is its controller.
fn find_owner(pod: &Pod) -> Option<&OwnerReference> {
    read_list(&pod.metadata.owner_references).iter().min_by_key(|owner| owner.controller != Some(true))
}

/// The kubelet makes a static pod from a file of its node. The API server has only a mirror of it.
pub(super) fn is_static(pod: &Pod) -> bool {
    find_owner(pod).is_some_and(|owner| owner.kind == "Node")
}

/// The name of the pod's cluster. `None` if the pod runs no server, or is found in another way.
pub(super) fn name_group(pod: &Pod) -> Option<String> {
    let by_service_or = |name: &str| {
        let stem = name.trim_end_matches(|c: char| c.is_ascii_digit()).trim_end_matches('-');
        pod.spec().subdomain.as_deref().unwrap_or(if stem.is_empty() { name } else { stem }).to_owned()
    };
    let name = match find_owner(pod) {
        _ if pod.label(HELPER_LABEL).is_some() => return None,
        None => by_service_or(pod.name()),
        Some(owner) => match owner.kind.as_str() {
            "StatefulSet" if owner.api_version == "apps/v1" => return None,
            "Job" => return None,
            "Node" => pod.name().strip_suffix(&format!("-{}", owner.name))?.to_owned(),
            // A pod that has ended stays beside the pod that has replaced it.
            "ReplicaSet" if matches!(read_text(&pod.status().phase), "Failed" | "Succeeded") => return None,
            "ReplicaSet" => {
                let hash = pod.label("pod-template-hash").unwrap_or_default();
                by_service_or(owner.name.strip_suffix(&format!("-{hash}")).unwrap_or(&owner.name))
            }
            _ => owner.name.clone(),
        },
    };
    recognise_pod(pod).map(|_| pod.label(NAME_LABEL).map_or(name, str::to_owned))
}

/// One stand-in for a StatefulSet for each group. It wants no pods, so that its members are those that exist.
pub(super) fn make_groups(pods: Vec<WithJson<Pod>>) -> Result<Vec<PodSet>, Trouble> {
    let mut groups = BTreeMap::<(String, String), Vec<WithJson<Pod>>>::new();
    for (name, pod) in pods.into_iter().filter_map(|pod| Some((name_group(&pod)?, pod))) {
        groups.entry((pod.namespace().to_owned(), name)).or_default().push(pod);
    }
    groups.into_iter().map(|((_, name), pods)| make_stand_in(&name, &pods)).collect()
}

/// `pods` is not empty, and all are in one namespace.
fn make_stand_in(name: &str, pods: &[WithJson<Pod>]) -> Result<PodSet, Trouble> {
    let first = &pods[0];
    let labels = STABLE_LABELS.into_iter().filter_map(|key| Some((key, first.label(key)?)));
    let shared: BTreeMap<&str, &str> =
        labels.filter(|(key, value)| pods.iter().all(|pod| pod.label(key) == Some(*value))).collect();
    let spec = json!({ "replicas": 0, "podManagementPolicy": "Parallel", "selector": { "matchLabels": shared }, "template": first.json() });
    let metadata = json!({ "namespace": first.namespace(), "name": name });
    let mut set: PodSet = parse_object(json!({ "metadata": metadata, "spec": spec }))?;
    set.group_member = Some(first.clone());
    Ok(set)
}

pub(super) fn is_group(set: &PodSet) -> bool {
    set.group_member.is_some()
}

pub(super) fn has_static_pods(set: &PodSet) -> bool {
    set.group_member.as_deref().is_some_and(is_static)
}

/// Where the settings of a pod are changed, as a phrase.
pub(super) fn name_definition(pod: &Pod) -> String {
    let Some(owner) = find_owner(pod) else { return "the manifest of the pod".to_owned() };
    match owner.kind.as_str() {
        "Node" => "its manifest in /etc/kubernetes/manifests on its node".to_owned(),
        "ReplicaSet" => "its Deployment".to_owned(),
        kind => format!("the custom resource behind the {kind} {}", owner.name),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::containers::pods::tests::parse;

    #[test]
    fn pods_are_grouped_by_their_owner_their_service_or_their_names() {
        let pod = |name: &str, [version, kind, owner]: [&str; 3]| {
            let owners = Vec::from_iter(
                (!kind.is_empty()).then(|| json!({ "apiVersion": version, "kind": kind, "name": owner })),
            );
            let metadata =
                json!({ "name": name, "ownerReferences": owners, "labels": { "pod-template-hash": "5d8" } });
            json!({ "metadata": metadata, "spec": { "containers": [{ "name": "c", "image": "etcd", "command": ["etcd"] }] } })
        };
        for (name, owner, group) in [
            ("a-x7k", ["example.org/v1", "EtcdCluster", "a-1"], Some("a-1")),
            ("b-0", ["apps.kruise.io/v1beta1", "StatefulSet", "b"], Some("b")),
            ("store2-5d8-x7k", ["apps/v1", "ReplicaSet", "store2-5d8"], Some("store")),
            ("store-12", [""; 3], Some("store")),
            ("b-0", ["apps/v1", "StatefulSet", "b"], None),
            ("etcd-cp1", ["v1", "Node", "cp1"], Some("etcd")),
        ] {
            assert_eq!(name_group(&parse(pod(name, owner))).as_deref(), group, "{name}");
        }
        let mut bare = pod("first", [""; 3]);
        bare["spec"]["subdomain"] = "peers".into();
        assert_eq!(name_group(&parse(bare.clone())).as_deref(), Some("peers"));
        bare["metadata"]["labels"][NAME_LABEL] = "own".into();
        assert_eq!(name_group(&parse(bare.clone())).as_deref(), Some("own"));
        bare["spec"]["containers"][0]["command"] = json!(["sleep", "1"]);
        assert_eq!(name_group(&parse(bare.clone())), None);
    }
}
