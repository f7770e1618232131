use crate::plan::prelude::*;

/// A member with this peer URL is in the list of the cluster; a voter, when `voter`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MemberListed {
    /// Client URL of the member that is asked.
    pub through: String,
    /// Hex id.
    pub cluster_id: String,
    /// Peer URL of the member.
    pub peer_url: String,
    /// Whether it must have a vote.
    pub voter: bool,
}

#[async_trait(?Send)]
impl Condition for MemberListed {
    fn describe(&self) -> String {
        let role = if self.voter { "a voter" } else { "a member" };
        format!("{} is {role} of cluster {}", self.peer_url, self.cluster_id)
    }

    fn scope(&self) -> Scope<'_> {
        Scope::AnyHost
    }

    fn shell(&self, _: &ScriptContext<'_>) -> String {
        let role = if self.voter { "voter" } else { "any" };
        function_call("listed", &[&self.through, &decimal_id(&self.cluster_id), &self.peer_url, role])
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let deadline = Deadline::after(QUERY_TIMEOUT);
        let (cluster, members) = driver.etcd()?.fetch_members(&self.through, deadline).await?;
        if cluster != self.cluster_id {
            return Ok(CheckResult::No(format!("{} belongs to cluster {cluster}", self.through)));
        }
        Ok(match members.iter().find(|member| member.peer_urls.contains(&self.peer_url)) {
            None => CheckResult::No("it is not in the list".into()),
            Some(member) => met_or(!self.voter || !member.learner, || "it has no vote yet".into()),
        })
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        let vote = model.listed.get(&self.peer_url);
        model.serves(&self.through, &self.cluster_id) && vote.is_some_and(|has| *has || !self.voter)
    }
}
