//! The trial as the restore drill runs it. The drill supplies the server, so that a user can keep it and test it, and the drill may
//! know nothing of the cluster.

use super::TrialReport;
use crate::backend::open_backend;
use crate::facts::{BackendKind, Facts, FileFacts};
use crate::failure::Failure;
use crate::hazard::{Hazard, HazardName};
use crate::host::{HOST_TIMEOUT, Hosts};
use crate::lab::{LabEntry, LabHome};
use crate::plan::runs::RunDirs;
use crate::quorum::list_serving_voters;
use crate::recover::given_backup::ReadBackup;
use crate::recover::observe::{SeenCluster, complete_situation};
use crate::recover::planning::{OperatorInput, QUERY_TIMEOUT, Surroundings};
use crate::recover::readiness::Obstacle;
use crate::recover::situation::Situation;
use crate::site::gather::{self, FileReading};
use crate::target::Target;
use crate::transport::Deadline;
use std::collections::BTreeMap;
use std::path::Path;

/// A lab of one member with TLS, which has served without data.
pub struct TrialLab<'a> {
    pub entry: &'a LabEntry,
    pub home: &'a LabHome<'a>,
    pub target: &'a Target,
    pub program: &'a Path,
    pub version: &'a str,
    /// Whether the target of the trial has the login that a recovery would use.
    pub has_login: bool,
    pub end_phase: &'a dyn Fn(TrialPhase) -> std::io::Result<()>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TrialPhase {
    /// Puts the data in place. A server that reads it from its disk is started afterwards.
    Restore,
    /// Ends with the first answer to a write.
    Serve,
}

pub struct DrilledBackup {
    read: ReadBackup,
    pub files: FileFacts,
}

impl DrilledBackup {
    /// Refuses the files that a recovery refuses.
    pub fn read(
        path: &Path,
        backend: BackendKind,
        here: &Surroundings<'_>,
    ) -> Result<DrilledBackup, Failure> {
        let read = ReadBackup::read(path, backend, false, here)?;
        let files = read.describe_whole()?.ok_or_else(|| Failure::failed("no backup was read"))?;
        Ok(DrilledBackup { read, files })
    }

    /// Reads the settings of the members from their hosts, unless the cluster was not asked, or a helper would have to be started
    /// for a container. No data of a member is read.
    pub async fn observe(
        &self,
        target: &Target,
        facts: Option<&Facts>,
        here: &Surroundings<'_>,
    ) -> Result<Situation, Failure> {
        let (now, hosts) = ((here.clock)(), Hosts::for_one_look(HOST_TIMEOUT));
        let sites = match facts.is_some() && target.containers.is_none() {
            true => gather::inspect_sites(&hosts, target.backend, &target.members, FileReading::None).await,
            false => BTreeMap::new(),
        };
        let facts = facts.cloned().unwrap_or_else(|| Facts::from_files(&self.files, now));
        let seen = SeenCluster { now, facts, sites, copies: BTreeMap::new() };
        // With this, no data is read.
        let operator = OperatorInput { replaces_data: true, ..OperatorInput::default() };
        let run_dirs = RunDirs::in_state_dir(here.state_dir.clone())?;
        let situation = complete_situation(seen, target, operator, &hosts, None, &run_dirs, here).await?;
        Ok(self.read.add_to(Situation { replaces_data: false, ..situation }))
    }
}

impl TrialLab<'_> {
    /// Whether a member accepts the login of the target for a recovery. That of a machine for drills often may only read.
    pub async fn may_recover(target: &Target, facts: &Facts) -> bool {
        let serving = list_serving_voters(&facts.common).filter(|voter| voter.reachable);
        let endpoint = serving.filter_map(|voter| voter.endpoint.as_ref()).next();
        let Some((backend, endpoint)) = open_backend(target).ok().zip(endpoint) else { return false };
        let deadline = Deadline::after(target.extend_timeout(QUERY_TIMEOUT));
        backend.check_recovery_login(endpoint, deadline).await.is_ok()
    }
}

impl TrialReport {
    /// What would stop the recovery of a cluster that is down. `secrets` has the keys of Kubernetes.
    pub fn list_obstacles(&self) -> impl Iterator<Item = Obstacle> {
        let stops = |hazard: &&Hazard| {
            !matches!(hazard.name(), HazardName::UnprovenBackup | HazardName::UnreadableSecrets)
        };
        self.defects.iter().filter(stops).map(Obstacle::from_defect)
    }

    /// With the doubts that do not stop such a recovery.
    pub fn list_notes(&self) -> impl Iterator<Item = String> {
        let doubts = self.defects.iter().filter(|hazard| hazard.name() == HazardName::UnprovenBackup);
        self.notes.iter().cloned().chain(doubts.map(super::describe_doubt))
    }
}
