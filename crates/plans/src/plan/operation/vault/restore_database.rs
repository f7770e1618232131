use crate::facts::ConsulStoredServer;
use crate::files::FileSource;
use crate::format::vault::{AppliedPosition, build_database};
use crate::plan::operation::partial_path::{new_part_path, publish_dir};
use crate::plan::operation::seed_server::{choose_owner, make_parent};
use crate::plan::prelude::*;
use crate::plan::server_logs::is_present;
use crate::snapshot::WRITE_BYTES;
use std::collections::BTreeMap;
use std::io::BufWriter;
use tempfile::NamedTempFile;

/// Makes a `vault.db` out of a backup. `vault operator raft snapshot restore` needs a new cluster first, which serves without the
/// data and has keys of its own.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RestoreVaultDatabase {
    /// One of the plan's hosts.
    pub host: String,
    /// The backup, on this machine.
    pub from: PathBuf,
    /// SHA-256 of the state in it, hex.
    pub sha256: String,
    /// Absolute path on the host that must be free.
    pub to: PathBuf,
    /// The index of raft after which the cluster continues.
    pub index: u64,
    /// The term after which it continues.
    pub term: u64,
    /// `HOST:PORT` by node id. The servers that the backup lists may still serve, and are never contacted.
    pub voters: BTreeMap<String, String>,
    /// Whom it has to belong to; if that is not known, the owner of the directory above.
    pub owner: Option<Ownership>,
    /// File on this machine that is written last. The database is made beside it.
    pub record: PathBuf,
}

#[async_trait(?Send)]
impl Operation for RestoreVaultDatabase {
    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::BuiltPath(&self.host, &self.to), Resource::Path(LOCAL_HOST, &self.record)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let host = driver.find_host(&self.host)?;
        if !is_present(host, &self.to).await? {
            self.restore(host, consent).await?;
        }
        driver
            .write_record(
                &self.record,
                &serde_json::json!({ "index": self.index, "term": self.term }),
                consent,
            )
            .await
    }
}

impl RestoreVaultDatabase {
    async fn restore(&self, host: &dyn Host, consent: &Consent) -> Result<(), ErrorChain> {
        let file = self.build_file().with_context(|| format!("{} was not restored", self.from.display()))?;
        make_parent(host, consent, &self.to, self.owner).await?;
        let (part, work) = (new_part_path(&self.to)?, Deadline::after(TRANSFER_TIMEOUT));
        host.write_new_file(consent, &part, FileContent::File(file.path()), 0o600, work).await?;
        let owner =
            choose_owner(host, &self.to, self.owner).await?.map(|owner| Ownership { mode: 0o600, ..owner });
        publish_dir(host, consent, &part, &self.to, owner).await
    }

    fn build_file(&self) -> Result<NamedTempFile, ErrorChain> {
        let servers = self.voters.clone().into_iter().map(|(id, address)| ConsulStoredServer {
            id,
            name: None,
            address,
            voter: true,
        });
        let position = AppliedPosition { term: self.term, index: self.index, servers: servers.collect() };
        let file = NamedTempFile::new_in(self.record.with_file_name(""))?;
        build_database(
            &FileSource::open(&self.from)?,
            &self.sha256,
            &position,
            &[],
            &mut BufWriter::with_capacity(WRITE_BYTES, file.as_file()),
        )?;
        Ok(file)
    }
}
