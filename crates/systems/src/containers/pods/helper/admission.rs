//! Gets the objects of a helper past the rules of their namespace: LimitRanges, quotas, and policies that require labels.

use super::labels::Selectors;
use super::settings::{ANNOTATION, HelperSettings};
use super::size::Sizing;
use super::{POLL, has_ended};
use crate::containers::pods::template::find_container;
use crate::containers::pods::{SpecAndStatus, StatefulSetPods, path_beside};
use crate::deadline::Deadline;
use crate::diagnostic;
use crate::error::{ErrorChain, ErrorContext, format_err};
use crate::host::volumes::{HoldObstacle, ObstacleKind};
use crate::kubernetes::{Method, ObjectFields, describe_answer};
use k8s_openapi::api::core::v1::{Pod, ResourceRequirements, Service};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::time::Duration;

/// A helper that was just deleted counts in a quota until its node has ended it.
const QUOTA_DELAY: Duration = Duration::from_secs(15);

const OVER_QUOTA: &str = "exceeded quota";

/// Words of the admission plugins ResourceQuota and LimitRanger.
const ABOUT_SIZE: [&str; 5] =
    [OVER_QUOTA, "failed quota", " usage per ", "limit to request ratio", ".resources."];

/// Decided once, before this process has a helper that counts in a quota.
pub(in crate::containers::pods) struct HelperFit {
    pub(super) settings: HelperSettings,
    /// Values of `resources`, in the order in which they are tried. Only the first requests more CPU than the rules require.
    sizes: Vec<ResourceRequirements>,
    /// Sets of labels, in the order in which they are tried. The labels of the members come last, because an operator may watch pods by them.
    labels: Vec<BTreeMap<String, String>>,
    obstacle: Option<HoldObstacle>,
}

impl StatefulSetPods {
    pub(super) async fn fit_helpers(&self, deadline: Deadline) -> Result<&HelperFit, ErrorChain> {
        self.helper_fit.get_or_try_init(|| self.read_rules(deadline)).await
    }

    pub(in crate::containers::pods) async fn check_helpers(
        &self,
        deadline: Deadline,
    ) -> Result<Option<HoldObstacle>, ErrorChain> {
        if let Err(why) = HelperSettings::read(&self.set) {
            let instead = "Correct it with `kubectl annotate --overwrite`, or remove it.".to_owned();
            return Ok(Some(HoldObstacle {
                kind: ObstacleKind::Other,
                why: why.to_string(),
                instead: instead.into(),
            }));
        }
        let obstacle = self.fit_helpers(deadline).await?.obstacle.clone();
        if obstacle.is_some() || !self.has_exclusive_claims() {
            return Ok(obstacle);
        }
        let Err(refusal) = self.try_own_pod(deadline).await else { return Ok(None) };
        let (why, Some(advice)) = refusal.split_advice() else { return Err(refusal) };
        Ok(Some(HoldObstacle { kind: ObstacleKind::Other, why, instead: advice }))
    }

    /// `setting` is `KEY=VALUE`.
    pub(super) fn format_annotation(&self, setting: &str) -> String {
        self.format_command(&[
            "annotate",
            "--overwrite",
            "statefulset",
            self.set.name(),
            &format!("{ANNOTATION}{setting}"),
        ])
    }

    async fn read_rules(&self, deadline: Deadline) -> Result<HelperFit, ErrorChain> {
        let settings = HelperSettings::read(&self.set)?;
        let [ranges, quotas, services] =
            ["limitranges", "resourcequotas", "services"].map(|name| path_beside(&self.set, name));
        let (ranges, quotas, services, pods, earlier) = tokio::try_join!(
            self.list_if_allowed(&ranges, deadline),
            self.list_if_allowed(&quotas, deadline),
            self.list_if_allowed(&services, deadline),
            self.read_pods(deadline),
            self.list_helpers(|pod| !has_ended(pod), deadline),
        )?;
        let member =
            &pods.iter().min_by_key(|pod| !pod.exists).context("the StatefulSet has no pods")?.object;
        let sizing = Sizing {
            member,
            resources: &find_container(member, &self.container).resources.clone().unwrap_or_default(),
            chosen: &settings.limits,
            ranges: ranges.as_deref().unwrap_or_default(),
            quotas: quotas.as_deref().unwrap_or_default(),
            count: pods.len(),
            missing: pods.iter().filter(|pod| !pod.exists).count(),
            earlier: &earlier,
        };
        let mut sizes = vec![sizing.choose_resources(quotas.is_some()), sizing.choose_resources(false)];
        if ranges.is_none() || quotas.is_none() {
            sizes.extend(sizing.list_guesses());
        }
        // Admission cannot show this shortage: the helpers would get the room of the pods that the run has to create. On exclusive
        // claims, they are created only after the first change.
        let creates_pods = sizing.missing > 0 && self.set.is_ordered();
        let obstacle = sizing.find_shortage().filter(|_| creates_pods || self.has_exclusive_claims()).map(
            |(quota, key)| HoldObstacle {
                kind: ObstacleKind::Other,
                why: format!(
                    "the quota {quota} has too little room in {key} for all members and {} helper pods",
                    sizing.count
                ),
                instead: format!("Raise the quota: `{}`.", self.format_command(&["edit", "quota", &quota]))
                    .into(),
            },
        );
        let selectors = self.collect_selectors(member, services);
        if let Some(selector) = selectors.find_matching(&settings.labels) {
            let selector = json!(selector);
            let why = format!(
                "with the annotation {ANNOTATION}labels, the selector {selector} would take helpers for members"
            );
            let instead = "Give one of these labels another value.".to_owned();
            let obstacle = Some(HoldObstacle { kind: ObstacleKind::Other, why, instead: instead.into() });
            // A run that is resumed does not look at obstacles.
            return Ok(HelperFit { settings, sizes, labels: vec![BTreeMap::new()], obstacle });
        }
        let mut derived = selectors.derive_labels(member.labels());
        derived.extend(settings.labels.clone());
        let mut labels = vec![settings.labels.clone()];
        if selectors.find_matching(&derived).is_none() {
            labels.push(derived);
        }
        Ok(HelperFit { settings, sizes, labels, obstacle })
    }

    fn collect_selectors(&self, member: &Pod, services: Option<Vec<Service>>) -> Selectors {
        let of_services = services
            .iter()
            .flatten()
            .filter_map(|service| service.spec.as_ref())
            .map(|spec| LabelSelector { match_labels: spec.selector.clone(), match_expressions: None });
        let of_budgets = self.budgets.iter().flatten().filter_map(|budget| budget.spec().selector.clone());
        let mut selectors = Selectors {
            known: of_services.chain(of_budgets).chain([self.set.spec().selector.clone()]).collect(),
            is_complete: services.is_some() && self.budgets.is_ok(),
        };
        selectors.add_rules(member.spec());
        selectors
    }

    fn advise_on_size(&self, refusal: &str) -> String {
        const RAISE: &str = "Raise the quota: each member needs one more such pod, and one ConfigMap.";
        let resize = ["memory", "cpu"]
            .into_iter()
            .find(|name| refusal.contains(name))
            .map(|name| self.format_annotation(&format!("{name}=SIZE")));
        match (refusal.contains(OVER_QUOTA), resize) {
            (true, Some(resize)) if !refusal.contains("pods=") => {
                format!("{RAISE} Or make the helpers smaller: `{resize}`.")
            }
            (true, _) => RAISE.to_owned(),
            (false, Some(resize)) => format!("Size the helpers: `{resize}`."),
            (false, None) => "Relax that rule for the recovery.".to_owned(),
        }
    }

    /// Creates the pod or the ConfigMap of a helper, with the first size and labels that are admitted. The object stays JSON, because a
    /// pod has copies of its member's fields, which the types may not know.
    pub(super) async fn create_admitted(
        &self,
        collection: &str,
        object: &Value,
        wants_cpu: bool,
        deadline: Deadline,
    ) -> Result<Value, ErrorChain> {
        let fit = self.fit_helpers(deadline).await?;
        let path = path_beside(&self.set, collection);
        let patience = deadline.limited_to(QUOTA_DELAY);
        let (mut size_at, mut labels_at) = (usize::from(!wants_cpu), 0);
        let mut over_quota = None;
        loop {
            let mut object = object.clone();
            if let Some(container) = object.pointer_mut("/spec/containers/0") {
                container["resources"] = json!(fit.sizes[size_at]);
            }
            for (key, value) in &fit.labels[labels_at] {
                let label = &mut object["metadata"]["labels"][key];
                if label.is_null() {
                    *label = value.as_str().into();
                }
            }
            let answer = self.api.send(Method::POST, &path, Some(&object), deadline).await;
            let answer = answer.context("the API server")?;
            let why = describe_answer(&answer).detail;
            let is_about_size = ABOUT_SIZE.iter().any(|words| why.as_str().contains(words));
            if why.as_str().contains(OVER_QUOTA) {
                over_quota.get_or_insert(size_at);
            }
            let refuse = |advice: String| format_err!("its helper is not admitted: {why}").advise(advice);
            let may_wait = patience.remaining() > POLL * 10;
            match (answer.status, over_quota) {
                (200..=202, _) => {
                    return serde_json::from_slice(&answer.body).map_err(ErrorChain::from);
                }
                // Requests at the same time have changed the status of a quota.
                (409, _) if may_wait => diagnostic::pause(POLL).await,
                _ if is_about_size && size_at + 1 < fit.sizes.len() => size_at += 1,
                (_, Some(first)) if is_about_size && may_wait => {
                    size_at = first;
                    diagnostic::pause(POLL * 10).await;
                }
                _ if is_about_size => return Err(refuse(self.advise_on_size(why.as_str()))),
                (400 | 403 | 422, _) if labels_at + 1 < fit.labels.len() => labels_at += 1,
                (400 | 403 | 422, _) => {
                    return Err(refuse(format!(
                        "If it lacks a label: `{}`.",
                        self.format_annotation("labels=KEY=VALUE")
                    )));
                }
                _ => return Err(why.into()),
            }
        }
    }
}
