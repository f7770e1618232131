//! Files that a recovery gives to a stopped server. They contain one more key, which is there before any client can ask.

use super::kinds::KEY_VALUE;
use crate::error::ErrorChain;
use crate::format::base64::encode_base64;
use crate::format::raft::STATE_FILE;
use crate::format::raft::log_store::{LogCopy, LogStore};
use crate::format::raft::msgpack::{encode_bytes, encode_map, encode_number};
use crate::format::raft::snapshot::Crc64;
use crate::format::raft::streams::HashingReader;
use crate::format::raft::tar::TarReader;
use crate::format::source::{Source, SourceReader};
use crate::value::format_hex;
use flate2::bufread::MultiGzDecoder;
use serde_json::json;
use std::collections::BTreeMap;
use std::io::{self, BufReader, Write};

/// The snapshot from which all servers of a restored cluster start.
pub struct SeedSnapshot<'a> {
    /// Name of its directory.
    pub name: &'a str,
    pub index: u64,
    pub term: u64,
    /// Addresses of the voters, by node id.
    pub voters: &'a BTreeMap<String, String>,
    pub key: &'a str,
    pub value: &'a str,
}

impl SeedSnapshot<'_> {
    /// Writes `state.bin`, and returns `meta.json`. `sha256`: of the state in the archive, hex.
    pub fn unpack_state(
        &self,
        archive: &dyn Source,
        sha256: &str,
        state: &mut dyn Write,
    ) -> io::Result<String> {
        let changed = || io::Error::other("it cannot be read, or was changed after the plan was made");
        let mut plain = BufReader::new(MultiGzDecoder::new(BufReader::new(SourceReader::new(archive))));
        let mut files = TarReader::new(&mut plain);
        let mut files = files.read_files().map_err(|_| changed())?.map_while(Result::ok);
        let mut file = files.find(|file| file.name == STATE_FILE).ok_or_else(changed)?;
        let mut hashing = HashingReader::new(&mut file.content, Some(Crc64::default()));
        let size = io::copy(&mut hashing, state)?;
        if format_hex(&hashing.sha256.finalize()) != sha256 {
            return Err(changed());
        }
        // Of two records of one key, a server keeps the later one.
        let record = [vec![KEY_VALUE], encode_stored_key(self.key, self.value, self.index)].concat();
        state.write_all(&record)?;
        let mut crc = hashing.crc.unwrap_or_default();
        crc.update(&record);
        Ok(self.format_meta(size + record.len() as u64, crc))
    }

    fn format_meta(&self, size: u64, crc: Crc64) -> String {
        let servers: Vec<_> = self
            .voters
            .iter()
            .map(|(id, address)| json!({ "Suffrage": 0, "ID": id, "Address": address }))
            .collect();
        let meta = json!({
            "Version": 1,
            "ID": self.name,
            "Index": self.index,
            "Term": self.term,
            "Configuration": { "Servers": servers },
            "ConfigurationIndex": 1,
            "Size": size,
            "CRC": encode_base64(&crc.sum().to_be_bytes()),
        });
        meta.to_string()
    }
}

/// A log with one more entry, in a term of its own. Only for a server that becomes the only voter: this log wins every
/// election, also against one with later writes. Without `term`, it is `TERM_JUMP` above that of the server.
pub fn append_key_write<'s>(
    store: &LogStore<'s>,
    snapshot_index: u64,
    term: Option<u64>,
    key: &str,
    value: &str,
) -> Result<LogCopy<'s>, ErrorChain> {
    let request = encode_map(&[("Op", encode_bytes(b"set")), ("DirEnt", encode_stored_key(key, value, 0))]);
    store.copy_with_command(snapshot_index, term, [vec![KEY_VALUE], request].concat())
}

fn encode_stored_key(key: &str, value: &str, index: u64) -> Vec<u8> {
    encode_map(&[
        ("Key", encode_bytes(key.as_bytes())),
        ("Value", encode_bytes(value.as_bytes())),
        ("CreateIndex", encode_number(index)),
        ("ModifyIndex", encode_number(index)),
    ])
}
