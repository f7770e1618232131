//! The backup with which a recovery ends, and what its rollback does with it.

use super::save::{SaveRequest, locate_backups, save_cluster};
use crate::advice::{Advice, QuorateCommand};
use crate::cli::Context;
use crate::consent::Consent;
use crate::failure::Failure;
use crate::plan::Plan;
use crate::plan::journal::{JournalLine, JournalRecord};
use crate::repository::{Access, Repository};
use crate::snapshot::sanitise_name;
use crate::target::Target;
use std::path::Path;
use std::time::Duration;

/// For one request: the store may have been lost with the cluster, and the operator waits for the end of the run.
const STORE_TIMEOUT: Duration = Duration::from_secs(10);

/// `sanitise_name` cuts a name after 100 characters, and the id of the run must stay whole.
const MAX_CLUSTER_CHARS: usize = 70;

/// One line for the user, not yet escaped; empty if the cluster has no place for backups. A failure is no failure of the run.
pub(in crate::cli) fn settle_backup(
    (plan, lines): (&Plan, &[JournalLine]),
    target: &Target,
    consent: &Consent,
    context: &Context,
) -> String {
    let was_finished = lines.iter().any(|line| line.record == JournalRecord::Finished);
    let Some(place) = target.snapshots.as_deref().filter(|_| plan.purpose.is_recovery() && was_finished)
    else {
        return String::new();
    };
    let stem = name_backup(plan);
    let access = Access { time_limit: Some(STORE_TIMEOUT), ..context.repository_access() };
    let is_undone =
        crate::plan::journal::find_end(lines).is_some_and(|end| end.record == JournalRecord::RolledBack);
    let line = match is_undone {
        true => set_backups_aside(place, &stem, &access, consent, context).unwrap_or_else(|failure| {
            let (place, why) = (place.display(), failure.message);
            Some(format!(
                "Move {stem}-* out of {place}: it is a backup of the cluster that was rolled back ({why})."
            ))
        }),
        false => Some(save_backup(place, &stem, target, context).unwrap_or_else(|failure| {
            let words = format!("The recovered cluster has no backup yet: {}. Save one: ", failure.message);
            context.phrase_advice(&Advice::offer(words, QuorateCommand::new("backup")), target)
        })),
    };
    line.map(|line| line + "\n").unwrap_or_default()
}

/// By this start of its name, a rollback finds the file from any machine. In capitals, the id sorts like the time in other names.
fn name_backup(plan: &Plan) -> String {
    let cluster: String = sanitise_name(&plan.cluster).chars().take(MAX_CLUSTER_CHARS).collect();
    format!("{cluster}-{}", plan.run_id.to_uppercase())
}

fn save_backup(place: &Path, stem: &str, target: &Target, context: &Context) -> Result<String, Failure> {
    let request = SaveRequest::for_recovery(stem, target);
    let (report, saved) = save_cluster(target, &locate_backups(place), &request, context)?;
    saved?;
    let paths: Vec<&str> = report.snapshots.iter().map(|saved| saved.path.as_str()).collect();
    Ok(format!("Backup: {}", paths.join(", ")))
}

/// The backup is ahead of the cluster that the rollback has brought back, so `check` and the next recovery would take it for the newest
/// data. It has no write of a client: those forbid the rollback.
fn set_backups_aside(
    place: &Path,
    stem: &str,
    access: &Access,
    consent: &Consent,
    context: &Context,
) -> Result<Option<String>, Failure> {
    if !crate::repository::is_bucket(place) && !place.exists() {
        return Ok(None);
    }
    let repository = Repository::open(place, access)?;
    let store = repository.read_snapshots(context.now())?;
    let own = store.kept.iter().filter(|kept| kept.manifest.is_some() && kept.file.starts_with(stem));
    let moved: Vec<String> =
        own.map(|kept| repository.set_snapshot_aside(consent, &kept.file)).collect::<Result<_, _>>()?;
    Ok((!moved.is_empty())
        .then(|| format!("The backup of the recovered cluster is moved to {}", moved.join(", "))))
}
