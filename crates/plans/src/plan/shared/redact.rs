//! A plan as it is kept with the cluster: without command lines, programs and the text of settings. They can have secrets, and the
//! machine that takes the run over has to use its own.

use crate::plan::Plan;
use serde_json::{Value, json};

/// Calls `visit` for each field of each object, with its name. The fields of a value are visited if it returns true.
pub(crate) fn visit_fields(value: &mut Value, visit: &mut impl FnMut(&str, &mut Value) -> bool) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| visit_fields(item, visit)),
        Value::Object(fields) => {
            for (name, field) in fields {
                if visit(name, field) {
                    visit_fields(field, visit);
                }
            }
        }
        _ => {}
    }
}

/// JSON of a plan that still has every field.
pub(crate) fn redact_plan(plan: &Plan) -> Vec<u8> {
    let mut plan =
        Plan { notes: plan.copy_known_advice(), kept: Vec::new(), hash: String::new(), ..plan.clone() };
    crate::plan::PLAN_SCHEMA.clone_into(&mut plan.schema);
    plan.hazards.iter_mut().for_each(|hazard| hazard.evidence.clear());
    plan.source = plan.source.filter(|_| plan.purpose.is_recovery());
    plan.members.iter_mut().for_each(|member| member.add = None);
    plan.steps.iter_mut().for_each(|step| step.commands.clear());
    if let Some(crate::plan::DataLoss::AtRisk { entries, .. }) = &mut plan.loss {
        // They name keys of clients.
        entries.clear();
    }
    let mut json = serde_json::to_value(&plan).unwrap_or_default();
    visit_fields(&mut json["steps"], &mut |name, value| {
        match name {
            "manager" => *value = json!({ "systemd": "" }),
            "line" => *value = json!(""),
            "write-file" if value["path"].as_str().is_some_and(|path| !has_plain_text(path)) => {
                value["text"] = json!("")
            }
            _ => {}
        }
        true
    });
    serde_json::to_vec(&json).unwrap_or_default()
}

/// Any other file that a plan writes is a server's configuration.
pub(crate) fn has_plain_text(path: &str) -> bool {
    use crate::plan::run_files::{BEGUN, FINISHED, REJOINED, ROLLED_BACK};
    let name = path.rsplit('/').next().unwrap_or(path);
    let is_marker = name.contains(".quorate-")
        && name.rsplit('.').next().is_some_and(|end| [BEGUN, FINISHED, REJOINED, ROLLED_BACK].contains(&end));
    is_marker || ["myid", "node-id", "server_metadata.json"].iter().any(|own| name.starts_with(own))
}
