//! Whether two states of a server differ. The raft index does not tell: it also counts elections and network coordinates.

use crate::format::raft::msgpack::{MsgpackError, MsgpackReader};
use crate::format::sha256::Sha256;
use std::io::BufRead;

/// One for each table, with the index of its last change.
const TABLE_INDEX: u8 = 16;
const COORDINATES: u8 = 6;

/// The fingerprint covers only indexes, so it shows nothing of the data.
pub(super) fn read_fingerprint(input: &mut dyn BufRead) -> Result<[u8; 32], MsgpackError> {
    let mut reader = MsgpackReader::new(input);
    reader.skip_value()?;
    let mut hasher = Sha256::new();
    while let Some(kind) = reader.read_byte()? {
        let (mut table, mut index) = (String::new(), None);
        reader.read_map(&mut |reader, name| {
            match (kind, name) {
                (TABLE_INDEX, b"Key") => table = reader.read_text(16)?,
                (TABLE_INDEX, b"Value") | (_, b"ModifyIndex") => index = reader.read_number()?,
                _ => return Ok(false),
            }
            Ok(true)
        })?;
        if kind != COORDINATES && table != "coordinates" {
            hasher.update([kind]);
            hasher.update(index.unwrap_or_default().to_be_bytes());
        }
    }
    Ok(hasher.finalize())
}
