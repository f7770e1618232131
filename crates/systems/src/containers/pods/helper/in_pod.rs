//! A helper as an ephemeral container in its member's pod: for claims that no other pod can use while that one has them.
//! An ephemeral container can get no ConfigMap, so a shell receives the program.

use super::spec::{choose_pull_policy, copy_security_context, has_sub_path, list_durable_mounts};
use super::{Exclusion, Helper, POLL, checksum_programs, explain_waiting};
use crate::containers::pods::exec::PodCommand;
use crate::containers::pods::pod::{MemberPod, find_terminated, find_waiting, is_running};
use crate::containers::pods::template::find_container;
use crate::containers::pods::{SpecAndStatus, StatefulSetPods, read_json_list, read_list, read_text};
use crate::deadline::Deadline;
use crate::diagnostic;
use crate::error::{ErrorChain, ErrorContext, bail, format_err};
use crate::host::volumes::{find_helper_program, make_random_name};
use crate::kubernetes::{ObjectFields, WithJson};
use k8s_openapi::api::core::v1::{ContainerStatus, EphemeralContainer, Pod};
use serde::Deserialize;
use serde_json::{Value, json};

/// An ephemeral container cannot be removed, so it has to end by itself: without the program, or when that is no longer used.
const AWAIT_PROGRAM: &str = r#"trap exit TERM; sleep 60 & wait; exec "$0" wait"#;

const RECEIVE_PROGRAM: &str = r#"head -c "$1" >"$0.$2" && chmod 555 "$0.$2" && mv -f "$0.$2" "$0""#;

/// `None` if the kubelet has not seen the ephemeral container yet.
pub(super) fn find_status<'a>(pod: &'a Pod, container: &str) -> Option<&'a ContainerStatus> {
    read_list(&pod.status().ephemeral_container_statuses).iter().find(|status| status.name == container)
}

/// The runtime reports a missing program while the container waits, or as the cause of its end.
fn lacks_program(status: &ContainerStatus) -> bool {
    let waiting = find_waiting(status).into_iter().flat_map(|state| [&state.reason, &state.message]);
    let ended = find_terminated(status).into_iter().flat_map(|state| [&state.reason, &state.message]);
    waiting.chain(ended).any(|text| read_text(text).contains("executable file not found"))
}

impl StatefulSetPods {
    /// `None` if the pod has ended meanwhile.
    pub(super) async fn start_in_pod(
        &self,
        member: &MemberPod,
        reason: Exclusion,
        deadline: Deadline,
    ) -> Result<Option<Helper>, ErrorChain> {
        let (reason, otherwise) = match reason {
            Exclusion::AccessMode => ("its claim is ReadWriteOncePod", String::new()),
            Exclusion::Selinux => (
                "under SELinux a second pod would lock it out of its claim",
                format!(
                    " If SELinux is permissive on the nodes, allow that pod: `{}`.",
                    self.format_annotation("selinux=false")
                ),
            ),
        };
        if has_sub_path(&member.object, &self.container) {
            let advice = format!(
                "Set securityContext.seLinuxOptions.level in the StatefulSet, and delete the pods.{otherwise}"
            );
            return Err(
                format_err!("{reason}, and an ephemeral container cannot mount a subPath").advise(advice)
            );
        }
        let own = find_container(&member.object, &self.container);
        let mounts: Vec<Value> = list_durable_mounts(&member.object, &self.container)
            .map(|(mount, _)| json!({ "name": mount.name, "mountPath": mount.mount_path }))
            .collect();
        let other_image = self.fit_helpers(deadline).await?.settings.image.as_deref();
        // Only a volume can take the program from one container to another.
        let dir = match other_image {
            Some(_) => list_durable_mounts(&member.object, &self.container)
                .next()
                .context("its pod has no volume")?
                .0
                .mount_path
                .as_str(),
            None => "/tmp",
        };
        let program = format!("{dir}/.quorate-helper-{:08x}", checksum_programs());
        let in_own_image = json!({
            "image": own.image, "imagePullPolicy": choose_pull_policy(own), "command": [program, "wait"], "workingDir": "/",
            "securityContext": copy_security_context(&member.object, &self.container), "volumeMounts": mounts,
        });
        let mut with_shell = in_own_image.clone();
        with_shell["command"] = json!(["sh", "-c", AWAIT_PROGRAM, program]);
        match other_image {
            Some(image) => {
                (with_shell["image"], with_shell["imagePullPolicy"]) = (image.into(), "IfNotPresent".into())
            }
            None => with_shell["securityContext"]["readOnlyRootFilesystem"] = false.into(),
        }
        let advice = match other_image {
            Some(image) => format!(
                "Make sure that {image} can be pulled and run as the member's user, and that the volume is not full."
            ),
            None => format!(
                "Name an image with a shell, which then brings the helper into the pod: `{}`.",
                self.format_annotation("image=busybox")
            ),
        };
        let advise = |why: ErrorChain| {
            why.context(format!("{reason}, and no helper starts in its pod"))
                .advise(format!("{advice}{otherwise}"))
        };
        let Some(mut container) = self.add_container(member, with_shell, deadline).await.map_err(advise)?
        else {
            return Ok(None);
        };
        if !self.wait_for_container(member, &container, deadline).await.map_err(advise)? {
            return Ok(None);
        }
        self.send_program(member, &container, &program, deadline).await.map_err(advise)?;
        if other_image.is_some() {
            match self.add_container(member, in_own_image, deadline).await? {
                Some(second) if self.wait_for_container(member, &second, deadline).await? => {
                    container = second
                }
                _ => return Ok(None),
            }
        }
        Ok(Some(Helper {
            pod: member.name.clone(),
            container,
            program,
            is_in_member: true,
            ..Helper::default()
        }))
    }

    /// `None` if the pod has been deleted or replaced.
    async fn read_again(
        &self,
        member: &MemberPod,
        deadline: Deadline,
    ) -> Result<Option<WithJson<Pod>>, ErrorChain> {
        let pod: Option<WithJson<Pod>> =
            self.read_object(&self.object_path("pods", &member.name), deadline).await?;
        Ok(pod.filter(|pod| pod.metadata.uid == member.object.metadata.uid && !pod.is_being_deleted()))
    }

    /// Returns the name of the new container, or of an equal container that already runs.
    async fn add_container(
        &self,
        member: &MemberPod,
        mut container: Value,
        deadline: Deadline,
    ) -> Result<Option<String>, ErrorChain> {
        let name = make_random_name()?;
        container["name"] = name.as_str().into();
        let wanted = EphemeralContainer::deserialize(&container)?;
        while let Some(pod) = self.read_again(member, deadline).await? {
            let is_equal = |other: &&EphemeralContainer| {
                other.image == wanted.image
                    && other.command == wanted.command
                    && other.volume_mounts == wanted.volume_mounts
            };
            let mut equal = read_list(&pod.spec().ephemeral_containers)
                .iter()
                .filter(is_equal)
                .map(|other| other.name.as_str());
            if let Some(running) = equal.find(|name| find_status(&pod, name).is_some_and(is_running)) {
                return Ok(Some(running.to_owned()));
            }
            // The patch replaces the list, and the API server refuses it if a present container lacks one of its fields.
            let present = read_json_list(&pod.json()["spec"]["ephemeralContainers"]);
            let all: Vec<&Value> = present.iter().chain([&container]).collect();
            let patch = json!({ "spec": { "ephemeralContainers": all } });
            if self
                .patch(&self.pod_path(&member.name, "ephemeralcontainers"), &pod.metadata, patch, deadline)
                .await?
            {
                return Ok(Some(name));
            }
            diagnostic::pause(POLL).await;
        }
        Ok(None)
    }

    /// False if the pod has ended.
    async fn wait_for_container(
        &self,
        member: &MemberPod,
        name: &str,
        deadline: Deadline,
    ) -> Result<bool, ErrorChain> {
        while let Some(pod) = self.read_again(member, deadline).await? {
            let status = find_status(&pod, name);
            if status.is_some_and(is_running) {
                return Ok(true);
            }
            if status.is_some_and(lacks_program) {
                bail!("the image has no shell");
            }
            let ended = status.and_then(|status| find_terminated(status)?.reason.clone());
            let late = (deadline.remaining() <= POLL * 20).then(|| "it has not started in time".to_owned());
            if let Some(why) = ended.or(status.and_then(explain_waiting)).or(late) {
                bail!("the container {name} does not run ({why})");
            }
            diagnostic::pause(deadline.poll_interval(POLL)).await;
        }
        Ok(false)
    }

    async fn send_program(
        &self,
        member: &MemberPod,
        container: &str,
        path: &str,
        deadline: Deadline,
    ) -> Result<(), ErrorChain> {
        let ask = PodCommand { pod: &member.name, container, argv: &["uname", "-m"], input: &[] };
        let input = find_helper_program(match self.read_output(ask, deadline).await?.trim() {
            "x86_64" => "amd64",
            "aarch64" => "arm64",
            other => other,
        })?;
        let argv = ["sh", "-c", RECEIVE_PROGRAM, path, &input.len().to_string(), &make_random_name()?];
        self.read_output(PodCommand { argv: &argv, input, ..ask }, deadline).await.map(drop)
    }
}
