//! What a damaged `vault.db` and the commands of its log have, before any guess.

use super::super::database::{AppliedPosition, CONFIG, DATA, read_position};
use super::super::entries::KEYRING;
use super::super::log::{BEGIN_TRANSACTION, DELETE, LogData, LogOperation, PUT};
use crate::format::bbolt::Cursor;
use crate::format::bbolt::loose::LoosePages;
use crate::format::raft::rescue::RescuedRaftLog;
use crate::format::source::{Damage, Location};
use prost::Message;
use std::collections::HashSet;

pub(super) struct LoggedWrites {
    /// The puts and deletions.
    pub(super) operations: Vec<LogOperation>,
    pub(super) is_transaction: bool,
}

pub(super) fn read_command(log: &RescuedRaftLog<'_>, parts: &[u64]) -> Result<LoggedWrites, Damage> {
    let data = log.read_command(parts)?;
    let command =
        LogData::decode(&data[..]).map_err(|error| Damage::new(Location::File, error.to_string()))?;
    let mut operations = command.operations;
    let is_transaction = operations.first().is_some_and(|first| first.op_type == BEGIN_TRANSACTION);
    operations.retain(|one| [PUT, DELETE].contains(&one.op_type) && !one.key.is_empty());
    Ok(LoggedWrites { operations, is_transaction })
}

/// The keys before and after a part of a tree that cannot be read.
type Hole = (Option<Vec<u8>>, Option<Vec<u8>>);

/// One tree of `vault.db`. The default one is the empty store before the first entry.
#[derive(Default)]
pub(super) struct Base {
    pub(super) list: Option<u64>,
    /// Whether its top page is that of the whole tree. Otherwise none of its entries counts.
    pub(super) has_top: bool,
    pub(super) position: AppliedPosition,
    pub(super) holes: Vec<Hole>,
    /// Number of entries with a page of zeros.
    pub(super) suspects: usize,
}

/// What a scan of all pages finds.
#[derive(Default)]
pub(super) struct PageSurvey {
    /// The page ids of the leaves, in ascending order.
    pub(super) leaves: Vec<u64>,
    lists: Vec<u64>,
    /// Page and element of each record that has a page of zeros. Vault's values are encrypted, so that is damage.
    zeroed: HashSet<(u64, usize)>,
}

impl PageSurvey {
    pub(super) fn read(pages: &LoosePages<'_>) -> PageSurvey {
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

    /// Lists the trees of the meta pages, and the newest on any page. The pages of an older one may have been used again for the same keys.
    pub(super) fn list_trees(&self, pages: &LoosePages<'_>) -> impl Iterator<Item = u64> {
        let applied =
            |list: &u64| read_position(&pages.with_root(*list)).map_or(0, |position| position.index);
        let mut lists: Vec<u64> = pages.metas.iter().map(|meta| meta.root).collect();
        lists.extend(self.lists.iter().copied().max_by_key(applied).filter(|newest| !lists.contains(newest)));
        lists.retain(|list| self.lists.contains(list) && applied(list) > 0);
        lists.into_iter()
    }

    /// The last entry that any tree has applied.
    pub(super) fn find_applied(&self, pages: &LoosePages<'_>) -> u64 {
        let read = |list: u64| Some(read_position(&pages.with_root(list)).ok()?.index);
        self.list_trees(pages).filter_map(read).max().unwrap_or(0)
    }

    /// `each` gets the key and the value of each entry, and whether a part of it is lost.
    pub(super) fn read_tree(
        &self,
        pages: &LoosePages<'_>,
        list: u64,
        each: &mut impl FnMut(&[u8], &[u8], bool),
    ) -> Option<Base> {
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
            let is_suspect = self.leaves.binary_search(&item.page).is_err()
                || self.zeroed.contains(&(item.page, item.element));
            base.suspects += usize::from(is_suspect);
            each(item.key, item.value, is_suspect);
            has_keyring |= item.key == KEYRING.as_bytes();
            last = Some(item.key.to_vec());
        }
        // Nothing names the first key of a top page, so a lost write can leave a lower page in its place.
        base.has_top =
            !base.holes.is_empty() || has_keyring && last.is_some_and(|last| last.starts_with(b"sys/"));
        if !base.has_top {
            (base.holes, base.suspects) = (vec![(None, None)], 0);
        }
        Some(base)
    }
}
