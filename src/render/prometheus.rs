//! For `quorate serve` and the node exporter's textfile collector: gauges without timestamps, HELP and TYPE once, labels whose number is
//! bounded by checks and members. <https://prometheus.io/docs/instrumenting/exposition_formats/>

use super::text::escape;
use super::{Page, group_cases};
use crate::checks::Concern;
use crate::finding::{Severity, Status};
use crate::quorum::QuorumState;
use crate::report::{CheckReport, ClusterReport, FindingReport, MemberReport};
use jiff::Timestamp;
use std::borrow::Cow;
use std::collections::BTreeMap;

/// The samples of a gauge by the text of their labels. If a series occurs twice, the worse value is kept.
type Samples = BTreeMap<String, f64>;

/// Longest label value, in characters: a server may call itself anything.
const MAX_LABEL_CHARS: usize = 128;

pub fn write_prometheus(report: &CheckReport, page: &mut Page) {
    let clusters = &report.clusters;
    write_checks(clusters, page);
    write_quorum(clusters, page);
    write_members(clusters, page);
    write_clusters(clusters, page);
    let seconds = parse_seconds(&report.taken_at).unwrap_or(f64::NAN);
    // The node exporter drops a series that two files have.
    let run =
        |value| clusters.iter().map(|cluster| (sample_labels(cluster, &[]), value)).collect::<Samples>();
    write_gauge("quorate_last_run_timestamp_seconds", "Start time of the last run.", run(seconds), page);
    write_gauge(
        "quorate_last_run_duration_seconds",
        "Duration of the last run.",
        run(report.duration_ms as f64 / 1000.0),
        page,
    )
}

fn write_clusters(clusters: &[ClusterReport], page: &mut Page) {
    let each = |value: fn(&ClusterReport) -> Option<f64>| -> Samples {
        clusters.iter().filter_map(|c| Some((sample_labels(c, &[]), value(c)?))).collect()
    };
    let verdicts = each(|cluster| Some(f64::from(cluster.worst.code())));
    write_gauge("quorate_cluster_status", "Verdict: 0 ok, 1 warning, 2 critical, 3 unknown.", verdicts, page);
    let by_concern = clusters.iter().flat_map(|cluster| {
        let sample = move |concern: Concern| {
            Some((
                sample_labels(cluster, &[("concern", concern.name())]),
                f64::from(cluster.verdicts.get(concern)?.code()),
            ))
        };
        Concern::ALL.into_iter().filter_map(sample)
    });
    write_gauge(
        "quorate_concern_status",
        "The same for serving, data-safety and hardening.",
        by_concern.collect(),
        page,
    );
    let backups = each(|cluster| parse_seconds(cluster.last_backup_at.as_ref()?));
    write_gauge("quorate_backup_timestamp_seconds", "Time of the newest snapshot.", backups, page);
    write_gauge(
        "quorate_recovery_point_seconds",
        "For how long the cluster may have had changes that its backups lack.",
        each(|cluster| Some(cluster.recovery_point.as_ref()?.seconds_behind as f64)),
        page,
    );
    write_gauge(
        "quorate_recovery_point_changes",
        "Changes of the cluster that its backups lack.",
        each(|cluster| Some(cluster.recovery_point.as_ref()?.changes_behind? as f64)),
        page,
    );
    let drills =
        each(|cluster| parse_seconds(&cluster.last_drill.as_ref().filter(|drill| drill.passed)?.began_at));
    write_gauge(
        "quorate_drill_timestamp_seconds",
        "Time of the last recovery drill, if it passed.",
        drills,
        page,
    );
    let upkeep = clusters
        .iter()
        .flat_map(|c| c.list_upkeep().map(move |kind| (sample_labels(c, &[("kind", kind)]), 1.0)));
    write_gauge(
        "quorate_upkeep_running",
        "1 during a restart or a defragmentation; else absent.",
        upkeep.collect(),
        page,
    );
}

fn parse_seconds(time: &str) -> Option<f64> {
    Some(time.parse::<Timestamp>().ok()?.as_second() as f64)
}

fn write_checks(clusters: &[ClusterReport], page: &mut Page) {
    let mut status = Samples::new();
    let mut waived = Samples::new();
    for cluster in clusters {
        for case in group_cases(&cluster.findings) {
            let Some(worst) = case.worst_finding() else { continue };
            let key =
                sample_labels(cluster, &[("check", case.check), ("member", case.member.unwrap_or_default())]);
            if worst.status == Status::Waived {
                waived.insert(key.clone(), 1.0);
            }
            let value = status.entry(key).or_insert(0.0);
            if value_rank(status_value(worst)) > value_rank(*value) {
                *value = status_value(worst);
            }
        }
    }
    write_gauge(
        "quorate_check_status",
        "Result of a check: 0 ok, 1 warning, 2 critical, 3 unknown.",
        status,
        page,
    );
    write_gauge("quorate_check_waived", "Findings that are silenced by a waiver.", waived, page);
}

fn status_value(finding: &FindingReport) -> f64 {
    match (finding.status, finding.severity) {
        (Status::Fail, Some(Severity::Critical)) => 2.0,
        (Status::Fail, Some(Severity::Warning)) => 1.0,
        (Status::Unknown, _) => 3.0,
        (Status::Fail | Status::Pass | Status::Waived, _) => 0.0,
    }
}

/// Undecided (3) is worse than a warning (1) and better than a proven critical (2).
fn value_rank(value: f64) -> u8 {
    match value as u8 {
        2 => 3,
        3 => 2,
        other => other,
    }
}

fn write_quorum(clusters: &[ClusterReport], page: &mut Page) {
    const STATES: [QuorumState; 5] = [
        QuorumState::Healthy,
        QuorumState::Degraded,
        QuorumState::AtRisk,
        QuorumState::Lost,
        QuorumState::Unknown,
    ];
    let mut states = Samples::new();
    for cluster in clusters.iter().filter(|cluster| !cluster.is_of_file()) {
        for state in STATES {
            let is = f64::from(u8::from(cluster.quorum.state == state));
            states.insert(sample_labels(cluster, &[("state", state.name())]), is);
        }
    }
    write_gauge("quorate_quorum_state", "1 for the current quorum state.", states, page);
    let each = |value: fn(&ClusterReport) -> Option<f64>| -> Samples {
        clusters.iter().filter_map(|c| Some((sample_labels(c, &[]), value(c)?))).collect()
    };
    let voters = each(|c| Some(c.quorum.voters as f64));
    write_gauge("quorate_quorum_voters", "Number of voters.", voters, page);
    let needed = each(|c| Some(c.quorum.needed as f64));
    write_gauge("quorate_quorum_needed", "Number of voters that must agree.", needed, page);
    let serving = each(|c| Some(c.quorum.serving as f64));
    write_gauge("quorate_quorum_serving", "Number of voters that are serving.", serving, page);
    let margin = each(|c| c.quorum.failures_until_stuck.map(|n| n as f64));
    write_gauge(
        "quorate_quorum_failures_until_stuck",
        "Number of further failures before writes stop; absent if unknown.",
        margin,
        page,
    );
    let leader = each(|c| Some(f64::from(u8::from(c.quorum.leader.is_some()))));
    write_gauge("quorate_quorum_has_leader", "Whether a leader is known.", leader, page);
}

fn write_members(clusters: &[ClusterReport], page: &mut Page) {
    let each = |value: fn(&MemberReport) -> Option<f64>| -> Samples {
        let all = clusters.iter().flat_map(|c| c.members.iter().map(move |m| (c, m)));
        all.filter_map(|(c, m)| {
            let label = m.name.as_ref().or(m.id.as_ref()).or(m.endpoint.as_ref())?;
            Some((sample_labels(c, &[("member", label)]), value(m)?))
        })
        .collect()
    };
    let up = each(|m| Some(f64::from(u8::from(m.reachable))));
    write_gauge("quorate_member_reachable", "Whether the member answered.", up, page);
    let low = each(|m| m.fsync_p99_ms.as_ref().map(|l| l.low / 1000.0));
    write_gauge("quorate_member_fsync_p99_low_seconds", "Lower bound of the log's fsync p99.", low, page);
    let high = each(|m| m.fsync_p99_ms.as_ref().and_then(|l| l.high).map(|high| high / 1000.0));
    write_gauge(
        "quorate_member_fsync_p99_high_seconds",
        "Upper bound of the log's fsync p99; absent if the slowest bucket has no upper bound.",
        high,
        page,
    );
    let size = each(|m| m.db_size_bytes.map(|n| n as f64));
    write_gauge("quorate_member_db_size_bytes", "Size of the database file.", size, page);
    let days = each(|m| m.certificate.as_ref().map(|c| c.days_left as f64));
    write_gauge(
        "quorate_member_certificate_days_left",
        "Days until the first certificate of the member expires.",
        days,
        page,
    )
}

fn sample_labels(cluster: &ClusterReport, labels: &[(&str, &str)]) -> String {
    let cluster = [("cluster", cluster.name.as_str()), ("backend", cluster.backend)];
    let mut text = String::with_capacity(MAX_LABEL_CHARS);
    for (name, value) in cluster.iter().chain(labels) {
        let value = match escape(value) {
            value if value.len() <= MAX_LABEL_CHARS => value,
            value => value.chars().take(MAX_LABEL_CHARS).collect(),
        };
        text.extend([if text.is_empty() { "" } else { "," }, name, "=\"", &escape_label_value(&value), "\""]);
    }
    text
}

/// One metric; nothing at all when it has no sample.
fn write_gauge(name: &str, help: &str, samples: Samples, page: &mut Page) {
    if samples.is_empty() {
        return;
    }
    writeln!(page, "# HELP {name} {help}\n# TYPE {name} gauge");
    for (labels, value) in samples {
        writeln!(page, "{name}{{{labels}}} {value}");
    }
}

fn escape_label_value(text: &str) -> Cow<'_, str> {
    if !text.bytes().any(|byte| matches!(byte, b'\\' | b'"' | b'\n')) {
        return text.into();
    }
    text.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n").into()
}
