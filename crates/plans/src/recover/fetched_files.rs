//! The files of a Consul or Vault server that an abandoned recovery has copied to this machine. If that server's host is lost, they
//! take the place of its disk.

use super::situation::Situation;
use crate::facts::Member;
use crate::plan::journal::{self, JournalLine, StepProgress};
use crate::plan::{AnyCondition, AnyOperation, Position};
use crate::site::Site;
use std::path::{Path, PathBuf};

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct FetchedFiles {
    pub(super) member: String,
    /// The fetched `raft` directory.
    pub(super) log: PathBuf,
    /// The database, which only Vault has.
    pub(super) database: Option<PathBuf>,
    pub(super) end: Position,
    pub(super) bytes: u64,
}

/// Where the files of a source are.
#[derive(Clone, Copy)]
pub(super) enum SourceFiles<'a> {
    OnHost(&'a Site),
    Fetched(&'a FetchedFiles),
}

impl<'a> SourceFiles<'a> {
    pub(super) fn site(self) -> Option<&'a Site> {
        match self {
            SourceFiles::OnHost(site) => Some(site),
            SourceFiles::Fetched(_) => None,
        }
    }

    pub(super) fn data_bytes(self) -> u64 {
        match self {
            SourceFiles::OnHost(site) => site.data_bytes(),
            SourceFiles::Fetched(files) => files.bytes,
        }
    }
}

impl Situation {
    /// They are a source only while the operator confirms that their member is dead, and its own disk cannot be read.
    pub(super) fn find_fetched(&self, member: &Member) -> Option<&FetchedFiles> {
        let is_lost = self.is_assumed_dead(member) && self.find_position(&member.name).is_none();
        self.abandoned
            .as_ref()?
            .fetched
            .as_ref()
            .filter(|files| files.member == member.name && is_lost && self.files_backup.is_none())
    }

    pub(super) fn find_source_files(&self, member: &Member) -> Option<SourceFiles<'_>> {
        self.find_fetched(member)
            .map(SourceFiles::Fetched)
            .or(self.sites.get(&member.name).map(SourceFiles::OnHost))
    }

    pub(super) fn find_data_end(&self, member: &Member) -> Option<Position> {
        self.find_position(&member.name).or(self.find_fetched(member).map(|files| files.end))
    }
}

/// `measure`: the bytes at a path of this machine, if it exists.
pub(super) fn describe_files(
    lines: &[JournalLine],
    measure: impl Fn(&Path) -> Option<u64>,
) -> Option<FetchedFiles> {
    let plan = journal::recorded_plan(lines)?;
    let was_done = |id: &str| journal::step_progress(lines, id) == StepProgress::Done;
    let (mut log, mut database) = (None, None);
    for step in &plan.steps {
        match &step.action {
            AnyOperation::FetchTree(fetch) if fetch.from.ends_with("raft") => {
                log = was_done(&step.id).then_some(fetch)
            }
            AnyOperation::FetchFile(fetch) => database = Some(was_done(&step.id).then(|| fetch.to.clone())?),
            _ => {}
        }
    }
    let log = log?;
    let mut seen = plan.steps.iter().flat_map(|step| &step.pre).flat_map(|condition| match condition {
        AnyCondition::Unmoved(unmoved) => unmoved.copies.as_slice(),
        _ => &[],
    });
    let source = seen.find(|copy| copy.at.host == log.host && copy.at.dir == log.from)?;
    let bytes = measure(&log.to)? + database.as_deref().map_or(Some(0), measure)?;
    journal::list_lost_members(lines).contains(&source.member).then_some(FetchedFiles {
        member: source.member.clone(),
        log: log.to.clone(),
        database,
        end: source.position?,
        bytes,
    })
}
