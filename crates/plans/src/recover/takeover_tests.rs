//! The plans of each system, as a second machine adopts them from a copy that anyone may have changed.

use super::testing::scenario::build_scenario;
use crate::backend::upkeep_mark::MarkHolder;
use crate::error::{ErrorChain, ErrorContext};
use crate::facts::BackendKind;
use crate::plan::dice::Dice;
use crate::plan::shared::{Entry, StoredRun, redact_plan, visit_fields};
use crate::plan::{LOCAL_HOST, Plan, Resource, Undo};
use crate::service::ServiceManager;
use crate::site::takeover::{AdoptedRun, OwnCluster, adopt_run, find_missing_input, is_missing_file};
use serde_json::{Value, json};
use std::path::Path;

const SYSTEMS: [BackendKind; 3] = [BackendKind::Etcd, BackendKind::Zookeeper, BackendKind::Consul];
const THEIR_DIR: &str = "/state/r1";
const OWN_DIR: &str = "/own/r1";

/// The plan as the cluster stores it.
fn stored_plan(backend: BackendKind, seed: u64) -> Value {
    serde_json::from_slice(&redact_plan(&build_scenario(backend, &mut Dice(seed)).plan)).expect("JSON")
}

fn adopt(backend: BackendKind, plan: Value) -> Result<AdoptedRun, ErrorChain> {
    let plan: Plan = serde_json::from_value(plan)?;
    let entry = Entry {
        run: plan.run_id.clone(),
        number: 1,
        purpose: plan.purpose,
        written_at: plan.made_at,
        begun_by: "first@laptop".into(),
        holder: MarkHolder { operator: "first@laptop".into(), token: "1".into() },
        was_taken_over: false,
        run_dir: THEIR_DIR.into(),
        plan: String::new(),
        places: Vec::new(),
        stopped: Vec::new(),
        records: Vec::new(),
        files: [("../outside.json".into(), json!(1)), ("/etc/outside.json".into(), json!(1))].into(),
    };
    let stored = StoredRun { entry, unread: Vec::new(), is_marked_over: false };
    adopt_run(&stored, plan, &OwnCluster::sample(backend), Path::new(OWN_DIR), |_| false)
}

/// JSON pointers to each text in a value.
fn list_texts(value: &Value, at: &str) -> Vec<String> {
    match value {
        Value::String(_) => vec![at.to_owned()],
        Value::Array(items) => items
            .iter()
            .enumerate()
            .flat_map(|(key, item)| list_texts(item, &format!("{at}/{key}")))
            .collect(),
        Value::Object(fields) => {
            fields.iter().flat_map(|(key, item)| list_texts(item, &format!("{at}/{key}"))).collect()
        }
        _ => Vec::new(),
    }
}

#[test]
fn of_the_notes_only_our_own_advice_is_stored_and_adopted() {
    let advice = crate::plan::advice::advise(crate::facts::Application::Patroni);
    for backend in SYSTEMS {
        let mut plan = build_scenario(backend, &mut Dice(1)).plan;
        plan.notes.extend(advice.clone());
        let mut stored: Value = serde_json::from_slice(&redact_plan(&plan)).expect("JSON");
        assert_eq!(stored["notes"], json!(advice));
        stored["notes"].as_array_mut().expect("notes").push(json!("AFTER, Patroni: Delete its data."));
        assert_eq!(adopt(backend, stored).expect("adopted").plan.notes, advice);
    }
}

#[test]
fn every_plan_is_adopted_with_the_services_and_programs_of_this_machine() {
    for (backend, seed) in SYSTEMS.into_iter().flat_map(|backend| (0..40).map(move |seed| (backend, seed))) {
        let stored = stored_plan(backend, seed);
        let adopted =
            adopt(backend, stored.clone()).with_context(|| format!("{backend:?} {seed}")).expect("adopted");
        assert_eq!(Some(adopted.plan.steps.len()), stored["steps"].as_array().map(Vec::len));
        assert!(adopted.records.is_empty(), "{:?}", adopted.records);
        let steps = serde_json::to_string(&adopted.plan.steps).expect("JSON");
        assert!(steps.contains("\"own-n"), "{steps}");
        for theirs in ["\"etcd-n", "\"/bin/etcd", &format!(":\"{THEIR_DIR}")] {
            assert!(!steps.contains(theirs), "{backend:?} {seed} has {theirs}: {steps}");
        }
    }
}

#[test]
fn no_text_of_a_step_brings_a_host_or_a_path_to_change() {
    for backend in SYSTEMS {
        let stored = stored_plan(backend, 1);
        let mut refused = 0;
        for step in stored["steps"].as_array().expect("steps") {
            let pointers = list_texts(step, "/steps/0");
            let mut one_step = stored.clone();
            one_step["steps"] = json!([step]);
            for foreign in ["/etc/foreign", "/data/n1/../foreign", "/data/n1-foreign", "foreign.example"] {
                for pointer in &pointers {
                    let mut changed = one_step.clone();
                    *changed.pointer_mut(pointer).expect("a text") = json!(foreign);
                    let Ok(adopted) = adopt(backend, changed) else {
                        refused += 1;
                        continue;
                    };
                    let step = &adopted.plan.steps[0];
                    let undo = if let Undo::By { action, .. } = &step.undo { Some(&**action) } else { None };
                    for resource in
                        undo.into_iter().chain([&step.action]).flat_map(|one| one.operation().resources())
                    {
                        let is_own = match resource {
                            Resource::Path(host, path) | Resource::BuiltPath(host, path) => {
                                let is_below = |dir: &str| {
                                    path.starts_with(dir) && !path.iter().any(|part| part == "..")
                                };
                                let is_inside =
                                    [OWN_DIR, "/data/n1", "/data/n2", "/data/n3"].into_iter().any(is_below);
                                host == LOCAL_HOST
                                    && (is_inside || !path.display().to_string().contains("foreign"))
                            }
                            Resource::Servers(name) | Resource::Member(name) => !name.contains("foreign"),
                        };
                        assert!(is_own, "{backend:?} {pointer} = {foreign}: {step:#?}");
                    }
                }
            }
        }
        assert!(refused > 100, "{refused}");
    }
}

#[test]
fn a_service_of_the_copy_is_not_run() {
    let mut stored = stored_plan(BackendKind::Etcd, 1);
    let commands = json!({ "commands": { "start": "touch foreign", "stop": "touch foreign", "status": "touch foreign" } });
    serde_json::from_value::<ServiceManager>(commands.clone()).expect("a service");
    visit_fields(&mut stored, &mut |name, value| {
        if name == "manager" {
            value.clone_from(&commands);
        }
        true
    });
    let plan = adopt(BackendKind::Etcd, stored).expect("adopted").plan;
    assert!(!serde_json::to_string(&plan).expect("JSON").contains("foreign"));
}

#[test]
fn a_foreign_peer_stops_the_step_that_names_it() {
    let stored = stored_plan(BackendKind::Etcd, 1)
        .to_string()
        .replace("http://n2:2380", "http://foreign.example:2380");
    let missing = adopt(BackendKind::Etcd, serde_json::from_str(&stored).expect("JSON")).map(|adopted| {
        find_missing_input(&adopted.plan, &[], Path::new(OWN_DIR), |_| false)
            .map(|(_, path)| is_missing_file(&path))
    });
    assert_eq!(missing, Ok(Some(false)));
}

#[test]
fn a_mode_with_setuid_is_refused() {
    let mut stored = stored_plan(BackendKind::Etcd, 1);
    visit_fields(&mut stored, &mut |name, value| {
        if name == "mode" {
            *value = json!(0o4755);
        }
        true
    });
    assert!(adopt(BackendKind::Etcd, stored).is_err_and(|why| why.to_string().contains("setuid")));
}
