//! The checker for a salvage of Vault. A path is proven by its last write in an unbroken log, or else by a sound part of the tree.

use super::super::log::{CHECKPOINT, PUT};
use super::pages::{PageSurvey, read_command};
use super::{PARTS_PREFIX, VaultSalvage};
use crate::facts::{KeyDoubt, LogPosition, MissingPaths, ProofRule, SalvageVerdict, name_key};
use crate::format::raft::command_parts::{Command, CommandParts};
use crate::format::raft::proof::{RaftClaim, check_entries};
use crate::format::source::Damage;
use std::collections::BTreeMap;

#[derive(Clone, Copy, Default)]
struct Path {
    /// CRC-32C of the value; `None` if it is deleted.
    value: Option<u32>,
    doubt: Option<KeyDoubt>,
}

/// Of the result, it takes the list of buckets that it builds on, its last index, and the entries that it writes.
pub(super) fn check(result: &VaultSalvage<'_>, survey: &PageSurvey) -> Result<SalvageVerdict, Damage> {
    let (pages, log, last) = (&result.pages, &result.log, result.position.index);
    let mut paths: BTreeMap<Vec<u8>, Path> = BTreeMap::new();
    let mut note = |key: &[u8], value: &[u8], is_suspect: bool| {
        let doubt = is_suspect.then_some(KeyDoubt::ChangedBytes);
        paths.insert(key.to_vec(), Path { value: Some(crc32c::crc32c(value)), doubt });
    };
    let base = result.base.and_then(|list| survey.read_tree(pages, list, &mut note)).unwrap_or_default();
    paths.retain(|_, _| base.has_top);
    let applied = survey.find_applied(pages);
    let voters = result.position.servers.iter().filter(|server| server.voter).count();
    let stored = LogPosition { index: base.position.index, term: base.position.term };
    let mut verdict = check_entries(log, &RaftClaim { base: stored, last, applied, voters })?;
    if base.has_top {
        verdict.prove(ProofRule::Tree);
    }

    // After a restore, the log has entries of another state before a gap.
    let term = log.find_term(last).filter(|term| last > stored.index || *term == stored.term);
    let first = if term.is_some() { log.find_run_start(last) } else { last + 1 };
    let (mut logged, mut commands) = (BTreeMap::new(), CommandParts::default());
    let confirmed = verdict.loss.unconfirmed.map_or(last, |entries| entries.after);
    for index in first..=last {
        let entry = log.read(index)?;
        if entry.kind != 0 || !entry.chunk && entry.command == CHECKPOINT {
            continue;
        }
        let Command::Whole(parts) = commands.add(index, &entry) else { continue };
        let Ok(writes) = read_command(log, &parts) else {
            if index <= stored.index {
                logged.clear();
            } else {
                verdict
                    .loss
                    .other
                    .push(format!("Entry {index} of the log is no command of Vault: its write is missing."));
            }
            continue;
        };
        for write in writes.operations {
            // A transaction of OpenBao stays in the log also if it has failed. Only the tree shows its result.
            let doubt = (index > confirmed)
                .then_some(KeyDoubt::Unconfirmed)
                .or(writes.is_transaction.then_some(KeyDoubt::UnclearRequest));
            match writes.is_transaction && index <= stored.index {
                true => logged.remove(&write.key),
                false => logged.insert(
                    write.key,
                    Path { value: (write.op_type == PUT).then(|| crc32c::crc32c(&write.value)), doubt },
                ),
            };
        }
    }
    paths.append(&mut logged);
    for index in log.list_later(LogPosition { index: last, term: term.unwrap_or(stored.term) }) {
        for write in read_command(log, &[index]).into_iter().flat_map(|writes| writes.operations) {
            paths.entry(write.key).or_default().doubt = Some(KeyDoubt::LaterWrite);
        }
    }
    paths.retain(|key, _| !key.starts_with(PARTS_PREFIX));

    let mut proven = 0;
    let mut compare = |key: &[u8], value: &[u8]| {
        let doubt = match paths.remove(key) {
            Some(path) => {
                path.doubt.or((path.value != Some(crc32c::crc32c(value))).then_some(KeyDoubt::Contradicted))
            }
            None => Some(KeyDoubt::FreePage),
        };
        doubt.map_or_else(|| proven += 1, |why| verdict.loss.add_key(key, Some(true), why));
        Ok(())
    };
    result
        .visit_entries(&mut compare)
        .map_err(|error| Damage::new(crate::format::source::Location::File, error.to_string()))?;
    for (key, path) in paths {
        let doubt = path.doubt.or(path.value.map(|_| KeyDoubt::Contradicted));
        doubt.inspect(|why| verdict.loss.add_key(&key, Some(false), *why));
    }
    let name = |key: Option<Vec<u8>>| key.as_deref().map(name_key);
    let holes = base
        .holes
        .into_iter()
        .map(|(after, before)| MissingPaths { after: name(after), before: name(before) });
    (verdict.loss.missing_paths, verdict.proven.keys) = (holes.collect(), Some(proven));
    Ok(verdict)
}
