//! Where the result of `check` goes, and in which formats.

use super::{Context, Failure};
use crate::cli::files::{replace_file, write_failure};
use crate::render::{self, Page, Style};
use crate::report::{Caller, CheckReport};
use clap::Args;
use clap::builder::{PossibleValue, PossibleValuesParser};
use std::ffi::OsString;
use std::path::PathBuf;

const NAGIOS: &str = "nagios";

#[derive(Debug, Clone, Args)]
pub(in crate::cli) struct OutputArgs {
    /// Output: table, json, …
    #[arg(
        long,
        short,
        default_value = "table",
        value_parser = formats(),
        value_name = "FORMAT",
        hide_possible_values = true,
        long_help = crate::cli::list_formats(render::FORMATS.iter().map(|f| (f.name, f.about))),
    )]
    output: String,
    /// Also write the result to a file in another format
    #[arg(long, value_name = "FORMAT=PATH", hide_short_help = true)]
    report: Vec<String>,
}

fn formats() -> PossibleValuesParser {
    PossibleValuesParser::new(render::FORMATS.iter().map(|f| PossibleValue::new(f.name).help(f.about)))
}

/// Destinations of the result.
pub(in crate::cli) struct Outputs {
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
    pub(in crate::cli) fn parse(args: &OutputArgs, verbose: bool) -> Result<Outputs, Failure> {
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

    pub(in crate::cli) fn find_caller(&self) -> Caller {
        if self.stdout.name == NAGIOS { Caller::Monitor } else { Caller::Gate }
    }

    pub(super) fn show_only_findings(&self) -> bool {
        self.reports.is_empty() && matches!(self.stdout.name, "table" | NAGIOS)
    }

    /// `saved` is the result of saving the facts.
    pub(in crate::cli) fn write(
        &self,
        report: &CheckReport,
        saved: Result<(), Failure>,
        context: &Context,
    ) -> Result<(), Failure> {
        let written =
            saved.and_then(|()| self.reports.iter().try_for_each(|file| file.write(report, context)));
        // A monitor reads one line: either the result or the reason why there is none. Others get both.
        if written.is_ok() || self.find_caller() == Caller::Gate {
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
    context.print(&bytes).map_err(|error| Failure::failed(error).context("cannot write the result to stdout"))
}

/// Whether a command line asks to behave as a monitoring plugin: then whatever fails before there is a result must
/// exit 3 and say so on stdout, the only place a monitor reads.
pub(in crate::cli) fn is_plugin_run(args: &[OsString]) -> bool {
    let words: Vec<&str> = args.iter().filter_map(|arg| arg.to_str()).collect();
    let asked = |pair: &[&str]| matches!(pair, ["-o" | "--output", NAGIOS]);
    let joined = |word: &&str| matches!(*word, "-onagios" | "-o=nagios" | "--output=nagios");
    (words.contains(&"check")
        || words.first_chunk().is_some_and(|[_, verb]| matches!(*verb, "merge" | "diagnose")))
        && (words.windows(2).any(asked) || words.iter().any(joined))
}
