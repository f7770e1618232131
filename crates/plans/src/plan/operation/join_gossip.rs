use crate::diagnostic;
use crate::plan::prelude::*;
use std::time::Duration;

/// How long a server that was just started may refuse: with ACLs, until the election is over.
const JOIN_TIMEOUT: Duration = Duration::from_secs(60);

/// Tells a Consul server the gossip address of another one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct JoinGossip {
    /// Client URL of the server that is told.
    pub through: String,
    /// `HOST:PORT` of the other one.
    pub address: String,
}

#[async_trait(?Send)]
impl Operation for JoinGossip {
    fn commands(&self) -> Vec<Vec<String>> {
        vec![to_argv(["consul", "join", &format!("-http-addr={}", self.through), &self.address])]
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::Member(&self.through)]
    }

    /// The other one may have found the cluster by its own settings, and this server may refuse a token that it cannot
    /// check without a leader: what counts is the effect of the step.
    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let consul = driver.consul()?;
        let limit = Deadline::after(JOIN_TIMEOUT);
        while consul
            .join_agent(consent, &self.through, &self.address, Deadline::after(QUERY_TIMEOUT))
            .await
            .is_err()
            && !limit.remaining().is_zero()
        {
            let status = consul.fetch_gossip_status(&self.through, &self.address, limit).await;
            if status.is_ok_and(|status| status == "alive") {
                break;
            }
            diagnostic::pause(POLL_INTERVAL).await;
        }
        Ok(())
    }
}
