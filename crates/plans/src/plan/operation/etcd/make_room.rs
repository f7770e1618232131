use super::etcdctl;
use crate::diagnostic;
use crate::plan::prelude::*;

/// The database has to keep its size for so many checks in a row until old revisions count as dropped.
const STABLE_POLLS: u32 = 20;

/// Drops old revisions, defragments the database, and writes what that gave to `record` on this machine.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MakeRoom {
    /// Client URL.
    pub endpoint: String,
    /// Hex id.
    pub cluster_id: String,
    /// File for what was found, on this machine.
    pub record: PathBuf,
}

#[async_trait(?Send)]
impl Operation for MakeRoom {
    fn commands(&self) -> Vec<Vec<String>> {
        let compact = etcdctl(&self.endpoint, &["compact", "--physical", "REVISION"]);
        vec![compact, etcdctl(&self.endpoint, &["defrag"])]
    }

    fn shell(&self, _: &str) -> Option<Vec<String>> {
        let cluster = decimal_id(&self.cluster_id);
        let record = path_text(&self.record);
        Some(vec![function_call("make_room", &[&self.endpoint, &cluster, &record])])
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::Member(&self.endpoint), Resource::Path(LOCAL_HOST, &self.record)]
    }

    /// The quota counts the whole file, so old revisions are dropped and their pages given back.
    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        driver.check_cluster_id(&self.endpoint, &self.cluster_id).await?;
        let etcd = driver.etcd()?;
        let fetch_status = || etcd.fetch_status(&self.endpoint, Deadline::after(QUERY_TIMEOUT));
        let work = Deadline::after(TRANSFER_TIMEOUT);
        let before = fetch_status().await?;
        let compacted = etcd.compact_history(consent, &self.endpoint, before.revision, work).await;
        compacted?;
        // What a restore marked compacted is dropped by the server on its own account, after its start.
        let mut used = before.db_in_use;
        let mut stable = 0;
        while stable < STABLE_POLLS && !work.remaining().is_zero() {
            diagnostic::pause(POLL_INTERVAL).await;
            let now = fetch_status().await?.db_in_use;
            stable = if now == used { stable + 1 } else { 0 };
            used = now;
        }
        etcd.defragment(consent, &self.endpoint, work).await?;
        let after = fetch_status().await?;
        let found =
            serde_json::json!({ "before": before.db_size, "after": after.db_size, "quota": after.quota });
        driver.write_record(&self.record, &found, consent).await
    }
}
