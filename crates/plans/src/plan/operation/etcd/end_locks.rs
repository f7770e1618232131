use super::etcdctl;
use crate::backend::LOCK_EPOCH_KEY;
use crate::plan::prelude::*;

/// Ends the locks that came with the snapshot: those that are older than the key of this run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct EndLocks {
    /// Client URL.
    pub endpoint: String,
    /// Hex id.
    pub cluster_id: String,
    /// The key.
    pub key: String,
    /// The epoch of fencing tokens from now on, where revisions may repeat.
    pub epoch: Option<u64>,
    /// File for what was done, on this machine.
    pub record: PathBuf,
}

#[async_trait(?Send)]
impl Operation for EndLocks {
    fn commands(&self) -> Vec<Vec<String>> {
        let mut commands = vec![
            etcdctl(&self.endpoint, &["lease", "timetolive", "--keys", "LEASE"]),
            etcdctl(&self.endpoint, &["lease", "revoke", "LEASE"]),
        ];
        commands.extend(
            self.epoch.map(|epoch| etcdctl(&self.endpoint, &["put", LOCK_EPOCH_KEY, &epoch.to_string()])),
        );
        commands
    }

    fn shell(&self, _: &str) -> Option<Vec<String>> {
        let cluster = decimal_id(&self.cluster_id);
        let record = path_text(&self.record);
        let epoch = self.epoch.map(|epoch| epoch.to_string()).unwrap_or_default();
        let words = [self.endpoint.as_str(), &cluster, &self.key, &epoch, &record];
        Some(vec![function_call("end_locks", &words)])
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::Member(&self.endpoint), Resource::Path(LOCAL_HOST, &self.record)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        driver.check_cluster_id(&self.endpoint, &self.cluster_id).await?;
        let etcd = driver.etcd()?;
        let work = Deadline::after(SERVER_TIMEOUT);
        let ended = etcd.end_older_locks(consent, &self.endpoint, &self.key, self.epoch, work).await;
        let found = serde_json::json!({ "writes": ended? });
        driver.write_record(&self.record, &found, consent).await
    }
}
