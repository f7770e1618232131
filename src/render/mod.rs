//! Reports to text. A renderer only renders: no decision, no I/O but the writer it is given.
//!
//! One file for each format or subject. `table/` decides what fits the first screen, `script/` is the frame of a plan as a POSIX
//! script, and `html/` is the status page.

mod snapshot_diff;
mod api_servers;
pub mod clean;
mod diagnosis;
mod github;
mod grid;
mod etcd_files;
mod files;
pub mod html;
mod json;
mod junit;
pub mod drill;
pub mod keys;
pub mod lab;
mod latency;
mod last_line;
mod layout;
mod log_history;
mod markdown;
mod membership;
mod nagios;
mod page;
pub mod progress;
mod prometheus;
mod plan_copies;
pub mod recover;
pub mod upkeep;
pub mod runbook;
mod salvage;
mod sarif;
pub mod script;
mod server_log;
mod snapshot;
mod status;
mod survivors;
mod table;
mod text;
pub mod toml_text;
mod consul_files;
mod vault_files;
mod zookeeper_files;

use crate::report::Standing;
pub use api_servers::describe_api_servers;
pub use consul_files::{write_consul_log_header, write_consul_log_line};
pub use etcd_files::{write_log_header, write_log_line};
pub use files::{FilesDetail, write_files};
pub use json::write_json;
pub use latency::{write_histogram, write_latencies};
pub use membership::{
    describe_step, write_change_outcome, write_change_plan, write_members, write_start_instructions,
};
pub use page::Page;
pub use prometheus::write_prometheus;
pub use salvage::{SalvageNextSteps, write_salvage};
pub use server_log::write_server_log;
pub use snapshot::{write_content, write_difference, write_manifest, write_stored_snapshots};
pub use snapshot_diff::write_snapshot_diff;
pub use status::write_status;
pub use survivors::write_survivors;
pub use text::{display_width, escape, escape_lines, wrap};
pub use zookeeper_files::{write_zookeeper_log_header, write_zookeeper_log_line};

use crate::finding::{Severity, Status};
use crate::report::{CheckReport, FindingReport};

const HARDENING_ALONE: &str = "only hardening fails; `--only availability` gates on the rest";

/// How text is drawn.
#[derive(Debug, Clone, Copy)]
pub struct Style {
    pub color: bool,
    /// Columns available; `None` when the output is not a terminal: then nothing is wrapped.
    pub width: Option<usize>,
    /// Whether to show what passed, and every finding of a group.
    pub verbose: bool,
}

impl Style {
    /// For files: complete, neither coloured nor wrapped.
    pub const FILE: Style = Style { color: false, width: None, verbose: true };
}

/// One output format of `check`.
pub struct CheckFormat {
    /// The format's name after `-o`.
    pub name: &'static str,
    /// What it is for, in a few words.
    pub about: &'static str,
    pub write: fn(&CheckReport, &mut Page),
}

/// Every output format of `check`.
pub const FORMATS: &[CheckFormat] = &[
    CheckFormat { name: "table", about: "for people", write: table::write_table },
    CheckFormat {
        name: "json",
        about: "for scripts, as in `quorate schema check`",
        write: json::write_check,
    },
    CheckFormat { name: "markdown", about: "for a ticket or a job summary", write: markdown::write_markdown },
    CheckFormat { name: "html", about: "a status page in one file", write: html::write_html },
    CheckFormat {
        name: "junit",
        about: "for CI: a suite per cluster, a case per check",
        write: junit::write_junit,
    },
    CheckFormat { name: "sarif", about: "for code scanning, SARIF 2.1.0", write: sarif::write_sarif },
    CheckFormat { name: "github", about: "annotations for GitHub Actions", write: github::write_github },
    CheckFormat {
        name: "prometheus",
        about: "for the node exporter's textfile collector",
        write: prometheus::write_prometheus,
    },
    CheckFormat {
        name: "nagios",
        about: "one line with performance data; exit codes 0 to 3",
        write: nagios::write_nagios,
    },
];

/// The format with this name.
pub fn find_format(name: &str) -> Option<&'static CheckFormat> {
    FORMATS.iter().find(|format| format.name == name)
}

/// The state of a finding in one word: its severity if it failed.
fn finding_state(finding: &FindingReport) -> &'static str {
    Standing::from_finding(finding).name()
}

/// Numbers of findings by standing, worst first: `1 critical, 2 warning, 9 pass`.
fn count_findings(findings: &[FindingReport]) -> String {
    let words = Standing::ALL.map(Standing::name);
    let count = |word: &str| findings.iter().filter(|f| finding_state(f) == word).count();
    let counted = words.iter().map(|word| (count(word), *word)).filter(|(count, _)| *count > 0);
    counted.map(|(count, word)| format!("{count} {word}")).collect::<Vec<_>>().join(", ")
}

/// The findings of one check about one subject. A check may say several things about a member, where a format has
/// room for one.
struct Case<'a> {
    check: &'static str,
    member: Option<&'a str>,
    findings: Vec<&'a FindingReport>,
}

impl Case<'_> {
    /// The finding that decides the state of the case.
    fn worst_finding(&self) -> Option<&FindingReport> {
        self.findings.iter().copied().max_by_key(|f| finding_rank(f))
    }
}

/// Groups findings by check and member, in catalogue order.
fn group_cases(findings: &[FindingReport]) -> Vec<Case<'_>> {
    let mut cases: Vec<Case<'_>> = Vec::new();
    for finding in findings {
        let member = finding.member.as_deref();
        match cases.iter_mut().find(|c| c.check == finding.check && c.member == member) {
            Some(case) => case.findings.push(finding),
            None => cases.push(Case { check: finding.check, member, findings: vec![finding] }),
        }
    }
    cases
}

/// Orders findings from harmless to bad: what is undecided is worse than a warning and better than a proven critical.
fn finding_rank(finding: &FindingReport) -> u8 {
    match (finding.status, finding.severity) {
        (Status::Pass, _) => 0,
        (Status::Waived, _) => 1,
        (Status::Fail, None | Some(Severity::Info)) => 2,
        (Status::Fail, Some(Severity::Warning)) => 3,
        (Status::Unknown, _) => 4,
        (Status::Fail, Some(Severity::Critical)) => 5,
    }
}
