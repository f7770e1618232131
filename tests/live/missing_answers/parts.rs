//! The parts of an answer: the fields of JSON, the families of metrics, and the lines of ZooKeeper's words.

use serde_json::Value;

/// Above every threshold, and small enough for a duration or a time.
const LARGE: u64 = 2_000_000_000;

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Change {
    Remove,
    Rename,
    /// Makes each number and duration large, and each switch true.
    Raise,
    /// Makes them zero and false.
    Lower,
}

/// Is asked for each part by its name.
pub(super) type Choice<'a> = dyn FnMut(&str) -> Option<Change> + 'a;

/// Protobuf has no missing fields, and neither has the protocol of ZooKeeper. So a binary answer has no parts.
pub(super) fn change_parts(body: &[u8], choose: &mut Choice<'_>) -> Vec<u8> {
    match (serde_json::from_slice::<Value>(body), str::from_utf8(body)) {
        (Ok(mut json), _) => {
            change_json(&mut json, "", choose);
            json.to_string().into_bytes()
        }
        (_, Ok(text)) if !text.contains('\0') => {
            text.lines().filter_map(|line| change_line(line, text, choose)).collect::<String>().into_bytes()
        }
        _ => body.to_vec(),
    }
}

fn change_json(json: &mut Value, path: &str, choose: &mut Choice<'_>) {
    match json {
        Value::Object(fields) => {
            for (name, mut value) in std::mem::take(fields) {
                let is_member_id = name.len() > 12 && name.bytes().all(|digit| digit.is_ascii_hexdigit());
                let path = format!("{path}.{}", if is_member_id { "ID" } else { &name });
                let change = choose(&path);
                match change {
                    Some(Change::Remove) => continue,
                    Some(change) => change_values(&mut value, change),
                    None => change_json(&mut value, &path, choose),
                }
                fields.insert(if change == Some(Change::Rename) { name + "_new" } else { name }, value);
            }
        }
        Value::Array(items) => items.retain_mut(|item| {
            // A metric of Consul or Vault.
            let family = item["Name"].as_str().filter(|_| item.get("Labels").is_some()).map(str::to_owned);
            let change = family.as_ref().and_then(|family| choose(&format!("{path}[{family}]")));
            match change {
                Some(Change::Rename) => item["Name"] = family.map(|family| family + "_new").into(),
                Some(change) => change_values(item, change),
                None => change_json(item, &format!("{path}[]"), choose),
            }
            change != Some(Change::Remove)
        }),
        _ => {}
    }
}

fn change_values(json: &mut Value, change: Change) {
    match json {
        _ if matches!(change, Change::Remove | Change::Rename) => {}
        Value::Object(fields) => fields.values_mut().for_each(|value| change_values(value, change)),
        Value::Array(items) => items.iter_mut().for_each(|value| change_values(value, change)),
        Value::Bool(switch) => *switch = change == Change::Raise,
        Value::Number(number) => *number = if change == Change::Raise { LARGE } else { 0 }.into(),
        Value::String(text) => *text = change_text(text, change),
        Value::Null => {}
    }
}

fn change_text(text: &str, change: Change) -> String {
    let is_raised = change == Change::Raise;
    let number = if is_raised { LARGE } else { 0 };
    match text {
        "true" | "false" => is_raised.to_string(),
        _ if text.parse::<f64>().is_ok() => number.to_string(),
        _ if text.starts_with(|first: char| first.is_ascii_digit()) && text.ends_with('s') => {
            format!("{number}ms")
        }
        _ => text.to_owned(),
    }
}

/// A line of Prometheus, `mntr`, `conf` or `srvr`.
fn change_line(line: &str, page: &str, choose: &mut Choice<'_>) -> Option<String> {
    let end = line.find(['{', '\t', '=', ':']).or(line.find(' ')).filter(|_| !line.starts_with('#'));
    let Some((name, rest)) = end.map(|end| line.split_at(end)) else { return Some(format!("{line}\n")) };
    let family = ["_bucket", "_sum", "_count"].iter().find_map(|end| name.strip_suffix(end)).unwrap_or(name);
    // Some plain counters end like the count of a summary.
    let family = if family != name && page.contains(&format!("{family}_sum")) { family } else { name };
    let (start, value) = line.split_at(line.rfind([' ', '\t', '=']).map_or(0, |at| at + 1));
    let is_bucket = name.ends_with("_bucket");
    Some(match choose(&format!(".{family}")) {
        Some(Change::Remove) => return None,
        Some(Change::Rename) => format!("new_{name}{rest}\n"),
        // All samples of a histogram are then above its last limit.
        Some(Change::Raise) if is_bucket && !rest.contains("+Inf") => format!("{start}0\n"),
        Some(Change::Raise) if family != name && !name.ends_with("_sum") => {
            format!("{line}\n")
        }
        Some(change) => format!("{start}{}\n", change_text(value, change)),
        None => format!("{line}\n"),
    })
}
