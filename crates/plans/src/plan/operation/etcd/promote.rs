use super::{etcdctl, retry_until_ready};
use crate::backend::membership::Membership;
use crate::plan::prelude::*;

/// Gives the learner a vote as soon as the server finds it ready.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Promote {
    /// Client URL of the member that is asked.
    pub through: String,
    /// Hex id.
    pub cluster_id: String,
    /// Peer URL of the member.
    pub peer_url: String,
}

#[async_trait(?Send)]
impl Operation for Promote {
    fn commands(&self) -> Vec<Vec<String>> {
        let list = etcdctl(&self.through, &["member", "list"]);
        vec![list, etcdctl(&self.through, &["member", "promote", "ID"])]
    }

    fn shell(&self, _: &str) -> Option<Vec<String>> {
        let cluster = decimal_id(&self.cluster_id);
        Some(vec![function_call("promote", &[&self.through, &cluster, &self.peer_url])])
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::Member(&self.through)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), String> {
        let etcd = driver.etcd()?;
        let deadline = Deadline::after(QUERY_TIMEOUT);
        let (cluster, members) = etcd.fetch_members(&self.through, deadline).await.map_err(error_text)?;
        let member = members.iter().find(|member| member.peer_urls.contains(&self.peer_url));
        let Some(member) = member.filter(|_| cluster == self.cluster_id) else {
            return Err(format!("{} is not a member of {}", self.peer_url, self.cluster_id));
        };
        retry_until_ready(|| async {
            let deadline = Deadline::after(QUERY_TIMEOUT);
            etcd.promote_learner(consent, &self.through, &member.id, deadline).await
        })
        .await
    }

    #[cfg(test)]
    fn simulate(&self, model: &mut ModelState) -> Result<(), String> {
        if !model.replicas.is_empty() && !model.has_leader(&self.peer_url) {
            return Err("it has not caught up".into());
        }
        match model.listed.insert(self.peer_url.clone(), true) {
            Some(false) => Ok(()),
            _ => Err("it is not a learner".into()),
        }
    }
}
