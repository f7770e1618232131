//! Plays back the logs, transaction by transaction.

use super::layout::{self, ZookeeperLayout};
use super::start_files::ServerConfig;
use super::{file_name, format_time};
use crate::facts::ZookeeperFilesKind;
use crate::files::FileSource;
use crate::format::source::printable_key;
use crate::format::zookeeper::{LogReader, LogRecord, TxnKind, TxnOperation, Zxid};
use crate::offline::recognise::{Unrecognised, unexpected_content, unreadable_path};
use crate::value::format_bytes;
use schemars::JsonSchema;
use serde::Serialize;
use std::io;
use std::path::{Path, PathBuf};

/// Operations of one transaction that are listed.
const MAX_OPERATIONS: usize = 100;

/// A line of `quorate inspect --log -o json` on logs of ZooKeeper.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ZookeeperLogLine {
    /// `quorate.inspect-zookeeper-log/v1`.
    pub schema: &'static str,
    /// Its id, hex.
    pub zxid: String,
    /// When the leader received it, RFC 3339 UTC.
    pub time: Option<String>,
    /// Session that requested it, hex.
    pub session: String,
    /// Its type, such as `set-data`; `too-long` above 4 MiB, where it is not decoded.
    pub r#type: &'static str,
    /// Description of the transaction.
    pub says: String,
    /// Its operations: of a `multi` all of them, else the one.
    pub operations: Vec<ZookeeperOperation>,
    /// Number of further operations.
    pub more_operations: usize,
    /// The digest of the tree after it, hex; 3.6 and later.
    pub digest: Option<String>,
    /// The file.
    pub file: String,
    /// Offset of the record in the file.
    pub offset: u64,
}

/// One operation of a transaction.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ZookeeperOperation {
    /// Its type.
    pub r#type: &'static str,
    /// The node, if there is one.
    pub path: Option<String>,
    /// Size of the new value in bytes, if there is one.
    pub value_bytes: Option<u64>,
    /// Timeout or time to live in milliseconds, or the code of an error.
    pub number: Option<i64>,
}

/// How the logs end.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct LogEnding {
    /// Each with file and location.
    pub damages: Vec<String>,
    /// Incomplete records at the end of a file.
    pub torn: Vec<String>,
}

/// Reads the logs at `path` in their order, from the one that holds the transaction `from` on; `each` sees file and record
/// and says whether to go on.
///
/// # Errors
/// There is no log there, or one cannot be opened.
pub fn play_back_logs(
    path: &Path,
    log_dir: Option<&Path>,
    from: u64,
    each: &mut dyn FnMut(&str, &LogRecord) -> bool,
) -> Result<LogEnding, Unrecognised> {
    let mut logs: Vec<(Zxid, PathBuf)> = if path.is_dir() {
        ZookeeperLayout::locate(path, log_dir)?.logs
    } else if let Some(config) = ServerConfig::read(path)? {
        ZookeeperLayout::locate(&config.data_dir, log_dir.or(config.log_dir.as_deref()))?.logs
    } else if layout::detect_file_kind(path)? == ZookeeperFilesKind::Log {
        vec![(Zxid(0), path.to_owned())]
    } else {
        return Err(unexpected_content(
            path,
            "a snapshot, which has no log in it",
            Some("a log.ZXID, or a dataDir"),
        ));
    };
    if logs.is_empty() {
        return Err(unexpected_content(
            path,
            "a directory without a log",
            Some("the dataLogDir, or --wal-dir DIR beside it"),
        ));
    }
    let first = logs.iter().rposition(|(zxid, _)| zxid.0 <= from).unwrap_or(0);
    let mut ending = LogEnding::default();
    for (_, path) in logs.drain(first..) {
        let source = match FileSource::open(&path) {
            Ok(source) => source,
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            Err(error) => return Err(unreadable_path(&path, error)),
        };
        if !play_back_log(&source, &file_name(&path), &mut ending, each) {
            break;
        }
    }
    Ok(ending)
}

fn play_back_log(
    source: &FileSource,
    file: &str,
    ending: &mut LogEnding,
    each: &mut dyn FnMut(&str, &LogRecord) -> bool,
) -> bool {
    let mut reader = match LogReader::open(source) {
        Ok((reader, _)) => reader,
        Err(damage) => {
            ending.damages.push(format!("{file}, {damage}"));
            return true;
        }
    };
    while let Some(next) = reader.next_record() {
        match next {
            Ok(record) => {
                if !each(file, &record) {
                    return false;
                }
            }
            Err(damage) => ending.damages.push(format!("{file}, {damage}")),
        }
    }
    if let Some(at) = reader.ending().torn {
        ending.torn.push(format!("{file} ends in an incomplete record, offset {at}"));
    }
    true
}

/// Whether an operation, or one in it, changes a node with this prefix.
pub fn is_on_prefix(operation: &TxnOperation, prefix: &[u8]) -> bool {
    let on = |path: &[u8]| !path.is_empty() && path.starts_with(prefix);
    on(&operation.path) || operation.more_parts > 0 || operation.parts.iter().any(|part| on(&part.path))
}

/// A record as a line.
pub fn describe_record(file: &str, record: &LogRecord) -> ZookeeperLogLine {
    let header = &record.header;
    let operation = record.txn.as_ref().map(|txn| &txn.operation);
    let parts: &[TxnOperation] = match operation {
        Some(operation) if !operation.parts.is_empty() => &operation.parts,
        Some(operation) => std::slice::from_ref(operation),
        None => &[],
    };
    let told = |operation: &TxnOperation| ZookeeperOperation {
        r#type: operation.kind.name(),
        path: (!operation.path.is_empty()).then(|| printable_key(&operation.path)),
        value_bytes: operation.value,
        number: operation.number,
    };
    let more = operation.map_or(0, |operation| operation.more_parts);
    let digest = record.txn.as_ref().and_then(|txn| txn.digest);
    ZookeeperLogLine {
        schema: "quorate.inspect-zookeeper-log/v1",
        zxid: header.zxid.to_string(),
        time: format_time(header.time_ms),
        session: format!("0x{:x}", header.session),
        r#type: operation.map_or("too-long", |operation| operation.kind.name()),
        says: operation
            .map_or_else(|| format!("{} bytes, not taken apart", record.length), describe_operation),
        operations: parts.iter().take(MAX_OPERATIONS).map(told).collect(),
        more_operations: parts.len().saturating_sub(MAX_OPERATIONS) + more,
        digest: digest.map(|digest| format!("{:x}", digest.value)),
        file: file.to_owned(),
        offset: record.offset,
    }
}

/// Operations that a sentence names.
const MAX_NAMED_OPERATIONS: usize = 6;

fn describe_operation(operation: &TxnOperation) -> String {
    let name = operation.kind.name();
    let parts: Vec<String> =
        operation.parts.iter().take(MAX_NAMED_OPERATIONS).map(describe_operation).collect();
    let more = operation.parts.len().saturating_sub(MAX_NAMED_OPERATIONS) + operation.more_parts;
    let more = if more > 0 { format!(", {more} more") } else { String::new() };
    let value = operation.value.map_or_else(String::new, |bytes| format!(" ({})", format_bytes(bytes)));
    match (operation.kind, operation.number) {
        // One operation that failed fails them all, also those before it.
        (TxnKind::Multi, _) if operation.parts.iter().any(|part| part.kind == TxnKind::Error) => {
            format!("{name} that failed: {}{more}", parts.join(", "))
        }
        (TxnKind::Multi, _) => format!("{name}: {}{more}", parts.join(", ")),
        (TxnKind::CloseSession, _) if !parts.is_empty() => {
            format!("{name}, with {}{more}", parts.join(", "))
        }
        (TxnKind::CreateSession, Some(timeout)) => format!("{name} with a timeout of {timeout} ms"),
        (TxnKind::CreateTtl, Some(ttl)) => {
            format!("{name} {}{value} for {ttl} ms", printable_key(&operation.path))
        }
        (TxnKind::Error, Some(code)) => format!("{name} {code}"),
        _ if operation.path.is_empty() => name.to_owned(),
        _ => format!("{name} {}{value}", printable_key(&operation.path)),
    }
}
