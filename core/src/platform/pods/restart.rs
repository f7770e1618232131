//! A pod restarts when it is deleted: its StatefulSet creates the next one, with the same claims.

use super::{StatefulSetPods, read_name, read_text};
use crate::consent::Consent;
use crate::deadline::Deadline;
use crate::facts::{PodObstacle, ServerActivity};
use crate::kubernetes::Method;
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
        let pod = &self.read_pod(name, deadline).await?;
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
        let name = read_name(&self.set);
        let set = self.read_set(deadline).await?;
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
        self.change(Method::DELETE, &self.object_path("pods", pod), options, deadline).await.map(drop)
    }
}
