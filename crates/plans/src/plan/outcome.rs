//! What a plan says of its result: the loss, what the operator has stated, and what becomes of each member.

use crate::advice::QuorateCommand;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

/// The bound on what is lost, stated before anything is done.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "kind", rename_all = "kebab-case", deny_unknown_fields)]
pub enum DataLoss {
    /// Every acknowledged write is on the copy that is used.
    Lossless {
        /// Why that is certain: a sentence fragment.
        why: String,
    },
    /// Writes may be lost.
    AtRisk {
        /// Why: a sentence fragment.
        why: String,
        /// Entries at risk, one line each: index, term, keys.
        entries: Vec<String>,
    },
}

impl DataLoss {
    pub fn describe(&self) -> String {
        match self {
            DataLoss::Lossless { why } => format!("none, because {why}"),
            DataLoss::AtRisk { why, .. } => format!("possible, because {why}"),
        }
    }

    /// One line for each entry at risk.
    pub fn entries(&self) -> &[String] {
        match self {
            DataLoss::Lossless { .. } => &[],
            DataLoss::AtRisk { entries, .. } => entries,
        }
    }
}

/// A copy of the data, and how it is related to the one that the recovery uses.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PlannedCopy {
    /// Name of the member, or place of the backup.
    pub name: String,
    /// What it is.
    pub kind: CopyKind,
    /// How far it goes, as a phrase; null if that is not known, or if it is empty.
    pub end: Option<String>,
    /// Why it is used, or is not.
    pub standing: CopyStanding,
}

/// What a copy is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum CopyKind {
    /// A member whose server is running.
    Running,
    /// The data directory of a member whose server is not known to run.
    Disk,
    /// A snapshot or a repository.
    Backup,
}

/// How a copy is related to the source.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum CopyStanding {
    /// The recovery uses it.
    Source,
    /// The source is proven to have all its writes.
    Contained,
    /// It is of the same history, with no sign of a fork, and goes no further by the system's own order.
    Behind,
    /// The source lacks only its last entries, which a later leader has dropped.
    Uncommitted,
    /// A backup that ends no later than the source. Its content was not compared.
    Older,
    /// It goes further than the source, and is not used.
    Further,
    /// It has a common past with the source, and each has writes that the other lacks.
    Forked,
    /// It has the data of another cluster.
    Unrelated,
    /// It has no data.
    Empty,
    /// No server starts on it.
    Damaged,
    /// It could not be read.
    Unread,
    /// Nothing shows how it is related to the source.
    Unknown,
}

/// A command that a plan names for the time after its run. A stored plan has only its line.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub enum LaterCommand {
    /// The command line has yet to add the cluster.
    Quorate(QuorateCommand),
    Line(String),
}

impl std::fmt::Display for LaterCommand {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            LaterCommand::Quorate(command) => command.fmt(f),
            LaterCommand::Line(line) => f.write_str(line),
        }
    }
}

impl From<String> for LaterCommand {
    fn from(line: String) -> LaterCommand {
        LaterCommand::Line(line)
    }
}

impl From<LaterCommand> for String {
    fn from(command: LaterCommand) -> String {
        command.to_string()
    }
}

/// A plan equals its stored copy.
impl PartialEq for LaterCommand {
    fn eq(&self, other: &LaterCommand) -> bool {
        self.to_string() == other.to_string()
    }
}

impl Eq for LaterCommand {}

/// What becomes of one member.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MemberPlan {
    /// Its name.
    pub name: String,
    /// Its hex id in the lost cluster.
    pub id: String,
    /// What becomes of it.
    pub becomes: MemberOutcome,
    /// On which of the plan's hosts; `None` when it is not known.
    pub host: Option<String>,
    /// Its data directory there.
    pub data_dir: Option<PathBuf>,
    /// Its client and peer URLs: where it would be found again.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub urls: Vec<String>,
    /// The command that adds it after the recovery, if it is left out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<String>")]
    pub add: Option<LaterCommand>,
}

/// What becomes of a member.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum MemberOutcome {
    /// Its data is what the new cluster begins with.
    Seed,
    /// It joins the new cluster, empty.
    Rejoins,
    /// It goes on as the only voter of its cluster.
    Alone,
    /// Its server starts with new data, as the same member of the same cluster.
    Reseeded,
    /// It is left out: its host is not known.
    LeftOut,
    /// It starts again with its own data, as a member of the same cluster.
    Restarts,
    /// Nothing is done to it.
    Unchanged,
    /// Its database is written again without its free pages.
    Defragmented,
}
