use super::etcdctl;
use crate::backend::etcd::EtcdError;
use crate::facts::Trouble;
use crate::plan::prelude::*;

/// Writes to the key until a write is acknowledged, and writes what it found to `record` on this machine.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct VerifyWrites {
    /// Client URL.
    pub endpoint: String,
    /// Hex id.
    pub cluster_id: String,
    /// The key.
    pub key: String,
    /// File for what was found, on this machine.
    pub record: PathBuf,
}

#[async_trait(?Send)]
impl Operation for VerifyWrites {
    fn commands(&self) -> Vec<Vec<String>> {
        vec![etcdctl(&self.endpoint, &["put", &self.key, "1"])]
    }

    fn shell(&self, _: &str) -> Option<Vec<String>> {
        let cluster = decimal_id(&self.cluster_id);
        let record = path_text(&self.record);
        Some(vec![function_call("verify_writes", &[&self.endpoint, &cluster, &self.key, &record])])
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::Member(&self.endpoint), Resource::Path(LOCAL_HOST, &self.record)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        driver.check_cluster_id(&self.endpoint, &self.cluster_id).await?;
        // A login alone may take seconds on a busy machine.
        let deadline = Deadline::after(SERVER_TIMEOUT);
        let written = driver.etcd()?.verify_write(consent, &self.endpoint, &self.key, "1", deadline).await;
        let version = written.map_err(add_advice)?;
        let status = driver.etcd()?.fetch_status(&self.endpoint, deadline).await?;
        let found = serde_json::json!({ "cluster_id": status.cluster_id, "member_id": status.member_id,
            "version": status.version, "revision": status.revision, "scratch_writes": version });
        driver.write_record(&self.record, &found, consent).await
    }

    #[cfg(test)]
    fn simulate(&self, model: &mut ModelState) -> Result<(), ErrorChain> {
        model.key = true;
        model.create_path(&self.record, "")
    }
}

/// Turns the trouble into an error that says what to do about it.
fn add_advice(trouble: Trouble) -> ErrorChain {
    if EtcdError::NoSpace.is_cause_of(&trouble) {
        return ErrorChain::from(trouble).advise(
"The keys themselves fill the quota; restart the server with a higher --quota-backend-bytes, and disarm the alarm: etcdctl alarm disarm");
    }
    trouble.into()
}
