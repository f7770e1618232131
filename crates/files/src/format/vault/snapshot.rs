//! An archive from `vault operator raft snapshot save`. Its state is a row of protobuf records, each after its length.

use super::entries::EntryTally;
use crate::facts::VaultData;
use crate::format::raft::archive::{self, NotASnapshot};
use crate::format::raft::msgpack::MsgpackError;
use crate::format::source::{Damage, Damages, Location, Source};
use prost::Message;
use std::io::{self, BufRead, Read};

/// `max_entry_size` is 1 MiB by default.
const MAX_RECORD_BYTES: u64 = 64 << 20;

/// pb.StorageEntry
#[derive(Clone, PartialEq, Message)]
pub(super) struct StorageEntry {
    #[prost(bytes = "vec", tag = "1")]
    pub(super) key: Vec<u8>,
    #[prost(bytes = "vec", tag = "2")]
    pub(super) value: Vec<u8>,
}

/// The sealed copy of the checksums cannot be verified without the keys.
///
/// # Errors
/// It is not an archive of a snapshot. Damage is not an error.
pub fn read_archive(source: &dyn Source) -> Result<(VaultData, Damages), NotASnapshot> {
    let mut parts = archive::read_archive(source, |input| {
        let mut tally = EntryTally::default();
        let read = read_records(input, &mut |entry| {
            tally.add_entry(&entry.key, &entry.value);
            Ok(())
        });
        (tally, read)
    })?;
    // hashicorp/vault#12168
    if parts.damages.is_empty() && !parts.signs.has_sealed_sums {
        let what = "SHA256SUMS.sealed is missing or empty, as after a failure of the seal: a server restores it only with -force";
        parts.damages.push(Damage::new(Location::File, what));
    }
    let meta = parts.meta.unwrap_or_default();
    let data = parts.state.unwrap_or_default().into_data(meta.term, meta.index);
    Ok((VaultData { servers: meta.servers, sha256: parts.state_sha256, ..data }, parts.damages))
}

/// A server writes them in the order of their keys.
pub(super) fn read_records(
    input: &mut dyn BufRead,
    each: &mut dyn FnMut(&StorageEntry) -> io::Result<()>,
) -> Result<(), MsgpackError> {
    let mut offset = 0;
    let mut record = Vec::new();
    let mut last_key = Vec::new();
    while !input.fill_buf().map_err(MsgpackError::Input)?.is_empty() {
        let damage = |what: &str| MsgpackError::Form(Damage::new(Location::Offset(offset), what));
        let length =
            read_length(input).map_err(MsgpackError::Input)?.filter(|length| *length <= MAX_RECORD_BYTES);
        let length = length.ok_or_else(|| damage("a record has no length, or more than 64 MiB"))?;
        record.clear();
        if input.take(length).read_to_end(&mut record).map_err(MsgpackError::Input)? as u64 != length {
            return Err(damage("the last record is cut"));
        }
        let entry = StorageEntry::decode(record.as_slice())
            .map_err(|_| damage("a record is not an entry of Vault"))?;
        if entry.key <= last_key {
            return Err(damage("the entries are not in the order of their paths"));
        }
        each(&entry).map_err(MsgpackError::Input)?;
        last_key = entry.key;
        offset += length + prost::length_delimiter_len(record.len()) as u64;
    }
    Ok(())
}

fn read_length(input: &mut dyn BufRead) -> io::Result<Option<u64>> {
    let mut length = 0;
    for (at, byte) in input.bytes().take(5).enumerate() {
        let byte = byte?;
        length |= u64::from(byte & 0x7f) << (7 * at);
        if byte & 0x80 == 0 {
            return Ok(Some(length));
        }
    }
    Ok(None)
}
