//! The main help: commands by the job that they do.

use clap::Command;
use std::fmt::Write as _;

/// Commands that share the last row.
pub(super) const OTHERS: &str = "fence, size, merge, doctor, completions, man, schema";

pub(super) const JOBS: [(&str, &[&str]); 6] = [
    ("Diagnose", &["check", "diagnose", "status", "inspect", "probe", "explain"]),
    ("Repair", &["recover", "member", "defrag", "restart", "runbook"]),
    ("Watch", &["serve", "baseline"]),
    ("Prepare", &["backup", "snapshot", "drill", "lab"]),
    ("Run jobs", &["lock", "elect"]),
    ("Set up", &["config"]),
];

/// The jobs are a column, because headings would not fit a screen. Nor would the options.
pub(super) fn group_commands(tree: Command, with_options: bool) -> Command {
    let mut rows = String::new();
    for (job, names) in JOBS {
        for (at, name) in names.iter().enumerate() {
            let about = tree.find_subcommand(name).and_then(Command::get_about).cloned().unwrap_or_default();
            let _ = writeln!(rows, "{:<10}{name:<10}{about}", if at == 0 { job } else { "" });
        }
    }
    let options = if with_options { "\n{options}" } else { "; --help" };
    let template =
        format!("{{about}}\n{{usage-heading}} {{usage}}\n{rows}{:<10}{OTHERS}{options}{{after-help}}", "");
    tree.help_template(template)
}

/// Examples have at most 80 columns, and must not be broken. A narrower terminal folds them without a line end.
pub(super) fn choose_width(terminal: Option<usize>) -> usize {
    terminal.unwrap_or(100).clamp(80, 100)
}
