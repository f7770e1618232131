//! Snapshots and transactions as changes of chosen znodes. A snapshot is fuzzy: it has some of the transactions that were made while
//! it was written. Each of those is applied again, which gives the right tree from the last of them on.

use super::jute::JuteReader;
use super::log::{LogReader, RECORD_HEADER_BYTES};
use super::nodes::is_session;
use super::snapshot::{ALL_RIGHTS, AclRights, OPEN_ACL, SnapshotNode, SnapshotVisitor, read_snapshot};
use super::txn::{TXN_HEADER_BYTES, TxnHeader, parse_header};
use crate::facts::ZookeeperCompression;
use crate::format::changes::MAX_BODY_BYTES;
use crate::format::keys::{AclEntry, KeyContent, KeyState, KeyTable, Lifetime, Stamp, find_parent};
use crate::format::source::{Damage, Location, Source, read_exact};
use std::collections::HashMap;

// Types of transactions (ZooDefs.OpCode).
const CLOSE_SESSION: i32 = -11;
const ERROR: i32 = -1;
const CREATE: i32 = 1;
const DELETE: i32 = 2;
const SET_DATA: i32 = 5;
const SET_ACL: i32 = 7;
const MULTI: i32 = 14;
const CREATE_WITH_STAT: i32 = 15;
const RECONFIG: i32 = 16;
const CREATE_CONTAINER: i32 = 19;
const DELETE_CONTAINER: i32 = 20;
const CREATE_TTL: i32 = 21;

/// Decodes the field `ephemeralOwner` (EphemeralType.java).
pub fn decode_lifetime(owner: i64) -> Lifetime {
    match owner {
        0 => Lifetime::Persistent,
        i64::MIN => Lifetime::Container,
        _ if is_session(owner) => Lifetime::Session(owner),
        _ => Lifetime::Ttl(owner.cast_unsigned() & 0xff_ffff_ffff),
    }
}

fn build_acl_entry(rights: u8, scheme: &[u8], id: &[u8]) -> AclEntry {
    AclEntry {
        scheme: String::from_utf8_lossy(scheme).into(),
        id: String::from_utf8_lossy(id).into(),
        rights,
    }
}

struct NodeLoader<'t> {
    table: &'t mut KeyTable,
    acls: HashMap<i64, Vec<AclEntry>>,
    last_zxid: i64,
}

impl SnapshotVisitor for NodeLoader<'_> {
    fn visit_session(&mut self, _: i64, _: i32) {}

    fn visit_acl(&mut self, _: i64, _: AclRights) {}

    fn visit_acl_entry(&mut self, acl: i64, rights: u8, scheme: &[u8], id: &[u8]) {
        self.acls.entry(acl).or_default().push(build_acl_entry(rights, scheme, id));
    }

    fn limit_value(&self, path: &[u8]) -> usize {
        if self.table.wants(path) { MAX_BODY_BYTES } else { 0 }
    }

    fn visit_node(&mut self, node: &SnapshotNode<'_>) -> Result<(), Damage> {
        let (modified, modified_ms) = node.modified;
        self.last_zxid = self.last_zxid.max(modified).max(node.children_changed);
        if node.path.is_empty() || !self.table.wants(node.path) {
            return Ok(());
        }
        if node.value.len() as u64 != node.length {
            return Err(Damage::new(Location::Offset(node.offset), "a value is longer than 32 MiB"));
        }
        // An ACL that is newer than the table of the snapshot comes with its transaction.
        let acl = self.acls.get(&node.acl).cloned().unwrap_or_default();
        let content =
            KeyContent { value: node.value.to_vec(), flags: 0, acl, lifetime: decode_lifetime(node.owner) };
        let state = KeyState {
            version: Some(node.version.into()),
            children_made: node.children_made.into(),
            created_ms: Some(node.created_ms),
            modified_ms: Some(modified_ms),
            ..KeyState::new(content, node.created.0.cast_signed(), modified)
        };
        self.table.put(node.path, state);
        Ok(())
    }
}

/// `begun_at` is the zxid in the name of the snapshot.
pub fn load_snapshot(
    source: &dyn Source,
    compression: ZookeeperCompression,
    begun_at: u64,
    table: &mut KeyTable,
) -> Result<(), Damage> {
    let acls = HashMap::from([(OPEN_ACL, vec![build_acl_entry(ALL_RIGHTS, b"world", b"anyone")])]);
    let mut loader = NodeLoader { table, acls, last_zxid: begun_at.cast_signed() };
    let trailer = read_snapshot(source, compression, &mut loader)?;
    let ended_at = trailer.last_zxid.max(trailer.digest.map(|digest| digest.zxid)).unwrap_or_default();
    loader.table.begin_at(loader.last_zxid.max(ended_at.0.cast_signed()));
    Ok(())
}

/// The transactions after `applied`, which then is the last one.
pub fn replay_log(source: &dyn Source, applied: &mut u64, table: &mut KeyTable) -> Result<(), Damage> {
    let (mut reader, _) = LogReader::open(source)?;
    let mut payload = Vec::new();
    while let Some(record) = reader.next_record().transpose()? {
        if record.header.zxid.0 <= *applied {
            continue;
        }
        *applied = record.header.zxid.0;
        payload.resize(record.length.min(MAX_BODY_BYTES as u64) as usize, 0);
        read_exact(source, record.offset + RECORD_HEADER_BYTES as u64, &mut payload)?;
        replay_transaction(&payload, table).ok_or_else(|| {
            Damage::new(Location::Offset(record.offset), "the transaction cannot be decoded")
        })?;
    }
    Ok(())
}

/// `None` if the record does not match its type.
pub(in crate::format) fn replay_transaction(payload: &[u8], table: &mut KeyTable) -> Option<()> {
    let header = parse_header(payload)?;
    let stamp = Stamp {
        position: header.zxid.0.cast_signed(),
        time_ms: Some(header.time_ms),
        session: Some(header.session),
    };
    if !table.advance(stamp) {
        return Some(());
    }
    let mut body = JuteReader::new(payload.get(TXN_HEADER_BYTES..)?);
    if header.kind != MULTI {
        return replay_operation(&header, body, table);
    }
    let parts = (0..body.read_item_count(8)?).map(|_| Some((body.read_int()?, body.read_bytes()?)));
    let parts: Vec<(i32, &[u8])> = parts.collect::<Option<_>>()?;
    if parts.iter().all(|(kind, _)| *kind != ERROR) {
        for (kind, part) in parts {
            replay_operation(&TxnHeader { kind, ..header }, JuteReader::new(part), table)?;
        }
    }
    Some(())
}

fn replay_operation(header: &TxnHeader, mut body: JuteReader<'_>, table: &mut KeyTable) -> Option<()> {
    match header.kind {
        CLOSE_SESSION => table.end_session(header.session.cast_signed()),
        DELETE | DELETE_CONTAINER => table.delete(body.read_bytes()?),
        CREATE | CREATE_WITH_STAT | CREATE_CONTAINER | CREATE_TTL => {
            let path = body.read_bytes()?;
            let parent = find_parent(path).filter(|parent| table.keys.contains_key(parent));
            if parent.is_some() || table.wants(path) {
                let (state, number) = read_new_node(header, body)?;
                parent.into_iter().for_each(|parent| table.count_child(parent, number.into()));
                if table.wants(path) {
                    table.put(path, state);
                }
            }
        }
        SET_DATA | RECONFIG => {
            let (path, value, version) = (body.read_bytes()?, body.read_bytes()?, body.read_int()?);
            table.change(path, |state| {
                state.set_value(value);
                state.version = Some(version.into());
                (state.modified, state.modified_ms) = (header.zxid.0.cast_signed(), Some(header.time_ms));
            });
        }
        SET_ACL => {
            let (path, acl) = (body.read_bytes()?, read_acl(&mut body)?);
            table.change(path, |state| state.content.acl = acl);
        }
        _ => {}
    }
    Some(())
}

/// `body` begins after the path. Also returns how many children its parent has had with it.
fn read_new_node(header: &TxnHeader, mut body: JuteReader<'_>) -> Option<(KeyState, i32)> {
    let value = body.read_bytes()?.to_vec();
    let acl = read_acl(&mut body)?;
    let is_ephemeral = !matches!(header.kind, CREATE_CONTAINER | CREATE_TTL) && body.read_bool()?;
    // The first releases of 3.4 wrote no such number.
    let number = body.read_int().unwrap_or_default();
    let lifetime = match header.kind {
        CREATE_CONTAINER => Lifetime::Container,
        CREATE_TTL => Lifetime::Ttl(body.read_long()?.cast_unsigned()),
        _ if is_ephemeral => Lifetime::Session(header.session.cast_signed()),
        _ => Lifetime::Persistent,
    };
    let zxid = header.zxid.0.cast_signed();
    let state = KeyState {
        version: Some(0),
        created_ms: Some(header.time_ms),
        modified_ms: Some(header.time_ms),
        ..KeyState::new(KeyContent { value, flags: 0, acl, lifetime }, zxid, zxid)
    };
    Some((state, number))
}

fn read_acl(body: &mut JuteReader<'_>) -> Option<Vec<AclEntry>> {
    let entries = 0..body.read_item_count(12)?;
    entries
        .map(|_| {
            Some(build_acl_entry(body.read_int()? as u8 & ALL_RIGHTS, body.read_bytes()?, body.read_bytes()?))
        })
        .collect()
}
