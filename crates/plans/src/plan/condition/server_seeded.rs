use crate::format::zookeeper::FileName;
use crate::host::HostError;
use crate::plan::SeededFiles;
use crate::plan::prelude::*;
use std::ffi::OsString;

/// A number has a few bytes.
const EPOCH_LIMIT: u64 = 64;

/// A directory of a ZooKeeper server has the data of this recovery. A server that is started without data makes an empty one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ServerSeeded {
    /// One of the plan's hosts.
    pub host: String,
    /// Absolute path of the directory there.
    pub dir: PathBuf,
    /// Directory of this machine with the copied files.
    pub from: PathBuf,
    /// Which of them the directory was given.
    pub files: SeededFiles,
    /// The epoch that it was given. It only grows.
    pub accepted_epoch: u64,
}

#[async_trait(?Send)]
impl Condition for ServerSeeded {
    fn describe(&self) -> String {
        format!("{} has the copied data", self.dir.display())
    }

    fn scope(&self) -> Scope<'_> {
        Scope::Path(&self.host, &self.dir)
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let host = driver.find_host(&self.host)?;
        let deadline = Deadline::after(QUERY_TIMEOUT);
        if self.files == SeededFiles::Logs {
            let names = driver.local_host()?.list_dir(&self.from, deadline).await?;
            let Some(newest) = find_newest_log(&names) else {
                let found = host.stat(&self.dir, deadline).await?;
                return Ok(met_or(found.is_some(), || format!("{} does not exist", self.dir.display())));
            };
            let log = self.dir.join(newest);
            let found = host.stat(&log, deadline).await?;
            return Ok(met_or(found.is_some(), || format!("{} does not exist", log.display())));
        }
        let file = self.dir.join("acceptedEpoch");
        let text = match host.read_file(&file, EPOCH_LIMIT, deadline).await {
            Ok(text) => String::from_utf8_lossy(&text).trim().to_owned(),
            Err(HostError::NotFound(_)) => {
                return Ok(CheckResult::No(format!("{} does not exist", file.display())));
            }
            Err(error) => return Err(ErrorChain::from(error)),
        };
        let is_ours = text.parse::<u64>().is_ok_and(|epoch| epoch >= self.accepted_epoch);
        Ok(met_or(is_ours, || format!("{} contains {text}: a server made other data there", file.display())))
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        model.replicas.get(&self.dir).is_some_and(|replica| replica.term >= self.accepted_epoch)
    }
}

fn find_newest_log(names: &[OsString]) -> Option<&OsString> {
    let logs = names.iter().filter_map(|name| match FileName::parse(name.to_str()?)? {
        FileName::Log(zxid) => Some((zxid, name)),
        FileName::Snapshot(..) => None,
    });
    logs.max().map(|(_, name)| name)
}
