//! Log entries as text, with the keys that they write.

use crate::facts::{EntryMark, KeyChange, LogEntry};
use crate::format::etcd::wal::{ConfChange, ConfChangeKind, EntryOperation, EntryStatus, ReplayedEntry};
use crate::value::format_hex;

/// Listed keys of one entry; a transaction can have 128 operations and more.
const MAX_KEYS: usize = 256;
/// Longer keys are truncated. etcd allows a megabyte.
const MAX_KEY_BYTES: usize = 1024;
/// Longer values are truncated.
const MAX_VALUE_BYTES: usize = 256;

/// How much of an entry is shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EntryDetail {
    /// Keys without values, because values can be secrets.
    Keys,
    Values,
}

pub fn describe_entry(entry: &ReplayedEntry, detail: EntryDetail) -> LogEntry {
    let mut keys = Vec::new();
    collect_key_changes(&entry.operation, detail, &mut keys);
    LogEntry {
        index: entry.index,
        term: entry.term,
        mark: convert_mark(entry.mark),
        kind: entry.operation.name().to_owned(),
        says: describe_operation(&entry.operation),
        keys,
        bytes: entry.bytes,
    }
}

/// Whether an operation can write a key that starts with `prefix`.
pub fn writes_prefix(operation: &EntryOperation, prefix: &[u8]) -> bool {
    operation.written_keys().into_iter().any(|(key, end)| match end {
        [] => key.starts_with(prefix),
        // One zero byte stands for all keys from this one on.
        [0] => key < prefix || key.starts_with(prefix),
        end => key.starts_with(prefix) || (key < prefix && prefix < end),
    })
}

pub(super) fn convert_mark(mark: EntryStatus) -> EntryMark {
    match mark {
        EntryStatus::Applied => EntryMark::Applied,
        EntryStatus::Committed => EntryMark::Committed,
        EntryStatus::Uncertain => EntryMark::Uncertain,
        EntryStatus::Overwritten => EntryMark::Overwritten,
    }
}

/// The word of the JSON contract.
pub(super) fn change_name(kind: ConfChangeKind) -> &'static str {
    match kind {
        ConfChangeKind::Add => "add",
        ConfChangeKind::Remove => "remove",
        ConfChangeKind::Update => "update",
        ConfChangeKind::AddLearner => "add-learner",
        ConfChangeKind::Promote => "promote",
        ConfChangeKind::Other => "other",
    }
}

fn collect_key_changes(operation: &EntryOperation, detail: EntryDetail, into: &mut Vec<KeyChange>) {
    if into.len() >= MAX_KEYS {
        return;
    }
    match operation {
        EntryOperation::Put { key, value, .. } => into.push(KeyChange {
            change: "put".to_owned(),
            key: format_key(key),
            range_end: None,
            value_bytes: Some(value.len() as u64),
            value: (detail == EntryDetail::Values).then(|| format_value(value)),
        }),
        EntryOperation::Delete { key, range_end } => into.push(KeyChange {
            change: "delete".to_owned(),
            key: format_key(key),
            range_end: (!range_end.is_empty()).then(|| format_key(range_end)),
            value_bytes: None,
            value: None,
        }),
        EntryOperation::Txn { success, failure, .. } => {
            success.iter().chain(failure).for_each(|inner| collect_key_changes(inner, detail, into));
        }
        _ => {}
    }
}

/// Text as it is, other bytes as hex. The renderers escape control characters.
fn format_key(key: &[u8]) -> String {
    truncate_bytes(key, MAX_KEY_BYTES)
}

fn format_value(value: &[u8]) -> String {
    truncate_bytes(value, MAX_VALUE_BYTES)
}

/// At most `most` bytes, cut between characters so that text stays text.
fn truncate_bytes(bytes: &[u8], most: usize) -> String {
    if bytes.len() <= most {
        return text_or_hex(bytes);
    }
    let end = (most - 3..=most).rev().find(|end| std::str::from_utf8(&bytes[..*end]).is_ok());
    format!("{}...", text_or_hex(&bytes[..end.unwrap_or(most)]))
}

fn text_or_hex(bytes: &[u8]) -> String {
    match std::str::from_utf8(bytes) {
        Ok(text) => text.to_owned(),
        Err(_) => format!("0x{}", format_hex(bytes)),
    }
}

fn describe_operation(operation: &EntryOperation) -> String {
    match operation {
        EntryOperation::Empty => "empty entry of a new leader".to_owned(),
        EntryOperation::Put { key, value, lease, keeps_value, keeps_lease } => {
            let value =
                if *keeps_value { "its old value".to_owned() } else { format_bytes(value.len() as u64) };
            let lease = match (keeps_lease, lease) {
                (true, _) => ", its old lease".to_owned(),
                (false, 0) => String::new(),
                (false, lease) => format!(", lease {lease:x}"),
            };
            format!("put {} ({value}{lease})", format_key(key))
        }
        EntryOperation::Delete { key, range_end } => format!("delete {}", describe_range(key, range_end)),
        EntryOperation::Range { key, range_end } => format!("read {}", describe_range(key, range_end)),
        EntryOperation::Txn { compares, success, failure } => describe_txn(compares.len(), success, failure),
        EntryOperation::Compaction { revision } => format!("compact up to revision {revision}"),
        EntryOperation::LeaseGrant { id, ttl } => format!("grant lease {id:x} for {ttl} s"),
        EntryOperation::LeaseRevoke { id } => format!("revoke lease {id:x} and delete its keys"),
        EntryOperation::LeaseCheckpoint { leases } => format!("record the remaining TTL of {leases} leases"),
        EntryOperation::Alarm { action, member, alarm } => {
            format!("{action} alarm {alarm} of {}", member_or_all(*member))
        }
        EntryOperation::Auth { action, name, role } => [action, name.as_str(), role]
            .into_iter()
            .filter(|word| !word.is_empty())
            .collect::<Vec<_>>()
            .join(" "),
        EntryOperation::ClusterVersion { version } => format!("set the cluster version to {version}"),
        EntryOperation::MemberAttributes { member, name, client_urls } => {
            format!("member {member:x} is {name} at {}", client_urls.join(", "))
        }
        EntryOperation::Downgrade { enabled: true, version } => format!("start a downgrade to {version}"),
        EntryOperation::Downgrade { enabled: false, .. } => "end a downgrade".to_owned(),
        EntryOperation::ConfChange { changes } => {
            changes.iter().map(describe_conf_change).collect::<Vec<_>>().join("; ")
        }
        EntryOperation::V2 { method, path, value_bytes } => {
            format!("v2 {method} {path} ({})", format_bytes(*value_bytes))
        }
        EntryOperation::Unknown { why } => format!("not decoded: {why}"),
    }
}

fn describe_txn(compares: usize, success: &[EntryOperation], failure: &[EntryOperation]) -> String {
    let list = |operations: &[EntryOperation]| {
        let listed: Vec<String> = operations.iter().take(8).map(describe_operation).collect();
        let more = operations.len().saturating_sub(listed.len());
        let more = if more > 0 { format!(" and {more} more") } else { String::new() };
        if listed.is_empty() { "nothing".to_owned() } else { listed.join(", ") + &more }
    };
    if compares == 0 {
        return list(success);
    }
    let comparisons =
        if compares == 1 { "1 comparison holds".to_owned() } else { format!("{compares} comparisons hold") };
    format!("if {comparisons}: {}; else: {}", list(success), list(failure))
}

fn describe_conf_change(change: &ConfChange) -> String {
    let what = match change.change {
        ConfChangeKind::Add => "add voter",
        ConfChangeKind::Remove => "remove member",
        ConfChangeKind::Update => "change the peer URLs of",
        ConfChangeKind::AddLearner => "add learner",
        ConfChangeKind::Promote => "promote to voter",
        ConfChangeKind::Other => "change in an unknown way",
    };
    let about = change.about.as_ref().map_or_else(String::new, |about| {
        let parts = [about.name.clone(), about.peer_urls.join(", ")];
        let parts: Vec<String> = parts.into_iter().filter(|part| !part.is_empty()).collect();
        if parts.is_empty() { String::new() } else { format!(" ({})", parts.join(" at ")) }
    });
    format!("{what} {:x}{about}", change.member)
}

fn describe_range(key: &[u8], end: &[u8]) -> String {
    match end {
        [] => format_key(key),
        [0] => format!("everything from {}", format_key(key)),
        end if is_prefix_range(key, end) => format!("everything under {}", format_key(key)),
        end => format!("from {} to before {}", format_key(key), format_key(end)),
    }
}

/// Whether a range is that of a prefix: its end is the key with its last byte raised.
fn is_prefix_range(key: &[u8], end: &[u8]) -> bool {
    let kept = key.iter().rposition(|byte| *byte < 0xff).map(|at| &key[..=at]);
    kept.and_then(<[u8]>::split_last).is_some_and(|(last, head)| end == [head, &[last + 1]].concat())
}

fn member_or_all(member: u64) -> String {
    if member == 0 { "all members".to_owned() } else { format!("member {member:x}") }
}

fn format_bytes(count: u64) -> String {
    if count == 1 { "1 byte".to_owned() } else { format!("{count} bytes") }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn put(key: &str, value: &[u8]) -> EntryOperation {
        let (key, value) = (key.as_bytes().to_vec(), value.to_vec());
        EntryOperation::Put { key, value, lease: 0, keeps_value: false, keeps_lease: false }
    }

    fn delete(key: &str, end: &[u8]) -> EntryOperation {
        EntryOperation::Delete { key: key.as_bytes().to_vec(), range_end: end.to_vec() }
    }

    #[test]
    fn descriptions_contain_keys_but_no_values() {
        let txn = EntryOperation::Txn {
            compares: Vec::new(),
            success: vec![put("/a", b"secret")],
            failure: Vec::new(),
        };
        assert_eq!(describe_operation(&txn), "put /a (6 bytes)");
        assert_eq!(describe_operation(&delete("/a/", b"/a0")), "delete everything under /a/");
        assert_eq!(describe_operation(&delete("/a", b"\0")), "delete everything from /a");
        assert_eq!(describe_operation(&delete("/a", b"")), "delete /a");
        assert_eq!(describe_operation(&delete("/a", b"/c")), "delete from /a to before /c");
        let mut keys = Vec::new();
        collect_key_changes(&txn, EntryDetail::Keys, &mut keys);
        assert_eq!((keys[0].value_bytes, keys[0].value.as_deref()), (Some(6), None));
    }

    #[test]
    fn values_are_cut_between_characters() {
        assert_eq!(format_value(b"short"), "short");
        let long = "é".repeat(400);
        assert_eq!(format_value(long.as_bytes()), format!("{}...", "é".repeat(128)));
        assert_eq!(format_value(&[0xff, 0]), "0xff00");
    }

    #[test]
    fn a_range_touches_what_it_covers() {
        assert!(writes_prefix(&put("/a/b", b""), b"/a/"));
        assert!(!writes_prefix(&put("/b", b""), b"/a/"));
        assert!(writes_prefix(&delete("/", b"0"), b"/a/"));
        assert!(writes_prefix(&delete("", b"\0"), b"/a/"));
        assert!(!writes_prefix(&delete("/b", b"/c"), b"/a/"));
        assert!(writes_prefix(&delete("/a/x", b"/a/y"), b"/a/"));
    }
}
