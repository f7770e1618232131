//! Clusters in pods. Their members come from the owner, never from a Service or from readiness: a pod without a quorum
//! may be in neither.

mod activity;
mod discover;
mod exec;
mod fields;
mod forward;
mod group;
mod helper;
mod hold;
mod journal_note;
mod look;
mod obstacles;
mod pod;
mod pod_set;
mod quantity;
mod restart;
mod scripts;
mod stateful_set;
mod template;
#[cfg(test)]
mod tests;

pub use discover::{PodSearch, find_clusters};

use crate::consent::Consent;
use crate::deadline::Deadline;
use crate::error::{ErrorChain, ErrorContext};
use crate::facts::{BackendKind, MemberMachine, Observed, ServerContainer, Trouble, TroubleKind, Workload};
use crate::host::CommandOutput;
use crate::kubernetes::{ApiServer, ObjectFields, WithJson, encode};
use crate::service::LogTail;
use crate::target::{ContainerInstance, ContainerLimits, Platform};
use async_trait::async_trait;
use fields::{SpecAndStatus, find_entry, find_json_entry, read_count, read_json_list, read_list, read_text};
use k8s_openapi::api::core::v1::{Node, PersistentVolumeClaim, Pod};
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use pod::MemberPod;
use pod_set::PodSet;
use serde::de::DeserializeOwned;
use std::collections::BTreeMap;
use std::fs::File;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use template::Referenced;

/// The list of pods is cached for this time.
const FRESH_FOR: Duration = Duration::from_secs(1);

const LIST_TIMEOUT: Duration = Duration::from_secs(5);

/// The pods of one StatefulSet, or of a [`group`] that stands in for one. Only the pods are read again; the other objects are those of the start.
struct StatefulSetPods {
    api: ApiServer,
    backend: BackendKind,
    set: PodSet,
    /// Name of the server's container.
    container: String,
    /// The first words of a kubectl command about these pods. The last two are `-n NAMESPACE`.
    kubectl: Vec<String>,
    referenced: Referenced,
    scripts: scripts::ImageScripts,
    nodes: BTreeMap<String, Result<Node, ErrorChain>>,
    claims: Result<Vec<PersistentVolumeClaim>, ErrorChain>,
    budgets: Result<Vec<PodDisruptionBudget>, ErrorChain>,
    pods: Mutex<Arc<Vec<MemberPod>>>,
    fresh_until: tokio::sync::Mutex<Deadline>,
    /// The key of a helper is the name of its member's pod.
    helpers: Mutex<BTreeMap<String, helper::Helper>>,
    helper_fit: tokio::sync::OnceCell<helper::HelperFit>,
    /// By the name of a node: whether it gives each pod an SELinux level of its own.
    labelling_nodes: Mutex<BTreeMap<String, Arc<tokio::sync::OnceCell<bool>>>>,
}

/// Only the name is shown, because the objects contain secrets.
impl std::fmt::Debug for StatefulSetPods {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("StatefulSetPods").field(&self.set.name()).finish()
    }
}

/// The path of a collection of the core API, in the namespace of the pods.
fn path_beside(set: &PodSet, collection: &str) -> String {
    format!("/api/v1/namespaces/{}/{collection}", encode(set.namespace()))
}

async fn list_owned_pods(
    api: &ApiServer,
    set: &PodSet,
    deadline: Deadline,
) -> Result<Vec<WithJson<Pod>>, Trouble> {
    let labels = set.spec().selector.match_labels.iter().flatten();
    let selector: Vec<String> = labels.map(|(key, value)| format!("{key}={value}")).collect();
    let is_owned = |pod: &WithJson<Pod>| {
        if group::is_group(set) {
            return group::name_group(pod).is_some_and(|name| name == set.name());
        }
        read_list(&pod.metadata.owner_references)
            .iter()
            .any(|owner| owner.kind == "StatefulSet" && owner.name == set.name())
    };
    api.list(&path_beside(set, "pods"), &selector.join(","), is_owned, deadline).await
}

impl StatefulSetPods {
    fn list_pods(&self) -> Arc<Vec<MemberPod>> {
        self.pods.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// The last list, if the API server gives no new one.
    async fn refresh_pods(&self) -> Arc<Vec<MemberPod>> {
        let mut fresh_until = self.fresh_until.lock().await;
        if fresh_until.remaining().is_zero() {
            if let Ok(objects) = list_owned_pods(&self.api, &self.set, Deadline::after(LIST_TIMEOUT)).await
                && let Ok(pods) = self.describe_pods(objects)
            {
                *self.pods.lock().unwrap_or_else(PoisonError::into_inner) = Arc::new(pods);
            }
            *fresh_until = Deadline::after(FRESH_FOR);
        }
        self.list_pods()
    }

    /// `None` if the user has no right to list the collection.
    async fn list_if_allowed<T: DeserializeOwned>(
        &self,
        path: &str,
        deadline: Deadline,
    ) -> Result<Option<Vec<T>>, ErrorChain> {
        match self.api.list(path, "", |_| true, deadline).await {
            Ok(objects) => Ok(Some(objects)),
            Err(trouble) if trouble.kind == TroubleKind::PermissionDenied => Ok(None),
            Err(trouble) => Err(ErrorChain::from(trouble).context("the API server")),
        }
    }

    fn name_container(&self, pod: &str) -> String {
        self.list_pods()
            .iter()
            .find(|own| own.name == pod)
            .map_or(&self.container, |own| &own.container)
            .clone()
    }

    fn pod_path(&self, name: &str, part: &str) -> String {
        format!("{}/{}/{part}", path_beside(&self.set, "pods"), encode(name))
    }

    fn describe_container(&self, pod: &MemberPod) -> ServerContainer {
        let (storage, claim) = pod.find_storage();
        let claim = self.claims.iter().flatten().find(|object| Some(object.name()) == claim);
        let node = pod.find_node();
        let zone = match node.and_then(|node| self.nodes.get(node)) {
            Some(node) => Observed::from_result(node.as_ref().map(stateful_set::read_zone)),
            None => Observed::unknown("its pod has no node"),
        };
        ServerContainer {
            name: pod.name.clone(),
            member_name: pod.server.name.clone(),
            hosts: pod.hosts.clone(),
            node: node.map(str::to_owned),
            zone,
            storage,
            is_ready: Some(pod.takes_clients()),
            restarts: pod.count_restarts(),
            volume_created_at: claim.and_then(ObjectFields::created_at),
        }
    }
}

#[async_trait]
impl Platform for StatefulSetPods {
    fn describe(&self) -> Workload {
        Workload {
            place: self.api.url.clone(),
            containers: self.list_pods().iter().map(|pod| self.describe_container(pod)).collect(),
            stateful_set: Some(self.describe_set()),
        }
    }

    fn find_dirs(&self, container: &str) -> Vec<std::path::PathBuf> {
        self.list_pods()
            .iter()
            .find(|pod| pod.name == container)
            .map(|pod| pod.server.dirs.clone())
            .unwrap_or_default()
    }

    fn bootstraps_alone(&self, container: &str) -> Option<bool> {
        self.list_pods().iter().find(|pod| pod.name == container)?.server.bootstraps_alone
    }

    fn find_variables(&self, container: &str) -> Option<BTreeMap<String, String>> {
        let variables = self.list_pods().iter().find(|pod| pod.name == container)?.server.variables.clone();
        variables.filter(|_| self.referenced.unread.is_empty())
    }

    fn find_static_command(&self, container: &str) -> Option<Vec<String>> {
        let pods = self.list_pods();
        let pod = pods.iter().find(|pod| pod.name == container && group::is_static(&pod.object))?;
        Some(template::describe_container(&pod.object, &pod.container, &self.referenced).command.argv)
    }

    async fn look(
        &self,
        container: &str,
        deadline: Deadline,
    ) -> Result<(MemberMachine, Vec<LogTail>), ErrorChain> {
        let pods = self.refresh_pods().await;
        let pod = pods.iter().find(|pod| pod.name == container).context("its pod is gone")?;
        Ok(self.look_at_pod(pod, &pods, deadline).await)
    }

    async fn run_read_only(
        &self,
        container: &str,
        argv: &[&str],
        into: Option<&File>,
        deadline: Deadline,
    ) -> Result<CommandOutput, ErrorChain> {
        let command =
            exec::PodCommand { pod: container, container: &self.name_container(container), argv, input: &[] };
        self.run_in_pod(command, into, deadline).await
    }

    async fn copy_log(
        &self,
        container: &str,
        span: Duration,
        into: &File,
        deadline: Deadline,
    ) -> Result<(), ErrorChain> {
        self.copy_pod_log(container, span, into, deadline).await
    }

    fn find_limits(&self, container: &str) -> ContainerLimits {
        let pods = self.list_pods();
        let own = pods.iter().find(|pod| pod.name == container);
        own.map(|pod| activity::read_limits(template::find_container(&pod.object, &pod.container)))
            .unwrap_or_default()
    }

    async fn name_address(&self, address: IpAddr, deadline: Deadline) -> Option<String> {
        self.find_pod_at(address, deadline).await
    }

    async fn read_instance(
        &self,
        container: &str,
        deadline: Deadline,
    ) -> Result<ContainerInstance, ErrorChain> {
        self.read_pod_instance(container, deadline).await
    }

    async fn check_restart(&self, container: &str, deadline: Deadline) -> Result<(), ErrorChain> {
        self.check_deletion(container, deadline).await
    }

    async fn restart(
        &self,
        consent: &Consent,
        container: &str,
        instance: &str,
        deadline: Deadline,
    ) -> Result<Option<String>, ErrorChain> {
        self.evict_pod(consent, container, instance, deadline).await
    }

    fn restart_command(&self, container: &str) -> Vec<String> {
        self.kubectl.iter().cloned().chain(["delete", "pod", container].map(str::to_owned)).collect()
    }
}
