//! The backup with which a recovery ends, and what its rollback does with it.

use super::save::{SaveRequest, locate_backups, save_cluster};
use crate::advice::{Advice, HostCommand, QuorateCommand};
use crate::cli::Context;
use crate::consent::Consent;
use crate::failure::Failure;
use crate::plan::Plan;
use crate::plan::journal::{JournalLine, JournalRecord, find_end, list_lost_members};
use crate::quote::command_line;
use crate::repository::{Access, Repository, UndoneRecovery, is_bucket};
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
    plan: &Plan,
    lines: &[JournalLine],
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
    let rollback = find_end(lines).filter(|end| end.record == JournalRecord::RolledBack);
    let line = match rollback.map(|end| UndoneRecovery { stem: &stem, period: plan.made_at..=end.time, has_lost_members: !list_lost_members(lines).is_empty() }) {
        Some(undone) => set_backups_aside(place, &undone, &access, consent, context).unwrap_or_else(|failure| {
            let (place, why) = (place.display(), failure.to_string());
            Some(format!(
                "Move {stem}-* out of {place}: it is a backup of the cluster that was rolled back ({why})."
            ))
        }),
        None => Some(save_backup(place, &stem, target, context).unwrap_or_else(|failure| {
            let words = format!("The recovered cluster has no backup yet: {}. ", failure);
            let advice = match is_bucket(place) || place.exists() {
                true => Advice::offer(words + "Save one: ", QuorateCommand::new("backup")),
                false => Advice::offer(words + "Mount it, or create it: ", create_directory(place, context))
                    .say(". Then save one: ")
                    .then(QuorateCommand::new("backup")),
            };
            context.phrase_advice(&advice, target)
        })),
    };
    line.map(|line| line + "\n").unwrap_or_default()
}

/// quorate does not create it: a missing directory is often a volume that is not mounted, with the earlier backups on it.
fn create_directory(place: &Path, context: &Context) -> HostCommand {
    let line = command_line("mkdir -p -m 700", &[&place.display().to_string()]);
    HostCommand { host: context.host_name(), as_root: false, line }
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

fn set_backups_aside(
    place: &Path,
    undone: &UndoneRecovery<'_>,
    access: &Access,
    consent: &Consent,
    context: &Context,
) -> Result<Option<String>, Failure> {
    if !is_bucket(place) && !place.exists() {
        return Ok(None);
    }
    let moved = Repository::open(place, access)?.set_undone_aside(consent, undone, context.now())?;
    Ok((!moved.is_empty())
        .then(|| format!("The backups of the recovered cluster are moved to {}", moved.join(", "))))
}
