//! Parts of sentences.

use crate::value::{format_bytes, format_millis};

/// `n1`, `n1 and n2`, `n1, n2 and n3`, or `7 members`.
pub(super) fn join_names(names: impl IntoIterator<Item: AsRef<str>>) -> String {
    const MOST: usize = 5;
    let names: Vec<String> = names.into_iter().map(|name| name.as_ref().to_owned()).collect();
    match names.split_last() {
        Some(_) if names.len() > MOST => format!("{} members", names.len()),
        Some((last, others @ [_, ..])) => format!("{} and {last}", others.join(", ")),
        _ => names.concat(),
    }
}

/// The word for one thing, or for several.
pub(super) fn agree(count: usize, one: &'static str, several: &'static str) -> &'static str {
    if count == 1 { one } else { several }
}

pub(super) fn count_times(count: u64) -> String {
    if count == 1 { "once".to_owned() } else { format!("{count} times") }
}

pub(super) fn format_wait(ms: f64) -> String {
    format_millis(if ms >= 10.0 { ms.round() } else { ms })
}

pub(super) fn format_size(bytes: f64) -> String {
    format_bytes(bytes as u64)
}

/// Where it is known, and much less than now.
pub(super) fn describe_usual(usual_ms: Option<f64>, now_ms: f64) -> String {
    usual_ms
        .filter(|usual| 3.0 * usual <= now_ms)
        .map(|usual| format!(" (usually {})", format_wait(usual)))
        .unwrap_or_default()
}

/// The subject of a sentence.
pub(super) fn name_client(client: Option<&String>) -> String {
    client.map_or_else(|| "a client".to_owned(), |client| format!("the client {client}"))
}
