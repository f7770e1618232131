use super::QuorumLost;
use crate::plan::client_writes::WriteSearch;
use crate::plan::prelude::*;
use crate::plan::server_logs::is_present;
use crate::plan::{KeptDir, MemberDirs, Position, RecoveryStart};
use crate::profile::Consensus;

/// A rollback of ZooKeeper or Consul takes no write of a client away, and the old files can be put back.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NoClientWrite {
    /// The directories `version-2` or `raft` of the servers.
    pub servers: Vec<MemberDirs>,
    /// Names of the members: Consul's servers register themselves.
    pub members: Vec<String>,
    /// Directories of survivors; first that with the newest data.
    pub kept: Vec<KeptDir>,
    /// Without `start`: the zxid with which the new epoch begins, or the index of a restored Consul cluster.
    pub after: u64,
    /// How many entries the recovery has added to the log of a Consul server before its start.
    #[serde(default)]
    pub own_entries: u64,
    /// File on this machine that exists once the cluster has served.
    pub served: PathBuf,
    /// After which entry writes count. Without it, the kept files show that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub start: Option<RecoveryStart>,
    /// Those of `servers` that the recovery has made. Until one of them gets an entry, all writes are on servers that keep them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub seeded: Vec<MemberDirs>,
}

#[async_trait(?Send)]
impl Condition for NoClientWrite {
    fn describe(&self) -> String {
        "no client has written since the recovery".to_owned()
    }

    fn scope(&self) -> Scope<'_> {
        Scope::AnyHost
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        for one in &self.kept {
            let host = driver.find_host(&one.host)?;
            // The rollback is past the last check.
            if is_present(host, &one.given_up).await? {
                return Ok(CheckResult::Yes);
            }
        }
        if self.is_seeded_data_unused(driver).await? {
            return Ok(CheckResult::Yes);
        }
        let Some(why) = self.find_obstacle(driver).await? else { return self.search_logs(driver).await };
        if is_present(driver.local_host()?, &self.served).await? {
            return Ok(CheckResult::No(format!("the cluster has had a quorum again, and {why}")));
        }
        if self.start.is_some()
            && let written @ CheckResult::No(_) = self.search_logs(driver).await?
        {
            return Ok(written);
        }
        QuorumLost {}.check(driver).await
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        let exists = |path: &PathBuf| model.paths.contains_key(path);
        let Some(start) = self.start else { return false };
        let is_unused = |at: &MemberDirs| model.find_position(&at.dir) <= self.find_seeded_end(start);
        if self.kept.iter().any(|one| exists(&one.given_up)) || self.seeded.iter().all(is_unused) {
            return true;
        }
        let is_kept = self.kept.iter().all(|one| exists(&one.kept));
        !self.servers.iter().any(|at| model.has_write_after(&at.dir, start.source))
            && (is_kept || !exists(&self.served) && QuorumLost {}.holds_in(model))
    }
}

impl NoClientWrite {
    /// Where the data ends that the recovery has made.
    fn find_seeded_end(&self, start: RecoveryStart) -> Position {
        match self.own_entries {
            0 => start.source,
            own => Position { term: start.term, index: start.source.index + own },
        }
    }

    async fn is_seeded_data_unused(&self, driver: &LiveDriver) -> Result<bool, ErrorChain> {
        let Some(start) = self.start else { return Ok(false) };
        for at in &self.seeded {
            if driver.read_position(at).await?.is_none_or(|end| end > self.find_seeded_end(start)) {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Why a rollback ends with the quorum.
    async fn find_obstacle(&self, driver: &LiveDriver) -> Result<Option<String>, ErrorChain> {
        for one in &self.kept {
            if !is_present(driver.find_host(&one.host)?, &one.kept).await? {
                return Ok(Some(format!(
                    "the old files of {} on {} were not kept",
                    one.dir.display(),
                    one.host
                )));
            }
        }
        Ok(None)
    }

    async fn search_logs(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let start = match self.start {
            Some(start) => start,
            None => self.read_start(driver).await?,
        };
        let search = WriteSearch { driver, start, members: &self.members, own_entries: self.own_entries };
        Ok(search.find_write(&self.servers).await?.map_or(CheckResult::Yes, CheckResult::No))
    }

    /// Reads where the recovery started, for a plan that does not record that.
    async fn read_start(&self, driver: &LiveDriver) -> Result<RecoveryStart, ErrorChain> {
        let planned = match driver.backend().kind().profile().consensus {
            Consensus::Raft => Position { term: 0, index: self.after },
            Consensus::Zab => Position::from_zxid(self.after),
        };
        let (Some(kept), Some(server)) = (self.kept.first(), self.servers.first()) else {
            return Ok(RecoveryStart { source: planned, term: planned.term });
        };
        let wal_dir = server.wal_dir.as_ref().and(self.kept.get(1)).map(|log| log.kept.clone());
        let at = MemberDirs { host: kept.host.clone(), dir: kept.kept.clone(), wal_dir };
        let source = driver.read_position(&at).await?;
        let source = source.with_context(|| format!("the log in {} cannot be read", at.dir.display()))?;
        Ok(RecoveryStart { source, term: planned.term })
    }
}
