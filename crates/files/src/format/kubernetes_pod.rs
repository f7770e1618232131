//! How a stored pod starts its containers.

use prost::Message;
use std::collections::BTreeMap;

// The tags are those of k8s.io/apimachinery `runtime.Unknown` and k8s.io/api `core/v1`.
#[derive(Message)]
struct Envelope {
    #[prost(message, optional, tag = "2")]
    pod: Option<Pod>,
}

#[derive(Message)]
struct Pod {
    #[prost(message, optional, tag = "2")]
    spec: Option<PodSpec>,
}

#[derive(Message)]
struct PodSpec {
    #[prost(message, repeated, tag = "2")]
    containers: Vec<Container>,
}

#[derive(Message)]
struct Container {
    #[prost(string, repeated, tag = "3")]
    command: Vec<String>,
    #[prost(string, repeated, tag = "4")]
    args: Vec<String>,
    #[prost(message, repeated, tag = "7")]
    env: Vec<Variable>,
    #[prost(bytes, repeated, tag = "19")]
    env_from: Vec<Vec<u8>>,
}

#[derive(Message)]
struct Variable {
    #[prost(string, tag = "1")]
    name: String,
    #[prost(string, tag = "2")]
    value: String,
    #[prost(bytes, optional, tag = "3")]
    value_from: Option<Vec<u8>>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ContainerStart {
    pub command: Vec<String>,
    pub variables: BTreeMap<String, String>,
}

/// Lists only the containers whose variables are all written in the pod. Empty if the value is encrypted, or is not a pod.
pub fn list_container_starts(value: &[u8]) -> Vec<ContainerStart> {
    let spec = value.strip_prefix(b"k8s\0").and_then(|envelope| Envelope::decode(envelope).ok()?.pod?.spec);
    let is_literal = |variable: &Variable| variable.value_from.is_none() && !variable.value.contains("$(");
    let containers = spec.into_iter().flat_map(|spec| spec.containers);
    containers
        .filter(|container| container.env_from.is_empty() && container.env.iter().all(is_literal))
        .map(|container| ContainerStart {
            command: [container.command, container.args].concat(),
            variables: container.env.into_iter().map(|variable| (variable.name, variable.value)).collect(),
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_variable_from_elsewhere_leaves_the_start_unknown() {
        let read = |value_from| {
            let env = vec![Variable { name: "ETCD_DEBUG".into(), value: "true".into(), value_from }];
            let container = Container {
                command: vec!["etcd".into()],
                args: vec!["--name=a".into()],
                env,
                env_from: Vec::new(),
            };
            let pod = Some(Pod { spec: Some(PodSpec { containers: vec![container] }) });
            list_container_starts(&[b"k8s\0", &Envelope { pod }.encode_to_vec()[..]].concat())
        };
        let variables = [("ETCD_DEBUG".into(), "true".into())].into();
        assert_eq!(
            read(None),
            [ContainerStart { command: vec!["etcd".into(), "--name=a".into()], variables }]
        );
        assert_eq!(read(Some(Vec::new())), []);
        assert_eq!(list_container_starts(b"k8s:enc:aescbc:v1:key:x"), []);
    }
}
