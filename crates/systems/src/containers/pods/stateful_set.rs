//! What the spec of a StatefulSet, and the budgets beside it, mean for its quorum.

use super::scripts::ScriptReader;
use super::template::{self, find_container};
use super::{StatefulSetPods, read_list, read_name, read_text};
use crate::discovery::contained::ContainerSpec;
use crate::error::ErrorChain;
use crate::facts::{DisruptionBudget, KnownChart, Observed, StatefulSet};
use jiff::Timestamp;
use serde_json::Value;

pub(super) fn read_creation(object: &Value) -> Option<Timestamp> {
    object["metadata"]["creationTimestamp"].as_str()?.parse().ok()
}

pub(super) fn read_zone(node: &Value) -> Option<String> {
    let keys = ["topology.kubernetes.io/zone", "failure-domain.beta.kubernetes.io/zone"];
    keys.iter().find_map(|key| node["metadata"]["labels"][*key].as_str()).map(str::to_owned)
}

/// The last change by a manager that owns `replicas`. That of the subresource `scale` may have no time.
fn read_last_scaling(set: &Value) -> Option<jiff::Timestamp> {
    if set["metadata"]["generation"] == 1 {
        return read_creation(set);
    }
    let managers = set["metadata"]["managedFields"].as_array()?.iter();
    let owners = managers.filter(|manager| !manager["fieldsV1"]["f:spec"]["f:replicas"].is_null());
    owners.map(|owner| owner["time"].as_str()?.parse().ok()).collect::<Option<Vec<_>>>()?.into_iter().max()
}

/// By the labels of the StatefulSet. Other publishers have charts with the same names as Bitnami's.
fn recognise_chart(labels: &Value, server: &ContainerSpec) -> Option<KnownChart> {
    let chart = labels["helm.sh/chart"].as_str().or(labels["chart"].as_str())?;
    let is_bitnami = server.has_variable(&["BITNAMI_DEBUG"]);
    match chart.split('-').next()? {
        "etcd" if is_bitnami && server.image.contains("milvusdb/etcd") => Some(KnownChart::MilvusEtcd),
        "etcd" if is_bitnami => Some(KnownChart::BitnamiEtcd),
        "zookeeper" if is_bitnami => Some(KnownChart::BitnamiZookeeper),
        "pulsar" | "pulsarv3" if labels["component"] == "zookeeper" => Some(KnownChart::PulsarZookeeper),
        _ => (chart == "consul-helm").then_some(KnownChart::HashicorpConsul),
    }
}

impl StatefulSetPods {
    pub(super) fn describe_set(&self) -> StatefulSet {
        let spec = &self.set["spec"];
        let pod = template::make_pod(&self.set, 0);
        let container = find_container(&pod, &self.container);
        let files = template::describe_container(&pod, &self.container, &self.referenced);
        let client_port =
            self.list_pods().first().and_then(|pod| pod.server.endpoint.rsplit(':').next()?.parse().ok());
        let reader = ScriptReader { backend: self.backend, spec: &files, scripts: &self.scripts };
        let judge = |probe: &Value| reader.judge_probe(probe, client_port);
        let retention = &spec["persistentVolumeClaimRetentionPolicy"];
        let is_stand_in = super::group::is_group(&self.set);
        let replicas =
            if is_stand_in { self.list_pods().len() as u64 } else { spec["replicas"].as_u64().unwrap_or(1) };
        let describe_budgets = |all: &Vec<Value>| {
            let own = all
                .iter()
                .filter(|budget| is_selected(&pod["metadata"]["labels"], &budget["spec"]["selector"]));
            own.map(|budget| DisruptionBudget {
                name: read_name(budget).to_owned(),
                allowed: count_allowed(budget, replicas),
            })
            .collect()
        };
        StatefulSet {
            name: read_name(&self.set).to_owned(),
            is_stand_in,
            is_static: super::group::is_static(&spec["template"]),
            kubectl: crate::quote::shell_join(&self.kubectl),
            filled_cluster: self.set["metadata"]["annotations"][super::hold::FILLED_CLUSTER]
                .as_str()
                .map(str::to_owned),
            filled_until: self.set["metadata"]["annotations"][super::hold::FILLED]
                .as_str()
                .and_then(|time| time.parse().ok()),
            created_at: read_creation(&self.set),
            scaled_at: read_last_scaling(&self.set),
            is_ordered: spec["podManagementPolicy"] != "Parallel",
            deletes_claims_on_scale_down: retention["whenScaled"] == "Delete",
            deletes_claims_with_itself: retention["whenDeleted"] == "Delete",
            liveness: judge(&container["livenessProbe"]),
            readiness: judge(&container["readinessProbe"]),
            probe_delay_s: ["startupProbe", "readinessProbe"]
                .iter()
                .filter_map(|probe| container[probe]["initialDelaySeconds"].as_u64())
                .max(),
            removes_on_stop: self.judge_hooks(),
            budgets: Observed::from_result(self.budgets.as_ref().map(describe_budgets)),
            chart: recognise_chart(&self.set["metadata"]["labels"], &files),
            run: super::journal_note::describe_holding_run(&self.set),
            unread_claims: self.claims.as_ref().err().map(ErrorChain::to_string),
        }
    }
}

/// An empty selector selects every pod, a missing one no pod.
pub(super) fn is_selected(labels: &Value, selector: &Value) -> bool {
    let mut wanted = selector["matchLabels"].as_object().into_iter().flatten();
    let holds = |term: &Value| {
        let own = &labels[read_text(&term["key"])];
        match read_text(&term["operator"]) {
            "In" => read_list(&term["values"]).contains(own),
            "NotIn" => !read_list(&term["values"]).contains(own),
            "Exists" => !own.is_null(),
            _ => own.is_null(),
        }
    };
    selector.is_object()
        && wanted.all(|(key, value)| labels[key] == *value)
        && read_list(&selector["matchExpressions"]).iter().all(holds)
}

/// A budget may cover further pods, which add to it. Kubernetes rounds a share up.
pub(super) fn count_allowed(budget: &Value, replicas: u64) -> u64 {
    let pods = budget["status"]["expectedPods"].as_u64().unwrap_or(0).max(replicas);
    let count = |key: &str| match &budget["spec"][key] {
        Value::String(share) => {
            Some(share.strip_suffix('%')?.parse::<u64>().ok()?.saturating_mul(pods).div_ceil(100))
        }
        number => number.as_u64(),
    };
    count("maxUnavailable")
        .unwrap_or_else(|| pods.saturating_sub(count("minAvailable").unwrap_or(0)))
        .min(replicas)
}
