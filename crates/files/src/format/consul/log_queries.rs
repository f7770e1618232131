//! What a recovery asks of a log store: which servers the cluster has, and whether a client has written.

use super::kinds::{
    CA_ROOT, DEREGISTER, FEATURE_GATE, INTENTION, KEY_VALUE, REGISTER, TRANSACTION, is_housekeeping,
    kind_label,
};
use crate::error::ErrorChain;
use crate::facts::{ConsulLog, ConsulStoredServer};
use crate::format::raft::configuration::read_last_configuration;
use crate::format::raft::log_entries::{StoredEntry, parse_change};
use crate::format::raft::log_store::{LogStore, read_sound_log};
use crate::format::raft::msgpack::{MsgpackError, MsgpackReader};
use std::collections::BTreeMap;

/// Raft's own type of an entry.
const COMMAND: u64 = 0;

/// A node name, an id or an address.
const MAX_NAME_BYTES: usize = 256;

/// An entry that may come from a client.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ConsulWrite {
    /// Several for a transaction.
    Keys(Vec<String>),
    /// A node in the catalog, with at most the service and the check that a leader gives to servers.
    Node { name: String, id: String },
    /// The type of the write, or what it changes.
    Other(String),
}

/// `each` sees the writes after the index, with their terms. Fails if the log is damaged.
pub fn read_log_writes(
    store: &LogStore<'_>,
    after: u64,
    each: &mut dyn FnMut(u64, ConsulWrite),
) -> Result<ConsulLog, ErrorChain> {
    read_sound_log(store, after, &mut |entry| {
        if let Some(write) = parse_write(entry) {
            each(entry.term.unwrap_or(u64::MAX), write);
        }
    })
}

/// The last configuration in the log, else that of the snapshot. A server has a name if the log has registered it.
pub fn read_log_servers(
    store: &LogStore<'_>,
    snapshot_index: u64,
    servers: Vec<ConsulStoredServer>,
) -> Result<Vec<ConsulStoredServer>, ErrorChain> {
    let mut servers = read_last_configuration(store, snapshot_index, servers)?;
    let mut by_id: BTreeMap<_, _> = servers.iter_mut().map(|server| (server.id.clone(), server)).collect();
    read_log_writes(store, 0, &mut |_, write| {
        if let ConsulWrite::Node { name, id } = write
            && let Some(server) = by_id.get_mut(&id)
        {
            server.name = Some(name);
        }
    })?;
    Ok(servers)
}

pub(super) fn parse_write(entry: &StoredEntry) -> Option<ConsulWrite> {
    let (kind, request) = entry.command.split_first().filter(|_| entry.kind == COMMAND)?;
    let kind = kind & 0x7f;
    let known = match kind {
        _ if entry.chunk => Some(ConsulWrite::Other("a large value".to_owned())),
        _ if is_housekeeping(kind) => return None,
        KEY_VALUE => parse_change(request).map(|(_, key)| ConsulWrite::Keys(vec![key])),
        TRANSACTION => parse_transaction(request).ok().flatten(),
        // For each certificate that the built-in CA signs, and when a leader has migrated the intentions.
        CA_ROOT if has_operation(request, "increment-provider-serial") => return None,
        INTENTION if has_operation(request, "delete-all") => return None,
        FEATURE_GATE if is_leaders_gate_update(request) => return None,
        REGISTER | DEREGISTER => parse_node(request).ok(),
        _ => None,
    };
    known.or_else(|| Some(ConsulWrite::Other(kind_label(kind))))
}

fn has_operation(mut request: &[u8], wanted: &str) -> bool {
    read_field(&mut MsgpackReader::new(&mut request), b"Op").is_ok_and(|operation| operation == wanted)
}

/// A leader writes the first policy, and later only the status (agent/consul/leader_feature_gate.go). A request that replaces
/// a policy is an operator's.
fn is_leaders_gate_update(mut request: &[u8]) -> bool {
    let mut has_policy = None;
    let mut replaced_index = None;
    let read = MsgpackReader::new(&mut request).read_map(&mut |reader, field| {
        match field {
            b"Policy" => has_policy = Some(reader.read_map(&mut |_, _| Ok(false))?.is_some()),
            b"ExpectedPolicyIndex" => replaced_index = reader.read_number()?,
            _ => return Ok(false),
        }
        Ok(true)
    });
    read.is_ok() && (has_policy == Some(false) || replaced_index == Some(0))
}

/// `None` if it has anything but operations on keys.
fn parse_transaction(mut request: &[u8]) -> Result<Option<ConsulWrite>, MsgpackError> {
    let mut keys = Vec::new();
    MsgpackReader::new(&mut request).read_map(&mut |reader, field| {
        if field == b"Ops" {
            reader.read_array(&mut |reader| read_operation(reader, &mut keys))?;
        }
        Ok(field == b"Ops")
    })?;
    let keys: Option<Vec<String>> = keys.into_iter().collect();
    Ok(keys.filter(|keys| !keys.is_empty()).map(ConsulWrite::Keys))
}

/// Adds its key, or `None`. An operation has a field for each kind, and all but one are nil.
fn read_operation(
    reader: &mut MsgpackReader<'_>,
    keys: &mut Vec<Option<String>>,
) -> Result<(), MsgpackError> {
    let read = reader.read_map(&mut |reader, kind| {
        let mut key = None;
        let fields = reader.read_map(&mut |reader, field| {
            if field == b"DirEnt" {
                key = Some(read_field(reader, b"Key")?);
            }
            Ok(field == b"DirEnt")
        })?;
        keys.extend(fields.map(|_| key.filter(|_| kind == b"KV")));
        Ok(true)
    });
    read.map(drop)
}

fn parse_node(mut request: &[u8]) -> Result<ConsulWrite, MsgpackError> {
    let mut name = String::new();
    let mut id = String::new();
    let mut is_plain = true;
    let is_built_in = |id: String| ["", "consul", "serfHealth"].contains(&id.as_str());
    MsgpackReader::new(&mut request).read_map(&mut |reader, field| {
        match field {
            b"Node" => name = reader.read_text(MAX_NAME_BYTES)?,
            b"ID" => id = reader.read_text(MAX_NAME_BYTES)?,
            b"Service" => is_plain &= is_built_in(read_field(reader, b"Service")?),
            b"Check" => is_plain &= is_built_in(read_field(reader, b"CheckID")?),
            b"Checks" => reader.read_array(&mut |reader| {
                is_plain &= is_built_in(read_field(reader, b"CheckID")?);
                Ok(())
            })?,
            b"ServiceID" | b"CheckID" => is_plain &= is_built_in(reader.read_text(MAX_NAME_BYTES)?),
            _ => return Ok(false),
        }
        Ok(true)
    })?;
    Ok(if is_plain {
        ConsulWrite::Node { name, id }
    } else {
        ConsulWrite::Other(format!("a service or check of {name}"))
    })
}

/// One text of the next map; empty if there is no such text.
pub(super) fn read_field(reader: &mut MsgpackReader<'_>, wanted: &[u8]) -> Result<String, MsgpackError> {
    let mut text = String::new();
    reader.read_map(&mut |reader, field| {
        if field == wanted {
            text = reader.read_text(MAX_NAME_BYTES)?;
        }
        Ok(field == wanted)
    })?;
    Ok(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_operators_feature_gate_is_a_write() {
        let is_write = |kind: u8, request: &[u8]| {
            parse_write(&StoredEntry { command: [&[kind], request].concat(), ..StoredEntry::default() })
                .is_some()
        };
        let encode = |index: u8, policy: &[u8]| {
            [b"\x83\xb3ExpectedPolicyIndex", &[index][..], b"\xa6Policy", policy, b"\xa6Status\x80"].concat()
        };
        let policy = b"\x81\xa8Settings\x80";
        // The high bit lets older servers ignore the entry.
        for kind in [45, 45 | 0x80] {
            assert!(!is_write(kind, &encode(0, policy)), "the first policy");
            assert!(!is_write(kind, &encode(9, b"\xc0")), "only the status");
            assert!(is_write(kind, &encode(9, policy)));
            assert!(is_write(kind, &encode(0, policy)[..30]), "cut off");
            assert!(is_write(kind, b"\x80"), "another layout");
        }
        assert!(!is_write(44, b"\x80"), "a leader's report of usage");
        assert!(is_write(46, &encode(0, policy)), "an unknown type");
    }
}
