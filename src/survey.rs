//! Adds to what the servers said what only this machine knows: data directories, backups, drills, and the environment of servers.

use crate::drill::due;
use crate::drill::evidence::{DrillRecord, EvidenceStore};
use crate::drill::report::DrillVerdict;
use crate::facts::{BackendKind, DrillFacts, Facts, LastDrill, Observed};
use crate::inventory::data_dir::observe_data_dirs;
use crate::inventory::environment::LocalEnvironments;
use crate::offline::ClusterOrigin;
use crate::snapshot::backups::observe_backups;
use crate::target::Target;
use jiff::Timestamp;
use std::path::{Path, PathBuf};

pub struct Survey {
    environments: LocalEnvironments,
    machine: String,
    evidence_dir: Option<PathBuf>,
    now: Timestamp,
}

impl Survey {
    /// Call it before the servers are asked: processes are listed meanwhile.
    pub fn start(
        targets: &[Target],
        machine: String,
        evidence_dir: Option<PathBuf>,
        now: Timestamp,
    ) -> std::io::Result<Survey> {
        Ok(Survey { environments: LocalEnvironments::start_listing(targets)?, machine, evidence_dir, now })
    }

    pub fn complete(&mut self, target: &Target, facts: &mut Facts) {
        observe_data_dirs(target, facts);
        let cluster = ClusterOrigin::from_facts(facts, &self.machine);
        facts.common.backups = observe_backups(target, &cluster, self.now);
        facts.common.drills =
            self.evidence_dir.as_deref().and_then(|dir| observe_drills(facts.common.backend, dir));
        self.environments.observe(facts);
    }
}

/// The drills of one system in this machine's evidence; `None` if there is no evidence.
fn observe_drills(backend: BackendKind, dir: &Path) -> Option<Observed<DrillFacts>> {
    let read = EvidenceStore::new(dir.to_owned()).read_drills(false).map(|shelved| {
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
