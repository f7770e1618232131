//! Rescues Vault's storage without its keys. Its log has only puts and deletions of whole entries, so applying it again to any
//! older state does no harm, and repairs every entry that it names. A transaction of OpenBao is the exception: it stays in
//! the log also if it has failed, and only the database shows its result.

use super::database::{AppliedPosition, CONFIG, DATA, LATEST_CONFIG, LATEST_INDEXES, read_position};
use super::log::{BEGIN_TRANSACTION, CHECKPOINT, DELETE, LogData, LogOperation, PUT};
use super::snapshot::StorageEntry;
use crate::facts::{KeyDoubt, MissingPaths, SalvageLoss, name_key};
use crate::format::bbolt::Cursor;
use crate::format::bbolt::loose::LoosePages;
use crate::format::raft::command_parts::{Command, CommandParts};
use crate::format::raft::new_archive::NewArchive;
use crate::format::raft::product::VAULT_SNAPSHOT_ID;
use crate::format::raft::rescue::RescuedRaftLog;
use crate::format::source::{Damage, Location, Source};
use prost::Message;
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::io::{self, Write};
use std::rc::Rc;

/// Where the state machine keeps the parts of a large command until the last one comes.
const PARTS_PREFIX: &[u8] = b"raftchunking/";

/// Where a value is, if not in the tree.
#[derive(Clone)]
enum ValueAt {
    /// The indexes of the parts of a command, and the position of the operation.
    Log(Rc<[u64]>, usize),
    Leaf(u64, usize),
}

struct LoggedWrites {
    /// Its puts and deletions.
    operations: Vec<LogOperation>,
    is_transaction: bool,
}

/// The keys before and after a part of a tree that cannot be read.
type Hole = (Option<Vec<u8>>, Option<Vec<u8>>);

/// One tree of `vault.db`.
#[derive(Default)]
struct Base {
    list: Option<u64>,
    position: AppliedPosition,
    holes: Vec<Hole>,
    suspects: Vec<Vec<u8>>,
}

pub struct VaultSalvage<'s> {
    pages: LoosePages<'s>,
    log: RescuedRaftLog<'s>,
    list: Option<u64>,
    /// `None` for a deletion.
    changes: BTreeMap<Vec<u8>, Option<ValueAt>>,
    pub position: AppliedPosition,
    pub loss: SalvageLoss,
    /// Entries of the log that the database had not applied.
    pub replayed_entries: u64,
}

impl<'s> VaultSalvage<'s> {
    /// `None` if neither a tree nor the log gives a state.
    pub fn examine(
        database: &'s dyn Source,
        log: RescuedRaftLog<'s>,
    ) -> Result<Option<VaultSalvage<'s>>, Damage> {
        let pages = LoosePages::open(database);
        let survey = PageSurvey::read(&pages);
        let mut bases: Vec<Base> =
            survey.list_trees(&pages).filter_map(|list| survey.read_tree(&pages, list)).collect();
        let newest = bases.iter().map(|base| base.position.index).max().unwrap_or(0);
        let is_current = |base: &Base| matches!(pages.metas[..], [meta, _] if Some(meta.root) == base.list);
        let proven = bases.iter().find(|base| is_current(base)).map(|base| base.position.index);
        let servers = bases.first().map(|base| base.position.servers.clone()).unwrap_or_default();
        bases.extend(log.find_term(1).map(|_| Base::default()));
        let reach = |base: &Base| log.find_run_end((base.position.index, base.position.term));
        let best = bases
            .into_iter()
            .rev()
            .max_by_key(|base| (reach(base), std::cmp::Reverse((base.holes.len(), base.suspects.len()))));
        let Some(base) = best else { return Ok(None) };
        let (applied, index) = (base.position.index, reach(&base));
        let term = log.find_term(index).filter(|_| index > applied).unwrap_or(base.position.term);
        let mut salvage = VaultSalvage {
            list: base.list,
            changes: BTreeMap::new(),
            position: AppliedPosition { index, term, servers },
            loss: SalvageLoss::default(),
            replayed_entries: index - applied,
            pages,
            log,
        };
        let lost_end = (newest > index).then(|| format!("vault.db had applied entry {newest}"));
        salvage.loss.later_writes =
            salvage.log.explain_open_end((index, term), proven.is_some()).or(lost_end);
        // After a restore, the log has entries of another state before a gap.
        let first = match salvage.log.find_term(index) == Some(term) {
            true => salvage.log.find_run_start(index),
            false => index + 1,
        };
        salvage.apply_log(first, applied)?;
        salvage.state_holes(&base, &survey)?;
        for later in salvage.log.list_later((index, term)).collect::<Vec<u64>>() {
            for operation in salvage.read_command(&[later]).into_iter().flat_map(|writes| writes.operations) {
                salvage.loss.add_key(&operation.key, None, KeyDoubt::LaterWrite);
            }
        }
        Ok(Some(salvage))
    }

    fn apply_log(&mut self, first: u64, applied: u64) -> Result<(), Damage> {
        let mut commands = CommandParts::default();
        let mut unclear = BTreeSet::new();
        for index in first..=self.position.index {
            let entry = self.log.read(index)?;
            if entry.kind != 0 || !entry.chunk && entry.command == CHECKPOINT {
                continue;
            }
            let parts = match commands.add(index, &entry) {
                Command::Whole(parts) => parts,
                Command::Broken if index > applied => Vec::new(),
                Command::Broken | Command::Unfinished => continue,
            };
            let Some(writes) = self.read_command(&parts).ok().filter(|_| !parts.is_empty()) else {
                if index > applied {
                    self.loss
                        .other
                        .push(format!("Entry {index} of the log cannot be read: its write is missing."));
                } else {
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
                match writes.is_transaction {
                    true => unclear.insert(key.clone()),
                    false => unclear.remove(&key),
                };
                self.changes.insert(key, (op_type == PUT).then(|| ValueAt::Log(parts.clone(), at)));
            }
        }
        for key in unclear {
            self.loss.add_key(&key, self.changes.get(&key).map(Option::is_some), KeyDoubt::UnclearRequest);
        }
        Ok(())
    }

    fn read_command(&self, parts: &[u64]) -> Result<LoggedWrites, Damage> {
        let data = self.log.read_command(parts)?;
        let command =
            LogData::decode(&data[..]).map_err(|error| Damage::new(Location::File, error.to_string()))?;
        let mut operations = command.operations;
        let is_transaction = operations.first().is_some_and(|first| first.op_type == BEGIN_TRANSACTION);
        operations.retain(|one| [PUT, DELETE].contains(&one.op_type) && !one.key.is_empty());
        Ok(LoggedWrites { operations, is_transaction })
    }

    /// Free pages stand in where the tree cannot be read. Nothing says how old they are.
    fn state_holes(&mut self, base: &Base, survey: &PageSurvey) -> Result<(), Damage> {
        for key in base.suspects.iter().filter(|key| !self.changes.contains_key(*key)) {
            self.loss.add_key(key, Some(true), KeyDoubt::ChangedBytes);
        }
        let name = |key: &Option<Vec<u8>>| key.as_deref().map(name_key);
        self.loss.missing_paths = base
            .holes
            .iter()
            .map(|(after, before)| MissingPaths { after: name(after), before: name(before) })
            .collect();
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
                    self.loss.add_key(key, Some(true), KeyDoubt::FreePage);
                }
            }
        }
        Ok(())
    }

    pub fn write_archive(&self, output: impl Write) -> io::Result<()> {
        let AppliedPosition { index, term, ref servers } = self.position;
        let archive = NewArchive { id: VAULT_SNAPSHOT_ID, index, term, servers, is_of_vault: true };
        archive.write(&|state| self.write_state(state), output)
    }

    fn write_state(&self, output: &mut dyn Write) -> io::Result<()> {
        let mut write = |key: &[u8], value: Vec<u8>| match key.starts_with(PARTS_PREFIX) {
            true => Ok(()),
            false => {
                output.write_all(&StorageEntry { key: key.to_vec(), value }.encode_length_delimited_to_vec())
            }
        };
        let file = self.list.map(|list| self.pages.with_root(list));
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
                    write(key, self.read_value(at).map_err(io::Error::other)?)?;
                }
            }
            let Some(item) = item else { return Ok(()) };
            if !self.changes.contains_key(item.key) && !item.is_bucket {
                write(item.key, item.value.to_vec())?;
            }
        }
    }

    fn read_value(&self, at: &ValueAt) -> Result<Vec<u8>, Damage> {
        let value = match at {
            ValueAt::Log(parts, at) => {
                self.read_command(parts)?.operations.into_iter().nth(*at).map(|one| one.value)
            }
            ValueAt::Leaf(page, element) => {
                self.pages.read_page(*page)?.record(*element).map(|(_, value)| value.to_vec())
            }
        };
        value.ok_or_else(|| Damage::new(Location::File, "it has changed while it was read"))
    }
}

/// What a scan of all pages finds.
#[derive(Default)]
struct PageSurvey {
    /// Ascending.
    leaves: Vec<u64>,
    lists: Vec<u64>,
    /// Page and element of each record that has a page of zeros. Vault's values are encrypted, so that is damage.
    zeroed: HashSet<(u64, usize)>,
}

impl PageSurvey {
    fn read(pages: &LoosePages<'_>) -> PageSurvey {
        let mut survey = PageSurvey::default();
        pages.scan(&mut |page| {
            if page.is_branch() {
                return;
            }
            if page.keys().eq([CONFIG, DATA]) && page.record(0).is_none() {
                survey.lists.push(page.id());
            }
            survey.leaves.push(page.id());
            survey
                .zeroed
                .extend((0..page.count()).filter(|at| page.touches_zero_page(*at)).map(|at| (page.id(), at)));
        });
        survey
    }

    /// Those of the meta pages, and the newest on any page. The pages of an older one may have been used again for the same keys.
    fn list_trees(&self, pages: &LoosePages<'_>) -> impl Iterator<Item = u64> {
        let applied =
            |list: &u64| read_position(&pages.with_root(*list)).map_or(0, |position| position.index);
        let mut lists: Vec<u64> = pages.metas.iter().map(|meta| meta.root).collect();
        lists.extend(self.lists.iter().copied().max_by_key(applied).filter(|newest| !lists.contains(newest)));
        lists.retain(|list| self.lists.contains(list) && applied(list) > 0);
        lists.into_iter()
    }

    fn read_tree(&self, pages: &LoosePages<'_>, list: u64) -> Option<Base> {
        let file = pages.with_root(list);
        let mut base = Base { list: Some(list), position: read_position(&file).ok()?, ..Base::default() };
        let mut entries = Cursor::open_bucket(&file, DATA).ok()??;
        let (mut last, mut is_after_damage): (Option<Vec<u8>>, bool) = (None, false);
        let mut has_keyring = false;
        loop {
            let Ok(item) = entries.next() else {
                is_after_damage = true;
                continue;
            };
            if std::mem::take(&mut is_after_damage) {
                base.holes.push((last.clone(), item.map(|item| item.key.to_vec())));
            }
            let Some(item) = item else { break };
            if self.leaves.binary_search(&item.page).is_err()
                || self.zeroed.contains(&(item.page, item.element))
            {
                base.suspects.push(item.key.to_vec());
            }
            has_keyring |= item.key == super::entries::KEYRING.as_bytes();
            last = Some(item.key.to_vec());
        }
        // Nothing names the first key of a top page, so a lost write can leave a lower page in its place.
        if base.holes.is_empty() && !(has_keyring && last.is_some_and(|last| last.starts_with(b"sys/"))) {
            base = Base { list: None, holes: vec![(None, None)], suspects: Vec::new(), ..base };
        }
        Some(base)
    }
}
