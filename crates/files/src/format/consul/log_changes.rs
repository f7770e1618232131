//! What each entry of a log changes, without its values.

use super::kinds::{DEREGISTER, KEY_VALUE, REGISTER, TRANSACTION};
use super::log_queries::read_field;
use crate::format::raft::log_entries::StoredEntry;
use crate::format::raft::log_store::{LogStore, read_log_entries, scan_log_entries};
use crate::format::raft::msgpack::{MsgpackError, MsgpackReader};
use crate::format::source::Damages;
use schemars::JsonSchema;
use serde::Serialize;

const MAX_NAME_BYTES: usize = 256;
/// Consul allows 128 operations in a transaction.
const MAX_CHANGES: usize = 128;

/// One entry of Raft's log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ConsulEntry {
    /// Its place in the log.
    pub index: u64,
    /// The term in which it was written.
    pub term: u64,
    /// In lower case, such as `kvs`, `register` or `session`.
    pub r#type: String,
    /// Size of its command.
    pub bytes: u64,
    /// For keys and the catalog; else empty.
    pub changes: Vec<ConsulChange>,
}

/// One operation of an entry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ConsulChange {
    /// Such as `set`, `delete-tree`, `lock` or `register`.
    pub operation: String,
    /// A key, or `(service)/NAME`, `(service)/NAME/CHECK`, `(check)/ID` or `(node)/NAME`.
    pub key: String,
}

impl ConsulChange {
    pub fn is_deletion(&self) -> bool {
        self.operation.starts_with("delete") || self.operation == "deregister"
    }
}

/// The entries after the index, in order.
pub fn play_back_entries(store: &LogStore<'_>, after: u64, each: &mut dyn FnMut(ConsulEntry)) -> Damages {
    read_log_entries(store, after, &mut |entry| each(describe_entry(entry))).1
}

/// Visits the log entries that can be read while a server writes, in no order.
pub fn scan_recent_entries(store: &LogStore<'_>, after: u64, each: &mut dyn FnMut(ConsulEntry)) {
    scan_log_entries(store, after, &mut |entry| each(describe_entry(entry)));
}

fn describe_entry(entry: &StoredEntry) -> ConsulEntry {
    let mut changes = Vec::new();
    if let Some((kind, mut request)) = entry.command.split_first().filter(|_| entry.kind == 0 && !entry.chunk)
    {
        let reader = &mut MsgpackReader::new(&mut request);
        // An entry that cannot be taken apart still has its type and its size.
        let _ = match kind & 0x7f {
            KEY_VALUE => read_key_change(reader, &mut changes),
            TRANSACTION => read_transaction(reader, &mut changes),
            REGISTER => read_catalog_change("register", reader, &mut changes),
            DEREGISTER => read_catalog_change("deregister", reader, &mut changes),
            _ => Ok(()),
        };
    }
    ConsulEntry {
        index: entry.index.unwrap_or_default(),
        term: entry.term.unwrap_or_default(),
        r#type: entry.name_kind().to_lowercase(),
        bytes: entry.command.len() as u64,
        changes,
    }
}

fn read_key_change(
    reader: &mut MsgpackReader<'_>,
    changes: &mut Vec<ConsulChange>,
) -> Result<(), MsgpackError> {
    let (mut operation, mut key) = (String::new(), None);
    reader.read_map(&mut |reader, field| {
        match field {
            b"Op" | b"Verb" => operation = reader.read_text(MAX_NAME_BYTES)?,
            b"DirEnt" => key = Some(read_field(reader, b"Key")?),
            b"Node" => key = key.take().or(Some(format!("(node)/{}", read_field(reader, b"Node")?))),
            b"Service" => key = Some(format!("(service)/{}", read_field(reader, b"Service")?)),
            b"Check" => key = Some(format!("(check)/{}", read_field(reader, b"CheckID")?)),
            _ => return Ok(false),
        }
        Ok(true)
    })?;
    changes.extend(key.filter(|_| changes.len() < MAX_CHANGES).map(|key| ConsulChange { operation, key }));
    Ok(())
}

/// An operation has a field for each kind, and all but one are nil.
fn read_transaction(
    reader: &mut MsgpackReader<'_>,
    changes: &mut Vec<ConsulChange>,
) -> Result<(), MsgpackError> {
    let read = reader.read_map(&mut |reader, field| {
        if field == b"Ops" {
            reader.read_array(&mut |reader| {
                reader.read_map(&mut |reader, _| read_key_change(reader, changes).map(|()| true)).map(drop)
            })?;
        }
        Ok(field == b"Ops")
    });
    read.map(drop)
}

fn read_catalog_change(
    operation: &str,
    reader: &mut MsgpackReader<'_>,
    changes: &mut Vec<ConsulChange>,
) -> Result<(), MsgpackError> {
    let [mut node, mut service, mut check] = [const { String::new() }; 3];
    reader.read_map(&mut |reader, field| {
        match field {
            b"Node" => node = reader.read_text(MAX_NAME_BYTES)?,
            b"Service" => service = read_field(reader, b"Service")?,
            b"ServiceID" => service = reader.read_text(MAX_NAME_BYTES)?,
            b"Check" => check = read_field(reader, b"CheckID")?,
            b"CheckID" => check = reader.read_text(MAX_NAME_BYTES)?,
            _ => return Ok(false),
        }
        Ok(true)
    })?;
    let key = match (service.as_str(), check.as_str()) {
        ("", "") => format!("(node)/{node}"),
        ("", _) => format!("(check)/{check}"),
        (_, "") => format!("(service)/{service}"),
        _ => format!("(service)/{service}/{check}"),
    };
    changes.push(ConsulChange { operation: operation.to_owned(), key });
    Ok(())
}
