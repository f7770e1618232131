//! What is left of a voter, and how everything it holds gets into a snapshot.
//!
//! A member may hold entries that it has not applied: in its log, acknowledged by a leader that is lost, and not known
//! here to be committed; or committed and not yet in the database of a server that was killed. A live snapshot, and a
//! copy of the database, would lose them. A new leader with the longest log would decide them all, and so does a replay
//! on a copy.

use super::preflight::program_source;
use super::{Refusal, RefusalRule, Site};
use crate::facts::{CommonFacts, EtcdStatus, Member, Observed};
use crate::host::HostSpec;
use crate::offline::{EntryMark, EtcdFiles, FileDamage, LogEntry, LogPosition};
use crate::recover::disks::DiskContent;
use std::path::PathBuf;

/// What is left of a voter.
pub(super) struct Survivor<'a> {
    pub(super) member: &'a Member,
    pub(super) site: Option<&'a Site>,
    /// What its server said; `None` when it does not answer.
    pub(super) status: Option<&'a EtcdStatus>,
    /// What is in its directory, where it could be read.
    pub(super) copy: Option<&'a EtcdFiles>,
}

/// How its data gets into a snapshot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum SnapshotMethod {
    /// The running server is asked: it has applied everything it holds.
    Live,
    /// The stopped server's database is all there is.
    Cold,
    /// A copy is started alone, so that it applies its log up to this entry.
    Replay {
        /// The last entry of the log.
        last: LogPosition,
        program: PathBuf,
    },
    /// A snapshot file that was saved before.
    File,
}

/// Whether a server would start on the disk, as this member of this cluster.
pub(in crate::recover) fn judge_member_disk(
    member: &Member,
    site: &Site,
    common: &CommonFacts,
) -> DiskContent {
    let survivor = Survivor { member, site: Some(site), status: None, copy: site.etcd_files() };
    let damage = survivor.copy.and_then(|copy| copy.damage.first());
    match (site.unread_reason(), damage) {
        _ if common.cluster_ids.iter().any(|id| survivor.is_whole(id)) => DiskContent::Intact,
        (Some(why), _) => DiskContent::Unread(why),
        (None, Some(damage)) => DiskContent::Damaged(damage.what.clone()),
        (None, None) => DiskContent::Empty,
    }
}

impl<'a> Survivor<'a> {
    /// The last entry it holds: of its log, else what its server says, whose term may be later than the entry's.
    pub(super) fn last_entry(&self) -> Option<LogPosition> {
        let read = self.copy.and_then(|copy| copy.log.as_ref()?.last);
        read.or_else(|| Some(LogPosition { term: self.status?.raft_term, index: self.status?.raft_index }))
    }

    /// Raft index up to which its data holds everything.
    pub(super) fn applied_index(&self) -> u64 {
        let on_disk = self.index_on_disk();
        self.status.map_or(on_disk, |status| status.raft_applied.max(on_disk))
    }

    /// Raft index up to which its database holds everything.
    pub(super) fn index_on_disk(&self) -> u64 {
        self.copy.and_then(|copy| copy.database.as_ref()?.consistent_index).unwrap_or(0)
    }

    /// The survivor's current revision. Entries that it has not applied may raise it.
    pub(super) fn revision(&self) -> u64 {
        let on_disk = || self.copy.and_then(|copy| u64::try_from(copy.database.as_ref()?.revision).ok());
        self.status.map_or_else(|| on_disk().unwrap_or(0), |status| status.revision)
    }

    pub(super) fn db_bytes(&self) -> u64 {
        let on_disk = self.site.and_then(|site| Some(site.disk.known()?.as_ref()?.db_bytes)).unwrap_or(0);
        let in_file =
            self.copy.and_then(|copy| copy.database.as_ref()).map_or(0, |database| database.file_bytes);
        self.status.map_or(on_disk, |status| status.db_size.max(on_disk)).max(in_file)
    }

    /// Whether its files are worked on in a copy that is brought to this machine.
    pub(super) fn is_fetched(&self) -> bool {
        let needed = 2 * (self.db_bytes() + self.log_bytes() + super::MARGIN_BYTES);
        self.site.is_some_and(|site| site.is_over_ssh() || site.lacks_room(needed) && !site.is_container())
    }

    pub(super) fn log_bytes(&self) -> u64 {
        self.copy.and_then(|copy| copy.log.as_ref()).map_or(0, |log| log.bytes)
    }

    /// The server's version: what it says, else what its program says, else what its cluster had agreed on.
    pub(super) fn version(&self) -> Option<String> {
        let program = || Some(self.site?.program.known()?.1.clone());
        let agreed = || self.copy?.database.as_ref()?.cluster_version.clone();
        self.status.map(|status| status.version.clone()).or_else(program).or_else(agreed)
    }

    /// What is wrong with its database: a snapshot of it, and a copy, would be damaged as well.
    pub(super) fn database_damage(&self) -> Option<&'a FileDamage> {
        self.copy?.damage.iter().find(|damage| damage.file.ends_with("snap/db"))
    }

    /// Whether it said that its space is used up: its quota, counted with every page of the file.
    pub(super) fn is_out_of_space(&self) -> bool {
        let said = self.status.is_some_and(|s| s.errors.iter().any(|error| error.contains("NOSPACE")));
        let kept = self.copy.and_then(|copy| copy.database.as_ref());
        said || kept.is_some_and(|db| db.alarms.iter().any(|alarm| alarm.alarm == "NOSPACE"))
    }

    /// Whether its alarms would be carried into the new cluster.
    pub(super) fn has_alarms(&self) -> bool {
        let said = self.status.is_some_and(|s| s.errors.iter().any(|error| error.contains("alarm")));
        said || self.copy.and_then(|c| c.database.as_ref()).is_some_and(|db| !db.alarms.is_empty())
    }

    /// Whether its data asks for a login.
    pub(super) fn has_auth(&self) -> bool {
        let database = self.copy.and_then(|copy| copy.database.as_ref());
        database.is_some_and(|database| database.auth.enabled == Some(true))
    }

    /// Entries that it holds and has not applied, oldest first.
    pub(super) fn unapplied_entries(&self) -> impl Iterator<Item = &'a LogEntry> {
        let applied = self.applied_index();
        let entries = self.copy.and_then(|copy| copy.log.as_ref()).map(|log| &log.tail.entries);
        let counts = move |entry: &&LogEntry| entry.index > applied && entry.mark != EntryMark::Overwritten;
        entries.into_iter().flatten().filter(counts)
    }

    /// Whether a server would start on its directory, as this member of this cluster: at once, or without snapshots that
    /// are newer than its database.
    pub(super) fn is_whole(&self, cluster_id: &str) -> bool {
        self.copy.is_some_and(|copy| {
            let owner = copy.identity.as_ref();
            (copy.damage.is_empty() || copy.restartable_without_snapshots().is_some())
                && copy.log.is_some()
                && copy.database.is_some()
                && owner.is_some_and(|own| own.cluster == cluster_id && own.member == self.member.id)
        })
    }

    /// The way on which nothing is lost that it holds. `auth`: whether the cluster is known to ask for a login, which
    /// needs a quorum. A server that `may_restart` sends no snapshot afterwards.
    pub(super) fn choose_method(
        &self,
        auth: bool,
        has_certificate: bool,
        may_restart: bool,
        here: &Observed<(PathBuf, String)>,
    ) -> Result<SnapshotMethod, Refusal> {
        let name = self.member.label();
        let last = self.copy.and_then(|copy| copy.log.as_ref()?.last);
        // A learner sends no snapshot, and does not lead a copy of its log.
        if !self.member.voter {
            return Ok(SnapshotMethod::Cold);
        }
        let behind = last.is_some_and(|last| last.index > self.applied_index());
        let readable = last.is_some() && self.site.is_some();
        // A certificate's user needs no login, and what need not be brought from another host is not.
        let can_ask = has_certificate && self.site.is_some_and(Site::is_over_ssh);
        let needs_login = (auth || self.has_auth()) && !can_ask;
        if self.status.is_some() && !behind && !(readable && (needs_login || may_restart)) {
            return Ok(SnapshotMethod::Live);
        }
        let (Some(site), Some(last), true) = (self.site, last, readable) else {
            return Err(Refusal::unsupported(format!(
                "the data of {name} must be read from its files, but its log could not be read"
            )));
        };
        if !behind {
            return Ok(SnapshotMethod::Cold);
        }
        if self.is_removed_in_tail() {
            return Err(Refusal::unsupported(format!(
                "{name} is removed from the cluster by an entry that it has not applied yet"
            )));
        }
        Ok(SnapshotMethod::Replay { last, program: self.find_replay_program(site, here)? })
    }

    pub(super) fn find_replay_program(
        &self,
        site: &Site,
        here: &Observed<(PathBuf, String)>,
    ) -> Result<PathBuf, Refusal> {
        let name = self.member.label();
        let (program, hint) = match site.spec {
            HostSpec::Local | HostSpec::Container(_) => {
                (&site.program, program_source(site).unwrap_or_else(|| "Set `program` of that member in the config file to its etcd.".into()))
            }
            HostSpec::Ssh(_) | HostSpec::SshSudo(_) => (
                here,
                "Its files are copied to this machine for this step: put etcd of the same version on the PATH here, \
                 or run quorate on its host."
                    .into(),
            ),
        };
        match program.known() {
            Some((program, _)) => Ok(program.clone()),
            None => Err(Refusal::new(
                RefusalRule::NoTool,
                format!(
                    "{name} has entries that it has not applied, and the server program that could apply them is \
                     unknown: {}",
                    program.reason_or("")
                ),
                hint,
            )),
        }
    }

    fn is_removed_in_tail(&self) -> bool {
        let applied = self.applied_index();
        self.copy.is_some_and(|copy| {
            copy.membership.history.iter().any(|change| {
                change.change == "remove" && change.index > applied && change.member == self.member.id
            })
        })
    }
}
