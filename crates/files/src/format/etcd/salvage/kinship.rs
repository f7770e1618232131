//! Which of several databases are of one history. Only those may fill each other's holes.

use super::log::JoinedLog;
use super::pages::{BucketList, FilePages};
use super::{EtcdSalvageError, RemainingDatabase};
use crate::copies::{DataCopy, Kinship, relate};
use crate::facts::{BackendKind, Landmarks, SampleLimits};
use crate::format::etcd::{Row, sample_row};
use crate::format::landmarks::LandmarkSampler;
use crate::format::source::Damage;

/// Why a backup is not known to be a past of the other files.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Stranger {
    /// It shares no write with them, and is left out.
    Unrelated,
    /// It goes on beyond them, and is left out. After a compaction, their future looks like a history that a restore has given up.
    Ahead,
    /// No member has a row to compare it with, but it knows the member of the log. It is used, because it is all there is of the time before the log.
    Unproven,
}

/// The files are compared with the first member that has rows, or without one with the first file that has any.
pub(super) fn find_strangers(
    files: &[FilePages<'_>],
    databases: &[RemainingDatabase<'_>],
    has_logged_row: &[bool],
    log: &JoinedLog<'_>,
) -> Result<Vec<(usize, Stranger)>, EtcdSalvageError> {
    let mut with_rows: Vec<usize> = (0..files.len()).filter(|at| files[*at].rows > 0).collect();
    with_rows.sort_by_key(|at| !databases[*at].is_member);
    let members = || files.iter().zip(databases).filter(|(_, given)| given.is_member).map(|(file, _)| file);
    let applied = |file: &FilePages<'_>| file.lists.first().map_or(0, BucketList::applied);
    let last_index = members().map(applied).chain([log.last_index(), log.commit]).max().unwrap_or(0);
    let last_row = members().filter_map(FilePages::find_last_row).max();
    let first =
        with_rows.first().filter(|_| with_rows.len() > 1).map(|at| sample_pages(&files[*at])).transpose()?;
    let mut strangers = Vec::new();
    for &at in &with_rows {
        let kin = match first.as_ref().filter(|_| at != with_rows[0]) {
            Some(own) => {
                let theirs = sample_pages(&files[at])?;
                let [one, other] = [own, &theirs]
                    .map(|keys| DataCopy { keys: Some(keys), ..DataCopy::unread(BackendKind::Etcd) });
                Some(relate(&one, &other).kin)
            }
            None => None,
        };
        let is_logged = has_logged_row[at];
        let why = match kin {
            Some(Kinship::Foreign) => return Err(EtcdSalvageError::OtherHistory),
            _ if databases[at].is_member => continue,
            Some(Kinship::Unknown) if !is_logged => Stranger::Unrelated,
            _ if last_row.is_none() && !is_logged && !log.entries.is_empty() => {
                match !log.begins_empty && has_writer_of(&files[at], log) {
                    true => Stranger::Unproven,
                    false => Stranger::Unrelated,
                }
            }
            _ if last_row.is_some() && !is_logged && files[at].find_last_row() > last_row => Stranger::Ahead,
            _ if last_row.is_some()
                && applied(&files[at]) > last_index
                && files[at].find_last_row() > last_row =>
            {
                Stranger::Ahead
            }
            _ => continue,
        };
        strangers.push((at, why));
    }
    Ok(strangers)
}

/// Whether the member that wrote the log is among those in the file. That is no proof: clusters with equal settings have equal ids.
fn has_writer_of(file: &FilePages<'_>, log: &JoinedLog<'_>) -> bool {
    let members = file.lists.first().and_then(|list| file.read_bucket(list, "members")).unwrap_or_default();
    log.identity.is_some_and(|ids| super::parse_members(&members).any(|member| member.id == ids.member))
}

/// Any key may be on a lost page, so the sample claims to be whole nowhere.
fn sample_pages(file: &FilePages<'_>) -> Result<Landmarks, Damage> {
    let mut leaves = file.leaves.clone();
    leaves.sort_unstable_by_key(|leaf| (leaf.first, leaf.last));
    let mut sampler = LandmarkSampler::default();
    for leaf in leaves {
        let page = file.read_leaf(leaf.at)?;
        let records = (0..page.count()).filter_map(|at| page.record(at));
        records
            .filter_map(|(key, value)| Row::parse(key, value).ok())
            .for_each(|row| sample_row(&mut sampler, &row));
    }
    Ok(Landmarks { limits: SampleLimits::default(), last_write: None, ..sampler.into_landmarks(0) })
}
