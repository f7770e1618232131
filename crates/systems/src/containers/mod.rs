//! Clusters in pods and containers: finds them, and makes targets of them.
//!
//! `pods/` and `docker/` are each a `Platform`, a `Network` and a `ContainerRuntime`, which holds, stops and starts containers, and
//! runs helpers. A hold keeps the platform from starting a member that a run has stopped.
//!
//! - `pods/group.rs`: pods without a StatefulSet. `pods/helper/`: fits helpers to their namespace and claims. `pods/scripts.rs`: what
//!   probes and hooks do.
//! - `docker/` also serves podman. Its `obstacles.rs` says which containers quorate must not stop.

pub mod docker;
pub mod pods;

use crate::dialer::{Dialer, Network};
use crate::discovery::contained::{ContainedServer, ServerLogin};
use crate::error::{ErrorChain, format_err};
use crate::facts::BackendKind;
use crate::host::volumes::{ContainerRuntime, VolumeHosts};
use crate::target::{Containers, DeclaredMember, Platform, Target};
use std::sync::Arc;

/// Lines of the end of a log that are read. A start has a few dozen.
const LOG_LINES: &str = "2000";

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PlatformUrl {
    /// `k8s://` has no namespace and means all; in `k8s:///NAME` it is empty and means that of the context.
    Pods { namespace: Option<String>, name: Option<String> },
    /// A compose project or a container; without a name, all.
    Docker { program: &'static str, name: Option<String> },
}

impl PlatformUrl {
    /// `None` for another scheme. The error says what to write.
    pub fn parse(text: &str) -> Option<Result<PlatformUrl, ErrorChain>> {
        let (scheme, rest) = text.split_once("://")?;
        let is_name = |name: &str| {
            name.len() <= 253
                && name.starts_with(|c: char| c.is_ascii_alphanumeric())
                && name.chars().all(|c| c.is_ascii_alphanumeric() || "-._".contains(c))
        };
        let own = |name: &str| Some(name.to_owned());
        let parts: Vec<&str> = rest.split('/').collect();
        Some(match (scheme, parts.as_slice()) {
            ("k8s", [""]) => Ok(PlatformUrl::Pods { namespace: None, name: None }),
            ("k8s", [namespace] | [namespace, ""]) if namespace.is_empty() || is_name(namespace) => {
                Ok(PlatformUrl::Pods { namespace: own(namespace), name: None })
            }
            (
                "k8s",
                [namespace, name]
                | [namespace, name, ""]
                | [namespace, "sts" | "statefulset" | "statefulsets" | "statefulset.apps", name],
            ) if (namespace.is_empty() || is_name(namespace)) && is_name(name) => {
                Ok(PlatformUrl::Pods { namespace: own(namespace), name: own(name) })
            }
            ("k8s", _) => Err(format_err!("write k8s://NAMESPACE/STATEFULSET, k8s://NAMESPACE or k8s://")),
            ("docker" | "podman", [name] | [name, ""]) if name.is_empty() || is_name(name) => {
                Ok(PlatformUrl::Docker {
                    program: if scheme == "docker" { "docker" } else { "podman" },
                    name: own(name).filter(|name| !name.is_empty()),
                })
            }
            ("docker" | "podman", _) => Err(format_err!("write {scheme}://PROJECT or {scheme}://CONTAINER")),
            _ => return None,
        })
    }

    pub fn has_name(&self) -> bool {
        matches!(self, PlatformUrl::Pods { name: Some(_), .. } | PlatformUrl::Docker { name: Some(_), .. })
    }
}

#[derive(Debug)]
pub struct FoundCluster {
    /// It has no credentials yet.
    pub target: Target,
    /// What its containers have.
    pub login: ServerLogin,
    /// What could not be read, as phrases.
    pub unread: Vec<String>,
    /// Why it may be only a part of a cluster, and what to do then.
    pub doubt: Option<&'static str>,
}

/// The clusters, and why what looks like a further one is not used.
#[derive(Debug, Default)]
pub struct FoundClusters {
    pub clusters: Vec<FoundCluster>,
    pub unused: Vec<String>,
}

fn make_target<'a, P: Platform + Network + ContainerRuntime + 'static>(
    name: String,
    backend: BackendKind,
    servers: impl Iterator<Item = (&'a str, &'a ContainedServer)> + Clone,
    platform: Arc<P>,
) -> Target {
    let is_unique = |name: &str| servers.clone().filter(|(_, server)| server.name == name).count() == 1;
    let members = servers.clone().map(|(container, server)| {
        let member = DeclaredMember {
            endpoint: Some(server.endpoint.clone()),
            metrics: server.metrics.clone(),
            admin: server.admin.clone(),
            ..DeclaredMember::default()
        };
        (if is_unique(&server.name) { server.name.clone() } else { container.to_owned() }, member)
    });
    Target {
        members: members.collect(),
        dialer: Dialer::in_network(platform.clone()),
        containers: Some(Containers {
            volumes: Arc::new(VolumeHosts::new(platform.clone())),
            platform,
            url: name.clone(),
            options: Vec::new(),
        }),
        ..Target::new(name, backend, servers.clone().map(|(_, server)| server.endpoint.clone()).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_what_users_write() {
        let pods = |namespace: Option<&str>, name: Option<&str>| {
            Some(Ok(PlatformUrl::Pods { namespace: namespace.map(Into::into), name: name.map(Into::into) }))
        };
        for named in ["k8s://a/b", "k8s://a/b/", "k8s://a/sts/b", "k8s://a/statefulset.apps/b"] {
            assert_eq!(PlatformUrl::parse(named), pods(Some("a"), Some("b")), "{named}");
        }
        assert_eq!(PlatformUrl::parse("k8s://a/"), pods(Some("a"), None));
        assert_eq!(PlatformUrl::parse("k8s:///b"), pods(Some(""), Some("b")));
        assert_eq!(PlatformUrl::parse("k8s:///"), pods(Some(""), None));
        assert_eq!(PlatformUrl::parse("k8s://"), pods(None, None));
        for wrong in [
            "k8s://a/b/c",
            "k8s://a/..",
            "k8s://a?x",
            "k8s://a/b,c",
            "docker://-f",
            "docker://a/b",
            "podman://a b",
        ] {
            assert!(matches!(PlatformUrl::parse(wrong), Some(Err(_))), "{wrong}");
        }
        assert_eq!(PlatformUrl::parse("etcd://a"), None);
    }
}
