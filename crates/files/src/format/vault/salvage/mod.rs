//! Rescues Vault's storage without its keys. Its log has only puts and deletions of whole entries, so applying it again to any
//! older state does no harm, and repairs every entry that it names. A transaction of OpenBao is the exception: it stays in
//! the log also if it has failed, and only the database shows its result. This file rebuilds, and `proof.rs` decides what is proven.

mod pages;
mod proof;

use super::database::{AppliedPosition, DATA, LATEST_CONFIG, LATEST_INDEXES};
use super::log::{CHECKPOINT, LogOperation, PUT};
use super::snapshot::StorageEntry;
use crate::facts::{LogPosition, SalvageVerdict};
use crate::format::bbolt::Cursor;
use crate::format::bbolt::loose::LoosePages;
use crate::format::raft::command_parts::{Command, CommandParts};
use crate::format::raft::configuration::find_last_servers;
use crate::format::raft::new_archive::NewArchive;
use crate::format::raft::product::VAULT_SNAPSHOT_ID;
use crate::format::raft::rescue::RescuedRaftLog;
use crate::format::source::{Damage, Location, Source};
use pages::{Base, PageSurvey, read_command};
use prost::Message;
use std::collections::BTreeMap;
use std::io::{self, Write};
use std::rc::Rc;

/// Where the state machine keeps the parts of a large command until the last one comes.
const PARTS_PREFIX: &[u8] = b"raftchunking/";

/// Gets a path and its value.
type EntryVisitor<'v> = dyn FnMut(&[u8], &[u8]) -> io::Result<()> + 'v;

/// Where a value is, if not in the tree.
#[derive(Clone)]
enum ValueAt {
    /// The indexes of the parts of a command, and the position of the operation.
    Log(Rc<[u64]>, usize),
    Leaf(u64, usize),
}

pub struct VaultSalvage<'s> {
    pages: LoosePages<'s>,
    log: RescuedRaftLog<'s>,
    /// The list of buckets that it builds on, and whether the entries of its tree count.
    base: Option<u64>,
    has_tree: bool,
    /// `None` for a deletion.
    changes: BTreeMap<Vec<u8>, Option<ValueAt>>,
    pub position: AppliedPosition,
    pub verdict: SalvageVerdict,
    /// Entries of the log that the database had not applied.
    pub replayed_entries: u64,
}

impl<'s> VaultSalvage<'s> {
    /// `None` if neither a tree nor the log gives a state.
    pub fn examine(
        database: &'s dyn Source,
        log: RescuedRaftLog<'s>,
        is_confirmed_only: bool,
    ) -> Result<Option<VaultSalvage<'s>>, Damage> {
        let pages = LoosePages::open(database);
        let survey = PageSurvey::read(&pages);
        let trees =
            survey.list_trees(&pages).filter_map(|list| survey.read_tree(&pages, list, &mut |_, _, _| {}));
        let mut bases: Vec<Base> = trees.collect();
        let servers = bases.first().map(|base| base.position.servers.clone()).unwrap_or_default();
        bases.extend(log.find_term(1).map(|_| Base::default()));
        let reach = |base: &Base| {
            log.find_run_end(LogPosition { index: base.position.index, term: base.position.term })
        };
        let best = bases
            .into_iter()
            .rev()
            .max_by_key(|base| (reach(base), std::cmp::Reverse((base.holes.len(), base.suspects))));
        let Some(base) = best else { return Ok(None) };
        let index = reach(&base);
        let servers = find_last_servers(&log, base.position.index, index)?.unwrap_or(servers);
        let mut salvage = VaultSalvage {
            base: base.list,
            has_tree: base.has_top,
            changes: BTreeMap::new(),
            position: AppliedPosition { servers, ..AppliedPosition::default() },
            verdict: SalvageVerdict::default(),
            replayed_entries: 0,
            pages,
            log,
        };
        salvage.rebuild(&base, &survey, index)?;
        if let Some(unconfirmed) = salvage.verdict.loss.unconfirmed.filter(|_| is_confirmed_only) {
            salvage.rebuild(&base, &survey, unconfirmed.after)?;
        }
        Ok(Some(salvage))
    }

    fn rebuild(&mut self, base: &Base, survey: &PageSurvey, index: u64) -> Result<(), Damage> {
        let applied = base.position.index;
        let term = self.log.find_term(index).filter(|_| index > applied).unwrap_or(base.position.term);
        (self.position.index, self.position.term, self.replayed_entries) = (index, term, index - applied);
        // After a restore, the log has entries of another state before a gap.
        let first =
            if self.log.find_term(index) == Some(term) { self.log.find_run_start(index) } else { index + 1 };
        self.changes.clear();
        self.apply_log(first, applied)?;
        self.fill_holes(base, survey)?;
        self.verdict = proof::check(self, survey)?;
        Ok(())
    }

    fn apply_log(&mut self, first: u64, applied: u64) -> Result<(), Damage> {
        let mut commands = CommandParts::default();
        for index in first..=self.position.index {
            let entry = self.log.read(index)?;
            if entry.kind != 0 || !entry.chunk && entry.command == CHECKPOINT {
                continue;
            }
            let Command::Whole(parts) = commands.add(index, &entry) else { continue };
            let Ok(writes) = read_command(&self.log, &parts) else {
                if index <= applied {
                    // The tree has what it wrote, and earlier entries must not undo that.
                    self.changes.clear();
                }
                continue;
            };
            let parts: Rc<[u64]> = parts.into();
            for (at, LogOperation { op_type, key, .. }) in writes.operations.into_iter().enumerate() {
                if writes.is_transaction && index <= applied {
                    // The tree has its result, and earlier entries must not undo that.
                    self.changes.remove(&key);
                    continue;
                }
                self.changes.insert(key, (op_type == PUT).then(|| ValueAt::Log(parts.clone(), at)));
            }
        }
        Ok(())
    }

    /// Free pages stand in where the tree cannot be read. Nothing says how old they are.
    fn fill_holes(&mut self, base: &Base, survey: &PageSurvey) -> Result<(), Damage> {
        let is_in_hole = |key: &[u8]| {
            let at = base
                .holes
                .partition_point(|(_, before)| before.as_deref().is_some_and(|before| before <= key));
            base.holes.get(at).is_some_and(|(after, _)| after.as_deref().is_none_or(|after| after < key))
        };
        for page in survey.leaves.iter().filter(|_| !base.holes.is_empty()) {
            let leaf = self.pages.read_page(*page)?;
            for (element, (key, _)) in (0..leaf.count()).filter_map(|at| Some((at, leaf.record(at)?))) {
                let is_data = ![LATEST_CONFIG, LATEST_INDEXES].contains(&key) && !key.is_empty();
                if is_data
                    && is_in_hole(key)
                    && !self.changes.contains_key(key)
                    && !leaf.touches_zero_page(element)
                {
                    self.changes.insert(key.to_vec(), Some(ValueAt::Leaf(*page, element)));
                }
            }
        }
        Ok(())
    }

    pub fn write_archive(&self, output: impl Write) -> io::Result<()> {
        let AppliedPosition { index, term, ref servers } = self.position;
        let archive = NewArchive { id: VAULT_SNAPSHOT_ID, index, term, servers, is_of_vault: true };
        let write_state = |state: &mut dyn Write| {
            self.visit_entries(&mut |key, value| {
                state.write_all(
                    &StorageEntry { key: key.to_vec(), value: value.to_vec() }
                        .encode_length_delimited_to_vec(),
                )
            })
        };
        archive.write(&write_state, output)
    }

    fn visit_entries(&self, each: &mut EntryVisitor<'_>) -> io::Result<()> {
        let mut write =
            |key: &[u8], value: &[u8]| if key.starts_with(PARTS_PREFIX) { Ok(()) } else { each(key, value) };
        let file = self.base.filter(|_| self.has_tree).map(|list| self.pages.with_root(list));
        let mut stored = file.as_ref().and_then(|file| Cursor::open_bucket(file, DATA).ok()?);
        let mut changes = self.changes.iter().peekable();
        loop {
            let item = match stored.as_mut().map(Cursor::next) {
                Some(Err(_)) => continue,
                Some(Ok(item)) => item,
                None => None,
            };
            while let Some((key, at)) =
                changes.next_if(|(key, _)| item.is_none_or(|item| key[..] <= *item.key))
            {
                if let Some(at) = at {
                    write(key, &self.read_value(at).map_err(io::Error::other)?)?;
                }
            }
            let Some(item) = item else { return Ok(()) };
            if !self.changes.contains_key(item.key) && !item.is_bucket {
                write(item.key, item.value)?;
            }
        }
    }

    fn read_value(&self, at: &ValueAt) -> Result<Vec<u8>, Damage> {
        let value = match at {
            ValueAt::Log(parts, at) => {
                read_command(&self.log, parts)?.operations.into_iter().nth(*at).map(|one| one.value)
            }
            ValueAt::Leaf(page, element) => {
                self.pages.read_page(*page)?.record(*element).map(|(_, value)| value.to_vec())
            }
        };
        value.ok_or_else(|| Damage::new(Location::File, "it has changed while it was read"))
    }
}
