use super::etcdctl;
use crate::plan::prelude::*;

/// Drops the revisions below one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Compact {
    /// Each is asked: a member answers when it has dropped them from its own file.
    pub members: Vec<MemberRef>,
    /// The oldest revision that stays.
    pub revision: u64,
}

#[async_trait(?Send)]
impl Operation for Compact {
    fn commands(&self) -> Vec<Vec<String>> {
        let words = ["compact", "--physical", &self.revision.to_string()];
        self.members.iter().take(1).map(|member| etcdctl(&member.endpoint, &words)).collect()
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        self.members.iter().map(|member| Resource::Member(&member.endpoint)).collect()
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        for member in &self.members {
            let deadline = Deadline::after(TRANSFER_TIMEOUT);
            let compact = driver.etcd()?.compact_history(consent, &member.endpoint, self.revision, deadline);
            let compacted = driver.watch_member(member, "is compacting", compact).await?;
            compacted.with_context(|| member.name.to_string())?;
        }
        Ok(())
    }
}
