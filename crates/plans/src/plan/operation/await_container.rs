use crate::plan::ContainerRef;
use crate::plan::member_ref::CatchUp;
use crate::plan::prelude::*;

/// Waits until a member serves in its new pod or container, has caught up, and is ready.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AwaitContainer {
    /// The member.
    pub member: MemberRef,
    /// The old one. The wait ends early if its successor fails.
    pub container: ContainerRef,
}

#[async_trait(?Send)]
impl Operation for AwaitContainer {
    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::Member(&self.member.endpoint)]
    }

    async fn apply(&self, driver: &LiveDriver, _: &Consent) -> Result<(), ErrorChain> {
        let mut catch_up = CatchUp::default();
        let look = async || {
            let now = self.container.read_instance(driver).await.map_err(Delay::Expected)?;
            let state = format!("{} is {}", self.container.name, now.state);
            match self.container.is_replaced_by(&now) {
                // Until then, an entry script may run a server of its own, which it stops again.
                true if now.is_running && !now.is_ready => {
                    // A sealed server is not ready either, and the operator has to be told.
                    if driver.target.backend.profile().members.starts_sealed {
                        catch_up.check(&driver.observe_same_cluster().await?, &self.member)?;
                    }
                    Err(Delay::Expected(format_err!("{} runs, but is not ready yet", self.container.name)))
                }
                true if now.is_running => catch_up.check(&driver.observe_same_cluster().await?, &self.member),
                true if now.has_failed => {
                    Err(Delay::Surprise(ErrorChain::msg(state).advise("see `quorate check`")))
                }
                _ => Err(Delay::Expected(ErrorChain::msg(state))),
            }
        };
        driver.wait_until(look).await.with_context(|| format!("{} has not come back", self.member.name))
    }
}
