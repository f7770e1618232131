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

    /// As the API server applies it (RFC 7386).
    fn merge(object: &mut Value, patch: &Value) {
        let Some(fields) = patch.as_object() else { return *object = patch.clone() };
        for (name, value) in fields {
            merge(&mut object[name], value);
        }
    }

    proptest::proptest! {
        #[test]
        fn a_field_of_a_later_kubernetes_is_kept(name in "x[a-zA-Z]{1,8}", text in ".{0,8}") {
            use crate::containers::pods::template::{make_claims, make_owned_pod};
            let with = |mut object: Value| {
                object[&name] = json!({ "list": [text], "number": 1 });
                object
            };
            let required = "requiredDuringSchedulingIgnoredDuringExecution";
            let spec = with(json!({
                "containers": [with(json!({ "name": "server" }))],
                "volumes": [with(json!({ "name": "other" }))],
                "schedulingGates": [with(json!({ "name": "other" }))],
                "affinity": with(json!({ "nodeAffinity": with(json!({ required: { "nodeSelectorTerms": [with(json!({}))] } })) })),
            }));
            let metadata = json!({ "name": "data", "finalizers": [text] });
            let claim = json!({ "metadata": metadata, "spec": with(json!({})) });
            let before = json!({ "spec": { "template": { "metadata": metadata, "spec": spec }, "volumeClaimTemplates": [claim] } });
            let set: PodSet = parse(before.clone());

            let mut held = before;
            merge(&mut held, &make_hold_patch(&set, ""));
            let held = &mut held["spec"]["template"]["spec"];
            merge(held, &json!({ "schedulingGates": list_other_gates(held) }));
            assert_eq!(*held, spec);

            let mut pod = make_owned_pod(&set, "a-0");
            assert_eq!(pod["metadata"]["finalizers"], metadata["finalizers"]);
            merge(&mut pod["spec"]["affinity"], &bind_to_node(&spec, "a"));
            let term = format!("/affinity/nodeAffinity/{required}/nodeSelectorTerms/0");
            for place in ["", "/containers/0", "/volumes/1", "/schedulingGates/0", "/affinity", "/affinity/nodeAffinity", &term] {
                assert_eq!(pod.pointer(&format!("/spec{place}/{name}")), Some(&spec[&name]), "{place}");
            }
            let claims = make_claims(&set, "a-0").expect("claims");
            assert_eq!(claims[0].json()["spec"], claim["spec"]);
            assert_eq!(claims[0].json()["metadata"]["finalizers"], metadata["finalizers"]);
        }
    }

    #[test]
    fn the_gates_of_others_stay() {
        let set = json!({ "spec": { "template": { "spec": { "schedulingGates": [{ "name": "other" }] } } } });
        let spec = &make_hold_patch(&parse(set), "")["spec"]["template"]["spec"];
        assert!(has_gate(&parse(spec.clone())));
        assert_eq!(list_other_gates(spec), json!([{ "name": "other" }]));
    }
}
