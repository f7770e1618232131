//! `quorate merge`: the JSON reports of the parts of a fleet as one.

use super::Context;
use super::check::{OutputArgs, Outputs};
use crate::config::values::FailOn;
use crate::failure::{Failure, FailureKind};
use crate::report::merge::{merge_reports, parse_reports};
use crate::{input, text, trust};
use clap::Args;
use std::io;
use std::os::fd::AsFd;
use std::path::{Path, PathBuf};

/// Join the reports of `check --shard` into one
///
/// A shard that is missing, unreadable, or more than an hour older than the others is unknown.
#[derive(Debug, Args)]
#[command(after_long_help = "Examples:\n  \
    quorate merge shard-*.json\n  \
    quorate merge shard-*.json -o html > status.html\n  \
    kubectl logs -l job-name=quorate-check --tail=-1 | quorate merge -\n\n\
    Exit codes: 0 nothing at or above --fail-on · 1 warning, with --fail-on warning · 2 critical · 3 \
    unknown, such as with a missing shard · 64 usage, or reports of different runs")]
pub(super) struct MergeArgs {
    /// Output of `quorate check -o json`, or - for stdin
    ///
    /// A file can have several reports, and other lines between them.
    #[arg(required = true, value_name = "FILE")]
    files: Vec<PathBuf>,
    #[command(flatten)]
    outputs: OutputArgs,
    /// Severity that fails [default: that of each check]
    ///
    /// `--fail-on never` of a check is not taken over: `fail_on` of the config file applies then, or critical.
    #[arg(long, value_enum, value_name = "SEVERITY", hide_possible_values = true)]
    fail_on: Option<FailOn>,
}

pub(super) fn run(args: &MergeArgs, context: &Context) -> Result<u8, Failure> {
    let outputs = Outputs::parse(&args.outputs, context.options.verbose)?;
    let mut parts = Vec::new();
    let mut unread = Vec::new();
    for path in &args.files {
        let source = if input::is_stdin(path) { "stdin".to_owned() } else { path.display().to_string() };
        let found = read_text(path)
            .map_or_else(|error| vec![Err(error.into())], |text| parse_reports(&source, &text));
        let (read, errors): (Vec<_>, Vec<_>) = found.into_iter().partition(Result::is_ok);
        parts.extend(read.into_iter().flatten());
        unread.extend(errors.into_iter().find_map(Result::err).map(|why| (source, why.to_string())));
    }
    let report = merge_reports(parts, &unread, args.fail_on, context.now())?;
    // Exit code 2 means "critical".
    outputs.write(&report, Ok(()), context).map_err(|failure| match failure.kind {
        FailureKind::Failed => Failure { kind: FailureKind::Undecided, ..failure },
        _ => failure,
    })?;
    Ok(report.conclude(outputs.find_caller()).exit_code())
}

fn read_text(path: &Path) -> io::Result<String> {
    let bytes = match input::is_stdin(path) {
        true => trust::read_to_limit(io::stdin().as_fd().try_clone_to_owned()?.into(), trust::RECORD_LIMIT)?,
        false => trust::read_given(path, trust::RECORD_LIMIT)?,
    };
    text::decode_text(&bytes).ok_or_else(|| io::Error::other("it is not text"))
}
