use crate::format::vault::remove_raft_keys;
use crate::plan::operation::partial_path::new_part_path;
use crate::plan::prelude::*;
use crate::plan::raft_db_head::read_few_pages;

/// Copies the `vault.db` of a stopped server, without the keys of Raft. The server makes new ones when it is unsealed, so no old
/// server can connect to it. A higher term is no protection: old servers learn it, and a majority of them then sends its own data.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CopyVaultDatabase {
    /// One of the plan's hosts.
    pub host: String,
    /// Absolute path there.
    pub from: PathBuf,
    /// Absolute path there that must be free.
    pub to: PathBuf,
}

#[async_trait(?Send)]
impl Operation for CopyVaultDatabase {
    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::BuiltPath(&self.host, &self.to)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let host = driver.find_host(&self.host)?;
        let (part, work) = (new_part_path(&self.to)?, Deadline::after(TRANSFER_TIMEOUT));
        // The copy of a link would lead the writes into the original.
        let from = host.real_path(&self.from, work).await?;
        host.copy_tree(consent, &from, &part, work).await?;
        for patch in read_few_pages(host, &part, remove_raft_keys).await? {
            host.write_range(consent, &part, patch.offset, &patch.bytes, work).await?;
        }
        host.rename(consent, &part, &self.to, Deadline::after(QUERY_TIMEOUT)).await.map_err(ErrorChain::from)
    }

    #[cfg(test)]
    fn simulate(&self, model: &mut ModelState) -> Result<(), ErrorChain> {
        model.copy_path(&self.from, &self.to)
    }
}
