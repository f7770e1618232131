use crate::plan::prelude::*;

/// A Consul server knows another one as alive.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct InGossip {
    /// Client URL of the server that is asked.
    pub through: String,
    /// Gossip address of the other one, `HOST:PORT`.
    pub address: String,
}

#[async_trait(?Send)]
impl Condition for InGossip {
    fn describe(&self) -> String {
        format!("{} knows the server at {} as alive", self.through, self.address)
    }

    fn scope(&self) -> Scope<'_> {
        Scope::AnyHost
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let deadline = Deadline::after(QUERY_TIMEOUT);
        let status = driver.consul()?.fetch_gossip_status(&self.through, &self.address, deadline).await;
        let status = status?;
        Ok(met_or(status == "alive", || format!("it is {status} there")))
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        [&self.through, &self.address].iter().all(|url| model.served_cluster(url).is_some())
    }
}
