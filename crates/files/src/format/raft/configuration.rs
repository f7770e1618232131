//! The servers of a cluster, as its log has them.

use super::log_store::{LogStore, read_sound_log};
use super::msgpack::{MsgpackError, MsgpackReader};
use super::rescue::RescuedRaftLog;
use crate::error::ErrorChain;
use crate::facts::ConsulStoredServer;
use crate::format::source::Damage;

/// Raft's own type of such an entry.
const CONFIGURATION: u64 = 5;
/// An id or an address.
const MAX_NAME_BYTES: usize = 256;
/// More servers in one configuration are not believed.
const MAX_SERVERS: usize = 256;

/// The last configuration in the log after the snapshot, else `servers`, which are those of the snapshot.
pub fn read_last_configuration(
    store: &LogStore<'_>,
    snapshot_index: u64,
    mut servers: Vec<ConsulStoredServer>,
) -> Result<Vec<ConsulStoredServer>, ErrorChain> {
    read_sound_log(store, snapshot_index, &mut |entry| {
        if entry.kind == CONFIGURATION {
            servers = parse_configuration(&entry.command).unwrap_or_default();
        }
    })?;
    Ok(servers)
}

/// The last configuration among the entries after the one index and up to the other.
pub fn find_last_servers(
    log: &RescuedRaftLog<'_>,
    after: u64,
    until: u64,
) -> Result<Option<Vec<ConsulStoredServer>>, Damage> {
    for index in (after + 1..=until).rev().filter(|index| !log.has_commands(index - 1, *index)) {
        let entry = log.read(index)?;
        if entry.kind == CONFIGURATION {
            return Ok(parse_configuration(&entry.command).ok());
        }
    }
    Ok(None)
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
