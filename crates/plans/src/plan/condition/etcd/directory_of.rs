use crate::plan::operation::read_log_identity;
use crate::plan::prelude::*;

/// One of these directories is a data directory whose log says: this cluster, this member. `wal_at` are the
/// directories of the log, in the same order, where it is not inside.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DirectoryOf {
    /// One of the plan's hosts.
    pub host: String,
    /// Where it may be: it is renamed in the course of the plan.
    pub at: Vec<PathBuf>,
    /// Directories of the log, in the same order, where it is not inside.
    pub wal_at: Vec<PathBuf>,
    /// Hex id.
    pub cluster_id: String,
    /// Hex id; `None` for any.
    pub member_id: Option<String>,
}

impl DirectoryOf {
    /// New data gets its last name after its log. Until then the old data has that name, and does not belong to the new log.
    fn find_logs(&self, dir: &PathBuf) -> Vec<PathBuf> {
        match self.wal_at.last() {
            None => vec![dir.join("member/wal")],
            Some(last) if self.at.first() != Some(dir) => vec![last.clone()],
            Some(_) => self.wal_at.clone(),
        }
    }
}

#[async_trait(?Send)]
impl Condition for DirectoryOf {
    fn describe(&self) -> String {
        let at: Vec<String> = self.at.iter().map(|path| path_text(path)).collect();
        format!("{} belongs to cluster {}", at.join(" or "), self.cluster_id)
    }

    fn scope(&self) -> Scope<'_> {
        Scope::Host(&self.host)
    }

    fn shell(&self, _: &ScriptContext<'_>) -> String {
        let member = self.member_id.as_deref().unwrap_or("any");
        let mut words: Vec<String> = self.at.iter().map(|dir| path_text(dir)).collect();
        words.push("--".to_owned());
        if self.wal_at.is_empty() {
            words.extend(self.at.iter().map(|dir| path_text(&dir.join("member/wal"))));
        } else {
            words.extend(self.wal_at.iter().map(|dir| path_text(dir)));
        }
        function_call("directory_of", &chain_words(&[&self.cluster_id, member], &words))
    }

    fn is_changed_by(&self, resource: &Resource<'_>) -> bool {
        self.at.iter().any(|dir| resource.covers(&self.host, dir))
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let host = driver.find_host(&self.host)?;
        let mut found = String::from("the directory does not exist");
        for dir in &self.at {
            let deadline = Deadline::after(QUERY_TIMEOUT);
            if host.stat(dir, deadline).await?.is_none() {
                continue;
            }
            for log in self.find_logs(dir) {
                let Some(own) = read_log_identity(host, &log).await? else {
                    found = format!("{} has no log", dir.display());
                    continue;
                };
                let cluster = format!("{:x}", own.cluster);
                let member = format!("{:x}", own.member);
                if cluster == self.cluster_id && self.member_id.as_ref().is_none_or(|id| *id == member) {
                    return Ok(CheckResult::Yes);
                }
                found = format!("{} is member {member} of cluster {cluster}", dir.display());
            }
        }
        Ok(CheckResult::No(found))
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        self.at.iter().any(|path| model.paths.get(path) == Some(&self.cluster_id))
    }
}
