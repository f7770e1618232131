//! The pod of a helper: the member's image, user and claims, on the member's node, with the program from a ConfigMap. It has none of
//! the member's variables or Secrets. `admission.rs` adds its size and further labels.

use crate::containers::pods::pod::MemberPod;
use crate::containers::pods::template::{self, find_claim_name, find_container, list_mounts};
use crate::containers::pods::{find_json_entry, read_text};
use crate::host::volumes::HELPER_LABEL;
use crate::kubernetes::WithJson;
use k8s_openapi::api::core::v1::{Container, Pod, Volume, VolumeMount};
use serde_json::{Value, json};
use std::collections::BTreeMap;

pub(super) const CONTAINER: &str = "helper";
pub(super) const PROGRAM: &str = "/quorate-helper/helper";

/// What a helper needs to be admitted and placed as its member is.
const COPIED: [&str; 10] = [
    "securityContext",
    "serviceAccountName",
    "imagePullSecrets",
    "tolerations",
    "nodeSelector",
    "affinity",
    "topologySpreadConstraints",
    "runtimeClassName",
    "priorityClassName",
    "hostUsers",
];

pub(super) struct HelperSpec<'a> {
    pub(super) name: &'a str,
    pub(super) member: &'a MemberPod,
    pub(super) container: &'a str,
    /// The value of the helper's label. It is the same for all helpers of the cluster.
    pub(super) owner: &'a str,
    /// The annotation of the helper, if it has the real volumes: the name of the member, and a checksum of its program and size.
    pub(super) purpose: &'a str,
    pub(super) variables: BTreeMap<String, String>,
    pub(super) unbound: &'a [String],
}

impl HelperSpec<'_> {
    /// The member's volumes and settings are copied from its JSON, so that they keep the fields that the types do not know.
    pub(super) fn make_pod(&self) -> Value {
        let member = &self.member.object;
        let own = find_container(member, self.container);
        let mut volumes = BTreeMap::from([(
            "quorate-helper",
            json!({ "name": "quorate-helper", "configMap": { "name": self.name, "defaultMode": 0o555 } }),
        )]);
        let mut mounts =
            vec![json!({ "name": "quorate-helper", "mountPath": "/quorate-helper", "readOnly": true })];
        for (mount, volume) in list_durable_mounts(member, self.container) {
            let name = volume.name.as_str();
            let is_unbound = self.unbound.iter().any(|claim| find_claim_name(volume) == Some(claim));
            let below = match &mount.sub_path_expr {
                Some(text) => Some(template::expand_variables(text, &self.variables)),
                None => mount.sub_path.clone(),
            };
            mounts.push(json!({ "name": name, "mountPath": mount.mount_path, "subPath": below, "readOnly": is_unbound }));
            volumes.insert(
                name,
                if is_unbound {
                    json!({ "name": name, "emptyDir": {} })
                } else {
                    find_json_entry(&member.json()["spec"]["volumes"], name).clone()
                },
            );
        }
        let mut spec = json!({
            "nodeName": self.member.find_node(),
            "restartPolicy": "Never",
            "terminationGracePeriodSeconds": 1,
            "automountServiceAccountToken": false,
            "enableServiceLinks": false,
            "volumes": volumes.into_values().collect::<Vec<_>>(),
            "containers": [{
                "name": CONTAINER, "image": own.image, "imagePullPolicy": choose_pull_policy(own), "command": [PROGRAM, "wait"], "workingDir": "/",
                "securityContext": copy_security_context(member, self.container), "volumeMounts": mounts,
            }],
        });
        for key in COPIED {
            spec[key] = member.json()["spec"][key].clone();
        }
        if spec["securityContext"]["fsGroup"].is_number() {
            // Otherwise the kubelet changes the mode of every file, under the server that runs.
            spec["securityContext"]["fsGroupChangePolicy"] = "OnRootMismatch".into();
        }
        // Helpers keep apart as their members do: a new volume is bound to the node of its helper.
        let labels = json!({ HELPER_LABEL: self.owner, "sidecar.istio.io/inject": "false" });
        for rules in ["/affinity/podAntiAffinity", "/topologySpreadConstraints"] {
            spec.pointer_mut(rules).into_iter().for_each(|rules| select_helpers(rules, self.owner));
        }
        let purpose = if self.unbound.is_empty() { self.purpose } else { "" };
        let notes = json!({ HELPER_LABEL: purpose, "linkerd.io/inject": "disabled" });
        let metadata = json!({ "name": self.name, "labels": labels, "annotations": notes });
        json!({ "apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec })
    }
}

/// The context stays JSON: without a field that the types do not know, a helper could be refused, or have more rights than its member.
pub(super) fn copy_security_context(pod: &WithJson<Pod>, container: &str) -> Value {
    find_json_entry(&pod.json()["spec"]["containers"], container)["securityContext"].clone()
}

/// Each mount that can have data, with its volume. These kinds of volumes outlive a pod.
pub(super) fn list_durable_mounts<'a>(
    pod: &'a Pod,
    container: &str,
) -> impl Iterator<Item = (&'a VolumeMount, &'a Volume)> + use<'a> {
    list_mounts(pod, container).filter(|(mount, volume)| {
        mount.read_only != Some(true)
            && (volume.persistent_volume_claim.is_some()
                || volume.host_path.is_some()
                || volume.nfs.is_some())
    })
}

pub(in crate::containers::pods) fn has_sub_path(pod: &Pod, container: &str) -> bool {
    list_durable_mounts(pod, container)
        .any(|(mount, _)| mount.sub_path.is_some() || mount.sub_path_expr.is_some())
}

pub(super) fn choose_pull_policy(container: &Container) -> &'static str {
    if read_text(&container.image_pull_policy) == "Never" { "Never" } else { "IfNotPresent" }
}

fn select_helpers(rules: &mut Value, owner: &str) {
    match rules {
        Value::Array(list) => list.iter_mut().for_each(|rule| select_helpers(rule, owner)),
        Value::Object(rule) if rule.contains_key("labelSelector") => {
            rule.insert("labelSelector".into(), json!({ "matchLabels": { HELPER_LABEL: owner } }));
        }
        Value::Object(rule) => rule.values_mut().for_each(|inner| select_helpers(inner, owner)),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::containers::pods::{
        SpecAndStatus, read_json_list,
        tests::{parse, platform},
    };

    #[test]
    fn a_helper_has_the_members_image_user_and_claim_and_nothing_else() {
        let mut member = platform().describe_pods(Vec::new()).expect("pods").remove(0);
        let mut object = member.object.json().clone();
        let spec = &mut object["spec"];
        spec["securityContext"] = json!({ "runAsUser": 1001, "fsGroup": 1001 });
        spec["affinity"] = json!({ "podAntiAffinity": { "required": [{ "labelSelector": { "matchLabels": { "app": "etcd" } } }] } });
        spec["volumes"] = json!([{ "name": "data", "persistentVolumeClaim": { "claimName": "c" } }, { "name": "tls", "secret": {} }]);
        spec["containers"][0]["volumeMounts"] = json!([{ "name": "data", "mountPath": "/data", "subPathExpr": "$(POD)" }, { "name": "tls", "mountPath": "/tls" }]);
        member.object = parse(object);
        let container = member.object.spec().containers[0].name.clone();
        let make = |unbound: &[String]| {
            let variables = [("POD".to_owned(), "e-0".to_owned())].into();
            HelperSpec {
                name: "h",
                member: &member,
                container: &container,
                owner: "uid",
                purpose: "e-1 0",
                variables,
                unbound,
            }
            .make_pod()
        };
        let pod = make(&[]);
        let (spec, own) = (&pod["spec"], &pod["spec"]["containers"][0]);
        assert_eq!(own["image"], member.object.json()["spec"]["containers"][0]["image"]);
        assert_eq!((&own["env"], &own["volumeMounts"][1]["subPath"]), (&Value::Null, &json!("e-0")));
        assert_eq!(read_json_list(&spec["volumes"]).len(), 2, "the claim and the program");
        assert_eq!(
            spec["securityContext"],
            json!({ "runAsUser": 1001, "fsGroup": 1001, "fsGroupChangePolicy": "OnRootMismatch" })
        );
        let apart = &spec["affinity"]["podAntiAffinity"]["required"][0]["labelSelector"];
        assert_eq!(*apart, json!({ "matchLabels": { "quorate.recovery/helper": "uid" } }));
        assert_eq!(make(&["c".to_owned()])["spec"]["volumes"][0], json!({ "name": "data", "emptyDir": {} }));
    }
}
