//! The checker for a salvage of Consul or Vault: whether the entries that were applied lead from the base to the end of the log. It
//! believes nothing of the claim.

use super::command_parts::{Command, CommandParts};
use super::rescue::{NOOP, RescuedRaftLog};
use crate::facts::{LogPosition, ProofRule, SalvageVerdict, UnconfirmedEntries};
use crate::format::source::Damage;

/// The range of the log that a salvage has applied to its base.
pub struct RaftClaim {
    /// The last entry in the base; zeros for an empty store.
    pub base: LogPosition,
    /// The last entry that was applied to the base.
    pub last: u64,
    /// The last entry that any snapshot or database has applied, damaged or not.
    pub applied: u64,
    pub voters: usize,
}

pub fn check_entries(log: &RescuedRaftLog<'_>, claim: &RaftClaim) -> Result<SalvageVerdict, Damage> {
    let mut verdict = SalvageVerdict::default();
    let LogPosition { index: after, mut term } = claim.base;
    if after == 0 {
        verdict.prove(ProofRule::EmptyStore);
    }
    let mut commands = CommandParts::default();
    // The first parts of a large command can be before the base.
    for index in log.find_run_start(after + 1)..=claim.last {
        let entry = log.read(index)?;
        let command = commands.add(index, &entry);
        if index <= after {
            continue;
        }
        let is_readable = match command {
            Command::Whole(parts) => parts.len() == 1 && !entry.is_cut() || log.read_command(&parts).is_ok(),
            Command::Unfinished => true,
            Command::Broken => false,
        };
        if !is_readable {
            verdict
                .loss
                .other
                .push(format!("Entry {index} of the log cannot be read: its write is missing."));
        }
        // A leader begins its term with an empty entry. Without that, the entries before may be some that it has replaced.
        let own = entry.term.unwrap_or_default();
        if own < term || own > term && index > after + 1 && entry.kind != NOOP {
            verdict
                .loss
                .other
                .push(format!("The entries before entry {index} may be of a leader whose log was replaced."));
        }
        term = own;
        verdict.prove(ProofRule::Log);
    }
    verdict.loss.unconfirmed = find_unconfirmed(log, claim)?;
    verdict.loss.later_writes = explain_open_end(log, claim, term);
    if verdict.loss.later_writes.is_none() {
        verdict.prove(ProofRule::End);
    }
    Ok(verdict)
}

fn explain_open_end(log: &RescuedRaftLog<'_>, claim: &RaftClaim, term: u64) -> Option<String> {
    let (index, next) = (claim.last, claim.last + 1);
    match log.list_later(LogPosition { index, term }).last().max(log.known_end).max(log.last_named) {
        _ if log.find_term(next) >= Some(term) => {
            Some(format!("the log is applied only up to entry {index}"))
        }
        Some(last) if last > index => {
            Some(format!("entry {next} of the log is lost, and the log went on at least to entry {last}"))
        }
        _ if claim.applied > index => Some(format!("a damaged file had applied entry {}", claim.applied)),
        _ if log.known_end.is_none() => Some("the log store no longer says where it ended".to_owned()),
        _ => None,
    }
}

/// No file records how far the log is committed, and time proves nothing: a leader stays while its followers answer, even if they
/// cannot write. An entry has had a majority if it was applied, or if two batches of coordinates of one term follow it.
fn find_unconfirmed(
    log: &RescuedRaftLog<'_>,
    claim: &RaftClaim,
) -> Result<Option<UnconfirmedEntries>, Damage> {
    let (mut after, mut later_batch) = (log.find_run_end(claim.base).max(claim.last), None);
    while claim.voters != 1 && after > claim.applied.max(claim.base.index) {
        let entry = log.read(after)?;
        if entry.is_coordinate_batch() && later_batch.replace(entry.term) == Some(entry.term) {
            break;
        }
        after -= 1;
    }
    let count = (after..claim.last).filter(|before| log.has_commands(*before, before + 1)).count() as u64;
    Ok((count > 0).then_some(UnconfirmedEntries { count, after }))
}

#[cfg(test)]
mod tests {
    use super::super::log_entries::COORDINATES;
    use super::super::msgpack::{encode_bytes, encode_map, encode_number};
    use super::*;
    use crate::format::bbolt::{Database, GrowingDatabase, TreeBuilder, build_database_file};
    use crate::format::consul::kinds::KEY_VALUE;

    /// The last entry that is proven to have had a majority. Each entry is its term and the kind of its command.
    fn find_confirmed(entries: &[(u64, u8)], voters: usize) -> u64 {
        let encode = |(index, (term, kind)): (u64, &(u64, u8))| {
            let numbers =
                [("Index", index), ("Term", *term), ("Type", 0)].map(|(name, is)| (name, encode_number(is)));
            (
                index.to_be_bytes(),
                encode_map(&[&numbers[..], &[("Data", encode_bytes(&[*kind; 2000]))]].concat()),
            )
        };
        let empty = build_database_file(4096, &[(b"conf", &[]), (b"logs", &[])]);
        let (mut file, mut tree) = (Vec::new(), TreeBuilder::default());
        let mut database =
            GrowingDatabase::begin_copy(&Database::open(&empty).expect("a database"), &mut file)
                .expect("a copy");
        for (key, value) in (1..).zip(entries).map(encode) {
            database.add_record(&mut tree, &key, &value).expect("it is added");
        }
        database.set_bucket(b"logs", &tree).expect("it is added");
        let (metas, _) = database.commit().expect("it is written");
        file[..metas.len()].copy_from_slice(&metas);
        let last = entries.len() as u64;
        let claim = RaftClaim { base: LogPosition { index: 0, term: 0 }, last, applied: 0, voters };
        let verdict = check_entries(&RescuedRaftLog::from_raft_db(&file), &claim).expect("the log is read");
        verdict.loss.unconfirmed.map_or(last, |entries| entries.after)
    }

    #[test]
    fn only_two_batches_of_coordinates_of_one_term_prove_a_majority() {
        let [write, batch] = [KEY_VALUE, COORDINATES].map(|kind| (2, kind));
        assert_eq!(find_confirmed(&[write, batch, write], 3), 0);
        assert_eq!(find_confirmed(&[write, batch, write, batch, write], 3), 2);
        assert_eq!(find_confirmed(&[write, batch, write, (3, COORDINATES)], 3), 0);
        assert_eq!(find_confirmed(&[write, batch, write], 1), 3);
    }
}
