use crate::backend::etcd::recovery::is_unreachable;
use crate::plan::prelude::*;
use futures_util::future::join_all;

/// So many voters, all of them answering with one leader.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ClusterWhole {
    /// Client URLs.
    pub endpoints: Vec<String>,
    /// Hex id.
    pub cluster_id: String,
    /// How many.
    pub voters: usize,
}

#[async_trait(?Send)]
impl Condition for ClusterWhole {
    fn describe(&self) -> String {
        format!("all {} voters of cluster {} answer and have the same leader", self.voters, self.cluster_id)
    }

    fn scope(&self) -> Scope<'_> {
        Scope::AnyHost
    }

    fn shell(&self, _: &ScriptContext<'_>) -> String {
        let cluster = decimal_id(&self.cluster_id);
        let voters = self.voters.to_string();
        function_call("whole", &chain_words(&[&cluster, &voters], &self.endpoints))
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let etcd = driver.etcd()?;
        let deadline = Deadline::after(QUERY_TIMEOUT);
        let asked = self.endpoints.iter().map(|url| etcd.fetch_status(url, deadline));
        let mut leaders = Vec::new();
        for (url, answer) in self.endpoints.iter().zip(join_all(asked).await) {
            match answer {
                Ok(status) if status.cluster_id == self.cluster_id && !status.learner => {
                    leaders.push(status.leader)
                }
                Ok(_) => return Ok(CheckResult::No(format!("{url} is not one of its voters"))),
                Err(trouble) if is_unreachable(&trouble) => {
                    return Ok(CheckResult::No(format!("{url}: {trouble}")));
                }
                Err(trouble) => return Ok(CheckResult::Unknown(format!("{url}: {trouble}"))),
            }
        }
        leaders.dedup();
        let agree = self.endpoints.len() == self.voters && matches!(leaders.as_slice(), [Some(_)]);
        Ok(met_or(agree, || "the members report different leaders".into()))
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        self.endpoints.iter().all(|url| model.serves(url, &self.cluster_id))
            && model.listed.values().all(|vote| *vote)
    }
}
