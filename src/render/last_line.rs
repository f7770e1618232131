//! The last line of `check`, `diagnose` and `merge`: the word for which the exit code stands, and its reason.

use super::Page;
use super::layout::choose_color;
use crate::quorum::QuorumState;
use crate::report::{Caller, ClusterReport, Conclusion};

pub(super) fn write_last_line(conclusion: Conclusion, text: &str, page: &mut Page) {
    let verdict = conclusion.verdict;
    let silenced = if conclusion.is_silenced() { " (--fail-on never)" } else { "" };
    let text = format!("{text}{silenced}");
    page.hanging(&verdict.name().to_uppercase(), choose_color(verdict), text.trim_start());
}

/// The three verdicts, and the last line below them.
pub(super) fn write_verdicts(cluster: &ClusterReport, text: &str, page: &mut Page) {
    page.paragraph(&cluster.describe_verdicts());
    let text = match describe_deciding_quorum(cluster) {
        Some(reason) if text.is_empty() => reason,
        Some(reason) => format!("{reason}; {text}"),
        None => text.to_owned(),
    };
    write_last_line(cluster.conclude(Caller::Gate), &text, page);
}

/// `None` if the findings explain the verdict.
pub(super) fn describe_deciding_quorum(cluster: &ClusterReport) -> Option<String> {
    let state = cluster.quorum.state;
    let effect = match state {
        QuorumState::Lost | QuorumState::Unknown => "fails every gate",
        QuorumState::Healthy | QuorumState::Degraded | QuorumState::AtRisk => "counts for serving",
    };
    cluster.is_decided_by_quorum().then(|| format!("quorum {}, which {effect}", state.name()))
}

#[cfg(test)]
mod tests {
    use crate::render::{Page, Style, find_format};
    use crate::report::conclusion_tests::any_report;
    use crate::report::{Caller, CheckReport};
    use proptest::prelude::*;

    fn draw(report: &CheckReport, format: &str) -> String {
        let format = find_format(format).expect("a format");
        let style = Style { color: false, width: None, verbose: false };
        String::from_utf8(Page::draw(style, |page| (format.write)(report, page)).expect("drawn"))
            .expect("UTF-8")
    }

    proptest! {
        #[test]
        fn the_last_line_and_the_exit_code_agree(report in any_report()) {
            let table = draw(&report, "table");
            let line = table.lines().last().expect("a line");
            let is_strict = report.clusters.iter().any(|one| one.fail_on == "warning" && one.verdict == "warning");
            let (word, text) = line.split_once("  ").expect("a word");
            prop_assert!(["OK", "WARNING", "CRITICAL", "UNKNOWN"].contains(&word), "{}", line);
            let expected = match (word, text) {
                (_, text) if text.ends_with("(--fail-on never)") => 0,
                ("OK", _) => 0,
                ("WARNING", _) => u8::from(is_strict),
                ("CRITICAL", _) => 2,
                _ => 3,
            };
            prop_assert_eq!(report.conclude(Caller::Gate).exit_code(), expected, "{}", table);
        }

        #[test]
        fn a_monitor_reads_the_word_of_its_exit_code(report in any_report()) {
            let code = report.conclude(Caller::Monitor).exit_code();
            let start = format!("QUORATE {} ", ["OK", "WARNING", "CRITICAL", "UNKNOWN"][usize::from(code)]);
            prop_assert!(draw(&report, "nagios").starts_with(&start));
        }

        #[test]
        fn junit_shows_why_a_gate_fails(report in any_report()) {
            let junit = draw(&report, "junit");
            match report.conclude(Caller::Gate).fails {
                true => prop_assert!(junit.contains("<failure") || junit.contains("<error"), "{}", junit),
                false => prop_assert!(!junit.contains("<error"), "{}", junit),
            }
        }
    }
}
