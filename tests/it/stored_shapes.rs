//! The shape of a stored format is pinned to its version in `tests/formats/`: names and types, one line for each type or
//! variant. `QUORATE_BLESS=1` writes the file of a new version, and never changes one that exists.

use crate::common::Home;
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::Path;

/// Older readers reject unknown fields.
const STRICT: &str = "Only the new name of a Rust type may be edited in the pinned file.";
/// Older readers skip unknown fields.
const LENIENT: &str = "A new field that older readers can skip, and that old files may lack, needs no new version: edit \
                       the pinned file, as for the new name of a Rust type.";

fn describe_type(schema: &Value) -> String {
    if let Some(target) = schema["$ref"].as_str() {
        return target.trim_start_matches("#/$defs/").to_owned();
    }
    let mut parts = Vec::new();
    if let Some(fields) = schema["properties"].as_object() {
        let is_required =
            |name: &str| schema["required"].as_array().is_some_and(|all| all.contains(&name.into()));
        let describe = |(name, field): (&String, &Value)| {
            format!("{name}{}: {}", if is_required(name) { "" } else { "?" }, describe_type(field))
        };
        let mut fields: Vec<String> = fields.iter().map(describe).collect();
        fields.sort();
        parts.push(format!("{{{}}}", fields.join(", ")));
    } else if schema["additionalProperties"].is_object() {
        parts.push(format!("{{*: {}}}", describe_type(&schema["additionalProperties"])));
    } else if let Some(items) = schema["prefixItems"].as_array() {
        parts.push(format!("({})", items.iter().map(describe_type).collect::<Vec<_>>().join(", ")));
    } else if schema["items"].is_object() {
        parts.push(format!("[{}]", describe_type(&schema["items"])));
    }
    parts.extend(list_variants(schema));
    match &schema["type"] {
        Value::String(name) if parts.is_empty() => parts.push(name.clone()),
        Value::Array(names) if parts.is_empty() => {
            parts.extend(names.iter().filter_map(Value::as_str).map(str::to_owned))
        }
        Value::Array(names) if names.contains(&"null".into()) => parts.push("null".into()),
        _ => {}
    }
    parts.join("|")
}

fn list_variants(schema: &Value) -> Vec<String> {
    let list = |key: &str| schema[key].as_array().into_iter().flatten();
    let constants = list("enum").chain(schema.get("const")).map(Value::to_string);
    constants.chain(list("oneOf").chain(list("anyOf")).map(describe_type)).collect()
}

fn read_shape(name: &str) -> BTreeSet<String> {
    let schema = Home::new().run(&["schema", name]).exits(0).json();
    let types =
        schema["$defs"].as_object().into_iter().flatten().map(|(name, schema)| (name.as_str(), schema));
    let mut lines = BTreeSet::new();
    for (name, schema) in types.chain([(schema["title"].as_str().expect("a title"), &schema)]) {
        let variants = list_variants(schema);
        let is_enum = !variants.is_empty() && schema.get("properties").is_none();
        let shapes = if is_enum { variants } else { vec![describe_type(schema)] };
        lines.extend(shapes.iter().map(|shape| format!("{name} {shape}")));
    }
    lines
}

/// `constant` is the name of the constant that has the version, which is the end of `schema`.
#[track_caller]
fn assert_pinned(shape: &BTreeSet<String>, schema: &str, constant: &str, exception: &str) {
    let file = format!("tests/formats/{}.txt", schema.trim_start_matches("quorate.").replace('/', "-"));
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(&file);
    if !path.exists() && crate::common::variable("QUORATE_BLESS").as_deref() == Some("1") {
        std::fs::write(&path, shape.iter().map(|line| format!("{line}\n")).collect::<String>())
            .expect("written");
    }
    assert!(path.exists(), "{file} is missing: run this test with QUORATE_BLESS=1 to write it");
    let text = std::fs::read_to_string(&path).expect("readable");
    let pinned: BTreeSet<String> = text.lines().map(str::to_owned).collect();
    let removed = pinned.difference(shape).map(|line| format!("- {line}\n"));
    let changes: String =
        removed.chain(shape.difference(&pinned).map(|line| format!("+ {line}\n"))).collect();
    assert!(
        changes.is_empty(),
        "{schema} differs from {file}:\n{changes}\
         Raise the version in {constant}, keep the old version readable, and run this test with QUORATE_BLESS=1. If no \
         release has this version yet, delete {file} instead of raising it. {exception} See docs/development/formats.md."
    );
}

#[test]
fn plans_and_journals_have_the_shape_of_their_version() {
    let plan = read_shape("plan");
    assert_pinned(&plan, quorate::plan::PLAN_SCHEMA, "PLAN_SCHEMA", STRICT);
    let records = &read_shape("recover-journal") - &plan;
    let version = quorate::plan::journal_version::JOURNAL_FORMAT.version();
    assert_pinned(&records, &format!("journal/v{version}"), "JOURNAL_FORMAT", STRICT);
}

#[test]
fn manifests_drills_and_labs_have_the_shape_of_their_version() {
    for (name, schema, constant) in [
        ("snapshot", quorate::offline::MANIFEST_SCHEMA, "MANIFEST_SCHEMA"),
        ("drill", quorate::drill::report::SCHEMA, "drill::report::SCHEMA"),
        ("lab", quorate::lab::state::SCHEMA, "lab::state::SCHEMA"),
    ] {
        assert_pinned(&read_shape(name), schema, constant, LENIENT);
    }
}
