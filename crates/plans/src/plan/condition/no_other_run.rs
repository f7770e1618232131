use crate::plan::MemberDirs;
use crate::plan::prelude::*;
use crate::plan::run_files::{ROLLED_BACK, RunFiles, data_names, find_runs_beside};

/// No other recovery of these members is unfinished, or has finished since the plan was made. A recovery leaves names with the
/// id of its run beside their data directories.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NoOtherRun {
    /// Their data directories.
    pub at: Vec<MemberDirs>,
    /// Id of this run.
    pub run: String,
    /// Ids of earlier runs that are over.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub over: Vec<String>,
    /// Ids of all runs that had left something when the plan was made. Without it, only unfinished runs count.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seen: Option<Vec<String>>,
}

impl NoOtherRun {
    /// What the other run has done, if that stops this one.
    fn find_conflict(&self, other: &String, left: &RunFiles) -> Option<&'static str> {
        let is_new = self.seen.as_ref().is_some_and(|seen| !seen.contains(other));
        match () {
            () if *other == self.run || self.over.contains(other) => None,
            () if left.is_unfinished() => Some("has started one"),
            () if is_new && !left.data.contains(ROLLED_BACK) => {
                Some("has, since this plan was made, recovered the member")
            }
            () => None,
        }
    }
}

#[async_trait(?Send)]
impl Condition for NoOtherRun {
    fn describe(&self) -> String {
        let at: Vec<String> = self.at.iter().map(|at| at.dir.display().to_string()).collect();
        format!("no other recovery is unfinished, or has run since the plan, at {}", at.join(", "))
    }

    /// Each host checks its own directories.
    fn shell(&self, script: &ScriptContext<'_>) -> String {
        let own = self.at.iter().filter(|at| at.host == script.host || at.host == LOCAL_HOST);
        let own: Vec<String> = own.flat_map(|at| data_names(&at.dir)).map(|name| path_text(&name)).collect();
        function_call("no_other_run", &chain_words(&[&self.run, &self.over.join(" ")], &own))
    }

    /// This run is not another one.
    fn is_changed_by(&self, _: &Resource<'_>) -> bool {
        false
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        // Together, because each may have to start a helper first.
        let looks = self.at.iter().map(async |at| {
            let deadline = Deadline::after(QUERY_TIMEOUT);
            find_runs_beside(driver.find_host(&at.host)?, &at.dir, at.wal_dir.as_deref(), deadline)
                .await
                .map_err(ErrorChain::from)
        });
        for (at, found) in self.at.iter().zip(futures_util::future::join_all(looks).await) {
            for (other, left) in found? {
                if let Some(done) = self.find_conflict(&other, &left) {
                    let why = format!("run {other} {done} at {}", at.dir.display());
                    return Ok(CheckResult::No(why));
                }
            }
        }
        Ok(CheckResult::Yes)
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        let mut found = self.at.iter().flat_map(|at| model.find_run_files(&at.dir));
        !found.any(|(other, left)| self.find_conflict(&other, &left).is_some())
    }
}
