//! The fields of stored Kubernetes objects that decide whether one can be written back. Built-in resources are stored as protobuf
//! (the tags are those of generated.proto in k8s.io/api and k8s.io/apimachinery), and custom resources as JSON.

use super::kubernetes::{REGISTRY_PREFIXES, resource_path};
use prost::Message;
use serde::de::{DeserializeOwned, IgnoredAny};
use serde::{Deserialize, Deserializer};

/// The default of `--etcd-prefix`.
pub const REGISTRY: &str = "/registry/";
pub const NAMESPACES: &str = "namespaces";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ObjectKey<'a> {
    /// Such as `pods`, `services/specs` or `example.com/widgets`.
    pub resource: &'a str,
    pub namespace: Option<&'a str>,
    pub name: &'a str,
}

impl<'a> ObjectKey<'a> {
    pub fn parse(key: &'a [u8]) -> Option<ObjectKey<'a>> {
        let path = std::str::from_utf8(key.strip_prefix(REGISTRY.as_bytes())?).ok()?;
        let (resource, rest) = path.split_at(resource_path(path.as_bytes())?.len());
        Some(match rest[1..].split_once('/') {
            Some((namespace, name)) => ObjectKey { resource, namespace: Some(namespace), name },
            None => ObjectKey { resource, namespace: None, name: &rest[1..] },
        })
    }

    pub fn belongs_to(&self, namespace: &str) -> bool {
        self.namespace == Some(namespace)
            || (self.resource, self.namespace, self.name) == (NAMESPACES, None, namespace)
    }
}

/// The resource of a key below a usual prefix, or below `own_prefix`.
pub fn find_resource<'k>(key: &'k [u8], own_prefix: Option<&str>) -> Option<&'k [u8]> {
    let mut prefixes = own_prefix.into_iter().chain(REGISTRY_PREFIXES);
    resource_path(prefixes.find_map(|prefix| key.strip_prefix(prefix.as_bytes()))?)
}

/// `name` is `NAMESPACE/NAME` for an object in a namespace.
pub fn build_object_key(resource: &str, name: &str) -> Vec<u8> {
    format!("{REGISTRY}{resource}/{name}").into_bytes()
}

pub(super) fn read_metadata(key: &[u8], value: &[u8]) -> Option<Metadata> {
    ObjectKey::parse(key).and_then(|_| decode_object::<AnyObject>(value)).map(|object| object.metadata)
}

/// `None` if it is encrypted, or in another encoding.
pub fn decode_object<T: Message + Default + DeserializeOwned>(value: &[u8]) -> Option<T> {
    match value.strip_prefix(b"k8s\0") {
        Some(envelope) => T::decode(&Envelope::decode(envelope).ok()?.raw[..]).ok(),
        None => serde_json::from_slice(value).ok(),
    }
}

/// Such as `apps/v1`. `None` if it is encrypted, or in another encoding.
pub fn read_api_version(value: &[u8]) -> Option<String> {
    let type_meta: TypeMeta = match value.strip_prefix(b"k8s\0") {
        Some(envelope) => Envelope::decode(envelope).ok()?.type_meta,
        None => serde_json::from_slice(value).ok()?,
    };
    Some(type_meta.api_version).filter(|version| !version.is_empty())
}

/// The `runtime.Unknown` message of Kubernetes.
#[derive(Message)]
struct Envelope {
    #[prost(message, required, tag = "1")]
    type_meta: TypeMeta,
    #[prost(bytes = "vec", tag = "2")]
    raw: Vec<u8>,
}

fn read_presence<'de, D: Deserializer<'de>>(input: D) -> Result<Option<Vec<u8>>, D::Error> {
    Ok(Option::<IgnoredAny>::deserialize(input)?.map(|_| Vec::new()))
}

fn read_nullable<'de, D: Deserializer<'de>, T: Deserialize<'de> + Default>(input: D) -> Result<T, D::Error> {
    Ok(Option::deserialize(input)?.unwrap_or_default())
}

/// Structs that are read from either encoding.
macro_rules! objects {
    ($($item:item)*) => {
        $(#[derive(Clone, PartialEq, Message, Deserialize)] #[serde(default, rename_all = "camelCase")] $item)*
    };
}

objects! {
    struct TypeMeta {
        #[prost(string, tag = "1")]
        api_version: String,
    }

    pub struct AnyObject {
        #[prost(message, required, tag = "1")]
        pub metadata: Metadata,
    }

    pub struct Metadata {
        #[prost(string, tag = "5")]
        pub uid: String,
        #[prost(bytes = "vec", optional, tag = "9")]
        #[serde(deserialize_with = "read_presence")]
        deletion_timestamp: Option<Vec<u8>>,
        #[prost(btree_map = "string, string", tag = "11")]
        #[serde(deserialize_with = "read_nullable")]
        pub labels: std::collections::BTreeMap<String, String>,
        #[prost(btree_map = "string, string", tag = "12")]
        #[serde(deserialize_with = "read_nullable")]
        pub annotations: std::collections::BTreeMap<String, String>,
        #[prost(message, repeated, tag = "13")]
        pub owner_references: Vec<Reference>,
    }

    /// An ObjectReference, or an OwnerReference, which has no namespace.
    pub struct Reference {
        #[prost(string, tag = "1")]
        pub kind: String,
        #[prost(string, tag = "2")]
        pub namespace: String,
        #[prost(string, tag = "3")]
        pub name: String,
        #[prost(string, tag = "4")]
        pub uid: String,
    }

    pub struct Service {
        #[prost(message, required, tag = "2")]
        pub spec: ServiceSpec,
    }

    pub struct ServiceSpec {
        #[prost(message, repeated, tag = "1")]
        ports: Vec<ServicePort>,
        #[prost(btree_map = "string, string", tag = "2")]
        pub selector: std::collections::BTreeMap<String, String>,
        #[prost(string, tag = "3")]
        #[serde(rename = "clusterIP")]
        cluster_ip: String,
        #[prost(string, tag = "4")]
        pub r#type: String,
        #[prost(int32, tag = "12")]
        health_check_node_port: i32,
        #[prost(string, repeated, tag = "18")]
        #[serde(rename = "clusterIPs")]
        cluster_ips: Vec<String>,
    }

    struct ServicePort {
        #[prost(int32, tag = "5")]
        node_port: i32,
    }

    pub struct Claim {
        #[prost(message, required, tag = "2")]
        pub spec: ClaimSpec,
    }

    pub struct ClaimSpec {
        #[prost(string, tag = "3")]
        pub volume_name: String,
    }

    pub struct Volume {
        #[prost(message, required, tag = "1")]
        pub metadata: Metadata,
        #[prost(message, required, tag = "2")]
        pub spec: VolumeSpec,
    }

    pub struct VolumeSpec {
        #[prost(message, optional, tag = "4")]
        pub claim_ref: Option<Reference>,
        #[prost(string, tag = "5")]
        pub persistent_volume_reclaim_policy: String,
    }

    pub struct Job {
        #[prost(message, required, tag = "3")]
        status: JobStatus,
    }

    struct JobStatus {
        #[prost(message, repeated, tag = "1")]
        conditions: Vec<JobCondition>,
    }

    struct JobCondition {
        #[prost(string, tag = "1")]
        r#type: String,
        #[prost(string, tag = "2")]
        status: String,
    }
}

impl Metadata {
    pub fn is_being_deleted(&self) -> bool {
        self.deletion_timestamp.is_some()
    }
}

impl ServiceSpec {
    pub fn list_node_ports(&self) -> impl Iterator<Item = i32> {
        self.ports
            .iter()
            .map(|port| port.node_port)
            .chain([self.health_check_node_port])
            .filter(|port| *port != 0)
    }

    /// What no two Services may share, each as a noun with its value.
    pub fn list_addresses(&self) -> Vec<String> {
        let ips =
            self.cluster_ips.iter().chain([&self.cluster_ip]).filter(|ip| !ip.is_empty() && *ip != "None");
        let ports = self.list_node_ports().map(|port| format!("node port {port}"));
        ips.map(|ip| format!("cluster IP {ip}")).chain(ports).collect()
    }
}

impl Job {
    pub fn is_finished(&self) -> bool {
        let is_end =
            |one: &JobCondition| matches!(one.r#type.as_str(), "Complete" | "Failed") && one.status == "True";
        self.status.conditions.iter().any(is_end)
    }
}
