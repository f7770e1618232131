//! Pods as services that stop and start one by one. The template gets a scheduling gate, and the strategy `OnDelete` keeps that from
//! the pods that run. A pod that is deleted then comes back without a node, until its gate is removed. The number of replicas is never
//! changed: that can delete claims, and remove members.

mod patches;

pub(super) use patches::make_hold_patch;

use super::pod::MemberPod;
use super::{
    PodSet, SpecAndStatus, StatefulSetPods, group, list_owned_pods, path_beside, read_list, read_text,
    template,
};
use crate::consent::Consent;
use crate::deadline::Deadline;
use crate::diagnostic;
use crate::error::{ErrorChain, ErrorContext, bail, format_err};
use crate::facts::ServerActivity;
use crate::host::volumes::{
    ContainerHold, ContainerRuntime, ContainerState, HelperStream, HoldCheck, HoldEnd, HoldObstacle,
    JournalNote, ObstacleKind,
};
use crate::kubernetes::{Method, ObjectFields, describe_answer, encode};
use async_trait::async_trait;
use jiff::Timestamp;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, PodSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use patches::{bind_to_node, list_other_gates, make_disowning_patch};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use std::sync::Arc;
use std::time::Duration;

/// The name of the gate. As an annotation, it is on the template during a hold, and so on each pod that is made from that.
pub(super) const GATE: &str = "quorate.recovery/hold";

/// The annotation of the StatefulSet that names the run.
pub(super) const MARK: &str = "quorate.recovery/run";

/// The annotation that a recovery leaves: claims that were created until this time have the cluster's data.
pub(super) const FILLED: &str = "quorate.recovery/filled-until";
pub(super) const FILLED_CLUSTER: &str = "quorate.recovery/cluster-id";

/// The annotation with the strategy from before a run whose rollback has kept the gate.
const STRATEGY: &str = "quorate.recovery/strategy";

const REVISION: &str = "controller-revision-hash";

pub(super) const POLL: Duration = Duration::from_millis(100);

/// The servers survive a kill. Without a quorum, their own end and their hooks only wait for one.
const GRACE_SECONDS: i64 = 1;

const CONFLICT: u16 = 409;

fn has_gate(spec: &PodSpec) -> bool {
    read_list(&spec.scheduling_gates).iter().any(|gate| gate.name == GATE)
}

fn has_template_gate(set: &PodSet) -> bool {
    set.spec().template.spec.as_ref().is_some_and(has_gate)
}

pub(super) fn is_held(set: &PodSet) -> bool {
    has_template_gate(set)
        && set
            .spec()
            .update_strategy
            .as_ref()
            .is_some_and(|strategy| read_text(&strategy.type_) == "OnDelete")
}

pub(super) fn is_gated(pod: &MemberPod) -> bool {
    pod.exists && has_gate(pod.object.spec())
}

/// The mark is null if no run holds the StatefulSet.
pub(super) fn read_mark(set: &PodSet) -> Value {
    set.annotation(MARK).map_or(Value::Null, |text| serde_json::from_str(text).unwrap_or(json!({})))
}

/// The facts that a plan relies on, and the strategy. That is stored as JSON, because it is put back with its unknown fields.
pub(super) fn describe_before(set: &PodSet) -> Value {
    let mut before = json!({
        "uid": set.metadata.uid, "replicas": set.spec().replicas, "revision": set.status().update_revision, "strategy": set.json()["spec"]["updateStrategy"],
    });
    if has_template_gate(set) {
        before["has_gate"] = json!(true);
        if let Ok(strategy) = serde_json::from_str(set.annotation(STRATEGY).unwrap_or_default()) {
            before["strategy"] = strategy;
        }
    }
    before
}

fn make_mark(hold: &ContainerHold, before: &Value) -> Value {
    json!({ "version": 1, "run": hold.run, "machine": hold.machine, "journal": hold.journal, "strategy": before["strategy"] })
}

impl StatefulSetPods {
    pub(super) fn set_path(&self) -> String {
        let namespace = encode(self.set.namespace());
        format!("/apis/apps/v1/namespaces/{namespace}/statefulsets/{}", encode(self.set.name()))
    }

    pub(super) fn object_path(&self, collection: &str, name: &str) -> String {
        format!("{}/{}", path_beside(&self.set, collection), encode(name))
    }

    pub(super) async fn read_object<T: DeserializeOwned>(
        &self,
        path: &str,
        deadline: Deadline,
    ) -> Result<Option<T>, ErrorChain> {
        self.api.get(path, deadline).await.context("the API server")
    }

    pub(super) async fn read_set(&self, deadline: Deadline) -> Result<PodSet, ErrorChain> {
        if group::is_group(&self.set) {
            return Err(ErrorChain::msg(group::ONLY_READ));
        }
        self.read_object(&self.set_path(), deadline).await?.context("its StatefulSet is gone")
    }

    /// `None` if the object exists already, has changed, or is gone.
    pub(super) async fn change(
        &self,
        method: Method,
        path: &str,
        body: &Value,
        deadline: Deadline,
    ) -> Result<Option<Value>, ErrorChain> {
        let is_new = method == Method::POST;
        let answer = self.api.send(method, path, Some(body), deadline).await;
        let answer = answer.context("the API server")?;
        match answer.status {
            200..=202 => Ok(Some(serde_json::from_slice(&answer.body).unwrap_or_default())),
            CONFLICT => Ok(None),
            404 if !is_new => Ok(None),
            _ => Err(describe_answer(&answer).without_kind()),
        }
    }

    /// Applies the patch only if the object still has the version that was read.
    pub(super) async fn patch(
        &self,
        path: &str,
        read: &ObjectMeta,
        mut patch: Value,
        deadline: Deadline,
    ) -> Result<bool, ErrorChain> {
        patch["metadata"]["resourceVersion"] = json!(read.resource_version);
        Ok(self.change(Method::PATCH, path, &patch, deadline).await?.is_some())
    }

    pub(super) async fn read_pods(&self, deadline: Deadline) -> Result<Vec<MemberPod>, ErrorChain> {
        let objects = list_owned_pods(&self.api, &self.set, deadline).await;
        self.describe_pods(objects.context("the API server")?)
    }

    pub(super) async fn read_pod(&self, name: &str, deadline: Deadline) -> Result<MemberPod, ErrorChain> {
        let found = self.read_pods(deadline).await?.into_iter().find(|pod| pod.name == name);
        found.with_context(|| format!("the StatefulSet has no pod {name}"))
    }

    /// Returns the StatefulSet as soon as its controller makes pods from its present template.
    async fn read_settled_set(&self, hold: &ContainerHold, deadline: Deadline) -> Result<PodSet, ErrorChain> {
        loop {
            let set = self.read_set(deadline).await?;
            let mark = read_mark(&set);
            if !mark.is_null() && mark["run"] != hold.run.as_str() {
                bail!("the run {} holds the StatefulSet", mark["run"].as_str().unwrap_or_default());
            }
            if set.status().observed_generation >= set.metadata.generation {
                return Ok(set);
            }
            if deadline.remaining() <= POLL * 10 {
                bail!("the controller of StatefulSets has not seen the last change");
            }
            diagnostic::pause(POLL).await;
        }
    }

    /// With OrderedReady, the controller creates no pod and no claim after a pod that is not ready.
    async fn create_missing_claims(&self, set: &PodSet, deadline: Deadline) -> Result<(), ErrorChain> {
        for pod in self.read_pods(deadline).await?.iter().filter(|pod| !pod.exists) {
            for claim in template::make_claims(set, &pod.name)? {
                let path = self.object_path("persistentvolumeclaims", claim.name());
                if self.read_object::<PersistentVolumeClaim>(&path, deadline).await?.is_none() {
                    self.change(
                        Method::POST,
                        &path_beside(set, "persistentvolumeclaims"),
                        claim.json(),
                        deadline,
                    )
                    .await?;
                }
            }
        }
        Ok(())
    }

    /// False if the pod has to be read again.
    async fn try_start(&self, pod: &MemberPod, deadline: Deadline) -> Result<bool, ErrorChain> {
        let node = if pod.find_node().is_none() { self.share_volumes(pod, deadline).await? } else { None };
        if pod.exists && !is_gated(pod) {
            return Ok(!pod.object.is_being_deleted());
        }
        let affinity = node.map(|node| bind_to_node(&pod.object.json()["spec"], &node));
        if pod.exists {
            let mut patch =
                json!({ "spec": { "schedulingGates": list_other_gates(&pod.object.json()["spec"]) } });
            affinity.into_iter().for_each(|affinity| patch["spec"]["affinity"] = affinity);
            return self
                .patch(&self.object_path("pods", &pod.name), &pod.object.metadata, patch, deadline)
                .await;
        }
        let set = self.read_set(deadline).await?;
        let mut new = template::make_owned_pod(&set, &pod.name);
        new["spec"]["schedulingGates"] = list_other_gates(&new["spec"]);
        affinity
            .into_iter()
            .for_each(|own| new["spec"]["affinity"]["nodeAffinity"] = own["nodeAffinity"].clone());
        Ok(self.change(Method::POST, &path_beside(&set, "pods"), &new, deadline).await?.is_some())
    }

    /// The pods differ from the template before the run only by the gate, and get its `revision`. With the label of their own, the
    /// controller would replace them all; with that of a template that was changed meanwhile, none. False if they have to be read again.
    async fn release_pods(&self, revision: &Value, deadline: Deadline) -> Result<bool, ErrorChain> {
        let mut is_done = true;
        for pod in self.read_pods(deadline).await? {
            if pod.exists && pod.object.annotation(GATE).is_some() {
                let mut patch = json!({
                    "metadata": { "annotations": { GATE: null }, "labels": { REVISION: revision } },
                    "spec": { "schedulingGates": list_other_gates(&pod.object.json()["spec"]) },
                });
                if is_gated(&pod)
                    && let Some(node) = self.share_volumes(&pod, deadline).await?
                {
                    patch["spec"]["affinity"] = bind_to_node(&pod.object.json()["spec"], &node);
                }
                is_done &= self
                    .patch(&self.object_path("pods", &pod.name), &pod.object.metadata, patch, deadline)
                    .await?;
            }
        }
        Ok(is_done)
    }

    async fn find_newest_claim(&self, deadline: Deadline) -> Result<Option<Timestamp>, ErrorChain> {
        let mut newest = None;
        for pod in self.read_pods(deadline).await? {
            let claims = self.read_claims(&pod, deadline).await?;
            newest = newest.max(claims.values().flatten().filter_map(ObjectFields::created_at).max());
        }
        Ok(newest)
    }

    async fn forget_pods(&self) {
        *self.fresh_until.lock().await = Deadline::after(Duration::ZERO);
    }
}

#[async_trait]
impl ContainerRuntime for StatefulSetPods {
    fn place(&self) -> String {
        self.api.url.clone()
    }

    async fn check_hold(&self, deadline: Deadline) -> Result<HoldCheck, ErrorChain> {
        if group::is_group(&self.set) {
            let instead =
                "Save what is left, and follow the procedure of their operator: `quorate runbook show pods`."
                    .into();
            let obstacles =
                vec![HoldObstacle { kind: ObstacleKind::Other, why: group::ONLY_READ.into(), instead }];
            return Ok(HoldCheck { obstacles, ..HoldCheck::default() });
        }
        let set = self.read_set(deadline).await?;
        Ok(HoldCheck {
            before: describe_before(&set).to_string(),
            obstacles: self.find_obstacles(&set, deadline).await?,
        })
    }

    async fn hold(&self, _: &Consent, hold: &ContainerHold, deadline: Deadline) -> Result<(), ErrorChain> {
        let before: Value = serde_json::from_str(&hold.before)?;
        let mark = make_mark(hold, &before);
        let set = loop {
            let set = self.read_settled_set(hold, deadline).await?;
            match (read_mark(&set).is_null(), is_held(&set)) {
                (false, true) => break set,
                (true, _) if describe_before(&set) != before => {
                    bail!("the StatefulSet has changed since the plan was made");
                }
                _ => {
                    self.patch(
                        &self.set_path(),
                        &set.metadata,
                        make_hold_patch(&set, &mark.to_string()),
                        deadline,
                    )
                    .await?
                }
            };
        };
        self.create_missing_claims(&set, deadline).await?;
        self.end_helpers(|helper| helper.has_stand_in, deadline).await;
        Ok(())
    }

    async fn renew_hold(
        &self,
        _: &Consent,
        hold: &ContainerHold,
        deadline: Deadline,
    ) -> Result<bool, ErrorChain> {
        let before: Value = serde_json::from_str(&hold.before)?;
        let mut is_renewed = false;
        loop {
            let set = self.read_settled_set(hold, deadline).await?;
            if is_held(&set) && !read_mark(&set).is_null() {
                return Ok(is_renewed);
            }
            if set.metadata.uid.as_deref() != before["uid"].as_str() {
                bail!("the StatefulSet has been created again");
            }
            let patch = make_hold_patch(&set, &make_mark(hold, &before).to_string());
            is_renewed |= self.patch(&self.set_path(), &set.metadata, patch, deadline).await?;
        }
    }

    fn journal_note(self: Arc<Self>) -> Option<Arc<dyn JournalNote>> {
        Some(self)
    }

    async fn release(
        &self,
        _: &Consent,
        hold: &ContainerHold,
        end: HoldEnd<'_>,
        deadline: Deadline,
    ) -> Result<(), ErrorChain> {
        let before: Value = serde_json::from_str(&hold.before)?;
        let mut may_own_fields = true;
        loop {
            let set = self.read_settled_set(hold, deadline).await?;
            let spec = &set.json()["spec"]["template"]["spec"];
            // After a run whose journal was lost, the revision before this one is that of a template with the gate.
            let revision = if before["has_gate"] == true {
                &json!(set.status().update_revision)
            } else {
                &before["revision"]
            };
            let patch = if matches!(end, HoldEnd::GateStays) {
                if read_mark(&set).is_null() {
                    self.remove_other_helpers(deadline).await;
                    return Ok(());
                }
                json!({ "metadata": { "annotations": { MARK: null, STRATEGY: before["strategy"].to_string() } } })
            } else if has_template_gate(&set) {
                self.remove_other_helpers(deadline).await;
                let template = json!({ "metadata": { "annotations": { GATE: null } }, "spec": { "schedulingGates": list_other_gates(spec) } });
                json!({ "spec": { "template": template } })
            } else if !self.release_pods(revision, deadline).await? {
                continue;
            } else if read_mark(&set).is_null() {
                if let Some(patch) =
                    make_disowning_patch(&set).filter(|_| std::mem::take(&mut may_own_fields))
                {
                    may_own_fields =
                        self.patch(&self.set_path(), &set.metadata, patch, deadline).await == Ok(false);
                    continue;
                }
                self.forget_pods().await;
                return Ok(());
            } else {
                let annotations = match end {
                    HoldEnd::Filled { cluster_id } => {
                        json!({ MARK: null, STRATEGY: null, FILLED: self.find_newest_claim(deadline).await?, FILLED_CLUSTER: cluster_id })
                    }
                    _ => json!({ MARK: null, STRATEGY: null }),
                };
                json!({ "metadata": { "annotations": annotations }, "spec": { "updateStrategy": before["strategy"] } })
            };
            self.patch(&self.set_path(), &set.metadata, patch, deadline).await?;
        }
    }

    async fn read_state(&self, name: &str, deadline: Deadline) -> Result<ContainerState, ErrorChain> {
        let pod = self.read_pod(name, deadline).await?;
        let runs = pod.read_activity() == ServerActivity::Running;
        match pod.find_node() {
            Some(node) if self.is_node_lost(&pod) => {
                Err(format_err!("the node {node} of the pod {name} does not report"))
            }
            Some(_) if runs && !pod.object.is_being_deleted() => Ok(ContainerState::Running),
            None if (is_gated(&pod) || !pod.exists) && is_held(&self.read_set(deadline).await?) => {
                self.forget_pods().await;
                Ok(ContainerState::Stopped)
            }
            _ => Ok(ContainerState::Changing),
        }
    }

    async fn stop(&self, _: &Consent, name: &str, deadline: Deadline) -> Result<(), ErrorChain> {
        if !is_held(&self.read_set(deadline).await?) {
            bail!(
                "something has removed the gate from the StatefulSet, so the pod would start again: pause what changes it, and roll back"
            );
        }
        let pod = self.read_pod(name, deadline).await?;
        let metadata = &pod.object.metadata;
        if pod.exists
            && !is_gated(&pod)
            && metadata.deletion_grace_period_seconds.is_none_or(|grace| grace > GRACE_SECONDS)
        {
            if let Some(obstacle) = self.check_claims(std::slice::from_ref(&pod), deadline).await?.pop() {
                return Err(ErrorChain::msg(obstacle.why));
            }
            let options =
                json!({ "gracePeriodSeconds": GRACE_SECONDS, "preconditions": { "uid": metadata.uid } });
            self.end_helpers(|helper| helper.runs_in(name), deadline).await;
            self.change(Method::DELETE, &self.object_path("pods", name), &options, deadline).await?;
        }
        Ok(())
    }

    async fn start(&self, _: &Consent, name: &str, deadline: Deadline) -> Result<(), ErrorChain> {
        while !self.try_start(&self.read_pod(name, deadline).await?, deadline).await? {
            diagnostic::pause(POLL).await;
        }
        self.forget_pods().await;
        Ok(())
    }

    fn name_commands(&self, name: &str) -> [Vec<String>; 2] {
        let command = |words: &[&str]| {
            self.kubectl.iter().cloned().chain(words.iter().map(|word| (*word).to_owned())).collect()
        };
        [
            command(&["delete", "pod", name, "--grace-period=1", "--wait=false"]),
            command(&["patch", "pod", name, "--type=merge", "-p", r#"{"spec":{"schedulingGates":null}}"#]),
        ]
    }

    async fn open_helper(&self, name: &str, deadline: Deadline) -> Result<Box<dyn HelperStream>, ErrorChain> {
        self.open_pod_helper(name, deadline).await
    }

    async fn remove_helpers(&self, deadline: Deadline) {
        self.end_helpers(|_| true, deadline).await;
        self.remove_ended_helpers(deadline).await;
    }
}
