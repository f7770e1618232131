//! Labels for a helper in a namespace that requires some. No Service, budget or affinity rule may take it for a member. Pure.

use crate::containers::pods::stateful_set::is_selected;
use crate::containers::pods::{read_list, read_text};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// In the place of a value by which members are selected.
const OWN_VALUE: &str = "quorate-helper";

/// The controller of StatefulSets sets them.
const OF_CONTROLLER: [&str; 3] =
    ["apps.kubernetes.io/pod-index", "controller-revision-hash", "statefulset.kubernetes.io/pod-name"];

pub(super) struct Selectors {
    pub(super) known: Vec<Value>,
    /// False if the Services or the budgets were not read.
    pub(super) is_complete: bool,
}

impl Selectors {
    /// Those of the affinity and spread rules in the spec of a pod.
    pub(super) fn add_rules(&mut self, spec: &Value) {
        match spec {
            Value::Array(list) => list.iter().for_each(|inner| self.add_rules(inner)),
            Value::Object(fields) => {
                self.known.extend(fields.get("labelSelector").cloned());
                fields.values().for_each(|inner| self.add_rules(inner));
            }
            _ => {}
        }
    }

    pub(super) fn derive_labels(&self, of_member: &Value) -> BTreeMap<String, String> {
        let is_used = |key: &str| {
            self.known.iter().filter(|selector| is_selected(of_member, selector)).any(|selector| {
                !selector["matchLabels"][key].is_null()
                    || read_list(&selector["matchExpressions"]).iter().any(|term| term["key"] == key)
            })
        };
        let own = of_member
            .as_object()
            .into_iter()
            .flatten()
            .filter(|(key, _)| !OF_CONTROLLER.contains(&key.as_str()));
        own.map(|(key, value)| {
            (
                key.clone(),
                if self.is_complete && !is_used(key) { read_text(value) } else { OWN_VALUE }.to_owned(),
            )
        })
        .collect()
    }

    /// A selector of all pods cannot be avoided.
    pub(super) fn find_matching(&self, labels: &BTreeMap<String, String>) -> Option<&Value> {
        self.known
            .iter()
            .find(|selector| is_selected(&json!(labels), selector) && !is_selected(&json!({}), selector))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_helper_gets_no_value_that_selects_members() {
        let member =
            json!({ "app": "etcd", "tier": "data", "team": "shop", "controller-revision-hash": "1" });
        let mut selectors = Selectors {
            known: vec![json!({ "matchLabels": { "app": "etcd" } }), json!({})],
            is_complete: true,
        };
        let apart = json!({ "matchExpressions": [{ "key": "tier", "operator": "In", "values": ["data"] }] });
        selectors.add_rules(
            &json!({ "affinity": { "podAntiAffinity": { "required": [{ "labelSelector": apart }] } } }),
        );
        let mut labels = selectors.derive_labels(&member);
        assert_eq!(json!(labels), json!({ "app": OWN_VALUE, "tier": OWN_VALUE, "team": "shop" }));
        assert_eq!(selectors.find_matching(&labels), None);
        labels.insert("tier".into(), "data".into());
        assert_eq!(selectors.find_matching(&labels), Some(&apart));
        selectors.is_complete = false;
        assert_eq!(selectors.derive_labels(&member)["team"], OWN_VALUE, "an unread Service may select by it");
    }
}
