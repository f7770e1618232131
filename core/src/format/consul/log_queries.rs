//! What a recovery asks of a `raft.db`: which servers the cluster has, and whether a client has written.

use super::kinds::{DEREGISTER, KEY_VALUE, REGISTER, is_housekeeping, kind_label};
use super::log_store::{StoredEntry, parse_change, read_log_entries};
use super::msgpack::{MsgpackError, MsgpackReader};
use crate::facts::{ConsulLog, ConsulStoredServer};
use crate::format::bbolt::Database;
use std::collections::BTreeMap;

/// Raft's own types of entries.
const COMMAND: u64 = 0;
const CONFIGURATION: u64 = 5;
/// A node name, an id or an address.
const MAX_NAME_BYTES: usize = 256;
/// More servers in one configuration are not believed.
const MAX_SERVERS: usize = 256;

/// An entry that may come from a client.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ConsulWrite {
    Key(String),
    /// In the catalog: the node, its services or its checks.
    Node {
        name: String,
        id: String,
    },
    /// The name of its type.
    Other(String),
}

/// `each` sees the writes after the index, with their terms. Fails if the log is damaged.
pub fn read_log_writes(
    database: &Database<'_>,
    after: u64,
    each: &mut dyn FnMut(u64, ConsulWrite),
) -> Result<ConsulLog, String> {
    read_sound_log(database, after, &mut |entry| {
        if let Some(write) = parse_write(entry) {
            each(entry.term.unwrap_or(u64::MAX), write);
        }
    })
}

/// The last configuration in the log, else that of the snapshot. A server has a name if the log has registered it.
pub fn read_log_servers(
    database: &Database<'_>,
    snapshot_index: u64,
    mut servers: Vec<ConsulStoredServer>,
) -> Result<Vec<ConsulStoredServer>, String> {
    read_sound_log(database, snapshot_index, &mut |entry| {
        if entry.kind == CONFIGURATION {
            servers = parse_configuration(&entry.command).unwrap_or_default();
        }
    })?;
    let mut by_id: BTreeMap<_, _> = servers.iter_mut().map(|server| (server.id.clone(), server)).collect();
    read_log_writes(database, 0, &mut |_, write| {
        if let ConsulWrite::Node { name, id } = write
            && let Some(server) = by_id.get_mut(&id)
        {
            server.name = Some(name);
        }
    })?;
    Ok(servers)
}

fn read_sound_log(
    database: &Database<'_>,
    after: u64,
    each: &mut dyn FnMut(&StoredEntry),
) -> Result<ConsulLog, String> {
    let (log, damages) = read_log_entries(database, after, each);
    damages.first.first().map_or(Ok(log), |damage| Err(format!("raft.db: {damage}")))
}

fn parse_write(entry: &StoredEntry) -> Option<ConsulWrite> {
    let (kind, request) = entry.command.split_first().filter(|_| entry.kind == COMMAND)?;
    let kind = kind & 0x7f;
    let known = match kind {
        _ if entry.chunk => Some(ConsulWrite::Other("a large value".to_owned())),
        _ if is_housekeeping(kind) => return None,
        KEY_VALUE => parse_change(request).map(|(_, key)| ConsulWrite::Key(key)),
        REGISTER | DEREGISTER => parse_node(request).ok(),
        _ => None,
    };
    known.or_else(|| Some(ConsulWrite::Other(kind_label(kind))))
}

fn parse_node(mut request: &[u8]) -> Result<ConsulWrite, MsgpackError> {
    let mut name = String::new();
    let mut id = String::new();
    MsgpackReader::new(&mut request).read_map(&mut |reader, field| {
        match field {
            b"Node" => name = reader.read_text(MAX_NAME_BYTES)?,
            b"ID" => id = reader.read_text(MAX_NAME_BYTES)?,
            _ => return Ok(false),
        }
        Ok(true)
    })?;
    Ok(ConsulWrite::Node { name, id })
}

fn parse_configuration(mut data: &[u8]) -> Result<Vec<ConsulStoredServer>, MsgpackError> {
    let mut servers = Vec::new();
    MsgpackReader::new(&mut data).read_map(&mut |reader, field| {
        if field == b"Servers" {
            reader.read_array(&mut |reader| {
                servers.push(read_server(reader)?);
                if servers.len() > MAX_SERVERS { Err(reader.damage_here("too many servers")) } else { Ok(()) }
            })?;
        }
        Ok(field == b"Servers")
    })?;
    Ok(servers)
}

fn read_server(reader: &mut MsgpackReader<'_>) -> Result<ConsulStoredServer, MsgpackError> {
    let mut server =
        ConsulStoredServer { id: String::new(), name: None, address: String::new(), voter: true };
    reader.read_map(&mut |reader, field| {
        match field {
            b"ID" => server.id = reader.read_text(MAX_NAME_BYTES)?,
            b"Address" => server.address = reader.read_text(MAX_NAME_BYTES)?,
            b"Suffrage" => server.voter = reader.read_number()? == Some(0),
            _ => return Ok(false),
        }
        Ok(true)
    })?;
    Ok(server)
}
