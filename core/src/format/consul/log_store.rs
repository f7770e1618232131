//! `raft.db`: raft's log, current term and vote, in bbolt (hashicorp/raft-boltdb v2).

use super::kinds::{KEY_VALUE, kind_label};
use super::msgpack::{MsgpackError, MsgpackReader};
use crate::facts::ConsulLog;
use crate::format::bbolt::{BucketVisitor, Cursor, Database, TreeItem};
use crate::format::source::{Damage, Damages, Location, printable_key};

/// The type of entries into which raft splits a command of more than 512 KiB.
pub const COMMAND_PART: &str = "part of a larger command";
/// Missing index ranges that are listed.
const MAX_HOLES: usize = 8;
/// An address, or an id.
const MAX_CANDIDATE_BYTES: usize = 256;
/// Longer commands are cut; by default a value has at most 512 KiB.
const MAX_COMMAND_BYTES: usize = 4 << 20;
/// Key changes that are listed.
const MAX_CHANGES: usize = 64;
/// Longer keys are cut.
const MAX_KEY_BYTES: usize = 4096;

/// Reads the whole store. `snapshot_index`: the last index in the snapshot that the server would start from. The size of
/// the file is not filled in.
pub fn read_log_store(database: &Database<'_>, snapshot_index: u64) -> (ConsulLog, Damages) {
    read_log_entries(database, snapshot_index, &mut |_| {})
}

/// The same; `each` sees the entries after the snapshot, in order.
pub(super) fn read_log_entries(
    database: &Database<'_>,
    snapshot_index: u64,
    each: &mut dyn FnMut(&StoredEntry),
) -> (ConsulLog, Damages) {
    let mut reader =
        LogStoreReader { log: ConsulLog::default(), snapshot_index, damages: Damages::default(), each };
    let walked = database.walk_buckets(&mut reader);
    reader.damages.merge(walked.damages);
    (reader.log, reader.damages)
}

/// Term and index of the last entry; `None` for an empty log. The other entries are not read.
pub fn find_last_entry(database: &Database<'_>) -> Result<Option<(u64, u64)>, Damage> {
    let Some(mut entries) = Cursor::open_bucket(database, b"logs")? else { return Ok(None) };
    let Some(item) = entries.seek_last()? else { return Ok(None) };
    let entry = StoredEntry::read_entry(item.value, false).map_err(|what| damage_at(&item, what))?;
    entry.term.zip(entry.index).map(Some).ok_or_else(|| damage_at(&item, "an entry has no term or no index"))
}

struct LogStoreReader<'a> {
    each: &'a mut dyn FnMut(&StoredEntry),
    log: ConsulLog,
    snapshot_index: u64,
    damages: Damages,
}

impl BucketVisitor for LogStoreReader<'_> {
    fn visit_bucket(&mut self, _: &[Vec<u8>]) {}

    fn visit_record(&mut self, path: &[Vec<u8>], item: &TreeItem<'_>) {
        match path.first().map(Vec::as_slice) {
            Some(b"logs") => self.add_entry(item),
            Some(b"conf") => self.add_setting(item),
            _ => {}
        }
    }
}

impl LogStoreReader<'_> {
    fn add_setting(&mut self, item: &TreeItem<'_>) {
        let number = item.value.try_into().ok().map(u64::from_be_bytes);
        let length = item.value.len().min(MAX_CANDIDATE_BYTES);
        match item.key {
            b"CurrentTerm" => self.log.current_term = number,
            b"LastVoteTerm" => self.log.vote_term = number,
            b"LastVoteCand" => {
                self.log.vote = Some(String::from_utf8_lossy(&item.value[..length]).into_owned());
            }
            _ => {}
        }
    }

    fn add_entry(&mut self, item: &TreeItem<'_>) {
        let Ok(index) = item.key.try_into().map(u64::from_be_bytes) else {
            return self.damages.push(damage_at(item, "the key of an entry is not eight bytes"));
        };
        let entry = match StoredEntry::read_entry(item.value, index > self.snapshot_index) {
            Ok(read) => read,
            Err(what) => return self.damages.push(damage_at(item, format!("entry {index}: {what}"))),
        };
        if entry.index != Some(index) {
            self.damages.push(damage_at(item, format!("the entry stored as {index} is another")));
        }
        let log = &mut self.log;
        if let Some(last) = log.last.filter(|last| index > last + 1)
            && log.holes.len() < MAX_HOLES
        {
            log.holes.push((last + 1, index - 1));
        }
        log.entries += 1;
        log.first = log.first.or(Some(index));
        log.last = Some(index);
        log.last_term = entry.term;
        if index > self.snapshot_index {
            self.add_entry_after_snapshot(&entry);
            (self.each)(&entry);
        }
    }

    fn add_entry_after_snapshot(&mut self, entry: &StoredEntry) {
        let log = &mut self.log;
        log.behind_snapshot += 1;
        let kind = match (entry.kind, entry.command.first()) {
            (0, _) if entry.chunk => COMMAND_PART.to_owned(),
            // the highest bit means that a server that does not know the type may ignore the entry
            (0, Some(kind)) => kind_label(kind & 0x7f),
            (0, None) => "empty command".to_owned(),
            (1, _) => "noop".to_owned(),
            (4, _) => "barrier".to_owned(),
            (5, _) => "configuration".to_owned(),
            (other, _) => format!("raft's kind {other}"),
        };
        *log.behind_by_kind.entry(kind).or_default() += 1;
        let change = entry
            .command
            .split_first()
            .filter(|(kind, _)| entry.kind == 0 && !entry.chunk && **kind == KEY_VALUE);
        match change {
            Some(_) if log.behind_changes.len() >= MAX_CHANGES => log.more_behind_changes += 1,
            Some((_, request)) => log.behind_changes.extend(describe_change(request)),
            None => {}
        }
    }
}

/// A key change without the value: `set app/a`.
fn describe_change(request: &[u8]) -> Option<String> {
    parse_change(request).map(|(what, key)| format!("{what} {key}"))
}

/// The operation and the key.
pub(super) fn parse_change(mut request: &[u8]) -> Option<(String, String)> {
    let mut what = String::new();
    let mut key = None;
    let read = MsgpackReader::new(&mut request).read_map(&mut |reader, name| {
        match name {
            b"Op" => what = reader.read_text(MAX_KEY_BYTES)?,
            b"DirEnt" => drop(reader.read_map(&mut |reader, name| {
                if name != b"Key" {
                    return Ok(false);
                }
                key = reader.read_bytes(MAX_KEY_BYTES)?;
                Ok(true)
            })?),
            _ => return Ok(false),
        }
        Ok(true)
    });
    read.ok().flatten()?;
    Some((what, printable_key(&key?)))
}

fn damage_at(item: &TreeItem<'_>, what: impl Into<String>) -> Damage {
    Damage::new(Location::Element { page: item.page, element: item.element }, what)
}

#[derive(Default)]
pub(super) struct StoredEntry {
    index: Option<u64>,
    pub(super) term: Option<u64>,
    /// Raft's own type; 0 is a command.
    pub(super) kind: u64,
    /// Read only for entries after the snapshot.
    pub(super) command: Vec<u8>,
    /// Whether it is one part of a command that is too long for one entry.
    pub(super) chunk: bool,
}

impl StoredEntry {
    fn read_entry(mut value: &[u8], with_command: bool) -> Result<StoredEntry, String> {
        let mut entry = StoredEntry::default();
        let read = MsgpackReader::new(&mut value).read_map(&mut |reader, name| {
            match name {
                b"Index" => entry.index = reader.read_number()?,
                b"Term" => entry.term = reader.read_number()?,
                b"Type" => entry.kind = reader.read_number()?.unwrap_or(u64::MAX),
                b"Data" if with_command => {
                    entry.command = reader.read_bytes(MAX_COMMAND_BYTES)?.unwrap_or_default()
                }
                b"Extensions" => entry.chunk = reader.read_length()? > 0,
                _ => return Ok(false),
            }
            Ok(true)
        });
        match read {
            Ok(Some(_)) => Ok(entry),
            Ok(None) => Err("it is not a map".to_owned()),
            Err(MsgpackError::Form(damage)) => Err(damage.to_string()),
            Err(MsgpackError::Input(error)) => Err(error.to_string()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::state::handmade::{encode_bytes, encode_map};
    use super::*;
    use crate::format::bbolt::build_database_file;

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
        read_log_store(&Database::open(&file).expect("a database"), 5)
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
