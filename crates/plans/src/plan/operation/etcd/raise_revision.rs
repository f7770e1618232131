use super::seal_database::seal_database;
use crate::files::FileSource;
use crate::format::bbolt::Database;
use crate::format::etcd::raise_revision;
use crate::plan::prelude::*;

/// Makes a copy of a snapshot with a higher revision, for a restore tool without `--bump-revision`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RaiseRevision {
    /// The snapshot, on this machine.
    pub from: PathBuf,
    /// Absolute path on this machine that must be free.
    pub to: PathBuf,
    /// By how much the revision is raised. All older ones are marked as compacted.
    pub bump: u64,
}

#[async_trait(?Send)]
impl Operation for RaiseRevision {
    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::BuiltPath(LOCAL_HOST, &self.to)]
    }

    async fn apply(&self, driver: &LiveDriver, _: &Consent) -> Result<(), ErrorChain> {
        // The copy gets a new digest, which would hide damage of the original.
        let revision = driver.read_snapshot(&self.from).await?.revision;
        let source = FileSource::open(&self.from)?;
        let raised = raise_revision(&Database::open(&source)?, self.bump)?;
        seal_database(raised.open_reader(), &self.from, &self.to, revision.unsigned_abs() + 1)
    }
}
