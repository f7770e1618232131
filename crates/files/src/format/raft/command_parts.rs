//! A command that is too large for one entry is spread over several (hashicorp/go-raftchunking).

use super::log_entries::StoredEntry;
use prost::Message;
use std::collections::{BTreeMap, HashMap};

/// The extensions of an entry that has a part.
#[derive(Clone, PartialEq, Message)]
struct PartInfo {
    #[prost(uint64, tag = "1")]
    command: u64,
    #[prost(uint32, tag = "2")]
    position: u32,
    #[prost(uint32, tag = "3")]
    parts: u32,
}

pub(in crate::format) enum Command {
    /// The indexes of the entries that have it, in order.
    Whole(Vec<u64>),
    /// It takes effect with its last part.
    Unfinished,
    /// This is its last part, and an earlier one was not seen.
    Broken,
}

#[derive(Default)]
pub(in crate::format) struct CommandParts {
    /// The index of each part, by term and command.
    waiting: HashMap<(u64, u64), BTreeMap<u32, u64>>,
}

impl CommandParts {
    /// Entries must come in the order of the log.
    pub(in crate::format) fn add(&mut self, index: u64, entry: &StoredEntry) -> Command {
        let Some(info) = PartInfo::decode(&entry.extensions[..]).ok().filter(|_| entry.chunk) else {
            return Command::Whole(vec![index]);
        };
        let command = (entry.term.unwrap_or_default(), info.command);
        let known = self.waiting.entry(command).or_default();
        known.insert(info.position, index);
        if known.len() == info.parts as usize {
            Command::Whole(self.waiting.remove(&command).unwrap_or_default().into_values().collect())
        } else if info.position.saturating_add(1) == info.parts {
            Command::Broken
        } else {
            Command::Unfinished
        }
    }
}
