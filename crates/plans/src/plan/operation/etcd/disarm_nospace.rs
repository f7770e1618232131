use super::etcdctl;
use crate::facts::Quota;
use crate::plan::member_ref::check_members_serve;
use crate::plan::prelude::*;
use crate::value::format_bytes;

/// Clears the alarm NOSPACE, if every file is below its quota. Else the next write would raise it again.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DisarmNospace {
    /// The members whose files are compared with their quota.
    pub members: Vec<MemberRef>,
}

#[async_trait(?Send)]
impl Operation for DisarmNospace {
    fn commands(&self) -> Vec<Vec<String>> {
        self.members.iter().take(1).map(|member| etcdctl(&member.endpoint, &["alarm", "disarm"])).collect()
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        self.members.iter().map(|member| Resource::Member(&member.endpoint)).collect()
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let look = async || {
            let facts = driver.observe_same_cluster().await?;
            check_members_serve(&facts.common, &self.members).map(|()| facts)
        };
        let facts = driver.wait_until(look).await?;
        for (member, status) in
            facts.native.etcd().iter().flat_map(|etcd| etcd.responding_members(&facts.common))
        {
            if let Some(Quota::Bytes(quota)) = member.quota(status).known()
                && status.db_size >= *quota
            {
                let error = format_err!(
                    "the file of {} still has {}, and its quota is {}",
                    member.label(),
                    format_bytes(status.db_size),
                    format_bytes(*quota)
                );
                return Err(error
                    .advise("delete keys or raise --quota-backend-bytes, then run `quorate defrag` again"));
            }
        }
        let endpoint = driver.find_voter_endpoint().await?;
        driver
            .etcd()?
            .disarm_nospace(consent, &endpoint, Deadline::after(SERVER_TIMEOUT))
            .await
            .map_err(ErrorChain::from)
    }
}
