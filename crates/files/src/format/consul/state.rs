//! `state.bin`: the state of a server as one stream: a header, then one byte and one MessagePack value for each record
//! (hashicorp/consul agent/consul/fsm). Nothing of it is held but counts and names.

use super::keys::{KeyTotals, PemSearch};
use super::kinds::{
    ACL_TOKEN, AUTH_METHOD, CA_CONFIG, CA_PROVIDER_STATE, CA_ROOT, FIRST_ENTERPRISE_KIND, KEY_VALUE,
    LEGACY_ACL, PEERING_SECRET, REGISTER, kind_label, kind_name,
};
use super::landmarks::{MAX_KEY_BYTES, is_client_data, read_value, sample_root};
use crate::facts::{
    ConsulCatalog, ConsulMeshCa, ConsulRecords, ConsulSecrets, ConsulSnapshot, Landmark, LogPosition,
    LogTrail,
};
use crate::format::applications::note_key;
use crate::format::landmarks::{KeyHash, LandmarkSampler};
use crate::format::raft::msgpack::{FieldHandler, MsgpackError, MsgpackReader, Token};
use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::BufRead;

/// Names, ids and secrets.
const MAX_TEXT_BYTES: usize = 256;
/// Servers whose names are kept.
const MAX_SERVERS: usize = 256;

/// Content of a state.
#[derive(Debug, Default)]
pub(super) struct StateSummary {
    /// `None` without a header.
    pub(super) last_index: Option<u64>,
    /// The bytes of the header are counted with the first record, as in `consul snapshot inspect`.
    pub(super) records: BTreeMap<u8, ConsulRecords>,
    pub(super) keys: KeyTotals,
    pub(super) catalog: ConsulCatalog,
    /// Names of Consul servers by node id.
    pub(super) server_names: BTreeMap<String, String>,
    pub(super) secrets: ConsulSecrets,
    pub(super) mesh_ca: ConsulMeshCa,
    sampler: LandmarkSampler,
}

/// Reads to the end or to the first damage; the second value is the damage.
pub(super) fn read_state(input: &mut dyn BufRead) -> (StateSummary, Result<(), MsgpackError>) {
    let mut state = StateSummary::default();
    let mut reader = MsgpackReader::new(input);
    let read = state.read_records(&mut reader);
    (state, read)
}

/// Reads the key-value store only: each key with a hash of all that is stored of it.
pub(super) fn read_keys(
    input: &mut dyn BufRead,
    take: &mut dyn FnMut(&[u8], u64),
) -> Result<(), MsgpackError> {
    let mut reader = MsgpackReader::new(input);
    StateSummary::default().read_header(&mut reader)?;
    while let Some(kind) = reader.read_byte()? {
        if kind != KEY_VALUE {
            reader.skip_value()?;
            continue;
        }
        let mut key = Vec::new();
        let mut hasher = DefaultHasher::new();
        read_fields(&mut reader, kind, &mut |reader, name| {
            match name {
                b"Key" => key = reader.read_bytes(MAX_KEY_BYTES)?.unwrap_or_default(),
                b"Value" | b"Session" => hash_bytes(reader, &mut hasher)?,
                b"Flags" | b"LockIndex" | b"CreateIndex" | b"ModifyIndex" => {
                    reader.read_number()?.hash(&mut hasher);
                }
                _ => return Ok(false),
            }
            Ok(true)
        })?;
        take(&key, hasher.finish());
    }
    Ok(())
}

fn hash_bytes(reader: &mut MsgpackReader<'_>, hasher: &mut DefaultHasher) -> Result<(), MsgpackError> {
    match reader.read_token()? {
        Token::Bytes(length) => {
            length.hash(hasher);
            reader.read_pieces(length, &mut |piece| hasher.write(piece))
        }
        other => reader.skip_token(other),
    }
}

impl StateSummary {
    fn read_records(&mut self, reader: &mut MsgpackReader<'_>) -> Result<(), MsgpackError> {
        self.read_header(reader)?;
        let mut from = 0;
        while let Some(kind) = reader.read_byte()? {
            let key = self.read_record(kind, reader)?;
            let bytes = reader.offset() - from;
            from = reader.offset();
            let records =
                self.records.entry(kind).or_insert(ConsulRecords { kind, ..ConsulRecords::default() });
            records.count += 1;
            records.bytes += bytes;
            if let Some(key) = key {
                self.keys.count_key(&key, bytes);
            }
        }
        Ok(())
    }

    fn read_header(&mut self, reader: &mut MsgpackReader<'_>) -> Result<(), MsgpackError> {
        reader.read_map(&mut |reader, name| {
            if name != b"LastIndex" {
                return Ok(false);
            }
            self.last_index = reader.read_number()?;
            Ok(true)
        })?;
        if self.last_index.is_none() {
            return Err(reader.damage_here("it does not begin like the state of a Consul server"));
        }
        Ok(())
    }

    /// Reads one record; a key's name is returned.
    fn read_record(
        &mut self,
        kind: u8,
        reader: &mut MsgpackReader<'_>,
    ) -> Result<Option<Vec<u8>>, MsgpackError> {
        match kind {
            KEY_VALUE => return self.read_key(reader).map(Some),
            REGISTER => self.read_registration(reader)?,
            ACL_TOKEN => self.read_acl_token(reader, ACL_TOKEN, b"SecretID")?,
            LEGACY_ACL => self.read_acl_token(reader, LEGACY_ACL, b"ID")?,
            CA_ROOT => self.read_ca_root(reader)?,
            CA_PROVIDER_STATE => {
                self.secrets.ca_private_keys += u64::from(has_field(reader, kind, b"PrivateKey")?);
            }
            CA_CONFIG => self.read_ca_config(reader)?,
            AUTH_METHOD => self.read_auth_method(reader)?,
            PEERING_SECRET => {
                self.secrets.peering_secrets += 1;
                reader.skip_value()?;
            }
            _ => reader.skip_value()?,
        }
        Ok(None)
    }

    fn read_key(&mut self, reader: &mut MsgpackReader<'_>) -> Result<Vec<u8>, MsgpackError> {
        let mut key = None;
        let mut pem = PemSearch::default();
        let mut value = None;
        let mut created = None;
        let mut modified = None;
        let mut times_locked = None;
        read_fields(reader, KEY_VALUE, &mut |reader, name| {
            match name {
                b"Key" => key = reader.read_bytes(MAX_KEY_BYTES)?,
                b"Value" => value = Some(read_value(reader, &mut |piece| pem.search_piece(piece))?),
                b"CreateIndex" => created = reader.read_number()?,
                b"ModifyIndex" => modified = reader.read_number()?,
                b"LockIndex" => times_locked = reader.read_number()?,
                _ => return Ok(false),
            }
            Ok(true)
        })?;
        let Some(key) = key else { return Err(reader.damage_here("a key that ends here has no name")) };
        let (value, shape) = value.unzip();
        note_key(&mut self.sampler.applications, &key, Some(shape.unwrap_or_default()));
        if pem.found {
            self.keys.count_private_key(&key);
        }
        if let (Some(hash), Some(created), Some(modified)) = (KeyHash::new(&key), created, modified) {
            // The servers modify the key of a lock when its session ends.
            if times_locked.is_none_or(|times| times == 0) {
                self.sampler.note_write(modified);
            }
            self.sampler.put_named(hash, &key, Landmark { value, ..hash.to_landmark(created, modified) });
        }
        Ok(key)
    }

    fn read_ca_root(&mut self, reader: &mut MsgpackReader<'_>) -> Result<(), MsgpackError> {
        let mut id = None;
        let mut created = None;
        self.mesh_ca.roots += 1;
        read_fields(reader, CA_ROOT, &mut |reader, name| {
            match name {
                b"SigningKey" => self.secrets.ca_private_keys += u64::from(reader.read_length()? > 0),
                b"ID" => id = reader.read_bytes(MAX_KEY_BYTES)?,
                b"CreateIndex" => created = reader.read_number()?,
                _ => return Ok(false),
            }
            Ok(true)
        })?;
        sample_root(&mut self.sampler, &id.unwrap_or_default(), created.unwrap_or_default());
        Ok(())
    }

    /// A node alone, or with an instance of a service, or with a check.
    fn read_registration(&mut self, reader: &mut MsgpackReader<'_>) -> Result<(), MsgpackError> {
        let mut id = String::new();
        let mut node = String::new();
        let mut check = false;
        let mut service = None;
        read_fields(reader, REGISTER, &mut |reader, name| {
            match name {
                b"ID" => id = reader.read_text(MAX_TEXT_BYTES)?,
                b"Node" => node = reader.read_text(MAX_TEXT_BYTES)?,
                b"Check" => check = reader.read_map(&mut |_, _| Ok(false))?.is_some(),
                b"Service" => {
                    let mut called = String::new();
                    let there = reader.read_map(&mut |reader, name| {
                        if name != b"Service" {
                            return Ok(false);
                        }
                        called = reader.read_text(MAX_TEXT_BYTES)?;
                        Ok(true)
                    })?;
                    service = there.map(|_| called.clone());
                }
                _ => return Ok(false),
            }
            Ok(true)
        })?;
        match service {
            Some(called) => {
                self.catalog.services += 1;
                if called == "consul" && !id.is_empty() && self.server_names.len() < MAX_SERVERS {
                    self.server_names.insert(id, node);
                }
            }
            None if check => self.catalog.checks += 1,
            None => self.catalog.nodes += 1,
        }
        Ok(())
    }

    /// A token of either kind; its secret is in the field `holds`. One of before 1.4 has no policies.
    fn read_acl_token(
        &mut self,
        reader: &mut MsgpackReader<'_>,
        kind: u8,
        holds: &[u8],
    ) -> Result<(), MsgpackError> {
        let mut secret = false;
        let mut management = false;
        read_fields(reader, kind, &mut |reader, name| {
            match name {
                name if name == holds => {
                    let text = reader.read_text(MAX_TEXT_BYTES)?;
                    secret = !text.is_empty() && text != "anonymous";
                }
                b"Type" => management |= reader.read_text(MAX_TEXT_BYTES)? == "management",
                b"Policies" => reader.read_array(&mut |reader| {
                    reader.read_map(&mut |reader, name| {
                        if name != b"ID" {
                            return Ok(false);
                        }
                        management |= reader.read_text(MAX_TEXT_BYTES)? == GLOBAL_MANAGEMENT;
                        Ok(true)
                    })?;
                    Ok(())
                })?,
                _ => return Ok(false),
            }
            Ok(true)
        })?;
        self.secrets.acl_tokens += u64::from(secret);
        self.secrets.management_tokens += u64::from(secret && management);
        Ok(())
    }

    fn read_ca_config(&mut self, reader: &mut MsgpackReader<'_>) -> Result<(), MsgpackError> {
        let mut provider = String::new();
        let mut keys = 0;
        let mut credentials = 0;
        read_fields(reader, CA_CONFIG, &mut |reader, name| {
            match name {
                b"Provider" => provider = reader.read_text(MAX_TEXT_BYTES)?,
                b"Config" => drop(reader.read_map(&mut |reader, name| {
                    match name {
                        b"PrivateKey" => keys += u64::from(reader.read_length()? > 0),
                        b"Token" => credentials += u64::from(reader.read_length()? > 0),
                        _ => return Ok(false),
                    }
                    Ok(true)
                })?),
                _ => return Ok(false),
            }
            Ok(true)
        })?;
        if !provider.is_empty() {
            self.mesh_ca.provider = Some(provider);
        }
        self.secrets.ca_private_keys += keys;
        self.secrets.ca_credentials += credentials;
        Ok(())
    }

    fn read_auth_method(&mut self, reader: &mut MsgpackReader<'_>) -> Result<(), MsgpackError> {
        let mut credential = false;
        read_fields(reader, AUTH_METHOD, &mut |reader, name| {
            if name != b"Config" {
                return Ok(false);
            }
            reader.read_map(&mut |reader, name| {
                if !matches!(name, b"ServiceAccountJWT" | b"OIDCClientSecret") {
                    return Ok(false);
                }
                credential |= reader.read_length()? > 0;
                Ok(true)
            })?;
            Ok(true)
        })?;
        self.secrets.auth_methods += u64::from(credential);
        Ok(())
    }

    /// Adds everything to the facts of a snapshot, whose servers are known.
    pub(super) fn fill_snapshot(mut self, snapshot: &mut ConsulSnapshot) {
        snapshot.landmarks = self.sampler.into_landmarks(snapshot.index.unwrap_or_default());
        if let Some((term, index)) = snapshot.term.zip(snapshot.index) {
            snapshot.landmarks.trail = LogTrail::from_snapshot(LogPosition { term, index });
        }
        snapshot.landmarks.has_other_data = self.catalog.services.max(self.catalog.nodes)
            > self.server_names.len() as u64
            || self.records.keys().any(|kind| is_client_data(*kind));
        for server in &mut snapshot.servers {
            server.name = self.server_names.remove(&server.id);
        }
        for (kind, records) in self.records {
            snapshot.records.insert(kind_label(kind), records);
            if kind >= FIRST_ENTERPRISE_KIND {
                snapshot.enterprise.insert(kind, records.count);
            } else if kind_name(kind).is_none() {
                snapshot.unknown.insert(kind, records.count);
            }
        }
        snapshot.last_index = self.last_index;
        snapshot.vaults = self.keys.find_vaults();
        snapshot.keys = self.keys.into_facts();
        snapshot.catalog = self.catalog;
        snapshot.mesh_ca = self.mesh_ca;
        snapshot.secrets = self.secrets;
    }
}

/// The id of the built-in policy that may do everything.
const GLOBAL_MANAGEMENT: &str = "00000000-0000-0000-0000-000000000001";

/// The fields of a record, which is a map.
fn read_fields<'i>(
    reader: &mut MsgpackReader<'i>,
    kind: u8,
    entry: &mut FieldHandler<'_, 'i>,
) -> Result<(), MsgpackError> {
    match reader.read_map(entry)? {
        Some(_) => Ok(()),
        None => Err(reader.damage_here(format!("a record {} that ends here is not a map", kind_label(kind)))),
    }
}

/// Whether a record has something in this field.
fn has_field(reader: &mut MsgpackReader<'_>, kind: u8, field: &[u8]) -> Result<bool, MsgpackError> {
    let mut there = false;
    read_fields(reader, kind, &mut |reader, name| {
        if name != field {
            return Ok(false);
        }
        there = reader.read_length()? > 0;
        Ok(true)
    })?;
    Ok(there)
}

#[cfg(test)]
pub(super) mod handmade {
    pub(in crate::format) use crate::format::raft::msgpack::{encode_bytes, encode_map};

    /// A header and records.
    pub(in crate::format) fn encode_state(records: &[(u8, Vec<u8>)]) -> Vec<u8> {
        let mut bytes = encode_map(&[("LastIndex", vec![7])]);
        for (kind, value) in records {
            bytes.push(*kind);
            bytes.extend(value);
        }
        bytes
    }

    /// Encodes the record of a key, with its kind.
    pub(in crate::format) fn encode_key(name: &str, value: &[u8]) -> (u8, Vec<u8>) {
        (
            2,
            encode_map(&[
                ("Flags", vec![0]),
                ("Key", encode_bytes(name.as_bytes())),
                ("Value", encode_bytes(value)),
            ]),
        )
    }
}

#[cfg(test)]
mod tests;
