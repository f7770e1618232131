//! Reads one log to its end.

use super::{FileReader, file_name, format_time, format_zxid};
use crate::facts::{ZookeeperFileState, ZookeeperLogFile};
use crate::files::FileSource;
use crate::format::source::{Damage, Damages, Location, Source};
use crate::format::zookeeper::{LogHeader, LogReader, LogRecord, MAX_SERVER_RECORD_BYTES, Zxid};
use std::collections::VecDeque;
use std::io;
use std::path::Path;
use std::time::Duration;

/// Transactions at the end of a log that are described one by one.
const DESCRIBED: usize = 5;
const HEADER_POLLS: usize = 20;
const HEADER_POLL_INTERVAL: Duration = Duration::from_millis(25);

/// A log that was read.
pub(super) struct ReadLog {
    pub(super) facts: ZookeeperLogFile,
    pub(super) damages: Damages,
    pub(super) first: Option<Zxid>,
    pub(super) last: Option<Zxid>,
    /// Servers do not start when they read the damage in it.
    pub(super) refused: bool,
    /// Like `refused`, for servers before 3.9.3 (ZOOKEEPER-2332).
    pub(super) refused_before_3_9_3: bool,
    /// Records follow after damage that servers treat as the end.
    pub(super) cut: bool,
}

/// A running server creates a log, and writes its header a moment later.
fn open_newest_log(path: &Path) -> io::Result<FileSource> {
    for _ in 0..HEADER_POLLS {
        let source = FileSource::open(path)?;
        if !source.is_empty() {
            return Ok(source);
        }
        std::thread::sleep(HEADER_POLL_INTERVAL);
    }
    FileSource::open(path)
}

/// Reads a log. `each` receives every transaction up to the first damage: no server reads further.
pub(super) fn read_log(
    path: &Path,
    is_newest: bool,
    each: &mut dyn FnMut(&LogRecord),
) -> io::Result<ReadLog> {
    let source = if is_newest { open_newest_log(path)? } else { FileSource::open(path)? };
    let facts = ZookeeperLogFile {
        file: file_name(path),
        size_bytes: source.len(),
        state: ZookeeperFileState::Whole,
        ..ZookeeperLogFile::default()
    };
    let mut read = ReadLog {
        facts,
        damages: Damages::default(),
        first: None,
        last: None,
        refused: false,
        refused_before_3_9_3: false,
        cut: false,
    };
    match LogReader::open(&source) {
        Ok((_, LogHeader::Empty)) => {
            // Servers from 3.9.3 on delete it if it is the newest.
            read.refused = !is_newest;
            read.refused_before_3_9_3 = is_newest;
            let what = match is_newest {
                true => "it is empty: servers before 3.9.3 do not start (ZOOKEEPER-2332)",
                false => "it is empty, and it is not the newest log: a server does not start",
            };
            read.damages.push(Damage::new(Location::File, what));
        }
        Ok((mut reader, LogHeader::Whole)) => {
            read.read_records(&mut reader, each);
            read.refused = reader.is_refused_by_servers();
        }
        Err(damage) => {
            read.damages.push(damage);
            read.refused = true;
        }
    }
    if !read.damages.is_empty() {
        read.facts.state = ZookeeperFileState::Damaged;
    }
    Ok(read)
}

impl ReadLog {
    fn read_records(&mut self, reader: &mut LogReader<'_>, each: &mut dyn FnMut(&LogRecord)) {
        let mut last = VecDeque::with_capacity(DESCRIBED + 1);
        while let Some(next) = reader.next_record() {
            match next {
                Ok(record) => {
                    if self.damages.is_empty() {
                        each(&record);
                    } else {
                        self.cut = true;
                    }
                    self.count_record(&record);
                    last.push_back(record);
                    if last.len() > DESCRIBED {
                        last.pop_front();
                    }
                }
                Err(damage) => self.damages.push(damage),
            }
        }
        let ending = reader.ending();
        self.facts.used_bytes = ending.at;
        self.facts.torn_at = ending.torn;
        self.facts.last_transactions = last.iter().map(describe_record).collect();
        if let Some(record) = last.back() {
            self.last = Some(record.header.zxid);
            self.facts.last_zxid = Some(format_zxid(record.header.zxid));
            self.facts.last_time = format_time(record.header.time_ms);
        }
    }

    fn count_record(&mut self, record: &LogRecord) {
        let facts = &mut self.facts;
        if self.first.is_none() {
            self.first = Some(record.header.zxid);
            facts.first_zxid = Some(format_zxid(record.header.zxid));
        }
        facts.transactions += 1;
        facts.longest_bytes = facts.longest_bytes.max(record.length);
        let kind = record.txn.as_ref().map_or("too-long", |txn| txn.operation.kind.name());
        match facts.types.get_mut(kind) {
            Some(count) => *count += 1,
            None => {
                facts.types.insert(kind.to_owned(), 1);
            }
        }
    }
}

fn describe_record(record: &LogRecord) -> String {
    let (kind, path) = record.txn.as_ref().map_or(("too-long", Default::default()), |txn| {
        (txn.operation.kind.name(), String::from_utf8_lossy(&txn.operation.path))
    });
    let time = format_time(record.header.time_ms).unwrap_or_default();
    let line = format!("{} {time} {kind} {}", format_zxid(record.header.zxid), path);
    line.trim_end().to_owned()
}

pub(super) fn add_log_notes(read: &ReadLog, reading: &mut FileReader) {
    let facts = &read.facts;
    if let Some(at) = facts.torn_at {
        let what = "this is normal after a crash, and loses no acknowledged transaction unless the file was cut later";
        reading.add_note(format!("{} ends in an incomplete record, offset {at}: {what}", facts.file));
    }
    if facts.longest_bytes > MAX_SERVER_RECORD_BYTES {
        reading.add_note(format!(
            "{} has a transaction of {} bytes: a server needs a jute.maxbuffer above the default to read it",
            facts.file, facts.longest_bytes
        ));
    }
}
