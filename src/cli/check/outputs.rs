//! Where the result of `check` goes, and in which formats.

use super::{CheckArgs, Context, Failure};
use crate::cli::files::{replace_file, write_failure};
use crate::render::{self, Page, Style};
use crate::report::CheckReport;
use std::ffi::OsString;
use std::path::PathBuf;

const NAGIOS: &str = "nagios";

/// Destinations of the result.
pub(super) struct Outputs {
    stdout: &'static render::CheckFormat,
    reports: Vec<ReportFile>,
}

/// One `--report FORMAT=PATH`.
struct ReportFile {
    format: &'static render::CheckFormat,
    path: PathBuf,
    verbose: bool,
}

impl ReportFile {
    fn write(&self, report: &CheckReport, context: &Context) -> Result<(), Failure> {
        let style = Style { verbose: self.verbose, ..Style::FILE };
        let bytes = Page::draw(style, |page| (self.format.write)(report, page))?;
        replace_file(&self.path, &bytes, context)
            .map_err(|error| write_failure("--report: cannot write the report", &self.path, &error))
    }
}

impl Outputs {
    pub(super) fn parse(args: &CheckArgs, verbose: bool) -> Result<Outputs, Failure> {
        let format = |name: &str| {
            render::find_format(name).ok_or_else(|| {
                let names: Vec<&str> = render::FORMATS.iter().map(|f| f.name).collect();
                Failure::usage(format!("there is no output format `{name}`"))
                    .hint(format!("write one of: {}", names.join(", ")))
            })
        };
        let mut reports = Vec::new();
        for report in &args.report {
            let Some((name, path)) = report.split_once('=').filter(|(_, path)| !path.is_empty()) else {
                return Err(Failure::usage(format!(
                    "--report {report}: write FORMAT=PATH, such as junit=check.xml"
                )));
            };
            reports.push(ReportFile { format: format(name)?, path: PathBuf::from(path), verbose });
        }
        Ok(Outputs { stdout: format(&args.output)?, reports })
    }

    pub(super) fn is_plugin(&self) -> bool {
        self.stdout.name == NAGIOS
    }

    /// `saved` is the result of saving the facts.
    pub(super) fn write(
        &self,
        report: &CheckReport,
        saved: Result<(), Failure>,
        context: &Context,
    ) -> Result<(), Failure> {
        let written =
            saved.and_then(|()| self.reports.iter().try_for_each(|file| file.write(report, context)));
        // A monitor reads one line: either the result or the reason why there is none. Others get both.
        if written.is_ok() || !self.is_plugin() {
            print_report(self.stdout, report, context)?;
        }
        written
    }
}

fn print_report(
    format: &render::CheckFormat,
    report: &CheckReport,
    context: &Context,
) -> Result<(), Failure> {
    let bytes = Page::draw(context.style(), |page| (format.write)(report, page))?;
    context
        .print(&bytes)
        .map_err(|error| Failure::failed(format!("cannot write the result to stdout: {error}")))
}

/// Whether a command line asks to behave as a monitoring plugin: then whatever fails before there is a result must
/// exit 3 and say so on stdout, the only place a monitor reads.
pub(in crate::cli) fn is_plugin_run(args: &[OsString]) -> bool {
    let words: Vec<&str> = args.iter().filter_map(|arg| arg.to_str()).collect();
    let asked = |pair: &[&str]| matches!(pair, ["-o" | "--output", NAGIOS]);
    let joined = |word: &&str| matches!(*word, "-onagios" | "-o=nagios" | "--output=nagios");
    words.contains(&"check") && (words.windows(2).any(asked) || words.iter().any(joined))
}
