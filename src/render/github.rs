//! Annotations for GitHub Actions, worst first: GitHub shows only ten of each type and step. Every line is a command,
//! so text from a server can never start a command.
//! <https://docs.github.com/actions/reference/workflows-and-actions/workflow-commands>

use super::layout::{describe_quorum, name_quorum};
use super::text::escape;
use super::{Page, count_findings};
use crate::finding::{Severity, Status};
use crate::report::Standing;
use crate::report::{CheckReport, ClusterReport, ConfigLocation, FindingReport};

pub(super) fn write_github(report: &CheckReport, page: &mut Page) {
    for cluster in &report.clusters {
        let mut findings = cluster.sort_findings();
        findings.retain(|f| page.style.verbose || Standing::from_finding(f) <= Standing::Unknown);
        for finding in findings {
            write_annotation(cluster, finding, page);
        }
        write_overview(cluster, page);
    }
}

fn write_annotation(cluster: &ClusterReport, finding: &FindingReport, page: &mut Page) {
    let command = match (finding.status, finding.severity) {
        _ if finding.out_of_sight => "notice",
        (Status::Fail | Status::Unknown, Some(Severity::Critical)) => "error",
        (Status::Fail | Status::Unknown, Some(Severity::Warning)) => "warning",
        _ => "notice",
    };
    let member = finding.member.as_deref().map_or_else(String::new, |m| format!("{}: ", escape(m)));
    let fix = finding.remedy.as_ref().map_or_else(String::new, |remedy| format!("\nfix: {remedy}"));
    let waived = finding
        .waiver
        .as_ref()
        .map_or_else(String::new, |w| format!("\nwaived until {}: {}", w.until, escape(&w.reason)));
    let message = format!("{member}{}{waived}{fix}", escape(&finding.summary));
    write_command(command, cluster, finding.check, &message, page);
}

/// The last line, also without findings: it shows that the check ran.
fn write_overview(cluster: &ClusterReport, page: &mut Page) {
    let quorum = &cluster.quorum;
    let why = escape(&describe_quorum(quorum));
    let message = format!("{}: {why} ({})", name_quorum(cluster), count_findings(&cluster.findings));
    // A gate that fails needs an error, also if no finding is the reason.
    let command = if cluster.fails_gate() && cluster.is_decided_by_quorum() { "error" } else { "notice" };
    write_command(command, cluster, cluster.verdict, &message, page);
}

fn write_command(command: &str, cluster: &ClusterReport, title: &str, message: &str, page: &mut Page) {
    let place = cluster.declared_at.as_ref().map_or_else(String::new, |ConfigLocation { file, line }| {
        format!("file={},line={line},", escape_property(&escape(file)))
    });
    let title = escape_property(&format!("{}: {title}", escape(&cluster.name)));
    writeln!(page, "::{command} {place}title={title}::{}", escape_data(message));
}

fn escape_data(text: &str) -> String {
    text.replace('%', "%25").replace('\r', "%0D").replace('\n', "%0A")
}

fn escape_property(text: &str) -> String {
    escape_data(text).replace(':', "%3A").replace(',', "%2C")
}
