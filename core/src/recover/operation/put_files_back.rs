use super::seed_server::ACCEPTED_EPOCH;
use super::{KeptDir, StartService, StopService};
use crate::facts::BackendKind;
use crate::recover::plan::ServiceSpec;
use crate::recover::prelude::*;
use crate::recover::server_logs::{is_present, read_consul_log_end};

/// Restarts a server with the files that `keep-files` has kept, if it has had a leader since. With its newer epoch or term, it
/// would win against lost servers that return with more data.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PutFilesBack {
    /// One of the plan's hosts.
    pub host: String,
    /// Which server.
    pub service: ServiceSpec,
    /// Its data first, then its log if that is elsewhere.
    pub dirs: Vec<KeptDir>,
    /// File for what was done, on this machine.
    pub record: PathBuf,
}

impl Operation for PutFilesBack {
    fn commands(&self) -> Vec<Vec<String>> {
        let renames = self.dirs.iter().flat_map(|one| [(&one.dir, &one.given_up), (&one.kept, &one.dir)]);
        let renames = renames.map(|(from, to)| to_argv(["mv", "-nT", &path_text(from), &path_text(to)]));
        [self.service.stop_commands(), renames.collect(), self.service.start_commands()].concat()
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        let dirs = self.dirs.iter().map(|one| Resource::Path(&self.host, &one.dir));
        dirs.chain([Resource::Servers(&self.host), Resource::Path(LOCAL_HOST, &self.record)]).collect()
    }

    fn apply<'a>(&'a self, driver: &'a LiveDriver, consent: &'a Consent) -> ApplyFuture<'a> {
        Box::pin(async move {
            let is_needed = self.is_needed(driver).await?;
            if is_needed {
                self.exchange_files(driver, consent).await?;
                self.start_server().apply(driver, consent).await?;
            }
            driver.write_record(&self.record, &serde_json::json!({ "restarted": is_needed }), consent).await
        })
    }

    fn is_idle<'a>(&'a self, driver: &'a LiveDriver) -> CheckFuture<'a> {
        Box::pin(async move { self.start_server().is_idle(driver).await })
    }
}

impl PutFilesBack {
    fn start_server(&self) -> StartService {
        StartService { host: self.host.clone(), service: self.service.clone() }
    }

    async fn is_needed(&self, driver: &LiveDriver) -> Result<bool, String> {
        let host = driver.find_host(&self.host)?;
        let Some(data) = self.dirs.first() else { return Ok(false) };
        // An attempt that was killed has begun.
        if is_present(host, &data.given_up).await? {
            return Ok(true);
        }
        for one in &self.dirs {
            if !is_present(host, &one.kept).await? {
                return Ok(false);
            }
        }
        if driver.backend().kind() == BackendKind::Consul {
            return Ok(
                read_consul_log_end(host, &data.dir).await? != read_consul_log_end(host, &data.kept).await?
            );
        }
        let hash_epoch = async |dir: &Path| {
            host.sha256(&dir.join(ACCEPTED_EPOCH), Deadline::after(QUERY_TIMEOUT)).await.map_err(error_text)
        };
        Ok(hash_epoch(&data.dir).await? != hash_epoch(&data.kept).await?)
    }

    async fn exchange_files(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), String> {
        let host = driver.find_host(&self.host)?;
        let stop = StopService { host: self.host.clone(), service: self.service.clone(), record: None };
        for one in &self.dirs {
            if !is_present(host, &one.kept).await? {
                continue;
            }
            stop.apply(driver, consent).await?;
            let deadline = Deadline::after(SERVER_TIMEOUT);
            if is_present(host, &one.dir).await? {
                host.rename(consent, &one.dir, &one.given_up, deadline).await.map_err(error_text)?;
            }
            host.rename(consent, &one.kept, &one.dir, deadline).await.map_err(error_text)?;
        }
        Ok(())
    }
}
