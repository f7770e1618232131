//! Under SELinux, the runtime gives each pod that names no level a level of its own, and relabels a claim for the pod that mounted it
//! last (KEP-1710). Such a claim serves one pod at a time, like one that is `ReadWriteOncePod`: a helper pod would lock the member out.

use super::Helper;
use super::own_pod::describe_pod;
use crate::containers::pods::exec::PodCommand;
use crate::containers::pods::pod::MemberPod;
use crate::containers::pods::template::find_container;
use crate::containers::pods::{SpecAndStatus, StatefulSetPods, read_text};
use crate::deadline::Deadline;
use crate::error::ErrorChain;
use crate::host::volumes::{CONTEXT_FILE, read_security_context};
use k8s_openapi::api::core::v1::Pod;
use std::sync::PoisonError;
use std::time::Duration;

const EXEC_TIMEOUT: Duration = Duration::from_secs(5);

/// A helper has the same options, and so the same level.
fn names_level(pod: &Pod, container: &str) -> bool {
    let of_container = find_container(pod, container)
        .security_context
        .as_ref()
        .and_then(|context| context.se_linux_options.as_ref());
    let of_pod = pod.spec().security_context.as_ref().and_then(|context| context.se_linux_options.as_ref());
    of_container.or(of_pod).is_some_and(|options| !read_text(&options.level).is_empty())
}

/// Such a context is `USER:ROLE:TYPE:s0:c1,c2`. A privileged container, or one of a runtime without SELinux, has no categories or all.
fn has_own_level(context: &str) -> bool {
    let level = context.trim_end_matches(['\0', '\n']).splitn(4, ':').nth(3).unwrap_or_default();
    level.contains(":c") && !level.ends_with(":c0.c1023")
}

impl StatefulSetPods {
    /// Whether the claims of the member are labelled for one pod on this node. `helper` runs there; without one, the member must.
    pub(super) async fn are_claims_labelled(
        &self,
        member: &MemberPod,
        node: &str,
        helper: Option<&Helper>,
        deadline: Deadline,
    ) -> Result<bool, ErrorChain> {
        if member.list_claims().next().is_none() || names_level(&member.object, &member.container) {
            return Ok(false);
        }
        if let Some(chosen) = self.fit_helpers(deadline).await?.settings.selinux {
            return Ok(chosen);
        }
        let known = self
            .labelling_nodes
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .entry(node.to_owned())
            .or_default()
            .clone();
        let ask = async || {
            let context = match helper {
                Some(helper) => self.read_helper_context(helper, deadline).await?,
                None => self.read_member_context(member, deadline).await?,
            };
            Ok(has_own_level(&context))
        };
        known.get_or_try_init(ask).await.copied()
    }

    /// If its container does not run or has no `cat`, a pod like it tells, which mounts no claim.
    async fn read_member_context(
        &self,
        member: &MemberPod,
        deadline: Deadline,
    ) -> Result<String, ErrorChain> {
        let cat = PodCommand {
            pod: &member.name,
            container: &member.container,
            argv: &["cat", CONTEXT_FILE],
            input: &[],
        };
        match self.run_in_pod(cat, None, deadline.limited_to(EXEC_TIMEOUT)).await {
            Ok(output) if output.code == 0 => return Ok(String::from_utf8_lossy(&output.stdout).into_owned()),
            // The kernel has no security module that could answer.
            Ok(output) if String::from_utf8_lossy(&output.stderr).contains("Invalid argument") => {
                return Ok(String::new());
            }
            _ => {}
        }
        // The helpers of a run that is resumed may leave no room in the quota for another one.
        let is_near = |pod: &Pod| {
            pod.spec().node_name.as_deref() == member.find_node() && describe_pod(pod).is_running(pod)
        };
        for earlier in self.list_helpers(is_near, deadline).await? {
            if let Ok(context) = self.read_helper_context(&describe_pod(&earlier), deadline).await {
                return Ok(context);
            }
        }
        let claims: Vec<String> = member.list_claims().map(str::to_owned).collect();
        let probe = self.create_own_pod(member, "", &claims, deadline).await?;
        let context = self.read_helper_context(&probe, deadline).await;
        self.end_helpers(|other| other.runs_in(&probe.pod), deadline).await;
        context
    }

    async fn read_helper_context(&self, helper: &Helper, deadline: Deadline) -> Result<String, ErrorChain> {
        read_security_context(self.connect(helper.clone(), deadline).await?, deadline).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::containers::pods::tests::parse;
    use serde_json::{Value, json};

    #[test]
    fn only_categories_of_its_own_keep_other_pods_out() {
        for (context, expected) in [
            ("system_u:system_r:container_t:s0:c12,c345\0", true),
            ("system_u:system_r:spc_t:s0\0", false),
            ("unconfined_u:unconfined_r:unconfined_t:s0-s0:c0.c1023\0", false),
            ("cri-containerd.apparmor.d (enforce)\n", false),
            ("kernel\0", false),
            ("", false),
        ] {
            assert_eq!(has_own_level(context), expected, "{context}");
        }
    }

    #[test]
    fn the_options_of_the_container_replace_those_of_the_pod() {
        let names = |of_pod: Value, of_container: Value| {
            let container = json!({ "name": "c", "securityContext": { "seLinuxOptions": of_container } });
            names_level(
                &parse(
                    json!({ "spec": { "securityContext": { "seLinuxOptions": of_pod }, "containers": [container] } }),
                ),
                "c",
            )
        };
        let level = json!({ "level": "s0:c26,c5" });
        assert!(names(level.clone(), Value::Null) && names(Value::Null, level.clone()));
        assert!(!names(Value::Null, Value::Null) && !names(level, json!({})));
    }
}
