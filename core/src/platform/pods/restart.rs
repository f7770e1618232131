//! A pod restarts when it is deleted: its StatefulSet creates the next one, with the same claims.

use super::{StatefulSetPods, list_owned_pods, path_beside, read_name, read_text};
use crate::consent::Consent;
use crate::deadline::Deadline;
use crate::facts::{PodObstacle, ServerActivity};
use crate::kubernetes::{Method, describe_answer, encode};
use crate::target::ContainerInstance;
use serde_json::{Value, json};

/// A server can fail once because its own name does not resolve yet.
const FAILED_RESTARTS: u64 = 3;

impl StatefulSetPods {
    pub(super) async fn read_pod_instance(
        &self,
        name: &str,
        deadline: Deadline,
    ) -> Result<ContainerInstance, String> {
        let objects = list_owned_pods(&self.api, &self.set, deadline)
            .await
            .map_err(|trouble| format!("the API server: {trouble}"))?;
        let pods = self.describe_pods(objects)?;
        let pod = pods
            .iter()
            .find(|pod| pod.name == name)
            .ok_or_else(|| format!("the StatefulSet has no pod {name}"))?;
        if pod.exists && self.is_node_lost(pod) {
            return Err(format!("the node of the pod {name} does not report"));
        }
        let is_running = pod.read_activity(&self.container) == ServerActivity::Running;
        let is_stuck = matches!(
            pod.find_obstacle(&self.container),
            Some((PodObstacle::Image | PodObstacle::Settings, _))
        );
        let restarts = pod.find_status(&self.container)["restartCount"].as_u64().unwrap_or(0);
        Ok(ContainerInstance {
            id: read_text(&pod.object["metadata"]["uid"]).to_owned(),
            is_running,
            has_failed: !is_running && (is_stuck || restarts >= FAILED_RESTARTS),
            state: if pod.exists { pod.describe_state(&self.container) } else { "not created" }.to_owned(),
        })
    }

    /// During a rolling update, the controller deletes pods too, and asks only whether the others are ready.
    pub(super) async fn check_deletion(&self, pod: &str, deadline: Deadline) -> Result<(), String> {
        let namespace = encode(read_text(&self.set["metadata"]["namespace"]));
        let name = read_name(&self.set);
        let set = self
            .api
            .get(&format!("/apis/apps/v1/namespaces/{namespace}/statefulsets/{}", encode(name)), deadline)
            .await;
        let set = set
            .map_err(|trouble| trouble.to_string())?
            .ok_or("its StatefulSet is gone, so no pod would follow")?;
        let strategy = &set["spec"]["updateStrategy"];
        let count = |value: &Value| value.as_u64().unwrap_or(0);
        let outdated =
            count(&set["status"]["replicas"]).saturating_sub(count(&set["status"]["updatedReplicas"]));
        if strategy["type"] == "RollingUpdate" && outdated > count(&strategy["rollingUpdate"]["partition"]) {
            let status = crate::quote::shell_join(&self.kubectl);
            return Err(format!(
                "its StatefulSet is being updated: see `{status} rollout status statefulset/{name}`"
            ));
        }
        self.send_deletion(pod, &json!({ "dryRun": ["All"] }), deadline).await
    }

    pub(super) async fn delete_pod(
        &self,
        _: &Consent,
        pod: &str,
        uid: &str,
        deadline: Deadline,
    ) -> Result<(), String> {
        self.send_deletion(pod, &json!({ "preconditions": { "uid": uid } }), deadline).await
    }

    /// A pod that is gone, or has another uid, needs no deletion.
    async fn send_deletion(&self, pod: &str, options: &Value, deadline: Deadline) -> Result<(), String> {
        let path = format!("{}/{}", path_beside(&self.set, "pods"), encode(pod));
        let answer = self.api.send(Method::DELETE, &path, Some(options), deadline).await;
        let answer = answer.map_err(|trouble| format!("the API server: {trouble}"))?;
        if matches!(answer.status, 200 | 202 | 404 | 409) {
            Ok(())
        } else {
            Err(describe_answer(&answer).detail)
        }
    }
}
