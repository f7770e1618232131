//! Compares a backup with another, or with a running cluster. `compared.rs` reads a file, and `since.rs` finds what a cluster has
//! changed since.

mod compared;
mod since;

pub use compared::ComparedFile;
use jiff::Timestamp;
pub use since::SinceReport;

use crate::backend::etcd::EtcdError;
use crate::backend::snapshots::{StoreHash, StoreHashes};
use crate::backend::{self, ObserveOptions, Occasion};
use crate::facts::{BackendKind, EtcdAuth, EtcdDatabase, Role, Trouble};
use crate::failure::Failure;
use crate::format::bbolt::Database;
use crate::format::etcd::compute_hash_kv;
use crate::maintain::keys::LiveCluster;
use crate::offline::{detect_backend, format_position};
use crate::repository::{FetchedBackup, RebuiltMoment};
use crate::snapshot::save::{SnapshotCandidate, rank_candidates};
use crate::snapshot::{KeyDifferences, compare_keys};
use crate::target::Target;
use crate::transport::{Deadline, block_on};
use compared::{ComparedContent, ComparedDatabase};
use schemars::JsonSchema;
use serde::Serialize;
use std::time::Duration;

pub struct DiffOptions<'a> {
    /// How many keys the report names.
    pub examples: usize,
    /// The time limit for the hash of each member.
    pub timeout: Duration,
    pub now: Timestamp,
    pub host_name: &'a str,
    /// Gets warnings about the backup.
    pub notify: &'a dyn Fn(&str),
}

/// `snapshot diff -o json`.
#[derive(Debug, Serialize, JsonSchema)]
pub struct DiffReport {
    /// `quorate.snapshot-diff/v1`.
    pub schema: &'static str,
    /// `equal`, `different`, `incomparable`.
    pub verdict: DiffVerdict,
    /// The first file.
    pub a: ComparedData,
    /// The second file, or the cluster.
    pub b: ComparedData,
    /// How the keys of two files differ; `null` for a cluster.
    pub keys: Option<KeyDifferences>,
    /// What else differs between two files: `auth`, `alarms`, `leases`, `members`.
    pub besides: Vec<&'static str>,
    /// What each member of a cluster answered.
    pub members: Vec<MemberDiff>,
    /// What a cluster has deleted and changed since; `null` for two files.
    pub since: Option<SinceReport>,
}

/// Whether both are the same.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum DiffVerdict {
    /// The same.
    Equal,
    /// Not the same.
    Different,
    /// Unknown.
    Incomparable,
}

impl DiffVerdict {
    /// The verdict of two comparisons together: one difference is enough, and equality needs both.
    fn and(self, other: DiffVerdict) -> DiffVerdict {
        match (self, other) {
            (DiffVerdict::Different, _) | (_, DiffVerdict::Different) => DiffVerdict::Different,
            (DiffVerdict::Incomparable, _) | (_, DiffVerdict::Incomparable) => DiffVerdict::Incomparable,
            (DiffVerdict::Equal, DiffVerdict::Equal) => DiffVerdict::Equal,
        }
    }
}

/// One side.
#[derive(Debug, Serialize, JsonSchema)]
pub struct ComparedData {
    /// Path or name of the target.
    pub name: String,
    /// Its revision, raft index (Consul) or last zxid (ZooKeeper).
    pub revision: i64,
    /// The same as the system writes it.
    pub position: String,
    /// Keys that exist; `null` for a cluster.
    pub keys: Option<u64>,
    /// Which moment it is; absent unless it is from a repository.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rebuilt: Option<RebuiltMoment>,
}

/// One member against the file.
#[derive(Debug, Serialize, JsonSchema)]
pub struct MemberDiff {
    /// Name.
    pub member: String,
    /// Address.
    pub endpoint: String,
    /// Whether its data at the revision of the file is the same; `null` if unknown.
    pub equal: Option<bool>,
    /// What was compared, or why it could not be.
    pub detail: String,
}

pub fn compare_files(a: &ComparedFile, b: &ComparedFile, examples: usize) -> Result<DiffReport, Failure> {
    if a.backend() != b.backend() {
        let one = a.backend().name();
        let other = b.backend().name();
        return Err(Failure::usage(format!("{} is of {one}, {} of {other}", a.path, b.path)));
    }
    let keys = compare_keys(a.content.keys(), b.content.keys(), examples)
        .map_err(|damage| Failure::failed(damage.to_string()))?;
    let besides = match (&a.content, &b.content) {
        (ComparedContent::Etcd(a), ComparedContent::Etcd(b)) => find_other_differences(a, b),
        _ => Vec::new(),
    };
    let same_position = match a.backend() {
        // The positions of these systems also count entries that change no key.
        BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => true,
        BackendKind::Etcd => a.position == b.position,
    };
    let equal = keys.is_empty() && besides.is_empty() && same_position;
    Ok(DiffReport {
        schema: "quorate.snapshot-diff/v1",
        verdict: if equal { DiffVerdict::Equal } else { DiffVerdict::Different },
        a: a.describe(),
        b: b.describe(),
        keys: Some(keys),
        besides,
        members: Vec::new(),
        since: None,
    })
}

fn find_other_differences(a: &ComparedDatabase, b: &ComparedDatabase) -> Vec<&'static str> {
    let left = &a.database;
    let right = &b.database;
    let auth = |database: &EtcdDatabase| EtcdAuth {
        enabled: Some(database.auth.enabled == Some(true)),
        ..database.auth.clone()
    };
    let differences = [
        ("auth", auth(left) != auth(right)),
        ("alarms", left.alarms != right.alarms),
        ("leases", left.leases != right.leases),
        ("members", a.members != b.members),
    ];
    differences.into_iter().filter(|(_, differs)| *differs).map(|(name, _)| name).collect()
}

pub fn compare_with_cluster(
    fetched: FetchedBackup,
    target: &Target,
    options: &DiffOptions<'_>,
) -> Result<DiffReport, Failure> {
    let backend = backend::open_backend(target)?;
    if let Some(other) = detect_backend(fetched.backup.path()).filter(|other| *other != target.backend) {
        return Err(Failure::usage(format!(
            "{} is of {}, and {} is {}",
            fetched.backup.name(),
            other.name(),
            target.name,
            target.backend.name()
        )));
    }
    let timeout = options.timeout.min(Duration::from_secs(5));
    let query = ObserveOptions {
        timeout,
        deep: false,
        for_checks: false,
        occasion: Occasion::Single,
        window: None,
        state_dir: None,
        now: options.now,
    };
    let observe = || {
        let facts = block_on(backend.observe(&query))?;
        let there = rank_candidates(&facts).map_err(Failure::failed)?;
        Ok::<_, Failure>((facts, there))
    };
    let Some(api) = backend.store_hashes() else {
        let cluster = LiveCluster { backend: backend.as_ref(), facts: &observe()?.0 };
        return compare_keys_with_cluster(fetched, &cluster, options);
    };
    let file = ComparedFile::read(fetched, options.now)?;
    let ComparedContent::Etcd(database) = &file.content else {
        return Err(Failure::usage(format!("{} is not a database of {}", file.path, target.backend.name())));
    };
    let (facts, there) = observe()?;
    let compare = |member| block_on(compare_member(api, member, database, options.timeout))?;
    let members: Vec<MemberDiff> = there.iter().map(compare).collect::<Result<_, _>>()?;
    let at_revision = if members.iter().any(|member| member.equal == Some(false)) {
        DiffVerdict::Different
    } else if members.iter().any(|member| member.equal == Some(true)) {
        DiffVerdict::Equal
    } else {
        DiffVerdict::Incomparable
    };
    let cluster = LiveCluster { backend: backend.as_ref(), facts: &facts };
    let since = SinceReport::compare(&file.backup, at_revision == DiffVerdict::Equal, &cluster, options)
        .unwrap_or_else(SinceReport::from_failure);
    let verdict = at_revision.and(since.judge());
    Ok(DiffReport { members, ..describe_cluster(verdict, file.describe(), &cluster, since) })
}

/// Compares keys, for a system whose members keep no earlier states.
fn compare_keys_with_cluster(
    fetched: FetchedBackup,
    cluster: &LiveCluster<'_>,
    options: &DiffOptions<'_>,
) -> Result<DiffReport, Failure> {
    let since = SinceReport::compare(&fetched.backup, false, cluster, options)?;
    let (revision, keys) = since.read;
    let position = format_position(cluster.backend.kind(), revision);
    let a = ComparedData {
        name: fetched.backup.name(),
        revision,
        position,
        keys: Some(keys),
        rebuilt: fetched.rebuilt,
    };
    Ok(describe_cluster(since.judge(), a, cluster, since))
}

fn describe_cluster(
    verdict: DiffVerdict,
    a: ComparedData,
    cluster: &LiveCluster<'_>,
    since: SinceReport,
) -> DiffReport {
    let revision = cluster.find_position();
    let position = format_position(cluster.backend.kind(), revision);
    let b =
        ComparedData { name: cluster.facts.cluster.clone(), revision, position, keys: None, rebuilt: None };
    let schema = "quorate.snapshot-diff/v1";
    DiffReport {
        schema,
        verdict,
        a,
        b,
        keys: None,
        besides: Vec::new(),
        members: Vec::new(),
        since: Some(since),
    }
}

/// Asks one member for its hash at the file's revision, and computes what the file's would be with that member's
/// compaction: the file holds at least the rows that the member still has, if it was compacted earlier.
async fn compare_member(
    api: &dyn StoreHashes,
    member: &SnapshotCandidate,
    file: &ComparedDatabase,
    timeout: Duration,
) -> Result<MemberDiff, Failure> {
    let member_diff = |equal, detail: String| MemberDiff {
        member: member.label.clone(),
        endpoint: member.endpoint.clone(),
        equal,
        detail,
    };
    let served = match api
        .hash_at_revision(&member.endpoint, file.database.revision, Deadline::after(timeout))
        .await
    {
        Ok(served) => served,
        Err(trouble) => return Ok(member_diff(None, explain_missing_hash(&trouble, file, member))),
    };
    let compacted = file.database.compacted.unwrap_or(-1);
    if compacted > served.compacted {
        let detail = format!(
            "the file is compacted at {compacted}, the member only at {}: the file has not all that it hashed",
            served.compacted
        );
        return Ok(member_diff(None, detail));
    }
    let computed = {
        let database = Database::open(&file.keys.0).map_err(|damage| Failure::failed(damage.to_string()))?;
        compute_hash_kv(&database, file.database.revision, served.compacted)
    };
    let computed = computed.map_err(|damage| Failure::failed(damage.to_string()))?;
    let StoreHash { hash, compacted, current } = served;
    let equal = computed.hash == hash;
    let words = if equal { "the same data" } else { "OTHER data" };
    let detail = format!(
        "{words} at revision {} (hash {hash:08x}, compacted at {compacted}); it is at {current} now",
        file.database.revision
    );
    Ok(member_diff(Some(equal), detail))
}

fn explain_missing_hash(trouble: &Trouble, file: &ComparedDatabase, member: &SnapshotCandidate) -> String {
    let revision = file.database.revision;
    if EtcdError::Compacted.is_cause_of(trouble) {
        format!("it has compacted revision {revision} away: it no longer has what the file has")
    } else if EtcdError::FutureRevision.is_cause_of(trouble) {
        format!("it is only at revision {}: the file is newer, or of another cluster", member.revision)
    } else if member.role == Role::Learner {
        format!("a learner serves no hash ({trouble})")
    } else {
        format!("it gave no hash: {trouble}")
    }
}

#[cfg(test)]
mod tests {
    use super::DiffVerdict::{Different, Equal, Incomparable};
    use super::SinceReport;

    #[test]
    fn the_same_past_does_not_make_up_for_later_changes() {
        let deleted = SinceReport { deleted: 40, ..SinceReport::default() };
        let unread = SinceReport { unknown: Some("no permission".into()), ..SinceReport::default() };
        let unchanged = SinceReport::default();
        let judge =
            |past: super::DiffVerdict| [&deleted, &unread, &unchanged].map(|since| past.and(since.judge()));
        assert_eq!(judge(Equal), [Different, Incomparable, Equal]);
        assert_eq!(judge(Incomparable), [Different, Incomparable, Incomparable]);
        assert_eq!(judge(Different), [Different; 3]);
    }
}
