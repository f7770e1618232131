//! What the kubelet gives a container: its variables, arguments and files, from the pod and the objects that it names.

use super::{find_named, read_list, read_name, read_text};
use crate::discovery::contained::ContainerSpec;
use crate::format::base64::decode_base64;
use crate::host::launch::LaunchCommand;
use crate::target::MemoryFiles;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

const SECRETS: &str = "secrets";
const CONFIG_MAPS: &str = "configmaps";

/// A collection of the API, and a name in it.
pub(super) type Reference = (&'static str, String);

type Entries = BTreeMap<String, Vec<u8>>;

#[derive(Default)]
pub(super) struct Referenced {
    pub(super) entries: BTreeMap<Reference, Entries>,
    /// Phrases.
    pub(super) unread: Vec<String>,
}

/// Of a Secret or a ConfigMap.
pub(super) fn read_entries(object: &Value) -> Entries {
    let list = |field: &str, is_encoded: bool| {
        object[field].as_object().into_iter().flatten().filter_map(move |(key, value)| {
            let text = value.as_str()?;
            Some((key.clone(), if is_encoded { decode_base64(text)? } else { text.into() }))
        })
    };
    list("data", object["kind"] == "Secret").chain(list("binaryData", true)).collect()
}

/// The pod that a StatefulSet would create.
pub(super) fn make_pod(set: &Value, ordinal: u64) -> Value {
    let name = format!("{}-{ordinal}", read_name(set));
    let template = &set["spec"]["template"];
    let mut spec = template["spec"].as_object().cloned().unwrap_or_default();
    let claims = read_list(&set["spec"]["volumeClaimTemplates"]).iter().map(read_name);
    let claims = claims.map(
        |claim| json!({ "name": claim, "persistentVolumeClaim": { "claimName": format!("{claim}-{name}") } }),
    );
    let is_claimed = |volume: &&Value| {
        read_list(&set["spec"]["volumeClaimTemplates"]).iter().any(|claim| volume["name"] == read_name(claim))
    };
    let others = read_list(&template["spec"]["volumes"]).iter().filter(|volume| !is_claimed(volume));
    spec.insert("volumes".into(), claims.chain(others.cloned()).collect());
    spec.insert("subdomain".into(), set["spec"]["serviceName"].clone());
    let own = &template["metadata"];
    let metadata = json!({ "name": name, "namespace": set["metadata"]["namespace"], "labels": own["labels"], "annotations": own["annotations"] });
    json!({ "metadata": metadata, "spec": spec })
}

/// The same with all that its controller adds.
pub(super) fn make_owned_pod(set: &Value, name: &str) -> Value {
    let ordinal = name.rsplit('-').next().unwrap_or_default();
    let mut pod = make_pod(set, ordinal.parse().unwrap_or_default());
    pod["spec"]["hostname"] = name.into();
    let metadata = &mut pod["metadata"];
    metadata["labels"]["statefulset.kubernetes.io/pod-name"] = name.into();
    metadata["labels"]["apps.kubernetes.io/pod-index"] = ordinal.into();
    metadata["labels"]["controller-revision-hash"] = set["status"]["updateRevision"].clone();
    metadata["ownerReferences"] = json!([
        { "apiVersion": "apps/v1", "kind": "StatefulSet", "name": read_name(set), "uid": set["metadata"]["uid"], "controller": true }
    ]);
    pod
}

/// The claims that a StatefulSet would create for this pod.
pub(super) fn make_claims(set: &Value, pod: &str) -> Vec<Value> {
    let make = |template: &Value| {
        let own = &template["metadata"];
        let lists = [&own["labels"], &set["spec"]["selector"]["matchLabels"]];
        let labels: BTreeMap<&String, &Value> =
            lists.into_iter().filter_map(Value::as_object).flatten().collect();
        let name = format!("{}-{pod}", read_name(template));
        json!({ "metadata": { "name": name, "labels": labels, "annotations": own["annotations"] }, "spec": template["spec"] })
    };
    read_list(&set["spec"]["volumeClaimTemplates"]).iter().map(make).collect()
}

pub(super) fn find_container<'a>(pod: &'a Value, name: &str) -> &'a Value {
    find_named(&pod["spec"]["containers"], name).unwrap_or(&Value::Null)
}

/// Each mount of the container, with its volume.
pub(super) fn list_mounts<'a>(
    pod: &'a Value,
    container: &str,
) -> impl Iterator<Item = (&'a Value, &'a Value)> + use<'a> {
    let mounts = read_list(&find_container(pod, container)["volumeMounts"]).iter();
    mounts.filter_map(|mount| Some((mount, find_named(&pod["spec"]["volumes"], read_text(&mount["name"]))?)))
}

/// `holder` has one of the two keys, or neither.
fn find_reference<'a>(holder: &'a Value, [secret, config_map]: [&str; 2]) -> Option<(Reference, &'a Value)> {
    let (collection, source) = [(SECRETS, &holder[secret]), (CONFIG_MAPS, &holder[config_map])]
        .into_iter()
        .find(|(_, source)| source.is_object())?;
    Some(((collection, source["name"].as_str().or(source["secretName"].as_str())?.to_owned()), source))
}

const IN_VARIABLE: [&str; 2] = ["secretKeyRef", "configMapKeyRef"];
const IN_VARIABLES: [&str; 2] = ["secretRef", "configMapRef"];

fn list_sources(volume: &Value) -> impl Iterator<Item = (Reference, &Value)> {
    let holders = std::iter::once(volume).chain(read_list(&volume["projected"]["sources"]));
    // Every pod has the CA of the API server, which no server uses.
    let sources = holders.filter_map(|holder| find_reference(holder, ["secret", "configMap"]));
    sources.filter(|((_, name), _)| name != "kube-root-ca.crt")
}

pub(super) fn list_references(pod: &Value, name: &str) -> Vec<Reference> {
    let container = find_container(pod, name);
    let single = read_list(&container["env"])
        .iter()
        .filter_map(|variable| find_reference(&variable["valueFrom"], IN_VARIABLE));
    let whole =
        read_list(&container["envFrom"]).iter().filter_map(|source| find_reference(source, IN_VARIABLES));
    let mounted = list_mounts(pod, name).flat_map(|(_, volume)| list_sources(volume));
    single.chain(whole).chain(mounted).map(|(reference, _)| reference).collect()
}

pub(super) fn describe_container(pod: &Value, name: &str, referenced: &Referenced) -> ContainerSpec {
    let container = find_container(pod, name);
    let hostname = pod["spec"]["hostname"].as_str().unwrap_or(read_name(pod)).to_owned();
    let mut env = read_variables(pod, container, referenced);
    let words = read_list(&container["command"]).iter().chain(read_list(&container["args"]));
    let argv = words.map(|word| expand_variables(read_text(word), &env)).collect();
    env.entry("HOSTNAME".into()).or_insert_with(|| hostname.clone());
    let read_port = |port: &Value| {
        Some((read_text(&port["name"]).to_owned(), port["containerPort"].as_u64()?.try_into().ok()?))
    };
    ContainerSpec {
        image: read_text(&container["image"]).to_owned(),
        command: LaunchCommand {
            argv,
            env,
            cwd: container["workingDir"].as_str().unwrap_or("/").into(),
            ..LaunchCommand::default()
        },
        ports: read_list(&container["ports"]).iter().filter_map(read_port).collect(),
        hosts: list_hosts(pod, &hostname),
        hostname,
        mount_points: list_mounts(pod, name)
            .map(|(mount, _)| read_text(&mount["mountPath"]).into())
            .collect(),
        files: read_files(pod, name, referenced),
    }
}

/// Its names in the cluster's DNS, the longest first, then its addresses.
fn list_hosts(pod: &Value, hostname: &str) -> Vec<String> {
    let namespace = read_text(&pod["metadata"]["namespace"]);
    let names = match read_text(&pod["spec"]["subdomain"]) {
        "" => Vec::new(),
        service => [format!(".{namespace}.svc"), format!(".{namespace}"), String::new()]
            .map(|end| format!("{hostname}.{service}{end}"))
            .into(),
    };
    let ips = read_list(&pod["status"]["podIPs"]).iter().map(|ip| read_text(&ip["ip"]).to_owned());
    names.into_iter().chain([hostname.to_owned()]).chain(ips).collect()
}

/// One whose value is not known is left out.
fn read_variables(pod: &Value, container: &Value, referenced: &Referenced) -> BTreeMap<String, String> {
    let to_text = |bytes: &Vec<u8>| String::from_utf8_lossy(bytes).into_owned();
    let mut env = BTreeMap::new();
    for source in read_list(&container["envFrom"]) {
        let entries = find_reference(source, IN_VARIABLES)
            .and_then(|(reference, _)| referenced.entries.get(&reference));
        let prefix = read_text(&source["prefix"]);
        env.extend(
            entries.into_iter().flatten().map(|(key, value)| (format!("{prefix}{key}"), to_text(value))),
        );
    }
    for variable in read_list(&container["env"]) {
        let from = &variable["valueFrom"];
        let value = match find_reference(from, IN_VARIABLE) {
            Some((reference, source)) => referenced
                .entries
                .get(&reference)
                .and_then(|entries| entries.get(read_text(&source["key"])))
                .map(to_text),
            None if from.is_object() => {
                read_field(pod, read_text(&from["fieldRef"]["fieldPath"])).map(str::to_owned)
            }
            None => Some(expand_variables(read_text(&variable["value"]), &env)),
        };
        env.extend(value.map(|value| (read_text(&variable["name"]).to_owned(), value)));
    }
    env
}

/// `status.podIP`, or `metadata.labels['KEY']`.
fn read_field<'a>(pod: &'a Value, path: &str) -> Option<&'a str> {
    let (path, key) =
        path.split_once("['").map_or((path, None), |(path, key)| (path, key.strip_suffix("']")));
    path.split('.').chain(key).fold(pod, |value, key| &value[key]).as_str()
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

fn read_files(pod: &Value, container: &str, referenced: &Referenced) -> MemoryFiles {
    let mut files = MemoryFiles::default();
    for (mount, volume) in list_mounts(pod, container) {
        for (reference, source) in list_sources(volume) {
            let items = read_list(&source["items"]);
            for (key, content) in referenced.entries.get(&reference).into_iter().flatten() {
                let renamed =
                    items.iter().filter(|item| item["key"] == *key).map(|item| read_text(&item["path"]));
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
fn locate_file(mount: &Value, name: &str) -> Option<PathBuf> {
    let below = Path::new(name).strip_prefix(read_text(&mount["subPath"])).ok()?;
    Some(Path::new(read_text(&mount["mountPath"])).components().chain(below.components()).collect())
}
