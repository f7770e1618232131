use super::partial_path::{new_part_path, publish_dir};
use crate::format::zookeeper::{FileName, build_epoch_log};
use crate::plan::prelude::*;
use crate::plan::relisted_file::relist_file;
use futures_util::{StreamExt, TryStreamExt, stream};
use std::ffi::OsString;

/// One file is copied while another one is synced.
const PARALLEL_COPIES: usize = 2;

/// The file with the highest epoch that a server of ZooKeeper has agreed to.
pub(super) const ACCEPTED_EPOCH: &str = "acceptedEpoch";

/// Gives a ZooKeeper server the data of another one, with a higher epoch: servers with older data then lose every election
/// against it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SeedServer {
    /// One of the plan's hosts.
    pub host: String,
    /// Directory of this machine with the copied files.
    pub from: PathBuf,
    /// Which of them.
    pub files: SeededFiles,
    /// Absolute path of the new directory, which must be free.
    pub to: PathBuf,
    /// The epoch.
    pub accepted_epoch: u64,
    /// Whom the files have to belong to.
    pub owner: Option<Ownership>,
    /// The `server.N` lines that take the place of a list of other servers in `/zookeeper/config`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub member_list: Vec<String>,
    /// Set for a standalone server, which holds no election: its log gets a first transaction of that epoch, with this time in
    /// milliseconds since 1970.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub epoch_begins_ms: Option<i64>,
}

/// Which of a server's files.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum SeededFiles {
    All,
    /// For its `dataLogDir`.
    Logs,
    /// For its `dataDir`, where the logs are in another one.
    AllButLogs,
}

impl SeededFiles {
    fn contain(self, name: &str) -> bool {
        let is_log = matches!(FileName::parse(name), Some(FileName::Log(_)));
        match self {
            SeededFiles::All => true,
            SeededFiles::Logs => is_log,
            SeededFiles::AllButLogs => !is_log,
        }
    }
}

#[async_trait(?Send)]
impl Operation for SeedServer {
    fn commands(&self) -> Vec<Vec<String>> {
        let from = path_text(&self.from);
        let to = path_text(&self.to);
        let copy = match self.host.as_str() {
            LOCAL_HOST => to_argv(["cp", "-a", &from, &to]),
            host => to_argv(["scp", "-pr", &from, &format!("{host}:{to}")]),
        };
        if self.files == SeededFiles::Logs {
            return vec![copy];
        }
        let epoch = self.accepted_epoch.to_string();
        let file = path_text(&self.to.join(ACCEPTED_EPOCH));
        vec![copy, to_argv(["sh", "-c", "printf %s \"$1\" > \"$2\"", "sh", &epoch, &file])]
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::BuiltPath(&self.host, &self.to)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let host = driver.find_host(&self.host)?;
        let work = Deadline::after(TRANSFER_TIMEOUT);
        let names = driver.local_host()?.list_dir(&self.from, work).await?;
        make_parent(host, consent, &self.to, self.owner).await?;
        let part = new_part_path(&self.to)?;
        host.make_dir(consent, &part, 0o700, work).await?;
        self.copy_files(driver, consent, &names, &part).await?;
        if let Some(time) = self.epoch_begins_ms.filter(|_| self.files != SeededFiles::AllButLogs) {
            let (name, log) = build_epoch_log(self.accepted_epoch, time);
            host.write_new_file(consent, &part.join(name), FileContent::Bytes(&log), 0o600, work).await?;
        }
        if self.files != SeededFiles::Logs {
            let epoch = self.accepted_epoch.to_string();
            let content = FileContent::Bytes(epoch.as_bytes());
            host.write_new_file(consent, &part.join(ACCEPTED_EPOCH), content, 0o600, work).await?;
        }
        publish_dir(host, consent, &part, &self.to, self.owner).await
    }

    #[cfg(test)]
    fn simulate(&self, model: &mut ModelState) -> Result<(), ErrorChain> {
        model.copy_path(self.from.parent().unwrap_or(&self.from), &self.to)?;
        model.change_replica(&self.to, |replica| replica.term = self.accepted_epoch);
        Ok(())
    }
}

impl SeedServer {
    async fn copy_files(
        &self,
        driver: &LiveDriver,
        consent: &Consent,
        names: &[OsString],
        to: &Path,
    ) -> Result<(), ErrorChain> {
        let (host, work) = (driver.find_host(&self.host)?, Deadline::after(TRANSFER_TIMEOUT));
        let names = names.iter().filter_map(|name| name.to_str());
        // With a `currentEpoch` below its last zxid, the server could never become a part of an ensemble.
        let is_outdated =
            |name: &str| name == ACCEPTED_EPOCH || self.epoch_begins_ms.is_some() && name == "currentEpoch";
        let copies = names.filter(|name| !is_outdated(name) && self.files.contain(name)).map(async |name| {
            let from = self.from.join(name);
            let relisted = relist_file(&from, &self.member_list).await?;
            let (name, from) = match &relisted {
                Some(file) => (file.name.as_str(), file.path.as_ref()),
                None => (name, from.as_path()),
            };
            let content = FileContent::File(from);
            host.write_new_file(consent, &to.join(name), content, 0o600, work).await.map_err(ErrorChain::from)
        });
        stream::iter(copies).buffer_unordered(PARALLEL_COPIES).try_collect().await
    }
}

/// The given one, else that of the directory above the path.
pub(super) async fn choose_owner(
    host: &dyn Host,
    path: &Path,
    given: Option<Ownership>,
) -> Result<Option<Ownership>, ErrorChain> {
    if given.is_some() {
        return Ok(given);
    }
    let deadline = Deadline::after(QUERY_TIMEOUT);
    let above = host.real_path(path.parent().unwrap_or(path), deadline).await?;
    let above = host.stat(&above, deadline).await?;
    Ok(above.map(|above| Ownership { uid: above.uid, gid: above.gid, mode: 0o700 }))
}

/// On a new machine the data directory itself may be missing.
pub(super) async fn make_parent(
    host: &dyn Host,
    consent: &Consent,
    path: &Path,
    owner: Option<Ownership>,
) -> Result<(), ErrorChain> {
    let dir = path.parent().unwrap_or(path);
    let deadline = Deadline::after(QUERY_TIMEOUT);
    if host.stat(dir, deadline).await?.is_some() {
        return Ok(());
    }
    make_owned_dir(host, consent, dir, owner).await
}

pub(super) async fn make_owned_dir(
    host: &dyn Host,
    consent: &Consent,
    dir: &Path,
    owner: Option<Ownership>,
) -> Result<(), ErrorChain> {
    let part = new_part_path(dir)?;
    host.make_dir(consent, &part, 0o700, Deadline::after(QUERY_TIMEOUT)).await?;
    publish_dir(host, consent, &part, dir, owner).await
}
