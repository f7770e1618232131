//! What the kubelet gives a container: its variables, arguments and files, from the pod and the objects that it names.

use super::{SpecAndStatus, read_json_list, read_list, read_text};
use crate::discovery::contained::ContainerSpec;
use crate::host::launch::LaunchCommand;
use crate::kubernetes::{ObjectFields, WithJson};
use crate::target::MemoryFiles;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{
    ConfigMap, Container, ContainerPort, EnvFromSource, EnvVarSource, KeyToPath, PersistentVolumeClaim, Pod,
    Secret, Volume, VolumeMount,
};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

pub(super) const SECRETS: &str = "secrets";
const CONFIG_MAPS: &str = "configmaps";

/// A collection of the API, and a name in it.
pub(super) type Reference = (&'static str, String);

pub(super) type Entries = BTreeMap<String, Vec<u8>>;

#[derive(Default)]
pub(super) struct Referenced {
    pub(super) entries: BTreeMap<Reference, Entries>,
    /// One phrase for each object that was not read, with the reason.
    pub(super) unread: Vec<String>,
}

pub(super) fn read_secret(secret: Secret) -> Entries {
    secret.data.into_iter().flatten().map(|(key, bytes)| (key, bytes.0)).collect()
}

pub(super) fn read_config_map(map: ConfigMap) -> Entries {
    let texts = map.data.into_iter().flatten().map(|(key, text)| (key, text.into_bytes()));
    texts.chain(map.binary_data.into_iter().flatten().map(|(key, bytes)| (key, bytes.0))).collect()
}

/// The pod that a StatefulSet would create. It is copied from the JSON of the template, because quorate may create it, or a helper
/// from it, and must not drop the fields that the types do not know.
pub(super) fn make_pod(set: &WithJson<StatefulSet>, ordinal: u64) -> Value {
    let name = format!("{}-{ordinal}", set.name());
    let template = &set.json()["spec"]["template"];
    let mut spec = template["spec"].as_object().cloned().unwrap_or_default();
    let claim_names = || read_list(&set.spec().volume_claim_templates).iter().map(ObjectFields::name);
    let claims = claim_names().map(
        |claim| json!({ "name": claim, "persistentVolumeClaim": { "claimName": format!("{claim}-{name}") } }),
    );
    let is_claimed = |volume: &&Value| claim_names().any(|claim| volume["name"] == claim);
    let others = read_json_list(&template["spec"]["volumes"]).iter().filter(|volume| !is_claimed(volume));
    spec.insert("volumes".into(), claims.chain(others.cloned()).collect());
    spec.insert("subdomain".into(), json!(set.spec().service_name));
    let own = &template["metadata"];
    let metadata = json!({ "name": name, "namespace": set.metadata.namespace, "labels": own["labels"], "annotations": own["annotations"] });
    json!({ "metadata": metadata, "spec": spec })
}

/// The pod of [`make_pod`] with the fields that the controller of StatefulSets adds, so that the controller accepts it as its own.
pub(super) fn make_owned_pod(set: &WithJson<StatefulSet>, name: &str) -> Value {
    let ordinal = name.rsplit('-').next().unwrap_or_default();
    let mut pod = make_pod(set, ordinal.parse().unwrap_or_default());
    pod["spec"]["hostname"] = name.into();
    let metadata = &mut pod["metadata"];
    metadata["finalizers"] = set.json()["spec"]["template"]["metadata"]["finalizers"].clone();
    metadata["labels"]["statefulset.kubernetes.io/pod-name"] = name.into();
    metadata["labels"]["apps.kubernetes.io/pod-index"] = ordinal.into();
    metadata["labels"]["controller-revision-hash"] = json!(set.status().update_revision);
    metadata["ownerReferences"] = json!([
        { "apiVersion": "apps/v1", "kind": "StatefulSet", "name": set.name(), "uid": set.metadata.uid, "controller": true }
    ]);
    pod
}

/// The claims that a StatefulSet would create for this pod. Each spec is copied as JSON, with the fields that the types do not know.
pub(super) fn make_claims(
    set: &WithJson<StatefulSet>,
    pod: &str,
) -> Result<Vec<WithJson<PersistentVolumeClaim>>, serde_json::Error> {
    let templates = read_list(&set.spec().volume_claim_templates).iter();
    let templates = templates.zip(read_json_list(&set.json()["spec"]["volumeClaimTemplates"]));
    let claims = templates.map(|(template, json)| {
        let selected = set.spec().selector.match_labels.iter().flatten();
        let labels: BTreeMap<&String, &String> = template.labels().iter().chain(selected).collect();
        let name = format!("{}-{pod}", template.name());
        let own = &template.metadata;
        let metadata =
            json!({ "name": name, "labels": labels, "annotations": own.annotations, "finalizers": own.finalizers });
        WithJson::parse(json!({ "metadata": metadata, "spec": json["spec"] }))
    });
    claims.collect()
}

/// A pod that has no container of this name gets one without any settings.
pub(super) fn find_container<'a>(pod: &'a Pod, name: &str) -> &'a Container {
    static EMPTY: LazyLock<Container> = LazyLock::new(Container::default);
    pod.spec().containers.iter().find(|container| container.name == name).unwrap_or(&EMPTY)
}

/// Each mount of the container, with its volume.
pub(super) fn list_mounts<'a>(
    pod: &'a Pod,
    container: &str,
) -> impl Iterator<Item = (&'a VolumeMount, &'a Volume)> + use<'a> {
    let volumes = read_list(&pod.spec().volumes);
    let mounts = read_list(&find_container(pod, container).volume_mounts).iter();
    mounts.filter_map(|mount| Some((mount, volumes.iter().find(|volume| volume.name == mount.name)?)))
}

pub(super) fn find_claim_name(volume: &Volume) -> Option<&str> {
    Some(&volume.persistent_volume_claim.as_ref()?.claim_name)
}

/// The object that has the value of one variable, and the key in that object.
fn find_key_reference(source: &EnvVarSource) -> Option<(Reference, &str)> {
    match (&source.secret_key_ref, &source.config_map_key_ref) {
        (Some(secret), _) => Some(((SECRETS, secret.name.clone()), &secret.key)),
        (None, Some(map)) => Some(((CONFIG_MAPS, map.name.clone()), &map.key)),
        (None, None) => None,
    }
}

/// The object of which each entry becomes a variable.
fn find_whole_reference(source: &EnvFromSource) -> Option<Reference> {
    match (&source.secret_ref, &source.config_map_ref) {
        (Some(secret), _) => Some((SECRETS, secret.name.clone())),
        (None, Some(map)) => Some((CONFIG_MAPS, map.name.clone())),
        (None, None) => None,
    }
}

/// The objects whose entries are files of the volume, each with its chosen keys. Without any, all keys are files.
fn list_sources(volume: &Volume) -> Vec<(Reference, &[KeyToPath])> {
    let mut sources = Vec::new();
    if let Some(secret) = &volume.secret {
        sources.extend(secret.secret_name.clone().map(|name| ((SECRETS, name), read_list(&secret.items))));
    } else if let Some(map) = &volume.config_map {
        sources.push(((CONFIG_MAPS, map.name.clone()), read_list(&map.items)));
    }
    for source in volume.projected.iter().flat_map(|projected| read_list(&projected.sources)) {
        if let Some(secret) = &source.secret {
            sources.push(((SECRETS, secret.name.clone()), read_list(&secret.items)));
        } else if let Some(map) = &source.config_map {
            sources.push(((CONFIG_MAPS, map.name.clone()), read_list(&map.items)));
        }
    }
    // Every pod has the CA of the API server, which no server uses.
    sources.retain(|((_, name), _)| !name.is_empty() && name != "kube-root-ca.crt");
    sources
}

pub(super) fn list_references(pod: &Pod, name: &str) -> Vec<Reference> {
    let container = find_container(pod, name);
    let single = read_list(&container.env)
        .iter()
        .filter_map(|variable| Some(find_key_reference(variable.value_from.as_ref()?)?.0));
    let whole = read_list(&container.env_from).iter().filter_map(find_whole_reference);
    let mounted = list_mounts(pod, name).flat_map(|(_, volume)| list_sources(volume));
    single.chain(whole).chain(mounted.map(|(reference, _)| reference)).collect()
}

pub(super) fn describe_container(pod: &Pod, name: &str, referenced: &Referenced) -> ContainerSpec {
    let container = find_container(pod, name);
    let hostname = pod.spec().hostname.as_deref().unwrap_or(pod.name()).to_owned();
    let mut env = read_variables(pod, container, referenced);
    let words = read_list(&container.command).iter().chain(read_list(&container.args));
    let argv = words.map(|word| expand_variables(word, &env)).collect();
    env.entry("HOSTNAME".into()).or_insert_with(|| hostname.clone());
    let read_port =
        |port: &ContainerPort| Some((read_text(&port.name).to_owned(), port.container_port.try_into().ok()?));
    ContainerSpec {
        image: read_text(&container.image).to_owned(),
        command: LaunchCommand {
            argv,
            env,
            cwd: container.working_dir.as_deref().unwrap_or("/").into(),
            ..LaunchCommand::default()
        },
        ports: read_list(&container.ports).iter().filter_map(read_port).collect(),
        hosts: list_hosts(pod, &hostname),
        hostname,
        mount_points: list_mounts(pod, name).map(|(mount, _)| mount.mount_path.as_str().into()).collect(),
        files: read_files(pod, name, referenced),
    }
}

/// The names of the pod in the cluster's DNS, the longest first, then its addresses.
fn list_hosts(pod: &Pod, hostname: &str) -> Vec<String> {
    let namespace = pod.namespace();
    let names = match read_text(&pod.spec().subdomain) {
        "" => Vec::new(),
        service => [format!(".{namespace}.svc"), format!(".{namespace}"), String::new()]
            .map(|end| format!("{hostname}.{service}{end}"))
            .into(),
    };
    let ips = read_list(&pod.status().pod_ips).iter().map(|address| address.ip.clone());
    names.into_iter().chain([hostname.to_owned()]).chain(ips).collect()
}

/// A variable whose value is not known is left out.
fn read_variables(pod: &Pod, container: &Container, referenced: &Referenced) -> BTreeMap<String, String> {
    let to_text = |bytes: &Vec<u8>| String::from_utf8_lossy(bytes).into_owned();
    let mut env = BTreeMap::new();
    for source in read_list(&container.env_from) {
        let entries = find_whole_reference(source).and_then(|reference| referenced.entries.get(&reference));
        let prefix = read_text(&source.prefix);
        env.extend(
            entries.into_iter().flatten().map(|(key, value)| (format!("{prefix}{key}"), to_text(value))),
        );
    }
    for variable in read_list(&container.env) {
        let value = match &variable.value_from {
            None => Some(expand_variables(read_text(&variable.value), &env)),
            Some(source) => match find_key_reference(source) {
                Some((reference, key)) => {
                    referenced.entries.get(&reference).and_then(|entries| entries.get(key)).map(to_text)
                }
                None => source
                    .field_ref
                    .as_ref()
                    .and_then(|field| read_field(pod, &field.field_path))
                    .map(str::to_owned),
            },
        };
        env.extend(value.map(|value| (variable.name.clone(), value)));
    }
    env
}

/// The paths are those that the API server accepts in the `fieldRef` of a variable, without the lists of addresses.
fn read_field<'a>(pod: &'a Pod, path: &str) -> Option<&'a str> {
    match path {
        "metadata.name" => pod.metadata.name.as_deref(),
        "metadata.namespace" => pod.metadata.namespace.as_deref(),
        "metadata.uid" => pod.metadata.uid.as_deref(),
        "spec.nodeName" => pod.spec().node_name.as_deref(),
        "spec.serviceAccountName" => pod.spec().service_account_name.as_deref(),
        "status.hostIP" => pod.status().host_ip.as_deref(),
        "status.podIP" => pod.status().pod_ip.as_deref(),
        _ => match path.strip_suffix("']")?.split_once("['")? {
            ("metadata.labels", key) => pod.label(key),
            ("metadata.annotations", key) => pod.annotation(key),
            _ => None,
        },
    }
}

/// `$(NAME)` stays as it is if there is no such variable, and `$$` is one `$`.
pub(super) fn expand_variables(text: &str, env: &BTreeMap<String, String>) -> String {
    let mut expanded = String::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once('$') {
        expanded.push_str(before);
        let named = after.strip_prefix('(').and_then(|inside| inside.split_once(')'));
        let (value, after) = match named.and_then(|(name, after)| Some((env.get(name)?, after))) {
            Some((value, after)) => (value.as_str(), after),
            None => ("$", after.strip_prefix('$').unwrap_or(after)),
        };
        // Variables that name each other can double at each step.
        if expanded.len() + value.len() > MAX_EXPANDED_BYTES {
            return text.to_owned();
        }
        expanded.push_str(value);
        rest = after;
    }
    expanded + rest
}

/// Linux passes no longer argument or variable.
const MAX_EXPANDED_BYTES: usize = 128 << 10;

fn read_files(pod: &Pod, container: &str, referenced: &Referenced) -> MemoryFiles {
    let mut files = MemoryFiles::default();
    for (mount, volume) in list_mounts(pod, container) {
        for (reference, items) in list_sources(volume) {
            for (key, content) in referenced.entries.get(&reference).into_iter().flatten() {
                let renamed = items.iter().filter(|item| item.key == *key).map(|item| item.path.as_str());
                for path in renamed
                    .chain(items.is_empty().then_some(key.as_str()))
                    .filter_map(|name| locate_file(mount, name))
                {
                    files.insert(path, content);
                }
            }
        }
    }
    files
}

/// `None` if the mount shows only another part of the volume.
fn locate_file(mount: &VolumeMount, name: &str) -> Option<PathBuf> {
    let below = Path::new(name).strip_prefix(read_text(&mount.sub_path)).ok()?;
    Some(Path::new(&mount.mount_path).components().chain(below.components()).collect())
}
