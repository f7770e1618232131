use super::etcdctl;
use crate::plan::prelude::*;

/// Removes the key that this run wrote.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DeleteKey {
    /// Client URL.
    pub endpoint: String,
    /// Hex id.
    pub cluster_id: String,
    /// The key.
    pub key: String,
}

#[async_trait(?Send)]
impl Operation for DeleteKey {
    fn commands(&self) -> Vec<Vec<String>> {
        vec![etcdctl(&self.endpoint, &["del", &self.key])]
    }

    fn shell(&self, _: &str) -> Option<Vec<String>> {
        let cluster = decimal_id(&self.cluster_id);
        Some(vec![function_call("delete_key", &[&self.endpoint, &cluster, &self.key])])
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::Member(&self.endpoint)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        driver.check_cluster_id(&self.endpoint, &self.cluster_id).await?;
        let deadline = Deadline::after(QUERY_TIMEOUT);
        driver
            .etcd()?
            .delete_key(consent, &self.endpoint, &self.key, deadline)
            .await
            .map_err(ErrorChain::from)
    }

    #[cfg(test)]
    fn simulate(&self, model: &mut ModelState) -> Result<(), ErrorChain> {
        model.key = false;
        Ok(())
    }
}
