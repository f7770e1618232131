use crate::facts::ConsulLogStore;
use crate::format::consul::build_empty_log;
use crate::format::vault::append_empty_command;
use crate::plan::consul_log::{open_consul_log, require_log_store};
use crate::plan::operation::copy_raft_dir::{RaftCopyDirs, write_log_copy};
use crate::plan::operation::partial_path::{new_part_path, publish_dir};
use crate::plan::operation::seed_server::{choose_owner, make_parent};
use crate::plan::prelude::*;
use crate::plan::vault_files::read_applied;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// Makes the directory `raft` of a Vault server. That of the only voter has its `peers.json` from the start, so that the new log
/// never runs with the old member list. That of a server that will join has no log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MakeVaultLog {
    /// One of the plan's hosts.
    pub host: String,
    /// The directory there whose log is copied. The copy gets one more entry, which changes nothing.
    pub from: Option<PathBuf>,
    /// Absolute path there that must be free.
    pub to: PathBuf,
    /// The raft term with which the cluster continues.
    pub term: u64,
    /// `HOST:PORT` by node id, for `peers.json`; none for a server that will join.
    pub voters: BTreeMap<String, String>,
    /// The store of a log that is not copied.
    pub log_store: ConsulLogStore,
    /// Whom it has to belong to; if that is not known, the owner of the directory above.
    pub owner: Option<Ownership>,
    /// Directory on this machine in which a copy is made.
    pub work_dir: PathBuf,
}

#[async_trait(?Send)]
impl Operation for MakeVaultLog {
    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::BuiltPath(&self.host, &self.to)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let host = driver.find_host(&self.host)?;
        let work = Deadline::after(TRANSFER_TIMEOUT);
        make_parent(host, consent, &self.to, self.owner).await?;
        let part = new_part_path(&self.to)?;
        host.make_dir(consent, &part, 0o700, work).await?;
        let write = async |name: &str, bytes: &[u8]| {
            host.write_new_file(consent, &part.join(name), FileContent::Bytes(bytes), 0o600, work)
                .await
                .map_err(ErrorChain::from)
        };
        if let Some(from) = &self.from {
            self.copy_log(host, consent, from, &part).await?;
        } else if !self.voters.is_empty() {
            if self.log_store == ConsulLogStore::Wal {
                host.make_dir(consent, &part.join(self.log_store.entry_name()), 0o700, work).await?;
            }
            write(self.log_store.database_path(), &build_empty_log(self.log_store, self.term)).await?;
        }
        if !self.voters.is_empty() {
            let voters = self
                .voters
                .iter()
                .map(|(id, address)| json!({ "id": id, "address": address, "non_voter": false }));
            write("peers.json", Value::from_iter(voters).to_string().as_bytes()).await?;
        }
        write(&self.name_marker(), b"").await?;
        publish_dir(host, consent, &part, &self.to, choose_owner(host, &self.to, self.owner).await?).await
    }

    #[cfg(test)]
    fn simulate(&self, model: &mut ModelState) -> Result<(), ErrorChain> {
        match &self.from {
            Some(from) => model.copy_path(from, &self.to)?,
            None => model.create_empty_replica(&self.to, crate::plan::model::OLD_CLUSTER, 0)?,
        }
        model.change_replica(&self.to, |replica| {
            (replica.is_sealed, replica.is_alone) = (true, !self.voters.is_empty());
            if replica.is_alone {
                replica.append(self.term, None);
            }
        });
        model.paths.insert(self.proof_path(), String::new());
        Ok(())
    }
}

impl MakeVaultLog {
    /// A server that is started too early makes a directory too.
    pub(crate) fn proof_path(&self) -> PathBuf {
        self.to.join(self.name_marker())
    }

    fn name_marker(&self) -> String {
        format!("recovered-{}", self.term)
    }

    async fn copy_log(
        &self,
        host: &dyn Host,
        consent: &Consent,
        from: &Path,
        to: &Path,
    ) -> Result<(), ErrorChain> {
        let applied = read_applied(host, &self.to).await?.index;
        if applied == 0 {
            bail!("the database beside {} has no data", self.to.display());
        }
        let files = open_consul_log(host, from).await?;
        let copy = append_empty_command(&files.open_store()?, applied, Some(self.term))?;
        write_log_copy(
            host,
            consent,
            require_log_store(host, from).await?,
            copy,
            RaftCopyDirs { from, to },
            &self.work_dir,
        )
        .await
    }
}
