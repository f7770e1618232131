//! The patches of a hold. A merge patch replaces a whole list, so each list is copied from the JSON of its object, with the fields that
//! the types do not know.

use super::{GATE, MARK};
use crate::containers::pods::{PodSet, read_json_list};
use serde_json::{Value, json};

/// The API server takes the name of a field manager from the user agent.
const FIELD_MANAGER: &str = "quorate";

pub(super) fn list_other_gates(spec: &Value) -> Value {
    let others: Vec<&Value> =
        read_json_list(&spec["schedulingGates"]).iter().filter(|gate| gate["name"] != GATE).collect();
    if others.is_empty() { Value::Null } else { json!(others) }
}

pub(in crate::containers::pods) fn make_hold_patch(set: &PodSet, mark: &str) -> Value {
    let mut gates = read_json_list(&list_other_gates(&set.json()["spec"]["template"]["spec"])).to_vec();
    gates.push(json!({ "name": GATE }));
    json!({
        "metadata": { "annotations": { MARK: mark } },
        "spec": {
            "updateStrategy": { "type": "OnDelete", "rollingUpdate": null },
            "template": { "metadata": { "annotations": { GATE: "true" } }, "spec": { "schedulingGates": gates } },
        },
    })
}

/// A field that quorate has written last is its own, and server-side apply then refuses to change it. `None` if it has none.
pub(super) fn make_disowning_patch(set: &PodSet) -> Option<Value> {
    let all = read_json_list(&set.json()["metadata"]["managedFields"]);
    let others: Vec<&Value> = all.iter().filter(|entry| entry["manager"] != FIELD_MANAGER).collect();
    // An empty list would mean "no change".
    let list = if others.is_empty() { json!([{}]) } else { json!(others) };
    (others.len() < all.len()).then(|| json!({ "metadata": { "managedFields": list } }))
}

/// The scheduler does not know that a volume is attached to the node of a helper. A gated pod may only be restricted further.
pub(super) fn bind_to_node(spec: &Value, node: &str) -> Value {
    let required = "requiredDuringSchedulingIgnoredDuringExecution";
    let mut terms = read_json_list(&spec["affinity"]["nodeAffinity"][required]["nodeSelectorTerms"]).to_vec();
    terms.extend(terms.is_empty().then(|| json!({})));
    for term in terms.iter_mut().filter(|term| term.is_object()) {
        let own = json!({ "key": "metadata.name", "operator": "In", "values": [node] });
        term["matchFields"] = read_json_list(&term["matchFields"]).iter().cloned().chain([own]).collect();
    }
    json!({ "nodeAffinity": { required: { "nodeSelectorTerms": terms } } })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::containers::pods::hold::has_gate;
    use crate::containers::pods::tests::parse;

    #[test]
    fn a_node_is_added_to_each_term_that_a_pod_has() {
        let terms = |spec: &Value| {
            bind_to_node(spec, "a")["nodeAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"]["nodeSelectorTerms"].clone()
        };
        let field = json!([{ "key": "metadata.name", "operator": "In", "values": ["a"] }]);
        assert_eq!(terms(&json!({})), json!([{ "matchFields": field }]));
        let own = json!({ "nodeSelectorTerms": [{ "matchExpressions": [1] }, { "matchExpressions": [2] }] });
        let spec = json!({ "affinity": { "nodeAffinity": { "requiredDuringSchedulingIgnoredDuringExecution": own } } });
        assert_eq!(terms(&spec)[1], json!({ "matchExpressions": [2], "matchFields": field }));
    }

    #[test]
    fn the_gates_of_others_stay() {
        let set = json!({ "spec": { "template": { "spec": { "schedulingGates": [{ "name": "other" }] } } } });
        let spec = &make_hold_patch(&parse(set), "")["spec"]["template"]["spec"];
        assert!(has_gate(&parse(spec.clone())));
        assert_eq!(list_other_gates(spec), json!([{ "name": "other" }]));
    }
}
