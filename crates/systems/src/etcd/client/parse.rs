//! etcd's answers to facts: the only place that knows their spelling. Derives for foreign formats live here.

use crate::facts::{
    EtcdCounters, EtcdMetrics, EtcdStatus, EtcdVars, EtcdVersions, ListedMember, Observed, RaftProgress,
    Trouble, TroubleKind,
};
use crate::format::prometheus::PrometheusPage;
use crate::transport::limits::{MAX_MEMBERS, check_member_list};
use crate::trust::redact_arguments;
use etcd_client::{MemberListResponse, StatusResponse};
use jiff::Timestamp;
use serde::Deserialize;
use std::collections::BTreeMap;

/// An id as etcdctl and the logs print it: lower-case hex without leading zeros.
pub(super) fn format_id(id: u64) -> String {
    format!("{id:x}")
}

pub(super) fn parse_status(answer: &StatusResponse) -> EtcdStatus {
    let header = answer.header();
    let text = |s: &str| (!s.is_empty()).then(|| s.to_owned());
    let since_3_6 = is_at_least_3_6(answer.version());
    EtcdStatus {
        version: answer.version().to_owned(),
        cluster_id: header.map_or_else(String::new, |h| format_id(h.cluster_id())),
        member_id: header.map_or_else(String::new, |h| format_id(h.member_id())),
        revision: header.map_or(0, |h| u64::try_from(h.revision()).unwrap_or(0)),
        db_size: u64::try_from(answer.db_size()).unwrap_or(0),
        db_in_use: u64::try_from(answer.raft_used_db_size()).unwrap_or(0),
        leader: (answer.leader() != 0).then(|| format_id(answer.leader())),
        raft_term: answer.raft_term(),
        raft_index: answer.raft_index(),
        raft_applied: answer.raft_applied_index(),
        errors: answer.errors().to_vec(),
        learner: answer.is_learner(),
        storage_version: text(answer.storage_version()),
        quota: since_3_6.then(|| answer.db_size_quota()),
        downgrade_target: answer
            .downgrade_info()
            .filter(|d| d.enabled())
            .map(|d| d.target_version().to_owned()),
        without_login: false,
    }
}

pub(super) fn is_at_least_3_6(version: &str) -> bool {
    let mut parts = version.split('.').map(|p| p.parse::<u32>().unwrap_or(0));
    (parts.next().unwrap_or(0), parts.next().unwrap_or(0)) >= (3, 6)
}

pub(super) fn list_of_proxy() -> Trouble {
    let detail =
        "a gRPC proxy answers there, and lists itself instead of the members: give the address of a member";
    Trouble::new(TroubleKind::WrongService, detail)
}

pub(super) fn parse_members(answer: &MemberListResponse) -> Result<BTreeMap<String, ListedMember>, Trouble> {
    // No member has the id 0 (raft.None). server/proxy/grpcproxy/cluster.go `MemberList` sets none.
    if answer.members().iter().any(|member| member.id() == 0) {
        return Err(list_of_proxy());
    }
    let urls = answer.members().iter().map(|member| member.peer_urls().len() + member.client_urls().len());
    check_member_list(answer.members().len(), urls.sum())?;
    let members = answer
        .members()
        .iter()
        .map(|member| {
            let listed = ListedMember {
                name: member.name().to_owned(),
                voter: !member.is_learner(),
                peer_urls: member.peer_urls().to_vec(),
                client_urls: member.client_urls().to_vec(),
            };
            (format_id(member.id()), listed)
        })
        .collect();
    Ok(members)
}

/// One of `/members` on a peer port, or of `etcdctl member list`.
#[derive(Deserialize)]
pub(super) struct MemberAnswer {
    #[serde(alias = "ID")]
    id: u64,
    #[serde(rename = "peerURLs", default)]
    peer_urls: Vec<String>,
    #[serde(default)]
    name: String,
    #[serde(rename = "clientURLs", default)]
    client_urls: Vec<String>,
    #[serde(rename = "isLearner", default)]
    learner: bool,
}

/// `/members` of a peer port.
pub(super) fn parse_peer_members(body: &[u8]) -> Result<BTreeMap<String, ListedMember>, Trouble> {
    let answer = serde_json::from_slice(body);
    collect_members(answer.map_err(|_| Trouble::new(TroubleKind::WrongService, "/members is not etcd's"))?)
}

pub(super) fn collect_members(answer: Vec<MemberAnswer>) -> Result<BTreeMap<String, ListedMember>, Trouble> {
    let urls = answer.iter().map(|member| member.peer_urls.len() + member.client_urls.len());
    check_member_list(answer.len(), urls.sum())?;
    Ok(answer
        .into_iter()
        .map(|m| {
            let listed = ListedMember {
                name: m.name,
                voter: !m.learner,
                peer_urls: m.peer_urls,
                client_urls: m.client_urls,
            };
            (format_id(m.id), listed)
        })
        .collect())
}

/// `/raft/probing` of a peer port: its clock.
#[derive(Deserialize)]
struct ProbingAnswer {
    #[serde(rename = "Now")]
    now: Timestamp,
}

/// The clock in `/raft/probing`.
pub(super) fn parse_probing_time(body: &[u8]) -> Result<Timestamp, Trouble> {
    serde_json::from_slice::<ProbingAnswer>(body)
        .map(|answer| answer.now)
        .map_err(|_| Trouble::new(TroubleKind::WrongService, "/raft/probing is not etcd's"))
}

/// The response of `/version`.
#[derive(Deserialize)]
struct VersionAnswer {
    etcdserver: String,
    etcdcluster: String,
    storage: Option<String>,
}

pub(super) fn parse_versions(body: &[u8]) -> Result<EtcdVersions, Trouble> {
    serde_json::from_slice::<VersionAnswer>(body)
        .map(|v| EtcdVersions { server: v.etcdserver, cluster: v.etcdcluster, storage: v.storage })
        .map_err(|_| Trouble::new(TroubleKind::WrongService, "/version is not etcd's"))
}

/// `/debug/vars`: Go's expvar. etcd publishes `raft.status` as a JSON object or as JSON text, by version.
#[derive(Deserialize)]
struct VarsAnswer {
    #[serde(default)]
    cmdline: Vec<String>,
    #[serde(rename = "raft.status")]
    raft: Option<serde_json::Value>,
    file_descriptor_limit: Option<u64>,
}

#[derive(Deserialize)]
struct RaftStatusAnswer {
    /// Hex, as are all ids here.
    #[serde(default)]
    id: String,
    #[serde(default)]
    lead: String,
    #[serde(default)]
    term: u64,
    #[serde(default)]
    commit: u64,
    #[serde(default)]
    applied: u64,
    #[serde(rename = "raftState")]
    state: Option<String>,
    #[serde(default)]
    progress: BTreeMap<String, ProgressAnswer>,
}

#[derive(Deserialize)]
struct ProgressAnswer {
    #[serde(rename = "match", default)]
    matched: u64,
    #[serde(default)]
    next: u64,
    #[serde(default)]
    state: String,
}

fn parse_raw_vars(body: &[u8]) -> Result<(VarsAnswer, Option<RaftStatusAnswer>), Trouble> {
    let mut answer: VarsAnswer = serde_json::from_slice(body)
        .map_err(|_| Trouble::new(TroubleKind::Garbage, "/debug/vars is not JSON"))?;
    let raft: Option<RaftStatusAnswer> = match answer.raft.take() {
        Some(serde_json::Value::String(text)) => serde_json::from_str(&text).ok(),
        Some(value) => serde_json::from_value(value).ok(),
        None => None,
    };
    Ok((answer, raft.filter(|raft| raft.progress.len() <= MAX_MEMBERS)))
}

/// Whether [`parse_open_status`] needs this line of `/metrics`.
pub(super) fn is_status_metric(line: &[u8]) -> bool {
    const NAMES: [&str; 6] = [
        "etcd_server_id",
        "etcd_server_version",
        "etcd_server_is_learner",
        "etcd_mvcc_db_total_size_in_bytes",
        "etcd_mvcc_db_total_size_in_use_in_bytes",
        "etcd_debugging_mvcc_current_revision",
    ];
    NAMES.iter().any(|name| line.starts_with(name.as_bytes()))
}

/// The status from pages that need no login. They lack the cluster id, alarms and the storage version. `None` also if
/// two members served them.
pub(super) fn parse_open_status(metrics: &[u8], vars: &[u8]) -> Option<EtcdStatus> {
    let raft = parse_raw_vars(vars).ok()?.1.filter(|raft| !raft.id.is_empty())?;
    let text = String::from_utf8_lossy(metrics);
    let page = PrometheusPage::parse(&text, |_| true);
    if find_server_id(&page).is_some_and(|id| id != raft.id) {
        return None;
    }
    let number = |name| page.first_value(name).map(|value| value as u64);
    Some(EtcdStatus {
        version: page.samples_of("etcd_server_version").first()?.label("server_version")?.to_owned(),
        member_id: raft.id,
        revision: number("etcd_debugging_mvcc_current_revision")?,
        db_size: number("etcd_mvcc_db_total_size_in_bytes")?,
        db_in_use: number("etcd_mvcc_db_total_size_in_use_in_bytes")?,
        leader: Some(raft.lead).filter(|id| !id.is_empty() && id != "0"),
        raft_term: raft.term,
        raft_index: raft.commit,
        raft_applied: raft.applied,
        learner: number("etcd_server_is_learner") == Some(1),
        without_login: true,
        ..EtcdStatus::default()
    })
}

/// A process that embeds several members reports all of them.
fn find_server_id(page: &PrometheusPage) -> Option<String> {
    let [sample] = page.samples_of("etcd_server_id") else { return None };
    Some(sample.label("server_id")?.to_owned())
}

pub(super) fn parse_vars(body: &[u8]) -> Result<EtcdVars, Trouble> {
    let (answer, raft) = parse_raw_vars(body)?;
    let member_id = raft.as_ref().map(|raft| raft.id.clone()).filter(|id| !id.is_empty());
    let (raft_state, progress) = raft.map_or((None, BTreeMap::new()), |r| (r.state, r.progress));
    Ok(EtcdVars {
        cmdline: redact_arguments(answer.cmdline),
        environment: Observed::default(),
        raft_state,
        progress: progress
            .into_iter()
            .map(|(id, p)| (id, RaftProgress { matched: p.matched, next: p.next, state: p.state }))
            .collect(),
        memory: None,
        peer_files: None,
        fd_limit: answer.file_descriptor_limit,
        member_id,
    })
}

/// Whether [`parse_metrics`] needs this line of `/metrics`.
pub(super) fn is_known_metric(line: &[u8]) -> bool {
    const PREFIXES: [&str; 4] =
        ["etcd_disk_wal_fsync_", "etcd_disk_backend_commit_", "etcd_network_peer_round_trip_", "os_fd_"];
    // Most lines are metrics of gRPC and the Go runtime: the first byte excludes them.
    if !matches!(line.first(), Some(b'e' | b'o' | b'p')) {
        return false;
    }
    let end = memchr::memchr2(b'{', b' ', line).unwrap_or(line.len());
    let name = &line[..end];
    PREFIXES.iter().any(|prefix| name.starts_with(prefix.as_bytes()))
        || matches!(
            name,
            b"etcd_server_has_leader"
                | b"etcd_server_id"
                | b"etcd_cluster_version"
                | b"etcd_server_is_learner"
                | b"etcd_server_version"
                | b"process_start_time_seconds"
                | b"process_open_fds"
                | b"process_max_fds"
                | b"etcd_server_leader_changes_seen_total"
                | b"etcd_server_proposals_failed_total"
                | b"etcd_server_proposals_pending"
                | b"etcd_server_heartbeat_send_failures_total"
                | b"etcd_server_slow_read_indexes_total"
                | b"etcd_server_read_indexes_failed_total"
                | b"etcd_server_slow_apply_total"
                | b"etcd_server_quota_backend_bytes"
                | b"etcd_network_peer_sent_failures_total"
                | b"etcd_network_active_peers"
                | b"etcd_network_peer_received_bytes_total"
                | b"etcd_debugging_mvcc_compact_revision"
                | b"etcd_debugging_mvcc_current_revision"
                | b"etcd_debugging_mvcc_db_compaction_last"
                | b"etcd_debugging_mvcc_keys_total"
                | b"etcd_debugging_mvcc_watcher_total"
                | b"etcd_debugging_mvcc_slow_watcher_total"
                | b"etcd_debugging_lease_granted_total"
                | b"etcd_debugging_lease_revoked_total"
        )
}

pub(super) fn parse_metrics(body: &[u8], read_at: Timestamp) -> Observed<EtcdMetrics> {
    // The lossy form alone is several times slower.
    let text = str::from_utf8(body).map_or_else(|_| String::from_utf8_lossy(body), Into::into);
    let page = PrometheusPage::parse(&text, |_| true);
    if page.first_value("etcd_server_quota_backend_bytes").is_none()
        && page.first_value("process_start_time_seconds").is_none()
    {
        return Observed::unknown("/metrics is not etcd's");
    }
    Observed::Known(EtcdMetrics {
        member_id: find_server_id(&page),
        process_start_seconds: page.first_value("process_start_time_seconds"),
        versions: versions_from_metrics(&page),
        read_at,
        counters: EtcdCounters {
            leader_changes: page.sum_values("etcd_server_leader_changes_seen_total"),
            proposals_failed: page.sum_values("etcd_server_proposals_failed_total"),
            heartbeat_failures: page.sum_values("etcd_server_heartbeat_send_failures_total"),
            slow_reads: page.sum_values("etcd_server_slow_read_indexes_total"),
            failed_reads: page.sum_values("etcd_server_read_indexes_failed_total"),
            slow_applies: page.sum_values("etcd_server_slow_apply_total"),
            // A vector without children is absent from the page: nothing failed yet.
            peer_sent_failures: Some(page.sum_values("etcd_network_peer_sent_failures_total").unwrap_or(0.0)),
        },
        is_learner: page.first_value("etcd_server_is_learner").map(|value| value == 1.0),
        quota: page.first_value("etcd_server_quota_backend_bytes"),
        // os_fd_used is refreshed every ten minutes, process_open_fds at every request.
        fds_used: page.first_value("process_open_fds").or_else(|| page.first_value("os_fd_used")),
        fds_limit: page.first_value("process_max_fds").or_else(|| page.first_value("os_fd_limit")),
        proposals_pending: page.first_value("etcd_server_proposals_pending"),
        compact_revision: page.first_value("etcd_debugging_mvcc_compact_revision"),
        current_revision: page.first_value("etcd_debugging_mvcc_current_revision"),
        compacted_at_seconds: page.first_value("etcd_debugging_mvcc_db_compaction_last").filter(|v| *v > 0.0),
        keys: page.first_value("etcd_debugging_mvcc_keys_total"),
        watchers: page.first_value("etcd_debugging_mvcc_watcher_total"),
        slow_watchers: page.first_value("etcd_debugging_mvcc_slow_watcher_total"),
        new_leases: page
            .first_value("etcd_debugging_lease_granted_total")
            .zip(page.first_value("etcd_debugging_lease_revoked_total"))
            .map(|(granted, revoked)| (granted - revoked).max(0.0)),
        wal_fsync: page.histogram("etcd_disk_wal_fsync_duration_seconds"),
        backend_commit: page.histogram("etcd_disk_backend_commit_duration_seconds"),
        peer_rtt: page.histograms_by_label("etcd_network_peer_round_trip_time_seconds", "To"),
        peer_sent_failures: page.sum_by_label("etcd_network_peer_sent_failures_total", "To"),
        active_peers: page.sum_by_label("etcd_network_active_peers", "Remote"),
        received_bytes: page.sum_by_label("etcd_network_peer_received_bytes_total", "From"),
        heard_from: None,
        has_leader: page.first_value("etcd_server_has_leader") == Some(1.0),
    })
}

/// The message in an error of the JSON gateway; the start of the body when it has none.
pub(super) fn parse_gateway_error(body: &[u8]) -> String {
    let document: Option<serde_json::Value> = serde_json::from_slice(body).ok();
    let message = document.as_ref().and_then(|d| d.get("message").or_else(|| d.get("error"))?.as_str());
    let text = message.map_or_else(|| String::from_utf8_lossy(body).into_owned(), str::to_owned);
    text.chars().take(120).collect()
}

/// The versions in `/version`, from the metrics. Their cluster version lacks the patch, which is always 0.
fn versions_from_metrics(page: &PrometheusPage<'_>) -> Option<EtcdVersions> {
    let set =
        |name, label| page.samples_of(name).iter().find(|s| s.value == 1.0)?.label(label).map(str::to_owned);
    let cluster = set("etcd_cluster_version", "cluster_version")?;
    let cluster = if cluster.matches('.').count() == 1 { format!("{cluster}.0") } else { cluster };
    Some(EtcdVersions { server: set("etcd_server_version", "server_version")?, cluster, storage: None })
}
#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn vars_come_as_an_object_or_as_text() {
        let object = br#"{"cmdline":["etcd"],"raft.status":{"raftState":"StateLeader","progress":{"a":{"match":5,"next":6,"state":"StateReplicate"}}}}"#;
        let text = br#"{"raft.status":"{\"raftState\":\"StateFollower\",\"progress\":{}}"}"#;
        assert_eq!(parse_vars(object).expect("parses").progress["a"].matched, 5);
        assert_eq!(parse_vars(text).expect("parses").raft_state.as_deref(), Some("StateFollower"));
        assert!(parse_vars(b"<html>").is_err());
        assert_eq!(parse_vars(b"{}").expect("parses"), EtcdVars::default());
    }

    #[test]
    fn peer_ports_tell_members_and_time() {
        let members = parse_peer_members(
            br#"[{"id":255,"peerURLs":["http://a:1"],"name":"n1","clientURLs":["http://a:2"]},{"id":16,"peerURLs":["http://b:1"],"isLearner":true,"name":""}]"#,
        )
        .expect("parses");
        assert_eq!((members["ff"].name.as_str(), members["ff"].voter), ("n1", true));
        assert!(!members["10"].voter && members["10"].client_urls.is_empty());
        assert!(parse_peer_members(b"{}").is_err() && parse_peer_members(b"404 page not found").is_err());
        let now = parse_probing_time(br#"{"OK":true,"Now":"2026-11-24T17:52:20.679753582+01:00"}"#)
            .expect("parses");
        assert_eq!(now.as_second(), 1_795_539_140);
        assert!(parse_probing_time(b"{}").is_err());
    }

    #[test]
    fn another_servers_pages_are_not_taken_for_etcds() {
        assert!(parse_versions(br#"{"version":"1"}"#).is_err());
        assert!(parse_metrics(b"up 1\n", Timestamp::UNIX_EPOCH).known().is_none());
    }
}
