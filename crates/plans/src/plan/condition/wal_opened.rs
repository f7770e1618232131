use crate::facts::ConsulLogStore;
use crate::plan::consul_log::{find_log_store, list_segments};
use crate::plan::prelude::*;

/// A Consul server has opened the WAL that a recovery gave it. One that prefers BoltDB ignores the term in it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct WalOpened {
    /// One of the plan's hosts.
    pub host: String,
    /// The server's directory `raft`.
    pub raft_dir: PathBuf,
}

#[async_trait(?Send)]
impl Condition for WalOpened {
    fn describe(&self) -> String {
        format!("the server uses the WAL in {}", self.raft_dir.display())
    }

    fn scope(&self) -> Scope<'_> {
        Scope::Path(&self.host, &self.raft_dir)
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let host = driver.find_host(&self.host)?;
        if find_log_store(host, &self.raft_dir).await? == Some(ConsulLogStore::BoltDb) {
            return Ok(CheckResult::No(
                "it has created a raft.db instead. Roll back, give it the version and the `raft_logstore` setting of a \
                 server that uses the WAL, and make a new plan"
                    .to_owned(),
            ));
        }
        let has_segment = !list_segments(host, &self.raft_dir).await?.is_empty();
        Ok(met_or(has_segment, || "it has not opened its log yet".to_owned()))
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        model.running.iter().any(|dir| self.raft_dir.starts_with(dir))
    }
}
