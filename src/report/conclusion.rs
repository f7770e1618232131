//! How a run of `check`, `diagnose` or `merge` ends. The last line and the exit code both come from one `Conclusion`.

use super::{CheckReport, ClusterReport};
use crate::checks::ClusterVerdict;
use crate::config::values::FailOn;

/// Who acts on the exit code.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Caller {
    /// A script or a pipeline, which a warning fails only with `--fail-on warning`.
    Gate,
    /// Nagios and its relatives, which have a state of their own for a warning.
    Monitor,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Conclusion {
    /// The first word of the last line.
    pub verdict: ClusterVerdict,
    /// Whether the verdict reaches `fail_on`.
    pub fails: bool,
}

impl Conclusion {
    /// The verdict that the exit code stands for.
    pub fn signalled_verdict(self) -> ClusterVerdict {
        if self.fails { self.verdict } else { ClusterVerdict::Ok }
    }

    pub fn exit_code(self) -> u8 {
        self.signalled_verdict().code()
    }

    /// Whether only `fail_on = never` keeps the run from failing.
    pub fn is_silenced(self) -> bool {
        !self.fails && FailOn::Critical.is_reached_by(self.verdict)
    }
}

impl ClusterReport {
    pub fn conclude(&self, caller: Caller) -> Conclusion {
        let fail_on = match (self.find_fail_on(), caller) {
            (FailOn::Critical, Caller::Monitor) => FailOn::Warning,
            (fail_on, _) => fail_on,
        };
        Conclusion { verdict: self.outcome, fails: fail_on.is_reached_by(self.outcome) }
    }

    pub fn fails_gate(&self) -> bool {
        self.conclude(Caller::Gate).fails
    }
}

impl CheckReport {
    /// The worst cluster that fails by its own setting decides, or else the worst of all. A shard can have no cluster.
    pub fn conclude(&self, caller: Caller) -> Conclusion {
        let conclusions = self.clusters.iter().map(|cluster| cluster.conclude(caller));
        let worst = conclusions.max_by_key(|conclusion| (conclusion.fails, conclusion.verdict));
        worst.unwrap_or(Conclusion { verdict: ClusterVerdict::Ok, fails: false })
    }
}
