//! `raft/snapshots/TERM-INDEX-MILLISECONDS/{meta.json,state.bin}` (hashicorp/raft file_snapshot.go).

use crate::error::{ErrorChain, ErrorContext};
use crate::facts::ConsulStoredServer;
use crate::format::base64::decode_base64;
use serde::Deserialize;

/// What the name of a snapshot's directory says. Ordered as raft orders them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct SnapshotName {
    /// Term of the last entry in it.
    pub term: u64,
    /// Index of the last entry in it.
    pub index: u64,
    /// When it was started, in milliseconds since 1970.
    pub millis: i64,
}

impl SnapshotName {
    /// Reads `2-71-1795578850714`; `None` for anything else.
    pub fn parse(name: &str) -> Option<SnapshotName> {
        let mut parts = name.split('-');
        let read = SnapshotName {
            term: parts.next()?.parse().ok()?,
            index: parts.next()?.parse().ok()?,
            millis: parts.next()?.parse().ok()?,
        };
        parts.next().is_none().then_some(read)
    }
}

/// The content of `meta.json`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SnapshotMeta {
    /// The version of the format: 1 since raft protocol 1.
    pub version: u64,
    /// `TERM-INDEX-MILLISECONDS`, as the directory is called.
    pub id: String,
    /// Index of the last entry in it.
    pub index: u64,
    pub term: u64,
    /// Servers in raft's configuration, without their names.
    pub servers: Vec<ConsulStoredServer>,
    /// Index of the entry with this configuration; also 1 after a recovery.
    pub configuration_index: u64,
    /// Bytes of `state.bin`.
    pub size: u64,
    /// CRC-64 of `state.bin`; only where raft keeps its own snapshots, not in an archive.
    pub crc: Option<u64>,
}

/// Reads `meta.json`. The reason is a phrase.
pub fn parse_meta(bytes: &[u8]) -> Result<SnapshotMeta, ErrorChain> {
    #[derive(Deserialize)]
    #[serde(rename_all = "PascalCase")]
    struct File {
        #[serde(default)]
        version: u64,
        #[serde(rename = "ID", default)]
        id: String,
        index: u64,
        #[serde(default)]
        term: u64,
        #[serde(default)]
        configuration: Configuration,
        #[serde(default)]
        configuration_index: u64,
        size: u64,
        #[serde(rename = "CRC")]
        crc: Option<String>,
    }
    #[derive(Deserialize, Default)]
    #[serde(rename_all = "PascalCase")]
    struct Configuration {
        #[serde(default)]
        servers: Option<Vec<Server>>,
    }
    #[derive(Deserialize, Default)]
    #[serde(rename_all = "PascalCase", default)]
    struct Server {
        /// 0 voter, 1 non-voter, 2 staging.
        suffrage: u8,
        #[serde(rename = "ID")]
        id: String,
        address: String,
    }
    let file: File = serde_json::from_slice(bytes)?;
    let crc = match file.crc {
        Some(text) => {
            let bytes = decode_base64(&text).and_then(|bytes| <[u8; 8]>::try_from(bytes).ok());
            Some(bytes.context("the CRC is not eight bytes in base64")?)
        }
        None => None,
    };
    let servers = file.configuration.servers.unwrap_or_default().into_iter().map(|server| {
        ConsulStoredServer { id: server.id, name: None, address: server.address, voter: server.suffrage == 0 }
    });
    Ok(SnapshotMeta {
        version: file.version,
        id: file.id,
        index: file.index,
        term: file.term,
        servers: servers.collect(),
        configuration_index: file.configuration_index,
        size: file.size,
        crc: crc.map(u64::from_be_bytes),
    })
}

/// CRC-64 with the polynomial of ECMA-182, as Go's hash/crc64 makes it.
#[derive(Debug, Clone, Copy)]
pub struct Crc64(crc_fast::Digest);

impl Default for Crc64 {
    fn default() -> Crc64 {
        Crc64(crc_fast::Digest::new(crc_fast::CrcAlgorithm::Crc64Xz))
    }
}

impl Crc64 {
    pub fn update(&mut self, bytes: &[u8]) {
        self.0.update(bytes);
    }

    /// The checksum of all bytes so far.
    pub fn sum(self) -> u64 {
        self.0.finalize()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_ordered_by_numbers() {
        let name = SnapshotName::parse("2-71-1795578850714").expect("a name");
        assert_eq!((name.term, name.index, name.millis), (2, 71, 1_795_578_850_714));
        assert!(SnapshotName::parse("2-162-1795578852941") > Some(name), "162 is more than 71");
        for other in ["", "2-71", "2-71-1-1", "2-71-1.tmp", "a-1-1", "2--71"] {
            assert_eq!(SnapshotName::parse(other), None, "{other}");
        }
    }

    /// The check value of CRC-64/XZ, and what a real 1.13.9 wrote.
    #[test]
    fn checksums_equal_those_of_go() {
        let mut crc = Crc64::default();
        crc.update(b"12345");
        crc.update(b"6789");
        assert_eq!(crc.sum(), 0x995d_c9bb_df19_39fa);
        let meta = parse_meta(br#"{"Version":1,"ID":"2-71-1795578850714","Index":71,"Term":2,"Configuration":{"Servers":
            [{"Suffrage":1,"ID":"n","Address":"10.0.0.1:8300"}]},"ConfigurationIndex":1,"Size":10956,"CRC":"LcZcW21GakQ="}"#);
        let expected = SnapshotMeta {
            version: 1,
            id: "2-71-1795578850714".into(),
            index: 71,
            term: 2,
            servers: vec![ConsulStoredServer {
                id: "n".into(),
                name: None,
                address: "10.0.0.1:8300".into(),
                voter: false,
            }],
            configuration_index: 1,
            size: 10956,
            crc: Some(0x2dc6_5c5b_6d46_6a44),
        };
        assert_eq!(meta, Ok(expected));
        assert_eq!(super::parse_meta(br#"{"Index":1,"Size":1}"#).map(|meta| meta.crc), Ok(None));
        for damaged in [r#"{"Size":1}"#, r#"{"Index":1,"Size":1,"CRC":"LcZcW21GakQ"}"#, "", "{\"Ind"] {
            assert!(super::parse_meta(damaged.as_bytes()).is_err(), "{damaged}");
        }
    }
}
