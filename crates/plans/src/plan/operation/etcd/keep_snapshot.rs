use super::SaveSnapshot;
use crate::plan::prelude::*;

/// Keeps the snapshot that the plan was made from. If that is gone, it saves another one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct KeepSnapshot {
    /// Where the verified file is while the process that made the plan runs.
    pub from: PathBuf,
    /// Where it goes. Whichever voter answers is asked, in place of its `endpoint`.
    pub save: SaveSnapshot,
}

#[async_trait(?Send)]
impl Operation for KeepSnapshot {
    fn commands(&self) -> Vec<Vec<String>> {
        self.save.commands()
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        self.save.resources()
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let deadline = Deadline::after(QUERY_TIMEOUT);
        if driver.local_host()?.rename(consent, &self.from, &self.save.to, deadline).await.is_ok() {
            return Ok(());
        }
        let endpoint = driver.find_voter_endpoint().await?;
        SaveSnapshot { endpoint, ..self.save.clone() }.apply(driver, consent).await
    }
}
