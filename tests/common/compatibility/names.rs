//! Turns output into the names that scripts rely on, one line for each, and finds those that are lost.

use super::release::{Invocation, Release, Unpacked};
use serde_json::Value;
use std::collections::BTreeSet;

pub type Names = BTreeSet<String>;

#[track_caller]
pub fn assert_nothing_lost(release: &Release, lost: &[String]) {
    assert!(lost.is_empty(), "lost since release {}:\n  {}", release.version, lost.join("\n  "));
}

pub fn find_lost_names(released: &Names, today: &Names) -> Vec<String> {
    released.difference(today).cloned().collect()
}

/// Runs the invocations again. Returns the exit codes and messages that differ, and the names that are lost.
pub fn find_lost_output(files: &Unpacked, invocations: &[Invocation]) -> Vec<String> {
    let mut released = Names::new();
    let mut today = Names::new();
    let mut lost = Vec::new();
    for invocation in invocations {
        let ran = files.replay(invocation);
        lost.extend(invocation.find_difference(&ran));
        add_output_names(invocation, &invocation.stdout, &mut released);
        add_output_names(invocation, &ran.stdout, &mut today);
    }
    lost.extend(find_lost_names(&released, &today));
    lost
}

fn add_output_names(invocation: &Invocation, stdout: &str, names: &mut Names) {
    if invocation.args.last().is_some_and(|format| format == "prometheus") {
        return add_metric_names(stdout, names);
    }
    // Text for people is no promise.
    let Ok(document) = serde_json::from_str::<Value>(stdout) else { return };
    if let [command, name] = invocation.args.as_slice()
        && command == "schema"
    {
        let mut walk = SchemaWalk { root: &document, open_references: Vec::new(), names };
        return walk.add_names(&document, &format!("schema {name} "));
    }
    // `snapshot save` prints its manifest, which has the current version of that stored format.
    let schema = match text(&document["schema"]) {
        manifest if manifest.starts_with("quorate.snapshot/") => "quorate.snapshot",
        other => other,
    };
    add_keys(&document, &format!("{schema} "), names);
    match schema.split('/').next() {
        Some("quorate.explain") => add_catalogue_names(&document, names),
        Some("quorate.runbooks") => {
            names.extend(items(&document["runbooks"]).map(|page| format!("runbook {}", text(&page["name"]))));
        }
        _ => {}
    }
}

pub fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

pub fn items(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

fn add_keys(value: &Value, path: &str, names: &mut Names) {
    for item in items(value) {
        add_keys(item, &format!("{path}[]"), names);
    }
    for (key, item) in value.as_object().into_iter().flatten() {
        let path = format!("{path}.{key}");
        // The keys of the evidence depend on the check, and the manual does not promise them.
        if !path.ends_with(".findings[].evidence") {
            add_keys(item, &path, names);
        }
        names.insert(path);
    }
}

fn add_catalogue_names(catalogue: &Value, names: &mut Names) {
    for check in items(&catalogue["checks"]) {
        let slug = text(&check["check"]);
        names.extend(items(&check["backends"]).map(|backend| format!("check {slug} of {}", text(backend))));
        for threshold in items(&check["thresholds"]) {
            names.insert(format!("policy.{} in {}", text(&threshold["key"]), text(&threshold["unit"])));
        }
    }
}

fn add_metric_names(page: &str, names: &mut Names) {
    for line in page.lines() {
        if let Some(name_and_type) = line.strip_prefix("# TYPE ") {
            names.insert(format!("metric {name_and_type}"));
        }
        let Some((name, labels)) = line.split_once('{').filter(|_| !line.starts_with('#')) else { continue };
        for (label, value) in labels.split("\",").filter_map(|pair| pair.split_once("=\"")) {
            names.insert(format!("metric {name} with label {label}"));
            // Alert rules select by these values.
            if label == "state" || label == "backend" {
                let value = value.split('"').next().unwrap_or_default();
                names.insert(format!("metric {name} with label {label}={value}"));
            }
        }
    }
}

/// Names a key by its path from the root, so that a type can be renamed or moved.
struct SchemaWalk<'a> {
    root: &'a Value,
    /// A type can contain itself.
    open_references: Vec<&'a str>,
    names: &'a mut Names,
}

impl<'a> SchemaWalk<'a> {
    fn add_names(&mut self, schema: &'a Value, path: &str) {
        if let Some(reference) = schema["$ref"].as_str().filter(|name| !self.open_references.contains(name)) {
            self.open_references.push(reference);
            self.add_names(self.root.pointer(&reference[1..]).expect("a definition"), path);
            self.open_references.pop();
        }
        for kind in items(&schema["type"]).chain([&schema["type"]]).filter_map(Value::as_str) {
            self.names.insert(format!("{path}: {kind}"));
        }
        for value in items(&schema["enum"]).chain(schema.get("const")) {
            self.names.insert(format!("{path} = {value}"));
        }
        for (key, property) in schema["properties"].as_object().into_iter().flatten() {
            self.names.insert(format!("{path}.{key}"));
            self.add_names(property, &format!("{path}.{key}"));
        }
        for (keyword, suffix) in [("items", "[]"), ("additionalProperties", ".*")] {
            if let Some(inner) = schema.get(keyword) {
                self.add_names(inner, &format!("{path}{suffix}"));
            }
        }
        for variant in ["oneOf", "anyOf", "allOf"].iter().flat_map(|keyword| items(&schema[keyword])) {
            self.add_names(variant, &format!("{path}{}", describe_tag(variant)));
        }
    }
}

/// Variants of an enum can have keys of the same name.
fn describe_tag(variant: &Value) -> String {
    let mut properties = variant["properties"].as_object().into_iter().flatten();
    let tag = properties.find_map(|(key, property)| Some(format!("({key}={})", property.get("const")?)));
    tag.unwrap_or_default()
}

/// Values of `released` that `today` lacks or has changed, but for those of the keys in `varying`.
pub fn find_changed_values(released: &Value, today: &Value, path: &str, varying: &[&str]) -> Vec<String> {
    match (released, today) {
        (Value::Object(old), Value::Object(_)) => {
            let kept = old.iter().filter(|(key, _)| !varying.contains(&key.as_str()));
            kept.flat_map(|(key, old)| {
                find_changed_values(old, &today[key], &format!("{path}.{key}"), varying)
            })
            .collect()
        }
        (Value::Array(old), Value::Array(new)) if old.len() == new.len() => (0..old.len())
            .flat_map(|at| find_changed_values(&old[at], &new[at], &format!("{path}[{at}]"), varying))
            .collect(),
        // The text of a reason has become its parts.
        (Value::String(_), Value::Object(new)) if let Some(Value::Array(parts)) = new.get("parts") => {
            let parts: Vec<&str> = parts.iter().filter_map(Value::as_str).collect();
            find_changed_values(released, &parts.join(": ").into(), path, varying)
        }
        _ if released == today => Vec::new(),
        _ => vec![format!("{path} is {today}, not {released}")],
    }
}
