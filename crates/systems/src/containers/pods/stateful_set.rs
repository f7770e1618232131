//! What the spec of a StatefulSet, and the budgets beside it, mean for its quorum.

use super::scripts::ScriptReader;
use super::template::{self, find_container};
use super::{PodSet, SpecAndStatus, StatefulSetPods, read_count, read_list, read_text};
use crate::discovery::contained::ContainerSpec;
use crate::error::ErrorChain;
use crate::facts::{DisruptionBudget, KnownChart, Observed, StatefulSet};
use crate::kubernetes::{ObjectFields, convert_time};
use jiff::Timestamp;
use k8s_openapi::api::core::v1::{Node, Probe};
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, LabelSelectorRequirement};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use std::collections::BTreeMap;

pub(super) fn read_zone(node: &Node) -> Option<String> {
    let keys = ["topology.kubernetes.io/zone", "failure-domain.beta.kubernetes.io/zone"];
    keys.iter().find_map(|key| node.label(key)).map(str::to_owned)
}

/// The last change by a manager that owns `replicas`. A change through the subresource `scale` may have no time.
fn read_last_scaling(set: &PodSet) -> Option<Timestamp> {
    if set.metadata.generation == Some(1) {
        return set.created_at();
    }
    let owners = read_list(&set.metadata.managed_fields).iter().filter(|manager| {
        manager.fields_v1.as_ref().is_some_and(|fields| !fields.0["f:spec"]["f:replicas"].is_null())
    });
    owners.map(|owner| convert_time(owner.time.as_ref()?.0)).collect::<Option<Vec<_>>>()?.into_iter().max()
}

/// The labels alone are not enough: other publishers have charts with the same names as Bitnami's.
fn recognise_chart(set: &PodSet, server: &ContainerSpec) -> Option<KnownChart> {
    let chart = set.label("helm.sh/chart").or(set.label("chart"))?;
    let is_bitnami = server.has_variable(&["BITNAMI_DEBUG"]);
    match chart.split('-').next()? {
        "etcd" if is_bitnami && server.image.contains("milvusdb/etcd") => Some(KnownChart::MilvusEtcd),
        "etcd" if is_bitnami => Some(KnownChart::BitnamiEtcd),
        "zookeeper" if is_bitnami => Some(KnownChart::BitnamiZookeeper),
        "pulsar" | "pulsarv3" if set.label("component") == Some("zookeeper") => {
            Some(KnownChart::PulsarZookeeper)
        }
        _ => (chart == "consul-helm").then_some(KnownChart::HashicorpConsul),
    }
}

impl StatefulSetPods {
    pub(super) fn describe_set(&self) -> StatefulSet {
        let spec = self.set.spec();
        let pod = &self.set.sample_pod;
        let container = find_container(pod, &self.container);
        let files = template::describe_container(pod, &self.container, &self.referenced);
        let client_port =
            self.list_pods().first().and_then(|pod| pod.server.endpoint.rsplit(':').next()?.parse().ok());
        let reader = ScriptReader { backend: self.backend, spec: &files, scripts: &self.scripts };
        let judge = |probe: &Option<Probe>| reader.judge_probe(probe.as_ref(), client_port);
        let retention = spec.persistent_volume_claim_retention_policy.as_ref();
        let is_stand_in = super::group::is_group(&self.set);
        let replicas =
            if is_stand_in { self.list_pods().len() as u64 } else { read_count(spec.replicas).unwrap_or(1) };
        let describe_budgets = |all: &Vec<PodDisruptionBudget>| {
            let own = all.iter().filter(|budget| is_selected(pod.labels(), budget.spec().selector.as_ref()));
            own.map(|budget| DisruptionBudget {
                name: budget.name().to_owned(),
                allowed: count_allowed(budget, replicas),
            })
            .collect()
        };
        StatefulSet {
            name: self.set.name().to_owned(),
            is_stand_in,
            is_static: super::group::has_static_pods(&self.set),
            kubectl: crate::quote::shell_join(&self.kubectl),
            filled_cluster: self.set.annotation(super::hold::FILLED_CLUSTER).map(str::to_owned),
            filled_until: self.set.annotation(super::hold::FILLED).and_then(|time| time.parse().ok()),
            created_at: self.set.created_at(),
            scaled_at: read_last_scaling(&self.set),
            is_ordered: self.set.is_ordered(),
            deletes_claims_on_scale_down: retention
                .is_some_and(|policy| read_text(&policy.when_scaled) == "Delete"),
            deletes_claims_with_itself: retention
                .is_some_and(|policy| read_text(&policy.when_deleted) == "Delete"),
            liveness: judge(&container.liveness_probe),
            readiness: judge(&container.readiness_probe),
            probe_delay_s: [&container.startup_probe, &container.readiness_probe]
                .into_iter()
                .filter_map(|probe| read_count(probe.as_ref()?.initial_delay_seconds))
                .max(),
            removes_on_stop: self.judge_hooks(),
            budgets: Observed::from_result(self.budgets.as_ref().map(describe_budgets)),
            chart: recognise_chart(&self.set, &files),
            run: super::journal_note::describe_holding_run(&self.set),
            unread_claims: self.claims.as_ref().err().map(ErrorChain::to_string),
        }
    }
}

/// An empty selector selects every pod, a missing one no pod.
pub(super) fn is_selected(labels: &BTreeMap<String, String>, selector: Option<&LabelSelector>) -> bool {
    let Some(selector) = selector else { return false };
    let holds = |term: &LabelSelectorRequirement| {
        let own = labels.get(&term.key);
        let is_listed = own.is_some_and(|own| read_list(&term.values).contains(own));
        match term.operator.as_str() {
            "In" => is_listed,
            "NotIn" => !is_listed,
            "Exists" => own.is_some(),
            _ => own.is_none(),
        }
    };
    selector.match_labels.iter().flatten().all(|(key, value)| labels.get(key) == Some(value))
        && read_list(&selector.match_expressions).iter().all(holds)
}

/// A budget may cover further pods, which add to it. Kubernetes rounds a share up.
pub(super) fn count_allowed(budget: &PodDisruptionBudget, replicas: u64) -> u64 {
    let pods = u64::try_from(budget.status().expected_pods).unwrap_or(0).max(replicas);
    let count = |amount: &Option<IntOrString>| match amount.as_ref()? {
        IntOrString::String(share) => {
            Some(share.strip_suffix('%')?.parse::<u64>().ok()?.saturating_mul(pods).div_ceil(100))
        }
        IntOrString::Int(number) => u64::try_from(*number).ok(),
    };
    count(&budget.spec().max_unavailable)
        .unwrap_or_else(|| pods.saturating_sub(count(&budget.spec().min_available).unwrap_or(0)))
        .min(replicas)
}
