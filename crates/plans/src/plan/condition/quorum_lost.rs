use crate::plan::prelude::*;
use crate::quorum::QuorumState;

/// The cluster has no quorum, as its members and their addresses show.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct QuorumLost {}

#[async_trait(?Send)]
impl Condition for QuorumLost {
    fn describe(&self) -> String {
        "the cluster has no quorum".to_owned()
    }

    fn scope(&self) -> Scope<'_> {
        Scope::AnyHost
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let quorum = driver.assess_quorum().await;
        Ok(match quorum.state {
            QuorumState::Lost => CheckResult::Yes,
            QuorumState::Unknown => CheckResult::Unknown(quorum.why),
            QuorumState::Healthy | QuorumState::Degraded | QuorumState::AtRisk => {
                CheckResult::No(format!("it has one: {}", quorum.why))
            }
        })
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        model.list_quorums().is_empty()
    }
}
