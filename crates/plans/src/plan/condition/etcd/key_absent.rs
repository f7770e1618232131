use crate::plan::prelude::*;

/// The key does not exist.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct KeyAbsent {
    /// Client URL.
    pub endpoint: String,
    /// Hex id.
    pub cluster_id: String,
    /// The key.
    pub key: String,
}

#[async_trait(?Send)]
impl Condition for KeyAbsent {
    fn describe(&self) -> String {
        format!("the key {} does not exist", self.key)
    }

    fn shell(&self, _: &ScriptContext<'_>) -> String {
        function_call("key_absent", &[&self.endpoint, &decimal_id(&self.cluster_id), &self.key])
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let deadline = Deadline::after(QUERY_TIMEOUT);
        let version = driver.etcd()?.fetch_key_version(&self.endpoint, &self.key, deadline).await;
        Ok(met_or(version? == 0, || "it exists".into()))
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        !model.key
    }
}
