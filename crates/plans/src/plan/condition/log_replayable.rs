use crate::format::consul::COMMAND_PART;
use crate::plan::consul_log::read_consul_log;
use crate::plan::prelude::*;
use crate::plan::server_logs::find_consul_snapshot;

/// A Consul server can apply its log when it starts with `peers.json`. That start panics on a command that raft has split into
/// several entries ("failed to decode request: unexpected EOF", tried with 1.14.11), unless a snapshot covers it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LogReplayable {
    /// One of the plan's hosts.
    pub host: String,
    /// The server's directory `raft`.
    pub raft_dir: PathBuf,
}

#[async_trait(?Send)]
impl Condition for LogReplayable {
    fn describe(&self) -> String {
        format!("a start with peers.json can apply the log in {}", self.raft_dir.display())
    }

    fn scope(&self) -> Scope<'_> {
        Scope::Path(&self.host, &self.raft_dir)
    }

    fn is_changed_by(&self, resource: &Resource<'_>) -> bool {
        matches!(resource, Resource::Member(_))
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let host = driver.find_host(&self.host)?;
        let covered = find_consul_snapshot(host, &self.raft_dir).await?.map_or(0, |(index, _)| index);
        let log = read_consul_log(host, &self.raft_dir, covered, &mut |_, _| {}).await?;
        Ok(met_or(!log.behind_by_kind.contains_key(COMMAND_PART), || {
            "it contains a write of 512 KiB or more, on which that start crashes. Let the recovery start a lost server at \
             its old address instead: declare its `host`, `data_dir` and `service`, and do not use --alone"
                .to_owned()
        }))
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        model.paths.contains_key(&self.raft_dir)
    }
}
