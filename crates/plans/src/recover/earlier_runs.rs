//! Earlier recoveries, by what they left beside the data directories of members: another machine sees them, and so does this one
//! after it has lost its journals.

use crate::host::{Host, Hosts};
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::run_files::{BEGUN, RunFiles, find_runs_beside, run_path};
use crate::plan::{AnyCondition, NoOtherRun};
use crate::site::Site;
use crate::stored::{NewerFormat, ParseError, StoredFormat};
use crate::transport::Deadline;
use futures_util::future::join_all;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::Duration;

pub(super) const TAKE_OVER: &str =
    "To take it over, use `quorate recover resume` or `quorate recover rollback`.";

/// The time limit for one host.
const QUERY_TIMEOUT: Duration = Duration::from_secs(5);
/// Size limit of a `begun` file in bytes.
const MARK_LIMIT: u64 = 64 << 10;

/// The version in `begun` is that of all files of its run: the others are empty, or data of a server.
pub(super) const MARKER_FORMAT: StoredFormat = StoredFormat::with_number("its marker", 1);

/// What a run writes into its `begun` file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StartMarker {
    pub run: String,
    /// Hex id of the cluster that is lost.
    pub cluster_id: String,
    /// Hex id of the new cluster.
    pub new_cluster_id: String,
    /// Name of the machine where the run was begun.
    pub machine: String,
    /// Directory of its journal there.
    pub journal: PathBuf,
}

/// An unfinished run, as it is found at one member.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnfinishedRun {
    pub member: String,
    pub run: String,
    pub left: RunFiles,
    /// Its `begun` file, where it is here and could be read.
    pub mark: Option<StartMarker>,
}

/// The leftovers of all members that could be reached.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct EarlierRuns {
    /// The runs that are not known to be over.
    pub unfinished: Vec<UnfinishedRun>,
    /// Ids of those that are.
    pub over: Vec<String>,
    /// Ids of all that have left something.
    pub seen: Vec<String>,
    /// Ids of those that were rolled back.
    pub rolled_back: BTreeSet<String>,
    /// The unfinished runs that a newer quorate began.
    pub newer: Vec<NewerRun>,
    /// For each cluster that a run has made, the id of the cluster that it replaced.
    pub replaced: BTreeMap<String, String>,
}

/// A run whose `begun` file has a later version.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewerRun {
    pub run: String,
    pub member: String,
    pub marker: PathBuf,
    pub format: NewerFormat,
}

impl EarlierRuns {
    /// The ids that a cluster had before its recoveries, the last one first.
    pub(super) fn list_earlier_ids<'a>(&'a self, id: &'a String) -> impl Iterator<Item = &'a String> {
        std::iter::successors(self.replaced.get(id), |id| self.replaced.get(*id)).take(self.replaced.len())
    }

    /// Comes before any advice to move files by hand: the files of a newer run may have another meaning.
    pub(super) fn refuse_newer_run(&self) -> Result<(), Refusal> {
        let Some(NewerRun { run, member, marker, format }) = self.newer.first() else { return Ok(()) };
        Err(Refusal::new(
            RefusalRule::Unfinished,
            format!("recovery {run} is unfinished, and {format}"),
            format!(
                "Resume it or roll it back with the newer quorate. {} on the host of {member} says where its \
                 journal is.",
                marker.display()
            ),
        ))
    }
}

/// Looks beside the directories of all members; `is_over` says what the journals of this machine know. A host that cannot
/// be reached is left out: each step that uses it looks again.
pub async fn find_earlier_runs(
    hosts: &Hosts,
    sites: &BTreeMap<String, Site>,
    is_over: impl Fn(&str) -> bool,
) -> EarlierRuns {
    let mut found = Vec::new();
    let mut newer = Vec::new();
    let looks = sites.iter().filter(|(_, site)| site.timed_out.is_none()).map(async |(member, site)| {
        let host = hosts.open(&site.spec).ok()?;
        let deadline = Deadline::after(QUERY_TIMEOUT);
        let runs =
            find_runs_beside(host.as_ref(), &site.data_dir, site.wal_dir.as_deref(), deadline).await.ok()?;
        Some((member, host, runs))
    });
    for (member, host, runs) in join_all(looks).await.into_iter().flatten() {
        for (run, left) in runs {
            let marker = run_path(&left.data_name, &run, BEGUN);
            let read =
                if left.data.contains(BEGUN) { read_mark(host.as_ref(), &marker).await } else { Ok(None) };
            let mark = read.unwrap_or_else(|format| {
                newer.push(NewerRun { run: run.clone(), member: member.clone(), marker, format });
                None
            });
            found.push(UnfinishedRun { member: member.clone(), run, left, mark });
        }
    }
    EarlierRuns::from_leftovers(found, newer, is_over)
}

impl EarlierRuns {
    pub(crate) fn from_leftovers(
        mut found: Vec<UnfinishedRun>,
        mut newer: Vec<NewerRun>,
        is_over: impl Fn(&str) -> bool,
    ) -> EarlierRuns {
        let over: BTreeSet<String> = (found.iter())
            .filter(|one| one.left.is_over() || is_over(&one.run))
            .map(|one| one.run.clone())
            .collect();
        let seen: BTreeSet<String> = found.iter().map(|one| one.run.clone()).collect();
        let rolled_back =
            found.iter().filter(|one| one.left.shows_rollback()).map(|one| one.run.clone()).collect();
        let marks = found.iter().filter_map(|one| one.mark.as_ref());
        let replaced = marks.map(|mark| (mark.new_cluster_id.clone(), mark.cluster_id.clone())).collect();
        found.retain(|one| one.left.is_unfinished() && !over.contains(&one.run));
        newer.retain(|one| found.iter().any(|unfinished| unfinished.run == one.run));
        EarlierRuns {
            unfinished: found,
            over: over.into_iter().collect(),
            seen: seen.into_iter().collect(),
            rolled_back,
            newer,
            replaced,
        }
    }
}

/// `None` if it cannot be read: its name alone says that the run was begun.
async fn read_mark(host: &dyn Host, path: &Path) -> Result<Option<StartMarker>, NewerFormat> {
    let Ok(text) = host.read_file(path, MARK_LIMIT, Deadline::after(QUERY_TIMEOUT)).await else {
        return Ok(None);
    };
    match MARKER_FORMAT.parse(&text) {
        Err(ParseError::Newer(newer)) => Err(newer),
        parsed => Ok(parsed.ok()),
    }
}

/// The condition that no other run is unfinished at these members, or has been there since the plan was made.
pub fn no_other_run_condition<'a>(
    sites: impl Iterator<Item = &'a Site>,
    run: &str,
    earlier: &EarlierRuns,
) -> AnyCondition {
    let at = sites.map(Site::dirs).collect();
    NoOtherRun { at, run: run.to_owned(), over: earlier.over.clone(), seen: Some(earlier.seen.clone()) }
        .into()
}
