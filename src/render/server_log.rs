//! What a server's text log shows, for people.

use super::{Page, escape};
use crate::report::server_log::ServerLogReport;
use anstyle::AnsiColor;

pub fn write_server_log(report: &ServerLogReport, page: &mut Page) {
    let system = report
        .backend
        .map_or_else(|| "log of an unknown program".to_owned(), |system| format!("log of {system}"));
    let part = if report.truncated { ", its end" } else { "" };
    page.paragraph(&format!("{}  {system}{part}", escape(&report.path)));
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
        page.hanging("SERVING", AnsiColor::Green, "The last run served, and logged no error after that.");
    } else if !report.last_errors.is_empty() {
        writeln!(page);
        let text =
            if report.causes.is_empty() { "No known cause. The last errors are:" } else { "Other errors:" };
        page.hanging("UNKNOWN", AnsiColor::Magenta, text);
        for error in &report.last_errors {
            page.item("  - ", &escape(&name_source(&error.source, &error.line)));
        }
    } else if report.causes.is_empty() {
        writeln!(page);
        let text = "No known cause and no error, but the log does not show that the server serves now. See whether it waits for \
                    its peers: `quorate check`.";
        page.hanging("UNKNOWN", AnsiColor::Magenta, text);
    }
}
