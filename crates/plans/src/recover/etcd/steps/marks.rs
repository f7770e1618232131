//! The marks of a run: where its journal is, and whose old data is not needed any more.

use super::super::Site;
use super::RecoverySteps;
use crate::plan::Phase;
use crate::plan::run_files::{FINISHED, REJOINED};
use crate::recover::earlier_runs::StartMarker;
use crate::recover::marks::{EndMarker, add_begun_mark, add_over_mark};

impl RecoverySteps<'_> {
    pub(super) fn mark_begun(&mut self) {
        let c = self.chosen;
        let mark = StartMarker {
            run: c.situation.run_id.clone(),
            cluster_id: c.cluster_id.clone(),
            new_cluster_id: c.new_cluster_id.clone(),
            machine: c.situation.machine.clone(),
            journal: c.situation.run_dir.clone(),
        };
        let name = c.seed.member.label();
        add_begun_mark(&mut self.steps, c.seed.site, &name, &mark, c.still_as_planned());
    }

    /// The old data of a member that joined is not needed by this run any more.
    pub(super) fn mark_rejoined(&mut self, name: &str, site: &Site) {
        if site.disk.known().is_none_or(Option::is_some) || site.wal_is_there {
            let mark = EndMarker {
                slug: &format!("mark-{name}-rejoined"),
                phase: Phase::Rejoin,
                suffix: REJOINED,
                why: "It marks the old data as that of a finished recovery.",
            };
            add_over_mark(&mut self.steps, site, self.chosen.run_id(), &mark);
        }
    }

    pub(super) fn mark_finished(&mut self) {
        let c = self.chosen;
        let mark = EndMarker {
            slug: &format!("mark-{}-finished", c.seed.member.label()),
            phase: Phase::Finish,
            suffix: FINISHED,
            why: "Other recoveries, from any machine, see that this one is finished.",
        };
        add_over_mark(&mut self.steps, c.seed.site, c.run_id(), &mark);
    }
}
