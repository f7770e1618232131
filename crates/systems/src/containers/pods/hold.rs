//! Pods as services that stop and start one by one. The template gets a scheduling gate, and the strategy `OnDelete` keeps that from
//! the pods that run. A pod that is deleted then comes back without a node, until its gate is removed. The number of replicas is never
//! changed: that can delete claims, and remove members.

use super::pod::MemberPod;
use super::{
    StatefulSetPods, group, list_owned_pods, path_beside, read_list, read_name, read_text, template,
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
use crate::kubernetes::{Method, describe_answer, encode};
use async_trait::async_trait;
use jiff::Timestamp;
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

/// The API server takes it from the user agent.
const FIELD_MANAGER: &str = "quorate";
const REVISION: &str = "controller-revision-hash";

pub(super) const POLL: Duration = Duration::from_millis(100);

/// The servers survive a kill. Without a quorum, their own end and their hooks only wait for one.
const GRACE_SECONDS: u64 = 1;

const CONFLICT: u16 = 409;

fn has_gate(spec: &Value) -> bool {
    read_list(&spec["schedulingGates"]).iter().any(|gate| gate["name"] == GATE)
}

/// For a patch.
fn list_other_gates(spec: &Value) -> Value {
    let others: Vec<&Value> =
        read_list(&spec["schedulingGates"]).iter().filter(|gate| gate["name"] != GATE).collect();
    if others.is_empty() { Value::Null } else { json!(others) }
}

pub(super) fn is_held(set: &Value) -> bool {
    has_gate(&set["spec"]["template"]["spec"]) && set["spec"]["updateStrategy"]["type"] == "OnDelete"
}

pub(super) fn is_gated(pod: &MemberPod) -> bool {
    pod.exists && has_gate(&pod.object["spec"])
}

/// Null if there is none.
pub(super) fn read_mark(set: &Value) -> Value {
    let text = set["metadata"]["annotations"][MARK].as_str();
    text.map_or(Value::Null, |text| serde_json::from_str(text).unwrap_or(json!({})))
}

/// What a plan relies on, and the strategy that is put back.
pub(super) fn describe_before(set: &Value) -> Value {
    let spec = &set["spec"];
    let mut before = json!({
        "uid": set["metadata"]["uid"], "replicas": spec["replicas"], "revision": set["status"]["updateRevision"], "strategy": spec["updateStrategy"],
    });
    if has_gate(&spec["template"]["spec"]) {
        before["has_gate"] = json!(true);
        if let Ok(strategy) = serde_json::from_str(read_text(&set["metadata"]["annotations"][STRATEGY])) {
            before["strategy"] = strategy;
        }
    }
    before
}

fn make_mark(hold: &ContainerHold, before: &Value) -> Value {
    json!({ "version": 1, "run": hold.run, "machine": hold.machine, "journal": hold.journal, "strategy": before["strategy"] })
}

pub(super) fn make_hold_patch(set: &Value, mark: &str) -> Value {
    let mut gates = read_list(&list_other_gates(&set["spec"]["template"]["spec"])).to_vec();
    gates.push(json!({ "name": GATE }));
    json!({
        "metadata": { "annotations": { MARK: mark } },
        "spec": {
            "updateStrategy": { "type": "OnDelete", "rollingUpdate": null },
            "template": { "metadata": { "annotations": { GATE: "true" } }, "spec": { "schedulingGates": gates } },
        },
    })
}

/// A field that quorate has written last is its own, and server-side apply then refuses to change it. `None` if it has none.
fn make_disowning_patch(set: &Value) -> Option<Value> {
    let all = read_list(&set["metadata"]["managedFields"]);
    let others: Vec<&Value> = all.iter().filter(|entry| entry["manager"] != FIELD_MANAGER).collect();
    // An empty list would mean "no change".
    let list = if others.is_empty() { json!([{}]) } else { json!(others) };
    (others.len() < all.len()).then(|| json!({ "metadata": { "managedFields": list } }))
}

/// The scheduler does not know that a volume is attached to the node of a helper. A gated pod may only be restricted further.
fn bind_to_node(spec: &Value, node: &str) -> Value {
    let required = "requiredDuringSchedulingIgnoredDuringExecution";
    let mut terms = read_list(&spec["affinity"]["nodeAffinity"][required]["nodeSelectorTerms"]).to_vec();
    terms.extend(terms.is_empty().then(|| json!({})));
    for term in terms.iter_mut().filter(|term| term.is_object()) {
        let own = json!({ "key": "metadata.name", "operator": "In", "values": [node] });
        term["matchFields"] = read_list(&term["matchFields"]).iter().cloned().chain([own]).collect();
    }
    json!({ "nodeAffinity": { required: { "nodeSelectorTerms": terms } } })
}

impl StatefulSetPods {
    pub(super) fn set_path(&self) -> String {
        let namespace = encode(read_text(&self.set["metadata"]["namespace"]));
        format!("/apis/apps/v1/namespaces/{namespace}/statefulsets/{}", encode(read_name(&self.set)))
    }

    pub(super) fn object_path(&self, collection: &str, name: &str) -> String {
        format!("{}/{}", path_beside(&self.set, collection), encode(name))
    }

    pub(super) async fn read_object(
        &self,
        path: &str,
        deadline: Deadline,
    ) -> Result<Option<Value>, ErrorChain> {
        self.api.get(path, deadline).await.context("the API server")
    }

    pub(super) async fn read_set(&self, deadline: Deadline) -> Result<Value, ErrorChain> {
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

    /// Only if the object is still as it was read.
    pub(super) async fn patch(
        &self,
        path: &str,
        read: &Value,
        mut patch: Value,
        deadline: Deadline,
    ) -> Result<bool, ErrorChain> {
        patch["metadata"]["resourceVersion"] = read["metadata"]["resourceVersion"].clone();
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

    /// As soon as its controller makes pods from its present template.
    async fn read_settled_set(&self, hold: &ContainerHold, deadline: Deadline) -> Result<Value, ErrorChain> {
        loop {
            let set = self.read_set(deadline).await?;
            let mark = read_mark(&set);
            if !mark.is_null() && mark["run"] != hold.run.as_str() {
                bail!("the run {} holds the StatefulSet", read_text(&mark["run"]));
            }
            if set["status"]["observedGeneration"].as_u64() >= set["metadata"]["generation"].as_u64() {
                return Ok(set);
            }
            if deadline.remaining() <= POLL * 10 {
                bail!("the controller of StatefulSets has not seen the last change");
            }
            diagnostic::pause(POLL).await;
        }
    }

    /// With OrderedReady, the controller creates no pod and no claim after a pod that is not ready.
    async fn create_missing_claims(&self, set: &Value, deadline: Deadline) -> Result<(), ErrorChain> {
        for pod in self.read_pods(deadline).await?.iter().filter(|pod| !pod.exists) {
            for claim in template::make_claims(set, &pod.name) {
                if self
                    .read_object(&self.object_path("persistentvolumeclaims", read_name(&claim)), deadline)
                    .await?
                    .is_none()
                {
                    self.change(Method::POST, &path_beside(set, "persistentvolumeclaims"), &claim, deadline)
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
            return Ok(pod.object["metadata"]["deletionTimestamp"].is_null());
        }
        let affinity = node.map(|node| bind_to_node(&pod.object["spec"], &node));
        if pod.exists {
            let mut patch = json!({ "spec": { "schedulingGates": list_other_gates(&pod.object["spec"]) } });
            affinity.into_iter().for_each(|affinity| patch["spec"]["affinity"] = affinity);
            return self.patch(&self.object_path("pods", &pod.name), &pod.object, patch, deadline).await;
        }
        let set = self.read_set(deadline).await?;
        let mut new = template::make_owned_pod(&set, &pod.name);
        new["spec"]["schedulingGates"] = list_other_gates(&new["spec"]);
        affinity
            .into_iter()
            .for_each(|own| new["spec"]["affinity"]["nodeAffinity"] = own["nodeAffinity"].clone());
        Ok(self.change(Method::POST, &path_beside(&set, "pods"), &new, deadline).await?.is_some())
    }

    /// They differ from the template before the run only by the gate, and get its `revision`. With the label of their own, the
    /// controller would replace them all; with that of a template that was changed meanwhile, none. False if they have to be read again.
    async fn release_pods(&self, revision: &Value, deadline: Deadline) -> Result<bool, ErrorChain> {
        let mut is_done = true;
        for pod in self.read_pods(deadline).await? {
            if pod.exists && pod.object["metadata"]["annotations"][GATE].is_string() {
                let mut patch = json!({
                    "metadata": { "annotations": { GATE: null }, "labels": { REVISION: revision } },
                    "spec": { "schedulingGates": list_other_gates(&pod.object["spec"]) },
                });
                if is_gated(&pod)
                    && let Some(node) = self.share_volumes(&pod, deadline).await?
                {
                    patch["spec"]["affinity"] = bind_to_node(&pod.object["spec"], &node);
                }
                is_done &=
                    self.patch(&self.object_path("pods", &pod.name), &pod.object, patch, deadline).await?;
            }
        }
        Ok(is_done)
    }

    async fn find_newest_claim(&self, deadline: Deadline) -> Result<Option<Timestamp>, ErrorChain> {
        let mut newest = None;
        for pod in self.read_pods(deadline).await? {
            let claims = self.read_claims(&pod, deadline).await?;
            newest = newest.max(claims.values().filter_map(super::stateful_set::read_creation).max());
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
                    self.patch(&self.set_path(), &set, make_hold_patch(&set, &mark.to_string()), deadline)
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
            if set["metadata"]["uid"] != before["uid"] {
                bail!("the StatefulSet has been created again");
            }
            let patch = make_hold_patch(&set, &make_mark(hold, &before).to_string());
            is_renewed |= self.patch(&self.set_path(), &set, patch, deadline).await?;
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
            let spec = &set["spec"]["template"]["spec"];
            // After a run whose journal was lost, the revision before this one is that of a template with the gate.
            let revision = if before["has_gate"] == true {
                &set["status"]["updateRevision"]
            } else {
                &before["revision"]
            };
            let patch = if matches!(end, HoldEnd::GateStays) {
                if read_mark(&set).is_null() {
                    self.remove_other_helpers(deadline).await;
                    return Ok(());
                }
                json!({ "metadata": { "annotations": { MARK: null, STRATEGY: before["strategy"].to_string() } } })
            } else if has_gate(spec) {
                self.remove_other_helpers(deadline).await;
                let template = json!({ "metadata": { "annotations": { GATE: null } }, "spec": { "schedulingGates": list_other_gates(spec) } });
                json!({ "spec": { "template": template } })
            } else if !self.release_pods(revision, deadline).await? {
                continue;
            } else if read_mark(&set).is_null() {
                if let Some(patch) =
                    make_disowning_patch(&set).filter(|_| std::mem::take(&mut may_own_fields))
                {
                    may_own_fields = self.patch(&self.set_path(), &set, patch, deadline).await == Ok(false);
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
            self.patch(&self.set_path(), &set, patch, deadline).await?;
        }
    }

    async fn read_state(&self, name: &str, deadline: Deadline) -> Result<ContainerState, ErrorChain> {
        let pod = self.read_pod(name, deadline).await?;
        let runs = pod.read_activity() == ServerActivity::Running;
        match pod.find_node() {
            Some(node) if self.is_node_lost(&pod) => {
                Err(format_err!("the node {node} of the pod {name} does not report"))
            }
            Some(_) if runs && pod.object["metadata"]["deletionTimestamp"].is_null() => {
                Ok(ContainerState::Running)
            }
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
        let metadata = &pod.object["metadata"];
        if pod.exists
            && !is_gated(&pod)
            && metadata["deletionGracePeriodSeconds"].as_u64().is_none_or(|grace| grace > GRACE_SECONDS)
        {
            if let Some(obstacle) = self.check_claims(std::slice::from_ref(&pod), deadline).await?.pop() {
                return Err(ErrorChain::msg(obstacle.why));
            }
            let options =
                json!({ "gracePeriodSeconds": GRACE_SECONDS, "preconditions": { "uid": metadata["uid"] } });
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_is_added_to_each_term_that_a_pod_has() {
        let terms = |spec: &Value| {
            bind_to_node(spec, "a")["nodeAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"]["nodeSelectorTerms"].clone()
        };
        let field = json!([{ "key": "metadata.name", "operator": "In", "values": ["a"] }]);
        assert_eq!(terms(&json!({})), json!([{ "matchFields": field }]));
        let own = json!({ "nodeSelectorTerms": [{ "matchExpressions": [1] }, { "matchExpressions": [2] }] });
        let spec = json!({ "affinity": { "nodeAffinity": { "requiredDuringSchedulingIgnoredDuringExecution": own } } });
        assert_eq!(terms(&spec)[1], json!({ "matchExpressions": [2], "matchFields": field }));
    }

    #[test]
    fn the_gates_of_others_stay() {
        let set = json!({ "spec": { "template": { "spec": { "schedulingGates": [{ "name": "other" }] } } } });
        let spec = &make_hold_patch(&set, "")["spec"]["template"]["spec"];
        assert!(has_gate(spec));
        assert_eq!(list_other_gates(spec), json!([{ "name": "other" }]));
    }
}
