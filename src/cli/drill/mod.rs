//! `quorate drill`: recovery drills.

mod progress;
mod run;
mod history;

pub(crate) use history::{DrillDueDocument, DrillListDocument};

use super::Context;
use super::failure::Failure;
use crate::drill::DrillError;
use crate::drill::due;
use crate::drill::evidence::{DrillRecord, EvidenceStore};
use crate::drill::report::DrillVerdict;
use crate::facts::{BackendKind, DrillFacts, LastDrill, Observed};
use crate::lab::LabError;
use crate::render;
use clap::builder::{PossibleValue, PossibleValuesParser};
use clap::{Args, Subcommand};
use std::path::PathBuf;

/// The verbs of `quorate drill`.
#[derive(Debug, Subcommand)]
pub(super) enum DrillCommand {
    List(history::ListArgs),
    Run(run::RunArgs),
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
fn default_evidence_dir(context: &Context) -> Option<PathBuf> {
    let named = context.var("QUORATE_EVIDENCE").map(|dir| context.cwd.join(dir));
    named.or_else(|| context.state_dir().map(|dir| dir.join("drills")))
}

/// The drills of one system in this machine's evidence, for `check`; `None` if there is no evidence.
pub(super) fn observe_drills(backend: BackendKind, context: &Context) -> Option<Observed<DrillFacts>> {
    let dir = default_evidence_dir(context)?;
    let read = EvidenceStore::new(dir.clone()).read_drills(false).map(|shelved| {
        let of = |record: &&DrillRecord| record.report.backend == backend.name();
        let judged = |record: &&DrillRecord| {
            record.report.scenario == due::DEFAULT_SCENARIO && record.report.verdict != DrillVerdict::Invalid
        };
        let last = shelved.records.iter().filter(of).rfind(judged).and_then(|record| {
            let passed = record.report.verdict == DrillVerdict::Pass;
            let began_at = record.report.began_at.parse().ok()?;
            Some(LastDrill { id: record.report.id.clone(), passed, began_at })
        });
        let broken = shelved.breaks.first().map(|broken| match &broken.drill {
            Some(drill) => format!("{drill}: {}", broken.what),
            None => broken.what.clone(),
        });
        let last_id = last.as_ref().map(|last| last.id.as_str());
        if let (None, Some(newer)) =
            (&broken, shelved.find_newer(due::DEFAULT_SCENARIO, backend.name(), last_id))
        {
            return Some(Observed::unknown(newer.describe()));
        }
        let any = broken.is_some() || shelved.records.iter().any(|record| of(&record));
        any.then(|| {
            Observed::Known(DrillFacts {
                dir: dir.display().to_string(),
                scenario: due::DEFAULT_SCENARIO.into(),
                last,
                broken,
            })
        })
    });
    match read {
        Ok(found) => found,
        Err(error) => Some(Observed::unknown(error.to_string())),
    }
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
