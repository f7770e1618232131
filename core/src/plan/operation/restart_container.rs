use crate::plan::ContainerRef;
use crate::plan::prelude::*;

/// Deletes the pod of a member, or restarts its container. If the member leads, it hands over first.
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

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), String> {
        let ContainerRef { name, instance, .. } = &self.container;
        let platform = self.container.find_platform(driver)?;
        platform.check_restart(name, Deadline::after(driver.limits.host)).await?;
        driver.hand_over_before_stop(&self.member, &self.finished, consent).await?;
        platform.restart(consent, name, instance, Deadline::after(driver.limits.service)).await
    }
}
