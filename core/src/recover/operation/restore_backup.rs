use crate::backend::LOCK_EPOCH_KEY;
use crate::facts::TroubleKind;
use crate::recover::prelude::*;
use crate::trust;

/// Gives a Consul cluster that was started with empty servers the data of a snapshot.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RestoreBackup {
    /// Client addresses; the first that can do it is used.
    pub endpoints: Vec<String>,
    /// The snapshot, on this machine.
    pub from: PathBuf,
    /// How far the snapshot goes, as an index of raft.
    #[serde(default)]
    pub index: u64,
    /// The epoch of fencing tokens from now on.
    pub lock_epoch: u64,
    /// File that shows that it was done, on this machine.
    pub record: PathBuf,
}

impl Operation for RestoreBackup {
    fn commands(&self) -> Vec<Vec<String>> {
        let epoch = self.lock_epoch.to_string();
        vec![
            to_argv(["consul", "snapshot", "restore", &path_text(&self.from)]),
            to_argv(["consul", "kv", "put", LOCK_EPOCH_KEY, &epoch]),
        ]
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        let members = self.endpoints.iter().map(|endpoint| Resource::Member(endpoint));
        members.chain([Resource::Path(LOCAL_HOST, &self.record)]).collect()
    }

    fn apply<'a>(&'a self, driver: &'a LiveDriver, consent: &'a Consent) -> ApplyFuture<'a> {
        Box::pin(async move {
            let restore = async |endpoint: &str| self.restore_once(endpoint, driver, consent).await;
            let restored = try_endpoints(&self.endpoints, restore).await;
            let (endpoint, ()) = restored.map_err(|why| format!("the snapshot was not restored: {why}"))?;
            let done = serde_json::json!({ "endpoint": endpoint, "from": self.from });
            driver.write_record(&self.record, &done, consent).await
        })
    }
}

impl RestoreBackup {
    /// Once restored, the cluster serves: clients may have written, and a second attempt must not take that away. It only ends
    /// the locks again.
    async fn restore_once(
        &self,
        endpoint: &str,
        driver: &LiveDriver,
        consent: &Consent,
    ) -> Result<(), String> {
        let (consul, work) = (driver.consul()?, Deadline::after(TRANSFER_TIMEOUT));
        let begun = self.record.with_extension("begun");
        let host = driver.local_host()?;
        let was_begun =
            host.stat(&begun, Deadline::after(QUERY_TIMEOUT)).await.map_err(error_text)?.is_some();
        if !was_begun {
            let attempt = serde_json::json!({ "endpoint": endpoint, "from": self.from });
            driver.write_record(&begun, &attempt, consent).await?;
        }
        if !was_begun || !consul.has_restored_data(endpoint, self.index, work).await.map_err(error_text)? {
            // For locks that clients take in the empty cluster. If it refuses our token, it refuses theirs too.
            let interim = self.lock_epoch.saturating_sub(1);
            if let Err(trouble) =
                consul.write_lock_epoch(consent, endpoint, interim, Deadline::after(QUERY_TIMEOUT)).await
                && !matches!(trouble.kind, TroubleKind::PermissionDenied | TroubleKind::Unauthenticated)
            {
                return Err(error_text(trouble));
            }
            let file = trust::open_regular(&self.from).map_err(error_text)?;
            consul.restore_into_new_cluster(consent, endpoint, file, work).await.map_err(error_text)?;
        }
        // All sessions: their holders may be gone, or may have lost their locks since.
        consul.raise_lock_epoch(consent, endpoint, self.lock_epoch, "", work).await.map_err(error_text)
    }
}
