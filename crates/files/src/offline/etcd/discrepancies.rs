//! Contradictions between the parts of a data directory, as sentences: a note, or damage if no server could have caused it.

use crate::facts::{
    DATABASE, EtcdFiles, FileNote, MembershipDrift, MembershipDriftKind, NoteSeverity, PARTS_TOGETHER,
};
use crate::format::etcd::wal::LogScan;
use crate::format::etcd::{Discrepancy, SnapFile, SystemRecords, find_discrepancies};
use crate::value::format_count;

/// Compares the parts and records notes and damage.
pub(super) fn record_discrepancies(
    records: Option<&SystemRecords>,
    scan: Option<&LogScan>,
    snap: Option<&SnapFile>,
    facts: &mut EtcdFiles,
) {
    // Parts that were read at different moments contradict each other without being damaged.
    let changing = facts.gaps.iter().any(|gap| gap.what == DATABASE);
    for discrepancy in find_discrepancies(records, scan, snap) {
        let (kind, weight, says) = match find_membership_drift(&discrepancy) {
            Some(drift) => {
                let described = describe_drift(&drift);
                facts.membership.drifts.push(drift);
                described
            }
            None => describe_discrepancy(&discrepancy, facts),
        };
        match weight {
            DiscrepancyWeight::Damage if changing => {}
            DiscrepancyWeight::Damage => {
                let file = facts.path.clone();
                facts.add_damage(&file, PARTS_TOGETHER, says);
            }
            DiscrepancyWeight::Note(weight) => {
                facts.notes.push(FileNote { kind: kind.to_owned(), weight, says })
            }
        }
    }
    note_leftovers(facts);
}

enum DiscrepancyWeight {
    Note(NoteSeverity),
    Damage,
}

const INFO: DiscrepancyWeight = DiscrepancyWeight::Note(NoteSeverity::Info);
const WARNING: DiscrepancyWeight = DiscrepancyWeight::Note(NoteSeverity::Warning);

type DescribedDiscrepancy = (&'static str, DiscrepancyWeight, String);

/// A difference between raft's membership and the member list; `None` for other discrepancies.
fn find_membership_drift(discrepancy: &Discrepancy) -> Option<MembershipDrift> {
    let (kind, members) = match discrepancy {
        Discrepancy::Ghosts { members } => (MembershipDriftKind::Ghosts, members.as_slice()),
        Discrepancy::Zombies { members } => (MembershipDriftKind::Zombies, members.as_slice()),
        Discrepancy::VotersCalledLearners { members } => {
            (MembershipDriftKind::VotersCalledLearners, members.as_slice())
        }
        Discrepancy::LearnersCalledVoters { members } => {
            (MembershipDriftKind::LearnersCalledVoters, members.as_slice())
        }
        Discrepancy::PresentAndRemoved { members } => {
            (MembershipDriftKind::PresentAndRemoved, members.as_slice())
        }
        Discrepancy::FreshlyRestored => (MembershipDriftKind::FreshlyRestored, &[][..]),
        _ => return None,
    };
    Some(MembershipDrift { kind, members: members.iter().map(|id| format!("{id:x}")).collect() })
}

fn describe_drift(drift: &MembershipDrift) -> DescribedDiscrepancy {
    let (kind, what) = match drift.kind {
        MembershipDriftKind::Ghosts => {
            ("ghosts", "raft counts members that are missing from the member list")
        }
        MembershipDriftKind::Zombies => {
            ("zombies", "the member list has members that raft does not count; they reappear with 3.6")
        }
        MembershipDriftKind::VotersCalledLearners => (
            "voters-called-learners",
            "voters in raft, but learners in the member list; 3.6 counts them wrongly",
        ),
        MembershipDriftKind::LearnersCalledVoters => {
            ("learners-called-voters", "learners in raft, but voters in the member list")
        }
        MembershipDriftKind::PresentAndRemoved => {
            ("present-and-removed", "members are listed both as present and as removed")
        }
        MembershipDriftKind::FreshlyRestored => {
            let says = "restored, but not started yet: raft still has the voters of the old cluster";
            return ("freshly-restored", INFO, says.to_owned());
        }
    };
    (kind, WARNING, format!("{what}: {}", drift.members.join(", ")))
}

fn describe_discrepancy(discrepancy: &Discrepancy, facts: &EtcdFiles) -> DescribedDiscrepancy {
    match discrepancy {
        Discrepancy::SelfRemoved { member } => (
            "self-removed",
            WARNING,
            format!("this member ({member:x}) was removed from the cluster: do not start a new cluster from its data"),
        ),
        Discrepancy::SelfUnknown { member } => {
            ("self-unknown", WARNING, format!("the log belongs to member {member:x}, which is not in the member list"))
        }
        Discrepancy::TornEnd => (
            "torn-end",
            INFO,
            "the last record of the log is incomplete after a crash; it contains no acknowledged write, and a server \
             removes it"
                .to_owned(),
        ),
        Discrepancy::CutEnd => (
            "cut-end",
            WARNING,
            "the log ends inside of a record. After a power failure, this record contains no acknowledged write. If these files \
             were copied, the copy can be incomplete, and later entries are missing"
                .to_owned(),
        ),
        Discrepancy::RestoredAndStarted => (
            "restored",
            INFO,
            "restored from a snapshot and started since: raft's list in the database is still that of the old cluster, until the \
             next membership change"
                .to_owned(),
        ),
        Discrepancy::V2Keys { keys } => {
            ("v2-keys", WARNING, format!("the v2 API has written {}: etcd 3.6 refuses to start", format_count(keys, "key")))
        }
        Discrepancy::CommittedNotApplied { first, last } => {
            let what = "committed, but only in the log: a server that starts on this directory applies them, a copy of the \
                        database alone does not have them";
            ("committed-not-applied", INFO, format!("{}: {what}", format_entry_range(*first, *last)))
        }
        Discrepancy::Uncertain { first, last } => {
            let what = "in the log, but not known to be committed: they can be acknowledged writes";
            ("uncertain", INFO, format!("{}: {what}", format_entry_range(*first, *last)))
        }
        Discrepancy::CommitLags { commit, consistent_index } => (
            "commit-lags",
            INFO,
            format!("the commit index in the log is {commit}, but entries up to {consistent_index} are applied, so they are \
                     committed too"),
        ),
        _ => describe_contradiction(discrepancy, facts),
    }
}

/// Parts of different moments, or of different members.
fn describe_contradiction(discrepancy: &Discrepancy, facts: &EtcdFiles) -> DescribedDiscrepancy {
    match discrepancy {
        Discrepancy::DatabaseAheadOfLog { consistent_index, last } => (
            "database-ahead-of-log",
            DiscrepancyWeight::Damage,
            format!(
                "the database has applied entry {consistent_index}, but the log ends with entry {last}: they are not \
                     from the same member or moment"
            ),
        ),
        Discrepancy::LogStartsLate { consistent_index, first } => (
            "log-starts-late",
            DiscrepancyWeight::Damage,
            format!(
                "the database has applied entry {consistent_index}, but the log starts with entry {first}: entries are \
                     missing"
            ),
        ),
        Discrepancy::SnapAheadOfDatabase { snap, consistent_index } => {
            let received = format!("{snap:016x}.snap.db");
            if facts.leftovers.contains(&received) {
                let says = format!(
                    "a received snapshot ({received}) is not installed yet: a server does this when it starts"
                );
                return ("snapshot-received", INFO, says);
            }
            let says = format!(
                "the newest .snap file contains entry {snap}, but the database only entry {consistent_index}: the database \
                 is older, or from another member"
            );
            ("snap-ahead-of-database", DiscrepancyWeight::Damage, says)
        }
        Discrepancy::SnapNotInLog { snap } => (
            "snap-not-in-log",
            INFO,
            format!("the log has no record of the .snap file of index {snap}: a server ignores this file"),
        ),
        _ => ("unknown", WARNING, format!("{discrepancy:?}")),
    }
}

fn format_entry_range(first: u64, last: u64) -> String {
    if first == last { format!("entry {first}") } else { format!("entries {first} to {last}") }
}

fn note_leftovers(facts: &mut EtcdFiles) {
    let broken: Vec<&str> =
        facts.leftovers.iter().filter(|name| name.ends_with(".broken")).map(String::as_str).collect();
    if !broken.is_empty() {
        let says = format!("a server renamed damaged files here before: {}", broken.join(", "));
        facts.notes.push(FileNote { kind: "set-aside".to_owned(), weight: NoteSeverity::Warning, says });
    }
    let Some(database) = &facts.database else { return };
    let mut add_warning = |kind: &str, says: String| {
        facts.notes.push(FileNote { kind: kind.to_owned(), weight: NoteSeverity::Warning, says });
    };
    if database.keys_without_lease > 0 {
        let keys = database.keys_without_lease;
        add_warning(
            "keys-without-lease",
            format!("{} with a lease that does not exist: such keys never expire", format_count(keys, "key")),
        );
    }
    let alarms: Vec<String> =
        database.alarms.iter().map(|alarm| format!("{} of member {}", alarm.alarm, alarm.member)).collect();
    if !alarms.is_empty() {
        let alarms = alarms.join(", ");
        let says =
            format!("active alarms, also after a restore until you run `etcdctl alarm disarm`: {alarms}");
        add_warning("alarms", says);
    }
}
