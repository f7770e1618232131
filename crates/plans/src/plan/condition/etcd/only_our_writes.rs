//! Whether clients have written to the new cluster: its first member is asked, and where it does not answer, its log is.
//! What no log holds was never acknowledged.

use crate::backend::etcd::recovery::is_login_without_quorum;
use crate::diagnostic;
use crate::facts::{BackendKind, EtcdStatus};
use crate::files::FileSource;
use crate::format::bbolt::Database;
use crate::format::etcd::summarize_database;
use crate::format::etcd::wal::{
    ConfChangeKind, EntryOperation, LogReplay, LogSegment, WalEnding, parse_segment_name, scan_segments,
};
use crate::host::HostError;
use crate::plan::own_keys::is_own_key;
use crate::plan::prelude::*;
use crate::plan::{AnyOperation, EtcdOperation, MemberDirs, MemberOutcome};
use crate::value::format_count;
use std::collections::BTreeSet;
use std::time::Duration;

/// How long a server that runs may take until it answers.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(15);

/// Bytes of a log that are looked at: all that a recovery itself makes a server write is a small part of it.
const LOG_HEAD_BYTES: usize = 512 << 10;

/// A record of this run is smaller, in bytes.
const MAX_RECORD_BYTES: u64 = 64 << 10;

const MEMBERS_CHANGED: &str =
    "a member has got a vote since the recovery, and this run cannot tell what that one has acknowledged";

/// Revision of a cluster to which nothing was ever written.
const EMPTY_REVISION: u64 = 1;

/// Every write since the restore was made by quorate, to its own keys.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OnlyOurWrites {
    /// Client URL.
    pub endpoint: String,
    /// Hex id.
    pub cluster_id: String,
    /// The snapshot that was restored.
    pub snapshot: PathBuf,
    /// By how much the restore raised the revision.
    pub bump: u64,
    /// The key.
    pub key: String,
    /// Where the server's log says it, when the server does not run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at: Option<MemberDirs>,
    /// File in which this run notes how often it wrote the key, on this machine.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub record: Option<PathBuf>,
    /// File in which this run notes what ending the locks of the snapshot wrote, on this machine.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub locks: Option<PathBuf>,
    /// Number of other voters whose logs a rollback compares with this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub compared_voters: Option<usize>,
}

#[async_trait(?Send)]
impl Condition for OnlyOurWrites {
    fn describe(&self) -> String {
        format!("no client has written to cluster {} since the restore", self.cluster_id)
    }

    fn shell(&self, script: &ScriptContext<'_>) -> String {
        let began = self.find_first_revision(script);
        let bump = self.bump.to_string();
        let record = self.record.as_deref().map(path_text).unwrap_or_default();
        let locks = self.locks.as_deref().map(path_text).unwrap_or_default();
        let cluster = decimal_id(&self.cluster_id);
        let (dir, log) = match self.at.as_ref().filter(|at| at.host == script.host) {
            Some(at) => (path_text(&at.dir), path_text(&at.log_dir())),
            None => Default::default(),
        };
        let words = [&self.endpoint, &cluster, &began, &bump, &self.key, &record, &dir, &log, &locks];
        function_call("only_our_writes", &words.map(String::as_str))
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let patience = Deadline::after(ANSWER_TIMEOUT);
        let etcd = driver.etcd()?;
        loop {
            let trouble = match etcd.fetch_status(&self.endpoint, Deadline::after(QUERY_TIMEOUT)).await {
                Ok(status) if status.cluster_id != self.cluster_id => {
                    return self.judge_other_server(driver, &status).await;
                }
                Ok(status) => {
                    match etcd
                        .fetch_key_version(&self.endpoint, &self.key, Deadline::after(QUERY_TIMEOUT))
                        .await
                    {
                        Ok(_) if self.has_more_voters(driver).await => {
                            return Ok(CheckResult::No(MEMBERS_CHANGED.to_owned()));
                        }
                        Ok(version) => {
                            return self.check_revision_growth(driver, status.revision, version).await;
                        }
                        Err(trouble) => trouble,
                    }
                }
                Err(trouble) => trouble,
            };
            let Some(at) = &self.at else { return Err(ErrorChain::from(trouble)) };
            // A rollback has stopped the other members by now. Without a quorum, no write is acknowledged. The log is read again
            // when this server has stopped too.
            if is_login_without_quorum(&trouble) {
                return self.check_log_for_writes(driver).await;
            }
            let host = driver.find_host(&at.host)?;
            let database = at.dir.join("member/snap/db");
            // Who holds it may acknowledge a write at any moment: nothing that is read then counts.
            let runs = match host.is_locked(&database, Deadline::after(QUERY_TIMEOUT)).await {
                Ok(runs) => runs,
                Err(HostError::NotFound(_)) => false,
                Err(error) => return Err(ErrorChain::from(error)),
            };
            if !runs {
                return self.check_log_for_writes(driver).await;
            }
            if patience.remaining().is_zero() {
                return Ok(CheckResult::Unknown(format!(
                    "a server uses {} and does not answer ({trouble}), so it may accept writes of clients: stop \
                     it, then its log shows whether it did",
                    at.dir.display()
                )));
            }
            diagnostic::pause(POLL_INTERVAL).await;
        }
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        let whose = self.at.as_ref().and_then(|at| model.cluster_at(&at.dir));
        model.client_writes == 0 && whose != Some(crate::plan::model::OTHER_CLUSTER)
    }
}

impl OnlyOurWrites {
    /// The log is read again when the server has stopped, and cannot decide then. That must show while the cluster still serves.
    async fn has_more_voters(&self, driver: &LiveDriver) -> bool {
        let Some(compared) = self.compared_voters else { return false };
        matches!(self.count_log_writes(driver).await, Ok(Ok(log)) if log.writes == 0 && log.other_voters > compared)
    }

    /// What answers is no server on the restored data. Where it has another directory, as when the service was changed before
    /// it was started, it may be an empty cluster that has no use, or one that clients have begun to use.
    async fn judge_other_server(
        &self,
        driver: &LiveDriver,
        status: &EtcdStatus,
    ) -> Result<CheckResult, ErrorChain> {
        let answers = format!("{} belongs to cluster {}", self.endpoint, status.cluster_id);
        let Some(at) = &self.at else { return Ok(CheckResult::No(answers)) };
        let host = driver.find_host(&at.host)?;
        match host.is_locked(&at.dir.join("member/snap/db"), Deadline::after(QUERY_TIMEOUT)).await {
            Ok(true) => return Ok(CheckResult::No(answers)),
            Ok(false) | Err(HostError::NotFound(_)) => {}
            Err(error) => return Err(ErrorChain::from(error)),
        }
        if status.revision > EMPTY_REVISION {
            return Ok(CheckResult::No(format!(
                "{answers}, its server does not use {}, and clients have written to it: if that data is not needed, stop it \
                 and roll back again",
                at.dir.display()
            )));
        }
        self.check_log_for_writes(driver).await
    }

    /// The snapshot, which is only on the seed's host; elsewhere the revision that the plan knows of it: it may be lower,
    /// and then too many writes are counted, never too few.
    fn find_first_revision(&self, script: &ScriptContext<'_>) -> String {
        let plan = script.plan;
        let seed = plan.members.iter().find(|member| member.becomes == MemberOutcome::Seed);
        let revision = plan.steps.iter().find_map(|step| match &step.action {
            AnyOperation::Etcd(EtcdOperation::SaveSnapshot(save)) if save.to == self.snapshot => {
                Some(save.min_revision)
            }
            _ => None,
        });
        match revision.filter(|_| seed.and_then(|seed| seed.host.as_deref()) != Some(script.host)) {
            Some(revision) => revision.to_string(),
            None => path_text(&self.snapshot),
        }
    }

    /// Checks by the revision, which each write raises by one. `version` is that of the key of this run.
    async fn check_revision_growth(
        &self,
        driver: &LiveDriver,
        revision: u64,
        version: i64,
    ) -> Result<CheckResult, ErrorChain> {
        // It stays on the machine from which the run was taken over. The log is read again when the server has stopped.
        if !self.snapshot.exists() {
            return self.check_log_for_writes(driver).await;
        }
        let ours = match version {
            // It was deleted at the end, which is a write too.
            0 => read_count(driver, self.record.as_deref(), "scratch_writes").await?.map_or(0, |own| own + 1),
            writes => writes,
        };
        let ended = read_count(driver, self.locks.as_deref(), "writes").await?.unwrap_or(0);
        let written = revision.cast_signed() - self.read_first_revision(driver).await? - ours - ended;
        // A lease that runs out raises the revision too, and so does a shipper. After the read above, the log has all that this
        // member has applied. It has fewer entries than revisions if the member has got a snapshot from another one.
        if written > 0
            && let Ok(Ok(log)) = self.count_log_writes(driver).await
            && log.entries >= written
        {
            return Ok(judge_write_count(log.writes.min(written)));
        }
        Ok(judge_write_count(written))
    }

    /// The revision with which the new cluster began. A restore that raises it counts from the last row, which is below the
    /// store's revision where that row was compacted away, or where there never was one.
    async fn read_first_revision(&self, driver: &LiveDriver) -> Result<i64, ErrorChain> {
        if self.bump == 0 {
            return Ok(driver.read_snapshot(&self.snapshot).await?.revision);
        }
        let snapshot = self.snapshot.clone();
        let read = tokio::task::spawn_blocking(move || {
            let source = FileSource::open(&snapshot)?;
            let database = Database::open(&source)?;
            Ok::<_, ErrorChain>(
                summarize_database(&database, &mut |_| {}).keys.last.map_or(0, |last| last.main),
            )
        });
        Ok(read.await?? + i64::try_from(self.bump).unwrap_or(0))
    }

    /// Checks by the entries of the server's log.
    async fn check_log_for_writes(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        Ok(match self.count_log_writes(driver).await? {
            Ok(log) if log.writes == 0 && log.other_voters > self.compared_voters.unwrap_or(0) => {
                CheckResult::Unknown(format!(
                    "another member has a vote too, and may have acknowledged what the log in {} does not hold: start the server, \
                     and its revision decides",
                    log.dir.display()
                ))
            }
            Ok(log) => judge_write_count(log.writes),
            Err(result) => result,
        })
    }

    /// The inner error is what follows from a log that cannot be counted.
    async fn count_log_writes(
        &self,
        driver: &LiveDriver,
    ) -> Result<Result<LogCount, CheckResult>, ErrorChain> {
        let Some(at) = &self.at else { return Ok(Err(CheckResult::Unknown("it does not answer".into()))) };
        let host = driver.find_host(&at.host)?;
        let wal = at.log_dir();
        let deadline = Deadline::after(QUERY_TIMEOUT);
        let names = host.list_dir(&wal, deadline).await?;
        let mut files = names.iter().filter_map(|name| Some((name, parse_segment_name(name.to_str()?)?)));
        let (first, (sequence, first_index)) =
            files.next().with_context(|| format!("there is no log in {}", wal.display()))?;
        if sequence != 0 || files.next().is_some() {
            return Ok(Err(CheckResult::No(format!(
                "the log in {} fills more than one file: clients have written, and going back would lose it",
                wal.display()
            ))));
        }
        let bytes = host.read_head(&wal.join(first), LOG_HEAD_BYTES as u64, deadline).await?;
        Ok(count_log(&[LogSegment { sequence, first_index, source: &bytes }], bytes.len(), self, &wal))
    }
}

/// What this run noted in a record; `None` when it noted nothing.
async fn read_count(driver: &LiveDriver, record: Option<&Path>, of: &str) -> Result<Option<i64>, ErrorChain> {
    let Some(record) = record else { return Ok(None) };
    let host = driver.local_host()?;
    let text = match host.read_file(record, MAX_RECORD_BYTES, Deadline::after(QUERY_TIMEOUT)).await {
        Ok(text) => text,
        Err(HostError::NotFound(_)) => return Ok(None),
        Err(error) => return Err(ErrorChain::from(error)),
    };
    let found: serde_json::Value = serde_json::from_slice(&text)?;
    Ok(found[of].as_i64())
}

struct LogCount {
    dir: PathBuf,
    entries: i64,
    /// The number of client writes.
    writes: i64,
    other_voters: usize,
}

/// What a log of one file says; `length` bytes of it are there.
fn count_log(
    segments: &[LogSegment<'_>],
    length: usize,
    ask: &OnlyOurWrites,
    wal: &Path,
) -> Result<LogCount, CheckResult> {
    let seen = scan_segments(segments);
    let whose = seen.identity.map(|own| format!("{:x}", own.cluster));
    if whose.as_deref() != Some(ask.cluster_id.as_str()) {
        let whose = whose.unwrap_or_else(|| "no".into());
        return Err(CheckResult::Unknown(format!("the log in {} is of cluster {whose}", wal.display())));
    }
    if length >= LOG_HEAD_BYTES && !matches!(seen.ending, WalEnding::Clean { .. }) {
        return Err(CheckResult::No(format!(
            "the log in {} is longer than all that this run wrote: clients have written, and going back would lose it",
            wal.display()
        )));
    }
    if let Some(damage) = seen.damages.first.first() {
        return Err(CheckResult::Unknown(format!(
            "{} is damaged: {}: {}",
            wal.display(),
            damage.at,
            damage.what
        )));
    }
    let own = seen.identity.map(|own| own.member);
    let operations: Vec<_> = LogReplay::new(segments, &seen, None, 0).map(|entry| entry.operation).collect();
    let voters: BTreeSet<u64> =
        operations.iter().flat_map(list_new_voters).filter(|voter| Some(*voter) != own).collect();
    Ok(LogCount {
        dir: wal.to_owned(),
        entries: operations.len() as i64,
        writes: count_client_writes(&operations, ask.key.as_bytes()),
        other_voters: voters.len(),
    })
}

/// A lease is quorate's if one of its keys is attached to it.
fn count_client_writes(operations: &[EntryOperation], own: &[u8]) -> i64 {
    let leases: BTreeSet<i64> = operations.iter().flat_map(list_own_leases).collect();
    let is_counted = |operation: &&EntryOperation| match operation {
        EntryOperation::LeaseGrant { id, .. } if leases.contains(id) => false,
        other => is_client_write(other, own),
    };
    operations.iter().filter(is_counted).count() as i64
}

fn list_own_leases(operation: &EntryOperation) -> Vec<i64> {
    match operation {
        EntryOperation::Put { key, lease, .. } if is_own_key(BackendKind::Etcd, key) => vec![*lease],
        EntryOperation::Txn { success, failure, .. } => {
            success.iter().chain(failure).flat_map(list_own_leases).collect()
        }
        _ => Vec::new(),
    }
}

fn judge_write_count(written: i64) -> CheckResult {
    match written {
        0 => CheckResult::Yes,
        // Its revision is below that of the restore: this is not what was restored.
        less if less < 0 => {
            CheckResult::Unknown(format!("its revision is {} below that of the restore", -less))
        }
        more => CheckResult::No(format!(
            "the new cluster acknowledged {} of clients, which going back would lose",
            format_count(more, "write")
        )),
    }
}

/// They go through the log, and change nothing.
const AUTH_READS: [&str; 6] = ["authenticate", "status", "user-get", "user-list", "role-get", "role-list"];

/// Whether another client requested it: not quorate with its keys, and not the server on its own account, which revokes
/// leases that have run out, compacts, and writes its versions and names.
fn is_client_write(operation: &EntryOperation, own: &[u8]) -> bool {
    match operation {
        EntryOperation::Put { .. } | EntryOperation::Delete { .. } | EntryOperation::Txn { .. } => {
            let is_ours = |key: &[u8]| key == own || is_own_key(BackendKind::Etcd, key);
            operation.written_keys().iter().any(|(key, range_end)| !is_ours(key) || !range_end.is_empty())
        }
        EntryOperation::LeaseGrant { .. } | EntryOperation::Unknown { .. } => true,
        EntryOperation::Auth { action, .. } => !AUTH_READS.contains(action),
        EntryOperation::V2 { path, .. } => !path.starts_with("/0/"),
        EntryOperation::Empty
        | EntryOperation::Range { .. }
        | EntryOperation::Compaction { .. }
        | EntryOperation::LeaseRevoke { .. }
        | EntryOperation::LeaseCheckpoint { .. }
        | EntryOperation::Alarm { .. }
        | EntryOperation::ClusterVersion { .. }
        | EntryOperation::MemberAttributes { .. }
        | EntryOperation::Downgrade { .. }
        | EntryOperation::ConfChange { .. } => false,
    }
}

fn list_new_voters(operation: &EntryOperation) -> Vec<u64> {
    let EntryOperation::ConfChange { changes } = operation else { return Vec::new() };
    let votes = changes
        .iter()
        .filter(|change| matches!(change.change, ConfChangeKind::Add | ConfChangeKind::Promote));
    votes.map(|change| change.member).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_the_server_and_this_run_write_is_of_no_client() {
        let put = |key: &str| EntryOperation::Put {
            key: key.into(),
            value: Vec::new(),
            lease: 0,
            keeps_value: false,
            keeps_lease: false,
        };
        let delete = |key: &str, end: &str| EntryOperation::Delete { key: key.into(), range_end: end.into() };
        let txn = |success| EntryOperation::Txn { compares: Vec::new(), success, failure: Vec::new() };
        let own = b"quorate/recover/r1";
        let auth = |action| EntryOperation::Auth { action, name: String::new(), role: String::new() };
        let ours = [
            auth("status"),
            put("quorate/recover/r1"),
            delete("quorate/recover/r1", ""),
            EntryOperation::Empty,
            txn(vec![]),
            EntryOperation::LeaseRevoke { id: 1 },
            EntryOperation::V2 { method: "PUT".into(), path: "/0/version".into(), value_bytes: 1 },
        ];
        let theirs = [
            auth("user-add"),
            put("quorate/recover/r10"),
            delete("quorate/recover/r1", "quorate/recover/r2"),
            txn(vec![put("a")]),
            EntryOperation::LeaseGrant { id: 1, ttl: 1 },
            EntryOperation::Unknown { why: String::new() },
            EntryOperation::V2 { method: "PUT".into(), path: "/1/x".into(), value_bytes: 1 },
        ];
        assert!(ours.iter().all(|operation| !is_client_write(operation, own)), "{ours:?}");
        assert!(theirs.iter().all(|operation| is_client_write(operation, own)), "{theirs:?}");
    }

    #[test]
    fn the_lock_of_a_job_counts_with_its_lease_and_that_of_a_shipper_does_not() {
        let take_lock = |name: &str, lease: i64| {
            let key = format!("{name}/{lease:x}").into_bytes();
            let put =
                EntryOperation::Put { key, value: Vec::new(), lease, keeps_value: false, keeps_lease: false };
            let join = EntryOperation::Txn { compares: Vec::new(), success: vec![put], failure: Vec::new() };
            vec![EntryOperation::LeaseGrant { id: lease, ttl: 10 }, join]
        };
        let mut log = take_lock("snapshot-follow-0a1b2c3d", 1);
        assert_eq!(count_client_writes(&log, b"r1"), 0);
        log.extend(take_lock("nightly", 2));
        assert_eq!(count_client_writes(&log, b"r1"), 2);
    }

    #[test]
    fn a_revision_below_the_restore_proves_nothing() {
        assert_eq!(judge_write_count(0), CheckResult::Yes);
        assert!(matches!(judge_write_count(2), CheckResult::No(_)));
        assert!(matches!(judge_write_count(-1), CheckResult::Unknown(_)));
    }
}
