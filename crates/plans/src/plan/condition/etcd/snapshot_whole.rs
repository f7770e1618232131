use crate::plan::prelude::*;
use crate::plan::verified_snapshots::check_revision;

/// The file of this machine is a whole snapshot (digest, every page, every record) at or above the revision.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SnapshotWhole {
    /// Absolute path there.
    pub path: PathBuf,
    /// Lowest revision that will do.
    pub min_revision: u64,
}

#[async_trait(?Send)]
impl Condition for SnapshotWhole {
    fn describe(&self) -> String {
        format!("{} is an undamaged snapshot at revision {} or later", self.path.display(), self.min_revision)
    }

    fn shell(&self, _: &ScriptContext<'_>) -> String {
        function_call("snapshot", &[&path_text(&self.path), &self.min_revision.to_string()])
    }

    fn scope(&self) -> Scope<'_> {
        Scope::Path(LOCAL_HOST, &self.path)
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        if !self.path.exists() {
            return Ok(CheckResult::No(format!("{} does not exist", self.path.display())));
        }
        let found = driver.read_snapshot(&self.path).await;
        let whole = found.and_then(|found| check_revision(found.revision, self.min_revision));
        Ok(whole.map_or_else(|why| CheckResult::No(why.to_string()), |()| CheckResult::Yes))
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        model.paths.contains_key(&self.path)
    }
}
