//! `raft.db`: raft's log, current term and vote, in bbolt (hashicorp/raft-boltdb v2).

use super::log_entries::{
    CURRENT_TERM, LogCollector, MAX_COMMAND_BYTES, MAX_EXTENSION_BYTES, NewEntry, StoredEntry,
    is_command_part,
};
use super::log_store::{LogCopy, NewFile};
use super::msgpack::{MsgpackError, MsgpackReader, encode_bytes, encode_map, encode_number};
use crate::error::{ErrorChain, format_err};
use crate::facts::ConsulLogStore;
use crate::format::bbolt::{BucketVisitor, Cursor, Database, EditedDatabase, TreeItem, build_database_file};
use crate::format::source::{Damage, Location};
use std::collections::BTreeSet;

pub(super) fn collect_entries(database: &Database<'_>, collector: &mut LogCollector<'_>) {
    let walked = database.walk_buckets(&mut BucketReader(collector));
    collector.damages.merge(walked.damages);
}

/// Each entry after the index once, in no order.
pub(super) fn scan_entries(database: &Database<'_>, after: u64, each: &mut dyn FnMut(&StoredEntry)) {
    let mut seen = BTreeSet::new();
    database.scan_leaves(&mut |key, value| {
        if let Ok(index) = key.try_into().map(u64::from_be_bytes)
            && index > after
            && !seen.contains(&index)
            && let Some(entry) = read_entry(value, true).ok().filter(|entry| entry.index == Some(index))
        {
            seen.insert(index);
            each(&entry);
        }
    });
}

pub(super) fn find_last_entry(database: &Database<'_>) -> Result<Option<(u64, u64)>, Damage> {
    let Some(mut entries) = Cursor::open_bucket(database, b"logs")? else { return Ok(None) };
    let Some(item) = entries.seek_last()? else { return Ok(None) };
    let entry = read_entry(item.value, false).map_err(|what| damage_at(&item, what.to_string()))?;
    entry.term.zip(entry.index).map(Some).ok_or_else(|| damage_at(&item, "an entry has no term or no index"))
}

pub(super) fn build_empty_raft_db(term: u64) -> Vec<u8> {
    build_database_file(4096, &[(b"conf", &[(CURRENT_TERM, &term.to_be_bytes())]), (b"logs", &[])])
}

pub(in crate::format) fn copy_with_entry<'s>(
    database: &Database<'s>,
    entry: &NewEntry,
) -> Result<LogCopy<'s>, Damage> {
    let record = encode_map(&[
        ("Index", encode_number(entry.index)),
        ("Term", encode_number(entry.term)),
        ("Type", encode_number(0)),
        ("Data", encode_bytes(&entry.command)),
    ]);
    let mut edited = EditedDatabase::new(database);
    edited.put_record(b"logs", &entry.index.to_be_bytes(), &record)?;
    edited.put_record(b"conf", CURRENT_TERM, &entry.term.to_be_bytes())?;
    Ok(LogCopy { unchanged: Vec::new(), new: vec![NewFile::from_database(ConsulLogStore::BoltDb, edited)] })
}

struct BucketReader<'c, 'e>(&'c mut LogCollector<'e>);

impl BucketVisitor for BucketReader<'_, '_> {
    fn visit_bucket(&mut self, _: &[Vec<u8>]) {}

    fn visit_record(&mut self, path: &[Vec<u8>], item: &TreeItem<'_>) {
        match path.first().map(Vec::as_slice) {
            Some(b"logs") => add_entry(self.0, item),
            Some(b"conf") => self.0.add_setting(item.key, item.value, u64::from_be_bytes),
            _ => {}
        }
    }
}

fn add_entry(collector: &mut LogCollector<'_>, item: &TreeItem<'_>) {
    let Ok(index) = item.key.try_into().map(u64::from_be_bytes) else {
        return collector.damages.push(damage_at(item, "the key of an entry is not eight bytes"));
    };
    let entry = match read_entry(item.value, index > collector.snapshot_index) {
        Ok(read) => read,
        Err(what) => return collector.damages.push(damage_at(item, format!("entry {index}: {what}"))),
    };
    if entry.index != Some(index) {
        collector.damages.push(damage_at(item, format!("the entry stored as {index} is another")));
    }
    // Half a page, because the entry begins anywhere on its own.
    if item.value.as_chunks::<2048>().0.contains(&[0; 2048]) {
        collector.log.zeroed = Some(index);
    }
    collector.add_entry(index, &entry);
}

fn damage_at(item: &TreeItem<'_>, what: impl Into<String>) -> Damage {
    Damage::new(Location::Element { page: item.page, element: item.element }, what)
}

pub(super) fn read_entry(mut value: &[u8], with_command: bool) -> Result<StoredEntry, ErrorChain> {
    let mut entry = StoredEntry::default();
    let read = MsgpackReader::new(&mut value).read_map(&mut |reader, name| {
        match name {
            b"Index" => entry.index = reader.read_number()?,
            b"Term" => entry.term = reader.read_number()?,
            b"Type" => entry.kind = reader.read_number()?.unwrap_or(u64::MAX),
            b"Data" if with_command => {
                entry.command = reader.read_bytes(MAX_COMMAND_BYTES)?.unwrap_or_default()
            }
            b"Extensions" => {
                entry.extensions = reader.read_bytes(MAX_EXTENSION_BYTES)?.unwrap_or_default();
                entry.chunk = is_command_part(&entry.extensions);
            }
            _ => return Ok(false),
        }
        Ok(true)
    });
    match read {
        Ok(Some(_)) => Ok(entry),
        Ok(None) => Err(format_err!("it is not a map")),
        Err(MsgpackError::Form(damage)) => Err(damage.into()),
        Err(MsgpackError::Input(error)) => Err(error.into()),
    }
}

#[cfg(test)]
mod tests {
    use super::super::log_store::{LogStore, read_log_store};
    use super::super::msgpack::{encode_bytes, encode_map};
    use super::*;
    use crate::facts::ConsulLog;
    use crate::format::consul::kinds::KEY_VALUE;
    use crate::format::consul::read_log_writes;
    use crate::format::source::Damages;

    fn encode_entry(index: u8, term: u8) -> Vec<u8> {
        encode_map(&[("Data", vec![0xc0]), ("Index", vec![index]), ("Term", vec![term])])
    }

    fn encode_index(index: u64) -> [u8; 8] {
        index.to_be_bytes()
    }

    fn build_and_read(entries: &[(u64, Vec<u8>)]) -> (ConsulLog, Damages) {
        let keys: Vec<([u8; 8], &Vec<u8>)> =
            entries.iter().map(|(at, value)| (encode_index(*at), value)).collect();
        let logs: Vec<(&[u8], &[u8])> = keys.iter().map(|(at, value)| (&at[..], value.as_slice())).collect();
        let term = 3u64.to_be_bytes();
        let conf: [(&[u8], &[u8]); 3] =
            [(b"CurrentTerm", &term), (b"LastVoteCand", b"10.0.0.1:8300"), (b"LastVoteTerm", &term)];
        let file = build_database_file(4096, &[(b"conf", &conf), (b"logs", &logs)]);
        read_log_store(&LogStore::BoltDb(Database::open(&file).expect("a database")), 5)
    }

    fn encode_command(index: u8, command: &[u8], extensions: &[u8]) -> Vec<u8> {
        let fields = [
            ("Data", encode_bytes(command)),
            ("Extensions", encode_bytes(extensions)),
            ("Index", vec![index]),
        ];
        encode_map(&[&fields[..], &[("Term", vec![2]), ("Type", vec![0])]].concat())
    }

    fn encode_change(op: &str, key: &str) -> Vec<u8> {
        let entry =
            encode_map(&[("Key", encode_bytes(key.as_bytes())), ("Value", encode_bytes(b"classified"))]);
        [vec![KEY_VALUE], encode_map(&[("DirEnt", entry), ("Op", encode_bytes(op.as_bytes()))])].concat()
    }

    #[test]
    fn entries_after_the_snapshot_are_listed_without_values() {
        let noop = encode_map(&[("Index", vec![9]), ("Term", vec![2]), ("Type", vec![1])]);
        let (log, _) = build_and_read(&[
            (5, encode_command(5, &encode_change("set", "before"), b"")),
            (6, encode_command(6, &encode_change("set", "app/a"), b"")),
            (7, encode_command(7, &encode_change("delete-tree", "app/"), b"")),
            (8, encode_command(8, &[0x80], b"")),
            (9, noop),
            (10, encode_command(10, &encode_change("set", "x"), b"chunk")),
        ]);
        let counts = [("KVS", 2), ("Register", 1), ("noop", 1), ("part of a larger command", 1)];
        let by_kind = counts.iter().map(|(kind, count)| ((*kind).to_owned(), *count)).collect();
        assert_eq!((log.behind_snapshot, log.behind_by_kind), (5, by_kind));
        assert_eq!(log.behind_changes, ["set app/a", "delete-tree app/"]);
        assert_eq!(log.more_behind_changes, 0);
    }

    #[test]
    fn a_checkpoint_of_log_verification_is_no_write() {
        let extensions = [0xafd1_f9d6_0392_a503_u64, 1, 2].map(u64::to_le_bytes).concat();
        let checkpoint = encode_command(6, &[41 | 0x80, 0xc0], &extensions);
        // The first byte of a part is any byte of the value.
        let part = encode_command(7, &[41 | 0x80, 0xc0], b"\x0a\x08\x01");
        let logs: [(&[u8], &[u8]); 2] = [(&encode_index(6), &checkpoint), (&encode_index(7), &part)];
        let file = build_database_file(4096, &[(b"logs", &logs)]);
        let store = LogStore::BoltDb(Database::open(&file).expect("a database"));
        let mut writes = 0;
        let log = read_log_writes(&store, 0, &mut |_, _| writes += 1).expect("sound");
        let kinds: Vec<_> = log.behind_by_kind.keys().collect();
        assert_eq!(kinds, ["RaftLogVerifierCheckpoint", "part of a larger command"]);
        assert_eq!(writes, 1);
    }

    #[test]
    fn term_vote_and_index_range_are_read() {
        let (log, damages) =
            build_and_read(&[(5, encode_entry(5, 2)), (6, encode_entry(6, 2)), (9, encode_entry(9, 3))]);
        let expected = ConsulLog {
            current_term: Some(3),
            vote_term: Some(3),
            vote: Some("10.0.0.1:8300".into()),
            entries: 3,
            first: Some(5),
            last: Some(9),
            last_term: Some(3),
            holes: vec![(7, 8)],
            behind_snapshot: 2,
            behind_by_kind: [("empty command".to_owned(), 2)].into(),
            ..ConsulLog::default()
        };
        assert_eq!((log, damages.count()), (expected, 0));
    }

    #[test]
    fn invalid_entries_are_reported() {
        let (_, damages) = build_and_read(&[(5, encode_entry(6, 2)), (6, vec![1]), (7, vec![0x81, 0xa1])]);
        let told: Vec<String> = damages.first.iter().map(ToString::to_string).collect();
        assert_eq!(told.len(), 3, "{told:?}");
        for (told, says) in
            told.iter().zip(["stored as 5 is another", "entry 6: it is not a map", "entry 7: offset 2"])
        {
            assert!(told.contains(says), "{told}");
        }
    }
}
