//! For CI: a suite per cluster, a case per check and member. Wrong is a failure, waived is skipped. Unknown is an error
//! if the gate fails, and else skipped.

use super::last_line::describe_deciding_quorum;
use super::text::escape;
use super::{Case, Page, group_cases};
use crate::checks::{ClusterVerdict, Concern};
use crate::finding::{Severity, Status};
use crate::report::Standing;
use crate::report::{CheckReport, ClusterReport, FindingReport};
use quick_junit::{NonSuccessKind, Report, TestCase, TestCaseStatus, TestSuite};
use std::io;
use std::time::Duration;

pub(super) fn write_junit(report: &CheckReport, page: &mut Page) {
    let mut document = Report::new("quorate check");
    document.set_time(Duration::from_millis(report.duration_ms));
    document.add_test_suites(report.clusters.iter().map(|cluster| test_suite(cluster, &report.taken_at)));
    page.serialize(|out| document.serialize(out).map_err(io::Error::other));
}

fn test_suite(cluster: &ClusterReport, taken_at: &str) -> TestSuite {
    let mut suite = TestSuite::new(escape(&cluster.name));
    suite.add_property(("taken_at", taken_at));
    suite.add_property(("backend", cluster.backend));
    suite.add_property(("quorum", cluster.quorum.state.name()));
    suite.add_property(("verdict", cluster.verdict));
    for concern in Concern::ALL {
        suite.add_property((concern.name(), cluster.verdicts.get_name(concern)));
    }
    suite.add_test_cases(group_cases(&cluster.findings).iter().map(|case| self::test_case(case, cluster)));
    suite.add_test_cases(describe_deciding_quorum(cluster).map(|reason| quorum_case(&reason, cluster)));
    suite
}

/// Builds the test case for a quorum that counts although no finding reports it.
fn quorum_case(reason: &str, cluster: &ClusterReport) -> TestCase {
    let mut status = match (cluster.outcome, cluster.fails_gate()) {
        (ClusterVerdict::Unknown, true) => TestCaseStatus::non_success(NonSuccessKind::Error),
        (ClusterVerdict::Unknown, false) => TestCaseStatus::skipped(),
        _ => TestCaseStatus::non_success(NonSuccessKind::Failure),
    };
    status.set_type(cluster.verdict).set_message(format!("{reason}: {}", escape(&cluster.quorum.why)));
    let mut case = TestCase::new("quorum", status);
    case.set_classname(escape(&cluster.name));
    case
}

fn test_case(case: &Case<'_>, cluster: &ClusterReport) -> TestCase {
    let name = match case.member {
        Some(member) => format!("{} [{}]", case.check, escape(member)),
        None => case.check.to_owned(),
    };
    let mut junit_case = TestCase::new(name, test_status(case, cluster));
    junit_case.set_classname(escape(&cluster.name));
    // A failure contains the problem; for a pass this shows what was checked.
    if let Some(worst) = case.worst_finding().filter(|f| Standing::from_finding(f) >= Standing::Info) {
        junit_case.set_system_out(describe_case(case, worst));
    }
    junit_case
}

fn test_status(case: &Case<'_>, cluster: &ClusterReport) -> TestCaseStatus {
    // An unknown finding can be skipped, so it must not hide a failure of the same case.
    let failures =
        case.findings.iter().copied().filter(|finding| Standing::from_finding(finding) <= Standing::Warning);
    let failure = failures.max_by_key(|finding| finding.severity);
    let Some(worst) = failure.or(case.worst_finding()) else { return TestCaseStatus::success() };
    // A gate also fails if nothing at all is in sight.
    let is_out_of_sight =
        case.findings.iter().all(|finding| finding.status != Status::Unknown || finding.out_of_sight)
            && cluster.findings.iter().any(|finding| !finding.out_of_sight);
    match (worst.status, worst.severity) {
        (Status::Pass, _) | (Status::Fail, None | Some(Severity::Info)) => TestCaseStatus::success(),
        (Status::Fail, Some(severity)) => {
            let mut status = TestCaseStatus::non_success(NonSuccessKind::Failure);
            status.set_type(severity.name()).set_message(escape(&worst.summary));
            status.set_description(describe_case(case, worst));
            status
        }
        (Status::Unknown, _) if !cluster.fails_gate() || is_out_of_sight => {
            let mut status = TestCaseStatus::skipped();
            status.set_type("unknown").set_message(escape(&worst.summary));
            status
        }
        (Status::Unknown, _) => {
            let mut status = TestCaseStatus::non_success(NonSuccessKind::Error);
            status.set_type("unknown").set_message(escape(&worst.summary));
            status
        }
        (Status::Waived, _) => {
            let mut status = TestCaseStatus::skipped();
            let why = worst.waiver.as_ref().map_or_else(String::new, |w| {
                format!("waived until {}: {} ({})", w.until, escape(&w.reason), escape(&worst.summary))
            });
            status.set_message(why);
            status
        }
    }
}

/// Everything the case has to say, a line each.
fn describe_case(case: &Case<'_>, worst: &FindingReport) -> String {
    let mut lines: Vec<String> = case.findings.iter().map(|f| escape(&f.summary)).collect();
    lines.extend(worst.remedy.as_ref().map(|remedy| format!("fix: {remedy}")));
    lines.join("\n")
}
