use crate::plan::prelude::*;

/// The member still is at the revision of the snapshot: nothing was applied since.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StillAtSnapshot {
    /// Client URL.
    pub endpoint: String,
    /// Hex id.
    pub cluster_id: String,
    /// The snapshot, on this machine.
    pub snapshot: PathBuf,
}

#[async_trait(?Send)]
impl Condition for StillAtSnapshot {
    fn describe(&self) -> String {
        format!("{} is still at the revision of {}", self.endpoint, self.snapshot.display())
    }

    fn shell(&self, _: &ScriptContext<'_>) -> String {
        let cluster = decimal_id(&self.cluster_id);
        let snapshot = path_text(&self.snapshot);
        function_call("still_at", &[&self.endpoint, &cluster, &snapshot])
    }

    fn is_changed_by(&self, resource: &Resource<'_>) -> bool {
        matches!(resource, Resource::Servers(_)) || resource.covers(LOCAL_HOST, &self.snapshot)
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let deadline = Deadline::after(QUERY_TIMEOUT);
        let status = driver.etcd()?.fetch_status(&self.endpoint, deadline).await?;
        let saved = driver.read_snapshot(&self.snapshot).await?.revision;
        let same = status.cluster_id == self.cluster_id && status.revision as i64 == saved;
        Ok(met_or(same, || {
            let cluster = status.cluster_id;
            let revision = status.revision;
            format!("cluster {cluster} is at revision {revision}, but the snapshot is at {saved}")
        }))
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        let position = model.find_position(&model.find_data_path(&self.endpoint));
        model.serves(&self.endpoint, &self.cluster_id) && position == model.find_position(&self.snapshot)
    }
}
