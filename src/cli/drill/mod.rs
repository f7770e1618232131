//! `quorate drill`: recovery drills.

mod image_programs;
mod objection;
mod progress;
mod run;
mod history;
mod readiness;
mod request;
mod target;

pub(crate) use history::{DrillDueDocument, DrillListDocument};

use super::Context;
use crate::drill::DrillError;
use crate::drill::evidence::EvidenceStore;
use crate::facts::BackendKind;
use crate::failure::{Failure, FailureKind};
use crate::lab::LabError;
use crate::render;
use clap::builder::{PossibleValue, PossibleValuesParser};
use clap::{Args, Subcommand};
use std::path::PathBuf;

/// The verbs of `quorate drill`.
#[derive(Debug, Subcommand)]
pub(super) enum DrillCommand {
    List(history::ListArgs),
    Run(Box<run::RunArgs>),
    Due(history::DueArgs),
    Show(history::ShowArgs),
}

/// Where evidence is.
#[derive(Debug, Args)]
struct EvidenceArgs {
    /// Directory of the evidence [default: $QUORATE_EVIDENCE, or in the state directory]
    #[arg(long, value_name = "DIR", hide_short_help = true)]
    evidence: Option<PathBuf>,
}

impl EvidenceArgs {
    fn open_evidence(&self, context: &Context) -> Result<EvidenceStore, Failure> {
        let given = self.evidence.as_ref().map(|dir| context.cwd.join(dir));
        if let Some(dir) =
            self.evidence.clone().or_else(|| context.var("QUORATE_EVIDENCE").map(PathBuf::from))
        {
            super::files::check_destination(&dir, context)?;
        }
        given.or_else(|| default_evidence_dir(context)).map(EvidenceStore::new).ok_or_else(|| {
            Failure::usage("there is no directory for the evidence")
                .hint("give --evidence DIR, or set HOME or XDG_STATE_HOME")
        })
    }
}

/// Names of the systems, for `--backend`.
fn backends() -> PossibleValuesParser {
    PossibleValuesParser::new(BackendKind::ALL.map(BackendKind::name))
}

/// Where evidence is kept when no flag says so.
pub(super) fn default_evidence_dir(context: &Context) -> Option<PathBuf> {
    let named = context.var("QUORATE_EVIDENCE").map(|dir| context.cwd.join(dir));
    named.or_else(|| context.state_dir().map(|dir| dir.join("drills")))
}

pub(super) fn run(verb: &DrillCommand, context: &Context) -> Result<u8, Failure> {
    match verb {
        DrillCommand::List(args) => history::list_drills(args, context),
        DrillCommand::Run(args) => run::run(args, context),
        DrillCommand::Due(args) => history::check_due(args, context),
        DrillCommand::Show(args) => history::show_drill(args, context),
    }
}

fn list_formats() -> String {
    super::list_formats(render::drill::FORMATS.iter().map(|format| (format.name, format.about)))
}

fn formats() -> PossibleValuesParser {
    PossibleValuesParser::new(render::drill::FORMATS.iter().map(|f| PossibleValue::new(f.name).help(f.about)))
}

impl From<DrillError> for Failure {
    fn from(error: DrillError) -> Failure {
        match error {
            DrillError::Lab(error @ LabError::Server(_)) => Failure { kind: FailureKind::Refused, ..Failure::from(error) },
            DrillError::Lab(error) => {
                let ended = matches!(error, LabError::NotReady { .. });
                let failure = Failure::from(error);
                if ended { failure.hint("what was started has been stopped and removed") } else { failure }
            }
            DrillError::Needs { .. } => Failure::refused(error.to_string()),
            DrillError::NoSandbox(_) => Failure::refused(error.to_string())
                .hint("run it as root, or where user namespaces are allowed; it needs `unshare` and `mount` of util-linux")
                .hint(
                    "pass --allow-network only on a machine that cannot reach production: a restored Consul changes \
                     its peers and its Vault",
                ),
            DrillError::Unsuited { .. } => Failure::usage(error.to_string())
                .hint("`quorate drill list` shows the systems of each scenario"),
            DrillError::Evidence { .. } => {
                Failure::failed(error.to_string()).hint("give --evidence a directory that can be written")
            }
            DrillError::Interrupted => {
                Failure::failed("interrupted: the lab was removed, and the drill has no result")
            }
        }
    }
}
