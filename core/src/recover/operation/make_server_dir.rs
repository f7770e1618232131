use super::seed_server::{make_owned_dir, make_parent};
use crate::recover::prelude::*;

/// Makes an empty directory in which a server writes, and the one above it if that is missing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MakeServerDir {
    /// One of the plan's hosts.
    pub host: String,
    /// Absolute path that must be free.
    pub path: PathBuf,
    /// Whom it has to belong to; if that is not known, the owner of the directory above.
    pub owner: Option<Ownership>,
}

impl Operation for MakeServerDir {
    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::BuiltPath(&self.host, &self.path)]
    }

    fn apply<'a>(&'a self, driver: &'a LiveDriver, consent: &'a Consent) -> ApplyFuture<'a> {
        Box::pin(async move {
            let host = driver.find_host(&self.host)?;
            make_parent(host, consent, &self.path, self.owner).await?;
            let deadline = Deadline::after(QUERY_TIMEOUT);
            let above = host
                .real_path(self.path.parent().unwrap_or(&self.path), deadline)
                .await
                .map_err(error_text)?;
            let above = host.stat(&above, deadline).await.map_err(error_text)?;
            let inherited = above.map(|above| Ownership { uid: above.uid, gid: above.gid, mode: 0o700 });
            make_owned_dir(host, consent, &self.path, self.owner.or(inherited)).await
        })
    }
}
