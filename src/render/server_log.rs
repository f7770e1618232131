//! What a server's text log shows, for people.

use super::diagnosis::answer::{Detail, Present, write_answer};
use super::log_history::{describe_span, write_history};
use super::{Page, escape};
use crate::report::server_log::ServerLogReport;
use anstyle::AnsiColor;

pub fn write_server_log(report: &ServerLogReport, page: &mut Page) {
    let system = report
        .backend
        .map_or_else(|| "log of an unknown program".to_owned(), |system| format!("log of {system}"));
    let history = &report.history;
    let names: Vec<_> = history.members.iter().map(|member| member.name.as_str()).collect();
    let subject = if names.len() > 1 { names.join(", ") } else { report.paths.join(" ") };
    let part = if report.truncated { "; causes by its end" } else { "" };
    page.paragraph(&escape(&format!("{subject}  {system}, {}{part}", describe_span(history))));
    let has_warnings = history.messages.iter().any(|group| !group.routine);
    let name_source = |source: &Option<String>, text: &str| match source {
        Some(source) => format!("{source}: {text}"),
        None => text.to_owned(),
    };
    for cause in &report.causes {
        writeln!(page);
        page.hanging("CAUSE", AnsiColor::Red, &escape(&name_source(&cause.source, &cause.id)));
        page.item("       ", &escape(&cause.summary));
        page.item("  log  ", &escape(&cause.line));
        page.item("  fix  ", &escape(&cause.fix));
    }
    if report.verdict == "serving" {
        writeln!(page);
        match has_warnings {
            true => {
                page.hanging("SERVING", AnsiColor::Yellow, "The last run served, but the log has warnings.")
            }
            false => {
                page.hanging("SERVING", AnsiColor::Green, "The last run served, and logged nothing unusual.")
            }
        }
    } else if !report.last_errors.is_empty() {
        writeln!(page);
        let text =
            if report.causes.is_empty() { "No known cause. The last errors are:" } else { "Other errors:" };
        page.hanging("UNKNOWN", AnsiColor::Magenta, text);
        for error in &report.last_errors {
            page.item("  - ", &escape(&name_source(&error.source, &error.line)));
        }
    } else if report.causes.is_empty() && report.incomplete {
        writeln!(page);
        page.hanging("UNKNOWN", AnsiColor::Magenta, "No known cause in what could be read.");
    } else if report.causes.is_empty() {
        writeln!(page);
        let text = match has_warnings {
            true => "No known cause. quorate cannot tell from this log whether the server serves now.",
            false => {
                "No known cause and no error, but the log does not show that the server serves now. See whether it waits for \
                 its peers: `quorate check`."
            }
        };
        page.hanging("UNKNOWN", AnsiColor::Magenta, text);
    }
    // A server that does not start has its cause above.
    if report.causes.is_empty() && !report.answer.harms.is_empty() {
        writeln!(page);
        write_answer(&report.answer, Detail::choose(page.style), Present::EndOfLogs, page);
    }
    let shown = report.causes.iter().map(|cause| cause.line.as_str());
    let shown: Vec<_> = shown.chain(report.last_errors.iter().map(|error| error.line.as_str())).collect();
    write_history(history, &[], &shown, page);
}
