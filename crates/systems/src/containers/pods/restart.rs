//! A pod restarts when it is evicted: its StatefulSet creates the next one, with the same claims.

use super::pod::MemberPod;
use super::stateful_set::{count_allowed, is_selected};
use super::{SpecAndStatus, StatefulSetPods, read_count, read_text};
use crate::consent::Consent;
use crate::deadline::Deadline;
use crate::error::{ErrorChain, ErrorContext, bail};
use crate::facts::{PodObstacle, ServerActivity};
use crate::kubernetes::{Method, ObjectFields, describe_answer, encode};
use crate::target::ContainerInstance;
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use serde_json::{Value, json};

/// A server can fail once because its own name does not resolve yet.
const FAILED_RESTARTS: u64 = 3;

impl StatefulSetPods {
    pub(super) async fn read_pod_instance(
        &self,
        name: &str,
        deadline: Deadline,
    ) -> Result<ContainerInstance, ErrorChain> {
        let pod = &self.read_pod(name, deadline).await?;
        if pod.exists && self.is_node_lost(pod) {
            bail!("the node of the pod {name} does not report");
        }
        let is_running = pod.read_activity() == ServerActivity::Running;
        let is_stuck = matches!(pod.find_obstacle(), Some((PodObstacle::Image | PodObstacle::Settings, _)));
        let restarts = pod.count_restarts().unwrap_or(0);
        Ok(ContainerInstance {
            id: pod.object.uid().to_owned(),
            is_running,
            is_ready: pod.takes_clients(),
            has_failed: !is_running && (is_stuck || restarts >= FAILED_RESTARTS),
            state: if pod.exists { pod.describe_state() } else { "not created" }.to_owned(),
        })
    }

    /// During a rolling update, the controller deletes pods too, and asks only whether the others are ready.
    pub(super) async fn check_deletion(&self, pod: &str, deadline: Deadline) -> Result<(), ErrorChain> {
        if super::group::is_group(&self.set) {
            bail!("{}; let their operator restart them", super::group::ONLY_READ);
        }
        let name = self.set.name();
        let set = self.read_set(deadline).await?;
        let count = |field: Option<i32>| read_count(field).unwrap_or(0);
        let outdated =
            count(Some(set.status().replicas)).saturating_sub(count(set.status().updated_replicas));
        if let Some(strategy) = &set.spec().update_strategy
            && read_text(&strategy.type_) == "RollingUpdate"
            && outdated > count(strategy.rolling_update.as_ref().and_then(|update| update.partition))
        {
            let status = crate::quote::shell_join(&self.kubectl);
            bail!("its StatefulSet is being updated: see `{status} rollout status statefulset/{name}`");
        }
        let own = self.read_pod(pod, deadline).await?;
        let replicas = count(set.spec().replicas);
        let budgets = self.read_budgets(&own, deadline).await?;
        if let Some(budget) =
            budgets.iter().find(|budget| own.takes_clients() && count_allowed(budget, replicas) == 0)
        {
            bail!("the disruption budget {} lets no pod be evicted", budget.name());
        }
        self.remove_pod(&own, &json!({ "dryRun": ["All"] }), deadline).await.map(drop)
    }

    /// Returns the reason if the eviction has to wait.
    pub(super) async fn evict_pod(
        &self,
        _: &Consent,
        name: &str,
        uid: &str,
        deadline: Deadline,
    ) -> Result<Option<String>, ErrorChain> {
        let pods = self.read_pods(deadline).await?;
        let Some(pod) =
            pods.iter().find(|pod| pod.name == name && pod.object.metadata.uid.as_deref() == Some(uid))
        else {
            return Ok(None);
        };
        if pod.takes_clients()
            && pods.len() > 1
            && pods.iter().all(|other| other.name == name || !other.takes_clients())
        {
            return Ok(Some(format!("{name} is the only ready pod")));
        }
        self.remove_pod(pod, &json!({ "preconditions": { "uid": uid } }), deadline).await
    }

    /// A pod that is gone, or has another uid, needs nothing.
    async fn remove_pod(
        &self,
        pod: &MemberPod,
        options: &Value,
        deadline: Deadline,
    ) -> Result<Option<String>, ErrorChain> {
        let eviction = json!({ "apiVersion": "policy/v1", "kind": "Eviction", "metadata": { "name": pod.name }, "deleteOptions": options });
        let answer = self
            .api
            .send(Method::POST, &self.pod_path(&pod.name, "eviction"), Some(&eviction), deadline)
            .await;
        let answer = answer.context("the API server")?;
        match answer.status {
            200..=202 | 404 | 409 => return Ok(None),
            429 => {
                return Ok(Some(format!(
                    "{} may not be evicted yet: {}",
                    pod.name,
                    describe_answer(&answer).detail
                )));
            }
            // The role may only delete, or several budgets select the pod.
            403 | 500 => {}
            _ => return Err(describe_answer(&answer).without_kind()),
        }
        let budgets = self.read_budgets(pod, deadline).await?;
        let is_used_up = |budget: &&PodDisruptionBudget| {
            pod.takes_clients()
                && budget.status.as_ref().is_some_and(|status| status.disruptions_allowed == 0)
        };
        if let Some(budget) = budgets.iter().find(is_used_up).filter(|_| options["dryRun"].is_null()) {
            return Ok(Some(format!("the disruption budget {} allows no disruption now", budget.name())));
        }
        self.change(Method::DELETE, &self.object_path("pods", &pod.name), options, deadline)
            .await
            .map(|_| None)
    }

    /// The list is empty if the budgets may not be read: the right to delete pods is enough for a restart.
    async fn read_budgets(
        &self,
        pod: &MemberPod,
        deadline: Deadline,
    ) -> Result<Vec<PodDisruptionBudget>, ErrorChain> {
        let namespace = encode(self.set.namespace());
        let path = format!("/apis/policy/v1/namespaces/{namespace}/poddisruptionbudgets");
        let selects =
            |budget: &PodDisruptionBudget| is_selected(pod.object.labels(), budget.spec().selector.as_ref());
        Ok(self.list_if_allowed(&path, deadline).await?.into_iter().flatten().filter(selects).collect())
    }
}
