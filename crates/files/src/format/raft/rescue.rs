//! What a damaged log store still has. Every entry names its index and term, so no tree and no list of segments is needed.

use super::command_parts::{Command, CommandParts};
use super::log_entries::{CURRENT_TERM, StoredEntry, parse_change};
use super::log_store::{LogStore, read_log_store};
use super::msgpack::{encode_bytes, encode_map, encode_number};
use super::raft_db::read_entry;
use super::wal::{read_entry_at, scan_segment};
use crate::facts::LogPosition;
use crate::format::bbolt::loose::LoosePages;
use crate::format::bbolt::{AppendError, Database, GrowingDatabase, TreeBuilder, build_database_file};
use crate::format::consul::kinds::KEY_VALUE;
use crate::format::source::{Damage, Location, Source};
use std::collections::{BTreeMap, BTreeSet};
use std::io::Write;

/// Raft's own type of an entry that goes to the state machine.
const COMMAND: u64 = 0;
pub(super) const NOOP: u64 = 1;

#[derive(Clone, Copy)]
enum EntryPlace<'s> {
    Leaf { page: u64, element: usize },
    Frame { segment: &'s dyn Source, offset: u64, length: u32 },
}

#[derive(Clone, Copy)]
struct FoundEntry<'s> {
    term: u64,
    is_command: bool,
    place: EntryPlace<'s>,
}

#[derive(Default)]
pub struct RescuedRaftLog<'s> {
    pages: Option<LoosePages<'s>>,
    entries: BTreeMap<u64, FoundEntry<'s>>,
    /// The last index, if the store itself still says it.
    pub(super) known_end: Option<u64>,
    /// The last index that a branch of any age names.
    pub(super) last_named: Option<u64>,
}

/// The keys and prefixes that these entries of Consul write.
pub fn list_written_keys(
    log: &RescuedRaftLog<'_>,
    indexes: impl Iterator<Item = u64>,
) -> Result<BTreeSet<String>, Damage> {
    let mut keys = BTreeSet::new();
    for index in indexes {
        let entry = log.read(index)?;
        let request =
            entry.command.strip_prefix(&[KEY_VALUE]).filter(|_| entry.kind == COMMAND && !entry.chunk);
        keys.extend(request.and_then(parse_change).map(|(_, key)| key));
    }
    Ok(keys)
}

impl<'s> RescuedRaftLog<'s> {
    pub fn from_raft_db(source: &'s dyn Source) -> RescuedRaftLog<'s> {
        let pages = LoosePages::open(source);
        let mut log = RescuedRaftLog::default();
        pages.scan(&mut |page| {
            let named = page.children().filter_map(|(key, _)| key.try_into().map(u64::from_be_bytes).ok());
            log.last_named = log.last_named.max(named.max());
            for (element, (key, value)) in (0..page.count()).filter_map(|at| Some((at, page.record(at)?))) {
                let index = key.try_into().map(u64::from_be_bytes).ok();
                let entry =
                    read_entry(value, false).ok().filter(|entry| index.is_some() && entry.index == index);
                if let Some(entry) = entry.filter(|_| !page.touches_zero_page(element)) {
                    log.add(&entry, EntryPlace::Leaf { page: page.id(), element });
                }
            }
        });
        // A meta page that is missing or too old may have been that of a later commit.
        if let [newest, before] = pages.metas[..]
            && newest.txid - before.txid <= 1
        {
            let last = LogStore::BoltDb(pages.with_root(newest.root)).find_last_entry();
            let has_bucket = pages.find_bucket(newest.root, b"logs").is_some();
            log.known_end = last.ok().filter(|_| has_bucket).map(|last| last.map_or(0, |(_, index)| index));
        }
        RescuedRaftLog { pages: Some(pages), ..log }
    }

    /// `store` is the log as its list of segments gives it, if that can be read.
    pub fn from_segments(segments: &[&'s dyn Source], store: Option<&LogStore<'_>>) -> RescuedRaftLog<'s> {
        let mut log = RescuedRaftLog::default();
        let mut is_cut = false;
        for &segment in segments {
            is_cut |= scan_segment(segment, &mut |entry, offset, length| {
                log.add(entry, EntryPlace::Frame { segment, offset, length });
            });
        }
        let read = store
            .map(|store| read_log_store(store, u64::MAX))
            .filter(|(_, damages)| damages.is_empty() && !is_cut);
        let is_whole =
            |(read, _): &(crate::facts::ConsulLog, _)| read.wal.iter().all(|wal| wal.missing_tail.is_none());
        log.known_end = read.filter(is_whole).map(|(read, _)| read.last.unwrap_or(0));
        log
    }

    /// A later leader has replaced the entry of an earlier term.
    fn add(&mut self, entry: &StoredEntry, place: EntryPlace<'s>) {
        let Some((index, term)) =
            entry.index.zip(entry.term).filter(|(index, _)| (1..1 << 62).contains(index))
        else {
            return;
        };
        let found = FoundEntry { term, is_command: entry.kind == COMMAND, place };
        if self.entries.get(&index).is_none_or(|known| known.term < term) {
            self.entries.insert(index, found);
        }
    }

    pub fn find_term(&self, index: u64) -> Option<u64> {
        self.entries.get(&index).map(|entry| entry.term)
    }

    /// The last index up to which entries follow the given entry without a gap. Terms never fall.
    pub fn find_run_end(&self, LogPosition { mut index, mut term }: LogPosition) -> u64 {
        while let Some(next) = self.find_term(index.saturating_add(1)).filter(|next| *next >= term) {
            (index, term) = (index + 1, next);
        }
        index
    }

    /// The first index from which entries lead to the given index without a gap.
    pub fn find_run_start(&self, mut index: u64) -> u64 {
        while self.find_term(index - 1).is_some_and(|term| Some(term) <= self.find_term(index)) {
            index -= 1;
        }
        index
    }

    /// The indexes after the given entry. Entries of an earlier term are skipped, because an earlier leader has left them behind.
    pub fn list_later(&self, LogPosition { index, term }: LogPosition) -> impl Iterator<Item = u64> + '_ {
        let later = self.entries.range(index.saturating_add(1)..);
        later.filter(move |(_, entry)| entry.term >= term).map(|(index, _)| *index)
    }

    pub fn has_commands(&self, after: u64, until: u64) -> bool {
        self.entries
            .range(after.saturating_add(1)..)
            .take_while(|(index, _)| **index <= until)
            .any(|(_, one)| one.is_command)
    }

    pub(in crate::format) fn read(&self, index: u64) -> Result<StoredEntry, Damage> {
        let changed = || Damage::new(Location::File, "the log has changed while it was read");
        match self.entries.get(&index).ok_or_else(changed)?.place {
            EntryPlace::Frame { segment, offset, length } => read_entry_at(segment, offset, length),
            EntryPlace::Leaf { page, element } => {
                let leaf = self.pages.as_ref().ok_or_else(changed)?.read_page(page)?;
                leaf.record(element).and_then(|(_, value)| read_entry(value, true).ok()).ok_or_else(changed)
            }
        }
    }

    /// Joins the commands of these entries. One that may have been cut at the reader's limit is an error.
    pub(in crate::format) fn read_command(&self, parts: &[u64]) -> Result<Vec<u8>, Damage> {
        let mut command = Vec::new();
        for &index in parts {
            let entry = self.read(index)?;
            if entry.is_cut() {
                return Err(Damage::new(Location::File, format!("entry {index} is too large")));
            }
            command.extend(entry.command.into_iter().filter(|_| entry.kind == COMMAND));
        }
        Ok(command)
    }

    /// A new `raft.db` with the entries after the one index and up to the other. Each command is whole in the entry of its last part,
    /// because a Consul that recovers from `peers.json` panics at a part. Returns the meta pages, which belong at its beginning.
    pub fn write_raft_db(&self, after: u64, until: u64, output: impl Write) -> Result<Vec<u8>, AppendError> {
        let empty = build_database_file(4096, &[(b"conf", &[]), (b"logs", &[])]);
        let mut database = GrowingDatabase::begin_copy(&Database::open(&empty)?, output)?;
        let (mut entries, mut settings) = (TreeBuilder::default(), TreeBuilder::default());
        let mut commands = CommandParts::default();
        for index in self.find_run_start(after + 1)..=until {
            let entry = self.read(index)?;
            let command = commands.add(index, &entry);
            if index <= after {
                continue;
            }
            let data = match &command {
                _ if entry.kind != COMMAND => Some(entry.command),
                Command::Whole(parts) => self.read_command(parts).ok(),
                Command::Unfinished | Command::Broken => None,
            };
            let record = encode_map(&[
                ("Index", encode_number(index)),
                ("Term", encode_number(entry.term.unwrap_or_default())),
                ("Type", encode_number(if data.is_some() { entry.kind } else { NOOP })),
                ("Data", encode_bytes(&data.unwrap_or_default())),
            ]);
            database.add_record(&mut entries, &index.to_be_bytes(), &record)?;
        }
        database.add_record(
            &mut settings,
            CURRENT_TERM,
            &self.find_term(until).unwrap_or(1).to_be_bytes(),
        )?;
        database.set_bucket(b"logs", &entries)?;
        database.set_bucket(b"conf", &settings)?;
        Ok(database.commit_with_empty_freelist()?.0)
    }
}
