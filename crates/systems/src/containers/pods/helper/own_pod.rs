//! Starts a helper in a pod of its own, with the program for the architecture of its node.

use super::spec::{CONTAINER, HelperSpec, PROGRAM};
use super::{Helper, POLL, SCHEDULE_TIMEOUT, checksum_programs, explain_waiting, has_ended, is_for_member};
use crate::containers::pods::exec::PodCommand;
use crate::containers::pods::pod::MemberPod;
use crate::containers::pods::{StatefulSetPods, read_list, read_name, read_text, template};
use crate::deadline::Deadline;
use crate::diagnostic;
use crate::error::{ErrorChain, ErrorContext, bail, format_err};
use crate::host::volumes::{HELPER_LABEL, HELPER_PROGRAMS, make_random_name};
use base64::Engine;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::time::Duration;

const ARCHITECTURE: &str = "kubernetes.io/arch";

/// Until the kubelet reports that a container has ended.
const STATUS_DELAY: Duration = Duration::from_secs(15);

pub(super) fn describe_pod(pod: &Value) -> Helper {
    Helper {
        pod: read_name(pod).to_owned(),
        container: CONTAINER.to_owned(),
        program: PROGRAM.to_owned(),
        node: pod["spec"]["nodeName"].as_str().map(str::to_owned),
        has_stand_in: read_text(&pod["metadata"]["annotations"][HELPER_LABEL]).is_empty(),
        ..Helper::default()
    }
}

/// Why it will not start.
fn explain_failure(pod: &Value, is_late: bool) -> Option<String> {
    let status = &pod["status"];
    let unplaced = read_list(&status["conditions"])
        .iter()
        .find(|one| one["type"] == "PodScheduled" && one["status"] == "False");
    explain_waiting(&status["containerStatuses"][0]["state"])
        .or_else(|| unplaced.filter(|_| is_late).map(|why| read_text(&why["message"]).to_owned()))
}

impl StatefulSetPods {
    pub(super) async fn start_own_pod(
        &self,
        member: &MemberPod,
        claims: &BTreeMap<String, Value>,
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
        let is_unbound = |claim: &Value| {
            !is_held && claim["spec"]["volumeName"].is_null() && claim["spec"]["dataSource"].is_null()
        };
        let unbound: Vec<String> =
            claims.iter().filter(|(_, claim)| is_unbound(claim)).map(|(name, _)| name.clone()).collect();
        self.create_own_pod(member, &purpose, &unbound, deadline).await
    }

    /// It has empty directories in place of the claims `unbound`.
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
        let mut ending = Value::Null;
        let mut programs = programs.into_iter().peekable();
        // While a member has no node, the request could take its room.
        let mut wants_cpu = self.read_pods(deadline).await?.iter().all(|pod| pod.find_node().is_some());
        while let Some((_, program)) = programs.peek() {
            let pod = self.make_own_pod(member, purpose, unbound)?;
            // So that it is removed even if this is interrupted.
            self.lock_helpers().insert(member.name.clone(), Helper { node: None, ..describe_pod(&pod) });
            let pod = self.run_pod(&pod, program, wants_cpu, deadline).await?;
            if !has_ended(&pod) {
                return Ok(describe_pod(&pod));
            }
            self.end_helpers(|helper| helper.runs_in(read_name(&pod)), deadline).await;
            match pod["status"]["message"].as_str() {
                Some(_) if wants_cpu && pod["status"]["reason"] == "OutOfcpu" => wants_cpu = false,
                Some(why) => bail!("the pod of its helper does not run: {why}"),
                None => _ = programs.next(),
            }
            ending = pod["status"]["containerStatuses"][0]["state"]["terminated"].clone();
        }
        let why = ending["message"].as_str().unwrap_or("its node must have the architecture amd64 or arm64");
        Err(format_err!("the pod of its helper has ended at once ({}): {why}", read_text(&ending["reason"])))
    }

    fn make_own_pod(
        &self,
        member: &MemberPod,
        purpose: &str,
        unbound: &[String],
    ) -> Result<Value, ErrorChain> {
        let container = &member.container;
        let variables = template::describe_container(&member.object, container, &self.referenced).command.env;
        let owner = self.name_helper_owner();
        Ok(HelperSpec { name: &make_random_name()?, member, container, owner, purpose, variables, unbound }
            .make_pod())
    }

    /// Asks whether such a pod would be admitted, and creates nothing.
    pub(super) async fn try_own_pod(&self, deadline: Deadline) -> Result<(), ErrorChain> {
        let pod =
            self.make_own_pod(self.list_pods().first().context("the StatefulSet has no pods")?, "", &[])?;
        self.create_admitted("pods?dryRun=All", &pod, false, deadline).await?;
        let map = json!({ "metadata": { "name": read_name(&pod) } });
        self.create_admitted("configmaps?dryRun=All", &map, false, deadline).await.map(drop)
    }

    fn guess_architecture<'a>(&'a self, member: &'a MemberPod) -> Option<&'a str> {
        let read_label = |node: &'a Result<Value, ErrorChain>| {
            node.as_ref().ok()?["metadata"]["labels"][ARCHITECTURE].as_str()
        };
        let own = member.find_node().and_then(|name| read_label(self.nodes.get(name)?));
        own.or(member.object["spec"]["nodeSelector"][ARCHITECTURE].as_str())
            .or_else(|| self.nodes.values().find_map(read_label))
    }

    /// Those that do not fit are removed: they count in a quota, and may hold an exclusive claim.
    async fn adopt_earlier_pod(
        &self,
        member: &MemberPod,
        purpose: &str,
        deadline: Deadline,
    ) -> Result<Option<Helper>, ErrorChain> {
        for pod in self.list_helpers(|pod| is_for_member(pod, &member.name), deadline).await? {
            let helper = describe_pod(&pod);
            if helper.is_running(&pod)
                && pod["metadata"]["annotations"][HELPER_LABEL] == purpose
                && member.find_node().is_none_or(|node| pod["spec"]["nodeName"] == node)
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
        pod: &Value,
        program: &[u8],
        wants_cpu: bool,
        deadline: Deadline,
    ) -> Result<Value, ErrorChain> {
        let name = read_name(pod);
        let created = self.create_admitted("pods", pod, wants_cpu, deadline).await?;
        // It is deleted with its pod.
        let owners =
            json!([{ "apiVersion": "v1", "kind": "Pod", "name": name, "uid": created["metadata"]["uid"] }]);
        let program = base64::engine::general_purpose::STANDARD.encode(program);
        let map = json!({ "metadata": { "name": name, "ownerReferences": owners }, "immutable": true, "binaryData": { "helper": program } });
        self.create_admitted("configmaps", &map, false, deadline).await?;
        self.wait_for_pod(name, deadline).await.with_context(|| format!("the pod {name} for it does not run"))
    }

    async fn wait_for_pod(&self, name: &str, deadline: Deadline) -> Result<Value, ErrorChain> {
        let patience = Deadline::after(SCHEDULE_TIMEOUT);
        let mut first_trial = None;
        while deadline.remaining() > POLL * 20 {
            let pod = self
                .read_object(&self.object_path("pods", name), deadline)
                .await?
                .context("it was deleted")?;
            if let Some(why) = explain_failure(&pod, patience.remaining().is_zero()) {
                return Err(ErrorChain::msg(why));
            }
            if has_ended(&pod) {
                return Ok(pod);
            }
            if pod["status"]["phase"] == "Running" {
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
