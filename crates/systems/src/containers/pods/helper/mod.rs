//! The helpers of a StatefulSet: how they start, are found again, and end.

mod admission;
mod in_pod;
mod labels;
mod own_pod;
mod selinux;
mod settings;
mod size;
mod spec;
mod stream;

pub(super) use admission::HelperFit;
pub(super) use spec::has_sub_path;

use super::hold::{POLL, is_gated, is_held};
use super::pod::{MemberPod, find_waiting, is_running};
use super::{SpecAndStatus, StatefulSetPods, path_beside, read_list, read_text};
use crate::deadline::Deadline;
use crate::diagnostic;
use crate::error::{ErrorChain, ErrorContext, bail, format_err};
use crate::host::volumes::{HELPER_LABEL, HELPER_PROGRAMS, HelperStream};
use crate::kubernetes::{Method, ObjectFields, encode};
use futures_util::future::join_all;
use k8s_openapi::api::core::v1::{ContainerStatus, Node, PersistentVolumeClaim, Pod};
use serde_json::json;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, MutexGuard, PoisonError};
use std::time::Duration;
use stream::ExecStream;

/// How long the scheduler may take for a pod.
const SCHEDULE_TIMEOUT: Duration = Duration::from_secs(20);

/// How long a `ReadWriteOncePod` claim may take to go from one pod to the next.
const HANDOVER_TIMEOUT: Duration = Duration::from_secs(90);

/// Why no second pod can use the claims of a member.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Exclusion {
    AccessMode,
    Selinux,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Helper {
    pod: String,
    container: String,
    /// The path of the program in the container.
    program: String,
    /// Only a helper in a pod of its own has a node here.
    node: Option<String>,
    /// If true, `pod` is the member's, and is never deleted here.
    is_in_member: bool,
    /// A claim that is missing or not bound has no data. Before the hold it is left so, and the helper has an empty directory.
    pub(super) has_stand_in: bool,
    is_ended: Arc<AtomicBool>,
}

impl Helper {
    pub(super) fn runs_in(&self, pod: &str) -> bool {
        self.pod == pod
    }

    fn is_running(&self, pod: &Pod) -> bool {
        !pod.is_being_deleted()
            && match self.is_in_member {
                true => in_pod::find_status(pod, &self.container).is_some_and(is_running),
                false => read_text(&pod.status().phase) == "Running",
            }
    }
}

fn checksum_programs() -> u32 {
    HELPER_PROGRAMS.iter().fold(0, |sum, (_, program)| crc32c::crc32c_append(sum, program))
}

/// Whether this helper pod has the volumes of the member.
fn is_for_member(pod: &Pod, member: &str) -> bool {
    pod.annotation(HELPER_LABEL).unwrap_or_default().split(' ').next() == Some(member)
}

fn has_ended(pod: &Pod) -> bool {
    matches!(read_text(&pod.status().phase), "Succeeded" | "Failed")
}

/// Why a container with this status will not start.
fn explain_waiting(status: &ContainerStatus) -> Option<String> {
    let waiting = find_waiting(status)?;
    match read_text(&waiting.reason) {
        "" | "ContainerCreating" | "PodInitializing" => None,
        reason => Some(format!("{reason}: {}", read_text(&waiting.message))),
    }
}

pub(super) fn is_exclusive(claim: &PersistentVolumeClaim) -> bool {
    read_list(&claim.spec().access_modes).iter().any(|mode| mode == "ReadWriteOncePod")
}

impl StatefulSetPods {
    fn lock_helpers(&self) -> MutexGuard<'_, BTreeMap<String, Helper>> {
        self.helpers.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn name_helper_owner(&self) -> &str {
        self.set.uid()
    }

    pub(super) async fn open_pod_helper(
        &self,
        member: &str,
        deadline: Deadline,
    ) -> Result<Box<dyn HelperStream>, ErrorChain> {
        let earlier = self.lock_helpers().get(member).cloned();
        let mut usable = None;
        if let Some(helper) = earlier {
            let pod = self.read_object(&self.object_path("pods", &helper.pod), deadline).await?;
            match pod.is_some_and(|pod| helper.is_running(&pod)) {
                true => usable = Some(helper),
                false => self.end_helpers(|other| other.runs_in(&helper.pod), deadline).await,
            }
        }
        let helper = match usable {
            Some(helper) => helper,
            None => self.start_helper(member, deadline).await?,
        };
        self.lock_helpers().insert(member.to_owned(), helper.clone());
        self.connect(helper, deadline).await
    }

    async fn connect(&self, helper: Helper, deadline: Deadline) -> Result<Box<dyn HelperStream>, ErrorChain> {
        let request = format!(
            "exec?container={}&stdin=true&stdout=true&command={}&command=serve",
            encode(&helper.container),
            encode(&helper.program)
        );
        let opened = self.api.open_channels(&self.pod_path(&helper.pod, &request), deadline).await;
        let channels =
            opened.map_err(|trouble| format_err!("no exec in the pod {}: {}", helper.pod, trouble.detail))?;
        Ok(Box::new(ExecStream { channels, is_ended: helper.is_ended }))
    }

    /// The claims of the member by their names, with `None` for a claim that does not exist.
    pub(super) async fn read_claims(
        &self,
        member: &MemberPod,
        deadline: Deadline,
    ) -> Result<BTreeMap<String, Option<PersistentVolumeClaim>>, ErrorChain> {
        let mut claims = BTreeMap::new();
        for name in member.list_claims().collect::<Vec<_>>() {
            let claim = self.read_object(&self.object_path("persistentvolumeclaims", name), deadline).await?;
            claims.insert(name.to_owned(), claim);
        }
        Ok(claims)
    }

    async fn start_helper(&self, name: &str, deadline: Deadline) -> Result<Helper, ErrorChain> {
        let is_held = is_held(&self.read_set(deadline).await?);
        let [scheduling, handover] = [SCHEDULE_TIMEOUT, HANDOVER_TIMEOUT].map(Deadline::after);
        loop {
            let member = self.read_pod(name, deadline).await?;
            if self.is_node_lost(&member) {
                bail!("the node {} does not report", member.find_node().unwrap_or_default());
            }
            let claims = self.read_claims(&member, deadline).await?;
            let reason = match member.find_node() {
                _ if claims.values().flatten().any(is_exclusive) => Some(Exclusion::AccessMode),
                Some(node) => self
                    .are_claims_labelled(&member, node, None, deadline)
                    .await?
                    .then_some(Exclusion::Selinux),
                None => None,
            };
            let waits_for_node =
                is_held && member.exists && !is_gated(&member) && member.find_node().is_none();
            let is_late = if reason.is_some() { handover } else { scheduling }.remaining().is_zero();
            if let Some(reason) = reason.filter(|_| member.find_node().is_some()) {
                if reason == Exclusion::Selinux && !is_held {
                    // The run needs such pods only after its first change.
                    self.try_own_pod(deadline).await?;
                }
                match self.start_in_pod(&member, reason, deadline).await? {
                    Some(helper) => return Ok(helper),
                    None if is_late => {
                        bail!("the pod {name} does not end, and keeps its claim");
                    }
                    None => {}
                }
            } else if !waits_for_node || is_late {
                return self.start_own_pod(&member, &claims, is_held, deadline).await;
            }
            diagnostic::pause(handover.poll_interval(POLL)).await;
        }
    }

    async fn list_helpers(
        &self,
        is_meant: impl Fn(&Pod) -> bool + Send,
        deadline: Deadline,
    ) -> Result<Vec<Pod>, ErrorChain> {
        let selector = format!("{HELPER_LABEL}={}", self.name_helper_owner());
        let found = self.api.list(&path_beside(&self.set, "pods"), &selector, is_meant, deadline).await;
        found.context("the API server")
    }

    /// Prepares a member that is about to get a node. Returns the node on which it has to start, because its helper has its volumes there.
    /// A helper that would keep it from starting is ended.
    pub(super) async fn share_volumes(
        &self,
        member: &MemberPod,
        deadline: Deadline,
    ) -> Result<Option<String>, ErrorChain> {
        let own = self.lock_helpers().get(&member.name).cloned().unwrap_or_default();
        let is_labelled = match &own.node {
            // A helper that does not answer is of no use either.
            Some(node) => self.are_claims_labelled(member, node, Some(&own), deadline).await.unwrap_or(true),
            None => false,
        };
        if is_labelled || self.read_claims(member, deadline).await?.values().flatten().any(is_exclusive) {
            self.end_helpers(|other| other.runs_in(&own.pod), deadline).await;
            return self
                .remove_listed_helpers(|pod| is_for_member(pod, &member.name), deadline)
                .await
                .map(|()| None);
        }
        let Some(name) = own.node else { return Ok(None) };
        let node = self.read_object::<Node>(&format!("/api/v1/nodes/{}", encode(&name)), deadline).await;
        if node.is_ok_and(|node| node.is_none_or(|node| node.spec().unschedulable == Some(true))) {
            self.end_helpers(|other| other.runs_in(&own.pod), deadline).await;
            return Ok(None);
        }
        Ok(Some(name))
    }

    /// Ends helpers of this process. A helper that is not reached ends by itself.
    pub(super) async fn end_helpers(&self, is_meant: impl Fn(&Helper) -> bool, deadline: Deadline) {
        let mut ended: Vec<Helper> = self
            .lock_helpers()
            .extract_if(.., |_, helper| is_meant(helper))
            .map(|(_, helper)| helper)
            .collect();
        ended.iter().for_each(|helper| helper.is_ended.store(true, Ordering::Relaxed));
        ended.retain(|helper| !helper.is_in_member);
        join_all(ended.iter().map(|helper| self.delete_helper(&helper.pod, deadline))).await;
    }

    /// A failure is no error, because the next run removes the helpers that stay.
    pub(super) async fn remove_ended_helpers(&self, deadline: Deadline) {
        let _ = self.remove_listed_helpers(has_ended, deadline).await;
    }

    /// Removes the helpers of a process that was killed. A failure is no error, because they also end by themselves.
    pub(super) async fn remove_other_helpers(&self, deadline: Deadline) {
        let own: Vec<String> = self.lock_helpers().values().map(|helper| helper.pod.clone()).collect();
        let _ = self.remove_listed_helpers(|pod| own.iter().all(|name| name != pod.name()), deadline).await;
    }

    async fn remove_listed_helpers(
        &self,
        is_meant: impl Fn(&Pod) -> bool + Send,
        deadline: Deadline,
    ) -> Result<(), ErrorChain> {
        let found = self.list_helpers(is_meant, deadline).await?;
        join_all(found.iter().map(|pod| self.delete_helper(pod.name(), deadline))).await.into_iter().collect()
    }

    async fn delete_helper(&self, name: &str, deadline: Deadline) -> Result<(), ErrorChain> {
        self.change(Method::DELETE, &self.object_path("pods", name), &json!({}), deadline).await.map(drop)
    }
}
