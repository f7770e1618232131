//! One object of shipped changes: a line of JSON, the changes after zstd and age, and the SHA-256 of both. The line needs no key.

use super::key_count::KeyCount;
use super::seal::ZSTD_LEVEL;
use super::{Identities, Recipients};
use crate::failure::Failure;
use crate::format::changes::ChangeReader;
use crate::format::sha256::Sha256;
use crate::snapshot::CHANGES_DIR;
use crate::stored::StoredFormat;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::io::{self, Read};

const SEGMENT_FORMAT: StoredFormat = StoredFormat::with_number("the segment of changes", 2);

pub(super) const MAX_HEADER_BYTES: u64 = 2048;

/// A revision is never split, and one can delete millions of keys.
pub(super) const MAX_SEGMENT_BYTES: u64 = 256 << 20;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SegmentHeader {
    /// Empty for ZooKeeper.
    pub(super) cluster_id: String,
    /// Raft term of etcd. It falls when a cluster is restored.
    pub(super) term: u64,
    /// It has all changes after this position, up to `last`. Records of earlier positions do not count.
    pub(super) after: i64,
    pub(super) last: i64,
    /// As far as the shipper knew, nothing else had changed by then.
    pub(super) until: Timestamp,
    /// A hash of the changes at `last`, without their values; `None` if the shipper has not seen them.
    pub(super) tail: Option<String>,
    pub(super) hash: Option<RecordedHash>,
    pub(super) encrypted: bool,
    /// `None` in format 1, like the fields below.
    pub(super) stretch: Option<Stretch>,
    /// The revision of the last compaction of etcd, if the shipper has seen one.
    pub(super) compacted: Option<i64>,
    /// A hash of the users and roles of etcd, and of whether it asks for a login.
    pub(super) auth: Option<String>,
    /// The key count at `last`; `None` before the first full snapshot.
    pub(super) keys: Option<KeyCount>,
    /// Where a client last created or changed a key; 0 if none did in this history.
    pub(super) last_write: Option<i64>,
}

impl SegmentHeader {
    /// The header of an empty segment, with which a history begins.
    pub(super) fn begin_at(position: i64, until: Timestamp) -> SegmentHeader {
        SegmentHeader {
            cluster_id: String::new(),
            term: 0,
            after: position,
            last: position,
            until,
            tail: None,
            hash: None,
            encrypted: false,
            stretch: None,
            compacted: None,
            auth: None,
            keys: None,
            last_write: Some(0),
        }
    }

    /// The stretch of the segment that follows this one.
    pub(super) fn continue_stretch(&self, number: u64, is_late: bool) -> Stretch {
        let own = self.stretch.filter(|stretch| stretch.is_late == is_late);
        own.unwrap_or(Stretch { first: number, after: self.last, since: self.until, is_late })
    }
}

/// Segments in a row whose changes all arrived on time, or may all have arrived late. Each of them names the beginning, so a reader
/// needs one header for each stretch.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Stretch {
    /// The number of its first segment.
    pub(super) first: u64,
    /// The cluster was at this position at the time `since`.
    pub(super) after: i64,
    pub(super) since: Timestamp,
    /// The time in a record is then only the latest at which the change can have been made.
    pub(super) is_late: bool,
}

pub(super) fn name_segment(history: &str, number: u64) -> String {
    format!("{CHANGES_DIR}/{history}/{}", name_segment_file(number))
}

pub(super) fn name_segment_file(number: u64) -> String {
    format!("{number:012}.changes")
}

pub(super) fn parse_segment_number(file: &str) -> Option<u64> {
    let digits = file.strip_suffix(".changes")?;
    (digits.len() == 12 && digits.bytes().all(|byte| byte.is_ascii_digit())).then(|| digits.parse().ok())?
}

/// What a member has answered to `HashKV`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct RecordedHash {
    pub(super) revision: i64,
    pub(super) compacted: i64,
    pub(super) hash: u32,
}

/// Parses the header from the first bytes of a segment, without verifying them.
pub(super) fn parse_header(bytes: &[u8]) -> io::Result<SegmentHeader> {
    let line = bytes.split(|byte| *byte == b'\n').next().unwrap_or_default();
    Ok(SEGMENT_FORMAT.parse(line)?)
}

/// Returns the packed changes too.
pub fn parse_segment(bytes: &[u8]) -> io::Result<(SegmentHeader, &[u8])> {
    let whole =
        bytes.split_last_chunk::<32>().filter(|(content, sum)| Sha256::digest(content)[..] == sum[..]);
    let Some((content, _)) = whole else {
        // A newer format may have no such sum.
        SEGMENT_FORMAT
            .check_version(bytes.split(|byte| *byte == b'\n').next().unwrap_or_default())
            .map_err(io::Error::other)?;
        return Err(io::Error::other("it has changed since it was written: its SHA-256 differs"));
    };
    let packed = content.splitn(2, |byte| *byte == b'\n').nth(1).unwrap_or_default();
    Ok((parse_header(content)?, packed))
}

/// `changes` are encoded records.
pub(super) fn pack_changes(changes: &[u8], recipients: &Recipients) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    if !changes.is_empty() {
        recipients.encrypt(&mut bytes, |into| into.write_all(&zstd::bulk::compress(changes, ZSTD_LEVEL)?))?;
    }
    Ok(bytes)
}

pub(super) fn build_segment(header: &SegmentHeader, packed: &[u8]) -> io::Result<Vec<u8>> {
    let mut bytes = serde_json::to_vec(&SEGMENT_FORMAT.add_version(header))?;
    bytes.push(b'\n');
    bytes.extend(packed);
    let sum = Sha256::digest(&bytes);
    bytes.extend(sum);
    Ok(bytes)
}

pub(super) fn open_changes<'a>(
    name: &str,
    header: &SegmentHeader,
    packed: &'a [u8],
    identities: &Identities,
) -> Result<ChangeReader<Box<dyn Read + 'a>>, Failure> {
    let compressed: Box<dyn Read> = match header.encrypted {
        _ if packed.is_empty() => return Ok(ChangeReader::new(Box::new(packed))),
        true => Box::new(identities.decrypt(name, &[], packed)?),
        false => Box::new(packed),
    };
    Ok(ChangeReader::new(Box::new(io::BufReader::with_capacity(64 << 10, zstd::Decoder::new(compressed)?))))
}
