//! What the last line and the exit code promise, on generated reports.

use crate::checks::testing::etcd_cluster;
use crate::checks::{ClusterVerdict, find_check, find_concern};
use crate::config::values::FailOn;
use crate::finding::{Severity, Status};
use crate::quorum::QuorumState;
use crate::report::merge::{merge_reports, parse_reports};
use crate::report::{Caller, CheckReport, ClusterReport, FindingReport, JudgedCluster};
use proptest::prelude::*;
use proptest::sample::select;

fn any_finding() -> impl Strategy<Value = FindingReport> {
    let check = select(&["quorum-margin", "wal-fsync", "snapshot-age", "unsafe-flags", "auth"]);
    let status = select(&[Status::Pass, Status::Fail, Status::Unknown, Status::Waived]);
    let severity = select(&[Severity::Info, Severity::Warning, Severity::Critical]);
    (check, status, severity, any::<bool>()).prop_map(|(check, status, severity, is_hidden)| FindingReport {
        check,
        concern: find_concern(find_check(check).expect("a check")).name(),
        status,
        severity: (status != Status::Pass).then_some(severity),
        out_of_sight: is_hidden && status == Status::Unknown,
        ..ClusterReport::unchecked("", FailOn::Critical, "generated", "none").findings.remove(0)
    })
}

fn any_cluster() -> impl Strategy<Value = ClusterReport> {
    use QuorumState::{AtRisk, Degraded, Healthy, Lost, Unknown};
    let findings = prop::collection::vec(any_finding(), 1..5);
    let state = select(&[Healthy, Healthy, Healthy, Degraded, AtRisk, Lost, Unknown]);
    let fail_on = select(&[FailOn::Warning, FailOn::Critical, FailOn::Never]);
    let judged = JudgedCluster { facts: etcd_cluster(3).0, findings: Vec::new(), declared_at: None };
    let sample = ClusterReport::new(&judged, FailOn::Critical);
    (findings, state, prop::option::of(0..2_usize), fail_on).prop_map(
        move |(findings, state, margin, fail_on)| {
            let mut cluster = ClusterReport { findings, ..sample.clone() };
            cluster.quorum.state = state;
            cluster.quorum.failures_until_stuck = margin;
            cluster.judge(fail_on)
        },
    )
}

pub(crate) fn any_report() -> impl Strategy<Value = CheckReport> {
    prop::collection::vec(any_cluster(), 1..4).prop_map(|mut clusters| {
        clusters.iter_mut().enumerate().for_each(|(at, cluster)| cluster.name = format!("c{at}"));
        CheckReport::new(jiff::Timestamp::UNIX_EPOCH, 1, clusters)
    })
}

proptest! {
    #[test]
    fn no_gate_passes_without_a_quorum(cluster in any_cluster()) {
        let expected = match cluster.quorum.state {
            _ if cluster.find_fail_on() == FailOn::Never => 0..=0,
            QuorumState::Lost => 2..=2,
            QuorumState::Unknown => 2..=3,
            _ => 0..=3,
        };
        for caller in [Caller::Gate, Caller::Monitor] {
            prop_assert!(expected.contains(&cluster.conclude(caller).exit_code()));
        }
    }

    #[test]
    fn missing_data_that_can_hide_a_warning_is_not_ok(cluster in any_cluster()) {
        let hides_warning = |one: &FindingReport| {
            one.status == Status::Unknown && !one.out_of_sight && one.severity >= Some(Severity::Warning)
        };
        prop_assert!(cluster.outcome != ClusterVerdict::Ok || !cluster.findings.iter().any(hides_warning));
    }

    #[test]
    fn merge_ends_as_one_check_with_the_config_file(report in any_report()) {
        let mut of_job = report.clone();
        for cluster in &mut of_job.clusters {
            cluster.configured_fail_on = Some(cluster.fail_on).filter(|word| *word != FailOn::Critical.name());
            *cluster = cluster.clone().judge(FailOn::Never);
        }
        let parts = parse_reports("logs", &serde_json::to_string(&of_job).expect("JSON"));
        let parts = parts.into_iter().map(|part| part.expect("a report")).collect();
        let merged = merge_reports(parts, &[], None, jiff::Timestamp::UNIX_EPOCH).expect("one run");
        prop_assert_eq!(merged.conclude(Caller::Gate), report.conclude(Caller::Gate));
    }
}
