//! Starts a helper in a pod of its own, with the program for the architecture of its node.

use super::spec::{CONTAINER, HelperSpec, PROGRAM};
use super::{Helper, POLL, SCHEDULE_TIMEOUT, checksum_programs, explain_waiting, has_ended, is_for_member};
use crate::containers::pods::exec::PodCommand;
use crate::containers::pods::pod::{MemberPod, find_condition, find_terminated};
use crate::containers::pods::{SpecAndStatus, StatefulSetPods, find_entry, read_list, read_text, template};
use crate::deadline::Deadline;
use crate::diagnostic;
use crate::error::{ErrorChain, ErrorContext, bail, format_err};
use crate::host::volumes::{HELPER_LABEL, HELPER_PROGRAMS, make_random_name};
use crate::kubernetes::{ObjectFields, WithJson};
use base64::Engine;
use k8s_openapi::api::core::v1::{
    ContainerStateTerminated, ContainerStatus, Node, PersistentVolumeClaim, Pod,
};
use serde_json::json;
use std::collections::BTreeMap;
use std::time::Duration;

const ARCHITECTURE: &str = "kubernetes.io/arch";

/// The kubelet can take this long to report that a container has ended.
const STATUS_DELAY: Duration = Duration::from_secs(15);

pub(super) fn describe_pod(pod: &Pod) -> Helper {
    Helper {
        pod: pod.name().to_owned(),
        container: CONTAINER.to_owned(),
        program: PROGRAM.to_owned(),
        node: pod.spec().node_name.clone(),
        has_stand_in: pod.annotation(HELPER_LABEL).is_none_or(str::is_empty),
        ..Helper::default()
    }
}

/// The pod of a helper is created with one container.
fn find_status(pod: &Pod) -> Option<&ContainerStatus> {
    read_list(&pod.status().container_statuses).first()
}

/// Why the pod of a helper will not start.
fn explain_failure(pod: &Pod, is_late: bool) -> Option<String> {
    let unplaced = find_condition(pod, "PodScheduled", "False");
    find_status(pod)
        .and_then(explain_waiting)
        .or_else(|| unplaced.filter(|_| is_late).map(|why| read_text(&why.message).to_owned()))
}

impl StatefulSetPods {
    pub(super) async fn start_own_pod(
        &self,
        member: &MemberPod,
        claims: &BTreeMap<String, Option<PersistentVolumeClaim>>,
        is_held: bool,
        deadline: Deadline,
    ) -> Result<Helper, ErrorChain> {
        let limits = json!(self.fit_helpers(deadline).await?.settings.limits).to_string();
        let purpose =
            format!("{} {:08x}", member.name, crc32c::crc32c_append(checksum_programs(), limits.as_bytes()));
        // No plan is made during a hold, so a helper is then that of this run, before it was resumed.
        if is_held && let Some(helper) = self.adopt_earlier_pod(member, &purpose, deadline).await? {
            return Ok(helper);
        }
        let is_unbound = |claim: &Option<PersistentVolumeClaim>| {
            !is_held
                && claim.as_ref().is_none_or(|claim| {
                    claim.spec().volume_name.is_none() && claim.spec().data_source.is_none()
                })
        };
        let unbound: Vec<String> =
            claims.iter().filter(|(_, claim)| is_unbound(claim)).map(|(name, _)| name.clone()).collect();
        self.create_own_pod(member, &purpose, &unbound, deadline).await
    }

    /// The pod has empty directories in place of the claims `unbound`.
    pub(super) async fn create_own_pod(
        &self,
        member: &MemberPod,
        purpose: &str,
        unbound: &[String],
        deadline: Deadline,
    ) -> Result<Helper, ErrorChain> {
        // The node may be unknown before the pod is placed, and its label may not be readable: then the other program is tried too.
        let expected = self.guess_architecture(member);
        let mut programs = HELPER_PROGRAMS;
        programs.sort_by_key(|(architecture, _)| Some(*architecture) != expected);
        let mut ending = ContainerStateTerminated::default();
        let mut programs = programs.into_iter().peekable();
        // While a member has no node, the request could take its room.
        let mut wants_cpu = self.read_pods(deadline).await?.iter().all(|pod| pod.find_node().is_some());
        while let Some((_, program)) = programs.peek() {
            let pod = self.make_own_pod(member, purpose, unbound)?;
            // The helper is recorded first, so that its pod is removed even after an interruption.
            self.lock_helpers().insert(member.name.clone(), Helper { node: None, ..describe_pod(&pod) });
            let pod = self.run_pod(&pod, program, wants_cpu, deadline).await?;
            if !has_ended(&pod) {
                return Ok(describe_pod(&pod));
            }
            self.end_helpers(|helper| helper.runs_in(pod.name()), deadline).await;
            match &pod.status().message {
                Some(_) if wants_cpu && read_text(&pod.status().reason) == "OutOfcpu" => wants_cpu = false,
                Some(why) => bail!("the pod of its helper does not run: {why}"),
                None => _ = programs.next(),
            }
            ending = find_status(&pod).and_then(find_terminated).cloned().unwrap_or_default();
        }
        let why = ending.message.as_deref().unwrap_or("its node must have the architecture amd64 or arm64");
        Err(format_err!("the pod of its helper has ended at once ({}): {why}", read_text(&ending.reason)))
    }

    fn make_own_pod(
        &self,
        member: &MemberPod,
        purpose: &str,
        unbound: &[String],
    ) -> Result<WithJson<Pod>, ErrorChain> {
        let container = &member.container;
        let variables = template::describe_container(&member.object, container, &self.referenced).command.env;
        let owner = self.name_helper_owner();
        let spec =
            HelperSpec { name: &make_random_name()?, member, container, owner, purpose, variables, unbound };
        Ok(WithJson::parse(spec.make_pod())?)
    }

    /// Asks whether such a pod would be admitted, and creates nothing.
    pub(super) async fn try_own_pod(&self, deadline: Deadline) -> Result<(), ErrorChain> {
        let pod =
            self.make_own_pod(self.list_pods().first().context("the StatefulSet has no pods")?, "", &[])?;
        self.create_admitted("pods?dryRun=All", pod.json(), false, deadline).await?;
        let map = json!({ "metadata": { "name": pod.name() } });
        self.create_admitted("configmaps?dryRun=All", &map, false, deadline).await.map(drop)
    }

    fn guess_architecture<'a>(&'a self, member: &'a MemberPod) -> Option<&'a str> {
        let read_label = |node: &'a Result<Node, ErrorChain>| node.as_ref().ok()?.label(ARCHITECTURE);
        let own = member.find_node().and_then(|name| read_label(self.nodes.get(name)?));
        own.or(find_entry(&member.object.spec().node_selector, ARCHITECTURE).map(String::as_str))
            .or_else(|| self.nodes.values().find_map(read_label))
    }

    /// Earlier helpers that do not fit are removed: they count in a quota, and may hold an exclusive claim.
    async fn adopt_earlier_pod(
        &self,
        member: &MemberPod,
        purpose: &str,
        deadline: Deadline,
    ) -> Result<Option<Helper>, ErrorChain> {
        for pod in self.list_helpers(|pod| is_for_member(pod, &member.name), deadline).await? {
            let helper = describe_pod(&pod);
            if helper.is_running(&pod)
                && pod.annotation(HELPER_LABEL) == Some(purpose)
                && member.find_node().is_none_or(|node| pod.spec().node_name.as_deref() == Some(node))
            {
                return Ok(Some(helper));
            }
            self.delete_helper(&helper.pod, deadline).await?;
        }
        Ok(None)
    }

    /// Returns the pod when it runs, or has ended.
    async fn run_pod(
        &self,
        pod: &WithJson<Pod>,
        program: &[u8],
        wants_cpu: bool,
        deadline: Deadline,
    ) -> Result<Pod, ErrorChain> {
        let name = pod.name();
        let created: Pod =
            serde_json::from_value(self.create_admitted("pods", pod.json(), wants_cpu, deadline).await?)?;
        // The ConfigMap is deleted with its pod.
        let owners =
            json!([{ "apiVersion": "v1", "kind": "Pod", "name": name, "uid": created.metadata.uid }]);
        let program = base64::engine::general_purpose::STANDARD.encode(program);
        let map = json!({ "metadata": { "name": name, "ownerReferences": owners }, "immutable": true, "binaryData": { "helper": program } });
        self.create_admitted("configmaps", &map, false, deadline).await?;
        self.wait_for_pod(name, deadline).await.with_context(|| format!("the pod {name} for it does not run"))
    }

    async fn wait_for_pod(&self, name: &str, deadline: Deadline) -> Result<Pod, ErrorChain> {
        let patience = Deadline::after(SCHEDULE_TIMEOUT);
        let mut first_trial = None;
        while deadline.remaining() > POLL * 20 {
            let pod: Pod = self
                .read_object(&self.object_path("pods", name), deadline)
                .await?
                .context("it was deleted")?;
            if let Some(why) = explain_failure(&pod, patience.remaining().is_zero()) {
                return Err(ErrorChain::msg(why));
            }
            if has_ended(&pod) {
                return Ok(pod);
            }
            if read_text(&pod.status().phase) == "Running" {
                // The kubelet can report a container as running whose program has failed to load. Without input, a helper ends at once.
                let trial =
                    PodCommand { pod: name, container: CONTAINER, argv: &[PROGRAM, "serve"], input: &[] };
                let status_delay = *first_trial.get_or_insert_with(|| Deadline::after(STATUS_DELAY));
                match self.read_output(trial, deadline).await {
                    Ok(_) => return Ok(pod),
                    Err(why) if status_delay.remaining().is_zero() => return Err(why),
                    Err(_) => {}
                }
            }
            diagnostic::pause(patience.poll_interval(POLL)).await;
        }
        Err(format_err!("it has not started in time; the events of the namespace say why"))
    }
}
