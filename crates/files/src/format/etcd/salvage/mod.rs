//! Rescues the store of etcd from damaged databases and logs: `rebuild` may guess, and `proof` decides what is proven. `README.md` has
//! the method and its reasons.

mod log;
mod pages;
mod access;
mod permit;
mod kinship;
mod proof;
mod rebuild;
#[cfg(test)]
mod tests;

pub use kinship::Stranger;
pub use rebuild::find_disputed_write;

use super::buckets::MemberRecord;
use super::snap::SnapFile;
use super::wal::rescue::rescue_log;
use super::wal::{LogIdentity, LogSegment};
use crate::facts::{KeyDoubt, SalvageVerdict};
use crate::format::bbolt::AppendError;
use crate::format::bbolt::loose::Records;
use crate::format::source::{Damage, Source};
use log::{JoinedLog, SideRequests};
use pages::FilePages;
use rebuild::{Evidence, LogSurvey, Outcome};
use std::cmp::Reverse;
use std::io::Write;

/// The files of one or several members of one cluster, and its backups.
#[derive(Default)]
pub struct EtcdRemains<'s> {
    pub databases: Vec<RemainingDatabase<'s>>,
    pub logs: Vec<Vec<LogSegment<'s>>>,
    /// The newest sound `.snap` file.
    pub snap: Option<SnapFile>,
    /// Whether any source is a data directory, which should have a log.
    pub has_directory: bool,
    /// Leaves out the entries that may never have had a majority.
    pub is_confirmed_only: bool,
}

#[derive(Clone, Copy)]
pub struct RemainingDatabase<'s> {
    pub source: &'s dyn Source,
    /// Whether it is from a data directory, and so belongs to one of the logs.
    pub is_member: bool,
    /// Whether it is a snapshot whose digest matches.
    pub is_as_saved: bool,
}

#[derive(Debug, thiserror::Error)]
pub enum EtcdSalvageError {
    #[error("no page has a key, and the write-ahead log has no write")]
    Nothing,
    #[error("the logs are of different clusters: {0:x} and {1:x}")]
    OtherCluster(u64, u64),
    #[error(
        "the databases have different writes at the same revisions: they are not of one cluster, or one was restored"
    )]
    OtherHistory,
    #[error("{0}")]
    Read(#[from] Damage),
}

/// What the readers have found, before any guess.
struct Remains<'s> {
    databases: Vec<RemainingDatabase<'s>>,
    /// The pages of each file, in the order of `databases`.
    files: Vec<FilePages<'s>>,
    log: JoinedLog<'s>,
    requests: SideRequests,
    strangers: Vec<(usize, Stranger)>,
    has_directory: bool,
}

pub struct EtcdSalvage<'s> {
    evidence: Evidence<'s>,
    outcome: Outcome,
    pub verdict: SalvageVerdict,
    /// The positions of the backups that are not known to be a past of the members.
    pub strangers: Vec<(usize, Stranger)>,
}

impl<'s> Remains<'s> {
    fn read(
        given: &EtcdRemains<'s>,
        mut log: JoinedLog<'s>,
    ) -> Result<(Remains<'s>, LogSurvey), EtcdSalvageError> {
        const NO_FILE: RemainingDatabase<'_> =
            RemainingDatabase { source: &(&[] as &[u8]), is_member: false, is_as_saved: false };
        let mut databases = if given.databases.is_empty() { vec![NO_FILE] } else { given.databases.clone() };
        let (mut survey, requests) = LogSurvey::read(&log)?;
        log.remove_entries(&requests.undecoded);
        let mut has_logged_row = vec![false; databases.len()];
        let mut files = Vec::new();
        for ((number, database), is_logged) in (0..).zip(&databases).zip(&mut has_logged_row) {
            files
                .push(FilePages::scan(number, database.source, &mut |row| *is_logged |= survey.add_row(row)));
        }
        let strangers = kinship::find_strangers(&files, &databases, &has_logged_row, &log)?;
        for (at, _) in strangers.iter().filter(|(_, why)| *why != Stranger::Unproven) {
            (files[*at], databases[*at]) =
                (FilePages::scan(*at as u16, NO_FILE.source, &mut |_| {}), NO_FILE);
        }
        Ok((
            Remains { databases, files, log, requests, strangers, has_directory: given.has_directory },
            survey,
        ))
    }
}

impl<'s> EtcdSalvage<'s> {
    pub fn examine(given: &EtcdRemains<'s>) -> Result<EtcdSalvage<'s>, EtcdSalvageError> {
        let logs: Vec<_> = given.logs.iter().map(|segments| rescue_log(segments)).collect();
        let clusters: Vec<u64> = logs.iter().filter_map(|log| Some(log.identity?.cluster)).collect();
        if let Some(pair) = clusters.windows(2).find(|pair| pair[0] != pair[1]) {
            return Err(EtcdSalvageError::OtherCluster(pair[0], pair[1]));
        }
        let (remains, survey) = Remains::read(given, JoinedLog::join(logs))?;
        let mut evidence = Evidence::gather(&remains, survey, given.snap.as_ref())?;
        let (mut outcome, mut verdict) = rebuild_and_check(&remains, &evidence)?;
        if let Some(unconfirmed) = verdict.loss.unconfirmed.filter(|_| given.is_confirmed_only) {
            evidence.forget_entries_after(unconfirmed.after);
            (outcome, verdict) = rebuild_and_check(&remains, &evidence)?;
        }
        Ok(EtcdSalvage { evidence, outcome, verdict, strangers: remains.strangers })
    }

    /// Writes to `output` from its first byte. Returns the meta pages, which belong at its beginning, and its length.
    pub fn write_database(&self, output: impl Write) -> Result<(Vec<u8>, u64), AppendError> {
        self.outcome.write_database(&self.evidence, output)
    }

    pub fn identity(&self) -> Option<LogIdentity> {
        self.evidence.log.identity
    }

    pub fn revision(&self) -> i64 {
        self.outcome.revision
    }

    /// Changes that no page had any more.
    pub fn count_replayed_rows(&self) -> u64 {
        self.outcome.replayed_rows
    }

    /// Leases that only their keys still name. They get `UNKNOWN_TTL_S`.
    pub fn count_made_up_leases(&self) -> usize {
        self.outcome.made_up_leases
    }

    pub fn has_authentication(&self) -> bool {
        self.outcome.has_authentication()
    }

    pub fn list_members(&self) -> Vec<MemberRecord> {
        self.outcome.buckets.get("members").into_iter().flat_map(parse_members).collect()
    }
}

/// If the checker contradicts the result, or does not believe its compaction, earlier compactions get their turn.
fn rebuild_and_check(
    remains: &Remains<'_>,
    evidence: &Evidence<'_>,
) -> Result<(Outcome, SalvageVerdict), EtcdSalvageError> {
    let mut floors = evidence.list_floors();
    let mut best: Option<(_, Outcome, SalvageVerdict)> = None;
    let mut tried = 0;
    while let Some(&floor) = floors.get(tried) {
        tried += 1;
        let outcome = evidence.rebuild(floor)?;
        let (verdict, date) =
            proof::check(remains, &outcome.to_claim(evidence, &|each| outcome.show_rows(evidence, each)))?;
        let doubts = verdict.loss.keys.iter().map(|key| key.why);
        let contradicted =
            doubts.filter(|why| matches!(why, KeyDoubt::Contradicted | KeyDoubt::Replaced)).count();
        let is_too_long = verdict.loss.missing.last().is_some_and(|span| {
            span.last.cast_signed() == outcome.revision && outcome.revision > evidence.find_last_row()
        });
        let is_refuted = date < evidence.find_date() && date < floor;
        if is_refuted && !floors.contains(&date) {
            floors.insert(tried, date);
        }
        let weight = (
            verdict.loss.later_writes.is_some().then_some((is_too_long, Reverse(outcome.revision))),
            contradicted,
            is_refuted,
        );
        best = best.into_iter().chain([(weight, outcome, verdict)]).min_by_key(|(weight, ..)| *weight);
        if contradicted == 0 && !is_refuted && !is_too_long {
            break;
        }
    }
    best.map(|(_, outcome, verdict)| (outcome, verdict)).ok_or(EtcdSalvageError::Nothing)
}

fn parse_members(bucket: &Records) -> impl Iterator<Item = MemberRecord> + '_ {
    bucket.values().filter_map(|json| serde_json::from_slice(json).ok())
}

fn list_voters(bucket: &Records) -> Vec<u64> {
    parse_members(bucket).filter(|member| !member.is_learner).map(|member| member.id).collect()
}
