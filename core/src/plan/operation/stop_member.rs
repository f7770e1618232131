use super::StopService;
use crate::facts::BackendKind;
use crate::plan::prelude::*;

/// Stops a member that serves, and keeps it from starting. If it leads, it hands over first.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StopMember {
    /// The member.
    pub member: MemberRef,
    /// Members that are preferred as the next leader.
    pub finished: Vec<MemberRef>,
    /// Its service.
    pub stop: StopService,
}

#[async_trait(?Send)]
impl Operation for StopMember {
    fn commands(&self) -> Vec<Vec<String>> {
        self.stop.commands()
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        self.stop.resources()
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), String> {
        match (driver.hand_over(&self.member, &self.finished, consent).await, driver.backend().kind()) {
            (Ok(()), _) => {}
            // etcd lets only root ask for it, and hands over by itself when it is stopped.
            (Err(why), BackendKind::Etcd)
                if why.contains("permission-denied") || why.contains("unauthenticated") =>
            {
                driver.supervisor()?.notify(&format!("{why}; it does so when it stops"));
            }
            (Err(why), BackendKind::Etcd | BackendKind::Zookeeper | BackendKind::Consul) => return Err(why),
        }
        self.stop.apply(driver, consent).await
    }

    async fn is_idle(&self, driver: &LiveDriver) -> Result<CheckResult, String> {
        self.stop.is_idle(driver).await
    }
}
