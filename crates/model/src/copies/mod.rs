//! Whose data is this, and how new? [`relate`] is the one answer, for every command.
//!
//! A copy is a running member, a disk, a snapshot, a repository, or what was remembered. Each gives the evidence that it has, and the
//! rest stays `None`. Names, addresses and file times are no evidence, and a higher position alone proves nothing: a cluster that
//! was wiped counts from the beginning, and a restore raises the position of old data.
//!
//! - `files.rs`: the files of each system as a copy
//! - `logs.rs`: what the ends of two logs prove
//! - `keys.rs`: what two samples of keys prove
//! - `rebirth.rs`: signs that a log has begun again
//! - `remembered.rs`: a position that an earlier check has seen
//! - `verdict.rs`: the answer, and the system's own order where containment cannot be proven

mod files;
mod keys;
mod logs;
mod rebirth;
mod remembered;
mod verdict;

pub use rebirth::{AppliedEntry, DatedEntry, LogTimes, MemberList};
pub use remembered::lacks_remembered;
pub use verdict::{Has, Kinship, Lack, Proof, Rebirth, Relation, Verdict};

use crate::facts::{KeyWrites, Landmarks, LogPosition, LogTrail, TermRun};
use crate::profile::{BackendKind, Consensus};
use jiff::Timestamp;
use keys::{ComparedCopy, KeyEvidence};
use logs::SharedLog;
use std::cmp::Ordering;

/// Half of what a recovery adds to the position. A new epoch of ZooKeeper adds more.
pub const RECOVERY_JUMP: u64 = 500_000_000;

/// Half of what a recovery adds to the epoch of ZooKeeper.
const RECOVERY_EPOCHS: u64 = 500;

/// Half of what a recovery adds to the term of Consul and Vault.
const RECOVERY_TERMS: u64 = 50_000;

/// 2026-01-01, in seconds since 1970.
pub const CLOCK_START: u64 = 1_767_225_600;

/// More than etcd or Consul commit.
pub const WRITES_PER_SECOND: u64 = 100_000;

/// More than a cluster finishes over a longer time.
pub const ELECTIONS_PER_SECOND: u64 = 1;

/// Seconds since [`CLOCK_START`] that a correct clock shows. An epoch of ZooKeeper has 31 bits.
const PLAUSIBLE_SECONDS: std::ops::Range<u64> = 1 << 24..1 << 30;

/// A number that grows with the clock; 0 if the clock is wrong.
pub fn find_clock_limit(time: Timestamp, per_second: u64) -> u64 {
    let seconds = u64::try_from(time.as_second()).unwrap_or_default().saturating_sub(CLOCK_START);
    if PLAUSIBLE_SECONDS.contains(&seconds) { seconds * per_second } else { 0 }
}

/// The position to which a restore at that time raises the data. No recovery passes it, so one that soon follows another jumps
/// only as far as this.
pub fn find_restore_position(backend: BackendKind, time: Timestamp) -> u64 {
    match backend.profile().consensus {
        Consensus::Zab => find_clock_limit(time, ELECTIONS_PER_SECOND) << 32,
        Consensus::Raft => find_clock_limit(time, WRITES_PER_SECOND),
    }
}

/// Whether a position has grown by more than writes and elections add.
pub fn is_recovery_jump(backend: BackendKind, distance: u64) -> bool {
    match backend.profile().consensus {
        Consensus::Zab => distance >> 32 >= RECOVERY_EPOCHS,
        Consensus::Raft => distance >= RECOVERY_JUMP,
    }
}

/// Whether a recovery lies between two terms. From a survivor of Consul or Vault, it raises only the term, and not the position.
pub fn is_recovery_term(backend: BackendKind, term: u64, earlier: u64) -> bool {
    match backend {
        BackendKind::Etcd | BackendKind::Zookeeper => false,
        // Autopilot reports term 0 for a server that it has not yet asked.
        BackendKind::Consul | BackendKind::Vault => {
            earlier > 0 && term.saturating_sub(earlier) >= RECOVERY_TERMS
        }
    }
}

/// What is known of one copy. A position is a revision of etcd, a zxid, or a raft index of Consul and Vault.
#[derive(Debug, Clone, Copy)]
pub struct DataCopy<'a> {
    pub backend: BackendKind,
    /// It has no write beyond this position.
    pub end: Option<u64>,
    /// The position of the last write of a client that it is known to have; 0 if it has none.
    pub last_write: Option<u64>,
    pub keys: Option<&'a Landmarks>,
    /// The writes in its log after `keys`.
    pub later_writes: Option<&'a KeyWrites>,
    /// Whether clients have written after `keys`.
    pub has_later_writes: bool,
    /// What etcd has at the revisions of the other copy's keys.
    pub old_revisions: Option<&'a KeyWrites>,
    /// The last entry of a member's log, by which members elect their leader. `None` for a backup, whose writes are all committed.
    pub log_end: Option<LogPosition>,
    /// The cluster id of etcd. A restore begins a log with another one.
    pub log_id: Option<&'a str>,
    /// A running member can know of more committed entries than its files do.
    pub committed: u64,
    /// Positions to which recoveries are known to have jumped. A long jump shows by itself.
    pub seams: &'a [u64],
    /// The terms of its whole log, oldest first.
    pub terms: &'a [TermRun],
    pub times: LogTimes,
    pub applied: Option<AppliedEntry>,
    /// Whether it leads a quorum, and its `log_end` was read after that of the other copy.
    pub leads: bool,
    pub members: MemberList<'a>,
    /// The copy's member id, if that member is known to have started.
    pub started_as: Option<&'a str>,
}

impl<'a> DataCopy<'a> {
    /// Nothing of it was read.
    pub fn unread(backend: BackendKind) -> DataCopy<'a> {
        DataCopy {
            backend,
            end: None,
            last_write: None,
            keys: None,
            later_writes: None,
            has_later_writes: false,
            log_id: None,
            old_revisions: None,
            log_end: None,
            committed: 0,
            seams: &[],
            terms: &[],
            times: LogTimes::default(),
            applied: None,
            leads: false,
            members: MemberList::Unread,
            started_as: None,
        }
    }

    /// A copy that only reports how far it goes.
    pub fn at_position(backend: BackendKind, end: u64) -> DataCopy<'a> {
        DataCopy { end: Some(end), ..DataCopy::unread(backend) }
    }

    /// The copy of a member of which only the last entry was read.
    pub fn at_log_end(backend: BackendKind, end: LogPosition) -> DataCopy<'a> {
        DataCopy { log_end: Some(end), ..DataCopy::unread(backend) }
    }

    pub fn from_keys(backend: BackendKind, keys: &'a Landmarks) -> DataCopy<'a> {
        let mut copy = DataCopy {
            keys: Some(keys),
            last_write: keys.last_write,
            ..DataCopy::at_position(backend, keys.position)
        };
        // A snapshot of ZooKeeper can have writes after its zxid.
        copy.end = copy.end.max(keys.last_write);
        if copy.counts_log_entries() {
            let last_write = keys
                .trail
                .list_from(keys.trail.doubtful_until + 1)
                .rfind(|entry| entry.is_write())
                .map(|entry| entry.at.index);
            copy.last_write = copy.last_write.max(last_write);
            copy.end = copy.end.max(keys.trail.find_end().map(|end| end.index));
        }
        copy
    }

    /// Whether its positions are those of its log.
    fn counts_log_entries(&self) -> bool {
        match self.backend {
            // A restore keeps the revision, and begins a new log.
            BackendKind::Etcd => false,
            BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => true,
        }
    }

    fn find_trail(&self) -> Option<&'a LogTrail> {
        self.keys.map(|keys| &keys.trail)
    }

    pub fn is_without_data(&self) -> bool {
        self.keys.is_some_and(Landmarks::is_without_data) && !self.has_later_writes
    }

    /// Whether no client has ever written to it. A copy whose keys were all deleted has those deletions.
    pub fn is_unwritten(&self) -> bool {
        let Some(keys) =
            self.keys.filter(|_| self.is_without_data() && self.last_write.unwrap_or_default() == 0)
        else {
            return false;
        };
        match self.backend {
            // A new store is at revision 1.
            BackendKind::Etcd => keys.position <= 1,
            BackendKind::Zookeeper => !keys.has_had_children,
            BackendKind::Consul | BackendKind::Vault => {
                keys.position == 0 || keys.trail.list_from(0).next().is_some_and(|first| first.at.index == 1)
            }
        }
    }

    /// The index up to which its log is known to be committed. A ZooKeeper server enters an epoch only with the history of its leader.
    fn find_committed_index(&self) -> u64 {
        let known = self.committed.max(self.find_trail().map_or(0, |trail| trail.committed));
        match (self.log_end, self.backend.profile().consensus) {
            (None, _) => u64::MAX,
            (Some(end), Consensus::Zab) => known.max(end.term << 32),
            (Some(_), Consensus::Raft) => known,
        }
    }

    pub fn find_last_term(&self) -> Option<u64> {
        match self.backend.profile().consensus {
            Consensus::Zab => self.log_end.map(|end| end.term).or(self.end.map(|zxid| zxid >> 32)),
            Consensus::Raft => self.log_end.or_else(|| self.find_trail()?.find_end()).map(|end| end.term),
        }
    }

    /// Whether an election, and no recovery, has given this copy a later term. Its leader may have dropped what the other copy has
    /// not committed.
    fn has_later_leader(&self, other: &DataCopy<'_>) -> bool {
        let jump = match self.backend.profile().consensus {
            Consensus::Zab => RECOVERY_EPOCHS,
            Consensus::Raft => RECOVERY_TERMS,
        };
        let terms = self.find_last_term().zip(other.find_last_term());
        terms.is_some_and(|(own, theirs)| own > theirs && own - theirs < jump) && !self.is_raised_above(other)
    }

    /// Whether a recovery lies between the end of the other copy and its own.
    fn is_raised_above(&self, other: &DataCopy<'_>) -> bool {
        let Some((own, theirs)) = self.end.zip(other.end) else { return false };
        is_recovery_jump(self.backend, own.saturating_sub(theirs))
            || self.seams.iter().chain(other.seams).any(|seam| theirs < *seam && *seam <= own)
    }
}

/// How `one` is related to `other`. Exchanging them gives the mirror image.
pub fn relate(one: &DataCopy<'_>, other: &DataCopy<'_>) -> Verdict {
    let log = SharedLog::compare(one, other);
    let (in_one, in_other) = (KeyEvidence::find(one, other), KeyEvidence::find(other, one));
    let past = keys::SharedPast::weigh(
        ComparedCopy { copy: one, evidence: &in_one },
        ComparedCopy { copy: other, evidence: &in_other },
    );
    let mut kin = match () {
        _ if one.backend != other.backend => Kinship::Foreign,
        _ if log.shared_until.is_some() => Kinship::Proven,
        _ => past.kin,
    };
    let forward =
        Question { holder: one, wanted: other, found: &in_one, reverse: &in_other, log: &log, kin }.answer();
    let backward =
        Question { holder: other, wanted: one, found: &in_other, reverse: &in_one, log: &log, kin }.answer();
    let relation = Relation::from_answers(forward, backward, kin);
    if relation == Relation::Unrelated {
        kin = Kinship::Foreign;
    }
    let rebirth = match () {
        _ if rebirth::has_begun_again(one, other) => Rebirth::First,
        _ if rebirth::has_begun_again(other, one) => Rebirth::Second,
        _ => Rebirth::Unseen,
    };
    let has_separate_logs = log.is_forked()
        || rebirth != Rebirth::Unseen
        || logs::have_other_committed_terms(one, other)
        || one.log_id.zip(other.log_id).is_some_and(|(own, theirs)| own != theirs);
    let has_split = has_separate_logs || matches!(relation, Relation::Forked | Relation::Unrelated);
    Verdict {
        relation,
        kin,
        forward,
        backward,
        has_separate_logs,
        rebirth,
        order: if has_split { None } else { find_order(one, other, (forward, backward)) },
        agreed_keys: past.agreed,
        contradicted_keys: past.contradicted,
    }
}

/// Does `holder` have every write that clients have made to `wanted`?
struct Question<'q, 'a> {
    holder: &'q DataCopy<'a>,
    wanted: &'q DataCopy<'a>,
    /// The keys of `wanted` in `holder`.
    found: &'q KeyEvidence,
    /// The keys of `holder` in `wanted`.
    reverse: &'q KeyEvidence,
    log: &'q SharedLog,
    kin: Kinship,
}

impl Question<'_, '_> {
    fn answer(&self) -> Has {
        let (holder, wanted) = (self.holder, self.wanted);
        if wanted.is_unwritten() {
            return Has::Yes(Proof::NoData);
        }
        if self.kin == Kinship::Foreign {
            return Has::No(Lack::OtherData);
        }
        let by_log = self.log.answer(holder, wanted);
        // Members with one log can still have different keys, so what the keys deny counts first.
        match (self.find_lacking_key(), by_log) {
            (Has::No(_), Has::No(_)) | (Has::Open, Has::Yes(_) | Has::No(_) | Has::Uncommitted) => by_log,
            (Has::Open, _) => self.prove_by_keys().map_or(Has::Open, Has::Yes),
            (by_keys, _) => by_keys,
        }
    }

    /// `position`: of the earliest write that may be the lacking one.
    fn judge_lack(&self, position: u64, lack: Lack) -> Has {
        let wanted = self.wanted;
        let may_be_dropped = wanted.counts_log_entries()
            && position > wanted.find_committed_index()
            && self.holder.has_later_leader(wanted);
        if may_be_dropped { Has::Uncommitted } else { Has::No(lack) }
    }
}

/// Members of one log are ordered as in an election, and all other copies by their positions.
fn find_order(one: &DataCopy<'_>, other: &DataCopy<'_>, answers: (Has, Has)) -> Option<Ordering> {
    let is_raised = |raised: &DataCopy<'_>, old: &DataCopy<'_>| {
        // If clients have written since the recovery, each copy may have writes that the other lacks.
        raised
            .is_raised_above(old)
            .then(|| raised.last_write.zip(old.end).is_some_and(|(write, end)| write <= end))
    };
    let order = match (is_raised(one, other), is_raised(other, one), one.log_end.zip(other.log_end)) {
        (Some(is_unwritten), ..) => is_unwritten.then_some(Ordering::Less),
        (_, Some(is_unwritten), _) => is_unwritten.then_some(Ordering::Greater),
        (None, None, Some((own, theirs))) => Some(own.cmp(&theirs)),
        (None, None, None) => {
            // In one history, no entry of a later term comes before a committed one.
            let denies = |early: &DataCopy<'_>, late: &DataCopy<'_>| {
                let terms = early.find_last_term().zip(late.find_last_term());
                early.backend.profile().consensus == Consensus::Raft
                    && early.counts_log_entries()
                    && late.log_end.is_none()
                    && early.end < late.end
                    && terms.is_some_and(|(early, late)| early > late)
            };
            let ends = one.end.zip(other.end).filter(|_| !denies(one, other) && !denies(other, one));
            ends.map(|(own, theirs)| own.cmp(&theirs))
        }
    };
    match (answers, order?) {
        ((Has::No(_), _), Ordering::Greater | Ordering::Equal)
        | ((_, Has::No(_)), Ordering::Less | Ordering::Equal) => None,
        (_, order) => Some(order),
    }
}
