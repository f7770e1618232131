use super::StartService;
use crate::plan::ServiceSpec;
use crate::plan::prelude::*;
use serde_json::json;

/// Starts a Consul server as the only voter of its cluster. It keeps its log, its node id and its access control. The server
/// reads the file once, and deletes it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StartAlone {
    /// One of the plan's hosts.
    pub host: String,
    /// Which server.
    pub service: ServiceSpec,
    /// Its directory `raft`.
    pub raft_dir: PathBuf,
    /// Its node id.
    pub node_id: String,
    /// `HOST:PORT` of its RPC port, as the other servers knew it.
    pub address: String,
    /// Whom the file has to belong to.
    pub owner: Option<Ownership>,
}

impl StartAlone {
    fn peers_file(&self) -> (PathBuf, String) {
        let voter = json!([{ "id": self.node_id, "address": self.address, "non_voter": false }]);
        (self.raft_dir.join("peers.json"), voter.to_string())
    }

    fn start(&self) -> StartService {
        StartService::new(&self.host, &self.service)
    }
}

#[async_trait(?Send)]
impl Operation for StartAlone {
    fn commands(&self) -> Vec<Vec<String>> {
        let (path, text) = self.peers_file();
        let write = to_argv(["sh", "-c", "printf %s \"$1\" > \"$2\"", "sh", &text, &path_text(&path)]);
        std::iter::once(write).chain(self.start().commands()).collect()
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::Path(&self.host, &self.raft_dir), Resource::Servers(&self.host)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let (host, (path, text)) = (driver.find_host(&self.host)?, self.peers_file());
        let deadline = Deadline::after(QUERY_TIMEOUT);
        // An attempt that was killed may have written it.
        if host.stat(&path, deadline).await?.is_none() {
            let write =
                super::WriteFile { host: self.host.clone(), path, text, mode: 0o600, owner: self.owner };
            write.apply(driver, consent).await?;
        }
        self.start().apply(driver, consent).await
    }

    async fn is_idle(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        self.start().is_idle(driver).await
    }

    #[cfg(test)]
    fn simulate(&self, model: &mut ModelState) -> Result<(), ErrorChain> {
        model.change_replica(&self.raft_dir, |replica| replica.is_alone = true);
        self.start().simulate(model)
    }
}
