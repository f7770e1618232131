use crate::plan::ContainerRef;
use crate::plan::prelude::*;

/// Evicts the pod of a member, or restarts its container. If the member leads, it hands over first.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RestartContainer {
    /// The member.
    pub member: MemberRef,
    /// Members that are preferred as the next leader.
    pub finished: Vec<MemberRef>,
    /// Its pod or container. A later instance is left alone.
    pub container: ContainerRef,
}

#[async_trait(?Send)]
impl Operation for RestartContainer {
    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::Member(&self.member.endpoint)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let ContainerRef { name, instance, .. } = &self.container;
        let platform = self.container.find_platform(driver)?;
        platform.check_restart(name, Deadline::after(driver.limits.host)).await?;
        driver.hand_over_before_stop(&self.member, &self.finished, consent).await?;
        let mut has_waited = false;
        let restart = async || {
            // A budget can take minutes to allow it, and knows nothing of the quorum.
            if std::mem::replace(&mut has_waited, true) {
                let common = driver.observe_same_cluster().await?.common;
                self.member.check_others_have_quorum(&common)?;
            }
            match platform.restart(consent, name, instance, Deadline::after(driver.limits.service)).await {
                Ok(Some(why)) => Err(Delay::Expected(ErrorChain::msg(why))),
                ended => Ok(ended.map(drop)),
            }
        };
        driver.wait_until(restart).await?
    }
}
