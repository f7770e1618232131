//! What the evidence of this machine says about one cluster, for `check`.

use super::due::DEFAULT_SCENARIO;
use super::evidence::StoredDrills;
use super::report::{DrillReport, DrillVerdict};
use crate::facts::{DrillFacts, Facts, LastDrill, Observed};
use std::path::Path;

const RESTORE: &str = "restore";

/// `None` if no recovery of its system and no restore of its backups was drilled here: that may be done on another machine.
pub fn describe_drills(shelved: &StoredDrills, dir: &Path, facts: &Facts) -> Option<Observed<DrillFacts>> {
    let backend = facts.common.backend.name();
    let find_last = |scenario: &str, counts: &dyn Fn(&DrillReport) -> bool| {
        let report = shelved.records.iter().map(|record| &record.report).rfind(|report| {
            report.backend == backend
                && report.scenario == scenario
                && report.verdict != DrillVerdict::Invalid
                && counts(report)
        })?;
        let passed = report.verdict == DrillVerdict::Pass;
        Some(LastDrill { id: report.id.clone(), passed, began_at: report.began_at.parse().ok()? })
    };
    let recovery = find_last(DEFAULT_SCENARIO, &|_| true);
    let restore = find_last(RESTORE, &|report| has_own_backup(report, facts));
    let broken = shelved.breaks.first().map(|broken| match &broken.drill {
        Some(drill) => format!("{drill}: {}", broken.what),
        None => broken.what.clone(),
    });
    let newer = shelved.find_newer(DEFAULT_SCENARIO, backend, recovery.as_ref().map(|last| last.id.as_str()));
    if let Some(newer) = newer.filter(|_| broken.is_none()) {
        return Some(Observed::unknown(newer.describe()));
    }
    let scenario = if recovery.is_none() && restore.is_some() { RESTORE } else { DEFAULT_SCENARIO };
    let (last, failed_restore) = (recovery.or(restore.clone()), restore.filter(|drill| !drill.passed));
    let dir = dir.display().to_string();
    (last.is_some() || broken.is_some())
        .then(|| Observed::Known(DrillFacts { dir, scenario: scenario.into(), last, failed_restore, broken }))
}

/// A drill that was given only a file names no cluster.
fn has_own_backup(report: &DrillReport, facts: &Facts) -> bool {
    let newest = facts.common.backups.as_ref().and_then(|backups| backups.known()?.newest.as_ref());
    match (&report.cluster, &report.backup) {
        (Some(cluster), _) => cluster.name == facts.cluster,
        (None, Some(backup)) => newest.is_some_and(|newest| Path::new(&backup.name).ends_with(&newest.file)),
        (None, None) => false,
    }
}
