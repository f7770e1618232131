use crate::backend::etcd::EtcdError;
use crate::backend::etcd::recovery::is_unreachable;
use crate::plan::access::RequestError;
use crate::plan::prelude::*;

/// The member answers, belongs to the cluster, and sees a leader.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MemberServes {
    /// Client URL.
    pub endpoint: String,
    /// Hex id.
    pub cluster_id: String,
}

#[async_trait(?Send)]
impl Condition for MemberServes {
    fn describe(&self) -> String {
        format!("{} serves cluster {} and has a leader", self.endpoint, self.cluster_id)
    }

    fn scope(&self) -> Scope<'_> {
        Scope::AnyHost
    }

    fn can_lapse(&self) -> bool {
        true
    }

    fn shell(&self, _: &ScriptContext<'_>) -> String {
        function_call("serves", &[&self.endpoint, &decimal_id(&self.cluster_id)])
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        Ok(match driver.etcd()?.fetch_status(&self.endpoint, Deadline::after(QUERY_TIMEOUT)).await {
            Ok(status) if status.cluster_id != self.cluster_id => {
                CheckResult::No(format!("{} serves cluster {}", self.endpoint, status.cluster_id))
            }
            Ok(status) => met_or(status.leader.is_some(), || "it has no leader".into()),
            Err(trouble) if is_unreachable(&trouble) => CheckResult::No(trouble.to_string()),
            // With users enabled, no client can log in at a learner. Only one that was just added is one, and its directory says of
            // which cluster it is; whether it follows, the leader judges when it is to be promoted.
            Err(trouble) if EtcdError::NotForLearner.is_cause_of(&trouble) => CheckResult::Yes,
            Err(trouble) => {
                CheckResult::Unknown(RequestError::new(&trouble, driver.target.backend).why.to_string())
            }
        })
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        model.serves(&self.endpoint, &self.cluster_id)
    }
}
