use super::seed_server::ACCEPTED_EPOCH;
use super::{KeptDir, StartService, StopService};
use crate::diagnostic;
use crate::plan::client_writes::WriteSearch;
use crate::plan::prelude::*;
use crate::plan::server_logs::is_present;
use crate::plan::{MemberDirs, RecoveryStart, ServiceSpec};
use crate::profile::LogFormat;
use crate::service::ServiceVerb;

/// Restarts a server with the files that `keep-files` has kept, if it has had a leader since. With its newer epoch or term, it
/// would win against lost servers that return with more data. A server that has had a quorum with those is left as it is.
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
    /// After which entry its data is new. Without it, the files are always put back.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub start: Option<RecoveryStart>,
    /// Names of the members: Consul's servers register themselves.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub members: Vec<String>,
}

#[async_trait(?Send)]
impl Operation for PutFilesBack {
    fn commands(&self) -> Vec<Vec<String>> {
        let renames = self.dirs.iter().flat_map(|one| [(&one.dir, &one.given_up), (&one.kept, &one.dir)]);
        let renames = renames.map(|(from, to)| to_argv(["mv", "-nT", &path_text(from), &path_text(to)]));
        [
            self.service.commands(ServiceVerb::Stop),
            renames.collect(),
            self.service.commands(ServiceVerb::Start),
        ]
        .concat()
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        let dirs = self.dirs.iter().map(|one| Resource::Path(&self.host, &one.dir));
        dirs.chain([Resource::Servers(&self.host), Resource::Path(LOCAL_HOST, &self.record)]).collect()
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let (is_needed, is_put_back) = if self.has_begun(driver).await? {
            (true, true)
        } else if self.has_newer_data(driver).await? {
            // An attempt that was killed may have stopped it.
            (true, false)
        } else if self.has_changed(driver).await? {
            // A client can write until the server has stopped.
            self.stop_server().apply(driver, consent).await?;
            (true, !self.has_newer_data(driver).await?)
        } else {
            (false, false)
        };
        if is_put_back {
            self.exchange_files(driver, consent).await?;
        }
        if is_needed {
            self.start_server().apply(driver, consent).await?;
            self.wait_for_container(driver).await;
        }
        driver.write_record(&self.record, &serde_json::json!({ "restarted": is_put_back }), consent).await
    }

    #[cfg(test)]
    fn simulate(&self, model: &mut ModelState) -> Result<(), ErrorChain> {
        let (Some(data), Some(start)) = (self.dirs.first(), self.start) else {
            bail!("it has no start");
        };
        let end = model.find_position(&data.dir);
        let has_newer_data =
            end > start.source && (end.term < start.term || model.has_write_after(&data.dir, start.source));
        if !has_newer_data && end != model.find_position(&data.kept) {
            model.rename_path(&data.dir, &data.given_up)?;
            model.rename_path(&data.kept, &data.dir)?;
        }
        model.create_path(&self.record, "")
    }

    async fn is_idle(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        self.start_server().is_idle(driver).await
    }
}

impl PutFilesBack {
    fn start_server(&self) -> StartService {
        StartService::new(&self.host, &self.service)
    }

    /// The platform starts a container seconds after the order. One that does not start shows in the steps that follow.
    async fn wait_for_container(&self, driver: &LiveDriver) {
        let running = crate::plan::ServiceRunning { host: self.host.clone(), service: self.service.clone() };
        let limit = Deadline::after(driver.limits.service);
        while driver.target.containers.is_some()
            && running.check(driver).await != Ok(CheckResult::Yes)
            && !limit.remaining().is_zero()
        {
            diagnostic::pause(POLL_INTERVAL).await;
        }
    }

    fn stop_server(&self) -> StopService {
        StopService { host: self.host.clone(), service: self.service.clone(), record: None }
    }

    fn select_dirs(&self, select: fn(&KeptDir) -> &PathBuf) -> Option<MemberDirs> {
        let dir = select(self.dirs.first()?).clone();
        Some(MemberDirs { host: self.host.clone(), dir, wal_dir: self.dirs.get(1).map(select).cloned() })
    }

    /// Whether an attempt that was killed has renamed the data.
    async fn has_begun(&self, driver: &LiveDriver) -> Result<bool, ErrorChain> {
        let Some(data) = self.dirs.first() else { return Ok(false) };
        is_present(driver.find_host(&self.host)?, &data.given_up).await
    }

    /// Whether it has entries of the old cluster, or writes of clients, that the kept files lack.
    async fn has_newer_data(&self, driver: &LiveDriver) -> Result<bool, ErrorChain> {
        let (Some(start), Some(at)) = (self.start, self.select_dirs(|one| &one.dir)) else {
            return Ok(false);
        };
        let end = driver.read_position(&at).await?;
        let end = end.with_context(|| format!("the log in {} cannot be read", at.dir.display()))?;
        if end <= start.source || end.term < start.term {
            return Ok(end > start.source);
        }
        let search = WriteSearch { driver, start, members: &self.members, own_entries: 1 };
        Ok(search.find_write(&[at]).await?.is_some())
    }

    async fn has_changed(&self, driver: &LiveDriver) -> Result<bool, ErrorChain> {
        let host = driver.find_host(&self.host)?;
        let (Some(data), Some(kept)) = (self.select_dirs(|one| &one.dir), self.select_dirs(|one| &one.kept))
        else {
            return Ok(false);
        };
        for one in &self.dirs {
            if !is_present(host, &one.kept).await? {
                return Ok(false);
            }
        }
        if driver.backend().kind().profile().files.log == LogFormat::RaftStore {
            let ends = driver.read_position(&data).await?.zip(driver.read_position(&kept).await?);
            let (now, then) =
                ends.with_context(|| format!("a log in {} cannot be read", data.dir.display()))?;
            return Ok(now != then);
        }
        let hash_epoch = async |dir: &Path| {
            host.sha256(&dir.join(ACCEPTED_EPOCH), Deadline::after(QUERY_TIMEOUT))
                .await
                .map_err(ErrorChain::from)
        };
        Ok(hash_epoch(&data.dir).await? != hash_epoch(&kept.dir).await?)
    }

    async fn exchange_files(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let host = driver.find_host(&self.host)?;
        for one in &self.dirs {
            if !is_present(host, &one.kept).await? {
                continue;
            }
            self.stop_server().apply(driver, consent).await?;
            let deadline = Deadline::after(SERVER_TIMEOUT);
            if is_present(host, &one.dir).await? {
                host.rename(consent, &one.dir, &one.given_up, deadline).await?;
            }
            host.rename(consent, &one.kept, &one.dir, deadline).await?;
        }
        Ok(())
    }
}
