use crate::facts::{BackendKind, Trouble, TroubleKind};
use crate::plan::access::RequestError;
use crate::plan::prelude::*;
use std::time::Duration;

/// How long one write may take.
const WRITE_TIMEOUT: Duration = Duration::from_secs(5);

/// Writes a key that no client uses and deletes it, as soon as there is a leader.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct VerifyQuorum {
    /// Client addresses; the first that can do it is used.
    pub endpoints: Vec<String>,
    /// File for what was found, on this machine.
    pub record: PathBuf,
}

#[async_trait(?Send)]
impl Operation for VerifyQuorum {
    fn resources(&self) -> Vec<Resource<'_>> {
        let members = self.endpoints.iter().map(|endpoint| Resource::Member(endpoint));
        members.chain([Resource::Path(LOCAL_HOST, &self.record)]).collect()
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let write = async |endpoint: &str| write_once(endpoint, driver, consent).await;
        let written = try_endpoints(driver, &self.endpoints, write).await;
        let (endpoint, key) = written.context("no write succeeds")?;
        // An earlier attempt has written it if only the other effects of the step were missing.
        let earlier = driver.local_host()?.stat(&self.record, Deadline::after(QUERY_TIMEOUT)).await;
        if earlier?.is_some() {
            return Ok(());
        }
        let found = serde_json::json!({ "endpoint": endpoint, "key": key });
        driver.write_record(&self.record, &found, consent).await
    }

    #[cfg(test)]
    fn simulate(&self, model: &mut ModelState) -> Result<(), ErrorChain> {
        if !self.endpoints.iter().any(|url| model.has_leader(url)) {
            bail!("there is no leader");
        }
        model.paths.insert(self.record.clone(), String::new());
        Ok(())
    }
}

fn is_committed_refusal(refused: &Trouble, driver: &LiveDriver) -> bool {
    match driver.backend().kind() {
        // Even a denied write goes through the log, so it proves a quorum.
        BackendKind::Zookeeper => refused.kind == TroubleKind::PermissionDenied,
        BackendKind::Etcd | BackendKind::Consul | BackendKind::Vault => false,
    }
}

pub(super) async fn write_once(
    endpoint: &str,
    driver: &LiveDriver,
    consent: &Consent,
) -> Result<String, RequestError> {
    let probe = driver.backend().commit_probe().context("it has no key for such a write")?;
    let failed = |trouble: Trouble| RequestError::new(&trouble, driver.backend().kind());
    let deadline = Deadline::after(WRITE_TIMEOUT);
    if let Ok(zookeeper) = driver.zookeeper()
        && zookeeper.reports_no_service(endpoint, deadline).await
    {
        return Err(format_err!("it is not currently serving requests").into());
    }
    let mut key = match probe.create_scratch_key(consent, endpoint, deadline).await {
        Ok(key) => key,
        // The leader of an ensemble has its refusal committed as it has a write.
        Err(refused) if is_committed_refusal(&refused, driver) => return Ok(format!("refused: {refused}")),
        Err(trouble) => return Err(failed(trouble)),
    };
    let written = key.write(b"quorate recover", deadline).await;
    // The key expires by itself.
    let _ = key.remove(deadline).await;
    written.map_err(failed)?;
    Ok(key.key().to_owned())
}
