//! The member lists in a snapshot or a log: the value of `/zookeeper/config`. A follower replaces that value when it starts, but a
//! leader serves the stored one, and clients such as Curator then connect to the servers that it names. The digest of the tree leaves
//! out `/zookeeper`, so only checksums change with the value.

use super::jute::JuteReader;
use super::log::{END_MARK, LogReader, RECORD_HEADER_BYTES};
use super::names::FileName;
use super::snapshot::{AclRights, SnapshotNode, SnapshotVisitor, read_snapshot};
use super::snapshot_copy::{SnapshotCopy, to_io_error};
use super::summary::CONFIG_PATH;
use super::txn::{TXN_HEADER_BYTES, TxnKind};
use crate::format::source::{Damage, Location, Source, read_exact};
use simd_adler32::Adler32;
use std::io::{self, Write};
use std::ops::Range;

const COPY_BYTES: u64 = 64 << 10;
/// The size of the length that precedes a path or a value.
const LENGTH_BYTES: usize = 4;
/// From the start of the node, or from the end of the header of its transaction.
const VALUE_OFFSET: usize = LENGTH_BYTES + CONFIG_PATH.len();

/// The lists of one file.
pub struct StoredLists {
    file: FileName,
    lists: Vec<StoredList>,
    /// Offsets of the checksums of a snapshot.
    seals: Vec<u64>,
}

struct StoredList {
    text: Vec<u8>,
    /// In a snapshot, the value with its length. In a log, the whole record.
    place: Range<u64>,
}

impl StoredLists {
    pub fn read(source: &dyn Source, file: FileName) -> Result<StoredLists, Damage> {
        let mut found = StoredLists { file, lists: Vec::new(), seals: Vec::new() };
        match file {
            FileName::Snapshot(_, compression) => drop(read_snapshot(source, compression, &mut found)?),
            FileName::Log(_) => found.search_log(source)?,
        }
        Ok(found)
    }

    fn search_log(&mut self, log: &dyn Source) -> Result<(), Damage> {
        let (mut reader, _) = LogReader::open(log)?;
        while let Some(record) = reader.next_record() {
            let record = record?;
            if record.txn.is_some_and(|txn| txn.operation.kind == TxnKind::Reconfig) {
                let place = record.offset..record.offset + RECORD_HEADER_BYTES as u64 + record.length + 1;
                let text = ReconfigRecord::read(log, &place)?.text;
                self.lists.push(StoredList { text, place });
            }
        }
        Ok(())
    }

    pub fn texts(&self) -> impl Iterator<Item = &[u8]> {
        self.lists.iter().map(|list| list.text.as_slice())
    }

    /// Writes the file with `text` in the place of each list, and a snapshot without compression.
    pub fn write_replaced(&self, source: &dyn Source, text: &[u8], to: &mut dyn Write) -> io::Result<()> {
        let value = [&(text.len() as u32).to_be_bytes(), text].concat();
        let FileName::Snapshot(_, compression) = self.file else { return self.write_log(source, &value, to) };
        let mut copy = SnapshotCopy::new(source, compression, to);
        for list in &self.lists {
            copy.copy_until(list.place.start)?;
            copy.skip_until(list.place.end)?;
            copy.write(&value)?;
        }
        self.seals.iter().try_for_each(|offset| copy.copy_sealed(*offset))
    }

    fn write_log(&self, log: &dyn Source, value: &[u8], to: &mut dyn Write) -> io::Result<()> {
        let mut copied = 0;
        for list in &self.lists {
            copy_range(log, copied..list.place.start, to)?;
            let record = ReconfigRecord::read(log, &list.place).map_err(to_io_error)?;
            let payload = [&record.before, value, &record.after].concat();
            let mut sum = Adler32::new();
            sum.write(&payload);
            to.write_all(&u64::from(sum.finish()).to_be_bytes())?;
            to.write_all(&(payload.len() as u32).to_be_bytes())?;
            to.write_all(&payload)?;
            to.write_all(&[END_MARK])?;
            copied = list.place.end;
        }
        copy_range(log, copied..log.len(), to)
    }
}

/// The transaction of a reconfiguration, split around its value.
struct ReconfigRecord {
    before: Vec<u8>,
    text: Vec<u8>,
    after: Vec<u8>,
}

impl ReconfigRecord {
    fn read(log: &dyn Source, place: &Range<u64>) -> Result<ReconfigRecord, Damage> {
        let start = place.start + RECORD_HEADER_BYTES as u64;
        let mut payload = vec![0; (place.end - 1 - start) as usize];
        read_exact(log, start, &mut payload)?;
        let split = || {
            let mut jute = JuteReader::new(payload.get(TXN_HEADER_BYTES..)?);
            jute.read_bytes().filter(|path| *path == CONFIG_PATH)?;
            let text = jute.read_bytes()?.to_vec();
            let before = payload[..TXN_HEADER_BYTES + VALUE_OFFSET].to_vec();
            Some(ReconfigRecord {
                before,
                text,
                after: payload[payload.len() - jute.remaining_bytes()..].to_vec(),
            })
        };
        split().ok_or_else(|| Damage::new(Location::Offset(place.start), "the reconfig has no member list"))
    }
}

fn copy_range(source: &dyn Source, range: Range<u64>, to: &mut dyn Write) -> io::Result<()> {
    for start in range.clone().step_by(COPY_BYTES as usize) {
        let mut piece = vec![0; COPY_BYTES.min(range.end - start) as usize];
        read_exact(source, start, &mut piece).map_err(to_io_error)?;
        to.write_all(&piece)?;
    }
    Ok(())
}

impl SnapshotVisitor for StoredLists {
    fn visit_session(&mut self, _: i64, _: i32) {}

    fn visit_acl(&mut self, _: i64, _: AclRights) {}

    fn visit_node(&mut self, node: &SnapshotNode<'_>) -> Result<(), Damage> {
        if node.path == CONFIG_PATH {
            let start = node.offset + VALUE_OFFSET as u64;
            let place = start..start + LENGTH_BYTES as u64 + node.length;
            self.lists.push(StoredList { text: node.value.to_vec(), place });
        }
        Ok(())
    }

    fn visit_seal(&mut self, offset: u64) {
        self.seals.push(offset);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::ZookeeperCompression;
    use crate::format::zookeeper::Zxid;

    const OLD: &str = "server.1=old:2888:3888:participant;0.0.0.0:2181\nversion=100000002";
    const NEW: &str = "server.4=new:2888:3888\nversion=0";

    fn encode(text: &str) -> Vec<u8> {
        [&(text.len() as u32).to_be_bytes()[..], text.as_bytes()].concat()
    }

    fn checksum(bytes: &[u8]) -> [u8; 8] {
        let mut sum = Adler32::new();
        sum.write(bytes);
        u64::from(sum.finish()).to_be_bytes()
    }

    fn build_snapshot(list: &str) -> Vec<u8> {
        let mut bytes = [&b"ZKSN\0\0\0\x02"[..], &[0xff; 8], &[0; 8]].concat();
        for (path, value) in [("", ""), ("/zookeeper", ""), ("/zookeeper/config", list), ("/app", OLD)] {
            bytes.extend([encode(path), encode(value), vec![0xff; 8], vec![0; 60]].concat());
        }
        bytes.extend(encode("/"));
        bytes.extend(checksum(&bytes));
        [bytes, encode("/")].concat()
    }

    fn build_log(list: &str) -> Vec<u8> {
        let mut bytes = [&b"ZKLG\0\0\0\x02"[..], &[0; 8]].concat();
        for (zxid, kind, path, value) in
            [(1u64, 5i32, "/app", OLD), (2, 16, "/zookeeper/config", list), (3, 5, "/app", "")]
        {
            let header = [&[0; 12][..], &zxid.to_be_bytes(), &[0; 8], &kind.to_be_bytes()].concat();
            let payload = [header, encode(path), encode(value), vec![0xff; 4], vec![7; 12]].concat();
            bytes.extend(
                [&checksum(&payload)[..], &(payload.len() as u32).to_be_bytes(), &payload, b"B"].concat(),
            );
        }
        [bytes, vec![0; 100]].concat()
    }

    #[test]
    fn only_the_list_and_the_checksums_change() {
        let snapshot = FileName::Snapshot(Zxid(0), ZookeeperCompression::Plain);
        for (file, build) in
            [(snapshot, build_snapshot as fn(&str) -> Vec<u8>), (FileName::Log(Zxid(1)), build_log)]
        {
            let (old, mut written) = (build(OLD), Vec::new());
            let lists = StoredLists::read(&old, file).expect("it is sound");
            assert_eq!(lists.texts().collect::<Vec<_>>(), [OLD.as_bytes()]);
            lists.write_replaced(&old, NEW.as_bytes(), &mut written).expect("written");
            assert_eq!(written, build(NEW));
        }
    }
}
