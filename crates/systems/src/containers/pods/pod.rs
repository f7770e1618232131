//! The pod of one member: which server it runs, where its data is, and what its status says.

use super::discover::recognise_pod;
use super::stateful_set::read_creation;
use super::template::{self, list_mounts};
use super::{StatefulSetPods, find_named, group, read_list, read_name, read_text};
use crate::discovery::contained::{ContainedServer, ServerReader};
use crate::error::{ErrorChain, ErrorContext, bail};
use crate::facts::{DataStorage, Observed, PodObstacle, RunEnding, ServerActivity};
use crate::transport::limits::MAX_MEMBERS;
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::Path;

pub(super) struct MemberPod {
    pub(super) name: String,
    /// If not, `object` is what its StatefulSet would create.
    pub(super) exists: bool,
    pub(super) object: Value,
    /// The name of the server's container. In a group it can differ between the pods.
    pub(super) container: String,
    pub(super) server: ContainedServer,
    pub(super) hosts: Vec<String>,
}

impl StatefulSetPods {
    /// By ordinal: each that the StatefulSet wants, and those that it still has.
    pub(super) fn describe_pods(&self, mut objects: Vec<Value>) -> Result<Vec<MemberPod>, ErrorChain> {
        let first = self.set["spec"]["ordinals"]["start"].as_u64().unwrap_or(0);
        let replicas = self.set["spec"]["replicas"].as_u64().unwrap_or(1);
        if replicas.max(objects.len() as u64) > MAX_MEMBERS as u64 {
            bail!("it has more than {MAX_MEMBERS} pods");
        }
        let wanted = (first..first.saturating_add(replicas))
            .map(|ordinal| (ordinal, (false, template::make_pod(&self.set, ordinal))));
        let read_ordinal = |pod: &Value| read_name(pod).rsplit('-').next()?.parse::<u64>().ok();
        let existing: Vec<(u64, Value)> = match group::is_group(&self.set) {
            true => {
                // Without ordinals, the oldest comes first, as after a scale-up.
                let has_ordinals = objects.iter().all(|pod| read_ordinal(pod).is_some());
                objects.sort_by_key(|pod| (read_ordinal(pod).filter(|_| has_ordinals), read_creation(pod)));
                (0..).zip(objects).collect()
            }
            false => objects.into_iter().filter_map(|pod| Some((read_ordinal(&pod)?, pod))).collect(),
        };
        let existing = existing.into_iter().map(|(ordinal, pod)| (ordinal, (true, pod)));
        let by_ordinal: BTreeMap<u64, (bool, Value)> = wanted.chain(existing).collect();
        let mut pods = Vec::new();
        for (exists, object) in by_ordinal.into_values() {
            let name = read_name(&object).to_owned();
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

    /// Then nothing is known of its containers: their status is the last one that the node has sent.
    pub(super) fn is_node_lost(&self, pod: &MemberPod) -> bool {
        match pod.find_node().and_then(|node| self.nodes.get(node)) {
            Some(Ok(node))
                if find_condition(node, "Ready").is_some_and(|ready| ready["status"] == "Unknown") =>
            {
                true
            }
            // The node controller changes only the first of these two.
            _ => {
                let has = |kind, status| {
                    find_condition(&pod.object, kind).is_some_and(|condition| condition["status"] == status)
                };
                has("Ready", "False")
                    && has("ContainersReady", "True")
                    && pod.object["spec"]["readinessGates"].is_null()
            }
        }
    }
}

pub(super) fn name_server_container(pod: &Value, usual: &str) -> String {
    let other = template::find_container(pod, usual).is_null().then(|| recognise_pod(pod)).flatten();
    other.map_or_else(|| usual.to_owned(), |(_, name)| name)
}

fn find_condition<'a>(object: &'a Value, kind: &str) -> Option<&'a Value> {
    read_list(&object["status"]["conditions"]).iter().find(|condition| condition["type"] == kind)
}

fn classify_volume(volume: &Value) -> DataStorage {
    match (&volume["emptyDir"], &volume["ephemeral"]) {
        (Value::Null, Value::Null) => DataStorage::Durable,
        (empty, _) if empty["medium"] == "Memory" => DataStorage::Memory,
        _ => DataStorage::PodVolume,
    }
}

impl MemberPod {
    pub(super) fn find_node(&self) -> Option<&str> {
        self.object["spec"]["nodeName"].as_str().filter(|_| self.exists)
    }

    pub(super) fn find_ip(&self) -> Option<std::net::IpAddr> {
        self.object["status"]["podIP"].as_str()?.parse().ok()
    }

    /// The least durable place of its directories, and the claim with its data.
    pub(super) fn find_storage(&self) -> (Observed<DataStorage>, Option<&str>) {
        let volumes = || list_mounts(&self.object, &self.container);
        let find_volume = |dir: &Path| {
            let above = volumes().filter(|(mount, _)| dir.starts_with(read_text(&mount["mountPath"])));
            above.max_by_key(|(mount, _)| read_text(&mount["mountPath"]).len()).map(|(_, volume)| volume)
        };
        let least = self
            .server
            .dirs
            .iter()
            .map(|dir| find_volume(dir).map_or(DataStorage::Container, classify_volume))
            .min();
        let is_durable = |volume: &&Value| {
            ["persistentVolumeClaim", "hostPath", "nfs", "csi"].iter().any(|kind| volume[*kind].is_object())
        };
        let durable = volumes().map(|(_, volume)| volume).find(is_durable);
        let storage = match (least, durable) {
            (Some(storage), _) => Observed::Known(storage),
            (None, None) => Observed::Known(DataStorage::PodVolume),
            (None, Some(_)) => Observed::unknown("its pod does not show its data directory"),
        };
        let volume = self.server.dirs.first().map_or(durable, |dir| find_volume(dir));
        (storage, volume.and_then(|volume| volume["persistentVolumeClaim"]["claimName"].as_str()))
    }

    pub(super) fn list_claims(&self) -> impl Iterator<Item = &str> {
        list_mounts(&self.object, &self.container)
            .filter_map(|(_, volume)| volume["persistentVolumeClaim"]["claimName"].as_str())
    }

    pub(super) fn find_status(&self) -> &Value {
        find_named(&self.object["status"]["containerStatuses"], &self.container).unwrap_or(&Value::Null)
    }

    pub(super) fn is_ready(&self) -> bool {
        find_condition(&self.object, "Ready").is_some_and(|ready| ready["status"] == "True")
    }

    /// A pod that is being deleted is still ready for a while, but has left its Services.
    pub(super) fn takes_clients(&self) -> bool {
        self.exists && self.is_ready() && self.object["metadata"]["deletionTimestamp"].is_null()
    }

    pub(super) fn read_activity(&self) -> ServerActivity {
        match self.find_status()["state"]["running"].is_object() {
            true => ServerActivity::Running,
            false => ServerActivity::Restarting,
        }
    }

    /// Its last run that has ended.
    pub(super) fn find_last_run(&self) -> Option<&Value> {
        let status = self.find_status();
        [&status["state"]["terminated"], &status["lastState"]["terminated"]]
            .into_iter()
            .find(|run| run.is_object())
    }

    pub(super) fn read_ending(&self) -> Option<RunEnding> {
        let run = self.find_last_run()?;
        match (read_text(&run["reason"]), u8::try_from(run["exitCode"].as_u64()?).ok()?) {
            ("OOMKilled", _) => Some(RunEnding::OutOfMemory),
            (_, 0) => None,
            (_, code @ 129..=159) => Some(RunEnding::Signal(code - 128)),
            (_, code) => Some(RunEnding::ExitCode(code)),
        }
    }

    /// As the column STATUS of kubectl.
    pub(super) fn describe_state(&self) -> &str {
        let state = &self.find_status()["state"];
        let reason =
            [&state["waiting"]["reason"], &state["terminated"]["reason"], &self.object["status"]["phase"]];
        reason.into_iter().find_map(Value::as_str).unwrap_or("Pending")
    }

    /// What its status alone shows.
    pub(super) fn find_obstacle(&self) -> Option<(PodObstacle, String)> {
        let pod = &self.object;
        let with = |obstacle, message: &Value| Some((obstacle, read_text(message).to_owned()));
        if !self.exists {
            return with(PodObstacle::NotCreated, &Value::Null);
        }
        if pod["metadata"]["deletionTimestamp"].is_string() {
            return with(PodObstacle::Terminating, &Value::Null);
        }
        if let Some(gate) = read_list(&pod["spec"]["schedulingGates"]).first() {
            return with(PodObstacle::Gated, &gate["name"]);
        }
        if let Some(unscheduled) =
            find_condition(pod, "PodScheduled").filter(|condition| condition["status"] == "False")
        {
            return with(PodObstacle::Unschedulable, &unscheduled["message"]);
        }
        if pod["status"]["reason"] == "Evicted" {
            return with(PodObstacle::Evicted, &pod["status"]["message"]);
        }
        let own = self.find_status();
        let before = read_list(&pod["status"]["initContainerStatuses"]);
        for status in before.iter().chain([own]) {
            let waiting = &status["state"]["waiting"];
            match read_text(&waiting["reason"]) {
                "ErrImagePull" | "ImagePullBackOff" | "ErrImageNeverPull" | "InvalidImageName" => {
                    return with(PodObstacle::Image, &waiting["message"]);
                }
                "CreateContainerConfigError" | "CreateContainerError" | "RunContainerError" => {
                    return with(PodObstacle::Settings, &waiting["message"]);
                }
                _ => {}
            }
        }
        let is_running = self.read_activity() == ServerActivity::Running;
        let has_failed = |status: &&Value| {
            status["ready"] == false
                && (status["restartCount"] != 0 || status["state"]["terminated"].is_object())
        };
        match (self.find_last_run(), before.iter().find(has_failed)) {
            _ if is_running => None,
            (_, Some(failed)) => with(PodObstacle::InitContainer, &failed["name"]),
            (Some(run), _) if run["reason"] == "StartError" => with(PodObstacle::Settings, &run["message"]),
            (Some(_), _) => None,
            (None, _) => Some((PodObstacle::Starting, self.describe_state().to_owned())),
        }
    }
}
