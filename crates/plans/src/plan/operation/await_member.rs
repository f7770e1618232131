use super::StartService;
use crate::plan::member_ref::CatchUp;
use crate::plan::prelude::*;
use crate::plan::service::read_status;
use crate::service::RunStatus;

/// Waits until a member that was started serves and has caught up.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AwaitMember {
    /// The member.
    pub member: MemberRef,
    /// Its service: it is started if it does not run, and the wait ends early if it does not stay so.
    pub started: StartService,
}

#[async_trait(?Send)]
impl Operation for AwaitMember {
    fn resources(&self) -> Vec<Resource<'_>> {
        self.started.resources()
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        // After a repair, its service manager may have given up on it.
        self.started.apply(driver, consent).await?;
        let mut catch_up = CatchUp::default();
        let look = async || {
            let Err(delay) = catch_up.check(&driver.observe_same_cluster().await?, &self.member) else {
                return Ok(());
            };
            self.started.check_runs(driver).await.and(Err(delay))
        };
        driver.wait_until(look).await.with_context(|| format!("{} has not come back", self.member.name))
    }
}

impl StartService {
    pub(super) async fn check_runs(&self, driver: &LiveDriver) -> Result<(), Delay> {
        match read_status(driver, &self.host, &self.service, true).await.map_err(Delay::Surprise)? {
            RunStatus::Running => Ok(()),
            other => {
                let service = self.service.manager.kind().describe();
                let look = crate::advice::advice!(
                    "see the log of {service} on {host}, or `quorate check`",
                    service,
                    host = self.host
                );
                Err(Delay::Surprise(format_err!("{other}").advise(look)))
            }
        }
    }
}
