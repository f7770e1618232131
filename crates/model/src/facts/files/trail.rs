//! The end of a log, as hashes. Two copies that have the same command at the same place of their logs have the same past.

use super::LogPosition;
use std::collections::VecDeque;

/// 1.5 MiB. Consul and Vault keep fewer entries than this by default.
const MAX_ENTRIES: usize = 1 << 16;

/// What an entry is. A hash is that of its command.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TrailContent {
    /// An entry that is alike in all clusters, such as the first one of a new leader.
    Consensus,
    /// A command that the servers or quorate write by themselves.
    Housekeeping(u32),
    /// A command that may come from a client.
    Write(u32),
    /// The last entry of a snapshot.
    Unread,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TrailEntry {
    /// The epoch and the whole zxid for ZooKeeper.
    pub at: LogPosition,
    pub content: TrailContent,
}

impl TrailEntry {
    pub fn is_write(&self) -> bool {
        matches!(self.content, TrailContent::Write(_))
    }
}

/// The last entries of a log, after its last gap: a restore leaves the entries that it has undone before a gap.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct LogTrail {
    entries: VecDeque<TrailEntry>,
    /// Entries up to this index are known to be committed.
    pub committed: u64,
    /// The state may lack the entries up to this index, although the log has them.
    pub doubtful_until: u64,
}

impl LogTrail {
    /// For a snapshot of Raft, which has only the term and the index of its last entry.
    pub fn from_snapshot(at: LogPosition) -> LogTrail {
        let entries = [TrailEntry { at, content: TrailContent::Unread }].into();
        LogTrail { entries, committed: at.index, doubtful_until: 0 }
    }

    /// An entry of Raft replaces those at its index and above, and one after a gap replaces all.
    pub fn add_raft_entry(&mut self, entry: TrailEntry) {
        while self.entries.pop_back_if(|last| last.at.index >= entry.at.index).is_some() {}
        if self.find_end().is_some_and(|end| end.index + 1 < entry.at.index) {
            self.entries.clear();
        }
        self.append(entry);
    }

    /// The caller knows that it follows the last entry.
    pub fn append(&mut self, entry: TrailEntry) {
        if self.entries.len() == MAX_ENTRIES {
            self.entries.pop_front();
        }
        self.entries.push_back(entry);
    }

    /// `applied`: the index of the state beside the log. A log that ends earlier was overtaken by a snapshot, and proves nothing.
    pub fn continuing(self, applied: u64) -> LogTrail {
        match self.find_end() {
            Some(end) if end.index >= applied => LogTrail { committed: self.committed.max(applied), ..self },
            Some(_) | None => LogTrail::default(),
        }
    }

    pub fn find_end(&self) -> Option<LogPosition> {
        self.entries.back().map(|entry| entry.at)
    }

    /// The entries at this index and above.
    pub fn list_from(&self, index: u64) -> impl DoubleEndedIterator<Item = &TrailEntry> + Clone {
        self.entries.range(self.entries.partition_point(|entry| entry.at.index < index)..)
    }
}
