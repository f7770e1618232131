//! What would stop the recovery of a StatefulSet halfway, or undo it. All of it is found before the first change.

use super::helper::{has_sub_path, is_exclusive};
use super::hold::{MARK, is_held, make_hold_patch, read_mark};
use super::pod::MemberPod;
use super::template::{self, find_container};
use super::{PodSet, SpecAndStatus, StatefulSetPods, read_list, read_text};
use crate::advice::{Advice, advice};
use crate::deadline::Deadline;
use crate::error::ErrorChain;
use crate::host::volumes::{HoldObstacle, ObstacleKind};
use crate::kubernetes::{Method, ObjectFields, encode, parse_object};
use crate::quote::shell_join;
use futures_util::future::join_all;
use k8s_openapi::api::authorization::v1::SelfSubjectAccessReview;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use serde_json::{Value, json};

/// Verb, and resource as kubectl names it. An exec over a WebSocket needs both verbs.
const RIGHTS: [(&str, &str); 12] = [
    ("patch", "statefulsets.apps"),
    ("get", "pods"),
    ("create", "pods"),
    ("patch", "pods"),
    ("delete", "pods"),
    ("get", "pods/exec"),
    ("create", "pods/exec"),
    ("get", "pods/portforward"),
    ("create", "pods/portforward"),
    ("create", "configmaps"),
    ("get", "persistentvolumeclaims"),
    ("create", "persistentvolumeclaims"),
];

/// A helper in the pod of its member needs this right too.
const EXCLUSIVE_RIGHT: (&str, &str) = ("patch", "pods/ephemeralcontainers");

const DRUID_NOTES: [&str; 2] = [
    "druid.gardener.cloud/suspend-etcd-spec-reconcile",
    "druid.gardener.cloud/disable-etcd-component-protection",
];

/// The labels that Flux sets begin with the group of the object that applies the StatefulSet.
const FLUX_KINDS: [(&str, &str, &str); 2] =
    [("helm.toolkit.fluxcd.io", "v2", "helmrelease"), ("kustomize.toolkit.fluxcd.io", "v1", "kustomization")];

fn obstacle(why: String, instead: impl Into<Advice>) -> HoldObstacle {
    HoldObstacle { kind: ObstacleKind::Other, why, instead: instead.into() }
}

/// Something that writes the spec of the StatefulSet back.
#[derive(Debug, PartialEq)]
pub(super) struct SetOwner {
    pub(super) name: String,
    /// A whole sentence, with the command that pauses the owner.
    pub(super) pause: String,
    /// A collection, and the name of the object in it that shows whether it is paused.
    pub(super) object: Option<(String, String)>,
}

/// `kubectl` is the beginning of a command, without a namespace.
pub(super) fn list_owners(set: &PodSet, kubectl: &[String]) -> Vec<SetOwner> {
    let namespace = set.namespace();
    let run = |words: &[&str]| {
        let words: Vec<String> =
            kubectl.iter().cloned().chain(words.iter().map(|word| (*word).to_owned())).collect();
        format!("Pause it: `{}`.", shell_join(&words))
    };
    let mut owners = Vec::new();
    for owner in
        read_list(&set.metadata.owner_references).iter().filter(|owner| owner.controller == Some(true))
    {
        let (kind, name) = (owner.kind.as_str(), owner.name.as_str());
        let is_druid = owner.api_version.starts_with("druid.gardener.cloud/") && kind == "Etcd";
        let notes = DRUID_NOTES.map(|note| format!("{note}=true"));
        owners.push(SetOwner {
            name: format!("the operator of the {kind} {name}"),
            pause: match is_druid {
                true => run(&["-n", namespace, "annotate", "etcd", name, &notes[0], &notes[1]]),
                false => run(&["-n", "NAMESPACE", "scale", "deployment", "OPERATOR", "--replicas=0"]),
            },
            object: is_druid.then(|| {
                (
                    format!("/apis/druid.gardener.cloud/v1alpha1/namespaces/{}/etcds", encode(namespace)),
                    name.to_owned(),
                )
            }),
        });
    }
    for (group, version, kind) in FLUX_KINDS {
        let label = |key: &str| set.label(&format!("{group}/{key}"));
        let Some((name, namespace)) = label("name").zip(label("namespace")) else { continue };
        owners.push(SetOwner {
            name: format!("Flux, by the {kind} {namespace}/{name},"),
            pause: run(&[
                "-n",
                namespace,
                "patch",
                kind,
                name,
                "--type=merge",
                "-p",
                r#"{"spec":{"suspend":true}}"#,
            ]),
            object: Some((
                format!("/apis/{group}/{version}/namespaces/{}/{kind}s", encode(namespace)),
                name.to_owned(),
            )),
        });
    }
    let tracked = set.annotation("argocd.argoproj.io/tracking-id").and_then(|id| id.split(':').next());
    let is_argo = read_list(&set.metadata.managed_fields)
        .iter()
        .any(|field| read_text(&field.manager).starts_with("argocd"));
    let instance = set.label("app.kubernetes.io/instance").filter(|_| is_argo);
    if let Some(application) = tracked.or(set.label("argocd.argoproj.io/instance")).or(instance) {
        // An application outside the namespace of Argo CD is named NAMESPACE_NAME.
        let (namespace, name) = application.split_once('_').unwrap_or(("argocd", application));
        owners.push(SetOwner {
            name: format!("Argo CD, by the application {name},"),
            pause: run(&[
                "-n",
                namespace,
                "annotate",
                "application",
                name,
                "argocd.argoproj.io/skip-reconcile=true",
            ]),
            object: Some((
                format!("/apis/argoproj.io/v1alpha1/namespaces/{}/applications", encode(namespace)),
                name.to_owned(),
            )),
        });
    }
    owners
}

/// The owners are custom resources, for which k8s-openapi has no types.
pub(super) fn is_paused(owner: &Value) -> bool {
    let notes = &owner["metadata"]["annotations"];
    match owner["kind"].as_str().unwrap_or_default() {
        "Application" => {
            let automated = &owner["spec"]["syncPolicy"]["automated"];
            notes["argocd.argoproj.io/skip-reconcile"] == "true"
                || automated["selfHeal"] != true
                || automated["enabled"] == false
        }
        "Etcd" => DRUID_NOTES.iter().all(|note| notes[*note].is_string()),
        _ => owner["spec"]["suspend"] == true,
    }
}

impl StatefulSetPods {
    pub(super) fn format_command(&self, words: &[&str]) -> String {
        shell_join(
            &self
                .kubectl
                .iter()
                .cloned()
                .chain(words.iter().map(|word| (*word).to_owned()))
                .collect::<Vec<_>>(),
        )
    }

    pub(super) async fn find_obstacles(
        &self,
        set: &PodSet,
        deadline: Deadline,
    ) -> Result<Vec<HoldObstacle>, ErrorChain> {
        if let Some(other) = self.describe_other_run(set) {
            return Ok(vec![other]);
        }
        let pods = self.read_pods(deadline).await?;
        let (rights, mut found) = tokio::join!(self.check_rights(deadline), self.check_owners(set, deadline));
        if let Some(missing) = rights? {
            return Ok(std::iter::once(missing).chain(found).collect());
        }
        found.extend(self.try_hold(set, deadline).await);
        found.extend(self.check_claims(&pods, deadline).await?);
        found.extend(pods.iter().filter_map(|pod| self.check_node(pod)));
        found.extend(self.check_entry_script(set));
        found.extend(self.check_sub_paths(set));
        found.extend(self.check_helpers(deadline).await?);
        Ok(found)
    }

    pub(super) fn has_exclusive_claims(&self) -> bool {
        self.claims
            .iter()
            .flatten()
            .chain(read_list(&self.set.spec().volume_claim_templates))
            .any(is_exclusive)
    }

    fn check_sub_paths(&self, set: &PodSet) -> Option<HoldObstacle> {
        (has_sub_path(&set.sample_pod, &self.container) && self.has_exclusive_claims()).then(|| {
            obstacle(
                "its claims are ReadWriteOncePod and mounted with a subPath: neither a second pod nor an \
                 ephemeral container can read them"
                    .into(),
                "`quorate runbook show pods` says what is safe by hand.",
            )
        })
    }

    fn describe_other_run(&self, set: &PodSet) -> Option<HoldObstacle> {
        let mark = Some(read_mark(set)).filter(|mark| !mark.is_null())?;
        let [run, journal, machine] =
            ["run", "journal", "machine"].map(|key| mark[key].as_str().unwrap_or_default());
        Some(HoldObstacle {
            kind: ObstacleKind::OtherRun,
            why: format!("run {run} is unfinished: the StatefulSet has its annotation {MARK}"),
            instead: advice!(
                "Its journal is in {journal} on {machine}. To take it over, use `quorate recover resume` \
                 or `quorate recover rollback`. If neither finds the run: `quorate runbook show pods`.",
                journal,
                machine
            ),
        })
    }

    async fn check_rights(&self, deadline: Deadline) -> Result<Option<HoldObstacle>, ErrorChain> {
        let ask = async |&(verb, name): &(&str, &str)| {
            let (resource, part) = name.split_once('/').unwrap_or((name, ""));
            let (resource, group) = resource.split_once('.').unwrap_or((resource, ""));
            let object = if group.is_empty() { "" } else { self.set.name() };
            let wanted = json!({ "namespace": self.set.metadata.namespace, "verb": verb, "group": group, "resource": resource, "subresource": part, "name": object });
            let path = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews";
            let review = self
                .change(Method::POST, path, &json!({ "spec": { "resourceAttributes": wanted } }), deadline)
                .await?;
            let review: Option<SelfSubjectAccessReview> = review.map(parse_object).transpose()?;
            let is_allowed = review.and_then(|review| review.status).is_some_and(|status| status.allowed);
            Ok::<_, ErrorChain>((!is_allowed).then(|| format!("{verb} {name}")))
        };
        let rights: Vec<_> =
            RIGHTS.into_iter().chain(self.has_exclusive_claims().then_some(EXCLUSIVE_RIGHT)).collect();
        let mut missing = Vec::new();
        for answer in join_all(rights.iter().map(ask)).await {
            missing.extend(answer?);
        }
        let bind = self.format_command(&[
            "create",
            "rolebinding",
            "quorate-recover",
            "--clusterrole=quorate-recover",
            "--user=NAME",
        ]);
        Ok((!missing.is_empty()).then(|| {
            obstacle(
                format!("these rights are missing: {}", missing.join(", ")),
                format!("Ask for the role quorate-recover: `{bind}`."),
            )
        }))
    }

    async fn check_owners(&self, set: &PodSet, deadline: Deadline) -> Vec<HoldObstacle> {
        let mut found = Vec::new();
        // The last two words are `-n NAMESPACE`.
        for owner in list_owners(set, &self.kubectl[..self.kubectl.len().saturating_sub(2)]) {
            let object = match &owner.object {
                Some((collection, name)) => {
                    self.read_object(&format!("{collection}/{}", encode(name)), deadline).await.ok().flatten()
                }
                None => None,
            };
            let why = format!("{} would undo the changes to the StatefulSet", owner.name);
            match object {
                Some(object) if is_paused(&object) => {}
                Some(_) => found.push(HoldObstacle {
                    kind: ObstacleKind::Owner,
                    why,
                    instead: format!("{} Undo that afterwards.", owner.pause).into(),
                }),
                None => found.push(HoldObstacle {
                    kind: ObstacleKind::UnseenOwner,
                    why,
                    instead: format!(
                        "{} quorate cannot see whether it is paused: confirm that with --assume-paused.",
                        owner.pause
                    )
                    .into(),
                }),
            }
        }
        found
    }

    /// An API server before 1.27 drops the gate, and a webhook may refuse the change.
    async fn try_hold(&self, set: &PodSet, deadline: Deadline) -> Option<HoldObstacle> {
        let path = format!("{}?dryRun=All", self.set_path());
        let answer = self.change(Method::PATCH, &path, &make_hold_patch(set, "{}"), deadline).await;
        let why = match answer.and_then(|changed| Ok(changed.map(parse_object::<PodSet>).transpose()?)) {
            Ok(Some(changed)) if is_held(&changed) => return None,
            Ok(_) => "the API server keeps no scheduling gates, which Kubernetes has from 1.27 on".to_owned(),
            Err(why) => format!("the StatefulSet cannot be changed: {why}"),
        };
        Some(obstacle(why, "`quorate runbook show pods` says what is safe by hand."))
    }

    pub(super) async fn check_claims(
        &self,
        pods: &[MemberPod],
        deadline: Deadline,
    ) -> Result<Vec<HoldObstacle>, ErrorChain> {
        let mut found = Vec::new();
        for (pod, name) in pods
            .iter()
            .flat_map(|pod| pod.list_claims().map(move |claim| (&pod.name, claim)))
            .collect::<Vec<_>>()
        {
            let claim: Option<PersistentVolumeClaim> =
                self.read_object(&self.object_path("persistentvolumeclaims", name), deadline).await?;
            if let Some(claim) = claim.filter(ObjectFields::is_being_deleted) {
                let volume = read_text(&claim.spec().volume_name);
                let keep = self.format_command(&[
                    "patch",
                    "pv",
                    volume,
                    "-p",
                    r#"{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}"#,
                ]);
                found.push(obstacle(
                    format!("the claim {name} is being deleted: its data would go with the pod {pod}"),
                    format!(
                        "If you need that data, do not delete the pod. Keep its \
                         volume with `{keep}`, and save a snapshot. If not, delete the pod."
                    ),
                ));
            }
        }
        Ok(found)
    }

    fn check_node(&self, pod: &MemberPod) -> Option<HoldObstacle> {
        let node = pod.find_node().filter(|_| self.is_node_lost(pod))?;
        let taint = self.format_command(&[
            "taint",
            "node",
            node,
            "node.kubernetes.io/out-of-service=nodeshutdown:NoExecute",
        ]);
        Some(obstacle(
            format!("the node {node} does not report, so its pods may still run"),
            format!(
                "If the node comes back, no data is lost. If not, make sure that it is off, and run `{taint}`. If volumes \
                 were on that node, also delete their claims. Then make the plan again."
            ),
        ))
    }

    fn check_entry_script(&self, set: &PodSet) -> Option<HoldObstacle> {
        const VARIABLE: &str = "ETCD_DISASTER_RECOVERY";
        let pod = &set.sample_pod;
        let variables = template::describe_container(pod, &self.container, &self.referenced).command.env;
        variables.get(VARIABLE).filter(|value| ["yes", "true", "1"].contains(&value.as_str()))?;
        let container = &find_container(pod, &self.container).name;
        let name = format!("statefulset/{}", set.name());
        let keep = self.format_command(&[
            "patch",
            &name,
            "-p",
            r#"{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}"#,
        ]);
        let unset = self.format_command(&["set", "env", &name, "-c", container, &format!("{VARIABLE}=no")]);
        Some(obstacle(
            format!("with {VARIABLE}, a member that starts without the others deletes its data"),
            format!("Turn it off without a restart: `{keep}`, then `{unset}`. Undo both after the recovery."),
        ))
    }
}
