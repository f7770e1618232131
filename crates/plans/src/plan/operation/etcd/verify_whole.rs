use super::etcdctl;
use crate::backend::etcd::recovery::KvHash;
use crate::diagnostic;
use crate::plan::prelude::*;
use futures_util::future::join_all;

/// How often hashes are asked for while members move on.
const HASH_ATTEMPTS: usize = 5;

/// Compares the data of all members and writes what it found to `record` on this machine.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct VerifyWhole {
    /// Client URLs.
    pub endpoints: Vec<String>,
    /// Hex id.
    pub cluster_id: String,
    /// File for what was found, on this machine.
    pub record: PathBuf,
}

#[async_trait(?Send)]
impl Operation for VerifyWhole {
    fn commands(&self) -> Vec<Vec<String>> {
        vec![etcdctl(&self.endpoints.join(","), &["endpoint", "hashkv"])]
    }

    fn shell(&self, _: &str) -> Option<Vec<String>> {
        let record = path_text(&self.record);
        let endpoints = self.endpoints.iter().map(String::as_str);
        let arguments: Vec<&str> = [record.as_str()].into_iter().chain(endpoints).collect();
        Some(vec![function_call("verify_whole", &arguments)])
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        let members = self.endpoints.iter().map(|endpoint| Resource::Member(endpoint));
        members.chain([Resource::Path(LOCAL_HOST, &self.record)]).collect()
    }

    /// Hashes of all members at the lowest revision that all have, once all of them serve.
    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        self.wait_until_all_serve(driver).await?;
        let mut last = String::new();
        for _ in 0..HASH_ATTEMPTS {
            match self.fetch_hashes(driver).await {
                Ok((revision, hashes)) if hashes.windows(2).all(|pair| pair[0] == pair[1]) => {
                    let found = serde_json::json!({ "revision": revision, "members": self.endpoints,
                        "hash": hashes.first().map(|hash| hash.hash) });
                    return driver.write_record(&self.record, &found, consent).await;
                }
                Ok((revision, hashes)) => {
                    last = format!("the members have different data at revision {revision}");
                    // Where they differ only in what they have compacted, the next revision may be alike.
                    if hashes.windows(2).all(|pair| pair[0].compacted == pair[1].compacted) {
                        return Err(ErrorChain::msg(last));
                    }
                }
                Err(why) => last = why.to_string(),
            }
            diagnostic::pause(POLL_INTERVAL * 5).await;
        }
        Err(ErrorChain::msg(last))
    }
}

impl VerifyWhole {
    /// A member that has joined may open its client port seconds after it got its vote: etcd first publishes the member's
    /// name through the log, and if that entry reaches it inside the leader's snapshot, it tries again after 7 s.
    async fn wait_until_all_serve(&self, driver: &LiveDriver) -> Result<(), ErrorChain> {
        let limit = Deadline::after(SERVER_TIMEOUT);
        for endpoint in &self.endpoints {
            let _wait = diagnostic::Wait::begin(format!(
                "{endpoint} does not serve yet; after a join, etcd can take 7 s to open its client port"
            ));
            while let Err(trouble) =
                driver.etcd()?.fetch_status(endpoint, Deadline::after(QUERY_TIMEOUT)).await
            {
                if limit.remaining().is_zero() {
                    return Err(ErrorChain::from(trouble).context(endpoint.to_string()));
                }
                diagnostic::pause(POLL_INTERVAL).await;
            }
        }
        Ok(())
    }

    async fn fetch_hashes(&self, driver: &LiveDriver) -> Result<(u64, Vec<KvHash>), ErrorChain> {
        let etcd = driver.etcd()?;
        let deadline = Deadline::after(QUERY_TIMEOUT);
        let asked = self.endpoints.iter().map(|endpoint| etcd.fetch_status(endpoint, deadline));
        let statuses: Result<Vec<_>, _> = join_all(asked).await.into_iter().collect();
        let revisions = statuses?.into_iter().map(|status| status.revision);
        let revision = revisions.min().unwrap_or(0);
        let limit = Deadline::after(SERVER_TIMEOUT);
        let asked = self.endpoints.iter().map(|endpoint| etcd.fetch_hash(endpoint, revision, limit));
        let answers = self.endpoints.iter().zip(join_all(asked).await);
        let hashes: Result<Vec<_>, ErrorChain> =
            answers.map(|(endpoint, answer)| answer.with_context(|| endpoint.to_string())).collect();
        Ok((revision, hashes?))
    }
}
