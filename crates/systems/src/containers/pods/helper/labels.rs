//! Labels for a helper in a namespace that requires some. No Service, budget or affinity rule may take it for a member. Pure.

use crate::containers::pods::stateful_set::is_selected;
use crate::containers::pods::{find_entry, read_list};
use k8s_openapi::api::core::v1::{PodAffinityTerm, PodSpec, WeightedPodAffinityTerm};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use std::collections::BTreeMap;

/// A helper has this value in place of a value by which members are selected.
const OWN_VALUE: &str = "quorate-helper";

/// The controller of StatefulSets sets these labels.
const OF_CONTROLLER: [&str; 3] =
    ["apps.kubernetes.io/pod-index", "controller-revision-hash", "statefulset.kubernetes.io/pod-name"];

pub(super) struct Selectors {
    pub(super) known: Vec<LabelSelector>,
    /// False if the Services or the budgets were not read.
    pub(super) is_complete: bool,
}

impl Selectors {
    /// Adds the selectors of the affinity and spread rules of a pod.
    pub(super) fn add_rules(&mut self, spec: &PodSpec) {
        if let Some(rules) = spec.affinity.as_ref().and_then(|affinity| affinity.pod_affinity.as_ref()) {
            self.add_terms(
                read_list(&rules.preferred_during_scheduling_ignored_during_execution),
                read_list(&rules.required_during_scheduling_ignored_during_execution),
            );
        }
        if let Some(rules) = spec.affinity.as_ref().and_then(|affinity| affinity.pod_anti_affinity.as_ref()) {
            self.add_terms(
                read_list(&rules.preferred_during_scheduling_ignored_during_execution),
                read_list(&rules.required_during_scheduling_ignored_during_execution),
            );
        }
        self.known.extend(
            read_list(&spec.topology_spread_constraints)
                .iter()
                .filter_map(|rule| rule.label_selector.clone()),
        );
    }

    fn add_terms(&mut self, preferred: &[WeightedPodAffinityTerm], required: &[PodAffinityTerm]) {
        let terms = preferred.iter().map(|weighted| &weighted.pod_affinity_term).chain(required);
        self.known.extend(terms.filter_map(|term| term.label_selector.clone()));
    }

    pub(super) fn derive_labels(&self, of_member: &BTreeMap<String, String>) -> BTreeMap<String, String> {
        let is_used = |key: &str| {
            self.known.iter().filter(|selector| is_selected(of_member, Some(selector))).any(|selector| {
                find_entry(&selector.match_labels, key).is_some()
                    || read_list(&selector.match_expressions).iter().any(|term| term.key == key)
            })
        };
        let own = of_member.iter().filter(|(key, _)| !OF_CONTROLLER.contains(&key.as_str()));
        own.map(|(key, value)| {
            (key.clone(), if self.is_complete && !is_used(key) { value } else { OWN_VALUE }.to_owned())
        })
        .collect()
    }

    /// A selector of all pods cannot be avoided.
    pub(super) fn find_matching(&self, labels: &BTreeMap<String, String>) -> Option<&LabelSelector> {
        self.known.iter().find(|selector| {
            is_selected(labels, Some(selector)) && !is_selected(&BTreeMap::new(), Some(selector))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::containers::pods::tests::parse;
    use serde_json::json;

    #[test]
    fn a_helper_gets_no_value_that_selects_members() {
        let member =
            parse(json!({ "app": "etcd", "tier": "data", "team": "shop", "controller-revision-hash": "1" }));
        let mut selectors =
            Selectors { known: parse(json!([{ "matchLabels": { "app": "etcd" } }, {}])), is_complete: true };
        let apart = json!({ "matchExpressions": [{ "key": "tier", "operator": "In", "values": ["data"] }] });
        let rules = json!({ "requiredDuringSchedulingIgnoredDuringExecution": [{ "labelSelector": apart }] });
        selectors.add_rules(&parse(json!({ "affinity": { "podAntiAffinity": rules } })));
        let mut labels = selectors.derive_labels(&member);
        assert_eq!(json!(labels), json!({ "app": OWN_VALUE, "tier": OWN_VALUE, "team": "shop" }));
        assert_eq!(selectors.find_matching(&labels), None);
        labels.insert("tier".into(), "data".into());
        assert_eq!(selectors.find_matching(&labels), Some(&parse(apart)));
        selectors.is_complete = false;
        assert_eq!(selectors.derive_labels(&member)["team"], OWN_VALUE, "an unread Service may select by it");
    }
}
