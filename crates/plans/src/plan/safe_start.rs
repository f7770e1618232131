//! The last look before a server is started: a command of the user, or the time since the plan, may have changed what it will do.

use super::driver::LiveDriver;
use super::later_history::compare_history;
use super::service::read_status;
use super::shared::{RunAtMember, find_runs_at, open_store};
use super::supervisor::Delay;
use super::{AnyOperation, StartService, journal};
use crate::discovery::ServiceStart;
use crate::discovery::start::{StartPlace, Validation, read_start};
use crate::error::ErrorChain;
use crate::host::Host;
use crate::service::{RunStatus, ServiceManager};
use crate::start::{ExpectedData, StartFault, StartScene, Starter, judge_start, judge_unread_history};
use crate::transport::Deadline;

use std::path::Path;

impl AnyOperation {
    /// The service that it starts on the files that are there, if that does not run.
    pub fn find_start(&self) -> Option<&StartService> {
        match self {
            AnyOperation::StartService(start) => Some(start),
            AnyOperation::AwaitMember(wait) => Some(&wait.started),
            AnyOperation::PromoteJoiner(promote) => Some(&promote.started),
            _ => None,
        }
    }
}

impl LiveDriver {
    /// What cannot be read does not keep a member down, unless the others serve without it and may have another history. The start
    /// of a container was judged by its plan.
    pub(super) async fn find_harm_of_start(
        &self,
        start: &StartService,
        data: ExpectedData,
    ) -> Option<ErrorChain> {
        let StartService { host, service, .. } = start;
        if matches!(service.manager, ServiceManager::Container(_))
            || read_status(self, host, service, true).await == Ok(RunStatus::Running)
        {
            return None;
        }
        let trace = &service.trace;
        let data_dir = trace.data_dir.as_ref().unwrap_or(&trace.path);
        let declared = self.target.members.iter().find(|(_, member)| {
            member.data_dir.as_ref() == Some(data_dir)
                && member.host.as_ref().is_some_and(|at| at.name() == *host)
        });
        let backend = self.target.backend;
        let (machine, deadline) = (self.find_host(host).ok()?, Deadline::after(self.limits.host));
        let place = StartPlace {
            service: &ServiceStart::read(backend, Some(&service.manager), machine, deadline).await,
            data_dir,
            wal_dir: declared.and_then(|(_, member)| member.wal_dir.as_deref()),
            seen_settings: Some(&trace.path),
            process: None,
            validation: Validation::Skipped,
        };
        let name = declared.map_or(host, |(name, _)| name);
        let mut facts = read_start(place, machine, deadline).await;
        // The rollback of a recovery puts back what ran together before.
        if data == ExpectedData::Own {
            facts.recovery = self.find_open_recovery(machine, data_dir, deadline).await;
            // A member that this process has stopped was serving with the others a moment ago.
            if self.last_stopped.borrow().as_ref() != Some(service) && facts.has_data.known() == Some(&true) {
                // The session of this look is in the log of a ZooKeeper ensemble that no client has used yet.
                let cluster = self.observe_quorum().await;
                let deadline = Deadline::after(self.limits.host);
                compare_history(&mut facts, name, &cluster, &self.target, &self.machines, deadline).await;
                if let Some(problem) = judge_unread_history(name, &facts, &cluster.common) {
                    return Some(problem.describe_harm(name));
                }
            }
        }
        let starter = Starter::new(name, &facts, data);
        let judge =
            |scene: &StartScene<'_>| judge_start(&starter, scene).filter(|found| found.fault.is_harmful());
        judge(&StartScene::worst(backend))?;
        let look = async || {
            let cluster = self.observe_members().await;
            let found = judge(&StartScene::around(starter.name, &cluster.common));
            match found.map(|found| (found.fault, found.describe_harm(starter.name))) {
                // The others may be in an election.
                Some((StartFault::Outvotes, why)) => Err(Delay::Surprise(why)),
                found => Ok(found.map(|(_, why)| why)),
            }
        };
        match self.supervisor() {
            Ok(_) => self.wait_until(look).await.unwrap_or_else(Some),
            Err(_) => look().await.unwrap_or_else(|delay| Some(delay.into_reason())),
        }
    }

    /// One host can have missed the end of a run, so the others are asked too if it shows one.
    async fn find_open_recovery(
        &self,
        host: &dyn Host,
        data_dir: &Path,
        deadline: Deadline,
    ) -> Option<String> {
        let here = find_runs_at(host, data_dir, deadline).await.ok()?;
        let is_open = |at: &RunAtMember| {
            at.last.as_ref().is_some_and(|(entry, _)| {
                entry.purpose.is_recovery() && !journal::is_over(&entry.list_lines())
            })
        };
        here.values().find(|at| is_open(at) && !at.files.is_over())?;
        let all = open_store(&self.target, &self.machines, None).read_runs(deadline).await;
        all.into_iter()
            .rfind(|run| run.entry.purpose.is_recovery() && !run.is_over())
            .map(|run| run.entry.run)
    }
}
