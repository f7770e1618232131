//! The pod of one member: which server it runs, where its data is, and what its status says.

use super::discover::recognise_pod;
use super::template::{self, find_claim_name, list_mounts};
use super::{SpecAndStatus, StatefulSetPods, group, read_count, read_list, read_text};
use crate::discovery::contained::{ContainedServer, ServerReader};
use crate::error::{ErrorChain, ErrorContext, bail};
use crate::facts::{DataStorage, Observed, PodObstacle, RunEnding, ServerActivity};
use crate::kubernetes::{ObjectFields, WithJson};
use crate::transport::limits::MAX_MEMBERS;
use k8s_openapi::api::core::v1::{
    ContainerState, ContainerStateTerminated, ContainerStateWaiting, ContainerStatus, Node, Pod,
    PodCondition, Volume,
};
use std::collections::BTreeMap;
use std::path::Path;

pub(super) struct MemberPod {
    pub(super) name: String,
    /// For a pod that does not exist, `object` is the pod that its StatefulSet would create.
    pub(super) exists: bool,
    /// Patches and helper pods copy from its JSON.
    pub(super) object: WithJson<Pod>,
    /// The name of the server's container. In a group it can differ between the pods.
    pub(super) container: String,
    pub(super) server: ContainedServer,
    pub(super) hosts: Vec<String>,
}

impl StatefulSetPods {
    /// The pods that the StatefulSet wants, and those that it still has, in the order of their ordinals.
    pub(super) fn describe_pods(
        &self,
        mut objects: Vec<WithJson<Pod>>,
    ) -> Result<Vec<MemberPod>, ErrorChain> {
        let first =
            read_count(self.set.spec().ordinals.as_ref().and_then(|ordinals| ordinals.start)).unwrap_or(0);
        let replicas = read_count(self.set.spec().replicas).unwrap_or(1);
        if replicas.max(objects.len() as u64) > MAX_MEMBERS as u64 {
            bail!("it has more than {MAX_MEMBERS} pods");
        }
        let mut by_ordinal = BTreeMap::new();
        for ordinal in first..first.saturating_add(replicas) {
            by_ordinal.insert(ordinal, (false, WithJson::parse(template::make_pod(&self.set, ordinal))?));
        }
        let read_ordinal = |pod: &Pod| pod.name().rsplit('-').next()?.parse::<u64>().ok();
        let existing: Vec<(u64, WithJson<Pod>)> = match group::is_group(&self.set) {
            true => {
                // Without ordinals, the oldest comes first, as after a scale-up.
                let has_ordinals = objects.iter().all(|pod| read_ordinal(pod).is_some());
                objects.sort_by_key(|pod| (read_ordinal(pod).filter(|_| has_ordinals), pod.created_at()));
                (0..).zip(objects).collect()
            }
            false => objects.into_iter().filter_map(|pod| Some((read_ordinal(&pod)?, pod))).collect(),
        };
        by_ordinal.extend(existing.into_iter().map(|(ordinal, pod)| (ordinal, (true, pod))));
        let mut pods = Vec::new();
        for (exists, object) in by_ordinal.into_values() {
            let name = object.name().to_owned();
            let container = name_server_container(&object, &self.container);
            let spec = template::describe_container(&object, &container, &self.referenced);
            let server = ServerReader::recognise(&spec)
                .with_context(|| format!("its pod {name} runs no server"))?
                .describe()?;
            pods.push(MemberPod { name, exists, object, container, server, hosts: spec.hosts });
        }
        let advertised: Vec<String> =
            pods.iter().flat_map(|pod| pod.server.advertised_hosts.clone()).collect();
        for pod in &mut pods {
            let is_own = |host: &&String| advertised.iter().filter(|other| other == host).count() == 1;
            let own: Vec<String> = pod
                .server
                .advertised_hosts
                .iter()
                .filter(is_own)
                .filter(|host| !pod.hosts.contains(host))
                .cloned()
                .collect();
            pod.hosts.extend(own);
        }
        Ok(pods)
    }

    /// On a lost node, nothing is known of the containers: their status is the last one that the node has sent.
    pub(super) fn is_node_lost(&self, pod: &MemberPod) -> bool {
        match pod.find_node().and_then(|node| self.nodes.get(node)) {
            Some(Ok(node)) if is_silent(node) => true,
            // The node controller changes only the first of these two.
            _ => {
                find_condition(&pod.object, "Ready", "False").is_some()
                    && find_condition(&pod.object, "ContainersReady", "True").is_some()
                    && pod.object.spec().readiness_gates.is_none()
            }
        }
    }
}

fn is_silent(node: &Node) -> bool {
    read_list(&node.status().conditions)
        .iter()
        .any(|condition| condition.type_ == "Ready" && condition.status == "Unknown")
}

pub(super) fn name_server_container(pod: &Pod, usual: &str) -> String {
    let has_usual = pod.spec().containers.iter().any(|container| container.name == usual);
    let other = if has_usual { None } else { recognise_pod(pod) };
    other.map_or_else(|| usual.to_owned(), |(_, name)| name)
}

pub(super) fn find_condition<'a>(pod: &'a Pod, kind: &str, status: &str) -> Option<&'a PodCondition> {
    let mut conditions = read_list(&pod.status().conditions).iter();
    conditions.find(|condition| condition.type_ == kind).filter(|condition| condition.status == status)
}

pub(super) fn find_waiting(status: &ContainerStatus) -> Option<&ContainerStateWaiting> {
    status.state.as_ref()?.waiting.as_ref()
}

pub(super) fn find_terminated(status: &ContainerStatus) -> Option<&ContainerStateTerminated> {
    status.state.as_ref()?.terminated.as_ref()
}

pub(super) fn is_running(status: &ContainerStatus) -> bool {
    matches!(status.state, Some(ContainerState { running: Some(_), .. }))
}

fn classify_volume(volume: &Volume) -> DataStorage {
    match (&volume.empty_dir, &volume.ephemeral) {
        (None, None) => DataStorage::Durable,
        (Some(empty), _) if read_text(&empty.medium) == "Memory" => DataStorage::Memory,
        _ => DataStorage::PodVolume,
    }
}

impl MemberPod {
    pub(super) fn find_node(&self) -> Option<&str> {
        self.object.spec().node_name.as_deref().filter(|_| self.exists)
    }

    pub(super) fn find_ip(&self) -> Option<std::net::IpAddr> {
        self.object.status().pod_ip.as_deref()?.parse().ok()
    }

    /// The least durable place of its directories, and the claim with its data.
    pub(super) fn find_storage(&self) -> (Observed<DataStorage>, Option<&str>) {
        let volumes = || list_mounts(&self.object, &self.container);
        let find_volume = |dir: &Path| {
            let above = volumes().filter(|(mount, _)| dir.starts_with(&mount.mount_path));
            above.max_by_key(|(mount, _)| mount.mount_path.len()).map(|(_, volume)| volume)
        };
        let least = self
            .server
            .dirs
            .iter()
            .map(|dir| find_volume(dir).map_or(DataStorage::Container, classify_volume))
            .min();
        let is_durable = |volume: &&Volume| {
            volume.persistent_volume_claim.is_some()
                || volume.host_path.is_some()
                || volume.nfs.is_some()
                || volume.csi.is_some()
        };
        let durable = volumes().map(|(_, volume)| volume).find(is_durable);
        let storage = match (least, durable) {
            (Some(storage), _) => Observed::Known(storage),
            (None, None) => Observed::Known(DataStorage::PodVolume),
            (None, Some(_)) => Observed::unknown("its pod does not show its data directory"),
        };
        let volume = self.server.dirs.first().map_or(durable, |dir| find_volume(dir));
        (storage, volume.and_then(find_claim_name))
    }

    pub(super) fn list_claims(&self) -> impl Iterator<Item = &str> {
        list_mounts(&self.object, &self.container).filter_map(|(_, volume)| find_claim_name(volume))
    }

    /// The status of the server's container. `None` until the kubelet has seen the pod.
    fn find_status(&self) -> Option<&ContainerStatus> {
        read_list(&self.object.status().container_statuses)
            .iter()
            .find(|status| status.name == self.container)
    }

    pub(super) fn count_restarts(&self) -> Option<u64> {
        self.find_status()?.restart_count.try_into().ok()
    }

    pub(super) fn is_ready(&self) -> bool {
        find_condition(&self.object, "Ready", "True").is_some()
    }

    /// A pod that is being deleted is still ready for a while, but has left its Services.
    pub(super) fn takes_clients(&self) -> bool {
        self.exists && self.is_ready() && !self.object.is_being_deleted()
    }

    pub(super) fn read_activity(&self) -> ServerActivity {
        match self.find_status().is_some_and(is_running) {
            true => ServerActivity::Running,
            false => ServerActivity::Restarting,
        }
    }

    /// The last run of the server's container that has ended.
    pub(super) fn find_last_run(&self) -> Option<&ContainerStateTerminated> {
        let status = self.find_status()?;
        find_terminated(status).or_else(|| status.last_state.as_ref()?.terminated.as_ref())
    }

    pub(super) fn read_ending(&self) -> Option<RunEnding> {
        let run = self.find_last_run()?;
        match (read_text(&run.reason), u8::try_from(run.exit_code).ok()?) {
            ("OOMKilled", _) => Some(RunEnding::OutOfMemory),
            (_, 0) => None,
            (_, code @ 129..=159) => Some(RunEnding::Signal(code - 128)),
            (_, code) => Some(RunEnding::ExitCode(code)),
        }
    }

    /// The state has the words of the column STATUS of kubectl.
    pub(super) fn describe_state(&self) -> &str {
        let status = self.find_status();
        let waiting = status.and_then(|status| find_waiting(status)?.reason.as_deref());
        let ended = status.and_then(|status| find_terminated(status)?.reason.as_deref());
        waiting.or(ended).or(self.object.status().phase.as_deref()).unwrap_or("Pending")
    }

    /// The obstacle that the status of the pod shows by itself. `look.rs` adds the events.
    pub(super) fn find_obstacle(&self) -> Option<(PodObstacle, String)> {
        let pod = &self.object;
        let with = |obstacle, message: &str| Some((obstacle, message.to_owned()));
        if !self.exists {
            return with(PodObstacle::NotCreated, "");
        }
        if pod.is_being_deleted() {
            return with(PodObstacle::Terminating, "");
        }
        if let Some(gate) = read_list(&pod.spec().scheduling_gates).first() {
            return with(PodObstacle::Gated, &gate.name);
        }
        if let Some(unscheduled) = find_condition(pod, "PodScheduled", "False") {
            return with(PodObstacle::Unschedulable, read_text(&unscheduled.message));
        }
        if read_text(&pod.status().reason) == "Evicted" {
            return with(PodObstacle::Evicted, read_text(&pod.status().message));
        }
        let before = read_list(&pod.status().init_container_statuses);
        for waiting in before.iter().chain(self.find_status()).filter_map(find_waiting) {
            match read_text(&waiting.reason) {
                "ErrImagePull" | "ImagePullBackOff" | "ErrImageNeverPull" | "InvalidImageName" => {
                    return with(PodObstacle::Image, read_text(&waiting.message));
                }
                "CreateContainerConfigError" | "CreateContainerError" | "RunContainerError" => {
                    return with(PodObstacle::Settings, read_text(&waiting.message));
                }
                _ => {}
            }
        }
        let is_running = self.read_activity() == ServerActivity::Running;
        let has_failed = |status: &&ContainerStatus| {
            !status.ready && (status.restart_count != 0 || find_terminated(status).is_some())
        };
        match (self.find_last_run(), before.iter().find(has_failed)) {
            _ if is_running => None,
            (_, Some(failed)) => with(PodObstacle::InitContainer, &failed.name),
            (Some(run), _) if read_text(&run.reason) == "StartError" => {
                with(PodObstacle::Settings, read_text(&run.message))
            }
            (Some(_), _) => None,
            (None, _) => Some((PodObstacle::Starting, self.describe_state().to_owned())),
        }
    }
}
