use crate::plan::condition::find_open_port;
use crate::plan::prelude::*;

/// The member does not answer. If it does after its service was stopped, that service is another member's.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MemberSilent {
    /// The member.
    pub member: MemberRef,
}

#[async_trait(?Send)]
impl Condition for MemberSilent {
    fn describe(&self) -> String {
        format!("{} does not answer", self.member.name)
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        // A look at all members waits for the election that the stop may have caused.
        if find_open_port(&driver.target.dialer, std::slice::from_ref(&self.member.endpoint)).await.is_none()
        {
            return Ok(CheckResult::Yes);
        }
        let facts = driver.observe_members().await;
        let answers = self.member.find(&facts.common).is_some_and(|member| member.reachable);
        Ok(met_or(!answers, || "it still answers: its `host` or `service` is that of another server".into()))
    }
}
