//! The helpers of a StatefulSet: how they start, are found again, and end.

mod spec;
mod stream;

use super::hold::{POLL, is_gated, is_held};
use super::pod::MemberPod;
use super::template;
use super::{StatefulSetPods, path_beside, read_list, read_name, read_text};
use crate::deadline::Deadline;
use crate::diagnostic;
use crate::host::volumes::{HELPER_LABEL, HELPER_PROGRAM, HelperStream, make_random_name};
use crate::kubernetes::Method;
use base64::Engine;
use futures_util::future::join_all;
use serde_json::{Value, json};
use spec::HelperSpec;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, MutexGuard, PoisonError};
use std::time::Duration;
use stream::ExecStream;

const PROGRAM: &str = "/quorate-helper/helper";

/// How long the scheduler may take for a pod.
const SCHEDULE_TIMEOUT: Duration = Duration::from_secs(20);

#[derive(Debug, Clone)]
pub(super) struct HelperPod {
    name: String,
    node: String,
    /// A claim that is missing or not bound has no data. Before the hold it is left so, and the helper has an empty directory.
    pub(super) has_stand_in: bool,
    is_ended: Arc<AtomicBool>,
}

/// A helper with this annotation has the volumes of the member, and our program.
fn name_purpose(member: &str) -> String {
    format!("{member} {:08x}", crc32c::crc32c(HELPER_PROGRAM))
}

fn is_running(pod: &Value) -> bool {
    pod["status"]["phase"] == "Running" && pod["metadata"]["deletionTimestamp"].is_null()
}

fn has_ended(pod: &Value) -> bool {
    matches!(read_text(&pod["status"]["phase"]), "Succeeded" | "Failed")
}

/// Why it will not run.
fn explain_failure(pod: &Value, is_late: bool) -> Option<String> {
    let status = &pod["status"];
    let state = &status["containerStatuses"][0]["state"];
    let unplaced = read_list(&status["conditions"])
        .iter()
        .find(|one| one["type"] == "PodScheduled" && one["status"] == "False");
    match (read_text(&state["waiting"]["reason"]), unplaced) {
        _ if has_ended(pod) => Some(status["message"].as_str().map_or_else(
            || {
                format!(
                    "it has ended at once; its node must have the architecture {}",
                    std::env::consts::ARCH
                )
            },
            str::to_owned,
        )),
        ("" | "ContainerCreating" | "PodInitializing", unplaced) => {
            unplaced.filter(|_| is_late).map(|why| read_text(&why["message"]).to_owned())
        }
        (reason, _) => Some(format!("{reason}: {}", read_text(&state["waiting"]["message"]))),
    }
}

impl StatefulSetPods {
    fn lock_helpers(&self) -> MutexGuard<'_, BTreeMap<String, HelperPod>> {
        self.helpers.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn name_helper_owner(&self) -> &str {
        read_text(&self.set["metadata"]["uid"])
    }

    pub(super) async fn open_pod_helper(
        &self,
        member: &str,
        deadline: Deadline,
    ) -> Result<Box<dyn HelperStream>, String> {
        let earlier = self.lock_helpers().get(member).cloned();
        let mut usable = None;
        if let Some(helper) = earlier {
            let pod = self
                .read_object(&self.object_path("pods", &helper.name), deadline)
                .await?
                .unwrap_or_default();
            match is_running(&pod) {
                true => usable = Some(helper),
                false => self.end_helpers(|other| other.name == helper.name, deadline).await,
            }
        }
        let helper = match usable {
            Some(helper) => helper,
            None => self.create_helper(member, deadline).await?,
        };
        let request = format!(
            "exec?container=helper&stdin=true&stdout=true&command={}&command=serve",
            crate::kubernetes::encode(PROGRAM)
        );
        let opened = self.api.open_channels(&self.pod_path(&helper.name, &request), deadline).await;
        let channels =
            opened.map_err(|trouble| format!("no exec in the pod {}: {}", helper.name, trouble.detail))?;
        Ok(Box::new(ExecStream { channels, is_ended: helper.is_ended }))
    }

    async fn create_helper(&self, member: &str, deadline: Deadline) -> Result<HelperPod, String> {
        let is_held = is_held(&self.read_set(deadline).await?);
        let patience = Deadline::after(SCHEDULE_TIMEOUT);
        let member = loop {
            let pod = self.read_pod(member, deadline).await?;
            let waits_for_node = is_held && pod.exists && !is_gated(&pod) && pod.find_node().is_none();
            if !waits_for_node || patience.remaining().is_zero() {
                break pod;
            }
            diagnostic::pause(POLL).await;
        };
        if self.is_node_lost(&member) {
            return Err(format!("the node {} does not report", member.find_node().unwrap_or_default()));
        }
        // No plan is made during a hold, so a helper is then that of this run, before it was resumed.
        if is_held && let Some(helper) = self.find_earlier_helper(&member, deadline).await {
            self.lock_helpers().insert(member.name, helper.clone());
            return Ok(helper);
        }
        let mut unbound = Vec::new();
        for claim in member.list_claims(&self.container).filter(|_| !is_held) {
            let found =
                self.read_object(&self.object_path("persistentvolumeclaims", claim), deadline).await?;
            unbound.extend(
                found
                    .is_none_or(|found| {
                        found["spec"]["volumeName"].is_null() && found["spec"]["dataSource"].is_null()
                    })
                    .then(|| claim.to_owned()),
            );
        }
        let name = make_random_name()?;
        let variables =
            template::describe_container(&member.object, &self.container, &self.referenced).command.env;
        let owner = self.name_helper_owner();
        let pod = HelperSpec {
            name: &name,
            member: &member,
            container: &self.container,
            owner,
            variables,
            unbound: &unbound,
        }
        .make_pod();
        let mut helper = HelperPod {
            name: name.clone(),
            node: String::new(),
            has_stand_in: !unbound.is_empty(),
            is_ended: Arc::default(),
        };
        self.lock_helpers().insert(member.name.clone(), helper.clone());
        let pod = self
            .change(Method::POST, &path_beside(&self.set, "pods"), &pod, deadline)
            .await?
            .ok_or("its name is taken")?;
        // It is deleted with its pod.
        let owners =
            json!([{ "apiVersion": "v1", "kind": "Pod", "name": name, "uid": pod["metadata"]["uid"] }]);
        let program = base64::engine::general_purpose::STANDARD.encode(HELPER_PROGRAM);
        let map = json!({ "metadata": { "name": name, "ownerReferences": owners }, "immutable": true, "binaryData": { "helper": program } });
        self.change(Method::POST, &path_beside(&self.set, "configmaps"), &map, deadline)
            .await?
            .ok_or("its name is taken")?;
        helper.node = self
            .wait_for_helper(&name, deadline)
            .await
            .map_err(|why| format!("the pod {name} for it does not run: {why}"))?;
        self.lock_helpers().insert(member.name, helper.clone());
        Ok(helper)
    }

    async fn find_earlier_helper(&self, member: &MemberPod, deadline: Deadline) -> Option<HelperPod> {
        let fits = |pod: &Value| {
            is_running(pod)
                && pod["metadata"]["annotations"][HELPER_LABEL] == name_purpose(&member.name)
                && member.find_node().is_none_or(|node| pod["spec"]["nodeName"] == node)
        };
        let pod = self.list_helpers(fits, deadline).await.pop()?;
        let (name, node) = (read_name(&pod).to_owned(), read_text(&pod["spec"]["nodeName"]).to_owned());
        Some(HelperPod { name, node, has_stand_in: false, is_ended: Arc::default() })
    }

    async fn list_helpers(&self, is_meant: impl Fn(&Value) -> bool + Send, deadline: Deadline) -> Vec<Value> {
        let selector = format!("{HELPER_LABEL}={}", self.name_helper_owner());
        self.api
            .list(&path_beside(&self.set, "pods"), &selector, is_meant, deadline)
            .await
            .unwrap_or_default()
    }

    /// Returns its node.
    async fn wait_for_helper(&self, name: &str, deadline: Deadline) -> Result<String, String> {
        let patience = Deadline::after(SCHEDULE_TIMEOUT);
        while deadline.remaining() > POLL * 20 {
            let pod =
                self.read_object(&self.object_path("pods", name), deadline).await?.ok_or("it was deleted")?;
            if pod["status"]["phase"] == "Running" {
                return Ok(read_text(&pod["spec"]["nodeName"]).to_owned());
            }
            if let Some(why) = explain_failure(&pod, patience.remaining().is_zero()) {
                return Err(why);
            }
            diagnostic::pause(POLL).await;
        }
        Err("it has not started in time; the events of the namespace say why".into())
    }

    /// Where the member has to start, because its helper has its volumes there. A helper on a node that takes no pods is ended.
    pub(super) async fn find_helper_node(&self, member: &str, deadline: Deadline) -> Option<String> {
        let helper = self.lock_helpers().get(member).cloned().filter(|helper| !helper.node.is_empty())?;
        let node = self
            .read_object(&format!("/api/v1/nodes/{}", crate::kubernetes::encode(&helper.node)), deadline)
            .await;
        if node.is_ok_and(|node| node.is_none_or(|node| node["spec"]["unschedulable"] == true)) {
            self.end_helpers(|other| other.name == helper.name, deadline).await;
            return None;
        }
        Some(helper.node)
    }

    /// Of this process. One that is not reached ends by itself.
    pub(super) async fn end_helpers(&self, is_meant: impl Fn(&HelperPod) -> bool, deadline: Deadline) {
        let ended: Vec<HelperPod> = self
            .lock_helpers()
            .extract_if(.., |_, helper| is_meant(helper))
            .map(|(_, helper)| helper)
            .collect();
        ended.iter().for_each(|helper| helper.is_ended.store(true, Ordering::Relaxed));
        join_all(ended.iter().map(|helper| self.delete_helper(&helper.name, deadline))).await;
    }

    pub(super) async fn remove_ended_helpers(&self, deadline: Deadline) {
        self.remove_listed_helpers(has_ended, deadline).await;
    }

    /// Those of a process that was killed.
    pub(super) async fn remove_other_helpers(&self, deadline: Deadline) {
        let own: Vec<String> = self.lock_helpers().values().map(|helper| helper.name.clone()).collect();
        self.remove_listed_helpers(|pod| own.iter().all(|name| name != read_name(pod)), deadline).await;
    }

    async fn remove_listed_helpers(&self, is_meant: impl Fn(&Value) -> bool + Send, deadline: Deadline) {
        let found = self.list_helpers(is_meant, deadline).await;
        join_all(found.iter().map(|pod| self.delete_helper(read_name(pod), deadline))).await;
    }

    async fn delete_helper(&self, name: &str, deadline: Deadline) {
        let _ = self.change(Method::DELETE, &self.object_path("pods", name), &json!({}), deadline).await;
    }
}
