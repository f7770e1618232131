//! How a command that fails ends: its message and its next steps, for people and as JSON.

use super::Context;
use crate::address::redact_urls;
use crate::advice::SuggestedStep;
use crate::failure::{Failure, FailureKind};
use crate::hazard::HazardRecord;
use crate::render::escape;
use schemars::JsonSchema;
use serde::Serialize;
use std::sync::atomic::Ordering;

/// What a command that changes a cluster prints with `-o json` if it has no other result.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct FailureReport {
    /// `quorate.failure/v1`.
    schema: &'static str,
    exit_code: u8,
    /// What happened, and why.
    error: String,
    /// What to do, as it is printed on stderr.
    hints: Vec<String>,
    /// The steps in the hints. Of several commands of quorate, the first is the usual one, and the others are alternatives.
    next: Vec<SuggestedStep>,
    /// The hazards for which the command is refused. `--accept` takes their names.
    hazards: Vec<HazardRecord>,
}

pub(super) fn report_failure(failure: &Failure, context: &Context) -> u8 {
    let exit_code = failure.kind.exit_code();
    if failure.kind == FailureKind::BrokenPipe {
        return exit_code;
    }
    let subject = context.subject.get();
    let (error, advice) = failure.split_advice();
    let (hints, next): (Vec<String>, Vec<Vec<SuggestedStep>>) =
        advice.iter().map(|advice| context.render_advice(advice, subject)).unzip();
    context.notify(&format!("error: {}", escape(&error)));
    hints.iter().for_each(|hint| context.notify(&format!("hint: {}", escape(hint))));
    if subject.is_some() && asks_for_json(&context.arguments) && !context.has_printed.load(Ordering::Relaxed)
    {
        let next = next.concat();
        let hazards = failure.hazards.clone();
        let report = FailureReport { schema: "quorate.failure/v1", exit_code, error, hints, next, hazards };
        if let Ok(text) = serde_json::to_string_pretty(&report) {
            // The exit code is that of the failure, also if stdout is closed.
            let _ = context.print((redact_urls(&text) + "\n").as_bytes());
        }
    }
    exit_code
}

fn asks_for_json(arguments: &[String]) -> bool {
    arguments.iter().any(|word| ["-ojson", "-o=json", "--output=json"].contains(&word.as_str()))
        || arguments
            .windows(2)
            .any(|pair| ["-o", "--output"].contains(&pair[0].as_str()) && pair[1] == "json")
}
