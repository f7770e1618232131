use super::etcdctl;
use crate::plan::condition::find_leftover_alarms;
use crate::plan::prelude::*;

/// Disarms alarms of members that do not exist any more.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DisarmLeftovers {
    /// Client URL.
    pub endpoint: String,
    /// Hex id.
    pub cluster_id: String,
}

#[async_trait(?Send)]
impl Operation for DisarmLeftovers {
    fn commands(&self) -> Vec<Vec<String>> {
        vec![etcdctl(&self.endpoint, &["alarm", "disarm"])]
    }

    fn shell(&self, _: &str) -> Option<Vec<String>> {
        Some(vec![function_call("disarm_leftovers", &[&self.endpoint, &decimal_id(&self.cluster_id)])])
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::Member(&self.endpoint)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        driver.check_cluster_id(&self.endpoint, &self.cluster_id).await?;
        let deadline = Deadline::after(QUERY_TIMEOUT);
        for member in find_leftover_alarms(driver, &self.endpoint).await? {
            driver.etcd()?.disarm_alarms(consent, &self.endpoint, &member, deadline).await?;
        }
        Ok(())
    }
}
