//! The last look before a server is started: a command of the user, or the time since the plan, may have changed what it will do.

use super::driver::LiveDriver;
use super::service::read_status;
use super::supervisor::Delay;
use super::{AnyOperation, StartService};
use crate::inventory::start::{StartPlace, read_start};
use crate::service::{RunStatus, ServiceManager};
use crate::start::{ExpectedData, StartFault, StartProblem, StartScene, Starter, judge_start};
use crate::transport::Deadline;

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

impl StartProblem {
    /// As a phrase, for the error of a step.
    pub fn describe_harm(&self, name: &str) -> String {
        format!("{name} must not start: {}. {}", self.why, self.instead.trim_end_matches('.'))
    }
}

impl LiveDriver {
    /// What cannot be read does not keep a member down. The start of a container was judged by its plan.
    pub(super) async fn find_harm_of_start(
        &self,
        start: &StartService,
        data: ExpectedData,
    ) -> Option<String> {
        let StartService { host, service } = start;
        if matches!(service.manager, ServiceManager::Container(_)) {
            return None;
        }
        let trace = &service.trace;
        let data_dir = trace.data_dir.as_ref().unwrap_or(&trace.path);
        let declared = self.target.members.iter().find(|(_, member)| {
            member.data_dir.as_ref() == Some(data_dir)
                && member.host.as_ref().is_some_and(|at| at.name() == *host)
        });
        let backend = self.target.backend;
        let place = StartPlace {
            backend,
            service: Some(&service.manager),
            data_dir,
            wal_dir: declared.and_then(|(_, member)| member.wal_dir.as_deref()),
            zoo_cfg: trace.find_zoo_cfg(),
        };
        let facts = read_start(place, self.find_host(host).ok()?, Deadline::after(self.limits.host)).await;
        let starter = Starter::new(declared.map_or(host, |(name, _)| name), &facts, data);
        let judge =
            |scene: &StartScene<'_>| judge_start(&starter, scene).filter(|found| found.fault.is_harmful());
        judge(&StartScene::worst(backend))?;
        if read_status(self, host, service, true).await == Ok(RunStatus::Running) {
            return None;
        }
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
}
