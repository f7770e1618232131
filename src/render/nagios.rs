//! For Nagios, Icinga and everything that runs their plugins: one status line, then performance data after a bar.
//! <https://www.monitoring-plugins.org/doc/guidelines.html>

use super::layout::{describe_quorum, name_quorum};
use super::text::escape;
use super::{Page, count_findings, finding_state};
use crate::finding::Status;
use crate::quorum::QuorumState;
use crate::report::{Caller, CheckReport, ClusterReport, FindingReport, Standing};

/// How many findings of a cluster are named in the line: monitors cut long ones.
const MAX_NAMED_FINDINGS: usize = 4;

pub(super) fn write_nagios(report: &CheckReport, page: &mut Page) {
    let clusters: Vec<String> = report.clusters.iter().map(describe_cluster).collect();
    // A monitor expects the word of the exit code.
    let status = report.conclude(Caller::Monitor).signalled_verdict().name();
    write!(page, "QUORATE {} - {}", status.to_uppercase(), clusters.join("; "));
    write!(page, " |");
    for cluster in &report.clusters {
        write_performance_data(cluster, page);
    }
    writeln!(page, " 'duration'={}ms;;;0", report.duration_ms);
}

fn describe_cluster(cluster: &ClusterReport) -> String {
    let state = name_quorum(cluster);
    let is_wrong = |finding: &&FindingReport| Standing::from_finding(finding) <= Standing::Unknown;
    let wrong: Vec<String> = cluster.sort_findings().into_iter().filter(is_wrong).map(name_finding).collect();
    let named = match wrong.len() {
        0 => String::new(),
        n if n <= MAX_NAMED_FINDINGS => format!(": {}", wrong.join(", ")),
        n => format!(": {} and {} more", wrong[..MAX_NAMED_FINDINGS].join(", "), n - MAX_NAMED_FINDINGS),
    };
    let why = escape_text(&describe_quorum(&cluster.quorum));
    format!("{} {state}, {why} [{}]{named}", escape_text(&cluster.name), count_findings(&cluster.findings))
}

/// A check that was not evaluated says why: the line is all that a monitor shows.
fn name_finding(finding: &FindingReport) -> String {
    match &finding.member {
        Some(member) => format!("{} ({})", finding.check, escape_text(member)),
        None if finding.status == Status::Unknown => {
            format!("{} ({})", finding.check, escape_text(&finding.summary))
        }
        None => finding.check.to_owned(),
    }
}

/// A bar would start the performance data.
fn escape_text(text: &str) -> String {
    escape(text).replace('|', "\\x7c")
}

fn write_performance_data(cluster: &ClusterReport, page: &mut Page) {
    let quorum = &cluster.quorum;
    let name = escape_label(&cluster.name);
    // Below `needed` is critical; exactly `needed` is one failure from it, unless the size tolerates none anyway.
    let critical = quorum.needed;
    let warning = quorum.needed + usize::from(quorum.voters > 2);
    if quorum.state != QuorumState::Unknown {
        write!(page, " '{name}_serving'={};{warning}:;{critical}:;0;{}", quorum.serving, quorum.voters);
    }
    if let Some(margin) = quorum.failures_until_stuck {
        write!(page, " '{name}_margin'={margin};;;0");
    }
    for wanted in ["critical", "warning", "unknown"] {
        let count = cluster.findings.iter().filter(|f| finding_state(f) == wanted).count();
        write!(page, " '{name}_{wanted}'={count};;;0");
    }
}

/// Labels take neither `=` nor quotes; graphing tools make file names of them.
fn escape_label(name: &str) -> String {
    name.chars().map(|c| if c.is_ascii_alphanumeric() || "-._:".contains(c) { c } else { '_' }).collect()
}
