//! The scenarios. One file each: what it is, and what happens from the fault to the last check.

mod corrupt_survivor;
mod dead_return;
mod minority_partition;
mod naive_lock;
mod restore;
mod singleton_job;
mod slow_disk;
mod stuck_quorum;

use super::context::DrillContext;
use super::databases::{postgres, redis};
use super::oracle::ClientWrite;
use crate::backend::LocalBoxFuture;
use crate::error::ErrorChain;
use crate::facts::BackendKind;

#[derive(Debug)]
pub struct Scenario {
    pub slug: &'static str,
    /// What happens and what is expected, in sentences.
    pub about: &'static str,
    /// Members by default, and at least.
    pub nodes: usize,
    /// What it needs besides the servers.
    pub needs: &'static [Requirement],
    /// `None` if it has no lab.
    pub(super) run: Option<RunScenario>,
}

impl Scenario {
    /// Returns why the scenario does not apply to this system, or `None` if it applies.
    pub fn unsuited_reason(&self, backend: BackendKind) -> Option<&'static str> {
        super::system::find_system(backend).explain_unsuited(self.slug)
    }

    /// Whether a drill of it proves something only for the cluster that it names.
    pub fn is_about_one_cluster(&self) -> bool {
        self.needs.iter().any(|need| matches!(need, Requirement::Snapshot | Requirement::Cluster))
    }

    /// Members for a drill about a cluster with so many voters.
    pub fn choose_nodes(&self, voters: u64) -> usize {
        const MOST: u64 = 9;
        if self.needs.contains(&Requirement::Snapshot) {
            self.nodes
        } else {
            self.nodes.max(voters.min(MOST) as usize)
        }
    }

    /// The systems that it is for.
    pub fn systems(&self) -> impl Iterator<Item = BackendKind> {
        BackendKind::ALL.into_iter().filter(|backend| self.unsuited_reason(*backend).is_none())
    }
}

/// Runs a scenario and adds the clients' writes to the list. Other results are recorded in the context.
pub(super) type RunScenario =
    for<'a> fn(&'a DrillContext<'a>, &'a mut Vec<ClientWrite>) -> LocalBoxFuture<'a, Result<(), ErrorChain>>;

/// What a scenario can need besides the servers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Requirement {
    /// Network namespaces: root and iproute2.
    Namespaces,
    /// The program strace, and permission to trace the servers.
    Strace,
    /// A snapshot of the user.
    Snapshot,
    /// A cluster of the user that serves.
    Cluster,
    /// PostgreSQL, for drills of locks: the resource that a lock protects.
    Postgres,
    /// Redis or Valkey.
    Redis,
}

impl Requirement {
    /// What the user must have.
    pub fn name(self) -> &'static str {
        match self {
            Requirement::Namespaces => "root, iproute2",
            Requirement::Strace => "strace",
            Requirement::Snapshot => "a snapshot",
            Requirement::Cluster => "your cluster",
            Requirement::Postgres => "postgresql",
            Requirement::Redis => "redis-server",
        }
    }

    /// Whether its programs are installed; the error says what to install. `path`: the user's PATH.
    pub(super) fn find_programs(self, path: Option<&str>) -> Result<(), ErrorChain> {
        match self {
            // The lab looks for iproute2, and the command for the snapshot.
            Requirement::Namespaces | Requirement::Snapshot | Requirement::Cluster => Ok(()),
            Requirement::Strace => slow_disk::find_strace(path).map(drop),
            Requirement::Postgres => postgres::find_programs(path).map(drop),
            Requirement::Redis => redis::find_server(path).map(drop),
        }
    }
}

/// All scenarios, the most important first.
pub const SCENARIOS: &[Scenario] = &[
    stuck_quorum::SCENARIO,
    super::readiness::SCENARIO,
    dead_return::SCENARIO,
    corrupt_survivor::SCENARIO,
    minority_partition::SCENARIO,
    slow_disk::SCENARIO,
    restore::SCENARIO,
    singleton_job::SCENARIO,
    naive_lock::SCENARIO,
];

/// The scenario with this name.
pub fn find_scenario(slug: &str) -> Option<&'static Scenario> {
    SCENARIOS.iter().find(|scenario| scenario.slug == slug)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_fit_into_the_name_of_a_lab() {
        for scenario in SCENARIOS {
            // `drill-`, the slug, a dash and four digits; a lab's name has at most 30 characters.
            assert!(scenario.slug.len() <= 19, "{}", scenario.slug);
            assert!(find_scenario(scenario.slug).is_some_and(|found| found.about == scenario.about));
        }
    }
}
