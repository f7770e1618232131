use super::{etcdctl, retry_until_ready};
use crate::backend::membership::{Membership, NewMember};
use crate::plan::prelude::*;

/// Adds a member without a vote.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AddLearner {
    /// Client URL of the member that is asked.
    pub through: String,
    /// Hex id.
    pub cluster_id: String,
    /// Name of the member.
    pub name: String,
    /// Peer URL of the member.
    pub peer_url: String,
}

#[async_trait(?Send)]
impl Operation for AddLearner {
    fn commands(&self) -> Vec<Vec<String>> {
        let peer_urls = format!("--peer-urls={}", self.peer_url);
        vec![etcdctl(&self.through, &["member", "add", "--learner", &peer_urls, "--", &self.name])]
    }

    fn shell(&self, _: &str) -> Option<Vec<String>> {
        let cluster = decimal_id(&self.cluster_id);
        Some(vec![function_call("add_learner", &[&self.through, &cluster, &self.name, &self.peer_url])])
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::Member(&self.through)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let etcd = driver.etcd()?;
        driver.check_cluster_id(&self.through, &self.cluster_id).await?;
        let urls = [self.peer_url.clone()];
        let member = NewMember { peer_urls: &urls, learner: true };
        retry_until_ready(|| async {
            let deadline = Deadline::after(QUERY_TIMEOUT);
            etcd.add_member(consent, &self.through, member, deadline).await.map(drop)
        })
        .await
    }

    #[cfg(test)]
    fn simulate(&self, model: &mut ModelState) -> Result<(), ErrorChain> {
        match model.listed.insert(self.peer_url.clone(), false) {
            None => Ok(()),
            Some(_) => Err(format_err!("it is a member already")),
        }
    }
}
