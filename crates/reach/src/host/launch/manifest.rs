//! Manifests of static pods: how a container starts, and where the host has its files.

use super::LaunchCommand;
use crate::error::ErrorChain;
use crate::format::yaml::describe_yaml_error;
use crate::host::path_map::PathMap;
use serde::Deserialize;
use std::path::PathBuf;

/// A container of a pod.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PodContainer {
    /// If the command names no program, the image's program runs.
    pub command: LaunchCommand,
    pub image: String,
    /// Maps only the files of the host. The other files are in the container.
    pub paths: PathMap,
    pub liveness_probe: Option<Probe>,
    /// `runAsUser`; without it, the image decides.
    pub user: Option<u32>,
}

/// A probe of a container. One that only opens a TCP connection has neither field.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Probe {
    exec: Option<ExecAction>,
    http_get: Option<HttpGetAction>,
}

#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
struct ExecAction {
    #[serde(default)]
    command: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
struct HttpGetAction {
    #[serde(default)]
    path: String,
}

impl Probe {
    pub fn is_command(&self) -> bool {
        self.exec.is_some()
    }

    /// The probe's command line, or the path of its HTTP request.
    pub fn request_text(&self) -> String {
        match (&self.exec, &self.http_get) {
            (Some(exec), _) => exec.command.join(" "),
            (None, Some(get)) => get.path.clone(),
            (None, None) => String::new(),
        }
    }
}

#[derive(Deserialize)]
struct Manifest {
    #[serde(default)]
    spec: PodSpec,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase")]
struct PodSpec {
    #[serde(default)]
    containers: Vec<Container>,
    #[serde(default)]
    volumes: Vec<Volume>,
    security_context: Option<SecurityContext>,
}

#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "camelCase")]
struct SecurityContext {
    run_as_user: Option<u32>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Container {
    #[serde(default)]
    command: Vec<String>,
    #[serde(default)]
    args: Vec<String>,
    #[serde(default)]
    env: Vec<Variable>,
    image: Option<String>,
    #[serde(default)]
    volume_mounts: Vec<VolumeMount>,
    working_dir: Option<PathBuf>,
    liveness_probe: Option<Probe>,
    security_context: Option<SecurityContext>,
}

#[derive(Deserialize)]
struct Variable {
    name: String,
    value: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct VolumeMount {
    name: String,
    mount_path: PathBuf,
    #[serde(default)]
    sub_path: PathBuf,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Volume {
    name: String,
    host_path: Option<HostPath>,
}

#[derive(Deserialize)]
struct HostPath {
    path: PathBuf,
}

/// The containers of a manifest, in YAML or JSON. Like the kubelet, it reads only the first document of a file.
pub fn parse_manifest(text: &str) -> Result<Vec<PodContainer>, ErrorChain> {
    let documents: Vec<Manifest> =
        serde_saphyr::from_multiple(text).map_err(|error| describe_yaml_error(&error))?;
    let spec = documents.into_iter().next().map(|manifest| manifest.spec).unwrap_or_default();
    Ok(spec.containers.iter().map(|container| container.describe(&spec)).collect())
}

impl Container {
    fn describe(&self, pod: &PodSpec) -> PodContainer {
        let variables = self.env.iter();
        PodContainer {
            command: LaunchCommand {
                argv: self.command.iter().chain(&self.args).cloned().collect(),
                env: variables.map(|one| (one.name.clone(), one.value.clone().unwrap_or_default())).collect(),
                cwd: self.working_dir.clone().unwrap_or_else(|| "/".into()),
                ..LaunchCommand::default()
            },
            liveness_probe: self.liveness_probe.clone(),
            user: [self.security_context, pod.security_context]
                .into_iter()
                .find_map(|context| context?.run_as_user),
            image: self.image.clone().unwrap_or_default(),
            paths: PathMap::new(
                self.volume_mounts.iter().filter_map(|mount| mount.locate(&pod.volumes)).collect(),
            ),
        }
    }
}

impl VolumeMount {
    /// Where it is in the container, and on the host.
    fn locate(&self, volumes: &[Volume]) -> Option<(PathBuf, PathBuf)> {
        let volume = volumes.iter().find(|volume| volume.name == self.name)?;
        let on_host = &volume.host_path.as_ref()?.path;
        let is_whole = self.sub_path.as_os_str().is_empty();
        let on_host = if is_whole { on_host.clone() } else { on_host.join(&self.sub_path) };
        Some((self.mount_path.clone(), on_host))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::path::Path;

    /// A manifest as kubeadm writes it, with some flags as two items, and others as comments.
    const ETCD: &str = "apiVersion: v1
kind: Pod
metadata:
  annotations:
    kubeadm.kubernetes.io/etcd.advertise-client-urls: https://10.0.0.11:2379
  creationTimestamp: null
  name: etcd
  namespace: kube-system
spec:
  containers:
  - command:
    - etcd
    - --advertise-client-urls=https://10.0.0.11:2379
    # - --data-dir=/old
    - --data-dir
    - /data/etcd
    - --name=cp1
    image: registry.k8s.io/etcd:3.6.5-0
    name: etcd
    resources:
      requests: {cpu: 100m}
    volumeMounts:
    - mountPath: /data
      name: etcd-data
    - mountPath: /tmp
      name: scratch
  hostNetwork: true
  volumes:
  - hostPath:
      path: /srv
      type: DirectoryOrCreate
    name: etcd-data
  - emptyDir: {}
    name: scratch
status: {}
";

    #[test]
    fn a_manifest_tells_how_the_server_starts_and_where_its_files_are() {
        let containers = parse_manifest(ETCD).expect("a manifest");
        let etcd = containers.first().expect("a container");
        assert_eq!(etcd.command.flags("data-dir"), ["/data/etcd"]);
        assert_eq!(etcd.image, "registry.k8s.io/etcd:3.6.5-0");
        assert_eq!(etcd.paths.to_host(Path::new("/data/etcd")), Some("/srv/etcd".into()));
        assert_eq!(etcd.paths.to_host(Path::new("/tmp/x")), None, "only the container has it");
    }

    #[test]
    fn json_is_read_and_other_text_is_refused() {
        let json = r#"{"kind": "Pod", "spec": {"containers": [{"name": "a", "args": ["--name=a"]}]}}"#;
        assert_eq!(parse_manifest(json).map(|containers| containers.len()), Ok(1));
        assert_eq!(parse_manifest("kind: ConfigMap\n"), Ok(Vec::new()));
        assert!(parse_manifest("not: [yaml").is_err());
    }
}
