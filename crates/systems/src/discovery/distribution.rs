//! Distributions of Kubernetes that start their etcd themselves, and decide on its members. quorate only reads such a cluster.

use crate::facts::Facts;
use crate::service::ServiceManager;
use crate::target::{DeclaredMember, Target};
use std::path::Path;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Distribution {
    K3s,
    Rke2,
    K0s,
    Talos,
    OpenShift,
}

/// Parts of the arguments of its etcd. That of k3s runs inside `k3s server`.
const ARGUMENTS: [(&str, Distribution); 5] = [
    ("/rke2/server/db/etcd/", Distribution::Rke2),
    ("k3s server", Distribution::K3s),
    ("/k0s/etcd", Distribution::K0s),
    ("=/system/secrets/etcd/", Distribution::Talos),
    ("/static-pod-certs/secrets/etcd-all-certs/", Distribution::OpenShift),
];

impl Distribution {
    /// Recognises the distribution by the member's paths, which are also in a config file.
    pub fn recognise(member: &DeclaredMember) -> Option<Distribution> {
        let has_manifest = |name: &str| matches!(&member.service, Some(ServiceManager::StaticPod(manifest)) if manifest.0.ends_with(name));
        match member.data_dir.as_deref()? {
            dir if dir.ends_with("server/db/etcd") && dir.iter().any(|part| part == "rke2") => {
                Some(Distribution::Rke2)
            }
            dir if dir.ends_with("server/db/etcd") => Some(Distribution::K3s),
            dir if dir.ends_with("k0s/etcd") => Some(Distribution::K0s),
            _ => has_manifest("etcd-pod.yaml").then_some(Distribution::OpenShift),
        }
    }

    /// Returns the distribution, and the data directory of one of its members if that is declared.
    pub fn find_in<'a>(
        target: Option<&'a Target>,
        facts: Option<&Facts>,
    ) -> Option<(Distribution, Option<&'a Path>)> {
        let declared = target
            .into_iter()
            .flat_map(|target| target.members.values())
            .find_map(|member| Some((Distribution::recognise(member)?, member.data_dir.as_deref())));
        declared.or_else(|| {
            let mut lines = facts?
                .native
                .etcd()?
                .members
                .iter()
                .filter_map(|member| Some(member.vars.known()?.cmdline.join(" ")));
            lines.find_map(|line| Some((ARGUMENTS.iter().find(|(part, _)| line.contains(part))?.1, None)))
        })
    }

    pub fn name(self) -> &'static str {
        match self {
            Distribution::K3s => "k3s",
            Distribution::Rke2 => "rke2",
            Distribution::K0s => "k0s",
            Distribution::Talos => "Talos",
            Distribution::OpenShift => "OpenShift",
        }
    }

    /// The unit of systemd that its installer creates.
    pub fn name_unit(self) -> &'static str {
        match self {
            Distribution::K3s => "k3s",
            Distribution::Rke2 => "rke2-server",
            Distribution::K0s => "k0scontroller",
            Distribution::Talos | Distribution::OpenShift => "kubelet",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_distribution_is_known_by_its_paths() {
        for (dir, manifest, expected) in [
            ("/var/lib/rancher/k3s/server/db/etcd", None, Some(Distribution::K3s)),
            ("/var/lib/rancher/rke2/server/db/etcd", Some("/m/etcd.yaml"), Some(Distribution::Rke2)),
            ("/var/lib/k0s/etcd", None, Some(Distribution::K0s)),
            ("/var/lib/etcd", Some("/etc/kubernetes/manifests/etcd-pod.yaml"), Some(Distribution::OpenShift)),
            ("/var/lib/etcd", Some("/etc/kubernetes/manifests/etcd.yaml"), None),
        ] {
            let member = DeclaredMember {
                data_dir: Some(dir.into()),
                service: manifest.map(ServiceManager::static_pod),
                ..DeclaredMember::default()
            };
            assert_eq!(Distribution::recognise(&member), expected, "{dir}");
        }
    }
}
