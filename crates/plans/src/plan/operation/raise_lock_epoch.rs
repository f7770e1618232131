use crate::backend::LOCK_EPOCH_KEY;
use crate::facts::{BackendKind, TroubleKind};
use crate::plan::access::RequestError;
use crate::plan::prelude::*;

/// Makes all fencing tokens invalid that ZooKeeper or Consul has given: the recovered cluster may give the same numbers again.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RaiseLockEpoch {
    /// Which system.
    pub backend: BackendKind,
    /// Client addresses; the first that can do it is used.
    pub endpoints: Vec<String>,
    /// The epoch from now on.
    pub epoch: u64,
    /// Consul: all sessions up to this index came from a backup, and are ended. Without it, those of quorate's locks are.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restored_index: Option<u64>,
    /// File for what was done, on this machine.
    pub record: PathBuf,
}

#[async_trait(?Send)]
impl Operation for RaiseLockEpoch {
    fn commands(&self) -> Vec<Vec<String>> {
        match self.backend {
            BackendKind::Consul => {
                vec![to_argv(["consul", "kv", "put", LOCK_EPOCH_KEY, &self.epoch.to_string()])]
            }
            // zkCli.sh has no command that creates or overwrites.
            BackendKind::Zookeeper | BackendKind::Etcd | BackendKind::Vault => Vec::new(),
        }
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        let members = self.endpoints.iter().map(|endpoint| Resource::Member(endpoint));
        members.chain([Resource::Path(LOCAL_HOST, &self.record)]).collect()
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let write = async |endpoint: &str| self.write_epoch(endpoint, driver, consent).await;
        let (endpoint, written) = try_endpoints(driver, &self.endpoints, write).await?;
        let done = serde_json::json!({ "endpoint": endpoint, "epoch": self.epoch, "written": written });
        driver.write_record(&self.record, &done, consent).await
    }
}

impl RaiseLockEpoch {
    /// Returns false if an ACL of ZooKeeper forbids it: the recovery needs no login otherwise, and the plan says so.
    async fn write_epoch(
        &self,
        endpoint: &str,
        driver: &LiveDriver,
        consent: &Consent,
    ) -> Result<bool, RequestError> {
        let failed = |trouble| RequestError::new(&trouble, self.backend);
        let deadline = Deadline::after(QUERY_TIMEOUT);
        match self.backend {
            BackendKind::Vault => Err(format_err!("Vault has no fencing tokens").into()),
            BackendKind::Etcd => {
                Err(format_err!("etcd gets its epoch of fencing tokens in the restore").into())
            }
            BackendKind::Consul => {
                let raise = driver.consul()?.raise_lock_epoch(
                    consent,
                    endpoint,
                    self.epoch,
                    self.restored_index,
                    deadline,
                );
                raise.await.map(|()| true).map_err(failed)
            }
            BackendKind::Zookeeper => {
                let path = format!("/{LOCK_EPOCH_KEY}");
                let epoch = self.epoch.to_string();
                match driver
                    .zookeeper()?
                    .set_znode(consent, endpoint, &path, epoch.as_bytes(), deadline)
                    .await
                {
                    Err(trouble) if trouble.kind == TroubleKind::PermissionDenied => Ok(false),
                    written => written.map(|()| true).map_err(failed),
                }
            }
        }
    }
}
