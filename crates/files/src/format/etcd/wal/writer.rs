//! The first bytes of a log, as etcd's own first start writes them: the running checksum, whose log it is, and a
//! snapshot of nothing. A server that finds them takes itself for that member and learns the rest from its peers.
//! server/storage/wal/wal.go `Create`.

use super::record::LogIdentity;

/// Name of the file that begins a log.
pub const FIRST_SEGMENT_NAME: &str = "0000000000000000-0000000000000000.wal";

pub(super) const IDENTITY_TYPE: u64 = 1;
pub(super) const CHECKSUM_TYPE: u64 = 4;
const SNAPSHOT_TYPE: u64 = 5;

/// Content of that file.
pub fn build_first_segment(identity: LogIdentity) -> Vec<u8> {
    let mut bytes = Vec::new();
    write_frame(&mut bytes, CHECKSUM_TYPE, 0, None);
    let owner = encode_numbers(&[identity.member, identity.cluster]);
    let checksum = crc32c::crc32c(&owner);
    write_frame(&mut bytes, IDENTITY_TYPE, checksum, Some(&owner));
    let nothing = encode_numbers(&[0, 0]);
    let checksum = crc32c::crc32c_append(checksum, &nothing);
    write_frame(&mut bytes, SNAPSHOT_TYPE, checksum, Some(&nothing));
    bytes
}

/// Fields 1, 2, … with these numbers.
pub(super) fn encode_numbers(values: &[u64]) -> Vec<u8> {
    let mut bytes = Vec::new();
    for (field, value) in (1..).zip(values) {
        write_varint(&mut bytes, field << 3);
        write_varint(&mut bytes, *value);
    }
    bytes
}

/// Adds a record with its length word and padding. `checksum` is the running one with this record's data in it.
pub(super) fn write_frame(into: &mut Vec<u8>, kind: u64, checksum: u32, data: Option<&[u8]>) {
    let mut record = encode_numbers(&[kind, u64::from(checksum)]);
    if let Some(data) = data {
        write_varint(&mut record, 3 << 3 | 2);
        write_varint(&mut record, data.len() as u64);
        record.extend_from_slice(data);
    }
    let padding = record.len().wrapping_neg() % 8;
    let mut word = record.len() as u64;
    if padding > 0 {
        word |= (0x80 | padding as u64) << 56;
    }
    into.extend(word.to_le_bytes());
    into.extend(&record);
    into.resize(into.len() + padding, 0);
}

fn write_varint(into: &mut Vec<u8>, mut value: u64) {
    while value >= 0x80 {
        into.push(value as u8 | 0x80);
        value >>= 7;
    }
    into.push(value as u8);
}

#[cfg(test)]
mod tests {
    use super::super::{LogSegment, WalEnding, parse_segment_name, scan_segments};
    use super::*;

    #[test]
    fn the_reader_finds_the_identity_and_no_entries() {
        for (member, cluster) in [(1, 2), (u64::MAX, 0x8e9e_05c5_2164_694d)] {
            let bytes = build_first_segment(LogIdentity { member, cluster });
            let scan = scan_segments(&[LogSegment { sequence: 0, first_index: 0, source: &bytes }]);
            assert_eq!(scan.identity, Some(LogIdentity { member, cluster }));
            assert_eq!((scan.entries, scan.snapshots.len()), (0, 1));
            assert!(scan.damages.is_empty() && matches!(scan.ending, WalEnding::Clean { .. }));
        }
        assert_eq!(parse_segment_name(FIRST_SEGMENT_NAME), Some((0, 0)));
    }
}
